import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ShellError } from '../../../src/ports/shell.ts';
import type { CommandResult, Argv, ShellCommand, Host } from '../../../src/ports/shell.ts';
import { CallFaultInjector } from '../../../sim/runtime/call-faults.ts';
import { createSimShell } from '../../../sim/runtime/shell.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { createTestWorld } from '../test-world.ts';

const host = (name: string): Host => ({ name, own: name === 'pve1' });
const command = (text: string, deadlineMs = 30_000): ShellCommand => ({
  argv: text.split(' ') as unknown as Argv,
  deadlineMs,
  effect: 'reads',
});

function kindOf(error: unknown): string {
  return error instanceof ShellError ? error.kind : String(error);
}

test('a call takes as long as on real hosts', async () => {
  const { world, clock } = createTestWorld(threeNodeWorld);
  const shell = createSimShell(world, { ownNode: 'pve1' });
  await clock.drive(shell.run(host('pve1'), command('pvesh get /version --output-format json')));
  assert.equal(clock.elapsed(), 800);
  await clock.drive(shell.runAll(host('pve2'), [command('uname -r'), command('nosuch'), command('date +%s')]));
  assert.equal(clock.elapsed(), 800 + 60 + 3 * 10, 'one round trip for all of them');
});

test('a missing command exits 127 without affecting the others', async () => {
  const { world, clock } = createTestWorld(threeNodeWorld);
  const answers = await clock.drive(
    createSimShell(world, { ownNode: 'pve1' }).runAll(host('pve2'), [command('nosuch'), command('uname -r')]),
  );
  assert.deepEqual(
    answers.map(({ exitCode }) => exitCode),
    [127, 0],
  );
});

const silences: readonly (readonly [
  what: string,
  prepare: (world: ReturnType<typeof createTestWorld>['world']) => void,
  kind: string,
  afterMs: number,
])[] = [
  ['is off', (world) => world.boot.cutPower(world.node('pve2'), 'power', false), 'unreachable', 3_000],
  ['is cut off', (world) => world.cut('pve2', true), 'unreachable', 3_000],
  ['hangs', (world) => world.hang('pve2', true), 'no-answer', 30_000],
  ['refuses the login', (world) => (world.node('pve2').login = 'refused'), 'login', 60],
  ['has another host key', (world) => (world.node('pve2').login = 'host-key'), 'host-key', 60],
  ['has no cluster file system', (world) => world.node('pve2').sickUnits.set('pve-cluster', 'inactive'), 'login', 60],
];
for (const [what, prepare, kind, afterMs] of silences)
  test(`a host that ${what} fails as ${kind}`, async () => {
    const { world, clock } = createTestWorld(threeNodeWorld);
    prepare(world);
    const failed = await clock.drive(createSimShell(world, { ownNode: 'pve1' }).run(host('pve2'), command('uname -r')).catch(kindOf));
    assert.deepEqual([failed, clock.elapsed()], [kind, afterMs]);
  });

test('breaks the connection when a host goes down during a call', async () => {
  const { world, clock } = createTestWorld(threeNodeWorld);
  const call = createSimShell(world, { ownNode: 'pve1' }).run(host('pve2'), command('apt-get -q update', 600_000));
  clock.after(2_000, () => world.boot.cutPower(world.node('pve2'), 'power', false));
  assert.equal(await clock.drive(call.catch(kindOf)), 'no-answer');
});

test('a killed agent never receives the result of its call, and the simulation continues', async () => {
  const { world, clock, run } = createTestWorld(threeNodeWorld);
  const shell = createSimShell(world, { ownNode: 'pve1' });
  let settled = false;
  const note = (): void => void (settled = true);
  shell.run(host('pve2'), command('systemd-run --unit=u --remain-after-exit --quiet -- qm migrate 102 pve3 --online 1')).then(note, note);
  await clock.pass(40);
  shell.kill();
  await clock.pass(120_000);
  assert.equal(settled, false);
  assert.match((await run('pve2', 'systemctl show u --property=SubState')).stdout, /exited/);
  assert.equal(world.guest(102).node, 'pve3');
});

const faults: readonly (readonly [
  what: string,
  arm: Parameters<CallFaultInjector['arm']>[0]['does'],
  seen: (answer: CommandResult | string, world: ReturnType<typeof createTestWorld>['world']) => void,
])[] = [
  [
    'refused before it took effect',
    { kind: 'fails', as: 'unreachable', when: 'before' },
    (answer, world) => assert.deepEqual([answer, world.node('pve2').units.size], ['unreachable', 0]),
  ],
  [
    'lost after it took effect',
    { kind: 'fails', as: 'no-answer', when: 'after' },
    (answer, world) => assert.deepEqual([answer, world.node('pve2').units.size], ['no-answer', 1]),
  ],
  [
    'answered with a lie',
    { kind: 'exits', exitCode: 0, stdout: 'fine\n', stderr: '' },
    (answer, world) =>
      assert.deepEqual([typeof answer === 'string' ? answer : answer.stdout, world.node('pve2').units.size], ['fine\n', 0]),
  ],
  ['never answered', { kind: 'never' }, (answer) => assert.equal(answer, 'no-answer')],
];
for (const [headline, does, seen] of faults)
  test(`a call can be ${headline}`, async () => {
    const { world, clock } = createTestWorld(threeNodeWorld);
    const calls = new CallFaultInjector();
    calls.arm({ host: 'pve2', command: 'systemd-run', does });
    const shell = createSimShell(world, { ownNode: 'pve1', hooks: [calls] });
    const call = shell.run(host('pve2'), command('systemd-run --unit=u --remain-after-exit --quiet -- apt-get update'));
    seen(await clock.drive(call.catch(kindOf)), world);
    assert.equal((await clock.drive(shell.run(host('pve2'), command('true')))).exitCode, 0, 'the next call is not touched');
  });
