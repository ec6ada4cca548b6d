/** Long work as a transient unit, which runs on without a connection. It is removed once its result is known. */
import { classifyAptFailure, aptUpgradeEnvironment, type AptFailure } from '../../clients/apt/apt-get.ts';
import { reportBootWarnings } from './apt-outcome.ts';
import { aptStatusQuery } from './clients/apt-status.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { findFailureCause } from '../../clients/core/failure-cause.ts';
import { wasDpkgKilled } from '../../clients/apt/failure-causes.ts';
import { runQuery, runQueries, type Query } from '../../clients/core/query.ts';
import {
  resetFailedUnit,
  getLogSinceLastStart,
  startTransientUnit,
  removeSucceededUnit,
  waitForUnitQuery,
  unitLogQuery,
  unitStateQuery,
  newUnitLogLinesQuery,
  type UnitState,
} from '../../clients/linux/systemd.ts';
import type { AptProgress } from '../../model/run/progress.ts';
import type { Argv } from '../../ports/shell.ts';
import { watchForCompletion, consumeCompletion, stopWatchingCompletion, type CompletionWaitResult } from '../../engine/steps/waiting.ts';
import { getHostShell, type RunContext, type StepProbeResult } from '../../engine/run-context.ts';
import { isTransientError, unwrapOrThrow } from '../../engine/steps/transient-errors.ts';
import { saveRunFile } from '../../engine/journal/stored-runs.ts';
import { ignoreDiskFull } from '../../ports/store.ts';
import { createPerRunState } from '../../engine/per-run-state.ts';

export type SystemdJobState =
  /** Never started, or gone after a reboot: its result has to be found in other ways. */
  | { readonly kind: 'absent' }
  | { readonly kind: 'working' }
  | { readonly kind: 'succeeded' }
  /** `cause`: for people. `killed`: it, or a script that it ran, was ended by a signal. */
  | { readonly kind: 'failed'; readonly log: string; readonly cause: string; readonly failure: AptFailure; readonly killed: boolean };

/** No effect while it runs; a failed one is replaced. */
export async function startSystemdJob(on: HostShell, unit: string, argv: Argv): Promise<void> {
  const job = { unit, environment: aptUpgradeEnvironment, argv };
  if ((await startTransientUnit(on, job)) === 'started') return;
  const state = await runQuery(on, unitStateQuery(unit));
  if (state.kind === 'failed') await resetFailedUnit(on, unit);
  if (state.kind === 'succeeded') await removeSucceededUnit(on, unit);
  if (state.kind !== 'working') await startTransientUnit(on, job);
}

/** In lines. dpkg continues with other packages after a failure, so the reason may be far from the end. */
export const maxJobLogLines = 100_000;

type AptProgressListener = (doing: AptProgress) => Promise<void>;

export async function readSystemdJobState(on: HostShell, unit: string): Promise<SystemdJobState> {
  return toJobState(await runQuery(on, unitStateQuery(unit)), on, unit);
}

async function toJobState(state: UnitState, on: HostShell, unit: string): Promise<SystemdJobState> {
  if (state.kind !== 'failed') return state;
  const log = getLogSinceLastStart(await runQuery(on, unitLogQuery(unit, maxJobLogLines)), unit);
  const killed = /^(signal|core-dump|oom-kill|watchdog)$/.test(state.result) || wasDpkgKilled(log);
  return { kind: 'failed', log, cause: findFailureCause(log), failure: classifyAptFailure({ stdout: log, stderr: '' }), killed };
}

async function readStateAndReportProgress(on: HostShell, unit: string, context: RunContext, tell: AptProgressListener): Promise<UnitState> {
  const part = buildNextLogQuery(on, unit, context);
  const asked = { state: unitStateQuery(unit), doing: aptStatusQuery };
  const { state, doing, log } =
    part === undefined ? { ...(await runQueries(on, asked)), log: undefined } : await runQueries(on, { ...asked, log: part });
  const now = unwrapOrThrow(state);
  if (now.kind !== 'working') return now;
  if (doing.known && doing.value !== undefined) await tell(doing.value);
  if (log?.known === true) await appendLiveLog(on, unit, context, log.value);
  return now;
}

/**
 * Also notices the end at once. Only on nodes: in a guest, the waiting question would block others.
 * @param tell what apt is doing; its log is in the run's folder then while it grows
 */
export async function pollSystemdJob(
  on: HostShell,
  unit: string,
  context: RunContext,
  tell?: AptProgressListener,
): Promise<SystemdJobState> {
  const state = await (tell === undefined
    ? readSystemdJobState(on, unit)
    : toJobState(await readStateAndReportProgress(on, unit, context, tell), on, unit));
  const { name, through, ssh } = on.host;
  if (state.kind !== 'working') stopWatchingCompletion(name, unit, context);
  else if (through === undefined && ssh === undefined) watchForCompletion(name, unit, () => waitForUnitEnd(on, unit), context);
  return state;
}

/** Whether the host has just reported its end; true once. How it ended can then be asked together with other questions. */
export function hasSystemdJobJustEnded({ host }: HostShell, unit: string, context: RunContext): boolean {
  return consumeCompletion(host.name, unit, context);
}

async function waitForUnitEnd(on: HostShell, unit: string): Promise<CompletionWaitResult> {
  try {
    const told = await runQuery(on, waitForUnitQuery(unit));
    return told === 'ended' ? 'ended' : told === 'at-work' ? 'not-yet' : 'cannot';
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return 'not-yet';
  }
}

/** Another process works on the packages. An immediate second attempt would fail too, because apt waits only for dpkg's own lock. */
export function retryAfterPackageLock(tool: 'apt' | 'dpkg', node: string, by: string): StepProbeResult {
  return { ...waitingForPackageLock(tool, node, by), again: true, afterMs: 60_000 };
}

export function waitingForPackageLock(tool: 'apt' | 'dpkg', node: string, by: string): Extract<StepProbeResult, { yes: false }> {
  return {
    yes: false,
    seen: `${tool} on ${node} is locked by ${by}`,
    next: `look at that process on ${node}, and when it has ended`,
  };
}

/** @param hangs what it seems to wait for */
export function jobStillRunningResult(unit: string, node: string, hangs?: string): StepProbeResult {
  return {
    yes: false,
    seen: hangs ?? `${unit} runs on ${node}`,
    next: `it goes on by itself (on ${node}: journalctl -fu ${unit}); to follow it again`,
  };
}

/** Removes the unit after its end, so that it is not mistaken for another one. */
export async function removeSystemdJob(on: HostShell, unit: string, state: 'succeeded' | 'failed'): Promise<void> {
  await (state === 'succeeded' ? removeSucceededUnit(on, unit) : resetFailedUnit(on, unit));
}

/** Saves the full log with the run, because the journal may be rotated, and passes on its warnings about the next boot. */
export async function saveAptJobLog(node: string, unit: string, context: RunContext, name: 'upgrade' | 'repair'): Promise<void> {
  const log = await runQuery(getHostShell(context, node), unitLogQuery(unit, maxJobLogLines));
  await saveRunFile(context.runtime.ports.store, context.state().run, buildMachineLogFileName(name, node), log);
  await reportBootWarnings(node, log, context);
}

/** Reading a journal costs a node some of its processor. */
const logPollIntervalMs = 5000;
/** In characters; what came before is dropped. */
const maxLiveLogLength = 200_000;

interface LiveLog {
  readonly lines: number;
  readonly text: string;
  readonly askedMs: number;
}

const getLiveLogs = createPerRunState(() => new Map<string, LiveLog>());

/** @returns what asks for the lines that are not known yet; nothing while it is too early, or in a guest, where each question has a price */
function buildNextLogQuery({ host }: HostShell, unit: string, context: RunContext): Query<string> | undefined {
  const known = getLiveLogs(context).get(`${host.name} ${unit}`);
  const isEarly = known !== undefined && context.runtime.ports.clock.elapsed() - known.askedMs < logPollIntervalMs;
  return isEarly || host.through !== undefined ? undefined : newUnitLogLinesQuery(unit, known?.lines ?? 0);
}

/** The log of a unit at work, in the run's folder while it grows: for readers only. At its end the whole one takes that place. */
async function appendLiveLog({ host }: HostShell, unit: string, context: RunContext, part: string): Promise<void> {
  const { clock, store } = context.runtime.ports;
  const key = `${host.name} ${unit}`;
  const { lines, text } = getLiveLogs(context).get(key) ?? { lines: 0, text: '' };
  const now = { lines: lines + part.split('\n').length - 1, text: (text + part).slice(-maxLiveLogLength), askedMs: clock.elapsed() };
  getLiveLogs(context).set(key, now);
  if (part !== '')
    await ignoreDiskFull(store.write(`runs/${context.state().run}/${buildMachineLogFileName('upgrade', host.name)}`, now.text, 'passing'));
}

/** The name of a guest may be as long as that of a file. Its number is in front. */
const maxMachineNameLength = 100;

/** Its name in the run's folder: `upgrade-pve2.log`, `upgrade-ct-110-dns1.log`, easy to type. */
export function buildMachineLogFileName(what: 'upgrade' | 'repair' | 'journal', machine: string): `${string}.log` {
  const part = machine.replaceAll(/[^A-Za-z0-9.-]+/g, '-').slice(0, maxMachineNameLength);
  return `${what}-${part.replace(/-$/, '')}.log`;
}
