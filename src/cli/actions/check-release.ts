/** Performs `proxroll check --release`. */
import { findDrainedNode } from '../../engine/journal/drained-node.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { listAcceptedIds } from '../../model/run/acceptance.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { assessReleaseUpgrade, type ReleaseAssessment } from '../../stages/pve/release-upgrade/assess.ts';
import { inspectClusterRelease } from '../../stages/pve/release-upgrade/inspect-cluster.ts';
import type { BlockingRun } from '../unfinished-run.ts';
import { toReadOnlyRuntime } from './plan-cluster.ts';

/**
 * @param unfinished The unfinished run, if there is one. A run that waits for `undrain` is part of the upgrade, so it does not block.
 * @param configFile The path given with `--config`, which the printed commands repeat.
 */
export async function checkReleaseUpgrade(
  fullRuntime: Runtime,
  unfinished: BlockingRun | undefined,
  configFile: string | undefined,
): Promise<ReleaseAssessment> {
  const runtime = toReadOnlyRuntime(fullRuntime);
  const state = unfinished?.state;
  const drained = state && findDrainedNode(state);
  const drain = drained && { run: state.run, node: drained.node, changes: state.temporaryChanges };
  const cluster = await discoverCluster(runtime);
  return assessReleaseUpgrade({
    cluster,
    config: runtime.config,
    nodes: await inspectClusterRelease(runtime.ports.shell, cluster, drain?.node),
    drain,
    runFindings: unfinished === undefined || drain !== undefined ? [] : [unfinished.finding],
    acceptedIds: [...new Set([...(runtime.previewAcceptedIds ?? []), ...(drain === undefined ? [] : listAcceptedIds(state ?? {}))])],
    globalArgs: configFile === undefined ? [] : ['--config', configFile],
  });
}
