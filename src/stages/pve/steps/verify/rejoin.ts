/** Waits until a patched node is as healthy as it was before, according to both the node itself and the rest of the cluster. */
import { isDeepStrictEqual } from 'node:util';
import { pvestatdStatusQuery, type PvestatdClusterStatus } from '../../../../clients/proxmox/cluster/status-broadcast.ts';
import { readCephFacts } from '../../clients/ceph/facts.ts';
import { dpkgAuditQuery } from '../../../../clients/apt/dpkg.ts';
import { pmxcfsWritableQuery } from '../../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQueries, tryQuery } from '../../../../clients/core/query.ts';
import { runningKernelQuery } from '../../../../clients/linux/kernel/kernel.ts';
import { formatKernelRollbackAdvice } from '../../../../gates/kernels/failed-kernels.ts';
import { quorumQuery } from '../../../../clients/proxmox/cluster/quorum.ts';
import { readResourceFiles } from '../../discovery/guests/changed-guests.ts';
import { getClusterResourcesWithApiFallback } from '../../../../clients/proxmox/cluster/resource-files.ts';
import { isLrmBlocked, listVmidsAwaitingStart } from '../../../../model/run/temporary-change.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { listCephDaemonsInService, type CephDaemon } from '../../../../model/cluster/ceph.ts';
import { formatFirstErrors } from '../../../../model/kernels/kernel-messages.ts';
import type { NodeHealthVerdict, NodeProblem } from '../../../../model/cluster/node-health.ts';
import type { ClusterResources } from '../../../../clients/proxmox/cluster/cluster-resources.ts';
import { judgeNodeHealth } from '../../../../gates/node-health/node-health.ts';
import { buildNodeStepId, type WaitForNodeRecoveryStep, type StepId } from '../../../../model/plan/step.ts';
import type { PerRunState } from '../../../../engine/context/per-run-state.ts';
import { getHostShell, getLocalShell, getStepElapsedMs, type RunContext } from '../../../../engine/context/run-context.ts';
import type { StepHandler, StepProbeResult } from '../../../../engine/context/step-handler.ts';
import { readHaManagerFacts } from '../../discovery/guests/observe-guests.ts';
import { nodeHealthQueries, readRedundancy, withStorageStates } from '../../discovery/nodes/node-health.ts';
import { updateKexecEligibility, findKexecRecoveryAdvice } from '../reboot/quick-boot.ts';
import { readCephOnceSettled, type CephReading } from '../ceph/ceph-recovery.ts';
import { healingPollIntervalMs, healingTimeoutMs, warnAboutSlowHealing } from './slow-healing.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import {
  listStoppedOnbootGuests,
  listUnrelatedStorageOutages,
  listHaRecoveryProblems,
  listNodeRecoveryProblems,
  listClusterRecoveryProblems,
  isGuestAutostartRunning,
  estimateGuestAutostartMs,
  findHaRecoveryAdvice,
} from './rejoin-checks.ts';
import { judgeRecoveryProblems, type RecoveryProblem } from '../../../../gates/admission/acceptable-findings.ts';
import { listAcceptedIds, type AcceptableFinding } from '../../../../model/run/acceptance.ts';
import { protectReturningGuests } from '../../../../gates/drain/undrain.ts';
import { findNextNode } from '../../guest-decisions/return/return-failures.ts';
import { listReturningGuests } from '../return/returning-guests.ts';
import { checkWebInterface, readStoragesAfterUpgrade } from './upgrade-damage.ts';
import { explainStorageOutage, type StorageOutage } from '../../preflight-checks/nodes/storage-outage.ts';
import { listNodesWithout } from '../../../../config/node-settings.ts';
import { resolveKernelLog } from '../../discovery/kernels/kernel-log.ts';
import { posixQuote } from '../../../../model/text/posix-quote.ts';
import type { HaFacts } from '../../../../model/cluster/cluster-state.ts';
import { getHaServiceId } from '../../../../model/guests/guest.ts';
import { cmd, joinText, rich, type RichText } from '../../../../model/text/rich-text.ts';

const defaultAdvice = rich`fix the problems listed above, then: ${cmd`proxroll resume`}`;

export const waitForNodeRejoinHandler: StepHandler<WaitForNodeRecoveryStep> = {
  run: () => Promise.resolve(),
  probe: async (step, _remembered, context) => {
    const answer = await checkNodeRecovered(step, context);
    if (answer.yes) await updateKexecEligibility(step.machine, context);
    return answer;
  },
  onTimeout: ({ machine: node, isManual }, evidence, advice = defaultAdvice) => ({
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
  const { machine: node, isManual = false } = step;
  const [reading, ha, damage] = await Promise.all([
    readNode(step, context),
    checkHaRecovery(node, context),
    checkWebInterface(node, context),
  ]);
  const { verdict, clusterView, ceph } = reading;
  // Waiting does not make kernel errors go away, so they are judged last, unless they can be accepted by id.
  const kernelLog = verdict.problems.find(({ kernelErrors, key }) => kernelErrors !== undefined && key === undefined);
  const worse = verdict.problems.filter((problem) => problem !== kernelLog);
  const storages: readonly RecoveryProblem[] = worse.filter(({ area }) => area === 'storage');
  const others = [
    ...reading.problems,
    ...clusterView.problems,
    ...storages,
    ...[...ha.problems, ...ceph.problems].map((headline) => ({ headline })),
    ...damage.problems,
  ];
  // The same problem may be seen from two sides, such as a query that has failed for both.
  const found = [...worse.filter(({ area }) => area !== 'storage'), ...others].filter(
    (problem, index, all) => all.findIndex(({ headline }) => headline === problem.headline) === index,
  );
  const { open, accepted, acceptable } = judgeRecoveryProblems(
    step.machine,
    isManual ? protectReturningGuests(found, listReturningGuests(step.machine, context)) : found,
    listAcceptedIds(context.state()),
  );
  const problems = open.map(({ headline }) => headline);
  if (problems.length > 0) {
    if (problems.length === clusterView.down.length) await reportStoppedOnbootGuests(step, clusterView.down, context);
    const { guests } = context.getClusterState();
    const healing = worse.filter(({ isHealing }) => isHealing === true);
    const isOnlyHealing = problems.length === healing.length + (ceph.isRecovering ? 1 : 0);
    const healingSystem = ceph.isRecovering ? 'Ceph' : (healing.find(({ system }) => system !== undefined)?.system ?? 'ZFS');
    const awaitsOnlyBroadcast =
      open.every((problem) => clusterView.problems.includes(problem) || storages.includes(problem)) && !isBroadcastWaitOver(step, context);
    const isSlowHealing = isOnlyHealing && (await warnAboutSlowHealing(step, healingSystem, problems, context));
    const isOnlyAutostart = problems.length === 1 && reading.isStartingGuests;
    const autostartMs = isOnlyAutostart ? estimateGuestAutostartMs(step.machine, guests.known ? guests.value : []) : undefined;
    const alsoMs = isOnlyHealing ? healingTimeoutMs : autostartMs;
    const logged = kernelLog ?? verdict.warnings.find(({ area }) => area === 'kernel-log');
    const evidence = [...problems, ...(logged === undefined ? [] : [logged.headline])].join('; ');
    const outages = open.flatMap((problem) =>
      storages.includes(problem) ? (findOutage(problem, clusterView, ha.services, context) ?? []) : [],
    );
    const isCausedElsewhere = outages.filter((outage) => isProvidedByOtherNode(outage, step.machine)).length === open.length;
    (context.perRun.nodesAwaitingStoppedGuests ??= new Set())[isCausedElsewhere ? 'add' : 'delete'](step.machine);
    const nodeRepair =
      ha.advice ??
      findKexecRecoveryAdvice(node, context) ??
      findRedundancyAdvice(worse) ??
      (await findCephAdvice(step, ceph, worse, context)) ??
      damage.advice;
    const otherRepair = outages.length === open.length ? rich`then: ${cmd`proxroll resume`}` : (nodeRepair ?? defaultAdvice);
    const repair = outages.length === 0 ? nodeRepair : joinText([...outages.map(({ advice }) => advice), otherRepair], '; ');
    if (isManual && acceptable.length > 0 && !isOnlyHealing && getStepElapsedMs(step, context) >= differenceGraceMs)
      throw new PauseError('rejoin.deadline', {
        headline: describeUndrainFailure(step.machine),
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
    const advice = rich`if the storage server should be online, check it with: ${cmd`pvesm status --storage ${posixQuote(storage)}`}`;
    await context.record({
      type: 'warned',
      subject: step.machine,
      headline: `storage ${storage} is now unreachable from all nodes; it holds no guest disks`,
      advice,
    });
  }
  const tolerated = verdict.warnings.flatMap(({ kernelErrors = [] }) => kernelErrors);
  (context.perRun.toleratedKernelErrors ??= new Map()).set(node, tolerated);
  if (kernelLog?.kernelErrors === undefined) return { yes: true, ...omitUndefined({ detail: describeDifferences(verdict, accepted) }) };
  throw new PauseError('rejoin.kernel-error', {
    headline: `${node} is back, but its kernel has logged new errors`,
    evidence: kernelLog.headline,
    advice: rich`review them with ${cmd`journalctl -k -p warning`} on ${node}; if they are harmless: ${cmd`proxroll resume`}`,
    kernelErrors: kernelLog.kernelErrors,
  });
}

/** Describes the differences with which the node has passed. */
function describeDifferences(verdict: NodeHealthVerdict, accepted: readonly RecoveryProblem[]): string | undefined {
  const [warning] = verdict.warnings;
  if (warning !== undefined) return warning.headline;
  const errors = verdict.accepted.flatMap(({ kernelErrors = [] }) => kernelErrors);
  if (errors.length > 0) return `the only new kernel errors are ones that you have already accepted: ${formatFirstErrors(errors)}`;
  return accepted.length === 0 ? undefined : `accepted: ${accepted.map(({ headline }) => headline).join('; ')}`;
}

type HaServices = Extract<HaFacts, { kind: 'used' }>['services'];

/** Explains a missing storage if no node reaches it. */
function findOutage(
  { key }: RecoveryProblem,
  { resources }: ClusterCheckResult,
  services: HaServices,
  context: RunContext,
): StorageOutage | undefined {
  const [storage] = key?.names ?? [];
  if (storage === undefined || !resources.known) return undefined;
  const { storages, guests } = resources.value;
  const stopped = guests.flatMap(({ name = '', ...guest }) => {
    const service = services.find(({ sid }) => sid === getHaServiceId(guest));
    return guest.status === 'stopped' ? [{ ...guest, name, ...(service && { ha: { crmState: service.state } }) }] : [];
  });
  return explainStorageOutage(storage, storages, stopped, context.getClusterState());
}

function isProvidedByOtherNode({ stoppedProviders }: StorageOutage, node: string): boolean {
  return stoppedProviders.length > 0 && stoppedProviders.every((guest) => guest.node !== node);
}

function findRedundancyAdvice(problems: readonly NodeProblem[]): RichText | undefined {
  const system = problems.find((problem) => problem.system !== undefined)?.system;
  return system && rich`restore the redundancy, or accept the risk by adding ${system} to unchecked_storage; then: ${cmd`proxroll resume`}`;
}

async function findCephAdvice(
  { machine: node, before }: WaitForNodeRecoveryStep,
  ceph: CephReading,
  problems: readonly NodeProblem[],
  context: RunContext,
): Promise<RichText | undefined> {
  const needsOsds = ceph.problems.length > 0 || problems.some(({ area, key }) => area === 'ceph' && key === undefined);
  if (!needsOsds || ceph.isRecovering || ceph.hasDownOsds !== true) return undefined;
  const start = rich`start the OSDs of ${node} that ceph osd tree shows as down`;
  const resume = rich`then: ${cmd`proxroll resume`}`;
  const reboot = context.state().steps.get(buildNodeStepId(node, 'reboot'));
  const isOwnReboot = reboot?.status === 'done';
  // A person or a power cut may have booted another kernel.
  const kernel = isOwnReboot
    ? reboot.kernel
    : valueOrDefault(await tryQuery(getHostShell(context, node), runningKernelQuery), before.kernel);
  if (kernel === before.kernel) return rich`${start}; if a disk has failed, run ${cmd`ceph osd out ID`} and let Ceph recover; ${resume}`;
  // After a new kernel, the driver is a likelier cause than the disk, and taking the OSDs out would move all their data.
  return isOwnReboot ? rich`${start}; ${resume}` : rich`${start}; ${resume}; or, ${formatKernelRollbackAdvice({ node })}`;
}

function addAcceptAdvice(repair: RichText | undefined, acceptable: readonly AcceptableFinding[]): RichText {
  const options = acceptable.map(({ id }) => `--accept ${id}`).join(' ');
  return rich`${repair ?? defaultAdvice}; or, to continue with the node as it is: ${cmd`proxroll resume ${options}`}`;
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

declare module '../../../../engine/context/per-run-state.ts' {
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

interface NodeReading {
  /** Nothing is accepted by id yet, because the guests that return may forbid it. */
  readonly verdict: NodeHealthVerdict;
  /** What keeps the node itself from being ready. */
  readonly problems: readonly RecoveryProblem[];
  readonly isStartingGuests: boolean;
  readonly clusterView: ClusterCheckResult;
  readonly ceph: CephReading;
}

function mayHaveRebooted({ machine: node, isManual }: WaitForNodeRecoveryStep, context: RunContext): boolean {
  return isManual === true || context.state().steps.has(buildNodeStepId(node, 'reboot'));
}

async function readNode(step: WaitForNodeRecoveryStep, context: RunContext): Promise<NodeReading> {
  const { machine: node, before, isManual = false } = step;
  const { config } = context.runtime;
  const shell = getHostShell(context, node);
  const [now, clusterView, { daemons: cephDaemons, ...ceph }, redundancy, ownStorages = knownValue(new Map())] = await Promise.all([
    runQueries(shell, { ...nodeHealthQueries, audit: dpkgAuditQuery, quorum: quorumQuery, pmxcfs: pmxcfsWritableQuery }),
    checkClusterView(step, context),
    readCephAfterTurn(step, context),
    readRedundancy(shell, before, config),
    readStoragesAfterUpgrade(node, context),
  ]);
  const { temporaryChanges, acceptedKernelErrors } = context.state();
  const isStandalone = context.getClusterState().membership.kind === 'lone';
  const storages = before.storages.filter((storage) => !clusterView.unreachableStorages.includes(storage));
  const broadcastStorages = mapQueryResult(clusterView.resources, (resources) => resources.storages);
  const verdict = judgeNodeHealth({
    node,
    moment: isManual ? 'undrain' : 'rejoin',
    baseline: { ...before, storages, cephDaemons },
    observed: {
      host: knownValue({ ...now, ...redundancy, kernelErrors: await resolveKernelLog(shell, now) }),
      membership: isStandalone ? 'standalone' : 'member',
      storages: ownStorages.known ? withStorageStates(broadcastStorages, ownStorages.value) : ownStorages,
      ceph: ceph.facts,
    },
    config,
    mayHaveRebooted: mayHaveRebooted(step, context),
    temporaryChanges,
    hasStoppedGuests: listStoppedVmids(context).length > 0,
    acceptedKernelErrors,
  });
  const problems = listNodeRecoveryProblems(node, now, isStandalone);
  return { verdict, problems, isStartingGuests: isGuestAutostartRunning(before, now), clusterView, ceph };
}

function listStoppedVmids(context: RunContext): readonly number[] {
  return [...listVmidsAwaitingStart(context.state().temporaryChanges), ...context.state().acceptedDown];
}

interface ClusterCheckResult {
  /** The storages that no node can reach any more. Their outage is not attributed to the patched node. */
  readonly unreachableStorages: readonly string[];
  readonly broadcast: QueryResult<PvestatdClusterStatus>;
  readonly problems: readonly RecoveryProblem[];
  readonly resources: QueryResult<ClusterResources>;
  readonly down: ReturnType<typeof listStoppedOnbootGuests>;
}

/**
 * How long a shared storage must be unavailable on all nodes before its outage is considered unrelated to the patched node. The delay is
 * needed because, with only one node, a slow mount looks the same as an outage.
 */
const storageGraceMs = 60_000;

async function checkClusterView({ id, machine: node, before }: WaitForNodeRecoveryStep, context: RunContext): Promise<ClusterCheckResult> {
  const files = await readResourceFiles(context, {}, runQueries);
  const now = { members: files.members, resources: await getClusterResourcesWithApiFallback(getLocalShell(context), files) };
  const waiting = listStoppedVmids(context);
  const isGraceOver = getStepElapsedMs({ id }, context) >= storageGraceMs;
  const unreachableStorages = now.resources.known && isGraceOver ? listUnrelatedStorageOutages(before, now.resources.value) : [];
  const isLone = context.getClusterState().membership.kind === 'lone';
  const problems = listClusterRecoveryProblems(node, before, now, waiting, isLone, listNodesWithout('patch', context.runtime.config));
  return {
    unreachableStorages,
    broadcast: files.broadcast,
    problems,
    resources: now.resources,
    down: now.resources.known ? listStoppedOnbootGuests(node, before, now.resources.value, waiting) : [],
  };
}

/** How long the run waits before it pauses over a stopped `onboot` guest, in case an administrator is restarting the guest by hand. */
const manualRestartGraceMs = 2 * 60_000;

/**
 * Ends the wait for `onboot` guests that are still stopped. The node has finished its autostart, so they will not start by themselves.
 *
 * @throws PauseError if another node's turn remains.
 */
async function reportStoppedOnbootGuests(
  step: WaitForNodeRecoveryStep,
  down: ClusterCheckResult['down'],
  context: RunContext,
): Promise<void> {
  const { machine: node } = step;
  if (getStepElapsedMs(step, context) < manualRestartGraceMs) return;
  if (findNextNode(step, context.state()) === undefined) {
    const [headline, advice] = [`it has stopped during the update of ${node}`, `check the task log of ${node}, and start it`];
    for (const { vmid, title } of down)
      await context.record({ type: 'warned', subject: title, headline, advice, stoppedVmid: vmid, isLost: true });
    return;
  }
  const titles = down.map(({ title }) => title).join(', ');
  const [does, it] = down.length === 1 ? ['is', 'it'] : ['are', 'them'];
  const [state, evidence] = mayHaveRebooted(step, context)
    ? ['back', `${node} has finished starting its guests at boot, but did not start ${it}`]
    : ['upgraded', `the run has neither rebooted ${node} nor stopped ${it}`];
  throw new PauseError('guest.lost', {
    headline: `${node} is ${state}, but ${titles} ${does} not running`,
    evidence,
    advice: rich`check the task log of ${node} and start ${it}, then: ${cmd`proxroll resume`} (you can resume even if you leave ${it} stopped)`,
    guestsDown: down.map(({ vmid }) => vmid),
  });
}

async function checkHaRecovery(
  node: string,
  context: RunContext,
): Promise<{ readonly problems: readonly string[]; readonly services: HaServices; readonly advice?: RichText }> {
  const { ha } = context.getClusterState();
  if (!ha.known || ha.value.kind === 'unused') return { problems: [], services: [] };
  const now = await readHaManagerFacts(getLocalShell(context), context.runtime.ports.clock.now());
  const advice = findHaRecoveryAdvice(node, now);
  return {
    problems: listHaRecoveryProblems(node, now, isLrmBlocked(node, context.state().temporaryChanges)),
    services: now.kind === 'unused' ? [] : now.services,
    ...(advice === undefined ? {} : { advice }),
  };
}

/**
 * Reads Ceph if the node has daemons. Placement groups are awaited only if the node has OSDs and was rebooted, because a package upgrade
 * alone does not affect them.
 */
async function readCephAfterTurn(
  step: WaitForNodeRecoveryStep,
  context: RunContext,
): Promise<CephReading & { readonly daemons: readonly CephDaemon[] }> {
  const { machine: node, before } = step;
  const { ceph } = context.getClusterState();
  let daemons = before.cephDaemons;
  // A baseline that was taken without Ceph's facts lists no daemons, so those that Ceph lists for the node are expected.
  if (daemons === undefined) {
    const facts = ceph.known ? ceph : await readCephFacts(getLocalShell(context));
    if (!facts.known) return { daemons: [], problems: [facts.why], isRecovering: false };
    daemons = facts.value.kind === 'absent' ? [] : listCephDaemonsInService(facts.value, node);
  }
  if (daemons.length === 0) return { daemons, problems: [], isRecovering: false };
  return { daemons, ...(await readCephOnceSettled(mayHaveRebooted(step, context) && daemons.some(({ type }) => type === 'osd'), context)) };
}
