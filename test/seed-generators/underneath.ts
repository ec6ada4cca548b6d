/** Adds what Proxmox VE's configuration does not show to a random world: routers, shares from fstab and full pools. */
import { getGuestIpAddress } from '../../sim/guests/guest.ts';
import type { RandomStream } from '../../sim/runtime/random.ts';
import { GiB, MiB, type GuestSpec, type NodeSpec, type RouteSpec } from '../../sim/world/spec.ts';
import type { SeedWorld } from './world.ts';

type GuestEntry = readonly [vmid: string, guest: GuestSpec];

/** A router that is shut down, or goes down with its node, mostly makes the run refuse. Most routers therefore migrate. */
export function addQdeviceRouter(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const [router] = stream.shuffled(listPlainGuests(drawn));
  if (router === undefined) return drawn;
  const hidden = stream.chance(0.5);
  const routed = addRoute(drawn, { through: Number(router[0]), to: 'qdevice', ...(hidden ? { hidden } : {}) });
  // Nothing can show that a hidden router goes down with its node.
  const policy = stream.pick(['migrate', 'migrate', 'shutdown', hidden ? 'shutdown' : 'leave']);
  return setPolicies(routed, [router], router[1].storage === 'local' && policy === 'migrate' ? 'shutdown' : policy);
}

/** The guests with disks behind the router may be shut down, because otherwise the run would just be refused. */
export function addStorageRouter(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const [router, ...others] = stream.shuffled(listPlainGuests(drawn));
  if (router === undefined) return drawn;
  const consumers = others.filter(() => stream.chance(0.6));
  const { world } = addRoute(drawn, { through: Number(router[0]), to: '198.51.100.5' });
  const guests = { ...world.guests, ...Object.fromEntries(consumers.map(([vmid, guest]) => [vmid, { ...guest, storage: 'remote' }])) };
  const storages = { ...world.storages, remote: { type: 'nfs', server: '198.51.100.5' } };
  const mayMigrate = router[1].kind === 'qemu' && stream.chance(0.4);
  return setPolicies({ ...drawn, world: { ...world, guests, storages } }, [...(mayMigrate ? [] : [router]), ...consumers], 'shutdown');
}

/** Some containers bind a share that every node mounts from its fstab. The server is the physical NAS or a guest. */
export function addFstabShare(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const candidates = stream.shuffled(listPlainGuests(drawn));
  const server = drawn.world.machines?.['192.0.2.5'] !== undefined && stream.chance(0.7) ? undefined : candidates[0];
  const address = server === undefined ? '192.0.2.5' : getGuestIpAddress(Number(server[0]));
  const share = stream.pick([`${address}:/export/films /srv/films nfs`, `//${address}/films /srv/films cifs`]);
  const line = `${share} ${stream.pick(['_netdev', 'noauto,x-systemd.automount'])} 0 0\n`;
  const consumers = candidates.filter((entry) => entry !== server && entry[1].kind === 'lxc');
  const binding = consumers.map(
    ([vmid, guest]) => [vmid, { ...guest, config: { ...guest.config, mp0: '/srv/films/new,mp=/data' } }] as const,
  );
  const nodes = mapNodes(drawn, (node) => ({
    ...node,
    files: { ...node.files, '/etc/fstab': `${node.files?.['/etc/fstab'] ?? ''}${line}` },
  }));
  const world = { ...drawn.world, nodes, guests: { ...drawn.world.guests, ...Object.fromEntries(binding) } };
  return consumers.length === 0
    ? drawn
    : setPolicies({ ...drawn, world }, [...(server === undefined ? [] : [server]), ...consumers], 'shutdown');
}

/** Moves some of the guests that proxroll can enter to a thin pool, whose data or metadata is nearly full, or near LVM's threshold, on some nodes. */
export function addFullPools(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const moved = listPlainGuests(drawn).filter(([, { inside }]) => inside !== undefined && stream.chance(0.7));
  const nodes = mapNodes(drawn, (node) => ({
    ...node,
    storageRoom: { ...node.storageRoom, thin: { totalBytes: 150 * GiB, freeBytes: stream.pick([0, MiB, 1100 * MiB, 5 * GiB, 80 * GiB]) } },
    thinMetadataPercent: { thin: stream.pick([3, 3, 60, 99]) },
    ...stream.pick([{}, {}, { thinThreshold: 80 }, { thinThreshold: 97 }, { thinThreshold: 70, thinProfileThreshold: { thin: 99 } }]),
  }));
  const guests = { ...drawn.world.guests, ...Object.fromEntries(moved.map(([vmid, guest]) => [vmid, { ...guest, storage: 'thin' }])) };
  const storages = { ...drawn.world.storages, thin: { type: 'lvmthin', content: 'images,rootdir' } };
  return setPolicies({ ...drawn, world: { ...drawn.world, nodes, guests, storages } }, moved, 'shutdown');
}

/** Moves the guests that proxroll can enter to a pool that has room for only a few of their updates, which are large and often break them. */
export function addTightPools(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const type = stream.pick(['lvmthin', 'lvmthin', 'zfspool']);
  const moved = listPlainGuests(drawn).flatMap(([vmid, guest]): readonly GuestEntry[] => {
    if (guest.inside === undefined) return [];
    const large = { name: 'gitlab-runner', from: '18.1.0-1', to: '18.2.0-1', bytes: stream.pick([20, 200, 450]) * MiB };
    const failing = [...(guest.inside.failing ?? []), ...(stream.chance(0.4) ? [large.name] : [])];
    const inside = { ...guest.inside, pending: [...(guest.inside.pending ?? []), large], failing };
    const isThick = type === 'zfspool' && guest.kind !== 'lxc' && stream.chance(0.5);
    return [[vmid, { ...guest, storage: 'tight', inside, ...(isThick ? { thickDataBytes: GiB } : {}) }]];
  });
  const nodes = mapNodes(drawn, (node) => ({
    ...node,
    storageRoom: { ...node.storageRoom, tight: { totalBytes: 40 * GiB, freeBytes: stream.pick([3, 5, 9]) * GiB } },
    ...stream.pick([{}, { thinProfileThreshold: { ...node.thinProfileThreshold, tight: stream.pick([80, 90]) } }]),
  }));
  const guests = { ...drawn.world.guests, ...Object.fromEntries(moved) };
  const storages = { ...drawn.world.storages, tight: { type, content: 'images,rootdir' } };
  const settings = drawn.config['guests'] as { readonly patch?: Readonly<Record<string, object>> };
  const patch = Object.entries(settings.patch ?? {}).map(([key, entry]): readonly [string, object] => [
    key,
    moved.some(([vmid]) => vmid === key) ? { ...entry, snapshot: true } : entry,
  ]);
  const config = { ...drawn.config, guests: { ...settings, patch: Object.fromEntries(patch) } };
  return setPolicies({ ...drawn, config, world: { ...drawn.world, nodes, guests, storages } }, moved, 'shutdown');
}

/** Lists the running guests that have no other role yet, and that HA does not manage. */
function listPlainGuests({ world }: SeedWorld): readonly GuestEntry[] {
  const fstabs = Object.values(world.nodes).map(({ files }) => files?.['/etc/fstab'] ?? '');
  const isServer = (vmid: number): boolean =>
    Object.values(world.storages ?? {}).some(({ servedBy }) => servedBy === vmid) ||
    (world.routes ?? []).some(({ through }) => through === vmid) ||
    fstabs.some((text) => text.includes(getGuestIpAddress(vmid)));
  return Object.entries(world.guests ?? {}).filter(
    ([vmid, { status, ha, storage = 'local', inside, config }]) =>
      status === 'running' &&
      ha === undefined &&
      storage === 'local' &&
      inside?.product === undefined &&
      config?.['mp0'] === undefined &&
      !isServer(Number(vmid)),
  );
}

function addRoute(drawn: SeedWorld, route: RouteSpec): SeedWorld {
  return { ...drawn, world: { ...drawn.world, routes: [...(drawn.world.routes ?? []), route] } };
}

function mapNodes({ world }: SeedWorld, change: (node: NodeSpec) => NodeSpec): Readonly<Record<string, NodeSpec>> {
  return Object.fromEntries(Object.entries(world.nodes).map(([name, node]) => [name, change(node)]));
}

function setPolicies(drawn: SeedWorld, guests: readonly GuestEntry[], policy: string): SeedWorld {
  const section = (drawn.config['guests'] ?? {}) as { readonly policy?: object };
  const policies = { ...section.policy, ...Object.fromEntries(guests.map(([vmid]) => [vmid, policy])) };
  return { ...drawn, config: { ...drawn.config, guests: { ...section, policy: policies } } };
}
