/** What the simulated operator can do about one instruction. */
import type { FaultContext } from '../faults/fault.ts';
import type { SimGuest } from '../guests/guest.ts';
import type { SimNode } from '../hosts/node.ts';
import type { OperatorDecision } from '../scenario/runner-types.ts';
import { listNamedVmids, type PrintedProblem } from './advice.ts';

export type AdviceAction =
  /** Resolves to an error message if the action fails. */
  | { readonly kind: 'act'; readonly run: () => Promise<string | undefined> | void }
  /** Removes the cause of a fault, such as a broken cable. */
  | { readonly kind: 'repair'; readonly run: () => void }
  /** A value of `undefined` removes the key. */
  | { readonly kind: 'set'; readonly path: readonly string[]; readonly value: unknown }
  | { readonly kind: 'continue'; readonly decision: OperatorDecision };

/** `undefined` means that the operator cannot do what is asked. An empty list means that there is only something to read or to wait for. */
export type AdviceActions = readonly AdviceAction[] | undefined;

export interface Situation {
  readonly context: FaultContext;
  readonly problem: PrintedProblem;
  /** The configuration, as it is written in the file. */
  readonly config: Readonly<Record<string, unknown>>;
  /** True if the operator may take no later option, and so also rearranges the cluster where others accept the finding. */
  readonly takesFirstAdvice?: boolean;
}

export function act(run: () => void): AdviceAction {
  return { kind: 'act', run: () => void run() };
}

export function repair(run: () => void): AdviceAction {
  return { kind: 'repair', run };
}

/** Returns the actions of all parts, or `undefined` if one part is impossible. */
export function joinActions(parts: readonly AdviceActions[]): AdviceActions {
  return parts.includes(undefined) ? undefined : parts.flatMap((part) => part ?? []);
}

export function listNamedGuests(text: string, { world }: FaultContext): readonly SimGuest[] {
  return listNamedVmids(text).flatMap((vmid) => world.guests.find(vmid) ?? []);
}

export function listNamedNodes(text: string, { world }: FaultContext): readonly SimNode[] {
  const words = new Set(text.split(/[^\w-]+/));
  return world.nodes.filter(({ name }) => words.has(name));
}
