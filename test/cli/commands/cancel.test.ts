/** Tests that the service finishes a cancellation without the user who requested it, and that a second request joins the first. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { readCancelRequest, sendControlRequest } from '../../../src/engine/requests/control-requests.ts';
import { SimulatedProgram } from '../simulated-program.ts';

async function pausedRun(): Promise<SimulatedProgram> {
  const service = await SimulatedProgram.make({
    world: presetWorlds['three-nodes'] ?? { nodes: {} },
    ownNode: 'pve1',
    config: 'after_first_node: wait\n',
  });
  service.caller = 'alice';
  await service.calls(['run', '--yes']);
  return service;
}

test('cancels a paused run through the service and reports who requested it', async () => {
  const service = await pausedRun();
  service.caller = 'bob';
  const { exit, out } = await service.calls(['cancel']);
  assert.equal(exit, 0);
  assert.match(out, /^The run was cancelled\./m);
  assert.match(service.log, /run cancelled by bob: all temporary changes are undone/);
  assert.equal((await service.calls(['cancel'])).err, 'There is no unfinished run.\n');
});

test('returns immediately when not following, and lets the service finish', async () => {
  const service = await pausedRun();
  assert.match((await service.calls(['cancel', '--no-follow'])).out, /^The run is being cancelled/);
  await service.ends();
  assert.match(service.log, /run cancelled by alice/);
});

test('keeps a cancel request and its first requester when a pause is requested later', async () => {
  const clock = new VirtualClock();
  const store = new SimDisk(clock).open();
  const work = async () => {
    assert.equal(await sendControlRequest(store, 'cancel', 'alice'), true);
    assert.equal(await sendControlRequest(store, 'pause', 'bob'), false);
    assert.equal(await sendControlRequest(store, 'cancel', 'bob'), true);
    assert.deepEqual(await readCancelRequest(store), { by: 'alice' });
  };
  await clock.drive(work());
});

test('continues a cancellation after a reboot, once it has been requested from the service', async () => {
  const marks: boolean[] = [];
  const service: SimulatedProgram = await SimulatedProgram.make({
    world: presetWorlds['three-nodes'] ?? { nodes: {} },
    ownNode: 'pve1',
    config: 'after_first_node: wait\n',
    hooks: [
      {
        before: ({ commands: [{ argv } = { argv: [] }] }) => {
          // `proxroll-resume.service` looks for this marker after a boot.
          if (argv.join(' ') === 'systemctl start proxroll.service') marks.push(service.disk.files.has('unfinished'));
          return undefined;
        },
      },
    ],
  });
  await service.calls(['run', '--yes']);
  await service.calls(['cancel']);
  assert.deepEqual(marks, [false, true]);
  assert.equal(service.disk.files.has('unfinished'), false);
});

test('does not apply a cancel request to the next run', async () => {
  const service = await pausedRun();
  await service.calls(['cancel']);
  await service.calls(['run', '--yes']);
  assert.match(service.log, /run cancelled[^]*run \S+ began on pve1[^]*run paused/);
});
