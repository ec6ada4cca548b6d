/** A plan as the operator reads it, and as the tests compare it: which machines, in which order, what they get, and what is left out and why. */
import { formatBytes, pluralize, formatDuration, formatList } from '../../model/text/format.ts';
import { compareNamesNaturally } from '../../model/text/compare-names.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { countSecurityUpdates } from '../../model/packages/package-set.ts';
import type { PackageChangeWithChangelog } from '../../model/plan/package-changes.ts';
import type { PlanDifference } from '../../model/plan/plan-facts.ts';
import {
  isEmptyPlan,
  isUpToDate,
  type GuestEvacuation,
  type MachinePlan,
  type Plan,
  type MigrationPlanSummary,
  type NodePlan,
} from '../../model/plan/plan.ts';
import { listFastRebootRefusals, fastRebootLabels, getShortStepKind } from '../../model/plan/step.ts';
import { needsTargetNode, type EvacuationMethod } from '../../model/guests/evacuation-method.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { formatRoundedMinutes } from '../terminal/time-format.ts';
import { estimateRunDurationMs } from '../estimates/estimates.ts';
import type { TextOutputOptions } from './findings.ts';
import { capitalizeSentence, wrapWithIndent } from '../terminal/text-layout.ts';
import { formatMachineCountsByKind, formatUpToDateMachines } from '../status/results.ts';
import { formatGroupedByHeading } from '../terminal/table.ts';
import { createColourizer } from '../terminal/terminal.ts';
import { buildStepDurationStats, type StepDurationStats } from '../estimates/step-durations.ts';
import { getDisplayWidth, padToWidth } from '../terminal/text-width.ts';

/** @returns text that ends in a line break; the facts of a machine side by side where the width allows it, else below each other */
export function formatPlan(plan: Plan, { width, colour }: TextOutputOptions, earlier: readonly RunState[] = []): string {
  const paint = createColourizer(colour);
  const usual = buildStepDurationStats(earlier);
  const { tracks, machines = [] } = plan;
  const left = plan.left.filter(({ why }) => !isUpToDate(why));
  const names = [...[...tracks, ...machines].map((track) => track.node), ...left.map(({ subject }) => subject)];
  const name = Math.max(6, ...names.map(getDisplayWidth)) + 2;
  const settled = formatUpToDateMachines(plan);
  const stages = [...new Set(machines.map(({ stage }) => stage))];
  const moves = describePlannedMigrations(plan.moves);
  return [
    ...(tracks.length === 0
      ? []
      : [
          paint('bold', 'nodes, one at a time'),
          ...formatTurns(
            tracks.map((track, at) => describeNodeTurn(track, at, tracks, usual)),
            name,
            width,
          ),
        ]),
    ...stages.flatMap((stage) => [
      paint('bold', stage),
      ...formatTurns(machines.filter((track) => track.stage === stage).map(describeMachineTurn), name, width),
    ]),
    ...(left.length === 0
      ? []
      : [
          paint('bold', 'not planned'),
          ...left.flatMap(({ subject, why }) => wrapWithIndent(`  ${padToWidth(subject, name)}`, why, width)),
        ]),
    ...(settled === '' && !isEmptyPlan(plan)
      ? []
      : wrapWithIndent('', `${capitalizeSentence(settled === '' ? 'nothing to do' : settled)}.`, width)),
    ...(moves.length === 0 ? [] : [paint('bold', 'moves'), ...moves.flatMap((sentence) => wrapWithIndent('  ', sentence, width))]),
    '',
  ].join('\n');
}

/** What a machine gets, and what that means for others, in words. */
export interface TurnDescription {
  readonly node: string;
  readonly facts: readonly string[];
}

/** @param usual without earlier runs it is not said how long a boot takes */
export function describeNodeTurn(
  track: NodePlan,
  index: number,
  tracks: readonly NodePlan[],
  usual = buildStepDurationStats([]),
): TurnDescription {
  return { node: track.node, facts: listNodeFacts(track, tracks[index - 1], usual) };
}

export function describeMachineTurn({ node, steps, gets, note }: MachinePlan): TurnDescription {
  const stopped = steps
    .flatMap(({ kind, dependants = [] }) => (getShortStepKind(kind) === 'shut-guests' ? dependants : []))
    .map(({ title }) => title);
  return {
    node,
    facts: [...gets, ...formatLabelledNames('stopped meanwhile: ', stopped), ...(note === undefined ? [] : [note])],
  };
}

function formatTurns(turns: readonly TurnDescription[], name: number, width: number): readonly string[] {
  const rows = turns.map(({ node, facts }) => ({ head: `  ${padToWidth(node, name)}`, facts: facts.map((fact) => toSingleLine(fact)) }));
  const flat = rows.map(({ head, facts }) => `${head}${facts.join('; ')}`.trimEnd());
  if (flat.every((line) => getDisplayWidth(line) <= width)) return flat;
  return rows.flatMap(({ head, facts: [first = '', ...others] }) => [
    ...wrapWithIndent(head, first, width),
    ...others.flatMap((fact) => wrapWithIndent(' '.repeat(getDisplayWidth(head)), fact, width)),
  ]);
}

function listNodeFacts(track: NodePlan, before: NodePlan | undefined, usual: StepDurationStats): readonly string[] {
  const reasons = track.rebootReasons.join('; ');
  return [
    describePackages(track),
    ...describeGuests(track, describeMigrationTargets(track)),
    ...(reasons === '' ? [] : [`reboot: ${before?.rebootReasons.join('; ') === reasons ? 'the same reason' : reasons}`]),
    ...describeRebootMethod(track, usual),
    ...(track.note === undefined ? [] : [track.note]),
  ];
}

/** How it reboots, where the config allows more than one way. */
function describeRebootMethod({ node, steps }: NodePlan, usual: StepDurationStats): readonly string[] {
  const reboot = steps.find((step) => step.kind === 'reboot');
  if (reboot?.by === undefined) return listFastRebootRefusals(reboot ?? {});
  const boot = usual.isMeasured('reboot') ? usual.estimate(node, 'reboot') : undefined;
  return [`as a ${fastRebootLabels[reboot.by]}${boot === undefined ? '' : `, where a normal one takes ${formatDuration(boot.p50)}`}`];
}

function describePackages({ set }: NodePlan): string {
  const security = countSecurityUpdates(set);
  const { phased = [] } = set;
  const keptBack = set.keptBack.filter((name) => !phased.includes(name));
  return [
    `${pluralize(set.changes.length, 'package')}${security === 0 ? '' : `, ${security} of them security`}`,
    ...formatLabelledNames('removes ', set.removals),
    ...formatLabelledNames('kept back: ', keptBack),
    ...formatLabelledNames('deferred by phasing: ', phased),
  ].join('; ');
}

/** Guests that move live are counted; guests that are interrupted are named, because the operator agrees to that. */
function describeGuests({ guests, steps }: NodePlan, targets: readonly string[]): readonly string[] {
  if (guests.length === 0) return [];
  const moving = guests.filter((guest) => needsTargetNode(guest.way));
  const titles = (...ways: readonly EvacuationMethod[]) => guests.filter((guest) => ways.includes(guest.way)).map((guest) => guest.title);
  const restarted = guests
    .filter(({ way, restarts }) => restarts === true || way === 'restart-migration' || way === 'restart-elsewhere')
    .map((guest) => guest.title);
  return [
    ...(moving.length === 0 ? [] : [[`moves ${pluralize(moving.length, 'guest')}, ${formatGuestMemory(moving)}`, ...targets].join(', ')]),
    ...formatLabelledNames('moved with a short restart: ', restarted),
    ...formatLabelledNames('moved with their local disks: ', titles('disk-migration')),
    ...formatLabelledNames(
      `stopped ${steps.some(({ kind }) => kind === 'stop-guests') ? 'for the reboot' : 'meanwhile'}: `,
      titles('shutdown', 'ha-stop'),
    ),
    ...formatLabelledNames('may go down with the node: ', titles('leave')),
    ...formatLabelledNames('keeps the node up: ', titles('block')),
  ];
}

/** Nothing without names. */
function formatLabelledNames(what: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${what}${names.join(', ')}`];
}

function formatGuestMemory(guests: readonly GuestEvacuation[]): string {
  const known = guests.flatMap((guest) => guest.memoryBytes ?? []);
  if (known.length === 0) return 'memory unknown';
  const bytes = formatBytes(known.reduce((sum, one) => sum + one, 0));
  return known.length === guests.length ? bytes : `${bytes} and more`;
}

/** `3 nodes, 33 packages, 3 reboots, about 17 min`. @param earlier runs to learn from: without them it is not said how long it takes */
export function formatPlanSummary(plan: Plan, earlier: readonly RunState[]): string {
  if (isEmptyPlan(plan)) return 'nothing to do';
  const { tracks, machines = [] } = plan;
  const packages = [...tracks, ...machines].reduce((sum, { set }) => sum + (set?.changes.length ?? 0), 0);
  const reboots = tracks.filter(({ rebootReasons }) => rebootReasons.length > 0).length;
  const ms = estimateRunDurationMs(plan, earlier);
  return [
    ...formatMachineCountsByKind([...tracks, ...machines]),
    ...(packages === 0 ? [] : [pluralize(packages, 'package')]),
    ...(reboots === 0 ? [] : [pluralize(reboots, 'reboot')]),
    ms === undefined ? 'no estimate yet' : `about ${formatRoundedMinutes(ms)}`,
  ].join(', ');
}

/** Every package with its versions and what is written about them. @returns text that ends in a line break */
export function formatPackageChangelogs(changes: readonly PackageChangeWithChangelog[], { width, colour }: TextOutputOptions): string {
  if (changes.length === 0) return 'No package changes.\n';
  const paint = createColourizer(colour);
  const lines = changes.flatMap(({ name, from, to, security, nodes, changelog }) => [
    `${paint('bold', toSingleLine(name))} ${from === undefined ? 'new, ' : `${toSingleLine(from)} → `}${toSingleLine(to)}${security ? ', security' : ''} (${nodes.join(', ')})`,
    ...(changelog.known ? formatChangelogEntry(changelog.value) : wrapWithIndent('    no changelog: ', changelog.why, width)),
  ]);
  return `${lines.join('\n')}\n`;
}

/** As it was written: its lines are already broken and indented. */
function formatChangelogEntry(text: string): readonly string[] {
  if (text === '') return ['    nothing is written about it'];
  return text.split('\n').map((line) => (line.trim() === '' ? '' : `    ${/^ */.exec(line)?.[0] ?? ''}${toSingleLine(line)}`));
}

/** What is only in the first plan is marked `-`, what is only in the second `+`. @returns text that ends in a line break */
export function formatPlanDifferences(differences: readonly PlanDifference[], { width, colour }: TextOutputOptions): string {
  if (differences.length === 0) return 'Both plans do the same.\n';
  const linesOf = ({ change, what }: PlanDifference) => wrapWithIndent(change === 'gone' ? '  - ' : '  + ', what, width);
  return formatGroupedByHeading(differences, ({ about }) => about, linesOf, colour);
}

/** How many nodes and guests of a move are named before the rest is counted. */
const maxListedNames = 4;

/** What a plan moves, beside what no plan can undercut. @returns sentences; nothing for a plan that moves nobody */
export function describePlannedMigrations(moves: MigrationPlanSummary | undefined): readonly string[] {
  if (moves === undefined) return [];
  if (moves.kind === 'planned') {
    if (moves.movedBytes === 0) return [];
    return [`${formatBytes(moves.movedBytes)} of guest memory`, ...describeSpareCapacity(moves)];
  }
  const missing = `${formatBytes(moves.missingBytes)} of memory are missing when ${moves.node} is emptied`;
  return [
    moves.kind === 'impossible'
      ? `impossible: ${missing}`
      : `no way was found: ${missing}${moves.guests.length === 0 ? '' : `, no place for ${formatShortList(moves.guests)}`}`,
  ];
}

function describeSpareCapacity({ spare }: Extract<MigrationPlanSummary, { kind: 'planned' }>): readonly string[] {
  if (spare.length === 0) return ['if another node fails meanwhile, its guests still fit'];
  const away = `${spare.length === 1 ? '' : 'one of '}${formatShortList(spare.map(({ node }) => node))}`;
  const missing = formatBytes(Math.max(...spare.map(({ missingBytes }) => missingBytes)));
  return [`if another node fails while ${away} is away, up to ${missing} of guest memory has no place`];
}

/** Where the guests of a node go, and who makes room for them. */
export function describeMigrationTargets({ node, out = [] }: NodePlan): readonly string[] {
  const targets = [...new Set(out.filter((move) => move.from === node && move.to !== node).map((move) => move.to))].sort(
    compareNamesNaturally,
  );
  const giving = out.filter((move) => move.from !== node);
  return [
    ...(targets.length === 0 ? [] : [`to ${formatShortList(targets)}`]),
    ...(giving.length === 0
      ? []
      : [`room is made by ${formatShortList(giving.map(({ title, from, to }) => `${title} (${from} to ${to})`))}`]),
  ];
}

function formatShortList(words: readonly string[]): string {
  if (words.length > maxListedNames) return `${words.slice(0, maxListedNames).join(', ')} and ${words.length - maxListedNames} more`;
  return formatList(words);
}
