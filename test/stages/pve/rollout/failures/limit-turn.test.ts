import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getAcceptanceId } from '../../../../../src/gates/admission/acceptable-findings.ts';
import { runPreflightChecks } from '../../../../../src/stages/pve/preflight-checks/preflight.ts';
import type { RunEvent } from '../../../../../src/model/run/event.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import type { Finding } from '../../../../../src/model/run/finding.ts';
import { node } from '../../../../builders/cluster.ts';
import type { NodeLimit } from '../../../../../src/model/run/node-limit.ts';
import { PauseError, type PauseCode } from '../../../../../src/model/run/pause.ts';
import { findStricterLimit, undoRebootPreparation } from '../../../../../src/stages/pve/rollout/failures/limit-turn.ts';
import { ChecksBlockedError, createBlockedPause } from '../../../../../src/stages/pve/steps/blocked-pause.ts';
import { EngineHarness } from '../../../../engine/harness.ts';
import {
  buildBlocker,
  buildChangeEvent,
  buildLimitEvent,
  buildStepEvents,
  buildTurnEnd,
  createTimerRun,
  guardSet,
  nooutSet,
  obstacle,
  osdsStopped,
  stoppedVm,
} from '../turn-events.ts';
import { describeFailure, respondToFailure } from '../../../../../src/stages/pve/rollout/failures/failed-turn.ts';
import { decideFailureResponse } from '../../../../../src/stages/pve/rollout/failures/failure-response.ts';
import { withPlainText } from '../../../../support/plain-text.ts';

const db = { vmid: 102, kind: 'qemu', title: 'vm 102 (db)' } as const;
const buildPause = (code: PauseCode): PauseError => new PauseError(code, { ...obstacle, advice: (retryCommand) => retryCommand });
const stuck = buildPause('drain.refused');
const hookFailed = buildPause('hook.failed');
const unsafe = buildPause('reboot.unsafe');
const trialFailed = buildPause('trial.failed');
const noMemory = createBlockedPause([buildBlocker('memory')]);
const noSpace = createBlockedPause([buildBlocker('root-space')]);
const upgraded = buildStepEvents('upgrade', 'done');
const rebootPlanned = buildStepEvents('reboot', 'planned');
const limited = buildLimitEvent('reboot');
const patched = buildTurnEnd('pve3');
const underHa = 'guests: { 102: { ha: {} }, 104: { kind: qemu, name: app, on: pve2 } }';
const twoGuests = 'guests: { 104: { kind: qemu, name: app, on: pve2 } }';

function failOperation(
  how: 'live-migration' | 'start' | 'shutdown',
  more: { isTargetSuspect?: true; mayStop?: true } = {},
): readonly RunEvent[] {
  return [
    { type: 'guest.leaving', ...db, from: 'pve2', to: how === 'shutdown' ? 'pve2' : 'pve3', how },
    { type: 'guest.stays', ...db, on: 'pve2', detail: 'it failed', ...more },
  ];
}

function runGuestHook(exitCode: number): readonly RunEvent[] {
  const subject = {
    kind: 'guest',
    name: 'db',
    title: db.title,
    turn: 'pve2',
    guest: { vmid: 102, kind: 'qemu', node: 'pve2', tags: [] },
  } as const;
  return [
    { type: 'hook.started', hook: 'flush', phase: 'before', subject, command: ['/bin/flush'], timeoutMs: 1000 },
    { type: 'hook.ended', number: 1, result: { kind: 'exited', exitCode }, output: [], leftovers: [] },
  ];
}

async function findNewLimit(error: PauseError, events: readonly RunEvent[], yaml?: string): Promise<NodeLimit | undefined> {
  const harness = await createTimerRun(events, yaml);
  harness.events.length = 0;
  const isLimited = decideFailureResponse(describeFailure(error, 'pve2', harness.context)).kind === 'limit';
  if (isLimited) await harness.drive(respondToFailure(error, 'pve2', harness.context.getClusterState(), harness.context));
  const limit = harness.listEvents('warned')[0]?.limit;
  assert.equal(isLimited, limit !== undefined);
  return limit;
}

const refusedByTarget = failOperation('live-migration', { isTargetSuspect: true });
const cases: readonly (readonly [string, PauseError, readonly RunEvent[], NodeLimit['skips'] | undefined, string?])[] = [
  ['a silent host', new PauseError('host.silent', obstacle), [], undefined],
  ['too little memory', noMemory, buildStepEvents('upgrade', 'planned'), 'reboot'],
  ['too little memory during the upgrade', noMemory, buildStepEvents('upgrade', 'started'), undefined],
  ['too little memory after the upgrade', noMemory, upgraded, 'reboot'],
  ['too little memory during the reboot', noMemory, buildStepEvents('reboot', 'started'), undefined],
  ['too little memory for a skipped node', noMemory, [buildLimitEvent('node')], undefined],
  ['a full disk', noSpace, rebootPlanned, 'node'],
  ['a full disk after the upgrade', noSpace, upgraded, undefined],
  ['a full disk in the second half of the turn', noSpace, [{ type: 'steps.planned', wave: 'after:pve2', steps: [] }], undefined],
  ['a degraded pool after the upgrade', createBlockedPause([buildBlocker('zfs')]), upgraded, undefined],
  [
    'a further blocker on another node',
    new ChecksBlockedError([buildBlocker('memory'), buildBlocker('memory', 'pve3')], obstacle),
    [],
    undefined,
  ],
  ['a failed kernel trial', trialFailed, [...upgraded, ...rebootPlanned, nooutSet], 'reboot'],
  ['an unsafe reboot', unsafe, runGuestHook(1), 'node'],
  ['an unsafe reboot with its alert set', unsafe, [guardSet], undefined],
  ['an unsafe reboot with stopped OSDs', unsafe, [osdsStopped], undefined],
  ['a failed hook of a skipped node', hookFailed, [buildLimitEvent('node')], undefined],
  ['a failed hook after an upgrade in place', hookFailed, upgraded, undefined],
  ['a second obstacle after the upgrade', hookFailed, [limited, ...upgraded, ...rebootPlanned], undefined],
  ["a guest's hook that refuses", hookFailed, runGuestHook(1), 'reboot'],
  ["a guest's hook that refuses again", hookFailed, [limited, ...runGuestHook(1)], 'node'],
  ["a failed hook after a guest's has passed", hookFailed, runGuestHook(0), 'node'],
  ['a second failed drain', stuck, [limited], undefined],
  ['a migration that fails at its source', stuck, [patched, ...failOperation('live-migration')], 'reboot'],
  ['a failed migration to an unchanged node', stuck, [buildTurnEnd('pve3', { packages: 0 }), ...refusedByTarget], 'reboot'],
  ['a failed migration to a patched node', stuck, [patched, ...refusedByTarget], 'node'],
  ['a failed migration to a rebooted node', stuck, [buildTurnEnd('pve3', { packages: 0, rebooted: true }), ...refusedByTarget], 'node'],
  ['a failed migration between patched nodes', stuck, [patched, ...upgraded, ...refusedByTarget], 'reboot'],
  ['a failed start on a patched node', stuck, [patched, ...failOperation('start', { isTargetSuspect: true })], undefined],
  ['a stuck HA guest on the first node', stuck, [buildTurnEnd('nas', { stage: 'machines' })], 'reboot', underHa],
  ['a stuck HA guest after a patched node', stuck, [patched], 'node', underHa],
];
for (const [what, error, events, expected, yaml] of cases)
  test(`${what} ${expected === undefined ? 'sets no limit' : `skips the ${expected}`}`, async () => {
    assert.equal((await findNewLimit(error, events, yaml))?.skips, expected);
  });

test("a person's run is never limited", async () => {
  const harness = await EngineHarness.create();
  assert.equal(decideFailureResponse(describeFailure(stuck, 'pve2', harness.context)).kind, 'pause');
});

const common = { ...obstacle, nodes: ['pve2'], advice: 'proxroll run --node pve2' };
const stuckDb = { vmid: 102, method: 'live-migration' };

test('keeps a retry from restarting the same guests for a failed hook', async () => {
  const restarted = failOperation('shutdown');
  assert.deepEqual(withPlainText(await findNewLimit(hookFailed, [])), { ...common, skips: 'node' });
  assert.deepEqual(withPlainText(await findNewLimit(hookFailed, restarted)), { ...common, skips: 'node', isLasting: true });
  assert.deepEqual(withPlainText(await findNewLimit(hookFailed, [...restarted, ...runGuestHook(1)], twoGuests)), {
    ...common,
    skips: 'reboot',
    stuckGuests: [stuckDb],
  });
});

test('blames the guest whose move has failed', async () => {
  assert.deepEqual(withPlainText(await findNewLimit(stuck, failOperation('live-migration'), twoGuests)), {
    ...common,
    skips: 'reboot',
    stuckGuests: [stuckDb],
  });
});

test('blames a locked guest', async () => {
  const limit = await findNewLimit(stuck, [], 'guests: { 104: { kind: qemu, name: app, on: pve2, lock: backup } }');
  assert.deepEqual(
    limit?.stuckGuests?.map(({ vmid, lock }) => [vmid, lock]),
    [[104, 'backup']],
  );
});

test('otherwise blames all guests that had yet to move', async () => {
  const limit = await findNewLimit(stuck, [], `${twoGuests}\nconfig: { guests: { policy: { 104: shutdown } } }`);
  assert.deepEqual(limit?.stuckGuests, [stuckDb]);
});

test('waits almost a week before it repeats an ignored shutdown', async () => {
  const limit = await findNewLimit(stuck, failOperation('shutdown', { mayStop: true }));
  assert.deepEqual(limit?.stuckGuests, [{ ...stuckDb, mayStop: true }]);
  assert.match(new Date(limit.notBeforeMs ?? 0).toISOString(), /^2026-03-07T16:00/);
});

test('calling off a reboot unsets noout, and leaves the guests until the node is verified', async () => {
  const harness = await createTimerRun(
    [nooutSet, buildChangeEvent(stoppedVm)],
    'nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2] } }',
  );
  await harness.drive(undoRebootPreparation('pve2', harness.context));
  assert.deepEqual(harness.context.state().temporaryChanges, [stoppedVm]);
});

const [oldKernel, newKernel] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const unbuiltDriver: Finding = {
  ...buildBlocker('next-boot'),
  key: { kind: 'dkms', names: [`r8168@${newKernel}`, 'nvidia@6.17.2-1-pve'] },
};
const withHeaders = (...headers: readonly string[]) =>
  node('pve2', { facts: { dkms: knownValue({ builds: [], modules: [], loaded: [], headers }) } });

for (const [what, blockers, pve2, expected] of [
  ['lacks the headers of its new kernel', [unbuiltDriver], withHeaders(oldKernel), 'reboot'],
  ['has those headers', [unbuiltDriver], withHeaders(oldKernel, newKernel), undefined],
  ['has another problem too', [unbuiltDriver, buildBlocker('memory')], withHeaders(oldKernel), undefined],
  ['does not say which headers it has', [unbuiltDriver], node('pve2', { facts: { dkms: unknownValue('it failed') } }), undefined],
  ['has no DKMS', [unbuiltDriver], node('pve2'), undefined],
] as const)
  test(`a driver that was not built ${expected === undefined ? 'pauses the run' : 'skips the reboot'} if the upgraded node ${what}`, async () => {
    const { context } = await createTimerRun(upgraded);
    const cluster = { ...context.getClusterState(), nodes: [node('pve1'), pve2, node('pve3')] };
    const error = new ChecksBlockedError(blockers, { ...obstacle, suspects: ['pve2'] });
    assert.equal(findStricterLimit(error, 'pve2', { ...context, getClusterState: () => cluster })?.skips, expected);
  });

test('does not offer to accept a finding in a resume, because the run goes on', async () => {
  const installed = `{ dkms: 3.2.2-1, r8168-dkms: 8.055.00-1, proxmox-headers-${oldKernel}: 6.14.11-4 }`;
  const { context } = await createTimerRun([], `nodes: { pve2: { kernels: [${newKernel}], installed: ${installed} } }`);
  const scope = { when: 'before-node', node: 'pve2', run: context.state().run, temporaryChanges: [], reboots: true } as const;
  const findings = runPreflightChecks(context.getClusterState(), context.runtime.config, scope);
  const driver = findings.find(({ key }) => key?.kind === 'dkms') ?? assert.fail('the driver is not reported');
  const offered = { ...driver, id: getAcceptanceId(driver) ?? '', advice: 'proxroll resume --accept' };
  const error = new ChecksBlockedError([{ ...buildBlocker('memory'), advice: 'free memory' }, offered], obstacle);
  const advice = String(findStricterLimit(error, 'pve2', context)?.advice);
  assert.match(advice, /^free memory; .*headers/);
  assert.doesNotMatch(advice, /--accept/);
});

test('a guest that an earlier run could not move either casts no doubt on the update', async () => {
  const harness = await createTimerRun([patched, ...refusedByTarget]);
  const failedDrain = { atMs: 1, headline: 'it is stuck', advice: '', guests: [stuckDb] };
  harness.disk.files.set('inventory/machines.json', JSON.stringify({ machines: [{ title: 'pve2', failedDrain }] }));
  await harness.drive(respondToFailure(stuck, 'pve2', harness.context.getClusterState(), harness.context));
  assert.equal(harness.listEvents('warned')[0]?.limit?.skips, 'reboot');
});

test('one ignored shutdown among the stuck guests delays the next drain', async () => {
  const limit = await findNewLimit(
    stuck,
    failOperation('shutdown', { mayStop: true }),
    'guests: { 104: { kind: qemu, name: app, on: pve2, lock: backup } }',
  );
  assert.deepEqual([limit?.stuckGuests?.length, limit?.notBeforeMs !== undefined], [2, true]);
});
