/**
 * Reboots a node after the final safety checks. A node may keep responding for minutes after the request (measured), so only a new boot ID
 * proves a reboot, and only systemd's soft reboot counter proves a soft reboot.
 */
import { activeTasksQuery } from '../../clients/tasks.ts';
import {
  bootIdQuery,
  holdFilesQuery,
  isSameBootIgnoringSoftReboots,
  kernelBootIdQuery,
  nodeUptimeQuery,
} from '../../../../clients/linux/host.ts';
import { kernelPinsQuery, runningKernelQuery } from '../../../../clients/linux/kernel/kernel.ts';
import { vmProcessesQuery } from '../../../../clients/linux/processes.ts';
import { runQuery, runQueries } from '../../../../clients/core/query.ts';
import { runningProgramsQuery } from '../../clients/boot/soft-reboot.ts';
import { quorumQuery } from '../../../../clients/proxmox/cluster/quorum.ts';
import { isShuttingDownQuery } from '../../../../clients/linux/systemd/systemd.ts';
import { guestToMachineIdentity, nodeToMachineIdentity } from '../../../../gates/disruption/dependencies.ts';
import { isRepairedOutsideCluster } from '../../../../gates/rollback/node-rollback.ts';
import { blameStoppedGuests, mayVotesDependOnUnseenGuest } from '../../../../gates/disruption/routers.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { formatList } from '../../../../model/text/format.ts';
import { buildPreRebootSummary } from '../../../../model/cluster/node-summary.ts';
import type { HoldFileContents } from '../../../../model/cluster/node.ts';
import { emptyPackageSet } from '../../../../model/packages/package-set.ts';
import { compareVersions } from '../../../../model/packages/version.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { mapQueryResult, type QueryResult } from '../../../../model/query-result.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { fastRebootLabels, type FastRebootMethod, type RebootStep } from '../../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { throwIfPauseOrCancelRequested } from '../../../../engine/requests/control-requests.ts';
import type { StepHandler } from '../../../../engine/context/step-handler.ts';
import { migrationTaskTypes } from '../../preflight-checks/nodes/tasks.ts';
import { freshClusterStateMaxAgeMs, waitForNodeChecksToPass } from '../wait-for-checks.ts';
import { SingleUseStepCache, maxStepCacheAgeMs } from '../../../../engine/context/step-cache.ts';
import { isTransientError, wrapQueryErrorAsStepNotStarted, UnreadableStateError } from '../../../../engine/errors/transient-errors.ts';
import { assertMachineNotOnHold } from '../../../debian/machine-hold.ts';
import { buildOldKernelBootedPauseError, rearmKernelTrialBoot, findActiveKernelTrialBoot } from './kernel-trial.ts';
import { readStorageDependencies } from '../../discovery/dependencies.ts';
import { readGuestsOnNode, readNodeBootState } from '../../discovery/guests/live-guests.ts';
import { findPresentCeph, getHostFacts, isAutostartingGuests, listActiveGuests } from '../../discovery/nodes/node-selectors.ts';
import { chooseRebootMethod } from '../../plan/reboot/reboot-method.ts';
import { announceReboot } from '../../migration/announce-reboot.ts';
import { handOverCephDaemons } from '../ceph/ceph-handover.ts';
import { findStoppedOsds, forgetStoppedOsdsAfterBoot, tryStartingStoppedOsds } from '../ceph/ceph-start-osds.ts';
import { unloadKexecKernel, loadKexecKernel } from './quick-boot.ts';
import { assertNodeIsShuttingDown, requestNodeReboot, isRebootUnderWay, isNodeUpSinceBeforeRebootRequest } from './reboot-request.ts';
import { wasBootedByKexecQuery } from '../../clients/boot/kexec.ts';
import { minutesToMs } from '../../../../engine/waiting/step-timeouts-and-attempts.ts';
import { waitUntil, type PollResult } from '../../../../engine/waiting/wait.ts';
import { confirmStepAllowed } from '../../../../engine/disruptions/step-permission.ts';
import { filterGuestsToEvacuate, recordGuestsLeftOnNode } from '../../guest-decisions/drain/evacuation-status.ts';
import { waitForCorosyncToNoticeDrain } from '../drain/vote-delay.ts';
import { evaluate } from '../../migration/observe.ts';
import { decideAndPerform } from '../../migration/round.ts';
import { beginRound, createSession } from '../../migration/session.ts';
import { noteBootAfterReboot, recordLateReturn } from '../verify/kernel-records.ts';
import { findNodeRollback } from '../../../../model/run/run-spec.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';
import { readWriterDependencies } from '../../discovery/storage/file-server-guests.ts';
import { suspendAutostart } from './suspend-autostart.ts';

/**
 * The node's boot ID and `kernelBefore`. The other keys summarise the node's condition (`NodeCondition`) for reports.
 */
interface BeforeReboot {
  readonly [key: string]: string;
  readonly bootId: string;
}

export const rebootHandler: StepHandler<RebootStep, BeforeReboot> = {
  preparesFirst: () => true,
  // After a crash, the journaled boot ID is the only way to tell whether our reboot has happened.
  remember: async ({ id, machine: node }, context) => {
    const { bootId } = preRebootStateCache.put(id, await readPreRebootState(node, context), context);
    const seen = context.getClusterState();
    const { host } = getNodeOrThrow(seen, node);
    const storages = mapQueryResult(seen.storages, (all) => all.filter((storage) => storage.node === node));
    const kernel = host.answered && host.facts.kernel.known ? { kernelBefore: host.facts.kernel.value.running } : {};
    return { bootId, ...kernel, ...(host.answered ? buildPreRebootSummary(host.facts, storages) : {}) };
  },
  // Quorum, Ceph health and bootability are not checked here, because they need the full cluster state. `assertSafeToReboot` checks them
  // right before the reboot is requested.
  dependencies: async ({ machine: node }, _before, context) => {
    const writers = listGuestsLeftOnNode(node, context).map((guest) =>
      readWriterDependencies(guest, context.getClusterState(), context, { isUrgent: true }),
    );
    return [...(await Promise.all(writers)).flat(), ...(await readNodeDependencies(node, context))];
  },
  run: async (step, { bootId }, context) => {
    const { id, machine: node, trial, by } = step;
    let state = await preRebootStateCache.takeOrQuery(id, context, () => readPreRebootState(node, context));
    // An earlier process may already have requested the reboot, and systemd refuses a second request during a shutdown.
    if (hasRestarted(by, bootId, state.bootId) || state.stopping) return;
    if (findStoppedOsds(node, context) !== undefined) {
      // An earlier attempt at this reboot stopped the OSDs. The checks below pass only once the OSDs are running again, so the OSDs are
      // started and the cached cluster state is refreshed.
      await tryStartingStoppedOsds(node, context);
      await context.refreshClusterState();
    }
    if (trial !== undefined) await rearmKernelTrialBoot(node, trial, bootId, context);
    let cluster = await assertSafeToReboot(node, context);
    const hasWaited = await announceReboot(node, 'reboot', context);
    const hasChangedGuests = await suspendAutostart(node, cluster, context);
    // While tasks are running, a guest may be starting on or migrating to this node without having a process yet. The whole cluster is
    // therefore checked again, as it is after a wait.
    if (!state.isQuiet || hasWaited || hasChangedGuests) {
      await context.refreshClusterState();
      cluster = await assertSafeToReboot(node, context);
    }
    const method = await prepareFastReboot(step, cluster, state.bootId, context);
    try {
      await confirmStepAllowed(step, context);
      // The node's state is read again if it may be outdated. An earlier reboot request may have taken effect in the meantime, or someone
      // may have started a guest that the reboot would stop.
      if (!state.isQuiet || hasChangedGuests || context.runtime.ports.clock.elapsed() - state.atMs > maxStepCacheAgeMs)
        state = await readPreRebootState(node, context);
      if (hasRestarted(by, bootId, state.bootId)) return;
      assertMachineNotOnHold(node, state.hold, context);
      await assertNodeEmpty(node, cluster, state.processes, context);
      if (await handOverCephDaemons(step, cluster, state.bootId, context)) {
        await assertQuorum(node, cluster, context);
        await confirmStepAllowed(step, context);
        state = await wrapQueryErrorAsStepNotStarted(readPreRebootState(node, context));
        if (hasRestarted(by, bootId, state.bootId)) return;
        assertMachineNotOnHold(node, state.hold, context);
        await assertNodeEmpty(node, cluster, state.processes, context);
      }
      await throwIfPauseOrCancelRequested(`${node} was about to be rebooted`, context);
    } catch (error) {
      await tryStartingStoppedOsds(node, context);
      if (method === 'quick') await unloadKexecKernel(node, context);
      throw error;
    }
    try {
      await context.record({ type: 'step.acting', step: id });
      await requestNodeReboot(node, method, context);
    } catch (error) {
      await tryStartingStoppedOsds(node, context);
      throw error;
    }
    await context.runtime.ports.shell.disconnect(context.hosts.get(node));
  },
  // The probe throws while the node is down. The engine keeps retrying it until the step times out.
  probe: async ({ machine: node, expectedKernel, by, trial }, { bootId, kernelBefore }, context) => {
    const shell = getHostShell(context, node);
    const boot = await runQuery(shell, kernelBootIdQuery);
    const now = by === 'soft' && isSameBootIgnoringSoftReboots(boot, bootId) ? await runQuery(shell, bootIdQuery) : boot;
    if (!hasRestarted(by, bootId, now)) {
      await assertNodeIsShuttingDown(node, by, context);
      return { yes: false, evidence: `${node} has not rebooted yet` };
    }
    const { upFor, kernel } = await runQueries(shell, { upFor: nodeUptimeQuery, kernel: runningKernelQuery });
    if (!upFor.known || !kernel.known) throw new UnreadableStateError(getFirstFailureReason([upFor, kernel]));
    const running = kernel.value;
    if (isNodeUpSinceBeforeRebootRequest(node, upFor.value.programsS, context))
      return {
        yes: false,
        evidence: `${node} appears to have rebooted, but its uptime shows that it has been up since before the reboot request`,
      };
    await forgetStoppedOsdsAfterBoot(node, context);
    noteBootAfterReboot(node, now, context);
    if (by === 'soft' && isSameBootIgnoringSoftReboots(now, bootId)) {
      await warnAboutSurvivingProcesses(node, upFor.value.programsS, context);
      return { yes: true, kernel: running, detail: `soft reboot, still on kernel ${running}` };
    }
    // A rollback may have inherited an open trial, and then reboots into the trial's fallback on purpose.
    const isOnTrial = trial !== undefined && findActiveKernelTrialBoot(node, context) !== undefined;
    if (isOnTrial && running === trial.before) throw buildOldKernelBootedPauseError(node, running, trial);
    if (expectedKernel !== undefined && running !== expectedKernel) {
      // An administrator may have pinned the old kernel because the new one did not boot. A pin on the running kernel must have been set
      // during this reboot, because otherwise that kernel would have been `expectedKernel`.
      const { pinned, pinnedForNextBoot } = await runQuery(shell, kernelPinsQuery);
      if (pinned === running && pinnedForNextBoot === undefined)
        return {
          yes: true,
          kernel: running,
          detail: `kernel ${running}, which someone pinned during the run; ${expectedKernel} is not in use`,
        };
      // Somebody may have installed a newer kernel since this step was planned. It is then verified like any other new one.
      const isChosen = (pinned ?? pinnedForNextBoot ?? trial ?? findNodeRollback(context.runtime.config)) !== undefined;
      if (!isChosen && kernelBefore !== undefined && [expectedKernel, kernelBefore].every((other) => compareVersions(running, other) > 0))
        return { yes: true, kernel: running, detail: `kernel ${running}, which someone installed during the run` };
      throw new PauseError('reboot.old-kernel', {
        headline: `${node} booted an unexpected kernel`,
        evidence: `it is running ${running} instead of ${expectedKernel}`,
        advice: rich`check "${cmd`proxmox-boot-tool kernel list`}" and "${cmd`proxmox-boot-tool status`}" on ${node}, reboot it manually into ${expectedKernel}, then: ${cmd`proxroll resume`}`,
      });
    }
    await recordLateReturn(node, upFor.value.kernelS, context);
    if (by === 'quick' && (await runQuery(shell, wasBootedByKexecQuery)))
      return { yes: true, kernel: running, detail: `quick boot, kernel ${running}` };
    const instead = by === undefined ? '' : `, with a normal boot instead of the ${fastRebootLabels[by]}`;
    return { yes: true, kernel: running, detail: `kernel ${running}${instead}` };
  },
  // The request may have failed, or its process may have died before it was sent.
  readPartialResult: async ({ machine: node, by }, { bootId }, context) => {
    if (!getNodeOrThrow(context.getClusterState(), node).host.answered || (await isRebootUnderWay(node, context))) return undefined;
    return hasRestarted(by, bootId, await runQuery(getHostShell(context, node), bootIdQuery)) ? undefined : { effect: 'none' };
  },
  onTimeout: ({ machine: node, trial, by }, evidence) => ({
    code: 'reboot.deadline',
    reason: {
      headline: `${node} has not come back from its reboot`,
      evidence,
      advice:
        trial === undefined
          ? rich`check the console of ${node}${by === 'quick' ? '; after a power cycle it boots normally;' : ','} then: ${cmd`proxroll resume`}`
          : rich`check the console of ${node}; after a power cycle it boots kernel ${trial.before}; then: ${cmd`proxroll resume`}`,
    },
  }),
};

function listGuestsLeftOnNode(node: string, context: RunContext): readonly GuestFacts[] {
  const seen = context.getClusterState();
  return listActiveGuests(seen, node).filter((guest) => chooseEvacuationMethod(guest, seen, context.runtime.config) === 'leave');
}

/** Reads what depends on the node, or on the guests that go down with it. */
export function readNodeDependencies(node: string, context: RunContext): ReturnType<typeof readStorageDependencies> {
  const seen = context.getClusterState();
  const guests = listGuestsLeftOnNode(node, context);
  return readStorageDependencies([nodeToMachineIdentity(getNodeOrThrow(seen, node)), ...guests.map(guestToMachineIdentity)], context);
}

/**
 * Applies the last checks of a reboot to a node that the administrator will take down.
 *
 * @returns The cluster state that passed the checks.
 * @throws PauseError
 */
export async function assertNodeMayGoDown(node: string, context: RunContext): Promise<ClusterState> {
  await context.refreshClusterState();
  const cluster = await assertSafeToReboot(node, context);
  const { processes } = await readPreRebootState(node, context);
  await assertNodeEmpty(node, cluster, processes, context);
  return cluster;
}

/**
 * Returns whether the boot IDs show that the requested kind of reboot has happened. If a full reboot was requested, a soft reboot does not
 * count.
 */
function hasRestarted(by: RebootStep['by'], before: string, now: string): boolean {
  return by === 'soft' ? now !== before : !isSameBootIgnoringSoftReboots(now, before);
}

/**
 * Chooses the reboot method again, because the configuration or the installed kernels may have changed while the run was paused.
 *
 * @returns `undefined` if the node needs a normal reboot.
 */
async function prepareFastReboot(
  step: RebootStep,
  cluster: ClusterState,
  bootId: string,
  context: RunContext,
): Promise<FastRebootMethod | undefined> {
  const { machine: node, by } = step;
  const isStillChosen = by !== undefined && chooseRebootMethod(node, cluster, context.runtime.config, emptyPackageSet).by === by;
  if (isStillChosen && (by === 'soft' || (await loadKexecKernel(step, cluster, bootId, context)))) return by;
  if (by === 'quick') await unloadKexecKernel(node, context);
  return undefined;
}

/**
 * Warns about processes that kept running through a soft reboot. A systemd unit can opt into that with `SurviveFinalKillSignal` (see
 * systemd.unit(5)).
 *
 * @param userspaceUptimeS The time since the soft reboot restarted user space.
 */
async function warnAboutSurvivingProcesses(node: string, userspaceUptimeS: number, context: RunContext): Promise<void> {
  const programs = await runQuery(getHostShell(context, node), runningProgramsQuery);
  // The margin of five seconds is needed because the process ages and the uptime are read a moment apart, and one of them is rounded to
  // seconds.
  const names = [...new Set(programs.flatMap(({ name, forS }) => (forS > userspaceUptimeS + 5 ? [name] : [])))];
  if (names.length === 0) return;
  await context.record({
    type: 'warned',
    subject: node,
    headline: `${formatList(names)} kept running during the soft reboot and may still use replaced libraries`,
    advice: `restart ${names.length === 1 ? 'it' : 'them'} on ${node}`,
  });
}

function getFirstFailureReason(readings: readonly QueryResult<unknown>[]): string {
  return readings.flatMap((reading) => (reading.known ? [] : [reading.why]))[0] ?? '';
}

/** The last checks of a reboot also guard a drain, which reboots nothing. */
function formatRefusal(node: string, context: RunContext): string {
  return node === context.state().manualNode ? `it is not safe to work on ${node}` : `cannot reboot ${node}`;
}

const quorumTimeoutMs = 30_000;

const preRebootStateCache = new SingleUseStepCache<PreRebootState>();

interface PreRebootState {
  /**
   * The monotonic time when this state was read. It is used to decide whether the state must be read again before the reboot is requested.
   */
  readonly atMs: number;
  readonly bootId: string;
  readonly stopping: boolean;
  /** The process ID of each running VM, by VMID. */
  readonly processes: Readonly<Record<string, number>>;
  readonly hold: QueryResult<readonly HoldFileContents[]>;
  /** True if the node runs no Proxmox VE task and no other node is migrating a guest. */
  readonly isQuiet: boolean;
}

/** Reads the facts that are checked right before a reboot. The node and its peers are queried in parallel, so this takes one round trip. */
async function readPreRebootState(node: string, context: RunContext): Promise<PreRebootState> {
  // Tasks are read before processes, so that a guest that is starting shows up in at least one of the two.
  const queries = {
    stopping: isShuttingDownQuery,
    tasks: activeTasksQuery,
    bootId: bootIdQuery,
    processes: vmProcessesQuery,
    hold: holdFilesQuery(context.runtime.config.hold_paths),
  };
  const [{ stopping, tasks, bootId, processes, hold }, areOthersMigrating] = await Promise.all([
    runQueries(getHostShell(context, node), queries),
    mayOtherNodesBeMigrating(node, context),
  ]);
  if (!stopping.known || !bootId.known || !processes.known)
    throw new UnreadableStateError(getFirstFailureReason([stopping, bootId, processes]));
  const isQuiet = tasks.known && tasks.value.length === 0 && !areOthersMigrating;
  const atMs = context.runtime.ports.clock.elapsed();
  return { atMs, bootId: bootId.value, stopping: stopping.value, processes: processes.value, hold, isQuiet };
}

/**
 * Returns whether any other node is migrating a guest, or was reachable before and now fails to respond. Any migration could be headed for
 * `node`, because migration tasks do not name their target.
 */
async function mayOtherNodesBeMigrating(node: string, context: RunContext): Promise<boolean> {
  const others = context.getClusterState().nodes.filter(({ name, host }) => name !== node && host.answered);
  const moves = await Promise.all(
    others.map(async ({ name }) => {
      try {
        return (await runQuery(getHostShell(context, name), activeTasksQuery)).some(({ type }) => migrationTaskTypes.includes(type));
      } catch (error) {
        if (!isTransientError(error)) throw error;
        return true;
      }
    }),
  );
  return moves.includes(true);
}

/**
 * Waits for all reboot checks to pass, and then counts the quorum votes again.
 *
 * @throws PauseError
 */
async function assertSafeToReboot(node: string, context: RunContext): Promise<ClusterState> {
  // Guests that the run has stopped are not kept down while the slower checks wait for a vote that depends on one of them.
  if ((await waitForCorosyncToNoticeDrain(node, context)) && blameStoppedGuests(context.state().temporaryChanges) !== undefined)
    await assertQuorum(node, context.getClusterState(), context);
  // Ceph can lose a monitor or an OSD within seconds, so a node with Ceph daemons is never judged by a cached state.
  const runsCeph = findPresentCeph(context.getClusterState())?.daemons?.some(({ host }) => host === node) === true;
  const cluster = await waitForNodeChecksToPass(node, context, { reboots: true }, runsCeph ? 0 : freshClusterStateMaxAgeMs);
  const { uptimeS, services } = getHostFacts(cluster, node);
  // Outside the cluster, pve-guests waits for quorum and starts nothing.
  const mayStartGuests = !isRepairedOutsideCluster(cluster, node, findNodeRollback(context.runtime.config));
  if (mayStartGuests && uptimeS.known && services.known && isAutostartingGuests(uptimeS.value, services.value)) {
    await waitUntilGuestsAutostarted(node, context);
    await context.refreshClusterState();
    return assertSafeToReboot(node, context);
  }
  await assertQuorum(node, cluster, context);
  return cluster;
}

/**
 * A node that has booted since its drain looks empty until it has rejoined the cluster and started its guests.
 *
 * @throws PauseError
 */
async function waitUntilGuestsAutostarted(node: string, context: RunContext): Promise<void> {
  const poll = async (): Promise<PollResult<void>> => {
    const { startsGuests, pveGuestsState } = await readNodeBootState(node, context);
    if (!startsGuests) return { value: undefined };
    return {
      waitingFor: `${node} to start its guests, because it has booted since it was drained`,
      onTimeout: () => {
        throw new PauseError('reboot.unsafe', {
          headline: `${formatRefusal(node, context)}: it has booted and is still starting its guests`,
          evidence: `pve-guests is ${pveGuestsState}`,
          advice: rich`on ${node}: ${cmd`systemctl status pve-guests`}; then: ${cmd`proxroll resume`}`,
        });
      },
    };
  };
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.rejoin);
  await waitUntil(
    { purpose: 'precondition', timeoutMs, pollMs: 2000, notice: { subject: node, afterMs: 0, cleared: 'it has started its guests' }, poll },
    context,
  );
}

/**
 * Makes sure that no guest has been started on the node since the drain, except those whose policy lets them stop with it.
 *
 * @throws PauseError
 */
async function assertNodeEmpty(
  node: string,
  cluster: ClusterState,
  processes: PreRebootState['processes'],
  context: RunContext,
): Promise<void> {
  if (!cluster.guests.known) throw new UnreadableStateError(`cannot read the list of guests: ${cluster.guests.why}`);
  const { guests, strangers: unknownVms } = await readGuestsOnNode(node, cluster.guests.value, processes, context);
  const session = createSession(context);
  const here = await evaluate((situation) => filterGuestsToEvacuate(guests, cluster, situation), beginRound(session));
  if (here.length + unknownVms.length > 0)
    throw new PauseError('reboot.unsafe', {
      headline: `${formatRefusal(node, context)}: guests are running on it`,
      evidence: [...here.map(formatGuestTitle), ...unknownVms].join(', '),
      advice: rich`find out who started these guests on ${node}, then: ${cmd`proxroll resume`}`,
    });
  await decideAndPerform((situation) => recordGuestsLeftOnNode(node, { guests, cluster }, situation), session);
}

/**
 * Counts the quorum votes right now, and waits briefly if one is missing.
 *
 * @throws PauseError
 */
async function assertQuorum(node: string, cluster: ClusterState, context: RunContext): Promise<void> {
  const { membership } = cluster;
  if (membership.kind === 'lone') return;
  const poll = async (): Promise<PollResult<void>> => {
    const now = await runQuery(getLocalShell(context), quorumQuery);
    if (membership.quorum.known && now.quorate && now.totalVotes >= membership.quorum.value.totalVotes) return { value: undefined };
    return {
      waitingFor: 'a missing quorum vote',
      onTimeout: () => {
        const stopped = mayVotesDependOnUnseenGuest(cluster) ? blameStoppedGuests(context.state().temporaryChanges) : undefined;
        throw new PauseError('reboot.unsafe', {
          headline: `${formatRefusal(node, context)}: ${now.quorate ? 'the cluster has just lost a quorum vote' : 'the cluster has no quorum'}`,
          evidence: `${now.totalVotes} of ${now.expectedVotes} votes are present, ${now.threshold} are needed${stopped === undefined ? '' : `; ${stopped.evidence}`}`,
          advice: rich`${stopped === undefined ? '' : `${stopped.advice}; otherwise `}check ${cmd`pvecm status`} and bring the missing node or QDevice back online, then: ${cmd`proxroll resume`}`,
        });
      },
    };
  };
  await waitUntil({ purpose: 'precondition', timeoutMs: quorumTimeoutMs, pollMs: 2000, poll }, context);
}
