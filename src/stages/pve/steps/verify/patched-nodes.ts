/**
 * Asks the verdict about the nodes that this run has patched: before each disruption of another node, while guests return, and at the end. A
 * driver may fail only under load, and Ceph needs some 20 s to notice a lost OSD, so a node can get worse after it has rejoined.
 */
import { isNodeExcluded } from '../../../../config/node-settings.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { finalCheckNotice } from '../../../../engine/health/final-health-check.ts';
import { waitUntil, type PollResult } from '../../../../engine/waiting/wait.ts';
import { applyAcceptances } from '../../../../gates/admission/acceptable-findings.ts';
import { formatKernelRollbackAdvice, formatSuspectPackages } from '../../../../gates/kernels/failed-kernels.ts';
import { judgeNodeHealth } from '../../../../gates/node-health/node-health.ts';
import type { NodeHealthQuestion } from '../../../../gates/node-health/comparison.ts';
import { observeNodeInCluster, toUnchangedNode } from '../../../../gates/node-health/watched-nodes.ts';
import { hasLeftCluster, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { formatFirstErrors } from '../../../../model/kernels/kernel-messages.ts';
import type { NodeHealthArea, NodeHealthVerdict, NodeObservation, NodeProblem } from '../../../../model/cluster/node-health.ts';
import { redundancyStatusCommands } from '../../../../model/storage/storage-redundancy.ts';
import { listKernelRecords, type KernelRecord } from '../../../../model/kernels/update-trials.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { buildNodeStepId } from '../../../../model/plan/step.ts';
import { listAcceptedIds } from '../../../../model/run/acceptance.ts';
import { formatCause, toRemark, type Cause } from '../../../../model/run/cause.ts';
import type { Finding } from '../../../../model/run/finding.ts';
import type { HealthProblem } from '../../../../model/health/health.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { listVmidsAwaitingStart } from '../../../../model/run/temporary-change.ts';
import { formatShortList } from '../../../../model/text/format.ts';
import {
  observeNodes,
  readStorageStates,
  withStorageStates,
  type ObservedNode,
  type StorageStatesByNode,
} from '../../discovery/nodes/node-health.ts';
import { readRecordedTrials } from '../../discovery/kernels/update-trials.ts';
import { addKernelAdvice, recordAcceptances, recordKernelFailure } from './kernel-records.ts';
import { createBlockedPause } from '../blocked-pause.ts';
import { isLasting, toKernelFailure } from '../../../../gates/kernels/kernel-record.ts';
import { readTurn } from '../../../../engine/turns/turn-state.ts';
import { cmd, joinText, rich, type RichText } from '../../../../model/text/rich-text.ts';
import { isOnlyRebootLeft } from '../../../../engine/outcome/turn-result.ts';
import { explainStorageOutage } from '../../preflight-checks/nodes/storage-outage.ts';

interface PatchedNode extends ObservedNode {
  readonly hasRebooted: boolean;
  /** The new kernel that the node runs. It may have booted it without the run, for example after a power failure. */
  readonly newKernel: KernelRecord | undefined;
}

interface JudgedNode extends PatchedNode {
  readonly verdict: NodeHealthVerdict;
  readonly storages: NodeObservation['storages'];
}

/** Lists the nodes that have passed their `rejoin` step. Journals of every release have the baseline there. */
function listPatchedNodes(known: Partial<Pick<ClusterState, 'updateTrials' | 'nodes'>>, context: RunContext): readonly PatchedNode[] {
  const { steps, run, nodesDone } = context.state();
  return [...steps.values()].flatMap(({ step, status }) => {
    if (step.kind !== 'rejoin' || status !== 'done' || hasLeftCluster(context.getClusterState(), step.machine)) return [];
    const { machine: node, before: baseline } = step;
    const reboot = steps.get(buildNodeStepId(node, 'reboot'));
    const kernel = reboot?.status === 'done' ? reboot.kernel : undefined;
    const records = listKernelRecords(known).filter((other) => other.node === node && other.run === run);
    const record = records.find((other) => other.kernel === kernel || other.stage === 'verified');
    const host = (known.nodes ?? context.getClusterState().nodes).find(({ name }) => name === node)?.host;
    const running = host?.answered === true && host.facts.kernel.known ? host.facts.kernel.value.running : undefined;
    const newKernel = record ?? records.find((other) => other.kernel === running);
    const hasRebooted = reboot !== undefined || nodesDone.some((done) => done.machine === node && done.rebooted);
    return [{ node, baseline, record, newKernel, hasRebooted }];
  });
}

function judge(
  patched: PatchedNode,
  observed: NodeObservation,
  cluster: ClusterState,
  context: RunContext,
  more: Pick<NodeHealthQuestion, 'hasStoppedGuests' | 'isRunEnding'> = {},
): JudgedNode {
  const state = context.state();
  const { temporaryChanges, acceptedKernelErrors } = state;
  const isUnchanged = (name: string) => readTurn(state, name).upgrade === 'untouched';
  const verdict = judgeNodeHealth({
    node: patched.node,
    moment: 'same-run',
    baseline: patched.baseline,
    observed,
    config: context.runtime.config,
    mayHaveRebooted: patched.hasRebooted,
    unchangedNodes: cluster.nodes.filter(({ name, online }) => online && name !== patched.node && isUnchanged(name)).map(toUnchangedNode),
    temporaryChanges,
    hasStoppedGuests: listVmidsAwaitingStart(temporaryChanges).length > 0,
    acceptedIds: listAcceptedIds(state),
    acceptedKernelErrors,
    ...more,
  });
  return { ...patched, verdict, storages: observed.storages };
}

/**
 * Judges the patched nodes other than `next` by a cluster state. A node that is off is left to the check `online`, and so are all nodes
 * if the local one has lost its quorum.
 */
function judgeInCluster(next: string, cluster: ClusterState, context: RunContext): readonly JudgedNode[] {
  const { membership } = cluster;
  if (membership.kind === 'cluster' && membership.quorum.known && !membership.quorum.value.quorate) return [];
  return listPatchedNodes(cluster, context).flatMap((patched) => {
    const node = cluster.nodes.find(({ name }) => name === patched.node);
    if (node === undefined || node.name === next) return [];
    const isOff = !node.online && (!node.host.answered || isNodeExcluded(context.runtime.config, node.name));
    return isOff ? [] : [judge(patched, observeNodeInCluster(node, cluster), cluster, context)];
  });
}

/**
 * Lists what keeps the run from going on to another node, and may clear while it waits. Kernel errors and crashes do not clear, so they are
 * left to `findKernelFaultPause` and the check `failed-kernel`.
 */
export function listWorsenedNodeFindings(
  next: string,
  cluster: ClusterState,
  states: StorageStatesByNode,
  context: RunContext,
): readonly Finding[] {
  return listRepairableFindings(
    judgeInCluster(next, { ...cluster, storages: withStorageStates(cluster.storages, states) }, context),
    context,
  );
}

function listRepairableFindings(judged: readonly JudgedNode[], context: RunContext): readonly Finding[] {
  return judged.flatMap((one) => one.verdict.problems.flatMap((problem) => (isLasting(problem) ? [] : toFinding(problem, one, context))));
}

export function readStoragesOfPatchedNodes(context: RunContext): Promise<StorageStatesByNode> {
  const online = context.getClusterState().nodes.filter(({ host }) => host.answered);
  const patched = listPatchedNodes({}, context).filter(({ node }) => online.some(({ name }) => name === node));
  return readStorageStates(
    patched.map(({ node }) => node),
    context,
  );
}

function toFinding({ area, headline, key, isUnknown }: NodeProblem, patched: JudgedNode, context: RunContext): Finding {
  const { node, newKernel } = patched;
  if (isUnknown === true)
    return {
      check: 'node-health',
      severity: 'unknown',
      subject: node,
      headline: `cannot tell whether ${node} is still healthy after its update`,
      evidence: headline,
      advice:
        area === 'kernel-log'
          ? rich`check ${cmd`journalctl -k`} on ${node}, or set "kernel_errors: warn"`
          : `investigate the cause on ${node}`,
    };
  const repair =
    area === 'ceph'
      ? findCephRepair(node, newKernel !== undefined)
      : (findOutageRepair(key, patched, context) ?? 'fix the problems listed above');
  return {
    check: 'node-health',
    severity: 'blocker',
    subject: node,
    headline: `${node} got worse after its update: ${headline}`,
    evidence: `${headline}; ${describeSuspects(patched, context)}`,
    advice: joinText(
      [rich`${repair}, then: ${cmd`proxroll resume`}`, ...(newKernel === undefined ? [] : [formatKernelRollbackAdvice(newKernel)])],
      '; or, ',
    ),
    ...omitUndefined({ key }),
  };
}

/** If no node reaches a storage, its server is a likelier cause than the update. The cached status of guests is too old to name one. */
function findOutageRepair(key: NodeProblem['key'], { storages }: JudgedNode, context: RunContext): RichText | undefined {
  if (key?.kind !== 'storage' || !storages.known) return undefined;
  return explainStorageOutage(key.names[0] ?? '', storages.value, [], context.getClusterState())?.advice;
}

/** After a new kernel, the driver is a likelier cause than the disk, and taking the OSDs out would move all their data. */
function findCephRepair(node: string, hasNewKernel: boolean): RichText {
  const inspect = rich`see ${cmd`ceph health detail`}, and check the daemons and Ceph's networks on ${node}`;
  return hasNewKernel ? inspect : rich`${inspect}; if a disk has failed, run ${cmd`ceph osd out ID`} and let Ceph recover`;
}

function describeSuspects({ node, newKernel }: PatchedNode, context: RunContext): string {
  if (newKernel !== undefined) return formatSuspectPackages(newKernel);
  const upgrade = context.state().steps.get(buildNodeStepId(node, 'upgrade'))?.step;
  const names = upgrade?.kind === 'upgrade' ? upgrade.set.changes.map(({ name }) => name) : [];
  return `suspect: ${names.length === 0 ? 'its reboot or maintenance' : formatShortList(names)}`;
}

/** Returns a pause if a cluster state shows that a patched node other than `next` has logged a kernel fault. */
export async function findKernelFaultPause(next: string, cluster: ClusterState, context: RunContext): Promise<PauseError | undefined> {
  const judged = judgeInCluster(next, cluster, context);
  for (const { node, verdict } of judged) {
    const logged = verdict.warnings.filter(({ area }) => area === 'kernel-log');
    await logWarnings(node, logged, context);
  }
  return findKernelErrorPause(judged, `${next} has to wait`, context);
}

async function findKernelErrorPause(
  judged: readonly JudgedNode[],
  consequence: string,
  context: RunContext,
): Promise<PauseError | undefined> {
  const problems = judged.flatMap(({ node, verdict }) => verdict.problems.map((problem) => ({ node, ...problem })));
  const fault = problems.find((problem) => problem.kernelErrors !== undefined);
  if (fault?.kernelErrors === undefined) return undefined;
  const { node, headline, kernelErrors } = fault;
  const pause = new PauseError('node.kernel-error', {
    headline: `the kernel of ${node} has logged new errors since its update, so ${consequence}`,
    evidence: headline,
    advice: rich`review them with ${cmd`journalctl -k -p warning`} on ${node}; if they are harmless: ${cmd`proxroll resume`}`,
    kernelErrors,
    suspects: [node],
  });
  return addKernelAdvice(pause, await recordKernelFailure(node, toKernelFailure([fault]), context));
}

/** The command that shows more, for each area that can have warnings during a run. */
const inspectionCommands: Partial<Record<NodeHealthArea, RichText>> = {
  'kernel-log': cmd`journalctl -k -p warning`,
  boot: cmd`journalctl -b -1 -e`,
  storage: cmd`pvesm status`,
  pool: cmd`zpool status`,
};

async function logWarnings(node: string, differences: readonly NodeProblem[], context: RunContext): Promise<void> {
  for (const { area, headline, system } of differences) {
    const { steps, warnings } = context.state();
    const rejoin = steps.get(buildNodeStepId(node, 'rejoin'));
    if ((rejoin?.status === 'done' && rejoin.detail === headline) || warnings.some((warning) => warning.headline === headline)) continue;
    const command = system === undefined ? inspectionCommands[area] : redundancyStatusCommands[system];
    await context.record({ type: 'warned', subject: node, headline, advice: command === undefined ? '' : rich`on ${node}: ${command}` });
  }
}

async function readPatchedNodes(context: RunContext): Promise<readonly PatchedNode[]> {
  return listPatchedNodes(await readRecordedTrials(context.runtime.ports.store), context);
}

export interface PatchedNodesVerdict {
  readonly pause: PauseError | undefined;
  /** True if a node was left out as offline. It may be back a moment later. */
  readonly isPartial?: boolean;
}

/**
 * Observes patched nodes, and returns a pause if one has got worse since it rejoined. It does not wait.
 *
 * @param purpose - A `return` of guests depends on `node` itself, and a `disruption` of `node` on all others that are online.
 */
export async function checkPatchedNodes(purpose: 'return' | 'disruption', node: string, context: RunContext): Promise<PatchedNodesVerdict> {
  const isReturn = purpose === 'return';
  const patched = (await readPatchedNodes(context)).filter((other) => (other.node === node) === isReturn);
  const halfUpgraded = isReturn && patched.length === 0 ? findHalfUpgradedNode(node, context) : undefined;
  const all = await observeNodes(halfUpgraded === undefined ? patched : [halfUpgraded], context);
  const judged = all
    .filter(({ observed, lacksQuorum }) => isReturn || lacksQuorum || observed.membership !== 'offline' || observed.host.known)
    // A guest that has just been started may be a storage server that is still booting.
    .map((one) => judge(one, one.observed, context.getClusterState(), context, isReturn ? { hasStoppedGuests: true } : {}));
  // A return restores service, so what cannot be read is left to the next node's turn, or to the end of the run.
  const findings = listRepairableFindings(judged, context).filter(({ severity }) => !isReturn || severity !== 'unknown');
  if (findings.length > 0) return { pause: createBlockedPause(applyAcceptances(findings, [], 'resume')) };
  // Its kernel is not on trial yet.
  if (halfUpgraded !== undefined) return { pause: undefined };
  const pause = await findKernelErrorPause(judged, isReturn ? 'no more guests return to it' : `${node} has to wait`, context);
  return { pause, isPartial: judged.length < all.length };
}

/** A cancellation returns guests to such a node without its `rejoin` step. A power cut may have rebooted it. */
function findHalfUpgradedNode(node: string, context: RunContext): PatchedNode | undefined {
  const { upgrade, baseline } = readTurn(context.state(), node);
  if (baseline === undefined || upgrade === 'untouched' || upgrade === 'done') return undefined;
  return { node, baseline, hasRebooted: true, newKernel: undefined };
}

/** If the run ends now, no step verifies their upgrade, and the next run would take its damage for their normal state. */
function listNodesAwaitingReboot(context: RunContext): readonly PatchedNode[] {
  return context.getClusterState().nodes.flatMap(({ name: node }) => {
    const { baseline } = readTurn(context.state(), node);
    return baseline !== undefined && isOnlyRebootLeft(node, context.state())
      ? { node, baseline, hasRebooted: false, newKernel: undefined }
      : [];
  });
}

/** Within this time the cluster shows whether the other nodes have lost a storage too. */
const finalTimeoutMs = 2 * 60_000;

/** Reports the patched nodes that are worse at the end of the run, and records their crashes, kernel errors and acceptances. */
export async function listFinalNodeProblems(context: RunContext): Promise<readonly HealthProblem[]> {
  const patched = [...(await readPatchedNodes(context)), ...listNodesAwaitingReboot(context)];
  const poll = async (): Promise<PollResult<readonly JudgedNode[]>> => {
    const [all, states] = await Promise.all([observeNodes(patched, context), readStoragesOfPatchedNodes(context)]);
    const nodes = all.map(({ observed, ...one }) =>
      judge(one, { ...observed, storages: withStorageStates(observed.storages, states) }, context.getClusterState(), context, {
        isRunEnding: true,
      }),
    );
    const awaited = nodes.flatMap(({ node, verdict }) =>
      verdict.problems.flatMap((problem) => (isLasting(problem) || problem.area === 'membership' ? [] : `${node}: ${problem.headline}`)),
    );
    // A cancellation, also for a rollback, is not kept waiting.
    return awaited.length > 0 && (await context.readControlRequest()) !== 'stop'
      ? { waitingFor: `the patched nodes to be as before (${formatShortList(awaited)})`, onTimeout: () => nodes }
      : { value: nodes };
  };
  const reports: HealthProblem[] = [];
  for (const judged of await waitUntil(
    { purpose: 'report', timeoutMs: finalTimeoutMs, pollMs: 10_000, notice: finalCheckNotice, poll },
    context,
  )) {
    await logWarnings(judged.node, judged.verdict.warnings, context);
    await recordAcceptances(judged.node, context);
    if (judged.verdict.problems.length > 0) reports.push(await reportProblems(judged, context));
  }
  return reports;
}

async function reportProblems(judged: JudgedNode, context: RunContext): Promise<HealthProblem> {
  const { node, newKernel, verdict } = judged;
  await recordKernelFailure(node, toKernelFailure(verdict.problems.filter(isLasting)), context);
  const texts = verdict.problems.map(({ headline, kernelErrors, isUnknown }) => {
    if (kernelErrors !== undefined) return `its kernel has logged new errors: ${formatFirstErrors(kernelErrors)}`;
    return isUnknown === true ? `it could not be checked (${headline})` : headline;
  });
  const isWorse = verdict.problems.some(({ isUnknown }) => isUnknown !== true);
  const problem = [...new Set(texts), ...(isWorse ? [describeSuspects(judged, context)] : [])].join('; ');
  if (!isWorse || newKernel === undefined) return { subject: node, problem };
  const causes: readonly Cause[] = [toRemark(problem), { code: 'remark', headline: '', advice: formatKernelRollbackAdvice(newKernel) }];
  return { subject: node, problem: joinText(causes.map(formatCause), '; '), causes };
}
