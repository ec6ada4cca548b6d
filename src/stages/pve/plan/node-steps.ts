/** Plans the steps for patching one node, both before and after its upgrade, and the steps to repeat when a paused run resumes. */
import { isRepairedOutsideCluster } from '../../../gates/rollback/node-rollback.ts';
import { listGuestsToStopForStorageOutage } from '../../../gates/storage/storage-outage.ts';
import { pluralize } from '../../../model/text/format.ts';
import { hasNooutOnNode } from '../../../model/cluster/ceph.ts';
import type { KernelTrialBoot, HostFacts } from '../../../model/cluster/node.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { emptyPackageSet, isEmptyPackageSet, type PackageSet } from '../../../model/packages/package-set.ts';
import { getNodeOrThrow, isHaMaintenanceRequested, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import {
  listFastRebootRejectionReasons,
  fastRebootLabels,
  buildNodeStepId,
  type NodeHealthBaseline,
  type NodeStepKind,
  type Step,
} from '../../../model/plan/step.ts';
import { isShutdownMethod, chooseEvacuationMethod } from '../../../model/guest-policies/evacuation-method.ts';
import { chooseRebootMethod } from './reboot/reboot-method.ts';
import { decideKernelBootMode, predictKernelTrialBoot } from './reboot/kernel-trial.ts';
import { describeDrainReason } from './drain-reasons.ts';
import {
  getHostFacts,
  buildNodeHealthBaseline,
  listGuestsToEvacuate,
  isHaInUse,
  listNodeOsds,
  isAutostartingGuests,
} from '../discovery/nodes/node-selectors.ts';
import { planRollbackSteps, planUnpinSteps } from './rollback-steps.ts';
import { isGuestInDrainScope, type DrainScope } from '../../../model/plan/drain-scope.ts';
import { findNodeRollback } from '../../../model/run/run-spec.ts';
import type { RunConfig } from '../../../config/run-config.ts';

/**
 * Plans a node's steps up to and including its package upgrade.
 *
 * @param rebootReasons Why the node is expected to need a reboot. The first reason is shown as the reason for the drain.
 */
export function planStepsUpToAndIncludingUpgrade(
  name: string,
  cluster: ClusterState,
  config: RunConfig,
  set: PackageSet,
  scope: DrainScope,
  rebootReasons: readonly string[],
): readonly Step[] {
  const why = rebootReasons[0] ?? describeDrainReason(set, cluster, config.drain);
  const steps: Step[] = [...planDrainSteps(name, cluster, why, scope)];
  if (!isEmptyPackageSet(set))
    steps.push({ id: buildNodeStepId(name, 'upgrade'), kind: 'upgrade', machine: name, why: describePendingPackages(set), set });
  return [...planRollbackSteps(name, config), ...steps, ...planUnpinSteps(name, cluster, config)];
}

function describePendingPackages({ changes, removals, isDowngrade }: PackageSet): string {
  if (isDowngrade === true) return `back to ${changes.map(({ name, to }) => `${name} ${to}`).join(', ')}`;
  const pending = `${pluralize(changes.length, 'package')} pending`;
  return removals.length === 0 ? pending : `${pending}; ${removals.join(', ')} will be removed`;
}

/**
 * Plans the steps that follow the upgrade, based on the current cluster state.
 *
 * @param rebootReasons Why the node must reboot. It is empty if a reboot is not needed or not allowed.
 * @param emptied Whether this turn has already drained the node. It is `partly` if guests have stayed or have arrived since, and the node
 *   is then drained again before a reboot.
 * @param pendingPackages The packages that will be installed before these steps. It is empty after the upgrade.
 */
export function planStepsAfterUpgrade(
  name: string,
  cluster: ClusterState,
  rebootReasons: readonly string[],
  emptied: 'no' | 'yes' | 'partly',
  config: RunConfig,
  baseline?: NodeHealthBaseline,
  pendingPackages: PackageSet = emptyPackageSet,
): readonly Step[] {
  const reboots = rebootReasons.length > 0;
  const before = baseline ?? buildNodeHealthBaseline(name, cluster);
  const steps: Step[] = [];
  if (reboots) {
    const why = rebootReasons.join('; ');
    if (emptied !== 'yes' && !isRepairedOutsideCluster(cluster, name, findNodeRollback(config)))
      steps.push(...planDrainSteps(name, cluster, why, 'all'));
    if (listNodeOsds(cluster, name).length > 0)
      steps.push({
        id: buildNodeStepId(name, 'protect'),
        kind: 'protect',
        machine: name,
        why: `${pluralize(listNodeOsds(cluster, name).length, 'OSD')} will be down during the reboot`,
      });
    const facts = getHostFacts(cluster, name);
    const trial = planKernelTrial(facts, pendingPackages, config);
    if (trial !== undefined)
      steps.push({
        id: buildNodeStepId(name, 'try-kernel'),
        kind: 'try-kernel',
        machine: name,
        why: `${trial.kernel} is selected for one boot; a power cycle falls back to ${trial.before}`,
        trial,
      });
    const peers = name === cluster.ownNode ? chooseGuardPeers(name, cluster) : [];
    if (peers.length > 0)
      steps.push({
        id: buildNodeStepId(name, 'guard-on'),
        kind: 'guard-on',
        machine: name,
        why: `${peers.join(' and ')} will alert you if it does not come back`,
        peers,
      });
    const method = chooseRebootMethod(name, cluster, config, pendingPackages);
    steps.push({
      id: buildNodeStepId(name, 'reboot'),
      kind: 'reboot',
      machine: name,
      why: [why, ...(method.by === undefined ? listFastRebootRejectionReasons(method) : [`as a ${fastRebootLabels[method.by]}`])].join(
        '; ',
      ),
      ...method,
      ...(facts.kernel.known ? { expectedKernel: facts.kernel.value.expected } : {}),
      ...(trial === undefined ? {} : { trial }),
    });
  }
  if (reboots && name === cluster.ownNode && chooseGuardPeers(name, cluster).length > 0)
    steps.push({ id: buildNodeStepId(name, 'guard-off'), kind: 'guard-off', machine: name, why: 'the node is back' });
  steps.push({
    id: buildNodeStepId(name, 'rejoin'),
    kind: 'rejoin',
    machine: name,
    why: cluster.membership.kind === 'lone' ? 'waiting until it is fully up' : 'waiting until it is fully back in the cluster',
    before,
  });
  if (steps.some((step) => step.kind === 'try-kernel'))
    steps.push({ id: buildNodeStepId(name, 'keep-kernel'), kind: 'keep-kernel', machine: name, why: 'the new kernel works' });
  if (reboots && listNodeOsds(cluster, name).length > 0)
    steps.push({ id: buildNodeStepId(name, 'protect-off'), kind: 'protect-off', machine: name, why: 'undoing a temporary change' });
  if (reboots || emptied !== 'no' || findNodeRollback(config)?.inherited !== undefined) {
    if (isHaInUse(cluster))
      steps.push({
        id: buildNodeStepId(name, 'maintenance-off'),
        kind: 'maintenance-off',
        machine: name,
        why: 'undoing a temporary change',
      });
    steps.push({
      id: buildNodeStepId(name, 'return'),
      kind: 'return',
      machine: name,
      why: cluster.membership.kind === 'lone' ? 'its guests are started again' : 'its guests are moved back',
    });
  }
  return [...steps, ...planCleanUp(name, before, cluster, config)];
}

/** Plans the steps that empty a node and hand it over for manual maintenance. */
export function planStepsUpToManualMaintenance(name: string, cluster: ClusterState): readonly Step[] {
  const osds = listNodeOsds(cluster, name).length;
  const protect: Step = {
    id: buildNodeStepId(name, 'protect'),
    kind: 'protect',
    machine: name,
    why: `${pluralize(osds, 'OSD')} may be down during the maintenance`,
  };
  return [
    ...planDrainSteps(name, cluster, 'manual maintenance', 'all'),
    ...(osds === 0 ? [] : [protect]),
    { id: buildNodeStepId(name, 'manual'), kind: 'manual', machine: name, why: 'the last safety checks come first' },
  ];
}

/**
 * Plans the steps that verify a node after manual maintenance and return it to service.
 *
 * @param earlier The steps that drained the node. They decide what has to be undone, because HA or Ceph may have changed in the meantime.
 */
export function planStepsAfterManualMaintenance(name: string, earlier: readonly Step[], before: NodeHealthBaseline): readonly Step[] {
  const undo = (done: NodeStepKind, kind: 'protect-off' | 'maintenance-off'): readonly Step[] =>
    earlier.some((step) => step.kind === done)
      ? [{ id: buildNodeStepId(name, kind), kind, machine: name, why: 'undoing a temporary change' }]
      : [];
  return [
    {
      id: buildNodeStepId(name, 'rejoin'),
      kind: 'rejoin',
      machine: name,
      why: 'comparing it with its state before the drain',
      before,
      isManual: true,
    },
    ...undo('protect', 'protect-off'),
    ...undo('maintenance-on', 'maintenance-off'),
    { id: buildNodeStepId(name, 'return'), kind: 'return', machine: name, why: 'the maintenance is over' },
  ];
}

function planKernelTrial(facts: HostFacts, pendingPackages: PackageSet, { new_kernel: setting }: RunConfig): KernelTrialBoot | undefined {
  const forecast = predictKernelTrialBoot(facts, pendingPackages);
  return forecast?.kind === 'trial' && decideKernelBootMode(setting, forecast) !== 'boot' ? forecast.trial : undefined;
}

/**
 * Plans the removal of old kernels and unused packages. These steps come last, so that a failure cannot leave any of the run's temporary
 * changes in place. A reboot-only run never removes packages.
 */
function planCleanUp(
  name: string,
  { kernel: before }: NodeHealthBaseline,
  cluster: ClusterState,
  { clean_up: what, upgrade, unattended_upgrades: unattendedSetting }: RunConfig,
): readonly Step[] {
  const facts = getHostFacts(cluster, name);
  const removes = unattendedSetting === 'remove' && facts.unattended?.known === true && facts.unattended.value;
  const isNeeded = what === 'kernels' ? hasOldKernels(facts) : what !== 'none';
  if (upgrade === 'none' || (!isNeeded && !removes)) return [];
  const why = [...(isNeeded ? [`clean_up: ${what}`] : []), ...(removes ? ['unattended_upgrades: remove'] : [])].join('; ');
  const kernelBefore = before === undefined ? {} : { kernelBefore: before };
  return [{ id: buildNodeStepId(name, 'clean-up'), kind: 'clean-up', machine: name, why, what, ...kernelBefore }];
}

/** Returns whether more than two kernels are installed. The clean-up always keeps two: the running kernel and the previous one. */
function hasOldKernels({ kernel }: HostFacts): boolean {
  return kernel.known && kernel.value.installed.length > 2;
}

/**
 * Plans the steps to repeat when a paused run resumes before this node's reboot. The node is drained again if guests are running or about
 * to start there, or if someone has ended its HA maintenance.
 *
 * Whether Ceph's noout flag is still set is read from the cluster instead of the journal, because the alert timer on a peer node removes
 * the flag when it fires.
 *
 * @param isShutdownPending Whether guests that will be shut down for the reboot may still be running.
 * @param scope The guests that must be off the node.
 */
export function planStepsToRepeatOnResume(
  name: string,
  cluster: ClusterState,
  config: RunConfig,
  after: readonly Step[],
  temporaryChanges: readonly TemporaryChange[],
  isShutdownPending: boolean,
  scope: DrainScope,
): readonly Step[] {
  const { ceph } = cluster;
  const wasPutInMaintenance = temporaryChanges.some((change) => change.kind === 'ha-maintenance' && change.node === name);
  const isInMaintenance = isHaMaintenanceRequested(name, cluster);
  const why =
    wasPutInMaintenance && !isInMaintenance
      ? 'the node was taken out of HA maintenance mode, so guests may move back to it'
      : findReasonToDrainAgain(name, cluster, config, isShutdownPending && (isInMaintenance || !isHaInUse(cluster)), scope);
  const drainSteps =
    why === undefined || isRepairedOutsideCluster(cluster, name, findNodeRollback(config)) ? [] : planDrainSteps(name, cluster, why, scope);
  const hasNoout = ceph.known && ceph.value.kind === 'present' && hasNooutOnNode(ceph.value, name);
  return [
    ...drainSteps.filter((step) => step.kind !== 'maintenance-on' || !isInMaintenance),
    ...after.filter((step) => step.kind === 'guard-on' || (step.kind === 'protect' && !hasNoout)),
  ];
}

/** Returns why an already drained node must be drained again, or `undefined` if it has no running guests and will not start any. */
function findReasonToDrainAgain(
  name: string,
  cluster: ClusterState,
  config: RunConfig,
  isShutdownPending: boolean,
  scope: DrainScope,
): string | undefined {
  const remaining = listGuestsToEvacuate(cluster, name, config).filter(
    (guest) => !isShutdownPending || !isShutdownMethod(chooseEvacuationMethod(guest, cluster, config)),
  );
  if (remaining.some((guest) => isGuestInDrainScope(guest, scope, cluster, config)))
    return 'guests are running on the node again after it was drained';
  if (!isShutdownPending && listGuestsToStopForStorageOutage(getNodeOrThrow(cluster, name), cluster, config).length > 0)
    return 'guests are using storage on this node again';
  const { uptimeS, services } = getHostFacts(cluster, name);
  const starts = !uptimeS.known || !services.known || isAutostartingGuests(uptimeS.value, services.value);
  return starts ? 'the node has rebooted since it was drained and may start its guests again' : undefined;
}

export function planDrainSteps(name: string, cluster: ClusterState, why: string, scope: DrainScope): readonly Step[] {
  if (scope === 'none') return [];
  const limits = scope === 'ha' ? ({ onlyHa: true, sparesStopped: true } as const) : {};
  const drain: Step = { id: buildNodeStepId(name, 'drain'), kind: 'drain', machine: name, why, ...limits };
  if (!isHaInUse(cluster)) return [drain];
  return [
    {
      id: buildNodeStepId(name, 'maintenance-on'),
      kind: 'maintenance-on',
      machine: name,
      why: 'the HA manager moves its guests off the node',
    },
    drain,
  ];
}

/** Picks the nodes that raise an alert if this node does not come back from its reboot. Two are picked, in case one of them fails too. */
function chooseGuardPeers(name: string, cluster: ClusterState): readonly string[] {
  return cluster.nodes
    .filter((node) => node.name !== name && node.online && node.host.answered)
    .map((node) => node.name)
    .slice(0, 2);
}
