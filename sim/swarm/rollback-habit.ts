/** An operator who regrets the update of the first node, pauses the run and takes the update back. */
import type { RunEvent } from '../../src/model/run/event.ts';
import { injectFault, type FaultContext } from '../faults/fault.ts';
import { operatorFaults } from '../faults/operator.ts';
import type { RandomStream } from '../runtime/random.ts';
import type { OperatorDecision, ScenarioEnding } from '../scenario/runner-types.ts';

interface RollbackHabit {
  readonly onRunEvent: (event: RunEvent, context: FaultContext) => void;
  /** Replaces the operator's usual answer to the next pause with the rollback. */
  readonly decide: (usual: OperatorDecision, ending: ScenarioEnding) => OperatorDecision;
}

export function createRollbackHabit(what: 'kernel' | 'package' | undefined, stream: RandomStream): RollbackHabit {
  let state: 'watching' | { readonly node: string; readonly package?: string } | 'over' = what === undefined ? 'over' : 'watching';
  return {
    onRunEvent: (event, context) => {
      const node = event.type === 'step.started' ? /^pve\/([^/]+)\/rejoin$/.exec(event.step)?.[1] : undefined;
      // In a manual drain, the run has installed nothing that could be taken back.
      if (event.type === 'step.done' && /^pve\/[^/]+\/manual$/.test(event.step)) state = 'over';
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
