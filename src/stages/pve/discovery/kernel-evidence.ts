/** Stores what an observation of the cluster holds against a kernel. Every observation does this, including `check` and the daily refresh. */
import { isDeepStrictEqual } from 'node:util';
import type { Runtime } from '../../../engine/runtime.ts';
import { addKernelEvidence } from '../../../gates/kernel-evidence.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { KernelRecord } from '../../../model/cluster/update-trials.ts';
import { knownValue } from '../../../model/query-result.ts';
import { ignoreDiskFullError } from '../../../ports/store.ts';
import { changeUpdateTrials } from './update-trials.ts';

/** Returns the cluster state with the changed records. */
export async function recordKernelEvidence(
  cluster: ClusterState,
  { config, ports }: Pick<Runtime, 'ports' | 'config'>,
  isInRun: boolean,
): Promise<ClusterState> {
  if (cluster.updateTrials?.known !== true) return cluster;
  const before = cluster.updateTrials.value;
  const kernels = addKernelEvidence(cluster, config, isInRun);
  if (isDeepStrictEqual(kernels, before.kernels)) return cluster;
  // A record that a run has changed in the meantime is newer than this observation.
  const update = (stored: KernelRecord) => kernels[before.kernels.findIndex((record) => isDeepStrictEqual(record, stored))] ?? stored;
  await ignoreDiskFullError(changeUpdateTrials(ports, (trials) => ({ kernels: trials.kernels.map(update) })));
  return { ...cluster, updateTrials: knownValue({ ...before, kernels }) };
}
