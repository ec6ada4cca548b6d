/** Whether there is time for one more node, by how long its turn usually takes. */
import { formatBytes } from '../../../model/text/format.ts';
import {
  getEvacuatedMemoryBytes,
  getTimedStepKind,
  buildStepDurationStats,
  type TimedStepKind,
} from '../../../report/estimates/step-durations.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { readEarlierRuns } from '../../../engine/journal/stored-runs.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { assertEnoughTimeForTurn, getConfiguredWindowStatus, type TurnTimeEstimate } from '../../../engine/safety/time-left.ts';

/** For a node of which nothing is known yet. */
const defaultTurnDurationMs = 30 * 60_000;

/** @throws PauseError `window.closed` or `run.deadline`, saying by how much it would be too late */
export async function assertTimeForNodeTurn(node: string, context: RunContext): Promise<void> {
  assertEnoughTimeForTurn(
    node,
    estimateNodeTurnDurations(context.state(), node, await readEarlierRuns(context.runtime.ports.store, context.state().run)),
    context,
  );
}

/** How long a patched node may wait for the work of others before its reboot: while its whole turn still fits into the window. */
export async function getMaxWaitBeforeRebootMs(node: string, context: RunContext): Promise<number> {
  const { config, ports } = context.runtime;
  const mostMs = minutesToMs(config.deadlines.drain);
  const window = getConfiguredWindowStatus(config, ports.clock.now());
  if (window.kind === 'always') return mostMs;
  if (window.kind === 'closed') return 0;
  const turnMs = estimateNodeTurnDurations(
    context.state(),
    node,
    await readEarlierRuns(context.runtime.ports.store, context.state().run),
  ).reduce((sum, { ms }) => sum + ms, 0);
  return Math.max(0, Math.min(mostMs, window.leftMinutes * 60_000 - turnMs));
}

/**
 * By the times of the node's own earlier turns; with fewer than three of them by those of all nodes, and with none half an hour.
 * @param earlier other runs, in any order
 */
export function estimateNodeTurnDurations(state: RunState, node: string, earlier: readonly RunState[]): readonly TurnTimeEstimate[] {
  const usual = buildStepDurationStats([...earlier, state]);
  const steps = state.plan?.tracks.find((track) => track.node === node)?.steps.map(getTimedStepKind) ?? [];
  if (!usual.isMeasured('upgrade') && !usual.isMeasured('reboot')) return [{ what: 'a first turn', ms: defaultTurnDurationMs }];
  const bytes = getEvacuatedMemoryBytes(state, node) ?? 0;
  const sum = (kinds: readonly TimedStepKind[]) =>
    kinds.reduce((ms, kind) => ms + (usual.estimate(node, kind, bytes)?.p95 ?? (bytes / slowBytesPerS) * 1000), 0);
  const of = (...kinds: readonly TimedStepKind[]) => steps.filter((kind) => kinds.includes(kind));
  const parts: readonly TurnTimeEstimate[] = [
    { what: 'apt', ms: sum(of('upgrade')) },
    { what: `moving ${formatBytes(bytes)} of guests`, ms: bytes === 0 ? 0 : sum(of('drain', 'return')) },
    { what: 'boot', ms: sum(of('reboot', 'soft', 'quick', 'rejoin')) },
    { what: 'the rest', ms: sum(steps.filter((kind) => !itemisedStepKinds.includes(kind))) },
  ];
  return parts.filter(({ ms }) => ms > 0);
}

const itemisedStepKinds: readonly TimedStepKind[] = ['upgrade', 'drain', 'return', 'reboot', 'soft', 'quick', 'rejoin'];

/** One gigabit per second, shared with other traffic: only until a move was measured. */
const slowBytesPerS = 50_000_000;
