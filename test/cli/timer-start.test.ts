/** Tests what the timer does when something blocks it, using the whole program on a simulated cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../sim/packages/apt.ts';
import { aptFaults } from '../../sim/faults/apt.ts';
import type { Fault, FaultContext } from '../../sim/faults/fault.ts';
import { operatorFaults } from '../../sim/faults/operator.ts';
import { presetWorlds } from '../../sim/world/presets.ts';
import { SimulatedProgram } from './simulated-program.ts';

const minuteMs = 60_000;
const approvedPlans = 'timer: approved-plans\n';

async function createCluster(config = '{}'): Promise<SimulatedProgram> {
  const service = await SimulatedProgram.make({ world: presetWorlds['three-nodes'] ?? { nodes: {} }, ownNode: 'pve1', config });
  service.startedByTimer = true;
  return service;
}

const inject = ({ world }: SimulatedProgram, fault: Fault) => fault.inject({ world } as FaultContext);
const oneLine = (text: string) => text.replaceAll(/\s+/g, ' ');
const patchedNodes = ({ world }: SimulatedProgram) => world.nodes.filter(({ apt }) => apt.pending.length === 0).map(({ name }) => name);
const journals = ({ disk }: SimulatedProgram) => [...disk.files].filter(([path]) => path.endsWith('journal.jsonl')).map(([, text]) => text);
const disruptions = ({ world }: SimulatedProgram) =>
  world.log.entries.filter(({ event }) => event.type === 'node.asked-to-reboot' || event.type === 'migration.started').length;
const passTime = ({ clock }: SimulatedProgram, ms: number) => clock.drive(clock.sleep(ms), ms + minuteMs);

async function readStatus(service: SimulatedProgram) {
  const { out } = await service.calls(['status', '--json']);
  return JSON.parse(out) as {
    phase: string;
    lastStart?: { state: string; trigger: string; findings: { check: string; headline: string }[] };
  };
}

/** Kills the service at the first write after the beginning of its run is on the disk, and restarts it as the boot unit would. */
function killAfterRunBegan(service: SimulatedProgram, whileDead: () => void): void {
  const timer = () => {
    if (journals(service).length === 0) return void service.world.timers.after(1, timer);
    service.killedAtWrite = service.disk.writes + 1;
    service.startedByTimer = false;
    whileDead();
  };
  timer();
}

const passingBlockers: readonly [what: string, fault: Fault][] = [
  ['somebody installs an unrelated package', aptFaults.locked('pve2', 90_000, 'nano')],
  ['a backup ends between two checks', operatorFaults.startsBackup(102, 1500)],
  ['somebody installs a package of the plan', aptFaults.locked('pve2', 90_000, 'pve-manager')],
];
for (const [what, fault] of passingBlockers)
  test(`refuses a timer start without an approval when ${what}`, async () => {
    const service = await createCluster(approvedPlans);
    await service.calls(['plan']);
    inject(service, fault);
    assert.equal(await service.runs(), 3);
    assert.deepEqual(patchedNodes(service), []);
    assert.equal(disruptions(service), 0);
    assert.deepEqual(journals(service), []);
    assert.match(service.log, /no plan is approved for the timer/);
  });

test('still needs the approval when a timer run is killed before its plan and then resumed', async () => {
  const service = await createCluster(approvedPlans);
  await service.calls(['approve', '--yes']);
  killAfterRunBegan(service, () => service.disk.files.delete('approved.json'));
  assert.equal(await service.runs(), 3);
  assert.match(service.log, /run resumed/);
  assert.deepEqual(patchedNodes(service), []);
  assert.equal(service.disk.files.has('unfinished'), false);
  const { phase, lastStart } = await readStatus(service);
  assert.equal(phase, 'abandoned');
  assert.deepEqual(
    lastStart?.findings.map(({ headline }) => headline),
    ['no plan is approved for the timer'],
  );
});

test('ends a timer run, and does not pause it, when its plan changes after it began', async () => {
  const service = await createCluster(approvedPlans);
  await service.calls(['approve', '--yes']);
  killAfterRunBegan(service, () => service.world.addGuest(210, { kind: 'lxc', name: 'scratch', on: 'pve3' }));
  assert.equal(await service.runs(), 3);
  assert.deepEqual(patchedNodes(service), []);
  assert.equal((await readStatus(service)).phase, 'abandoned');
  assert.equal(service.disk.files.has('approved.json'), true);
});

test('needs no approval for a week with nothing to do', async () => {
  const service = await createCluster(approvedPlans);
  await service.calls(['approve', '--yes']);
  await service.runs();
  assert.equal(await service.runs(), 0);
  assert.match(service.log, /nothing to do: no selected machine has pending updates/);
});

for (const [what, fault, logged] of [
  [
    'a backup',
    operatorFaults.startsBackup(102, 40 * minuteMs),
    /waiting up to 2 h for the following to clear before starting: a backup of 102 is running on pve2/,
  ],
  [
    'apt',
    aptFaults.locked('pve2', 40 * minuteMs, 'nano'),
    /waiting up to 2 h for the following to clear before starting: another program is changing/,
  ],
] as const)
  for (const config of ['timer: any-plan\n', approvedPlans])
    test(`waits for ${what} and then patches, with ${config.trim()}`, async () => {
      const service = await createCluster(config);
      await service.calls(['approve', '--yes']);
      inject(service, fault);
      assert.equal(await service.runs(), 0);
      assert.deepEqual(patchedNodes(service), ['pve1', 'pve2', 'pve3']);
      assert.match(service.log, logged);
      assert.equal((await readStatus(service)).lastStart, undefined);
    });

test('waits for a backup that starts just after the timer', async () => {
  const service = await createCluster();
  const startBackup = () =>
    journals(service).length === 0
      ? void service.world.timers.after(1, startBackup)
      : inject(service, operatorFaults.startsBackup(102, 40 * minuteMs));
  startBackup();
  assert.equal(await service.runs(), 0);
  assert.deepEqual(patchedNodes(service), ['pve1', 'pve2', 'pve3']);
});

test('stops waiting at deadlines.drain, and patches the other nodes', async () => {
  const service = await createCluster('deadlines: { drain: 30 }');
  inject(service, operatorFaults.startsBackup(102, 300 * minuteMs));
  assert.equal(await service.runs(), 0);
  assert.match(service.log, /run 20260301-0430-\w+ began/);
  assert.match(service.log, /the timer skips pve2: a backup of 102 is running on pve2/);
  assert.deepEqual(patchedNodes(service), ['pve1', 'pve3']);
});

test('keeps the last quarter of the window for the other nodes', async () => {
  const service = await createCluster("windows: ['sun 03:00-06:00']\ntime_zone: UTC");
  inject(service, operatorFaults.startsBackup(102, 300 * minuteMs));
  assert.equal(await service.runs(), 0);
  assert.match(service.log, /run 20260301-0530-\w+ began.*the timer skips pve2: a backup of 102 is running on pve2/s);
  assert.deepEqual(patchedNodes(service), ['pve1', 'pve3']);
});

test('refuses a start by an operator at once when a backup runs', async () => {
  const service = await createCluster();
  service.startedByTimer = false;
  inject(service, operatorFaults.startsBackup(102, 10 * minuteMs));
  assert.equal(await service.runs(), 3);
  assert.ok(service.clock.elapsed() < minuteMs);
  assert.equal((await readStatus(service)).lastStart?.trigger, 'operator');
});

test('starts nothing when the cluster is put on hold during the wait', async () => {
  const service = await createCluster();
  inject(service, operatorFaults.startsBackup(102, 10 * minuteMs));
  service.world.timers.after(5 * minuteMs, () => service.world.node('pve1').files.set('/etc/proxroll/maintenance', 'new switches\n'));
  assert.equal(await service.runs(), 0);
  assert.deepEqual(journals(service), []);
  assert.equal((await readStatus(service)).lastStart, undefined);
});

test('shows a waiting start in status, refuses a second start, and lets cancel end the wait', async () => {
  const service = await createCluster();
  inject(service, operatorFaults.startsBackup(102, 60 * minuteMs));
  service.startsInBackground();
  await passTime(service, 5 * minuteMs);
  assert.match(
    oneLine((await service.calls(['status'])).out),
    /The run scheduled for 2026-03-01 04:00 is waiting.*a backup of 102 is running on pve2/,
  );
  assert.equal((await readStatus(service)).lastStart?.state, 'waiting');
  const second = await service.calls(['run', '--yes', '--node', 'pve3']);
  assert.equal(second.exit, 5);
  assert.match(oneLine(second.err), /a scheduled run is already waiting.*proxroll cancel/);
  await service.calls(['cancel', '--no-follow']);
  assert.equal(await service.ends(), 0);
  assert.ok(service.clock.elapsed() < 6 * minuteMs);
  assert.deepEqual(journals(service), []);
  assert.equal(service.disk.files.has('control'), false);
});

test('begins no run when cancel arrives while the timer makes its plan', async () => {
  const service = await createCluster(approvedPlans);
  await service.calls(['approve', '--yes']);
  service.startsInBackground();
  await passTime(service, 2000);
  await service.calls(['cancel', '--no-follow']);
  assert.equal(await service.ends(), 0);
  assert.deepEqual(journals(service), []);
  assert.deepEqual([service.disk.files.has('control'), service.disk.files.has('approved.json')], [false, true]);
});

test('ignores a request to cancel that is left from an earlier run', async () => {
  const service = await createCluster();
  service.disk.files.set('control', 'stop\n');
  assert.equal(await service.runs(), 0);
  assert.deepEqual(patchedNodes(service), ['pve1', 'pve2', 'pve3']);
});

test('exits 3 from resume when the timer run that it resumes has lost its approval', async () => {
  const service = await createCluster(approvedPlans);
  await service.calls(['approve', '--yes']);
  const pauseOnceBegun = () =>
    service.disk.files.has('unfinished')
      ? inject(service, operatorFaults.startsBackup(102, 150 * minuteMs))
      : void service.world.timers.after(1, pauseOnceBegun);
  pauseOnceBegun();
  service.startsInBackground();
  await passTime(service, 5 * minuteMs);
  await service.calls(['pause']);
  assert.equal(await service.ends(), 0);
  assert.equal((await readStatus(service)).phase, 'paused');
  await passTime(service, 150 * minuteMs);
  await service.calls(['approve', '--withdraw']);
  service.startedByTimer = false;
  const { exit, err } = await service.calls(['resume']);
  assert.match(oneLine(err), /the run was refused: no plan is approved for the timer/);
  assert.equal(exit, 3);
  assert.deepEqual(patchedNodes(service), []);
});

test('shows a refused start in status until a run begins', async () => {
  const service = await createCluster(approvedPlans);
  await service.runs();
  assert.match(
    oneLine((await service.calls(['status'])).out),
    /The start by the timer on 2026-03-01 04:00 was refused.*no plan is approved for the timer.*the current plan: proxroll approve/,
  );
  const { phase, lastStart } = await readStatus(service);
  assert.deepEqual([phase, lastStart?.state, lastStart?.trigger, lastStart?.findings[0]?.check], ['none', 'refused', 'timer', 'approval']);

  await service.calls(['approve', '--yes']);
  await service.runs();
  assert.equal((await readStatus(service)).lastStart, undefined);

  publishPackages(service.world.node('pve3'), [{ name: 'nano', from: '8.4-1', to: '8.4-2' }]);
  await service.runs();
  assert.match(oneLine((await service.calls(['status'])).out), /3 nodes were patched.*was refused/);
});

test('leaves a run that waits for an operator paused, with the options it was started with', async () => {
  const service = await createCluster('after_first_node: wait');
  assert.equal(await service.runs(), 4);
  service.disk.files.set('request.env', 'PROXROLL_ARGS=--renew\n');
  const [journal] = journals(service);
  const notified: string[] = [];
  service.onTold = (_receiver, { kind }) => void notified.push(kind);
  assert.equal(await service.runs(), 4);
  assert.match(service.log, /nothing was started by the timer: run \S+ is waiting for you /);
  assert.deepEqual(journals(service), [journal]);
  assert.deepEqual(notified, ['blocked']);
  assert.equal(service.disk.files.has('request.env'), true);
});

test('resumes a run that paused because its window closed', async () => {
  const service = await createCluster("windows: ['sun 04:00-04:05', 'mon 04:00-09:00']\ntime_zone: UTC");
  assert.equal(await service.runs(), 4);
  await passTime(service, 24 * 60 * minuteMs);
  assert.equal(await service.runs(), 0);
  assert.deepEqual(patchedNodes(service), ['pve1', 'pve2', 'pve3']);
});
