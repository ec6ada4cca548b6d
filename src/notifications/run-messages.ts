/** Decides which events of a run trigger a notification, and builds the text of each notification. */
import { pluralize, formatDuration, formatList } from '../model/text/format.ts';
import type { JournalEntry } from '../model/run/event.ts';
import { listPostRunGuestNotices, type PostRunGuestCheck } from '../model/guests/final-guest-state.ts';
import { describeTemporaryChange } from '../model/run/temporary-change.ts';
import type { Alarm, NotificationMessage } from '../model/notifications/message.ts';
import { countSecurityUpdates } from '../model/packages/package-set.ts';
import { describePauseWaitCondition, getPauseCodeProperties, type PauseCode, type Postponement } from '../model/run/pause.ts';
import { formatCephDaemons } from '../model/cluster/ceph.ts';
import { listPlannedCephRestarts } from '../model/plan/step.ts';
import { isEmptyPlan, listPlannedTurns } from '../model/plan/plan.ts';
import { formatDurationExcludingPauses } from '../model/time/active-duration.ts';
import { isMachineStep, getStepKindWithoutStage } from '../model/plan/step.ts';
import { findUpcomingReboot, type RunState } from '../engine/journal/run-state.ts';
import { formatGuestDowntimes } from '../report/run-report/guest-downtime.ts';
import {
  getNotificationRunFields,
  listGuestsDownNotificationFacts,
  toNotificationFacts,
  listTemporaryChangeNotificationFacts,
  listMachineResultNotificationFacts,
  type NameValuePair,
} from './message-facts.ts';
import { capitalizeSentence } from '../report/terminal/text-layout.ts';
import { buildRebootNotification } from './reboot-message.ts';
import { formatMachineCounts, describeProblems, formatRunOutcome } from '../report/status/results.ts';
import { summarizeCveResults } from '../model/cves/run-results.ts';
import { formatDrainOutcome, formatMaintenanceDuration, getDrainStatus } from '../report/status/drain-status.ts';
import { buildNodeDrainedNotification } from './drain-messages.ts';
import { formatRollbackTarget } from '../model/run/rollback.ts';
import { getRunOutcome, hasRunFailures } from '../engine/outcome/outcome.ts';
import { listMachineOutcomes } from '../report/status/machine-rows.ts';
import { listRemarks } from './remarks.ts';
import { cmd, joinText, rich, type RichText } from '../model/text/rich-text.ts';
import { formatSkipReason } from '../model/plan/skip-causes.ts';
import { buildParagraph, describeMachines } from './plain/sentences.ts';
import { describePause } from './plain/pause.ts';
import { toMachineRef, getShortName } from '../model/guests/guest-identities.ts';

/**
 * Builds the notification for a journal entry, or returns `undefined` if the event does not need one. The paragraphs of a run's end
 * depend on the open problems, so its sender adds them with `describeResult`.
 *
 * @param state - The run's state after this entry was applied.
 */
export function buildJournalEventNotification({ event, at }: JournalEntry, state: RunState): NotificationMessage | undefined {
  switch (event.type) {
    case 'plan.made':
      // A drain run is announced once its node is safe to work on.
      return isEmptyPlan(event.plan) || state.manualNode !== undefined ? undefined : buildStartMessage(state, at);
    case 'step.started':
      return event.isPreparing === true ? undefined : buildRestartMessage(state, event.step, at);
    case 'step.acting':
      return buildRestartMessage(state, event.step, at);
    case 'reboot.announced': {
      const reboot = findUpcomingReboot(event.node, state);
      return reboot && buildRebootNotification(state, reboot, at, event);
    }
    case 'run.paused': {
      const drain = event.code === 'node.drained' ? getDrainStatus(state) : undefined;
      if (drain !== undefined) return buildNodeDrainedNotification(state, drain, at);
      return {
        ...getNotificationRunFields(state, at),
        ...getPauseAlarm(event.code),
        outcome: formatRunOutcome(state),
        text: rich`The run is paused and is waiting for ${describePauseWaitCondition(event.code)}. For details, run: ${cmd`proxroll explain ${event.code}`}`,
        code: event.code,
        plain: describePause(state),
        facts: toNotificationFacts(
          ['seen', event.evidence],
          ['next', event.advice],
          ...listGuestsDownNotificationFacts(state),
          ...listMachineResultNotificationFacts(state),
          ...listTemporaryChangeNotificationFacts(state),
        ),
      };
    }
    case 'run.finished': {
      const hasFailed = getRunOutcome(state) === 'incomplete';
      return {
        ...getNotificationRunFields(state, at),
        kind: 'finished',
        severity: hasFailed ? 'error' : listRemarks(state).length === 0 ? 'info' : 'warning',
        outcome: [formatRunOutcome(state), ...summarizeSkipped(state), ...summarizeWarnings(state)].join(', '),
        text: [
          state.drainedAtMs === undefined
            ? `It took ${formatDurationExcludingPauses(state.beganAtMs, at, state.pauses)}`
            : `It was drained for ${formatMaintenanceDuration(state)}, and scheduled runs patch the nodes again`,
          ...summarizeCveResults(event.cves),
          ...formatGuestDowntimes(state).map((text) => capitalizeSentence(text)),
        ]
          .map((text) => `${text}.`)
          .join(' '),
        ...(hasFailed ? { code: '6' } : {}),
        facts: toNotificationFacts(
          ...listMachineResultNotificationFacts(state),
          ...listRemainingFacts(event.left, state),
          ...listRemarkFacts(event.after),
          ...listWarningFacts(state),
        ),
      };
    }
    case 'run.abandoned':
      // A run that was not allowed to start is reported by a separate notification, which does not reach those who await its end.
      if (event.refused !== undefined && event.outstanding.length === 0 && state.resumes + state.pauses.length === 0) return undefined;
      if (event.postponed !== undefined) return buildPostponedMessage(state, event.postponed, event.outstanding, at);
      if (event.handedOver !== undefined) return buildHandoverMessage(state, event.handedOver, event.outstanding, at);
      return {
        ...getNotificationRunFields(state, at),
        kind: 'abandoned',
        severity: event.outstanding.length === 0 && !hasRunFailures(state) ? 'warning' : 'error',
        outcome: `${[formatDrainOutcome(state) ?? (event.refused === undefined ? 'cancelled' : `refused: ${event.refused}`), ...describeProblems(state)].join(', ')}, ${event.outstanding.length === 0 ? 'temporary changes undone' : `${pluralize(event.outstanding.length, 'change')} to revert manually`}`,
        text: [
          ...(state.manualNode === undefined
            ? ['Updates that were already installed are not rolled back, unless they broke a guest.']
            : []),
          ...formatGuestDowntimes(state).map((text) => `${capitalizeSentence(text)}.`),
        ].join(' '),
        facts: toNotificationFacts(
          ...event.outstanding.map((text): NameValuePair => ['undo by hand', text]),
          ...listMachineResultNotificationFacts(state),
        ),
      };
    case 'run.resumed':
      return event.handover === undefined ? buildResumedRebootMessage(state, at) : undefined;
    case 'pause.requested':
    case 'work.postponed':
    case 'guests.probed':
    case 'run.began':
    case 'steps.planned':
    case 'step.retried':
    case 'step.abandoned':
    case 'application.ended':
    case 'copy.checked':
    case 'workloads.starting':
    case 'packages.added':
    case 'ha.moved':
    case 'ha.interrupted':
    case 'step.done':
    case 'hook.started':
    case 'hook.ended':
    case 'change.made':
    case 'change.reverted':
    case 'guest.leaving':
    case 'guest.arrived':
    case 'guest.stays':
    case 'node.done':
    case 'plan.revised':
    case 'ceph.done':
    case 'warned':
      return undefined;
    default:
      return event satisfies never;
  }
}

/** Returns the kind and severity of the notification about a pause. */
function getPauseAlarm(code: PauseCode): Alarm {
  return { kind: code === 'node.drained' ? 'drained' : 'paused', severity: getPauseCodeProperties(code).severity ?? 'error' };
}

const nodeDownAlarm: Alarm = { kind: 'not-back', severity: 'error' };

/** Lists the alarms about a run that its journal shows. A reboot alert that could not be stopped may have been sent too. */
export function listJournaledAlarms({ pauseCodes = [], mayHaveAlerted, temporaryChanges }: RunState): readonly Alarm[] {
  const wasReportedDown = mayHaveAlerted === true || temporaryChanges.some(({ kind }) => kind === 'guard');
  return [...pauseCodes.map(getPauseAlarm), ...(wasReportedDown ? [nodeDownAlarm] : [])];
}

/** Builds the alert that a peer node sends if the node running proxroll does not come back. It is prepared before that node reboots. */
export function buildNodeDownNotification(state: RunState, peer: string, waitedMs: number): NotificationMessage {
  const changes = state.temporaryChanges.filter(({ kind }) => kind !== 'guard' && kind !== 'hook');
  return {
    ...getNotificationRunFields(state, state.lastAtMs),
    host: peer,
    ...nodeDownAlarm,
    outcome: `${state.node} is not back`,
    plain: [
      buildParagraph(
        'urgent',
        `${state.node} is not back from its reboot`,
        [`it has been away for ${formatDuration(waitedMs)}`],
        'check its console; the run continues by itself once it is up',
      ),
      buildParagraph('minor', `${peer} is undoing the temporary changes made for that reboot`, changes.map(describeTemporaryChange)),
    ],
    text: `${state.node}, the node that runs proxroll, has not come back from its reboot within ${formatDuration(waitedMs)}. ${peer} is now undoing the temporary changes made for that reboot.`,
    facts: toNotificationFacts(
      ['next', `check the console of ${state.node}; the run continues automatically once it is up`],
      ...changes.map((change): NameValuePair => ['temporary change', describeTemporaryChange(change)]),
      ...listMachineResultNotificationFacts(state),
    ),
  };
}

/** Builds the message that `proxroll notify test` sends. */
export function buildTestNotification(host: string, atMs: number): NotificationMessage {
  return {
    kind: 'test',
    severity: 'info',
    cluster: '',
    host,
    atMs,
    outcome: 'test message',
    text: 'This is a test notification from proxroll. Nothing was changed.',
    plain: [
      buildParagraph('success', 'This is a test notification', ['notifications from proxroll reach you here, and you need to do nothing']),
    ],
    facts: toNotificationFacts(['next', 'nothing to do']),
  };
}

function buildHandoverMessage(state: RunState, node: string, outstanding: readonly RichText[], atMs: number): NotificationMessage {
  return {
    ...getNotificationRunFields(state, atMs),
    kind: 'abandoned',
    severity: hasRunFailures(state) ? 'error' : 'warning',
    outcome: [`cancelled for the rollback of ${node}`, ...describeProblems(state)].join(', '),
    text: outstanding.length === 0 ? '' : `The rollback undoes the changes that keep ${node} out of service. Undo any others by hand.`,
    facts: toNotificationFacts(
      ...outstanding.map((text): NameValuePair => ['still in place', text]),
      ...listMachineResultNotificationFacts(state),
    ),
  };
}

function buildPostponedMessage(
  state: RunState,
  { code, evidence, advice }: Postponement,
  outstanding: readonly RichText[],
  atMs: number,
): NotificationMessage {
  return {
    ...getNotificationRunFields(state, atMs),
    kind: 'abandoned',
    severity: outstanding.length === 0 && !hasRunFailures(state) ? 'warning' : 'error',
    outcome: formatRunOutcome(state),
    text: ['the run has ended, and the timer will try its remaining work again', ...formatGuestDowntimes(state)]
      .map((text) => `${capitalizeSentence(text)}.`)
      .join(' '),
    code,
    facts: toNotificationFacts(
      ['seen', evidence],
      ['if it lasts', advice],
      ...outstanding.map((text): NameValuePair => ['undo by hand', text]),
      ...listMachineResultNotificationFacts(state),
    ),
  };
}

function buildStartMessage(state: RunState, atMs: number): NotificationMessage {
  const { nodePlans = [], machines = [], skippedMachines = [] } = state.plan ?? {};
  const nodes = nodePlans.map(({ node, steps, set, rebootReasons, note }): NameValuePair => {
    const cephDaemons = listPlannedCephRestarts(steps);
    const security = countSecurityUpdates(set);
    const packages = `${pluralize(set.changes.length, 'package')}${security === 0 ? '' : `, ${security} of them security`}`;
    return [
      node,
      joinText(
        [
          state.rollback === undefined ? packages : `back to ${formatRollbackTarget(state.rollback)}`,
          rebootReasons.length === 0 ? 'no reboot expected' : `reboot: ${rebootReasons.join('; ')}`,
          ...(cephDaemons.length === 0 ? [] : [`Ceph restarts: ${formatCephDaemons(cephDaemons)}`]),
          ...(note === undefined ? [] : [note]),
        ],
        '; ',
      ),
    ];
  });
  const order = [...nodes, ...machines.map(({ machine, plannedWork }): NameValuePair => [machine, plannedWork.join('; ')])];
  const rolledBack = state.rollback?.node ?? state.guestRollback?.title;
  const reason = state.reason ?? state.approval?.reason;
  const reasons: readonly NameValuePair[] = reason === undefined ? [] : [['reason', reason]];
  return {
    ...getNotificationRunFields(state, atMs),
    kind: 'started',
    severity: 'info',
    outcome: `started: ${rolledBack === undefined ? formatMachineCounts(listPlannedTurns(state.plan)) : `rollback of ${rolledBack}`}`,
    text: '',
    facts: toNotificationFacts(
      ...reasons,
      ...order,
      ...skippedMachines.map((skip): NameValuePair => [`not planned: ${skip.subject}`, formatSkipReason(skip)]),
    ),
    plain: [
      buildParagraph(
        'success',
        `${rolledBack === undefined ? `Work on ${formatMachineCounts(listPlannedTurns(state.plan))}` : `The rollback of ${getShortName(toMachineRef(rolledBack, state))}`} has started`,
        [reason === undefined ? '' : `the reason is "${reason}"`],
      ),
      ...describeMachines(
        'minor',
        order.map(([name]) => toMachineRef(name, state)),
        'is in the plan',
        'are in the plan',
      ),
      ...describeMachines(
        'minor',
        nodePlans.flatMap(({ node, rebootReasons }) => (rebootReasons.length === 0 ? [] : { machine: node })),
        'will reboot',
      ),
    ],
  };
}

function buildRestartMessage(state: RunState, id: string, atMs: number): NotificationMessage | undefined {
  const step = state.steps.get(id)?.step;
  if (step?.kind === 'reboot') return state.announcedReboot === step.machine ? undefined : buildRebootNotification(state, step, atMs);
  if (step === undefined || !isMachineStep(step) || step.device?.isWayOut !== true || getStepKindWithoutStage(step.kind) !== 'restart')
    return undefined;
  return {
    ...getNotificationRunFields(state, atMs),
    kind: 'reboot',
    severity: 'info',
    outcome: `${step.machine} is about to restart`,
    plain: [
      buildParagraph('important', `${step.machine} is about to restart`, [
        'the internet connection will be down for a few minutes',
        'the run continues by itself',
      ]),
    ],
    text: 'The internet connection will be down for a few minutes while this device restarts. The run continues automatically.',
    facts: toNotificationFacts(['why', step.why]),
  };
}

/**
 * Announces the restart of a device again when a run resumes. That is needed if a safety check paused the run after the first announcement
 * but before the restart. A node's reboot is announced only once its checks have passed, or its guests are about to stop.
 */
function buildResumedRebootMessage(state: RunState, atMs: number): NotificationMessage | undefined {
  const { paused, pauses } = state;
  if (paused?.step === undefined || getPauseCodeProperties(paused.code).gate !== true || pauses.at(-1)?.endedAtMs !== atMs)
    return undefined;
  return state.steps.get(paused.step)?.step.kind === 'reboot' ? undefined : buildRestartMessage(state, paused.step, atMs);
}

/** Names the machines that were skipped without failing, for example because they were on hold or unreachable. */
function summarizeSkipped(state: RunState): readonly string[] {
  if (state.manualNode !== undefined) return [];
  const waiting =
    state.plan?.skippedMachines.flatMap(({ subject, awaitsNextRestart }) => (awaitsNextRestart === true ? [subject] : [])) ?? [];
  const names = listMachineOutcomes(state).flatMap(({ name, outcome }) => (outcome === 'skipped' && !waiting.includes(name) ? [name] : []));
  return names.length === 0 ? [] : [`${names.length > 2 ? names.length : formatList(names)} skipped`];
}

function summarizeWarnings({ warnings: { length } }: RunState): readonly string[] {
  return length === 0 ? [] : [pluralize(length, 'warning')];
}

function listRemarkFacts(after: PostRunGuestCheck | undefined): readonly NameValuePair[] {
  return after === undefined ? [] : listPostRunGuestNotices(after).map((text): NameValuePair => ['note', text]);
}

/** Lists the remaining work for a notification, leaving out items that already appear in the per-machine lines. */
function listRemainingFacts(texts: readonly RichText[], { nodesDone }: RunState): readonly NameValuePair[] {
  const mentioned = new Set(nodesDone.flatMap(({ machine, left }) => left.map((why) => `${machine}: ${why}`)));
  return texts.filter((text) => !mentioned.has(String(text))).map((text) => ['remaining', text]);
}

function listWarningFacts(state: RunState): readonly NameValuePair[] {
  return state.warnings.map(({ subject, headline, advice }) => [
    `warning: ${subject}`,
    advice === '' ? headline : rich`${headline}; next: ${advice}`,
  ]);
}
