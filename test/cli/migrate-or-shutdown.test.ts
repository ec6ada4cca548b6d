/** Tests the policy `migrate-or-shutdown` through the command line, on clusters in which only some guests can move. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { GiB } from '../../sim/world/spec.ts';
import { openCluster } from '../agreement/clusters.ts';
import { FakeTerminal } from '../report/fake-terminal.ts';
import { readSite } from '../sites/sites.ts';
import { SimulatedProgram } from './simulated-program.ts';

const unwrap = (text: string): string => text.replaceAll(/\s+/g, ' ');

/** Lists the guests for which the simulated world has received this command, once each. */
function listCommanded({ world }: SimulatedProgram, action: 'shutdown' | 'migrate', from = 0): readonly number[] {
  const vmids = world.log.commands.slice(from).flatMap((command) => (command.action === action ? [command.vmid] : []));
  return [...new Set(vmids)].sort((a, b) => a - b);
}

test('one answer lets a mixed home cluster be patched, also after it has got a new container', async () => {
  const program = await openCluster({ ...readSite('home-cluster'), config: '' });
  const checked = await program.calls(['check']);
  assert.match(checked.out, /^A run cannot start: 1 reason\./);
  assert.equal(checked.out.match(/^ {2}(blocker|unknown|warning) /gm)?.length, 1, checked.out);
  assert.ok(checked.out.trimEnd().split('\n').length <= 30, checked.out);

  const out = new FakeTerminal({ columns: 100, isTerminal: false });
  const questions: string[] = [];
  const prompt = (question: string): Promise<string> => {
    questions.push(question);
    return Promise.resolve('y');
  };
  assert.equal((await program.calls(['run'], { out, err: out, prompt, onInterrupt: () => () => undefined })).exit, 0, out.written);
  assert.deepEqual(questions, ['Shut them down for the reboot? [y/N] ', 'Start this run? [y/N] ']);
  assert.equal(await program.ends(), 0);
  assert.equal(program.config, '# Guests that proxroll shuts down while their node reboots.\nguests.policy.all: migrate-or-shutdown\n');
  assert.match(
    unwrap(out.written),
    /stopped for the reboot: vm 101 \(nas\) \(cannot move: it uses passed-through host devices \(hostpci0\)\)/,
  );
  assert.deepEqual(listCommanded(program, 'shutdown'), [101, 111, 114, 115, 116, 118, 120, 121, 122, 124, 127, 133, 140]);
  assert.deepEqual(
    listCommanded(program, 'migrate').filter((vmid) => vmid !== 102),
    [100, 110, 112, 113],
  );

  program.world.addGuest(150, { kind: 'lxc', name: 'new', on: 'pve2', memoryBytes: GiB, storage: 'local-zfs' });
  const before = program.world.log.commands.length;
  assert.equal((await program.calls(['run', '--reboot-only', '--node', 'pve2', '--yes'])).exit, 0);
  assert.equal(await program.ends(), 0);
  assert.ok(listCommanded(program, 'shutdown', before).includes(150));
  assert.deepEqual(
    program.world.guests.all.filter(({ up }) => !up).map(({ vmid }) => vmid),
    [134],
  );
});

function openThreeNodes(): Promise<SimulatedProgram> {
  const guests = { 101: { name: 'web', on: 'pve2' }, 102: { name: 'gpu', on: 'pve2', config: { hostpci0: '0000:01:00.0' } } };
  return SimulatedProgram.make({ world: { ...threeNodeWorld, guests }, ownNode: 'pve1', config: 'guests.policy: migrate-or-shutdown' });
}

test('the plan and why-not say which guest is shut down, and why', async () => {
  const program = await openThreeNodes();
  const { out } = await program.calls(['plan', '--json']);
  const { plan } = JSON.parse(out) as { plan: { nodePlans: readonly { guests: readonly Record<string, unknown>[] }[] } };
  assert.deepEqual(
    plan.nodePlans.flatMap(({ guests }) => guests.map(({ vmid, method, policy, cannotMove }) => [vmid, method, policy, cannotMove])),
    [
      [101, 'live-migration', 'migrate-or-shutdown', undefined],
      [102, 'shutdown', 'migrate-or-shutdown', 'it uses passed-through host devices (hostpci0)'],
    ],
  );
  assert.match(
    unwrap((await program.calls(['why-not', '102'])).out),
    /its policy is migrate-or-shutdown, and it cannot move: it uses passed/,
  );
});

test('a drain moves one guest and shuts down the other, and undrain restores both', async () => {
  const program = await openThreeNodes();
  const listPlaces = () => program.world.guests.all.map(({ node, up }) => [node === 'pve2', up]);
  await program.calls(['drain', 'pve2', '--yes']);
  await program.ends();
  assert.deepEqual(listPlaces(), [
    [false, true],
    [true, false],
  ]);
  await program.calls(['undrain', 'pve2']);
  assert.equal(await program.ends(), 0);
  assert.deepEqual(listPlaces(), [
    [true, true],
    [true, true],
  ]);
});

test('a migration that fails pauses the run, and the guest keeps running', async () => {
  const program = await openThreeNodes();
  program.world.guest(101).refusal = 'connection reset';
  await program.calls(['run', '--node', 'pve2', '--yes']);
  await program.ends();
  assert.match(unwrap((await program.calls(['status'])).out), /paused.*vm 101 \(web\) is still on pve2: it failed to migrate/);
  assert.deepEqual(listCommanded(program, 'shutdown'), []);
});

test('a confirmed run pauses before it shuts down a guest that was to move', async () => {
  const program = await openThreeNodes();
  const { digest } = JSON.parse((await program.calls(['plan', '--node', 'pve2', '--json'])).out) as { digest: string };
  program.onRunEvent = ({ type }) => {
    if (type !== 'plan.made') return;
    program.world.guest(101).set('usb0', 'host=1-2');
    program.world.guest(101).applyPendingConfig();
  };
  await program.calls(['run', '--node', 'pve2', '--plan', digest, '--yes']);
  await program.ends();
  const status = unwrap((await program.calls(['status', '--verbose'])).out);
  assert.match(status, /the run would now do more than its plan announced.*pve2: shuts down vm 101 \(web\)/);
  assert.deepEqual(listCommanded(program, 'shutdown'), []);

  await program.calls(['resume', '--accept', /plan\/[0-9a-f]{12}/.exec(status)?.[0] ?? '']);
  assert.equal(await program.ends(), 0);
  assert.deepEqual([listCommanded(program, 'shutdown'), listCommanded(program, 'migrate')], [[101, 102], []]);
});
