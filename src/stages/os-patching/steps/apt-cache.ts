/**
 * Empties apt's download cache in a guest or another machine: after a verified upgrade, and before one for which the disk is too full. dnf
 * and apk keep no downloads unless their administrator has asked for that.
 */
import { aptCleanCommand, keepsDownloadsQuery } from '../../../clients/apt/archive-cache.ts';
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { runQueries, runQuery } from '../../../clients/core/query.ts';
import { holdFilesQuery } from '../../../clients/linux/host.ts';
import { packageDiskSpaceQuery } from '../../../clients/linux/os-facts.ts';
import { getGuestCleanUpMode } from '../../../config/machine-settings.ts';
import { isStepOfKind, listTurnSteps } from '../../../engine/turns/turn-progress.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { findActiveHold } from '../../../model/holds-and-freezes/holds-and-freezes.ts';
import { allowsDeletingDownloads } from '../../../model/packages/archive-retention.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { combineQueryResults } from '../../../model/query-result.ts';
import { findFullFileSystem } from '../inspection/disk-space.ts';
import { findNodeHoldForStep } from '../machine/node-hold.ts';
import { explainReplacedGuest } from '../machine/replaced-guest.ts';
import { defineMachineStep, refreshMachineConnectionTarget } from '../machine/define-step.ts';
import { rich } from '../../../model/text/rich-text.ts';

export async function deleteMachineDownloads(machine: string, context: RunContext): Promise<void> {
  const step = listTurnSteps(machine, context.state()).find((candidate) => isStepOfKind(candidate, 'fetch'));
  // The turn may have been days ago.
  if (step === undefined || explainReplacedGuest(step, context.getClusterState().guests) !== undefined) return;
  await refreshMachineConnectionTarget(step, context);
  await emptyAptCacheIfAllowed(step, context);
}

export const freeSpaceHandler: MachineStepHandler = defineMachineStep(
  { deadlineKeys: ['fetch'], attempts: 'fetch', usuallyS: 5, work: 'cleaning up', awaited: 'free disk space' },
  {
    run: (step, _memo, context) => emptyAptCacheIfAllowed(step, context),
    probe: async ({ machine }, _memo, context) => {
      const full = findFullFileSystem(await runQuery(getHostShell(context, machine), packageDiskSpaceQuery), context.runtime.config.limits);
      // Another process may hold apt's lock, and ZFS frees space with a delay.
      return full === undefined ? { yes: true } : { yes: false, evidence: full.why, again: true, afterMs: 30_000 };
    },
    onTimeout: createPauseOnTimeoutHandler(
      'check.blocked',
      (node) => `${node} is still too full to be patched`,
      (_node, retry) => rich`free up disk space on the machine; then: ${retry}`,
    ),
  },
);

async function emptyAptCacheIfAllowed(step: MachineStep, context: RunContext): Promise<void> {
  const { config, ports } = context.runtime;
  if (!allowsDeletingDownloads(getGuestCleanUpMode(config)) || findNodeHoldForStep(step, context.getClusterState()) !== undefined) return;
  const hostShell = getHostShell(context, step.machine);
  const results = await runQueries(hostShell, { keepsDownloads: keepsDownloadsQuery, hold: holdFilesQuery(config.hold_paths) });
  const { keepsDownloads, hold } = unwrapQueryResultOrThrow(combineQueryResults(results));
  if (!keepsDownloads && findActiveHold(hold, ports.clock.now()) === 'none') await runCommandOrThrow(hostShell, aptCleanCommand());
}
