import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { listGuestProbes, probeGuest, type GuestProbeResults } from '../../../src/engine/safety/guest-probes.ts';
import { UnreadableStateError } from '../../../src/engine/steps/transient-errors.ts';
import { unknownValue } from '../../../src/model/query-result.ts';
import { config, guest } from '../../builders.ts';
import { EngineHarness } from '../harness.ts';

const address = '10.99.7.20';
const shop: GuestSpec = { name: 'shop', on: 'pve2', config: { agent: '1' }, inside: { address, services: ['nginx.service'] } };

function createHarness(spec: GuestSpec = shop, keys: object = {}): Promise<EngineHarness> {
  return EngineHarness.create({ world: { ...threeNodeWorld, guests: { 110: { on: 'pve3' }, 120: spec } }, config: keys });
}

function probe(harness: EngineHarness, probes: readonly string[], lastAddress?: string, vmid = 120): Promise<GuestProbeResults> {
  return harness.drive(probeGuest({ vmid, kind: 'qemu', title: 'vm 120 (shop)' }, probes, lastAddress, harness.context));
}

function breakAddressQuery({ faults }: EngineHarness): void {
  faults.arm({ command: 'address', does: { kind: 'fails', as: 'no-answer', when: 'before' } });
}

test('lists the agent only if the guest is known to have one, and then the configured checks', () => {
  const checked = config({ guests: { patch: { 120: { name: 'shop', checks: ['tcp://:80'] } } } });
  assert.deepEqual(listGuestProbes(guest(120, { configFacts: { agent: '1' } }), checked), ['guest-agent', 'tcp://:80']);
  assert.deepEqual(listGuestProbes(guest(120, { config: unknownValue('no answer') }), checked), ['tcp://:80']);
  assert.deepEqual(listGuestProbes(guest(121), checked), []);
});

test("pings the agent on the guest's current node, and runs nothing inside a guest without checks", async () => {
  const harness = await createHarness();
  assert.deepEqual(await probe(harness, ['guest-agent']), { results: [{ name: 'guest-agent' }] });
  assert.deepEqual(harness.commands.slice(1), ['pve2: qm agent 120 ping']);
});

test('reports an agent that does not respond', async () => {
  const { results } = await probe(await createHarness({ ...shop, status: 'stopped' }), ['guest-agent']);
  assert.deepEqual(results, [{ name: 'guest-agent', failure: 'VM 120 is not running' }]);
});

test('checks each service at the address that the guest has now', async () => {
  assert.deepEqual(await probe(await createHarness(), ['tcp://:80', 'tcp://:53'], '10.99.7.99'), {
    results: [{ name: 'tcp://:80' }, { name: 'tcp://:53', failure: `${address} port 53: connect ECONNREFUSED ${address}:53` }],
    address,
  });
});

test('uses the last address if the guest reports none, and fails the check if there is no address at all', async () => {
  const harness = await createHarness();
  breakAddressQuery(harness);
  assert.deepEqual(await probe(harness, ['tcp://:80'], address), { results: [{ name: 'tcp://:80' }], address });
  breakAddressQuery(harness);
  assert.deepEqual(await probe(harness, ['tcp://:80']), { results: [{ name: 'tcp://:80', failure: 'its address is unknown' }] });
});

test('reaches a guest without an agent over SSH, and falls back to its SSH address', async () => {
  const keys = { guests: { patch: { 120: { name: 'shop', ssh: `root@${address}` } } } };
  const harness = await createHarness({ ...shop, config: {} }, keys);
  assert.equal((await probe(harness, ['tcp://:80'], '10.99.7.99')).address, address);
  breakAddressQuery(harness);
  assert.equal((await probe(harness, ['tcp://:80'])).address, address);
});

test('never reports a deleted guest as healthy', async () =>
  assert.rejects(probe(await createHarness(), ['tcp://:80'], address, 121), UnreadableStateError));
