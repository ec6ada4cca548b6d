/**
 * The `calendar` proof takes one node through the next year under the real systemd.
 *
 * A preloaded library moves the node's clock. The year has an upgrade with a queued start and an approval, a run that waits
 * for its window, Vancouver in winter, a cancellation, both changes of daylight saving time, and a typo.
 */
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll, publishUpgrade } from '../../operator/install.ts';
import { chooseNewerPackage } from '../../packages/proxroll-repository.ts';
import { buildPreviousReleasePackage } from '../../previous-release.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';
import { CalendarNode, getDateInNextYear } from './calendar-node.ts';

type Expect = (requirement: string, text: string, pattern: RegExp) => void;

/** While this file exists, a hook types `proxroll pause`. Only a person's pause makes the other schedules wait. */
const obstacle = '/etc/lab-obstacle';
const hooks = {
  pause: { for: 'run', before: ['/bin/sh', '-c', `test ! -e ${obstacle} || proxroll pause`] },
  // A run without work needs something to pause before.
  wait: { for: 'run', before: ['/usr/bin/true'] },
};
const createLightSchedule = (schedule: string): object => ({ schedule, stages: ['guests'] });

export async function proveCalendar(labRun: LabRun, { deb, suite, previous }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`a year of schedules, ${suite}`);
  const previousDeb = previous ?? (await buildPreviousReleasePackage());
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  await attachSimulatedCluster(cluster, {});
  const node = new CalendarNode(cluster);
  await node.prepare();
  await installProxroll(cluster, { deb: previousDeb });
  await publishUpgrade(cluster);
  const newer = await chooseNewerPackage(cluster, deb, previousDeb);
  const verdicts: Verdict[] = [];
  const expect: Expect = (requirement, text, pattern) => {
    printSection(requirement, text);
    verdicts.push(createVerdict(requirement, findMissingText(text, pattern)));
  };
  try {
    await verifyUpgrade(node, newer.deb, expect);
    await verifyOverrun(node, expect);
    await verifyVancouver(node, expect);
    await verifyDaylightSaving(node, expect);
    await verifyTypo(node, expect);
  } finally {
    await node.type('journalctl -u "proxroll*" --no-pager --output=cat');
    printSection('obligations', formatVerdicts(verdicts));
  }
  return verdicts;
}

/** Too little of its window is left when the monthly run begins. */
async function verifyUpgrade(node: CalendarNode, deb: string, expect: Expect): Promise<void> {
  const monthly = { schedule: 'first sunday 04:00', windows: 'sun 03:00-04:10', stages: ['nodes'], timer: 'approved-plans' };
  await node.saveConfig({ hooks, schedules: { light: createLightSchedule('first sunday 04:00, mon 04:00'), monthly } });
  await node.type(`systemctl enable --now proxroll.timer; proxroll approve --yes --schedule monthly; touch ${obstacle}`);
  await node.passTime(`${getDateInNextYear(1)} 04:00`);
  await node.install(deb);
  expect(
    'an upgrade keeps the queued start and the approval',
    await node.type('proxroll status --verbose'),
    /Schedule monthly.* queued: .* approval: plan/,
  );
  await node.type(`rm ${obstacle}; proxroll resume`);
  await node.waitUntilIdle();
  expect(
    'the paused run and the queued start carry on',
    await node.takeRunEvents(),
    /^light began, light paused, light resumed, light finished, monthly began, monthly paused$/,
  );
}

async function verifyOverrun(node: CalendarNode, expect: Expect): Promise<void> {
  const opening = `${getDateInNextYear(1, 7)} 03:00`;
  await node.passTime(`${getDateInNextYear(1, 1)} 04:00`, false);
  expect('another schedule passes the run that waits', await node.takeRunEvents(), /^light began, light finished$/);
  expect('status names the next window', await node.type('proxroll status'), new RegExp(`next window, on Sun ${opening}`));
  const bootId = (await node.type('cat /proc/sys/kernel/random/boot_id')).trim();
  await node.type('systemctl reboot');
  await node.waitUntilIdle(`! grep -q ${bootId} /proc/sys/kernel/random/boot_id && systemctl --quiet is-active proxroll-wake.timer`);
  await node.passTime(opening, false);
  expect('the run continues then, despite a reboot', await node.takeRunEvents(), /^(monthly resumed, )+monthly finished$/);
}

async function verifyVancouver(node: CalendarNode, expect: Expect): Promise<void> {
  await node.type(
    `ln -sf /usr/share/zoneinfo/America/Vancouver /etc/localtime; date -d ${getDateInNextYear(2)} +%z; node -p 'new Date("${getDateInNextYear(2)}").toString()'`,
  );
  const weekly = { schedule: 'sun 04:00', windows: 'sun 04:00-08:00', stages: ['nodes'] };
  await node.saveConfig({ hooks, schedules: { light: createLightSchedule('mon 03:00, 2nd sun 04:00'), weekly } });
  await node.passTime(`${getDateInNextYear(2)} 04:00`);
  expect("Sunday's schedule runs in its window in Vancouver", await node.takeRunEvents(), /^weekly began, weekly finished$/);
  await node.passTime(`${getDateInNextYear(2, 1)} 03:00`, false);
  expect("Monday's schedule runs on Monday", await node.takeRunEvents(), /^light began, light finished$/);
  await node.type(`touch ${obstacle}`);
  await node.passTime(`${getDateInNextYear(2, 7)} 04:00`, false);
  expect('cancel names the waiting start', await node.type(`rm ${obstacle}; proxroll cancel`), /schedule weekly was due on Sun \S+ 04:00/);
  await node.waitUntilIdle();
  expect('that start does not run', await node.takeRunEvents(), /^light began, light paused, light abandoned$/);
}

/** Berlin changes its clocks at 01:00 UTC on the last Sundays of March and October. */
async function verifyDaylightSaving(node: CalendarNode, expect: Expect): Promise<void> {
  await node.saveConfig({
    time_zone: 'Europe/Berlin',
    schedules: { early: createLightSchedule('sun 02:30'), late: createLightSchedule('sun 03:00') },
  });
  await node.takeMail();
  const alarms: string[] = [];
  for (const [requirement, time, skipsStarts, pattern] of [
    ['the start after the skipped hour runs', `${getDateInNextYear(4, -7)} 01:00`, true, /^late began, late finished$/],
    ['the skipped start does not', `${getDateInNextYear(4, -7)} 01:30`, false, /^$/],
    ['a start in the repeated hour runs', `${getDateInNextYear(11, -7)} 00:30`, true, /^early began, early finished$/],
    ['it is not repeated', `${getDateInNextYear(11, -7)} 01:30`, false, /^$/],
    ['the start after that hour runs', `${getDateInNextYear(11, -7)} 02:00`, false, /^late began, late finished$/],
  ] as const) {
    await node.passTime(`${time} UTC`, skipsStarts);
    expect(requirement, await node.takeRunEvents(), pattern);
    const mails = splitMails(await node.takeMail()).filter((mail) => /^Subject:.*not.start/.test(mail));
    // The timer is off while the clock moves over weeks, so those starts really are missed.
    alarms.push(...mails.filter((mail) => !skipsStarts || !mail.includes('was missed, because this node')));
  }
  expect('neither change causes an alarm', alarms.join('\n'), /^$/);
}

/** Returns each mail from its subject on, without the line breaks of folded headers and of quoted-printable. */
function splitMails(text: string): readonly string[] {
  return text.replaceAll(/\n(?=[ \t])|(?<!\?)=\n/g, '').split(/^(?=Subject:)/m);
}

async function verifyTypo(node: CalendarNode, expect: Expect): Promise<void> {
  const config = { schedules: { light: createLightSchedule('first sunday 04:00') } };
  await node.saveConfig(config);
  await node.saveConfig({ ...config, rebot: 'never' });
  expect('root gets an email when a typo is saved', await node.takeMail(), /Subject: proxroll cannot use its configuration[^]*rebot/);
  await node.passTime(`${getDateInNextYear(11)} 04:00`, false);
  expect('root gets an email about the lost start', await node.takeMail(), /Subject: proxroll.service has failed[^]*rebot/);
  await node.saveConfig(config);
  expect('status says why it was lost', await node.type('proxroll status'), /the start was missed, because the service failed.*rebot/);
}
