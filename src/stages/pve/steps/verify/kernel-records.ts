/** Records how each node fares on its new kernel, and names that kernel in the pauses that it may have caused. */
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { getUnresponsiveHostName } from '../../../../engine/waiting/unresponsive-hosts.ts';
import { getAcceptanceId } from '../../../../gates/admission/acceptable-findings.ts';
import {
  formatKernelRollbackAdvice,
  formatSuspectPackages,
  getSuspectKernelKey,
  listSuspectKernels,
  type SuspectKernel,
} from '../../../../gates/kernels/failed-kernels.ts';
import { listWatchedNodes } from '../../../../gates/node-health/watched-nodes.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { listKernelRecords, type KernelFailure, type KernelRecord } from '../../../../model/kernels/update-trials.ts';
import { emptyPackageSet, type PackageSet } from '../../../../model/packages/package-set.ts';
import { compareVersions } from '../../../../model/packages/version.ts';
import { buildNodeStepId, type NodeHealthBaseline } from '../../../../model/plan/step.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { listAcceptedIds } from '../../../../model/run/acceptance.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { changeUpdateTrials, readUpdateTrials } from '../../discovery/kernels/update-trials.ts';
import { findNewKernel } from '../../plan/reboot/reboot-reasons.ts';
import {
  advanceKernelRecord,
  findFailureCause,
  retireKernelRecord,
  toKernelFailure,
  type KernelEvent,
} from '../../../../gates/kernels/kernel-record.ts';
import { isKernelAccepted, listKnownProblems, listNodeVerdicts, listOpenAreas } from '../../../../gates/node-health/open-damage.ts';
import { withAddedPackages } from '../../../../engine/turns/machine-changes.ts';
import { rich } from '../../../../model/text/rich-text.ts';
import { findOverdueReboot } from '../../../../engine/paused-runs/returned-node.ts';
import { wasBootOnlySlow } from '../../../../gates/run-control/late-return.ts';
import { getStepRecoveryData, isRunUnattended } from '../../../../engine/journal/run-state.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { measureAge } from '../../../../model/time/age.ts';
import { runQueries } from '../../../../clients/core/query.ts';
import { getHostShell } from '../../../../engine/context/run-context.ts';
import { journalBootsQuery, firmwareDurationQuery } from '../../clients/boot/boot-history.ts';
import { isSameBootIgnoringSoftReboots } from '../../../../clients/linux/host.ts';

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The boot id of each node that this process has seen come back from its reboot. */
    bootIdsAfterReboot?: Map<string, string>;
    /** The new kernel errors of each node that `kernel_errors: warn` has let pass after its reboot. */
    toleratedKernelErrors?: Map<string, readonly string[]>;
    /** The nodes that have recovered, except for storages whose server or router is a stopped guest on another node. */
    nodesAwaitingStoppedGuests?: Set<string>;
  }
}

/** These packages take effect with the same boot as the kernel. */
const companionPattern = /^(pve-firmware|firmware-.+|.+-microcode|.+-dkms)$/;

/**
 * Records the new kernel that the node is about to install or boot, if there is one.
 *
 * @param set The packages of the node's turn. They are already installed if the node is rebooting.
 */
export async function recordNewKernel(
  node: string,
  stage: 'planned' | 'rebooting',
  set: PackageSet,
  baseline: NodeHealthBaseline | undefined,
  cluster: ClusterState,
  context: RunContext,
): Promise<void> {
  const { host } = getNodeOrThrow(cluster, node);
  // A rollback never boots the newest installed kernel, which may even be the fix.
  if (!host.answered || context.state().rollback?.kind === 'kernel') return;
  const { facts } = host;
  const kernel = findNewKernel(facts, stage === 'planned' ? set : emptyPackageSet);
  if (kernel === undefined || !facts.kernel.known || compareVersions(kernel, facts.kernel.value.running) < 0) return;
  const { changes } = withAddedPackages(set, node, context.state());
  const companions = changes.filter(({ name }) => companionPattern.test(name)).map(({ name, to }) => `${name} ${to}`);
  const record = { node, kernel, run: context.state().run, stage, bootId: valueOrDefault(facts.bootId, ''), companions, baseline };
  const { config, ports } = context.runtime;
  const verdicts = listNodeVerdicts(cluster, config);
  // With a lead node, the others may still get the kernel that this node leaves, so what it has shown must not be lost.
  const retire = (other: KernelRecord): readonly KernelRecord[] => {
    const failure = other.failure === undefined ? toKernelFailure(listKnownProblems(other, verdicts)) : undefined;
    return other.kernel === kernel ? [] : retireKernelRecord(advanceKernelRecord(other, { type: 'judged', failure }));
  };
  const advanceOther = (other: KernelRecord): KernelRecord => {
    const areas = compareVersions(other.kernel, kernel) < 0 ? listOpenAreas(other, verdicts) : [];
    const isAccepted = isKernelAccepted(other, listAcceptedIds(context.state()));
    return advanceKernelRecord(other, isAccepted ? { type: 'released' } : { type: 'overtaken', areas });
  };
  await changeUpdateTrials(ports, ({ kernels }) => {
    const areas = kernels.flatMap((other) => (other.node === node ? listOpenAreas(other, verdicts) : []));
    const old = kernels.find((other) => other.node === node && other.kernel === kernel);
    // A turn without a reboot is judged by the node's present state, which must not replace the last good one.
    const kept = stage === 'planned' && old?.run === record.run && old.openAreas !== undefined ? old.baseline : baseline;
    return {
      kernels: [
        ...kernels.flatMap((other) => (other.node === node ? retire(other) : [advanceOther(other)])),
        { ...record, baseline: kept, failure: old?.failure, openAreas: areas.length === 0 ? undefined : areas },
      ],
    };
  });
}

export function noteBootAfterReboot(node: string, bootId: string, { perRun }: RunContext): void {
  (perRun.bootIdsAfterReboot ??= new Map()).set(node, bootId);
}

/** Ends the suspicion against a kernel whose boot was only slow. A person who resumes the run knows more, and decides with `--accept`. */
export async function recordLateReturn(node: string, uptimeS: number, context: RunContext): Promise<void> {
  const state = context.state();
  if (state.paused === undefined || !isRunUnattended(state) || findOverdueReboot(state)?.machine !== node) return;
  const { config } = context.runtime;
  const { firmware, boots } = await runQueries(getHostShell(context, node), { firmware: firmwareDurationQuery, boots: journalBootsQuery });
  const oldBootId = String(getStepRecoveryData(state, buildNodeStepId(node, 'reboot'))?.['bootId']);
  const [previous, current] = valueOrDefault(boots, []).slice(-2);
  const wasOnlySlow = wasBootOnlySlow({
    deadlineMs: config.deadlines.reboot * 60_000,
    sincePauseMs: measureAge(readTimeline(context), state.paused.atMs).ms,
    uptimeMs: uptimeS * 1000,
    firmwareMs: valueOrDefault(firmware, 0),
    logGapMs:
      previous && current && isSameBootIgnoringSoftReboots(previous.bootId, oldBootId)
        ? current.firstEntryMs - previous.lastEntryMs
        : undefined,
  });
  await advanceRecordOfRun(node, context, () => [{ type: 'returned-late', wasOnlySlow }]);
  await context.record({
    type: 'warned',
    subject: node,
    headline: `${node} came back from its reboot only after the run had paused for it`,
    advice: `if it always boots that slowly, raise deadlines.reboot (now ${config.deadlines.reboot} minutes)`,
  });
}

/** Records that the node has finished its turn, on its new kernel or on another one. */
export async function recordEndOfKernelTrial(node: string, context: RunContext): Promise<void> {
  const reboot = context.state().steps.get(buildNodeStepId(node, 'reboot'));
  const kernel = reboot?.status === 'done' ? reboot.kernel : findNewKernelInUse(node, context);
  if (reboot?.status !== 'done' && kernel === undefined) return;
  const { host } = getNodeOrThrow(context.getClusterState(), node);
  const bootId = context.perRun.bootIdsAfterReboot?.get(node) ?? (host.answered ? valueOrDefault(host.facts.bootId, '') : '');
  const failure = { cause: 'fell-back', detail: `it came back on kernel ${kernel ?? 'unknown'}` } as const;
  await advanceRecordOfRun(node, context, (record) =>
    kernel === record.kernel ? [...describeAcceptances(record, context), { type: 'verified', bootId }] : [{ type: 'judged', failure }],
  );
}

/** A power failure after the upgrade may have booted the new kernel, so that the run had no reason to reboot. */
function findNewKernelInUse(node: string, context: RunContext): string | undefined {
  const cluster = context.getClusterState();
  const { host } = getNodeOrThrow(cluster, node);
  const running = host.answered && host.facts.kernel.known ? host.facts.kernel.value.running : undefined;
  const { run } = context.state();
  return listKernelRecords(cluster).find((record) => record.node === node && record.run === run && record.kernel === running)?.kernel;
}

/** Keeps what the administrator has accepted on a node in this run, so that later runs do not hold it against the kernel. */
export async function recordAcceptances(node: string, context: RunContext): Promise<void> {
  await advanceRecordOfRun(node, context, (record) => describeAcceptances(record, context));
}

function describeAcceptances(record: KernelRecord, context: RunContext): readonly KernelEvent[] {
  const state = context.state();
  const rejoin = state.steps.get(buildNodeStepId(record.node, 'rejoin'))?.step;
  const before = rejoin?.kind === 'rejoin' && record.stage !== 'planned' ? rejoin.before : record.baseline;
  const tolerated = [...(record.baseline?.kernelErrors ?? []), ...(context.perRun.toleratedKernelErrors?.get(record.node) ?? [])];
  const ids = listAcceptedIds(state).filter((id) => id.startsWith(`${record.node}/`));
  const isAccepted = isKernelAccepted(record, ids);
  // A plain resume lets this run pass a fault, but decides nothing about the kernel that it has failed.
  const resumed = isAccepted || record.failure?.cause !== 'errors' ? state.acceptedKernelErrors : [];
  const baseline = before?.kernelErrors && {
    ...before,
    kernelErrors: [...new Set([...before.kernelErrors, ...tolerated, ...resumed])],
  };
  const accepted: KernelEvent = { type: 'accepted', baseline: baseline ?? before, acceptedIds: ids.length === 0 ? undefined : ids };
  return isAccepted ? [accepted, { type: 'released' }] : [accepted];
}

/** Returns `undefined` if this run has not rebooted the node into a new kernel. */
export async function recordKernelFailure(
  node: string,
  failure: KernelFailure | undefined,
  context: RunContext,
): Promise<SuspectKernel | undefined> {
  const changed = await advanceRecordOfRun(node, context, () => [{ type: 'judged', failure }]);
  return changed?.failure && { node, kernel: changed.kernel, companions: changed.companions, ...changed.failure };
}

async function advanceRecordOfRun(
  node: string,
  context: RunContext,
  listEvents: (record: KernelRecord) => readonly KernelEvent[],
): Promise<KernelRecord | undefined> {
  const { run } = context.state();
  let changed: KernelRecord | undefined;
  await changeUpdateTrials(context.runtime.ports, ({ kernels }) => ({
    kernels: kernels.map((record) =>
      record.node === node && record.run === run ? (changed = listEvents(record).reduce(advanceKernelRecord, record)) : record,
    ),
  }));
  return changed;
}

/**
 * Records what a pause in a node's turn says about new kernels, on that node or on an earlier one that has gone down.
 *
 * @param guests The guests that have failed on the node, if the pause is about nothing else.
 * @returns The pause, extended by the suspect packages and the decision that is needed.
 */
export async function learnFromPause(
  pause: PauseError,
  node: string,
  context: RunContext,
  guests?: KernelFailure['guests'],
): Promise<PauseError> {
  const { config, ports } = context.runtime;
  const { steps, run } = context.state();
  const cluster = { ...context.getClusterState(), updateTrials: await readUpdateTrials(ports.store) };
  const records = listKernelRecords(cluster).filter(({ failure }) => failure === undefined);
  const watched = listWatchedNodes(cluster, config, run);
  const observed = listSuspectKernels({ records, nodes: cluster.nodes, watched, config, run, nodeInTurn: node });
  const silence = { cause: 'went-down', detail: 'it has stopped answering', silentAtMs: ports.clock.now() } as const;
  // The cached state of a node is from before its reboot, unless the checks have just read it.
  if (pause.code === 'check.blocked')
    for (const { cause, detail, node: other } of observed)
      if (cause === 'went-down')
        await recordKernelFailure(other, getNodeOrThrow(cluster, other).host.answered ? { cause, detail } : silence, context);
  const silent = pause.code === 'host.silent' ? getUnresponsiveHostName(pause.cause) : undefined;
  if (silent !== undefined && steps.get(buildNodeStepId(silent, 'reboot'))?.status === 'done')
    return addKernelAdvice(pause, await recordKernelFailure(silent, silence, context));
  const status = steps.get(buildNodeStepId(node, 'reboot'))?.status;
  const cause = findFailureCause(pause.code);
  const hasRebooted = status === 'done' || (status === 'in-flight' && pause.code.startsWith('reboot.'));
  if (cause === undefined || !hasRebooted) return pause;
  if (pause.code === 'rejoin.deadline' && context.perRun.nodesAwaitingStoppedGuests?.has(node) === true) return pause;
  const detail = cause === 'errors' ? pause.reason.evidence : pause.reason.headline;
  return addKernelAdvice(pause, await recordKernelFailure(node, { cause, detail, guests }, context));
}

/** Adds the suspect packages to a pause, and the commands that decide for or against the kernel. */
export function addKernelAdvice(pause: PauseError, suspect: SuspectKernel | undefined): PauseError {
  if (suspect === undefined) return pause;
  const { node, kernel, cause } = suspect;
  const { evidence, advice, acceptable = [] } = pause.reason;
  const id = cause === 'unhealthy' ? undefined : getAcceptanceId({ subject: node, severity: 'blocker', key: getSuspectKernelKey(suspect) });
  const accept = id === undefined ? '' : `; no other node boots kernel ${kernel} unless you add --accept ${id}`;
  const offered = id === undefined ? [] : [{ id, subject: node, headline: `kernel ${kernel} has failed on ${node}` }];
  return new PauseError(pause.code, {
    ...pause.reason,
    evidence: `${evidence}; ${formatSuspectPackages(suspect)}`,
    advice: rich`${advice}${accept}; or, ${formatKernelRollbackAdvice(suspect)}`,
    ...(offered.length === 0 ? {} : { acceptable: [...acceptable, ...offered] }),
  });
}
