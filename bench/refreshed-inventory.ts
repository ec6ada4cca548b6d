/** Refreshes the inventory of a large simulated cluster, in which every machine waits for a kernel-sized update. */
import { SimHttp } from '../sim/runtime/http.ts';
import { createSimHttpRouter, createSimNet } from '../sim/runtime/net.ts';
import { SeededRandom } from '../sim/runtime/random.ts';
import { createSimShell } from '../sim/runtime/shell.ts';
import { SimDisk } from '../sim/runtime/store.ts';
import { VirtualClock } from '../sim/runtime/virtual-clock.ts';
import type { PackageSpec, WorldSpec } from '../sim/world/spec.ts';
import { World } from '../sim/world/world.ts';
import { configSchema } from '../src/config/schema.ts';
import { inventoryPath } from '../src/engine/inventory/inventory-file.ts';
import { collectInventory } from '../src/inventory/refresh.ts';
import { saveRefreshedInventory } from '../src/inventory/save.ts';
import { patchRunStages } from '../src/stages/index.ts';
import { discoverCluster } from '../src/stages/pve/discovery/discover.ts';

const machinesPerNode = 160;

/** @throws Error unless the stored inventory has the updates and CVEs of every machine. */
export async function refreshLargeInventory(machines: number): Promise<string> {
  // The program reads the file by the real clock, so the refresh must be recent and must have ended.
  const clock = new VirtualClock({ startMs: Date.now() - 12 * 3_600_000 });
  const world = new World(buildWorld(machines), clock, new SeededRandom(1));
  const disk = new SimDisk(clock);
  const http = new SimHttp(world.timers, {}, createSimHttpRouter(world, 'pve1'));
  const shell = createSimShell(world, { ownNode: 'pve1' });
  const ports = { shell, http, net: createSimNet(world), store: disk.open(), clock, random: world.random };
  const runtime = { ports, config: configSchema.parse({ guests: { patch: { all: true } } }), stages: patchRunStages, version: '0.0.0' };
  const refresh = async () => {
    const { inventory } = await collectInventory(runtime, await discoverCluster(runtime), { fetchLists: true });
    return saveRefreshedInventory(ports, inventory);
  };
  const { rows } = await clock.drive(refresh(), 12 * 3_600_000);
  const complete = rows.filter(
    ({ reading, readError, cveFixes }) =>
      readError === undefined && reading?.updates.length === 60 && cveFixes.some(({ cves }) => cves.length === 500),
  );
  if (complete.length !== machines) throw new Error(`the refresh stored only ${complete.length} of ${machines} machines in full`);
  return disk.files.get(inventoryPath) ?? '';
}

function buildWorld(machines: number): WorldSpec {
  const nodeCount = Math.ceil(machines / machinesPerNode);
  const nodes = Array.from({ length: nodeCount }, (_, index) => [`pve${index + 1}`, { pending: listPendingUpdates(index) }] as const);
  const guests = Array.from({ length: machines - nodeCount }, (_, index) => {
    const inside = { pending: listPendingUpdates(index) };
    return [
      100 + index,
      { kind: 'lxc', name: `guest-${index}`, on: `pve${1 + (index % nodeCount)}`, memoryBytes: 2 ** 26, inside },
    ] as const;
  });
  return { name: 'large', nodes: Object.fromEntries(nodes), guests: Object.fromEntries(guests) };
}

/**
 * Returns 60 updates. Four come from a source with 500 CVEs, of which ten versions are installed across the cluster. The others come from
 * two of 17 sources with five CVEs each.
 */
function listPendingUpdates(machine: number): readonly PackageSpec[] {
  const listPackages = (source: string, count: number, from: string, firstCve: number, cves: number): readonly PackageSpec[] => {
    const changelog = Array.from({ length: cves }, (_, index) => `CVE-2026-${firstCve + index}`);
    const origin = 'Debian-Security:13/stable-security';
    return Array.from({ length: count }, (_, index) => ({ name: `${source}-part${index}`, source, from, to: '2-1', origin, changelog }));
  };
  const small = [machine % 10, 10 + (machine % 7)].flatMap((id) => listPackages(`small${id}`, 28, '1-1', 10_000 + id * 5, 5));
  return [...listPackages('large', 4, `1-${1 + (machine % 10)}`, 20_000 + (machine % 10) * 100, 500), ...small];
}
