/** The journal names the person who starts, pauses, resumes or cancels a run; log, history and report show the name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identifyInvokingUser, wasStartedByTimer } from '../../src/adapters/process/caller.ts';
import { presetWorlds } from '../../sim/world/presets.ts';
import { SimulatedProgram } from './simulated-program.ts';

const reader = (files: Readonly<Record<string, string>>) => (file: string) => {
  const text = files[file];
  return text === undefined ? Promise.reject(new Error('no such file')) : Promise.resolve(text);
};
const passwd = 'root:x:0:0:root:/root:/bin/bash\nalice:x:1000:1000::/home/alice:/bin/bash\n';

test('identifies the caller as the sudo user or the login user, with their origin', async () => {
  const as = (uid: string) => reader({ '/proc/self/loginuid': uid, '/etc/passwd': passwd });
  assert.equal(await identifyInvokingUser({ SUDO_USER: 'bob' }, as('1000')), 'bob');
  assert.equal(await identifyInvokingUser({}, as('1000')), 'alice');
  assert.equal(await identifyInvokingUser({ SSH_CONNECTION: '192.0.2.7 50000 192.0.2.1 22' }, as('0')), 'root from 192.0.2.7');
  assert.equal(await identifyInvokingUser({}, as('2001')), 'user 2001');
});

test('reports no caller for a service', async () => {
  assert.equal(await identifyInvokingUser({}, reader({ '/proc/self/loginuid': '4294967295', '/etc/passwd': passwd })), undefined);
  assert.equal(await identifyInvokingUser({}, reader({})), undefined);
});

test('does not attribute a manual start to the timer, even if systemd still names it', async () => {
  const by = (triggeredUs: number, endedUs: number) =>
    wasStartedByTimer({ TRIGGER_UNIT: 'proxroll.timer' }, false, (unit) =>
      Promise.resolve(unit === 'proxroll.timer' ? triggeredUs : endedUs),
    );
  assert.equal(await wasStartedByTimer({}, false), false);
  assert.equal(await by(5_000_000, 0), true);
  assert.equal(await by(5_000_000, 60_000_000), false);
  assert.equal(await by(90_000_000, 60_000_000), true);
  assert.equal(await wasStartedByTimer({ TRIGGER_UNIT: 'proxroll.timer' }, false, () => Promise.reject(new Error('no bus'))), 'possibly');
});

test('attributes each request to its own caller, not to the previous one', async () => {
  const service = await SimulatedProgram.make({
    world: presetWorlds['three-nodes'] ?? { nodes: {} },
    ownNode: 'pve1',
    config: 'after_first_node: wait\n',
  });
  service.caller = 'alice';
  await service.calls(['run', '--yes']);
  assert.match(service.log, /began on pve1 .* by alice$/m);
  service.caller = 'bob';
  await service.calls(['resume']);
  assert.match(service.log, /run resumed by bob: /);
  assert.doesNotMatch(service.log, /resumed by alice/);
  const [, run = ''] = /run (\S+) began/.exec(service.log) ?? [];
  assert.match((await service.calls(['history', run])).out, /by alice[^]*resumed by bob/);
  assert.match((await service.calls(['report', run])).out.replaceAll(/\s+/g, ' '), /began \S+ \S+ by alice/);
});

test('identifies a start by the timer', async () => {
  const service = await SimulatedProgram.make({
    world: presetWorlds['three-nodes'] ?? { nodes: {} },
    ownNode: 'pve1',
    config: 'after_first_node: wait\n',
  });
  service.startedByTimer = true;
  await service.runs();
  assert.match(service.log, /began on pve1 .* by the timer$/m);
  service.caller = 'carol';
  await service.calls(['cancel']);
  assert.match((await service.calls(['history', 'latest'])).out, /run cancelled by carol: /);
});

test('records who set a hold, with or without a reason', async () => {
  const service = await SimulatedProgram.make({ world: presetWorlds['three-nodes'] ?? { nodes: {} }, ownNode: 'pve1', config: '{}' });
  service.caller = 'alice';
  await service.calls(['hold', 'pve2']);
  await service.calls(['hold', 'pve3', '--reason', 'new disk']);
  const { out } = await service.calls(['check']);
  assert.match(out, /pve2[^]*set by alice/);
  assert.match(out, /pve3[^]*reason: new disk, by alice/);
});

test('does not carry the caller of a refused start over to the next start', async () => {
  const refused = { exitCode: 1, stdout: '', stderr: 'Failed to start proxroll.service\n' };
  const service = await SimulatedProgram.make({
    world: presetWorlds['three-nodes'] ?? { nodes: {} },
    ownNode: 'pve1',
    config: 'after_first_node: wait\n',
    hooks: [
      {
        before: ({ commands: [{ argv } = { argv: [] }] }) =>
          argv.join(' ') === 'systemctl start proxroll.service' ? { do: 'answer', answers: [refused] } : undefined,
      },
    ],
  });
  service.caller = 'alice';
  assert.match((await service.calls(['run', '--yes'])).err, /systemd did not start proxroll\.service/);
  await service.runs();
  assert.doesNotMatch(service.log, /by alice/);
});

test('recognizes a start by either timer, although systemd keeps naming the one that fired first', async () => {
  for (const [named, fired] of [
    ['proxroll.timer', 'proxroll-queue.timer'],
    ['proxroll-queue.timer', 'proxroll.timer'],
  ] as const) {
    const times: Readonly<Record<string, number>> = { [named]: 10, 'proxroll.service': 20, [fired]: 30 };
    assert.equal(await wasStartedByTimer({ TRIGGER_UNIT: named }, false, (unit) => Promise.resolve(times[unit] ?? 0)), true);
  }
});

const hourUs = 3_600_000_000;

/** The previous run ended after one hour, and this one started after 25. Starting the timer again has cleared its last trigger. */
function readAfterTimerRestart(stoppedUs: number) {
  const times: Readonly<Record<string, number>> = {
    'proxroll.service InactiveEnterTimestampMonotonic': hourUs,
    'proxroll.service InactiveExitTimestampMonotonic': 25 * hourUs,
    'proxroll.timer ActiveExitTimestampMonotonic': stoppedUs,
  };
  return (unit: string, _kind: string, property: string) => Promise.resolve(times[`${unit} ${property}`] ?? 0);
}

test('counts a start as possibly scheduled if the timer was restarted around that time', async () => {
  const env = { TRIGGER_UNIT: 'proxroll.timer', TRIGGER_TIMER_MONOTONIC_USEC: '5000000' };
  assert.equal(await wasStartedByTimer(env, false, readAfterTimerRestart(25 * hourUs + 300_000)), 'possibly');
  assert.equal(await wasStartedByTimer(env, false, readAfterTimerRestart(25 * hourUs - 20_000_000)), 'possibly');
  assert.equal(await wasStartedByTimer(env, false, readAfterTimerRestart(24 * hourUs)), false);
});

test('believes the trigger time in the environment if it is later than the previous run', async () => {
  const env = { TRIGGER_UNIT: 'proxroll.timer', TRIGGER_TIMER_MONOTONIC_USEC: String(23 * hourUs) };
  assert.equal(await wasStartedByTimer(env, false, readAfterTimerRestart(24 * hourUs)), true);
});

test('leaves a start of unknown origin to the operator whose command has requested one', async () => {
  const env = { TRIGGER_UNIT: 'proxroll.timer' };
  assert.equal(await wasStartedByTimer(env, true, readAfterTimerRestart(25 * hourUs - 20_000_000)), false);
  assert.equal(await wasStartedByTimer(env, true, () => Promise.reject(new Error('no bus'))), false);
});
