/** Builds the notifications about a node that `proxroll drain` has emptied. */
import type { RunState } from '../engine/journal/run-state.ts';
import type { NotificationMessage } from '../model/notifications/message.ts';
import { formatDuration } from '../model/text/format.ts';
import { formatTruncatedList } from '../model/text/truncated-list.ts';
import { isPausedForMaintenance } from '../engine/journal/drained-node.ts';
import { formatMovedGuests, formatSuspendedRunsNotice, formatUndrainCommand, type DrainStatus } from '../report/status/drain-status.ts';
import { formatRunOutcome } from '../report/status/results.ts';
import { capitalizeSentence } from '../report/terminal/text-layout.ts';
import { formatDateTime } from '../report/terminal/time-format.ts';
import { getNotificationRunFields, toNotificationFacts, type NameValuePair } from './message-facts.ts';
import type { ReminderOccasion } from './run-listener.ts';
import { describeLostJournal, formatOrphanedDrainAdvice, type OrphanedDrain } from '../model/run/orphaned-drain.ts';
import { type RichText, cmd, rich } from '../model/text/rich-text.ts';
import { buildParagraph, describeMachines } from './plain/sentences.ts';
import type { Paragraph } from '../model/notifications/paragraph.ts';
import { toMachineRef } from '../model/guests/guest-identities.ts';

/** Builds the notification that the node is empty and safe to work on. */
export function buildNodeDrainedNotification(state: RunState, drain: DrainStatus, atMs: number): NotificationMessage {
  return {
    ...getNotificationRunFields(state, atMs),
    kind: 'drained',
    severity: 'info',
    outcome: formatRunOutcome(state),
    text: `${capitalizeSentence(formatSuspendedRunsNotice(drain.node))}.`,
    code: 'node.drained',
    plain: describeDrainedNode(state, drain),
    facts: toNotificationFacts(['seen', state.paused?.evidence ?? ''], ...listMovedGuestFacts(drain), ['next', getNextStep(state, drain)]),
  };
}

export function describeDrainedNode(state: RunState, drain: DrainStatus): readonly Paragraph[] {
  const details = [formatSuspendedRunsNotice(drain.node), state.paused?.evidence ?? ''];
  const lead = buildParagraph('important', formatRunOutcome(state), details, getNextStep(state, drain));
  return [{ ...lead, code: 'node.drained' }, ...describeGuests(drain, state)];
}

/** Builds the reminder that a node is still drained. If the timer has just tried to start a run, the reminder says why none started. */
export function buildDrainReminderNotification(
  state: RunState,
  drain: DrainStatus,
  occasion: ReminderOccasion,
  atMs: number,
): NotificationMessage {
  const { node, sinceMs, shutDownGuests } = drain;
  const problem = isPausedForMaintenance(state) ? undefined : state.paused;
  const shutDown = formatTruncatedList(shutDownGuests.map(({ title }) => title));
  return {
    ...getNotificationRunFields(state, atMs),
    kind: occasion === 'timer-start' ? 'blocked' : problem === undefined ? 'drained' : 'paused',
    severity: problem === undefined ? 'warning' : 'error',
    outcome: occasion === 'timer-start' ? `not started: ${node} is drained` : `${node} is still drained`,
    text: formatReminderText(node, sinceMs, atMs),
    code: problem?.code ?? 'node.drained',
    plain: [
      buildParagraph(
        problem === undefined ? 'important' : 'urgent',
        `${node} is still drained${occasion === 'timer-start' ? ', so patching did not start' : ''}`,
        [formatReminderText(node, sinceMs, atMs), problem?.headline ?? '', problem?.evidence ?? ''],
        getNextStep(state, drain),
      ),
      ...describeGuests(drain, state),
    ],
    facts: toNotificationFacts(
      ...(problem === undefined ? [] : [['problem', `${problem.headline}; ${problem.evidence}`] as const]),
      ...listMovedGuestFacts(drain),
      ...(shutDown === '' ? [] : [['shut down', shutDown] as const]),
      ['next', getNextStep(state, drain)],
    ),
  };
}

export function buildOrphanedDrainReminderNotification(cluster: string, drain: OrphanedDrain, atMs: number): NotificationMessage {
  const { node, host, sinceMs } = drain;
  return {
    cluster,
    host,
    atMs,
    kind: 'drained',
    severity: 'warning',
    outcome: `${node} is still drained`,
    text: formatReminderText(node, sinceMs, atMs),
    code: 'lock',
    plain: [
      buildParagraph(
        'important',
        `${node} is still drained`,
        [formatReminderText(node, sinceMs, atMs), describeLostJournal(drain)],
        rich`on ${host}, ${formatOrphanedDrainAdvice(node)}`,
      ),
    ],
    facts: toNotificationFacts(['problem', describeLostJournal(drain)], ['next', rich`on ${host}, ${formatOrphanedDrainAdvice(node)}`]),
  };
}

/** Nothing records who was told of a drain whose journal is lost, so this message goes to every receiver of the reminders. */
export function buildOrphanedDrainReleaseNotification(cluster: string, drain: OrphanedDrain, atMs: number): NotificationMessage {
  const { kind, severity } = buildOrphanedDrainReminderNotification(cluster, drain, atMs);
  return {
    cluster,
    host: drain.host,
    atMs,
    kind: 'abandoned',
    severity: 'warning',
    outcome: `${drain.node} was released without verifying it`,
    text: 'Scheduled runs patch the nodes again. Whatever the drain changed must be undone by hand.',
    facts: toNotificationFacts(['problem', describeLostJournal(drain)], ['next', cmd`proxroll check`]),
    plain: [
      buildParagraph(
        'important',
        `${drain.node} was released without being verified`,
        [describeLostJournal(drain), 'scheduled runs patch the nodes again'],
        rich`undo by hand whatever the drain changed, then run: ${cmd`proxroll check`}`,
      ),
    ],
    followsUp: [{ kind, severity }],
  };
}

function formatReminderText(node: string, sinceMs: number, atMs: number): string {
  return `${node} has been drained for ${formatDuration(atMs - sinceMs)}, since ${formatDateTime(sinceMs)}. ${capitalizeSentence(formatSuspendedRunsNotice(node))}.`;
}

function listMovedGuestFacts(drain: DrainStatus): readonly NameValuePair[] {
  return drain.movedGuests.length === 0 ? [] : [['moved', formatMovedGuests(drain)]];
}

function describeGuests({ shutDownGuests, movedGuests }: DrainStatus, state: RunState): readonly Paragraph[] {
  return [
    ...describeMachines(
      'important',
      shutDownGuests.map(({ title }) => toMachineRef(title, state)),
      'was shut down',
      'were shut down',
    ),
    ...describeMachines(
      'minor',
      movedGuests.map(({ title }) => toMachineRef(title, state)),
      'was moved to another node',
      'were moved to other nodes',
    ),
  ];
}

function getNextStep(state: RunState, { node }: DrainStatus): RichText {
  const advice = isPausedForMaintenance(state) ? undefined : state.paused?.advice;
  return advice ?? rich`when your work is done, run this on ${state.node}: ${formatUndrainCommand(node)}`;
}
