import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallFault } from '../../../sim/runtime/call-faults.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { refreshPackageLists } from '../../../src/engine/package-lists/refresh-package-lists.ts';
import type { MachinePatchStage } from '../../../src/engine/context/runtime.ts';
import { buildMachineStep } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';
import { readMachineRecords } from '../../../src/engine/records/record-store.ts';

const withoutLists: MachinePatchStage = { name: 'lamps', steps: {}, plan: () => Promise.resolve({ machines: [], skippedMachines: [] }) };
const nas = { name: 'nas', own: false, ssh: { user: 'root', address: '10.99.0.50' } };
const withLists: MachinePatchStage = {
  ...withoutLists,
  name: 'servers',
  refresh: () =>
    Promise.resolve([{ on: nas, refresh: ['apt-get', 'update'], step: { ...buildMachineStep('servers:refresh'), machine: 'nas' } }]),
};

async function refresh(only: readonly string[], fault?: CallFault, config: object = {}) {
  const world = { ...threeNodeWorld, machines: { '10.99.0.50': { name: 'nas' } } };
  const harness = await EngineHarness.create({ world, config, later: [withoutLists, withLists] });
  if (fault !== undefined) harness.faults.arm(fault);
  const announced: number[] = [];
  const { findings } = await harness.drive(
    refreshPackageLists(harness.runtime, harness.context.getClusterState(), only, {
      onRefresh: (machines) => void announced.push(machines),
    }),
  );
  assert.deepEqual(harness.bugs, []);
  const hosts = harness.commands.filter((command) => command.endsWith(' update')).map((command) => command.split(':')[0]);
  return { findings, announced, hosts };
}

const exits = (stderr: string): CallFault['does'] => ({ kind: 'exits', exitCode: 100, stdout: '', stderr });

test('refreshes the nodes and the machines of every stage', async () =>
  assert.deepEqual(await refresh([]), { findings: [], announced: [4], hosts: ['pve1', 'pve2', 'pve3', 'nas'] }));

test('refreshes only the selected node', async () =>
  assert.deepEqual(await refresh(['pve2']), { findings: [], announced: [1], hosts: ['pve2'] }));

test('announces no refresh if there is nothing to refresh', async () =>
  assert.deepEqual(await refresh(['pve2'], undefined, { nodes: { pve2: { patch: false } } }), { findings: [], announced: [], hosts: [] }));

test('still refreshes a machine if as many nodes are left', async () =>
  assert.deepEqual((await refresh([], undefined, { nodes: { pve1: { patch: false }, pve2: { patch: false } } })).announced, [2]));

const failures: readonly [what: string, host: string, does: CallFault['does'], severity: string, seen: RegExp][] = [
  ['a broken repository', 'pve2', exits('E: The repository is not signed.'), 'blocker', /not signed/],
  ['a broken repository', 'nas', exits('E: The repository is not signed.'), 'warning', /not signed/],
  ['a lock', 'pve2', exits('E: Could not get lock /var/lib/apt/lists/lock'), 'warning', /Could not get lock/],
  ['a lost connection', 'pve2', { kind: 'fails', as: 'unreachable', when: 'before' }, 'warning', /cannot reach pve2/],
];
for (const [headline, host, does, severity, seen] of failures)
  test(`reports ${headline} on ${host} as a ${severity}`, async () => {
    const { findings } = await refresh([], { host, command: 'apt-get', does });
    assert.deepEqual(
      findings.map((finding) => [finding.check, finding.subject, finding.severity]),
      [['packages', host, severity]],
    );
    assert.match(findings[0]?.evidence ?? '', seen);
    assert.match(String(findings[0]?.advice ?? ''), /apt-get (\S+ )*update$/);
  });

test('returns the recent refreshes and those that succeeded, and repeats none', async () => {
  const world = { ...threeNodeWorld, machines: { '10.99.0.50': { name: 'nas' } } };
  const harness = await EngineHarness.create({ world, later: [withLists] });
  harness.faults.arm({ host: 'pve2', command: 'apt-get', does: exits('E: Failed to fetch') });
  const recent = ['pve1', 'pve9', 'nas'].map((machine) => ({ machine, atMs: 1 }));
  const { refreshed } = await harness.drive(refreshPackageLists(harness.runtime, harness.context.getClusterState(), [], { recent }));
  assert.deepEqual(
    refreshed.map(({ machine }) => machine),
    ['pve1', 'pve9', 'nas', 'pve3'],
  );
  assert.deepEqual(
    harness.commands.filter((command) => command.endsWith(' update')).map((command) => command.split(':')[0]),
    ['pve2', 'pve3'],
  );
});

test("records a machine's broken repository, but not a node's, until a refresh succeeds", async () => {
  const harness = await EngineHarness.create({
    world: { ...threeNodeWorld, machines: { '10.99.0.50': { name: 'nas' } } },
    later: [withLists],
  });
  const listProblemsAfter = async (does?: CallFault['does']): Promise<readonly string[]> => {
    if (does !== undefined) for (const host of ['pve2', 'nas']) harness.faults.arm({ host, command: 'apt-get', does });
    await harness.drive(refreshPackageLists(harness.runtime, harness.context.getClusterState(), [], {}));
    const records = await readMachineRecords(harness.runtime.ports.store);
    return records.flatMap(({ title, brokenRepositories = [] }) => brokenRepositories.map((name) => `${title}: ${name}`));
  };
  const broken = ['nas: https://apt.example.org stable'];
  assert.deepEqual(await listProblemsAfter(exits("E: The repository 'https://apt.example.org stable InRelease' is not signed.")), broken);
  assert.deepEqual(await listProblemsAfter(exits('E: Could not get lock /var/lib/apt/lists/lock')), broken);
  assert.deepEqual(await listProblemsAfter({ kind: 'fails', as: 'unreachable', when: 'before' }), broken);
  assert.deepEqual(await listProblemsAfter(), []);
});

test("expects only a repository's outage to pass", async () => {
  const outage = exits(
    "E: Failed to fetch http://deb.debian.org/debian/dists/trixie/InRelease  Temporary failure resolving 'deb.debian.org'",
  );
  const passes = async (does: CallFault['does']) => (await refresh([], { host: 'pve2', command: 'apt-get', does })).findings[0]?.passes;
  assert.deepEqual([await passes(outage), await passes({ kind: 'fails', as: 'unreachable', when: 'before' })], [true, undefined]);
});
