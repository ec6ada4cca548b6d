/** Guests side by side against the same turns one after the other, and what a look into those with nothing to do takes. In virtual time. */
import { MiB, defaultLatencies, type GuestSpec, type WorldSpec } from '../sim/world/spec.ts';
import { getAllowedConcurrency } from '../src/engine/machines/machine-turns.ts';
import { threeNodeWorld } from '../sim/world/presets.ts';
import { atMost, secondsText, type Bench, type Figure } from './figure.ts';
import { wallOf } from './real-work.ts';
import { finishedRun, simulatedRun } from './simulated-run.ts';

const packages = Array.from({ length: 20 }, (_, at) => ({ name: `lib${at + 1}`, from: '1.0-1', to: '1.0-2' }));

function site(count: number, pending: typeof packages): { readonly spec: WorldSpec; readonly keys: unknown } {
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
 * What entering a guest takes of a core, measured: by the socket of the agent (a perl of 21 ms) or by two `lxc-attach` and their shell, and before that
 * by `qm guest exec` or `pct exec`, as all tools of Proxmox VE.
 */
const enteringMs = 30;

/** One guest, patched from inside: what its node does for it. */
async function oneTurn(kind: 'qemu' | 'lxc'): Promise<readonly Figure[]> {
  const { spec, keys } = site(1, packages);
  const [[vmid = '', guest] = []] = Object.entries(spec.guests ?? {});
  if (guest === undefined) throw new Error('there is no guest');
  const config = kind === 'qemu' ? { config: { agent: '1' } } : {};
  const { calls } = await finishedRun({ ...spec, guests: { [vmid]: { ...guest, kind, ...config } } }, 0, keys);
  const entered = calls.filter(({ host }) => /^(ct|vm) /.test(host)).length;
  // Snapshots are made in units of their own, so the tool is not always the first word.
  const tools = calls.flatMap(({ commands }) => commands).filter(({ argv }) => argv.some((word) => word === 'qm' || word === 'pct'));
  const toolsMs = tools.length * defaultLatencies.qmMs;
  const nodeMs = entered * enteringMs + toolsMs;
  const what = `one ${kind === 'qemu' ? 'VM' : 'container'}`;
  return [
    { what: `${what}: entered, and qm or pct besides`, measured: `${entered} and ${tools.length}` },
    { what: `${what}: CPU of its node`, measured: secondsText(nodeMs), budget: atMost(nodeMs, 3_000, '3 s') },
    { what: `${what}: the same if qm and pct had to enter it`, measured: secondsText(entered * defaultLatencies.qmMs + toolsMs) },
  ];
}

/** How many turns after another there are at least when all take the same time: the first machine goes alone, then two, then four. */
function turnsInARow(count: number, most = 4): number {
  let [over, rows] = [0, 0];
  for (; over < count; rows++) over += getAllowedConcurrency({ over, failed: 0 }, most);
  return rows;
}

export const guests: Bench = {
  name: 'guests',
  about: 'guests patched side by side against one after the other, and a look into guests with nothing to do',
  measure: async (_args, size) => {
    const count = size === 'tiny' ? 3 : 20;
    const busy = site(count, packages);
    const { journal } = await finishedRun(busy.spec, 0, busy.keys);
    const begins = new Map<string, number>();
    let turnsMs = 0;
    let [fromMs, toMs] = [Number.POSITIVE_INFINITY, 0];
    for (const { event, at: atMs } of journal) {
      if (event.type === 'steps.planned' && event.wave.startsWith('turn:')) begins.set(event.wave.slice('turn:'.length), atMs);
      const beganMs = event.type === 'node.done' ? begins.get(event.node) : undefined;
      if (beganMs === undefined) continue;
      turnsMs += atMs - beganMs;
      [fromMs, toMs] = [Math.min(fromMs, beganMs), Math.max(toMs, atMs)];
    }
    const ratio = (toMs - fromMs) / turnsMs;
    const least = turnsInARow(count) / count;
    const idle = site(count, []);
    const { journal: still, calls } = await simulatedRun(idle.spec, 0, idle.keys);
    const wall = wallOf(still);
    const inside = calls.filter(({ host, commands }) => /^ct /.test(host) && commands.length > 1).length;
    return [
      ...(await oneTurn('qemu')),
      ...(await oneTurn('lxc')),
      { what: `${count} containers with 20 packages each, their turns added up`, measured: secondsText(turnsMs) },
      {
        what: 'the same side by side',
        measured: `${(ratio * 100).toFixed(1)} %`,
        budget: atMost(ratio, 1.02 * least, `${(102 * least).toFixed(1)} %, as the first go alone`),
      },
      {
        what: `a run with nothing to do in ${count} containers`,
        measured: secondsText(wall.toMs - wall.fromMs),
        budget: atMost(wall.toMs - wall.fromMs, 20_000, '20 s'),
      },
      { what: 'its looks into one of them, before and after its lists are fresh, a call each', measured: (inside / count).toFixed(1) },
    ];
  },
};
