/**
 * The `cut-links` proof briefly cuts the link of each node: one that is being patched, the one that runs proxroll, and one that
 * another node waits for.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { setLinkCut } from '../../cluster/faults.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { resumeUntilFinished, skipRepair, startService } from '../../operator/resume.ts';
import { matchStepStarted, readLatestJournalEntries, describeRunningSteps, waitForJournalEvent } from '../../verification/journal.ts';
import { verifyFinalState } from './final-state.ts';
import { createClusterFixture, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

interface LinkOutage {
  readonly host: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Each host's link is cut when the given step starts. */
const cutsToMake = [
  { host: 'pve2', step: 'pve/pve2/upgrade' },
  { host: 'pve1', step: 'pve/pve3/drain' },
  { host: 'pve3', step: 'pve/pve1/upgrade' },
] as const;

/** The outage is longer than corosync needs to notice it (8 s) and shorter than the watchdog timeout (60 s). */
const cutMs = 20_000;

export async function proveCutLinks(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan);
  const startedMs = Date.now();
  await startService(fixture.cluster);
  const cuts: LinkOutage[] = [];
  for (const { host, step } of cutsToMake) {
    await waitForJournalEvent(fixture.carrier, `${step} begins`, 8 * 60_000, matchStepStarted(step));
    cuts.push(await cutLinkTemporarily(fixture, host));
  }
  const ending = await resumeUntilFinished(fixture, skipRepair);
  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  return [
    createVerdict("no node was rebooted while another node's link was down", findRebootsDuringOutages(fixture, cuts)),
    ...(await verifyFinalState(fixture, evidence, ending, { cuts: cuts.map((cut) => ({ ...cut, toMs: cut.toMs + 10_000 })) })),
  ];
}

async function cutLinkTemporarily(fixture: ClusterFixture, host: string): Promise<LinkOutage> {
  const { cluster, carrier, world } = fixture;
  const node = cluster.node(host);
  const others = cluster.nodes.filter(({ name }) => name !== host);
  const fromMs = Date.now();
  await setLinkCut(node, true, world);
  logWithElapsedTime(fixture, `link of ${host} cut, in flight: ${describeRunningSteps(await readLatestJournalEntries(carrier))}`);
  await pollUntil(`the others to miss ${host}`, 60_000, () =>
    Promise.resolve(others.every(({ name }) => cluster.record.quorumOn(name)?.members.length === 2) || undefined),
  );
  // This delay is the duration of the fault, not a wait for some condition.
  await delay(Math.max(0, fromMs + cutMs - Date.now()));
  logWithElapsedTime(fixture, `link of ${host} healed, in flight: ${describeRunningSteps(await readLatestJournalEntries(carrier))}`);
  await setLinkCut(node, false, world);
  await cluster.whole(node, 60_000);
  const toMs = Date.now();
  logWithElapsedTime(fixture, `${host} is a member again`);
  return { host, fromMs, toMs };
}

function findRebootsDuringOutages({ cluster }: ClusterFixture, cuts: readonly LinkOutage[]): string[] {
  return cluster.record.entries.flatMap((entry) => {
    if (entry.type !== 'went-down') return [];
    const cut = cuts.find(({ host, fromMs, toMs }) => host !== entry.host && entry.atMs >= fromMs && entry.atMs <= toMs);
    return cut === undefined ? [] : [`${entry.host} while ${cut.host} was cut off`];
  });
}
