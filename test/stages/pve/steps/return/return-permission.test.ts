import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MoveGuestsBackStep, Step } from '../../../../../src/model/plan/step.ts';
import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import {
  assertHaReturnMayBegin,
  assertNodeMayTakeHaGuests,
  createNodeHealthReader,
  readRequestDuringReturn,
} from '../../../../../src/stages/pve/steps/return/return-permission.ts';
import { EngineHarness } from '../../../../engine/harness.ts';

const maintenanceOff = { id: 'pve/pve2/maintenance-off', kind: 'maintenance-off', machine: 'pve2', why: '' } as Step;
const closedWindow = "time_zone: UTC, windows: ['mon 01:00-02:00']";
const containers = '110: { kind: lxc, name: dns, on: pve2, ha: {} }, 111: { kind: lxc, name: vpn, on: pve2, ha: {} }';

/** The HA manager has moved the guests off pve2 for its maintenance. */
async function createMaintenance(guests: string, settings = ''): Promise<EngineHarness> {
  const harness = await EngineHarness.fromScenario(`guests: { ${guests} }\nconfig: { ${settings} }`);
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'node-maintenance', 'enable', 'pve2');
  await harness.advance(300_000);
  return harness;
}

const beginReturn = (harness: EngineHarness, step = maintenanceOff) => assertHaReturnMayBegin(step, harness.context);

test('lets HA guests return inside a window, without reading the cluster', async () => {
  const harness = await createMaintenance(containers);
  await harness.drive(beginReturn(harness));
  assert.deepEqual(harness.commands, []);
});

test('keeps the maintenance outside the windows if its end would restart containers, unless the run is cancelled or reverting', async () => {
  const harness = await createMaintenance(containers, closedWindow);
  const { code, reason } = await harness.driveToPause(beginReturn(harness));
  assert.equal(code, 'window.closed');
  assert.match(JSON.stringify(reason), /pve2 stays in HA maintenance, because HA would restart ct 110 \(dns\), ct 111 \(vpn\)/);
  await harness.drive(beginReturn(harness, { ...maintenanceOff, id: 'put-back/pve2/maintenance-off' }));
  await harness.drive(harness.request('cancel'));
  await harness.drive(beginReturn(harness));
});

test('ends the maintenance outside the windows if only VMs return, or containers without failback', async () => {
  const harness = await createMaintenance('110: { on: pve2, ha: {} }, 111: { kind: lxc, on: pve2, ha: { failback: false } }', closedWindow);
  await assert.doesNotReject(harness.drive(beginReturn(harness)));
});

test('keeps the maintenance after a request to pause, unless it has ended already', async () => {
  const harness = await createMaintenance('110: { on: pve2, ha: {} }');
  await harness.drive(harness.request('pause'));
  assert.equal((await harness.driveToPause(beginReturn(harness))).code, 'asked');
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'node-maintenance', 'disable', 'pve2');
  await harness.advance(120_000);
  await harness.drive(beginReturn(harness));
});

const haStopped = (home: string): TemporaryChange => ({
  kind: 'ha-stopped',
  vmid: 110,
  guest: 'qemu',
  title: 'vm 110',
  home,
  requested: 'started',
});

test('keeps a node that has failed its checks in maintenance, unless one of its HA guests has to start', async () => {
  const harness = await EngineHarness.fromScenario('guests: {}');
  assertNodeMayTakeHaGuests('pve2', harness.context);
  await harness.recordChanges(haStopped('pve3'), { kind: 'guest-stopped', vmid: 102, guest: 'qemu', title: 'vm 102', home: 'pve2' });
  await harness.record({ type: 'run.paused', step: 'pve/pve2/rejoin', code: 'rejoin.deadline', headline: '', evidence: '', advice: '' });
  assert.throws(() => assertNodeMayTakeHaGuests('pve2', harness.context), {
    code: 'rejoin.deadline',
    reason: {
      headline: 'pve2 stays in HA maintenance',
      evidence: 'pve2 has failed the checks after its reboot, so no running guest is sent there',
      advice: 'repair pve2 first',
    },
  });
  await harness.recordChanges({ ...haStopped('pve2'), vmid: 111 } as TemporaryChange);
  assertNodeMayTakeHaGuests('pve2', harness.context);
});

for (const [request, ofNode, ofGuests] of [
  ['pause', 'pause', 'nothing'],
  ['stop', 'stop', 'stop'],
  ['cancel', 'stop', 'stop'],
] as const)
  test(`a revert step reads a request to ${request} as ${ofNode}, and as ${ofGuests} if it names its guests`, async () => {
    const harness = await EngineHarness.fromScenario('guests: {}');
    const step: MoveGuestsBackStep = { id: 'put-back/pve2/return', kind: 'return', machine: 'pve2', why: '' };
    const context = { ...harness.context, readControlRequest: () => Promise.resolve('nothing' as const) };
    await harness.drive(harness.request(request));
    assert.equal(await harness.drive(readRequestDuringReturn(step, context)), ofNode);
    assert.equal(await harness.drive(readRequestDuringReturn({ ...step, vmids: [102] }, context)), ofGuests);
  });

test("uses a node's verification, and then each verdict, for 30 seconds", async () => {
  const harness = await EngineHarness.fromScenario('guests: {}');
  const readHealth = createNodeHealthReader(harness.context);
  const isReadAfter = async (ms: number, node = 'pve2') => {
    await harness.advance(ms);
    const before = harness.commands.length;
    await harness.drive(readHealth(node));
    return harness.commands.length > before;
  };
  const before = { bootId: 'b0', failedUnits: [], activeServices: [], storages: [] };
  await harness.finishStep({ id: 'pve/pve2/rejoin', kind: 'rejoin', machine: 'pve2', why: '', before });
  assert.deepEqual(
    [await isReadAfter(29_000), await isReadAfter(1000), await isReadAfter(29_000), await isReadAfter(1000)],
    [false, true, false, true],
  );
  assert.equal(await harness.drive(createNodeHealthReader(harness.context)('pve3')), undefined);
});
