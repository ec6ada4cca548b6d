/**
 * All that a run has to tell, as plain data: text, JSON and the page are made from it. It is a function of the journal, of the runs before
 * it and of nothing else, so it can be made again at any time.
 */
import { isIncomplete } from '../gates/recovery.ts';
import { defined } from '../model/defined.ts';
import type { Entry } from '../model/event.ts';
import type { Finding } from '../model/finding.ts';
import type { GuestsAfter } from '../model/guests-after.ts';
import { isSecurity, type PackageChange, type PackageSet } from '../model/packages.ts';
import type { LeftOut, Track } from '../model/plan.ts';
import { workedMs } from '../model/standstill.ts';
import { fastRestart, type FastRestart } from '../model/step.ts';
import { goesAway } from '../model/way.ts';
import { fold, type PausedAt, type RunState } from '../run/state.ts';
import { expectedTurnMs } from './expected.ts';
import { guestWays, movedSoFar, wasInterrupted, type GuestWays } from './guest-ways.ts';
import { loanBook, type LoanRecord } from './loans.ts';
import { nodeRows, type NodeRow } from './node-rows.ts';
import { changeCounts, guestsDown, headlineText, outcomeText, resultOf, type Result } from './result.ts';
import { runSpans, type OrphanSpan, type PauseSpan, type StepSpan } from './run-spans.ts';
import { timeShares, timesLost, type TimeLost, type TimeShare } from './time-spent.ts';

export interface RunReport {
  /** Raised when a field means something else than before. */
  readonly format: 1;
  readonly run: string;
  readonly cluster: string;
  /** The node proxroll ran on last. */
  readonly node: string;
  readonly version: string;
  readonly phase: RunState['phase'];
  /** How it went, in one line. */
  readonly headline: string;
  readonly only: readonly string[];
  /** Who started it, if known. */
  readonly by?: string;
  /** What was not as it is by default, in words; missing in runs of early releases. */
  readonly settings?: readonly string[];
  readonly beganAtMs: number;
  /** Of its last entry: its end, its pause, or how far it has come. */
  readonly lastAtMs: number;
  /** From the one to the other, without the time in which it was paused. */
  readonly workedMs: number;
  readonly paused?: PausedAt;
  /** Guests that do not run at its last entry because of it. */
  readonly down: readonly string[];
  readonly totals: Totals;
  readonly nodes: readonly NodeReport[];
  /** What the plan left out, and why. */
  readonly left: readonly LeftOut[];
  /** Steps over several nodes at once that belong to no node's turn. */
  readonly shared: readonly StepSpan[];
  readonly pauses: readonly PauseSpan[];
  readonly orphaned: readonly OrphanSpan[];
  readonly guests: readonly GuestWays[];
  /** Guests that are not where the plan had them, or still run an old QEMU, at the end of a finished run. */
  readonly after?: GuestsAfter;
  /** A machine failed, or something was not healthy at the end. */
  readonly incomplete?: true;
  readonly findings: readonly Finding[];
  readonly warnings: RunState['warnings'];
  readonly loans: readonly LoanRecord[];
  readonly shares: readonly TimeShare[];
  readonly lost: readonly TimeLost[];
  /** How many earlier runs tell what is usual. */
  readonly learnedFrom: number;
}

export interface Totals {
  readonly nodesDone: number;
  readonly packages: number;
  readonly security: number;
  /** Of nodes and of other machines. */
  readonly reboots: number;
  /** Guests that were on the way at least once, those of the HA manager included. */
  readonly guestsMoved: number;
  readonly guestsInterrupted: number;
  /** There and back, by live migration; at least this much. */
  readonly movedBytes: number;
  readonly loansOut: number;
}

export interface PackageReport extends PackageChange {
  readonly security: boolean;
}

export interface NodeReport extends Pick<NodeRow, 'node' | 'stage' | 'gets' | 'status' | 'beganAtMs' | 'tookMs'> {
  /** It did not get through its turn, and the run went on without it. */
  readonly failed?: true;
  readonly result: Result;
  readonly endedAtMs?: number;
  readonly spans: readonly StepSpan[];
  /** `installed` once the upgrade was seen to be done; before that it is what was planned. */
  readonly packagesAre: 'installed' | 'planned';
  readonly packages: readonly PackageReport[];
  readonly removed: readonly string[];
  readonly keptBack: readonly string[];
  readonly kernelBefore?: string;
  readonly kernelAfter?: string;
  /** Missing where none was ordered. */
  readonly reboot?: { readonly why: string; readonly atMs: number; readonly awayMs?: number };
  /** What was left undone on it, and why. */
  readonly left: readonly string[];
  readonly planned?: PlannedTurn;
}

export interface PlannedTurn {
  readonly packages: number;
  readonly rebootReasons: readonly string[];
  /** How it was to reboot; missing for normally. */
  readonly rebootBy?: FastRestart;
  /** All that were not to run on it meanwhile. */
  readonly guests: number;
  readonly guestsGoingDown: number;
  /** What its turn was to take, by what was known when the run began; missing in a first run. */
  readonly expectedMs?: number;
  readonly note?: string;
}

/**
 * @param earlier runs before this one, to tell what is usual
 * @throws when the entries contradict each other: then the journal is not ours
 */
export function runReport(entries: readonly Entry[], earlier: readonly RunState[] = []): RunReport {
  const state = fold(entries);
  if (state === undefined) throw new Error('a run without a beginning has nothing to tell');
  const spans = runSpans(entries);
  const guests = guestWays(state, entries);
  const nodes = nodeRows(state).map((row) => nodeReport(state, row, spans.steps, earlier));
  const turns = new Set(nodes.flatMap((node) => node.spans));
  const loans = loanBook(entries, state);
  const installed = nodes.filter((node) => node.packagesAre === 'installed').flatMap((node) => node.packages);
  return {
    format: 1,
    run: state.run,
    cluster: state.cluster,
    node: state.node,
    version: state.version,
    phase: state.phase,
    headline: state.phase === 'paused' ? outcomeText(state) : headlineText(state),
    only: state.only,
    ...defined({ by: state.by, settings: state.settings }),
    beganAtMs: state.beganAtMs,
    lastAtMs: state.lastAtMs,
    workedMs: workedMs(state.beganAtMs, state.lastAtMs, state.pauses),
    ...defined({ paused: state.phase === 'paused' ? state.paused : undefined }),
    down: guestsDown(state),
    totals: {
      nodesDone: nodes.filter((node) => node.status === 'done').length,
      ...changeCounts(state),
      security: installed.filter((change) => change.security).length,
      guestsMoved: guests.filter((guest) => guest.legs.some(isMove)).length,
      guestsInterrupted: guests.filter(wasInterrupted).length,
      movedBytes: movedSoFar(state).bytes,
      loansOut: loans.filter((loan) => loan.returnedAtMs === undefined).length,
    },
    nodes,
    left: state.plan?.left ?? [],
    shared: spans.steps.filter((span) => !turns.has(span)),
    pauses: spans.pauses,
    orphaned: spans.orphaned,
    guests,
    ...defined({ after: state.after }),
    ...(isIncomplete(state) ? { incomplete: true as const } : {}),
    findings: state.findings,
    warnings: state.warnings,
    loans,
    shares: timeShares(state, spans),
    lost: timesLost(state, spans, guests, earlier),
    learnedFrom: earlier.length,
  };
}

function isMove(leg: GuestWays['legs'][number]): boolean {
  return (leg.how === 'ha-manager' || leg.how.endsWith('-migration')) && (leg.end === 'arrived' || leg.end === 'left-to-ha');
}

/** Steps that go over all nodes before the first turn or after the last. */
const sharedKinds = new Set(['refresh', 'fetch', 'balancer-off', 'balancer-on']);

function nodeReport(state: RunState, row: NodeRow, all: readonly StepSpan[], earlier: readonly RunState[]): NodeReport {
  const { node } = row;
  const spans = all.filter((span) => span.node === node && !sharedKinds.has(span.kind));
  const track = state.plan?.tracks.find((other) => other.node === node);
  const upgrade = state.steps.get(`pve/${node}/upgrade`);
  const machine = state.plan?.machines?.find((other) => other.node === node);
  const set: PackageSet | undefined = upgrade?.step.kind === 'upgrade' ? upgrade.step.set : (track ?? machine)?.set;
  const isInstalled = upgrade?.status === 'done' || (machine?.set !== undefined && row.status === 'done');
  const restart = spans.filter((span) => span.kind === 'reboot' && span.untouched !== true).at(-1);
  const before = state.waves.find((wave) => wave.wave === `before:${node}`)?.before;
  return {
    node,
    ...defined({ stage: row.stage, gets: row.gets, failed: row.done?.failed }),
    status: row.status,
    result: resultOf(row, state),
    ...defined({ beganAtMs: row.beganAtMs, endedAtMs: row.done?.atMs, tookMs: row.tookMs }),
    spans,
    packagesAre: isInstalled ? 'installed' : 'planned',
    packages: (set?.changes ?? []).map((change) => ({ ...change, security: isSecurity(change) })),
    removed: set?.removals ?? [],
    keptBack: set?.keptBack ?? [],
    ...defined({ kernelBefore: before?.kernel, kernelAfter: restart?.kernel, reboot: restart && rebootOf(restart) }),
    left: row.done?.left ?? [],
    ...defined({ planned: track && plannedTurn(state, track, earlier) }),
  };
}

function rebootOf({ why, startedAtMs, endedAtMs, tookMs }: StepSpan): NonNullable<NodeReport['reboot']> {
  return { why, atMs: startedAtMs, ...(endedAtMs === undefined ? {} : { awayMs: tookMs }) };
}

function plannedTurn(state: RunState, track: Track, earlier: readonly RunState[]): PlannedTurn {
  // Without a run to learn from it would be a guess, and a guess beside a measured time only misleads.
  const expectedMs = earlier.length === 0 ? undefined : expectedTurnMs(state, track.node, earlier);
  return {
    packages: track.set.changes.length,
    rebootReasons: track.rebootReasons,
    ...defined({ rebootBy: track.steps.map(fastRestart).find((by) => by !== undefined) }),
    guests: track.guests.length,
    guestsGoingDown: track.guests.filter(({ way }) => !goesAway(way)).length,
    ...defined({ expectedMs, note: track.note }),
  };
}
