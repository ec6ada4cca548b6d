/** The steps of one node's turn, before and after its upgrade, and what is done once more when a run is taken up in between. Pure. */
import type { Config } from '../../../config/schema.ts';
import { listRemoteConsumersToStop } from '../../../gates/storage-outage.ts';
import { pluralize } from '../../../model/text/format.ts';
import type { KernelTrial, HostFacts } from '../../../model/cluster/node.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { emptyPackageSet, isEmptyPackageSet, type PackageSet } from '../../../model/packages/package-set.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { listFastRebootRefusals, fastRebootLabels, buildNodeStepId, type NodeBaseline, type Step } from '../../../model/plan/step.ts';
import { isShutdownMethod, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import { chooseRebootMethod } from './reboot-method.ts';
import { forecastKernelTrial } from './kernel-trial.ts';
import { listDisruptivePackages } from './reboot-reasons.ts';
import {
  getHostFacts,
  buildNodeBaseline,
  listGuestsToEvacuate,
  isHaInUse,
  listNodeOsds,
  isAutostartingGuests,
} from '../discovery/node-selectors.ts';

/** Up to and including the upgrade. @param rebootReasons foreseen; they decide whether Ceph is told now */
export function planStepsThroughUpgrade(
  name: string,
  snapshot: ClusterState,
  config: Config,
  set: PackageSet,
  drained: boolean,
  rebootReasons: readonly string[],
): readonly Step[] {
  const why =
    rebootReasons[0] ?? `${listDisruptivePackages(set, isHaInUse(snapshot)).join(', ') || 'packages'} would disturb what runs here`;
  const steps: Step[] = drained
    ? [...planDrainSteps(name, snapshot, config.drain === 'always' && rebootReasons.length === 0 ? 'drain: always' : why)]
    : [];
  if (!isEmptyPackageSet(set))
    steps.push({ id: buildNodeStepId(name, 'upgrade'), kind: 'upgrade', node: name, why: describePendingPackages(set), set });
  return steps;
}

function describePendingPackages({ changes, removals }: PackageSet): string {
  const pending = `${pluralize(changes.length, 'package')} pending`;
  return removals.length === 0 ? pending : `${pending}; ${removals.join(', ')} will be removed`;
}

/**
 * From the upgrade on, decided on what is true now.
 * @param rebootReasons why it must reboot; empty when it need not or may not
 * @param emptied whether its turn has emptied it; one that is used again since must be emptied once more before a reboot
 * @param coming what will be installed before it; nothing once it is
 */
export function planStepsAfterUpgrade(
  name: string,
  snapshot: ClusterState,
  rebootReasons: readonly string[],
  emptied: 'no' | 'yes' | 'and-used-again',
  config: Config,
  baseline?: NodeBaseline,
  coming: PackageSet = emptyPackageSet,
): readonly Step[] {
  const reboots = rebootReasons.length > 0;
  const before = baseline ?? buildNodeBaseline(name, snapshot);
  const steps: Step[] = [];
  if (reboots) {
    const why = rebootReasons.join('; ');
    if (emptied !== 'yes') steps.push(...planDrainSteps(name, snapshot, why));
    if (listNodeOsds(snapshot, name).length > 0)
      steps.push({
        id: buildNodeStepId(name, 'protect'),
        kind: 'protect',
        node: name,
        why: `${pluralize(listNodeOsds(snapshot, name).length, 'OSD')} here will be away while it boots`,
      });
    const facts = getHostFacts(snapshot, name);
    const trial = planKernelTrial(facts, coming, config);
    if (trial !== undefined)
      steps.push({
        id: buildNodeStepId(name, 'try-kernel'),
        kind: 'try-kernel',
        node: name,
        why: `${trial.kernel} boots once, and a power cycle brings back ${trial.before}`,
        trial,
      });
    const peers = name === snapshot.ownNode ? chooseGuardPeers(name, snapshot) : [];
    if (peers.length > 0)
      steps.push({
        id: buildNodeStepId(name, 'guard-on'),
        kind: 'guard-on',
        node: name,
        why: `${peers.join(' and ')} will alert you if it does not come back`,
        peers,
      });
    const restart = chooseRebootMethod(name, snapshot, config, coming);
    steps.push({
      id: buildNodeStepId(name, 'reboot'),
      kind: 'reboot',
      node: name,
      why: [why, ...(restart.by === undefined ? listFastRebootRefusals(restart) : [`as a ${fastRebootLabels[restart.by]}`])].join('; '),
      ...restart,
      ...(facts.kernel.known ? { expectedKernel: facts.kernel.value.expected } : {}),
      ...(trial === undefined ? {} : { trial }),
    });
  }
  if (reboots && name === snapshot.ownNode && chooseGuardPeers(name, snapshot).length > 0)
    steps.push({ id: buildNodeStepId(name, 'guard-off'), kind: 'guard-off', node: name, why: 'it is back' });
  steps.push({
    id: buildNodeStepId(name, 'rejoin'),
    kind: 'rejoin',
    node: name,
    why: 'waiting until it is fully back in the cluster',
    before,
  });
  if (steps.some((step) => step.kind === 'try-kernel'))
    steps.push({ id: buildNodeStepId(name, 'keep-kernel'), kind: 'keep-kernel', node: name, why: 'the new kernel works' });
  if (reboots && listNodeOsds(snapshot, name).length > 0)
    steps.push({ id: buildNodeStepId(name, 'protect-off'), kind: 'protect-off', node: name, why: 'undoing a temporary change' });
  if (reboots || emptied !== 'no') {
    if (isHaInUse(snapshot))
      steps.push({ id: buildNodeStepId(name, 'maintenance-off'), kind: 'maintenance-off', node: name, why: 'undoing a temporary change' });
    steps.push({ id: buildNodeStepId(name, 'return'), kind: 'return', node: name, why: 'its guests are moved back' });
  }
  return [...steps, ...planCleanUp(name, before, snapshot, config)];
}

function planKernelTrial(facts: HostFacts, coming: PackageSet, { new_kernel: wanted }: Config): KernelTrial | undefined {
  const outlook = wanted === 'boot' ? undefined : forecastKernelTrial(facts, coming);
  return outlook?.kind === 'trial' ? outlook.trial : undefined;
}

/** Last of all: when it fails, nothing is borrowed any more. A round of reboots installs and removes nothing. */
function planCleanUp(
  name: string,
  { kernel: before }: NodeBaseline,
  snapshot: ClusterState,
  { clean_up: what, upgrade, unattended_upgrades: others }: Config,
): readonly Step[] {
  const facts = getHostFacts(snapshot, name);
  const removes = others === 'remove' && facts.unattended?.known === true && facts.unattended.value;
  const isNeeded = what === 'kernels' ? hasOldKernels(facts) : what !== 'none';
  if (upgrade === 'none' || (!isNeeded && !removes)) return [];
  const why = [...(isNeeded ? [`clean_up: ${what}`] : []), ...(removes ? ['unattended_upgrades: remove'] : [])].join('; ');
  const kernelBefore = before === undefined ? {} : { kernelBefore: before };
  return [{ id: buildNodeStepId(name, 'clean-up'), kind: 'clean-up', node: name, why, what, ...kernelBefore }];
}

/** Two stay: the one that runs, and the one before. */
function hasOldKernels({ kernel }: HostFacts): boolean {
  return kernel.known && kernel.value.installed.length > 2;
}

/**
 * What must be done once more when a run goes on before this node's reboot: emptying it, if guests run there again or are about to, or somebody
 * ended its maintenance, and protecting it. A guard that spoke meanwhile has taken our flags away, whatever the journal says is on loan.
 * @param isSpared whether guests that are shut down for it may run there still
 */
export function planStepsToRepeat(
  name: string,
  snapshot: ClusterState,
  config: Config,
  after: readonly Step[],
  loans: readonly TemporaryChange[],
  isSpared: boolean,
): readonly Step[] {
  const { ha, ceph } = snapshot;
  const lent = loans.some((loan) => loan.kind === 'ha-maintenance' && loan.node === name);
  const on = ha.known && ha.value.kind === 'used' && ha.value.nodes[name]?.maintenanceRequested === true;
  const why =
    lent && !on ? 'its maintenance was ended' : findReasonToDrainAgain(name, snapshot, config, isSpared && (on || !isHaInUse(snapshot)));
  const emptied = why === undefined ? [] : planDrainSteps(name, snapshot, why);
  const protectedStill = ceph.known && ceph.value.kind === 'present' && ceph.value.nooutHosts.includes(name);
  return [
    ...emptied.filter((step) => step.kind !== 'maintenance-on' || !on),
    ...after.filter((step) => step.kind === 'guard-on' || (step.kind === 'protect' && !protectedStill)),
  ];
}

/** Nothing when it is empty and stays so. */
function findReasonToDrainAgain(name: string, snapshot: ClusterState, config: Config, isSpared: boolean): string | undefined {
  const left = listGuestsToEvacuate(snapshot, name, config).filter(
    (guest) => !isSpared || !isShutdownMethod(chooseEvacuationMethod(guest, snapshot, config)),
  );
  if (left.length > 0) return 'guests run here again';
  if (!isSpared && listRemoteConsumersToStop(getNodeOrThrow(snapshot, name), snapshot, config).length > 0)
    return 'guests use its storage again';
  const { uptimeS, services } = getHostFacts(snapshot, name);
  const starts = !uptimeS.known || !services.known || isAutostartingGuests(uptimeS.value, services.value);
  return starts ? 'it was booted meanwhile and may start guests' : undefined;
}

function planDrainSteps(name: string, snapshot: ClusterState, why: string): readonly Step[] {
  const drain: Step = { id: buildNodeStepId(name, 'drain'), kind: 'drain', node: name, why };
  if (!isHaInUse(snapshot)) return [drain];
  return [
    {
      id: buildNodeStepId(name, 'maintenance-on'),
      kind: 'maintenance-on',
      node: name,
      why: 'the HA manager moves its guests away and leaves the node alone',
    },
    drain,
  ];
}

/** Two are enough: the guard must survive the failure of one. */
function chooseGuardPeers(name: string, snapshot: ClusterState): readonly string[] {
  return snapshot.nodes
    .filter((node) => node.name !== name && node.online && node.host.answered)
    .map((node) => node.name)
    .slice(0, 2);
}
