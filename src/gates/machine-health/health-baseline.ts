/** Compares a machine with its baseline. What was already broken when the baseline was taken is never reported. */
import { decideGuestSelection, type PatchCandidate } from '../../config/guest-patching.ts';
import { isGuestConfiguredForPatching, findMachineConfigByVmid, getMachineSshTarget } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { MachineBaseline, NodeResourceUse, ServedResources, StorageState, SystemBaseline } from '../../model/health/health.ts';
import { formatShortList } from '../../model/text/format.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { findWorkload, formatWorkload, listKnownWorkloads, parseWorkload, type WorkloadReading } from '../../model/health/workload.ts';
import { steadyAfterMs } from './crash-loops.ts';
import { judgeWorkloads, listCrashingSince, listFailures } from './services-and-containers.ts';
import { hasStayedDown, listStartedByHand } from '../../model/health/started-by-hand.ts';

/** Returns whether proxroll may run commands inside this guest, which only the administrator's choice to have it patched allows. */
export function isGuestEnrolled(guest: PatchCandidate, config: Pick<Config, 'guests' | 'machines'>): boolean {
  const isAllowed = decideGuestSelection(config, guest).kind === 'selected' || findMachineConfigByVmid(config, guest.vmid) !== undefined;
  return isAllowed && isGuestConfiguredForPatching(config, guest);
}

export function canEnterGuest(guest: GuestFacts, config: Pick<Config, 'guests' | 'machines'>): boolean {
  const { agent, isWindows = false } = guest.config.known ? guest.config.value : {};
  const { ssh } = getMachineSshTarget(config, { machine: formatGuestTitle(guest), guest });
  return isGuestEnrolled(guest, config) && !isWindows && (guest.kind === 'lxc' || agent !== undefined || ssh !== undefined);
}

export interface SystemObservation {
  readonly booted: QueryResult<boolean>;
  readonly workloads: WorkloadReading;
  readonly mounts: QueryResult<readonly string[]>;
  readonly hasRestarted?: boolean;
}

export function listSystemRegressions(
  { booted, failedUnits, workloads = [], mounts = [] }: SystemBaseline,
  now: SystemObservation,
): readonly string[] {
  const judge = <T>(what: string, result: QueryResult<T>, list: (value: T) => readonly string[]): readonly string[] =>
    result.known ? list(result.value) : [`its ${what} can no longer be read (${result.why})`];
  const listFailed = (): readonly string[] => {
    // `failedUnits` says which system units had failed before, because it covers every baseline of the run.
    const before = workloads.map(parseWorkload).filter(({ name, state }) => state !== 'failed' || !name.endsWith('.service'));
    const excused = [...(failedUnits ?? []), ...(now.hasRestarted === true ? listStartedByHand(before).map(({ name }) => name) : [])];
    const judged = judgeWorkloads(before, now.workloads, () => false).filter(({ subject }) => !excused.includes(subject.name));
    return [...listFailures(judged), ...listCrashingSince(judged, steadyAfterMs)];
  };
  const listUnmounted = (paths: readonly string[]) =>
    mounts.filter((path) => !paths.includes(path)).map((path) => `${path} is no longer mounted`);
  return [
    // A service cannot be trusted to have started before the boot is over.
    ...(booted === true ? judge('state', now.booted, (isBooted) => (isBooted ? [] : ['it has not finished booting'])) : []),
    ...(failedUnits === undefined ? [] : judge('failed units', now.workloads.service, listFailed)),
    ...(mounts.length === 0 ? [] : judge('mounts', now.mounts, listUnmounted)),
  ];
}

/** What was started by hand may need more that was done by hand, so its loss holds up no node. It is reported at the end of the run. */
export function listFailedStarts({ workloads = [] }: SystemBaseline, now: WorkloadReading): readonly string[] {
  return listStartedByHand(workloads.map(parseWorkload))
    .filter((before) => hasStayedDown(before, findWorkload(listKnownWorkloads(now), before)))
    .map((before) => `${formatWorkload(before)} is not running, and does not start at boot`);
}

/** A guest is meant to boot without such a share, so its loss holds up no node. It is reported if it lasts until the end of the run. */
export function listMissingNofailShares({ nofailShares = [] }: SystemBaseline, mounts: SystemObservation['mounts']): readonly string[] {
  return nofailShares.flatMap((path) => {
    if (!mounts.known) return `${path} cannot be checked (${mounts.why})`;
    return mounts.value.includes(path)
      ? []
      : `${path} is no longer mounted, perhaps because the guest started before the server of that share`;
  });
}

export interface NameResolutionObservation {
  readonly name: string;
  readonly resolves: QueryResult<boolean>;
  /** True if the fault may lie outside the machine: the local node cannot resolve the name either, or the run is keeping a guest stopped. */
  readonly mayBeOutage: boolean;
}

/**
 * An outage of the name servers does not stop a run, whose packages are already downloaded, and does not fail each machine in turn. It is
 * still reported if it lasts until the end, because the run may have caused it.
 */
export function listNameResolutionRegressions(
  { name, resolves, mayBeOutage }: NameResolutionObservation,
  isFinal: boolean,
): readonly string[] {
  if (!resolves.known) return [`its name resolution can no longer be tested (${resolves.why})`];
  if (resolves.value || (mayBeOutage && !isFinal)) return [];
  return [`it no longer resolves names such as ${name}${mayBeOutage ? '' : ', although the local node does: see its /etc/resolv.conf'}`];
}

/** What one node reports about the storages and shares of a server. */
export interface NodeUseObservation {
  readonly storages: QueryResult<ReadonlyMap<string, StorageState>>;
  readonly usableShares: QueryResult<readonly string[]>;
  /** This is missing if the node was not asked. */
  readonly hasQdeviceVote?: QueryResult<boolean>;
}

export interface ServedResourceRegression {
  readonly text: string;
  /** True if a storage is inactive on every node that had it, which leaves no doubt that the fault is the server's. */
  readonly isServerFault: boolean;
}

/**
 * Lists the storages, shares and votes that the nodes have lost. A storage that somebody has since disabled or removed does not count.
 *
 * @param observed - The report of each online node. An offline node is a problem of its own, so it says nothing about the server.
 */
export function listServedResourceRegressions(
  { storages = [], shares = [], qdeviceNodes = [] }: ServedResources,
  observed: ReadonlyMap<string, NodeUseObservation>,
): readonly ServedResourceRegression[] {
  const compare = (kind: 'storage' | 'share', uses: readonly NodeResourceUse[]) =>
    [...new Set(uses.map(({ name }) => name))].flatMap((name) => {
      const verdicts = uses.flatMap(({ name: used, node }) => {
        const report = observed.get(node);
        return used === name && report !== undefined ? [{ node, verdict: judgeUse(kind, name, report) }] : [];
      });
      const describe = (wanted: UseVerdict, symptom: string): readonly ServedResourceRegression[] => {
        const nodes = verdicts.filter(({ verdict }) => verdict === wanted).map(({ node }) => node);
        const isServerFault = kind === 'storage' && wanted === 'lost' && nodes.length === verdicts.length;
        return nodes.length === 0 ? [] : [{ text: `${kind} ${name} ${symptom} on ${formatShortList(nodes)}`, isServerFault }];
      };
      return [
        ...describe('lost', kind === 'storage' ? 'is not active' : 'is stale or not mounted'),
        ...describe('unknown', 'cannot be checked'),
      ];
    });
  return [...compare('storage', storages), ...compare('share', shares), ...listVoteRegressions(qdeviceNodes, observed)];
}

/** The device itself may have failed, so a lost vote is no certain fault of the router that leads to it. */
function listVoteRegressions(
  nodes: readonly string[],
  observed: ReadonlyMap<string, NodeUseObservation>,
): readonly ServedResourceRegression[] {
  const describe = (symptom: string, matches: (vote: QueryResult<boolean>) => boolean): readonly ServedResourceRegression[] => {
    const affected = nodes.filter((node) => {
      const vote = observed.get(node)?.hasQdeviceVote;
      return vote !== undefined && matches(vote);
    });
    return affected.length === 0 ? [] : [{ text: `the quorum device ${symptom} ${formatShortList(affected)}`, isServerFault: false }];
  };
  return [
    ...describe('no longer votes for', (vote) => vote.known && !vote.value),
    ...describe('cannot be checked on', (vote) => !vote.known),
  ];
}

type UseVerdict = 'fine' | 'lost' | 'unknown';

function judgeUse(kind: 'storage' | 'share', name: string, { storages, usableShares }: NodeUseObservation): UseVerdict {
  if (kind === 'storage') return !storages.known ? 'unknown' : storages.value.get(name) === 'inactive' ? 'lost' : 'fine';
  return !usableShares.known ? 'unknown' : usableShares.value.includes(name) ? 'fine' : 'lost';
}

/**
 * Combines the baselines of each machine into one, because a run may disrupt a machine several times. Whatever worked before any of those
 * disruptions is required, so damage from the first one cannot become part of the baseline for the second.
 */
export function mergeBaselines(baselines: readonly MachineBaseline[]): readonly MachineBaseline[] {
  const merged = new Map<string | number, MachineBaseline>();
  for (const baseline of baselines) {
    const key = baseline.guest?.vmid ?? baseline.title;
    const other = merged.get(key);
    merged.set(key, other === undefined ? baseline : mergeTwoBaselines(other, baseline));
  }
  return [...merged.values()];
}

function mergeTwoBaselines(first: MachineBaseline, second: MachineBaseline): MachineBaseline {
  const system = first.system && second.system && mergeSystemBaselines(first.system, second.system);
  return {
    ...second,
    ...first,
    probes: unite(first.probes, second.probes),
    storages: unite(first.storages, second.storages),
    shares: unite(first.shares, second.shares),
    ...omitUndefined({
      system,
      usedShares: (first.usedShares ?? second.usedShares) && unite(first.usedShares, second.usedShares),
      qdeviceNodes: (first.qdeviceNodes ?? second.qdeviceNodes) && unite(first.qdeviceNodes, second.qdeviceNodes),
    }),
  };
}

function mergeSystemBaselines(first: SystemBaseline, second: SystemBaseline): SystemBaseline {
  const failedUnits = first.failedUnits?.filter((name) => second.failedUnits?.includes(name) !== false);
  return { ...second, ...first, mounts: unite(first.mounts, second.mounts), ...omitUndefined({ failedUnits }) };
}

function unite<T>(first: readonly T[] = [], second: readonly T[] = []): readonly T[] {
  return [...new Map([...first, ...second].map((item) => [JSON.stringify(item), item])).values()];
}
