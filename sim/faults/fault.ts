/**
 * What every fault is. It is told to the log of the world, so that a golden log shows it; one with a twin in the lab
 * says which. They stand by what they strike: `agent.ts`, `node.ts`, `apt.ts`, `guest.ts`, `operator.ts`.
 */
import type { SimAgent } from '../runtime/agent.ts';
import type { CallFaultInjector } from '../runtime/call-faults.ts';
import type { FaultEffect } from '../world/events.ts';
import type { World } from '../world/world.ts';

/** A fault in words, and what it does. */
export interface Fault {
  readonly title: string;
  /** The same for programs, where one asks for it. */
  readonly effect?: FaultEffect;
  readonly inject: (scene: FaultContext) => void;
}

/** What a person does to proxroll, in the words of its commands; `terminates` is `systemctl stop proxroll`. */
export type OperatorAction =
  | { readonly kind: 'pauses' | 'pauses-after-node' | 'stops' | 'resumes' | 'abandons' | 'terminates' }
  /** proxroll reads it when it starts the next time. */
  | { readonly kind: 'edits-config'; readonly config: Readonly<Record<string, unknown>> }
  /** A second proxroll, installed on another node. */
  | { readonly kind: 'starts-another'; readonly node: string };

export interface FaultContext {
  readonly world: World;
  readonly agent: SimAgent<unknown>;
  readonly calls: CallFaultInjector;
  /** Lets a person act on proxroll. */
  readonly person: (act: OperatorAction) => void;
}

export function injectFault(scene: FaultContext, fault: Fault): void {
  scene.world.beginning = undefined;
  scene.world.log.record({ type: 'fault', text: fault.title, ...(fault.effect === undefined ? {} : { did: fault.effect }) });
  fault.inject(scene);
}
