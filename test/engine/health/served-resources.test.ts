import assert from 'node:assert/strict';
import { test } from 'node:test';
import { singleNodeWorld } from '../../../sim/world/presets.ts';
import type { GuestSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { findServedResourceRegressions, readServedResources, readUsedShares } from '../../../src/engine/health/served-resources.ts';
import { UnreadableStateError, unwrapQueryResultOrThrow } from '../../../src/engine/errors/transient-errors.ts';
import type { MachineIdentity } from '../../../src/gates/disruption/dependencies.ts';
import type { NodeResourceUse, ServedResources } from '../../../src/model/health/health.ts';
import { EngineHarness } from '../harness.ts';

const address = '10.98.0.130';
const server: MachineIdentity = { name: 'files', vmid: 130, addresses: [address] };
const plainWorld: WorldSpec = { nodes: { pve1: {}, pve2: {}, pve3: {} }, guests: { 130: { name: 'files', on: 'pve1' } } };
const storageWorld: WorldSpec = { ...plainWorld, storages: { nightly: { type: 'pbs', server: address, nodes: ['pve2', 'pve3'] } } };
const qdeviceWorld: WorldSpec = { ...plainWorld, quorum: { qdevice: { on: 130 } } };
const shareWorld: WorldSpec = {
  nodes: { pve1: {}, pve2: { files: buildFstab('music') }, pve3: { files: buildFstab('films') } },
  guests: { ...plainWorld.guests, 140: buildShareUser('pve2', 'music'), 141: buildShareUser('pve3', 'films') },
};
const music: NodeResourceUse = { name: '/mnt/music', node: 'pve2' };
const films: NodeResourceUse = { name: '/mnt/films', node: 'pve3' };

function buildFstab(share: string): Record<string, string> {
  return { '/etc/fstab': `${address}:/${share} /mnt/${share} nfs _netdev 0 0\n` };
}

function buildShareUser(on: string, share: string): GuestSpec {
  return { kind: 'lxc', on, storage: 'local', config: { mp0: `/mnt/${share},mp=/data` } };
}

function read(harness: EngineHarness, machine: MachineIdentity = server): Promise<ServedResources> {
  return harness.drive(readServedResources(machine, harness.context));
}

function readSharesOf(harness: EngineHarness, vmid: number): Promise<readonly NodeResourceUse[]> {
  const guest = unwrapQueryResultOrThrow(harness.context.getClusterState().guests).find((candidate) => candidate.vmid === vmid);
  assert(guest !== undefined);
  return harness.drive(readUsedShares(guest, harness.context));
}

function silence({ faults }: EngineHarness, host: string): void {
  faults.arm({ host, times: Infinity, does: { kind: 'fails', as: 'no-answer', when: 'before' } });
}

function makeSharesStale({ faults }: EngineHarness, host: string): void {
  faults.arm({ host, command: 'stat -f', times: Infinity, does: { kind: 'exits', exitCode: 1, stdout: '', stderr: 'Stale file handle' } });
}

/** Waits until the other nodes have noticed. The run's cluster state still shows the node as online. */
async function switchOff(harness: EngineHarness, node: string): Promise<void> {
  harness.world.boot.cutPower(harness.world.node(node), 'power', false);
  await harness.drive(new Promise<void>((resolve) => harness.after(15_000, resolve)));
}

/** @param flags - The flags of the quorum device for pve1, pve2 and pve3, as corosync on pve2 prints them. */
function reportFlagsOnPve2({ faults }: EngineHarness, flags: readonly string[]): void {
  const stdout = [
    'Nodes: 3\nQuorate: Yes\nExpected votes: 5\nTotal votes: 5\nQuorum: 3\nFlags: Quorate Qdevice',
    'Membership information\n----------------------\nNodeid Votes Qdevice Name',
    ...flags.map((flag, index) => `${index + 1} 1 ${flag} pve${index + 1}${index === 1 ? ' (local)' : ''}`),
  ].join('\n');
  faults.arm({ host: 'pve2', command: 'corosync-quorumtool', does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
}

test('runs no command for a guest that neither serves nor uses anything', async () => {
  const harness = await EngineHarness.create({ world: plainWorld });
  assert.deepEqual([await read(harness), await readSharesOf(harness, 130), harness.commands], [{}, [], []]);
});

test('records a storage on each node where it is active', async () => {
  const harness = await EngineHarness.create({ world: storageWorld });
  assert.deepEqual(await read(harness), { storages: ['pve2', 'pve3'].map((node) => ({ name: 'nightly', node })) });
  harness.world.node('pve2').missingStorages.add('nightly');
  assert.deepEqual(await read(harness), { storages: [{ name: 'nightly', node: 'pve3' }] });
});

test('records the storage of a node that is not part of a cluster', async () => {
  const harness = await EngineHarness.create({ world: { ...singleNodeWorld, storages: { nightly: { type: 'pbs', server: address } } } });
  assert.deepEqual(await read(harness), { storages: [{ name: 'nightly', node: 'pve1' }] });
});

test('throws if the only online node with the storage cannot report it', async () => {
  const harness = await EngineHarness.create({ world: storageWorld });
  await switchOff(harness, 'pve2');
  silence(harness, 'pve3');
  await assert.rejects(read(harness), UnreadableStateError);
});

test('records the shares that work, and leaves a stale one out', async () => {
  const harness = await EngineHarness.create({ world: shareWorld });
  assert.deepEqual(await read(harness), { shares: [music, films] });
  makeSharesStale(harness, 'pve2');
  assert.deepEqual(await read(harness), { shares: [films] });
});

test('records the share that a guest uses on its node only while it works', async () => {
  const harness = await EngineHarness.create({ world: shareWorld });
  assert.deepEqual(await readSharesOf(harness, 141), [films]);
  makeSharesStale(harness, 'pve3');
  assert.deepEqual(await readSharesOf(harness, 141), []);
});

test('records the nodes for which the quorum device in a guest votes', async () => {
  const harness = await EngineHarness.create({ world: qdeviceWorld });
  assert.deepEqual(await read(harness), { qdeviceNodes: ['pve1', 'pve2', 'pve3'] });
  harness.world.corosync.setQdevice(false);
  assert.deepEqual(await read(harness), {});
});

test('does not ask about the vote of a quorum device on a machine outside the cluster', async () => {
  const harness = await EngineHarness.create({ world: { ...plainWorld, quorum: { qdevice: {} } } });
  assert.deepEqual([await read(harness, { name: 'witness', addresses: ['10.99.0.250'] }), harness.commands], [{}, []]);
});

for (const flags of ['A,NV,NMW', 'NA,V,NMW', 'NR', ''])
  test(`counts no vote for a node whose own flags are ${flags || 'missing'}, although the others have the vote`, async () => {
    const harness = await EngineHarness.create({ world: qdeviceWorld });
    reportFlagsOnPve2(harness, ['A,V,NMW', flags, 'A,V,NMW']);
    assert.deepEqual(await harness.drive(findServedResourceRegressions({ qdeviceNodes: ['pve1', 'pve2'] }, harness.context)), [
      { text: 'the quorum device no longer votes for pve2', isServerFault: false },
    ]);
  });

const leftOnPve3: readonly [what: string, world: WorldSpec, expected: ServedResources][] = [
  ['storage', storageWorld, { storages: [{ name: 'nightly', node: 'pve3' }] }],
  ['share', shareWorld, { shares: [films] }],
  ['vote', qdeviceWorld, { qdeviceNodes: ['pve1', 'pve3'] }],
];
for (const [what, world, expected] of leftOnPve3) {
  test(`leaves out the ${what} of a node that does not answer`, async () => {
    const harness = await EngineHarness.create({ world });
    silence(harness, 'pve2');
    assert.deepEqual(await read(harness), expected);
  });

  test(`does not ask an offline node about its ${what}`, async () => {
    const harness = await EngineHarness.create({ world });
    await switchOff(harness, 'pve2');
    assert.deepEqual(await read(harness), expected);
    assert.deepEqual(
      harness.commands.filter((command) => command.startsWith('pve2')),
      [],
    );
  });
}

test('asks each node only about what it had in the baseline', async () => {
  const harness = await EngineHarness.create({ world: { ...shareWorld, quorum: { qdevice: { on: 130 } } } });
  const baseline = { storages: [{ name: 'local', node: 'pve2' }], shares: [music, films], qdeviceNodes: ['pve1'] };
  assert.deepEqual(await harness.drive(findServedResourceRegressions(baseline, harness.context)), []);
  assert.deepEqual([...harness.commands].sort(), [
    'pve1: cat /etc/pve/.members',
    'pve1: corosync-quorumtool -s',
    'pve2: pvesm status',
    'pve2: timeout -s KILL 10 stat -f -c %T /mnt/music',
    'pve3: timeout -s KILL 10 stat -f -c %T /mnt/films',
  ]);
});
