/**
 * Whether a node has the devices, scripts and folders that a guest names in its configuration. Proxmox VE does not check this before a migration; the
 * guest then does not start on the other node.
 */
import { indexStoragesByNode } from './disks.ts';
import type { GuestFacts, RequiredHostPath } from './guest.ts';
import type { NodeFacts, NodeFiles } from '../cluster/node.ts';
import type { ClusterState, StorageFacts } from '../cluster/cluster-state.ts';
import { isLiveMigration, type EvacuationMethod } from './evacuation-method.ts';

/** @returns what the guest needs for this migration and would not find there */
export function findMissingHostPaths(
  guest: GuestFacts,
  target: NodeFacts,
  snapshot: ClusterState,
  way: EvacuationMethod | undefined,
): readonly string[] {
  return listPathsForMigration(guest, way, snapshot).flatMap((need) => checkPathOnNode(need, target, snapshot) ?? []);
}

/** Without data of its own node: that holds the guest whatever the other nodes have. */
function listPathsForMigration(guest: GuestFacts, way: EvacuationMethod | undefined, snapshot: ClusterState): readonly RequiredHostPath[] {
  const anew = way !== undefined && !isLiveMigration(way, guest);
  return listRequiredHostPaths(guest).filter(
    (need) => (need.kind !== 'data' || isPathOnSharedStorage(need, guest, snapshot)) && (need.atStart !== true || anew),
  );
}

export interface UnavailableHostPath extends RequiredHostPath {
  readonly file: string;
  /** Another node has it in a form that does not serve. */
  readonly isThere: boolean;
}

/** @returns what the guest needs and no other node has */
export function findPathsOnNoOtherNode(
  guest: GuestFacts,
  snapshot: ClusterState,
  way: EvacuationMethod | undefined,
): readonly UnavailableHostPath[] {
  const others = snapshot.nodes.filter(({ name }) => name !== guest.node);
  return listPathsForMigration(guest, way, snapshot).flatMap((need) => {
    if (others.some((node) => checkPathOnNode(need, node, snapshot) === undefined)) return [];
    const found = others.flatMap((node) => {
      const file = findNodeFile(node, need.path);
      return file?.known === true ? [file.value] : [];
    });
    const [first] = found;
    return first === undefined ? [] : [{ ...need, file: first.path, isThere: found.some(({ kind }) => kind !== 'missing') }];
  });
}

/** @returns data that exists on its present node only, whatever other nodes have under the same name */
export function findNodeLocalMounts(guest: GuestFacts, snapshot: ClusterState): readonly string[] {
  const here = snapshot.nodes.find(({ name }) => name === guest.node);
  return listRequiredHostPaths(guest)
    .filter((need) => need.kind === 'data' && !isPathOnSharedStorage(need, guest, snapshot))
    .filter(({ path, optional }) => optional !== true || existsOnNode(here, path) !== false)
    .map(({ key, path }) => `it mounts ${path} of its node (${key})`);
}

/** @returns optional paths that exist on its present node and not on the target */
export function findMissingOptionalPaths(guest: GuestFacts, target: NodeFacts, snapshot: ClusterState): readonly string[] {
  const here = snapshot.nodes.find(({ name }) => name === guest.node);
  return listRequiredHostPaths(guest).flatMap(({ path, optional }) =>
    optional === true && existsOnNode(here, path) === true && existsOnNode(target, path) === false ? [path] : [],
  );
}

/** @returns what a VM can do without while it is moved live, but not when it is started there */
export function findPathsMissingAtStart(guest: GuestFacts, target: NodeFacts, snapshot: ClusterState): readonly string[] {
  return listRequiredHostPaths(guest).flatMap((need) => (need.atStart === true ? (checkPathOnNode(need, target, snapshot) ?? []) : []));
}

export function listRequiredHostPaths({ config }: GuestFacts): readonly RequiredHostPath[] {
  return config.known ? (config.value.needs ?? []) : [];
}

/** The storage of a volume, or of a path below `/mnt/pve`, where Proxmox VE mounts shares. */
export function getStorageIdFromPath(path: string): string | undefined {
  return (path.startsWith('/') ? /^\/mnt\/pve\/([^/]+)(?:\/|$)/ : /^([^:]+):/).exec(path)?.[1];
}

function findPathStorage(node: string, path: string, { storages }: ClusterState): StorageFacts | undefined {
  const storage = getStorageIdFromPath(path);
  return storage === undefined || !storages.known ? undefined : indexStoragesByNode(storages.value).get(`${node}/${storage}`);
}

function isPathOnSharedStorage({ path }: RequiredHostPath, { node }: GuestFacts, snapshot: ClusterState): boolean {
  return findPathStorage(node, path, snapshot)?.shared === true;
}

function findNodeFile(node: NodeFacts | undefined, name: string): NodeFiles[string] | undefined {
  return node?.host.answered === true ? node.host.facts.files?.[name] : undefined;
}

function existsOnNode(node: NodeFacts | undefined, name: string): boolean | undefined {
  const file = findNodeFile(node, name);
  return file?.known === true ? file.value.kind !== 'missing' : undefined;
}

function checkPathOnNode({ key, path, kind, optional }: RequiredHostPath, target: NodeFacts, snapshot: ClusterState): string | undefined {
  const row = findPathStorage(target.name, path, snapshot);
  if (row?.shared === true) return row.available ? undefined : `storage ${row.storage} with its ${path} (${key}) is not available there`;
  const reading = findNodeFile(target, path);
  if (reading?.known !== true)
    return optional === true
      ? undefined
      : `it is unknown whether ${path} (${key}) is there (${reading?.why ?? 'it was not checked since its config names it'})`;
  const file = reading.value;
  // A disk has data of this node. Loop devices are the kernel's own.
  if (kind === 'system' && file.kind === 'disk' && !/^\/dev\/loop/.test(path)) return `${path} (${key}) is another disk there`;
  if (optional === true) return undefined;
  if (file.kind === 'missing') return `${file.path} (${key}) is not there`;
  return kind === 'script' && !file.executable ? `${file.path} (${key}) is not executable there` : undefined;
}
