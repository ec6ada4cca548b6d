/** Listeners turn the events of a run into notifications and metrics. They never make it fail, and delay it only where it asks to wait for them. */
import { resolveProxmoxWebUrl } from '../../model/network/address.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { getLocalShell } from '../../engine/schedules/timer-state.ts';
import { tryRead } from '../../stages/pve/discovery/try-read.ts';
import { readProxmoxUrl } from './proxmox-url.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import type { NotificationMessage } from '../../model/notifications/message.ts';
import { getClusterName, type ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Clock } from '../../ports/clock.ts';
import { buildUpcomingRunNotification } from '../../notifications/upcoming-run-message.ts';
import { describePausedRun, listScheduleNames } from '../../engine/paused-runs/holding-run.ts';
import { holdsUpSchedule } from '../../engine/paused-runs/reservations.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isScheduleHeldUp } from '../../model/schedules/schedule-status.ts';
import { buildJournalEventNotification, listJournaledAlarms } from '../../notifications/run-messages.ts';
import { addNotificationLinks } from '../../notifications/message-facts.ts';
import type { Notifier } from '../../notifications/notifier.ts';
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import type { RunListener } from '../../notifications/run-listener.ts';
import { buildOrphanedDrainReleaseNotification, buildOrphanedDrainReminderNotification } from '../../notifications/drain-messages.ts';
import { getRunOutcome, markIfInterrupted } from '../../engine/outcome/outcome.ts';
import { listMachineOutcomes } from '../../report/status/machine-rows.ts';
import type { AlarmLog } from './notifications/alarm-log.ts';
import { listGuestsStoppedByRun } from '../../report/status/results.ts';
import { createNewsFilter, getBadTimeKey, listBlockerKeys } from './notifications/news-filter.ts';
import { isQuietenedByHold, recheckAlert } from './notifications/recheck-reminders.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { findSchedule } from '../../config/schedules.ts';
import { startsMoreThanWeekly } from '../../model/schedules/schedule-times.ts';
import { addNextAttempt, addNextAttemptAfterRun, listHeldRunMessages } from './notifications/schedule-dates.ts';
import { addPauseParagraphs, addResultParagraphs } from './notifications/run-paragraphs.ts';
import { awaitsLateNode } from '../../engine/paused-runs/returned-node.ts';
import { addWaitingMachines, buildExposureNotifications } from '../../notifications/exposure-messages.ts';
import {
  buildRunBlockedNotification,
  buildMissedStartNotification,
  addHeldUpSchedules,
  buildHeldUpByWindowNotification,
  buildStillPausedNotification,
  buildNodeReturnedNotification,
} from '../../notifications/blocked-messages.ts';
import { buildRunFailedNotification } from '../../notifications/failure-message.ts';
import { isRebootExpected } from './notifications/announced-reboots.ts';
import { ignoreFileError } from '../../ports/store.ts';

/** The process waits this long for pending notifications after the run has ended. */
const flushTimeoutMs = 45_000;
const urgentFlushTimeoutMs = 5_000;
/** The notification about a pause waits up to this long for temporary changes to be reverted, so that it lists only those that remain. */
const pauseMessageDelayMs = 60_000;
/** It waits this much longer while guests are down, because the run is usually starting them. */
const guestStartDelayMs = 9 * 60_000;

/**
 * Creates the listener that sends notifications about a run.
 *
 * @param host The local node's name, which is used until the cluster has been discovered.
 * @param webAddress The `web_address` setting.
 * @param hasPage True if the web UI is enabled.
 * @param alarms Decides, together with the journal, who else is notified of a run's end.
 * @param runtime Supplies the schedules, and checks a cause again before its reminder.
 */
export function createNotificationListener(
  { notify: send, ...notifier }: Notifier,
  clock: Clock,
  host: string,
  webAddress: string,
  hasPage: boolean,
  alarms: AlarmLog,
  runtime?: Runtime,
): RunListener {
  const schedules = runtime === undefined ? [] : listScheduleNames(runtime.config);
  const scopes = runtime?.config.schedules ?? {};
  let baseUrl = webAddress === 'auto' ? undefined : webAddress;
  let origin: Pick<NotificationMessage, 'cluster' | 'host' | 'run' | 'schedule'> = { cluster: '', host };
  let pause: { readonly entry: JournalEntry; state: RunState; readonly sent: AbortController } | undefined;
  let latest: RunState | undefined;
  let begunHere: string | undefined;
  let pending = Promise.resolve();
  const sendWithLinks = (message: NotificationMessage): boolean => send(addNotificationLinks(message, baseUrl, hasPage));
  const notify = (message: NotificationMessage | undefined): void => void (message && sendWithLinks(message));
  const notifyPause = () => {
    if (pause === undefined || pause.sent.signal.aborted) return;
    pause.sent.abort();
    const message = buildJournalEventNotification(pause.entry, pause.state);
    const { state } = pause;
    const heldUp = schedules.filter((name) => runtime !== undefined && holdsUpSchedule(state, name, runtime.config));
    notify(withOutcomes(message && addHeldUpSchedules(addPauseParagraphs(message, state), describePausedRun(state), heldUp), state));
  };
  const waitForRevert = async (current: NonNullable<typeof pause>): Promise<void> => {
    await clock.sleep(pauseMessageDelayMs, current.sent.signal);
    if (listGuestsStoppedByRun(current.state).length > 0) await clock.sleep(guestStartDelayMs, current.sent.signal);
  };
  /** Sends the message that a run has ended, also to everybody who was alarmed about that run. */
  const notifyEnd = (
    message: NotificationMessage,
    state: RunState,
    addNews?: (end: NotificationMessage) => Promise<readonly NotificationMessage[]>,
  ): void => {
    notifyNews(async () => {
      // Only an earlier process can have recorded an alarm.
      const followsUp = [...listJournaledAlarms(state), ...(state.run === begunHere ? [] : await alarms.read(state.run))];
      const worded = isRunOver(state) ? await addResultParagraphs(message, state, alarms, runtime) : message;
      const end = withOutcomes(followsUp.length > 0 ? { ...worded, followsUp } : worded, state) ?? worded;
      return addNews?.(end) ?? [end];
    });
  };
  const getTimes = (name: string): readonly string[] => (runtime && findSchedule(runtime.config, name))?.times ?? [];
  const asksForNotices = (name: string): boolean => scopes[name]?.announce_runs === true;
  const news = createNewsFilter({
    alarms,
    clock,
    schedules,
    runsMoreThanWeekly: (name) => startsMoreThanWeekly(getTimes(name)),
    getTimes,
    asksForNotices,
    isQuietenedByHold: async (alert) => runtime !== undefined && isQuietenedByHold(runtime, alert),
    recheck: async (alert, keys) => runtime && recheckAlert(runtime, alert, keys),
  });
  const notifyNews = (select: () => Promise<readonly NotificationMessage[]>): void => {
    pending = pending.then(async () => {
      const messages = await select();
      // The daily refresh reminds of a pause before it reads the cluster. If the address is unknown, the message goes without links.
      if (messages.length > 0 && runtime !== undefined)
        baseUrl ??= valueOrDefault(await tryRead(() => readProxmoxUrl(getLocalShell(runtime), webAddress)), undefined);
      messages.forEach(notify);
    });
  };
  const notifyResult = (message: NotificationMessage, state: RunState): void => {
    if (state.trigger !== 'timer' || (state.phase !== 'finished' && state.postponed === undefined)) {
      return notifyEnd(message, state, (result) => news.filterResult(result, state, 'unfiltered'));
    }
    notifyNews(async () => {
      const followsUp = [...listJournaledAlarms(state), ...(await alarms.read(state.run))];
      const dated = await addNextAttemptAfterRun(await addResultParagraphs(message, state, alarms, runtime), state, runtime);
      const result = withOutcomes(followsUp.length === 0 ? dated : { ...dated, followsUp }, state) ?? dated;
      // After an earlier process, somebody may be waiting for the end of the run.
      const delivery = state.run === begunHere && followsUp.length === 0 ? 'if-news' : 'due';
      return state.postponed === undefined ? news.filterResult(result, state, delivery) : news.filterPostponement(result, state, delivery);
    });
  };
  const recordAlarm = (message: NotificationMessage, { run }: RunState): void => {
    pending = pending.then(() => alarms.add(run, message));
  };
  const onClusterState = (clusterState: ClusterState) => {
    baseUrl = resolveProxmoxWebUrl(webAddress, clusterState);
    origin = { ...origin, cluster: getClusterName(clusterState), host: clusterState.ownNode };
  };
  return {
    onClusterState,
    onEvent: (entry, state) => {
      origin = { cluster: state.cluster, host: state.node, run: state.run, ...omitUndefined({ schedule: state.schedule?.name }) };
      latest = state;
      if (entry.event.type === 'run.began') begunHere = state.run;
      if (isRunOver(state)) {
        // A pause that a cancellation has overtaken must not be the last thing that its receivers hear.
        notifyPause();
        const message = buildJournalEventNotification(entry, state);
        return message && notifyResult(message, state);
      }
      if (pause !== undefined) pause.state = state;
      if (entry.event.type !== 'run.paused') {
        const message = buildJournalEventNotification(entry, state);
        const { trigger, plan } = state;
        if (message?.kind === 'reboot' && trigger === 'timer' && runtime !== undefined)
          return notifyNews(async () => {
            const isExpected = await isRebootExpected(runtime.ports.store, message, state).catch(ignoreFileError);
            return [isExpected === true ? { ...message, isRoutine: true } : message];
          });
        return message?.kind === 'started' && trigger === 'timer' && plan !== undefined
          ? notifyNews(() => news.filterStart(message, plan))
          : notify(message);
      }
      pause = { entry, state, sent: new AbortController() };
      void waitForRevert(pause).then(notifyPause);
    },
    onEnd: (outcome, isTimerStart = false) => {
      notifyPause();
      const start = { ...origin, ...omitUndefined({ schedule: outcome.schedule }) };
      if (outcome.kind === 'held' && runtime !== undefined)
        pending = pending.then(async () => {
          for (const message of await listHeldRunMessages(origin, outcome.hold, runtime))
            (await news.filterRefusal(message, 'notice', [`${message.run}/${message.outcome}`])).forEach(notify);
        });
      if (outcome.kind !== 'blocked' && outcome.kind !== 'busy') return;
      const message = buildRunBlockedNotification(start, clock.now(), outcome.kind === 'busy' ? outcome.holder : outcome.findings);
      const keys = outcome.kind === 'busy' ? ['busy'] : listBlockerKeys(outcome.findings);
      if (isTimerStart && keys.length > 0)
        notifyNews(async () => news.filterRefusal(await addNextAttempt(message, runtime), 'start', keys));
      else notify(message);
    },
    onProblemsReviewed: (clusterState) => {
      onClusterState(clusterState);
      notifyNews(() => news.listProblemMessages(origin));
    },
    onExposureJudged: (occasion) =>
      notifyNews(async () => {
        const report = await alarms.claimExposures(occasion, clock);
        const cluster = report?.cluster ?? origin.cluster;
        return report === undefined ? [] : buildExposureNotifications({ cluster, host: origin.host, atMs: clock.now() }, report);
      }),
    onUpcomingRun: (run, clusterState, onOmitted) => {
      onClusterState(clusterState);
      const message = buildUpcomingRunNotification(origin, clock.now(), run);
      pending = pending.then(async () => {
        const sent = (await news.filterNotice(message, run)).filter((due) => sendWithLinks(due) || due.isRoutine !== true);
        if (!sent.some(({ kind }) => kind === 'planned')) onOmitted?.();
      });
    },
    onOperatorNeeded: (state, occasion, heldUp = []) => {
      const run = describePausedRun(state);
      if (run?.waitsFor === 'window') {
        // Nobody has to act, and the wait may last for weeks, so this is not repeated every night.
        const waiting = heldUp.filter((name) => isScheduleHeldUp(name, run));
        const notice = buildHeldUpByWindowNotification(state, run, waiting, clock.now());
        const keys = waiting.map((name) => `${run.run}/${name}`);
        return notifyNews(() => news.filterRefusal(withOutcomes(notice, state) ?? notice, 'pause', keys));
      }
      const message = buildStillPausedNotification(state, clock.now(), occasion, heldUp, awaitsLateNode(state));
      // The pause itself has been reported. From now on it is part of the weekly reminder.
      if (occasion === 'daily-refresh' && run?.waitsFor === 'operator') {
        const paused: NotificationMessage = { ...message, kind: 'paused', outcome: 'still paused' };
        const returned =
          state.returnedNode === undefined
            ? []
            : [buildNodeReturnedNotification(state, state.returnedNode, clock.now(), awaitsLateNode(state))];
        const key = returned.length === 0 ? state.run : `${state.run}/returned/${state.returnedNode}`;
        return notifyNews(async () =>
          (await news.filterRefusal(paused, 'pause', [key])).flatMap((due) => (due === paused ? returned : due)),
        );
      }
      // A drained node has its own daily reminder.
      if (message.kind === 'drained')
        notifyNews(async () => [
          addWaitingMachines(withOutcomes(message, state) ?? message, await alarms.claimWaitingMachines('drain', clock)),
        ]);
      else
        notifyNews(() =>
          news.filterRefusal(
            withOutcomes(message, state) ?? message,
            'pause',
            ['', ...heldUp].map((name) => `${state.run}/${state.pauses.length}/${name}`),
          ),
        );
      recordAlarm(message, state);
    },
    onMissedStart: (start) => {
      const message = buildMissedStartNotification({ cluster: origin.cluster, host: origin.host }, clock.now(), start);
      const keys = ['missed', ...(start.isRepeated === true ? [getBadTimeKey(getTimes(start.schedule))] : [])];
      notifyNews(async () => news.filterRefusal(await addNextAttempt(message, runtime), 'start', keys));
    },
    onOrphanedDrain: (drain, status) => {
      const build = status === 'drained' ? buildOrphanedDrainReminderNotification : buildOrphanedDrainReleaseNotification;
      notify(build(origin.cluster, drain, clock.now()));
    },
    onError: (error, canResume) => {
      notifyPause();
      const run = canResume ? 'resumable' : latest === undefined ? 'not-started' : 'not-resumable';
      const message = buildRunFailedNotification(origin, clock.now(), error instanceof Error ? error.message : String(error), run);
      if (latest === undefined || isRunOver(latest)) return notify(message);
      notifyEnd(message, markIfInterrupted(latest, false));
      recordAlarm(message, latest);
    },
    onKilled: (why, schedule) =>
      notify(buildRunFailedNotification({ ...origin, ...omitUndefined({ schedule }) }, clock.now(), why, 'killed')),
    waitForPending: () => pending.then(() => notifier.flush(flushTimeoutMs)),
    flush: (isUrgent) => {
      if (!isUrgent) notifier.resend();
      // The refresh after a run may have seen a repair, or damage that the run did not look for.
      if (!isUrgent && latest?.phase === 'finished')
        notifyNews(async () => (await news.listProblemMessages(origin)).map((message) => ({ ...origin, ...message })));
      return pending.then(() => notifier.close(isUrgent ? urgentFlushTimeoutMs : flushTimeoutMs));
    },
  };
}

function withOutcomes(message: NotificationMessage | undefined, state: RunState): NotificationMessage | undefined {
  return message && { ...message, runOutcome: getRunOutcome(state), machines: listMachineOutcomes(state) };
}

/** Returns a listener that forwards every call to all of the given listeners. */
export function combineRunListeners(listeners: readonly RunListener[]): RunListener {
  return {
    onClusterState: (clusterState) => listeners.forEach((listener) => listener.onClusterState(clusterState)),
    onEvent: (entry, state) => listeners.forEach((listener) => listener.onEvent(entry, state)),
    onEnd: (...details) => listeners.forEach((listener) => listener.onEnd(...details)),
    onProblemsReviewed: (clusterState) => listeners.forEach((listener) => listener.onProblemsReviewed?.(clusterState)),
    onExposureJudged: (occasion) => listeners.forEach((listener) => listener.onExposureJudged?.(occasion)),
    onUpcomingRun: (...details) => listeners.forEach((listener) => listener.onUpcomingRun(...details)),
    onOperatorNeeded: (...details) => listeners.forEach((listener) => listener.onOperatorNeeded(...details)),
    onMissedStart: (start) => listeners.forEach((listener) => listener.onMissedStart?.(start)),
    onOrphanedDrain: (drain, status) => listeners.forEach((listener) => listener.onOrphanedDrain(drain, status)),
    onError: (error, canResume) => listeners.forEach((listener) => listener.onError(error, canResume)),
    onKilled: (why, schedule) => listeners.forEach((listener) => listener.onKilled(why, schedule)),
    waitForPending: async () => void (await Promise.all(listeners.map((listener) => listener.waitForPending()))),
    flush: async (isUrgent) => {
      // Unless time is short, each listener sees what those before it have stored.
      if (isUrgent) await Promise.all(listeners.map((listener) => listener.flush(true)));
      else for (const listener of listeners) await listener.flush(false);
    },
  };
}
