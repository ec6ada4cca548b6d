/** The run context gives step handlers access to the runtime, the journal and the cluster state. */
import { redactRunEvent } from '../../model/run/redact-event.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { getNodeBootId, type ClusterState } from '../../model/cluster/cluster-state.ts';
import { withPeakMemoryUsage } from '../../model/guests/guest.ts';
import type { Step } from '../../model/plan/step.ts';
import { mapQueryResult } from '../../model/query-result.ts';
import type { JournalEntry, RunEvent } from '../../model/run/event.ts';
import type { HostRegistry } from './host-registry.ts';
import type { Journal } from '../journal/journal.ts';
import type { RunState } from '../journal/run-state.ts';
import { readControlRequest, type ControlRequestReader } from '../requests/control-requests.ts';
import type { PerRunState } from './per-run-state.ts';
import type { Runtime } from './runtime.ts';
import type { RemoteJobWatcherMap } from './remote-jobs.ts';
import { measureAge } from '../../model/time/age.ts';
import type { Timekeeper } from '../journal/timekeeper.ts';
import { readTimeline } from '../journal/timeline.ts';
import { withShutdownFallbacks } from '../../gates/drain/shutdown-fallback.ts';
import { limitRuntime } from './node-limits.ts';
import { type GuestLookup, createGuestLookup, identifyClusterGuests } from '../../model/guests/guest-identities.ts';

/** Everything that step handlers need to execute a run. Each process that executes the run creates one instance. */
export interface RunContext extends ControlRequestReader {
  /** Its configuration includes the limits that the run has journaled so far. */
  readonly runtime: Runtime;
  readonly hosts: HostRegistry;
  /** Tracks background work on hosts, so that a polling loop wakes up as soon as that work ends. */
  readonly watches: RemoteJobWatcherMap;
  readonly perRun: PerRunState;
  readonly state: () => RunState;
  readonly timekeeper: Timekeeper;
  /** Appends an event to the journal, and resolves once it is on disk. */
  readonly record: (event: RunEvent) => Promise<void>;
  /** This signal is aborted when the process is asked to stop. Waits then end early, and nothing new is started. */
  readonly stop: AbortSignal;
  readonly getClusterState: () => ClusterState;
  /**
   * Returns the age of the cached cluster state. The age is counted from when reading began, because reading can take a minute if a host is
   * unreachable. Returns infinity if the run has moved guests since then.
   */
  readonly getClusterStateAgeMs: () => number;
  readonly refreshClusterState: () => Promise<ClusterState>;
  /** Returns the last boot ID that this process has seen for the node, so that an unanswered query does not look like a reboot. */
  readonly getLastBootId: (node: string) => string;
  /**
   * Starts reading the cluster state in the background while the end of a step is written to the journal. The result is discarded if the
   * run starts another action before using it.
   */
  readonly prefetchClusterState: () => void;
}

/** A prefetched cluster state is discarded if nobody uses it within this time. */
const maxPrefetchAgeMs = 5000;

/** These events only record something that has already happened, so they do not invalidate a prefetched cluster state. */
const confirmingEvents: readonly RunEvent['type'][] = [
  'guests.probed',
  'guest.arrived',
  'ha.moved',
  'change.reverted',
  'step.done',
  'node.done',
  'ceph.done',
];

export type RunEventListener = (entry: JournalEntry, state: RunState) => void;

export function createRunContext(
  runtime: Runtime,
  journal: Journal,
  hosts: HostRegistry,
  stop: AbortSignal,
  initialState: ClusterState,
  discover: () => Promise<ClusterState>,
): RunContext {
  const { clock } = runtime.ports;
  const { timekeeper } = journal;
  const withPlannedChoices = (cluster: ClusterState): ClusterState =>
    withShutdownFallbacks(withEarlierHaErrors(cluster, journal.state), runtime.config, journal.state.plan);
  let current = withPlannedChoices(initialState);
  // The initial state may already be old, because taking the lock can take a while.
  let discoveredAtMs = clock.elapsed() - measureAge(timekeeper.readTimeline(), initialState.takenAtMs).ms;
  let prefetched: { readonly beganMs: number; readonly discovery: Promise<ClusterState> } | undefined;
  const bootIds = new Map<string, string>();
  let findGuest: GuestLookup;
  const noteMachines = (cluster: ClusterState): void => {
    findGuest = createGuestLookup(identifyClusterGuests(cluster));
    hosts.updateNodes(cluster);
    for (const { name, host } of cluster.nodes) if (host.answered && host.facts.bootId.known) bootIds.set(name, host.facts.bootId.value);
  };
  noteMachines(initialState);
  return {
    get runtime() {
      return limitRuntime(runtime, journal.state.nodeLimits);
    },
    hosts,
    watches: new Map(),
    perRun: {},
    stop,
    state: () => journal.state,
    timekeeper,
    record: async (event) => {
      if (!confirmingEvents.includes(event.type)) prefetched = undefined;
      await journal.record(redactRunEvent(event, runtime.redact), findGuest);
      if (indicatesGuestMove(event, journal.state)) discoveredAtMs = Number.NEGATIVE_INFINITY;
    },
    readControlRequest: async () => {
      const request = await readControlRequest(runtime.ports.store);
      return request === 'cancel' ? 'stop' : request;
    },
    getClusterState: () => current,
    getClusterStateAgeMs: () => clock.elapsed() - discoveredAtMs,
    refreshClusterState: async () => {
      const reusable = prefetched !== undefined && clock.elapsed() - prefetched.beganMs < maxPrefetchAgeMs ? prefetched : undefined;
      prefetched = undefined;
      const { beganMs, discovery } = reusable ?? { beganMs: clock.elapsed(), discovery: timekeeper.observeCluster(discover) };
      const next = withPlannedChoices(await discovery);
      current = { ...next, guests: mapQueryResult(next.guests, (guests) => withPeakMemoryUsage(guests, current.guests)) };
      discoveredAtMs = beganMs;
      noteMachines(current);
      return current;
    },
    getLastBootId: (node) => bootIds.get(node) ?? getNodeBootId(current, node),
    prefetchClusterState: () => {
      const discovery = timekeeper.observeCluster(discover);
      // The caller of `refreshClusterState` receives any error, so it must not count as unhandled here.
      discovery.catch(() => undefined);
      prefetched = { beganMs: clock.elapsed(), discovery };
    },
  };
}

/** The run was admitted with these errors, so they are not its damage. */
function withEarlierHaErrors(cluster: ClusterState, { findings }: RunState): ClusterState {
  const known = findings.filter(({ check, severity, guests }) => check === 'ha' && severity === 'warning' && guests !== undefined);
  return known.length === 0 ? cluster : { ...cluster, earlierHaErrors: known.map(({ subject }) => subject) };
}

/**
 * Returns true if the event may mean that a guest has moved. This includes the end of a drain, because migrations by the HA manager are
 * journaled only when they are seen.
 */
function indicatesGuestMove(event: RunEvent, { steps }: RunState): boolean {
  if (event.type === 'guest.leaving' || event.type === 'guest.arrived') return true;
  return event.type === 'step.done' && steps.get(event.step)?.step.kind === 'drain';
}

export function getHostShell(context: RunContext, name: string): HostShell {
  return { shell: context.runtime.ports.shell, host: context.hosts.get(name) };
}

export function getLocalShell(context: RunContext): HostShell {
  return getHostShell(context, context.hosts.own);
}

/** Returns how long the step has been running, or 0 if it is not running. */
export function getStepElapsedMs({ id }: Pick<Step, 'id'>, context: RunContext): number {
  const step = context.state().steps.get(id);
  return step?.status === 'in-flight' ? measureAge(readTimeline(context), step.startedAtMs).ms : 0;
}
