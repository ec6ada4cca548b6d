/** Counts the calls that a node makes to patch one guest, and models their CPU time. */
import { MiB, defaultLatencies, type GuestSpec, type WorldSpec } from '../sim/world/spec.ts';
import { threeNodeWorld } from '../sim/world/presets.ts';
import { formatSeconds, type Benchmark, type Measurement } from './measurement.ts';
import { simulateFinishedRun } from './simulated-run.ts';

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

export const guestPatchingBenchmark: Benchmark = {
  name: 'guests',
  about: 'the work that a node does while one of its guests is patched',
  measure: async () => [...(await measureOneGuest('qemu')), ...(await measureOneGuest('lxc'))],
};
