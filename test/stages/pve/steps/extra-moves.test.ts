/** Runs whole updates of one node, and counts the guests that the simulated cluster works on at once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulateFinishedRun, type SimulatedRun } from '../../../../bench/simulated-run.ts';
import { parseWorldFile } from '../../../../sim/scenario/yaml/parse-world.ts';

function runUpdate(guests: readonly string[], config: unknown = {}, rest = '', cpus = 16): Promise<SimulatedRun> {
  const entries = guests.map((guest, index) => `${101 + index}: { on: pve2, ${guest} }`);
  const text = `nodes: { pve1: {}, pve2: { cpus: ${cpus}, new-kernel: 6.17.4-2-pve }, pve3: {} }\nguests: { ${entries.join(', ')} }\n${rest}`;
  return simulateFinishedRun(parseWorldFile(text, 'world.yaml'), 0, config);
}

/** Returns the most operations that were in progress at once, before and after the reboot. */
function countPeakOperations({ journal }: SimulatedRun, isCounted: (vmid: number) => boolean = () => true): readonly number[] {
  const peaks = [0];
  let active = 0;
  for (const { event } of journal) {
    if (event.type === 'step.done' && event.step === 'pve/pve2/reboot') peaks.push(0);
    if (event.type === 'guest.arrived' && isCounted(event.vmid)) active--;
    if (event.type === 'guest.leaving' && isCounted(event.vmid)) peaks.push(Math.max(peaks.pop() ?? 0, ++active));
  }
  return peaks;
}

const vm = 'memory: 8GiB';
const container = 'kind: lxc, memory: 1GiB';
const mixed = [vm, vm, vm, container, container, container];
const containers = Array.from({ length: 6 }, () => container);

test('moves containers on shared storage beside two VMs, but never a third VM', async () => {
  const run = await runUpdate(mixed, {}, 'link-mbit: 1000');
  const arrivals = run.journal.flatMap(({ event }) => (event.type === 'guest.arrived' ? [event.title.slice(0, 2)] : []));
  assert.equal(arrivals.slice(0, 6).join(' '), 'ct ct ct vm vm vm');
  assert.equal(countPeakOperations(run)[0], 4);
  assert.deepEqual(
    countPeakOperations(run, (vmid) => vmid <= 103),
    [2, 2],
  );
});

test('sends more than two containers home only after one has started on the patched node', async () => {
  const run = await runUpdate(containers);
  const events = run.journal.map(({ event }) => event);
  const returning = events.slice(events.findIndex((event) => event.type === 'step.done' && event.step === 'pve/pve2/reboot'));
  const first = returning.filter(({ type }) => type === 'guest.leaving' || type === 'guest.arrived').slice(0, 3);
  assert.deepEqual(
    first.map(({ type }) => type),
    ['guest.leaving', 'guest.leaving', 'guest.arrived'],
  );
  assert.deepEqual(countPeakOperations(run), [4, 4]);
});

test('keeps to a written moves_at_once, even if it equals the default', async () => {
  assert.deepEqual(countPeakOperations(await runUpdate(containers, { limits: { moves_at_once: 2 } })), [2, 2]);
});

test('keeps to max_workers', async () => {
  assert.deepEqual(countPeakOperations(await runUpdate(containers, {}, 'max-workers: 3')), [3, 3]);
});

test('gives no extra slot to a container whose disk is sent', async () => {
  const replicated = `${container}, storage: local, replicas: { pve3: { age: 5m } }`;
  assert.deepEqual(countPeakOperations(await runUpdate([vm, vm, replicated])), [2, 2]);
});

test('shuts eight VMs down at once, and asks about each only a few times', async () => {
  const run = await runUpdate(
    Array.from({ length: 16 }, () => 'memory: 1GiB'),
    { guests: { policy: { all: 'shutdown' } } },
  );
  assert.equal(countPeakOperations(run)[0], 8);
  const queries = run.calls.flatMap(({ commands }) => commands).filter(({ argv }) => argv.includes('status') && argv.includes('116'));
  assert.ok(queries.length > 0 && queries.length <= 5, `the first guest to stop was asked about ${queries.length} times`);
});

const shutdownLimits = [
  ['one fewer than the node has CPUs', {}, '', 6, 5],
  ['the four usual slots on a node with few CPUs', {}, '', 2, 4],
  ['a low max_workers', {}, 'max-workers: 3', 16, 3],
  ['a high max_workers', {}, 'max-workers: 9', 2, 9],
  ['a written moves_at_once', { moves_at_once: 2 }, '', 16, 2],
] as const;
for (const [limit, limits, rest, cpus, peak] of shutdownLimits)
  test(`limits shutdowns to ${limit}`, async () => {
    const guests = Array.from({ length: 10 }, () => container);
    const run = await runUpdate(guests, { guests: { policy: { all: 'shutdown' } }, limits }, rest, cpus);
    assert.equal(countPeakOperations(run)[0], peak);
  });

test('a standalone node shuts eight guests down at once, and starts its containers without a delay', async () => {
  const entries = Array.from({ length: 10 }, (_, index) => `${101 + index}: { on: pve1, ${container} }`);
  const text = `nodes: { pve1: { cpus: 16, new-kernel: 6.17.4-2-pve } }\nguests: { ${entries.join(', ')} }`;
  const run = await simulateFinishedRun(parseWorldFile(text, 'world.yaml'), 0, { guests: { policy: { all: 'shutdown' } } });
  assert.equal(countPeakOperations(run)[0], 8);
  const startsMs = run.world.log.entries.flatMap(({ atMs, event }) => (event.type === 'guest.runs' ? [atMs] : []));
  assert.equal(startsMs.length, 10);
  assert.equal(Math.max(...startsMs) - Math.min(...startsMs), 9000);
});
