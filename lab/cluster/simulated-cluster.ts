/**
 * The simulated cluster behind the hosts, in real time: it knows guests, HA, storages and tasks, while power, packages, boots and
 * membership are those of the real hosts and told to it.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatActiveTasksFile } from '../../sim/commands/files/host-files.ts';
import { runSimulatedCommand } from '../../sim/commands/index.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { MiB } from '../../sim/world/spec.ts';
import { World } from '../../sim/world/world.ts';
import { labClusterName } from './lab-cluster.ts';
import { writeFileAtomically } from './pmxcfs.ts';
import { getKernelRelease } from '../packages/proxmox-packages.ts';
import type { GuestSpec, SimLatencies, WorldSpec } from '../../sim/world/spec.ts';
import type { SimTimers } from '../../sim/runtime/timers.ts';
import type { LabCluster } from './lab-cluster.ts';

/** The order of states is the real one; waiting for it is not what the lab is for. */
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

/** Longer than any run: the hosts' corosync says when a node joins, not a timer. */
const neverMs = 30 * 86_400_000;

/** Latest delay of a timer; a longer one would fire at once. */
const maxTimerDelayMs = 2 ** 31 - 1;

const realTimers: SimTimers = {
  now: () => Date.now(),
  after(ms, wake) {
    if (ms > maxTimerDelayMs) return () => undefined;
    const timer = setTimeout(wake, ms);
    return () => clearTimeout(timer);
  },
};

/** Puts a simulated cluster with these guests, and what else it has, behind the hosts. Call it when they are up. */
export async function attachSimulatedCluster(
  cluster: LabCluster,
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
    ...more,
    name: labClusterName,
    clustered: nodes > 1,
    nodes: Object.fromEntries(cluster.nodes.map(({ name, address }) => [name, { ...node, address }])),
    guests,
    latencies: { ...shortLatencies, rejoinMs: nodes > 1 ? neverMs : 1_000 },
  };
  const world = new World(spec, realTimers, new SeededRandom(0));
  for (const { name } of cluster.nodes) world.node(name).bootId = cluster.record.boots(name).at(-1)?.bootId ?? '';
  cluster.asked = (host, argv, { killed }) =>
    runSimulatedCommand(world, host, toSimulatedArgv(argv), '', createKillSignal(cluster, host, killed));
  forwardHostEvents(cluster, world);
  await startFileSync(cluster, world);
  return world;
}

/** A program that ends with its host's power got no signal, and cleans nothing up: the world is told of the power itself. */
function createKillSignal(cluster: LabCluster, host: string, killed: AbortSignal): AbortSignal {
  const signal = new AbortController();
  killed.addEventListener('abort', () => (cluster.node(host).host.isPlugged ? signal.abort() : undefined), { once: true });
  return signal.signal;
}

/** The simulated `pvesr` is the one behind `env`, which here is the host's own and runs the program under its own name. */
function toSimulatedArgv(argv: readonly [string, ...string[]]): readonly [string, ...string[]] {
  return argv[0] === 'pvesr' ? ['env', 'TZ=UTC', ...argv] : argv;
}

/** Tells the world what became of its hosts. */
function forwardHostEvents(cluster: LabCluster, world: World): void {
  cluster.record.listen((entry) => {
    switch (entry.type) {
      case 'booted':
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

/** Keeps /etc/pve and what each node notes of its tasks as the world has it, from now on. */
async function startFileSync(cluster: LabCluster, world: World): Promise<void> {
  const filesOf = (host: string) => {
    const files = world.pmxcfsFiles(host);
    if (files.has('corosync.conf')) files.set('corosync.conf', cluster.corosyncConf);
    return files;
  };
  const noted = new Map<string, string>();
  const noteTasks = async ({ name, host }: (typeof cluster.nodes)[number]) => {
    const text = formatActiveTasksFile(world.node(name), world) ?? '';
    if (noted.get(name) === text) return;
    await writeFileAtomically(join(host.root, 'var/log/pve/tasks/active'), text);
    noted.set(name, text);
  };
  const look = async () => {
    await cluster.pmxcfs.write(filesOf);
    for (const node of cluster.nodes) await noteTasks(node);
    await cluster.pmxcfs.keepLocks(Date.now());
  };
  await look();
  const again = () => {
    look()
      .catch((error: unknown) => console.error('lab: the files of Proxmox VE could not be written:', error))
      .finally(() => setTimeout(again, 200));
  };
  again();
}

/** Guests of the proof: two VMs a node on shared storage, one container, one VM in the hands of the HA manager. */
export function buildDefaultGuests(nodes: number): Readonly<Record<number, GuestSpec>> {
  const names = Array.from({ length: nodes }, (_, at) => `pve${at + 1}`);
  const small = { memoryBytes: 512 * MiB, cores: 1 };
  const guests: Record<number, GuestSpec> = {};
  for (const [at, on] of names.entries()) {
    guests[101 + at * 10] = { ...small, on, name: `web${at + 1}` };
    guests[102 + at * 10] = { ...small, on, name: `db${at + 1}`, memoryBytes: 1024 * MiB };
  }
  const last = names.at(-1) ?? 'pve1';
  guests[201] = { ...small, kind: 'lxc', on: last, name: 'proxy' };
  if (nodes > 1) guests[301] = { ...small, on: last, name: 'mail', ha: { state: 'started' } };
  return guests;
}
