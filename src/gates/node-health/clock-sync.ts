/** Compares a node's time synchronisation with its baseline. */
import type { NodeReadings } from '../../model/cluster/node-health.ts';
import { compareReading, isVerified, type Difference, type NodeHealthQuestion } from './comparison.ts';

/** Once a node has synchronised its clock, the check `clocks` watches the offset, and a time server's outage is not the node's fault. */
export function compareClock(question: NodeHealthQuestion, { clockSynchronised }: NodeReadings): readonly Difference[] {
  const { node, baseline, hasStoppedGuests = false } = question;
  if (baseline.clockSynchronised !== true || hasStoppedGuests || isVerified(question)) return [];
  return compareReading('clock', clockSynchronised, (isSynchronised) =>
    isSynchronised ? [] : [{ headline: `the clock of ${node} is not synchronised yet`, key: { kind: 'clock', names: [] } }],
  );
}
