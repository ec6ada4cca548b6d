/** A scheduled run with nothing to do is silent, unless it has a warning that has not been reported. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toSimPendingPackage } from '../../sim/packages/apt-state.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from './simulated-program.ts';
import { getHeadline } from '../../src/model/notifications/layout.ts';

const dayMs = 86_400_000;

async function createSite(config = '', patch = '{ type:ct: true }') {
  const guests = {
    110: { kind: 'lxc', name: 'shop', on: 'pve1', inside: {} },
    111: { kind: 'lxc', name: 'wiki', on: 'pve1', inside: {} },
  } as const;
  const program = await SimulatedProgram.make({
    world: { name: 'home', nodes: { pve1: {} }, guests },
    ownNode: 'pve1',
    config: `schedule: daily 03:00\nreceivers: { us: { kind: mail, to: [root], about: [started, finished] } }\nguests.patch: ${patch}\n${config}`,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  program.startedByTimer = true;
  const sent: string[] = [];
  program.onTold = (_receiver, message) => void sent.push(getHeadline(message));
  /** Returns the headlines of that night's messages. */
  const runNight = async (exit: number = Exit.ok): Promise<readonly string[]> => {
    await program.clock.pass(dayMs);
    assert.equal(await program.runs(), exit, program.log);
    return sent.splice(0);
  };
  const publishUpdate = (vmid: number): void => {
    const { apt } = program.world.guest(vmid).inside ?? assert.fail();
    apt.pending.push(toSimPendingPackage({ name: 'nano', from: '8.4-1', to: '8.4-2' }, apt.installed));
  };
  return { program, runNight, publishUpdate, sent };
}

test('sends nothing for a scheduled run with nothing to do, but reports a manual one', async () => {
  const { program, runNight, publishUpdate } = await createSite();
  assert.deepEqual(await runNight(), []);
  publishUpdate(110);
  assert.deepEqual(await runNight(), ['Work on 1 guest has started', 'shop was patched']);
  assert.deepEqual(await runNight(), []);
  program.startedByTimer = false;
  assert.deepEqual(await runNight(), ['The run had nothing to install']);
});

test('reports a lasting fault once a week, and a new, ended or returning one at once', async () => {
  const { program, runNight } = await createSite('', '{ 110: shop, 111: wiki }');
  const rename = (vmid: number, name: string) => Object.assign(program.world.guest(vmid), { name });
  rename(110, 'store');
  const counts: number[] = [];
  for (let night = 0; night < 8; night++) counts.push((await runNight()).length);
  assert.deepEqual(counts, [1, 0, 0, 0, 0, 0, 0, 1]);
  rename(111, 'docs');
  assert.match((await runNight()).join(), /^docs was not patched$/);
  rename(111, 'wiki');
  assert.deepEqual(await runNight(), ['docs is no longer being skipped']);
  rename(111, 'docs');
  assert.equal((await runNight()).length, 1);
});

test('says that a skipped guest is left out once it is stopped or excluded', async () => {
  const { program, runNight, publishUpdate } = await createSite('', '{ 110: shop, 111: wiki }');
  for (const vmid of [110, 111]) {
    publishUpdate(vmid);
    program.world.guest(vmid).lock = 'disk';
  }
  assert.deepEqual(await runNight(Exit.incomplete), ['Work on 2 guests has started', 'shop was not patched']);
  program.world.guest(111).status = 'stopped';
  assert.deepEqual(await runNight(Exit.incomplete), [
    'wiki is now skipped, because the guest is stopped, and only running guests are patched',
  ]);
  program.config = program.config.replace('110: shop', '110: false');
  assert.deepEqual(await runNight(), ['shop is now skipped, because its schedule no longer selects it']);
});

test('says that a skipped guest is left out if a refresh finds it excluded', async () => {
  const { program, runNight, publishUpdate, sent } = await createSite('', '{ 110: shop }');
  publishUpdate(110);
  program.world.guest(110).lock = 'disk';
  await runNight(Exit.incomplete);
  program.config = program.config.replace('110: shop', '110: false');
  await program.calls(['updates', '--refresh']);
  assert.deepEqual(sent, ['shop is now skipped, because it is excluded from patching']);
});

test('does not repeat the warning of a run that has patched something', async () => {
  const { program, runNight, publishUpdate } = await createSite();
  program.world.guest(111).status = 'stopped';
  publishUpdate(110);
  assert.equal((await runNight()).at(-1), 'shop was patched');
  assert.deepEqual(await runNight(), []);
});

test('keeps idle runs up to keep_runs, as earlier releases did', async () => {
  const { program, runNight } = await createSite('keep_runs: 9\n');
  for (let night = 0; night < 9; night++) await runNight();
  assert.equal((await program.calls(['history', '--all'])).out.trim().split('\n').slice(1).length, 9);
});

test('keeps a real run in the history, however many idle runs follow', async () => {
  const { program, runNight, publishUpdate } = await createSite('keep_runs: 2\n');
  publishUpdate(110);
  for (let night = 0; night < 6; night++) await runNight();
  const lines = (await program.calls(['history', '--all'])).out.trim().split('\n').slice(1);
  assert.deepEqual(
    lines.map((line) => /\d packages?/.exec(line)?.[0]),
    ['1 package', '0 packages', '0 packages', '0 packages'],
  );
});
