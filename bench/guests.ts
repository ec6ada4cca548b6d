/**
 * Compares patching guests in parallel with patching them one at a time, and times a run with nothing to patch. All times are simulated.
 */
import { MiB, defaultLatencies, type GuestSpec, type WorldSpec } from '../sim/world/spec.ts';
import { getMachinePatchConcurrency } from '../src/engine/machines/turn-pace.ts';
import { threeNodeWorld } from '../sim/world/presets.ts';
import { buildMaxBudget, formatSeconds, type Benchmark, type Measurement } from './measurement.ts';
import { getRunDurationMs, simulateFinishedRun, simulateRun } from './simulated-run.ts';

const packages = Array.from({ length: 20 }, (_, at) => ({ name: `lib${at + 1}`, from: '1.0-1', to: '1.0-2' }));

function buildContainerCluster(count: number, pending: typeof packages): { readonly spec: WorldSpec; readonly keys: unknown } {
  const nodes = Object.fromEntries(
    Object.entries(threeNodeWorld.nodes).map(([name, { pending: _, newKernel: __, ...node }]) => [name, node]),
  );
  const names = Object.keys(nodes);
  const guests = Object.fromEntries(
    Array.from({ length: count }, (_, at): [number, GuestSpec] => {
      const on = names[at % names.length] ?? '';
      return [200 + at, { kind: 'lxc', name: `ct${at}`, on, memoryBytes: 256 * MiB, inside: { pending } }];
    }),
  );
  const patch = Object.fromEntries(Object.entries(guests).map(([vmid, { name }]) => [vmid, name]));
  return { spec: { ...threeNodeWorld, nodes, guests }, keys: { guests: { patch } } };
}

/**
 * The measured CPU time of running a command inside a guest, either through the guest agent's socket (a Perl process of 21 ms) or through
 * two `lxc-attach` calls and their shell. `qm guest exec` and `pct exec` would cost as much as any other Proxmox VE tool.
 */
const guestCallCpuMs = 30;

/** Measures the work that a node does while one of its guests is patched. */
async function measureOneGuest(kind: 'qemu' | 'lxc'): Promise<readonly Measurement[]> {
  const { spec, keys } = buildContainerCluster(1, packages);
  const [[vmid = '', guest] = []] = Object.entries(spec.guests ?? {});
  if (guest === undefined) throw new Error('there is no guest');
  const config = kind === 'qemu' ? { config: { agent: '1' } } : {};
  const { calls } = await simulateFinishedRun({ ...spec, guests: { [vmid]: { ...guest, kind, ...config } } }, 0, keys);
  const entered = calls.filter(({ host }) => /^(ct|vm) /.test(host)).length;
  // Snapshots are created in their own systemd units, so the tool is not always the first argument.
  const tools = calls.flatMap(({ commands }) => commands).filter(({ argv }) => argv.some((word) => word === 'qm' || word === 'pct'));
  const toolsMs = tools.length * defaultLatencies.qmMs;
  const nodeMs = entered * guestCallCpuMs + toolsMs;
  const what = `one ${kind === 'qemu' ? 'VM' : 'container'}`;
  return [
    { what: `${what}: calls into the guest, and qm or pct calls`, measured: `${entered} and ${tools.length}` },
    { what: `${what}: CPU time on its node`, measured: formatSeconds(nodeMs) },
    { what: `${what}: CPU time if every call used qm or pct`, measured: formatSeconds(entered * defaultLatencies.qmMs + toolsMs) },
  ];
}

/**
 * Returns the minimum number of sequential rounds if all guests take equally long. Concurrency ramps up from one guest to two, then four.
 */
function countSequentialRounds(count: number, maxConcurrency = 4): number {
  let [over, rounds] = [0, 0];
  for (; over < count; rounds++) over += getMachinePatchConcurrency({ over, failed: 0 }, maxConcurrency);
  return rounds;
}

export const guestPatchingBenchmark: Benchmark = {
  name: 'guests',
  about: 'patching guests in parallel compared with one at a time, and a run with nothing to patch',
  measure: async (_args, size) => {
    const count = size === 'tiny' ? 3 : 20;
    const busy = buildContainerCluster(count, packages);
    const { journal } = await simulateFinishedRun(busy.spec, 0, busy.keys);
    const begins = new Map<string, number>();
    let turnsMs = 0;
    let [fromMs, toMs] = [Number.POSITIVE_INFINITY, 0];
    for (const { event, at: atMs } of journal) {
      if (event.type === 'steps.planned' && event.wave.startsWith('turn:')) begins.set(event.wave.slice('turn:'.length), atMs);
      const beganMs = event.type === 'node.done' ? begins.get(event.machine) : undefined;
      if (beganMs === undefined) continue;
      turnsMs += atMs - beganMs;
      [fromMs, toMs] = [Math.min(fromMs, beganMs), Math.max(toMs, atMs)];
    }
    const ratio = (toMs - fromMs) / turnsMs;
    const minRatio = countSequentialRounds(count) / count;
    const idle = buildContainerCluster(count, []);
    const { journal: idleJournal, calls } = await simulateRun(idle.spec, 0, idle.keys);
    const idleMs = getRunDurationMs(idleJournal);
    const inside = calls.filter(({ host, commands }) => /^ct /.test(host) && commands.length > 1).length;
    return [
      ...(await measureOneGuest('qemu')),
      ...(await measureOneGuest('lxc')),
      { what: `${count} containers with 20 packages each, sum of their patch times`, measured: formatSeconds(turnsMs) },
      {
        what: 'elapsed time in parallel, relative to that sum',
        measured: `${(ratio * 100).toFixed(1)} %`,
        budget: buildMaxBudget(ratio, 1.02 * minRatio, `${(102 * minRatio).toFixed(1)} %, because concurrency ramps up`),
      },
      {
        what: `a run with nothing to do in ${count} containers`,
        measured: formatSeconds(idleMs),
        budget: buildMaxBudget(idleMs, 20_000, '20 s'),
      },
      { what: 'queries per container (before and after refreshing the package lists)', measured: (inside / count).toFixed(1) },
    ];
  },
};
