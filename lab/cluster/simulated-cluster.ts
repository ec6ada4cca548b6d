/**
 * This file runs the simulated cluster in real time behind the hosts. The simulation owns guests, HA, storages and tasks.
 * Power, packages, boots and membership come from the real hosts and are forwarded to it.
 */
import { Mutex } from 'async-mutex';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatActiveTasksFile } from '../../sim/commands/files/host-files.ts';
import { runSimulatedCommand } from '../../sim/commands/index.ts';
import { upgradeNodeToPve9 } from '../../sim/packages/release-change.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { MiB } from '../../sim/world/spec.ts';
import { World } from '../../sim/world/world.ts';
import { labClusterName } from './lab-cluster.ts';
import { writeFileAtomically } from './pmxcfs.ts';
import { answerPreviousRelease } from './previous-release-commands.ts';
import { getKernelRelease } from '../packages/proxmox-packages.ts';
import type { GuestSpec, SimLatencies, WorldSpec } from '../../sim/world/spec.ts';
import type { SimTimers } from '../../sim/runtime/timers.ts';
import type { LabHost } from '../hosts/lab-host.ts';
import type { LabCluster, LabClusterOptions, LabNode } from './lab-cluster.ts';

interface SimulatedClusterNode extends Pick<LabNode, 'name' | 'address'> {
  readonly host: Pick<LabHost, 'root' | 'isPlugged'>;
}

/** What the simulation needs from the hosts, which are a `LabCluster` or a node in QEMU. */
export interface SimulatedClusterHosts extends Pick<LabCluster, 'record' | 'pmxcfs' | 'corosyncConf' | 'asked'> {
  readonly plan: Pick<LabClusterOptions, 'suite' | 'nodes'>;
  readonly nodes: readonly SimulatedClusterNode[];
  node(name: string): SimulatedClusterNode;
}

/** State changes happen in the real order but much faster, to keep the lab quick. */
const shortLatencies: Partial<SimLatencies> = {
  migrationStartMs: 1_500,
  migrationEndMs: 500,
  haTickMs: 1_000,
  haAcceptMs: 1_000,
  haLrmModeMs: 2_000,
  haNodeStatusMs: 4_000,
  haRequestMs: 700,
  haMasterLostMs: 12_000,
  firstMetricsMs: 1_000,
  metricsMs: 2_000,
  guestShutdownMs: 2_000,
};

/** This delay is longer than any run, because the hosts' real corosync decides when a node rejoins. */
const neverMs = 30 * 86_400_000;

/** Node.js fires a timer immediately if its delay is longer than this. */
const maxTimerDelayMs = 2 ** 31 - 1;

const realTimers: SimTimers = {
  now: () => Date.now(),
  after(ms, wake) {
    if (ms > maxTimerDelayMs) return () => undefined;
    const timer = setTimeout(wake, ms);
    return () => clearTimeout(timer);
  },
};

/** Creates a simulated cluster with these guests and lets it answer the hosts' Proxmox commands. Call this after the hosts have booted. */
export async function attachSimulatedCluster(
  cluster: SimulatedClusterHosts,
  guests: Readonly<Record<number, GuestSpec>>,
  more: Partial<WorldSpec> = {},
): Promise<World> {
  const memory = /^MemTotal: +(\d+) kB/m.exec(await readFile('/proc/meminfo', 'utf8'))?.[1];
  const { suite, nodes } = cluster.plan;
  const node = {
    pve: suite === 'trixie' ? (9 as const) : (8 as const),
    kernel: getKernelRelease(suite, 'v1'),
    memoryBytes: Number(memory ?? '0') * 1024,
  };
  const spec: WorldSpec = {
    ...(nodes === 2 ? { quorum: { twoNode: true } } : {}),
    ...more,
    name: labClusterName,
    clustered: nodes > 1,
    nodes: Object.fromEntries(cluster.nodes.map(({ name, address }) => [name, { ...node, address }])),
    guests,
    latencies: { ...shortLatencies, rejoinMs: nodes > 1 ? neverMs : 1_000 },
  };
  const world = new World(spec, realTimers, new SeededRandom(0));
  for (const { name } of cluster.nodes) world.node(name).bootId = cluster.record.boots(name).at(-1)?.bootId ?? '';
  const syncFiles = createFileSync(cluster, world);
  // As on a real node, the files show what a command has done by the time it ends.
  cluster.asked = async (host, argv, { killed }) =>
    answerPreviousRelease(world, argv) ??
    runSimulatedCommand(world, host, toSimulatedArgv(argv), '', createKillSignal(cluster, host, killed)).finally(syncFiles);
  forwardHostEvents(cluster, world);
  await syncFiles();
  const syncPeriodically = (): void => void syncFiles().finally(() => setTimeout(syncPeriodically, 200));
  syncPeriodically();
  return world;
}

/** Forwards the kill signal only while the host has power. A program that dies in a power cut gets no signal and cannot clean up. */
function createKillSignal(cluster: SimulatedClusterHosts, host: string, killed: AbortSignal): AbortSignal {
  const signal = new AbortController();
  killed.addEventListener('abort', () => (cluster.node(host).host.isPlugged ? signal.abort() : undefined), { once: true });
  return signal.signal;
}

/** The simulator expects `pvesr` to be called through `env`. On a real host `env` has already run, so the prefix is added back. */
function toSimulatedArgv(argv: readonly [string, ...string[]]): readonly [string, ...string[]] {
  return argv[0] === 'pvesr' ? ['env', 'TZ=UTC', ...argv] : argv;
}

/** Informs the simulated cluster when a host boots, and with which release, and when it goes down or joins the quorum. */
function forwardHostEvents(cluster: SimulatedClusterHosts, world: World): void {
  cluster.record.listen((entry) => {
    switch (entry.type) {
      case 'booted':
        if (hasDebian13(cluster.node(entry.host))) upgradeNodeToPve9(world, world.node(entry.host));
        world.nodeCameUp(entry.host, { bootId: entry.bootId });
        return;
      case 'went-down':
        world.nodeWentDown(entry.host, entry.how === 'cut-short' ? 'power' : 'reboot');
        return;
      case 'quorum':
        if (entry.quorate) for (const node of world.nodes) if (entry.members.includes(node.id)) world.corosync.join(node, 0);
        return;
      case 'powered-on':
        return;
      default:
        entry satisfies never;
    }
  });
}

/** The file is read synchronously, so that a listener of the event log can act before the next event. */
export function hasDebian13({ host }: SimulatedClusterNode): boolean {
  return readFileSync(join(host.root, 'etc/debian_version'), 'utf8').startsWith('13.');
}

/** Creates the function that brings /etc/pve and each node's list of active tasks up to date with the simulated cluster. */
function createFileSync(cluster: SimulatedClusterHosts, world: World): () => Promise<void> {
  const filesOf = (host: string) => {
    const files = world.pmxcfsFiles(host);
    if (files.has('corosync.conf')) files.set('corosync.conf', cluster.corosyncConf);
    return files;
  };
  const writtenTasks = new Map<string, string>();
  const writeTasks = async ({ name, host }: SimulatedClusterNode) => {
    const text = formatActiveTasksFile(world.node(name), world) ?? '';
    if (writtenTasks.get(name) === text) return;
    await writeFileAtomically(join(host.root, 'var/log/pve/tasks/active'), text);
    writtenTasks.set(name, text);
  };
  const syncFiles = async () => {
    await cluster.pmxcfs.write(filesOf);
    for (const node of cluster.nodes) await writeTasks(node);
    await cluster.pmxcfs.keepLocks(Date.now());
  };
  const mutex = new Mutex();
  return () =>
    mutex.runExclusive(syncFiles).catch((error: unknown) => console.error('lab: the files of Proxmox VE could not be written:', error));
}

/** Returns two VMs per node on shared storage, one container and, if there is more than one node, one HA-managed VM. */
export function buildDefaultGuests(nodes: number): Readonly<Record<number, GuestSpec>> {
  const names = Array.from({ length: nodes }, (_, position) => `pve${position + 1}`);
  const small = { memoryBytes: 512 * MiB, cores: 1 };
  const guests: Record<number, GuestSpec> = {};
  for (const [position, on] of names.entries()) {
    guests[101 + position * 10] = { ...small, on, name: `web${position + 1}` };
    guests[102 + position * 10] = { ...small, on, name: `db${position + 1}`, memoryBytes: 1024 * MiB };
  }
  const last = names.at(-1) ?? 'pve1';
  guests[201] = { ...small, kind: 'lxc', on: last, name: 'proxy' };
  if (nodes > 1) guests[301] = { ...small, on: last, name: 'mail', ha: { state: 'started' } };
  return guests;
}
