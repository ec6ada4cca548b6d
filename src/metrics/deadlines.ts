/** Adds to pending work the time by which a scheduled run should have done it. The alerts about that work wait until then. */
import { listSchedules, type Schedule } from '../config/schedules.ts';
import { resolveScheduleScope } from '../engine/schedules/schedule-scope.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { ExposureVerdict } from '../model/inventory/exposure-verdict.ts';
import type { ClusterMetrics, WorkDeadline } from '../model/metrics.ts';
import { unknownValue } from '../model/query-result.ts';
import { findNextStartMs } from '../model/schedules/schedule-times.ts';
import type { RunConfig } from '../config/run-config.ts';
import { findFirstUnheldMs } from '../model/holds-and-freezes/holds-and-freezes.ts';
import { omitEndlessHolds } from '../model/holds-and-freezes/schedule-hold.ts';

/** A run has this long after its start, as it has before its schedule becomes stale. */
const graceMs = 86_400_000;

type PendingWork = Omit<WorkDeadline, 'atMs'> & { readonly sinceMs: number | undefined };

const doesWork: Readonly<Record<WorkDeadline['work'], (config: RunConfig) => boolean>> = {
  security: ({ upgrade }) => upgrade !== 'none',
  reboot: ({ reboot }) => reboot !== 'never',
  'update-command': ({ upgrade, spec }) => upgrade !== 'none' && spec?.schedule?.upgrade !== 'security',
};

/** Work that no schedule does gets no deadline. */
export function addDeadlinesToMetrics(
  metrics: ClusterMetrics,
  config: RunConfig,
  cluster: Pick<ClusterState, 'guests'> | undefined,
  verdicts: readonly ExposureVerdict[],
): ClusterMetrics {
  const known = { nodes: metrics.nodes.map(({ node }) => ({ name: node })), guests: cluster?.guests ?? unknownValue('not read') };
  const schedules = listSchedules(config).map((schedule) => ({ ...schedule, ...resolveScheduleScope(schedule, known) }));
  // One refresh gives many machines the same time, and finding a start is slow.
  const startsMs = new Map<string, number>();
  const findDeadlineMs = ({ name, times }: Schedule, sinceMs: number): number => {
    const key = `${name}/${sinceMs}`;
    const findNextMs = (afterMs: number): number => findNextStartMs(times, config.time_zone, afterMs) ?? Infinity;
    const holds = metrics.schedules?.find((status) => status.name === name)?.holds ?? [];
    const startMs = startsMs.get(key) ?? findFirstUnheldMs(undefined, findNextMs(sinceMs), findNextMs, omitEndlessHolds(holds));
    startsMs.set(key, startMs);
    // A run that waits for its second window has not passed yet.
    const waiting = metrics.schedules?.find((status) => status.name === name && status.resumesAtMs !== undefined);
    return Math.max(startMs + graceMs, waiting?.staleAtMs ?? 0);
  };
  const deadlines = listPendingWork(metrics).flatMap(({ stage, machine, work, sinceMs }) => {
    if (sinceMs === undefined) return [];
    const responsible = schedules.filter(
      (schedule) =>
        doesWork[work](schedule.config) && (stage === 'pve' ? schedule.nodes.includes(machine) : schedule.includesMachine(stage, machine)),
    );
    const scheduledMs = Math.min(...responsible.map((schedule) => findDeadlineMs(schedule, sinceMs)));
    const runAtMs = work === 'security' ? findExpectedRunMs(verdicts, machine) : undefined;
    const atMs = runAtMs === undefined ? scheduledMs : Math.max(scheduledMs, runAtMs + graceMs);
    return Number.isFinite(atMs) ? { stage, machine, work, atMs } : [];
  });
  return { ...metrics, deadlines };
}

/** Returns the first run that should bring the machine a fix, allowing for holds and waiting times. A reported exposure excuses nothing. */
function findExpectedRunMs(verdicts: readonly ExposureVerdict[], machine: string): number | undefined {
  const own = verdicts.filter((verdict) => verdict.machine === machine && verdict.level !== 'row-only');
  if (own.length === 0 || own.some(({ level }) => level !== 'expected')) return undefined;
  return Math.min(...own.map(({ runAtMs = 0 }) => runAtMs));
}

function listPendingWork({ nodes, machines = [], updates = [] }: ClusterMetrics): readonly PendingWork[] {
  return [
    ...nodes.flatMap(({ node, securitySinceMs, rebootDueSinceMs }): readonly PendingWork[] => [
      { stage: 'pve', machine: node, work: 'security', sinceMs: securitySinceMs },
      { stage: 'pve', machine: node, work: 'reboot', sinceMs: rebootDueSinceMs },
    ]),
    ...updates
      .filter(({ stage }) => stage !== 'pve')
      .map(({ stage, row, lastKnownCounts }): PendingWork => ({
        stage,
        machine: row.title,
        work: 'security',
        sinceMs: lastKnownCounts?.securitySinceMs,
      })),
    ...machines.map(({ stage, machine, updatePendingSinceMs }): PendingWork => ({
      stage,
      machine,
      work: 'update-command',
      sinceMs: updatePendingSinceMs,
    })),
  ];
}
