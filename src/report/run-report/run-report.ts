/**
 * All that a run has to tell, as plain data: text, JSON and the page are made from it. It is a function of the journal, of the runs before
 * it and of nothing else, so it can be made again at any time.
 */
import { isIncomplete } from '../../gates/recovery.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { FinalGuestState } from '../../model/guests/final-guest-state.ts';
import { isSecurityUpdate, type PackageChange, type PackageSet } from '../../model/packages/package-set.ts';
import type { SkippedMachine, NodePlan } from '../../model/plan/plan.ts';
import { getActiveDurationMs } from '../../model/time/active-duration.ts';
import { getFastRebootMethod, type FastRebootMethod } from '../../model/plan/step.ts';
import { needsTargetNode } from '../../model/guests/evacuation-method.ts';
import { replayJournalEntries, type RecordedPause, type RunState } from '../../engine/journal/run-state.ts';
import { estimateTurnDurationMs } from '../estimates/estimates.ts';
import { buildGuestHistories, computeMigrationTotals, wasGuestInterrupted, type GuestHistory } from './guest-history.ts';
import { listTemporaryChangeRecords, type TemporaryChangeRecord } from '../status/temporary-changes.ts';
import { buildMachineStatusRows, type MachineStatusRow } from '../status/machine-rows.ts';
import {
  countPackagesAndReboots,
  listGuestsDown,
  formatRunHeadline,
  formatRunOutcome,
  getMachineResult,
  type MachineResult,
} from '../status/results.ts';
import { buildRunTimeSpans, type InterruptionTimeSpan, type PauseTimeSpan, type StepTimeSpan } from './time-spans.ts';
import { computeTimeBreakdown, findRunDelays, type RunDelay, type ActivityDuration } from './time-breakdown.ts';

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
  readonly paused?: RecordedPause;
  /** Guests that do not run at its last entry because of it. */
  readonly down: readonly string[];
  readonly totals: RunTotals;
  readonly nodes: readonly NodeReport[];
  /** What the plan left out, and why. */
  readonly left: readonly SkippedMachine[];
  /** Steps over several nodes at once that belong to no node's turn. */
  readonly shared: readonly StepTimeSpan[];
  readonly pauses: readonly PauseTimeSpan[];
  readonly orphaned: readonly InterruptionTimeSpan[];
  readonly guests: readonly GuestHistory[];
  /** Guests that are not where the plan had them, or still run an old QEMU, at the end of a finished run. */
  readonly after?: FinalGuestState;
  /** A machine failed, or something was not healthy at the end. */
  readonly incomplete?: true;
  readonly findings: readonly Finding[];
  readonly warnings: RunState['warnings'];
  readonly loans: readonly TemporaryChangeRecord[];
  readonly shares: readonly ActivityDuration[];
  readonly lost: readonly RunDelay[];
  /** How many earlier runs tell what is usual. */
  readonly learnedFrom: number;
}

export interface RunTotals {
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

export interface NodeReport extends Pick<MachineStatusRow, 'node' | 'stage' | 'gets' | 'status' | 'beganAtMs' | 'tookMs'> {
  /** It did not get through its turn, and the run went on without it. */
  readonly failed?: true;
  readonly result: MachineResult;
  readonly endedAtMs?: number;
  readonly spans: readonly StepTimeSpan[];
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
  readonly rebootBy?: FastRebootMethod;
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
export function buildRunReport(entries: readonly JournalEntry[], earlier: readonly RunState[] = []): RunReport {
  const state = replayJournalEntries(entries);
  if (state === undefined) throw new Error('a run without a beginning has nothing to tell');
  const spans = buildRunTimeSpans(entries);
  const guests = buildGuestHistories(state, entries);
  const nodes = buildMachineStatusRows(state).map((row) => buildNodeReport(state, row, spans.steps, earlier));
  const turns = new Set(nodes.flatMap((node) => node.spans));
  const loans = listTemporaryChangeRecords(entries, state);
  const installed = nodes.filter((node) => node.packagesAre === 'installed').flatMap((node) => node.packages);
  return {
    format: 1,
    run: state.run,
    cluster: state.cluster,
    node: state.node,
    version: state.version,
    phase: state.phase,
    headline: state.phase === 'paused' ? formatRunOutcome(state) : formatRunHeadline(state),
    only: state.only,
    ...omitUndefined({ by: state.by, settings: state.settings }),
    beganAtMs: state.beganAtMs,
    lastAtMs: state.lastAtMs,
    workedMs: getActiveDurationMs(state.beganAtMs, state.lastAtMs, state.pauses),
    ...omitUndefined({ paused: state.phase === 'paused' ? state.paused : undefined }),
    down: listGuestsDown(state),
    totals: {
      nodesDone: nodes.filter((node) => node.status === 'done').length,
      ...countPackagesAndReboots(state),
      security: installed.filter((change) => change.security).length,
      guestsMoved: guests.filter((guest) => guest.legs.some(isMove)).length,
      guestsInterrupted: guests.filter(wasGuestInterrupted).length,
      movedBytes: computeMigrationTotals(state).bytes,
      loansOut: loans.filter((loan) => loan.returnedAtMs === undefined).length,
    },
    nodes,
    left: state.plan?.left ?? [],
    shared: spans.steps.filter((span) => !turns.has(span)),
    pauses: spans.pauses,
    orphaned: spans.orphaned,
    guests,
    ...omitUndefined({ after: state.after }),
    ...(isIncomplete(state) ? { incomplete: true as const } : {}),
    findings: state.findings,
    warnings: state.warnings,
    loans,
    shares: computeTimeBreakdown(state, spans),
    lost: findRunDelays(state, spans, guests, earlier),
    learnedFrom: earlier.length,
  };
}

function isMove(leg: GuestHistory['legs'][number]): boolean {
  return (leg.how === 'ha-manager' || leg.how.endsWith('-migration')) && (leg.end === 'arrived' || leg.end === 'left-to-ha');
}

/** Steps that go over all nodes before the first turn or after the last. */
const sharedKinds = new Set(['refresh', 'fetch', 'balancer-off', 'balancer-on']);

function buildNodeReport(state: RunState, row: MachineStatusRow, all: readonly StepTimeSpan[], earlier: readonly RunState[]): NodeReport {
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
    ...omitUndefined({ stage: row.stage, gets: row.gets, failed: row.done?.failed }),
    status: row.status,
    result: getMachineResult(row, state),
    ...omitUndefined({ beganAtMs: row.beganAtMs, endedAtMs: row.done?.atMs, tookMs: row.tookMs }),
    spans,
    packagesAre: isInstalled ? 'installed' : 'planned',
    packages: (set?.changes ?? []).map((change) => ({ ...change, security: isSecurityUpdate(change) })),
    removed: set?.removals ?? [],
    keptBack: set?.keptBack ?? [],
    ...omitUndefined({ kernelBefore: before?.kernel, kernelAfter: restart?.kernel, reboot: restart && toRebootReport(restart) }),
    left: row.done?.left ?? [],
    ...omitUndefined({ planned: track && buildPlannedTurn(state, track, earlier) }),
  };
}

function toRebootReport({ why, startedAtMs, endedAtMs, tookMs }: StepTimeSpan): NonNullable<NodeReport['reboot']> {
  return { why, atMs: startedAtMs, ...(endedAtMs === undefined ? {} : { awayMs: tookMs }) };
}

function buildPlannedTurn(state: RunState, track: NodePlan, earlier: readonly RunState[]): PlannedTurn {
  // Without a run to learn from it would be a guess, and a guess beside a measured time only misleads.
  const expectedMs = earlier.length === 0 ? undefined : estimateTurnDurationMs(state, track.node, earlier);
  return {
    packages: track.set.changes.length,
    rebootReasons: track.rebootReasons,
    ...omitUndefined({ rebootBy: track.steps.map(getFastRebootMethod).find((by) => by !== undefined) }),
    guests: track.guests.length,
    guestsGoingDown: track.guests.filter(({ way }) => !needsTargetNode(way)).length,
    ...omitUndefined({ expectedMs, note: track.note }),
  };
}
