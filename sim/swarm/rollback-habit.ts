/** An operator who regrets the update of the first node, pauses the run and takes the update back. */
import { compareVersions } from '../../src/model/packages/version.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { injectFault, type FaultContext } from '../faults/fault.ts';
import { operatorFaults } from '../faults/operator.ts';
import type { RandomStream } from '../runtime/random.ts';
import type { OperatorDecision, ScenarioEnding } from '../scenario/runner-types.ts';

/** With `kernel-in-next-turn`, the operator waits until a node runs a new kernel and the next one is half done. */
export const rollbackHabits = ['kernel', 'package', 'kernel-in-next-turn'] as const;
export type RollbackHabitName = (typeof rollbackHabits)[number];

interface RollbackHabit {
  readonly onRunEvent: (event: RunEvent, context: FaultContext) => void;
  /** Replaces the operator's usual answer to the next pause with the rollback. */
  readonly decide: (usual: OperatorDecision, ending: ScenarioEnding) => OperatorDecision;
}

export function createRollbackHabit(what: RollbackHabitName | undefined, stream: RandomStream): RollbackHabit {
  let state: 'watching' | { readonly node: string; readonly package?: string } | 'over' = what === undefined ? 'over' : 'watching';
  return {
    onRunEvent: (event, context) => {
      const node = event.type === 'step.started' ? /^pve\/([^/]+)\/rejoin$/.exec(event.step)?.[1] : undefined;
      // In a manual drain, the run has installed nothing that could be taken back.
      if (event.type === 'step.done' && /^pve\/[^/]+\/manual$/.test(event.step)) state = 'over';
      if (state === 'watching' && what === 'kernel-in-next-turn') {
        const patched = findEarlierNodeOnNewKernel(event, context);
        if (patched === undefined) return;
        state = { node: patched };
        injectFault(context, operatorFaults.acts({ kind: 'pauses' }));
      }
      if (state !== 'watching' || node === undefined) return;
      const upgraded = context.world.log.entries.flatMap(({ event: change }) =>
        change.type === 'package.changed' && change.node === node && change.from !== undefined ? [change.name] : [],
      );
      if (upgraded.length === 0) return;
      state = what === 'kernel' ? { node } : { node, package: stream.pick(upgraded) };
      injectFault(context, operatorFaults.acts({ kind: stream.pick(['pauses', 'pauses-after-node'] as const) }));
    },
    decide: (usual, ending) => {
      if (typeof state === 'string' || ending.kind !== 'paused' || usual !== 'resume') return usual;
      const decision = { kind: 'rolls-back', ...state } as const;
      state = 'over';
      return decision;
    },
  };
}

/** Returns another node that has booted a new kernel, if the event starts a node's upgrade. */
function findEarlierNodeOnNewKernel(event: RunEvent, { world }: FaultContext): string | undefined {
  const next = event.type === 'step.started' ? /^pve\/([^/]+)\/upgrade$/.exec(event.step)?.[1] : undefined;
  if (next === undefined) return undefined;
  const booted = world.log.entries.flatMap(({ event: fact }) =>
    fact.type === 'node.up' && fact.node !== next ? [world.node(fact.node)] : [],
  );
  return booted.find(({ kernels, runningKernel }) => kernels.some((kernel) => compareVersions(kernel, runningKernel) < 0))?.name;
}
