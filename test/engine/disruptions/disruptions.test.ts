import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { runBeforeHooks } from '../../../src/engine/hooks/run-hooks.ts';
import {
  beginGuestDisruption,
  beginStepDisruptions,
  endAllDisruptions,
  endDisruptionsOfEvacuatedGuests,
  endTurnDisruptions,
  getTurnOutcomeForHooks,
} from '../../../src/engine/disruptions/disruptions.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import type { MachineStep, Step } from '../../../src/model/plan/step.ts';
import { mapQueryResult, unknownValue, valueOrDefault } from '../../../src/model/query-result.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { wholeRunSubject } from '../../../src/model/hooks/hook.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { EngineHarness } from '../harness.ts';
import type { MachineStepName } from '../../../src/model/plan/machine-steps.ts';

const { world } = parseScenario(
  `
intent: It must run
world: three-nodes
alertmanager: 192.0.2.9:9093
nodes:
  pve1:
    files: { /usr/local/sbin/pass: &pass "#!/bin/sh", /tmp/pass: *pass, /usr/local/sbin/fail: "#!/bin/sh\\nexit 1" }
guests:
  102: { config: { agent: '1' }, inside: {} }
  120: { kind: lxc, name: dns, on: pve2 }
expect: { run: finished }`,
  'scenario.yaml',
);
const [pass, fail] = ['/usr/local/sbin/pass', '/usr/local/sbin/fail'];
const alertmanager = 'http://192.0.2.9:9093';
const [db, dns] = ['vm 102 (db)', 'ct 120 (dns)'];
const aroundGuests = { for: 'guests', before: pass, after: pass };
const aroundNodes = { ...aroundGuests, for: 'nodes' };
const aroundRun = { ...aroundGuests, for: 'run' };

const nodeStep = (kind: string, node = 'pve2'): Step => ({ id: `pve/${node}/${kind}`, kind, machine: node, why: '' }) as Step;
const machineStep = (kind: MachineStepName, more: object = {}): MachineStep => ({
  id: `machines/nas/${kind}`,
  kind: `machines:${kind}`,
  machine: 'nas',
  why: '',
  awaited: '',
  ...more,
});
const dnsStep = (kind: MachineStepName): MachineStep => machineStep(kind, { machine: dns, guest: { vmid: 120, kind: 'lxc' } });
const stopped = (vmid: number, title: string): RunEvent => ({
  type: 'change.made',
  change: { kind: 'guest-stopped', vmid, guest: 'qemu', title, home: 'pve2' },
});
const done = (node: string, more: object = {}): RunEvent => ({
  type: 'node.done',
  machine: node,
  packages: 0,
  rebooted: false,
  left: [],
  ...more,
});

/** Changes the list of guests in a reading of the cluster. The reading with which the run begins has the number 0. */
type GuestListFault = (guests: ClusterState['guests'], reading: number) => ClusterState['guests'];

async function createRun(config: object, fault: GuestListFault = (guests) => guests) {
  let readings = 0;
  const harness = await EngineHarness.create({
    world,
    config: { guests: { policy: { 102: 'shutdown' } }, ...config },
    nodes: {
      discover: async (runtime, previous) => {
        const cluster = await patchRunStages.nodes.discover(runtime, previous);
        return { ...cluster, guests: fault(cluster.guests, readings++) };
      },
    },
  });
  return {
    harness,
    countRereadings: () => readings - 1,
    begin: (step: Step) => harness.drive(beginStepDisruptions(step, harness.context)),
  };
}

/** Returns the hook commands and the changes to silences since the last call. */
function takeActions({ events }: EngineHarness): readonly string[] {
  return events.splice(0).flatMap((event) => {
    if (event.type === 'hook.started') return [`${event.phase} ${event.subject.title} ${event.outcome ?? ''}`.trim()];
    if (event.type !== 'change.made' && event.type !== 'change.reverted') return [];
    return event.change.kind === 'silence' ? [`${event.type === 'change.made' ? 'silence' : 'unsilence'} ${event.change.subject}`] : [];
  });
}

function getGuest({ context }: EngineHarness, vmid: number): GuestFacts {
  const guest = valueOrDefault(context.getClusterState().guests, []).find((other) => other.vmid === vmid);
  assert.ok(guest !== undefined);
  return guest;
}

/** Creates a run that has begun to reboot pve2. */
async function createDisruptedRun(config: object): Promise<EngineHarness> {
  const { harness, begin } = await createRun(config);
  await harness.drive(runBeforeHooks(wholeRunSubject, harness.context));
  await begin(nodeStep('reboot'));
  takeActions(harness);
  return harness;
}

test('silences each machine before its hook runs, and says whether a hook ran', async () => {
  const { harness, begin } = await createRun({ alertmanager, hooks: { run: aroundRun, nodes: aroundNodes } });
  assert.equal(await begin(nodeStep('reboot')), true);
  assert.deepEqual(takeActions(harness), ['silence pve2', 'before pve2', `silence ${db}`, `silence ${dns}`]);
  assert.equal(await begin(nodeStep('reboot')), false);
  assert.deepEqual(takeActions(harness), []);
});

test('silences a guest that the step did not foresee, even without hooks', async () => {
  const { harness } = await createRun({ alertmanager });
  assert.equal(await harness.drive(beginGuestDisruption(getGuest(harness, 120), 'pve2', harness.context)), false);
  assert.deepEqual(takeActions(harness), [`silence ${dns}`]);
});

test('runs the hook of a guest that the step did not foresee', async () => {
  const { harness } = await createRun({ hooks: { run: aroundRun, guests: aroundGuests } });
  assert.equal(await harness.drive(beginGuestDisruption(getGuest(harness, 120), 'pve2', harness.context)), true);
  assert.deepEqual(takeActions(harness), [`before ${dns}`]);
});

test('asks the cluster nothing if only the whole run has hooks', async () => {
  const { harness, begin } = await createRun({ hooks: { run: aroundRun } }, hideDnsName(Infinity));
  await harness.clock.pass(120_000);
  assert.equal(await begin(nodeStep('reboot')), false);
  assert.equal(await harness.drive(beginGuestDisruption(getGuest(harness, 120), 'pve2', harness.context)), false);
  assert.deepEqual(harness.commands, []);
});

test('a failing hook pauses a restart, but gets one attempt and only a warning ahead of a rollback', async () => {
  const { harness, begin } = await createRun({ hooks: { guests: { for: 'guests', before: fail } } });
  assert.deepEqual([await begin(dnsStep('shut-down')), await begin(dnsStep('roll-back'))], [true, false]);
  assert.deepEqual([harness.listEvents('warned').length, takeActions(harness)], [1, [`before ${dns}`]]);
  assert.equal((await harness.driveToPause(beginStepDisruptions(dnsStep('restart'), harness.context))).code, 'hook.failed');
});

for (const kind of ['save-state', 'roll-back'] as const)
  test(`runs no hook ahead of the step ${kind}`, async () => {
    const { harness, begin } = await createRun({ hooks: { guests: aroundGuests } });
    await harness.record({ type: 'steps.planned', wave: `turn:${dns}`, steps: [dnsStep(kind)] });
    assert.deepEqual([await begin(dnsStep(kind)), takeActions(harness)], [false, []]);
  });

for (const [what, undo, actions] of [
  ['that is part of a rollback', ['roll-back', 'restart'], []],
  ['that is not part of the planned rollback', ['roll-back'], [`before ${dns}`]],
  ['that undoes an update without a rollback', ['restart'], [`before ${dns}`]],
] as const)
  test(`runs ${actions.length === 0 ? 'no' : 'the'} hook ahead of a restart ${what}`, async () => {
    const { harness, begin } = await createRun({ hooks: { guests: aroundGuests } });
    await harness.record({ type: 'steps.planned', wave: `undo:${dns}`, steps: undo.map(dnsStep) });
    await begin(dnsStep('restart'));
    assert.deepEqual(takeActions(harness), actions);
  });

test('runs the hook of a guest that is stopped for a node after its own rollback', async () => {
  const { harness } = await createRun({ hooks: { guests: aroundGuests } });
  await harness.record({ type: 'steps.planned', wave: `undo:${dns}`, steps: [dnsStep('roll-back')] });
  assert.equal(await harness.drive(beginGuestDisruption(getGuest(harness, 120), 'pve2', harness.context)), true);
});

test('tells the "after" hooks of a machine that another hook has refused that it has failed', async () => {
  const { harness } = await createRun({ hooks: { drain: aroundNodes, veto: { for: 'nodes', before: fail } } });
  await harness.driveToPause(beginStepDisruptions(nodeStep('upgrade'), harness.context));
  takeActions(harness);
  await harness.drive(endTurnDisruptions('pve2', 'success', harness.context));
  assert.deepEqual(takeActions(harness), ['after pve2 failed']);
});

test('takes no machine down if others can replace the program of its "after" hook', async () => {
  const { harness } = await createRun({ hooks: { nodes: { ...aroundNodes, after: '/tmp/pass' } } });
  const { code, reason } = await harness.driveToPause(beginStepDisruptions(nodeStep('upgrade'), harness.context));
  assert.deepEqual([code, takeActions(harness)], ['hook.failed', []]);
  assert.match(reason.evidence, /\/tmp/);
});

test('does not run an "after" program that has become unsafe since its "before" command', async () => {
  const harness = await createDisruptedRun({ hooks: { nodes: aroundNodes } });
  const stdout = [`f: ${pass}`, ...['/', 'usr', 'local', 'sbin'].map((name) => `drwxr-xr-x root root ${name}`), '-rwxr-xr-x ada ada pass'];
  harness.faults.arm({ command: 'namei', does: { kind: 'exits', exitCode: 0, stdout: `${stdout.join('\n')}\n`, stderr: '' } });
  const failures = await harness.drive(endTurnDisruptions('pve2', 'success', harness.context));
  assert.deepEqual([failures.map(({ code }) => code), takeActions(harness)], [['hook.failed'], []]);
  assert.match(failures[0]?.reason.evidence ?? '', /ada/);
});

const unknownAtFirst: GuestListFault = (guests, reading) => (reading === 0 ? unknownValue('no quorum') : guests);
const rereadings: readonly [what: string, step: Step, list: 'a minute old' | 'older' | 'unknown', count: number][] = [
  ['a drain', nodeStep('drain'), 'a minute old', 0],
  ['a drain', nodeStep('drain'), 'older', 1],
  ['a drain', nodeStep('drain'), 'unknown', 1],
  ["a node's upgrade", nodeStep('upgrade'), 'older', 0],
  ["a node's upgrade", nodeStep('upgrade'), 'unknown', 0],
  ['the shutdown of planned dependants', machineStep('shut-guests'), 'older', 0],
  ["a machine's upgrade", machineStep('upgrade'), 'unknown', 0],
  ["a guest's upgrade", dnsStep('upgrade'), 'unknown', 1],
];
for (const [what, step, list, count] of rereadings)
  test(`${count === 0 ? 'does not read' : 'reads'} the guests again for ${what} if their list is ${list}`, async () => {
    const config = { hooks: { guests: aroundGuests } };
    const { harness, begin, countRereadings } = await createRun(config, list === 'unknown' ? unknownAtFirst : undefined);
    if (list !== 'unknown') await harness.clock.pass((list === 'older' ? 60_001 : 60_000) - harness.context.getClusterStateAgeMs());
    await begin(step);
    assert.equal(countRereadings(), count);
  });

test('pauses at deadlines.rejoin if the guests cannot be listed', async () => {
  const { harness } = await createRun({ alertmanager, deadlines: { rejoin: 1 } }, () => unknownValue('no quorum'));
  const { code, reason } = await harness.driveToPause(beginStepDisruptions(nodeStep('drain'), harness.context));
  assert.deepEqual([code, reason.headline], ['cluster.unready', 'cannot determine which guests will be interrupted']);
  assert.equal(Math.floor(harness.elapsedMs / 60_000), 1);
});

function hideDnsName(readings: number): GuestListFault {
  return (guests, reading) =>
    mapQueryResult(guests, (all) => all.map((guest) => (guest.vmid === 120 && reading < readings ? { ...guest, name: '' } : guest)));
}

test("waits for a guest's name, so that its hook is told the name", async () => {
  const { harness, begin, countRereadings } = await createRun({ hooks: { guests: aroundGuests } }, hideDnsName(2));
  await begin(dnsStep('upgrade'));
  assert.deepEqual([takeActions(harness), countRereadings()], [[`before ${dns}`], 2]);
});

test('takes a missing name from the known list of guests without reading it again', async () => {
  const { harness, countRereadings } = await createRun({ hooks: { guests: aroundGuests } });
  await harness.drive(beginGuestDisruption({ ...getGuest(harness, 120), name: '' }, 'pve2', harness.context));
  assert.deepEqual([takeActions(harness), countRereadings()], [[`before ${dns}`], 0]);
});

test('runs the hook of a guest that has no name after a minute', async () => {
  const { harness, begin } = await createRun({ hooks: { guests: aroundGuests } }, hideDnsName(Infinity));
  await begin(dnsStep('upgrade'));
  assert.deepEqual([takeActions(harness), Math.floor(harness.elapsedMs / 60_000)], [['before ct 120'], 1]);
});

test("does not pause the run if the process is stopped while it waits for a guest's name", async () => {
  const { harness, begin } = await createRun({ alertmanager }, hideDnsName(Infinity));
  harness.stop();
  assert.equal(await begin(dnsStep('upgrade')), false);
  assert.ok(harness.elapsedMs < 5000);
});

test('ends the silences of all turns together if no hook can delay them', async () => {
  const { harness, begin } = await createRun({ alertmanager });
  for (const node of ['pve2', 'pve3']) await begin(nodeStep('upgrade', node));
  await harness.record(done('pve3', { failed: true }));
  takeActions(harness);
  await harness.drive(endAllDisruptions(harness.context));
  assert.deepEqual(takeActions(harness), ['unsilence pve2', 'unsilence pve3']);
});

for (const [outcome, actions] of [
  ['success', ['after pve3 success', 'unsilence pve3']],
  ['failed', ['unsilence pve3', 'after pve3 failed']],
] as const)
  test(`ends only the disruption of its own turn, in the order: ${actions.join(', ')}`, async () => {
    const harness = await createDisruptedRun({ alertmanager, hooks: { run: aroundRun, nodes: aroundNodes } });
    await harness.drive(beginStepDisruptions(nodeStep('upgrade', 'pve3'), harness.context));
    takeActions(harness);
    assert.deepEqual(await harness.drive(endTurnDisruptions('pve3', outcome, harness.context)), []);
    assert.deepEqual(takeActions(harness), actions);
  });

test('tells the "after" hook of a guest that is still stopped that it has failed', async () => {
  const harness = await createDisruptedRun({ hooks: { guests: aroundGuests } });
  await harness.record(stopped(102, db));
  await harness.drive(endTurnDisruptions('pve2', 'success', harness.context));
  assert.deepEqual(takeActions(harness), [`after ${dns} success`, `after ${db} failed`]);
});

for (const [state, outcome] of [
  ['is still silent', 'failed'],
  ['was repaired', 'success'],
] as const)
  test(`tells the "after" hook of a guest that ${state} after the pause: ${outcome}`, async () => {
    const harness = await createDisruptedRun({ hooks: { guests: { ...aroundGuests, only: [102] } } });
    await harness.record(
      { type: 'guests.probed', turn: 'pve2', guests: [{ vmid: 102, kind: 'qemu', title: db, probes: ['guest-agent'] }] },
      { type: 'run.paused', code: 'guest.unresponsive', headline: '', evidence: '', advice: '', guestsDown: [102] },
    );
    harness.world.guest(102).hangs = outcome === 'failed';
    await harness.resume();
    await harness.drive(endTurnDisruptions('pve2', 'success', harness.context));
    assert.deepEqual(takeActions(harness), [`after ${db} ${outcome}`]);
  });

for (const [outcome, told] of [
  ['paused', 'paused'],
  ['cancelled', 'failed'],
  [undefined, 'failed'],
] as const)
  test(`tells only the hook of a failed machine "${told}" when the run is ${outcome ?? 'finished'}, and warns if it fails`, async () => {
    const harness = await createDisruptedRun({ hooks: { run: aroundRun, nodes: { ...aroundNodes, after: fail } } });
    await harness.record(done('pve2', { failed: true }));
    await harness.drive(harness.request('cancel'));
    await harness.drive(endAllDisruptions(harness.context, outcome));
    assert.deepEqual([harness.listEvents('warned').length, takeActions(harness)], [1, [`after pve2 ${told}`]]);
  });

test('tells only the hooks of unfinished turns that the run was cancelled', async () => {
  const { harness, begin } = await createRun({ hooks: { nodes: aroundNodes } });
  for (const node of ['pve2', 'pve3']) await begin(nodeStep('upgrade', node));
  await harness.record(done('pve2'), done('nas'));
  takeActions(harness);
  await harness.drive(endAllDisruptions(harness.context, 'cancelled'));
  assert.deepEqual(takeActions(harness), ['after pve3 cancelled', 'after pve2 success']);
});

test('a drained node ends all silences, and only the hooks of the guests that run elsewhere', async () => {
  const harness = await createDisruptedRun({ alertmanager, hooks: { nodes: aroundNodes, guests: aroundGuests } });
  await harness.record(stopped(102, db), stopped(103, 'vm 103 (mail)'));
  await harness.drive(endDisruptionsOfEvacuatedGuests(harness.context));
  assert.deepEqual(takeActions(harness), ['unsilence pve2', `unsilence ${db}`, `unsilence ${dns}`, `after ${dns} success`]);
});

test('a turn has failed if its machine failed or was given up', async () => {
  const { harness } = await createRun({});
  await harness.record(
    done('nas', { failed: true }),
    done('pve2', { givenUp: true }),
    done('pve3'),
    done('pbs', { isSkippedForFault: true }),
  );
  assert.deepEqual(
    ['nas', 'pve2', 'pve3', 'pve1', 'pbs'].map((turn) => getTurnOutcomeForHooks(turn, harness.context)),
    ['failed', 'failed', 'success', 'success', 'failed'],
  );
});
