import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RebootStep } from '../../../../../src/model/plan/step.ts';
import { PauseError } from '../../../../../src/model/run/pause.ts';
import { markNodeEligibleForKexec } from '../../../../../src/stages/pve/discovery/kernels/quick-boot-history.ts';
import { assertNodeMayGoDown, readNodeDependencies, rebootHandler } from '../../../../../src/stages/pve/steps/reboot/reboot.ts';
import { EngineHarness, type HarnessOptions } from '../../../../engine/harness.ts';
import { withPlainText } from '../../../../support/plain-text.ts';

const step: RebootStep = { id: 'pve/pve2/reboot', kind: 'reboot', machine: 'pve2', why: '' };
const [oldKernel, newKernel] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const trial = { by: 'grub', kernel: newKernel, before: oldKernel } as const;
const broken = { kind: 'exits', exitCode: 1, stdout: '', stderr: 'it failed' } as const;
const rebootRequest = /systemd-run --unit=proxroll-reboot/;
const osdStop = /systemctl.* stop.*ceph-osd/;

const ceph = 'nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2] } }';
const cephElsewhere = 'nodes: { pve1: { osds: [0] }, pve3: { osds: [2] } }';
const alerts = `alertmanager: 192.0.2.9:9093\nconfig: { alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }`;
const qdevice = 'world: two-nodes\nquorum: { qdevice: { votes: 1 } }';
const quick = `nodes: { pve2: { kernels: [${newKernel}], installed: { kexec-tools: '1:2.0.29' } } }`;
const soft = 'nodes: { pve2: { zfs: absent, installed-after-boot: [libc6] } }';

/** pve2 is empty, apart from the stopped guest 102. */
function createHarness(yaml = '', options?: HarnessOptions): Promise<EngineHarness> {
  return EngineHarness.fromScenario(
    yaml.includes('guests: { 1') ? yaml : `${yaml}\nguests: { 102: { status: stopped, on-boot: false } }`,
    options,
  );
}

/** Journals the start of the step. The returned functions call its handler. */
async function begin(harness: EngineHarness, fields: Partial<RebootStep> = {}) {
  const { context } = harness;
  const planned = { ...step, ...fields };
  const memo = (await harness.drive(rebootHandler.remember?.(planned, context) ?? assert.fail('nothing is remembered'))) as {
    bootId: string;
  };
  await harness.startStep(planned, memo);
  return {
    memo,
    run: () => getOutcome(harness, rebootHandler.run(planned, memo, context)),
    probe: () => harness.drive(rebootHandler.probe(planned, memo, context)),
  };
}

/** Returns `requested`, `not requested`, or the error that prevented the request. */
async function getOutcome(harness: EngineHarness, work: Promise<unknown>): Promise<string> {
  try {
    await harness.drive(work);
    return harness.countCommands(rebootRequest) > 0 ? 'requested' : 'not requested';
  } catch (error) {
    assert.ok(error instanceof Error);
    return error instanceof PauseError
      ? `${error.code}: ${error.reason.headline}; ${error.reason.evidence}`
      : `${error.constructor.name}: ${error.message}`;
  }
}

const startGuest = ({ world }: EngineHarness) => world.guests.run(world.guest(102), 'started');
const changeBootId = ({ world }: EngineHarness) => (world.node('pve2').bootId = '00000000-0000-4000-8000-000000000000');
const listStoppedOsds = ({
  world: {
    ceph: { daemons },
  },
}: EngineHarness) =>
  daemons
    .ofType('osd')
    .filter((osd) => !daemons.isUp(osd))
    .map(({ id }) => id);

test('reboots an empty node, and is done once it has a new boot ID', async () => {
  const harness = await createHarness();
  const { memo, run, probe } = await begin(harness);
  assert.equal(memo.bootId, harness.world.node('pve2').bootId);
  assert.equal(await run(), 'requested');
  assert.deepEqual(await probe(), { yes: false, evidence: 'pve2 has not rebooted yet' });
  await harness.advance(180_000);
  assert.deepEqual(await probe(), { yes: true, kernel: oldKernel, detail: `kernel ${oldKernel}` });
  assert.equal(harness.context.perRun.bootIdsAfterReboot?.get('pve2'), harness.world.node('pve2').bootId);
});

test('remembers the storages of this node only', async () => {
  const { memo } = await begin(await createHarness('storages: { other: { type: nfs, nodes: [pve3] }, own: { type: nfs, nodes: [pve2] } }'));
  assert.deepEqual(
    ['own', 'other'].map((name) => JSON.stringify(memo).includes(name)),
    [true, false],
  );
});

const obstacles: readonly [what: string, appear: (harness: EngineHarness) => unknown, outcome: RegExp][] = [
  ['an alert fires', ({ world }) => world.alertmanager?.setFiring('DiskFailing', 'nas:9100', true), /^StepNotAllowedError: .*DiskFailing/],
  ['the administrator pauses', (harness) => harness.request('pause'), /^asked/],
  ['the node is put on hold', ({ world }) => world.node('pve2').files.set('/etc/proxroll/hold', 'new disks'), /^check.blocked.*hold/],
  ['a guest is started', startGuest, /^reboot.unsafe: cannot reboot pve2: guests are running on it; vm 102 \(db\)$/],
  [
    'a guest arrives',
    ({ world }) => world.addGuest(150, { on: 'pve2' }),
    /^reboot.unsafe: cannot reboot pve2: guests are running on it; vm 150/,
  ],
  ['the node reboots by itself', changeBootId, /^not requested$/],
];
for (const [what, appear, outcome] of obstacles) {
  test(`does not reboot if ${what} during the last checks`, async () => {
    const harness = await createHarness(alerts);
    const { run } = await begin(harness);
    harness.beforeCommand(/corosync-quorumtool|pvecm status/, () => appear(harness));
    harness.faults.arm({ host: 'pve1', does: { kind: 'slow', factor: 100 } });
    assert.match(await run(), outcome);
    assert.equal(harness.countCommands(rebootRequest), 0);
  });

  test(`does not reboot if ${what} while the OSDs stop`, async () => {
    const harness = await createHarness(`${ceph}\n${alerts}`);
    const { run } = await begin(harness);
    harness.beforeCommand(osdStop, () => appear(harness));
    assert.match(await run(), outcome);
    await harness.advance(60_000);
    assert.deepEqual([harness.countCommands(rebootRequest), listStoppedOsds(harness)], [0, appear === changeBootId ? ['1'] : []]);
  });
}

test('does not reboot if the administrator pauses while the guests are counted', async () => {
  const harness = await createHarness();
  const { run } = await begin(harness);
  harness.beforeCommand(/\.vmlist/, () => harness.request('pause'));
  assert.match(await run(), /^asked/);
});

test('does not reboot if another node is lost while the OSDs stop', async () => {
  const harness = await createHarness('world: five-nodes\nnodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2] } }');
  const { run } = await begin(harness);
  harness.beforeCommand(osdStop, () => harness.world.corosync.leave(harness.world.node('pve5'), 0));
  assert.equal(
    await run(),
    'reboot.unsafe: cannot reboot pve2: the cluster has just lost a quorum vote; 4 of 5 votes are present, 3 are needed',
  );
});

for (const [what, change] of [
  ['has already rebooted', changeBootId],
  ['is shutting down', ({ world }: EngineHarness) => world.boot.reboot(world.node('pve2'))],
] as const)
  test(`neither checks nor reboots a node that ${what}`, async () => {
    const harness = await createHarness();
    const { run } = await begin(harness);
    await harness.advance(1000);
    change(harness);
    harness.world.corosync.leave(harness.world.node('pve3'), 0);
    assert.equal(await run(), 'not requested');
  });

test('starts the OSDs again if the request fails, and stops them once more in the next attempt', async () => {
  const harness = await createHarness(ceph);
  const { run, probe } = await begin(harness);
  harness.faults.arm({ command: 'proxroll-reboot', does: broken });
  assert.match(await run(), /^CommandFailedError/);
  await harness.advance(60_000);
  assert.deepEqual(listStoppedOsds(harness), []);
  await harness.runByHand('pve2', 'systemctl', 'stop', 'ceph-osd@1.service');
  assert.deepEqual([await run(), harness.countCommands(osdStop)], ['requested', 2]);
  await harness.advance(180_000);
  assert.deepEqual([(await probe()).yes, harness.context.state().temporaryChanges], [true, []]);
});

for (const [daemons, yaml, outcome] of [
  ['with', ceph, /^check.blocked: Ceph reports an error/],
  ['without', cephElsewhere, /^requested$/],
] as const)
  test(`judges a node ${daemons} Ceph daemons by ${daemons === 'with' ? 'a new reading' : 'the recent state'} of Ceph`, async () => {
    const harness = await createHarness(yaml);
    const { run } = await begin(harness);
    harness.world.ceph.checks.set('OSD_FULL', { severity: 'HEALTH_ERR', message: '1 full osd(s)' });
    assert.match(await run(), outcome);
  });

for (const [host, type, isAwaited] of [
  ['pve2', 'qmstart', true],
  ['pve3', 'qmigrate', true],
  ['pve2', 'vncproxy', false],
  ['pve3', 'qmstart', false],
] as const)
  test(`${isAwaited ? 'checks the whole cluster again' : 'reboots at once'} while ${host} runs the task ${type}`, async () => {
    const harness = await createHarness();
    const { world } = harness;
    world.tasks.start(world.node(host), 'vncshell', '');
    const task = world.tasks.start(world.node(host), type, '102');
    const { run } = await begin(harness);
    world.tasks.end(task, 'OK');
    const { takenAtMs } = harness.context.getClusterState();
    assert.deepEqual([await run(), harness.context.getClusterState().takenAtMs !== takenAtMs], ['requested', isAwaited]);
  });

for (const host of ['pve2', 'pve3'])
  test(`checks the whole cluster again if the tasks of ${host} are unknown`, async () => {
    const harness = await createHarness(cephElsewhere);
    harness.faults.arm({ host, command: 'tasks/active', does: broken });
    const { run } = await begin(harness);
    harness.world.ceph.checks.set('OSD_FULL', { severity: 'HEALTH_ERR', message: '1 full osd(s)' });
    assert.match(await run(), /^check.blocked: Ceph reports an error/);
  });

for (const command of ['is-system-running', 'boot_id', 'qemu-server'])
  test(`does not begin if the query with "${command}" fails`, async () => {
    const harness = await createHarness();
    harness.faults.arm({ host: 'pve2', command, does: { ...broken, exitCode: 2 } });
    await assert.rejects(begin(harness), { name: 'UnreadableStateError', message: /it failed/ });
  });

test('waits half a minute for a vote that is missing', async () => {
  const harness = await createHarness(qdevice);
  const { run } = await begin(harness);
  harness.world.corosync.setQdevice(false);
  harness.after(20_000, () => harness.world.corosync.setQdevice(true));
  assert.deepEqual([await run(), harness.elapsedMs > 20_000], ['requested', true]);
});

const stoppedRouter = { kind: 'guest-stopped', vmid: 102, guest: 'qemu', title: 'vm 102 (db)', home: 'pve2' } as const;

test('does not reboot without quorum, and blames no guest if all nodes are linked directly', async () => {
  const harness = await createHarness();
  await harness.recordChanges(stoppedRouter);
  const { run } = await begin(harness);
  for (const name of ['pve2', 'pve3']) harness.world.corosync.leave(harness.world.node(name), 0);
  assert.equal(await run(), 'reboot.unsafe: cannot reboot pve2: the cluster has no quorum; 1 of 3 votes are present, 2 are needed');
});

for (const [when, changes, outcome] of [
  [
    'blames a stopped guest at once',
    [stoppedRouter],
    /^reboot.unsafe.*2 of 3 votes are present, 2 are needed; the vote is missing since the run shut down vm 102 \(db\)$/,
  ],
  ['waits for the checks if no guest is down', [], /^check.blocked: .*(QDevice|quorum device)/],
] as const)
  test(`${when} if the quorum device goes missing after the drain`, async () => {
    const harness = await createHarness(qdevice);
    await harness.recordChanges(...changes);
    await harness.finishStep({ id: 'pve/pve2/drain', kind: 'drain', machine: 'pve2', why: '' });
    const { run } = await begin(harness);
    harness.after(15_000, () => harness.world.corosync.setQdevice(false));
    assert.match(await run(), outcome);
  });

test('reboots a node that is not part of a cluster, and journals the guests that go down with it', async () => {
  const harness = await EngineHarness.fromScenario('world: lone-node\nconfig: { guests: { policy: { all: leave } } }');
  const { run } = await begin(harness, { id: 'pve/pve1/reboot', machine: 'pve1' });
  assert.equal(await run(), 'requested');
  assert.deepEqual(
    harness.context.state().temporaryChanges.map(({ kind }) => kind),
    ['guest-left', 'guest-left'],
  );
});

for (const [what, isVoteLost, outcome] of [
  ['reboots if the cluster stays healthy', false, /^requested$/],
  ['does not reboot if the cluster loses a vote', true, /^(reboot\.unsafe|check\.blocked): .*(vote|quorum)/],
] as const)
  test(`${what} while the reboot is announced`, async () => {
    const harness = await createHarness(`${qdevice}\nguests: { 102: { on: pve2 } }\nconfig: { guests: { policy: { all: leave } } }`);
    const flushNotifications = (): Promise<void> => {
      if (isVoteLost) harness.world.corosync.setQdevice(false);
      return Promise.resolve();
    };
    Object.assign(harness.runtime, { flushNotifications });
    const { memo, run } = await begin(harness);
    await harness.record({ type: 'step.started', step: step.id, why: '', remembered: memo, isPreparing: true });
    assert.match(await run(), outcome);
    assert.equal(harness.context.state().announcedReboot, 'pve2');
    assert.equal(harness.countCommands(rebootRequest), isVoteLost ? 0 : 1);
  });

test('does not reboot while a node that was patched before logs new kernel errors', async () => {
  const harness = await createHarness(`nodes: { pve3: { kernel-errors: ['BUG: soft lockup'] } }`);
  const before = { bootId: 'b0', failedUnits: [], activeServices: [], storages: [], kernelErrors: [] };
  await harness.finishStep({ id: 'pve/pve3/rejoin', kind: 'rejoin', machine: 'pve3', why: '', before });
  await harness.record({ type: 'node.done', machine: 'pve3', packages: 1, rebooted: true, left: [] });
  assert.match(await (await begin(harness)).run(), /^node.kernel-error/);
});

for (const [upS, outcome] of [
  [100, /guests are running on it; vm 150/],
  [6000, /^reboot.unsafe: cannot reboot pve2: it has booted and is still starting its guests; pve-guests is activating$/],
] as const)
  test(`does not take a booted node for empty while it needs ${upS} s to start its guests`, async () => {
    const harness = await createHarness('config: { deadlines: { rejoin: 3 } }');
    const { world } = harness;
    world.node('pve2').bootedAtMs = world.timers.now() - 30_000;
    world.node('pve2').guestsIssuedAtMs = world.timers.now() + upS * 1000;
    harness.after(90_000, () => world.addGuest(150, { on: 'pve2' }));
    await harness.drive(harness.context.refreshClusterState());
    assert.match(await (await begin(harness)).run(), outcome);
    assert.equal(harness.listEvents('warned')[0]?.subject, 'pve2');
  });

test('applies the same checks to a node that the administrator will take down', async () => {
  const harness = await createHarness('', { began: { manualNode: 'pve2' } });
  const check = () => getOutcome(harness, assertNodeMayGoDown('pve2', harness.context));
  assert.equal(await check(), 'not requested');
  startGuest(harness);
  assert.equal(await check(), 'reboot.unsafe: it is not safe to work on pve2: guests are running on it; vm 102 (db)');
  harness.world.cut('pve3', true);
  await harness.advance(9000);
  assert.match(await check(), /^check.blocked: .*pve3/);
});

for (const [policy, dependencies] of [
  ['leave', [{ known: true, value: { kind: 'storage', consumers: ['vm 101 (web)'] } }]],
  ['shutdown', []],
] as const)
  test(`${policy === 'leave' ? 'counts' : 'does not count'} the consumers of a storage guest with the policy ${policy} as disrupted`, async () => {
    const harness = await createHarness(`
storages: { nas: { type: nfs, served-by: 102 } }
guests: { 101: { storage: nas } }
config: { guests: { policy: { 102: ${policy} } } }`);
    assert.deepEqual(await harness.drive(readNodeDependencies('pve2', harness.context)), dependencies);
    assert.deepEqual(
      await harness.drive(Promise.resolve(rebootHandler.dependencies?.(step, { bootId: '' }, harness.context))),
      dependencies,
    );
  });

async function createQuickBoot(configured = 'quick'): Promise<EngineHarness> {
  const harness = await createHarness(`${quick}\nconfig: { reboot_by: ${configured} }`);
  await harness.drive(markNodeEligibleForKexec(harness.runtime.ports.store, 'pve2'));
  await harness.drive(harness.context.refreshClusterState());
  return harness;
}

for (const [what, configured, fault, detail] of [
  ['uses a quick boot', 'quick', undefined, `quick boot, kernel ${newKernel}`],
  [
    'boots normally if quick boots were turned off',
    'normal',
    undefined,
    `kernel ${newKernel}, with a normal boot instead of the quick boot`,
  ],
  ['boots normally if the kernel cannot be loaded', 'quick', broken, `kernel ${newKernel}, with a normal boot instead of the quick boot`],
] as const)
  test(what, async () => {
    const harness = await createQuickBoot(configured);
    harness.world.node('pve2').loadedKernel = oldKernel;
    if (fault !== undefined) harness.faults.arm({ command: '--load', does: fault });
    const { run, probe } = await begin(harness, { by: 'quick', expectedKernel: newKernel });
    assert.deepEqual(
      [await run(), harness.world.node('pve2').loadedKernel],
      ['requested', detail.startsWith('quick') ? newKernel : undefined],
    );
    await harness.advance(180_000);
    assert.deepEqual(await probe(), { yes: true, kernel: newKernel, detail });
  });

test('unloads the kernel if a quick boot is called off', async () => {
  const harness = await createQuickBoot();
  const { run } = await begin(harness, { by: 'quick' });
  harness.beforeCommand(/--load/, () => startGuest(harness));
  assert.match(await run(), /^reboot.unsafe/);
  assert.equal(harness.world.node('pve2').loadedKernel, undefined);
});

for (const [survivors, warnings] of [
  [[], []],
  [['/usr/bin/a'], ['a kept running during the soft reboot and may still use replaced libraries; restart it on pve2']],
  [
    ['/usr/bin/a', '/usr/bin/b'],
    ['a and b kept running during the soft reboot and may still use replaced libraries; restart them on pve2'],
  ],
] as const)
  test(`uses a soft reboot, and warns about ${survivors.length} programs that survive it`, async () => {
    const harness = await createHarness(`${soft}\nconfig: { reboot_by: soft }`);
    for (const program of survivors) harness.world.node('pve2').survivors.add(program);
    const { run, probe } = await begin(harness, { by: 'soft' });
    assert.deepEqual([await run(), (await probe()).yes], ['requested', false]);
    await harness.advance(50_000);
    assert.deepEqual(await probe(), { yes: true, kernel: oldKernel, detail: `soft reboot, still on kernel ${oldKernel}` });
    assert.deepEqual(
      harness.listEvents('warned').map(({ headline, advice }) => `${headline}; ${advice}`),
      warnings,
    );
  });

test('says so if a soft reboot has turned into a normal one', async () => {
  const harness = await createHarness(soft);
  const { run, probe } = await begin(harness, { by: 'soft' });
  await run();
  await harness.advance(180_000);
  assert.deepEqual(await probe(), {
    yes: true,
    kernel: oldKernel,
    detail: `kernel ${oldKernel}, with a normal boot instead of the soft reboot`,
  });
});

test('does not take a soft reboot for the full reboot that it needs', async () => {
  const harness = await createHarness(soft);
  const { run, probe } = await begin(harness);
  harness.world.boot.reboot(harness.world.node('pve2'), 'soft-reboot');
  await harness.advance(120_000);
  assert.deepEqual([(await probe()).yes, await run()], [false, 'requested']);
});

test('pauses if the node refuses to shut down', async () => {
  const harness = await createHarness();
  harness.world.node('pve2').rebootBlocked = true;
  const { run, probe } = await begin(harness);
  await run();
  await harness.advance(61_000);
  await assert.rejects(probe(), { code: 'reboot.refused' });
});

test('believes a new boot ID only together with a short uptime and a known kernel', async () => {
  const harness = await createHarness();
  harness.world.node('pve2').rebootBlocked = true;
  const { run, probe } = await begin(harness);
  await run();
  changeBootId(harness);
  assert.equal((await probe()).yes, false);
  for (const command of ['uptime', 'uname']) {
    harness.faults.arm({ host: 'pve2', command, does: broken });
    await assert.rejects(probe(), { name: 'UnreadableStateError', message: /it failed/ });
  }
});

async function bootOldKernel(fields: Partial<RebootStep>) {
  const harness = await createHarness(`nodes: { pve2: { kernels: [${newKernel}], grub-on: /dev/sda2 } }\nconfig: { new_kernel: try }`);
  const { run, probe } = await begin(harness, { expectedKernel: newKernel, ...fields });
  await run();
  harness.world.node('pve2').nextBoot = { fromMenu: oldKernel };
  await harness.advance(180_000);
  return { harness, probe };
}

test('pauses if the node boots another kernel, unless somebody has pinned that kernel for good', async () => {
  const { harness, probe } = await bootOldKernel({});
  await assert.rejects(probe(), { code: 'reboot.old-kernel', message: /unexpected kernel/ });
  await harness.runByHand('pve2', 'proxmox-boot-tool', 'kernel', 'pin', oldKernel);
  assert.deepEqual(await probe(), {
    yes: true,
    kernel: oldKernel,
    detail: `kernel ${oldKernel}, which someone pinned during the run; ${newKernel} is not in use`,
  });
  const pins = `Automatically selected kernels:\n${newKernel}\n\nPinned kernel:\n${oldKernel}\n\nKernel pinned on next-boot:\n${newKernel}\n`;
  harness.faults.arm({ command: 'kernel list', does: { kind: 'exits', exitCode: 0, stdout: pins, stderr: '' } });
  await assert.rejects(probe(), { code: 'reboot.old-kernel' });
});

test('accepts a newer kernel that somebody has installed since the reboot was planned', async () => {
  const harness = await createHarness(`nodes: { pve2: { kernels: [${newKernel}] } }`);
  const { run, probe } = await begin(harness, { expectedKernel: '6.14.11-5-pve' });
  await run();
  await harness.advance(180_000);
  assert.deepEqual(await probe(), { yes: true, kernel: newKernel, detail: 'kernel 6.17.4-2-pve, which someone installed during the run' });
});

test('pauses if the node comes back on its previous kernel, although an older one was expected', async () => {
  const { probe } = await bootOldKernel({ expectedKernel: '6.14.11-3-pve' });
  await assert.rejects(probe(), { code: 'reboot.old-kernel', message: /unexpected kernel/ });
});

test('arms a trial boot again, and pauses if the node falls back to its old kernel', async () => {
  const { harness, probe } = await bootOldKernel({ trial });
  await assert.rejects(probe(), { code: 'reboot.old-kernel', message: /came back on its old kernel/ });
  harness.world.node('pve2').runningKernel = newKernel;
  assert.equal((await probe()).yes, true);
});

for (const [fields, advice] of [
  [{}, 'check the console of pve2, then: proxroll resume'],
  [{ by: 'quick' }, 'check the console of pve2; after a power cycle it boots normally; then: proxroll resume'],
  [{ trial }, `check the console of pve2; after a power cycle it boots kernel ${oldKernel}; then: proxroll resume`],
] as const)
  test(`advises "${advice}" if the node does not come back`, () => {
    const { code, reason } = rebootHandler.onTimeout({ ...step, ...fields }, 'no answer');
    assert.deepEqual(withPlainText([code, reason.advice]), ['reboot.deadline', advice]);
  });

async function beginOnBootedNode(harness: EngineHarness): ReturnType<typeof begin> {
  const { world } = harness;
  Object.assign(world.node('pve2'), { bootedAtMs: world.timers.now() - 30_000, guestsIssuedAtMs: world.timers.now() + 10_000 });
  await harness.drive(harness.context.refreshClusterState());
  return begin(harness);
}

test('repeats all checks once a booted node has started its guests', async () => {
  const harness = await createHarness(cephElsewhere);
  const { run } = await beginOnBootedNode(harness);
  harness.world.ceph.checks.set('OSD_FULL', { severity: 'HEALTH_ERR', message: '1 full osd(s)' });
  assert.match(await run(), /^check.blocked: Ceph reports an error/);
});

for (const wait of ['the guests of a booted node', 'a missing vote'])
  test(`stops waiting for ${wait} as soon as the administrator pauses`, async () => {
    const harness = await createHarness(qdevice);
    const { run } = await (wait === 'a missing vote' ? begin(harness) : beginOnBootedNode(harness));
    harness.world.node('pve2').guestsIssuedAtMs = Number.POSITIVE_INFINITY;
    harness.world.corosync.setQdevice(false);
    harness.after(3000, () => harness.request('pause'));
    assert.match(await run(), /^asked/);
  });

test('does not reboot if all votes are present but the cluster has no quorum', async () => {
  const harness = await createHarness('world: two-nodes\nquorum: { two-node: true }');
  const { memo } = await begin(harness);
  const { stdout } = await harness.drive(harness.world.execute(harness.world.node('pve1'), ['corosync-quorumtool', '-s']));
  const does = {
    kind: 'exits',
    exitCode: 2,
    stdout: stdout.replace(/(Quorate: +)Yes/, '$1No').replace(/(Flags:.*)Quorate/, '$1'),
    stderr: '',
  } as const;
  harness.faults.arm({ command: 'corosync-quorumtool', does, times: 100 });
  const { reason } = await harness.driveToPause(rebootHandler.run(step, memo, harness.context));
  assert.deepEqual(withPlainText([reason.headline, reason.advice]), [
    'cannot reboot pve2: the cluster has no quorum',
    'check pvecm status and bring the missing node or QDevice back online, then: proxroll resume',
  ]);
});

for (const [how, yaml, fields] of [
  ['a normal reboot', '', {}],
  ['a soft reboot', `${soft}\nconfig: { reboot_by: soft }`, { by: 'soft' }],
] as const)
  test(`leaves kexec alone when ${how} is called off`, async () => {
    const harness = await createHarness(yaml);
    const { run } = await begin(harness, fields);
    harness.beforeCommand(/corosync-quorumtool/, () => harness.request('pause'));
    assert.match(await run(), /^asked/);
    assert.equal(harness.countCommands(/kexec/), 0);
  });

test('does not ask an excluded node that is switched off for its tasks', async () => {
  const harness = await createHarness('nodes: { pve4: { off: true }, pve5: {} }\nconfig: { nodes: { pve4: { patch: false } } }');
  assert.deepEqual([await (await begin(harness)).run(), harness.countCommands(/^pve4:/)], ['requested', 0]);
});

test('reports that nothing has happened only if the node answers, has not rebooted and is not about to', async () => {
  const harness = await createHarness();
  const { context, world } = harness;
  const { memo, run } = await begin(harness);
  const read = () => harness.drive(Promise.resolve(rebootHandler.readPartialResult?.(step, memo, context)));
  const results = [await read()];
  await run();
  results.push(await read());
  await harness.advance(180_000);
  results.push(await read());
  world.cut('pve2', true);
  await harness.drive(context.refreshClusterState());
  assert.deepEqual([...results, await read()], [{ effect: 'none' }, undefined, undefined, undefined]);
  assert.deepEqual([rebootHandler.preparesFirst?.(step, context), harness.listEvents('step.acting').length], [true, 1]);
});
