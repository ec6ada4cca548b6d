/** Waits until nothing speaks against continuing, and everything that matters is known. */
import { runQueries } from '../../../clients/core/query.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { createRequestedPause, CancelRequestedError } from '../../../engine/lifecycle/control-requests.ts';
import { getPollIntervalMs } from '../../../engine/steps/waiting.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { runPreflightChecks } from '../checks/preflight.ts';
import { updateHaSettleProgress, findUnsettledHaState, type HaSettleProgress, type UnsettledHaState } from '../discovery/ha-settled.ts';
import { readPmxcfsVersion, waitForPmxcfsChange } from '../discovery/polling.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { findUnreadableRebootFact } from '../plan/reboot-decision.ts';

/** Before a node goes down, or continues after a pause, a look that is younger than this is enough. */
export const freshStateMaxAgeMs = 15_000;

/** Some states pass by themselves: a short task, an HA master that is just changing, metrics after a boot. */
const blockerTimeoutMs = 120_000;
const minPollIntervalMs = 10_000;
/** A look at everything costs each node a second of a core, so what takes hours is looked at this often. */
const maxPollIntervalMs = 5 * 60_000;
/** A shorter wait is not told. */
const waitWarningDelayMs = 15_000;

/**
 * Looks at the site until nothing blocks, for two minutes at most, and for up to `workMs` while all that blocks is work of others that ends
 * by itself, or a storage.
 * @param subject the machine that waits
 * @param freshMs a last look that is younger than this, and from after guests were moved, is taken for the first one
 * @param workMs only where nothing is begun yet: a person may ask for a pause or an end meanwhile
 * @returns the look that was clear @throws PauseError that names every finding that blocks; CancelRequestedError
 */
export async function waitForChecksToPass(
  context: RunContext,
  subject: string,
  checks: (snapshot: ClusterState) => readonly Finding[],
  freshMs = 0,
  workMs = 0,
): Promise<ClusterState> {
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  let until = beganMs + blockerTimeoutMs;
  const told = new Set<number>();
  // What comes after the work of others is also looked at again soon, and told only when it lasts.
  let [sinceMs, wasSlow] = [beganMs, false];
  let fresh = context.getClusterStateAgeMs() < freshMs;
  for (;;) {
    const late = clock.elapsed() >= until || context.stop.aborted;
    const snapshot = fresh ? context.getClusterState() : await tryRefreshState(context, late);
    fresh = false;
    const blocking = snapshot === undefined ? [] : checks(snapshot).filter(isBlockingFinding);
    if (snapshot !== undefined && blocking.length === 0) return snapshot;
    const waitedFor = blocking.map(({ what }) => what).join('; ');
    const next = [...new Set(blocking.map((finding) => finding.next))].join('; ');
    const forMs = Math.max(blockerTimeoutMs, Math.min(workMs, getSelfClearingTimeoutMs(blocking)));
    const isSlow = forMs > blockerTimeoutMs;
    if (wasSlow && !isSlow) sinceMs = clock.elapsed();
    wasSlow = isSlow;
    // What comes after the work of others, such as memory that is not reported yet, is given its own time.
    if (isSlow) until = Math.min(clock.elapsed() + blockerTimeoutMs, beganMs + forMs);
    if (late && snapshot !== undefined && clock.elapsed() >= until)
      throw new PauseError('check.blocked', {
        what: waitedFor,
        seen: blocking.map(({ seen }) => seen).join('; '),
        next: `${next}; then: proxroll resume`,
      });
    if (context.stop.aborted && snapshot !== undefined) throw buildStoppedPause(waitedFor);
    if (!told.has(forMs) && snapshot !== undefined && clock.elapsed() - sinceMs >= waitWarningDelayMs) {
      told.add(forMs);
      const what = `the run waits up to ${formatDuration(forMs)} for this to pass: ${waitedFor}`;
      await context.record({ type: 'warned', subject, what, next });
    }
    const nextMs = clock.elapsed() + getPollIntervalMs(clock.elapsed() - sinceMs, minPollIntervalMs, maxPollIntervalMs);
    do {
      if (isSlow) await honourControlRequest(waitedFor, context);
      await clock.sleep(Math.min(minPollIntervalMs, nextMs - clock.elapsed()), context.stop);
    } while (clock.elapsed() < nextMs && !context.stop.aborted);
  }
}

/** A guest that serves a storage takes some minutes to boot. */
const storageTimeoutMs = 10 * 60_000;

/**
 * How long what blocks may take to end by itself: without limit a backup, a clone, a migration by hand, with the locks of the guests that
 * they work on; some minutes a storage that is on its way back, with the guests that cannot move meanwhile. 0 for all else.
 */
function getSelfClearingTimeoutMs(blocking: readonly Finding[]): number {
  const only = (expected: RegExp) => blocking.every(({ check: word, passes }) => passes === true || expected.test(word));
  if (blocking.some(({ check: word }) => word === 'storages')) return only(/^(guest-locks|storages|guest-moves)$/) ? storageTimeoutMs : 0;
  return blocking.some(({ passes }) => passes === true) && only(/^guest-locks$/) ? Number.POSITIVE_INFINITY : 0;
}

/** @throws PauseError, CancelRequestedError */
async function honourControlRequest(waitedFor: string, context: RunContext): Promise<void> {
  const wish = await context.readControlRequest();
  if (wish === 'stop') throw new CancelRequestedError(`asked to stop while it waited for this to pass: ${waitedFor}`);
  if (wish === 'pause') throw createRequestedPause(`it waited for this to pass: ${waitedFor}`);
}

/** The pause of a service that was stopped while it waited. */
function buildStoppedPause(waitedFor: string): PauseError {
  return new PauseError('asked', {
    what: 'the run was asked to stop',
    seen: `it waited for this to pass: ${waitedFor}`,
    next: 'go on with: proxroll resume',
  });
}

/** @returns nothing when not even the own node answered, which may pass @throws that error when it is `late` */
async function tryRefreshState(context: RunContext, late: boolean): Promise<ClusterState | undefined> {
  try {
    return await context.refreshClusterState();
  } catch (error) {
    if (late || !isTransientError(error)) throw error;
    return undefined;
  }
}

/**
 * As `waitForChecksToPass`, for a node's turn, or for continuing it.
 * @param what `reboots` when the node is about to go down @throws PauseError, CancelRequestedError
 */
export async function waitForNodeChecksToPass(
  node: string,
  context: RunContext,
  what: { readonly reboots?: true } = {},
  freshMs = 0,
  workMs = 0,
): Promise<ClusterState> {
  return await waitForChecksToPass(context, node, buildNodeChecks(node, context, what), freshMs, workMs);
}

/**
 * Whether the reboot must be cleared before it is prepared: only slow work such as a backup is in its way, or the node would not boot again, in which
 * case no boot entry may be set.
 */
export function mustCheckBeforePreparingReboot(node: string, context: RunContext): boolean {
  const blockers = buildNodeChecks(node, context, { reboots: true })(context.getClusterState()).filter(isBlockingFinding);
  return (
    getSelfClearingTimeoutMs(blockers) > blockerTimeoutMs ||
    blockers.some(({ check: word }) => word === 'next-boot' || word === 'boot-loader')
  );
}

function buildNodeChecks(node: string, context: RunContext, what: { readonly reboots?: true }): (seen: ClusterState) => readonly Finding[] {
  const { run, loans } = context.state();
  return (seen) => runPreflightChecks(seen, context.runtime.config, { when: 'before-node', node, run, loans, ...what });
}

/** One local question instead of a look at everything. @returns whether a vote is missing, or unknown */
export async function mayBeMissingQuorumVotes(context: RunContext): Promise<boolean> {
  if (context.getClusterState().membership.kind === 'lone') return false;
  const { votes } = await runQueries(getLocalShell(context), { votes: quorumQuery });
  return !votes.known || !votes.value.quorate || votes.value.totalVotes < votes.value.expectedVotes;
}

/**
 * A node that was just patched may be silent for a moment (sshd restarts); nothing is decided about it before all that matters is known.
 * @param youngerMs a last look that is younger than this is taken for the first one
 * @throws PauseError
 */
export async function waitForNodeFacts(node: string, context: RunContext, youngerMs = 0): Promise<ClusterState> {
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  const until = beganMs + minutesToMs(context.runtime.config.deadlines.rejoin);
  let fresh = context.getClusterStateAgeMs() < youngerMs;
  for (;;) {
    const late = clock.elapsed() >= until || context.stop.aborted;
    const snapshot = fresh ? context.getClusterState() : await tryRefreshState(context, late);
    fresh = false;
    const unread = snapshot === undefined ? undefined : findUnreadableRebootFact(node, snapshot);
    if (snapshot !== undefined && unread === undefined) return snapshot;
    if (late && snapshot !== undefined && clock.elapsed() < until) throw buildStoppedPause(unread ?? '');
    if (late && snapshot !== undefined)
      throw new PauseError('host.silent', {
        what: getNodeOrThrow(snapshot, node).host.answered ? `how ${node} goes on cannot be decided` : `${node} does not answer`,
        seen: unread ?? '',
        next: `look at ${node}, then: proxroll resume`,
      });
    await clock.sleep(getPollIntervalMs(clock.elapsed() - beganMs, 5000, 30_000), context.stop);
  }
}

/**
 * Before a run ends, nodes that it has patched, and those that have guests of the plan now, must be there: one that went down is for a person to
 * look at, and guests can go home only then. While all votes are there that is one local question.
 * @throws PauseError
 */
export async function waitForNodesOnline(context: RunContext): Promise<void> {
  const { run, loans, plan, nodesDone, node: own } = context.state();
  // A run that is resumed comes here after other machines, too.
  const patched = nodesDone
    .filter(({ stage, packages, rebooted }) => stage === undefined && (packages > 0 || rebooted))
    .map(({ node }) => node);
  const ours = new Set(plan?.tracks.flatMap(({ guests }) => guests.map(({ vmid }) => vmid)));
  if (!(await mayBeMissingQuorumVotes(context))) return;
  await waitForChecksToPass(context, own, (seen) => {
    const hosting = seen.guests.known ? seen.guests.value.filter(({ vmid }) => ours.has(vmid)).map(({ node }) => node) : [];
    return [...new Set([...patched, ...hosting])].flatMap((node) =>
      runPreflightChecks(seen, context.runtime.config, { when: 'before-node', node, run, loans }).filter(
        ({ subject, check: word }) => subject === node && (word === 'online' || word === 'ssh'),
      ),
    );
  });
  await waitForHaToSettle(patched, context);
}

/** One of the manager's rounds: its own work is counted by pmxcfs, and what becomes of a guest is not. */
const haRoundMs = 10_000;

/** A node that was gone for a moment may have left a guest of the HA manager down, and locked. @throws PauseError */
async function waitForHaToSettle(nodes: readonly string[], context: RunContext): Promise<void> {
  const { clock } = context.runtime.ports;
  const { maintenance, guest } = context.runtime.config.deadlines;
  const mayMs = minutesToMs(maintenance + guest);
  let last: HaSettleProgress = { sinceMs: clock.elapsed(), services: Number.POSITIVE_INFINITY };
  for (let told = false; ; told = true) {
    const files = await readPmxcfsVersion(context);
    const unsettled = await readUnsettledHaState(nodes, context);
    if (unsettled === undefined) return;
    const { seen, next } = unsettled;
    if (context.stop.aborted) throw buildStoppedPause(seen);
    last = updateHaSettleProgress(unsettled, last, clock.elapsed());
    if (unsettled.isPermanent || clock.elapsed() - last.sinceMs >= mayMs)
      throw new PauseError('maintenance.deadline', { what: 'HA has not settled after a node was gone', seen, next });
    const what = `a node was gone, and the run waits up to ${formatDuration(mayMs)} for HA to settle: ${seen}`;
    if (!told) await context.record({ type: 'warned', subject: 'cluster', what, next });
    await waitForPmxcfsChange(files, haRoundMs, context);
  }
}

async function readUnsettledHaState(nodes: readonly string[], context: RunContext): Promise<UnsettledHaState | undefined> {
  try {
    const { snapshot } = await refreshClusterState(context);
    return nodes.map((node) => findUnsettledHaState(node, snapshot)).find((one) => one !== undefined);
  } catch (error) {
    if (!isTransientError(error)) throw error;
    const next = 'look at ha-manager status, then: proxroll resume';
    return { seen: error.message, next, isPermanent: false, services: Number.POSITIVE_INFINITY };
  }
}
