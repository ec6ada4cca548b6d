/**
 * Simulates `pvesh get /nodes/N/qemu/ID/migrate` and its equivalent for containers (recordings `migrate-precond-` and
 * `pvesh-lxc-migrate-precond`).
 */
import type { SimProcess } from '../../hosts/process.ts';
import type { SimGuest } from '../../guests/guest.ts';
import { MiB } from '../../world/spec.ts';
import { compareVersions } from '../../../src/model/packages/version.ts';
import { findLocalGuestOrFail, failIfGuestActionRefused } from '../guests/guest-command.ts';
import { findUidObstacle } from '../../guests/version-refusals.ts';
import type { SimNode } from '../../hosts/node.ts';

/**
 * Handles only guests of the local node, because proxroll never queries another one.
 *
 * @returns The exit code, or `undefined` if the path is not a precondition query.
 */
export function printMigrationPreconditions(process: SimProcess, path: string): number | undefined {
  const [, node, kind, vmid] = /^\/nodes\/([^/]+)\/(qemu|lxc)\/(\d+)\/migrate$/.exec(path) ?? [];
  const owner = process.node;
  if (node !== owner.name || vmid === undefined || (kind !== 'qemu' && kind !== 'lxc')) return undefined;
  const installed = (name: string, from: string) => compareVersions(owner.apt.installed.get(name) ?? '0', from) >= 0;
  if (kind === 'lxc' && !installed('pve-container', '6.0.8')) return undefined;
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 2;
  const refusalCode = failIfGuestActionRefused(process, guest, 255);
  if (refusalCode !== undefined) return refusalCode;
  process.out(
    JSON.stringify(
      kind === 'qemu'
        ? buildVmPreconditions(process, guest, installed('qemu-server', '8.3.9'))
        : buildContainerPreconditions(process, guest),
    ),
  );
  return 0;
}

function buildVmPreconditions({ world, node }: SimProcess, guest: SimGuest, lists: boolean): Record<string, unknown> {
  const others = world.nodes.filter((other) => other !== node);
  const mappings = world.spec.mappings ?? {};
  const mapped = [...guest.mapped];
  const obstacles = others.map((other) => {
    const storages = [...new Set(guest.disks.map(({ storage }) => storage))].filter((id) => !world.storages.availableOn(id, other));
    const missing = mapped.filter(([, name]) => mappings[name]?.nodes.includes(other.name) !== true).map(([key]) => key);
    const seen = guest.unavailable[other.name] ?? [];
    const all = [...storages, ...seen];
    return {
      node: other.name,
      why: {
        ...(all.length === 0 ? {} : { unavailable_storages: all }),
        ...(missing.length === 0 ? {} : { 'unavailable-resources': missing }),
        ...describeUidObstacle(guest, node, other),
      },
    };
  });
  const raw = [...guest.localDevices, ...(guest.up ? guest.liveMigrationBlockers : [])];
  const held = mapped.filter(([key, name]) => !key.startsWith('hostpci') || (guest.up && mappings[name]?.live !== true));
  const listed = lists || !guest.up;
  return {
    ...(listed ? { allowed_nodes: obstacles.filter(({ why }) => Object.keys(why).length === 0).map(({ node: name }) => name) } : {}),
    ...(lists ? { 'has-dbus-vmstate': 1 } : {}),
    local_disks: listLocalDisks(world.storages.isShared.bind(world.storages), guest),
    local_resources: [...raw, ...held.map(([key]) => key)],
    ...(lists
      ? { 'mapped-resource-info': Object.fromEntries(mapped.map(([key, name]) => [key, buildMappingInfo(name, mappings[name]?.live)])) }
      : {}),
    'mapped-resources': mapped.map(([key]) => key),
    ...(listed ? { not_allowed_nodes: Object.fromEntries(obstacles.map(({ node: name, why }) => [name, why])) } : {}),
    running: guest.up ? 1 : 0,
  };
}

function buildMappingInfo(name: string, live: boolean | undefined): Record<string, unknown> {
  return { name, ...(live === true ? { 'live-migration': 1 } : {}) };
}

function listLocalDisks(isShared: (id: string) => boolean, guest: SimGuest): unknown[] {
  return guest.disks
    .filter(({ storage }) => !isShared(storage))
    .map(({ key, storage, volume, bytes, replicated }) => {
      const cloudInit = /cloudinit/.test(volume);
      const image = /^iso\//.test(volume);
      return {
        cdrom: cloudInit || image ? 1 : 0,
        drivename: key,
        is_attached: key.startsWith('unused') ? 0 : 1,
        is_cloudinit: cloudInit ? 1 : 0,
        is_tpmstate: key.startsWith('tpmstate') ? 1 : 0,
        is_unused: key.startsWith('unused') ? 1 : 0,
        is_vmstate: 0,
        replicate: replicated === false ? 0 : 1,
        shared: 0,
        size: image ? MiB : bytes,
        volid: `${storage}:${volume}`,
      };
    });
}

function buildContainerPreconditions({ world, node }: SimProcess, guest: SimGuest): Record<string, unknown> {
  const others = world.nodes.filter((other) => other !== node);
  const refusing = others.filter((to) => findUidObstacle({ guest, from: node, to }) !== undefined);
  return {
    'allowed-nodes': others.filter((other) => !refusing.includes(other)).map(({ name }) => name),
    'not-allowed-nodes': Object.fromEntries(refusing.map((other) => [other.name, describeUidObstacle(guest, node, other)])),
    running: guest.up ? 1 : 0,
  };
}

function describeUidObstacle(guest: SimGuest, from: SimNode, to: SimNode): Record<string, unknown> {
  const obstacle = findUidObstacle({ guest, from, to });
  return obstacle === undefined ? {} : { 'guest-identity-unsupported': obstacle };
}
