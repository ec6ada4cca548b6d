/** What `check`, the plan, the notice and a run do about a restart that would not bring everything back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec, OsSpec, WorldSpec } from '../../sim/world/spec.ts';
import { formatPlainTextBody } from '../../src/model/notifications/message.ts';
import { TimerSite } from './timer-site.ts';
import { toSimPendingPackage } from '../../sim/packages/apt-state.ts';
import { getHeadline } from '../../src/model/notifications/layout.ts';

const [oldKernel, newKernel] = ['6.12.48+deb13-amd64', '6.12.57+deb13-amd64'];
const libc = { name: 'libc6', from: '2.41-12', to: '2.41-13' };
const image = { name: `linux-image-${newKernel}`, to: '6.12.57-1' };
const headers = { name: `linux-headers-${newKernel}`, to: '6.12.57-1' };
const driver = { kernel: oldKernel, installed: { dkms: '3.2.2-1', 'gasket-dkms': '1.0-18', [`linux-headers-${oldKernel}`]: '6.12.48-1' } };
const dueNode = { newKernel: '6.14.11-9-pve' };

async function createSite(inside: OsSpec, guest: Partial<GuestSpec> = {}, world: Partial<WorldSpec> = {}) {
  const config = guest.kind === 'lxc' ? {} : { agent: '1' };
  const site = await TimerSite.make('schedule: sun 04:00\nguests.policy: shutdown\nguests.patch: { all: { snapshot: true } }\n', {
    nodes: { pve1: {} },
    ...world,
    storages: { thin: { type: 'lvmthin', content: 'images,rootdir' }, ...world.storages },
    guests: { 110: { name: 'app', on: 'pve1', storage: 'thin', config, inside, ...guest }, ...world.guests },
  });
  const app = site.program.world.guest(110);
  return {
    site,
    app,
    show: (command: string) => site.type(command),
    /** Lets the timer run, and returns the guest's pending updates and restarts so far. */
    runOn: async (day: string) => {
      await site.fire(`${day} 04:00`);
      return { pending: app.inside?.apt.pending.length, restarts: app.interruptions.length };
    },
  };
}

/** Returns the severity of each result whose subject asks to unlock something now. */
function listUnlockResults({ messages }: TimerSite): readonly string[] {
  return messages.filter((message) => /^(pve1|app) needs you to unlock it$/.test(getHeadline(message))).map(({ severity }) => severity);
}

test('each reboot of its node reminds the owner to unlock a secret store', async () => {
  const { site, runOn } = await createSite({ services: ['vault.service'] }, { kind: 'lxc' });
  site.program.config += '\nnodes.pve1.reboot: always\nguests.patch.110: { name: app }\nguests.patch.110.unlock: manual\n';
  for (const day of ['04-05', '04-12']) {
    const { apt } = site.program.world.node('pve1');
    apt.pending = [toSimPendingPackage({ name: 'sudo', from: apt.installed.get('sudo') ?? '1', to: day }, apt.installed)];
    await runOn(day);
  }
  assert.deepEqual(listUnlockResults(site), ['warning', 'warning']);
});

const usbDisk = { files: { '/etc/fstab': '/dev/sdg1 /media/usb ext4 defaults 0 2\n' } };

test('the restart of a VM that lacks a disk is an open problem until the disk is back', async () => {
  const { app, show, runOn } = await createSite({ ...usbDisk, pending: [libc] });
  assert.match(await show('rehearse'), /a restart is due .* emergency mode/);
  for (const day of ['04-05', '04-12']) {
    assert.deepEqual(await runOn(day), { pending: 0, restarts: 0 });
    assert.match(await show('status --json'), /"kind": ?"unpatched"/);
  }
  app.inside?.files.set('/dev/sdg1', '');
  assert.deepEqual(await runOn('04-19'), { pending: 0, restarts: 1 });
  assert.doesNotMatch(await show('status --json'), /"kind": ?"unpatched"/);
});

test("a node's reboot waits for a VM that lacks a disk", async () => {
  const { site, runOn } = await createSite(usbDisk, {}, { nodes: { pve1: dueNode } });
  assert.deepEqual([await runOn('04-05'), site.program.world.node('pve1').apt.pending], [{ pending: 0, restarts: 0 }, []]);
});

test('a VM gets its kernel, and restarts only once its driver has been built for it', async () => {
  const { app, show, runOn } = await createSite({ ...driver, pending: [image] });
  assert.match(await show('plan'), /without the DKMS module gasket.*apt install linux-headers-amd64 /);
  assert.match(await show('rehearse'), /a restart is due .* without the DKMS module gasket/);
  assert.deepEqual(await runOn('04-05'), { pending: 0, restarts: 0 });
  assert.deepEqual(await runOn('04-12'), { pending: 0, restarts: 0 });
  app.inside?.apt.installed.set(headers.name, headers.to);
  assert.deepEqual(await runOn('04-19'), { pending: 0, restarts: 1 });
});

for (const [build, log, restarts] of [
  ['succeeds', '', 1],
  ['fails', newKernel, 0],
] as const)
  test(`a VM with headers has ${restarts} restarts if the build of its driver ${build}`, async () => {
    const { runOn } = await createSite({ ...driver, pending: [image, headers], files: { '/var/lib/dkms/gasket/make.log': log } });
    assert.deepEqual(await runOn('04-05'), { pending: 0, restarts });
  });

const mdstat = 'Personalities : [raid1]\nmd0 : active raid1 sdb[0] sdc[2]\n 20480 blocks [2/1] [U_]\n recovery = 8.5% (1740/20480)\n';
for (const [inside, says] of [
  [{ resilvering: ['tank'] }, /but pool tank of nas is being resilvered/],
  [{ files: { '/proc/mdstat': mdstat } }, /but array md0 on nas is being rebuilt/],
  [{ files: { '/etc/fstab': 'UUID=0e3c-7f1e /srv ext4 defaults 0 2\n' } }, /but nas would stop in emergency mode/],
] as const)
  test(`a NAS is patched without its restart: ${says.source}`, async () => {
    const nas = { name: 'nas', product: 'omv', services: ['smbd.service'], pending: [libc], ...inside } as const;
    const { site, runOn } = await createSite({}, {}, { machines: { '192.0.2.5': nas } });
    site.program.config += '\nmachines.nas: { kind: omv, host: 192.0.2.5 }\n';
    await runOn('04-05');
    assert.match(site.program.log, /run finished: patched nas; remaining: nas: a restart is due/);
    assert.match(site.program.log, says);
  });

test('a secret store restarts only with the consent that check, the plan and the notice ask for', async () => {
  const { site, show, runOn } = await createSite({ services: ['openbao.service'], pending: [libc] }, { kind: 'lxc' });
  const consent = 'guests.patch.110: {name: app, unlock: manual}';
  assert.ok((await show('check')).includes(consent));
  assert.match(await show('plan'), /OpenBao comes back sealed/);
  await site.advanceTo('04-04 05:00');
  await site.type('notify plan');
  assert.match(
    site.messages
      .filter(({ kind }) => kind === 'planned')
      .map(formatPlainTextBody)
      .join(),
    /sealed/,
  );
  assert.deepEqual(await runOn('04-05'), { pending: 0, restarts: 0 });
  site.program.config += `\n${consent}\n`;
  const earlier = site.messages.length;
  assert.deepEqual(await runOn('04-12'), { pending: 0, restarts: 1 });
  assert.match(site.messages.slice(earlier).map(formatPlainTextBody).join(), /must unlock/);
});

test("a node's reboot does not seal a secret store unasked", async () => {
  const { site, runOn } = await createSite({ services: ['vault.service'] }, { kind: 'lxc' }, { nodes: { pve1: dueNode } });
  assert.deepEqual(await runOn('04-05'), { pending: 0, restarts: 0 });
  assert.deepEqual(site.program.world.node('pve1').apt.pending, []);
});

test('a secret store in Docker is patched, but not restarted unasked', async () => {
  const { show, runOn } = await createSite({ containers: ['vault', 'traefik'], pending: [libc] });
  assert.match(await show('check'), /Vault comes back sealed/);
  assert.deepEqual(await runOn('04-05'), { pending: 0, restarts: 0 });
});

test('a node with encrypted ZFS is patched, and reboots once its owner has consented', async () => {
  const { site, show, runOn } = await createSite({}, {}, { nodes: { pve1: { ...dueNode, unlocked: ['zfs rpool/safe'] } } });
  const node = site.program.world.node('pve1');
  assert.match(await show('check'), /rpool\/safe needs its passphrase; guests stored there cannot start/);
  assert.deepEqual([await runOn('04-05'), node.apt.pending], [{ pending: 0, restarts: 0 }, []]);
  site.program.config += '\nnodes.pve1.unlock: manual\n';
  await runOn('04-12');
  assert.equal(node.runningKernel, '6.14.11-9-pve');
  assert.deepEqual(listUnlockResults(site), ['warning']);
});

test('a VM with an ISO image on an offline share is patched, and stopped neither for itself nor for its node', async () => {
  const { site, runOn } = await createSite(
    { pending: [libc] },
    { config: { agent: '1', ide2: 'isos:iso/debian.iso,media=cdrom' } },
    {
      nodes: { pve1: dueNode },
      storages: { isos: { type: 'nfs', content: 'iso', servedBy: 111 } },
      guests: { 111: { on: 'pve1', storage: 'thin', status: 'stopped' } },
    },
  );
  assert.deepEqual(await runOn('04-05'), { pending: 0, restarts: 0 });
  assert.match(site.program.log, /qm set 110 --ide2 none,media=cdrom/);
});

test("a container's NVIDIA libraries follow its node's driver", async () => {
  const pending = [
    { name: 'libcuda1', from: '550.163.01-1', to: '550.170.02-1' },
    { name: 'libnvidia-container1', from: '1.17.7-1', to: '1.17.8-1' },
  ];
  const path = '/sys/module/nvidia/version';
  const { site, show, runOn } = await createSite({ pending }, { kind: 'lxc' }, { nodes: { pve1: { files: { [path]: '550.163.01\n' } } } });
  assert.match(await show('plan'), /must match the node's driver/);
  assert.equal((await runOn('04-05')).pending, 1);
  site.program.world.node('pve1').files.set(path, '550.170.02\n');
  assert.equal((await runOn('04-12')).pending, 0);
});

for (const [setting, restarts] of [
  ['', 0],
  [', unlock: automatic', 1],
] as const)
  test(`a broken VM with a LUKS volume has ${restarts} rollbacks with {snapshot: true${setting}}`, async () => {
    const pending = [{ name: 'app', from: '1', to: '2' }];
    const { site, runOn } = await createSite({ services: ['app.service'], failing: ['app'], unlocked: ['luks data'], pending });
    site.program.config += `\nguests.patch.110: { name: app, snapshot: true${setting} }\n`;
    assert.equal((await runOn('04-05')).restarts, restarts);
  });
