/** Days of unattended runs in which only a guest is damaged, and no node's turn remains. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { updateTrialsPath } from '../../../src/model/kernels/update-trials.ts';
import { simulatedPrograms } from '../../../sim/commands/index.ts';
import { container, installUnattended, newKernel } from './unattended-site.ts';

const settings = 'guests.policy.all: shutdown';

const snapshotSettings = `guests.patch: { type:ct: { snapshot: true } }
schedules: { monthly: { schedule: [first sunday 04:00] } }`;

type Site = Awaited<ReturnType<typeof installUnattended>>;

/** Makes the service of container 110 fail at each start, and returns its repair. */
function failAtStart({ world }: Site): () => void {
  const system = world.guest(110).inside;
  assert.ok(system);
  let isBroken = true;
  world.log.listen(({ event }) => {
    if (isBroken && event.type === 'guest.runs' && event.vmid === 110)
      Object.assign(system, { services: [], failedUnits: ['wiki.service'] });
  });
  return () => {
    isBroken = false;
    Object.assign(system, { services: ['wiki.service'], failedUnits: [] });
  };
}

function listKernelFailures({ program }: Site): readonly string[] {
  const { kernels } = JSON.parse(program.disk.files.get(updateTrialsPath) ?? '') as { kernels: { failure?: { detail: string } }[] };
  return kernels.flatMap(({ failure }) => failure?.detail ?? []);
}

const loneNode: Partial<WorldSpec> = { nodes: { pve1: { newKernel } } };

test('a single server is not paused for a guest, whose problem ends with its repair', async () => {
  const site = await installUnattended(loneNode, settings);
  const repair = failAtStart(site);
  await site.until(10, '09:00');
  assert.deepEqual(site.listPauses(), []);
  const { output } = await site.type('status');
  assert.match(output, /wiki needs repair/);
  assert.match(output, /wiki\.service has failed/);
  assert.match(output, /proxroll rollback pve1\n/);
  assert.deepEqual(listKernelFailures(site), ['ct 110 (wiki) did not recover from the maintenance of pve1']);

  repair();
  site.publishFix();
  await site.until(12, '08:00');
  assert.deepEqual(site.listUnfixed(), []);
  assert.doesNotMatch((await site.type('status')).output, /needs repair|kernel/);
  assert.deepEqual(listKernelFailures(site), []);
});

test('no other node gets the kernel until the guest works on it', async () => {
  const world = {
    nodes: { pve1: { newKernel }, pve2: { newKernel }, pve3: {} },
    guests: { 110: { ...container('wiki', 'pve2'), storage: 'local' } },
  };
  const schedule = 'schedules: { first: { schedule: [first sunday 04:00], targets: [pve2] } }';
  const site = await installUnattended(world, settings, `guests.patch: { type:ct: true }\n${schedule}`);
  const repair = failAtStart(site);
  await site.until(10, '09:00');
  assert.deepEqual(site.listPauses(), []);
  const wait = /waits for a damaged guest: proxmox-kernel-6\.14\.11-9-pve/;
  await site.until(11);
  assert.match((await site.type('plan')).output, wait);
  repair();
  await site.until(12);
  assert.doesNotMatch((await site.type('plan')).output, wait);
});

const nightlySettings = 'guests.patch: { type:ct: true }\nschedules: { nightly: { schedule: [daily 04:00] } }';

/** Lets container 110 fail after kernel 101, and its single server go on to kernel 102. */
async function installTwoKernelsAfterDamage() {
  const site = await installUnattended({ nodes: { pve1: {} } }, settings, nightlySettings);
  const repair = failAtStart(site);
  for (const day of [10, 11]) {
    site.repositories.publishKernel();
    await site.until(day, '09:00');
  }
  return { ...site, repair };
}

test('a late rollback returns to the kernel on which the guest last worked, and is not advised again', async () => {
  const site = await installTwoKernelsAfterDamage();
  assert.match((await site.type('status')).output, /roll pve1 back to\s+6\.14\.11-4-pve:\s+proxroll rollback pve1\n/);
  const { output } = await site.type('rollback pve1 --yes');
  assert.match(output, /goes back to kernel 6\.14\.11-4-pve,[^]* 6\.14\.11-102-pve is running/);
  assert.match(output, /rejects .*6\.14\.11-101.*6\.14\.11-102/s);
  const sent = site.messages.length;
  await site.until(11, '11:00');
  const texts = JSON.stringify([site.messages.slice(sent), await site.type('status')]);
  assert.match(texts, /pve1 was rolled back to kernel 6\.14\.11-4-pve, so repair the guest/i);
  assert.doesNotMatch(texts, /proxroll rollback pve1|other nodes/);
});

test('once the guest is repaired, a rollback takes back only the latest kernel', async () => {
  const site = await installTwoKernelsAfterDamage();
  site.repair();
  await site.type('updates --refresh');
  assert.match(
    (await site.type('rollback pve1 --dry-run')).output,
    /goes back to kernel 6\.14\.11-101-pve,[^]* 6\.14\.11-102-pve is running/,
  );
});

test('only the suspect versions wait for a damaged guest, and its problem is the only alarm', async () => {
  const site = await installUnattended({ nodes: { pve1: {}, pve2: {}, pve3: {} } }, settings, nightlySettings);
  const { world, repositories } = site;
  const pve2 = world.node('pve2');
  const listVersions = () => ['proxmox-kernel-6.14', 'pve-container'].map((name) => pve2.apt.installed.get(name));
  const repair = failAtStart(site);
  pve2.apt.lockedBy = { pid: 4242, program: 'apt' };
  repositories.publishKernel();
  repositories.publish([world.node('pve1'), pve2, world.node('pve3')], { name: 'pve-container', to: '6.9.1' });
  const before = listVersions();
  await site.until(10, '09:00');
  assert.match((await site.type('status --verbose')).output, /proxroll updates 110 --accept/);

  pve2.apt.lockedBy = undefined;
  const sent = site.messages.length;
  repositories.publishSecurityFix('sudo');
  await site.until(11, '09:00');
  const fixes = ['pve1', 'pve2', 'pve3'].map((node) => world.node(node).apt.installed.get('sudo'));
  assert.deepEqual([fixes, listVersions()], [['3.5.4-102', '3.5.4-102', '3.5.4-102'], before]);
  await site.until(15, '09:00');
  assert.deepEqual(
    site.messages.slice(sent).filter(({ severity }) => severity !== 'info'),
    [],
  );

  repair();
  await site.until(17, '09:00');
  assert.deepEqual(listVersions(), ['6.14.11-101', '6.9.1']);
});

test('a node that has already installed the suspect kernel gets its fixes, but no reboot', async () => {
  const site = await installUnattended({ nodes: { pve1: {}, pve2: {}, pve3: {} } }, settings, nightlySettings);
  const { world, repositories, program } = site;
  const pve2 = world.node('pve2');
  failAtStart(site);
  pve2.apt.lockedBy = { pid: 4242, program: 'apt' };
  repositories.publishKernel();
  await site.until(10, '09:00');
  pve2.apt.lockedBy = undefined;
  await program.clock.drive(world.execute(pve2, ['apt-get', '-y', 'dist-upgrade']), 3_600_000);
  assert.equal(pve2.apt.installed.get('proxmox-kernel-6.14'), '6.14.11-101');
  const { boots } = pve2;
  repositories.publishSecurityFix('sudo');
  await site.until(11, '09:00');
  const fixes = ['pve1', 'pve2', 'pve3'].map((node) => world.node(node).apt.installed.get('sudo'));
  assert.deepEqual([fixes, pve2.boots], [['3.5.4-102', '3.5.4-102', '3.5.4-102'], boots]);
});

test('containers that do not start on a single server leave problems, and cast doubt on its kernel', async () => {
  const site = await installUnattended(
    { ...loneNode, guests: { 110: container('wiki', 'pve1'), 111: container('cameras', 'pve1') } },
    settings,
  );
  for (const vmid of [110, 111]) site.world.guest(vmid).failsToStart = true;
  await site.until(10, '09:00');
  assert.deepEqual(site.listPauses(), []);
  assert.match((await site.type('status')).output, /2 machines need attention/);
  assert.deepEqual(listKernelFailures(site), ['ct 111 (cameras) and ct 110 (wiki) did not recover from the maintenance of pve1']);

  for (const vmid of [110, 111]) {
    site.world.guest(vmid).failsToStart = false;
    await site.program.clock.drive(site.world.execute(site.world.node('pve1'), ['pct', 'start', `${vmid}`]));
  }
  await site.until(11);
  assert.doesNotMatch((await site.type('status')).output, /needs? attention|stopped/);
  assert.deepEqual(listKernelFailures(site), []);
});

/** Installs proxroll beside a container that never mounts the share of a NAS at its start, although `mount` works. */
async function installWithMissedShare(t: TestContext, node: NonNullable<WorldSpec['nodes']>[string]) {
  const files = { '/etc/fstab': '//10.99.0.50/photos /mnt/photos cifs _netdev 0 0\n' };
  const guests = { 110: { ...container('wiki', 'pve1'), inside: { services: ['wiki.service'], files } } };
  const site = await installUnattended({ nodes: { pve1: node }, otherHosts: ['10.99.0.50'], guests }, settings, snapshotSettings);
  const [system, share] = [site.world.guest(110).inside, { isMounted: true }];
  assert.ok(system);
  Object.defineProperty(system.spec, 'files', { get: () => (share.isMounted ? files : {}) });
  site.world.log.listen(({ event }) => void (event.type === 'guest.runs' && (share.isMounted = false)));
  t.mock.method(simulatedPrograms as { mount: () => number }, 'mount', () => {
    share.isMounted = true;
    return 0;
  });
  return { ...site, share, system };
}

for (const [restart, node] of [
  ['the reboot of its node', { newKernel }],
  ['its own restart', {}],
] as const)
  test(`a share that a container has missed at ${restart} is mounted`, async (t) => {
    const site = await installWithMissedShare(t, node);
    if (!('newKernel' in node)) site.repositories.publishSecurityFix('libc6', [site.system]);
    await site.until(11, '09:00');
    assert.deepEqual([site.world.guest(110).interruptions.length, site.share.isMounted, site.listPauses()], [1, true, []]);
    assert.match((await site.type('status')).output, /none needs attention|up to date/);
  });

test('a service that has failed for want of its share is no reason for a rollback', async (t) => {
  const site = await installWithMissedShare(t, {});
  failAtStart(site);
  site.repositories.publishSecurityFix('libc6', [site.system]);
  await site.until(10, '09:00');
  assert.deepEqual([site.share.isMounted, site.world.guest(110).rolledBackTo], [true, undefined]);
  assert.match((await site.type('status')).output, /Restart what needs \/mnt\/photos/);
});

test('a name server that answers wrongly stays a doubt, and is offered its rollback', async () => {
  const pihole = { ...container('pihole', 'pve1'), inside: { services: ['pihole-FTL.service'] } };
  const site = await installUnattended({ nodes: { pve1: {} }, guests: { 110: pihole } }, settings, snapshotSettings);
  const { program, world } = site;
  const system = world.guest(110).inside;
  assert.ok(system);
  const runProcess = program.runProcess.bind(program);
  program.runProcess = (argv, ports, ...rest) => {
    const lookUp: typeof ports.net.lookUp = async (query, deadlineMs) => {
      const isBad = system.apt.installed.get('unbound') === '2.0' && query.server.host === system.address;
      return isBad ? { code: 'SERVFAIL', records: 0 } : ports.net.lookUp(query, deadlineMs);
    };
    return runProcess(argv, { ...ports, net: { ...ports.net, lookUp } }, ...rest);
  };
  site.repositories.publish([system], { name: 'unbound', to: '2.0' });
  await site.until(10, '09:00');
  const { output } = await site.type('status');
  assert.match(output, /pihole may be broken after its update/);
  assert.match(output, /proxroll rollback 110/);
});
