/** Refreshes the inventory when a run has ended or paused. */
import type { Runtime } from '../engine/runtime.ts';
import type { RunListener } from '../notifications/run-listener.ts';
import { finishesWithinTimeout } from '../ports/clock.ts';
import { discoverCluster } from '../stages/pve/discovery/discover.ts';
import { collectInventory } from './refresh.ts';
import { saveRefreshedInventory } from './save.ts';

const refreshTimeoutMs = 2 * 60_000;
const ignore = () => undefined;

/**
 * Creates a listener that does nothing until the run's result has been recorded and reported, so it cannot delay or fail the run.
 *
 * @param onError - Reports a refresh that failed or timed out.
 */
export function createInventoryListener(runtime: Runtime, onError: (error: unknown) => void): RunListener {
  const { clock } = runtime.ports;
  let isRefreshDue = false;
  const refresh = async () => {
    const { inventory } = await collectInventory(runtime, await discoverCluster(runtime), { fetchLists: false });
    await saveRefreshedInventory(runtime.ports, inventory);
  };
  return {
    onEnd: ({ kind }) => {
      isRefreshDue = kind === 'finished' || kind === 'paused' || kind === 'abandoned';
    },
    flush: async (isUrgent) => {
      if (isUrgent || !isRefreshDue) return;
      isRefreshDue = false;
      if (!(await finishesWithinTimeout(clock, refreshTimeoutMs, refresh().catch(onError))))
        onError(new Error('the machines did not answer within two minutes'));
    },
    onClusterState: ignore,
    onEvent: ignore,
    onUpcomingRun: ignore,
    onOperatorNeeded: ignore,
    onLostDrain: ignore,
    onNodeWorsened: ignore,
    onError: ignore,
    onKilled: ignore,
    waitForPending: () => Promise.resolve(),
  };
}
