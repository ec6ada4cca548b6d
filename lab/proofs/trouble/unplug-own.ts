/**
 * In the `unplug-own` proof, the node that runs proxroll loses power three times in one run: during its drain, its upgrade and
 * its reboot.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runAsOperator } from '../../operator/terminal.ts';
import { restoreNodePower, cutNodePower } from '../../cluster/faults.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { getKernelPackageName } from '../../packages/proxmox-packages.ts';
import { hangingPackageFile } from '../../packages/repository.ts';
import { exists } from '../../tools.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { runSuggestedRepair, resumeUntilFinished, startService } from '../../operator/resume.ts';
import { matchStepStarted, readLatestJournalEntries, describeRunningSteps, waitForJournalEvent } from '../../verification/journal.ts';
import { verifyFinalState } from './final-state.ts';
import { createClusterFixture, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { RunEndSummary, ReportedPause } from '../../operator/resume.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

/** The timeout is long because the other nodes are patched first. */
const turnTimeoutMs = 8 * 60_000;

/** One power cut, and whether it happened during the intended step. */
interface PowerCut {
  readonly when: string;
  readonly ok: boolean;
  /** The number of journal entries at the time of the power cut. */
  readonly entries: number;
}

export async function proveUnplugOwn(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan);
  // dpkg stops before the new kernel has an initrd. After a later power cut, the node would boot that kernel and need no reboot.
  const hangRequest = join(fixture.carrier.host.root, hangingPackageFile);
  await writeFile(hangRequest, `${getKernelPackageName(fixture.cluster.plan.suite, 'v2')}\n`);
  const startedMs = Date.now();
  await startService(fixture.cluster);
  const pauses: ReportedPause[] = [];

  await waitForJournalEvent(fixture.carrier, 'the drain of pve1', turnTimeoutMs, matchStepStarted('pve/pve1/drain'));
  await pollUntil('a migration', 30_000, () => Promise.resolve(fixture.world.migrations.size > 0 || undefined), 20);
  const moving = [...fixture.world.migrations].map(({ guest }) => guest.title);
  const inDrain = await cutPower(fixture, `in mid-drain, ${moving.join(' and ')} on the way`, 'pve/pve1/drain');
  await resumeUntilEvent(fixture, inDrain, pauses, matchStepStarted('pve/pve1/upgrade'));

  await pollUntil('dpkg to reach the new kernel on pve1', 60_000, async () => ((await exists(hangRequest)) ? undefined : true));
  const inUpgrade = await cutPower(fixture, 'in mid-upgrade, dpkg at work', 'pve/pve1/upgrade');
  await resumeUntilEvent(fixture, inUpgrade, pauses, matchStepStarted('pve/pve1/reboot'));

  const { record } = fixture.cluster;
  const down = () => record.entries.some((entry) => entry.type === 'went-down' && entry.host === 'pve1' && entry.how === 'reboot');
  // Before it reboots the node, the step may wait up to two minutes for a transient condition, such as missing metrics after a boot.
  await pollUntil('pve1 down for its reboot', 180_000, () => Promise.resolve(down() || undefined), 20);
  const inReboot = await cutPower(fixture, 'while it reboots', 'pve/pve1/reboot');

  const last = await resumeUntilFinished(fixture, (paused) => repair(fixture, paused));
  const ending: RunEndSummary = { ...last, pauses: [...pauses, ...last.pauses] };
  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  return [
    createVerdict(
      'each power cut happened during the intended step',
      [inDrain, inUpgrade, inReboot].filter(({ ok }) => !ok).map(({ when }) => when),
    ),
    ...(await verifyFinalState(fixture, evidence, ending, { unplugged: 'pve1' })),
  ];
}

/** Cuts the power, waits until the peers notice, and restores the power. */
async function cutPower(fixture: ClusterFixture, when: string, step: string): Promise<PowerCut> {
  const { cluster, carrier } = fixture;
  await cutNodePower(carrier);
  const entries = await readLatestJournalEntries(carrier);
  const flight = describeRunningSteps(entries);
  logWithElapsedTime(fixture, `plug of pve1 pulled ${when}; the journal says in flight: ${flight}`);
  await pollUntil('the others to miss pve1', 60_000, () =>
    Promise.resolve(['pve2', 'pve3'].every((name) => cluster.record.quorumOn(name)?.members.length === 2) || undefined),
  );
  restoreNodePower(carrier);
  await cluster.whole(carrier, 120_000);
  logWithElapsedTime(fixture, 'pve1 plugged in again, and a member');
  return { when: `${when}: ${flight}`, ok: flight.includes(step), entries: entries.length };
}

/** Waits for a new matching event. If the run pauses first, it is repaired and restarted as an operator would do. */
async function resumeUntilEvent(
  fixture: ClusterFixture,
  cut: PowerCut,
  pauses: ReportedPause[],
  match: (event: RunEvent) => boolean,
): Promise<void> {
  let passed = cut.entries;
  for (let repairs = 0; ; repairs += 1) {
    const { event, seq } = await waitForJournalEvent(
      fixture.carrier,
      'the run goes on',
      turnTimeoutMs,
      (noted) => match(noted) || noted.type === 'run.paused' || noted.type === 'run.finished',
      passed,
    );
    if (event.type === 'run.finished') {
      await gatherAndPrintEvidence(fixture, fixture.beganMs);
      throw new Error(`the run finished before the next power cut; the last one was ${cut.when}`);
    }
    if (event.type !== 'run.paused') return;
    if (repairs === 4) throw new Error(`the run pauses again and again: ${event.headline}`);
    passed = seq + 1;
    const paused: ReportedPause = {
      code: event.code,
      headline: event.headline,
      evidence: event.evidence,
      advice: String(event.advice),
      step: event.step,
    };
    pauses.push(paused);
    // The pause is written to the journal shortly before the service exits.
    await pollUntil('the service to end', 60_000, async () =>
      (await fixture.cluster.ssh.try(fixture.carrier.address, 'test "$(systemctl show --property=MainPID --value proxroll)" = 0'))
        .exitCode === 0
        ? true
        : undefined,
    );
    await runAsOperator(fixture.cluster, 'proxroll status');
    await repair(fixture, paused);
    await runAsOperator(fixture.cluster, 'systemctl start proxroll.service');
  }
}

/** Runs the suggested command after a lost guest or an interrupted upgrade. Any other pause only needs a resume. */
async function repair({ cluster }: ClusterFixture, paused: ReportedPause): Promise<void> {
  if (paused.code === 'guest.lost' || paused.code.startsWith('upgrade.')) await runSuggestedRepair(cluster, paused);
}
