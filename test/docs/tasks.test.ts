/**
 * Does each task of `released-tasks.md` on a reference site, with the commands and configurations of that page: once as it is written, and
 * once with the failure that it promises to handle.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packageSets } from '../../sim/world/presets.ts';
import type { PackageSpec, UpdateCommandSpec } from '../../sim/world/spec.ts';
import type { World } from '../../sim/world/world.ts';
import { skipUnlessInstalled } from '../support/required-programs.ts';
import { changeSite, type SiteChanges } from '../sites/change-site.ts';
import { readSite, type SiteName } from '../sites/sites.ts';
import { addApplications, listOutdatedContainers, watchProtections } from './container-applications.ts';
import { readTasks, type Block } from './task-blocks.ts';
import { TaskReader } from './task-reader.ts';

const tasks = readTasks();
const testedTitles: string[] = [];

type TaskWork = (start: (changes?: SiteChanges) => TaskReader) => Promise<void>;

interface TaskTests {
  readonly site: SiteName;
  /** It must follow every block of the task, on one copy of the site or several. */
  readonly asWritten: TaskWork;
  /** The keys complete the titles of the tests. */
  readonly failures: Readonly<Record<string, TaskWork>>;
  readonly skip?: string | false;
}

function testTask(title: string, { site, asWritten, failures, skip = false }: TaskTests): void {
  assert.notDeepEqual(failures, {}, `"${title}" needs a test with a failure`);
  testedTitles.push(title);
  const listUnfollowedBlocks = async (work: TaskWork): Promise<readonly Block[]> => {
    const blocks = tasks.get(title) ?? assert.fail('the page has no such task');
    const followed = new Set<Block>();
    await work((changes = {}) => new TaskReader(changeSite(readSite(site), changes), blocks, followed));
    return blocks.filter((block) => !followed.has(block));
  };
  test(`task on ${site}: ${title}`, { skip }, async () => assert.deepEqual(await listUnfollowedBlocks(asWritten), []));
  for (const [failure, work] of Object.entries(failures))
    test(`task on ${site}: ${title}, ${failure}`, { skip }, async () => void (await listUnfollowedBlocks(work)));
}

const [oldKernel, newKernel] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const listKernels = ({ nodes }: World) => nodes.map((node) => node.runningKernel);
const countPending = ({ nodes }: World) => nodes.map(({ apt }) => apt.pending.length);
const countPendingIn = (world: World, ...vmids: readonly number[]) => vmids.map((vmid) => world.guest(vmid).inside?.apt.pending.length);
const countSnapshotsTaken = (world: World, ...vmids: readonly number[]) => vmids.map((vmid) => world.guest(vmid).snapshotTakenAtMs.size);
const locate = (world: World, vmid: number) => `${world.guest(vmid).status} on ${world.guest(vmid).node}`;
const isRunningService = (world: World, vmid: number, unit: string) => world.guest(vmid).inside?.services.includes(unit) === true;
const listUpdateCommands = ({ log }: World) =>
  log.entries.flatMap(({ event }) => (event.type === 'update-command' ? [`${event.machine}: ${event.command}`] : []));

/** Follows the weekly task up to the advance notice, and returns a function that lists the titles which have reached the phone. */
async function setUpWeeklyRun(reader: TaskReader): Promise<() => readonly string[]> {
  const [, topic] = await reader.follow(1);
  const [summary = ''] = await reader.follow(2);
  assert.match(summary, /Schedule \w+ starts: Sun\w* (at )?04:00/);
  await reader.follow(3);
  assert.equal(reader.isTimerOn, true);
  const program = await reader.open();
  program.startedByTimer = true;
  program.nextStartMs = Math.round(program.clock.now()) + 3_600_000;
  await reader.type('proxroll notify plan');
  return () => {
    const messages = program.http.sent
      .filter(({ request }) => request.method === 'POST')
      .map(({ request }) => JSON.parse(request.body ?? '') as { topic: string; title: string });
    assert.deepEqual([...new Set(messages.map((message) => message.topic))], [topic]);
    return messages.map(({ title }) => title);
  };
}

testTask('Patch every week, with messages on your phone', {
  site: 'two-nodes',
  async asWritten(start) {
    const reader = start();
    const listTitles = await setUpWeeklyRun(reader);
    assert.equal(await (await reader.open()).runs(), 0);
    assert.deepEqual(listKernels(reader.world), [newKernel, newKernel]);
    assert.deepEqual(listTitles(), [
      'This is a test notification (pve1)',
      '2 nodes, 2 guests and 1 external machine will be patched on Sun 05:00 (shop)',
      '2 nodes, 2 guests and 1 external machine were patched (shop)',
    ]);
  },
  failures: {
    async 'when the run pauses'(start) {
      const reader = start({ due: ['pve2'] });
      const listTitles = await setUpWeeklyRun(reader);
      const program = await reader.open();
      reader.world.node('pve2').nextBoot = { kernelError: 'ata3.00: failed command: READ FPDMA QUEUED' };
      assert.equal(await program.runs(), 4);
      reader.world.node('pve2').kernelErrors = [];
      program.startedByTimer = false;
      await reader.type('proxroll resume');
      assert.equal(reader.world.node('pve2').runningKernel, newKernel);
      assert.deepEqual(listTitles().slice(2), [
        'pve2 is back, but its kernel has logged new errors, so patching waits for you (shop)',
        '1 node, 2 guests and 1 external machine were patched (shop)',
        'pve2 has got worse on its new kernel (shop)',
      ]);
    },
  },
});

testTask('Patch all containers, with snapshots', {
  site: 'single-node',
  async asWritten(start) {
    const reader = start();
    await reader.follow(1);
    const [plan = ''] = await reader.follow(2);
    assert.match(plan, /grafana\) 1 package may restart \(if old code of tzdata is still in use after the upgrade\) snapshot first/);
    assert.match(plan, /media\) 1 package may restart \([^)]+\) no snapshot: .*? backup to usb-backup first/);
    const { world } = reader;
    const left = world.guests.all.filter(({ inside }) => (inside?.apt.pending.length ?? 0) > 0).map(({ name }) => name);
    assert.deepEqual(left, ['legacy', 'minecraft']);
    assert.deepEqual(countSnapshotsTaken(world, 110, 118, 121, 133), [1, 1, 0, 0]);
    assert.deepEqual(listKernels(world), [oldKernel]);
  },
  failures: {
    async 'when the services of one do not come back'(start) {
      const reader = start({ systems: { 112: { losesServices: ['vaultwarden.service'] } } });
      await reader.follow(1);
      const [, result = ''] = await reader.follow(2, [0, 6]);
      assert.match(result, /vaultwarden\).*rolled back/);
      assert.ok(isRunningService(reader.world, 112, 'vaultwarden.service'));
      assert.deepEqual(countPendingIn(reader.world, 111, 112, 131), [0, 2, 0]);
    },
  },
});

testTask("Take back last night's update of a guest", {
  site: 'single-node',
  async asWritten(start) {
    const reader = start();
    for (const block of [1, 2, 3]) await reader.follow(block);
    assert.deepEqual(countPendingIn(reader.world, 112), [2]);
  },
  failures: {
    async 'when the run has left it broken'(start) {
      const reader = start({ systems: { 112: { losesServices: ['vaultwarden.service'] } } });
      await reader.follow(1);
      await reader.follow(2, [6]);
      await reader.follow(3);
      assert.ok(isRunningService(reader.world, 112, 'vaultwarden.service'));
    },
  },
});

/** Has vaultwarden rolled back because tzdata cannot be configured, and puts the suspect in the place of `PACKAGE`. */
async function rollBackAndSuspect(start: Parameters<TaskWork>[0], suspect: string): Promise<TaskReader> {
  const reader = start({ systems: { 112: { failing: ['tzdata'] } } });
  reader.placeholders.set('VMID', '112').set('PACKAGE', suspect);
  assert.match(await reader.type('proxroll run vaultwarden', 6), /rolled back/);
  return reader;
}

testTask('Keep one bad package out of a guest', {
  site: 'single-node',
  async asWritten(start) {
    const reader = await rollBackAndSuspect(start, 'tzdata');
    const [history = ''] = await reader.follow(1);
    assert.match(history, /ct 112 .* tzdata /);
    const { apt } = reader.world.guest(112).inside ?? assert.fail('the guest has no system');
    assert.deepEqual(
      apt.pending.map(({ name }) => name),
      ['tzdata'],
    );
    apt.failing.clear();
    await reader.follow(2);
    assert.deepEqual(countPendingIn(reader.world, 112), [0]);
    assert.equal(await reader.type('proxroll reject'), 'No version is rejected.');
  },
  failures: {
    async 'when another package was the cause'(start) {
      const reader = await rollBackAndSuspect(start, 'libssl3t64');
      const [, , result = ''] = await reader.follow(1, [0, 0, 6]);
      assert.match(result, /rolled back/);
      assert.deepEqual(countPendingIn(reader.world, 112), [2]);
    },
  },
});

async function leaveGuestBroken(start: Parameters<TaskWork>[0]): Promise<TaskReader> {
  const reader = start({ systems: { 112: { losesServices: ['vaultwarden.service'] } } });
  await reader.appendConfig('guests.patch.vaultwarden: { snapshot: keep }\n');
  await reader.type('proxroll run vaultwarden', 6);
  return reader;
}

testTask('Close the problem of a guest that you have repaired', {
  site: 'single-node',
  async asWritten(start) {
    const repaired = await leaveGuestBroken(start);
    const system = repaired.world.guest(112).inside ?? assert.fail('the guest has no system');
    system.services = [...system.services, 'vaultwarden.service'];
    system.failedUnits = [];
    assert.match((await repaired.follow(1))[1] ?? '', /^ct 112 \(vaultwarden\): up to date/);
    const accepted = await leaveGuestBroken(start);
    await accepted.follow(2);
    assert.match(await accepted.type('proxroll updates vaultwarden'), /^vaultwarden is down after its update \(dismissed\)/);
    assert.match((await accepted.follow(3))[0] ?? '', /on its node: pct delsnapshot 112 proxroll-/);
  },
  failures: {
    async 'when its service is still down'(start) {
      const reader = await leaveGuestBroken(start);
      assert.match((await reader.follow(1))[1] ?? '', /^vaultwarden is down after its update \(guest 112/);
    },
  },
});

testTask('Patch all containers and their applications', {
  site: 'single-node',
  async asWritten(start) {
    const [config] = tasks.get('Patch all containers and their applications') ?? [];
    assert.ok(config?.kind === 'config' && config.text.trim().split('\n').length <= 6);
    const reader = start(addApplications());
    await reader.follow(1);
    const { world } = reader;
    const ownBackups = world.backups.all;
    const protections = watchProtections(world);
    await reader.type('pct start 134');
    const [plan = '', result = ''] = await reader.follow(2);
    assert.match(plan, /media\).* backup to usb-backup first.* not in the backup: mp0 \(\/mnt\/tank\/films\)/);
    assert.equal(world.guests.all.filter(({ kind }) => kind === 'lxc').length, 25);
    assert.deepEqual(listOutdatedContainers(world), []);
    assert.doesNotMatch(result, /remaining/);
    const withoutSnapshot = [...protections].filter(([, protection]) => protection !== 'snapshot');
    assert.equal(protections.size, 25);
    assert.deepEqual(Object.fromEntries(withoutSnapshot), {
      media: 'backup by proxroll',
      downloads: 'backup by proxroll',
      audiobooks: 'backup by proxroll',
      syncthing: 'backup by proxroll',
      cameras: 'backup by proxroll',
    });
    assert.equal(ownBackups.filter(({ kind, storage }) => kind === 'lxc' && storage === 'usb-backup').length, 25);
    assert.deepEqual(
      world.backups.all.filter(({ owner }) => owner === 'user'),
      ownBackups,
    );
    assert.deepEqual(
      world.guests.all.flatMap(({ name, lock, snapshots }) => (lock !== undefined || snapshots.length > 1 ? name : [])),
      [],
    );
  },
  failures: {
    async 'when the update of one with a bind mount fails'(start) {
      const reader = start(addApplications({ 121: { exitCode: 1, breaks: ['jellyfin.service'] } }));
      await reader.follow(1);
      const { world } = reader;
      const ownBackups = world.backups.all;
      await reader.type('pct start 134');
      await reader.follow(2, [0, 6]);
      assert.deepEqual(listOutdatedContainers(world), ['media']);
      assert.equal(isRunningService(world, 121, 'jellyfin.service'), false, 'nothing is restored');
      const backup = world.backups.all.find(({ vmid, owner }) => vmid === 121 && owner === 'proxroll') ?? assert.fail('no backup');
      assert.match(await reader.type('proxroll status', 6), /undo the update .* proxroll rollback 121/);
      const status = await reader.type('proxroll updates 121');
      assert.ok(status.includes(`proxroll rollback 121 --snapshot ${world.backups.getVolid(backup)}`), status);
      assert.doesNotMatch(status, /--force/);
      assert.deepEqual(
        world.backups.all.filter(({ owner }) => owner === 'user'),
        ownBackups,
      );
    },
  },
});

/** Follows the nightly task up to the timer, and returns a function that lets the next night pass. */
async function setUpNightlyRun(reader: TaskReader): Promise<() => Promise<{ readonly exit: number; readonly sent: readonly string[] }>> {
  await reader.follow(1);
  const [plan = ''] = await reader.follow(2);
  assert.match(plan, /\(dns\).*\(intranet\)/);
  const program = await reader.open();
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  program.nextStartMs = reader.isTimerOn ? Date.parse('2027-01-01') : undefined;
  return async () => {
    const sent: string[] = [];
    program.onTold = (_receiver, { outcome }) => void sent.push(outcome);
    await program.clock.pass(86_400_000 - ((program.clock.now() - 3 * 3_600_000) % 86_400_000));
    program.startedByTimer = true;
    const exit = await program.runs();
    program.startedByTimer = false;
    return { exit, sent };
  };
}

testTask('Patch containers nightly, and nodes by hand', {
  site: 'two-nodes',
  async asWritten(start) {
    const reader = start({ due: ['pve2'] });
    const passNight = await setUpNightlyRun(reader);
    const { world } = reader;
    assert.deepEqual(await passNight(), { exit: 0, sent: [] });
    assert.deepEqual([countPendingIn(world, 110, 111), world.node('pve2').runningKernel], [[0, 0], oldKernel]);
    assert.deepEqual(await passNight(), { exit: 0, sent: [] });
    const [, status = ''] = await reader.follow(3);
    assert.equal(world.node('pve2').runningKernel, newKernel);
    assert.match(status, /last run ended at 03:\d\d\. 1 node, .* patched\. Schedule nightly is next due on Wed 2026-03-04 03:00/);
    assert.match(await reader.type('proxroll status --verbose'), /Schedule nightly .* last run: 2026-03-03 03:0\d, nothing to do/);
  },
  failures: {
    async 'when the run of the nodes pauses'(start) {
      const reader = start({ due: ['pve2'] });
      const passNight = await setUpNightlyRun(reader);
      const { world } = reader;
      world.node('pve2').nextBoot = { kernelError: 'ata3.00: failed command: READ FPDMA QUEUED' };
      const [, status = ''] = await reader.follow(3, [4, 4]);
      assert.doesNotMatch(status, /held up/);
      assert.deepEqual(await passNight(), { exit: 0, sent: ['new: pve2, got worse'] });
      assert.deepEqual(countPendingIn(world, 110), [0]);
      world.node('pve2').kernelErrors = [];
      await reader.type('proxroll resume');
      // Resuming does not accept the kernel's fault.
      const afterwards = await reader.type('proxroll status', 6);
      assert.match(afterwards, /pve2 has got worse/);
      assert.doesNotMatch(afterwards, /held up/);
      assert.equal((await passNight()).exit, 0);
      assert.deepEqual(countPendingIn(world, 110, 111), [0, 0]);
    },
  },
});

testTask('Update Pi-hole and Docker Compose', {
  site: 'home-cluster',
  async asWritten(start) {
    const reader = start();
    await reader.follow(1);
    const [first = ''] = await reader.follow(2);
    const { world } = reader;
    assert.doesNotMatch(first, /ct 120/);
    assert.deepEqual(listUpdateCommands(world), [
      'ct 110 (pihole): recipe:pihole',
      'ct 120 (apps): recipe:docker-compose /opt/immich /opt/paperless',
    ]);
    assert.deepEqual(countSnapshotsTaken(world, 110, 120), [1, 1]);
    assert.deepEqual(listKernels(world), [oldKernel, oldKernel, oldKernel]);
  },
  failures: {
    async 'when the new Pi-hole does not start'(start) {
      const reader = start({ systems: { 110: { updateCommand: { breaks: ['pihole-FTL.service'] } } } });
      await reader.follow(1);
      const [result = ''] = await reader.follow(2, [6, 0]);
      assert.ok(isRunningService(reader.world, 110, 'pihole-FTL.service'), result);
      assert.deepEqual(countPendingIn(reader.world, 110, 120), [2, 0]);
    },
    async 'when one has a bind mount'(start) {
      const reader = start({ guests: { 120: { backup: 'none', config: { mp0: '/srv/photos,mp=/photos' } } } });
      await reader.follow(1);
      await reader.follow(2);
      const { world } = reader;
      assert.deepEqual([countPendingIn(world, 120), countSnapshotsTaken(world, 110)], [[0], [1]]);
      assert.deepEqual(
        world.backups.all.filter(({ owner }) => owner === 'proxroll').map(({ vmid }) => vmid),
        [120],
      );
    },
    async 'when the other name server is down'(start) {
      const reader = start({ guests: { 111: { status: 'stopped' } } });
      await reader.follow(1);
      await reader.type('proxroll run pihole', 6);
      assert.deepEqual([listUpdateCommands(reader.world), reader.world.guest(110).interruptions], [[], []]);
    },
  },
});

testTask('Update Arch Linux and openSUSE', {
  site: 'home-cluster',
  async asWritten(start) {
    const reader = start({ systems: { 118: { system: 'arch', updateCommand: { requestsReboot: true } }, 112: { system: 'suse' } } });
    await reader.follow(1);
    await reader.follow(2);
    const { world } = reader;
    assert.deepEqual(listUpdateCommands(world), ['ct 112 (proxy): recipe:opensuse', 'ct 118 (grafana): recipe:arch']);
    assert.deepEqual(countSnapshotsTaken(world, 112, 118), [1, 1]);
    assert.deepEqual([world.guest(112).interruptions.length, world.guest(118).interruptions.length], [0, 1]);
  },
  failures: {
    async 'when the update breaks a check'(start) {
      const updateCommand = { breaks: ['grafana-server.service'] };
      const reader = start({ systems: { 118: { system: 'arch', updateCommand }, 112: { system: 'suse' } } });
      await reader.follow(1);
      const [result = ''] = await reader.follow(2, [6]);
      assert.match(result, /grafana.*rolled back/);
      assert.ok(isRunningService(reader.world, 118, 'grafana-server.service'), result);
    },
  },
});

// A simulated library stays in memory until a restart.
const sshFix: readonly PackageSpec[] = [{ name: 'libnet-ssh-perl', from: '1.0-1', to: '1.0-2', changelog: ['CVE-2024-6387'] }];

testTask('Check that a CVE is fixed everywhere', {
  site: 'office',
  async asWritten(start) {
    const reader = start({ due: [], nodes: { pve2: { pending: sshFix } }, systems: { 122: { pending: sshFix } } });
    const [, before = ''] = await reader.follow(1);
    assert.match(before, /pve2 pending/);
    assert.match(before, /wiki\)? pending/);
    const [, between = ''] = await reader.follow(2);
    assert.match(between, /pve2 installed/);
    assert.match(between, /wiki\)? running/);
    assert.deepEqual([countPending(reader.world), countPendingIn(reader.world, 122)], [[0, 0, 0, 0, 0], [0]]);
    await reader.follow(3);
    assert.deepEqual(
      reader.world.nodes.map(({ boots }) => boots),
      [0, 1, 0, 0, 0],
    );
    assert.match(await reader.type('proxroll updates --cve CVE-2024-6387'), /pve2 running/);
  },
  failures: {
    async 'when the fix is rolled back in one guest and may not restart another'(start) {
      const reader = start({
        due: [],
        systems: {
          113: { pending: sshFix.map((fix) => ({ ...fix, origin: 'Debian-Security:13/stable-security' })) },
          114: { pending: sshFix, failing: ['libnet-ssh-perl'] },
          122: { pending: sshFix },
        },
      });
      await reader.follow(1);
      const [, after = ''] = await reader.follow(2, [6, 0]);
      assert.match(after, /db\)? installed/);
      assert.match(after, /git\)? pending/);
      assert.match(after, /wiki\)? running/);
    },
  },
});

testTask('Get past a blocker', {
  site: 'office',
  async asWritten(start) {
    const reader = start({ due: ['pve2'], guests: { 102: { backup: { deleted: true } } } });
    const [findings = ''] = await reader.follow(1, [3]);
    assert.match(findings, /--accept pve2\/backup\/102/);
    reader.placeholders.set('ID', 'pve2/backup/102');
    await reader.follow(2);
    assert.equal(reader.world.node('pve2').runningKernel, newKernel);
  },
  failures: {
    async 'when another blocker has no id'(start) {
      const reader = start({ due: ['pve2'], nodes: { pve2: { votes: 4 } }, guests: { 102: { backup: { deleted: true } } } });
      await reader.follow(1, [3]);
      reader.placeholders.set('ID', 'pve2/backup/102');
      const [plan = ''] = await reader.follow(2, [3, 3]);
      assert.match(plan, /blocker [^[]*\[quorum\]/);
      assert.deepEqual([reader.world.node('pve2').apt.pending.length, locate(reader.world, 102)], [11, 'running on pve2']);
    },
  },
});

testTask('Swap a disk', {
  site: 'two-nodes',
  async asWritten(start) {
    const reader = start();
    const [drained = ''] = await reader.follow(1);
    assert.match(drained, /safe to/);
    const { world } = reader;
    assert.equal(locate(world, 102), 'running on pve1');
    world.boot.cutPower(world.node('pve2'), 'power', true);
    await reader.follow(2);
    assert.deepEqual([world.node('pve2').boots, locate(world, 102), world.guest(102).interruptions], [1, 'running on pve2', []]);
  },
  failures: {
    async 'when the pool is degraded afterwards'(start) {
      const reader = start();
      await reader.follow(1);
      const { world } = reader;
      world.node('pve2').nextBoot = { degradedPool: true };
      world.boot.cutPower(world.node('pve2'), 'power', true);
      const [refusal = ''] = await reader.follow(2, [4]);
      assert.match(refusal, /rpool.*DEGRADED/);
      assert.equal(locate(world, 102), 'running on pve1');
      world.node('pve2').zfs = 'healthy';
      await reader.follow(2);
      assert.equal(locate(world, 102), 'running on pve2');
    },
  },
});

/** Starts a run that pauses because a package of pve2 cannot be configured, and reads what the page says to read. */
async function pauseRun(reader: TaskReader): Promise<TaskReader> {
  (await reader.open()).world.node('pve2').apt.failing.add('qemu-server');
  await reader.type('proxroll run', 4);
  const [status = '', changes = ''] = await reader.follow(1, [4, 0]);
  assert.match(status, /dpkg --configure -a/);
  assert.match(changes, /vm 102/);
  return reader;
}

async function repairPackages(reader: TaskReader): Promise<TaskReader> {
  reader.world.node('pve2').apt.failing.clear();
  await reader.runOnNode('pve2', ['dpkg', '--configure', '-a']);
  return reader;
}

testTask('Recover a paused run', {
  site: 'two-nodes',
  async asWritten(start) {
    const resumed = await repairPackages(await pauseRun(start({ due: ['pve2'] })));
    await resumed.follow(2);
    assert.deepEqual([resumed.world.node('pve2').runningKernel, locate(resumed.world, 102)], [newKernel, 'running on pve2']);
    const cancelled = await repairPackages(await pauseRun(start({ due: ['pve2'] })));
    await cancelled.follow(3);
    assert.deepEqual([cancelled.world.node('pve2').boots, locate(cancelled.world, 102)], [0, 'running on pve2']);
  },
  failures: {
    async 'when the cause is not repaired'(start) {
      const reader = await pauseRun(start({ due: ['pve2'] }));
      await reader.follow(2, [4]);
      assert.deepEqual([reader.world.node('pve2').boots, locate(reader.world, 102)], [0, 'running on pve1']);
      await (await repairPackages(reader)).follow(2);
      assert.deepEqual([reader.world.node('pve2').runningKernel, locate(reader.world, 102)], [newKernel, 'running on pve2']);
    },
  },
});

const wasMigrated = ({ log }: World, vmid: number) =>
  log.entries.some(({ event }) => event.type === 'migration.started' && event.vmid === vmid);

testTask('Keep a VM in place', {
  site: 'home-cluster',
  async asWritten(start) {
    const reader = start({ due: ['pve3'], nodes: { pve2: { newKernel } } });
    reader.placeholders.set('VMID', '140');
    await reader.follow(1);
    const [result = ''] = await reader.follow(2);
    const { world } = reader;
    assert.match(result, /proxroll run --reboot-only (--node )?pve2/);
    assert.deepEqual(countPending(world), [0, 0, 0]);
    assert.deepEqual(listKernels(world), [oldKernel, oldKernel, newKernel]);
    assert.deepEqual([locate(world, 140), world.guest(140).interruptions], ['running on pve2', []]);
    await reader.follow(3);
    assert.deepEqual(
      [world.node('pve2').runningKernel, locate(world, 140), wasMigrated(world, 140)],
      [newKernel, 'running on pve2', false],
    );
  },
  failures: {
    async 'when the packages of its node restart the HA services'(start) {
      const reader = start({ due: ['pve2'] });
      await reader.follow(1);
      await reader.follow(2);
      const { world } = reader;
      assert.deepEqual([countPending(world), world.node('pve2').runningKernel], [[0, 0, 0], oldKernel]);
      assert.deepEqual([locate(world, 140), world.guest(140).interruptions, wasMigrated(world, 140)], ['running on pve2', [], false]);
    },
    async 'when the packages of its node would disturb it'(start) {
      const pending = [...(packageSets['month-9'] ?? []), { name: 'corosync', from: '3.1.9-pve2', to: '3.1.10-pve1' }];
      const reader = start({ due: ['pve2'], nodes: { pve2: { pending } } });
      reader.placeholders.set('VMID', '140');
      await reader.follow(1);
      const [result = ''] = await reader.follow(2);
      const { world } = reader;
      assert.match(result, /pve2 12 updates not installed: .*corosync would disrupt .* vm 140 \(gaming\) cannot leave/);
      assert.deepEqual([countPending(world), world.guest(140).interruptions], [[0, 12, 0], []]);
      for (const line of ['qm shutdown 140', 'sleep 15', 'proxroll run pve2']) await reader.type(line);
      assert.deepEqual(countPending(world), [0, 0, 0]);
      await reader.follow(3);
      assert.deepEqual(
        [world.node('pve2').runningKernel, locate(world, 140), wasMigrated(world, 140)],
        [newKernel, 'running on pve2', false],
      );
    },
  },
});

const withoutUser: SiteChanges = { due: ['pve2'], nodes: { pve2: { login: 'refused' }, pve3: { login: 'refused' } } };

testTask('Log in as a user other than root', {
  site: 'home-cluster',
  async asWritten(start) {
    const reader = start(withoutUser);
    await reader.follow(1);
    await reader.follow(2);
    await reader.repeatFor('pve3', 2);
    await reader.follow(3);
    await reader.type('proxroll run pve2');
    assert.equal(reader.world.node('pve2').runningKernel, newKernel);
  },
  failures: {
    async 'when one node was forgotten'(start) {
      const reader = start(withoutUser);
      await reader.follow(1);
      await reader.follow(2);
      const [findings = ''] = await reader.follow(3, [3]);
      assert.match(findings, /pve3 refuses the SSH login for proxroll/);
      assert.doesNotMatch(findings, /pve2 (refuses|lacks)/);
    },
  },
});

/** Follows the task up to the approval, and returns the digest. */
async function approveWithTicket(reader: TaskReader): Promise<string> {
  await reader.follow(1);
  await reader.follow(2);
  const [digest = assert.fail('the plan names no digest')] = /\b[0-9a-f]{12}\b/.exec(reader.files.get('plan.txt')?.text ?? '') ?? [];
  (await reader.open()).caller = 'maria';
  reader.placeholders.set('DIGEST', digest);
  await reader.follow(3);
  return digest;
}

async function letTimerFire(reader: TaskReader): Promise<number> {
  const program = await reader.open();
  program.startedByTimer = true;
  return program.runs().finally(() => (program.startedByTimer = false));
}

testTask('Make a change with a ticket', {
  site: 'two-nodes',
  async asWritten(start) {
    const reader = start({ due: ['pve2'] });
    const digest = await approveWithTicket(reader);
    assert.equal(await letTimerFire(reader), 0);
    assert.equal(reader.world.node('pve2').runningKernel, newKernel);
    const [, history = ''] = await reader.follow(4);
    assert.match(
      String((await reader.open()).written.get('CHG-1042.html')),
      new RegExp(`Plan ${digest} approved [\\d :-]+ by maria, reason: CHG-1042<`),
    );
    assert.match(history, / finished .*; approved by maria, reason: CHG-1042$/);
  },
  failures: {
    async 'when another reboot has become due'(start) {
      const reader = start({ due: ['pve2'] });
      await approveWithTicket(reader);
      reader.world.node('pve1').files.set('/run/reboot-required', '');
      assert.equal(await letTimerFire(reader), 3);
      assert.deepEqual(listKernels(reader.world), [oldKernel, oldKernel]);
      assert.match(await reader.type('proxroll status', 6), /changed since plan \w+ was approved/);
    },
  },
});

testTask('Use the result in a script', {
  site: 'two-nodes',
  skip: skipUnlessInstalled('jq'),
  async asWritten(start) {
    const reader = start({ due: ['pve1'] });
    assert.deepEqual(await reader.follow(1), [
      'finished changed: true pve1: done vm 102 (files): done ct 110 (intranet): done quorum: done pve2: up-to-date',
    ]);
    assert.equal(reader.world.node('pve1').runningKernel, newKernel);
    assert.match((await reader.follow(1))[0] ?? '', /^finished changed: false /);
    assert.equal(await reader.type('proxroll drain pve2 --if-needed --json | jq -r .changed'), 'true');
    assert.deepEqual(await reader.follow(2), ['false', 'true']);
  },
  failures: {
    async 'when a guest fails'(start) {
      const reader = start({ due: [], systems: { 110: { failing: ['libexpat1'] } } });
      assert.match((await reader.follow(1, [1]))[0] ?? '', /^incomplete changed: true .*ct 110 \(intranet\): failed/);
    },
    async 'when the run is blocked'(start) {
      assert.deepEqual(await start({ nodes: { pve2: { login: 'refused' } } }).follow(1, [1]), ['blocked changed: false']);
    },
  },
});

/** Follows the task after pve2 has got the new kernel, and checks that the next run gives it to no other node. */
async function takeKernelBack(reader: TaskReader): Promise<void> {
  const { world } = reader;
  const [, rejections = ''] = await reader.follow(1);
  assert.match(rejections, /proxmox-kernel-6\.17 6\.17\.4-2/);
  assert.deepEqual([world.node('pve2').runningKernel, locate(world, 102)], [oldKernel, 'running on pve2']);
  await reader.type('proxroll run --stage nodes');
  assert.deepEqual([countPending(world)[2], new Set(listKernels(world))], [1, new Set([oldKernel])]);
  assert.equal([...world.node('pve3').kernels].includes(newKernel), false);
}

async function patchEverything(reader: TaskReader): Promise<void> {
  await reader.type('proxroll run');
  await reader.type('proxroll updates --refresh');
}

testTask('Ask from cron whether anything needs you', {
  site: 'two-nodes',
  skip: skipUnlessInstalled('jq'),
  async asWritten(start) {
    const reader = start({ due: [] });
    await patchEverything(reader);
    assert.equal((await reader.follow(1, [0, 0]))[1], 'ok');
  },
  failures: {
    async 'when a guest waits for its restart'(start) {
      const pending = [{ name: 'libc6', from: '2.41-12', to: '2.41-13' }];
      const reader = start({
        due: [],
        systems: { 110: { pending } },
        isUnconfigured: true,
        config: 'guests.patch.intranet: { reboot: never }',
      });
      await patchEverything(reader);
      assert.equal((await reader.follow(1, [6, 0]))[1], 'attention');
    },
  },
});

testTask('Take back a bad kernel', {
  site: 'office',
  async asWritten(start) {
    const reader = start({ due: ['pve2', 'pve3'] });
    await reader.type('proxroll run pve2');
    assert.equal(reader.world.node('pve2').runningKernel, newKernel);
    await takeKernelBack(reader);
  },
  failures: {
    async 'when the node does not come up'(start) {
      const reader = start({ due: ['pve2', 'pve3'] });
      const { world } = await reader.open();
      const node = world.node('pve2');
      node.badKernels.add(newKernel);
      await reader.type('proxroll run pve2', 4);
      node.nextBoot = { fromMenu: oldKernel };
      world.nodeCameUp(node.name);
      await reader.type('sleep 300');
      await takeKernelBack(reader);
    },
  },
});

async function followHomeAssistantExample(updateCommand: UpdateCommandSpec, exit: number): Promise<{ world: World; result: string }> {
  const site = changeSite(readSite('single-node'), {
    guests: { 105: { config: { agent: '1', usb0: 'host=10c4:ea60' } } },
    systems: { 105: { system: 'haos', services: ['home-assistant.service'], updateCommand } },
  });
  const reader = new TaskReader(site, tasks.get('Home Assistant') ?? [], new Set());
  await reader.follow(1);
  const [plan = '', result = ''] = await reader.follow(2, [0, exit]);
  assert.match(plan, /(?<!no )automatic rollback/);
  assert.deepEqual(listUpdateCommands(reader.world), ['vm 105 (homeassistant): recipe:home-assistant-os']);
  return { world: reader.world, result };
}

test('the Home Assistant example updates and restarts its VM', async () => {
  const { world } = await followHomeAssistantExample({ requestsReboot: true }, 0);
  assert.deepEqual([countSnapshotsTaken(world, 105), world.guest(105).interruptions.length], [[1], 1]);
});

test('the Home Assistant example rolls a broken update back', async () => {
  const { world, result } = await followHomeAssistantExample({ breaks: ['home-assistant.service'] }, 6);
  assert.match(result, /rolled back/);
  assert.ok(isRunningService(world, 105, 'home-assistant.service'), result);
});

test('every task of the page has a test', () => assert.deepEqual([...tasks.keys()], [...testedTitles, 'Home Assistant']));
