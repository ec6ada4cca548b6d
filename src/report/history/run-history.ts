/** Formats past runs for `proxroll history`: as a list, or as a comparison of two runs. */
import { pluralize, formatDuration } from '../../model/text/format.ts';
import { compareNamesNaturally } from '../../model/text/compare-names.ts';
import { getDurationExcludingPausesMs } from '../../model/time/active-duration.ts';
import { type RunState } from '../../engine/journal/run-state.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { getNodePatchRecord, formatNodePatchRecord, type NodePatchRecord } from './node-history.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { countInstalledPackagesAndReboots, describeProblems, formatMachineCounts, listRepairedGuests } from '../status/results.ts';
import { createColourizer } from '../terminal/terminal.ts';
import { computePercentiles } from '../estimates/step-durations.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatRollbackTarget } from '../../model/run/rollback.ts';
import { getRunOutcome, isIdleRun } from '../../engine/outcome/outcome.ts';
import type { RunOutcome } from '../../model/run/outcome.ts';
import { listMachineOutcomes } from '../status/machine-rows.ts';
import { hasRunChangedAnything, wasRolledBack } from '../../engine/turns/machine-changes.ts';
import { getRunAudit, listResponsiblePeople } from '../run-report/audit-lines.ts';
import { describeTargets } from '../../model/plan/targets.ts';
import { isChangeInPlace } from '../../model/run/temporary-change.ts';
import { formatGuestRollbackTarget } from '../../model/run/guest-rollback.ts';
import { hasUpdateCommandChangedNothing } from '../../engine/turns/remaining-work.ts';

/** A run with a damaged journal is still listed, along with the reason why it cannot be read. */
export type PastRun =
  | { readonly kind: 'read'; readonly state: RunState }
  | { readonly kind: 'damaged'; readonly run: string; readonly detail: string };

export const runHistoryHeading = 'run                 began             outcome      took         result\n';

/** Returns true for a timer's run that had nothing to do, or whose `update` commands found nothing new. */
export function isUneventfulRun(state: RunState): boolean {
  if (isIdleRun(state)) return true;
  const { trigger, pauses, nodesDone } = state;
  if (trigger !== 'timer' || pauses.length > 0 || nodesDone.length === 0 || getRunOutcome(state) !== 'finished') return false;
  return nodesDone.every(
    ({ machine, packages, rebooted }) => packages === 0 && !rebooted && hasUpdateCommandChangedNothing(machine, state),
  );
}

/** @param startsMs - When each of the omitted runs began. */
export function formatOmittedRuns(startsMs: readonly number[]): string {
  const lastMs = startsMs.at(-1);
  if (lastMs === undefined) return '';
  return `${pluralize(startsMs.length, 'scheduled run')} changed nothing, most recently on ${formatDateTime(lastMs)}. To list every run, add --all.\n`;
}

/** Formats one line for each run. The runs must be ordered oldest first. */
export function formatRunHistory(runs: readonly PastRun[]): string {
  if (runs.length === 0) return 'There has been no run on this node yet.\n';
  return runs.map((run) => `${run.kind === 'read' ? formatRunLine(run.state) : `${run.run}  cannot be read: ${run.detail}`}\n`).join('');
}

function describeIntervention({ rollback, guestRollback, manualNode }: RunState): string | undefined {
  if (rollback !== undefined) return `rollback of ${rollback.node} to ${formatRollbackTarget(rollback)}`;
  if (guestRollback !== undefined) return `rollback of ${guestRollback.title} to ${formatGuestRollbackTarget(guestRollback)}`;
  return manualNode === undefined ? undefined : `manual maintenance of ${manualNode}`;
}

function formatRunLine(state: RunState): string {
  const { packages, reboots } = countInstalledPackagesAndReboots(state);
  const took = formatDuration(getDurationExcludingPausesMs(state.beganAtMs, state.lastAtMs, state.pauses));
  const outcome = getRunOutcome(state);
  const label = outcome === 'paused' ? `paused [${state.paused?.code ?? ''}]` : outcome;
  const updated =
    state.applicationOutcomes?.filter(
      ({ subject, outcome: { kind, result } }) => kind !== 'command' && result === 'updated' && !wasRolledBack(subject, state),
    ).length ?? 0;
  const applications = updated === 0 ? '' : pluralize(updated, 'application');
  const facts =
    describeIntervention(state) ??
    [formatMachineCounts(state.nodesDone), pluralize(packages, 'package'), applications, pluralize(reboots, 'reboot')]
      .filter(Boolean)
      .join(', ');
  return `${state.run}  ${formatDateTime(state.beganAtMs)}  ${label.padEnd(11)}  ${took.padEnd(11)}  ${[...describeProblems(state, listRepairedGuests(state)), facts, ...(state.schedule === undefined ? [] : [`schedule ${state.schedule.name}`]), ...(state.targets === undefined ? [] : [describeTargets(state.targets)]), ...listResponsiblePeople(state)].join('; ')}`;
}

export function buildRunHistoryJson(runs: readonly PastRun[]) {
  return runs.map((run) => {
    if (run.kind === 'damaged') return { run: run.run, readable: false, why: run.detail };
    const { state } = run;
    return {
      run: state.run,
      readable: true,
      phase: state.phase,
      outcome: getRunOutcome(state),
      machines: listMachineOutcomes(state),
      ...omitUndefined({ scheduleName: state.schedule?.name, targets: state.targets, manualNode: state.manualNode }),
      ...getRunAudit(state),
      changed: hasRunChangedAnything(state),
      beganAtMs: state.beganAtMs,
      lastAtMs: state.lastAtMs,
      nodes: state.nodesDone,
      temporaryChanges: state.temporaryChanges.filter(isChangeInPlace).length,
    };
  });
}

interface RunComparison {
  readonly runs: readonly [RunOverview, RunOverview];
  readonly nodes: readonly NodeDiff[];
  /** The kinds of steps whose median duration differs, with the largest difference first. */
  readonly times: readonly { readonly kind: string; readonly ms: readonly [number, number] }[];
}

interface RunOverview {
  readonly run: string;
  readonly beganAtMs: number;
  readonly phase: RunState['phase'];
  readonly outcome: RunOutcome;
  readonly tookMs: number;
}

interface NodeDiff {
  readonly machine: string;
  /** What each of the two runs changed on the node. An element is `undefined` if the corresponding run did not change the node. */
  readonly works: readonly [NodePatchRecord | undefined, NodePatchRecord | undefined];
  /** The packages that both runs upgraded, but to different versions. */
  readonly versions: readonly { readonly name: string; readonly to: readonly [string, string] }[];
  /** The packages that only the first run upgraded, and those that only the second did. */
  readonly only: readonly [readonly string[], readonly string[]];
}

export function compareRuns(a: RunState, b: RunState): RunComparison {
  const nodes = [...new Set([a, b].flatMap((state) => [...state.steps.values()].map(({ step }) => step.machine)))].sort(
    compareNamesNaturally,
  );
  return {
    runs: [toRunOverview(a), toRunOverview(b)],
    nodes: nodes
      .map((node) => compareNodeWork(node, getNodePatchRecord(a, node), getNodePatchRecord(b, node)))
      .filter((diff) => diff.works.some(Boolean)),
    times: compareStepTimes(a, b),
  };
}

function toRunOverview(state: RunState): RunOverview {
  const { run, beganAtMs, lastAtMs, phase } = state;
  return { run, beganAtMs, phase, outcome: getRunOutcome(state), tookMs: lastAtMs - beganAtMs };
}

function compareNodeWork(node: string, a: NodePatchRecord | undefined, b: NodePatchRecord | undefined): NodeDiff {
  const [toA, toB] = [a, b].map((record) => new Map((record?.packages ?? []).map((change) => [change.name, change.to]))) as [
    Map<string, string>,
    Map<string, string>,
  ];
  const both = [...toA].flatMap(([name, to]) => {
    const other = toB.get(name);
    return other === undefined || other === to ? [] : [{ name, to: [to, other] as const }];
  });
  const listMissingFrom = (mine: Map<string, string>, other: Map<string, string>) => [...mine.keys()].filter((name) => !other.has(name));
  return { machine: node, works: [a, b], versions: both, only: [listMissingFrom(toA, toB), listMissingFrom(toB, toA)] };
}

/** Step durations that differ by less than this between two runs are treated as equal. */
const minTimeDifferenceMs = 1000;

function compareStepTimes(a: RunState, b: RunState): RunComparison['times'] {
  const [timesA, timesB] = [getMedianStepTimes(a), getMedianStepTimes(b)];
  return [...timesA]
    .flatMap(([kind, ms]) => {
      const other = timesB.get(kind);
      return other === undefined || Math.abs(other - ms) < minTimeDifferenceMs ? [] : [{ kind, ms: [ms, other] as const }];
    })
    .sort((x, y) => Math.abs(y.ms[1] - y.ms[0]) - Math.abs(x.ms[1] - x.ms[0]));
}

function getMedianStepTimes(state: RunState): ReadonlyMap<string, number> {
  const byKind = new Map<string, number[]>();
  for (const step of state.steps.values())
    if (step.status === 'done' && step.how === 'ran') byKind.set(step.step.kind, [...(byKind.get(step.step.kind) ?? []), step.tookMs]);
  return new Map([...byKind].map(([kind, all]) => [kind, computePercentiles(all).p50]));
}

export function formatRunComparison({ runs: [a, b], nodes, times: changed }: RunComparison, { width, colour }: TextOutputOptions): string {
  const colourize = createColourizer(colour);
  const formatOverview = ({ run, beganAtMs, outcome, tookMs }: RunOverview) =>
    `run ${run}, ${formatDateTime(beganAtMs)}, ${outcome} after ${formatDuration(tookMs)}`;
  const name = Math.max(0, ...nodes.map(({ machine }) => machine.length), ...changed.map(({ kind }) => kind.length)) + 2;
  return [
    ...wrapWithIndent('- ', formatOverview(a), width),
    ...wrapWithIndent('+ ', formatOverview(b), width),
    ...nodes.flatMap(({ machine, works: records, versions, only }) => [
      '',
      colourize('bold', machine),
      ...wrapWithIndent('  - ', records[0] === undefined ? 'nothing was done' : formatNodePatchRecord(records[0]), width),
      ...wrapWithIndent('  + ', records[1] === undefined ? 'nothing was done' : formatNodePatchRecord(records[1]), width),
      ...versions.flatMap((change) => wrapWithIndent('  ', `${change.name}: ${change.to[0]}, then ${change.to[1]}`, width)),
      ...(records[1] === undefined || only[0].length === 0 ? [] : wrapWithIndent('  - only: ', only[0].join(', '), width)),
      ...(records[0] === undefined || only[1].length === 0 ? [] : wrapWithIndent('  + only: ', only[1].join(', '), width)),
    ]),
    ...(changed.length === 0 ? [] : ['', colourize('bold', 'median step time')]),
    ...changed.map(({ kind, ms }) => `  ${kind.padEnd(name)}${formatDuration(ms[0])}, then ${formatDuration(ms[1])}`),
    '',
  ].join('\n');
}
