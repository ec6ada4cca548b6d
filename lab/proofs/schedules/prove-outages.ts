/**
 * The `outages` proof leaves two nodes and their guests to the real timer for a week, on a moved clock.
 *
 * The repository is away at Tuesday's start, and for the whole of Wednesday's window. On Friday the upgrade of pve2 fails, and nobody
 * repairs it for three nights. On Monday, this package replaces the previous release, which has paused a run and missed a start.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { chooseNewerPackage } from '../../packages/proxroll-repository.ts';
import { failingPackagesFile } from '../../packages/repository.ts';
import { bootGuestSystems } from '../patching/systems.ts';
import { buildPreviousReleasePackage } from '../../previous-release.ts';
import { waitForJournalEvent } from '../../verification/journal.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';
import { CalendarNode, getDateInNextYear } from './calendar-node.ts';

interface Site {
  readonly cluster: LabCluster;
  readonly node: CalendarNode;
  readonly publishFix: (version: number) => Promise<void>;
  /** Returns the installed fix of each machine, such as `pve1 2, pve2 3 half-configured, wiki 2, till 2`. */
  readonly readFixes: () => Promise<string>;
  readonly expect: (requirement: string, text: string, pattern: RegExp) => void;
}

const guests = {
  110: { on: 'pve1', name: 'wiki', kind: 'lxc', memoryBytes: 512 * MiB },
  120: { on: 'pve2', name: 'till', kind: 'lxc', memoryBytes: 512 * MiB },
} as const;
const windows = 'daily 04:00-08:00';
const weekConfig = {
  guests: { patch: { 'type:ct': { snapshot: false } } },
  // This limits the wait for the repository to one retry.
  deadlines: { drain: 1 },
  schedules: {
    full: { schedule: ['tue 04:00', 'wed 04:00', 'fri 04:00'], windows },
    nightly: { schedule: ['weekends 03:00', 'mon 03:00'], stages: ['guests'] },
  },
};
const [monday, tuesday, wednesday, thursday, friday] = [1, 2, 3, 4, 5];
const getTime = (day: number, time = '04:00'): string => `${getDateInNextYear(1, day)} ${time}`;

export async function proveOutages(labRun: LabRun, { deb, suite, previous }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`a week of outages, ${suite}`);
  const previousDeb = previous ?? (await buildPreviousReleasePackage());
  const cluster = await LabCluster.make({ suite, nodes: 2, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const systems = await bootGuestSystems(cluster, await attachSimulatedCluster(cluster, guests), labRun);
  const machines = [...cluster.nodes, ...systems.values()];
  const runEverywhere = (script: string): Promise<string[]> => Promise.all(machines.map(({ address }) => cluster.ssh.run(address, script)));
  const showFix = "echo -n $(uname -n) $(dpkg-query -W -f='${Version} ${db:Status-Status}' libfix)";
  const verdicts: Verdict[] = [];
  const site: Site = {
    cluster,
    node: new CalendarNode(cluster),
    publishFix: (version) => cluster.repository.addToDebian([{ name: 'libfix', version: `${version}` }]),
    readFixes: async () => (await runEverywhere(showFix)).join(', ').replaceAll(' installed', ''),
    expect: (requirement, text, pattern) => {
      printSection(requirement, text);
      verdicts.push(createVerdict(requirement, findMissingText(text, pattern)));
    },
  };
  await site.publishFix(0);
  await runEverywhere('apt-get -q update && apt-get -qy install libfix');
  await site.node.prepare();
  await installProxroll(cluster, { deb: previousDeb });
  try {
    await verifyUpgrade(site, (await chooseNewerPackage(cluster, deb, previousDeb)).deb);
    await site.node.saveConfig(weekConfig);
    await verifyShortOutage(site);
    await verifyLongOutage(site);
    await verifyBrokenNode(site);
  } finally {
    await site.node.type('journalctl -u "proxroll*" --no-pager --output=cat');
    printSection('mail', await site.node.takeMail());
    printSection('obligations', formatVerdicts(verdicts));
  }
  return verdicts;
}

async function verifyUpgrade({ node, publishFix, readFixes, expect }: Site, deb: string): Promise<void> {
  const obstacle = '/etc/lab-obstacle';
  const weekly = { schedule: 'mon 04:00', windows: [windows, 'mon 20:00-23:00'] };
  await node.saveConfig({
    // Only a person's pause makes the other schedule wait.
    hooks: { pause: { for: 'run', before: ['/bin/sh', '-c', `test ! -e ${obstacle} || proxroll pause`] } },
    schedules: { first: weekly, second: weekly },
  });
  await node.type(`systemctl enable --now proxroll.timer; touch ${obstacle}`);
  await node.waitUntilIdle();
  await publishFix(1);
  await node.passTime(getTime(monday));
  await node.passTime(getTime(monday, '12:00'), false);
  expect('the previous release pauses a run, and misses the other start', await node.takeRunEvents(), /^first began, first paused$/);
  await node.install(deb);
  // The hourly check also looks for lost starts.
  await node.type(`systemctl start proxroll-announce.service; rm ${obstacle}; proxroll resume --now`);
  await node.waitUntilIdle();
  expect('this package resumes that run', await node.takeRunEvents(), /^first resumed, first finished$/);
  expect('that run patches the nodes', await readFixes(), /^pve1 1, pve2 1, wiki 0, till 0$/);
  expect('status says that the other start was missed', await node.type('proxroll status'), /Schedule second.* missed/);
  await node.passTime(getTime(monday, '20:00'), false);
  expect('that start is made up for in the next window', await node.takeRunEvents(), /^second began, second finished$/);
}

async function verifyShortOutage({ cluster, node, publishFix, readFixes, expect }: Site): Promise<void> {
  await publishFix(2);
  cluster.repository.close();
  const waiting = waitForJournalEvent(cluster.node('pve1'), 'the wait for the repository', 180_000, (event) =>
    JSON.stringify(event).includes('its repositories to answer'),
  );
  await Promise.all([node.passTime(getTime(tuesday), false), waiting.then(() => cluster.repository.serve())]);
  expect('a run outlasts a short outage', await node.takeRunEvents(), /^full began, full finished$/);
  expect('it patches every machine', await readFixes(), /^pve1 2, pve2 2, wiki 2, till 2$/);
}

async function verifyLongOutage({ cluster, node, publishFix, readFixes, expect }: Site): Promise<void> {
  await publishFix(3);
  cluster.repository.close();
  await node.passTime(getTime(wednesday), false);
  await node.passTime(getTime(wednesday, '08:00'), false);
  await cluster.repository.serve();
  expect('a run ends without a pause if the outage lasts', await node.takeRunEvents(), /^full began, full (finished|abandoned)$/);
  expect('it patches nothing', await readFixes(), /^pve1 2, pve2 2, wiki 2, till 2$/);
  expect('status names the next window', await node.type('proxroll status --verbose'), new RegExp(`Thu ${getTime(thursday)}`));
  await node.passTime(getTime(thursday), false);
  expect('the timer tries again then, although no schedule starts', await node.takeRunEvents(), /^full began, full finished$/);
  expect('the retry patches every machine', await readFixes(), /^pve1 3, pve2 3, wiki 3, till 3$/);
  // The exit code also judges the age of the guests' data, and their clocks have not moved with those of the nodes.
  const status = await node.type(`proxroll status --verbose; proxroll status --json | jq -r '"\\(.problems | length) problems"'`);
  expect('no problem is left', status, /^(?!.*(repositor|failed|fallen behind)).* 0 problems $/);
}

async function verifyBrokenNode({ cluster, node, publishFix, readFixes, expect }: Site): Promise<void> {
  await publishFix(4);
  await writeFile(join(cluster.node('pve2').host.root, failingPackagesFile), 'libfix\n');
  await node.passTime(getTime(friday), false);
  expect('a failed upgrade pauses the run', await node.takeRunEvents(), /^full began, full paused$/);
  for (const night of [1, 2, 3]) {
    await publishFix(4 + night);
    await node.passTime(getTime(friday + night, '03:00'), false);
    expect(`night ${night}: the nightly run passes the paused one`, await node.takeRunEvents(), /^nightly began, nightly finished$/);
    const fixes = new RegExp(`^pve1 3, pve2 4 half-configured, wiki ${4 + night}, till 3$`);
    expect(`night ${night}: only the guest on the healthy node gets the fix`, await readFixes(), fixes);
  }
  expect('status still asks for the repair', await node.type('proxroll status; echo "exit $?"'), /pve2.*libfix.*proxroll resume.*exit 4 $/);
}
