import assert from 'node:assert/strict';
import { test } from 'node:test';
import { damageByKind } from '../../../sim/faults/restart-damage.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import type { RunContext } from '../../../src/engine/context/run-context.ts';
import {
  compareWithBaseline,
  listConfiguredProbes,
  omitProbesInsideWithdrawnGuest,
  takeGuestBaseline,
} from '../../../src/engine/health/health-probes.ts';
import { UnreadableStateError, unwrapQueryResultOrThrow } from '../../../src/engine/errors/transient-errors.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { GuestHealthBaseline, HealthBaseline, MachineBaseline } from '../../../src/model/health/health.ts';
import { clusterState, guest as buildGuest } from '../../builders/cluster.ts';
import { EngineHarness } from '../harness.ts';
import { summarizeWorkloads, webServerWorkloads } from '../../builders/workloads.ts';
import { withPlainText } from '../../support/plain-text.ts';

const address = '10.99.7.20';
const title = 'vm 120 (shop)';
const shop: GuestSpec = { name: 'shop', on: 'pve2', config: { agent: '1' }, inside: { address, services: ['nginx.service'] } };
const enrolled = { guests: { patch: { 120: { name: 'shop', checks: ['tcp://:80'] } } } };
const identity = { vmid: 120, kind: 'qemu', title } as const;
const system = { booted: true, failedUnits: [], resolvedName: 'deb.debian.org', mounts: ['/'] } as const;
const storages = ['pve1', 'pve2', 'pve3'].map((node) => ({ name: 'nightly', node }));
const served = { nightly: { type: 'pbs', server: address } };

function createHarness(spec: GuestSpec = shop, keys: object = enrolled, more: object = {}): Promise<EngineHarness> {
  return EngineHarness.create({ world: { ...threeNodeWorld, guests: { 110: { on: 'pve3' }, 120: spec }, ...more }, config: keys });
}

function startTaking(harness: EngineHarness): Promise<GuestHealthBaseline | undefined> {
  const guest = unwrapQueryResultOrThrow(harness.context.getClusterState().guests).find(({ vmid }) => vmid === 120);
  assert(guest !== undefined);
  return takeGuestBaseline(guest, harness.context);
}

function take(harness: EngineHarness): Promise<GuestHealthBaseline | undefined> {
  return harness.drive(startTaking(harness));
}

function toBaseline(baseline: HealthBaseline, vmid = 120): MachineBaseline {
  return { title, guest: { vmid, kind: 'qemu' }, ...baseline };
}

function compare(harness: EngineHarness, baseline: HealthBaseline, isFinal = false) {
  return harness.drive(compareWithBaseline(toBaseline(baseline), isFinal, harness.context));
}

const agentAddresses = [{ link: 'eth0', mac: 'bc:24:11:00:00:78', address }];
const listCommandsInside = ({ commands }: EngineHarness) => commands.filter((command) => command.startsWith(title));

function breakAddressQuery({ faults }: EngineHarness): void {
  faults.arm({ command: 'address', does: { kind: 'fails', as: 'no-answer', when: 'before' } });
}

test('records the agent, the checks, the system and the storages of an enrolled guest', async () => {
  const harness = await createHarness(shop, enrolled, { storages: served });
  harness.world.node('pve3').missingStorages.add('nightly');
  const probes = ['guest-agent', 'its shell', 'tcp://:80'];
  assert.deepEqual(summarizeWorkloads(await take(harness)), {
    ...identity,
    probes,
    address,
    agentAddresses,
    system: { ...system, workloads: webServerWorkloads },
    storages: storages.slice(0, 2),
  });
  assert.notDeepEqual(listCommandsInside(harness), []);
});

for (const [why, keys] of [
  ['is not listed', {}],
  ['has taken over the VMID of a listed guest', { guests: { patch: { 120: { name: 'wiki', checks: ['tcp://:80'] } } } }],
] as const)
  test(`only asks the agent of a guest that ${why}`, async () => {
    const harness = await createHarness(shop, keys);
    assert.deepEqual(await take(harness), { ...identity, probes: ['guest-agent'], agentAddresses });
    assert.deepEqual(await compare(harness, { probes: ['guest-agent'] }), [{ name: 'guest-agent' }]);
    assert.deepEqual(listCommandsInside(harness), []);
  });

test('records nothing, and loses no time, for a VM that cannot be entered', async () => {
  const harness = await createHarness({ ...shop, config: {} }, { guests: { patch: { 120: 'shop' } } });
  assert.deepEqual([await take(harness), harness.commands], [undefined, []]);
});

test('does not enter a Windows guest', async () => {
  const harness = await createHarness({ ...shop, config: { agent: '1', ostype: 'win11' } }, { guests: { patch: { 120: 'shop' } } });
  assert.deepEqual(await take(harness), { ...identity, probes: ['guest-agent'], agentAddresses });
});

test('records the storages of a guest that is not enrolled, if its name identifies it', async () => {
  const harness = await createHarness({ ...shop, config: {} }, {}, { storages: { nightly: { type: 'pbs', server: 'shop.lan' } } });
  assert.deepEqual(await take(harness), { ...identity, probes: [], storages });
});

test('pauses if no node can report the storages that a guest serves', async () => {
  const harness = await createHarness(shop, enrolled, { storages: served });
  harness.faults.arm({ command: 'pvesm', times: Infinity, does: { kind: 'fails', as: 'no-answer', when: 'before' } });
  await assert.rejects(take(harness), /vm 120 \(shop\) cannot be checked before its restart/);
});

test('leaves a lookup out of the baseline that already fails', async () => {
  const harness = await createHarness();
  damageByKind.resolver.set(harness.world.guest(120), harness.world, true);
  damageByKind.service.set(harness.world.guest(120), harness.world, true);
  const baseline = await take(harness);
  assert.deepEqual(summarizeWorkloads(baseline?.system), {
    workloads: [...webServerWorkloads, 'sync-data.service failed'],
    booted: true,
    failedUnits: ['sync-data.service'],
    mounts: ['/'],
  });
  assert.deepEqual(await compare(harness, { ...baseline, probes: ['its shell'] }), [{ name: 'its shell' }]);
});

const unresolved = 'it no longer resolves names such as deb.debian.org';
for (const [kind, regression] of [
  ['service', 'sync-data.service has failed'],
  ['resolver', `${unresolved}, although the local node does: see its /etc/resolv.conf`],
  ['storages', 'storage nightly is not active on pve1, pve2 and pve3'],
] as const)
  test(`reports a guest that has lost its ${kind}`, async () => {
    const harness = await createHarness(shop, enrolled, { storages: served });
    const baseline = { probes: ['its shell'], system, storages };
    assert.deepEqual(await compare(harness, baseline), [{ name: 'its shell' }]);
    damageByKind[kind].set(harness.world.guest(120), harness.world, true);
    assert.deepEqual(await compare(harness, baseline), [{ name: 'its shell' }, { regression }]);
  });

const stopped = { kind: 'guest-stopped', vmid: 110, guest: 'qemu', title: 'vm 110', home: 'pve3' } as const;
const outages: readonly [why: string, begin: (harness: EngineHarness) => unknown][] = [
  ['the local node fails too', ({ world }) => world.node('pve1').files.set('/etc/resolv.conf', '')],
  ['the run keeps a guest stopped', (harness) => harness.record({ type: 'change.made', change: stopped })],
];
for (const [why, begin] of outages)
  test(`a failed lookup counts only at the end if ${why}`, async () => {
    const harness = await createHarness();
    damageByKind.resolver.set(harness.world.guest(120), harness.world, true);
    await begin(harness);
    assert.deepEqual(await compare(harness, { probes: ['its shell'], system }), [{ name: 'its shell' }]);
    assert.deepEqual(await compare(harness, { probes: ['its shell'], system }, true), [{ name: 'its shell' }, { regression: unresolved }]);
  });

test('reports an agent and a shell that do not respond', async () => {
  const results = await compare(await createHarness({ ...shop, status: 'stopped' }), { probes: ['guest-agent', 'its shell'], system });
  assert.deepEqual(
    results,
    ['guest-agent', 'its shell'].map((name) => ({ name, failure: 'VM 120 is not running' })),
  );
});

for (const inside of [[], ['its shell']])
  test(`checks each service at the address that the guest has now, with a baseline of ${inside.length === 0 ? '0.4.0' : 'today'}`, async () => {
    const results = await compare(await createHarness(), { probes: [...inside, 'tcp://:80', 'tcp://:53'], address: '10.99.7.99' });
    const failure = `${address} port 53: connect ECONNREFUSED ${address}:53`;
    assert.deepEqual(results.slice(inside.length), [{ name: 'tcp://:80' }, { name: 'tcp://:53', failure }]);
  });

test('uses the last address if the guest reports none, and fails the check if there is no address at all', async () => {
  const harness = await createHarness();
  breakAddressQuery(harness);
  assert.deepEqual(await compare(harness, { probes: ['tcp://:80'], address }), [{ name: 'tcp://:80' }]);
  breakAddressQuery(harness);
  assert.deepEqual(await compare(harness, { probes: ['tcp://:80', 'DNS over UDP'] }), [
    { name: 'tcp://:80', failure: 'its address is unknown' },
    { name: 'DNS over UDP', failure: 'its address is unknown' },
  ]);
});

test('reaches a guest without an agent over SSH, and falls back to its SSH address', async () => {
  const harness = await createHarness({ ...shop, config: {} }, { guests: { patch: { 120: { name: 'shop', ssh: `root@${address}` } } } });
  assert.deepEqual(summarizeWorkloads(await take(harness)), {
    ...identity,
    probes: ['its shell'],
    address,
    system: { ...system, workloads: webServerWorkloads },
  });
  breakAddressQuery(harness);
  assert.deepEqual(await compare(harness, { probes: ['tcp://:80'] }), [{ name: 'tcp://:80' }]);
});

test('no longer enters a guest that was withdrawn during a pause', async () => {
  const harness = await createHarness(shop, {});
  const baseline = omitProbesInsideWithdrawnGuest(toBaseline({ probes: ['its shell', 'tcp://:80'], address, system }), harness.context);
  assert.deepEqual([await compare(harness, baseline), listCommandsInside(harness)], [[{ name: 'tcp://:80' }], []]);
});

test('never reports a deleted guest, or a machine that has left the configuration, as healthy', async () => {
  const { context } = await createHarness();
  const harness = await createHarness();
  await assert.rejects(
    harness.drive(compareWithBaseline(toBaseline({ probes: ['tcp://:80'] }, 121), false, harness.context)),
    UnreadableStateError,
  );
  await assert.rejects(compareWithBaseline({ title: 'nas', probes: ['its shell'] }, false, context), UnreadableStateError);
});

const container: GuestSpec = { kind: 'lxc', name: 'shop', on: 'pve2' };
const withNas = { machines: { nas: { kind: 'linux', host: '10.99.7.30' } } };
const containerIdentity = { vmid: 120, kind: 'lxc', title: 'ct 120 (shop)' } as const;

for (const [what, spec, advice] of [
  ['VM', shop, 'on pve2: qm agent 120 ping, and pvesm status; then: proxroll resume'],
  ['container', container, 'on pve2: pvesm status; then: proxroll resume'],
] as const)
  test(`tries for two minutes to reach a ${what}, and then says what to check on its node`, async () => {
    const harness = await createHarness(spec);
    harness.faults.arm({ times: Infinity, does: { kind: 'fails', as: 'no-answer', when: 'before' } });
    const { reason } = await harness.driveToPause(startTaking(harness));
    assert.deepEqual(withPlainText([reason.advice, Math.floor(harness.elapsedMs / 60_000)]), [advice, 2]);
  });

test('enters an enrolled container, which needs no agent', async () => {
  const harness = await createHarness({ ...container, inside: { address } }, { guests: { patch: { 120: 'shop' } } });
  assert.deepEqual((await take(harness))?.probes, ['its shell']);
});

test('records nothing for a container that is not enrolled', async () => {
  assert.equal(await take(await createHarness(container, {})), undefined);
});

test('recognises the storages of a guest by its SSH address, even if it cannot be entered', async () => {
  const keys = { guests: { patch: { 120: { name: 'shop', ssh: `root@${address}` } } } };
  const harness = await createHarness({ ...shop, config: { ostype: 'win11' } }, keys, { storages: served });
  assert.deepEqual(await take(harness), { ...identity, probes: [], address, storages });
});

function withFilesOnPve2(files: Readonly<Record<string, string>>): object {
  return { nodes: { ...threeNodeWorld.nodes, pve2: { ...threeNodeWorld.nodes['pve2'], files } } };
}

test('records the devices that a container binds', async () => {
  const config = { 'lxc.mount.entry': '/dev/nvidia-uvm dev/nvidia-uvm none bind,optional,create=file' };
  const harness = await createHarness({ ...container, config }, {}, withFilesOnPve2({ '/dev/nvidia-uvm': 'c 508:0' }));
  const devices = [{ node: 'pve2', path: '/dev/nvidia-uvm', number: '508:0' }];
  assert.deepEqual(await take(harness), { ...containerIdentity, probes: [], devices });
});

test('records the share that a container uses, and reports it once it is stale', async () => {
  const fstab = withFilesOnPve2({ '/etc/fstab': '192.0.2.5:/films /mnt/films nfs _netdev 0 0\n' });
  const harness = await createHarness({ ...container, config: { mp0: '/mnt/films,mp=/data' } }, {}, fstab);
  const baseline = { probes: [], usedShares: [{ name: '/mnt/films', node: 'pve2' }] };
  assert.deepEqual(await take(harness), { ...containerIdentity, ...baseline });
  harness.faults.arm({ command: 'stat -f', does: { kind: 'exits', exitCode: 1, stdout: '', stderr: 'Stale file handle' } });
  assert.deepEqual(await compare(harness, baseline), [{ regression: 'share /mnt/films is stale or not mounted on pve2' }]);
});

test('runs no command to compare a guest with an empty baseline', async () => {
  const harness = await createHarness();
  assert.deepEqual([await compare(harness, { probes: [] }), harness.commands], [[], []]);
});

test('asks an enrolled guest for its address only if it has a service to check', async () => {
  const harness = await createHarness();
  await compare(harness, { probes: ['guest-agent'] });
  assert.deepEqual(listCommandsInside(harness), []);
  assert.deepEqual(await compare(harness, { probes: ['guest-agent', 'tcp://:80'] }), [{ name: 'guest-agent' }, { name: 'tcp://:80' }]);
});

const unidentified: readonly [what: string, baseline: MachineBaseline, guests: ClusterState['guests']][] = [
  ['a guest that has no name yet after its node has booted', toBaseline({ probes: ['its shell'] }), knownValue([buildGuest(120)])],
  ['a machine outside the cluster', { title: 'nas', probes: ['its shell'] }, knownValue([buildGuest(120, { name: 'wiki' })])],
  ['a machine while the guests cannot be listed', { title: 'nas', probes: ['its shell'] }, unknownValue('no quorum')],
];
for (const [what, baseline, guests] of unidentified)
  test(`keeps entering ${what}`, async () => {
    const { context } = await createHarness();
    const { probes } = omitProbesInsideWithdrawnGuest(baseline, { ...context, getClusterState: () => clusterState({ guests }) });
    assert.deepEqual(probes, ['its shell']);
  });

test('reaches a machine outside the cluster over SSH, and pings no agent for it', async () => {
  const harness = await createHarness(shop, withNas, { machines: { '10.99.7.30': {} } });
  const baseline: MachineBaseline = { title: 'nas', probes: ['guest-agent', 'its shell'] };
  assert.deepEqual(await harness.drive(compareWithBaseline(baseline, false, harness.context)), [{ name: 'its shell' }]);
  assert.deepEqual(new Set(harness.commands.map((command) => command.split(':')[0])), new Set(['10.99.7.30']));
});

test('reports the shell of a guest that answers but cannot run its commands', async () => {
  const harness = await createHarness();
  harness.faults.arm({ command: 'boot_id', does: { kind: 'exits', exitCode: 1, stdout: '', stderr: 'Input/output error' } });
  const failure = 'vm 120 (shop): Input/output error (exit code 1 from `cat /proc/sys/kernel/random/boot_id /proc/1/stat`)';
  assert.deepEqual(await compare(harness, { probes: ['its shell'] }), [{ name: 'its shell', failure }]);
});

test('does not take an unexpected error for a failure of the machine', async () => {
  const { context, runtime } = await createHarness(shop, withNas);
  const fail = (): Promise<never> => Promise.reject(new RangeError('a bug'));
  const broken: RunContext = {
    ...context,
    runtime: { ...runtime, ports: { ...runtime.ports, shell: { run: fail, runAll: fail, disconnect: fail } } },
  };
  await assert.rejects(compareWithBaseline({ title: 'nas', probes: ['its shell'] }, false, broken), RangeError);
});

test('lists the probes that the configuration promises for a guest', async () => {
  const { context } = await createHarness();
  const list = (vmid: number, facts: Parameters<typeof buildGuest>[1]) => listConfiguredProbes(buildGuest(vmid, facts), context);
  const withAgent = unwrapQueryResultOrThrow(context.getClusterState().guests).find(({ vmid }) => vmid === 120);
  assert.deepEqual(list(120, withAgent), ['guest-agent', 'tcp://:80']);
  assert.deepEqual(list(120, { name: 'shop' }), ['tcp://:80']);
  assert.deepEqual(list(120, { name: 'wiki', config: unknownValue('no quorum') }), []);
});

const fstab = 'nas:/media /media nfs nofail 0 0\n';
for (const [what, keys, command, stdout, hosts, servesSmb] of [
  ['locates the servers of the shares that a guest mounts', enrolled, '/etc/fstab', fstab, ['nas'], undefined],
  ['reads no shares of a guest that is not enrolled', {}, '/etc/fstab', fstab, [], undefined],
  ['records that a guest serves SMB', enrolled, 'ss -H', 'LISTEN 0 50 0.0.0.0:445 0.0.0.0:*\n', [], true],
] as const)
  test(what, async () => {
    const harness = await createHarness(shop, keys);
    harness.faults.arm({ command, does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
    const guest = unwrapQueryResultOrThrow(harness.context.getClusterState().guests).find(({ vmid }) => vmid === 120);
    assert(guest !== undefined);
    const baseline = await harness.drive(
      takeGuestBaseline(guest, harness.context, [], (servers) => {
        assert.deepEqual(
          servers.map(({ host }) => host),
          hosts,
        );
        return Promise.resolve([{ vmid: 110 }, { vmid: 120 }]);
      }),
    );
    assert.deepEqual([baseline?.shareServers, baseline?.servesSmb], [[{ vmid: 110 }], servesSmb]);
  });
