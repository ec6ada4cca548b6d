/** Reads the facts that decisions about guests ask for. `Observation` says what each one means. */
import { isShareUsableQuery } from '../../../clients/proxmox/storage-status.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import { findFailureCauseInLog } from '../../../clients/core/failure-cause.ts';
import { runQuery, tryQuery } from '../../../clients/core/query.ts';
import { isShuttingDownQuery, unitLogQuery } from '../../../clients/linux/systemd/systemd.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import {
  classifyGuestCommandFailure,
  guestStatusQuery,
  runningContainersQuery,
  type GuestStatusOnNode,
} from '../../../clients/proxmox/guests/qm-pct.ts';
import { haResourcesQuery } from '../../../clients/proxmox/ha-manager.ts';
import type { ClusterTask } from '../../../clients/proxmox/tasks.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import { getHostShell, getLocalShell } from '../../../engine/context/run-context.ts';
import { areGuestsDownForNode, findAlertObstacle } from '../../../engine/disruptions/alert-gate.ts';
import { UnreadableStateError, isTransientError } from '../../../engine/errors/transient-errors.ts';
import { getHaServiceId } from '../../../model/guests/guest.ts';
import { hasSystemdJobJustEnded, maxJobLogLines, readSystemdJobState } from '../../debian/systemd-job.ts';
import { readClusterTasks, taskLogQuery } from '../clients/tasks.ts';
import { assessGuestRestart } from '../discovery/dependencies.ts';
import { detectStartingGuests, readGuestState, readNodeBootState } from '../discovery/guests/live-guests.ts';
import { hasPmxcfsChanged, isGuestPollDue, readPmxcfsVersion } from '../discovery/polling.ts';
import { refreshClusterState, withCurrentStorageServers } from '../discovery/refresh.ts';
import { describeHaActivity } from '../guest-decisions/drain/drain-wind-down.ts';
import { getFactKey, tryDecision } from '../guest-decisions/observation.ts';
import { getOperationUnit } from '../guest-decisions/operation-result.ts';
import {
  getGuestLogName,
  listAwaitedOperations,
  type GuestRef,
  type ObservedOperation,
  type Situation,
  type TaskFailure,
} from '../guest-decisions/situation.ts';
import { pollOperation } from './operation-watch.ts';
import { isHeldInHaMaintenance } from './release-boundary.ts';
import { beginRound, describeSituation, saveGuestLog, type FactReaders, type Round, type Session } from './session.ts';
import { isPortAnswering } from '../../../clients/linux/service-check.ts';

/** Evaluates a pure function of the situation, after reading the facts that it needs. */
export async function evaluate<T>(decide: (situation: Situation) => T, round: Round): Promise<T> {
  const attempt = tryDecision(() => decide(describeSituation(round)));
  if ('value' in attempt) return attempt.value;
  const { name, args, key } = attempt.missing;
  const read = (round.session.options.readers?.[name] ?? createReaders(round)[name]) as (...values: readonly unknown[]) => Promise<unknown>;
  round.facts.set(key, await read(...args));
  return evaluate(decide, round);
}

/** Evaluates a description that is not worth a delay. A failed query is not retried, and makes the result `undefined`. */
export async function evaluateIfReadable<T>(describe: (situation: Situation) => T, session: Session): Promise<T | undefined> {
  try {
    return await evaluate(describe, beginRound(session));
  } catch (error) {
    if (isTransientError(error)) return undefined;
    throw error;
  }
}

function createReaders(round: Round): FactReaders {
  const { context } = round.session;
  const local = getLocalShell(context);
  const on = (node: string): HostShell => getHostShell(context, node);
  const providedByStep = (): Promise<never> =>
    Promise.reject(new Error('internal error: this step cannot read a fact that its goal needs'));
  return {
    request: () => context.readControlRequest(),
    obstacle: async (node) =>
      (await findAlertObstacle(areGuestsDownForNode(node, context), context)) ??
      context.runtime.stages.nodes.findUnhealthyNode({ machine: node, kind: 'drain' }, context),
    hasNews: () => listGuestsIfDue(round),
    cluster: () => refreshClusterState(context),
    locatedCluster: (_node, cluster, running) => withCurrentStorageServers(cluster, running, context),
    location: async (vmid) => (await runQuery(local, guestLocationsQuery)).find((entry) => entry.vmid === vmid)?.node,
    status: (guest) => readStatus(guest, round),
    uptimeS: async (guest) => {
      const uptimeS = await readGuestUptimeS(on(guest.node), guest);
      // With its earlier status, a guest that has just stopped would look as if it had been started again.
      if (uptimeS === undefined) round.facts.delete(getFactKey('status', guest));
      return uptimeS;
    },
    ignoresShutdown: async ({ title }) => {
      const isStopping = await tryQuery(on(title), isShuttingDownQuery);
      return isStopping.known && !isStopping.value;
    },
    hasNewBootId: providedByStep,
    operation: (move) => readOperation(move, round),
    wasMigratedOffline: async (move) => {
      const log = await runQuery(on(move.from), unitLogQuery(getOperationUnit(move, context.state()), maxJobLogLines));
      return log.includes("VM isn't running. Doing offline migration");
    },
    job: (unit, node) => readSystemdJobState(on(node), unit),
    boot: (node) => readNodeBootState(node, context),
    autostart: (node, guests) => detectStartingGuests(node, guests, context),
    areSharesUsable: async ({ node }, mountPoints) => {
      const results = await Promise.all(mountPoints.map((path) => tryQuery(on(node), isShareUsableQuery(path))));
      return results.every((result) => result.known && result.value);
    },
    isPortAnswering: (_guest, endpoint) => isPortAnswering(endpoint, context.runtime.ports),
    isQuorate: async (node) => (await runQuery(on(node), quorumQuery)).quorate,
    runningContainers: (node) => runQuery(on(node), runningContainersQuery),
    isHeldInMaintenance: (node, cluster) => Promise.resolve(isHeldInHaMaintenance(node, cluster, context)),
    haActivity: (node) => evaluateIfReadable((situation) => describeHaActivity(node, situation), round.session),
    isHaResource: async (guest) => (await runQuery(local, haResourcesQuery)).some(({ sid }) => sid === getHaServiceId(guest)),
    tasks: () => readClusterTasks(local),
    taskFailure: (_upid, task) => readTaskFailure(task, round),
    logFiles: () => context.runtime.ports.store.list(`runs/${context.state().run}`),
    gate: (guest, cluster, circumstances) => assessGuestRestart(guest, cluster, context, circumstances),
    maintenanceGate: providedByStep,
    worsenedNode: providedByStep,
    migrationBlockers: providedByStep,
  };
}

/** Listing all guests is expensive, so it happens only if an operation has ended, a cluster file has changed, or it is time again. */
async function listGuestsIfDue(round: Round): Promise<boolean> {
  const { context, options, lastPoll, lastListing } = round.session;
  const operations = listAwaitedOperations(describeSituation(round)).length;
  if (!isGuestPollDue(context.runtime.ports.clock.elapsed(), operations, lastPoll) && !(await hasPmxcfsChanged(lastPoll.files, context)))
    return false;
  round.pmxcfsVersion = await readPmxcfsVersion(context);
  round.facts.set(getFactKey('cluster'), await (options.listGuests?.(lastListing?.queue?.upcoming) ?? refreshClusterState(context)));
  return true;
}

async function readOperation(move: GuestMove, { session: { context, options }, statusQueries }: Round): Promise<ObservedOperation> {
  // If the unit is known to have ended, the guest's status on its target is queried in parallel. Only `readStatus` waits for the answer.
  if (hasSystemdJobJustEnded(getHostShell(context, move.from), getOperationUnit(move, context.state()), context)) {
    const status = readGuestState(move.to, move.vmid, move.kind, context);
    status.catch(() => undefined);
    statusQueries.set(getFactKey('status', { vmid: move.vmid, node: move.to }), status);
  }
  const operation = await pollOperation(move, context);
  if (operation.job.kind === 'succeeded') options.onCommandSuccess?.(move);
  return operation;
}

function readStatus(guest: GuestRef, { session, statusQueries }: Round): Promise<GuestStatusOnNode> {
  const key = getFactKey('status', guest);
  const begun = statusQueries.get(key);
  statusQueries.delete(key);
  return begun ?? readGuestState(guest.node, guest.vmid, guest.kind, session.context);
}

/**
 * Reads the guest's uptime in seconds, or returns `undefined` if the guest is stopped.
 *
 * @throws UnreadableStateError while the guest is migrating.
 */
export async function readGuestUptimeS(hostShell: HostShell, guest: Pick<GuestRef, 'kind' | 'vmid'>): Promise<number | undefined> {
  const current = await runQuery(hostShell, guestStatusQuery(guest));
  if (current.kind === 'not-here')
    throw new UnreadableStateError(`${guest.kind === 'qemu' ? 'vm' : 'ct'} ${guest.vmid} is migrating to another node`);
  // Proxmox VE reports no uptime during a guest's first second.
  return current.status.kind === 'stopped' ? undefined : (current.uptimeS ?? 0);
}

/** If the task's log is unreadable, its exit status is used as the cause. */
async function readTaskFailure(task: ClusterTask, round: Round): Promise<TaskFailure> {
  const log = await tryQuery(getHostShell(round.session.context, task.node), taskLogQuery(task));
  if (!log.known) return { why: task.outcome ?? 'it failed', isTransient: true };
  await saveGuestLog(getGuestLogName(Number(task.id), 'ha'), log.value, round);
  return { why: findFailureCauseInLog(log.value), isTransient: /^(busy|no-quorum)$/.test(classifyGuestCommandFailure(log.value)) };
}
