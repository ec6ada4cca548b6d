import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeLastingLock, findLockedGuest, waitForAnyUnlock, type LockedGuest } from '../../../src/engine/machines/locked-guests.ts';
import type { MachinePatchStage } from '../../../src/engine/context/runtime.ts';
import type { TaskFacts } from '../../../src/model/cluster/task.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { guest } from '../../builders/cluster.ts';
import { buildMachineStep, buildTestMachinePlan, buildTestPlan } from '../../builders/plans.ts';
import { BackupSite, backupTask } from '../backup-jobs/backup-site.ts';
import { formatCause } from '../../../src/model/run/cause.ts';

const turn = buildTestMachinePlan({
  machine: 'web',
  steps: [{ ...buildMachineStep('guests:upgrade'), guest: { kind: 'qemu', vmid: 101 }, usuallyS: 300 }],
});
const plainStage: MachinePatchStage = { name: 'guests', steps: {}, plan: () => Promise.resolve({ machines: [], skippedMachines: [] }) };
const locked: LockedGuest = { turn, guest: guest(101), lock: 'backup', isInBackupJob: false, isStale: false, sinceMs: 0 };

function createStage(readLock: (vmid: number) => string | undefined): MachinePatchStage {
  return { ...plainStage, readForeignLock: ({ vmid }) => Promise.resolve(readLock(vmid)) };
}

interface Situation {
  /** The lock at discovery, and now. */
  readonly locks?: readonly [string | undefined, string | undefined];
  readonly tasks?: readonly TaskFacts[] | 'unknown';
  readonly earlier?: readonly ('skipped' | 'failed')[];
  readonly isJobOver?: true;
}

const earlier = ['failed', 'skipped'] as const;
const cases: readonly (readonly [string, Situation, 'free' | 'locked' | 'in a job' | 'stale'])[] = [
  ['without a sign of a lock', { locks: [undefined, 'backup'] }, 'free'],
  ['whose lock has ended', { locks: ['backup', undefined] }, 'free'],
  ['in a running job', {}, 'in a job'],
  ['in a manual backup', { isJobOver: true }, 'locked'],
  ['with a new lock', { locks: ['backup', 'snapshot'], earlier }, 'locked'],
  ['whose last turn has failed', { earlier: ['failed'] }, 'in a job'],
  [
    'that was skipped before, and has no task',
    {
      earlier,
      tasks: [
        { ...backupTask, node: 'pve2' },
        { ...backupTask, type: 'aptupdate' },
      ],
    },
    'stale',
  ],
  ['that was skipped before, and has a task', { earlier, tasks: [{ ...backupTask, type: 'qmsnapshot', id: '101' }] }, 'in a job'],
  ['that was skipped before, beside a backup', { earlier, tasks: [backupTask] }, 'in a job'],
  [
    'that was skipped before, beside a backup and another task',
    { earlier, tasks: [{ ...backupTask, node: 'pve2' }, backupTask] },
    'in a job',
  ],
  ['with an old snapshot lock, beside a backup', { earlier, tasks: [backupTask], locks: ['snapshot', 'snapshot'] }, 'stale'],
  ['whose tasks are unknown', { earlier, tasks: 'unknown' }, 'in a job'],
];
for (const [what, { locks: [lock, lockNow] = ['backup', 'backup'], tasks = [], earlier: results, isJobOver }, expected] of cases)
  test(`a guest ${what} counts as ${expected}`, async () => {
    const guests = knownValue([guest(100), guest(101, lock === undefined ? {} : { lock })]);
    const site = await BackupSite.create({ cluster: { guests, tasks: tasks === 'unknown' ? unknownValue('timeout') : knownValue(tasks) } });
    if (isJobOver !== true) site.runJob(60);
    const unfinished = results?.map(
      (result) => ({ result, work: 'packages', run: '', cause: '', advice: [], copies: [], sinceMs: 0 }) as const,
    );
    site.context.perRun.machineRecords = Promise.resolve(isJobOver ? [] : [{ title: 'web', unfinished }]);
    const found = await findLockedGuest(
      turn,
      createStage(() => lockNow),
      site.context,
    );
    assert.deepEqual(
      found && [found.isInBackupJob, found.isStale],
      expected === 'free' ? undefined : [expected === 'in a job', expected === 'stale'],
    );
  });

test('a machine that is no guest has no lock', async () => {
  const { context } = await BackupSite.create();
  assert.equal(
    await findLockedGuest(
      buildTestMachinePlan(),
      createStage(() => 'backup'),
      context,
    ),
    undefined,
  );
});

for (const [what, guests, run, minutes] of [
  ['a stale lock', [{ isStale: true }], 600, 5],
  ['the most promising of two locks', [{ isStale: true }, {}], 600, 30],
  ['a backup job', [{ isInBackupJob: true }], 600, 120],
  ['a backup job in a short run', [{ isInBackupJob: true }], 60, 45],
] as const)
  test(`gives ${what} ${minutes} minutes`, async () => {
    const site = await BackupSite.create({
      config: { deadlines: { drain: 30, run } },
      events: [
        { type: 'plan.made', plan: buildTestPlan({ machines: [turn, { ...turn, machine: 'db' }] }) },
        { type: 'node.done', machine: 'db', stage: 'guests', packages: 1, rebooted: false, left: [] },
      ],
    });
    await site.clock.pass(120_000);
    const waiting = guests.map((fields) => ({ ...locked, ...fields }));
    assert.deepEqual(
      [
        await site.clock.drive(
          waitForAnyUnlock(
            waiting,
            createStage(() => 'backup'),
            site.context,
          ),
        ),
        site.elapsedMinutes,
      ],
      [undefined, minutes],
    );
    assert.match(site.warnings.join(), /^web: waiting .* \(backup\)$/);
  });

test('returns the first guest that becomes free', async () => {
  const site = await BackupSite.create();
  const stage = createStage((vmid) => (vmid === 102 && site.elapsedMinutes >= 3 ? undefined : 'backup'));
  const free = await site.clock.drive(waitForAnyUnlock([locked, { ...locked, guest: guest(102) }], stage, site.context));
  assert.deepEqual([free?.guest.vmid, site.elapsedMinutes], [102, 3]);
});

test('advises an unlock only outside a backup job', async () => {
  const { context } = await BackupSite.create();
  assert.match(String(formatCause(describeLastingLock(locked, context))), /on pve1: qm unlock 101$/);
  assert.doesNotMatch(String(formatCause(describeLastingLock({ ...locked, isInBackupJob: true }, context))), /unlock/);
});

test('a lasting lock has the same code inside and outside a backup job', async () => {
  const { context } = await BackupSite.create();
  const codes = [false, true].map((isInBackupJob) => describeLastingLock({ ...locked, isInBackupJob }, context).code);
  assert.deepEqual(codes, ['guest.locked', 'guest.locked']);
});
