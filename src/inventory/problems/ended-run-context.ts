/** Lets the health checks of a run be repeated after that run has ended. */
import { HostRegistry } from '../../engine/context/host-registry.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { Timekeeper } from '../../engine/journal/timekeeper.ts';
import type { RunContext } from '../../engine/context/run-context.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { getNodeBootId, type ClusterState } from '../../model/cluster/cluster-state.ts';

export function createEndedRunContext(runtime: Runtime, cluster: ClusterState, state: RunState): RunContext {
  const hosts = new HostRegistry(cluster.ownNode);
  hosts.updateNodes(cluster);
  return {
    runtime,
    hosts,
    watches: new Map(),
    perRun: {},
    stop: new AbortController().signal,
    state: () => state,
    timekeeper: new Timekeeper(runtime.ports.clock, []),
    record: () => Promise.reject(new Error(`run ${state.run} has ended, so its journal takes no further event`)),
    readControlRequest: () => Promise.resolve('nothing'),
    getClusterState: () => cluster,
    getClusterStateAgeMs: () => 0,
    refreshClusterState: () => Promise.resolve(cluster),
    getLastBootId: (node) => getNodeBootId(cluster, node),
    prefetchClusterState: () => undefined,
  };
}
