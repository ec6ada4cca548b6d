/** Waits until no preflight check blocks the run and all facts that the run needs have been read. */
import { runQueries } from '../../../clients/core/query.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { getNodeOrThrow, hasLeftCluster, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import {
  getPollIntervalMs,
  waitUntil,
  type PendingPoll,
  type PollResult,
  type Wait,
  waitForDuration,
} from '../../../engine/waiting/wait.ts';
import { isTransientError } from '../../../engine/errors/transient-errors.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { hideFollowOnFindings } from '../preflight-checks/follow-on-findings.ts';
import { runPreflightChecks } from '../preflight-checks/preflight.ts';
import { deferRebootBlockers } from '../preflight-checks/rollback-checks.ts';
import {
  updateHaSettleProgress,
  findUnsettledHaState,
  type HaSettleProgress,
  type UnsettledHaState,
} from '../discovery/guests/ha-settled.ts';
import { readPmxcfsVersion } from '../discovery/polling.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { findMissingDataForRebootDecision } from '../plan/reboot/reboot-decision.ts';
import { applyAcceptances } from '../../../gates/admission/acceptable-findings.ts';
import { listAcceptedIds } from '../../../model/run/acceptance.ts';
import { assertWindowOpen } from '../../../engine/time-budget/time-left.ts';
import {
  findKernelFaultPause,
  checkPatchedNodes,
  type PatchedNodesVerdict,
  listWorsenedNodeFindings,
  readStoragesOfPatchedNodes,
} from './verify/patched-nodes.ts';
import { listUnverifiedNodeFindings } from './verify/unverified-nodes.ts';
import { buildNodeStepId, type Step } from '../../../model/plan/step.ts';
import type { Obstacle } from '../../../model/run/obstacle.ts';
import { createBlockedPause, getAdviceWhileWaiting, joinAdvice } from './blocked-pause.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The last verdict on the nodes other than `node`. */
    otherNodes?: { readonly node: string; readonly atMs: number; readonly pause?: PauseError | undefined };
  }
}

/** A cluster state that is younger than this is reused before a reboot and after a resume. */
export const freshClusterStateMaxAgeMs = 15_000;

/**
 * How long the run waits for blocking findings to clear. Many causes go away within this time, such as a short task, a change of the HA
 * master, or missing metrics after a boot.
 */
const blockerTimeoutMs = 120_000;
const minPollIntervalMs = 10_000;
/** The longest interval between polls during a long wait. Polling slows down because each poll costs every node a second of CPU time. */
const maxPollIntervalMs = 5 * 60_000;
/** The user is only warned that the run is waiting once the wait has lasted this long. */
const waitWarningDelayMs = 15_000;

/**
 * Polls the cluster until no preflight check blocks the run. The function waits for up to two minutes. It waits longer if all remaining
 * problems will clear by themselves, such as a running backup or a storage that is coming back online.
 *
 * @param subject The machine that warnings are about.
 * @param maxStateAgeMs The cached cluster state is used for the first check if it is younger than this and no guest has moved since.
 * @param longTimeoutMs The limit for the longer wait.
 * @returns The cluster state that passed the checks.
 * @throws PauseError that lists every blocking finding, or says that the maintenance window has closed.
 * @throws CancelRequestedError
 */
export function waitForChecksToPass(
  context: RunContext,
  subject: string,
  checks: (cluster: ClusterState) => readonly Finding[] | Promise<readonly Finding[]>,
  maxStateAgeMs = 0,
  longTimeoutMs = 0,
): Promise<ClusterState> {
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  let timeoutMs = blockerTimeoutMs;
  // When a slow problem such as a backup has cleared, the poll backoff is reset for any problems that remain.
  let [sinceMs, wasSlow] = [0, false];
  const poll = pollClusterState(maxStateAgeMs, context, async (cluster): Promise<PollResult<ClusterState>> => {
    const blocking = listUnacceptedBlockers(await checks(cluster), context);
    if (blocking.length === 0) return { value: cluster };
    // The timer resumes a run that waits for its next window, but not one that waits for a person.
    if (blocking.some(({ check }) => check === 'window')) assertWindowOpen(`the work on ${subject} cannot continue`, context);
    const waitedMs = clock.elapsed() - beganMs;
    const limitMs = Math.max(blockerTimeoutMs, Math.min(longTimeoutMs, getSelfClearingTimeoutMs(blocking)));
    const isSlow = limitMs > blockerTimeoutMs;
    if (isSlow) timeoutMs = limitMs;
    else if (wasSlow) {
      // A problem that appears during a long wait, such as missing memory metrics, gets the full `blockerTimeoutMs` to clear. That time
      // is counted from this poll, because the previous one may be several minutes old.
      sinceMs = waitedMs;
      timeoutMs = Math.min(sinceMs, longTimeoutMs) + blockerTimeoutMs;
    }
    wasSlow = isSlow;
    const shown = hideFollowOnFindings(blocking, cluster, context.runtime.config);
    const headline = shown.map((finding) => finding.headline).join('; ');
    const advice = joinAdvice(shown);
    return {
      waitingFor: `this problem to clear: ${headline}`,
      advice,
      noticeKey: String(limitMs),
      timeoutMs,
      limitMs,
      afterMs: getPollIntervalMs(waitedMs - sinceMs, minPollIntervalMs, maxPollIntervalMs),
      onTimeout: () => {
        throw createBlockedPause(blocking, shown);
      },
    };
  });
  const notice = { subject, afterMs: waitWarningDelayMs, cleared: 'the problem has cleared, and the run continues' };
  return waitUntil({ purpose: 'precondition', timeoutMs, pollMs: minPollIntervalMs, notice, poll }, context);
}

function listUnacceptedBlockers(findings: readonly Finding[], context: RunContext): readonly Finding[] {
  return applyAcceptances(findings, listAcceptedIds(context.state()), 'resume').filter(isBlockingFinding);
}

/** How long the run waits for an unavailable storage, which may be served by a guest that is still booting. */
const storageTimeoutMs = 10 * 60_000;

/**
 * Returns how long to wait for the blocking findings to clear by themselves, or 0 if they will not clear.
 *
 * There is no limit for backups, clones and manual migrations, or for the guest locks that they hold. The limit is a few minutes for an
 * unavailable storage, and for guests that cannot migrate because of it.
 */
function getSelfClearingTimeoutMs(blocking: readonly Finding[]): number {
  const only = (expected: RegExp) => blocking.every(({ check: word, passes }) => passes === true || expected.test(word));
  if (blocking.some(({ check: word }) => word === 'storages')) return only(/^(guest-locks|storages|guest-moves)$/) ? storageTimeoutMs : 0;
  return blocking.some(({ passes }) => passes === true) && only(/^guest-locks$/) ? Number.POSITIVE_INFINITY : 0;
}

/**
 * Creates a poll that reads the cluster state and passes it to `judge`. A transient error, such as an unresponsive local node, is thrown
 * only if it lasts until the timeout.
 *
 * @param maxStateAgeMs The cached state serves as the first observation if it is younger than this.
 */
function pollClusterState<T>(
  maxStateAgeMs: number,
  context: RunContext,
  judge: (cluster: ClusterState) => PollResult<T> | Promise<PollResult<T>>,
): Wait<T>['poll'] {
  let last: PollResult<T> | undefined;
  return async () => {
    try {
      const isFresh = last === undefined && context.getClusterStateAgeMs() < maxStateAgeMs;
      const cluster = isFresh ? context.getClusterState() : await context.refreshClusterState();
      const { clock } = context.runtime.ports;
      const beganMs = clock.elapsed();
      last = await judge(cluster);
      // A query of `judge` may have timed out because its node has gone down since the cluster state was read.
      if ('value' in last && clock.elapsed() - beganMs > freshClusterStateMaxAgeMs) last = await judge(await context.refreshClusterState());
      return last;
    } catch (error) {
      if (!isTransientError(error)) throw error;
      return {
        ...last,
        waitingFor: `this problem to clear: ${error.message}`,
        onTimeout: () => {
          throw error;
        },
      };
    }
  };
}

/**
 * Waits for the checks that must pass before patching of a node starts or continues, and until the nodes that the run has patched are as
 * healthy as before. See `waitForChecksToPass` for the timeouts.
 *
 * @param options Set `reboots` if the node is about to reboot.
 */
export async function waitForNodeChecksToPass(
  node: string,
  context: RunContext,
  options: { readonly reboots?: true } = {},
  maxStateAgeMs = 0,
  longTimeoutMs = 0,
): Promise<ClusterState> {
  // Right before a reboot nothing may age the cluster state, and the patched nodes were asked when this turn began.
  const readStorages = () => (options.reboots === true ? Promise.resolve(new Map()) : readStoragesOfPatchedNodes(context));
  // The first read runs beside that of the cluster state. If it fails, the first poll throws its error.
  const firstRead = [readStorages()];
  firstRead[0]?.catch(() => undefined);
  const listFindings = async (state: ClusterState): Promise<readonly Finding[]> => {
    const patched = listWorsenedNodeFindings(node, state, await (firstRead.pop() ?? readStorages()), context);
    const worse = patched.filter(({ severity }) => severity === 'blocker');
    // The other checks would report the symptoms of a bad update as failed hardware, with advice that does harm.
    if (worse.length > 0) return worse;
    const unverified = await listUnverifiedNodeFindings(node, state, context);
    if (unverified.length > 0) return unverified;
    const findings = buildNodeChecks(node, context, options)(state);
    return listUnacceptedBlockers(findings, context).length > 0 ? findings : patched;
  };
  const cluster = await waitForChecksToPass(context, node, listFindings, maxStateAgeMs, longTimeoutMs);
  const pause = await findKernelFaultPause(node, cluster, context);
  if (pause !== undefined) throw pause;
  context.perRun.otherNodes = { node, atMs: context.runtime.ports.clock.elapsed() };
  return cluster;
}

/** Repeats the checks from the beginning of a node's turn, for a step whose start was delayed. */
export function repeatNodeChecks({ machine }: Pick<Step, 'machine'>, context: RunContext): Promise<ClusterState> {
  return waitForNodeChecksToPass(machine, context, {}, 0, minutesToMs(context.runtime.config.deadlines.drain));
}

/** The step condition that no patched node has got worse. A verdict costs several commands, so a complete one is used for some seconds. */
export async function findUnhealthyNode(step: Pick<Step, 'machine' | 'kind'>, context: RunContext): Promise<Obstacle | undefined> {
  const { machine } = step;
  const { perRun } = context;
  const { clock } = context.runtime.ports;
  // A half-installed node is completed even if another one has got worse. The checks before its reboot still hold it back.
  if (hasHalfInstalledPackages(machine, context.getClusterState())) return undefined;
  if (perRun.otherNodes?.node !== machine || clock.elapsed() - perRun.otherNodes.atMs > minPollIntervalMs) {
    const found: PatchedNodesVerdict = beginsTurn(step, context)
      ? { pause: await checkOtherNodes(machine, context) }
      : await checkPatchedNodes('disruption', machine, context);
    perRun.otherNodes = { node: machine, pause: found.pause, atMs: found.isPartial === true ? -Infinity : clock.elapsed() };
  }
  const { pause } = perRun.otherNodes;
  if (pause === undefined) return undefined;
  const timeoutMs = pause.code === 'check.blocked' ? blockerTimeoutMs : 0;
  const advice = getAdviceWhileWaiting(pause);
  return { kind: 'node', waitingFor: `this problem to clear: ${pause.reason.headline}`, advice, timeoutMs, pause };
}

function hasHalfInstalledPackages(node: string, cluster: ClusterState): boolean {
  const { host } = getNodeOrThrow(cluster, node);
  return host.answered && host.facts.dpkgAudit.known && host.facts.dpkgAudit.value !== '';
}

/** A node's turn has not begun while its drain waits for its first guest, for example during a backup or a hook. */
function beginsTurn({ machine, kind }: Pick<Step, 'machine' | 'kind'>, context: RunContext): boolean {
  const { guests, steps } = context.state();
  const hasBegun =
    guests.some(({ from, end }) => from === machine && end !== 'stayed') ||
    (['maintenance-on', 'upgrade'] as const).some((earlier) => steps.get(buildNodeStepId(machine, earlier))?.status === 'done');
  return kind === 'maintenance-on' || (kind === 'drain' && !hasBegun);
}

/** To begin a turn, all other nodes must be online too. The node's own checks would object to a guest that its drain is waiting for. */
async function checkOtherNodes(node: string, context: RunContext): Promise<PauseError | undefined> {
  const storages = await readStoragesOfPatchedNodes(context);
  const cluster = context.getClusterStateAgeMs() < minPollIntervalMs ? context.getClusterState() : await context.refreshClusterState();
  const findings = [...listOfflineNodeFindings(node, cluster, context), ...listWorsenedNodeFindings(node, cluster, storages, context)];
  const blocking = listUnacceptedBlockers(findings, context);
  return blocking.length > 0 ? createBlockedPause(blocking) : findKernelFaultPause(node, cluster, context);
}

/** Waits before an interrupted upgrade is repeated. The remaining checks would object to what its first attempt has left. */
export async function waitForOtherNodesOnline(node: string, cluster: ClusterState, context: RunContext): Promise<void> {
  const listFindings = (state: ClusterState) => listOfflineNodeFindings(node, state, context);
  if (listFindings(cluster).some(isBlockingFinding)) await waitForChecksToPass(context, node, listFindings);
}

/** A restarting LRM waits until a master has frozen its services, which never happens to one whose migration it has yet to begin. */
export async function waitForIdleHaManager(node: string, context: RunContext): Promise<void> {
  const listFindings = (state: ClusterState) => buildNodeChecks(node, context, {})(state).filter(({ check }) => check === 'ha');
  await waitForChecksToPass(context, node, listFindings, freshClusterStateMaxAgeMs);
}

function listOfflineNodeFindings(node: string, cluster: ClusterState, context: RunContext): readonly Finding[] {
  return buildNodeChecks(node, context, {})(cluster).filter(({ check, subject }) => check === 'online' && subject !== node);
}

/** Waits for the Ceph checks that concern the whole cluster. The other checks are about guests and reboots, which a restart does not involve. */
export function waitForHealthyCeph(node: string, context: RunContext): Promise<ClusterState> {
  const { config } = context.runtime;
  const { run, temporaryChanges } = context.state();
  const listFindings = (cluster: ClusterState) =>
    runPreflightChecks(cluster, config, { when: 'before-node', node, run, temporaryChanges, reboots: true }).filter(
      ({ check, subject }) => check === 'ceph' && subject === 'cluster',
    );
  return waitForChecksToPass(context, node, listFindings, 0, minutesToMs(config.deadlines.drain));
}

/**
 * Returns whether the run must wait for the reboot checks before it even prepares the reboot. It must wait in two cases:
 * - The reboot is blocked only by slow work, such as a backup.
 * - The node would fail to boot, or boot a kernel that has failed on another, in which case no boot entry may be set.
 */
export function mustWaitBeforePreparingReboot(node: string, context: RunContext): boolean {
  return (
    isRebootBlockedOnlyBySlowWork(node, context) ||
    listRebootBlockers(node, context).some(({ check }) => ['next-boot', 'boot-loader', 'failed-kernel'].includes(check))
  );
}

export function isRebootBlockedOnlyBySlowWork(node: string, context: RunContext): boolean {
  return getSelfClearingTimeoutMs(listRebootBlockers(node, context)) > blockerTimeoutMs;
}

function listRebootBlockers(node: string, context: RunContext): readonly Finding[] {
  return listUnacceptedBlockers(buildNodeChecks(node, context, { reboots: true })(context.getClusterState()), context);
}

function buildNodeChecks(
  node: string,
  context: RunContext,
  options: { readonly reboots?: true },
): (seen: ClusterState) => readonly Finding[] {
  const { run, temporaryChanges, protectedGuests } = context.state();
  const scope = { when: 'before-node', node, run, temporaryChanges, protectedGuests, ...options } as const;
  const { config } = context.runtime;
  if (isKernelRollbackPrepared(context)) return (seen) => runPreflightChecks(seen, config, scope);
  return (seen) => deferRebootBlockers(runPreflightChecks(seen, config, scope), seen, config);
}

/** Returns whether the run has rejected the bad kernel and, unless an administrator had done so, pinned the previous one. */
export function isKernelRollbackPrepared(context: RunContext): boolean {
  const steps = [...context.state().steps.values()].filter(({ step }) => step.kind === 'reject' || step.kind === 'pin-kernel');
  return steps.length > 0 && steps.every(({ status }) => status === 'done');
}

/** Returns whether a quorum vote is missing or the votes are unknown. This takes one local query instead of a full cluster observation. */
export async function mayBeMissingQuorumVotes(context: RunContext): Promise<boolean> {
  if (context.getClusterState().membership.kind === 'lone') return false;
  const { votes } = await runQueries(getLocalShell(context), { votes: quorumQuery });
  return !votes.known || !votes.value.quorate || votes.value.totalVotes < votes.value.expectedVotes;
}

/**
 * Waits until all the facts that decide the node's reboot are known. A freshly patched node may be unreachable while sshd restarts.
 *
 * @param maxStateAgeMs The cached state serves as the first observation if it is younger than this.
 * @throws PauseError
 */
export function waitForNodeFacts(node: string, context: RunContext, maxStateAgeMs = 0): Promise<ClusterState> {
  const poll = pollClusterState(maxStateAgeMs, context, (cluster): PollResult<ClusterState> => {
    const unread = findMissingDataForRebootDecision(node, cluster);
    if (unread === undefined) return { value: cluster };
    return {
      waitingFor: `this problem to clear: ${unread}`,
      onTimeout: () => {
        throw new PauseError('host.silent', {
          headline: getNodeOrThrow(cluster, node).host.answered
            ? `cannot continue with ${node} because some of its state could not be read`
            : `${node} is not responding`,
          evidence: unread,
          suspects: [node],
          advice: rich`check ${node}, then: ${cmd`proxroll resume`}`,
        });
      },
    };
  });
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.rejoin);
  // A resumed run must find out how an interrupted upgrade or reboot has ended, before it can safely pause or undo anything.
  const isChanging = [...context.state().steps.values()].some(
    ({ step, status }) => step.machine === node && status === 'in-flight' && (step.kind === 'upgrade' || step.kind === 'reboot'),
  );
  return waitUntil({ purpose: isChanging ? 'completion' : 'precondition', timeoutMs, pollMs: 5000, maxPollMs: 30_000, poll }, context);
}

/**
 * Waits at the end of a run until all patched nodes, and all nodes that host guests named in the plan, are online. An offline node needs
 * the administrator's attention, and its guests cannot move back until it is up. If all quorum votes are present, the check takes only one
 * local query.
 *
 * @throws PauseError
 */
export async function waitForNodesOnline(context: RunContext): Promise<void> {
  const { run, temporaryChanges, plan, nodesDone, node: own } = context.state();
  // Only Proxmox VE nodes are considered. In a resumed run, `nodesDone` may also list guests and other machines that later stages have
  // patched.
  const patched = nodesDone
    .filter(({ stage, packages, rebooted }) => stage === undefined && (packages > 0 || rebooted))
    .map(({ machine }) => machine)
    .filter((node) => !hasLeftCluster(context.getClusterState(), node));
  const plannedVmids = new Set(plan?.nodePlans.flatMap(({ guests }) => guests.map(({ vmid }) => vmid)));
  if (!(await mayBeMissingQuorumVotes(context))) return;
  await waitForChecksToPass(context, own, (seen) => {
    const hosting = seen.guests.known ? seen.guests.value.filter(({ vmid }) => plannedVmids.has(vmid)).map(({ node }) => node) : [];
    return [...new Set([...patched, ...hosting])]
      .filter((node) => !hasLeftCluster(seen, node))
      .flatMap((node) =>
        runPreflightChecks(seen, context.runtime.config, { when: 'before-node', node, run, temporaryChanges }).filter(
          ({ subject, check: word }) => subject === node && (word === 'online' || word === 'ssh'),
        ),
      );
  });
  const { ha } = context.getClusterState();
  if (ha.known && ha.value.kind === 'unused') return;
  // For some seconds after a node has rejoined, its guests still have the status that they had before it went offline.
  await waitForDuration(haRoundMs, context);
  await waitForHaToSettle(patched, context);
}

/**
 * The longest interval between polls, which equals one cycle of the HA manager. Polling resumes sooner when the HA manager writes to
 * pmxcfs, but not when only a guest's status changes.
 */
const haRoundMs = 10_000;

/**
 * Waits until the HA services have settled, because a node that was briefly offline may have left an HA guest stopped and locked.
 *
 * @throws PauseError
 */
function waitForHaToSettle(nodes: readonly string[], context: RunContext): Promise<void> {
  const { clock } = context.runtime.ports;
  const { maintenance, guest } = context.runtime.config.deadlines;
  const limitMs = minutesToMs(maintenance + guest);
  const beganMs = clock.elapsed();
  let progress: HaSettleProgress = { sinceMs: beganMs, services: Number.POSITIVE_INFINITY };
  let last: { readonly files: string | undefined; readonly atMs: number; readonly pending: PendingPoll<void> } | undefined;
  const poll = async (): Promise<PollResult<void>> => {
    const files = await readPmxcfsVersion(context);
    if (last !== undefined && files === last.files && clock.elapsed() - last.atMs < haRoundMs) return last.pending;
    const unsettled = await readUnsettledHaState(nodes, context);
    if (unsettled === undefined) return { value: undefined };
    const { evidence, advice, isPermanent } = unsettled;
    progress = updateHaSettleProgress(unsettled, progress, clock.elapsed());
    const pending: PendingPoll<void> = {
      waitingFor: `HA services to reach a stable state after a node was offline: ${evidence}`,
      advice,
      timeoutMs: isPermanent ? 0 : progress.sinceMs - beganMs + limitMs,
      limitMs,
      onTimeout: () => {
        const headline = 'HA services have not reached a stable state since a node went offline';
        throw new PauseError('maintenance.deadline', { headline, evidence, advice });
      },
    };
    last = { files, atMs: clock.elapsed(), pending };
    return pending;
  };
  return waitUntil(
    { purpose: 'precondition', timeoutMs: limitMs, pollMs: 1000, notice: { subject: 'cluster', afterMs: 0 }, poll },
    context,
  );
}

async function readUnsettledHaState(nodes: readonly string[], context: RunContext): Promise<UnsettledHaState | undefined> {
  try {
    const { cluster } = await refreshClusterState(context);
    return nodes.map((node) => findUnsettledHaState(node, cluster)).find((one) => one !== undefined);
  } catch (error) {
    if (!isTransientError(error)) throw error;
    const advice = rich`check the output of ${cmd`ha-manager status`}, then: ${cmd`proxroll resume`}`;
    return { evidence: error.message, advice, progress: [], isPermanent: false, services: Number.POSITIVE_INFINITY };
  }
}
