import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { RestartQueue, type RestartRequest } from '../../../src/engine/machines/restart-queue.ts';

/** Machines whose names differ only in a digit run the same server, and those named `ct-…` may restart side by side. */
function describe(machine: string): RestartRequest {
  const owner = `${machine.replace(/\d$/, '')}.service`;
  const role = { services: [owner], listeners: [{ socket: '*:3000', owner }], addresses: [], connections: [] };
  return { machine, role, mayShare: () => machine.startsWith('ct-'), hasBegun: false };
}

/** Queues the machines in this order. */
function enqueue(...machines: readonly string[]) {
  const queue = new RestartQueue();
  const admitted = new Map<string, () => void>();
  for (const machine of machines) void queue.acquire(describe(machine)).then((end) => admitted.set(machine, end));
  return {
    queue,
    endTurn: (machine: string): void => admitted.get(machine)?.(),
    listAdmitted: (): Promise<readonly string[]> => setImmediate().then(() => [...admitted.keys()]),
  };
}

test('restarts one machine at a time', async () => {
  const { queue, endTurn, listAdmitted } = enqueue('web', 'db', 'mail');
  queue.markBackInService('unknown');
  assert.deepEqual(await listAdmitted(), ['web']);
  endTurn('web');
  assert.deepEqual(await listAdmitted(), ['web', 'db']);
});

test('a machine that is back in service holds up only its partner, until its turn ends', async () => {
  const { queue, endTurn, listAdmitted } = enqueue('dns1', 'dns2', 'web');
  await listAdmitted();
  queue.markBackInService('dns1');
  assert.deepEqual(await listAdmitted(), ['dns1', 'web']);
  endTurn('web');
  assert.deepEqual(await listAdmitted(), ['dns1', 'web']);
  endTurn('dns1');
  assert.deepEqual(await listAdmitted(), ['dns1', 'web', 'dns2']);
});

test('a machine admits only one successor, however often it is reported as back', async () => {
  const { queue, endTurn, listAdmitted } = enqueue('web', 'db', 'mail');
  await listAdmitted();
  queue.markBackInService('web');
  queue.markBackInService('web');
  assert.deepEqual(await listAdmitted(), ['web', 'db']);
  endTurn('web');
  assert.deepEqual(await listAdmitted(), ['web', 'db']);
});

test('restarts unrelated containers side by side, but no more than eight', async () => {
  const machines = [...'abcdefghij'].map((letter) => `ct-${letter}`);
  const { queue, listAdmitted } = enqueue(...machines);
  assert.deepEqual(await listAdmitted(), machines.slice(0, 8));
  queue.markBackInService('ct-c');
  assert.deepEqual(await listAdmitted(), machines.slice(0, 9));
});

test('a VM restarts alone, and later containers do not overtake it', async () => {
  const { queue, listAdmitted } = enqueue('ct-a', 'ct-b', 'vm', 'ct-c');
  assert.deepEqual(await listAdmitted(), ['ct-a', 'ct-b']);
  queue.markBackInService('ct-a');
  assert.deepEqual(await listAdmitted(), ['ct-a', 'ct-b']);
  queue.markBackInService('ct-b');
  assert.deepEqual(await listAdmitted(), ['ct-a', 'ct-b', 'vm']);
  queue.markBackInService('vm');
  assert.deepEqual(await listAdmitted(), ['ct-a', 'ct-b', 'vm', 'ct-c']);
});

test('containers with the same application restart in their order, while others pass them', async () => {
  const { endTurn, listAdmitted } = enqueue('ct-web1', 'ct-web2', 'ct-web3', 'ct-wiki');
  assert.deepEqual(await listAdmitted(), ['ct-web1', 'ct-wiki']);
  endTurn('ct-web1');
  assert.deepEqual(await listAdmitted(), ['ct-web1', 'ct-wiki', 'ct-web2']);
});
