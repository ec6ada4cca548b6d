import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GuestSkippedError } from '../../../../src/engine/machines/skipped-turns.ts';
import { StepNotStartedError } from '../../../../src/engine/errors/transient-errors.ts';
import { PauseError } from '../../../../src/model/run/pause.ts';
import { backUpGuestHandler } from '../../../../src/stages/os-patching/backup/backup-step.ts';
import { BackupTurn, buildStep, currentRun, hourMs, title, type BackupTurnOptions } from './backup-turn.ts';

const minuteMs = 60_000;
const countBackups = ({ harness }: BackupTurn) => harness.changingCommands.filter((line) => line.includes(' vzdump 120 ')).length;
const noNewBackup = 'storage nas lists no new backup of the guest';

/** Returns the pause as `KIND: HEADLINE | EVIDENCE | ADVICE`. A skip does not count as a failure of the guest. */
async function readPause(work: Promise<unknown>): Promise<string> {
  const error = await work.then(
    () => assert.fail('it did not pause'),
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof PauseError, String(error));
  assert.equal(error.code, 'protect.failed');
  const { headline, evidence, advice } = error.reason;
  return `${error instanceof GuestSkippedError ? 'skip' : 'failure'}: ${headline} | ${evidence} | ${advice}`;
}

test('starts one backup, waits for it, and reports its volume', async () => {
  const turn = await BackupTurn.create();
  await turn.run();
  assert.equal(turn.memo['node'], 'pve2');
  assert.deepEqual(await turn.probe(), { yes: false, evidence: 'vzdump is still running on pve2' });
  await turn.run();
  assert.deepEqual(await turn.probe(2 * minuteMs), { yes: true, detail: turn.volumes[0] });
  assert.deepEqual([countBackups(turn), turn.volumes.length], [1, 1]);
  assert.match(turn.harness.changingCommands.at(-1) ?? '', /^pve2: systemctl stop proxroll-guest-120-\S+-backup/);
});

for (const [whose, run] of [
  ['the user', undefined],
  ['an earlier run', '20260228-0300-b1b1'],
] as const)
  test(`makes a backup although ${whose} has made a recent one`, async () => {
    const turn = await BackupTurn.create();
    turn.addBackup(hourMs, run);
    await turn.run();
    assert.deepEqual([await turn.probe(), countBackups(turn)], [{ yes: false, evidence: 'vzdump is still running on pve2' }, 1]);
  });

test('keeps the recent backup that its run has made before a pause, and changes nothing', async () => {
  const turn = await BackupTurn.create();
  const volume = turn.addBackup(2 * hourMs, currentRun);
  turn.addBackup(hourMs);
  await turn.run();
  assert.deepEqual([await turn.probe(), turn.harness.changingCommands], [{ yes: true, detail: volume }, []]);
});

test('asks for another attempt if vzdump was never started', async () => {
  const turn = await BackupTurn.create();
  await turn.begin();
  assert.deepEqual(await turn.probe(), { yes: false, evidence: noNewBackup, again: true });
});

test('asks for another attempt if the node has rebooted', async () => {
  const turn = await BackupTurn.create();
  await turn.begin();
  turn.harness.world.boot.cutPower(turn.harness.world.node('pve2'), 'power', true);
  assert.deepEqual(await turn.probe(10 * minuteMs), { yes: false, evidence: `pve2 has rebooted, and ${noNewBackup}`, again: true });
});

const bindMount = "config: { mp0: '/srv/films,mp=/films' }";
const planned = (backup: object) => ({ backup: { storage: 'nas', leftOut: [], ...backup } });

const obstacles: readonly (readonly [what: string, options: BackupTurnOptions, reason: RegExp])[] = [
  [
    'would leave out more than the plan said',
    { guestYaml: "config: { mp0: '/a,mp=/a', mp1: '/b,mp=/b', mp2: '/c,mp=/c' }", step: planned({ leftOut: ['mp1 (/b)'] }) },
    /it would exclude mp0 \(\/a\), mp2 \(\/c\), which the plan did not say \| check the new plan/,
  ],
  ['would freeze the guest unannounced', { disk: 'local' }, /it would freeze the guest, which the plan did not say \| check the new plan/],
  ['does not fit', { configYaml: 'limits: { pool_free_mib: 100000000 }' }, /storage nas on pve2 has .* free/],
];

for (const [what, options, reason] of obstacles)
  test(`skips a guest whose backup ${what}`, async () => {
    const turn = await BackupTurn.create(options);
    const pause = await readPause(turn.run());
    assert.match(pause, /^skip: the backup of ct 120 \(media\) was not started/);
    assert.match(pause, reason);
    assert.deepEqual(turn.harness.changingCommands, []);
  });

test('makes a backup with the gaps and the freeze that the plan has announced', async () => {
  const step = planned({ leftOut: ['mp0 (/srv/films)'], freeze: 'copy' });
  const turn = await BackupTurn.create({ guestYaml: bindMount, disk: 'local', step });
  await turn.run();
  assert.equal(countBackups(turn), 1);
});

test('skips a guest whose storage is offline', async () => {
  const turn = await BackupTurn.create();
  turn.harness.world.node('pve2').missingStorages.add('nas');
  assert.match(await readPause(turn.run()), /^skip: .* storage nas cannot be read/);
});

test('begins the attempt again after it has waited for another backup', async () => {
  const turn = await BackupTurn.create();
  const { world } = turn.harness;
  const task = world.tasks.start(world.node('pve2'), 'vzdump', '102');
  turn.harness.after(minuteMs, () => world.tasks.end(task, 'OK'));
  await assert.rejects(turn.run(), StepNotStartedError);
  assert.equal(countBackups(turn), 0);
});

test('gives way to a backup that starts at the same moment, without using up an attempt', async () => {
  const turn = await BackupTurn.create();
  const { world } = turn.harness;
  turn.harness.beforeCommand(/ vzdump 120 /, () => world.tasks.start(world.node('pve2'), 'vzdump', '102'));
  await turn.run();
  assert.deepEqual(await turn.probe(10 * minuteMs), {
    yes: false,
    evidence: 'another backup started first',
    again: true,
    hadNoEffect: true,
  });
});

test('fails with the cause that vzdump names, and removes its unit', async () => {
  const turn = await BackupTurn.create();
  turn.guest.backupFaults.push('fails');
  await turn.run();
  assert.match(
    await readPause(turn.probe(2 * minuteMs)),
    /^failure: .* failed, .* \| job failed with err -5 - Input\/output error \| check/,
  );
  assert.match(turn.harness.changingCommands.at(-1) ?? '', /^pve2: systemctl reset-failed proxroll-guest-120-\S+-backup/);
});

test('fails if vzdump succeeds and the storage lists only an old backup', async () => {
  const turn = await BackupTurn.create();
  turn.addBackup(48 * hourMs);
  turn.guest.backupFaults.push('vanishes');
  await turn.run();
  assert.match(
    await readPause(turn.probe(2 * minuteMs)),
    /^failure: .* is missing, .* \| storage nas lists no new backup of the guest \| check/,
  );
});

test('removes the lock of a killed vzdump before it reports the failure', async () => {
  const turn = await BackupTurn.create();
  turn.guest.backupFaults.push('is-killed');
  await turn.run();
  assert.deepEqual(await turn.probe(2 * minuteMs), { yes: false, evidence: 'pve2 is cleaning up after the backup' });
});

const shortLived = { configYaml: 'backups: { newest: 1h }, deadlines: { drain: 60 }' };

test('accepts its own backup although it has taken longer than a backup may be old, and deletes its predecessor', async () => {
  const turn = await BackupTurn.create(shortLived);
  turn.addBackup(48 * hourMs, currentRun);
  await turn.run();
  const result = await turn.probe(110 * minuteMs);
  assert.deepEqual(
    [result],
    turn.volumes.map((detail) => ({ yes: true, detail })),
  );
});

test('makes another backup if its own has aged while the run was down', async () => {
  const turn = await BackupTurn.create(shortLived);
  await turn.run();
  assert.deepEqual(await turn.probe(130 * minuteMs), { yes: false, evidence: noNewBackup, again: true });
});

const window = "time_zone: UTC, windows: ['sun 03:00-06:00']";

for (const [what, configYaml, before, after, isSkipped] of [
  ['two pauses for the window', window, [], ['window.closed', 'window.closed'], true],
  ['one pause in its turn and one before it', window, ['window.closed'], ['window.closed'], false],
  ['two pauses on request', window, [], ['asked', 'asked'], false],
  ['two pauses for a window that was removed since', '', [], ['window.closed', 'window.closed'], false],
] as const)
  test(`${isSkipped ? 'gives up' : 'repeats'} the backup after ${what}`, async () => {
    const turn = await BackupTurn.create({ configYaml });
    const { harness } = turn;
    const pause = (codes: readonly ('window.closed' | 'asked')[]) =>
      harness.record(
        ...codes.flatMap((code) => [
          { type: 'run.paused', code, headline: '', evidence: '', advice: '' } as const,
          { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: 'test' } as const,
        ]),
      );
    const first = buildStep('look');
    await pause(before);
    await harness.record(
      { type: 'steps.planned', wave: `turn:${title}`, steps: [first, turn.step] },
      { type: 'step.started', step: first.id, why: '', remembered: {} },
      { type: 'step.done', step: first.id, how: 'ran', tookMs: 0 },
    );
    await pause(after);
    if (isSkipped) assert.match(await readPause(turn.run()), /^skip: .* the run has paused twice .* make the maintenance window longer/);
    else await turn.run();
    assert.equal(countBackups(turn), isSkipped ? 0 : 1);
  });

test('allows the time of two drains, and names the guest when it gives up', () => {
  const { traits, onTimeout, onAttemptsExhausted } = backUpGuestHandler;
  assert.deepEqual([traits.deadlineKeys, traits.attempts], [['drain', 'drain'], 'other']);
  assert.deepEqual(
    [onTimeout, onAttemptsExhausted].map((giveUp) => {
      const { code, reason } = giveUp?.(buildStep('vzdump'), 'e') ?? assert.fail('no handler');
      return [code, reason.headline, typeof reason.advice === 'function' && reason.advice('RETRY')];
    }),
    [
      [
        'protect.failed',
        'the backup of ct 120 (media) did not finish in time, so the guest was not patched',
        'wait for the backup or stop its task in Proxmox VE, then: RETRY',
      ],
      ['protect.failed', 'the backup of ct 120 (media) could not be made, so the guest was not patched', 'fix the cause, then: RETRY'],
    ],
  );
});

test('starts no backup after a request to pause that came during its queries', async () => {
  const turn = await BackupTurn.create();
  await turn.begin();
  turn.harness.beforeCommand(/task/, () => turn.harness.after(0, () => turn.harness.request('pause')));
  await assert.rejects(turn.run(), { code: 'asked' });
  assert.equal(countBackups(turn), 0);
});

test('skips the guest if its storage allows no further protected backup', async () => {
  const turn = await BackupTurn.create({ storageYaml: 'content: backup, max-protected-backups: 1' });
  turn.addBackup(900 * hourMs, undefined, { isProtected: true });
  assert.match(await readPause(turn.run()), /^skip: .*no further protected backup/);
  assert.equal(countBackups(turn), 0);
});

test('fails if its new backup is corrupt', async () => {
  const turn = await BackupTurn.create();
  await turn.run();
  await turn.harness.advance(2 * minuteMs);
  for (const backup of turn.harness.world.backups.listOn('nas', 'pve2')) backup.isCorrupt = true;
  assert.match(await readPause(turn.probe()), /is corrupt, .* has failed verification/);
  assert.match(turn.harness.changingCommands.at(-1) ?? '', /^pve2: systemctl stop /);
});
