/** Waits until no preflight check blocks the run and all facts that the run needs have been read. */
import { runQueries } from '../../../clients/core/query.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { createUserRequestedPauseError, CancelRequestedError } from '../../../engine/lifecycle/control-requests.ts';
import { getPollIntervalMs } from '../../../engine/steps/waiting.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { runPreflightChecks } from '../checks/preflight.ts';
import { updateHaSettleProgress, findUnsettledHaState, type HaSettleProgress, type UnsettledHaState } from '../discovery/ha-settled.ts';
import { readPmxcfsVersion, waitForPmxcfsChange } from '../discovery/polling.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { findMissingDataForRebootDecision } from '../plan/reboot-decision.ts';
import { applyAcceptances, listAcceptableFindings } from '../../../gates/acceptance.ts';
import { listAcceptedIds } from '../../../model/run/acceptance.ts';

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
 * @param longTimeoutMs The limit for the longer wait. The administrator can pause or stop the run during that wait, so callers must only
 * set this while no change is in progress.
 * @returns The cluster state that passed the checks.
 * @throws PauseError that lists every blocking finding.
 */
export async function waitForChecksToPass(
  context: RunContext,
  subject: string,
  checks: (cluster: ClusterState) => readonly Finding[],
  maxStateAgeMs = 0,
  longTimeoutMs = 0,
): Promise<ClusterState> {
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  let deadlineMs = beganMs + blockerTimeoutMs;
  const warnedTimeouts = new Set<number>();
  // When a slow problem such as a backup has cleared, the poll backoff and the warning delay are reset for any problems that remain.
  let [sinceMs, wasSlow] = [beganMs, false];
  let fresh = context.getClusterStateAgeMs() < maxStateAgeMs;
  for (;;) {
    const isLastAttempt = clock.elapsed() >= deadlineMs || context.stop.aborted;
    const cluster = fresh ? context.getClusterState() : await tryRefreshState(context, isLastAttempt);
    fresh = false;
    const blocking = cluster === undefined ? [] : listUnacceptedBlockers(checks(cluster), context);
    if (cluster !== undefined && blocking.length === 0) return cluster;
    const waitedFor = blocking.map(({ what }) => what).join('; ');
    const next = [...new Set(blocking.map((finding) => finding.next))].join('; ');
    const timeoutMs = Math.max(blockerTimeoutMs, Math.min(longTimeoutMs, getSelfClearingTimeoutMs(blocking)));
    const isSlow = timeoutMs > blockerTimeoutMs;
    if (isSlow) deadlineMs = Math.min(clock.elapsed() + blockerTimeoutMs, beganMs + timeoutMs);
    else if (wasSlow) {
      // A problem that appears during a long wait, such as missing memory metrics, gets the full `blockerTimeoutMs` to clear. That time
      // is counted from this poll, because the previous one may be several minutes old.
      sinceMs = clock.elapsed();
      deadlineMs = Math.min(sinceMs, beganMs + longTimeoutMs) + blockerTimeoutMs;
    }
    wasSlow = isSlow;
    if (isLastAttempt && cluster !== undefined && clock.elapsed() >= deadlineMs)
      throw new PauseError('check.blocked', {
        what: waitedFor,
        seen: blocking.map(({ seen }) => seen).join('; '),
        next: `${next}; then: proxroll resume`,
        ...(blocking.some(({ id }) => id !== undefined) ? { acceptable: listAcceptableFindings(blocking) } : {}),
      });
    if (context.stop.aborted && cluster !== undefined) throw buildStoppedPause(waitedFor);
    if (!warnedTimeouts.has(timeoutMs) && cluster !== undefined && clock.elapsed() - sinceMs >= waitWarningDelayMs) {
      warnedTimeouts.add(timeoutMs);
      const what = `waiting up to ${formatDuration(timeoutMs)} for this problem to clear: ${waitedFor}`;
      await context.record({ type: 'warned', subject, what, next });
    }
    const nextMs = clock.elapsed() + getPollIntervalMs(clock.elapsed() - sinceMs, minPollIntervalMs, maxPollIntervalMs);
    do {
      if (isSlow) await honourControlRequest(waitedFor, context);
      await clock.sleep(Math.min(minPollIntervalMs, nextMs - clock.elapsed()), context.stop);
    } while (clock.elapsed() < nextMs && !context.stop.aborted);
  }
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

/** Throws if the administrator has asked the run to pause or stop. */
async function honourControlRequest(waitedFor: string, context: RunContext): Promise<void> {
  const request = await context.readControlRequest();
  if (request === 'stop') throw new CancelRequestedError(`asked to stop while waiting for this problem to clear: ${waitedFor}`);
  if (request === 'pause') throw createUserRequestedPauseError(`the run was waiting for this problem to clear: ${waitedFor}`);
}

/** Builds the `PauseError` for the case that proxroll is stopped while it waits for the checks to pass. */
function buildStoppedPause(waitedFor: string): PauseError {
  return new PauseError('asked', {
    what: 'the run was asked to stop',
    seen: `the run was waiting for this problem to clear: ${waitedFor}`,
    next: 'continue with: proxroll resume',
  });
}

/**
 * Reads the cluster state again. After a transient error, such as an unresponsive local node, the function returns `undefined`, or rethrows
 * the error if this was the last attempt.
 */
async function tryRefreshState(context: RunContext, isLastAttempt: boolean): Promise<ClusterState | undefined> {
  try {
    return await context.refreshClusterState();
  } catch (error) {
    if (isLastAttempt || !isTransientError(error)) throw error;
    return undefined;
  }
}

/**
 * Waits for the checks that must pass before patching of a node starts or continues. See `waitForChecksToPass` for the timeouts.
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
  return await waitForChecksToPass(context, node, buildNodeChecks(node, context, options), maxStateAgeMs, longTimeoutMs);
}

/**
 * Returns whether the run must wait for the reboot checks before it even prepares the reboot. It must wait in two cases:
 * - The reboot is blocked only by slow work, such as a backup.
 * - The node would fail to boot, in which case no boot entry may be set.
 */
export function mustWaitBeforePreparingReboot(node: string, context: RunContext): boolean {
  const blockers = listUnacceptedBlockers(buildNodeChecks(node, context, { reboots: true })(context.getClusterState()), context);
  return (
    getSelfClearingTimeoutMs(blockers) > blockerTimeoutMs ||
    blockers.some(({ check: word }) => word === 'next-boot' || word === 'boot-loader')
  );
}

function buildNodeChecks(
  node: string,
  context: RunContext,
  options: { readonly reboots?: true },
): (seen: ClusterState) => readonly Finding[] {
  const { run, loans } = context.state();
  return (seen) => runPreflightChecks(seen, context.runtime.config, { when: 'before-node', node, run, loans, ...options });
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
export async function waitForNodeFacts(node: string, context: RunContext, maxStateAgeMs = 0): Promise<ClusterState> {
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  const deadlineMs = beganMs + minutesToMs(context.runtime.config.deadlines.rejoin);
  let fresh = context.getClusterStateAgeMs() < maxStateAgeMs;
  for (;;) {
    const isLastAttempt = clock.elapsed() >= deadlineMs || context.stop.aborted;
    const cluster = fresh ? context.getClusterState() : await tryRefreshState(context, isLastAttempt);
    fresh = false;
    const unread = cluster === undefined ? undefined : findMissingDataForRebootDecision(node, cluster);
    if (cluster !== undefined && unread === undefined) return cluster;
    if (isLastAttempt && cluster !== undefined && clock.elapsed() < deadlineMs) throw buildStoppedPause(unread ?? '');
    if (isLastAttempt && cluster !== undefined)
      throw new PauseError('host.silent', {
        what: getNodeOrThrow(cluster, node).host.answered
          ? `cannot continue with ${node} because some of its state could not be read`
          : `${node} is not responding`,
        seen: unread ?? '',
        next: `check ${node}, then: proxroll resume`,
      });
    await clock.sleep(getPollIntervalMs(clock.elapsed() - beganMs, 5000, 30_000), context.stop);
  }
}

/**
 * Waits at the end of a run until all patched nodes, and all nodes that host guests named in the plan, are online. An offline node needs
 * the administrator's attention, and its guests cannot move back until it is up. If all quorum votes are present, the check takes only one
 * local query.
 *
 * @throws PauseError
 */
export async function waitForNodesOnline(context: RunContext): Promise<void> {
  const { run, loans, plan, nodesDone, node: own } = context.state();
  // Only Proxmox VE nodes are considered. In a resumed run, `nodesDone` may also list guests and other machines that later stages have
  // patched.
  const patched = nodesDone
    .filter(({ stage, packages, rebooted }) => stage === undefined && (packages > 0 || rebooted))
    .map(({ node }) => node);
  const plannedVmids = new Set(plan?.tracks.flatMap(({ guests }) => guests.map(({ vmid }) => vmid)));
  if (!(await mayBeMissingQuorumVotes(context))) return;
  await waitForChecksToPass(context, own, (seen) => {
    const hosting = seen.guests.known ? seen.guests.value.filter(({ vmid }) => plannedVmids.has(vmid)).map(({ node }) => node) : [];
    return [...new Set([...patched, ...hosting])].flatMap((node) =>
      runPreflightChecks(seen, context.runtime.config, { when: 'before-node', node, run, loans }).filter(
        ({ subject, check: word }) => subject === node && (word === 'online' || word === 'ssh'),
      ),
    );
  });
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
async function waitForHaToSettle(nodes: readonly string[], context: RunContext): Promise<void> {
  const { clock } = context.runtime.ports;
  const { maintenance, guest } = context.runtime.config.deadlines;
  const timeoutMs = minutesToMs(maintenance + guest);
  let last: HaSettleProgress = { sinceMs: clock.elapsed(), services: Number.POSITIVE_INFINITY };
  for (let hasWarned = false; ; hasWarned = true) {
    const files = await readPmxcfsVersion(context);
    const unsettled = await readUnsettledHaState(nodes, context);
    if (unsettled === undefined) return;
    const { seen, next } = unsettled;
    if (context.stop.aborted) throw buildStoppedPause(seen);
    last = updateHaSettleProgress(unsettled, last, clock.elapsed());
    if (unsettled.isPermanent || clock.elapsed() - last.sinceMs >= timeoutMs)
      throw new PauseError('maintenance.deadline', {
        what: 'HA services have not reached a stable state since a node went offline',
        seen,
        next,
      });
    const what = `a node was offline; waiting up to ${formatDuration(timeoutMs)} for HA services to reach a stable state: ${seen}`;
    if (!hasWarned) await context.record({ type: 'warned', subject: 'cluster', what, next });
    await waitForPmxcfsChange(files, haRoundMs, context);
  }
}

async function readUnsettledHaState(nodes: readonly string[], context: RunContext): Promise<UnsettledHaState | undefined> {
  try {
    const { snapshot: cluster } = await refreshClusterState(context);
    return nodes.map((node) => findUnsettledHaState(node, cluster)).find((one) => one !== undefined);
  } catch (error) {
    if (!isTransientError(error)) throw error;
    const next = 'check the output of ha-manager status, then: proxroll resume';
    return { seen: error.message, next, progress: [], isPermanent: false, services: Number.POSITIVE_INFINITY };
  }
}
