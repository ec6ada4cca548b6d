/** Keeps a problem open for each node that got worse on a new kernel, or may have. */
import type { Config } from '../../config/schema.ts';
import { listNodeVerdicts } from '../../gates/node-health/open-damage.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { describeWorsening, formatWorseningAdvice } from '../../model/inventory/worsening.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import { findNodeInMaintenance } from '../drained-node.ts';
import { toWorsening } from '../worsened-nodes.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';

export function updateWorseningProblems(
  records: readonly MachineRecord[],
  cluster: ClusterState,
  config: Config,
): readonly MachineRecord[] {
  if (cluster.updateTrials?.known === false) return records;
  const verdicts = listNodeVerdicts(cluster, config);
  const unrecorded = new Set(verdicts.map(({ record }) => record.node).filter((node) => findMachineRecord(records, node) === undefined));
  return [...records, ...[...unrecorded].map((title): MachineRecord => ({ title }))].map((record) => {
    const { title } = record;
    if (title === findNodeInMaintenance(cluster, undefined)) return record;
    const own = verdicts.find((watched) => watched.record.node === title);
    const worsening = own && toWorsening(own);
    const holdsKernel = worsening?.holdsKernel === true;
    const problem = worsening && {
      cause: describeWorsening(worsening),
      advice: toAdviceSteps(formatWorseningAdvice(title)),
      holdsKernel,
      sinceMs: record.worsening?.holdsKernel === holdsKernel ? record.worsening.sinceMs : cluster.takenAtMs,
    };
    // What cannot be read ends no problem.
    const isUnknown =
      own?.verdict.problems.some((one) => one.isUnknown) === true ||
      cluster.nodes.some(({ name, host }) => name === title && !host.answered);
    const isKept = isUnknown && !holdsKernel && (problem === undefined || record.worsening?.holdsKernel === true);
    return isKept ? record : { ...record, worsening: problem };
  });
}
