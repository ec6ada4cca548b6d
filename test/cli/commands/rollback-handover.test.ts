/** Tests how `proxroll rollback` takes over from a paused run, through the real command line and service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { FakeTerminal } from '../../report/fake-terminal.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const [good, bad] = ['6.14.11-4-pve', '6.17.4-2-pve'];

/** The run pauses for late kernel errors on pve3, when pve2 is drained and upgraded but not rebooted. */
async function createPausedRun(keys: object = {}) {
  const scenario = { intent: 'It must run', world: 'three-nodes', ...keys, expect: { run: 'finished' } };
  const { world } = parseScenario(JSON.stringify(scenario), 'scenario.yaml');
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: '{}' });
  const node = program.world.node('pve3');
  program.onRunEvent = (event) => {
    if (event.type === 'step.started' && event.step === 'pve/pve2/upgrade') node.kernelErrors.push('nic0: transmit queue timed out');
  };
  /** @param meanwhile Runs while the question is open, which is then answered with yes. */
  const call = async (command: string, meanwhile: () => void = () => undefined) => {
    const terminal = new FakeTerminal({ columns: 200, isTerminal: false });
    const prompt = () => Promise.resolve(meanwhile()).then(() => 'y');
    const { exit, out, err } = await program.calls(command.split(' '), {
      out: terminal,
      err: terminal,
      prompt,
      onInterrupt: () => () => undefined,
    });
    await program.ends();
    return { exit, text: `${out} ${err} ${terminal.written}`.replaceAll(/\s+/g, ' ') };
  };
  assert.equal((await call('run --yes')).exit, 4);
  const killServiceAt = (type: RunEvent['type']): void => {
    program.onRunEvent = (event) => {
      if (event.type === type) program.killService();
    };
  };
  return { program, node, call, killServiceAt };
}

test('shows one plan and the progress of both runs, and names the next node with a command that works', async () => {
  const { program, node, call } = await createPausedRun({ guests: { 110: { kind: 'lxc', name: 'dns', on: 'pve2', memory: '1GiB' } } });
  const { exit, text } = await call('rollback pve3');
  const [plan = '', progress = ''] = text.split('run is being ended');
  assert.match(
    plan,
    /first, the unfinished run \S+ ends .*undone: ct 110 \(dns\) is away from pve2.* goes back to kernel 6.14.11-4-pve.*ct 110 \(dns\)/,
  );
  assert.match(progress, /vm 102 \(db\): migrating from \S+ to pve2.* rolling pve3 back .*pve3 was rolled back to kernel 6.14.11-4-pve/);
  assert.doesNotMatch(text, /run paused|plan revised/);
  assert.deepEqual([exit, node.runningKernel], [0, good]);
  const result = progress.slice(progress.lastIndexOf(' run finished '));
  const [, command = ''] =
    /On pve2, it will boot the rejected kernel 6.17.4-2-pve at its next reboot\. Run: proxroll (rollback \S+ \S+ \S+)/.exec(result) ?? [];
  assert.doesNotMatch(result, /pve1/);
  assert.equal((await call(command)).exit, 0);
  assert.equal(program.world.node('pve2').nextKernel, good);
});

test('leaves the paused run as it is if the plan has changed since it was confirmed', async () => {
  const { program, node, call } = await createPausedRun();
  const { text } = await call('rollback pve3', () => Object.assign(node, { pinnedKernel: good, defaultKernel: good, pinnedAtMs: 1_000 }));
  assert.doesNotMatch(text, /run is being ended/);
  assert.match(program.log, /the cluster has changed since plan \w+ was confirmed/);
  assert.match(
    (await call('status')).text,
    /A run is paused, .* --accept pve3\/failed-kernel\/6\.17\.4-2-pve.* vm 102 \(db\) is away from pve2/,
  );
  assert.doesNotMatch((await call('reject')).text, /6.17.4-2/);
});

test('goes on with the confirmed plan when the killed service is started with the same arguments', async () => {
  const { program, node, call } = await createPausedRun();
  program.onRunEvent = (event) => {
    if (event.type === 'change.reverted') program.killedAtWrite ??= program.disk.writes + 1;
  };
  await call('rollback pve3');
  assert.equal(program.log.split('run is being ended').length - 1, 2);
  assert.equal(node.runningKernel, good);
});

for (const [command, kernel] of [
  ['resume', good],
  ['cancel', bad],
] as const)
  test(`obeys ${command} after a crash between the two runs, and starts no other run before`, async () => {
    const { program, node, call, killServiceAt } = await createPausedRun();
    killServiceAt('run.abandoned');
    await program.calls(['rollback', 'pve3', '--yes']);
    assert.equal(program.disk.files.has('unfinished'), true);
    program.onRunEvent = () => undefined;
    assert.match((await program.calls(['run', '--yes'])).err, /was interrupted/);
    assert.equal((await call(command)).exit, 0);
    assert.equal(node.runningKernel, kernel);
    assert.match((await call('reject')).text, /6.17.4-2/);
    assert.equal(program.disk.files.has('unfinished'), false);
  });

test('records the reason of a rollback across a crash, and keeps it out of the bundle of the ended run', async () => {
  const { program, call, killServiceAt } = await createPausedRun();
  killServiceAt('run.abandoned');
  await program.calls(['rollback', 'pve3', '--yes', '--reason', 'INC-77']);
  program.onRunEvent = () => undefined;
  await call('resume');
  const [ended, rollback] = JSON.parse((await program.calls(['history', '--json'])).out);
  assert.deepEqual([ended.startReason, rollback.startReason, rollback.isDirectStart], [undefined, 'INC-77', undefined]);
  await program.calls(['bundle', ended.run, '-o', 'bundle.tar.gz']);
  assert.equal(gunzipSync(program.written.get('bundle.tar.gz') ?? '').includes('INC-77'), false);
});
