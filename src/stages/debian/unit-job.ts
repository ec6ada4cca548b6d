/** Long work as a transient unit, which runs on without a connection. It is removed once its result is known. */
import { aptFailureOf, upgradeEnvironment, type AptFailure } from '../../clients/apt.ts';
import { reportBootWarnings } from './apt-outcome.ts';
import { aptStatusQuery } from './tools/apt-status.ts';
import type { At } from '../../clients/at.ts';
import { causeIn } from '../../clients/cause.ts';
import { wasKilled } from '../../clients/package-causes.ts';
import { ask, askNamed, type Query } from '../../clients/query.ts';
import {
  forgetUnit,
  sinceLastStart,
  startUnit,
  dropUnit,
  unitEndQuery,
  unitLogQuery,
  unitStateQuery,
  unitLogPartQuery,
  type UnitState,
} from '../../clients/systemd.ts';
import type { AptDoing } from '../../model/doing.ts';
import type { Argv } from '../../ports/shell.ts';
import { awaitEnd, hasJustEnded, seenEnded, type EndTold } from '../../run/waiting.ts';
import { at, type Context, type Satisfaction } from '../../run/context.ts';
import { isPassing, valueOf } from '../../run/errors-that-pass.ts';
import { saveBeside } from '../../run/runs.ts';
import { ifRoom } from '../../ports/store.ts';
import { inThisProcess } from '../../run/this-process.ts';

export type JobState =
  /** Never started, or gone after a reboot: its result has to be found in other ways. */
  | { readonly kind: 'absent' }
  | { readonly kind: 'working' }
  | { readonly kind: 'succeeded' }
  /** `cause`: for people. `killed`: it, or a script that it ran, was ended by a signal. */
  | { readonly kind: 'failed'; readonly log: string; readonly cause: string; readonly failure: AptFailure; readonly killed: boolean };

/** No effect while it runs; a failed one is replaced. */
export async function startJob(on: At, unit: string, argv: Argv): Promise<void> {
  const job = { unit, environment: upgradeEnvironment, argv };
  if ((await startUnit(on, job)) === 'started') return;
  const state = await ask(on, unitStateQuery(unit));
  if (state.kind === 'failed') await forgetUnit(on, unit);
  if (state.kind === 'succeeded') await dropUnit(on, unit);
  if (state.kind !== 'working') await startUnit(on, job);
}

/** In lines. dpkg continues with other packages after a failure, so the reason may be far from the end. */
export const wholeLog = 100_000;

type Tell = (doing: AptDoing) => Promise<void>;

export async function jobState(on: At, unit: string): Promise<JobState> {
  return jobStateFrom(await ask(on, unitStateQuery(unit)), on, unit);
}

async function jobStateFrom(state: UnitState, on: At, unit: string): Promise<JobState> {
  if (state.kind !== 'failed') return state;
  const log = sinceLastStart(await ask(on, unitLogQuery(unit, wholeLog)), unit);
  const killed = /^(signal|core-dump|oom-kill|watchdog)$/.test(state.result) || wasKilled(log);
  return { kind: 'failed', log, cause: causeIn(log), failure: aptFailureOf({ stdout: log, stderr: '' }), killed };
}

async function stateTelling(on: At, unit: string, context: Context, tell: Tell): Promise<UnitState> {
  const part = nextPart(on, unit, context);
  const asked = { state: unitStateQuery(unit), doing: aptStatusQuery };
  const { state, doing, log } =
    part === undefined ? { ...(await askNamed(on, asked)), log: undefined } : await askNamed(on, { ...asked, log: part });
  const now = valueOf(state);
  if (now.kind !== 'working') return now;
  if (doing.known && doing.value !== undefined) await tell(doing.value);
  if (log?.known === true) await addPart(on, unit, context, log.value);
  return now;
}

/**
 * Also notices the end at once. Only on nodes: in a guest, the waiting question would block others.
 * @param tell what apt is doing; its log is in the run's folder then while it grows
 */
export async function followJob(on: At, unit: string, context: Context, tell?: Tell): Promise<JobState> {
  const state = await (tell === undefined ? jobState(on, unit) : jobStateFrom(await stateTelling(on, unit, context, tell), on, unit));
  const { name, through, ssh } = on.host;
  if (state.kind !== 'working') seenEnded(name, unit, context);
  else if (through === undefined && ssh === undefined) awaitEnd(name, unit, () => endOf(on, unit), context);
  return state;
}

/** Whether the host has just reported its end; true once. How it ended can then be asked together with other questions. */
export function isThrough({ host }: At, unit: string, context: Context): boolean {
  return hasJustEnded(host.name, unit, context);
}

async function endOf(on: At, unit: string): Promise<EndTold> {
  try {
    const told = await ask(on, unitEndQuery(unit));
    return told === 'ended' ? 'ended' : told === 'at-work' ? 'not-yet' : 'cannot';
  } catch (error) {
    if (!isPassing(error)) throw error;
    return 'not-yet';
  }
}

/** Another process works on the packages. An immediate second attempt would fail too, because apt waits only for dpkg's own lock. */
export function lockedOut(tool: 'apt' | 'dpkg', node: string, by: string): Satisfaction {
  return { ...lockedMeanwhile(tool, node, by), again: true, afterMs: 60_000 };
}

export function lockedMeanwhile(tool: 'apt' | 'dpkg', node: string, by: string): Extract<Satisfaction, { yes: false }> {
  return {
    yes: false,
    seen: `${tool} on ${node} is locked by ${by}`,
    next: `look at that process on ${node}, and when it has ended`,
  };
}

/** @param hangs what it seems to wait for */
export function stillAtWork(unit: string, node: string, hangs?: string): Satisfaction {
  return {
    yes: false,
    seen: hangs ?? `${unit} runs on ${node}`,
    next: `it goes on by itself (on ${node}: journalctl -fu ${unit}); to follow it again`,
  };
}

/** Removes the unit after its end, so that it is not mistaken for another one. */
export async function dropJob(on: At, unit: string, state: 'succeeded' | 'failed'): Promise<void> {
  await (state === 'succeeded' ? dropUnit(on, unit) : forgetUnit(on, unit));
}

/** Saves the full log with the run, because the journal may be rotated, and passes on its warnings about the next boot. */
export async function keepLog(node: string, unit: string, context: Context, name: 'upgrade' | 'repair'): Promise<void> {
  const log = await ask(at(context, node), unitLogQuery(unit, wholeLog));
  await saveBeside(context.site.ports.store, context.state().run, logName(name, node), log);
  await reportBootWarnings(node, log, context);
}

/** Reading a journal costs a node some of its processor. */
const everyMs = 5000;
/** In characters; what came before is dropped. */
const longest = 200_000;

interface Growing {
  readonly lines: number;
  readonly text: string;
  readonly askedMs: number;
}

const logs = inThisProcess(() => new Map<string, Growing>());

/** @returns what asks for the lines that are not known yet; nothing while it is too early, or in a guest, where each question has a price */
function nextPart({ host }: At, unit: string, context: Context): Query<string> | undefined {
  const known = logs(context).get(`${host.name} ${unit}`);
  const isEarly = known !== undefined && context.site.ports.clock.elapsed() - known.askedMs < everyMs;
  return isEarly || host.through !== undefined ? undefined : unitLogPartQuery(unit, known?.lines ?? 0);
}

/** The log of a unit at work, in the run's folder while it grows: for readers only. At its end the whole one takes that place. */
async function addPart({ host }: At, unit: string, context: Context, part: string): Promise<void> {
  const { clock, store } = context.site.ports;
  const key = `${host.name} ${unit}`;
  const { lines, text } = logs(context).get(key) ?? { lines: 0, text: '' };
  const now = { lines: lines + part.split('\n').length - 1, text: (text + part).slice(-longest), askedMs: clock.elapsed() };
  logs(context).set(key, now);
  if (part !== '') await ifRoom(store.write(`runs/${context.state().run}/${logName('upgrade', host.name)}`, now.text, 'passing'));
}

/** The name of a guest may be as long as that of a file. Its number is in front. */
const longestPart = 100;

/** Its name in the run's folder: `upgrade-pve2.log`, `upgrade-ct-110-dns1.log`, easy to type. */
export function logName(what: 'upgrade' | 'repair' | 'journal', machine: string): `${string}.log` {
  const part = machine.replaceAll(/[^A-Za-z0-9.-]+/g, '-').slice(0, longestPart);
  return `${what}-${part.replace(/-$/, '')}.log`;
}
