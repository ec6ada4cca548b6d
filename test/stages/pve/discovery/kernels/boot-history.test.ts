import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSimShell } from '../../../../../sim/runtime/shell.ts';
import type { World } from '../../../../../sim/world/world.ts';
import { describeBootFindings, judgeBootFindings } from '../../../../../src/model/kernels/boot-history.ts';
import { readBootFindings } from '../../../../../src/stages/pve/discovery/kernels/boot-history.ts';
import { createTestWorld } from '../../../../sim/test-world.ts';

const kernel = '6.17.4-2-pve';
const oldKernel = '6.14.11-4-pve';

type Event = (world: World) => void;

const reboot: Event = (world) => world.boot.reboot(world.node('pve3'));
const softReboot: Event = (world) => world.boot.reboot(world.node('pve3'), 'soft-reboot');
const cut =
  (...nodes: readonly string[]): Event =>
  (world) => {
    for (const node of nodes) world.boot.cutPower(world.node(node), 'power', true);
  };
const crash = cut('pve3');
const watchdog: Event = (world) => world.boot.cutPower(world.node('pve3'), 'fenced', true);
const pin =
  (release: string): Event =>
  (world) =>
    void (world.node('pve3').defaultKernel = release);
const volatile: Event = (world) => world.bootJournals.makeVolatile('pve3');
const vacuum: Event = (world) => world.bootJournals.vacuum(world.node('pve3'), world.timers.now());

/** pve2 and pve3 run the new kernel. The events are ten minutes apart, and pve3's baseline is taken between the two lists. */
async function readAfter(events: readonly Event[], earlier: readonly Event[] = []) {
  const patched = { kernel, kernels: [oldKernel] };
  const { world, clock } = createTestWorld({ nodes: { pve1: { kernel: oldKernel }, pve2: patched, pve3: patched } });
  const play = async (list: readonly Event[]) => {
    for (const event of list) {
      event(world);
      await clock.pass(600_000);
    }
  };
  await play(earlier);
  const { bootId } = world.node('pve3');
  await play(events);
  const shell = createSimShell(world, { ownNode: 'pve1' });
  const shells = world.nodes.map(({ name }) => ({ shell, host: { name, own: name === 'pve1' } }));
  const findings = await clock.drive(readBootFindings({ node: 'pve3', kernel, bootId }, world.node('pve3').bootId, shells));
  return { findings, calls: shell.calls };
}

const cases: readonly (readonly [what: string, events: readonly Event[], expected: string])[] = [
  ['reboots by a person', [reboot, reboot, softReboot, reboot], 'none'],
  ['one crash between reboots', [reboot, crash, reboot], 'one'],
  ['a crash after a soft reboot', [softReboot, crash], 'one'],
  ['a crash and a watchdog reset', [crash, watchdog], 'repeated'],
  ['crashes under the previous kernel', [pin(oldKernel), reboot, crash, crash, pin(kernel), reboot], 'none'],
  ['power cuts that also hit a node on another kernel', [cut('pve1', 'pve3'), cut('pve1', 'pve2', 'pve3')], 'none'],
  [
    'a power cut that also hits a node whose journal has lost the start of its boot',
    [(world) => world.bootJournals.vacuum(world.node('pve1'), world.timers.now()), cut('pve1', 'pve3')],
    'none',
  ],
  ['crashes together with a node on the same kernel', [cut('pve2', 'pve3'), cut('pve2', 'pve3')], 'repeated'],
  ['crashes at other times than those of a node on another kernel', [crash, cut('pve1'), crash], 'repeated'],
  ['a crash while a person reboots a node on another kernel', [(world) => [world.boot.reboot(world.node('pve1')), crash(world)]], 'one'],
  ['a reboot with a volatile journal', [volatile, reboot], 'unknown'],
  ['crashes with a volatile journal', [volatile, crash, crash], 'unknown'],
  ['a crash that the journal has lost', [crash, vacuum], 'unknown'],
  ['a reboot after the journal has lost the start of that boot', [vacuum, reboot], 'none'],
  ['a crash after the journal has lost the start of that boot', [vacuum, crash], 'unknown'],
  ['crashes after the journal has lost the boot of the baseline', [reboot, vacuum, reboot, crash, crash], 'repeated'],
];

for (const [what, events, expected] of cases)
  test(`${what}: ${expected}`, async () => assert.equal(judgeBootFindings((await readAfter(events)).findings), expected));

test('crashes before the baseline do not count', async () => {
  assert.deepEqual((await readAfter([reboot], [crash, crash])).findings, { unexplained: [] });
});

test('reads no journal without a reboot, and those of the other nodes only after a crash', async () => {
  const results = await Promise.all([[softReboot], [reboot], [crash]].map((events) => readAfter(events)));
  assert.deepEqual(
    results.map(({ calls }) => calls),
    [0, 2, 4],
  );
});

test('a node that does not answer is unknown', async () => {
  const { findings } = await readAfter([crash, (world) => world.cut('pve3', true)]);
  assert.match(describeBootFindings(findings), /^it has rebooted, and a crash cannot be ruled out: cannot reach pve3/);
});

test('the description counts the crashes and names the last boot for journalctl', async () => {
  const { findings } = await readAfter([crash, crash, crash]);
  assert.match(describeBootFindings(findings), /^it has gone down 3 times without a shutdown, last in boot [0-9a-f]{32}$/);
});

test('finds the faults that the kernel logged before a reboot by hand, except what a shutdown can cause', async () => {
  const oops = 'BUG: kernel NULL pointer dereference, address: 0000000000000008';
  const log: Event = (world) => void world.node('pve3').kernelErrors.push(oops, 'Aborting journal on device dm-7-8.');
  assert.deepEqual((await readAfter([log, reboot, reboot])).findings, { unexplained: [], faults: [oops] });
  assert.deepEqual((await readAfter([reboot], [log, reboot])).findings, { unexplained: [] });
  assert.deepEqual((await readAfter([pin(oldKernel), reboot, log, pin(kernel), reboot])).findings, { unexplained: [] });
});
