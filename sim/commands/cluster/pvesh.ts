/** Simulates `pvesh get PATH [--type T] --output-format json` for the paths that proxroll reads (recordings `pvesh-`). */
import { listHaResourceRows, buildHaManagerStatus, listHaStatusRows } from '../../cluster/ha/status.ts';
import { listClusterResourceRows } from '../../cluster/resource-status.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { sharedStorageTypes } from '../../cluster/storages.ts';
import type { SimCluster } from '../../cluster/cluster.ts';
import { findLocalGuestOrFail } from '../guests/guest-command.ts';
import { printGuestVolumes } from '../storage/guest-volumes.ts';
import { printStoredBackups, updateStoredBackup } from '../storage/backup-volumes.ts';
import { failIfPmxcfsDown } from './pmxcfs-down.ts';
import { printMigrationPreconditions } from './migration-preconditions.ts';
import { simulateSnapshotUpdate } from '../guests/snapshots.ts';

export function simulatePvesh(process: SimProcess): number {
  const [, verb, path = '', ...options] = process.argv;
  if (verb === undefined) return process.fail(255, 'ERROR: no command specified', 'USAGE: pvesh <COMMAND> [ARGS] [OPTIONS]');
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  if (verb === 'set' && path === '/cluster/options') return setClusterOptions(process, options);
  const [, volumeNode, volid] = /^\/nodes\/([^/]+)\/storage\/[^/]+\/content\/(.+)$/.exec(path) ?? [];
  if (verb === 'set' && volumeNode === process.node.name && volid !== undefined) return updateStoredBackup(process, volid, options);
  const [, guestType, guestId, snapshot] = /^\/nodes\/[^/]+\/(lxc|qemu)\/(\d+)\/snapshot\/([^/]+)\/config$/.exec(path) ?? [];
  if (verb === 'set' && snapshot !== undefined)
    return simulateSnapshotUpdate(process, guestType === 'lxc' ? guestType : 'qemu', guestId, snapshot, options[1] ?? '');
  const format = options[options.indexOf('--output-format') + 1];
  if (!['json', 'json-pretty'].includes(format ?? '')) {
    const usage = `pvesh ${verb} <api_path> [OPTIONS] [FORMAT_OPTIONS]`;
    return process.fail(
      2,
      '400 Parameter verification failed.',
      `output-format: value '${format ?? ''}' does not have a value in the enumeration 'text, json, json-pretty, yaml'`,
      usage,
    );
  }
  const [, upid] = /^\/nodes\/[^/]+\/tasks\/([^/]+)\/log$/.exec(path) ?? [];
  if (verb === 'get' && upid !== undefined) return printTaskLog(process, upid, options);
  const [, node, storage] = /^\/nodes\/([^/]+)\/storage\/([^/]+)\/content$/.exec(path) ?? [];
  if (verb === 'get' && node === process.node.name && storage !== undefined)
    return (options.includes('images') || options.includes('rootdir') ? printGuestVolumes : printStoredBackups)(
      process,
      storage,
      options.includes('--vmid') ? options[options.indexOf('--vmid') + 1] : undefined,
    );
  const [, owner, kind, vmid] = /^\/nodes\/([^/]+)\/(qemu|lxc)\/(\d+)\/feature$/.exec(path) ?? [];
  if (verb === 'get' && owner === process.node.name && options[options.indexOf('--feature') + 1] === 'snapshot')
    return printSnapshotSupport(process, kind === 'lxc' ? 'lxc' : 'qemu', vmid);
  if (verb === 'get' && path === `/nodes/${process.node.name}/qemu`) return printVms(process, options.includes('--full'));
  const read = verb === 'get' ? getHandlers[path] : undefined;
  if (read === undefined)
    return (verb === 'get' ? printMigrationPreconditions(process, path) : undefined) ?? failWithUnknownPath(process, verb, path);
  const type = options.includes('--type') ? options[options.indexOf('--type') + 1] : undefined;
  const answer = read(process.world, process.node, type);
  if ('error' in answer) return process.fail(answer.exitCode, answer.error);
  process.out(JSON.stringify(answer.value));
  return 0;
}

/** Prints the main fields of the recording `pvesh-nodes-qemu-paused-full`. */
function printVms(process: SimProcess, isFull: boolean): number {
  const vms = process.world.guests.on(process.node.name).filter(({ kind }) => kind === 'qemu');
  const rows = vms.map(({ vmid, name, up, runningMachine }) => ({
    name,
    ...(up && isFull ? { 'running-machine': runningMachine } : {}),
    status: up ? 'running' : 'stopped',
    vmid,
  }));
  process.out(JSON.stringify(rows));
  return 0;
}

/** There is no recording of this answer. Its form is that of `vm_feature` in PVE::API2::Qemu and PVE::API2::LXC. */
function printSnapshotSupport(process: SimProcess, kind: 'qemu' | 'lxc', vmid: string | undefined): number {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 2;
  const nodes = kind === 'qemu' ? { nodes: [process.node.name] } : {};
  process.out(JSON.stringify({ hasFeature: guest.supportsSnapshots ? 1 : 0, ...nodes }));
  return 0;
}

/** Prints a task's log. The default limit is 50 lines, and a limit of 0 means all lines. */
function printTaskLog(process: SimProcess, upid: string, options: readonly string[]): number {
  const task = process.world.tasks.all.find((one) => one.upid === upid);
  if (task === undefined)
    return process.fail(2, '400 Parameter verification failed.', 'upid: no such task', 'pvesh get <api_path> [OPTIONS] [FORMAT_OPTIONS]');
  const limit = options.includes('--limit') ? Number(options[options.indexOf('--limit') + 1]) : 50;
  const lines = task.log.map((t, at) => ({ n: at + 1, t }));
  process.out(JSON.stringify(limit === 0 ? lines : lines.slice(0, limit)));
  return 0;
}

/** Only `crs` is supported, because proxroll sets no other option. */
function setClusterOptions(process: SimProcess, options: readonly string[]): number {
  const { world, node } = process;
  const crs = options[options.indexOf('--crs') + 1];
  if (!options.includes('--crs') || crs === undefined)
    return process.fail(255, '400 Parameter verification failed.', 'crs: no other option can be set in this world');
  if (world.corosync.view(node)?.quorate === false)
    return process.fail(13, "unable to open file '/etc/pve/datacenter.cfg.tmp.1' - Permission denied");
  world.setCrs(crs);
  return 0;
}

type ApiResponse = { readonly value: unknown } | { readonly error: string; readonly exitCode: number };

const getHandlers: Readonly<Record<string, ((world: SimCluster, from: SimNode, type: string | undefined) => ApiResponse) | undefined>> = {
  '/version': (_world, from) => {
    const version = from.apt.installed.get('pve-manager') ?? '0';
    return { value: { release: version.split('.').slice(0, 2).join('.'), repoid: '14a22df3e8f0c5e1', version } };
  },
  '/cluster/resources': (world, from, type) => ({ value: listClusterResourceRows(world, from, type) }),
  '/cluster/status': (world, from) => ({ value: listClusterStatus(world, from) }),
  '/cluster/config/nodes': (world) => (world.clustered ? { value: shuffleRows(world, listConfigNodes(world)) } : notClusteredResponse),
  '/cluster/config/qdevice': (world, from) => (world.clustered ? { value: getQdeviceStatus(world, from) } : notClusteredResponse),
  '/cluster/ha/status/manager_status': (world, from) => ({ value: buildHaManagerStatus(world, from) }),
  '/cluster/ha/status/current': (world, from) => ({ value: listHaStatusRows(world, from) }),
  '/cluster/ha/resources': (world) => ({ value: listHaResourceRows(world) }),
  '/cluster/tasks': (world, from) => ({ value: listTasks(world, from) }),
  '/cluster/firewall/ipset': () => ({ value: [] }),
  '/storage': (world) => ({ value: shuffleRows(world, listStorages(world)) }),
};

const notClusteredResponse: ApiResponse = { error: "Corosync config '/etc/pve/corosync.conf' does not exist", exitCode: 2 };

function failWithUnknownPath(process: SimProcess, verb: string, path: string): number {
  const node = /^\/nodes\/([^/]+)/.exec(path)?.[1];
  if (node !== undefined && process.world.findNode(node) === undefined)
    return process.fail(2, `hostname lookup '${node}' failed - failed to get address info for: ${node}: Name or service not known`);
  return process.fail(1, `No '${verb}' handler defined for '${path}'`);
}

function listClusterStatus(world: SimCluster, from: SimNode): unknown[] {
  const view = world.corosync.view(from);
  const cluster = {
    id: 'cluster',
    name: world.name,
    nodes: world.nodes.length,
    quorate: view?.quorate === true ? 1 : 0,
    type: 'cluster',
    version: world.nodes.length,
  };
  const nodes = world.nodes.map((node) => ({
    id: `node/${node.name}`,
    ip: node.address,
    level: '',
    local: node === from ? 1 : 0,
    name: node.name,
    nodeid: world.clustered ? node.id : 0,
    // A node whose corosync is stopped keeps listing every node as online (recording `corostop-pve2-own-cluster-status`).
    online: !world.clustered || view === undefined || view.members.includes(node) ? 1 : 0,
    type: 'node',
  }));
  return world.clustered ? [cluster, ...shuffleRows(world, nodes)] : nodes;
}

function listConfigNodes(world: SimCluster): unknown[] {
  return world.nodes.map(({ name, id, votes, address }) => ({
    name,
    node: name,
    nodeid: `${id}`,
    quorum_votes: `${votes}`,
    ring0_addr: address,
  }));
}

function getQdeviceStatus(world: SimCluster, from: SimNode): unknown {
  const { corosync, nodes } = world;
  if (corosync.qdeviceVotes === 0) return {};
  return {
    Algorithm: nodes.length % 2 === 0 ? 'Fifty-Fifty split' : 'LMS',
    'Echo reply': 'None',
    'Last poll call': world.dateTime(world.timers.now()).replace(' ', 'T'),
    Model: 'Net',
    'QNetd host': `${corosync.qdeviceAddress}:5403`,
    State: corosync.qdeviceConnected && !from.cut ? 'Connected' : 'Connect failed',
    'Tie-breaker': 'Node with lowest node ID',
  };
}

function listTasks(world: SimCluster, from: SimNode): unknown[] {
  const known = world.nodes.filter((node) => node === from || world.corosync.sees(from, node) || node.lostAtMs !== undefined);
  return world.tasks.listBroadcast(known.map(({ name }) => name)).map((task) => {
    const { upid, node, id, user, startedAtS, endedAtS, status, type, pid } = task;
    if (status === undefined) return { id, node, pid, saved: '0', starttime: startedAtS, type, upid, user };
    return { endtime: endedAtS, id, node, saved: '1', starttime: startedAtS, status, type, upid, user };
  });
}

function listStorages(world: SimCluster): unknown[] {
  return world.storages.all.map(({ id, type, shared, content, nodes, pruneBackups }) => ({
    content,
    digest: 'fe1982064b14dfae3c61793982de929decab21a4',
    ...(nodes === undefined ? {} : { nodes: nodes.join(',') }),
    path: id === 'local' ? '/var/lib/vz' : `/mnt/pve/${id}`,
    ...(pruneBackups === undefined ? {} : { 'prune-backups': pruneBackups }),
    ...(shared && !sharedStorageTypes.has(type) ? { shared: 1 } : {}),
    storage: id,
    type,
  }));
}

function shuffleRows<T>(world: SimCluster, rows: readonly T[]): T[] {
  return world.random.stream('order').shuffled(rows);
}
