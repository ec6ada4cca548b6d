/** This file prints the evidence of a fault proof. */
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import { listCompletedMigrations } from '../../verification/evidence.ts';
import {
  formatBootTable,
  formatGuestTable,
  formatNodeTimeline,
  formatQuorumLog,
  formatSeconds,
  printSection,
  formatTable,
} from '../../verification/report.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { runOnOwnNode } from './fixture.ts';
import type { RunEvidence } from '../../verification/verdict.ts';
import type { ClusterFixture } from './fixture.ts';

/**
 * Reads the evidence from the hosts and prints it.
 *
 * @param startedMs The time at which the service was started.
 */
export async function gatherAndPrintEvidence(fixture: ClusterFixture, startedMs: number): Promise<RunEvidence> {
  const { cluster, world, beganMs } = fixture;
  const evidence = await gatherEvidence(cluster, world, beganMs);
  printSection('boots', formatBootTable(evidence));
  printSection('order and times, from systemctl start', formatNodeTimeline(evidence, listCompletedMigrations(world), startedMs));
  printSection('every time a node was away', formatAbsences(fixture, evidence, startedMs));
  printSection("corosync's own quorum log", formatQuorumLog(evidence, startedMs));
  printSection('guests', formatGuestTable(evidence));
  const { run } = await readProxrollStatus(cluster);
  if (run !== undefined) printSection(`proxroll history ${run}`, await runOnOwnNode(fixture, `proxroll history ${run}`));
  return evidence;
}

function formatAbsences({ cluster }: ClusterFixture, { away }: RunEvidence, startedMs: number): string {
  const downs = cluster.record.entries.flatMap((entry) => (entry.type === 'went-down' ? [entry] : []));
  const how = { reboot: 'it rebooted', 'power-off': 'it was switched off', 'cut-short': 'its plug was pulled' };
  const since = (ms: number) => `T+${formatSeconds(ms - startedMs)}`;
  return formatTable(
    ['node', 'how', 'from', 'until member again'],
    away.map(({ host, fromMs, toMs }) => {
      // In an orderly shutdown, the peers notice a node's absence before it is off. In a power cut, they notice it afterwards.
      const down = downs.filter((entry) => entry.host === host && entry.atMs <= toMs).at(-1);
      return [host, down === undefined ? '' : how[down.how], since(fromMs), `${since(toMs)} (${formatSeconds(toMs - fromMs)})`];
    }),
  );
}
