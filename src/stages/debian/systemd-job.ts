/** Runs long commands as transient systemd units, so that they survive a lost connection. A unit is removed once its result is known. */
import { classifyAptFailure, aptUpgradeEnvironment, type AptFailure } from '../../clients/apt/apt-get.ts';
import { reportBootWarnings } from './apt-outcome.ts';
import { aptStatusQuery } from './clients/apt-status.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { findFailureCauseInLog } from '../../clients/core/failure-cause.ts';
import { wasDpkgKilled } from '../../clients/apt/failure-causes.ts';
import { optionalQuery, runQuery, runQueries, type Query } from '../../clients/core/query.ts';
import {
  resetFailedUnit,
  getLogSinceLastStart,
  startTransientUnit,
  removeSucceededUnit,
  waitForUnitQuery,
  unitLogQuery,
  unitStateQuery,
  newUnitLogLinesQuery,
  type SystemdUnitState,
} from '../../clients/linux/systemd/systemd.ts';
import type { AptProgress } from '../../model/run/progress.ts';
import type { Argv } from '../../ports/shell.ts';
import {
  watchRemoteJob,
  checkAndClearRemoteJobFinished,
  stopWatchingRemoteJob,
  type RemoteJobWaitResult,
} from '../../engine/context/remote-jobs.ts';
import type { PerRunState } from '../../engine/context/per-run-state.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../engine/context/step-handler.ts';
import { isTransientError, unwrapQueryResultOrThrow } from '../../engine/errors/transient-errors.ts';
import { saveProgramLog } from '../../engine/stored-runs/program-logs.ts';
import { ignoreDiskFullError } from '../../ports/store.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export type SystemdJobState =
  /** The job was never started, or a reboot has removed its unit. The caller has to find out the result in another way. */
  | { readonly kind: 'absent' }
  | { readonly kind: 'working' }
  | { readonly kind: 'succeeded' }
  /** `cause` is a message for the user. `killed` means that a signal ended the job or one of its scripts. */
  | { readonly kind: 'failed'; readonly log: string; readonly cause: string; readonly failure: AptFailure; readonly killed: boolean };

/** Starts the job unless it is already running. A finished unit of the same name is replaced. */
export async function startSystemdJob(shell: HostShell, unit: string, argv: Argv): Promise<void> {
  const job = { unit, environment: aptUpgradeEnvironment, argv };
  if ((await startTransientUnit(shell, job)) === 'started') return;
  const state = await runQuery(shell, unitStateQuery(unit));
  if (state.kind === 'failed') await resetFailedUnit(shell, unit);
  if (state.kind === 'succeeded') await removeSucceededUnit(shell, unit);
  if (state.kind !== 'working') await startTransientUnit(shell, job);
}

/**
 * The maximum number of log lines to read from an apt job. The limit is high because dpkg continues with other packages after a failure, so
 * the cause may be far from the end of the log.
 */
export const maxJobLogLines = 100_000;

type AptProgressListener = (progress: AptProgress) => Promise<void>;

export async function readSystemdJobState(shell: HostShell, unit: string): Promise<SystemdJobState> {
  return toJobState(await runQuery(shell, unitStateQuery(unit)), shell, unit);
}

async function toJobState(state: SystemdUnitState, shell: HostShell, unit: string): Promise<SystemdJobState> {
  if (state.kind !== 'failed') return state;
  const log = getLogSinceLastStart(await runQuery(shell, unitLogQuery(unit, maxJobLogLines)), unit);
  const killed = /^(signal|core-dump|oom-kill|watchdog)$/.test(state.result) || wasDpkgKilled(log);
  return { kind: 'failed', log, cause: findFailureCauseInLog(log), failure: classifyAptFailure({ stdout: log, stderr: '' }), killed };
}

/** A container's progress is read at least this often. */
const maxWaitInContainerS = 10;

/** A poll in a container first waits there for the job, which needs fewer entries. On another node, it would occupy an SSH session. */
function buildWaitQueries({ host: { through, ssh } }: HostShell, unit: string): Readonly<Record<string, Query<unknown>>> {
  return through?.kind === 'lxc' && through.node.own && ssh === undefined ? { end: waitForUnitQuery(unit, maxWaitInContainerS) } : {};
}

async function pollUnitState(shell: HostShell, unit: string): Promise<SystemdUnitState> {
  const wait = buildWaitQueries(shell, unit);
  if (wait['end'] === undefined) return runQuery(shell, unitStateQuery(unit));
  return unwrapQueryResultOrThrow((await runQueries(shell, { ...wait, state: unitStateQuery(unit) })).state);
}

async function readStateAndReportProgress(
  shell: HostShell,
  unit: string,
  context: RunContext,
  onProgress: AptProgressListener,
): Promise<SystemdUnitState> {
  const part = buildNextLogQuery(shell, unit, context);
  const queries = { ...buildWaitQueries(shell, unit), state: unitStateQuery(unit), doing: optionalQuery(aptStatusQuery) };
  const {
    state,
    doing: progress,
    log,
  } = part === undefined
    ? { ...(await runQueries(shell, queries)), log: undefined }
    : await runQueries(shell, { ...queries, log: optionalQuery(part) });
  const now = unwrapQueryResultOrThrow(state);
  if (now.kind !== 'working') return now;
  if (progress.known && progress.value !== undefined) await onProgress(progress.value);
  if (log?.known === true) await appendLiveLog(shell, unit, context, log.value);
  return now;
}

/**
 * Reads the state of a systemd job. On a node, this function also starts a background command that waits for the job to end and then wakes
 * up the run. It does not do so in a VM, where the waiting command would block all other queries.
 *
 * @param onProgress - Receives apt's progress. If it is given, the growing log is also copied to the run directory.
 */
export async function pollSystemdJob(
  shell: HostShell,
  unit: string,
  context: RunContext,
  onProgress?: AptProgressListener,
): Promise<SystemdJobState> {
  const unitState = await (onProgress === undefined
    ? pollUnitState(shell, unit)
    : readStateAndReportProgress(shell, unit, context, onProgress));
  const state = await toJobState(unitState, shell, unit);
  const { name, through, ssh } = shell.host;
  if (state.kind !== 'working') stopWatchingRemoteJob(name, unit, context);
  else if (through === undefined && ssh === undefined) watchRemoteJob(name, unit, () => waitForUnitEnd(shell, unit), context);
  return state;
}

/**
 * Returns whether the host has reported that the job ended, so that the caller can read the result in parallel with other queries. Only the
 * first call after the report returns true.
 */
export function hasSystemdJobJustEnded({ host }: HostShell, unit: string, context: RunContext): boolean {
  return checkAndClearRemoteJobFinished(host.name, unit, context);
}

async function waitForUnitEnd(shell: HostShell, unit: string): Promise<RemoteJobWaitResult> {
  try {
    const result = await runQuery(shell, waitForUnitQuery(unit));
    return result === 'ended' ? 'ended' : result === 'at-work' ? 'not-yet' : 'cannot';
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return 'not-yet';
  }
}

/**
 * Builds a result that makes the engine start the job again in one minute. apt waits for dpkg's lock but fails immediately on any other
 * lock, so an immediate retry would fail too.
 */
export function buildPackageLockRetryResult(tool: string, node: string, by: string): Extract<StepProbeResult, { again: true }> {
  return { ...buildPackageLockWaitResult(tool, node, by), again: true, afterMs: 60_000 };
}

export function buildPackageLockWaitResult(tool: string, node: string, by: string): Extract<StepProbeResult, { yes: false }> {
  return {
    yes: false,
    evidence: `${tool} on ${node} is locked by ${by}`,
    reason: {
      headline: `${tool} on ${node} is locked`,
      evidence: `the lock is held by ${by}`,
      advice: (retry) =>
        rich`check that process on ${node} and wait for it to finish, or answer its question if it has one; then: ${retry}`,
    },
  };
}

/**
 * Builds the result that reports a job as still running.
 *
 * @param detail - What the job seems to be waiting for, if that is known.
 */
export function buildJobStillRunningResult(unit: string, node: string, detail?: string): StepProbeResult {
  return {
    yes: false,
    evidence: detail ?? `${unit} is still running on ${node}`,
    advice: rich`the job keeps running (watch it on ${node} with ${cmd`journalctl -fu ${unit}`}); to keep waiting for it`,
  };
}

/** Removes a finished unit, so that its result is not mistaken for that of a later job. */
export async function removeSystemdJob(shell: HostShell, unit: string, state: 'succeeded' | 'failed'): Promise<void> {
  await (state === 'succeeded' ? removeSucceededUnit(shell, unit) : resetFailedUnit(shell, unit));
}

/**
 * Saves the job's full log in the run directory, because the systemd journal may be rotated. It also reports any warnings in the log that
 * affect the next boot.
 */
export async function saveAptJobLog(node: string, unit: string, context: RunContext, name: 'upgrade' | 'repair'): Promise<void> {
  const log = await runQuery(getHostShell(context, node), unitLogQuery(unit, maxJobLogLines));
  await saveProgramLog(buildMachineLogFileName(name, node), log, context);
  await reportBootWarnings(node, log, context);
}

/** The minimum time between two reads of a job's log. Reading the systemd journal costs CPU time on the node. */
const logPollIntervalMs = 5000;
/** Older text is dropped once the live log has this many characters. */
const maxLiveLogLength = 200_000;

interface LiveLog {
  readonly lines: number;
  readonly text: string;
  readonly fetchedAtMs: number;
}

declare module '../../engine/context/per-run-state.ts' {
  interface PerRunState {
    liveJobLogs?: Map<string, LiveLog>;
  }
}

function getLiveLogs({ perRun }: RunContext): NonNullable<PerRunState['liveJobLogs']> {
  return (perRun.liveJobLogs ??= new Map());
}

/**
 * Builds the query for the job's new log lines. Returns `undefined` if the log was fetched only moments ago, or if the host is a guest,
 * where queries are expensive.
 */
function buildNextLogQuery({ host }: HostShell, unit: string, context: RunContext): Query<string> | undefined {
  const known = getLiveLogs(context).get(`${host.name} ${unit}`);
  const isEarly = known !== undefined && context.runtime.ports.clock.elapsed() - known.fetchedAtMs < logPollIntervalMs;
  return isEarly || host.through !== undefined ? undefined : newUnitLogLinesQuery(unit, known?.lines ?? 0);
}

/** Copies a running job's log to the run directory for the user to follow. The full log replaces it when the job ends. */
async function appendLiveLog({ host }: HostShell, unit: string, context: RunContext, part: string): Promise<void> {
  const { clock, store } = context.runtime.ports;
  const key = `${host.name} ${unit}`;
  const { lines, text } = getLiveLogs(context).get(key) ?? { lines: 0, text: '' };
  const now = { lines: lines + part.split('\n').length - 1, text: (text + part).slice(-maxLiveLogLength), fetchedAtMs: clock.elapsed() };
  getLiveLogs(context).set(key, now);
  if (part !== '')
    await ignoreDiskFullError(
      store.write(`runs/${context.state().run}/${buildMachineLogFileName('upgrade', host.name)}`, now.text, 'passing'),
    );
}

/** Machine names are truncated to this length in file names. A truncated guest name stays unique, because it starts with the VMID. */
const maxMachineNameLength = 100;

/** Returns a file name that is easy to type, such as `upgrade-pve2.log` or `upgrade-ct-110-dns1.log`. */
export function buildMachineLogFileName(what: 'upgrade' | 'update' | 'repair' | 'journal', machine: string): `${string}.log` {
  const part = machine.replaceAll(/[^A-Za-z0-9.-]+/g, '-').slice(0, maxMachineNameLength);
  return `${what}-${part.replace(/-$/, '')}.log`;
}
