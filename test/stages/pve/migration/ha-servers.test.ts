import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StepNotAllowedError } from '../../../../src/engine/errors/transient-errors.ts';
import { recordLateGuestBaselines } from '../../../../src/engine/health/recovery-gate.ts';
import { knownValue } from '../../../../src/model/query-result.ts';
import {
  moveGuestsToSuitableNodes,
  moveNameServerBeforeHaMaintenance,
  moveStorageServersBeforeHaMaintenance,
} from '../../../../src/stages/pve/migration/ha-servers.ts';
import { haMaintenanceOnHandler } from '../../../../src/stages/pve/steps/ha/ha-maintenance.ts';
import { EngineHarness, runInlineScenario } from '../../../engine/harness.ts';
import { buildTestNodePlan, buildTestPlan } from '../../../builders/plans.ts';
import { executeStep } from '../../../../src/engine/steps/execute-step.ts';

const step = { id: 'pve/pve2/maintenance-on', kind: 'maintenance-on', machine: 'pve2', why: '' } as const;
const dropped = { command: 'crm-command migrate', does: { kind: 'exits', exitCode: 0, stdout: '', stderr: '' } } as const;

function createNameServers(yaml = '', memory = '2GiB', otherNode = ''): Promise<EngineHarness> {
  return begin(`
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\\nnameserver 10.98.0.111\\n" } }
  pve2: { memory: 512GiB }
  ${otherNode}
guests:
  110: { kind: lxc, name: dns1, on: pve2, memory: ${memory}, ha: {}, inside: { services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, memory: ${memory}, ha: {}, inside: { services: [unbound.service] } }
${yaml}`);
}

async function createBackupServer({ failback = true, returns = true, yaml = '' } = {}): Promise<EngineHarness> {
  const harness = await begin(`
guests:
  109: { kind: lxc, name: wiki, on: pve2, ha: {} }
  110:
    { name: pbs, kind: lxc, on: pve2, ha: { failback: ${failback} },
      inside: { product: pbs, services: [proxmox-backup.service, proxmox-backup-proxy.service], stores: { tank: '' } } }
config: { return_guests: ${returns}, machines: { backup: { kind: pbs, vmid: 110, name: pbs } } }
${yaml}`);
  // The executor takes the baselines before it runs a step.
  await harness.drive(recordLateGuestBaselines(step, harness.context.getClusterState(), harness.context));
  return harness;
}

async function begin(yaml: string): Promise<EngineHarness> {
  const harness = await EngineHarness.fromScenario(yaml);
  await harness.startStep(step);
  return harness;
}

const enable = (harness: EngineHarness) => harness.drive(haMaintenanceOnHandler.run(step, { services: [] }, harness.context));
const listRequests = ({ changingCommands }: EngineHarness) =>
  changingCommands.map((line) => line.replace(/^pve1: ha-manager crm-command (node-maintenance )?/, ''));
const listMoved = ({ context }: EngineHarness) =>
  context.state().temporaryChanges.flatMap((change) => (change.kind === 'ha-moved' ? [`${change.vmid} from ${change.home}`] : []));

async function moveNameServer(harness: EngineHarness): Promise<void> {
  await harness.drive(moveNameServerBeforeHaMaintenance(step, harness.context));
}

test('moves one of two name servers, and checks the cluster again once it has left', async () => {
  const harness = await createNameServers();
  await moveNameServer(harness);
  assert.deepEqual(
    [listRequests(harness), listMoved(harness), harness.world.guest(110).node],
    [['migrate ct:110 pve3'], ['110 from pve2'], 'pve3'],
  );
});

test('does not begin maintenance if another node goes down while the name server moves', async () => {
  const harness = await createNameServers('', '2GiB', 'pve4: { memory: 4GiB }');
  await harness.record({ type: 'steps.planned', wave: 'before:pve2', steps: [step] });
  harness.beforeCommand(/crm-command migrate/, () => harness.after(0, () => harness.world.cut('pve4', true)));
  await assert.rejects(harness.drive(executeStep(step, harness.context)), { code: 'check.blocked', message: /pve4 is offline/ });
  assert.equal(harness.countCommands(/node-maintenance/), 0);
});

test('moves no name server while one is already leaving', async () => {
  const harness = await createNameServers();
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'migrate', 'ct:111', 'pve3');
  await harness.advance(9000);
  await moveNameServer(harness);
  assert.deepEqual(listRequests(harness), []);
});

test('moves no name server that an HA rule ties to the other', async () => {
  const harness = await createNameServers(`ha: { rules: [{ services: ['ct:110', 'ct:111'], affinity: positive }] }`);
  await moveNameServer(harness);
  assert.deepEqual(listRequests(harness), []);
});

test('moves a name server only to a node from which HA would not bring it back', async () => {
  const harness = await createNameServers(
    `ha: { rules: [{ services: ['ct:110'], nodes: [pve1, pve2, pve3], priorities: { pve1: 2, pve2: 2, pve3: 1 } }] }`,
  );
  await moveNameServer(harness);
  assert.deepEqual(listRequests(harness), ['migrate ct:110 pve1']);
});

test('holds maintenance back while no node has room for a name server', async () => {
  const harness = await createNameServers('', '200GiB');
  await assert.rejects(enable(harness), { message: 'a name server must leave first, and no node can take ct 110 (dns1) or ct 111 (dns2)' });
});

test('holds maintenance back if the HA manager has not begun the move after a minute', async () => {
  const harness = await createNameServers();
  harness.faults.arm(dropped);
  await assert.rejects(enable(harness), { message: 'the name server ct 110 (dns1) must leave first, and its move to pve3 has not begun' });
  assert.equal(Math.round(harness.elapsedMs / 60_000), 1);
});

test('tries a failed move again once the name server runs, and then pauses and takes the change back', async () => {
  const harness = await createNameServers('config: { attempts: { guest: 2 } }');
  harness.world.guest(110).refusal = 'it is busy';
  await assert.rejects(enable(harness), StepNotAllowedError);
  assert.deepEqual([harness.world.guest(110).up, listMoved(harness)], [true, ['110 from pve2']]);
  await assert.rejects(enable(harness), { code: 'drain.refused' });
  assert.deepEqual(
    [listRequests(harness), listMoved(harness), harness.listEvents('change.made').length],
    [['migrate ct:110 pve3', 'migrate ct:110 pve3'], [], 1],
  );
});

test('counts the failed moves of each name server separately, and says what to do', async () => {
  const harness = await createNameServers('config: { attempts: { guest: 2 } }');
  harness.context.perRun.failedMovesAhead = [111];
  harness.world.guest(110).refusal = 'it is busy';
  await assert.rejects(enable(harness), StepNotAllowedError);
  await assert.rejects(enable(harness), { message: /move one of the name servers yourself; then: proxroll resume/ });
});

const dns1 = { vmid: 110, guest: 'lxc', title: 'ct 110 (dns1)' } as const;

for (const change of [
  { kind: 'ha-moved', ...dns1, home: 'pve1' },
  { kind: 'guest-left', ...dns1, home: 'pve2' },
] as const)
  test(`keeps the earlier change ${change.kind} from ${change.home} if the move of a name server fails`, async () => {
    const harness = await createNameServers('config: { attempts: { guest: 1 } }');
    await harness.recordChanges(change);
    harness.world.guest(110).refusal = 'it is busy';
    await assert.rejects(moveNameServer(harness), { code: 'drain.refused' });
    assert.deepEqual(harness.context.state().temporaryChanges, [change]);
  });

test('moves a name server to the node that the plan has chosen', async () => {
  const harness = await createNameServers();
  const out = [{ vmid: 110, title: 'ct 110 (dns1)', from: 'pve2', to: 'pve1', bytes: 0 }];
  const disrupts = [110, 111].map((vmid) => ({ vmid, title: '', effect: 'restart' }) as const);
  await harness.record({ type: 'plan.made', plan: buildTestPlan({ nodePlans: [buildTestNodePlan({ steps: [step], out, disrupts })] }) });
  await moveNameServer(harness);
  assert.deepEqual(listRequests(harness), ['migrate ct:110 pve1']);
});

test('waits only for guests that it has moved and that are still on the node', async () => {
  const harness = await createNameServers();
  const { world } = harness;
  await harness.recordChanges({ kind: 'ha-moved', ...dns1, home: 'pve2' }, { kind: 'ha-moved', ...dns1, vmid: 111, home: 'pve1' });
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'migrate', 'ct:110', 'pve3');
  await harness.advance(90_000);
  for (const vmid of [110, 111]) {
    world.guests.halt(world.guest(vmid), 'crash');
    Object.assign(world.ha.services.find(`ct:${vmid}`) ?? {}, { work: 'running' });
  }
  const { takenAtMs } = harness.context.getClusterState();
  await moveNameServer(harness);
  assert.deepEqual([harness.elapsedMs < 120_000, harness.context.getClusterState().takenAtMs], [true, takenAtMs]);
});

for (const guest of ['runs under HA', 'has been taken out of HA'])
  test(`reads the cluster again, without waiting, if a guest that was to move ahead is still there and ${guest}`, async () => {
    const harness = await createNameServers(`ha: { rules: [{ services: ['ct:110', 'ct:111'], affinity: positive }] }`);
    await harness.recordChanges({ kind: 'ha-moved', ...dns1, home: 'pve2' });
    if (guest !== 'runs under HA') harness.world.ha.services.remove('ct:110');
    const { takenAtMs } = harness.context.getClusterState();
    await moveNameServer(harness);
    assert.deepEqual([harness.elapsedMs < 30_000, harness.context.getClusterState().takenAtMs > takenAtMs], [true, true]);
  });

test('follows the move of a name server to its end although the administrator pauses', async () => {
  const harness = await createNameServers();
  harness.beforeCommand(/crm-command migrate/, () => harness.request('pause'));
  await moveNameServer(harness);
  assert.equal(harness.world.guest(110).node, 'pve3');
});

test('sends no command if the node has no server', async () => {
  const harness = await begin('guests: { 102: { ha: {} } }');
  await moveNameServer(harness);
  await harness.drive(moveStorageServersBeforeHaMaintenance(step, harness.context));
  assert.deepEqual(harness.commands, []);
});

for (const [state, waitedMinutes] of [
  ['starting', 4],
  ['error', 0],
  ['stopped', 0],
] as const)
  test(`waits ${waitedMinutes} minutes for a guest that was to move ahead and is down, if HA shows it as ${state}`, async () => {
    const harness = await createNameServers();
    const { world } = harness;
    await harness.recordChanges({ kind: 'ha-moved', vmid: 110, guest: 'lxc', title: 'ct 110 (dns1)', home: 'pve2' });
    const service = world.ha.services.find('ct:110') ?? assert.fail('no service');
    world.guests.halt(world.guest(110), 'crash');
    Object.assign(service, { starting: { work: 'running' }, error: { state }, stopped: { state, requested: state } }[state]);
    let askedAtMs: number | undefined;
    harness.beforeCommand(/crm-command migrate/, () => void (askedAtMs ??= harness.elapsedMs));
    await (state === 'starting' ? moveNameServer(harness) : assert.rejects(moveNameServer(harness), /has not begun/));
    assert.equal(Math.round((askedAtMs ?? harness.elapsedMs) / 60_000), waitedMinutes);
  });

for (const [failback, returns, moved] of [
  [true, false, ['110 from pve2']],
  [false, true, ['110 from pve2']],
  [false, false, []],
] as const)
  test(`moves a backup server ahead, with failback: ${failback} and return_guests: ${returns}`, async () => {
    const harness = await createBackupServer({ failback, returns });
    await enable(harness);
    assert.deepEqual([listRequests(harness), listMoved(harness)], [['migrate ct:110 pve3', 'enable pve2'], moved]);
  });

test('does not move a backup server after the administrator has paused the run', async () => {
  const harness = await createBackupServer();
  await harness.drive(harness.request('pause'));
  await assert.rejects(enable(harness), { code: 'asked' });
  assert.deepEqual(listRequests(harness), []);
});

test('does not ask again for a backup server that has begun to leave', async () => {
  const harness = await createBackupServer();
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'migrate', 'ct:110', 'pve1');
  await harness.advance(9000);
  await enable(harness);
  assert.deepEqual(listRequests(harness), ['enable pve2']);
});

test('restarts a name server that cannot leave only twice, also if it would not have been moved back', async () => {
  await runInlineScenario(`
intent: The failed moves of a name server must count although the journal does not list them
world: three-nodes
due: [pve2]
nodes: { pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\\nnameserver 10.98.0.111\\n" } } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, ha: { failback: false }, inside: { services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, ha: { failback: false }, inside: { services: [unbound.service] } }
config: { return_guests: false }
do: [{ when: start, guest: 110, does: refuses-migration }]
expect:
  run: paused
  pause: drain.refused
  guests: { each: { running: true }, 110: { interruptions: 2 }, 111: { interruptions: 0 } }`);
});

const newer = '{ installed: { pve-manager: 9.3.1 }, pending: [], memory: 256GiB }';

async function moveToSuitableNodes(harness: EngineHarness): Promise<readonly string[]> {
  await harness.drive(moveGuestsToSuitableNodes(step, harness.context.getClusterState(), harness.context));
  return listRequests(harness);
}

/** The guests of pve2 could not return from pve1. */
const createOneWayTarget = (guests: string, settings = '') =>
  begin(`nodes: { pve1: ${newer} }\nguests: { ${guests} }\nconfig: { ${settings} }`);

test('moves only the HA guests that are to migrate, to a node from which they can return', async () => {
  const others = '105: { on: pve2, ha: {} }, 106: { on: pve2, ha: { state: ignored } }';
  const harness = await createOneWayTarget(`104: { on: pve2, ha: {} }, ${others}`, 'guests: { policy: { 105: shutdown } }');
  assert.deepEqual([await moveToSuitableNodes(harness), listMoved(harness)], [['migrate vm:104 pve3'], ['104 from pve2']]);
});

test('does not ask again for a guest that has begun to leave', async () => {
  const harness = await createOneWayTarget('104: { on: pve2, ha: {} }');
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'migrate', 'vm:104', 'pve3');
  await harness.advance(9000);
  assert.deepEqual(await moveToSuitableNodes(harness), []);
});

test('leaves the choice to the HA manager if it drops the move and no node would refuse the guest', async () => {
  const harness = await createOneWayTarget('104: { on: pve2, ha: {} }');
  harness.faults.arm(dropped);
  await assert.doesNotReject(moveToSuitableNodes(harness));
});

test('sends no command if all nodes have the same versions', async () => {
  const harness = await begin('guests: { 104: { on: pve2, ha: {} } }');
  await moveToSuitableNodes(harness);
  assert.deepEqual(harness.commands, []);
});

/** pve1 and pve4 are too old for the guest. */
const createRefusingTargets = () =>
  begin(`
nodes: { pve2: ${newer}, pve3: ${newer}, pve4: {} }
guests: { 104: { on: pve2, ha: {}, config: { meta: 'rtime=1795000000000,uid=bbbbbbbbbbbbbbbbbbbb' } } }`);

test('moves a guest that older nodes would refuse', async () => {
  assert.deepEqual(await moveToSuitableNodes(await createRefusingTargets()), ['migrate vm:104 pve3']);
});

test('holds maintenance back if the move of such a guest has not begun', async () => {
  const harness = await createRefusingTargets();
  harness.faults.arm(dropped);
  await assert.rejects(moveToSuitableNodes(harness), {
    message: /^vm 104.* must leave first, because the HA manager could pick pve1 or pve4 /,
  });
});

for (const [title, fields, requests] of [
  ['avoids a node that this run has repaired', { openAreas: ['kernel-log'] }, ['migrate vm:104 pve1']],
  ['does not avoid a node that an earlier run has repaired', { openAreas: ['kernel-log'], run: 'earlier' }, []],
  ['does not avoid a healthy node that this run has patched', {}, []],
] as const)
  test(title, async () => {
    const harness = await begin('guests: { 104: { on: pve2, ha: {} } }');
    const { run } = harness.context.state();
    const kernels = [{ node: 'pve3', kernel: '6.14.11-4-pve', run, stage: 'verified', bootId: 'a', companions: [], ...fields }];
    Object.assign(harness.context.getClusterState(), { updateTrials: knownValue({ kernels, canaries: [] }) });
    assert.deepEqual(await moveToSuitableNodes(harness), requests);
  });
