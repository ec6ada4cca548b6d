/**
 * The one verdict on whether a patched node is as healthy as before its update. What cannot be read is a problem too.
 *
 * The baseline is journaled when the node's turn begins, and one file for each area compares it with an observation. The moment of the
 * question decides which differences may be the administrator's own work, and what a problem leads to:
 * - At `rejoin` and `undrain`, the run waits for the problem to clear, and then pauses.
 * - In the `same-run`, it pauses the run, or makes the outcome unhealthy.
 * - In a `later-run`, it blocks a run that would spread the node's kernel, and is otherwise a warning.
 */
import type { NodeHealthVerdict, NodeProblem } from '../../model/cluster/node-health.ts';
import { getAcceptanceId } from '../admission/acceptable-findings.ts';
import { compareStorages } from './storages.ts';
import { compareCephDaemons } from './ceph-daemons.ts';
import { comparePools } from './zfs-pools.ts';
import { compareRedundancy } from './redundant-volumes.ts';
import { compareBoots, compareKernelLog, compareRunningKernel } from './kernel-errors-and-crashes.ts';
import { compareInterfaces } from './network-interfaces.ts';
import { compareCorosyncLinks } from './corosync-links.ts';
import { compareClock } from './clock-sync.ts';
import { isVerified, type Difference, type NodeHealthQuestion } from './comparison.ts';
import { compareFailedUnits, compareRestarts, compareServices } from './services.ts';

const hostComparisons = [
  compareServices,
  compareFailedUnits,
  compareRestarts,
  comparePools,
  compareInterfaces,
  compareClock,
  compareCorosyncLinks,
  compareRedundancy,
  compareRunningKernel,
  compareKernelLog,
  compareBoots,
];

export function judgeNodeHealth(question: NodeHealthQuestion): NodeHealthVerdict {
  const judged = listDifferences(question).map(({ weight, ...problem }) => ({
    problem,
    weight: isAccepted(problem, question) ? 'accepted' : weight,
  }));
  const select = (wanted: Difference['weight']) => judged.flatMap(({ problem, weight }) => (weight === wanted ? [problem] : []));
  return { problems: select(undefined), warnings: select('warning'), accepted: select('accepted') };
}

function listDifferences(question: NodeHealthQuestion): readonly Difference[] {
  const { node, observed } = question;
  const { host, membership } = observed;
  if (!host.known) return [{ area: 'membership', headline: host.why, isUnknown: true }];
  // The cluster has no status of the storages of an offline node.
  const outside: readonly Difference[] =
    membership === 'offline' && isVerified(question)
      ? [{ area: 'membership', headline: `${node} is offline in the cluster` }]
      : compareStorages(question);
  return [...hostComparisons.flatMap((compare) => compare(question, host.value)), ...outside, ...compareCephDaemons(question)];
}

function isAccepted({ key }: NodeProblem, { node, acceptedIds = [] }: NodeHealthQuestion): boolean {
  const id = key && getAcceptanceId({ subject: node, severity: 'blocker', key });
  return acceptedIds.some((accepted) => accepted === id);
}
