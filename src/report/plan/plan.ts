/** Formats a plan for the terminal: which machines are patched in which order, what each one gets, and which are skipped and why. */
import { formatBytes, pluralize, formatDuration, formatList } from '../../model/text/format.ts';
import { compareNamesNaturally } from '../../model/text/compare-names.ts';
import { toSingleLine, toSingleLineText } from '../../model/text/untrusted-text.ts';
import { listRemovalsWithoutSuccessor } from '../../model/packages/library-renames.ts';
import { countSecurityUpdates } from '../../model/packages/package-set.ts';
import type { PackageChangeWithChangelog } from '../../model/plan/package-changes.ts';
import { listAdditionalDisruptedGuests, listDisruptedGuests } from '../../model/plan/disrupted-guests.ts';
import type { PlanDifference } from '../../model/plan/plan-digest.ts';
import {
  isEmptyPlan,
  isSkippedAsUpToDate,
  type DisruptedGuest,
  type GuestEvacuation,
  type MachinePlan,
  type SkippedMachine,
  type Plan,
  type ReplacedRun,
  type MigrationPlanSummary,
  type NodePlan,
  listPlannedMachines,
  listPlannedTurns,
} from '../../model/plan/plan.ts';
import { describeProtection } from '../../model/plan/protection.ts';
import { findOwnRestart } from '../../model/plan/planned-interruptions.ts';
import { describePossibleRestart } from '../../model/plan/possible-restarts.ts';
import { formatCephDaemons } from '../../model/cluster/ceph.ts';
import { listFastRebootRejectionReasons, listCanarySteps, listPlannedCephRestarts, fastRebootLabels } from '../../model/plan/step.ts';
import { evacuationNeedsTargetNode, isShutdownMethod, type EvacuationMethod } from '../../model/guest-policies/evacuation-method.ts';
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
import { describePlannedHook } from '../../model/hooks/hook.ts';
import { describeTargets } from '../../model/plan/targets.ts';
import { describeRunSchedule } from '../../model/schedules/run-schedule.ts';
import { endedWorkloadsLabel, formatEndedWorkloads } from '../../model/health/workload.ts';
import { backupJobsLabel, formatBackupJob } from '../../model/guests/backup-job.ts';
import type { RichText } from '../../model/text/rich-text.ts';
import { formatSkipReason } from '../../model/plan/skip-causes.ts';

/**
 * Formats a plan with one line per machine if all such lines fit the terminal width, and otherwise with one line per detail. The text ends
 * with a newline.
 */
export function formatPlan(plan: Plan, { width, colour }: TextOutputOptions, earlierRuns: readonly RunState[] = []): string {
  const colourize = createColourizer(colour);
  const stats = buildStepDurationStats(earlierRuns);
  const { nodePlans, machines = [] } = plan;
  const skipped = plan.skippedMachines.filter((skipped) => !isSkippedAsUpToDate(skipped));
  const names = [...listPlannedMachines(plan), ...skipped.map(({ subject }) => subject), ...(plan.hooks ?? []).map(({ name }) => name)];
  const nameWidth = Math.max(6, ...names.map(getDisplayWidth)) + 2;
  const upToDate = formatUpToDateMachines(plan);
  const stages = [...new Set(machines.map(({ stage }) => stage))];
  const moves = describePlannedMigrations(plan.moves);
  return [
    ...(plan.replaces === undefined
      ? []
      : [
          colourize('bold', `first, the unfinished run ${plan.replaces.run} ends`),
          ...describeReplacedRun(plan.replaces).flatMap((text) => wrapWithIndent('  ', text, width)),
        ]),
    ...(nodePlans.length === 0
      ? []
      : [
          colourize('bold', chooseNodesHeading(plan)),
          ...formatTurns(
            nodePlans.map((nodePlan, index) => describeNodePlan(nodePlan, index, nodePlans, stats)),
            nameWidth,
            width,
          ),
        ]),
    ...stages.flatMap((stage) => [
      colourize('bold', stage),
      ...formatTurns(
        extractSharedFacts(machines.filter((nodePlan) => nodePlan.stage === stage).map(describeMachinePlan)),
        nameWidth,
        width,
      ),
    ]),
    ...(plan.endedByRestart === undefined
      ? []
      : [
          colourize('bold', endedWorkloadsLabel),
          ...plan.endedByRestart.flatMap((ended) => wrapWithIndent('  ', formatEndedWorkloads(ended), width)),
        ]),
    ...(plan.backupJobs === undefined
      ? []
      : [colourize('bold', backupJobsLabel), ...plan.backupJobs.flatMap((job) => wrapWithIndent('  ', formatBackupJob(job), width))]),
    ...(plan.hooks === undefined
      ? []
      : [
          colourize('bold', 'hooks'),
          ...plan.hooks.flatMap((hook) => wrapWithIndent(`  ${padToWidth(hook.name, nameWidth)}`, describePlannedHook(hook), width)),
        ]),
    ...(skipped.length === 0
      ? []
      : [
          colourize('bold', 'not planned'),
          ...skipped.flatMap((machine) => [
            ...wrapWithIndent(`  ${padToWidth(machine.subject, nameWidth)}`, formatSkipReason(machine), width),
            ...listSkipRemedies(machine, plan).flatMap((remedy) => wrapWithIndent(`  ${' '.repeat(nameWidth)}next: `, remedy, width)),
          ]),
        ]),
    ...(upToDate === '' && !isEmptyPlan(plan)
      ? []
      : wrapWithIndent('', `${capitalizeSentence(upToDate === '' ? chooseEmptyPlanHeadline(plan) : upToDate)}.`, width)),
    ...(moves.length === 0 ? [] : [colourize('bold', 'moves'), ...moves.flatMap((sentence) => wrapWithIndent('  ', sentence, width))]),
    ...(plan.schedule === undefined
      ? []
      : wrapWithIndent('', `This is the plan of schedule ${describeRunSchedule(plan.schedule)}.`, width)),
    ...(plan.targets === undefined
      ? []
      : wrapWithIndent('', `This plan covers ${describeTargets(plan.targets)}. Other machines may have updates.`, width)),
    '',
  ].join('\n');
}

function describeReplacedRun({ undoes }: ReplacedRun): readonly string[] {
  return [
    ...undoes.map(({ description }) => `undone: ${description}`),
    'Guests that it has moved off the node below return after the rollback. Its remaining updates are not installed.',
  ];
}

function chooseNodesHeading({ manualNode, nodePlans }: Plan): string {
  if (nodePlans.some(isRollback)) return 'rollback';
  if (manualNode !== undefined) return 'manual maintenance';
  return nodePlans.length === 1 ? 'node' : 'nodes, one at a time';
}

function isRollback({ steps }: NodePlan): boolean {
  return steps.some(({ kind }) => kind === 'reject');
}

/**
 * Returns what gets a skipped machine patched, unless its reason says so already. A skip that the administrator has chosen needs no
 * remedy, unless the same administrator now asks for that node.
 */
export function listSkipRemedies(
  { subject, causes = [], remedy = '', isExpected, hasSkippedUpdates }: SkippedMachine,
  { targets }: Pick<Plan, 'targets'>,
): readonly RichText[] {
  const isInReason = causes.some(({ advice }) => String(advice) === String(remedy));
  const isChosen = isExpected === true && targets?.nodes.includes(subject) !== true;
  return remedy === '' || isChosen || hasSkippedUpdates === true || isInReason ? [] : [remedy];
}

/**
 * Chooses the headline for a plan without steps. A skipped machine may have pending updates, so the headline says "nothing to do" only if
 * every machine was skipped for being up to date.
 */
function chooseEmptyPlanHeadline({ skippedMachines }: Plan): string {
  return skippedMachines.every(isSkippedAsUpToDate) ? 'nothing to do' : 'nothing is planned';
}

/** Describes in words what a run will do to one machine and its guests. */
export interface MachinePlanDescription {
  readonly machine: string;
  readonly facts: readonly RichText[];
}

/**
 * Describes in words what the plan does to one node and its guests.
 *
 * @param stats - The measured step durations. If there are none, the description omits how long a normal reboot takes.
 */
export function describeNodePlan(
  nodePlan: NodePlan,
  index: number,
  nodePlans: readonly NodePlan[],
  stats = buildStepDurationStats([]),
): MachinePlanDescription {
  return { machine: nodePlan.node, facts: listNodeFacts(nodePlan, nodePlans[index - 1], listUnmovableGuests(nodePlan, nodePlans), stats) };
}

export function describeMachinePlan(machinePlan: MachinePlan): MachinePlanDescription {
  const { machine, plannedWork, note, restartCauses = [] } = machinePlan;
  const stopped = listDisruptedGuests(machinePlan).map(({ title }) => title);
  return {
    machine,
    facts: [
      ...plannedWork,
      ...(findOwnRestart(machinePlan)?.certainty === 'possible' ? [describePossibleRestart(restartCauses)] : []),
      ...describeProtection(machinePlan),
      ...formatLabelledNames('stopped during the update: ', stopped),
      ...(note === undefined ? [] : [note]),
    ],
  };
}

/** With fewer machines, a row for what they share would save hardly a line. */
const minMachinesSharingFacts = 3;

/** Moves what is true of every machine to a row above them. Each machine keeps its first fact, which is its work. */
function extractSharedFacts(turns: readonly MachinePlanDescription[]): readonly MachinePlanDescription[] {
  const isShared = (fact: RichText): boolean => turns.every(({ facts }) => facts.slice(1).map(String).includes(String(fact)));
  const shared = turns.length < minMachinesSharingFacts ? [] : (turns[0]?.facts.filter(isShared) ?? []);
  if (shared.length === 0) return turns;
  const texts = shared.map(String);
  return [
    { machine: `all ${turns.length}`, facts: shared },
    ...turns.map(({ machine, facts }) => ({ machine, facts: facts.filter((fact) => !texts.includes(String(fact))) })),
  ];
}

function formatTurns(turns: readonly MachinePlanDescription[], nameWidth: number, width: number): readonly string[] {
  const rows = turns.map(({ machine, facts }) => ({
    head: `  ${padToWidth(machine, nameWidth)}`,
    facts: facts.map((fact) => toSingleLineText(fact)),
  }));
  const flat = rows.map(({ head, facts }) => `${head}${facts.join('; ')}`.trimEnd());
  if (flat.every((line) => getDisplayWidth(line) <= width)) return flat;
  return rows.flatMap(({ head, facts: [first = '', ...others] }) => [
    ...wrapWithIndent(head, first, width),
    ...others.flatMap((fact) => wrapWithIndent(' '.repeat(getDisplayWidth(head)), fact, width)),
  ]);
}

/** Lists the guests that would have to migrate but have no target. The preflight checks report why. */
function listUnmovableGuests({ guests, out }: NodePlan, nodePlans: readonly NodePlan[]): readonly GuestEvacuation[] {
  if (out === undefined) return [];
  const moved = new Set(nodePlans.flatMap((nodePlan) => (nodePlan.out ?? []).map(({ title }) => title)));
  return guests.filter(
    ({ title, method, memoryBytes, lacksHaTarget }) =>
      lacksHaTarget === true ||
      (evacuationNeedsTargetNode(method) && method !== 'ha-manager' && memoryBytes !== undefined && !moved.has(title)),
  );
}

function listNodeFacts(
  nodePlan: NodePlan,
  previous: NodePlan | undefined,
  unmovable: readonly GuestEvacuation[],
  stats: StepDurationStats,
): readonly RichText[] {
  const reasons = nodePlan.rebootReasons.join('; ');
  const cephDaemons = listPlannedCephRestarts(nodePlan.steps);
  return [
    ...(isRollback(nodePlan) ? [] : [isManualMaintenance(nodePlan) ? 'is drained until proxroll undrain' : describePackages(nodePlan)]),
    ...nodePlan.steps.flatMap(describeRollbackStep),
    ...nodePlan.steps.flatMap((step) => (step.kind === 'reject' ? `rejects ${step.why} for all machines` : [])),
    ...describeGuests(
      { ...nodePlan, guests: nodePlan.guests.filter((guest) => !unmovable.includes(guest)) },
      describeMigrationTargets(nodePlan),
    ),
    ...describeMovesAfterUpgrade(nodePlan),
    ...describeAdditionalDisruptions(nodePlan),
    ...formatLabelledNames(
      'cannot move: ',
      unmovable.map(({ title }) => title),
    ),
    ...(reasons === '' ? [] : [`reboot: ${previous?.rebootReasons.join('; ') === reasons ? 'same reason as above' : reasons}`]),
    ...describeRebootMethod(nodePlan, stats),
    ...listCanarySteps(nodePlan.steps).map(({ why }) => `canary, with a restart: ${why}`),
    ...(cephDaemons.length === 0 ? [] : [`Ceph daemons to restart once all nodes are patched: ${formatCephDaemons(cephDaemons)}`]),
    ...(nodePlan.note === undefined ? [] : [nodePlan.note]),
  ];
}

function describeRollbackStep(step: NodePlan['steps'][number]): readonly string[] {
  if (step.kind === 'pin-kernel') return [`goes back to kernel ${step.kernel}, and pins it until a later one is installed`];
  if (step.kind === 'unpin-kernel') return [`lifts its kernel pin: ${step.why}`];
  if (step.kind !== 'upgrade' || step.set.isDowngrade !== true) return [];
  return step.set.changes.map(({ name, from, to }) =>
    from === undefined ? `installs ${name} ${to}` : `${name} from ${from} back to ${to}`,
  );
}

/** Describes the reboot method, if the configuration allows something faster than a normal reboot. */
function describeRebootMethod({ node, steps }: NodePlan, stats: StepDurationStats): readonly string[] {
  const reboot = steps.find((step) => step.kind === 'reboot');
  if (reboot?.by === undefined) return listFastRebootRejectionReasons(reboot ?? {});
  const boot = stats.isMeasured('reboot') ? stats.estimate(node, 'reboot') : undefined;
  return [`as a ${fastRebootLabels[reboot.by]}${boot === undefined ? '' : ` (a normal reboot takes ${formatDuration(boot.p50)})`}`];
}

function describePackages({ set }: NodePlan): string {
  const security = countSecurityUpdates(set);
  const { phased = [] } = set;
  const keptBack = set.keptBack.filter((name) => !phased.includes(name));
  return [
    `${pluralize(set.changes.length, 'package')}${security === 0 ? '' : `, ${security} of them security`}`,
    ...formatLabelledNames('removes ', listRemovalsWithoutSuccessor(set)),
    ...formatLabelledNames('kept back: ', keptBack),
    ...formatLabelledNames('deferred by phasing: ', phased),
  ].join('; ');
}

/**
 * Guests that migrate live are only counted. Guests that are interrupted are named, because the administrator has to accept their
 * downtime.
 */
function describeGuests({ guests, steps }: NodePlan, targets: readonly string[]): readonly string[] {
  const moving = guests.filter((guest) => evacuationNeedsTargetNode(guest.method));
  const titles = (...methods: readonly EvacuationMethod[]) =>
    guests.filter((guest) => methods.includes(guest.method)).map((guest) => guest.title);
  const stopped = guests.filter(({ method, cannotMove }) => isShutdownMethod(method) && cannotMove === undefined).map(({ title }) => title);
  const restarted = guests
    .filter(({ method, restarts }) => restarts === true || method === 'restart-migration' || method === 'restart-elsewhere')
    .map((guest) => guest.title);
  return [
    ...(moving.length === 0 ? [] : [[`moves ${pluralize(moving.length, 'guest')}, ${formatGuestMemory(moving)}`, ...targets].join(', ')]),
    ...formatLabelledNames('moved with a short restart: ', restarted),
    ...formatLabelledNames('moved with their local disks: ', titles('disk-migration')),
    ...formatLabelledNames(`stopped ${describeShutdownPeriod({ steps })}: `, stopped),
    ...describeShutdownFallbacks(guests, describeShutdownPeriod({ steps })),
    ...formatLabelledNames('may go down with the node: ', titles('leave')),
    ...formatLabelledNames('prevents the reboot: ', titles('block')),
  ];
}

/** With `drain: when-rebooting`, the plan has the node's moves but no list of its guests. */
function describeMovesAfterUpgrade(nodePlan: NodePlan): readonly string[] {
  const moves = (nodePlan.out ?? []).filter(({ from }) => from === nodePlan.node);
  if (nodePlan.drained || nodePlan.guests.length > 0 || moves.length === 0) return [];
  const memory = formatBytes(moves.reduce((sum, { bytes }) => sum + bytes, 0));
  return [[`moves ${pluralize(moves.length, 'guest')}`, memory, ...describeMigrationTargets(nodePlan)].join(', ')];
}

/** Gives one line to each reason why guests with the policy `migrate-or-shutdown` are shut down. */
function describeShutdownFallbacks(guests: readonly GuestEvacuation[], period: string): readonly string[] {
  return [...new Set(guests.flatMap(({ cannotMove }) => cannotMove ?? []))].map((why) => {
    const titles = guests.filter(({ cannotMove }) => cannotMove === why).map(({ title }) => title);
    return `stopped ${period}: ${titles.join(', ')} (cannot move: ${why})`;
  });
}

function describeAdditionalDisruptions(nodePlan: NodePlan): readonly string[] {
  const guests = listAdditionalDisruptedGuests(nodePlan);
  const titles = (wanted: DisruptedGuest['effect']) => guests.filter(({ effect }) => effect === wanted).map(({ title }) => title);
  const also = nodePlan.guests.length === 0 ? '' : 'also ';
  return [
    ...formatLabelledNames(`${also}restarted: `, titles('restart')),
    ...formatLabelledNames(`${also}stopped ${describeShutdownPeriod(nodePlan)}: `, titles('stop')),
  ];
}

function isManualMaintenance({ steps }: Pick<NodePlan, 'steps'>): boolean {
  return steps.some(({ kind }) => kind === 'manual');
}

function describeShutdownPeriod({ steps }: Pick<NodePlan, 'steps'>): string {
  if (isManualMaintenance({ steps })) return 'during the maintenance';
  return steps.some(({ kind }) => kind === 'stop-guests') ? 'for the reboot' : 'during the update';
}

/** Formats a label followed by comma-separated names as a single line. Returns no lines if there are no names. */
function formatLabelledNames(what: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${what}${names.join(', ')}`];
}

function formatGuestMemory(guests: readonly GuestEvacuation[]): string {
  const known = guests.flatMap((guest) => guest.memoryBytes ?? []);
  if (known.length === 0) return 'memory unknown';
  const bytes = formatBytes(known.reduce((sum, item) => sum + item, 0));
  return known.length === guests.length ? bytes : `at least ${bytes}`;
}

/**
 * Formats a summary such as `3 nodes, 33 packages, 3 reboots, about 17 min`. The duration is estimated from earlier runs, if there are
 * any.
 */
export function formatPlanSummary(plan: Plan, earlierRuns: readonly RunState[]): string {
  if (isEmptyPlan(plan)) return chooseEmptyPlanHeadline(plan);
  const { nodePlans } = plan;
  const packages = listPlannedTurns(plan).reduce((sum, { set }) => sum + (set?.changes.length ?? 0), 0);
  const reboots = nodePlans.filter(({ rebootReasons }) => rebootReasons.length > 0).length;
  const cephRestarts = listPlannedCephRestarts(nodePlans.flatMap(({ steps }) => steps)).length;
  const ms = estimateRunDurationMs(plan, earlierRuns);
  return [
    ...formatMachineCountsByKind(listPlannedTurns(plan)),
    ...(packages === 0 ? [] : [pluralize(packages, 'package')]),
    ...(reboots === 0 ? [] : [pluralize(reboots, 'reboot')]),
    ...(cephRestarts === 0 ? [] : [pluralize(cephRestarts, 'Ceph daemon restart')]),
    ms === undefined ? 'no estimate yet' : `about ${formatRoundedMinutes(ms)}`,
  ].join(', ');
}

/** Formats every package with its versions and its changelog. The text ends with a newline. */
export function formatPackageChangelogs(changes: readonly PackageChangeWithChangelog[], { width, colour }: TextOutputOptions): string {
  if (changes.length === 0) return 'No package changes.\n';
  const colourize = createColourizer(colour);
  const lines = changes.flatMap(({ name, from, to, security, nodes, changelog }) => [
    `${colourize('bold', toSingleLine(name))} ${from === undefined ? 'new, ' : `${toSingleLine(from)} → `}${toSingleLine(to)}${security ? ', security' : ''} (${nodes.join(', ')})`,
    ...(changelog.known ? formatChangelogEntry(changelog.value) : wrapWithIndent('    no changelog: ', changelog.why, width)),
  ]);
  return `${lines.join('\n')}\n`;
}

/** Keeps the line breaks and the indentation of the changelog. */
function formatChangelogEntry(text: string): readonly string[] {
  if (text === '') return ['    no changelog entries'];
  return text.split('\n').map((line) => (line.trim() === '' ? '' : `    ${/^ */.exec(line)?.[0] ?? ''}${toSingleLine(line)}`));
}

/** Marks what is only in the first plan with `-`, and what is only in the second with `+`. The text ends with a newline. */
export function formatPlanDifferences(differences: readonly PlanDifference[], { width, colour }: TextOutputOptions): string {
  if (differences.length === 0) return 'The plans are identical.\n';
  const formatDifference = ({ change, what }: PlanDifference) => wrapWithIndent(change === 'gone' ? '  - ' : '  + ', what, width);
  return formatGroupedByHeading(differences, ({ about }) => about, formatDifference, colour);
}

/** A list with more nodes or guests than this is cut off and ends with "and N more". */
const maxListedNames = 4;

/** Describes how much guest memory the plan migrates and whether the cluster has enough capacity. The list is empty if no guest moves. */
export function describePlannedMigrations(moves: MigrationPlanSummary | undefined): readonly string[] {
  if (moves === undefined) return [];
  if (moves.kind === 'planned') {
    if (moves.movedBytes === 0) return [];
    return [`${formatBytes(moves.movedBytes)} of guest memory is migrated in total`, ...describeSpareCapacity(moves)];
  }
  const missing = `${formatBytes(moves.missingBytes)} more memory is needed to evacuate ${moves.node}`;
  return [
    moves.kind === 'impossible'
      ? `impossible: ${missing}`
      : `no placement found: ${missing}${moves.guests.length === 0 ? '' : `; no node can take ${formatLimitedList(moves.guests)}`}`,
  ];
}

function describeSpareCapacity({ spare }: Extract<MigrationPlanSummary, { kind: 'planned' }>): readonly string[] {
  if (spare.length === 0) return ['if another node fails during the run, the remaining nodes still have enough memory for its guests'];
  const away = `${spare.length === 1 ? '' : 'one of '}${formatLimitedList(spare.map(({ node }) => node))}`;
  const missing = formatBytes(Math.max(...spare.map(({ missingBytes }) => missingBytes)));
  return [`if another node fails while ${away} is down, the remaining nodes are short of up to ${missing} of memory`];
}

/** Describes which nodes take this node's guests, and which other guests are moved to free capacity for them. */
export function describeMigrationTargets({ node, out = [] }: NodePlan): readonly string[] {
  const targets = [...new Set(out.filter((move) => move.from === node && move.to !== node).map((move) => move.to))].sort(
    compareNamesNaturally,
  );
  const displaced = out.filter((move) => move.from !== node);
  return [
    ...(targets.length === 0 ? [] : [`to ${formatLimitedList(targets)}`]),
    ...(displaced.length === 0
      ? []
      : [`frees capacity by moving ${formatLimitedList(displaced.map(({ title, from, to }) => `${title} (${from} to ${to})`))}`]),
  ];
}

function formatLimitedList(words: readonly string[]): string {
  if (words.length > maxListedNames) return `${words.slice(0, maxListedNames).join(', ')} and ${words.length - maxListedNames} more`;
  return formatList(words);
}
