import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { RestartQueue } from '../../../src/engine/machines/restart-queue.ts';

/** Queues the machines in this order. */
function enqueue(...machines: readonly string[]) {
  const queue = new RestartQueue();
  const admitted = new Map<string, () => void>();
  for (const machine of machines) void queue.acquire(machine).then((end) => admitted.set(machine, end));
  return {
    queue,
    endTurn: (machine: string): void => admitted.get(machine)?.(),
    listAdmitted: (): Promise<readonly string[]> => setImmediate().then(() => [...admitted.keys()]),
  };
}

test('restarts one machine at a time', async () => {
  const { queue, endTurn, listAdmitted } = enqueue('web', 'db', 'mail');
  queue.markBackInService('unknown', () => false);
  assert.deepEqual(await listAdmitted(), ['web']);
  endTurn('web');
  assert.deepEqual(await listAdmitted(), ['web', 'db']);
});

test('a machine that is back in service holds up only its partner, until its turn ends', async () => {
  const { queue, endTurn, listAdmitted } = enqueue('dns1', 'dns2', 'web');
  await listAdmitted();
  queue.markBackInService('dns1', (other) => other === 'dns2');
  assert.deepEqual(await listAdmitted(), ['dns1', 'web']);
  endTurn('web');
  assert.deepEqual(await listAdmitted(), ['dns1', 'web']);
  endTurn('dns1');
  assert.deepEqual(await listAdmitted(), ['dns1', 'web', 'dns2']);
});

test('a machine admits only one successor, however often it is reported as back', async () => {
  const { queue, endTurn, listAdmitted } = enqueue('web', 'db', 'mail');
  await listAdmitted();
  queue.markBackInService('web', () => false);
  queue.markBackInService('web', () => true);
  assert.deepEqual(await listAdmitted(), ['web', 'db']);
  endTurn('web');
  assert.deepEqual(await listAdmitted(), ['web', 'db']);
});
