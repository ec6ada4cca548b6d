/**
 * Waits until a backup or file server is no longer in use. The server must be idle in two checks that are a minute apart, because one
 * backup often starts right after another.
 */
import { formatDuration } from '../../../model/text/format.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { PerRunState } from '../../../engine/context/per-run-state.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { ProcessStoppedError } from '../../../engine/requests/control-requests.ts';
import { confirmStepAllowed } from '../../../engine/disruptions/step-permission.ts';
import { createPauseOnTimeoutHandler, type StepProbeResult } from '../../../engine/context/step-handler.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { defaultMaxPollMs, waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { defineMachineStep, refreshMachineConnectionTarget } from '../../os-patching/machine/define-step.ts';
import { readGuestBackupActivity, type GuestBackupActivity } from '../served-storages.ts';
import { getStorageServerDriver, type StorageServerActivity } from '../server-usage.ts';
import { rich } from '../../../model/text/rich-text.ts';

const idleIntervalMs = 60_000;
const pollMs = 5000;
const noticeAfterMs = 15_000;
const idleOnceMessage = 'the server is idle; waiting a minute to confirm that it stays idle';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** Stores, by step ID, the server's usage at the moment when it was first seen idle. */
    firstIdleObservations?: Map<string, StorageServerActivity & { readonly atMs: number }>;
    /** Stores, by step ID, the monotonic time at which this process began to wait for the server. */
    idleWaitBeganMs?: Map<string, number>;
  }
}

function getFirstIdleObservations({ perRun }: RunContext): NonNullable<PerRunState['firstIdleObservations']> {
  return (perRun.firstIdleObservations ??= new Map());
}

/**
 * Estimates the longest time that patching the machine may take. The estimate doubles each step's usual duration, because 95 % of steps
 * finish within that time.
 */
function estimateTurnMs({ machine }: MachineStep, context: RunContext): number {
  const { steps = [] } = context.state().plan?.machines?.find((planned) => planned.machine === machine) ?? {};
  return steps.reduce((sum, { usuallyS = 0 }) => sum + 2 * usuallyS * 1000, 0);
}

/**
 * Describes what the server is currently busy with. The list is empty if the server is idle.
 *
 * @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
export async function listStorageServerActivities(step: MachineStep, context: RunContext): Promise<readonly string[]> {
  return (await readUsage(step, context)).activities.map(({ text }) => text);
}

type UsageWithSchedule = StorageServerActivity & Pick<GuestBackupActivity, 'next'>;

async function readUsage(step: MachineStep, context: RunContext): Promise<UsageWithSchedule> {
  const usage = await getStorageServerDriver(step, context).readUsage(
    getHostShell(context, step.machine),
    context.runtime.ports.clock.now(),
  );
  const { running, next } = await readGuestBackupActivity(step, context);
  // The cluster's backup tasks are only a fallback, because a backup server reports the same tasks in more detail.
  return { ...usage, activities: usage.activities.length > 0 ? usage.activities : running.map((text) => ({ text })), next };
}

/**
 * Ignores traffic from the cluster's nodes if the plan shuts down the guests that have disks on this server. Those guests keep writing
 * until they are shut down, so the server would never appear idle.
 */
function ignoreDependentGuests(usage: UsageWithSchedule, { dependants }: MachineStep, context: RunContext): UsageWithSchedule {
  if (dependants === undefined) return usage;
  const nodes = context.getClusterState().nodes.map(({ address }) => address);
  const { written: _, ...rest } = usage;
  return { ...rest, activities: usage.activities.filter(({ from }) => from === undefined || !nodes.includes(from)) };
}

export function formatStorageServerActivities(activities: readonly string[]): string {
  return `${activities.slice(0, 3).join('; ')}${activities.length > 3 ? `; ${activities.length - 3} more` : ''}`;
}

export const pauseOnBusyStorageServerTimeout = createPauseOnTimeoutHandler(
  'check.blocked',
  (node) => `${node} never became idle, so it was not patched`,
  (_node, retry) => rich`check whether that job or client is stuck; then: ${retry}`,
);

type IdleObservation =
  | { readonly state: 'idle' }
  | { readonly state: 'unconfirmed'; readonly afterMs: number }
  | { readonly state: 'in-use'; readonly by: string; readonly afterMs?: number };

async function observeServer(step: MachineStep, context: RunContext): Promise<IdleObservation> {
  const { clock } = context.runtime.ports;
  const observations = getFirstIdleObservations(context);
  const usage = ignoreDependentGuests(await readUsage(step, context), step, context);
  const first = observations.get(step.id);
  observations.set(step.id, { ...usage, atMs: clock.elapsed() });
  if (usage.activities.length > 0) {
    observations.delete(step.id);
    return { state: 'in-use', by: formatStorageServerActivities(usage.activities.map(({ text }) => text)) };
  }
  if (first === undefined) return { state: 'unconfirmed', afterMs: idleIntervalMs };
  if (first.written !== usage.written) {
    const clients = new Set([...(first.clients ?? []), ...(usage.clients ?? [])]);
    return { state: 'in-use', by: `${[...clients].join(', ') || 'a client'} is writing over NFS`, afterMs: idleIntervalMs };
  }
  observations.set(step.id, first);
  const idleMs = clock.elapsed() - first.atMs;
  if (idleMs < idleIntervalMs) return { state: 'unconfirmed', afterMs: idleIntervalMs - idleMs };
  const turnMs = estimateTurnMs(step, context);
  const next = [...(await getStorageServerDriver(step, context).listScheduledJobs(getHostShell(context, step.machine))), ...usage.next]
    .map((job) => ({ ...job, inMs: job.atMs - clock.now() }))
    .find(({ inMs }) => inMs > 0 && inMs < turnMs);
  return next === undefined ? { state: 'idle' } : { state: 'in-use', by: `${next.what} starts in ${formatDuration(next.inMs)}` };
}

/**
 * Names the client or task in the log while it keeps the server busy. The end of the maintenance window ends the wait, because the server
 * could no longer be patched afterwards.
 */
function waitWhileInUse(step: MachineStep, _memo: unknown, context: RunContext): Promise<StepProbeResult> {
  const { config, ports } = context.runtime;
  const waits = (context.perRun.idleWaitBeganMs ??= new Map<string, number>());
  const beganMs = waits.get(step.id) ?? ports.clock.elapsed();
  waits.set(step.id, beganMs);
  const poll = async (): Promise<PollResult<StepProbeResult>> => {
    // The server may be a guest that migrates during the wait.
    await refreshMachineConnectionTarget(step, context);
    const observed = await observeServer(step, context);
    if (observed.state === 'idle') return { value: { yes: true } };
    if (observed.state === 'unconfirmed') return { value: { yes: false, evidence: idleOnceMessage, afterMs: observed.afterMs } };
    await confirmStepAllowed(step, context);
    return {
      waitingFor: `the server to be idle: ${observed.by}`,
      afterMs: observed.afterMs,
      onTimeout: () => {
        const { code, reason } = pauseOnBusyStorageServerTimeout(step, observed.by);
        throw new PauseError(code, reason);
      },
    };
  };
  return waitUntil(
    {
      purpose: 'precondition',
      timeoutMs: minutesToMs(config.deadlines.drain) - (ports.clock.elapsed() - beganMs),
      pollMs,
      maxPollMs: defaultMaxPollMs,
      notice: { subject: step.machine, afterMs: noticeAfterMs, cleared: 'the server is no longer in use' },
      createStopError: () => new ProcessStoppedError(step),
      poll,
    },
    context,
  );
}

export const waitForIdleStorageServerHandler = defineMachineStep(
  {
    deadlineKeys: ['drain'],
    attempts: 'other',
    awaited: 'backups and clients to finish',
    onlyWaits: true,
    usuallyS: 65,
    work: 'settings of the cluster',
  },
  {
    run: () => Promise.resolve(),
    probe: waitWhileInUse,
    pollMs,
    onTimeout: pauseOnBusyStorageServerTimeout,
  },
);
