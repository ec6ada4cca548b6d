/**
 * The common type of all faults. Each injected fault is written to the world's log, so golden logs show it. The other files in
 * this folder define the faults by target, and note how the lab reproduces them.
 */
import type { SimAgent } from '../runtime/agent.ts';
import type { CallFaultInjector } from '../runtime/call-faults.ts';
import type { FaultEffect } from '../world/events.ts';
import type { World } from '../world/world.ts';

/** A fault's description for the log, and the function that injects it. */
export interface Fault {
  readonly title: string;
  /** The effect as structured data, for invariants that need it. */
  readonly effect?: FaultEffect;
  /** If an operator does this, the value of `person` that stands for it in a scenario. */
  readonly operatorAction?: string;
  readonly inject: (context: FaultContext) => void;
}

/** An operator's action on proxroll itself. `terminates` stands for `systemctl stop proxroll`. */
export type OperatorAction =
  | { readonly kind: 'pauses' | 'pauses-after-node' | 'stops' | 'resumes' | 'abandons' | 'terminates' | 'lets-timer-start' }
  /** The operator runs `proxroll undrain`, with `--accept` for each of the ids. */
  | { readonly kind: 'undrains'; readonly node: string; readonly ids?: readonly string[] | undefined }
  /** The operator runs `proxroll rollback`, and repeats it until its run has begun to work. */
  | { readonly kind: 'rolls-back'; readonly node: string; readonly package?: string }
  /** The operator starts or resumes the run with `--accept` for each of these ids. */
  | { readonly kind: 'accepts'; readonly ids: readonly string[] }
  /** The operator starts or resumes the run with `--now`. */
  | { readonly kind: 'ignores-windows' }
  /** proxroll reads the new configuration at its next start. */
  | { readonly kind: 'edits-config'; readonly config: Readonly<Record<string, unknown>> }
  /** The operator starts a second proxroll on another node. */
  | { readonly kind: 'starts-another'; readonly node: string };

export interface FaultContext {
  readonly world: World;
  readonly agent: SimAgent<unknown>;
  readonly calls: CallFaultInjector;
  /** Performs an operator's action on proxroll. */
  readonly person: (action: OperatorAction) => void;
  /** Returns true between the first and the last event of a run, as `proxroll status` would show it. */
  readonly hasUnfinishedRun: () => boolean;
  /** Collects the names of the operator's actions. */
  readonly operatorActions?: Set<string>;
}

export function injectFault(context: FaultContext, fault: Fault): void {
  context.world.replayer = undefined;
  context.world.log.record({ type: 'fault', text: fault.title, ...(fault.effect === undefined ? {} : { effect: fault.effect }) });
  injectFaultUnlogged(context, fault);
}

/** The simulated operator's repairs are not logged as faults. */
export function injectFaultUnlogged(context: FaultContext, fault: Fault): void {
  if (fault.operatorAction !== undefined) context.operatorActions?.add(fault.operatorAction);
  fault.inject(context);
  context.world.damage.sample();
}
