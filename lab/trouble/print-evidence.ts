/** The evidence of one trouble, as people read it. */
import { gatherEvidence } from '../verification/gather-evidence.ts';
import { listCompletedMigrations } from '../verification/evidence.ts';
import {
  formatBootTable,
  formatGuestTable,
  formatNodeTimeline,
  formatQuorumLog,
  formatSeconds,
  printSection,
  formatTable,
} from '../verification/report.ts';
import { readProxrollStatus } from '../operator/resume.ts';
import { runOnOwnNode } from './fixture.ts';
import type { RunEvidence } from '../verification/verdict.ts';
import type { ClusterFixture } from './fixture.ts';

/** Reads it off the hosts and prints it. @param startedMs when the service was started */
export async function gatherAndPrintEvidence(stage: ClusterFixture, startedMs: number): Promise<RunEvidence> {
  const { cluster, world, beganMs } = stage;
  const evidence = await gatherEvidence(cluster, world, beganMs);
  printSection('boots', formatBootTable(evidence));
  printSection('order and times, from systemctl start', formatNodeTimeline(evidence, listCompletedMigrations(world), startedMs));
  printSection('every time a node was away', formatAbsences(stage, evidence, startedMs));
  printSection("corosync's own quorum log", formatQuorumLog(evidence, startedMs));
  printSection('guests', formatGuestTable(evidence));
  const { run } = await readProxrollStatus(cluster);
  if (run !== undefined) printSection(`proxroll history ${run}`, await runOnOwnNode(stage, `proxroll history ${run}`));
  return evidence;
}

function formatAbsences({ cluster }: ClusterFixture, { away }: RunEvidence, startedMs: number): string {
  const downs = cluster.record.entries.flatMap((entry) => (entry.type === 'went-down' ? [entry] : []));
  const how = { reboot: 'it rebooted', 'power-off': 'it was switched off', 'cut-short': 'its plug was pulled' };
  const since = (ms: number) => `T+${formatSeconds(ms - startedMs)}`;
  return formatTable(
    ['node', 'how', 'from', 'until member again'],
    away.map(({ host, fromMs, toMs }) => {
      // The others miss a node before it is dark when it leaves in good order, and after that when it does not.
      const down = downs.filter((entry) => entry.host === host && entry.atMs <= toMs).at(-1);
      return [host, down === undefined ? '' : how[down.how], since(fromMs), `${since(toMs)} (${formatSeconds(toMs - fromMs)})`];
    }),
  );
}
