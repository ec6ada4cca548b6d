/**
 * Passes `proxroll undrain` to the service. The request is valid for one start of the service. It is not one of the run's saved options,
 * because those apply to every later start, which would then end the maintenance while someone is working on the node.
 */
import type { PauseReason } from '../../model/run/pause.ts';
import type { StateStore } from '../../ports/store.ts';
import { findUnverifiedDrainedNode } from '../journal/drained-node.ts';
import type { RunState } from '../journal/run-state.ts';
import { replaceRetryCommand } from '../../model/run/retry-advice.ts';
import { cmd } from '../../model/text/rich-text.ts';

const path = 'undrain';

/** Stores the request for the node, or deletes any stored request if `node` is undefined. */
export async function saveUndrainRequest(store: StateStore, node: string | undefined): Promise<void> {
  if (node === undefined) await readAndClearUndrainRequest(store);
  else await store.write(path, `${node}\n`);
}

/** Returns the node of the stored request. If the process dies before it has resumed the run, the node therefore stays drained. */
export async function readAndClearUndrainRequest(store: StateStore): Promise<string | undefined> {
  const text = await store.read(path);
  if (text !== undefined) await store.remove(path);
  return text?.trim();
}

/** Adapts the advice of a pause while a node is drained, because `proxroll resume` is refused until the node has been verified. */
export function withUndrainAdvice(reason: PauseReason, state: RunState): PauseReason {
  const drained = findUnverifiedDrainedNode(state);
  return drained === undefined ? reason : { ...reason, advice: replaceRetryCommand(reason.advice, cmd`proxroll undrain ${drained.node}`) };
}
