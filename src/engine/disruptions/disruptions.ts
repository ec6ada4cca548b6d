/**
 * Creates Alertmanager silences and runs "before" hooks when a machine is about to be updated, shut down or rebooted. Afterwards it runs
 * the "after" hooks and ends the silences. The time in between is called a disruption. The step executor calls this module before each
 * step, and it is called again when a machine's update or the run ends, so individual stages do not have to.
 *
 * These functions are called repeatedly for the same machine, for example before each step and after a crash. The code for hooks and
 * silences must therefore check the journal for what it has already done.
 */
import type { Config } from '../../config/schema.ts';
import { listMachinesDisruptedByStep, toDisruptedGuest } from '../../gates/disruption/disrupted-machines.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { getStepKindWithoutStage, isMachineStep, type Step } from '../../model/plan/step.ts';
import type { DisruptedMachine, DisruptionOutcome } from '../../model/run/disruption.ts';
import type { PauseError } from '../../model/run/pause.ts';
import { beginSilences, endSilences } from '../alertmanager/silences.ts';
import { runAfterHooks, runBeforeHooks, tryBeforeHooksForRollback, warnAboutFailedHooks } from '../hooks/run-hooks.ts';
import type { RunContext } from '../context/run-context.ts';
import { minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import { unwrapQueryResultOrThrow } from '../errors/transient-errors.ts';
import { retryTransientErrors } from '../errors/retry.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { hasHookRefused, type HookSubject } from '../../model/hooks/hook.ts';
import { listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';
import { ignoringControlRequests } from '../requests/control-requests.ts';
import { getStepDisruption } from '../../model/plan/step-disruption.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';
import { hasGuestRecovered } from '../health/recovery-gate.ts';
import { findWave } from '../journal/turn-waves.ts';
import { isStepOfKind } from '../turns/turn-progress.ts';
import { hasTurnFailed } from '../outcome/outcome.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const maxClusterStateAgeMs = 60_000;
const guestNameTimeoutMs = 60_000;
const guestNamePollMs = 5000;

/** Returns whether Alertmanager or any per-machine hook is configured. If not, there is no need to query which guests a step interrupts. */
function areDisruptionsObserved({ hooks, alertmanager }: Config): boolean {
  return alertmanager !== 'none' || Object.values(hooks).some((hook) => hook.for !== 'run');
}

/** Silences a machine's alerts and runs its "before" hooks. Returns true if a hook ran, which may have taken a long time. */
async function onDisruptionBegins(machine: DisruptedMachine, context: RunContext, step?: Step): Promise<boolean> {
  // The silences are created first, because a hook that drains the machine can already trigger alerts.
  await beginSilences(machine, context);
  // The hooks of a rollback get one attempt, before the shutdown. They cannot hold up any of its other steps.
  const stepKind = step && getStepKindWithoutStage(step.kind);
  if (stepKind === 'shut-down') return tryBeforeHooksForRollback(machine, context);
  const undoSteps = findWave(context.state(), 'undo', machine.title)?.steps ?? [];
  const isInRollback = undoSteps.some(({ id }) => id === step?.id) && undoSteps.some((other) => isStepOfKind(other, 'roll-back'));
  if (stepKind === 'save-state' || stepKind === 'roll-back' || isInRollback || context.state().guestRollback !== undefined) return false;
  return runBeforeHooks(machine, context);
}

/**
 * Runs the "after" hooks and ends the silences of the machines whose update is over.
 *
 * @param getOutcome - Takes the name of a node or machine, and returns how its update ended, or `undefined` to leave its hooks and silences
 * untouched.
 * @returns One error for each hook that failed.
 */
async function onDisruptionsEnd(
  getOutcome: (turn: string) => DisruptionOutcome | undefined,
  context: RunContext,
): Promise<readonly PauseError[]> {
  // An "after" hook can take a long time, during which a machine that has not recovered must be able to alert.
  const getUnsuccessfulOutcome = (turn: string) => (getOutcome(turn) === 'success' ? undefined : getOutcome(turn));
  if (context.state().temporaryChanges.some(({ kind }) => kind === 'hook')) await endSilences(getUnsuccessfulOutcome, context);
  const getHookOutcome = async (subject: HookSubject): Promise<DisruptionOutcome | undefined> => {
    if (subject.kind === 'run') return undefined;
    const outcome = getOutcome(subject.turn);
    if (outcome !== 'success') return outcome;
    const isRefused = Object.keys(context.runtime.config.hooks).some((hook) => hasHookRefused({ hook, subject }, context.state().hooks));
    return isRefused ? 'failed' : getOutcomeAfterSuccessfulTurn(subject, context);
  };
  const failures = await runAfterHooks(getHookOutcome, context);
  await endSilences(getOutcome, context);
  return failures;
}

/** A turn can end successfully although one of the guests that it stopped has not recovered. */
async function getOutcomeAfterSuccessfulTurn({ guest }: DisruptedMachine, context: RunContext): Promise<DisruptionOutcome> {
  return guest === undefined || (await hasGuestRecovered(guest.vmid, context)) ? 'success' : 'failed';
}

/**
 * Creates the silences and runs the "before" hooks for every machine that the step may update, shut down or reboot.
 *
 * @returns True if a hook ran. That may have taken a long time, so the caller has to check the step's preconditions again.
 * @throws PauseError if a hook fails or the cluster's guests cannot be listed.
 * @throws ProcessStoppedError or CancelRequestedError.
 */
export async function beginStepDisruptions(step: Step, context: RunContext): Promise<boolean> {
  const { config } = context.runtime;
  if (!areDisruptionsObserved(config)) return false;
  const { guests } = getStepDisruption(step);
  const isStale = guests !== undefined && !isMachineStep(step) && context.getClusterStateAgeMs() > maxClusterStateAgeMs;
  const needsGuests = guests !== undefined || (isMachineStep(step) && step.guest !== undefined);
  if (isStale || (needsGuests && !context.getClusterState().guests.known)) await waitForGuestList(context);
  let hasWaited = false;
  for (const machine of listMachinesDisruptedByStep(step, context.getClusterState(), context.state().plan, config))
    hasWaited = (await onDisruptionBegins(await waitForGuestName(machine, context), context, step)) || hasWaited;
  return hasWaited;
}

/**
 * Creates the silences and runs the "before" hooks for a guest that is about to be stopped while a node is patched. This covers guests that
 * were not foreseen when the step began, such as a guest that has been started since then, or a guest that is moved back after a pause.
 *
 * @returns True if a hook ran, which makes earlier answers stale.
 */
export async function beginGuestDisruption(guest: GuestFacts, turn: string, context: RunContext): Promise<boolean> {
  const { config } = context.runtime;
  if (!areDisruptionsObserved(config)) return false;
  return onDisruptionBegins(await waitForGuestName(toDisruptedGuest(guest, turn, config), context), context);
}

/**
 * Runs the "after" hooks and ends the silences for a node or machine whose update is over, and for the guests that the update interrupted.
 *
 * @param turn - The display name of that node or machine.
 * @returns One error for each hook that failed.
 */
export function endTurnDisruptions(turn: string, outcome: DisruptionOutcome, context: RunContext): Promise<readonly PauseError[]> {
  return onDisruptionsEnd((other) => (other === turn ? outcome : undefined), context);
}

/**
 * Runs the pending "after" hooks and ends the silences of all machines, because the run is pausing or ending. Failures only cause warnings,
 * and requests to pause or cancel are ignored.
 *
 * @param outcome - The outcome to pass to the hooks. If it is omitted, each hook is told whether the update that it belongs to succeeded.
 * So is the hook of an update that ended before a cancellation.
 * @throws ProcessStoppedError if this process is stopped.
 */
export async function endAllDisruptions(outer: RunContext, outcome?: 'paused' | 'cancelled'): Promise<void> {
  const context = ignoringControlRequests(outer);
  const getOutcome = (turn: string): DisruptionOutcome => {
    const isFinished = context.state().nodesDone.some(({ machine }) => machine === turn);
    return outcome === undefined || (outcome === 'cancelled' && isFinished) ? getTurnOutcomeForHooks(turn, context) : outcome;
  };
  await warnAboutFailedHooks(await onDisruptionsEnd(getOutcome, context), context);
}

/**
 * Runs the "after" hooks of the guests that have left a drained node and are running again. The hooks of the node, and of the guests that
 * are down with it, stay due until `proxroll undrain`. All silences end, because no process renews them while the node is drained.
 *
 * @throws ProcessStoppedError if this process is stopped.
 */
export async function endDisruptionsOfEvacuatedGuests(outer: RunContext): Promise<void> {
  const context = ignoringControlRequests(outer);
  const down = listVmidsAwaitingStart(context.state().temporaryChanges);
  await endSilences(() => 'paused', context);
  const getOutcome = async (subject: HookSubject): Promise<DisruptionOutcome | undefined> =>
    subject.kind === 'guest' && down.every((vmid) => vmid !== subject.guest?.vmid)
      ? getOutcomeAfterSuccessfulTurn(subject, context)
      : undefined;
  await warnAboutFailedHooks(await runAfterHooks(getOutcome, context), context);
}

/** Returns whether the finished update of a node or machine succeeded or failed. `turn` is the display name of that node or machine. */
export function getTurnOutcomeForHooks(turn: string, context: RunContext): DisruptionOutcome {
  const done = context.state().nodesDone.find(({ machine }) => machine === turn);
  return done !== undefined && (hasTurnFailed(done) || done.isSkippedForFault === true) ? 'failed' : 'success';
}

/**
 * Waits briefly for a guest's name if it is missing. Proxmox VE takes the name from the status reports of the guest's node, so it is
 * unavailable for some seconds after the local node has booted.
 */
function waitForGuestName(machine: DisruptedMachine, context: RunContext): Promise<DisruptedMachine> {
  const poll = async (waitedMs: number): Promise<PollResult<DisruptedMachine>> => {
    if (machine.name !== '') return { value: machine };
    if (waitedMs >= guestNamePollMs) await waitForGuestList(context);
    const guest = valueOrDefault(context.getClusterState().guests, []).find(
      ({ vmid, name }) => vmid === machine.guest?.vmid && name !== '',
    );
    if (guest !== undefined) return { value: toDisruptedGuest(guest, machine.turn, context.runtime.config) };
    return { waitingFor: `the name of ${machine.title}`, onTimeout: () => machine };
  };
  return waitUntil({ purpose: 'report', timeoutMs: guestNameTimeoutMs, pollMs: guestNamePollMs, poll }, context);
}

async function waitForGuestList(context: RunContext): Promise<void> {
  const retry = {
    timeoutMs: minutesToMs(context.runtime.config.deadlines.rejoin),
    headline: 'cannot determine which guests will be interrupted',
    advice: rich`check the cluster with ${cmd`pvecm status`}, then: ${cmd`proxroll resume`}`,
  };
  await retryTransientErrors(retry, async () => unwrapQueryResultOrThrow((await context.refreshClusterState()).guests), context);
}
