import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findBackupObstacle,
  getBackupWaitLimitMs,
  getMaxRunningBackupWaitMs,
  hasMetRunningJob,
  waitForBackupJobs,
  type PendingTurn,
} from '../../../src/engine/backup-jobs/backup-job-gate.ts';
import { config } from '../../builders/cluster.ts';
import { BackupSite } from './backup-site.ts';

const turn: PendingTurn = { machine: 'web', scope: { guests: [{ vmid: 101, node: 'pve1' }], storages: ['nas'] }, estimateMs: 600_000 };

async function findKind({ context }: BackupSite, scope = turn.scope): Promise<string | undefined> {
  return (await findBackupObstacle({ ...turn, scope }, context))?.kind;
}

async function readLimitMinutes({ context }: BackupSite): Promise<number> {
  const obstacle = await findBackupObstacle(turn, context);
  return obstacle === undefined ? 0 : Math.round(getBackupWaitLimitMs(obstacle, turn, context) / 60_000);
}

for (const [minutes, expected] of [
  [14, 'due'],
  [16, undefined],
] as const)
  test(`a job in ${minutes} minutes is ${expected ?? 'no obstacle'} for a turn of ten`, async () => {
    const site = (await BackupSite.create()).scheduleJob(minutes);
    assert.deepEqual([await findKind(site), hasMetRunningJob(site.context)], [expected, false]);
  });

for (const path of ['jobs.cfg', '/cluster/tasks'])
  test(`waits two minutes while ${path} cannot be read`, async () => {
    const site = await BackupSite.create();
    site.answers[path] = 1;
    assert.equal(await readLimitMinutes(site), 2);
    await site.clock.drive(waitForBackupJobs(turn, 1000, site.context));
    assert.match(site.warnings.join(), /^web: waiting .* to be readable: .*timed out/);
  });

test('reads only what could concern the turn', async () => {
  const [site, withoutJobs] = [await BackupSite.create(), await BackupSite.create({ lacksJobs: true })];
  for (const { answers } of [site, withoutJobs]) Object.assign(answers, { 'jobs.cfg': 1, '/cluster/tasks': 1 });
  assert.deepEqual([await findKind(withoutJobs), await findKind(site, { guests: [], storages: [] })], [undefined, undefined]);
  assert.equal(await findKind(site.scheduleJob(1), { guests: [], storages: ['nas'] }), undefined);
});

test('reads the jobs again after five minutes', async () => {
  const site = await BackupSite.create();
  await findKind(site);
  await site.scheduleJob(10).clock.pass(300_000);
  assert.equal(await findKind(site), undefined);
  await site.clock.pass(1);
  assert.equal(await findKind(site), 'due');
});

test('a start that has passed counts until the scheduler must have noticed it', async () => {
  const site = (await BackupSite.create()).scheduleJob(1);
  await findKind(site);
  await site.scheduleJob(600).clock.pass(60_000);
  await site.clock.drive(waitForBackupJobs(turn, 600_000, site.context));
  assert.deepEqual(
    [site.elapsedMinutes, site.warnings[0]],
    [2, 'web: waiting up to 10 min for the backup job "14:00:00 UTC", which starts now'],
  );
});

test('waits for a running job, and all waits share one limit', async () => {
  const site = (await BackupSite.create()).runJob(15);
  await site.clock.pass(300_000);
  assert.deepEqual([await readLimitMinutes(site), hasMetRunningJob(site.context)], [30, true]);
  await site.clock.drive(waitForBackupJobs(turn, 1_800_000, site.context));
  assert.deepEqual([site.elapsedMinutes, site.warnings[0]], [15, 'web: waiting up to 30 min for the backup job that is running on pve1']);
  assert.deepEqual([await readLimitMinutes(site), await readLimitMinutes(site.runJob(60))], [0, 20]);
});

test('waits for half of the spare time, and only if the job starts within it', async () => {
  const create = async (minutes: number) => (await BackupSite.create({ config: { deadlines: { run: 35 } } })).scheduleJob(minutes);
  const site = await create(8);
  assert.deepEqual([await readLimitMinutes(site), await readLimitMinutes(await create(9))], [10, 0]);
  await site.clock.drive(waitForBackupJobs(turn, 1000, site.context));
  assert.match(site.warnings.join(), /which starts in [78] min/);
});

test("a machine's own backup may take four times as long as a drain", () => {
  assert.equal(getMaxRunningBackupWaitMs(config({ deadlines: { drain: 30 } })), 7_200_000);
});

test('a backup that no job explains holds back the guests of its node', async () => {
  const site = (await BackupSite.create({ lacksJobs: true })).runJob(30);
  await site.clock.pass(360_000);
  assert.deepEqual(
    [await findKind(site), await findKind(site, { guests: [{ vmid: 201, node: 'pve2' }], storages: [] })],
    ['running', undefined],
  );
});
