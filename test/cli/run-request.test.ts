/** Tests that the options of a start that began no run do not apply to the next start of the service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import { presetWorlds } from '../../sim/world/presets.ts';
import { SimulatedProgram } from './simulated-program.ts';

/** The journal does not have `--renew`, so a paused run needs the file. */
const request = 'PROXROLL_ARGS=--reboot-only --renew\n';

async function createService(before: NonNullable<ShellHooks['before']> = () => undefined): Promise<SimulatedProgram> {
  const world = presetWorlds['three-nodes'] ?? { nodes: {} };
  const service = await SimulatedProgram.make({ world, ownNode: 'pve1', config: 'after_first_node: wait', hooks: [{ before }] });
  service.disk.files.set('request.env', request);
  return service;
}

const refuseStart: ShellHooks['before'] = ({ commands }) =>
  commands[0]?.argv.join(' ') === 'systemctl start proxroll.service'
    ? { do: 'answer', answers: [{ exitCode: 1, stdout: '', stderr: 'Unit proxroll.service is masked.' }] }
    : undefined;

test('deletes the options when another node takes the cluster lock first', async () => {
  const service = await createService(({ commands }) =>
    /^(mkdir|touch) .*lock\/proxroll$/.test(commands[0]?.argv.join(' ') ?? '')
      ? {
          do: 'answer',
          answers: [{ exitCode: 1, stdout: '', stderr: commands[0]?.argv[0] === 'mkdir' ? 'File exists' : 'Permission denied' }],
        }
      : undefined,
  );
  assert.equal(await service.runs(), 5);
  assert.equal(service.disk.files.has('request.env'), false);
});

test('keeps the options when another local process holds the lock', async () => {
  const service = await createService();
  await service.disk.open().lock('run');
  assert.equal(await service.runs(), 5);
  assert.equal(service.disk.files.get('request.env'), request);
});

test('deletes the options when the engine fails before the run begins', async () => {
  const service = await createService();
  service.disk.freeBytes = 0;
  await service.runs();
  assert.match(service.log, /no space left/);
  assert.equal(service.disk.files.has('request.env'), false);
});

test('keeps the options when the engine fails and a run is unfinished', async () => {
  const service = await createService();
  assert.equal(await service.runs(), 4);
  service.disk.freeBytes = 0;
  await service.runs();
  assert.match(service.log, /no space left/);
  assert.equal(service.disk.files.get('request.env'), request);
});

test('deletes the options when systemd does not start the service', async () => {
  const service = await createService(refuseStart);
  assert.match((await service.calls(['run', '--yes', '--reboot-only'])).err, /systemd did not start/);
  assert.equal(service.disk.files.has('request.env'), false);
});

test('reports both errors when the options cannot be deleted after a failed start', async () => {
  const service = await createService(refuseStart);
  const { files } = service.disk;
  const remove = files.delete.bind(files);
  files.delete = (path) => {
    if (path === 'request.env') throw new Error('the disk is read-only');
    return remove(path);
  };
  const { err } = await service.calls(['run', '--yes', '--reboot-only']);
  assert.match(err, /systemd did not start/);
  assert.match(err, /the disk is read-only/);
});
