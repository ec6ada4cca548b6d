/** Words the end of a run: what is down, what else needs the owner, and one line for what went well. */
import { formatApplicationChange } from '../../model/applications/application-text.ts';
import { listApplicationOutcomes } from '../../engine/turns/remaining-work.ts';
import type { MachinePatchOutcome, RunState } from '../../engine/journal/run-state.ts';
import { judgeFailedRollback } from '../../engine/outcome/turn-result.ts';
import { hasRunFailures, hasTurnFailed, wasTurnSkipped } from '../../engine/outcome/outcome.ts';
import { listSkippedMachines } from '../../engine/outcome/skipped-machines.ts';
import { listUnpatchedMachines, isSkipExpected } from '../../engine/outcome/unpatched-machines.ts';
import { wasRolledBack } from '../../engine/turns/machine-changes.ts';
import { formatUnexpectedGuestState, needsNoAction } from '../../model/guests/final-guest-state.ts';
import { listProblemCauses } from '../../model/health/health.ts';
import { needsAttention, type Paragraph, type ParagraphLevel } from '../../model/notifications/paragraph.ts';
import { isSkippedAsUpToDate } from '../../model/plan/plan.ts';
import { listSkipCauses } from '../../model/plan/skip-causes.ts';
import { isSavedState } from '../../model/records/guest-copy.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { formatCauseWithoutAdvice, listCauses, toRemark, type Cause } from '../../model/run/cause.ts';
import { listRemainingCauses, ranOnlyUpdateCommand } from '../../model/run/event.ts';
import type { NodeLimit } from '../../model/run/node-limit.ts';
import { formatRollbackTarget } from '../../model/run/rollback.ts';
import { pluralize, formatList } from '../../model/text/format.ts';
import { cmd, type RichText } from '../../model/text/rich-text.ts';
import { formatDrainOutcome } from '../../report/status/drain-status.ts';
import { buildMachineStatusRows } from '../../report/status/machine-rows.ts';
import { formatPastTime } from '../../report/status/past-times.ts';
import { describeFailedRollback } from '../../report/status/problem-text.ts';
import { formatMachineCounts, groupCompletedWork } from '../../report/status/results.ts';
import { describeChangesLeft, describeStoppedGuests, describeUnlocks, describeWarnings } from './leftovers.ts';
import { buildStatement, describeEarlierProblems, groupStatements, stateProblems, type MachineStatement } from './problems.ts';
import { capitalize } from '../../model/text/sentences.ts';
import { omitDestructiveAlternatives, buildParagraph, describeMachines, groupBy } from './sentences.ts';
import { describeTargets } from '../../model/plan/targets.ts';
import { type MachineRef, toMachineRef, toMachineRefs, getShortName } from '../../model/guests/guest-identities.ts';

/** @param problems - All open problems. The journal supplies the wording for a machine that has none, so no failure depends on them. */
export function describeResult(
  state: RunState,
  problems: readonly MachineProblem[],
  otherRuns: readonly Paragraph[] = [],
): readonly Paragraph[] {
  // The turn of a failed rollback has all the ways in which it can succeed, of which the doubt that it leaves shows only the first.
  const own = groupBy(
    problems
      .filter(({ run, kind, machine }) => run === state.run && !(kind === 'doubt' && judgeFailedRollback(machine, state) !== undefined))
      .sort((a, b) => Number(isReported(b)) - Number(isReported(a))),
    ({ machine }) => machine,
  ).map(([worst]) => worst);
  const explained = own.map(({ machine }) => machine);
  const remarks = groupBy([...listFinalFindings(state), ...listUnfinishedWork(state)], ({ machine }) => machine.machine)
    .map(([worst]) => worst)
    .filter(({ machine }) => !explained.includes(machine.machine));
  const earlier = problems.filter(
    (problem) => problem.run !== state.run && isReported(problem) && (problem.kind === 'damage' || !explained.includes(problem.machine)),
  );
  const stops = state.nodeLimits?.filter(({ skips }) => skips === 'all') ?? [];
  const stopped = stops.flatMap(({ nodes }) => nodes);
  const findings = [
    ...describeStoppedGuests(state),
    ...describeEarlyEnd(state),
    ...stops.map(describeStopOfNodeWork),
    ...groupStatements([
      ...stateProblems(
        own.filter(
          (one) =>
            (one.kind !== 'unpatched' || !stopped.includes(one.machine)) && (state.trigger !== 'timer' || one.dismissal === undefined),
        ),
        state.lastAtMs,
      ),
      ...remarks,
    ]),
    ...describeUnlocks(state),
    ...(state.handover === undefined ? describeChangesLeft(state) : []),
    ...describeWarnings(omitRepeatedDamage(state, earlier), explained, stops),
    ...describeFinalCheck(state),
  ];
  const mentioned = findings.flatMap(({ machines = [] }) => machines);
  const summary = summarizeSuccess(state, [...explained, ...remarks.map(({ machine }) => machine.machine)], findings.some(needsAttention));
  const isAllClear = mentioned.length + earlier.length + otherRuns.length === 0 && !findings.some(needsAttention);
  return [
    ...findings,
    ...otherRuns,
    ...describeEarlierProblems(earlier, state.lastAtMs),
    ...summary.map((headline) => buildParagraph('success', headline, isAllClear ? ['you need to do nothing'] : [])),
  ];
}

/** Returns the headlines about the run as a whole, for a view that lists the open problems itself. */
export function summarizeRun(state: RunState): readonly string[] {
  const earlyEnd = describeEarlyEnd(state).map(({ headline }) => headline);
  const isIncomplete = state.phase === 'finished' && hasRunFailures(state);
  const unhealthy = state.unhealthy?.map(({ subject }) => subject) ?? [];
  return [
    ...earlyEnd,
    ...(isIncomplete ? ['It was incomplete'] : []),
    ...summarizeSuccess(state, unhealthy, isIncomplete || earlyEnd.length > 0),
    ...(state.targets === undefined ? [] : [`It covered ${describeTargets(state.targets)}`]),
  ];
}

export function isReported({ isUnwatched, dismissal }: MachineProblem): boolean {
  return isUnwatched !== true && dismissal === undefined;
}

/**
 * Lets the news head the result of a scheduled run. What the owner knows already is still said, but alarms nobody again. A node that the
 * run has left unfinished still comes before any success.
 */
export function emphasizeNews(
  paragraphs: readonly Paragraph[],
  news: readonly string[],
  { nodesDone, nodeLimits = [] }: RunState,
): readonly Paragraph[] {
  const unfinished = new Set([
    ...nodesDone.flatMap(({ machine, stage, left }) => (stage === undefined && left.length > 0 ? machine : [])),
    ...nodeLimits.flatMap(({ nodes }) => nodes),
  ]);
  const staysImportant = ({ level, machines = [] }: Paragraph): boolean =>
    level === 'urgent' || machines.some((one) => unfinished.has(one));
  const known = paragraphs.filter(
    (one) => needsAttention(one) && one.isEarlier !== true && one.machines?.some((machine) => news.includes(machine)) === false,
  );
  return [
    ...paragraphs.filter((one) => !known.includes(one)),
    ...known.map((one): Paragraph => ({ ...one, level: staysImportant(one) ? 'important' : 'known' })),
  ];
}

/** Such a warning adds nothing to the description of its machine's open problem. */
function omitRepeatedDamage(state: RunState, problems: readonly MachineProblem[]): RunState {
  const damaged = new Set(problems.flatMap(({ machine, kind }) => (kind === 'damage' ? machine : [])));
  return { ...state, warnings: state.warnings.filter(({ subject, isEarlierDamage }) => isEarlierDamage !== true || !damaged.has(subject)) };
}

/** Such an obstacle, like an offline node, matters more than the missed updates, and often explains the guests' skips too. */
function describeStopOfNodeWork({ nodes, headline, evidence, advice }: NodeLimit): Paragraph {
  const consequence = `the timer patches no node until that is fixed, and has skipped ${formatList(nodes)}`;
  return {
    ...omitDestructiveAlternatives(buildParagraph('important', capitalize(headline), [evidence, consequence], advice)),
    machines: nodes,
  };
}

function describeEarlyEnd(state: RunState): readonly Paragraph[] {
  const { phase, postponed, refused, handover, temporaryChanges, manualNode } = state;
  if (phase !== 'abandoned') return [];
  if (postponed !== undefined) {
    const { headline, evidence, advice } = postponed;
    const details = [evidence, 'the timer will try the remaining work again, so you need to act only if this lasts'];
    return [buildParagraph('important', `Patching was postponed, because ${headline}`, details, advice)];
  }
  if (handover !== undefined) {
    const { node } = handover.rollback;
    const note = `the rollback undoes the changes that keep ${node} out of service; undo any others by hand`;
    const members = describeChangesLeft(state)[0]?.members;
    return [{ ...buildParagraph('important', `The run was cancelled for the rollback of ${node}`, members && [note]), members }];
  }
  const headline =
    formatDrainOutcome(state) ?? (refused === undefined ? 'the run was cancelled' : `the run was refused, because ${refused}`);
  return [
    buildParagraph('important', capitalize(headline), [
      manualNode === undefined ? 'updates that were already installed stay, unless they broke a guest' : '',
      temporaryChanges.length === 0 ? 'no temporary change is left' : '',
    ]),
  ];
}

const predicates = {
  unhealthy: ['is not working as before', 'are not working as before'],
  silent: ['no longer answers', 'no longer answer'],
  down: ['is down', 'are down'],
  displaced: ['is not where it was planned', 'are not where they were planned'],
  failed: ['could not be updated', 'could not be updated'],
  notRolledBack: ['was not rolled back', 'were not rolled back'],
  failedAfterRollback: ['had a failure after its rollback', 'had a failure after their rollback'],
  skipped: ['was not patched', 'were not patched'],
  restart: ['still needs a restart', 'still need a restart'],
  unfinished: ['has work left', 'have work left'],
} as const;

function stateCauses(
  machine: MachineRef,
  level: ParagraphLevel,
  condition: keyof typeof predicates,
  causes: readonly Cause[],
  remedy?: RichText,
): MachineStatement {
  const isRestart = causes.every(({ code }) => code === 'restart.due' || code === 'restart.withheld');
  const own = causes.filter(({ copy }) => copy === undefined);
  const advice = own.find((cause) => cause.advice !== undefined)?.advice ?? remedy;
  const wording = predicates[isRestart && causes.length > 0 ? 'restart' : condition];
  return buildStatement(machine, level, wording, own.map(formatCauseWithoutAdvice), advice);
}

function stateFailedRollback(turn: MachinePatchOutcome, state: RunState): MachineStatement {
  const saved = state.copyChecks?.find(
    ({ subject, copy }) => subject === turn.machine && copy.run === state.run && isSavedState(copy),
  )?.copy;
  const facts = omitUndefined({
    failedRollback: judgeFailedRollback(turn.machine, state),
    isSaved: (saved !== undefined && (saved.backup?.leftOut.length ?? 0) === 0) || undefined,
  } as const);
  const outcome = describeFailedRollback(facts).map(toRemark);
  return stateCauses(toMachineRef(turn.machine, state), 'important', 'notRolledBack', [...listRemainingCauses(turn), ...outcome]);
}

function listFinalFindings(state: RunState): readonly MachineStatement[] {
  const { after, unhealthy = [], temporaryChanges } = state;
  const { displacedGuests = [], unreachableNodes = [], unresponsive = [] } = after ?? {};
  return [
    ...unreachableNodes.map(({ node, why }) =>
      stateCauses(toMachineRef(node, state), 'urgent', 'silent', [toRemark(why)], 'check its console'),
    ),
    ...unhealthy.map((problem) => stateCauses(toMachineRef(problem.subject, state), 'urgent', 'unhealthy', listProblemCauses(problem))),
    ...unresponsive.map((problem) =>
      stateCauses(toMachineRef(problem.subject, state), 'important', 'silent', listProblemCauses(problem), 'check that it works'),
    ),
    ...displacedGuests
      .filter((guest) => !needsNoAction(guest) && !temporaryChanges.some((change) => 'vmid' in change && change.vmid === guest.vmid))
      .map((guest) =>
        stateCauses(toMachineRef(guest.title, state), 'important', guest.stopped === true ? 'down' : 'displaced', [
          toRemark(`it is ${formatUnexpectedGuestState(guest)}`),
        ]),
      ),
  ];
}

/** A machine that is stopped, or left to another schedule is only in the report. */
function listUnfinishedWork(state: RunState): readonly MachineStatement[] {
  return [
    ...state.nodesDone
      .filter((turn) => hasTurnFailed(turn) || listRemainingCauses(turn).length > 0)
      .map((turn) => {
        if (judgeFailedRollback(turn.machine, state) !== undefined) return stateFailedRollback(turn, state);
        const failure = state.guestRollback?.title === turn.machine ? 'failedAfterRollback' : 'failed';
        const condition = hasTurnFailed(turn) ? failure : wasTurnSkipped(turn, state) ? 'skipped' : 'unfinished';
        const mayBeDown = turn.failed === true && (turn.packages > 0 || turn.rebooted) && !wasRolledBack(turn.machine, state);
        return stateCauses(toMachineRef(turn.machine, state), mayBeDown ? 'urgent' : 'important', condition, listRemainingCauses(turn));
      }),
    ...(state.unfinished ?? []).map((turn) => stateCauses(toMachineRef(turn.machine, state), 'important', 'unfinished', listCauses(turn))),
    ...listSkippedMachines(state)
      .filter((skip) => state.manualNode === undefined && !isSkippedAsUpToDate(skip) && skip.awaitsNextRestart !== true)
      .filter((skip) => !isSkipExpected(skip) || [skip.onlyNeedsRestart, skip.lacksApproval, skip.isOnHold].includes(true))
      .map((skip) =>
        stateCauses(
          toMachineRef(skip.subject, state),
          isSkipExpected(skip) ? 'minor' : 'important',
          'skipped',
          listSkipCauses(skip),
          skip.remedy,
        ),
      ),
  ];
}

function describeFinalCheck({ after, identities }: RunState): readonly Paragraph[] {
  const onBadQemu = after?.isQemuRolledBack === true ? after.oldQemu.map(({ title }) => title) : [];
  return [
    ...describeMachines('important', toMachineRefs(onBadQemu, { identities }), 'must be shut down and started to leave the bad QEMU'),
    ...(after?.uncheckedReason === undefined
      ? []
      : [buildParagraph('important', 'Some guests could not be checked', [after.uncheckedReason], cmd`proxroll check`)]),
  ];
}

/** Returns the predicates for one machine and for several, whose turns have only run updaters. */
function describeCommands(machines: readonly string[], state: RunState): readonly [string, string] {
  const outcomes = machines.flatMap((machine) => listApplicationOutcomes(machine, state)).filter(({ kind }) => kind !== 'command');
  if (outcomes.length === 0) return ['ran its update command', 'ran their update commands'];
  const changes = outcomes.flatMap(({ name, result, installed: from, installedAfter: to }) =>
    result === 'updated' ? formatApplicationChange({ name, from, to }) : [],
  );
  const [only, second] = changes;
  if (only === undefined) return ['had no application update', 'had no application update'];
  const got = `got ${second === undefined && only.length <= 60 ? only : pluralize(changes.length, 'application update')}`;
  return [got, got];
}

/** @param troubled - These machines have a paragraph of their own, and do not count as patched. */
function summarizeSuccess(state: RunState, troubled: readonly string[], hasFindings: boolean): readonly string[] {
  const { phase, rollback, guestRollback, manualNode, lastAtMs } = state;
  if (guestRollback !== undefined && wasRolledBack(guestRollback.title, state))
    return [
      `${getShortName(toMachineRef(guestRollback.title, state))} was rolled back to its state of ${formatPastTime(guestRollback.snapshotAtMs, lastAtMs)}`,
    ];
  if (phase !== 'finished' && (rollback ?? manualNode) !== undefined) return [];
  if (rollback !== undefined) return [`${rollback.node} was rolled back to ${formatRollbackTarget(rollback)}`];
  if (manualNode !== undefined) return [formatDrainOutcome(state) ?? ''];
  const rows = buildMachineStatusRows(state).filter(({ machine }) => !troubled.includes(machine));
  const clauses = groupCompletedWork(rows, state).map(({ verb, machines }) => {
    const [first, second] = machines;
    const [one, many] = machines.every(({ done }) => done !== undefined && ranOnlyUpdateCommand(done) && done.hasNewerUpdates !== true)
      ? describeCommands(
          machines.map(({ machine }) => machine),
          state,
        )
      : [`was ${verb}`, `were ${verb}`];
    return second === undefined
      ? `${getShortName(toMachineRef(first?.machine ?? '', state))} ${one}`
      : `${formatMachineCounts(machines)} ${many}`;
  });
  if (clauses.length > 0) return [formatList(clauses)];
  if (hasFindings) return [];
  return [listUnpatchedMachines(state).length === 0 ? 'The run had nothing to install' : 'Nothing was patched'];
}
