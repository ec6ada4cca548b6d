import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { areGuestsDownForNode, findAlertObstacle } from '../../../src/engine/disruptions/alert-gate.ts';
import type { TemporaryChange } from '../../../src/model/run/temporary-change.ts';
import { EngineHarness } from '../harness.ts';

const server = '192.0.2.9:9093';

async function connect(setting: unknown = { server, wait_for: ['DiskFull'] }) {
  const config = { alertmanager: setting, deadlines: { drain: 45 } };
  const harness = await EngineHarness.create({ world: { ...threeNodeWorld, alertmanager: server }, config });
  const { alertmanager } = harness.world;
  assert.ok(alertmanager !== undefined);
  const find = (areGuestsDown: boolean) => harness.drive(findAlertObstacle(areGuestsDown, harness.context));
  /** Returns the kind of obstacle and its timeout in minutes, first with all guests up and then with guests down. */
  const judge = async () => [await find(false), await find(true)].map((found) => found && `${found.kind} ${found.timeoutMs / 60_000}`);
  return { harness, alertmanager, find, judge };
}

test('does not ask Alertmanager unless there are alerts to wait for', async () => {
  for (const setting of ['none', server]) {
    const { alertmanager, judge } = await connect(setting);
    alertmanager.goDown('stops');
    assert.deepEqual(await judge(), [undefined, undefined]);
  }
});

test('waits for a listed alert, but only briefly while guests are down', async () => {
  const { alertmanager, find, judge } = await connect();
  alertmanager.setFiring('Other', 'nas', true);
  assert.deepEqual(await judge(), [undefined, undefined]);
  alertmanager.setFiring('DiskFull', 'nas', true);
  assert.deepEqual(await judge(), ['alert 45', 'alert 2']);
  const pause = (await find(false))?.pause;
  assert.deepEqual([pause?.code, pause?.reason.headline], ['check.blocked', 'an alert is firing: DiskFull (nas)']);
});

test('waits for an unreachable Alertmanager, unless it may be one of the guests that are down', async () => {
  const { alertmanager, judge } = await connect();
  alertmanager.goDown('stops');
  assert.deepEqual(await judge(), ['alertmanager 10', undefined]);
});

test('waits for an Alertmanager that has answered since the last guest was shut down', async () => {
  const { harness, alertmanager, find, judge } = await connect();
  const vm = { vmid: 102, title: 'vm 102 (db)' };
  const leaving = { type: 'guest.leaving', ...vm, kind: 'qemu', from: 'pve2', to: 'pve2', how: 'shutdown' } as const;
  const arrived = { type: 'guest.arrived', ...vm, on: 'pve2', tookMs: 1 } as const;
  const judgeAfterOutage = async () => {
    alertmanager.goDown('stops');
    const [, whileDown] = await judge();
    alertmanager.start();
    await harness.advance(181_000);
    return whileDown;
  };
  await find(false);
  await harness.record(leaving);
  await find(true);
  await harness.record(arrived);
  assert.equal(await judgeAfterOutage(), undefined);
  await find(true);
  assert.equal(await judgeAfterOutage(), 'alertmanager 2');
});

const guest = { vmid: 102, guest: 'qemu', title: 'vm 102 (db)', home: 'pve2' } as const;

const silenced: readonly (readonly [subject: string, change: TemporaryChange, whileDown: string | undefined])[] = [
  ['vm 102 (db)', { kind: 'guest-stopped', ...guest }, undefined],
  ['vm 102 (db)', { kind: 'guest-moved', ...guest, to: 'pve3' }, 'alert 2'],
  ['pve2', { kind: 'guest-stopped', ...guest }, 'alert 2'],
];
for (const [subject, change, whileDown] of silenced)
  test(`${whileDown === undefined ? 'ignores' : 'counts'} an alert that the silence of ${subject} hides, after ${change.kind}`, async () => {
    const { harness, alertmanager, judge } = await connect();
    const matchers = [{ name: 'instance', value: 'nas', isRegex: false, isEqual: true }];
    const startsAtMs = harness.clock.now();
    alertmanager.silences.push({ id: 's1', matchers, createdBy: 'proxroll', comment: 'c', startsAtMs, endsAtMs: startsAtMs + 600_000 });
    const silence = { kind: 'silence', node: 'pve1', subject, turn: 'pve2', server, silences: [{ comment: 'c', matchers }] } as const;
    await harness.record({ type: 'change.made', change }, { type: 'change.made', change: silence });
    alertmanager.setFiring('DiskFull', 'nas', true);
    assert.deepEqual(await judge(), ['alert 45', whileDown]);
  });

const changes: readonly (readonly [title: string, TemporaryChange, nodes: readonly string[]])[] = [
  ['a stopped guest', { kind: 'guest-stopped', ...guest }, ['pve2']],
  ['a guest that HA has stopped', { kind: 'ha-stopped', ...guest, requested: 'started' }, ['pve2']],
  ['a guest that was stopped because pve3 serves its disks', { kind: 'guest-stopped', ...guest, onBehalfOf: 'pve3' }, ['pve2', 'pve3']],
  ['a guest that keeps running until the reboot', { kind: 'guest-left', ...guest }, []],
  ['a running guest that HA ignores', { kind: 'ha-stopped', ...guest, requested: 'started', keepsRunning: true }, []],
  ['a migrated guest', { kind: 'guest-moved', ...guest, to: 'pve3' }, []],
  ['HA maintenance', { kind: 'ha-maintenance', node: 'pve2' }, []],
];
for (const [title, change, nodes] of changes)
  test(`counts ${title} as an outage for: ${nodes.join(', ') || 'no node'}`, async () => {
    const harness = await EngineHarness.create();
    await harness.record({ type: 'change.made', change });
    assert.deepEqual(
      ['pve1', 'pve2', 'pve3'].filter((node) => areGuestsDownForNode(node, harness.context)),
      nodes,
    );
  });
