/**
 * The single place where the engine announces that a machine is about to be disrupted, and that the disruption is over. The step executor
 * begins disruptions and the end of a turn or run ends them, so no stage can forget either.
 *
 * Both are repeated freely, for example before each step and after a crash. Whatever reacts to them must therefore check the journal for
 * what it has already done.
 */
import type { Config } from '../../config/schema.ts';
import { listMachinesDisruptedByStep, mayInterruptNodeGuests, toDisruptedGuest } from '../../gates/disrupted-machines.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { isMachineStep, type Step } from '../../model/plan/step.ts';
import type { DisruptedMachine, DisruptionOutcome } from '../../model/run/disruption.ts';
import type { PauseError } from '../../model/run/pause.ts';
import { beginSilences, endSilences } from '../alertmanager/silences.ts';
import { runAfterHooks, runBeforeHooks, warnAboutFailedHooks } from '../hooks/run-hooks.ts';
import type { RunContext } from '../run-context.ts';
import { minutesToMs } from '../steps/step-limits.ts';
import { unwrapQueryResultOrThrow } from '../steps/transient-errors.ts';
import { retryTransientErrors } from '../steps/waiting.ts';
import { valueOrDefault } from '../../model/query-result.ts';

const maxClusterStateAgeMs = 60_000;
const guestNameTimeoutMs = 60_000;
const guestNamePollMs = 5000;

/** Returns whether anything is configured that reacts to disruptions. If not, they cost no query. */
function areDisruptionsObserved({ hooks, alertmanager }: Config): boolean {
  return alertmanager !== 'none' || Object.values(hooks).some((hook) => hook.for !== 'run');
}

/** @returns True if the run may have waited for a long time. */
async function onDisruptionBegins(machine: DisruptedMachine, context: RunContext): Promise<boolean> {
  // A hook that drains the machine can already cause alerts.
  await beginSilences(machine, context);
  return runBeforeHooks(machine, context);
}

/**
 * @param getOutcome - Returns how a turn ended, or `undefined` if its disruptions go on.
 * @returns The reasons why the run should not continue.
 */
async function onDisruptionsEnd(
  getOutcome: (turn: string) => DisruptionOutcome | undefined,
  context: RunContext,
): Promise<readonly PauseError[]> {
  const failures = await runAfterHooks((subject) => (subject.kind === 'run' ? undefined : getOutcome(subject.turn)), context);
  await endSilences(getOutcome, context);
  return failures;
}

/**
 * Begins the disruption of every machine whose service the step may interrupt.
 *
 * @returns True if the run may have waited for a long time, so that the step's preconditions have to be checked again.
 * @throws PauseError if the disruption is refused.
 * @throws ProcessStoppedError or CancelRequestedError.
 */
export async function beginStepDisruptions(step: Step, context: RunContext): Promise<boolean> {
  const { config } = context.runtime;
  if (!areDisruptionsObserved(config)) return false;
  const isStale = mayInterruptNodeGuests(step) && context.getClusterStateAgeMs() > maxClusterStateAgeMs;
  const needsGuests = mayInterruptNodeGuests(step) || (isMachineStep(step) && (step.guest ?? step.dependants) !== undefined);
  if (isStale || (needsGuests && !context.getClusterState().guests.known)) await waitForGuestList(context);
  let hasWaited = false;
  for (const machine of listMachinesDisruptedByStep(step, context.getClusterState(), context.state().plan, config))
    hasWaited = (await onDisruptionBegins(await waitForGuestName(machine, context), context)) || hasWaited;
  return hasWaited;
}

/**
 * Begins the disruption of a guest that a node's step is about to stop. This covers what the start of the step could not foresee, such as
 * a guest that was started since, or the move back after a pause.
 */
export async function beginGuestDisruption(guest: GuestFacts, turn: string, context: RunContext): Promise<void> {
  const { config } = context.runtime;
  if (areDisruptionsObserved(config))
    await onDisruptionBegins(await waitForGuestName(toDisruptedGuest(guest, turn, config), context), context);
}

/**
 * Ends the disruptions that the update of one node or machine has caused.
 *
 * @param turn - The title of that node or machine.
 * @returns The reasons why the machines do not count as recovered.
 */
export function endTurnDisruptions(turn: string, outcome: DisruptionOutcome, context: RunContext): Promise<readonly PauseError[]> {
  return onDisruptionsEnd((other) => (other === turn ? outcome : undefined), context);
}

/**
 * Ends all disruptions, because the run pauses or ends. Failures only cause warnings, and requests to pause or cancel are ignored.
 *
 * @param outcome - If this is omitted, each disruption gets the outcome of its turn.
 * @throws ProcessStoppedError
 */
export async function endAllDisruptions(outer: RunContext, outcome?: 'paused' | 'cancelled'): Promise<void> {
  const context: RunContext = { ...outer, readControlRequest: () => Promise.resolve('nothing') };
  await warnAboutFailedHooks(await onDisruptionsEnd((turn) => outcome ?? getTurnOutcome(turn, context), context), context);
}

/** Returns the outcome of a turn that has ended. */
export function getTurnOutcome(turn: string, context: RunContext): DisruptionOutcome {
  const done = context.state().nodesDone.find(({ node }) => node === turn);
  return done?.failed === true || done?.givenUp === true ? 'failed' : 'success';
}

/** A guest's name comes from the status reports of its node, so it is missing for some seconds after the local node has booted. */
async function waitForGuestName(machine: DisruptedMachine, context: RunContext): Promise<DisruptedMachine> {
  const { config, ports } = context.runtime;
  const untilMs = ports.clock.elapsed() + guestNameTimeoutMs;
  while (machine.name === '' && ports.clock.elapsed() < untilMs && !context.stop.aborted) {
    const guest = valueOrDefault(context.getClusterState().guests, []).find(({ vmid }) => vmid === machine.guest?.vmid);
    if (guest !== undefined && guest.name !== '') return toDisruptedGuest(guest, machine.turn, config);
    await ports.clock.sleep(guestNamePollMs, context.stop);
    await waitForGuestList(context);
  }
  return machine;
}

async function waitForGuestList(context: RunContext): Promise<void> {
  const wait = {
    clock: context.runtime.ports.clock,
    timeoutMs: minutesToMs(context.runtime.config.deadlines.rejoin),
    stop: context.stop,
    what: 'cannot determine which guests will be interrupted',
    next: 'check the cluster with pvecm status, then: proxroll resume',
    onLongWait: () => Promise.resolve(),
  };
  await retryTransientErrors(wait, async () => unwrapQueryResultOrThrow((await context.refreshClusterState()).guests));
}
