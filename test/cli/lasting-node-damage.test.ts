/** Tests that the damage of a node is remembered over several nights and kernels, until it has ended or was accepted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../sim/packages/apt.ts';
import { SimulatedProgram } from './simulated-program.ts';

const hourMs = 3_600_000;
const hang = 'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:';

async function createSite(config = '', hasHa = false) {
  const idle = { pending: [] };
  const guests = { 101: { on: 'pve1' }, 102: { on: 'pve2', ...(hasHa ? { ha: {} } : {}) }, 103: { on: 'pve3' } };
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: idle, pve2: idle, pve3: idle }, guests },
    ownNode: 'pve1',
    config,
  });
  const { world, clock } = program;
  const read = async (line: string) => (await program.calls(line.split(' '))).out.replaceAll(/\s+/g, ' ');
  const publish = (name: string, to: string) => world.nodes.forEach((node) => publishPackages(node, [{ name, to }]));
  return {
    program,
    world,
    read,
    publish,
    runKernel: async (release: number, command = 'run') => {
      publish(`proxmox-kernel-6.14.11-${release}-pve-signed`, `6.14.11-${release}`);
      await read('updates --refresh');
      return read(`${command} --yes`);
    },
    /** Logs the lines on a node, and returns the notifications of the next refresh. */
    logAndRefresh: async (node: string, ...lines: readonly string[]) => {
      await clock.pass(hourMs);
      const outcomes: string[] = [];
      program.onTold = (_receiver, { outcome }) => outcomes.push(outcome);
      world.node(node).kernelErrors.push(...lines);
      await read('updates --refresh');
      return outcomes;
    },
  };
}

test('a node is not repaired while its HA service stays frozen', async () => {
  const { program, world, read, publish, logAndRefresh } = await createSite('', true);
  const service = world.ha.services.find('vm:102');
  world.log.listen(({ event }) => {
    if (event.type === 'ha.frozen') Object.defineProperty(service, 'state', { get: () => 'freeze', set: () => {} });
  });
  publish('qemu-server', '9.0.99');
  const pause = await read('run pve2 --yes');
  await read('cancel');
  await program.ends();
  await logAndRefresh('pve2');
  assert.match(await read('status --verbose'), /needs repair.*vm:102 is in state freeze/);
  for (const text of [pause, await read('check')]) assert.match(text, /systemctl status pve-ha-lrm/);
  Object.defineProperty(service, 'state', { value: 'started', writable: true });
  assert.match((await logAndRefresh('pve2')).join(), /resolved: pve2, formerly "needs repair"/);
  assert.doesNotMatch(await read('status --verbose'), /needs repair/);
});

for (const [node, order] of [
  ['pve3', ['pve3', 'pve2', 'pve1']],
  ['pve1', ['pve2', 'pve3', 'pve1']],
] as const)
  test(`a fault of ${node} that the next kernel repeats is reported although every node runs that kernel`, async () => {
    const { program, world, read, runKernel, logAndRefresh } = await createSite();
    await runKernel(5, `run ${node}`);
    await program.ends();
    await logAndRefresh(node, hang);
    const booted: string[] = [];
    world.log.listen(({ event }) => event.type === 'node.up' && booted.push(event.node));
    await runKernel(6);
    await program.ends();
    assert.equal(booted.length, 3);
    // The end of the first fault waits for a refresh, so that no second message follows the result.
    assert.deepEqual(await logAndRefresh(node), [`resolved: ${node}, formerly "got worse"`]);
    assert.deepEqual(await logAndRefresh(node, 'usb 1-4: device descriptor read/64, error -71'), []);
    assert.deepEqual(await logAndRefresh(node, hang), [`new: ${node}, got worse`]);
    assert.match(await read('status --verbose'), /got worse on kernel 6\.14\.11-6-pve/);
    assert.deepEqual(booted, order);
  });

test('accepting the second kernel ends the watch', async () => {
  const { program, world, read, runKernel, logAndRefresh } = await createSite();
  for (const release of [5, 6]) {
    await runKernel(release, 'run pve3');
    await logAndRefresh('pve3', hang);
  }
  await read('run --yes --accept pve3/failed-kernel/6.14.11-6-pve');
  await program.ends();
  await logAndRefresh('pve3');
  assert.equal(world.node('pve1').runningKernel, '6.14.11-6-pve');
  assert.doesNotMatch(await read('updates'), /worse/);
});

for (const [resume, pauses] of [
  ['resume', true],
  ['resume --accept pve3/failed-kernel/6.14.11-5-pve', false],
] as const)
  test(`after ${resume}, the same fault ${pauses ? 'counts' : 'does not count'} against the next kernel`, async () => {
    const { program, world, read, runKernel } = await createSite();
    world.log.listen(({ event }) => event.type === 'node.up' && world.timers.after(0, () => world.node('pve3').kernelErrors.push(hang)));
    assert.match(await runKernel(5, 'run pve3'), /has logged new errors/);
    await read(resume);
    await program.ends();
    assert.equal((await runKernel(6, 'run pve3')).includes('has logged new errors'), pauses);
    assert.equal(world.node('pve3').runningKernel, '6.14.11-6-pve');
  });

for (const [config, target] of [
  ['', 'pve3'],
  ['return_guests: false', 'pve3'],
  ['nodes: { pve3: { receive_guests: false } }', 'pve2'],
] as const)
  test(`after pve2 got worse, a later drain uses ${target} with ${config || 'the defaults'}`, async () => {
    const { world, read, publish, runKernel, logAndRefresh } = await createSite(`lead_node: pve2\n${config}`);
    await runKernel(5);
    await logAndRefresh('pve2', hang);
    const targets: string[] = [];
    world.log.listen(({ event }) => event.type === 'migration.started' && event.vmid === 101 && targets.push(event.to));
    publish('lxc-pve', '6.0.9-1');
    await read('run pve1 --yes');
    assert.equal(targets[0], target);
  });

test('with kernel_errors: warn, each kernel that fails on the lead node is reported as held back', async () => {
  const { world, read, runKernel, logAndRefresh } = await createSite('lead_node: pve3\nkernel_errors: warn');
  const outcomes: string[] = [];
  for (const release of [5, 6]) {
    await runKernel(release);
    outcomes.push(...(await logAndRefresh('pve3', hang)));
  }
  assert.deepEqual(outcomes, ['new: pve3, got worse', 'new: pve3, got worse']);
  world.boot.reboot(world.node('pve3'));
  await logAndRefresh('pve3');
  assert.match(await read('check'), /proxroll rollback pve3/);
});

const timeout = 'connection1:0: ping timeout of 5 secs expired, recv timeout 5, last rx 4295, last ping 4296, now 4297';
const ioError = 'I/O error, dev sdc, sector 0 op 0x0:(READ) flags 0x0 phys_seg 1 prio class 0';

for (const [title, own, other, verb] of [
  ['an iSCSI outage that an unpatched node has too only warns', [timeout, ioError], [timeout, ioError], 'may have got'],
  ['an iSCSI outage of the patched node alone holds the kernel', [timeout, ioError], [ioError], 'got'],
  ['an I/O error without an iSCSI outage holds the kernel', [ioError], [timeout, ioError], 'got'],
  ['another fault beside an iSCSI outage holds the kernel', [timeout, hang], [timeout, hang], 'got'],
] as const)
  test(title, async () => {
    const { world, runKernel, logAndRefresh } = await createSite();
    await runKernel(5, 'run pve3');
    world.node('pve2').kernelErrors.push(...other);
    assert.deepEqual(await logAndRefresh('pve3', ...own), [`new: pve3, ${verb} worse`]);
  });

test('the status of a paused drain no longer announces the pause', async () => {
  const due = { newKernel: '6.14.11-5-pve' };
  // The sizes differ, so that one guest is still moving when the next one is refused.
  const guests = Object.fromEntries([8, 16, 24, 28].map((gib) => [100 + gib, { on: 'pve2', memoryBytes: gib * 2 ** 30 }]));
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {}, pve2: due, pve3: due },
      guests,
    },
    ownNode: 'pve1',
    config: '',
  });
  const { world } = program;
  world.log.listen(({ event }) => event.type === 'migration.started' && world.node('pve3').kernelErrors.push(hang));
  const read = async (...args: string[]) => (await program.calls(args)).out.replaceAll(/\s+/g, ' ');
  await read('run', '--yes');
  assert.match([...program.disk.files.values()].join(), /the run will pause once/);
  const status = await read('status');
  assert.doesNotMatch(status, /the run will pause once/);
  assert.equal(status.match(/proxroll rollback pve3/g)?.length, 1);
});

for (const [line, isHeld] of [
  ['<4>Oops: general protection fault, maybe for address 0x1: 0000 [#1] SMP NOPTI', true],
  ['<4>WARNING: CPU: 2 PID: 412 at net/core/dev.c:3341', false],
] as const)
  test(`one crash after "${line}" ${isHeld ? 'holds the kernel back until that is accepted' : 'only warns'}`, async () => {
    const { program, world, read, runKernel } = await createSite();
    await runKernel(9, 'run pve3');
    world.node('pve3').kernelErrors.push(line);
    world.boot.cutPower(world.node('pve3'), 'power', true);
    await program.clock.pass(hourMs);
    const check = await read('check');
    assert.equal(/new kernel errors on pve3/.test(check), isHeld, check);
    const options = [...new Set(check.match(/ --accept [\w/.:,@+-]+\w/g))];
    assert.equal(options.length > 0, isHeld, check);
    const log = await read(`run --yes${options.join('')}`);
    assert.equal(world.node('pve2').runningKernel, '6.14.11-9-pve', log);
  });
