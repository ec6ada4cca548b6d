/** Reads whether guests may return to a node. The HA manager brings its guests back all at once, so it is held back by keeping the maintenance. */
import { ignoringCancellation, readControlRequest, throwIfPauseOrCancelRequested } from '../../../../engine/requests/control-requests.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { assertWindowOpen, getConfiguredWindowStatus } from '../../../../engine/time-budget/time-left.ts';
import { listGuestsDisruptedByStep } from '../../../../gates/disruption/disrupted-machines.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import { hasHaFailback } from '../../../../model/migration/ha-rules.ts';
import { buildNodeStepId, type MoveGuestsBackStep, type Step } from '../../../../model/plan/step.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { measureAge } from '../../../../model/time/age.ts';
import { refreshClusterState } from '../../discovery/refresh.ts';
import { findHaNode } from '../../guest-decisions/drain/ha-evacuation.ts';
import { describeUnfitNode } from '../../guest-decisions/return/return-hold.ts';
import type { Observation } from '../../guest-decisions/situation.ts';
import { checkPatchedNodes } from '../verify/patched-nodes.ts';

/**
 * Holds back the end of a turn's HA maintenance after a request to pause, and outside the windows if it would restart containers.
 *
 * @throws PauseError
 */
export async function assertHaReturnMayBegin(step: Step, context: RunContext): Promise<void> {
  const { config, ports } = context.runtime;
  const { id, machine } = step;
  if (id !== buildNodeStepId(machine, 'maintenance-off')) return;
  const request = await context.readControlRequest();
  if (request === 'stop' || (request !== 'pause' && getConfiguredWindowStatus(config, ports.clock.now()).kind !== 'closed')) return;
  const { cluster } = await refreshClusterState(context);
  // An interrupted process may have ended the maintenance already.
  if (findHaNode(machine, cluster)?.maintenanceRequested === false) return;
  await throwIfPauseOrCancelRequested(
    `${machine} stays in HA maintenance, so its HA guests have not returned`,
    ignoringCancellation(context),
  );
  const titles = listGuestsDisruptedByStep(step, cluster, context.state().plan, config)
    .filter((guest) => hasHaFailback(guest, cluster))
    .map(formatGuestTitle);
  if (titles.length > 0) assertWindowOpen(`${machine} stays in HA maintenance, because HA would restart ${titles.join(', ')}`, context);
}

/**
 * Keeps a node in HA maintenance when a run is cancelled after that node has failed its verification, or before a damaged node is rolled back.
 *
 * @throws PauseError
 */
export function assertNodeMayTakeHaGuests(node: string, context: RunContext): void {
  const run = context.state();
  const why = describeUnfitNode(node, { run, cachedCluster: context.getClusterState(), config: context.runtime.config });
  // The HA manager starts no guest on a node in maintenance.
  if (why === undefined || run.temporaryChanges.some((change) => change.kind === 'ha-stopped' && change.home === node)) return;
  throw new PauseError('rejoin.deadline', { headline: `${node} stays in HA maintenance`, evidence: why, advice: `repair ${node} first` });
}

/**
 * Reads the operator's request for a return. Revert steps hide requests, but a pause also stops the return to a node that was given up, and
 * a cancellation does not wait for a window. A step that names its guests serves a pause or a handover, and keeps its context's view.
 */
export async function readRequestDuringReturn(
  { vmids }: MoveGuestsBackStep,
  context: RunContext,
): Promise<ReturnType<Observation['request']>> {
  const request = await readControlRequest(context.runtime.ports.store);
  if (request === 'stop' || request === 'cancel') return 'stop';
  return vmids === undefined ? request : context.readControlRequest();
}

/** A verdict costs several commands, so it is used for this long. The node's verification after its reboot counts as the first one. */
const verdictMaxAgeMs = 30_000;

export function createNodeHealthReader(context: RunContext): (node: string) => Promise<PauseError | undefined> {
  const { clock } = context.runtime.ports;
  let last: { readonly atMs: number; readonly pause: PauseError | undefined } | undefined;
  return async (node) => {
    const rejoin = context.state().steps.get(buildNodeStepId(node, 'rejoin'));
    if (rejoin?.status === 'done' && measureAge(readTimeline(context), rejoin.endedAtMs).ms < verdictMaxAgeMs) return undefined;
    if (last === undefined || clock.elapsed() - last.atMs >= verdictMaxAgeMs)
      last = { pause: (await checkPatchedNodes('return', node, context)).pause, atMs: clock.elapsed() };
    return last.pause;
  };
}
