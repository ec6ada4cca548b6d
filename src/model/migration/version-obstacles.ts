/**
 * Keeps guests off nodes whose versions cannot take them. A VM needs a QEMU that has its machine version, and a guest with a `uid` needs a
 * pve-manager that keeps it. Proxmox VE refuses both migrations, but its HA manager considers neither when it picks a node.
 */
import { getNodeOrThrow, type ClusterState } from '../cluster/cluster-state.ts';
import {
  firstVersionWithUids,
  getInstalledVersion,
  getNewestMachineVersion,
  hasNewerMachineTypes,
  lacksUidSupport,
  listMissingMachineRevisions,
  parseMachineVersion,
  predictNodeAtTurn,
  supportsUids,
  withPendingPackages,
} from '../cluster/node-versions.ts';
import type { NodeFacts } from '../cluster/node.ts';
import { compareVersions } from '../packages/version.ts';
import type { QueryResult } from '../query-result.ts';
import { getGuestUid, type GuestFacts } from '../guests/guest.ts';
import { findManualNode, type WithRunSpec } from '../run/run-spec.ts';

export interface VersionRequirements {
  readonly hasUid: boolean;
  /** The machine type in the VM's configuration. */
  readonly machine: string | undefined;
  /** The machine type that a live migration must keep. It is missing if the guest restarts on its target, or if every node has it. */
  readonly runningMachine: QueryResult<string> | undefined;
}

/** @param isLive Whether the guest keeps running while it migrates. */
export function getVersionRequirements(guest: GuestFacts, cluster: ClusterState, isLive = guest.kind === 'qemu'): VersionRequirements {
  return {
    hasUid: getGuestUid(guest) !== undefined,
    machine: guest.config.known ? guest.config.value.machine : undefined,
    runningMachine: isLive ? cluster.runningMachines?.[guest.vmid]?.machine : undefined,
  };
}

export function findUnmetVersionRequirements(requirements: VersionRequirements, source: NodeFacts, target: NodeFacts): readonly string[] {
  const machineObstacle = findMachineObstacle(requirements, source, target);
  // The source makes this check, so a node that has been rolled back sends such a guest anywhere.
  const dropsUid = requirements.hasUid && supportsUids(source) && lacksUidSupport(target);
  const manager = getInstalledVersion(target, 'pve-manager');
  return [
    ...(machineObstacle === undefined ? [] : [machineObstacle]),
    ...(dropsUid ? [`it has a uid, which needs pve-manager ${firstVersionWithUids}, but that node only has ${manager}`] : []),
  ];
}

function findMachineObstacle({ machine, runningMachine }: VersionRequirements, source: NodeFacts, target: NodeFacts): string | undefined {
  const newest = getNewestMachineVersion(target);
  const findOldPackage = (type: string | undefined): 'pve-qemu-kvm' | 'qemu-server' | undefined => {
    const version = parseMachineVersion(type);
    if (type === undefined || version === undefined || newest === undefined) return undefined;
    if (compareVersions(newest, version) < 0) return 'pve-qemu-kvm';
    return listMissingMachineRevisions(target).some((revision) => type.includes(`-${revision}`)) ? 'qemu-server' : undefined;
  };
  const describe = (fact: string, name: ReturnType<typeof findOldPackage>): string | undefined =>
    name && `${fact} that node only has ${name === 'qemu-server' ? name : 'QEMU'} ${getInstalledVersion(target, name)}`;
  const pinned = describe(`its machine version is ${machine}, but`, findOldPackage(machine));
  if (pinned !== undefined || runningMachine === undefined) return pinned;
  if (runningMachine.known) return describe(`it was started as ${runningMachine.value}, but`, findOldPackage(runningMachine.value));
  if (!hasNewerMachineTypes(source, target)) return undefined;
  return describe(
    `its machine version is unknown (${runningMachine.why}), and`,
    getNewestMachineVersion(source) === newest ? 'qemu-server' : 'pve-qemu-kvm',
  );
}

/** Explains why `target` cannot take the guest with the versions that it has when the guest's node is drained. */
export function findVersionObstacles(guest: GuestFacts, target: string, cluster: ClusterState, isLive?: boolean): readonly string[] {
  return findUnmetVersionRequirements(
    getVersionRequirements(guest, cluster, isLive),
    getNodeOrThrow(cluster, guest.node),
    predictNodeAtTurn(getNodeOrThrow(cluster, target), guest.node, cluster),
  );
}

/** The node that `proxroll drain` empties gets no packages. */
export function predictNodeAfterOwnTurn(name: string, cluster: ClusterState, config: WithRunSpec): NodeFacts {
  const node = getNodeOrThrow(cluster, name);
  return name === findManualNode(config) ? node : withPendingPackages(node);
}

export function isDowngradedBelowUids(name: string, cluster: ClusterState, config: WithRunSpec): boolean {
  return supportsUids(getNodeOrThrow(cluster, name)) && lacksUidSupport(predictNodeAfterOwnTurn(name, cluster, config));
}

/** Returns whether `target` gives the guests of `home` a uid, with which they cannot return after the turn of `home`. */
export function isOneWayTarget(target: string, home: string, cluster: ClusterState, config: WithRunSpec): boolean {
  return (
    supportsUids(predictNodeAtTurn(getNodeOrThrow(cluster, target), home, cluster)) &&
    lacksUidSupport(predictNodeAfterOwnTurn(home, cluster, config))
  );
}

/** Explains why a running guest cannot return to `home`. A machine version that could not be read is no such reason, because it may pass. */
export function describeStayOnNewerVersion(guest: GuestFacts, home: NodeFacts, cluster: ClusterState): string | undefined {
  const requirements = getVersionRequirements(guest, cluster);
  const certain = requirements.runningMachine?.known === false ? { ...requirements, runningMachine: undefined } : requirements;
  const obstacles = findUnmetVersionRequirements(certain, getNodeOrThrow(cluster, guest.node), home);
  return obstacles.length === 0 ? undefined : `it cannot migrate back to ${home.name}: ${obstacles.join('; ')}`;
}
