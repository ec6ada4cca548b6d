/** Applies and journals the work on nodes that a run of the timer leaves out. */
import { withNodeLimits } from '../../config/node-settings.ts';
import type { RunEvent } from '../../model/run/event.ts';
import { toNodeLimitFinding, type NodeLimit } from '../../model/run/node-limit.ts';
import type { RunConfig } from '../../config/run-config.ts';

export function limitRuntime<R extends { readonly config: RunConfig }>(runtime: R, limits: readonly NodeLimit[] = []): R {
  return limits.length === 0 ? runtime : { ...runtime, config: withNodeLimits(runtime.config, limits) };
}

export function toNodeLimitEvent(limit: NodeLimit): RunEvent {
  const { subject, headline, advice } = toNodeLimitFinding(limit);
  return { type: 'warned', subject, headline, advice, limit };
}
