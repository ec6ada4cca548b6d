/** Words what a run has left for the owner: its temporary changes and its warnings. */
import type { RunState } from '../../engine/journal/run-state.ts';
import { wasRolledBack } from '../../engine/turns/machine-changes.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { isChangeInPlace } from '../../model/run/temporary-change.ts';
import { pluralize } from '../../model/text/format.ts';
import { listGuestsStoppedByRun } from '../../report/status/results.ts';
import { getTemporaryChangeStatus } from '../../report/status/temporary-changes.ts';
import { buildStatement, groupStatements } from './problems.ts';
import { capitalize, punctuate } from '../../model/text/sentences.ts';
import { buildParagraph, describeMachines, groupBy } from './sentences.ts';
import { describeNodeLimit, type NodeLimit } from '../../model/run/node-limit.ts';
import type { RichText } from '../../model/text/rich-text.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { formatPastTime } from '../../report/status/past-times.ts';
import { toMachineRefs, toMachineRef, getShortName } from '../../model/guests/guest-identities.ts';

/** A warning of this age is from before a long pause. */
const staleMs = 6 * 3_600_000;

export function describeStoppedGuests(state: RunState): readonly Paragraph[] {
  const [warning, other] = listWarningsOfSharedOutage(state);
  const cause =
    warning && buildParagraph('urgent', '', [nameSubject(warning, state), other ? 'the same goes for the rest' : ''], warning.advice);
  return describeMachines('urgent', toMachineRefs(listStoppedTitles(state), state), 'is down', 'are down').map((lead) => ({
    ...cause,
    ...lead,
  }));
}

function listStoppedTitles(state: RunState): readonly string[] {
  return state.temporaryChanges.flatMap((change) =>
    'vmid' in change && listGuestsStoppedByRun({ ...state, temporaryChanges: [change] }).length > 0 ? change.title : [],
  );
}

/** Returns the latest warning of each guest that the run has left stopped, provided that one remedy helps them all. */
function listWarningsOfSharedOutage(state: RunState): RunState['warnings'] {
  const titles = listStoppedTitles(state);
  const warnings = titles.flatMap((title) => state.warnings.filter(({ subject, advice }) => subject === title && advice !== '').slice(-1));
  return warnings.length === titles.length && new Set(warnings.map(({ advice }) => String(advice))).size === 1 ? warnings : [];
}

/** Nothing undoes these any more, so a mail lists each with its command. */
export function describeChangesLeft(state: RunState): readonly Paragraph[] {
  const members = state.temporaryChanges.filter(isChangeInPlace).map((change) => {
    const { what, byHand } = getTemporaryChangeStatus(change, state);
    return buildParagraph('minor', capitalize(what), [], byHand);
  });
  if (members.length === 0) return [];
  return [{ level: 'urgent', headline: `You must undo ${pluralize(members.length, 'temporary change')} by hand`, members }];
}

export function describeUnlocks({ warnings, identities }: RunState): readonly Paragraph[] {
  return groupStatements(
    warnings
      .filter(({ needsUnlock }) => needsUnlock === true)
      .map(({ subject, headline }) =>
        buildStatement(toMachineRef(subject, { identities }), 'urgent', ['needs you to unlock it', 'need you to unlock them'], [headline]),
      ),
  );
}

/**
 * The latest comes first. A doubt and remaining work are left out, because they are part of their machine's turn.
 *
 * @param explained - The machines with a problem of this run, which already says why the timer has skipped them.
 * @param described - The limits that have a paragraph of their own.
 */
export function describeWarnings(
  state: RunState,
  explained: readonly string[] = [],
  described: readonly NodeLimit[] = [],
): readonly Paragraph[] {
  const limits = state.nodeLimits?.filter(({ nodes, skips }) => skips !== 'all' && nodes.every((node) => explained.includes(node)));
  const repeated = [...(limits ?? []), ...described].map(describeNodeLimit);
  const ofOutage = listWarningsOfSharedOutage(state);
  const warnings = state.warnings
    .filter((warning) => !ofOutage.includes(warning))
    .filter(
      ({ subject, headline, needsUnlock, isDoubt, isRemainingWork, isRejectedInstall }) =>
        needsUnlock !== true &&
        !repeated.includes(headline) &&
        !((isDoubt ?? isRemainingWork ?? isRejectedInstall) && state.nodesDone.some(({ machine }) => machine === subject)),
    );
  return groupBy(warnings.reverse(), ({ subject, headline, advice }) => `${wasRolledBack(subject, state)}${headline}${advice}`).flatMap(
    (group) => {
      const [{ subject, headline, advice, isPlanChange, isDelay, atMs }] = group;
      const machines = group.map((warning) => warning.subject);
      const about = { machines, names: toMachineRefs(machines, state).map(getShortName) };
      const isRolledBack = wasRolledBack(subject, state);
      // After a rollback, the guest's problem has the better advice, and says what becomes of the update.
      if (isRolledBack && explained.includes(subject) && offersRetry(advice)) return [];
      const steps = isRolledBack && state.guestRollback === undefined ? '' : advice;
      const level = isRolledBack ? 'minor' : 'important';
      const age = state.lastAtMs - atMs < staleMs ? [] : [`that was at ${formatPastTime(atMs, state.lastAtMs)}, and may be over by now`];
      const describe = (one: string, many: string, details: readonly string[]): readonly Paragraph[] =>
        describeMachines(level, toMachineRefs(machines, state), one, many).map((lead) => ({
          ...buildParagraph(level, '', details, steps),
          ...lead,
          ...about,
        }));
      if (isDelay === true) return { ...buildParagraph('minor', `The guests of ${subject} were slow to leave or shut down`), ...about };
      if (isPlanChange === true)
        return describeMachines('minor', toMachineRefs(machines, state), 'had other updates pending than planned, which is no fault');
      if (new Set(machines).size > 1) {
        const predicate = `each have this warning: ${punctuate(beginsWithVerb(group[0]) ? `it ${headline}` : headline)}`;
        return describe(predicate, predicate, age);
      }
      return { ...buildParagraph(level, nameSubject(group[0], state), age, steps), ...about };
    },
  );
}

function offersRetry(advice: RichText = ''): boolean {
  return toAdviceSteps(advice).some(({ command = '' }) => command.startsWith('proxroll reject --lift '));
}

/** A warning about a guest that stays away from its node always begins with its verb. */
function beginsWithVerb({ isPredicate, stays }: RunState['warnings'][number]): boolean {
  return isPredicate === true || stays !== undefined;
}

/** Any other headline is a whole clause, which gets the machine's name unless it has it. */
function nameSubject(warning: RunState['warnings'][number], state: RunState): string {
  const { subject, headline } = warning;
  if (beginsWithVerb(warning)) return `${getShortName(toMachineRef(subject, state))} ${headline}`;
  if (headline.startsWith(subject)) return headline;
  return subject === 'cluster' || headline.includes(subject)
    ? capitalize(headline)
    : `On ${getShortName(toMachineRef(subject, state))}, ${headline}`;
}
