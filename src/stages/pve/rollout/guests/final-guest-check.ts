/** Checks at the end of a run that each guest is where the plan expected it, explains any difference, and finds VMs on an outdated QEMU. */
import { replacedExecutableProcessesQuery, vmProcessesQuery } from '../../../../clients/linux/processes.ts';
import { nodeUptimeQuery } from '../../../../clients/linux/host.ts';
import { runQueryList } from '../../../../clients/core/query.ts';
import { formatGuestTitle, mayGuestBeRunning, isKnownToBeRunning, isVmidReused, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { GuestInUnexpectedState, PostRunGuestCheck } from '../../../../model/guests/final-guest-state.ts';
import { describeStayOnNewerRelease } from '../../../../model/migration/release-obstacles.ts';
import { hasLeftCluster, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { NodePlan } from '../../../../model/plan/plan.ts';
import { unknownValue, knownValue, type QueryResult } from '../../../../model/query-result.ts';
import { guestAutostartTimeoutS } from '../../discovery/nodes/node-selectors.ts';
import { isGuestUp, readNodeBootState } from '../../discovery/guests/live-guests.ts';
import { refreshClusterState } from '../../discovery/refresh.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { ShellError } from '../../../../ports/shell.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import type { RunState } from '../../../../engine/journal/run-state.ts';
import { waitUntil, type PollResult } from '../../../../engine/waiting/wait.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { isUptimeWithin } from '../../../../model/time/age.ts';
import { listInheritedGuests } from '../../../../model/run/rollback.ts';
import { warnAboutHaRestarts } from './ha-restarts.ts';
import { describeStayOnNewerVersion } from '../../../../model/migration/version-obstacles.ts';

const pollIntervalMs = 5000;
const readRetryTimeoutMs = 15_000;
/** The maximum age of the nodes' responses at the end of the final guest check. If the responses are older, the nodes are queried again. */
const maxAgeMs = 15_000;

/**
 * Checks at the end of a run which node each guest is on and whether it is running. Failed queries are retried briefly and then reported,
 * without failing the run. If a node is still starting guests that the run affected, the check waits for it to finish.
 *
 * @returns `undefined` if the run has neither patched a node nor moved or started a guest.
 */
export async function verifyGuestsAfterRun(context: RunContext): Promise<PostRunGuestCheck | undefined> {
  const { plan, guests: moves } = context.state();
  if ((plan?.nodePlans.length ?? 0) === 0 && moves.length === 0) return undefined;
  const poll = async (): Promise<PollResult<PostRunGuestCheck>> => {
    const { starting, ...after } = await observeGuests(context);
    if (starting) return { waitingFor: 'guests to start', timeoutMs: guestAutostartTimeoutS * 1000, onTimeout: () => after };
    if (after.uncheckedReason === undefined && after.unreachableNodes === undefined) return { value: after };
    return { waitingFor: 'all nodes to answer', onTimeout: () => after };
  };
  const waiting = waitUntil({ purpose: 'report', timeoutMs: readRetryTimeoutMs, pollMs: pollIntervalMs, poll }, context);
  const [after] = await Promise.all([waiting, warnAboutHaRestarts(context)]);
  return after;
}

async function observeGuests(context: RunContext): Promise<PostRunGuestCheck & { readonly starting: boolean }> {
  const { plan, guests: moves } = context.state();
  // The nodes that were patched or received guests are queried even if they were unreachable when the cluster state was last read.
  const involved = new Set([...(plan?.nodePlans.map(({ node }) => node) ?? []), ...moves.map(({ to }) => to)]);
  const nodes = context.getClusterState().nodes.filter(({ name, host }) => host.answered || involved.has(name));
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  const queryNodes = () => Promise.all(nodes.map(async ({ name }) => [name, await readOutdatedQemuVms(name, context)] as const));
  const firstAnswers = queryNodes();
  // A node that answered at first may have gone down while we waited for the others.
  const findSilent = async () => listUnreachableNodes(await (clock.elapsed() - beganMs > maxAgeMs ? queryNodes() : firstAnswers));
  try {
    const [{ guests: listed, cluster }, results] = await Promise.all([refreshClusterState(context), firstAnswers]);
    // Proxmox VE still lists the guests of a removed node, whose loss the run has already reported.
    const guests = listed.filter(({ node }) => !hasLeftCluster(cluster, node));
    const booted = results.flatMap(([node, vms]) => ('hasBooted' in vms && vms.hasBooted ? [node] : []));
    const offlineNodes = cluster.nodes.flatMap(({ name, online }) => (online ? [] : [name]));
    const { stopped, unanswered, starting } = await findStoppedGuests(guests, new Set([...booted, ...offlineNodes]), context);
    const unseen = [...unanswered, ...results.flatMap(([name, vms]) => (vms.known || 'silent' in vms ? [] : [`${name}: ${vms.why}`]))];
    return {
      displacedGuests: listMisplacedOrStoppedGuests(context.state(), guests, stopped, context.runtime.config.return_guests)
        .filter((guest) => guest.stopped === true || !hasLeftCluster(cluster, guest.planned))
        .map((guest) => explainStayOnNewerRelease(guest, guests, cluster)),
      oldQemu: results.flatMap(([name, vms]) =>
        (vms.known ? vms.value : []).map((vmid) => ({ vmid, title: getVmTitle(vmid, guests), on: name })),
      ),
      ...(isQemuRolledBack(context) ? { isQemuRolledBack: true } : {}),
      ...(await findSilent()),
      ...(unseen.length === 0 ? {} : { uncheckedReason: unseen.join('; ') }),
      starting,
    };
  } catch (error) {
    if (!isTransientError(error)) throw error;
    // The guests could not be checked, but the result still lists the nodes that are unreachable.
    return { displacedGuests: [], oldQemu: [], ...(await findSilent()), uncheckedReason: error.message, starting: false };
  }
}

function explainStayOnNewerRelease(
  guest: GuestInUnexpectedState,
  guests: readonly GuestFacts[],
  cluster: ClusterState,
): GuestInUnexpectedState {
  if (guest.on === undefined || guest.stopped === true) return guest;
  const [facts, home] = [guests.find(({ vmid }) => vmid === guest.vmid), cluster.nodes.find(({ name }) => name === guest.planned)];
  const why =
    describeStayOnNewerRelease(guest.on, guest.planned, cluster) ?? (facts && home && describeStayOnNewerVersion(facts, home, cluster));
  return why === undefined ? guest : { ...guest, onNewerRelease: true, why };
}

function listUnreachableNodes(
  results: readonly (readonly [node: string, vms: OutdatedQemuResult])[],
): Pick<PostRunGuestCheck, 'unreachableNodes'> {
  const unreachableNodes = results.flatMap(([node, vms]) => ('silent' in vms ? [{ node, why: vms.silent }] : []));
  return unreachableNodes.length === 0 ? {} : { unreachableNodes };
}

/**
 * The VMIDs on a node that run an outdated QEMU. `unreachableNodes` holds the error if the node is unreachable. `hasBooted` is true if the
 * node has rebooted since it was patched, in which case the cluster-wide status of its guests is stale.
 */
type OutdatedQemuResult =
  | (QueryResult<readonly number[]> & { readonly hasBooted: boolean })
  | { readonly known: false; readonly silent: string };

function isQemuRolledBack(context: RunContext): boolean {
  const { rollback } = context.state();
  return rollback?.kind === 'package' && rollback.chosen.some((spec) => spec.startsWith('pve-qemu-kvm='));
}

async function readOutdatedQemuVms(node: string, context: RunContext): Promise<OutdatedQemuResult> {
  const { nodesDone, beganAtMs } = context.state();
  try {
    const [stale, vms, upFor] = await runQueryList(getHostShell(context, node), [
      replacedExecutableProcessesQuery,
      vmProcessesQuery,
      nodeUptimeQuery,
    ]);
    const doneAtMs = nodesDone.find((done) => done.machine === node)?.atMs ?? beganAtMs;
    const hasBooted = upFor.known && isUptimeWithin(readTimeline(context), upFor.value.programsS, doneAtMs);
    if (!stale.known) return { ...stale, hasBooted };
    if (!vms.known) return { ...vms, hasBooted };
    const pids = new Set(stale.value.map(({ pid }) => pid));
    return { ...knownValue(Object.entries(vms.value).flatMap(([vmid, pid]) => (pids.has(pid) ? [Number(vmid)] : []))), hasBooted };
  } catch (error) {
    if (!isTransientError(error)) throw error;
    if (error instanceof ShellError && error.kind === 'unreachable') return { known: false, silent: error.detail };
    return { ...unknownValue(error.message), hasBooted: false };
  }
}

/**
 * Queries the run's guests directly, because their cluster-wide status is up to ten seconds old, or minutes if their node is offline.
 *
 * @param staleNodes The nodes that are offline or have rebooted since their turn.
 * @returns The stopped guests, the queries that failed, and whether a node is still starting its guests.
 */
async function findStoppedGuests(
  guests: readonly GuestFacts[],
  staleNodes: ReadonlySet<string>,
  context: RunContext,
): Promise<{ readonly stopped: ReadonlySet<number>; readonly unanswered: readonly string[]; readonly starting: boolean }> {
  const { plan, guests: moves } = context.state();
  const touched = new Set([...moves, ...(plan?.nodePlans.flatMap((nodePlan) => nodePlan.guests) ?? [])].map(({ vmid }) => vmid));
  const down: GuestFacts[] = [];
  /** Holds the error of each unreachable node, so that the node is not queried again for each of its guests. */
  const silent = new Map<string, string>();
  const unseen: GuestFacts[] = [];
  for (const guest of guests) {
    if (guest.template || (isKnownToBeRunning(guest) && !staleNodes.has(guest.node))) continue;
    if (!touched.has(guest.vmid)) {
      if (!mayGuestBeRunning(guest)) down.push(guest);
      continue;
    }
    try {
      if (silent.has(guest.node)) unseen.push(guest);
      else if (!(await isGuestUp(guest, context))) down.push(guest);
    } catch (error) {
      // One unreachable node must not hide the results of the others.
      if (!isTransientError(error)) throw error;
      silent.set(guest.node, error.message);
      unseen.push(guest);
    }
  }
  const nodes = [...new Set(down.filter(({ vmid }) => touched.has(vmid)).map(({ node }) => node))];
  const boots = await Promise.all(nodes.map((node) => readNodeBootState(node, context)));
  const texts = [...silent].map(([node, why]) => {
    const titles = unseen.filter((guest) => guest.node === node).map(formatGuestTitle);
    return `cannot check the status of ${titles.join(', ')} on ${node}: ${why}`;
  });
  return { stopped: new Set(down.map(({ vmid }) => vmid)), unanswered: texts, starting: boots.some(({ startsGuests }) => startsGuests) };
}

function getVmTitle(vmid: number, guests: readonly GuestFacts[]): string {
  return formatGuestTitle(guests.find((guest) => guest.vmid === vmid) ?? { kind: 'qemu', vmid, name: '' });
}

type GuestHistory = Pick<RunState, 'plan' | 'guests' | 'warnings' | 'temporaryChanges' | 'rollback' | 'returned'> &
  Partial<Pick<RunState, 'nodesDone'>>;

/**
 * Lists the guests that are on the wrong node, stopped or deleted, each with the most likely reason.
 *
 * @param returnGuests Whether guests were supposed to return to their home nodes.
 */
export function listMisplacedOrStoppedGuests(
  state: GuestHistory,
  guests: readonly GuestFacts[],
  stopped: ReadonlySet<number>,
  returnGuests: boolean,
): readonly GuestInUnexpectedState[] {
  const found: GuestInUnexpectedState[] = [];
  for (const [vmid, { title, planned }] of getPlannedLocations(state, returnGuests)) {
    const guest = guests.find((candidate) => candidate.vmid === vmid);
    if (guest === undefined || state.returned.some(({ change }) => change.vmid === vmid && isVmidReused(change.uid, guest))) {
      if (planned !== undefined) found.push({ vmid, title, planned, why: 'the guest was deleted during the run' });
      continue;
    }
    const where = { vmid, title, on: guest.node, ...(stopped.has(vmid) ? { stopped: true as const } : {}) };
    if (planned === undefined || guest.node === planned) {
      if (stopped.has(vmid)) found.push({ ...where, planned: guest.node, why: explainStoppedGuest(guest, state) });
    } else if (guest.ha !== undefined && !stopped.has(vmid) && findReportedStayReason(guest, state.warnings) === undefined)
      found.push({ ...where, planned, placedByHa: true, why: 'the HA manager has it there' });
    else found.push({ ...where, planned, why: explainWrongNode(guest, planned, stopped, returnGuests, state) });
  }
  return found.sort((a, b) => a.vmid - b.vmid);
}

/**
 * Returns the node on which each guest should be at the end of the run. That is its original node if guests move back, and otherwise the
 * target of its last planned migration. `planned` is missing if any node is acceptable, for example for a guest that was started after the
 * plan was made and then had to be migrated.
 */
function getPlannedLocations(
  { plan, guests: moves, rollback, nodesDone = [] }: GuestHistory,
  returnGuests: boolean,
): ReadonlyMap<number, { readonly title: string; readonly planned?: string }> {
  const places = new Map<number, { readonly title: string; readonly planned?: string }>();
  const nodePlans = plan?.nodePlans ?? [];
  const homes = nodePlans.flatMap(({ node, guests }) => guests.map(({ vmid, title }) => ({ vmid, title, planned: node })));
  // A guest has an expected node only if guests move back or the plan contains migration targets. Otherwise each target was chosen on the
  // fly.
  const isPlanned = returnGuests || plan?.moves?.kind === 'planned';
  for (const { vmid, title, home } of listInheritedGuests(rollback)) places.set(vmid, returnGuests ? { title, planned: home } : { title });
  for (const change of rollback?.openShutdowns ?? [])
    if (change.kind === 'guest-moved') places.set(change.vmid, { title: change.title, planned: change.home });
  for (const { vmid, title, from } of moves) if (!places.has(vmid)) places.set(vmid, returnGuests ? { title, planned: from } : { title });
  for (const { vmid, ...place } of homes) places.set(vmid, isPlanned ? place : { title: place.title });
  if (!returnGuests && isPlanned)
    for (const { vmid, title, to } of nodePlans.flatMap(({ out = [], back = [] }: NodePlan) => [...out, ...back]))
      places.set(vmid, { title, planned: to });
  for (const { vmid, title } of nodesDone.flatMap(({ unrecoveredGuests = [] }) => unrecoveredGuests))
    if (!places.has(vmid)) places.set(vmid, { title });
  return places;
}

function explainWrongNode(
  guest: GuestFacts,
  planned: string,
  stopped: ReadonlySet<number>,
  returnGuests: boolean,
  { guests, warnings }: GuestHistory,
): string {
  const stays = findReportedStayReason(guest, warnings);
  if (stays !== undefined) return stays;
  if (guest.ha !== undefined) return 'the HA-managed guest is stopped on that node; check ha-manager status';
  if (stopped.has(guest.vmid)) return 'the guest was stopped on that node by someone else, or shut itself down';
  const last = guests.filter(({ vmid }) => vmid === guest.vmid).at(-1);
  if (last === undefined) return 'someone else moved it';
  if (last.end === 'stayed' && last.from === guest.node) return `it failed to migrate to ${last.to}`;
  if (last.to !== guest.node) return 'someone else moved it';
  return returnGuests
    ? 'the guest was not moved back to its original node'
    : `${planned} could not accept the guest when it had to be migrated`;
}

function explainStoppedGuest(guest: GuestFacts, { temporaryChanges, warnings }: GuestHistory): string {
  const stays = findReportedStayReason(guest, warnings);
  if (stays !== undefined) return `it is not running: ${stays}`;
  const isChangedByRun = temporaryChanges.some((change) => 'vmid' in change && change.vmid === guest.vmid);
  return isChangedByRun
    ? 'the guest has not been started again yet'
    : 'the guest is not running: it was stopped by someone else, or shut itself down';
}

function findReportedStayReason(guest: GuestFacts, warnings: GuestHistory['warnings']): string | undefined {
  return warnings.filter(({ subject, stays }) => subject === formatGuestTitle(guest) && stays !== undefined).at(-1)?.stays;
}
