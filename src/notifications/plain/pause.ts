/** Words a pause or a blocked start: what is down, who or what the run waits for, and what to do. */
import type { RunState } from '../../engine/journal/run-state.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { describePauseWaitCondition, getPauseCodeProperties } from '../../model/run/pause.ts';
import { isChangeInPlace } from '../../model/run/temporary-change.ts';
import { pluralize } from '../../model/text/format.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { describeStoppedGuests, describeUnlocks, describeWarnings } from './leftovers.ts';
import { capitalize } from '../../model/text/sentences.ts';
import { buildParagraph } from './sentences.ts';
import { formatPastTime } from '../../report/status/past-times.ts';
import { getTemporaryChangeStatus } from '../../report/status/temporary-changes.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Finding } from '../../model/run/finding.ts';
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';

const maxChangeExamples = 2;

/** @param awaitsLateNode - True if the timer continues the run once its node is back. */
export function describePause(state: RunState, awaitsLateNode = false): readonly Paragraph[] {
  const [lead, ...rest] = describeCause(state, awaitsLateNode);
  const [cause, stopped] = [[{ ...lead, ...omitUndefined({ code: state.paused?.code }) }, ...rest], describeStoppedGuests(state)];
  return [
    // A node that is down is the reason why its guests are.
    ...(state.paused?.code === 'reboot.deadline' ? [...cause, ...stopped] : [...stopped, ...cause]),
    ...describeUnlocks(state),
    ...describeChangesInPlace(state),
    ...describeWarnings(state).map((paragraph): Paragraph => ({ ...paragraph, level: 'minor' })),
  ];
}

function describeChangesInPlace(state: RunState): readonly Paragraph[] {
  const changes = state.temporaryChanges.filter(isChangeInPlace);
  if (changes.length === 0) return [];
  const headline = `${pluralize(changes.length, 'temporary change is', 'temporary changes are')} still in place until the run goes on`;
  const examples = changes.slice(0, maxChangeExamples).map((change) => getTemporaryChangeStatus(change, state).what);
  return [buildParagraph('important', headline, examples, rich`for the list, run: ${cmd`proxroll changes`}`)];
}

function describeCause({ paused, postponed }: RunState, awaitsLateNode: boolean): readonly [Paragraph, ...Paragraph[]] {
  if (paused === undefined) return [buildParagraph('urgent', 'The run is paused, and waits for you')];
  const { code, headline, evidence, advice } = paused;
  if (describePauseWaitCondition(code) !== 'you')
    return [buildParagraph('important', 'Patching is paused until the next maintenance window', [headline, evidence], advice)];
  // The owner has asked for a pause with a lower severity, or has configured it.
  const level = getPauseCodeProperties(code).severity === undefined ? 'urgent' : 'important';
  if (code === 'undo.failed' && postponed !== undefined)
    return [
      buildParagraph(
        level,
        'Patching is paused, and waits for you',
        [postponed.headline, 'the run could not undo all of its changes'],
        advice,
      ),
    ];
  if (code === 'first-node.done') return [buildParagraph(level, headline, [evidence], advice)];
  const details = [evidence, code === 'upgrade.failed' ? 'do not reboot the node before its packages are repaired' : ''];
  if (!awaitsLateNode) return [buildParagraph(level, `${capitalize(headline)}, so patching waits for you`, details, advice)];
  return [
    buildParagraph(level, capitalize(headline), [evidence], advice),
    buildParagraph('important', 'The timer continues the run once the node is back'),
  ];
}

/** Nobody has watched the cause since the pause began, so it is given as a past one. */
export function describeLastingPause(state: RunState, nowMs: number, awaitsLateNode: boolean, advice = state.paused?.advice): Paragraph {
  const { atMs = state.lastAtMs, headline = 'of an unknown reason', code = 'asked' } = state.paused ?? {};
  const node = state.steps.get(state.paused?.step ?? '')?.step.machine ?? 'a node';
  const waitsFor = awaitsLateNode ? `${node} to come back` : describePauseWaitCondition(code);
  const level = getPauseCodeProperties(code).severity === undefined ? 'urgent' : 'important';
  const cause = `the run paused at ${formatPastTime(atMs, nowMs)}, because ${headline}`;
  return buildParagraph(level, `Patching is still paused, and waits for ${waitsFor}`, [cause, ...describeGuestsLeftDown(state)], advice);
}

/** Mentions a pause in the result of another run. Its own reminder raises the alarm. */
export function describeEarlierPause(state: RunState): Paragraph {
  return buildParagraph(
    'known',
    'An earlier run is still paused',
    describeGuestsLeftDown(state),
    rich`to see what to do, run: ${cmd`proxroll status`}`,
  );
}

/** The journal does not show whether somebody has started them since. */
function describeGuestsLeftDown(state: RunState): readonly string[] {
  return describeStoppedGuests(state).map(({ headline }) => `as far as proxroll knows, ${headline}`);
}

const maxBlockers = 3;

export function describeBlockers(consequence: string, blockers: readonly Finding[], schedule: string | undefined): readonly Paragraph[] {
  if (blockers.length === 0) return [buildParagraph('important', consequence)];
  const rest = `${pluralize(blockers.length - maxBlockers, 'more problem is', 'more problems are')} in the way`;
  const check = rich`to see them all, run: ${cmd`proxroll check${formatScheduleOption(schedule)}`}`;
  return [
    ...blockers.slice(0, maxBlockers).map((blocker, index) => describeBlocker(consequence, blocker, index)),
    ...(blockers.length > maxBlockers ? [buildParagraph('important', rest, [], check)] : []),
  ];
}

/** Only the first of several blockers states their consequence. */
export function describeBlocker(consequence: string, { check, headline, evidence, advice }: Finding, index: number): Paragraph {
  const lead = index === 0 ? `${consequence}, because ${headline}` : `Also, ${headline}`;
  return { ...buildParagraph('important', lead, [evidence], advice), code: check };
}
