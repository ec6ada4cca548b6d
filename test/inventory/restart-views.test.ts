/** After random runs, every view must say the same about which machines need a restart, and that must be true of the simulated machines. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../sim/runtime/random.ts';
import type { GuestSpec, PackageSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { listSelectedSeeds } from '../runner/test-sampling.ts';
import { listTrulyDue, nodes, readRestartViews } from './restart-views.ts';

const security = 'Debian-Security:13/stable-security';
const updates: readonly PackageSpec[] = [
  { name: 'libssl3', from: '1', to: '2', origin: security },
  { name: 'libexpat1', from: '1', to: '2', origin: security, changelog: ['CVE-2026-1000'] },
  { name: 'dbus', from: '1', to: '2', origin: 'Debian:13.2/stable' },
  { name: 'libxml2', from: '1', to: '2', origin: 'Debian:13.2/stable' },
  { name: 'curl', from: '1', to: '2', origin: security },
];

async function drawCluster(seed: number) {
  const stream = new SeededRandom(seed).stream('restart views');
  const drawPending = () => updates.filter(() => stream.chance(0.35));
  const guests = [110, 111, 112].map((vmid) => {
    const kind = stream.pick(['lxc', 'lxc', 'qemu'] as const);
    const [name, isHaManaged, reboot] = [`g${vmid}`, stream.chance(0.25), stream.pick(['when-needed', 'never'])];
    const spec: GuestSpec = {
      on: stream.pick(nodes),
      kind,
      name,
      inside: { pending: drawPending() },
      ...(kind === 'qemu' ? { config: { agent: '1' } } : {}),
      ...(isHaManaged ? { ha: { state: 'started' } } : {}),
    };
    const mayRestart = reboot !== 'never';
    return { vmid, spec, settings: { name, reboot }, title: `${kind === 'lxc' ? 'ct' : 'vm'} ${vmid} (${name})`, mayRestart };
  });
  const configure = (isForbidden: boolean) =>
    JSON.stringify({
      reboot: nodeReboot,
      guests: {
        patch: Object.fromEntries(guests.map(({ vmid, settings }) => [vmid, isForbidden ? { ...settings, reboot: 'never' } : settings])),
      },
    });
  const nodeReboot = stream.pick(['when-needed', 'never']);
  const program = await SimulatedProgram.make({
    world: {
      name: 'prod',
      nodes: { pve1: {}, pve2: { pending: drawPending() }, pve3: { pending: drawPending() } },
      guests: Object.fromEntries(guests.map(({ vmid, spec }) => [vmid, spec])),
    },
    ownNode: 'pve1',
    config: configure(false),
  });
  return { program, guests, configure, refreshesFirst: stream.chance(0.5), forbidsFirst: stream.chance(0.5) };
}

type Cluster = Awaited<ReturnType<typeof drawCluster>>;

/** Performs a run, and returns the machines that need a restart after it. */
async function runAndCompareViews(cluster: Cluster, ...options: readonly string[]): Promise<readonly string[]> {
  const { program } = cluster;
  let remaining: readonly string[] = [];
  program.onRunEvent = (event) => void (event.type === 'run.finished' && (remaining = event.left.map(String)));
  assert.equal(await program.runs(['run', '--service', ...options]), 0, program.log);
  const due = listTrulyDue(cluster);
  for (const [view, titles] of Object.entries(await readRestartViews(cluster))) assert.deepEqual(titles, due, view);
  // A run that is limited to some machines does not report on the others.
  const reported = remaining.flatMap((line) => /^(.*?): a (?:reboot|restart) is due .*; next: /.exec(line)?.[1] ?? []);
  if (options.length === 0) assert.deepEqual(reported.sort(), [...due].sort(), "the run's remaining work");
  return due;
}

for (const seed of listSelectedSeeds(6))
  test(`all views agree on what needs a restart, seed ${seed}`, async () => {
    const cluster = await drawCluster(seed);
    const { program, guests, configure, refreshesFirst, forbidsFirst } = cluster;
    if (refreshesFirst) await program.calls(['updates', '--refresh']);
    program.config = configure(forbidsFirst);
    let due = await runAndCompareViews(cluster);
    if (forbidsFirst) {
      program.config = configure(false);
      assert.deepEqual((await readRestartViews(cluster))['plan'], due);
      due = await runAndCompareViews(cluster, '--reboot-only', '--stage', 'guests');
    }
    assert.deepEqual(
      guests.filter(({ title, mayRestart }) => mayRestart && due.includes(title)),
      [],
    );
    const node = nodes.find((name) => due.includes(name));
    if (node !== undefined) assert.ok(!(await runAndCompareViews(cluster, '--reboot-only', '--node', node)).includes(node));
  });
