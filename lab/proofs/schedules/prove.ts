/**
 * The `schedules` proof lets the real systemd fire two named schedules, after an upgrade from the previous release with the timer on.
 *
 * One falls due while the other reboots the node, and later both are due at once. Each must patch only its targets. Starting the unit
 * by hand must patch nothing while there are schedules, and everything once they are removed.
 */
import { writeFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installPackage, installProxroll, publishUpgrade } from '../../operator/install.ts';
import { runServiceToEnd, waitForServiceEnd } from '../../operator/service.ts';
import { captureAsOperator, getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { chooseNewerPackage } from '../../packages/proxroll-repository.ts';
import { getShopVersion, listGuestPackages } from '../patching/packages.ts';
import { bootGuestSystems } from '../patching/systems.ts';
import { buildPreviousReleasePackage } from '../../previous-release.ts';
import { parseJournalLines, readRunJournals } from '../../verification/journal.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';

const minuteMs = 60_000;
const guests = {
  110: { on: 'pve1', name: 'wiki', kind: 'lxc', memoryBytes: 512 * MiB },
  120: { on: 'pve1', name: 'till', kind: 'lxc', memoryBytes: 512 * MiB },
} as const;

interface EndedRun {
  /** For example `timer node: pve1`. */
  readonly summary: string;
  readonly beganMs: number;
  readonly endedMs: number;
  readonly resumes: number;
}

export async function proveSchedules(labRun: LabRun, { deb, suite, previous }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`two named schedules, ${suite}`);
  const previousDeb = previous ?? (await buildPreviousReleasePackage());
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, guests);
  const systems = [...(await bootGuestSystems(cluster, world, labRun)).values()];
  await installProxroll(cluster, { deb: previousDeb });
  await runAsOperatorOrThrow(cluster, 'systemctl enable --now proxroll.timer');
  await installPackage(cluster, (await chooseNewerPackage(cluster, deb, previousDeb)).deb, 'pve1');
  await publishUpgrade(cluster);
  await cluster.repository.add(listGuestPackages('v2'));

  const verdicts = [...(await verifyStartDuringRun(cluster))];
  const versions = await Promise.all(systems.map(({ address }) => cluster.ssh.run(address, "dpkg-query -W -f='${Version}' shop")));
  verdicts.push(
    expectEqual('only the guest that is a target has its new package', versions, [getShopVersion('v2'), getShopVersion('v1')]),
    ...(await verifyStartsAfterReboot(cluster)),
    ...(await verifyStartWithSchedules(cluster)),
    ...(await verifyManualStart(cluster)),
  );
  printSection('journalctl', await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u "proxroll*" --no-pager --output=short'));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** A hook keeps the run of the node busy until the other schedule is due. The node then reboots before that one has had its turn. */
async function verifyStartDuringRun(cluster: LabCluster): Promise<readonly Verdict[]> {
  const nodeMs = getMinuteAfter(40_000);
  const wikiMs = nodeMs + minuteMs;
  const hook = '/usr/local/sbin/wait-for-wiki';
  const script = `#!/bin/sh\nuntil [ "$(date +%s)" -gt ${wikiMs / 1000 + 5} ]; do sleep 1; done\n`;
  await writeFile(join(cluster.node('pve1').host.root, hook), script, { mode: 0o755 });
  await saveSchedules(cluster, nodeMs, wikiMs, { hooks: { wait: { for: 'nodes', before: hook } } });
  const [first, second] = await waitForEndedRuns(cluster, 2);
  const isDueDuringRun = first !== undefined && first.beganMs < wikiMs + minuteMs && wikiMs < first.endedMs;
  return [
    expectEqual(
      'each schedule patches only its targets',
      [first?.summary, second?.summary],
      ['timer node: pve1', 'timer wiki: ct 110 (wiki)'],
    ),
    createVerdict('the second schedule fell due while the first was running', isDueDuringRun ? [] : [JSON.stringify(first)]),
    createVerdict('it waited across the reboot of the node', [
      ...(first?.resumes === 1 ? [] : [`the first run was resumed ${first?.resumes ?? 0} times`]),
      ...((second?.beganMs ?? 0) > (first?.endedMs ?? 0) ? [] : ['the runs overlap']),
    ]),
  ];
}

async function verifyStartsAfterReboot(cluster: LabCluster): Promise<readonly Verdict[]> {
  const startMs = getMinuteAfter(120_000);
  await saveSchedules(cluster, startMs, startMs);
  const address = getFirstNodeAddress(cluster);
  const readBootId = () => cluster.ssh.try(address, 'cat /proc/sys/kernel/random/boot_id');
  const { stdout: bootId } = await readBootId();
  await runAsOperator(cluster, 'systemctl reboot');
  await pollUntil('the reboot', 3 * minuteMs, async () => {
    const { exitCode, stdout } = await readBootId();
    return exitCode === 0 && stdout !== bootId ? true : undefined;
  });
  const runs = (await waitForEndedRuns(cluster, 4)).slice(2);
  const { stdout: status } = await captureAsOperator(cluster, 'proxroll status; proxroll history; systemctl list-timers --all "proxroll*"');
  return [
    expectEqual(
      'after a reboot, two schedules with the same time run one after the other',
      runs.map(({ summary }) => summary),
      ['timer node: ', 'timer wiki: '],
    ),
    createVerdict('status names both schedules', [...findMissingText(status, /\bnode\b/), ...findMissingText(status, /\bwiki\b/)]),
  ];
}

/** New times restart the timer, which then forgets when it has fired. The guest that no schedule covers still has its update. */
async function verifyStartWithSchedules(cluster: LabCluster): Promise<readonly Verdict[]> {
  const restart = async (requirement: string): Promise<Verdict> => {
    await runAsOperatorOrThrow(cluster, 'systemctl restart proxroll');
    await waitForServiceEnd(cluster);
    const { stdout } = await captureAsOperator(
      cluster,
      'journalctl --output=cat _SYSTEMD_INVOCATION_ID=$(journalctl -u proxroll -t proxroll -n 1 --output=cat --output-fields=_SYSTEMD_INVOCATION_ID)',
    );
    const runs = await readRunJournals(cluster.node('pve1'));
    return createVerdict(requirement, [
      ...(runs.length === 4 ? [] : [`there are ${runs.length} runs`]),
      ...findMissingText(stdout, /no schedule is due; to patch now: proxroll run$/m),
    ]);
  };
  const plain = await restart('with schedules, systemctl restart patches nothing, and its log names proxroll run');
  const time = formatTime(Date.now() + 12 * 60 * minuteMs);
  await saveConfig(cluster, { schedule: `daily ${time}` }, time);
  return [plain, await restart('nor does it right after the times have been changed')];
}

/** systemd keeps `TRIGGER_UNIT` for every later start, so a manual start could be mistaken for the next turn of a schedule. */
async function verifyManualStart(cluster: LabCluster): Promise<readonly Verdict[]> {
  await saveConfig(cluster, {});
  // Until the service has ended once more, a start within two minutes of the timer's restart could be the timer's.
  await delay(2 * minuteMs + 5000);
  await runServiceToEnd(cluster);
  const runs = (await waitForEndedRuns(cluster, 5)).slice(4);
  const { stdout: units } = await captureAsOperator(
    cluster,
    'systemctl disable --now proxroll.timer; systemctl is-active proxroll.timer proxroll-queue.timer; ls /var/lib/proxroll',
  );
  return [
    expectEqual(
      'without schedules, systemctl start patches the rest',
      runs.map(({ summary }) => summary),
      ['operator none: ct 120 (till)'],
    ),
    createVerdict('disabling the timer leaves nothing that starts a run', units.match(/^(active|next-schedule)$/gm) ?? []),
  ];
}

function getMinuteAfter(delayMs: number): number {
  return Math.ceil((Date.now() + delayMs) / minuteMs) * minuteMs;
}

function formatTime(ms: number): string {
  return new Date(ms).toISOString().slice(11, 16);
}

function saveSchedules(cluster: LabCluster, nodeMs: number, wikiMs: number, others: object = {}): Promise<void> {
  const schedules = {
    node: { schedule: `daily ${formatTime(nodeMs)}`, stages: ['nodes'] },
    wiki: { schedule: `daily ${formatTime(wikiMs)}`, targets: [110] },
  };
  return saveConfig(cluster, { schedules, ...others }, formatTime(wikiMs));
}

/** Only saves the file, and waits until the timer has this time, by default the packaged one. */
async function saveConfig(cluster: LabCluster, settings: object, time = '04:00'): Promise<void> {
  const config = {
    time_zone: 'UTC',
    guests: { policy: 'shutdown', patch: { 110: { name: 'wiki', snapshot: false }, 120: { name: 'till', snapshot: false } } },
    ...settings,
  };
  await runAsOperatorOrThrow(
    cluster,
    `cd /etc/proxroll; echo '${JSON.stringify(config)}' >config.new; mv config.new config.yaml
timeout 60 sh -c 'until systemctl show proxroll.timer -p TimersCalendar | grep -q "${time}:00"; do sleep 0.5; done'
proxroll config check`,
  );
}

async function waitForEndedRuns(cluster: LabCluster, count: number): Promise<readonly EndedRun[]> {
  const waitForJournals = async () => ((await listEndedRuns(cluster)).length >= count ? true : undefined);
  await pollUntil(`the end of run ${count}`, 8 * minuteMs, waitForJournals, 1_000).catch(async (error: unknown) => {
    await runAsOperator(cluster, 'journalctl -u "proxroll*" --no-pager --output=short; proxroll status');
    throw error;
  });
  await waitForServiceEnd(cluster);
  return listEndedRuns(cluster);
}

async function listEndedRuns(cluster: LabCluster): Promise<readonly EndedRun[]> {
  return (await readRunJournals(cluster.node('pve1'))).flatMap(({ lines }) => {
    const entries = parseJournalLines(lines);
    const [first, last] = [entries[0], entries.at(-1)];
    if (first?.event.type !== 'run.began' || last === undefined) return [];
    const { event } = last;
    if (event.type !== 'run.finished' && event.type !== 'run.paused') return [];
    const result = event.type === 'run.finished' ? event.patched.join(', ') : `paused, ${event.headline}`;
    return {
      summary: `${first.event.trigger ?? 'operator'} ${first.event.schedule?.name ?? 'none'}: ${result}`,
      beganMs: first.at,
      endedMs: last.at,
      resumes: entries.filter((entry) => entry.event.type === 'run.resumed').length,
    };
  });
}

function expectEqual(requirement: string, actual: readonly unknown[], expected: readonly string[]): Verdict {
  return createVerdict(requirement, JSON.stringify(actual) === JSON.stringify(expected) ? [] : [JSON.stringify(actual)]);
}
