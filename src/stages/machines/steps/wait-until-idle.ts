/** Waits until nobody uses a server. It must be idle in two checks a minute apart, because backups often run back to back. */
import { formatDuration } from '../../../model/text/format.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { pauseOnTimeout } from '../../../engine/steps/step-handler.ts';
import { createPerRunState } from '../../../engine/per-run-state.ts';
import { defineMachineStep } from '../../os-patching/steps/define-step.ts';
import { readGuestBackupActivity, type GuestBackupActivity } from '../served-storages.ts';
import { getStorageServerDriver, type StorageServerActivity } from '../server-drivers.ts';

const idleIntervalMs = 60_000;
const idleOnceMessage = 'the server is idle; checking again in a minute';

/** Stores, by step ID, the server's usage at the moment when it was first seen idle. */
const firstIdleObservations = createPerRunState(() => new Map<string, StorageServerActivity & { readonly atMs: number }>());

/**
 * Estimates the longest time that patching the machine may take. Each step counts with twice its usual time, which 19 of 20 steps stay
 * below.
 */
function estimateTurnMs({ node }: MachineStep, context: RunContext): number {
  const { steps = [] } = context.state().plan?.machines?.find((planned) => planned.node === node) ?? {};
  return steps.reduce((sum, { usuallyS = 0 }) => sum + 2 * usuallyS * 1000, 0);
}

/**
 * Returns an empty list if the server is idle.
 *
 * @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
export async function listServerActivities(step: MachineStep, context: RunContext): Promise<readonly string[]> {
  return (await readUsage(step, context)).activities.map(({ text }) => text);
}

type UsageWithSchedule = StorageServerActivity & Pick<GuestBackupActivity, 'next'>;

async function readUsage(step: MachineStep, context: RunContext): Promise<UsageWithSchedule> {
  const usage = await getStorageServerDriver(step, context).readUsage(getHostShell(context, step.node), context.runtime.ports.clock.now());
  const { running, next } = await readGuestBackupActivity(step, context);
  // The cluster's backup tasks are only a fallback, because a backup server reports the same tasks in more detail.
  return { ...usage, activities: usage.activities.length > 0 ? usage.activities : running.map((text) => ({ text })), next };
}

/** Traffic from the nodes is ignored if dependent guests will be shut down, because those guests keep writing until then. */
function ignoreDependentGuests(usage: UsageWithSchedule, { dependants }: MachineStep, context: RunContext): UsageWithSchedule {
  if (dependants === undefined) return usage;
  const nodes = context.getClusterState().nodes.map(({ address }) => address);
  const { written: _, ...rest } = usage;
  return { ...rest, activities: usage.activities.filter(({ from }) => from === undefined || !nodes.includes(from)) };
}

export function formatServerActivities(activities: readonly string[]): string {
  return `${activities.slice(0, 3).join('; ')}${activities.length > 3 ? `; ${activities.length - 3} more` : ''}`;
}

export const busyServerTimeoutHandler = pauseOnTimeout(
  'check.blocked',
  (node) => `${node} never became idle, so it was not patched`,
  'check whether that job or client is stuck; then: proxroll run',
);

export const waitForIdleServerHandler = defineMachineStep(
  { deadlineKeys: ['drain'], attempts: 'other', awaited: 'backups and clients to finish', usuallyS: 65, work: 'settings of the cluster' },
  {
    run: () => Promise.resolve(),
    probe: async (step, _memo, context) => {
      const { clock } = context.runtime.ports;
      const observations = firstIdleObservations(context);
      const usage = ignoreDependentGuests(await readUsage(step, context), step, context);
      const first = observations.get(step.id);
      observations.set(step.id, { ...usage, atMs: clock.elapsed() });
      if (usage.activities.length > 0) {
        observations.delete(step.id);
        return { yes: false, seen: formatServerActivities(usage.activities.map(({ text }) => text)) };
      }
      if (first === undefined) return { yes: false, seen: idleOnceMessage, afterMs: idleIntervalMs };
      if (first.written !== usage.written) {
        const clients = new Set([...(first.clients ?? []), ...(usage.clients ?? [])]);
        return { yes: false, seen: `${[...clients].join(', ') || 'a client'} is writing over NFS`, afterMs: idleIntervalMs };
      }
      observations.set(step.id, first);
      const idleMs = clock.elapsed() - first.atMs;
      if (idleMs < idleIntervalMs) return { yes: false, seen: idleOnceMessage, afterMs: idleIntervalMs - idleMs };
      const turnMs = estimateTurnMs(step, context);
      const next = [...(await getStorageServerDriver(step, context).listScheduledJobs(getHostShell(context, step.node))), ...usage.next]
        .map((job) => ({ ...job, inMs: job.atMs - clock.now() }))
        .find(({ inMs }) => inMs > 0 && inMs < turnMs);
      return next === undefined ? { yes: true } : { yes: false, seen: `${next.what} starts in ${formatDuration(next.inMs)}` };
    },
    pollMs: 5000,
    onTimeout: busyServerTimeoutHandler,
  },
);
