/** The node is back when all is as it was before it left, as it and the others see it. */
import { isDeepStrictEqual } from 'node:util';
import { statusBroadcastQuery, type StatusBroadcast } from '../../../clients/proxmox/cluster/status-broadcast.ts';
import { readCephFacts } from '../../../clients/proxmox/ceph.ts';
import { dpkgAuditQuery } from '../../../clients/apt/dpkg.ts';
import { clockSynchronisedQuery } from '../../../clients/linux/host.ts';
import { kernelErrorsQuery } from '../clients/boot/kernel-log.ts';
import { configuredInterfaceNamesQuery, corosyncLinksQuery, activeInterfaceNamesQuery } from '../../../clients/linux/network.ts';
import { pmxcfsWritableQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQueries } from '../../../clients/core/query.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { resourceFileQueries, getResourcesWithApiFallback } from '../../../clients/proxmox/cluster/resource-files.ts';
import { failedUnitsQuery, nodeServicesQuery } from '../../../clients/linux/systemd.ts';
import { zpoolStatusQuery } from '../clients/zpool.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import type { RejoinStep, StepId } from '../../../model/plan/step.ts';
import {
  getHostShell,
  getLocalShell,
  getStepElapsedMs,
  type RunContext,
  type StepHandler,
  type StepProbeResult,
} from '../../../engine/run-context.ts';
import { createPerRunState } from '../../../engine/per-run-state.ts';
import { observeHa } from '../discovery/discover.ts';
import { filterConfiguredLinks } from '../discovery/node-selectors.ts';
import { updateQuickBootEligibility, findQuickBootRecoveryAdvice } from './quick-boot.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import {
  listStoppedOnbootGuests,
  countResilveringPools,
  listUnrelatedOutages,
  listCephRecoveryProblems,
  listCephMonitorProblems,
  listHaRecoveryProblems,
  listNodeRecoveryProblems,
  listClusterRecoveryProblems,
  listNewKernelErrors,
  estimateGuestAutostartMs,
  findHaRecoveryAdvice,
} from './recovery-checks.ts';

export const rejoinHandler: StepHandler<RejoinStep> = {
  run: () => Promise.resolve(),
  probe: async (step, _remembered, context) => {
    const answer = await checkNodeRecovered(step, context);
    if (answer.yes) await updateQuickBootEligibility(step.node, context);
    return answer;
  },
  onTimeout: ({ node }, seen, next = 'fix what was seen, on the machine it names, then: proxroll resume') => ({
    code: 'rejoin.deadline',
    reason: {
      what: `the cluster is not healthy again after ${node} was patched`,
      seen,
      next,
    },
  }),
};

async function checkNodeRecovered(step: RejoinStep, context: RunContext): Promise<StepProbeResult> {
  const still = await reuseResultUntilBroadcast(step, context);
  if (still !== undefined) return still;
  const [inside, outside, ha, ceph] = await Promise.all([
    checkNode(step, context),
    checkClusterView(step, context),
    checkHaRecovery(step.node, context),
    checkCephRecovery(step.node, context),
  ]);
  const missing = [...inside.missing, ...outside.missing, ...ha.missing, ...ceph.missing];
  if (missing.length > 0) {
    if (missing.length === outside.down.length) assertOnbootGuestsRunning(step, outside.down, context);
    const { guests } = context.getClusterState();
    const onlyHeals = missing.length === inside.healing + (ceph.heals ? 1 : 0);
    const isOnlyUntold = missing.length === outside.missing.length && !isBroadcastWaitOver(step, context);
    const isLong = onlyHeals && (await warnAboutSlowHealing(step, ceph.heals ? 'Ceph' : 'ZFS', missing, context));
    const alsoMs = onlyHeals ? healingTimeoutMs : estimateGuestAutostartMs(step.node, missing, guests.known ? guests.value : []);
    const seen = [...missing, ...(inside.errors.length === 0 ? [] : [formatNewKernelErrors(step.node, inside.errors)])].join('; ');
    const answer: StepProbeResult = {
      yes: false,
      seen,
      ...omitUndefined({ next: ha.next ?? findQuickBootRecoveryAdvice(step.node, context) }),
      ...(alsoMs === undefined ? {} : { alsoMs }),
      ...(isLong ? { afterMs: healingPollIntervalMs } : isOnlyUntold ? { afterMs: broadcastPollIntervalMs } : {}),
    };
    if (isOnlyUntold) getBroadcastWaits(context).set(step.id, { broadcast: outside.broadcast, answer });
    return answer;
  }
  for (const storage of outside.asleep) {
    const next = `if its server should be on: pvesm status --storage ${storage}`;
    await context.record({
      type: 'warned',
      subject: step.node,
      what: `no node reaches storage ${storage} any more; it holds no guest disks`,
      next,
    });
  }
  if (inside.errors.length === 0) return { yes: true };
  const kernelErrors = inside.errors.filter((line) => !context.state().acceptedKernelErrors.includes(line));
  if (kernelErrors.length === 0) return { yes: true, detail: `its kernel complains as was accepted: ${formatFirstErrors(inside.errors)}` };
  const said = formatNewKernelErrors(step.node, kernelErrors);
  if (context.runtime.config.kernel_errors === 'warn') return { yes: true, detail: said };
  // Waiting does not help.
  throw new PauseError('rejoin.kernel-error', {
    what: `${step.node} is back, but its kernel logs new errors`,
    seen: said,
    next: `look at it on ${step.node}: journalctl -k -p err; if it is harmless, proxroll resume accepts it for all nodes of this run`,
    kernelErrors,
  });
}

/** Its first broadcast comes within ten seconds of its membership. */
const broadcastPollIntervalMs = 250;
const broadcastWaitMs = 30_000;

function isBroadcastWaitOver({ id }: RejoinStep, context: RunContext): boolean {
  const step = context.state().steps.get(id);
  return step?.status !== 'in-flight' || context.runtime.ports.clock.now() - step.startedAtMs >= broadcastWaitMs;
}

/** By step, where only a broadcast was missing: what nodes had broadcast by then, and the answer. */
const getBroadcastWaits = createPerRunState(
  () => new Map<StepId, { readonly broadcast: QueryResult<StatusBroadcast>; readonly answer: StepProbeResult }>(),
);

/** Nothing else is asked until a node has broadcast again. @returns the same answer as before, while that holds */
async function reuseResultUntilBroadcast(step: RejoinStep, context: RunContext): Promise<StepProbeResult | undefined> {
  const before = getBroadcastWaits(context).get(step.id);
  getBroadcastWaits(context).delete(step.id);
  if (before?.broadcast.known !== true || isBroadcastWaitOver(step, context)) return undefined;
  const { broadcast } = await runQueries(getLocalShell(context), { broadcast: statusBroadcastQuery });
  if (!isDeepStrictEqual(broadcast, before.broadcast)) return undefined;
  getBroadcastWaits(context).set(step.id, before);
  return before.answer;
}

interface NodeCheckResult {
  readonly missing: readonly string[];
  /** How many of them pass by themselves, perhaps in hours. */
  readonly healing: number;
  readonly errors: readonly string[];
}

async function checkNode({ node, before }: RejoinStep, context: RunContext): Promise<NodeCheckResult> {
  const { kernelErrors, configuredLinks, ...now } = await runQueries(getHostShell(context, node), {
    services: nodeServicesQuery,
    failed: failedUnitsQuery,
    audit: dpkgAuditQuery,
    zfs: zpoolStatusQuery,
    quorum: quorumQuery,
    pmxcfs: pmxcfsWritableQuery,
    links: activeInterfaceNamesQuery,
    configuredLinks: configuredInterfaceNamesQuery,
    corosyncLinks: corosyncLinksQuery,
    clockSynchronised: clockSynchronisedQuery,
    kernelErrors: kernelErrorsQuery,
  });
  // Interfaces may have new names since the boot: pinned ones, or what was set in the web interface and not applied until then.
  const links = before.links === undefined ? {} : { links: filterConfiguredLinks(before.links, configuredLinks) };
  const missing = listNodeRecoveryProblems(
    node,
    { ...before, ...links },
    now,
    context.getClusterState().membership.kind === 'lone',
    listVmidsAwaitingStart(context).length > 0,
  );
  const healing = countResilveringPools(now.zfs);
  if (before.kernelErrors === undefined) return { missing, healing, errors: [] };
  if (!kernelErrors.known) return { missing: [...missing, kernelErrors.why], healing, errors: [] };
  return { missing, healing, errors: listNewKernelErrors(before, kernelErrors.value) };
}

function formatNewKernelErrors(node: string, errors: readonly string[]): string {
  return `the kernel of ${node} says what it did not say before: ${formatFirstErrors(errors)}`;
}

function formatFirstErrors(errors: readonly string[]): string {
  return `${errors.slice(0, 3).join(' / ')}${errors.length > 3 ? ` and ${errors.length - 3} more` : ''}`;
}

interface ClusterCheckResult {
  /** Storages that no node reaches any more. */
  readonly asleep: readonly string[];
  readonly broadcast: QueryResult<StatusBroadcast>;
  readonly missing: readonly string[];
  readonly down: ReturnType<typeof listStoppedOnbootGuests>;
}

/** A shared storage that no node sees gets this long to return, because on a single node that is also how a slow mount looks. */
const storageGraceMs = 60_000;

async function checkClusterView({ id, node, before }: RejoinStep, context: RunContext): Promise<ClusterCheckResult> {
  const files = await runQueries(getLocalShell(context), resourceFileQueries);
  const now = { members: files.members, resources: await getResourcesWithApiFallback(getLocalShell(context), files) };
  const waiting = [...listVmidsAwaitingStart(context), ...context.state().acceptedDown];
  const isGraceOver = getStepElapsedMs({ id }, context) >= storageGraceMs;
  const asleep = now.resources.known && isGraceOver ? listUnrelatedOutages(before, now.resources.value) : [];
  const expected = { ...before, storages: before.storages.filter((storage) => !asleep.includes(storage)) };
  return {
    asleep,
    broadcast: files.broadcast,
    missing: listClusterRecoveryProblems(node, expected, now, waiting, context.getClusterState().membership.kind === 'lone'),
    down: now.resources.known ? listStoppedOnbootGuests(node, before, now.resources.value, waiting) : [],
  };
}

/** Time for a person to finish restarting a guest by hand. */
const manualRestartGraceMs = 2 * 60_000;

/** The node has started its guests, so those that do not run stay down. @throws PauseError */
function assertOnbootGuestsRunning({ id, node }: RejoinStep, down: ClusterCheckResult['down'], context: RunContext): void {
  if (getStepElapsedMs({ id }, context) < manualRestartGraceMs) return;
  const titles = down.map(({ title }) => title).join(', ');
  const [does, it] = down.length === 1 ? ['does', 'it'] : ['do', 'them'];
  throw new PauseError('guest.lost', {
    what: `${node} is back, but ${titles} ${does} not run`,
    seen: `${node} starts ${it} as it boots, and is through with that`,
    next: `see why in the task list of ${node} and start ${it}; proxroll resume goes on, also without ${it}`,
    guestsDown: down.map(({ vmid }) => vmid),
  });
}

/** Guests, by vmid, that the run starts once the node is back, if the node has not started them itself. */
function listVmidsAwaitingStart(context: RunContext): readonly number[] {
  const kinds: readonly TemporaryChange['kind'][] = ['guest-stopped', 'ha-stopped', 'guest-left'];
  return context.state().loans.flatMap((loan) => ('vmid' in loan && kinds.includes(loan.kind) ? [loan.vmid] : []));
}

async function checkHaRecovery(
  node: string,
  context: RunContext,
): Promise<{ readonly missing: readonly string[]; readonly next?: string }> {
  const { ha } = context.getClusterState();
  if (!ha.known || ha.value.kind === 'unused') return { missing: [] };
  const now = await observeHa(getLocalShell(context), context.runtime.ports.clock.now());
  const next = findHaRecoveryAdvice(node, now);
  return { missing: listHaRecoveryProblems(node, now), ...(next === undefined ? {} : { next }) };
}

/** A host or disk that was away is brought up to date, on slow disks for hours; until then no other can be spared. */
const healingTimeoutMs = 6 * 3_600_000;
/** A longer wait is told, and asked for less often: each look costs seconds of a core. */
const healingWarningDelayMs = 5 * 60_000;
const healingPollIntervalMs = 30_000;

/** Told once a step. @returns whether it takes long */
async function warnAboutSlowHealing(
  { id, node }: RejoinStep,
  who: 'Ceph' | 'ZFS',
  missing: readonly string[],
  context: RunContext,
): Promise<boolean> {
  const { steps, warnings } = context.state();
  const state = steps.get(id);
  const sinceMs = state?.status === 'in-flight' ? state.startedAtMs : Number.POSITIVE_INFINITY;
  const what = `the run waits up to ${formatDuration(healingTimeoutMs)} for ${who} to heal`;
  if (context.runtime.ports.clock.now() - sinceMs < healingWarningDelayMs) return false;
  const isTold = warnings.some((warning) => warning.atMs >= sinceMs && warning.subject === node && warning.what.startsWith(what));
  if (!isTold)
    await context.record({
      type: 'warned',
      subject: node,
      what: `${what}: ${missing.join('; ')}`,
      next: `nothing; ${who === 'Ceph' ? 'ceph -s' : `on ${node}: zpool status`} shows how far it is`,
    });
  return true;
}

interface CephCheckResult {
  readonly missing: readonly string[];
  readonly heals: boolean;
}

async function checkCephRecovery(node: string, context: RunContext): Promise<CephCheckResult> {
  const { ceph } = context.getClusterState();
  if (!ceph.known || ceph.value.kind === 'absent') return { missing: [], heals: false };
  const storesData = (ceph.value.osdsByHost[node] ?? []).length > 0;
  if (!storesData && ceph.value.monitors?.inQuorum.includes(node) !== true) return { missing: [], heals: false };
  const now = await readCephFacts(getLocalShell(context));
  if (!now.known) return { missing: [now.why], heals: false };
  const missing = storesData ? listCephRecoveryProblems(now.value) : listCephMonitorProblems(now.value);
  return { missing, heals: missing.length === 1 && now.value.kind === 'present' && now.value.heals === true };
}
