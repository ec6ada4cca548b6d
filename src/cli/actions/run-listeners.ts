/** What goes out of a run beside its log: messages to people, figures for monitoring. None of it delays the run or fails it. */
import { resolveProxmoxWebUrl } from '../../model/network/address.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import type { NotificationMessage } from '../../model/notifications/message.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Clock } from '../../ports/clock.ts';
import { buildUpcomingRunMessage } from '../../notifications/upcoming-run-message.ts';
import {
  buildRunBlockedMessage,
  buildRunFailedMessage,
  buildEventMessage,
  buildStillPausedMessage,
} from '../../notifications/run-messages.ts';
import { addMessageLinks } from '../../notifications/message-facts.ts';
import type { Notifier } from '../../notifications/notifier.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { RunListener } from '../../notifications/run-listener.ts';

/** How long the end of a run waits for messages. The run itself is over by then. */
const flushTimeoutMs = 45_000;
const urgentFlushTimeoutMs = 5_000;
/** How long the message about a pause waits for temporary changes to be undone, so that it names only what is left. */
const pauseMessageDelayMs = 60_000;

/** @param host this node, as long as nothing else is known of it @param webAddress as configured @param hasPage whether the page in the browser is on */
export function createNotificationListener(
  { notify: send, ...notifier }: Notifier,
  clock: Clock,
  host: string,
  webAddress: string,
  hasPage = false,
): RunListener {
  let web = webAddress === 'auto' ? undefined : webAddress;
  let place: { readonly cluster: string; readonly host: string; readonly run?: string } = { cluster: '', host };
  let pause: { readonly entry: JournalEntry; state: RunState; readonly told: AbortController } | undefined;
  const tell = (message: NotificationMessage | undefined) =>
    message === undefined ? undefined : send(addMessageLinks(message, web, hasPage));
  const tellPause = () => {
    if (pause === undefined || pause.told.signal.aborted) return;
    pause.told.abort();
    tell(buildEventMessage(pause.entry, pause.state));
  };
  const seen = (snapshot: ClusterState) => {
    const { membership, ownNode } = snapshot;
    web = resolveProxmoxWebUrl(webAddress, snapshot);
    place = { ...place, cluster: membership.kind === 'cluster' ? membership.name : ownNode, host: ownNode };
  };
  return {
    onClusterState: seen,
    onEvent: (entry, state) => {
      place = { cluster: state.cluster, host: state.node, run: state.run };
      if (pause !== undefined) pause.state = state;
      if (entry.event.type !== 'run.paused') return tell(buildEventMessage(entry, state));
      pause = { entry, state, told: new AbortController() };
      void clock.sleep(pauseMessageDelayMs, pause.told.signal).then(tellPause);
    },
    onEnd: (outcome) => {
      tellPause();
      if (outcome.kind === 'blocked') tell(buildRunBlockedMessage(place, clock.now(), outcome.findings));
      if (outcome.kind === 'busy') tell(buildRunBlockedMessage(place, clock.now(), outcome.holder));
    },
    onUpcomingRun: (run, snapshot) => {
      seen(snapshot);
      tell(buildUpcomingRunMessage(place, clock.now(), run));
    },
    onOperatorNeeded: (state) => tell(buildStillPausedMessage(state, clock.now())),
    onError: (error) => {
      tellPause();
      tell(buildRunFailedMessage(place, clock.now(), error instanceof Error ? error.message : String(error)));
    },
    waitForPending: () => notifier.flush(flushTimeoutMs),
    flush: (hurry) => notifier.close(hurry ? urgentFlushTimeoutMs : flushTimeoutMs),
  };
}

/** Several as one. */
export function combineRunListeners(parts: readonly RunListener[]): RunListener {
  return {
    onClusterState: (snapshot) => parts.forEach((part) => part.onClusterState(snapshot)),
    onEvent: (entry, state) => parts.forEach((part) => part.onEvent(entry, state)),
    onEnd: (outcome) => parts.forEach((part) => part.onEnd(outcome)),
    onUpcomingRun: (run, snapshot) => parts.forEach((part) => part.onUpcomingRun(run, snapshot)),
    onOperatorNeeded: (state) => parts.forEach((part) => part.onOperatorNeeded(state)),
    onError: (error) => parts.forEach((part) => part.onError(error)),
    waitForPending: async () => void (await Promise.all(parts.map((part) => part.waitForPending()))),
    flush: async (hurry) => void (await Promise.all(parts.map((part) => part.flush(hurry)))),
  };
}
