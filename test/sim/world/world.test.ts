import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB } from '../../../sim/world/spec.ts';
import { fiveNodeWorld, threeNodeWorld } from '../../../sim/world/presets.ts';
import { createTestWorld } from '../test-world.ts';

const s = 1000;
const unitOf = (name: string, command: string): string =>
  `systemd-run --unit=${name} --service-type=exec --remain-after-exit --quiet -- ${command}`;
const stateOf = (name: string): string => `systemctl show ${name} --property=LoadState,ActiveState,SubState,Result,ExecMainStatus`;

interface Row {
  readonly id: string;
  readonly status: string;
  readonly mem?: number;
  readonly name?: string;
}

test('a rebooting node responds until its guests are down, and returns with a new boot id', async () => {
  const { world, clock, run } = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve2', shutdownMs: 'never' } } });
  const before = (await run('pve2', 'cat /proc/sys/kernel/random/boot_id')).stdout;
  await run('pve2', 'systemctl reboot');
  await clock.pass(120 * s);
  assert.equal((await run('pve2', 'cat /proc/sys/kernel/random/boot_id')).stdout, before, 'three minutes for a guest that ignores ACPI');
  await clock.pass(300 * s);
  assert.notEqual((await run('pve2', 'cat /proc/sys/kernel/random/boot_id')).stdout, before);
  assert.equal(world.guest(101).interruptions[0]?.why, 'its node was rebooted');
  assert.equal(world.guest(101).status, 'running', 'pve-guests starts what is marked to start');
});

test('boots the newest installed kernel, or the old one on request', async () => {
  const { world, clock, run } = createTestWorld(threeNodeWorld);
  await run('pve2', 'apt-get -y dist-upgrade');
  world.node('pve2').nextBoot = { oldKernel: true };
  for (const kernel of ['6.14.11-4-pve', '6.17.4-2-pve']) {
    await run('pve2', 'systemctl reboot');
    await clock.pass(300 * s);
    assert.equal((await run('pve2', 'uname -r')).stdout, `${kernel}\n`);
  }
});

test('a node rejoins seconds after SSH is up, and has no metrics until pvestatd reports', async () => {
  const { world, clock, run, json } = createTestWorld(threeNodeWorld);
  const rowOf = async () =>
    ((await json('pve1', 'pvesh get /cluster/resources --type node --output-format json')) as Row[]).find(({ id }) => id === 'node/pve2');
  await run('pve2', 'systemctl reboot');
  await clock.drive(new Promise<void>((resolve) => world.onNodeUp.add(() => resolve())));
  assert.deepEqual([world.node('pve2').joined, (await rowOf())?.status], [false, 'offline']);
  await clock.pass(7 * s);
  assert.deepEqual([world.node('pve2').joined, (await rowOf())?.status, (await rowOf())?.mem], [true, 'unknown', undefined]);
  await clock.pass(8 * s);
  assert.equal((await rowOf())?.status, 'online');
});

test('keeps guest status for five minutes after a power loss, then shows it as unknown and nameless', async () => {
  const { world, clock, json } = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve2', name: 'web' } } });
  const row = async () => ((await json('pve1', 'pvesh get /cluster/resources --type vm --output-format json')) as Row[])[0];
  world.boot.cutPower(world.node('pve2'), 'power', false);
  await clock.pass(200 * s);
  assert.deepEqual([(await row())?.status, (await row())?.name], ['running', 'web']);
  await clock.pass(200 * s);
  assert.deepEqual([(await row())?.status, (await row())?.name], ['unknown', undefined]);
});

test('guest metrics lag by up to ten seconds', async () => {
  const { run, json, clock } = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve1', status: 'stopped' } } });
  const status = async () => ((await json('pve1', 'pvesh get /cluster/resources --type vm --output-format json')) as Row[])[0]?.status;
  await run('pve1', 'qm start 101');
  assert.deepEqual([(await run('pve1', 'qm status 101')).stdout, await status()], ['status: running\n', 'stopped']);
  await clock.pass(10 * s);
  assert.equal(await status(), 'running');
});

test('rejects writes to /etc/pve and guest starts without quorum', async () => {
  const { world, clock, run } = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve1', status: 'stopped' } } });
  for (const node of ['pve2', 'pve3']) world.cut(node, true);
  assert.equal((await run('pve1', 'mkdir /etc/pve/priv/lock/x')).exitCode, 0, 'nobody has noticed yet');
  await clock.pass(9 * s);
  assert.match((await run('pve1', 'mkdir /etc/pve/priv/lock/y')).stderr, /Permission denied/);
  assert.match((await run('pve1', 'qm start 101')).stderr, /cluster not ready - no quorum\?/);
  world.cut('pve2', false);
  await clock.pass(5 * s);
  assert.equal((await run('pve1', 'qm start 101')).exitCode, 0);
});

test('a lock folder belongs to its node until it has been idle for 120 seconds', async () => {
  const { clock, run } = createTestWorld(threeNodeWorld);
  const lock = '/etc/pve/priv/lock/proxroll';
  assert.equal((await run('pve1', `mkdir ${lock}`)).exitCode, 0);
  assert.match((await run('pve2', `mkdir ${lock}`)).stderr, /File exists/);
  assert.match((await run('pve2', `touch ${lock}`)).stderr, /Permission denied/);
  await clock.pass(100 * s);
  await run('pve1', `touch ${lock}`);
  await clock.pass(100 * s);
  await run('pve2', `touch -d @0 ${lock}`);
  assert.match((await run('pve2', `mkdir ${lock}`)).stderr, /File exists/);
  await clock.pass(30 * s);
  await run('pve2', `touch -d @0 ${lock}`);
  await clock.pass(s);
  assert.equal((await run('pve2', `mkdir ${lock}`)).exitCode, 0);
});

test('a lock folder rejects an older timestamp and accepts its current one', async () => {
  const { run, world } = createTestWorld(threeNodeWorld);
  const lock = '/etc/pve/priv/lock/proxroll';
  await run('pve1', `mkdir ${lock}`);
  world.node('pve1').clockOffsetMs = -60 * s;
  assert.match((await run('pve1', `touch ${lock}`)).stderr, /setting times of .*: Permission denied/);
  assert.equal((await run('pve1', `touch -c -r ${lock} ${lock}`)).exitCode, 0);
  assert.match((await run('pve2', `touch -c -r ${lock} ${lock}`)).stderr, /Permission denied/);
});

test('a unit outlives its caller, reports its result and releases its name', async () => {
  const { clock, run } = createTestWorld(threeNodeWorld);
  await run('pve2', unitOf('proxroll-guest-102-r-1', 'qm migrate 102 pve3 --online 1'));
  assert.match((await run('pve2', stateOf('proxroll-guest-102-r-1'))).stdout, /ActiveState=active\nSubState=running/);
  assert.equal((await run('pve2', unitOf('proxroll-guest-102-r-1', 'true'))).exitCode, 1);
  await clock.pass(120 * s);
  assert.equal(
    (await run('pve2', stateOf('proxroll-guest-102-r-1'))).stdout,
    'Result=success\nExecMainStatus=0\nLoadState=loaded\nActiveState=active\nSubState=exited\n',
  );
  await run('pve2', unitOf('proxroll-guest-9-r-1', 'qm migrate 9 pve3'));
  assert.match(
    (await run('pve2', stateOf('proxroll-guest-9-r-1'))).stdout,
    /Result=exit-code\nExecMainStatus=2\nLoadState=loaded\nActiveState=failed/,
  );
  assert.match(
    (await run('pve2', 'journalctl --unit=proxroll-guest-9-r-1 --output=cat --no-pager --lines=9')).stdout,
    /9\.conf' does not exist/,
  );
  await run('pve2', 'systemctl reset-failed proxroll-guest-9-r-1');
  assert.match((await run('pve2', stateOf('proxroll-guest-9-r-1'))).stdout, /LoadState=not-found/);
});

test('stopping a migration unit leaves the guest running and unlocked on the source', async () => {
  const { world, clock, run } = createTestWorld(threeNodeWorld);
  await run('pve2', unitOf('proxroll-guest-102-r-1', 'qm migrate 102 pve3 --online 1'));
  await clock.pass(10 * s);
  assert.equal(world.guest(102).lock, 'migrate');
  await run('pve2', 'systemctl stop proxroll-guest-102-r-1');
  await clock.pass(1 * s);
  assert.deepEqual([world.guest(102).node, world.guest(102).status, world.guest(102).lock], ['pve2', 'running', undefined]);
});

test('a migration hangs with the guest locked until its target has power again', async () => {
  const { world, clock, run } = createTestWorld(threeNodeWorld);
  await run('pve2', unitOf('proxroll-guest-102-r-1', 'qm migrate 102 pve3 --online 1'));
  await clock.pass(10 * s);
  world.boot.cutPower(world.node('pve3'), 'power', false);
  await clock.pass(3600 * s);
  assert.deepEqual([world.guest(102).node, world.guest(102).status, world.guest(102).lock], ['pve2', 'running', 'migrate']);
  world.nodeCameUp('pve3');
  await clock.pass(1 * s);
  assert.equal(world.guest(102).lock, undefined);
  assert.match((await run('pve2', stateOf('proxroll-guest-102-r-1'))).stdout, /ActiveState=failed/);
});

test('a migration restarts a container, and leaves it in place if it does not stop', async () => {
  const { world, run } = createTestWorld({
    ...threeNodeWorld,
    guests: { 201: { kind: 'lxc', on: 'pve1' }, 202: { kind: 'lxc', on: 'pve1', shutdownMs: 'never' } },
  });
  assert.equal((await run('pve1', 'pct migrate 201 pve2 --restart 1 --timeout 60')).exitCode, 0);
  assert.deepEqual([world.guest(201).node, world.guest(201).status, world.guest(201).interruptions.length], ['pve2', 'running', 1]);
  assert.equal((await run('pve1', 'pct migrate 202 pve2 --restart 1 --timeout 60')).exitCode, 255);
  assert.deepEqual([world.guest(202).node, world.guest(202).status], ['pve1', 'running']);
});

test('upgrades packages one by one, and leaves one needing reinstallation after a power loss', async () => {
  const { world, clock, run } = createTestWorld(threeNodeWorld);
  await run('pve2', unitOf('proxroll-upgrade-r', 'apt-get -y dist-upgrade'));
  await clock.pass(15 * s);
  const { apt } = world.node('pve2');
  const left = apt.pending.length;
  assert.ok(left > 0 && left < 11, `${left} of 11 are left`);
  world.boot.cutPower(world.node('pve2'), 'power', true);
  await clock.pass(200 * s);
  const inMess = /in a mess[^:]+:\n (\S+)/.exec((await run('pve2', 'dpkg --audit')).stdout)?.[1] ?? '';
  assert.match((await run('pve2', 'apt-get -s dist-upgrade')).stdout, new RegExp(`Inst ${inMess} `));
  assert.match((await run('pve2', 'apt-get -y dist-upgrade')).stderr, /dpkg was interrupted/);
  assert.equal((await run('pve2', 'dpkg --configure -a')).exitCode, 0);
  assert.match((await run('pve2', 'dpkg --audit')).stdout, /in a mess/);
  assert.equal((await run('pve2', 'apt-get -y dist-upgrade')).exitCode, 0);
  assert.equal((await run('pve2', 'dpkg --audit')).stdout, '');
});

test('keeps back a held package, announces a removal and protects proxmox-ve', async () => {
  const { run } = createTestWorld({
    nodes: { pve1: { pending: [{ name: 'bash', to: '9' }], held: ['bash'] }, pve2: { removals: ['proxmox-ve'] }, pve3: {} },
  });
  assert.match(
    (await run('pve1', 'apt-get -s dist-upgrade')).stdout,
    /kept back:\n {2}bash\n0 upgraded, 0 newly installed, 0 to remove and 1 not upgraded/,
  );
  assert.match((await run('pve2', 'apt-get -s dist-upgrade')).stdout, /Remv proxmox-ve \[9\.0\.0\]/);
  assert.equal((await run('pve2', 'apt-get -y dist-upgrade')).exitCode, 100);
});

test('waits for the dpkg lock for the given timeout', async () => {
  const { world, clock, run } = createTestWorld(threeNodeWorld);
  const { apt } = world.node('pve1');
  apt.lockedBy = { pid: 77, program: 'unattended-upgr' };
  clock.after(60 * s, () => apt.unlock());
  assert.equal((await run('pve1', 'apt-get -y -o DPkg::Lock::Timeout=30 dist-upgrade')).exitCode, 100);
  assert.equal((await run('pve1', 'apt-get -y -o DPkg::Lock::Timeout=300 dist-upgrade')).exitCode, 0);
});

test('maintenance shows in the LRM after 11 s and in the node status after 30 s, and only then moves guests', async () => {
  const { world, clock, run } = createTestWorld({
    ...fiveNodeWorld,
    guests: { 101: { on: 'pve2', memoryBytes: GiB, ha: { state: 'started' } } },
  });
  await run('pve1', 'ha-manager crm-command node-maintenance enable pve2');
  const seen = (): string => `${world.ha.node('pve2').lrmMode} ${world.ha.node('pve2').status} ${world.guest(101).node}`;
  const states: string[] = [];
  for (const ms of [4, 12, 22, 30]) {
    await clock.pass(ms * s);
    states.push(seen());
  }
  assert.deepEqual(states, [
    'active online pve2',
    'maintenance online pve2',
    'maintenance maintenance pve2',
    'maintenance maintenance pve1',
  ]);
  await clock.pass(10 * s);
  await run('pve1', 'ha-manager crm-command node-maintenance disable pve2');
  await clock.pass(120 * s);
  assert.equal(seen(), 'active online pve2', 'what left for maintenance goes home after it');
});

test('a node never empties while it has a guest that cannot run elsewhere', async () => {
  const { world, clock, run } = createTestWorld({
    ...threeNodeWorld,
    guests: { 101: { on: 'pve2', ha: {} } },
    ha: { rules: [{ services: ['vm:101'], nodes: ['pve2'], strict: true }] },
  });
  await run('pve1', 'ha-manager crm-command node-maintenance enable pve2');
  await clock.pass(1800 * s);
  assert.deepEqual([world.ha.node('pve2').status, world.guest(101).node, world.guest(101).status], ['maintenance', 'pve2', 'running']);
});

test('fences a node that loses power and restarts its HA guests elsewhere within three minutes', async () => {
  const { world, clock } = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve3', ha: {} }, 102: { on: 'pve3' } } });
  world.boot.cutPower(world.node('pve3'), 'power', false);
  const states: string[] = [];
  for (const ms of [10, 50, 30, 60]) {
    await clock.pass(ms * s);
    states.push(`${world.ha.node('pve3').status} ${world.ha.services.find('vm:101')?.state ?? ''}`);
  }
  assert.deepEqual(states, ['online started', 'unknown started', 'fence fence', 'unknown started']);
  assert.notEqual(world.guest(101).node, 'pve3');
  assert.deepEqual([world.guest(101).status, world.guest(102).status], ['running', 'stopped']);
});

test('an isolated node with HA guests resets itself after a minute', async () => {
  const { world, clock, told } = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve3', ha: {} } } });
  world.cut('pve3', true);
  await clock.pass(90 * s);
  assert.ok(told().includes('pve3 reset by its watchdog'));
});

test('a reboot without maintenance freezes HA guests and restarts them on the same node', async () => {
  const { world, clock, run } = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve3', ha: {} } } });
  await run('pve3', 'systemctl reboot');
  await clock.pass(60 * s);
  assert.equal(world.ha.services.find('vm:101')?.state, 'freeze');
  await clock.pass(200 * s);
  assert.deepEqual([world.guest(101).node, world.guest(101).status, world.guest(101).interruptions.length], ['pve3', 'running', 1]);
});

test('a reboot in maintenance waits for the node to be empty', async () => {
  const { world, clock, run } = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve3', ha: {} } } });
  await run('pve1', 'ha-manager crm-command node-maintenance enable pve3');
  await clock.pass(20 * s);
  await run('pve3', 'systemctl reboot');
  await clock.pass(240 * s);
  assert.deepEqual([world.node('pve3').boots, world.guest(101).status, world.guest(101).interruptions.length], [1, 'running', 0]);
});

test('Ceph shows a host as down, refuses to stop a second, and recovers after the host returns', async () => {
  const { clock, run, json } = createTestWorld({ nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } } });
  const health = async () => ((await json('pve1', 'ceph --connect-timeout 10 -s -f json')) as { health: { status: string } }).health.status;
  assert.equal(await health(), 'HEALTH_OK');
  await run('pve1', 'ceph osd set-group noout pve2');
  assert.match((await run('pve1', 'ceph --connect-timeout 10 osd dump -f json')).stdout, /"crush_node_flags":\{"pve2":\["noout"\]\}/);
  await run('pve2', 'systemctl reboot');
  await clock.pass(60 * s);
  assert.equal(await health(), 'HEALTH_WARN');
  assert.equal((await run('pve1', 'ceph osd ok-to-stop 4 5 -f json')).exitCode, 16);
  await run('pve1', 'ceph osd unset-group noout pve2');
  await clock.pass(200 * s);
  assert.equal(await health(), 'HEALTH_OK');
});

test('a settled world has no pending timers', async () => {
  const { world, clock, run } = createTestWorld(fiveNodeWorld);
  await run('pve1', 'ha-manager crm-command node-maintenance enable pve2');
  await clock.pass(120 * s);
  await run('pve2', 'systemctl reboot');
  await clock.pass(400 * s);
  await run('pve1', 'ha-manager crm-command node-maintenance disable pve2');
  await clock.pass(400 * s);
  assert.equal(clock.waiting, 0);
  assert.ok(world.nodes.every(({ joined }) => joined));
});

test('the HA manager gives up a move whose guest is no longer on its node', async () => {
  const { world, clock, run } = createTestWorld({ ...threeNodeWorld, guests: { 102: { on: 'pve2', ha: { state: 'started' } } } });
  await run('pve1', 'ha-manager crm-command node-maintenance enable pve2');
  for (let second = 0; second < 300 && world.guest(102).node === 'pve2'; second++) await clock.pass(s);
  const target = world.guest(102).node;
  assert.notEqual(target, 'pve2');

  // The node is back before its services are recovered, and the master has not seen the move end.
  world.boot.cutPower(world.node('pve2'), 'power', true);
  await clock.pass(600 * s);
  assert.match((await run('pve1', 'ha-manager status')).stdout, /service vm:102 \(pve2, error\)/);
  assert.deepEqual([world.guest(102).node, world.guest(102).status], [target, 'running']);
});

test('a guest that HA recovers from a hung node is stopped there first', async () => {
  const { world, clock } = createTestWorld({ ...threeNodeWorld, guests: { 101: { on: 'pve2', ha: {} } } });
  world.hang('pve2', true);
  await clock.drive(clock.sleep(300 * s), 600 * s);
  const { up, node, interruptions } = world.guest(101);
  assert.deepEqual([up, node, interruptions.map(({ cause }) => cause)], [true, 'pve1', ['power-loss']]);
});
