/**
 * Reboots one node after the last checks. Only a new boot id is a reboot, and one more soft reboot that systemd has counted a soft one: a node that was
 * asked may answer for minutes (measured).
 */
import { activeTasksQuery } from '../clients/tasks.ts';
import { bootIdQuery, holdFilesQuery, isSameKernelBoot, kernelBootIdQuery, nodeUptimeQuery } from '../../../clients/linux/host.ts';
import { kernelPinsQuery, runningKernelQuery } from '../../../clients/linux/kernel.ts';
import { vmProcessesQuery } from '../../../clients/linux/processes.ts';
import { isNonConsoleTask } from '../../../clients/proxmox/pvesh.ts';
import { runQuery, runQueries } from '../../../clients/core/query.ts';
import { runningProgramsQuery } from '../clients/boot/soft-reboot.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { isShuttingDownQuery } from '../../../clients/linux/systemd.ts';
import { identifyGuest, identifyNode } from '../../../gates/dependencies.ts';
import { formatGuestTitle, needsEvacuation } from '../../../model/guests/guest.ts';
import { formatList } from '../../../model/text/format.ts';
import { buildPreRebootSummary } from '../../../model/cluster/node-summary.ts';
import type { HoldFacts } from '../../../model/cluster/node.ts';
import { emptyPackageSet } from '../../../model/packages/package-set.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { mapQueryResult, type QueryResult } from '../../../model/query-result.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { mustLeaveBeforeReboot, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import { fastRebootLabels, type FastRebootMethod, type RebootStep } from '../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext, type StepHandler } from '../../../engine/run-context.ts';
import { migrationTaskTypes } from '../checks/nodes/tasks.ts';
import { freshStateMaxAgeMs, waitForNodeChecksToPass } from './wait-for-checks.ts';
import { SingleUseStepCache, maxCachedResultAgeMs } from '../../../engine/per-run-state.ts';
import { isTransientError, UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { assertMachineNotOnHold } from '../../debian/machine-hold.ts';
import { buildOldKernelPause, renewKernelTrial, findKernelTrial } from './kernel-trial.ts';
import { readStorageDependencies } from '../discovery/dependencies.ts';
import { readGuestsOnNode } from '../discovery/live-guests.ts';
import { listActiveGuests } from '../discovery/node-selectors.ts';
import { chooseRebootMethod } from '../plan/reboot-method.ts';
import { unloadKexecKernel, loadKexecKernel } from './quick-boot.ts';
import { assertNodeIsShuttingDown, requestNodeReboot, wasUpBeforeRebootRequest } from './reboot-request.ts';
import { wasBootedByKexecQuery } from '../clients/boot/kexec.ts';
import { recordGuestsStoppingWithNode, filterRunningGuests } from '../migration/remaining-guests.ts';

/** Also how the node was (`PreRebootSummary`), for people; missing in a step that an older release began. */
interface BeforeReboot {
  readonly [key: string]: string;
  readonly bootId: string;
}

export const rebootHandler: StepHandler<RebootStep, BeforeReboot> = {
  // After a crash it is the only way to tell our reboot from an older one.
  remember: async ({ id, node }, context) => {
    const { bootId } = preRebootStateCache.put(id, await readPreRebootState(node, context), context);
    const seen = context.getClusterState();
    const { host } = getNodeOrThrow(seen, node);
    const storages = mapQueryResult(seen.storages, (all) => all.filter((storage) => storage.node === node));
    return { bootId, ...(host.answered ? buildPreRebootSummary(host.facts, storages) : {}) };
  },
  // Quorum, Ceph and whether the node will boot again need the whole cluster: `assertSafeToReboot` checks them right before the order.
  dependencies: ({ node }, _before, context) => {
    const seen = context.getClusterState();
    const guests = listActiveGuests(seen, node).filter((guest) => chooseEvacuationMethod(guest, seen, context.runtime.config) === 'leave');
    return readStorageDependencies([identifyNode(getNodeOrThrow(seen, node)), ...guests.map(identifyGuest)], context);
  },
  run: async (step, { bootId }, context) => {
    const { id, node, trial, by } = step;
    let last = await preRebootStateCache.takeOrQuery(id, context, () => readPreRebootState(node, context));
    // An order from before this process may be under way: while the node shuts down systemd refuses another.
    if (hasRestarted(by, bootId, last.bootId) || last.stopping) return;
    if (trial !== undefined) await renewKernelTrial(node, trial, bootId, context);
    let snapshot = await assertSafeToReboot(node, context);
    // A guest that is just being started, or is on its way here, has no process yet.
    if (!last.isQuiet) {
      await context.refreshClusterState();
      snapshot = await assertSafeToReboot(node, context);
    }
    const way = await prepareFastReboot(step, snapshot, last.bootId, context);
    try {
      // An earlier order may have been carried out meanwhile, and a guest that was started since goes down with the node.
      if (!last.isQuiet || context.runtime.ports.clock.elapsed() - last.atMs > maxCachedResultAgeMs)
        last = await readPreRebootState(node, context);
      if (hasRestarted(by, bootId, last.bootId)) return;
      assertMachineNotOnHold(node, last.hold, context);
      await assertNodeEmpty(node, snapshot, last.processes, context);
    } catch (error) {
      if (way === 'quick') await unloadKexecKernel(node, context);
      throw error;
    }
    await requestNodeReboot(node, way, context);
    await context.runtime.ports.shell.disconnect(context.hosts.get(node));
  },
  // Rejects while the node is down, and is asked again until the deadline.
  probe: async ({ node, expectedKernel, by }, { bootId }, context) => {
    const on = getHostShell(context, node);
    const boot = await runQuery(on, kernelBootIdQuery);
    const now = by === 'soft' && isSameKernelBoot(boot, bootId) ? await runQuery(on, bootIdQuery) : boot;
    if (!hasRestarted(by, bootId, now)) {
      await assertNodeIsShuttingDown(node, by, context);
      return { yes: false, seen: `${node} still answers from the boot before` };
    }
    const { upFor, kernel } = await runQueries(on, { upFor: nodeUptimeQuery, kernel: runningKernelQuery });
    if (!upFor.known || !kernel.known) throw new UnreadableStateError(getFirstFailureReason([upFor, kernel]));
    const running = kernel.value;
    if (wasUpBeforeRebootRequest(node, upFor.value.programsS, context))
      return {
        yes: false,
        seen: `${node} shows another boot id, but by its own uptime it has been up since before it was asked to reboot`,
      };
    if (by === 'soft' && isSameKernelBoot(now, bootId)) {
      await warnAboutSurvivingProcesses(node, upFor.value.programsS, context);
      return { yes: true, kernel: running, detail: `soft reboot, kernel ${running} goes on` };
    }
    const tried = findKernelTrial(node, context);
    if (tried !== undefined && running === tried.before) throw buildOldKernelPause(node, running, tried);
    if (expectedKernel !== undefined && running !== expectedKernel) {
      // As a person does whose new kernel does not boot; one that was pinned before the order would have been expected.
      const { pinned, pinnedForNextBoot } = await runQuery(on, kernelPinsQuery);
      if (pinned === running && pinnedForNextBoot === undefined)
        return {
          yes: true,
          kernel: running,
          detail: `kernel ${running}, which somebody has pinned since; ${expectedKernel} is not in use`,
        };
      throw new PauseError('reboot.old-kernel', {
        what: `${node} came back on another kernel than expected`,
        seen: `it runs ${running}, expected was ${expectedKernel}`,
        next: `find out why (proxmox-boot-tool kernel list and proxmox-boot-tool status on ${node}), reboot it by hand into ${expectedKernel}, then: proxroll resume`,
      });
    }
    if (by === 'quick' && (await runQuery(on, wasBootedByKexecQuery)))
      return { yes: true, kernel: running, detail: `quick boot, kernel ${running}` };
    const instead = by === undefined ? '' : `, with a normal boot instead of the ${fastRebootLabels[by]}`;
    return { yes: true, kernel: running, detail: `kernel ${running}${instead}` };
  },
  onTimeout: ({ node, trial, by }, seen) => ({
    code: 'reboot.deadline',
    reason: {
      what: `${node} has not come back from its reboot`,
      seen,
      next:
        trial === undefined
          ? `look at the console of ${node}${by === 'quick' ? '; switched off and on it boots normally;' : ','} then: proxroll resume`
          : `look at the console of ${node}; switched off and on it boots kernel ${trial.before}; then: proxroll resume`,
    },
  }),
};

/** A soft reboot that somebody else asked for is no boot. @param before boot id before the order */
function hasRestarted(by: RebootStep['by'], before: string, now: string): boolean {
  return by === 'soft' ? now !== before : !isSameKernelBoot(now, before);
}

/** After a pause the config may say something else, and somebody may have installed a kernel. @returns nothing for a normal reboot */
async function prepareFastReboot(
  step: RebootStep,
  snapshot: ClusterState,
  bootId: string,
  context: RunContext,
): Promise<FastRebootMethod | undefined> {
  const { node, by } = step;
  const isStill = by !== undefined && chooseRebootMethod(node, snapshot, context.runtime.config, emptyPackageSet).by === by;
  if (isStill && (by === 'soft' || (await loadKexecKernel(step, snapshot, bootId, context)))) return by;
  if (by === 'quick') await unloadKexecKernel(node, context);
  return undefined;
}

/** Units can ask to outlive soft reboots (SurviveFinalKillSignal in `man systemd.unit`). @param programsS since all others started */
async function warnAboutSurvivingProcesses(node: string, programsS: number, context: RunContext): Promise<void> {
  const programs = await runQuery(getHostShell(context, node), runningProgramsQuery);
  // Both times are told a moment apart, one of them in whole seconds.
  const names = [...new Set(programs.flatMap(({ name, forS }) => (forS > programsS + 5 ? [name] : [])))];
  if (names.length === 0) return;
  await context.record({
    type: 'warned',
    subject: node,
    what: `${formatList(names)} ran on through its soft reboot, and may still use replaced libraries`,
    next: `restart ${names.length === 1 ? 'it' : 'them'} on ${node}`,
  });
}

function getFirstFailureReason(readings: readonly QueryResult<unknown>[]): string {
  return readings.flatMap((reading) => (reading.known ? [] : [reading.why]))[0] ?? '';
}

const quorumTimeoutMs = 30_000;

const preRebootStateCache = new SingleUseStepCache<PreRebootState>();

interface PreRebootState {
  /** On the clock's `elapsed`; at most `momentMs` old when the node is asked to reboot. */
  readonly atMs: number;
  readonly bootId: string;
  readonly stopping: boolean;
  /** Process by vmid. */
  readonly processes: Readonly<Record<string, number>>;
  readonly hold: QueryResult<readonly HoldFacts[]>;
  /** No task of Proxmox VE runs there, and no other node moves a guest. */
  readonly isQuiet: boolean;
}

/** One round trip; the other nodes are asked at the same time. */
async function readPreRebootState(node: string, context: RunContext): Promise<PreRebootState> {
  // The tasks first: a guest whose start has ended since has a process.
  const queries = {
    stopping: isShuttingDownQuery,
    tasks: activeTasksQuery,
    bootId: bootIdQuery,
    processes: vmProcessesQuery,
    hold: holdFilesQuery(context.runtime.config.hold_paths),
  };
  const [{ stopping, tasks, bootId, processes, hold }, othersMove] = await Promise.all([
    runQueries(getHostShell(context, node), queries),
    mayOtherNodesBeMigrating(node, context),
  ]);
  if (!stopping.known || !bootId.known || !processes.known)
    throw new UnreadableStateError(getFirstFailureReason([stopping, bootId, processes]));
  const isQuiet = tasks.known && !tasks.value.some(isNonConsoleTask) && !othersMove;
  const atMs = context.runtime.ports.clock.elapsed();
  return { atMs, bootId: bootId.value, stopping: stopping.value, processes: processes.value, hold, isQuiet };
}

/** A task does not say where it moves its guest. @returns whether a node that answered at the last look moves one, or does not say */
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

/** Also counts the votes again. @throws PauseError */
async function assertSafeToReboot(node: string, context: RunContext): Promise<ClusterState> {
  const snapshot = await waitForNodeChecksToPass(node, context, { reboots: true }, freshStateMaxAgeMs);
  await assertQuorum(node, snapshot, context);
  return snapshot;
}

/** No guest may have been started here meanwhile, but for those that may go down with the node. @throws PauseError */
async function assertNodeEmpty(
  node: string,
  snapshot: ClusterState,
  processes: PreRebootState['processes'],
  context: RunContext,
): Promise<void> {
  if (!snapshot.guests.known) throw new UnreadableStateError(`nobody can say where the guests are: ${snapshot.guests.why}`);
  const { guests, strangers } = await readGuestsOnNode(node, snapshot.guests.value, processes, context);
  const here = await filterRunningGuests(
    guests.filter((guest) => mustLeaveBeforeReboot(guest, snapshot, context.runtime.config) || !needsEvacuation(guest)),
    context,
  );
  if (here.length + strangers.length > 0)
    throw new PauseError('reboot.unsafe', {
      what: `${node} must not reboot now: guests run on it`,
      seen: [...here.map(formatGuestTitle), ...strangers].join(', '),
      next: `find out who started them on ${node}, then: proxroll resume`,
    });
  await recordGuestsStoppingWithNode(node, { guests, snapshot }, context);
}

/** On votes counted this very moment. One may be away for a moment. @throws PauseError */
async function assertQuorum(node: string, snapshot: ClusterState, context: RunContext): Promise<void> {
  const { membership } = snapshot;
  if (membership.kind === 'lone') return;
  const { clock } = context.runtime.ports;
  const until = clock.elapsed() + quorumTimeoutMs;
  for (;;) {
    const now = await runQuery(getLocalShell(context), quorumQuery);
    if (membership.quorum.known && now.quorate && now.totalVotes >= membership.quorum.value.totalVotes) return;
    if (clock.elapsed() >= until || context.stop.aborted)
      throw new PauseError('reboot.unsafe', {
        what: `${node} must not reboot now: ${now.quorate ? 'votes are missing that were there a moment ago' : 'the cluster has no quorum'}`,
        seen: `${now.totalVotes} of ${now.expectedVotes} votes are present, ${now.threshold} are needed`,
        next: 'pvecm status; bring back who is missing there, then: proxroll resume',
      });
    await clock.sleep(2000, context.stop);
  }
}
