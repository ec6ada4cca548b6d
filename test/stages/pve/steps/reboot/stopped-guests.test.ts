/** `test/whole-runs/stopped-guests.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknownValue } from '../../../../../src/model/query-result.ts';
import type { RunEvent } from '../../../../../src/model/run/event.ts';
import type { Rollback } from '../../../../../src/model/run/rollback.ts';
import { readStoppedGuests } from '../../../../../src/stages/pve/steps/reboot/stopped-guests.ts';
import type { EngineHarness } from '../../../../engine/harness.ts';
import { addTask, createSite, dhcp, left, leftChange, planRejoin, type SiteOptions } from './stopped-guest-site.ts';

async function describeStops(harness: EngineHarness, cluster = harness.context.getClusterState()): Promise<string> {
  return (await harness.drive(readStoppedGuests('pve2', cluster, harness.context)))
    .map(
      ({ guest, cause, hasRunDuringTurn, lock }) =>
        `${guest.vmid} ${cause}${hasRunDuringTurn ? ', has run' : ''}${lock === 'backup' ? ', locked' : ''}`,
    )
    .join('; ');
}

function move(how: 'restart-migration' | 'shutdown' | 'halt', to: string, hasArrived = true): readonly RunEvent[] {
  const leaving = { type: 'guest.leaving', ...dhcp, from: 'pve3', to, how } as RunEvent;
  return hasArrived ? [leaving, { type: 'guest.arrived', ...dhcp, on: to, tookMs: 0 }] : [leaving];
}

const rollback: Rollback = { kind: 'kernel', node: 'pve2', from: '6.17.4-2-pve', to: '6.14.11-4-pve', rejects: [] };
const ranBefore = [planRejoin([110])];

const cases: readonly (readonly [string, SiteOptions, string])[] = [
  ['was stopped before the turn', { events: [planRejoin([102])] }, '110 owner'],
  ['has no baseline of running guests', { events: [planRejoin()] }, '110 owner'],
  ['does not start at boot', { guestYaml: 'on-boot: false' }, ''],
  ['has the lock of a backup', { guestYaml: 'lock: backup' }, '110 owner, locked'],
  ['has a lock that keeps it from starting', { guestYaml: 'lock: snapshot' }, ''],
  ['has an open shutdown of an earlier run', { hasOpenShutdown: true }, '110 earlier-run'],
  ['was stopped by somebody during the turn', { events: ranBefore, requests: ['start', 'stop', 'start', 'stop'] }, '110 owner, has run'],
  ['has stopped during the turn without a task', { events: ranBefore }, '110 possible-failure, has run'],
  ['has stopped after its last start', { events: ranBefore, requests: ['start', 'stop', 'start'] }, '110 possible-failure, has run'],
  [
    'the run would start after the reboot',
    { guestYaml: 'on-boot: false', events: [left], requests: ['start', 'stop'] },
    '110 owner, has run',
  ],
  ['was left to the HA manager', { guestYaml: 'ha: { state: stopped }', events: [left] }, ''],
  ['the run has stopped', { events: [{ type: 'change.made', change: { ...leftChange, kind: 'guest-stopped' } }] }, ''],
  ['the run has shut down', { events: move('shutdown', 'pve2') }, ''],
  ['the run has halted', { events: move('halt', 'pve2') }, ''],
  ['the run has moved away', { events: move('restart-migration', 'pve1') }, ''],
  ['the run has tried to move', { events: move('restart-migration', 'pve2', false) }, ''],
  [
    'the run has brought back',
    { events: [...move('restart-migration', 'pve1'), ...move('restart-migration', 'pve3'), ...move('restart-migration', 'pve2')] },
    '110 owner',
  ],
  ['has not run since the boot of a node that is rolled back', { began: { rollback } }, '110 owner'],
  ['has started on a node that is rolled back', { began: { rollback }, requests: ['start'] }, '110 possible-failure'],
  [
    'was stopped before the update that is rolled back',
    { began: { rollback: { ...rollback, baseline: { storages: [] } as never } }, requests: ['start'] },
    '110 owner',
  ],
];
for (const [what, options, expected] of cases)
  test(`${expected === '' ? 'leaves out' : `finds "${expected}" for`} a guest that ${what}`, async () => {
    assert.equal(await describeStops(await createSite(options)), expected);
  });

test('asks only about the guests of the node, and reads no tasks for those that were stopped before the turn', async () => {
  const harness = await createSite({ othersYaml: '111: { on: pve3, status: stopped }' });
  assert.deepEqual([await describeStops(harness), harness.countCommands(/111|tasks/)], ['110 owner', 0]);
  assert.equal(await describeStops(harness, { ...harness.context.getClusterState(), guests: unknownValue('no quorum') }), '');
});

test('leaves out a guest that has left the node since the cluster was read', async () => {
  const harness = await createSite();
  await harness.runByHand('pve2', 'pct', 'migrate', '110', 'pve3');
  assert.equal(await describeStops(harness), '');
});

test("does not take another guest's stop for this one's", async () => {
  const harness = await createSite({ events: [planRejoin([102, 110])], othersYaml: '102: { status: stopped }' });
  await addTask(harness, 'qmstop', 102);
  assert.equal(await describeStops(harness), '102 owner, has run; 110 possible-failure, has run');
  assert.equal(harness.countCommands(/tasks\/index/), 1);
});

test('ignores a stop from before the boot of the node', async () => {
  const harness = await createSite({ events: ranBefore });
  const stopAt = (daysAgo: number): Promise<string> => {
    const startedAt = Math.floor(harness.clock.now() / 1000 - daysAgo * 86_400)
      .toString(16)
      .toUpperCase();
    const stdout = `UPID:pve2:00001234:00005678:${startedAt}:vzshutdown:110:root@pam: ${startedAt} OK\n`;
    harness.faults.arm({ command: 'tasks/index', does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
    return describeStops(harness);
  };
  // The node has been up for about a month.
  assert.deepEqual([await stopAt(60), await stopAt(1)], ['110 possible-failure, has run', '110 owner, has run']);
});

test('lets a guest start in a rollback if the tasks cannot be read', async () => {
  const harness = await createSite({ began: { rollback } });
  harness.faults.arm({ command: 'tasks/index', does: { kind: 'exits', exitCode: 2, stdout: '', stderr: 'I/O error' } });
  assert.equal(await describeStops(harness), '110 possible-failure');
});
