/** The last look of a run: whether each guest is where the plan had it, and if not why; and which VMs still run an old QEMU. */
import { staleProcessesQuery, vmProcessesQuery } from '../../../clients/linux/processes.ts';
import { nodeUptimeQuery } from '../../../clients/linux/host.ts';
import { runQueryList } from '../../../clients/core/query.ts';
import { formatGuestTitle, needsEvacuation, isKnownToBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { placedByHaManagerReason, type DisplacedGuest, type FinalGuestState } from '../../../model/guests/final-guest-state.ts';
import type { NodePlan } from '../../../model/plan/plan.ts';
import { unknownValue, knownValue, type QueryResult } from '../../../model/query-result.ts';
import { guestAutostartTimeoutS } from '../discovery/node-selectors.ts';
import { isGuestUp, readNodeBootState } from '../discovery/live-guests.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { ShellError } from '../../../ports/shell.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';

const pollIntervalMs = 5000;
/** How long a failed reading is tried again. */
const readRetryTimeoutMs = 15_000;
/** Answers of nodes that are older than this at the end are asked for again. */
const maxAgeMs = 15_000;

/**
 * What cannot be seen is asked for again, then told, and does not keep a run from its end; a node that is about to start guests of this run is
 * waited for.
 * @returns nothing where no node was worked on
 */
export async function verifyGuestsAfterRun(context: RunContext): Promise<FinalGuestState | undefined> {
  if ((context.state().plan?.tracks.length ?? 0) === 0) return undefined;
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  for (;;) {
    const { starting, ...after } = await observeGuests(context);
    const patienceMs = starting
      ? guestAutostartTimeoutS * 1000
      : after.unseen === undefined && after.silent === undefined
        ? 0
        : readRetryTimeoutMs;
    if (clock.elapsed() - beganMs >= patienceMs || context.stop.aborted) return after;
    await clock.sleep(pollIntervalMs, context.stop);
  }
}

async function observeGuests(context: RunContext): Promise<FinalGuestState & { readonly starting: boolean }> {
  const { plan } = context.state();
  // A guest that was down at the last look may be one of ours.
  const nodes = context
    .getClusterState()
    .nodes.filter(({ name, host }) => host.answered || plan?.tracks.some(({ node }) => node === name) === true);
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  const askNodes = () => Promise.all(nodes.map(async ({ name }) => [name, await readOutdatedQemuVms(name, context)] as const));
  const asked = askNodes();
  // A node that answered at first may have gone down while others were waited for.
  const findSilent = async () => listUnreachableNodes(await (clock.elapsed() - beganMs > maxAgeMs ? askNodes() : asked));
  try {
    const [{ guests, snapshot }, old] = await Promise.all([refreshClusterState(context), asked]);
    const booted = old.flatMap(([node, vms]) => ('hasBooted' in vms && vms.hasBooted ? [node] : []));
    const off = snapshot.nodes.flatMap(({ name, online }) => (online ? [] : [name]));
    const { stopped, unanswered, starting } = await findStoppedGuests(guests, new Set([...booted, ...off]), context);
    const unseen = [...unanswered, ...old.flatMap(([name, vms]) => (vms.known || 'silent' in vms ? [] : [`${name}: ${vms.why}`]))];
    return {
      elsewhere: listGuestsNotAsPlanned(context.state(), guests, stopped, context.runtime.config.return_guests),
      oldQemu: old.flatMap(([name, vms]) =>
        (vms.known ? vms.value : []).map((vmid) => ({ vmid, title: getVmTitle(vmid, guests), on: name })),
      ),
      ...(await findSilent()),
      ...(unseen.length === 0 ? {} : { unseen: unseen.join('; ') }),
      starting,
    };
  } catch (error) {
    if (!isTransientError(error)) throw error;
    // Which nodes do not answer is known all the same.
    return { elsewhere: [], oldQemu: [], ...(await findSilent()), unseen: error.message, starting: false };
  }
}

function listUnreachableNodes(old: readonly (readonly [node: string, vms: OutdatedQemuResult])[]): Pick<FinalGuestState, 'silent'> {
  const silent = old.flatMap(([node, vms]) => ('silent' in vms ? [{ node, why: vms.silent }] : []));
  return silent.length === 0 ? {} : { silent };
}

/** `silent`: why the node does not answer at all. `hasBooted`: since its turn, so that the broadcast state of its guests is from before. */
type OutdatedQemuResult =
  | (QueryResult<readonly number[]> & { readonly hasBooted: boolean })
  | { readonly known: false; readonly silent: string };

async function readOutdatedQemuVms(node: string, context: RunContext): Promise<OutdatedQemuResult> {
  const { nodesDone, beganAtMs } = context.state();
  try {
    const [stale, vms, upFor] = await runQueryList(getHostShell(context, node), [staleProcessesQuery, vmProcessesQuery, nodeUptimeQuery]);
    const hasBooted =
      upFor.known &&
      context.runtime.ports.clock.now() - upFor.value.programsS * 1000 > (nodesDone.find((done) => done.node === node)?.atMs ?? beganAtMs);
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
 * The broadcast state of a guest is up to ten seconds old, and minutes where its node is off: guests of the plan are asked about directly.
 * @param changed nodes that are off, or have booted since
 * @returns guests that do not run, what could not be asked, and whether a node is still starting its guests
 */
async function findStoppedGuests(
  guests: readonly GuestFacts[],
  changed: ReadonlySet<string>,
  context: RunContext,
): Promise<{ readonly stopped: ReadonlySet<number>; readonly unanswered: readonly string[]; readonly starting: boolean }> {
  const { plan, guests: trips } = context.state();
  const touched = new Set([...trips, ...(plan?.tracks.flatMap((track) => track.guests) ?? [])].map(({ vmid }) => vmid));
  const down: GuestFacts[] = [];
  /** By node: it is not asked again for each of its guests. */
  const silent = new Map<string, string>();
  const unseen: GuestFacts[] = [];
  for (const guest of guests) {
    if (guest.template || (isKnownToBeRunning(guest) && !changed.has(guest.node))) continue;
    if (!touched.has(guest.vmid)) {
      if (!needsEvacuation(guest)) down.push(guest);
      continue;
    }
    try {
      if (silent.has(guest.node)) unseen.push(guest);
      else if (!(await isGuestUp(guest, context))) down.push(guest);
    } catch (error) {
      // One silent node must not hide the others.
      if (!isTransientError(error)) throw error;
      silent.set(guest.node, error.message);
      unseen.push(guest);
    }
  }
  const nodes = [...new Set(down.filter(({ vmid }) => touched.has(vmid)).map(({ node }) => node))];
  const boots = await Promise.all(nodes.map((node) => readNodeBootState(node, context)));
  const texts = [...silent].map(([node, why]) => {
    const titles = unseen.filter((guest) => guest.node === node).map(formatGuestTitle);
    return `whether ${titles.join(', ')} runs on ${node}: ${why}`;
  });
  return { stopped: new Set(down.map(({ vmid }) => vmid)), unanswered: texts, starting: boots.some(({ startsGuests }) => startsGuests) };
}

function getVmTitle(vmid: number, guests: readonly GuestFacts[]): string {
  return formatGuestTitle(guests.find((guest) => guest.vmid === vmid) ?? { kind: 'qemu', vmid, name: '' });
}

type GuestHistory = Pick<RunState, 'plan' | 'guests' | 'warnings' | 'loans'>;

/** @param stopped guests that do not run @param returns whether guests were to go home */
export function listGuestsNotAsPlanned(
  state: GuestHistory,
  guests: readonly GuestFacts[],
  stopped: ReadonlySet<number>,
  returns: boolean,
): readonly DisplacedGuest[] {
  const found: DisplacedGuest[] = [];
  for (const [vmid, { title, planned }] of getPlannedLocations(state, returns)) {
    const guest = guests.find((candidate) => candidate.vmid === vmid);
    if (guest === undefined) {
      if (planned !== undefined) found.push({ vmid, title, planned, why: 'somebody removed it during the run' });
      continue;
    }
    const where = { vmid, title, on: guest.node, ...(stopped.has(vmid) ? { stopped: true as const } : {}) };
    if (planned !== undefined && guest.node !== planned)
      found.push({ ...where, planned, why: explainWrongNode(guest, planned, stopped, returns, state) });
    else if (stopped.has(vmid)) found.push({ ...where, planned: guest.node, why: explainStoppedGuest(guest, state) });
  }
  return found.sort((a, b) => a.vmid - b.vmid);
}

/**
 * By guest that ran on a node of the plan: its home where guests return, else the end of its last planned move. Nothing where any place is as good,
 * as for one that was started later and had to leave.
 */
function getPlannedLocations(
  { plan, guests: trips }: Pick<GuestHistory, 'plan' | 'guests'>,
  returns: boolean,
): ReadonlyMap<number, { readonly title: string; readonly planned?: string }> {
  const places = new Map<number, { readonly title: string; readonly planned?: string }>();
  const tracks = plan?.tracks ?? [];
  const homes = tracks.flatMap(({ node, guests }) => guests.map(({ vmid, title }) => ({ vmid, title, planned: node })));
  // Without a plan of moves the target is chosen as they leave.
  const isPlanned = returns || plan?.moves?.kind === 'planned';
  for (const { vmid, title, from } of trips) if (!places.has(vmid)) places.set(vmid, returns ? { title, planned: from } : { title });
  for (const { vmid, ...place } of homes) places.set(vmid, isPlanned ? place : { title: place.title });
  if (!returns && isPlanned)
    for (const { vmid, title, to } of tracks.flatMap(({ out = [], back = [] }: NodePlan) => [...out, ...back]))
      places.set(vmid, { title, planned: to });
  return places;
}

function explainWrongNode(
  guest: GuestFacts,
  planned: string,
  stopped: ReadonlySet<number>,
  returns: boolean,
  { guests, warnings }: GuestHistory,
): string {
  const stays = findReportedStayReason(guest, warnings);
  if (stays !== undefined) return stays;
  if (guest.ha !== undefined) return stopped.has(guest.vmid) ? 'it does not run there; see: ha-manager status' : placedByHaManagerReason;
  if (stopped.has(guest.vmid)) return 'it was stopped there by somebody else, or ended by itself';
  const last = guests.filter(({ vmid }) => vmid === guest.vmid).at(-1);
  if (last === undefined) return 'somebody else moved it';
  if (last.end === 'stayed' && last.from === guest.node) return `it would not go to ${last.to}`;
  if (last.to !== guest.node) return 'somebody else moved it';
  return returns ? 'it did not go home' : `${planned} could not take it when it left`;
}

function explainStoppedGuest(guest: GuestFacts, { loans, warnings }: GuestHistory): string {
  const stays = findReportedStayReason(guest, warnings);
  if (stays !== undefined) return `it does not run: ${stays}`;
  const ours = loans.some((loan) => 'vmid' in loan && loan.vmid === guest.vmid);
  return ours ? 'it does not run yet' : 'it does not run: somebody stopped it, or it ended by itself';
}

function findReportedStayReason(guest: GuestFacts, warnings: GuestHistory['warnings']): string | undefined {
  return warnings.filter(({ subject, stays }) => subject === formatGuestTitle(guest) && stays !== undefined).at(-1)?.stays;
}
