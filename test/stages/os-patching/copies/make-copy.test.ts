import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runQuery } from '../../../../src/clients/core/query.ts';
import { bootIdAndPid1StartTimeQuery } from '../../../../src/clients/linux/os-facts.ts';
import { getHostShell } from '../../../../src/engine/context/run-context.ts';
import { readGuestJob } from '../../../../src/stages/os-patching/guest-tasks/guest-jobs.ts';
import {
  readCopyProgress,
  startCopy,
  type CopyFailure,
  type CopyOrder,
  type CopyProgress,
} from '../../../../src/stages/os-patching/copies/make-copy.ts';
import type { GuestTurn } from '../guest-turn.ts';
import { createStoredGuest, failCommand, type StoredGuestOptions } from '../saved-state/stored-guest.ts';

const savedName = 'proxroll-20260301-0400-0a84-saved';
const limitMs = 600_000;

/** Saves a stopped guest, in a step that has just begun. */
class Save {
  static async create(options: StoredGuestOptions = {}): Promise<Save> {
    const turn = await createStoredGuest({ guestYaml: 'status: stopped', ...options });
    const { harness } = turn;
    const boot = await harness.drive(runQuery(getHostShell(harness.context, 'pve2'), bootIdAndPid1StartTimeQuery));
    await harness.startStep(turn.buildStep('save-state'), { boot });
    return new Save(turn);
  }

  private constructor(readonly turn: GuestTurn) {}

  async #order(kind: CopyOrder['kind']): Promise<CopyOrder> {
    const { harness } = this.turn;
    const tool = await harness.drive(readGuestJob(this.turn.buildStep('save-state'), harness.context));
    return kind === 'snapshot' ? { kind, purpose: 'saved-state', tool } : { kind, purpose: 'saved-state', storage: 'usb', limitMs };
  }

  async start(kind: CopyOrder['kind']): Promise<CopyFailure | undefined> {
    const { harness } = this.turn;
    return harness.drive(startCopy(this.turn.buildStep('save-state'), await this.#order(kind), harness.context));
  }

  /** Returns the progress without the storage's listing. */
  async read(kind: CopyOrder['kind'], afterMs = 0): Promise<CopyProgress> {
    const [{ harness }, step] = [this.turn, this.turn.buildStep('save-state')];
    await harness.advance(afterMs);
    const progress = await harness.drive(readCopyProgress(step, await this.#order(kind), harness.context));
    if (progress.kind === 'working') return progress;
    const { existing: _existing, ...rest } = progress;
    return rest;
  }

  async readFailure(kind: CopyOrder['kind'], afterMs: number): Promise<string> {
    const progress = await this.read(kind, afterMs);
    return progress.kind === 'failed' ? `${progress.failure.code}: ${progress.failure.why}` : assert.fail(JSON.stringify(progress));
  }
}

test('takes the second snapshot once', async () => {
  const save = await Save.create();
  assert.deepEqual(await save.read('snapshot'), { kind: 'absent' });
  await save.start('snapshot');
  assert.deepEqual(await save.read('snapshot', 60_000), { kind: 'made', name: savedName });
  await save.start('snapshot');
  assert.deepEqual([save.turn.guest.snapshots, save.turn.harness.countCommands(/systemd-run.* snapshot 120/)], [[savedName], 1]);
});

test('reports a snapshot that Proxmox VE has refused', async () => {
  const save = await Save.create({ guestYaml: 'status: stopped, without-snapshots: true' });
  await save.start('snapshot');
  assert.match(await save.readFailure('snapshot', 60_000), /^failed: .*not available/);
});

test('removes an unfinished snapshot and its lock, and leaves the guest stopped', async () => {
  const save = await Save.create();
  const { guest } = save.turn;
  guest.failingSnapshotOperations.set('snapshot', 1);
  await save.start('snapshot');
  assert.deepEqual(await save.read('snapshot', 60_000), {
    kind: 'working',
    result: { yes: false, evidence: 'pve2 is repairing the snapshot' },
  });
  assert.deepEqual(await save.read('snapshot', 60_000), { kind: 'absent' });
  assert.deepEqual([guest.up, guest.lock, guest.snapshots], [false, undefined, []]);
});

test('does not take an unfinished snapshot for a save if another task has locked the guest', async () => {
  const save = await Save.create();
  save.turn.guest.failingSnapshotOperations.set('snapshot', 1);
  await save.start('snapshot');
  await save.turn.harness.advance(60_000);
  save.turn.guest.lock = 'migrate';
  assert.equal(await save.readFailure('snapshot', 0), `incomplete: snapshot ${savedName} is incomplete`);
  assert.equal(save.turn.guest.lock, 'migrate');
});

const backupIsRunning = { kind: 'working', result: { yes: false, evidence: 'vzdump is still running on pve2', alsoMs: limitMs } };

test('makes one protected backup, and finds it again after its unit is gone', async () => {
  const save = await Save.create();
  const { harness } = save.turn;
  assert.deepEqual(await save.read('backup'), { kind: 'absent' });
  await save.start('backup');
  await save.start('backup');
  assert.deepEqual(await save.read('backup'), backupIsRunning);
  const progress = await save.read('backup', 120_000);
  const backups = harness.world.backups.listOn('usb', 'pve2');
  assert.deepEqual(
    backups.map(({ isProtected }) => isProtected),
    [true],
  );
  assert.match(backups[0]?.notes ?? '', /rollback/);
  assert.deepEqual(progress, { kind: 'made', name: harness.world.backups.getVolid(backups[0] ?? assert.fail()) });
  const changes = harness.changingCommands.length;
  assert.deepEqual([await save.read('backup', limitMs), harness.changingCommands.length], [{ ...progress, isFoundAgain: true }, changes]);
});

for (const [title, fields, failure] of [
  ['another run', { notes: 'before the updates of proxroll run 20260215-0400-0001' }, /^missing: storage usb lists no new backup/],
  ['this run that has failed its verification', { isCorrupt: true }, /^corrupt: usb:.* has failed verification$/],
] as const)
  test(`does not take the backup of ${title} for a save`, async () => {
    const save = await Save.create();
    await save.start('backup');
    await save.turn.harness.advance(120_000);
    Object.assign(save.turn.harness.world.backups.listOn('usb', 'pve2')[0] ?? assert.fail(), fields);
    assert.match(await save.readFailure('backup', 0), failure);
    assert.deepEqual(await save.read('backup'), { kind: 'absent' });
  });

test('stops a backup at its limit, and not before', async () => {
  const save = await Save.create();
  save.turn.guest.backupFaults.push('hangs');
  await save.start('backup');
  assert.deepEqual([await save.read('backup', 500_000), await save.read('backup', 30_000)], [backupIsRunning, backupIsRunning]);
  assert.deepEqual(await save.read('backup', 80_000), backupIsRunning);
  assert.match(await save.readFailure('backup', 30_000), /^too-slow: its backup did not finish within 10 ?m/);
  assert.equal(save.turn.guest.lock, undefined);
});

test('gives the cause of a failed backup, although its storage cannot be read', async () => {
  const save = await Save.create();
  save.turn.guest.backupFaults.push('fails');
  await save.start('backup');
  failCommand(save.turn, 'usb');
  assert.match(await save.readFailure('backup', 120_000), /^failed: job failed with err -5 - Input\/output error$/);
});

test('removes the lock of a killed backup before it reports the failure', async () => {
  const save = await Save.create();
  save.turn.guest.backupFaults.push('is-killed');
  await save.start('backup');
  assert.deepEqual(await save.read('backup', 120_000), {
    kind: 'working',
    result: { yes: false, evidence: 'pve2 is cleaning up after the backup' },
  });
  assert.match(await save.readFailure('backup', 30_000), /^failed: (?!undefined)/);
  assert.equal(save.turn.guest.lock, undefined);
});

test('waits for a short backup of another guest', async () => {
  const save = await Save.create();
  const { harness } = save.turn;
  const task = harness.world.tasks.start(harness.world.node('pve2'), 'vzdump', '121');
  harness.after(120_000, () => harness.world.tasks.end(task, 'OK'));
  await save.start('backup');
  assert.equal((await save.read('backup', 120_000)).kind, 'made');
});

test('gives up after five minutes if another backup has the node', async () => {
  const save = await Save.create();
  const { harness } = save.turn;
  harness.world.tasks.start(harness.world.node('pve2'), 'vzdump', '121');
  const startMs = harness.elapsedMs;
  assert.equal((await save.start('backup'))?.why, 'another backup on pve2 is still running');
  assert.deepEqual([Math.round((harness.elapsedMs - startMs) / 60_000), harness.countCommands(/vzdump 120/)], [5, 0]);
});
