import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspectPatchedMachine, listLateFailures, listNodeRegressions } from '../../../src/inventory/problems/inspect-damage.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { EngineHarness } from '../../engine/harness.ts';
import { createGuestWithBaseline, type GuestWithBaseline } from './damaged-guest.ts';

for (const [what, facts, expected] of [
  ['works', {}, []],
  ['is silent', undefined, ['no route']],
  ['has an unreadable package database', { dpkgAudit: unknownValue('dpkg failed') }, ['dpkg failed']],
  ['runs an unknown kernel', { kernel: unknownValue('uname failed') }, ['uname failed']],
  ['has half-installed packages', { dpkgAudit: knownValue('libc6') }, ['some packages are not fully installed']],
] as const)
  test(`a damaged node that ${what} is ${expected.length === 0 ? '' : 'not '}repaired`, async () => {
    const harness = await EngineHarness.create();
    const [, node] = harness.context.getClusterState().nodes;
    assert.ok(node?.host.answered);
    const host =
      facts === undefined
        ? ({ answered: false, code: 'unreachable', why: 'no route' } as const)
        : { ...node.host, facts: { ...node.host.facts, ...facts } };
    assert.deepEqual(await harness.drive(listNodeRegressions({ ...node, host }, false, harness.context)), expected);
  });

const changes: readonly (readonly [
  what: string,
  change: (guest: GuestWithBaseline) => unknown,
  repair: RegExp,
  late: string | undefined,
])[] = [
  ['is as before', () => undefined, /^$/, ''],
  ['has a stopped service', ({ stop }) => stop(), /^service web.service is not running$/, ''],
  ['has a failed service', ({ inside }) => inside.failedUnits.push('web.service'), /web.service has failed/, 'web.service has failed'],
  ['has given up a service', ({ remove }) => remove(), /^$/, ''],
  [
    'cannot list its containers',
    ({ harness }) =>
      harness.faults.arm({ command: 'docker ps', times: Infinity, does: { kind: 'exits', exitCode: 1, stdout: '', stderr: '' } }),
    /can no longer be read/,
    undefined,
  ],
  [
    'has half-installed packages',
    ({ harness }) => harness.faults.arm({ command: 'dpkg --audit', does: { kind: 'exits', exitCode: 0, stdout: 'libc6', stderr: '' } }),
    /not fully installed/,
    '',
  ],
];
for (const [what, change, repair, late] of changes)
  test(`inspects a guest that ${what}`, async () => {
    const guest = await createGuestWithBaseline();
    const { harness, events, turn } = guest;
    await harness.record(...events);
    change(guest);
    assert.match((await harness.drive(inspectPatchedMachine(turn.step, [], harness.context))).regressions.join(), repair);
    assert.equal((await harness.drive(listLateFailures(turn.step, harness.context)))?.join(), late);
  });
