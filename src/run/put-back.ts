/** Undoing temporary changes when a run pauses or ends early. */
import { ask } from '../clients/query.ts';
import { forgetUnit, ownUnitsQuery, stopUnit, unitStateQuery } from '../clients/systemd.ts';
import { defined } from '../model/defined.ts';
import { outstandingText, type Loan } from '../model/loan.ts';
import { Pause } from '../model/pause.ts';
import type { Step } from '../model/step.ts';
import { at, type Context } from './context.ts';
import { forgetWish, StopAsked, tellRun, whoWishes } from './control.ts';
import { isPassing } from './errors-that-pass.ts';
import { executeStep } from './execute.ts';
import { failureOf } from './failures.ts';
import { unmarkUnfinished } from './runs.ts';

/**
 * Undoes what can be undone and ends the run, `by` whom if known; its last entry names what is still in place.
 * @param refused why the admission gate refused the run, if nobody cancelled it
 * @throws StopAsked when this process is stopped meanwhile: the next one goes on
 */
export async function closeRun(context: Context, refused?: string): Promise<void> {
  const { store } = context.site.ports;
  const by = await whoWishes(store);
  await tellRun(store, 'cancel', by);
  await putBack(context.site.stages.nodes.stepsBack(context.state().loans), context, true);
  await dropOwnUnits(context);
  await context.record({ type: 'run.abandoned', outstanding: context.state().loans.map(outstandingText), ...defined({ by, refused }) });
  await forgetWish(store);
  await unmarkUnfinished(store);
}

/** Ended transient units of this run would be in the way of the next one; those still at work are left to finish. */
async function dropOwnUnits(context: Context): Promise<void> {
  const { run } = context.state();
  for (const node of context.seen().nodes.filter((candidate) => candidate.host.answered)) {
    try {
      const on = at(context, node.name);
      for (const unit of (await ask(on, ownUnitsQuery)).filter((name) => name.includes(run))) {
        const { kind } = await ask(on, unitStateQuery(unit));
        if (kind === 'succeeded') await stopUnit(on, unit);
        if (kind === 'failed') await forgetUnit(on, unit);
      }
    } catch (error) {
      if (!isPassing(error)) throw error;
      await context.record({
        type: 'warned',
        subject: node.name,
        what: `units of this run may be left on ${node.name}: ${error.message}`,
        next: `on ${node.name}: systemctl stop 'proxroll-*${run}*'`,
      });
    }
  }
}

/** Only these: more guests of their nodes may be away. */
export async function putBackLoans(loans: readonly Loan[], context: Context): Promise<void> {
  const vmids = loans.flatMap((loan) => ('vmid' in loan ? [loan.vmid] : []));
  const steps = context.site.stages.nodes.stepsBack(loans).map((step) => (step.kind === 'return' ? { ...step, vmids } : step));
  await putBack(steps, context);
}

/** A step that fails is a warning, and its temporary changes stay in the journal. @param goesOn a later process does the rest @throws StopAsked then */
export async function putBack(steps: readonly Step[], outer: Context, goesOn = false): Promise<void> {
  // A request to pause or stop is no reason to stop undoing.
  const context: Context = { ...outer, wish: () => Promise.resolve('nothing') };
  if (steps.length === 0) return;
  await context.record({ type: 'steps.planned', wave: 'put-back', steps });
  for (const step of steps) {
    try {
      await executeStep(step, context);
    } catch (error) {
      if (goesOn && error instanceof StopAsked) throw error;
      const pause = error instanceof Pause || error instanceof StopAsked ? error : failureOf(step.node, error, context);
      const still = context.state().loans.filter((loan) => ('node' in loan ? loan.node : loan.home) === step.node);
      const why = pause instanceof Pause ? `${pause.reason.what} (${pause.reason.seen})` : 'somebody asked to stop';
      await context.record({
        type: 'warned',
        subject: step.node,
        what: `${step.id} did not succeed: ${why}`,
        next: still.length === 0 ? 'its temporary changes are undone' : `still in place: ${still.map(outstandingText).join('; ')}`,
      });
    }
  }
}
