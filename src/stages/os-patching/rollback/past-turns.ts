/** Reads from the journals what earlier runs have done to a guest. They may know it under another name. */
import { hasChangedSoftware } from '../../../engine/records/run-copies.ts';
import { hasUpdateCommandChangedNothing } from '../../../engine/turns/remaining-work.ts';
import { findMachinePlan, listSuspectedUpdates } from '../../../engine/turns/turn-updates.ts';
import type { PastGuestTurn } from '../../../gates/rollback/requested-guest-rollback.ts';
import type { MachineStageName } from '../../../model/plan/machine-steps.ts';
import { type RunState } from '../../../engine/journal/run-state.ts';
import { type MachineStep, getStepStageName } from '../../../model/plan/step.ts';
import { isStepOfKind, getStepStatus, hasMachineChanged } from '../../../engine/turns/turn-progress.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import type { StateStore } from '../../../ports/store.ts';
import { listRuns, readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { hasRollbackBegun, wasRolledBack } from '../../../engine/turns/machine-changes.ts';
import type { MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { defineMachineStep } from '../machine/define-step.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepCrashRecoveryData } from '../../../model/run/event.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { rememberGuestHold } from './guest-hold.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { getBaselineUnderHooks, getTurnBaseline } from '../health/recorded-baseline.ts';

export interface StoredGuestTurn extends PastGuestTurn {
  readonly stage: MachineStageName;
  readonly isRollbackUnfinished: boolean;
}

function findBaselineStep({ plan }: RunState, vmid: number): MachineStep | undefined {
  return plan?.machines?.flatMap(({ steps }) => steps).find((step) => step.guest?.vmid === vmid && isStepOfKind(step, 'look'));
}

/** Returns the turns that have begun, from the oldest of `since` onwards. */
export async function readPastTurns(
  store: StateStore,
  vmid: number,
  since: readonly string[],
  record: MachineRecord | undefined,
): Promise<readonly StoredGuestTurn[]> {
  const runs = await listRuns(store);
  const first = runs.findIndex((run) => since.includes(run));
  const turns: StoredGuestTurn[] = [];
  const undoneOutside = record?.outsideRollback?.runs ?? [];
  for (const run of first === -1 ? [] : runs.slice(first)) {
    const stored = await readRun(store, run);
    if (!stored.readable) continue;
    const { state } = stored;
    const step = findBaselineStep(state, vmid);
    const turn = step && findMachinePlan(step.machine, state);
    if (step === undefined || turn === undefined || getStepStatus(step, state) !== 'done') continue;
    turns.push({
      run,
      beganAtMs: state.beganAtMs,
      stage: getStepStageName(step),
      isRollbackUnfinished: hasRollbackBegun(turn.machine, state) && !wasRolledBack(turn.machine, state),
      updates: hasMachineChanged(turn.machine, state) ? listSuspectedUpdates(turn, state) : [],
      isEmpty: hasUpdateCommandChangedNothing(turn.machine, state) && !hasChangedSoftware(turn.machine, state),
      undoneRuns: wasRolledBack(turn.machine, state) ? (state.guestRollback?.runs ?? [run]) : undoneOutside.filter((one) => one === run),
    });
  }
  return turns;
}

/**
 * Makes a rollback's turn adopt the baseline from before the update. The guest may be broken or stopped now, and has to work afterwards as
 * it did then.
 */
export function withBaselineOfUpdate(handler: MachineStepHandler): MachineStepHandler {
  const adopting = defineMachineStep(handler.traits, {
    ...handler,
    remember: async (step, context) => ({ ...(await readBaselineOfUpdate(step, context)), ...(await rememberGuestHold(step, context)) }),
    run: () => Promise.resolve(),
    probe: () => Promise.resolve({ yes: true, detail: 'as before the update' }),
  });
  const choose = (context: RunContext): MachineStepHandler => (context.state().guestRollback === undefined ? handler : adopting);
  return {
    ...handler,
    remember: async (step, context) => (await choose(context).remember?.(step, context)) ?? {},
    probe: (step, memo, context) => choose(context).probe(step, memo, context),
  };
}

async function readBaselineOfUpdate(own: MachineStep, context: RunContext): Promise<StepCrashRecoveryData> {
  const { machine, guest } = own;
  const isUnderHooks = isStepOfKind(own, 'look') && context.state().steps.has(getSiblingStepId(own, 'prelook'));
  const [run = ''] = context.state().guestRollback?.runs ?? [];
  const stored = await readRun(context.runtime.ports.store, run);
  if (stored.readable) {
    const step = guest && findBaselineStep(stored.state, guest.vmid);
    if (step !== undefined) return (isUnderHooks ? getBaselineUnderHooks : getTurnBaseline)(step, stored.state);
  }
  throw new PauseError('check.blocked', {
    headline: `${machine} was not rolled back, because it could not be verified afterwards`,
    evidence: `the journal of run ${run} cannot be read`,
    advice: 'roll it back in Proxmox VE',
  });
}
