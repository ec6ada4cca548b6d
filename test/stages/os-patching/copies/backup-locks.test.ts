import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SystemdJobState } from '../../../../src/stages/debian/systemd-job.ts';
import { removeBackupLeftovers, waitForOtherTasks } from '../../../../src/stages/os-patching/copies/backup-locks.ts';
import { BackupTurn } from '../backup/backup-turn.ts';

const wait = ({ step, harness }: BackupTurn) => waitForOtherTasks(step, 'update', harness.context);
const startTask = ({ harness: { world } }: BackupTurn, node: string, type: string, id: string) =>
  world.tasks.start(world.node(node), type, id);

test('does not wait for a backup on another node, or a task of another guest', async () => {
  const turn = await BackupTurn.create();
  startTask(turn, 'pve3', 'vzdump', '103');
  startTask(turn, 'pve2', 'qmclone', '102');
  assert.equal(await turn.harness.drive(wait(turn)), false);
});

test('reports a long wait, and its end', async () => {
  const turn = await BackupTurn.create();
  const task = startTask(turn, 'pve2', 'vzdump', '');
  turn.harness.after(180_000, () => turn.harness.world.tasks.end(task, 'OK'));
  assert.equal(await turn.harness.drive(wait(turn)), true);
  assert.match(turn.warnings.join('\n'), /another backup on pve2 to finish[^]*the backup can start/);
});

test('stops waiting when the run is asked to pause', async () => {
  const turn = await BackupTurn.create();
  await turn.begin();
  turn.harness.after(1, () => turn.harness.request('pause'));
  await turn.harness.advance(1000);
  assert.equal((await turn.harness.driveToPause(wait(turn))).code, 'asked');
});

const obstacles: readonly (readonly [what: string, cause: (turn: BackupTurn) => unknown, minutes: number, reason: RegExp])[] = [
  ['a backup on its node', (turn) => startTask(turn, 'pve2', 'vzdump', ''), 4, /^another backup on pve2 is still running \| wait/],
  ['a task of the guest', (turn) => startTask(turn, 'pve3', 'vzclone', '120'), 4, /^task vzclone on pve3 is still running \| wait/],
  ['a lock without a task', ({ guest }) => (guest.lock = 'migrate'), 0, /^the guest is locked \(migrate\) \| .*on pve2: pct unlock 120/],
  [
    'a stopped guest',
    ({ harness }) => harness.runByHand('pve2', 'pct', 'stop', '120'),
    2,
    /^the guest is not running \| on pve2: pct start 120/,
  ],
];

for (const [what, cause, minutes, reason] of obstacles)
  test(`gives up on ${what} after ${minutes} full minutes`, async () => {
    const turn = await BackupTurn.create({ configYaml: 'deadlines: { drain: 4, rejoin: 2 }' });
    await cause(turn);
    const startMs = turn.harness.elapsedMs;
    const { evidence, advice } = (await turn.harness.driveToPause(wait(turn))).reason;
    assert.match(`${evidence} | ${advice}`, reason);
    assert.equal(Math.floor((turn.harness.elapsedMs - startMs) / 60_000), minutes);
  });

const failed = (log: string) =>
  ({ kind: 'failed', log, cause: '', failure: { kind: 'other' }, killed: true }) as unknown as SystemdJobState;
const cleaningUp = { yes: false, evidence: 'pve2 is cleaning up after the backup' };
const leftSnapshot = 'its backup has left its temporary snapshot | its next backup removes it, or on pve2: pct delsnapshot 120 vzdump';

const repair = ({ step, harness }: BackupTurn, job = failed('')) => harness.drive(removeBackupLeftovers(step, job, harness.context));
const listCommands = ({ harness }: BackupTurn) => harness.changingCommands.map((line) => line.replace(/systemd-run .*? -- /, ''));

async function createLeftovers(leftovers: Partial<Pick<BackupTurn['guest'], 'lock' | 'snapshots'>>, kind: 'lxc' | 'qemu' = 'lxc') {
  const turn = await BackupTurn.create({ kind });
  await turn.begin();
  Object.assign(turn.guest, leftovers);
  return turn;
}

test('removes the lock that its vzdump has left', async () => {
  const turn = await createLeftovers({ lock: 'backup' });
  assert.deepEqual(await repair(turn), cleaningUp);
  assert.deepEqual(listCommands(turn), ['pve2: pct unlock 120']);
  assert.deepEqual(turn.warnings, ['its backup on pve2 has left the guest locked (backup); removed the stale lock | ']);
  assert.equal(await repair(turn), undefined);
});

test('leaves the lock alone if its vzdump has not touched the guest', async () => {
  const turn = await createLeftovers({ lock: 'backup' });
  for (const job of [failed("can't acquire lock '/var/run/vzdump.lock'"), failed('CT is locked (backup)'), { kind: 'absent' } as const])
    assert.equal(await repair(turn, job), undefined);
  assert.deepEqual(listCommands(turn), []);
});

test('leaves the lock to a task that is running, and ignores that task if nothing is left', async () => {
  const turn = await createLeftovers({ lock: 'backup' });
  startTask(turn, 'pve2', 'vzdump', '');
  assert.deepEqual(await repair(turn), { yes: false, evidence: 'task vzdump is running on pve2, and may be using the guest' });
  turn.guest.lock = undefined;
  assert.deepEqual([await repair(turn), listCommands(turn)], [undefined, []]);
});

test('does nothing about a lock that goes while it reads the tasks', async () => {
  const turn = await createLeftovers({ lock: 'backup' });
  turn.harness.beforeCommand(/tasks/, () => (turn.guest.lock = undefined));
  assert.deepEqual([await repair(turn), listCommands(turn)], [undefined, []]);
});

test('leaves the lock to a node that has just booted', async () => {
  const turn = await createLeftovers({ lock: 'backup' });
  await turn.harness.startStep(turn.step, { boot: 'an earlier boot' });
  assert.deepEqual(await repair(turn, { kind: 'absent' }), {
    yes: false,
    evidence: 'pve2 has rebooted, and has not yet removed the lock of the backup',
  });
  assert.deepEqual(listCommands(turn), []);
});

test("deletes a container's temporary snapshot once, and waits for that", async () => {
  const turn = await createLeftovers({ snapshots: ['nightly', 'vzdump'] });
  assert.deepEqual([await repair(turn), await repair(turn)], [cleaningUp, cleaningUp]);
  await turn.harness.advance(60_000);
  assert.equal(await repair(turn), undefined);
  assert.deepEqual(turn.guest.snapshots, ['nightly']);
  assert.deepEqual(listCommands(turn), [
    'pve2: pct delsnapshot 120 vzdump',
    'pve2: systemctl stop proxroll-guest-120-20260301-0400-0a84-0',
  ]);
});

test('only warns if the temporary snapshot could not be deleted', async () => {
  const turn = await createLeftovers({ snapshots: ['vzdump'] });
  turn.harness.beforeCommand(/systemd-run/, () => (turn.guest.lock = 'migrate'));
  await repair(turn);
  await turn.harness.advance(60_000);
  turn.guest.lock = undefined;
  assert.deepEqual([await repair(turn), turn.warnings], [undefined, [leftSnapshot]]);
});

for (const [what, cause] of [
  ['locked', ({ guest }: BackupTurn) => (guest.lock = 'migrate')],
  ['stopped', ({ harness, guest }: BackupTurn) => harness.world.guests.halt(guest, 'shutdown')],
] as const)
  test(`only warns about the temporary snapshot of a ${what} container`, async () => {
    const turn = await createLeftovers({ snapshots: ['vzdump'] });
    cause(turn);
    assert.deepEqual([await repair(turn), listCommands(turn), turn.warnings], [undefined, [], [leftSnapshot]]);
  });

test('leaves a snapshot of a VM that only has the name of the temporary one', async () => {
  const turn = await createLeftovers({ snapshots: ['vzdump'] }, 'qemu');
  assert.deepEqual([await repair(turn), listCommands(turn), turn.warnings], [undefined, [], []]);
});

for (const [name, isRepaired] of [
  ['vzdump', true],
  ['nightly', false],
] as const)
  test(`${isRepaired ? 'repairs' : 'leaves'} the half-made snapshot ${name}`, async () => {
    const turn = await createLeftovers({ lock: 'snapshot', snapshots: [name] });
    turn.guest.incomplete.set(name, 'prepare');
    assert.equal((await repair(turn))?.yes, isRepaired ? false : undefined);
    await turn.harness.advance(60_000);
    assert.deepEqual([turn.guest.lock, turn.guest.snapshots], isRepaired ? [undefined, []] : ['snapshot', ['nightly']]);
  });
