import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addRejections } from '../../../../src/clients/proxmox/cluster/rejections.ts';
import { Journal } from '../../../../src/engine/journal/journal.ts';
import type { RunEvent, RunEventPayload } from '../../../../src/model/run/event.ts';
import type { Finding } from '../../../../src/model/run/finding.ts';
import type { Rollback, RollbackRequest } from '../../../../src/model/run/rollback.ts';
import { resolveRollback } from '../../../../src/stages/pve/rollback/resolve.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import { bad, buildBadKernelWorld, good, oldest } from './bad-kernel.ts';

const finished: RunEvent = { type: 'run.finished', patched: [], left: [] };
const noout = { kind: 'noout', node: 'pve2' } as const;
const made = (change: RunEventPayload<'change.made'>['change']): RunEvent => ({ type: 'change.made', change });
const baseline = (kernel: string) => ({ bootId: 'a', failedUnits: [], activeServices: [], storages: [], kernel });
const turn = (node: string, kernel: string): RunEvent => ({
  type: 'steps.planned',
  wave: `before:${node}`,
  steps: [],
  before: baseline(kernel),
});
const done = (node: string): RunEvent => ({ type: 'node.done', machine: node, packages: 1, rebooted: true, left: [] });
const toGood = {
  kind: 'kernel',
  node: 'pve2',
  from: bad,
  to: good,
  rejects: [{ package: 'proxmox-kernel-6.17', version: '6.17.4-2' }],
} as const;

/** Builds a cluster with one finished run that did nothing. */
async function create(pve2: object = {}, config: object = {}, keys: object = {}) {
  const harness = await EngineHarness.create({ world: buildBadKernelWorld(pve2, keys), config });
  await harness.record(finished);
  const { store, clock } = harness.runtime.ports;
  let runs = 0;
  return {
    harness,
    resolve: (request: Partial<RollbackRequest> = {}) => harness.drive(resolveRollback(harness.runtime, { node: 'pve2', ...request })),
    /** Journals a later run, and returns the path of its journal. */
    addRun: async (events: readonly RunEvent[], more: Partial<RunEventPayload<'run.began'>> = {}): Promise<string> => {
      const run = `20260301-050${runs++}-0a84`;
      const began = { type: 'run.began', run, node: 'pve1', bootId: 'b1', version: 'test', cluster: 'prod', only: [], ...more } as const;
      const journal = await harness.drive(Journal.begin(store, clock, began));
      for (const event of events) await harness.drive(journal.record(event));
      return `runs/${run}/journal.jsonl`;
    },
    offer: (name: string, ...versions: readonly string[]) => {
      const stdout = versions
        .map((version) => `${name} | ${version} | http://download.proxmox.com/debian/pve trixie/pve-no-subscription amd64 Packages\n`)
        .join('');
      harness.faults.arm({ command: `madison ${name} `, times: 9, does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
    },
  };
}

function format(result: Rollback | Finding): string {
  return 'check' in result
    ? `${result.check} ${result.severity} ${result.subject}: ${result.headline} | ${result.evidence} | ${result.advice}`
    : `to ${result.to}`;
}

test('returns to the next older kernel, also on a node that is not patched, and asks apt for no upgrade', async () => {
  const { harness, resolve } = await create({}, { nodes: { pve2: { patch: false } } });
  assert.deepEqual(await resolve(), toGood);
  assert.deepEqual(
    harness.commands.filter((line) => line.includes('dist-upgrade')),
    [],
  );
});

test('says that a node which has fallen back already runs that kernel', async () => {
  const { resolve } = await create({ kernel: good, kernels: [bad] });
  assert.deepEqual(await resolve(), { ...toGood, runsPreviousKernel: true });
});

test('also rejects the versions between the good one and the bad one, the oldest first', async () => {
  const { resolve, offer } = await create({ kernels: ['6.17.2-1-pve'] });
  offer('proxmox-kernel-6.17', '6.17.4-3', '6.17.4-2', '6.17.4-1', '6.17.2-2', '6.17.2-1', '6.17.1-1');
  const result = await resolve();
  assert.deepEqual('rejects' in result && result.rejects.map(({ package: name, version }) => `${name} ${version}`), [
    'proxmox-kernel-6.17 6.17.2-2',
    'proxmox-kernel-6.17 6.17.4-1',
    'proxmox-kernel-6.17 6.17.4-2',
  ]);
});

test('does not reject the backported kernel to which it returns', async () => {
  const { resolve, offer } = await create({ kernel: '6.14.11-5-bpo12-pve', kernels: ['6.14.11-4-bpo12-pve'] });
  offer('proxmox-kernel-6.14', '6.14.11-4~bpo12.1');
  const result = await resolve();
  assert.deepEqual('rejects' in result && result.rejects, [{ package: 'proxmox-kernel-6.14', version: '6.14.11-5~bpo12*' }]);
});

test('skips a rejected kernel', async () => {
  const { harness, resolve } = await create();
  await harness.drive(
    addRejections(harness.runtime.ports.shell, [{ package: 'proxmox-kernel-6.14', version: '6.14.11-4', reason: '', atMs: 0 }]),
  );
  assert.equal(format(await resolve()), 'to 6.14.8-2-pve');
});

test('returns to the kernel before the latest patch run of this node', async () => {
  const { resolve, addRun } = await create();
  await addRun([turn('pve2', good), finished]);
  await addRun([turn('pve3', good), turn('pve2', oldest), finished]);
  await addRun([turn('pve2', good), finished], { rollback: toGood });
  assert.deepEqual(await resolve(), { ...toGood, to: oldest });
});

test('reads what it can from damaged journals, but takes nothing over from them', async () => {
  const { harness, resolve, addRun } = await create();
  const { files } = harness.disk;
  const partly = await addRun([turn('pve2', oldest), made(noout), finished]);
  const wholly = await addRun([finished]);
  files.set(partly, files.get(partly)?.replace('"run.finished"', '"run.fini') ?? '');
  files.set(wholly, `x${files.get(wholly)}`);
  assert.deepEqual(await resolve(), { ...toGood, to: oldest });
});

test('takes over the changes and the baseline of a turn that is unfinished', async () => {
  const { resolve, addRun } = await create();
  await addRun([done('pve3'), turn('pve2', good), made(noout)]);
  await addRun([finished]);
  assert.deepEqual(await resolve(), { ...toGood, inherited: [noout], baseline: baseline(good) });
});

test('takes over nothing from a turn that is done', async () => {
  const { resolve, addRun } = await create();
  await addRun([done('pve1'), turn('pve2', good), done('pve2'), made({ ...noout, node: 'pve3' })]);
  assert.deepEqual(await resolve(), toGood);
});

test('takes over from a cancelled run only if that was the last one, and was cancelled for this node', async () => {
  const { resolve, addRun } = await create();
  const cancelledFor = (handedOver: string): readonly RunEvent[] => [made(noout), { type: 'run.abandoned', outstanding: [], handedOver }];
  await addRun(cancelledFor('pve2'));
  assert.deepEqual(await resolve(), { ...toGood, inherited: [noout] });
  await addRun(cancelledFor('pve3'));
  assert.deepEqual(await resolve(), toGood);
});

const trial = { kind: 'kernel-trial', node: 'pve2', bootId: 'a', by: 'grub', kernel: bad, before: good } as const;

test("replaces the pin of this node's trial boot, but keeps any other", async () => {
  for (const [change, expected] of [
    [trial, { inherited: [noout, trial] }],
    [
      { ...trial, node: 'pve3' },
      { inherited: [noout], keepsPin: true },
    ],
    [
      { ...trial, before: oldest },
      { inherited: [noout, { ...trial, before: oldest }], keepsPin: true },
    ],
  ] as const) {
    const { resolve, addRun } = await create({ 'pinned-kernel': good });
    await addRun([made(noout), made(change)]);
    assert.deepEqual(await resolve(), { ...toGood, ...expected });
  }
});

test('returns a package to its version before the upgrade of this node', async () => {
  const { harness, resolve, addRun, offer } = await create({ installed: { 'pve-qemu-kvm': '10.1.2-4' } });
  offer('pve-qemu-kvm', '10.1.2-4', '10.0.2-4');
  const summary = '0 upgraded, 0 newly installed, 1 downgraded, 0 to remove and 0 not upgraded.';
  const stdout = `${summary}\nInst pve-qemu-kvm [10.1.2-4] (10.0.2-4 Proxmox Debian Repository:stable [amd64])\n`;
  harness.faults.arm({ command: 'pve-qemu-kvm=10.0.2-4', does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
  const upgrade = (node: string, from: string): RunEvent => {
    const set = { changes: [{ name: 'pve-qemu-kvm', from, to: '10.1.2-4', origin: 'Proxmox' }], removals: [], keptBack: [] };
    const steps = [
      { id: `pve/${node}/unpin-kernel`, kind: 'unpin-kernel', machine: node, why: '' },
      { id: `pve/${node}/upgrade`, kind: 'upgrade', machine: node, why: '', set },
    ] as const;
    return { type: 'steps.planned', wave: `before:${node}`, steps };
  };
  await addRun([upgrade('pve3', '9.2.0-7'), upgrade('pve2', '10.0.2-4'), finished]);
  assert.deepEqual(await resolve({ package: 'pve-qemu-kvm' }), {
    kind: 'package',
    node: 'pve2',
    name: 'pve-qemu-kvm',
    from: '10.1.2-4',
    to: '10.0.2-4',
    chosen: ['pve-qemu-kvm=10.0.2-4'],
    rejects: [{ package: 'pve-qemu-kvm', version: '10.1.2-4' }],
  });
});

test('passes on why there is no earlier kernel or version', async () => {
  const { resolve, addRun } = await create({ kernels: [] });
  await addRun([made(noout)]);
  assert.match(
    format(await resolve()),
    /^rollback blocker pve2: pve2 has no earlier kernel to return to \| installed: 6\.17\.4-2-pve \| on pve2: /,
  );
  assert.match(format(await resolve({ package: 'nano' })), /^rollback blocker pve2: nano is not installed on pve2 \|/);
});

test('refuses a node that does not exist, is held or does not answer', async () => {
  const { harness, resolve } = await create();
  const node = harness.world.node('pve2');
  assert.equal(format(await resolve({ node: 'pve9' })), 'rollback blocker pve9: there is no node pve9 |  | give one of: pve1, pve2, pve3');
  node.files.set('/etc/proxroll/hold', 'disk swap');
  assert.match(
    format(await resolve()),
    /: pve2 may not be changed \| held by .*disk swap \| proxroll unhold pve2.*; then: proxroll rollback pve2$/,
  );
  harness.world.boot.cutPower(node, 'power', false);
  assert.match(format(await resolve()), /: pve2 does not answer \|.*"Advanced options".*; then: proxroll rollback pve2$/);
});

test('refuses if something cannot be read, but does not hide a bug', async () => {
  const { harness, resolve } = await create({}, {}, { rejections: 'damaged' });
  assert.match(
    format(await resolve()),
    /: cannot tell what to roll back on pve2 \|.*proxroll-rejections\.json.*\| fix that, then: proxroll rollback pve2$/,
  );
  const { runtime } = harness;
  const fail = () => Promise.reject(new TypeError('a bug'));
  const ports = { ...runtime.ports, shell: { ...runtime.ports.shell, run: fail, runAll: fail } };
  await assert.rejects(harness.drive(resolveRollback({ ...runtime, ports }, { node: 'pve2' })), { message: 'a bug' });
});

test('understands the bad kernel as a package and as a release, and spares the kernel after it', async () => {
  const { resolve } = await create({ kernels: [good, '6.17.4-3-pve'] });
  for (const name of ['proxmox-kernel-6.17.4-2-pve-signed', 'proxmox-kernel-6.17.4-2-pve', '6.17.4-2-pve'])
    assert.deepEqual(await resolve({ package: name }), { ...toGood, isNamed: true });
});

test('rejects each package that goes back with a meta package, if their source has another name', async () => {
  const names = ['tools', 'tools-core'];
  const { harness, resolve, addRun } = await create({
    installed: { tools: '1', 'tools-core': '1' },
    pending: names.map((name) => ({ name, to: '2', source: 'toolbox', origin: 'Proxmox' })),
  });
  const { apt } = harness.world.node('pve2');
  for (const pending of apt.pending) apt.markInstalled(pending);
  const set = { changes: names.map((name) => ({ name, from: '1', to: '2', origin: 'Proxmox' })), removals: [], keptBack: [] };
  const steps = [{ id: 'pve/pve2/upgrade', kind: 'upgrade', machine: 'pve2', why: '', set }] as const;
  await addRun([{ type: 'steps.planned', wave: 'before:pve2', steps }, finished]);
  const result = await resolve({ package: 'tools' });
  assert.deepEqual('rejects' in result ? result.rejects : result, [
    { package: 'tools', version: '2' },
    { package: 'tools-core', version: '2' },
  ]);
});

const haGuests = Object.fromEntries(
  (
    [
      [110, 'pve3'],
      [111, 'pve2'],
      [112, 'pve1'],
    ] as const
  ).map(([vmid, on]) => [vmid, { on, ha: { state: 'started' } }]),
);
const maintenance = { kind: 'ha-maintenance', node: 'pve2' } as const;
const haGuest = (vmid: number) => ({ vmid, title: `vm ${vmid}` });

test('remembers where the HA manager has put the guests that have left the node', async () => {
  const { resolve, addRun } = await create({}, {}, { guests: haGuests });
  const moved = (vmid: number) => ({ kind: 'ha-moved', ...haGuest(vmid), guest: 'qemu', home: 'pve2' }) as const;
  const left = { kind: 'guest-left', ...haGuest(112), guest: 'qemu', home: 'pve2' } as const;
  await addRun([made(moved(110)), made(moved(111)), made(left)]);
  assert.deepEqual(await resolve(), { ...toGood, inherited: [moved(110), moved(111), left], haLocations: { 110: 'pve3' } });
});

test('remembers the guests that HA maintenance has moved only if it takes that maintenance over', async () => {
  const { resolve, addRun } = await create({}, {}, { guests: haGuests });
  const move: RunEvent = { type: 'ha.moved', ...haGuest(110), kind: 'qemu', turn: 'pve2', from: 'pve2', to: 'pve3' };
  await addRun([made(noout), move]);
  assert.deepEqual(await resolve(), { ...toGood, inherited: [noout] });
  await addRun([made(noout), made(maintenance), move]);
  assert.deepEqual(await resolve(), { ...toGood, inherited: [noout, maintenance], haLocations: { 110: 'pve3' } });
});

test('takes over from a cancelled run that has left this node in HA maintenance, while it still is', async () => {
  const { harness, resolve, addRun } = await create({}, {}, { guests: { 110: haGuests[110] } });
  const cancelled: RunEvent = { type: 'run.abandoned', outstanding: [] };
  await addRun([made(noout), made(maintenance), cancelled]);
  assert.deepEqual(await resolve(), toGood);
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'node-maintenance', 'enable', 'pve2');
  await harness.advance(30_000);
  assert.deepEqual(await resolve(), { ...toGood, inherited: [noout, maintenance] });
  await addRun([made(noout), made({ ...maintenance, node: 'pve3' }), cancelled]);
  assert.deepEqual(await resolve(), toGood);
});
