import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../../../src/model/query-result.ts';
import type { RunEvent } from '../../../../src/model/run/event.ts';
import { waitForJobOnNode, yieldRebootToBackupJobs, yieldTurnToBackupJobs } from '../../../../src/stages/pve/rollout/backup-jobs.ts';
import { buildTestNodePlan, buildTestPlan } from '../../../builders/plans.ts';
import { BackupSite, backupTask, type BackupSiteOptions } from '../../../engine/backup-jobs/backup-site.ts';
import { buildChangeEvent, buildTurnEnd, obstacle, stoppedVm } from './turn-events.ts';
import { forRollback } from '../../../builders/run-spec.ts';
import type { Rollback } from '../../../../src/model/run/rollback.ts';

const otherTasks = [
  { ...backupTask, node: 'pve2' },
  { ...backupTask, type: 'aptupdate' },
];
const busy = { cluster: { tasks: knownValue([...otherTasks, backupTask]) } };
const rollback = { settings: forRollback({ node: 'pve1' } as Rollback) };
const window = { config: { windows: ['sun 04:00-04:50'] } };

const waits: readonly (readonly [string, BackupSiteOptions, number])[] = [
  ['a node with a running job', busy, 10],
  ['a node without a sign of one', { cluster: { tasks: knownValue(otherTasks) } }, 0],
  ['a rollback', { ...busy, ...rollback }, 0],
  ['a skipped node', { ...busy, settings: { nodeLimits: [{ ...obstacle, nodes: ['pve1'], skips: 'node' }] } }, 0],
];
for (const [what, options, minutes] of waits)
  test(`${what} waits ${minutes} minutes`, async () => {
    const site = (await BackupSite.create(options)).runJob(10);
    await site.clock.drive(waitForJobOnNode('pve1', site.context));
    assert.deepEqual(
      [site.elapsedMinutes, site.warnings[0]],
      [minutes, minutes === 0 ? undefined : 'pve1: waiting up to 2 h for the backup job that is running on pve1'],
    );
  });

const blockers = [{ check: 'tasks', severity: 'blocker', subject: 'pve1' }];
for (const [what, options, code] of [
  ['a run without windows', {}, 'check.blocked'],
  ["the timer's window", { ...window, trigger: 'timer' }, 'check.blocked'],
  ["a person's window", window, 'window.closed'],
] as const)
  test(`a job that outlasts ${what} ends in ${code}`, async () => {
    const site = (await BackupSite.create({ ...busy, ...options })).runJob(200);
    await assert.rejects(
      site.clock.drive(waitForJobOnNode('pve1', site.context)),
      (error: { code: string; blockers?: typeof blockers }) => {
        assert.deepEqual(
          [error.code, error.blockers?.map(({ check, severity, subject }) => ({ check, severity, subject }))],
          [code, code === 'check.blocked' ? blockers : undefined],
        );
        return true;
      },
    );
  });

const planned: RunEvent = {
  type: 'plan.made',
  plan: buildTestPlan({ nodePlans: [buildTestNodePlan(), buildTestNodePlan({ node: 'pve1', drained: true, steps: [] })] }),
};
const windowLost: readonly RunEvent[] = [
  { type: 'run.paused', code: 'window.closed', ...obstacle },
  { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: 'test' },
];
const turns: readonly (readonly [string, readonly RunEvent[], boolean])[] = [
  ['a drain', [planned], true],
  ['a node without a plan', [], false],
  ['a node whose guests are down', [planned, buildChangeEvent({ ...stoppedVm, home: 'pve1' })], false],
  ['a run that has lost a window', [planned, buildTurnEnd('nas', { stage: 'machines' }), ...windowLost], true],
];
for (const [what, events, expected] of turns)
  test(`${what} ${expected ? 'lets' : 'does not let'} a due job go first`, async () => {
    const site = (await BackupSite.create({ events })).scheduleJob(14);
    assert.deepEqual(
      [await site.clock.drive(yieldTurnToBackupJobs('pve1', site.context)), site.elapsedMinutes],
      [expected, expected ? 15 : 0],
    );
  });

const reboots: readonly (readonly [string, BackupSiteOptions, (site: BackupSite) => unknown, boolean, RegExp])[] = [
  ['ignores a distant job', {}, (site) => site.scheduleJob(11), false, /^$/],
  ['waits for a running job', {}, (site) => site.runJob(5), true, /^pve1: waiting/],
  ['for a rollback leaves a running job to its last checks', rollback, (site) => site.runJob(5), false, /^$/],
  [
    'for a rollback warns of unreadable jobs',
    rollback,
    (site) => (site.answers['jobs.cfg'] = 1),
    false,
    /may skip a backup job, as the jobs cannot be read/,
  ],
];
for (const [what, options, prepare, hasWaited, warnings] of reboots)
  test(`a reboot ${what}`, async () => {
    const site = await BackupSite.create(options);
    prepare(site);
    assert.equal(await site.clock.drive(yieldRebootToBackupJobs('pve1', site.context)), hasWaited);
    assert.match(site.warnings.join(), warnings);
    assert.ok(site.context.getClusterStateAgeMs() < 1000);
  });

for (const [what, yieldTo] of [
  ['a turn', yieldTurnToBackupJobs],
  ['a reboot', yieldRebootToBackupJobs],
] as const) {
  const options = { config: { deadlines: { drain: 5 } }, events: [planned] };
  test(`${what} is postponed for a job that it cannot wait for`, async () => {
    const site = (await BackupSite.create(options)).scheduleJob(9);
    await assert.rejects(
      site.clock.drive(yieldTo('pve1', site.context)),
      /"04:09:00 UTC".*proxroll resume --now --accept pve1\/backup-jobs$/,
    );
  });

  test(`${what} goes ahead of a job if a person has accepted that`, async () => {
    const accepted = [{ id: 'pve1/backup-jobs', subject: 'pve1', headline: '', atMs: 0 }];
    const events: readonly RunEvent[] = [
      planned,
      ...windowLost.slice(0, 1),
      { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: 'test', accepted },
    ];
    const site = (await BackupSite.create({ ...options, events })).scheduleJob(9);
    assert.equal(await site.clock.drive(yieldTo('pve1', site.context)), false);
  });
}
