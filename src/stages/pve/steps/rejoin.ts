/** Waits until a patched node is as healthy as it was before, according to both the node itself and the rest of the cluster. */
import { isDeepStrictEqual } from 'node:util';
import { pvestatdStatusQuery, type PvestatdClusterStatus } from '../../../clients/proxmox/cluster/status-broadcast.ts';
import { readCephFacts } from '../clients/ceph/facts.ts';
import { dpkgAuditQuery } from '../../../clients/apt/dpkg.ts';
import { clockSynchronisedQuery } from '../../../clients/linux/host.ts';
import { kernelErrorsQuery } from '../clients/boot/kernel-log.ts';
import { configuredInterfaceNamesQuery, corosyncLinksQuery, activeInterfaceNamesQuery } from '../../../clients/linux/network.ts';
import { pmxcfsWritableQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQueries } from '../../../clients/core/query.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { clusterResourceFileQueries, getClusterResourcesWithApiFallback } from '../../../clients/proxmox/cluster/resource-files.ts';
import { failedUnitsQuery, pveServiceStatesQuery } from '../../../clients/linux/systemd.ts';
import { zpoolNamesQuery, zpoolStatusQuery } from '../clients/zpool.ts';
import { lrmUnit } from '../../../model/cluster/ha-lrm.ts';
import { isLrmBlocked, listVmidsAwaitingStart } from '../../../model/run/temporary-change.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { lacksOnlyRedundancy, type ZfsHealth } from '../../../model/cluster/node.ts';
import { mapQueryResult, type QueryResult } from '../../../model/query-result.ts';
import { listCephDaemonsInService } from '../../../model/cluster/ceph.ts';
import { buildNodeStepId, type WaitForNodeRecoveryStep, type StepId } from '../../../model/plan/step.ts';
import type { PerRunState } from '../../../engine/per-run-state.ts';
import { getHostShell, getLocalShell, getStepElapsedMs, type RunContext } from '../../../engine/run-context.ts';
import type { StepHandler, StepProbeResult } from '../../../engine/steps/step-handler.ts';
import { readHaManagerFacts } from '../discovery/observe-guests.ts';
import { filterConfiguredInterfaces } from '../discovery/node-selectors.ts';
import { updateKexecEligibility, findKexecRecoveryAdvice } from './quick-boot.ts';
import { checkCephRecovery, type CephRecoveryStatus } from './ceph-recovery.ts';
import { healingPollIntervalMs, healingTimeoutMs, warnAboutSlowHealing } from './slow-healing.ts';
import { checkRedundancyRecovery, listMissingZfsPools } from './storage-recovery.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import {
  listStoppedOnbootGuests,
  countResilveringPools,
  listUnrelatedStorageOutages,
  listHaRecoveryProblems,
  listNodeRecoveryProblems,
  listClusterRecoveryProblems,
  listNewKernelErrors,
  isGuestAutostartRunning,
  estimateGuestAutostartMs,
  findHaRecoveryAdvice,
} from './recovery-checks.ts';
import { judgeRecoveryProblems, type RecoveryProblem } from '../../../gates/acceptance.ts';
import { listAcceptedIds, type AcceptableFinding } from '../../../model/run/acceptance.ts';
import { protectReturningGuests } from '../../../gates/undrain.ts';
import { listReturningGuests } from './returning-guests.ts';
import { formatFirstErrors, formatNewKernelErrors } from './kernel-errors.ts';
import { findUpgradeDamage } from './upgrade-damage.ts';
import { explainStorageOutage, type StorageOutage } from '../checks/nodes/storage-outage.ts';
import { listNodesWithout } from '../../../config/node-settings.ts';

const defaultAdvice = 'fix the problems listed above, then: proxroll resume';

export const waitForNodeRejoinHandler: StepHandler<WaitForNodeRecoveryStep> = {
  run: () => Promise.resolve(),
  probe: async (step, _remembered, context) => {
    const answer = await checkNodeRecovered(step, context);
    if (answer.yes) await updateKexecEligibility(step.node, context);
    return answer;
  },
  onTimeout: ({ node, isManual }, evidence, advice = defaultAdvice) => ({
    code: 'rejoin.deadline',
    reason: {
      headline: isManual === true ? describeUndrainFailure(node) : `the cluster has not recovered after patching ${node}`,
      evidence,
      advice,
    },
  }),
};

/** An administrator is waiting for `proxroll undrain`, so differences that can be accepted are reported before the step times out. */
const differenceGraceMs = 2 * 60_000;

function describeUndrainFailure(node: string): string {
  return `${node} is not as it was before the drain, so it stays drained`;
}

async function checkNodeRecovered(step: WaitForNodeRecoveryStep, context: RunContext): Promise<StepProbeResult> {
  const cached = await reuseResultUntilBroadcast(step, context);
  if (cached !== undefined) return cached;
  const [nodeView, clusterView, ha, ceph, redundancy, damage] = await Promise.all([
    checkNode(step, context),
    checkClusterView(step, context),
    checkHaRecovery(step.node, context),
    checkCephAfterTurn(step, context),
    checkRedundancyRecovery(step.node, step.before, context),
    findUpgradeDamage(step, context),
  ]);
  const { isManual = false } = step;
  const found = [
    ...nodeView.problems,
    ...clusterView.problems,
    ...ha.problems.map((headline) => ({ headline })),
    ...toCephProblems(ceph),
    ...redundancy.problems,
    ...damage.problems.filter(({ headline }) => !clusterView.problems.some((other) => other.headline === headline)),
  ];
  const { open, accepted, acceptable } = judgeRecoveryProblems(
    step.node,
    isManual ? protectReturningGuests(found, listReturningGuests(step.node, context)) : found,
    listAcceptedIds(context.state()),
  );
  const problems = open.map(({ headline }) => headline);
  if (problems.length > 0) {
    if (problems.length === clusterView.down.length) assertOnbootGuestsRunning(step, clusterView.down, context);
    const { guests } = context.getClusterState();
    const isOnlyHealing =
      problems.length === nodeView.resilveringCount + (ceph.isRecovering ? 1 : 0) + (redundancy.healingSystem === undefined ? 0 : 1);
    const healingSystem = ceph.isRecovering ? 'Ceph' : (redundancy.healingSystem ?? 'ZFS');
    const awaitsOnlyBroadcast = open.every((problem) => clusterView.problems.includes(problem)) && !isBroadcastWaitOver(step, context);
    const isSlowHealing = isOnlyHealing && (await warnAboutSlowHealing(step, healingSystem, problems, context));
    const isOnlyAutostart = problems.length === 1 && nodeView.isStartingGuests;
    const autostartMs = isOnlyAutostart ? estimateGuestAutostartMs(step.node, guests.known ? guests.value : []) : undefined;
    const alsoMs = isOnlyHealing ? healingTimeoutMs : autostartMs;
    const evidence = [...problems, ...(nodeView.errors.length === 0 ? [] : [formatNewKernelErrors(step.node, nodeView.errors)])].join('; ');
    const outages = open.flatMap((problem) => clusterView.outages.get(problem) ?? []);
    const isCausedElsewhere = outages.filter((outage) => isProvidedByOtherNode(outage, step.node)).length === open.length;
    (context.perRun.nodesAwaitingStoppedGuests ??= new Set())[isCausedElsewhere ? 'add' : 'delete'](step.node);
    const nodeRepair =
      ha.advice ?? findKexecRecoveryAdvice(step.node, context) ?? redundancy.advice ?? findCephAdvice(step.node, ceph) ?? damage.advice;
    const otherRepair = outages.length === open.length ? 'then: proxroll resume' : (nodeRepair ?? defaultAdvice);
    const repair = outages.length === 0 ? nodeRepair : [...outages.map(({ advice }) => advice), otherRepair].join('; ');
    if (isManual && acceptable.length > 0 && !isOnlyHealing && getStepElapsedMs(step, context) >= differenceGraceMs)
      throw new PauseError('rejoin.deadline', {
        headline: describeUndrainFailure(step.node),
        evidence,
        advice: addAcceptAdvice(repair, acceptable),
        acceptable,
      });
    const answer: StepProbeResult = {
      yes: false,
      evidence,
      ...(acceptable.length === 0 ? omitUndefined({ advice: repair }) : { advice: addAcceptAdvice(repair, acceptable), acceptable }),
      ...(alsoMs === undefined ? {} : { alsoMs }),
      isInterruptible: isSlowHealing,
      ...(isSlowHealing ? { afterMs: healingPollIntervalMs } : awaitsOnlyBroadcast ? { afterMs: broadcastPollIntervalMs } : {}),
    };
    if (awaitsOnlyBroadcast) getBroadcastWaits(context).set(step.id, { broadcast: clusterView.broadcast, answer });
    return answer;
  }
  for (const storage of clusterView.unreachableStorages) {
    const advice = `if the storage server should be online, check it with: pvesm status --storage ${storage}`;
    await context.record({
      type: 'warned',
      subject: step.node,
      headline: `storage ${storage} is now unreachable from all nodes; it holds no guest disks`,
      advice,
    });
  }
  if (nodeView.errors.length === 0)
    return accepted.length === 0
      ? { yes: true }
      : { yes: true, detail: `accepted: ${accepted.map(({ headline }) => headline).join('; ')}` };
  const kernelErrors = nodeView.errors.filter((line) => !context.state().acceptedKernelErrors.includes(line));
  if (kernelErrors.length === 0)
    return {
      yes: true,
      detail: `the only new kernel errors are ones that you have already accepted: ${formatFirstErrors(nodeView.errors)}`,
    };
  const evidence = formatNewKernelErrors(step.node, kernelErrors);
  if (context.runtime.config.kernel_errors === 'warn') return { yes: true, detail: evidence };
  // The run pauses at once, because waiting does not make kernel errors go away.
  throw new PauseError('rejoin.kernel-error', {
    headline: `${step.node} is back, but its kernel has logged new errors`,
    evidence,
    advice: `review them with journalctl -k -p err on ${step.node}; if they are harmless: proxroll resume`,
    kernelErrors,
  });
}

function isProvidedByOtherNode({ stoppedProviders }: StorageOutage, node: string): boolean {
  return stoppedProviders.length > 0 && stoppedProviders.every((guest) => guest.node !== node);
}

function toCephProblems({ problems, expendable = [] }: CephRecoveryStatus): readonly RecoveryProblem[] {
  return problems.map((headline) =>
    expendable.length === 0 ? { headline } : { headline, key: { kind: 'ceph-daemon', names: expendable } },
  );
}

function findCephAdvice(node: string, { problems, isRecovering, expendable = [], hasDownOsds }: CephRecoveryStatus): string | undefined {
  if (problems.length === 0 || isRecovering || expendable.length > 0 || hasDownOsds !== true) return undefined;
  return `start the OSDs of ${node} that ceph osd tree shows as down; if a disk has failed, run ceph osd out ID and let Ceph recover; then: proxroll resume`;
}

function addAcceptAdvice(repair: string | undefined, acceptable: readonly AcceptableFinding[]): string {
  const options = acceptable.map(({ id }) => `--accept ${id}`).join(' ');
  return `${repair ?? defaultAdvice}; or, to continue with the node as it is: proxroll resume ${options}`;
}

/**
 * How often to poll for a rebooted node's first pvestatd status broadcast, which arrives within ten seconds of the node joining the
 * cluster.
 */
const broadcastPollIntervalMs = 250;
const broadcastWaitMs = 30_000;

function isBroadcastWaitOver({ id }: WaitForNodeRecoveryStep, context: RunContext): boolean {
  const step = context.state().steps.get(id);
  return step?.status !== 'in-flight' || getStepElapsedMs({ id }, context) >= broadcastWaitMs;
}

declare module '../../../engine/per-run-state.ts' {
  interface PerRunState {
    /**
     * For each step that is only waiting for its node's next pvestatd broadcast, holds the broadcast last seen and the step's last check
     * result.
     */
    broadcastWaits?: Map<StepId, { readonly broadcast: QueryResult<PvestatdClusterStatus>; readonly answer: StepProbeResult }>;
  }
}

function getBroadcastWaits({ perRun }: RunContext): NonNullable<PerRunState['broadcastWaits']> {
  return (perRun.broadcastWaits ??= new Map());
}

/**
 * Returns the step's previous check result if no node has broadcast a new status since then. This avoids repeating all the other health
 * queries.
 */
async function reuseResultUntilBroadcast(step: WaitForNodeRecoveryStep, context: RunContext): Promise<StepProbeResult | undefined> {
  const before = getBroadcastWaits(context).get(step.id);
  getBroadcastWaits(context).delete(step.id);
  if (before?.broadcast.known !== true || isBroadcastWaitOver(step, context)) return undefined;
  const { broadcast } = await runQueries(getLocalShell(context), { broadcast: pvestatdStatusQuery });
  if (!isDeepStrictEqual(broadcast, before.broadcast)) return undefined;
  getBroadcastWaits(context).set(step.id, before);
  return before.answer;
}

interface NodeCheckResult {
  readonly problems: readonly RecoveryProblem[];
  /** How many of the problems are ZFS pools that are resilvering. Such pools recover by themselves, but may take hours. */
  readonly resilveringCount: number;
  readonly isStartingGuests: boolean;
  readonly errors: readonly string[];
}

function mayHaveRebooted({ node, isManual }: WaitForNodeRecoveryStep, context: RunContext): boolean {
  return isManual === true || context.state().steps.has(buildNodeStepId(node, 'reboot'));
}

/**
 * Removes the pools that only lack redundancy from a ZFS health report. A node with a degraded pool may be upgraded if it does not reboot,
 * so the run must not wait for that pool afterwards.
 */
function withoutDegradedPools(zfs: ZfsHealth): ZfsHealth {
  if (zfs.kind !== 'unhealthy' || zfs.pools?.some(lacksOnlyRedundancy) !== true) return zfs;
  const pools = zfs.pools.filter((pool) => !lacksOnlyRedundancy(pool));
  return pools.length === 0 ? { kind: 'healthy' } : { ...zfs, pools };
}

async function checkNode(step: WaitForNodeRecoveryStep, context: RunContext): Promise<NodeCheckResult> {
  const { node, before, isManual = false } = step;
  const { kernelErrors, configuredLinks, zfsPools, ...now } = await runQueries(getHostShell(context, node), {
    services: pveServiceStatesQuery,
    failed: failedUnitsQuery,
    audit: dpkgAuditQuery,
    zfs: zpoolStatusQuery,
    zfsPools: zpoolNamesQuery,
    quorum: quorumQuery,
    pmxcfs: pmxcfsWritableQuery,
    links: activeInterfaceNamesQuery,
    configuredLinks: configuredInterfaceNamesQuery,
    corosyncLinks: corosyncLinksQuery,
    clockSynchronised: clockSynchronisedQuery,
    kernelErrors: kernelErrorsQuery,
  });
  // Only interfaces that are still in the network configuration are expected. A boot can rename interfaces, by applying name pinning or
  // pending changes from the Proxmox VE web interface. After manual maintenance, such a change is shown for acceptance instead.
  const links = before.links === undefined || isManual ? {} : { links: filterConfiguredInterfaces(before.links, configuredLinks) };
  const zfs = mayHaveRebooted(step, context) ? now.zfs : mapQueryResult(now.zfs, withoutDegradedPools);
  const activeServices = before.activeServices.filter((unit) => unit !== lrmUnit || !isLrmBlocked(node, context.state().temporaryChanges));
  const problems = listNodeRecoveryProblems(
    node,
    { ...before, ...links, activeServices },
    { ...now, zfs },
    context.getClusterState().membership.kind === 'lone',
    listVmidsAwaitingStart(context.state().temporaryChanges).length > 0,
    isManual,
  ).concat(listMissingZfsPools(node, before, now.zfs, zfsPools));
  const recovering = { resilveringCount: countResilveringPools(zfs), isStartingGuests: isGuestAutostartRunning(before, now) };
  if (before.kernelErrors === undefined) return { problems, ...recovering, errors: [] };
  if (!kernelErrors.known) return { problems: [...problems, { headline: kernelErrors.why }], ...recovering, errors: [] };
  const errors = listNewKernelErrors(before, kernelErrors.value);
  if (!isManual || errors.length === 0 || context.runtime.config.kernel_errors === 'warn') return { problems, ...recovering, errors };
  // After manual maintenance, new kernel errors are accepted by id, together with all other differences.
  const difference: RecoveryProblem = { headline: formatNewKernelErrors(node, errors), key: { kind: 'kernel-errors', names: errors } };
  return { problems: [...problems, difference], ...recovering, errors: [] };
}

interface ClusterCheckResult {
  /** The storages that no node can reach any more. Their outage is not attributed to the patched node. */
  readonly unreachableStorages: readonly string[];
  readonly broadcast: QueryResult<PvestatdClusterStatus>;
  readonly problems: readonly RecoveryProblem[];
  /** Explains those of the problems that are the outage of a storage on all nodes. */
  readonly outages: ReadonlyMap<RecoveryProblem, StorageOutage>;
  readonly down: ReturnType<typeof listStoppedOnbootGuests>;
}

/**
 * How long a shared storage must be unavailable on all nodes before its outage is considered unrelated to the patched node. The delay is
 * needed because, with only one node, a slow mount looks the same as an outage.
 */
const storageGraceMs = 60_000;

async function checkClusterView({ id, node, before }: WaitForNodeRecoveryStep, context: RunContext): Promise<ClusterCheckResult> {
  const files = await runQueries(getLocalShell(context), clusterResourceFileQueries);
  const now = { members: files.members, resources: await getClusterResourcesWithApiFallback(getLocalShell(context), files) };
  const waiting = [...listVmidsAwaitingStart(context.state().temporaryChanges), ...context.state().acceptedDown];
  const isGraceOver = getStepElapsedMs({ id }, context) >= storageGraceMs;
  const unreachableStorages = now.resources.known && isGraceOver ? listUnrelatedStorageOutages(before, now.resources.value) : [];
  const expected = { ...before, storages: before.storages.filter((storage) => !unreachableStorages.includes(storage)) };
  const cluster = context.getClusterState();
  const isLone = cluster.membership.kind === 'lone';
  const problems = listClusterRecoveryProblems(node, expected, now, waiting, isLone, listNodesWithout('patch', context.runtime.config));
  const { storages = [], guests = [] } = now.resources.known ? now.resources.value : {};
  const stopped = guests.flatMap(({ name = '', ...guest }) => (guest.status === 'stopped' ? [{ ...guest, name }] : []));
  const outages = problems.flatMap((problem) => {
    const [storage] = problem.key?.kind === 'storage' ? problem.key.names : [];
    const outage = storage === undefined ? undefined : explainStorageOutage(storage, storages, stopped, cluster);
    return outage === undefined ? [] : [[problem, outage] as const];
  });
  return {
    unreachableStorages,
    broadcast: files.broadcast,
    problems,
    outages: new Map(outages),
    down: now.resources.known ? listStoppedOnbootGuests(node, before, now.resources.value, waiting) : [],
  };
}

/** How long the run waits before it pauses over a stopped `onboot` guest, in case an administrator is restarting the guest by hand. */
const manualRestartGraceMs = 2 * 60_000;

/**
 * Pauses the run because `onboot` guests are still stopped. The node has finished its autostart, so they will not start by themselves.
 *
 * @throws PauseError
 */
function assertOnbootGuestsRunning({ id, node }: WaitForNodeRecoveryStep, down: ClusterCheckResult['down'], context: RunContext): void {
  if (getStepElapsedMs({ id }, context) < manualRestartGraceMs) return;
  const titles = down.map(({ title }) => title).join(', ');
  const [does, it] = down.length === 1 ? ['is', 'it'] : ['are', 'them'];
  throw new PauseError('guest.lost', {
    headline: `${node} is back, but ${titles} ${does} not running`,
    evidence: `${node} has finished starting its guests at boot, but did not start ${it}`,
    advice: `check the task log of ${node} and start ${it}, then: proxroll resume (you can resume even if you leave ${it} stopped)`,
    guestsDown: down.map(({ vmid }) => vmid),
  });
}

async function checkHaRecovery(
  node: string,
  context: RunContext,
): Promise<{ readonly problems: readonly string[]; readonly advice?: string }> {
  const { ha } = context.getClusterState();
  if (!ha.known || ha.value.kind === 'unused') return { problems: [] };
  const now = await readHaManagerFacts(getLocalShell(context), context.runtime.ports.clock.now());
  const advice = findHaRecoveryAdvice(node, now);
  return {
    problems: listHaRecoveryProblems(node, now, isLrmBlocked(node, context.state().temporaryChanges)),
    ...(advice === undefined ? {} : { advice }),
  };
}

/**
 * Checks that a patched node's Ceph daemons are back in service. Placement groups are checked only if the node has OSDs and was rebooted,
 * because a package upgrade alone does not affect them.
 */
async function checkCephAfterTurn(step: WaitForNodeRecoveryStep, context: RunContext): Promise<CephRecoveryStatus> {
  const { node, before } = step;
  const { ceph } = context.getClusterState();
  let daemons = before.cephDaemons;
  // Journals written by older proxroll releases do not list the node's daemons. In that case, the daemons that Ceph lists for the node are
  // expected.
  if (daemons === undefined) {
    const facts = ceph.known ? ceph : await readCephFacts(getLocalShell(context));
    if (!facts.known) return { problems: [facts.why], isRecovering: false };
    daemons = facts.value.kind === 'absent' ? [] : listCephDaemonsInService(facts.value, node);
  }
  if (daemons.length === 0) return { problems: [], isRecovering: false };
  return checkCephRecovery(daemons, mayHaveRebooted(step, context) && daemons.some(({ type }) => type === 'osd'), context);
}
