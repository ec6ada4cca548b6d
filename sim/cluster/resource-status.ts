/**
 * The status that each node's pvestatd last broadcast, which is up to 10 s old, or 300 s if the node is down.
 * `/cluster/resources` combines it with the current location of each guest (recordings `stale-`, `q-` and
 * `pmxcfs-rrd-three-nodes`).
 */
import type { SimGuest } from '../guests/guest.ts';
import type { SimGuests } from '../guests/lifecycle.ts';
import { getGuestHaState, type HaStatusWorld } from './ha/status.ts';
import { getArcSizeBytes, getUsedMemoryBytes } from '../hosts/memory.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimStorages } from './storages.ts';

/** The parts of the world that nodes report on. */
interface StatusWorld extends HaStatusWorld {
  readonly guests: SimGuests;
  readonly storages: SimStorages;
}

type Row = Record<string, unknown>;

/**
 * Returns `/etc/pve/.rrd` as the node `from` sees it. Nodes on Proxmox VE 8 use an older row format (`broadcast_rrd` in
 * PVE::Service::pvestatd).
 */
export function formatRrdFile(world: StatusWorld, from: SimNode): string {
  const broadcast = world.nodes.filter((node) => hasBroadcast(world, from, node));
  const timeByNode = new Map(
    broadcast.map((node) => [node.name, Math.floor((getLastBroadcastMs(world, node) + node.clockOffsetMs) / 1000)]),
  );
  const lastBroadcastsMs = new Map(broadcast.map((node) => [node, getLastBroadcastMs(world, node)]));
  const guests = world.guests.all.map((guest) => {
    const node = world.node(guest.node);
    const broadcastMs = lastBroadcastsMs.get(node);
    if (broadcastMs === undefined) return '';
    const { status, up, mem, uptime } = getGuestMetrics(guest, node, broadcastMs);
    const start = `${node.pve === 9 ? 'pve-vm-9.0' : 'pve2.3-vm'}/${guest.vmid}:${uptime}:${guest.shownName}:${status}:${guest.template ? 1 : 0}`;
    return `${start}:${timeByNode.get(node.name)}:${formatUsageColumns(guest, up ? mem : undefined, node.pve)}\n`;
  });
  const nodes = broadcast.map((node) => {
    const { mem, uptime } = getNodeMetrics(world, node);
    const row = `${uptime}::${timeByNode.get(node.name)}:0.5:${node.cpus}:0.05:0:${node.memoryBytes}:${mem}:0:0:${getRootFileSystem(node).totalBytes}:${getUsedRootBytes(node)}:0:0`;
    const free = node.memoryBytes - mem;
    return node.pve === 9
      ? `pve-node-9.0/${node.name}:${row}:${free}:${getArcSizeBytes(world, node)}:0:0:0:0:0\n`
      : `pve2-node/${node.name}:${row}\n`;
  });
  const storages = broadcast.flatMap((node) =>
    world.storages.allowedOn(node).flatMap(({ id }) => {
      const isAvailable = world.storages.availableOn(id, node);
      const lastMs = world.storages.lastBroadcastsMs.get(`${node.name}/${id}`) ?? Number.NEGATIVE_INFINITY;
      if (!isAvailable && world.timers.now() - lastMs >= world.latencies.staleMs) return [];
      const time = isAvailable ? timeByNode.get(node.name) : Math.floor((lastMs + node.clockOffsetMs) / 1000);
      const { totalBytes, usedBytes } = world.storages.getUsage(id, node);
      return `${node.pve === 9 ? 'pve-storage-9.0' : 'pve2-storage'}/${node.name}/${id}:${time}:${totalBytes}:${usedBytes}\n`;
    }),
  );
  return [...guests, ...nodes, ...storages].join('');
}

/** Printing large numbers is slow, and these columns rarely change. */
const usageColumns = new WeakMap<SimGuest, { mem: number | undefined; pve: number; diskBytes: number; text: string }>();

/** @param mem The memory in use, or `undefined` for a stopped guest. */
function formatUsageColumns(guest: SimGuest, mem: number | undefined, pve: number): string {
  const diskBytes = guest.disks[0]?.bytes ?? 0;
  const last = usageColumns.get(guest);
  if (last !== undefined && last.mem === mem && last.pve === pve && last.diskBytes === diskBytes) return last.text;
  const [cpu, used, counter] = mem === undefined ? ['U', 'U', 'U'] : [0.02, mem, 0];
  const pve9Columns = pve === 9 ? [used, ...Array<string | number>(6).fill(counter)] : [];
  const text = [guest.cores, cpu, guest.memoryBytes, used, diskBytes, 0, counter, counter, counter, counter, ...pve9Columns].join(':');
  usageColumns.set(guest, { mem, pve, diskBytes, text });
  return text;
}

export function listClusterResourceRows(world: StatusWorld, from: SimNode, type: string | undefined): Row[] {
  const rows: Row[] = [];
  if (type === undefined || type === 'vm') for (const guest of world.guests.all) rows.push(buildGuestRow(world, from, guest));
  if (type === undefined || type === 'node') for (const node of world.nodes) rows.push(buildNodeRow(world, from, node));
  if (type === undefined || type === 'storage')
    for (const node of world.nodes) for (const { id } of world.storages.allowedOn(node)) rows.push(buildStorageRow(world, from, node, id));
  if (type === undefined) for (const node of world.nodes) rows.push(buildNetworkRow(world, from, node));
  return world.random.stream('order').shuffled(rows);
}

/** Returns whether `from` still holds a broadcast of `node`. */
function hasBroadcast(world: StatusWorld, from: SimNode, node: SimNode): boolean {
  const now = world.timers.now();
  if (now < from.metricsFromMs || !from.alive) return false;
  if (!world.corosync.sees(from, node)) return now - (node.lostAtMs ?? now) < world.latencies.staleMs;
  return now >= node.metricsFromMs && node.sickUnits.get('pvestatd') === undefined;
}

/** Returns the time of the node's last broadcast. */
function getLastBroadcastMs(world: StatusWorld, node: SimNode): number {
  const everyMs = world.latencies.metricsMs;
  // The phase is relative to the start of the simulation, so a replay at another time of day behaves identically.
  const phaseMs = world.beganMs + ((node.id * 1_700) % everyMs);
  const scheduledMs =
    Math.floor((Math.min(world.timers.now(), node.lostAtMs ?? Number.POSITIVE_INFINITY) - phaseMs) / everyMs) * everyMs + phaseMs;
  return node.lostAtMs === undefined ? Math.max(scheduledMs, node.metricsFromMs) : scheduledMs;
}

/** Returns the guest's status as of its node's last broadcast. Guests of a dead node keep the status they had when it went down. */
function getBroadcastStatus(guest: SimGuest, node: SimNode, broadcastMs: number): string {
  if (node.lostAtMs !== undefined && guest.changedAtMs >= node.lostAtMs) return guest.statusBefore;
  return guest.changedAtMs > broadcastMs ? guest.statusBefore : guest.status;
}

function getGuestMetrics(guest: SimGuest, node: SimNode, broadcastMs: number) {
  const status = getBroadcastStatus(guest, node, broadcastMs);
  const up = status !== 'stopped';
  return {
    status,
    up,
    mem: up ? Math.min(guest.usedMemoryBytes, Math.round(guest.memoryBytes * 0.8)) : 0,
    uptime: up ? getBroadcastUptimeS(broadcastMs, guest.startedAtMs) : 0,
  };
}

function getNodeMetrics(world: StatusWorld, node: SimNode) {
  return {
    mem: getUsedMemoryBytes(world, node) + getArcSizeBytes(world, node),
    uptime: getBroadcastUptimeS(getLastBroadcastMs(world, node), node.kernelAtMs ?? node.bootedAtMs),
  };
}

/** Returns the uptime as of the last broadcast, because a row does not change between broadcasts. */
function getBroadcastUptimeS(broadcastMs: number, sinceMs: number): number {
  return Math.max(0, Math.floor((broadcastMs - sinceMs) / 1000));
}

function buildGuestRow(world: StatusWorld, from: SimNode, guest: SimGuest): Row {
  const node = world.node(guest.node);
  const state = getGuestHaState(world, guest.sid);
  const broadcast = hasBroadcast(world, from, node) ? getGuestMetrics(guest, node, getLastBroadcastMs(world, node)) : undefined;
  const row: Row = {};
  if (broadcast !== undefined) Object.assign(row, { cpu: broadcast.up ? 0.02 : 0, disk: 0, diskread: 0, diskwrite: 0 });
  if (state !== undefined) row['hastate'] = state;
  row['id'] = `${guest.kind}/${guest.vmid}`;
  if (guest.lock !== undefined) row['lock'] = guest.lock;
  if (broadcast !== undefined) {
    Object.assign(row, { maxcpu: guest.cores, maxdisk: guest.disks[0]?.bytes ?? 0, maxmem: guest.memoryBytes, mem: broadcast.mem });
    if (from.pve === 9 && node.pve === 9) row['memhost'] = broadcast.mem;
    Object.assign(row, { name: guest.shownName, netin: 0, netout: 0 });
  }
  Object.assign(row, {
    node: guest.node,
    ...(guest.pool === undefined ? {} : { pool: guest.pool }),
    status: broadcast?.status ?? 'unknown',
  });
  if (guest.tags.length > 0) row['tags'] = guest.tags.join(';');
  Object.assign(row, { template: guest.template ? 1 : 0, type: guest.kind });
  if (broadcast !== undefined) row['uptime'] = broadcast.uptime;
  row['vmid'] = guest.vmid;
  return row;
}

function buildNodeRow(world: StatusWorld, from: SimNode, node: SimNode): Row {
  const member = world.corosync.view(from) === undefined || world.corosync.sees(from, node);
  const isKnown = hasBroadcast(world, from, node);
  const broadcast = member && isKnown ? getNodeMetrics(world, node) : undefined;
  const ha = world.ha.node(node.name);
  const status = world.ha.used && ha.known ? ha.status : undefined;
  return {
    'cgroup-mode': 2,
    ...(broadcast === undefined ? {} : { cpu: 0.05, disk: getUsedRootBytes(node) }),
    ...(status === undefined ? {} : { hastate: status }),
    id: `node/${node.name}`,
    level: '',
    ...(isKnown ? { maxcpu: node.cpus, maxdisk: getRootFileSystem(node).totalBytes, maxmem: node.memoryBytes } : {}),
    ...(broadcast === undefined ? {} : { mem: broadcast.mem }),
    node: node.name,
    status: !member ? 'offline' : broadcast === undefined ? 'unknown' : 'online',
    type: 'node',
    ...(broadcast === undefined ? {} : { uptime: broadcast.uptime }),
  };
}

function buildStorageRow(world: StatusWorld, from: SimNode, node: SimNode, id: string): Row {
  const storage = world.storages.all.find((storage) => storage.id === id);
  const known = hasBroadcast(world, from, node) && world.storages.availableOn(id, node);
  const { totalBytes, usedBytes } = world.storages.getUsage(id, node);
  return {
    content: storage?.content ?? '',
    ...(known ? { disk: usedBytes } : {}),
    id: `storage/${node.name}/${id}`,
    ...(known ? { maxdisk: totalBytes } : {}),
    node: node.name,
    plugintype: storage?.type ?? '',
    shared: storage?.shared === true ? 1 : 0,
    status: known ? 'available' : 'unknown',
    storage: id,
    type: 'storage',
  };
}

function buildNetworkRow(world: StatusWorld, from: SimNode, node: SimNode): Row {
  const status = hasBroadcast(world, from, node) ? 'ok' : 'unknown';
  if (from.pve === 8) return { id: `sdn/${node.name}/localnetwork`, node: node.name, sdn: 'localnetwork', status, type: 'sdn' };
  return {
    id: `network/${node.name}/zone/localnetwork`,
    network: 'localnetwork',
    'network-type': 'zone',
    node: node.name,
    status,
    type: 'network',
  };
}

function getRootFileSystem(node: SimNode): { totalBytes: number; freeBytes: number } {
  return node.fileSystems['/'] ?? { totalBytes: 0, freeBytes: 0 };
}

function getUsedRootBytes(node: SimNode): number {
  return getRootFileSystem(node).totalBytes - getRootFileSystem(node).freeBytes;
}
