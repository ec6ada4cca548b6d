/** A server after `proxroll setup`, whose Samba container has clients at night. Guests are patched at 03:00, and the node on Sunday. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startClientWork } from '../../sim/services/client-work.ts';
import type { NodeSpec } from '../../sim/world/spec.ts';
import { Owner } from '../docs/manual/owner.ts';
import { container, getGuest, getSystem, listKernels, listPending, newKernel, oldKernel, setUp } from '../docs/manual/sites.ts';
import { hourMs } from '../year/local-time.ts';

const libc = { name: 'libc6', to: '2.41-13', origin: 'Debian:13.2/stable' };

async function install(pve1: NodeSpec = { pending: [] }): Promise<Owner> {
  const owner = await Owner.install(
    {
      nodes: { pve1 },
      storages: { 'local-lvm': { type: 'lvmthin', content: 'images,rootdir' }, shared: { nodes: [] } },
      guests: { 100: container('files', { services: ['smbd.service'], pending: [] }), 101: container('wiki', { pending: [] }) },
    },
    [],
  );
  await setUp(owner);
  return owner;
}

function write(owner: Owner, writer: string, forMs: number): void {
  startClientWork(owner.world, getSystem(owner, 'files'), [{ writer, of: `/srv/${writer}.img`, forMs }]);
}

function listCutTransfers({ world }: Owner): readonly string[] {
  return world.log.entries.flatMap(({ event }) => (event.type === 'cut-off' ? event.what : []));
}

function listStops({ world }: Owner): readonly number[] {
  return world.log.entries.flatMap(({ event }) => (event.type === 'guest.stopped' ? event.vmid : []));
}

function findOverride({ mails }: Owner, client: RegExp): string {
  const { text } = mails.filter((mail) => client.test(mail.text.replaceAll(/\s+/g, ' '))).at(-1) ?? assert.fail(mails.at(-1)?.text);
  return /^\s*(proxroll run .*--accept 100\/clients)$/m.exec(text)?.[1] ?? assert.fail(text);
}

test('a routine update waits for the night after a long transfer', async () => {
  const owner = await install();
  owner.repositories.publish([getSystem(owner, 'files')], libc);
  await owner.waitUntil(5, '02:55');
  write(owner, 'laptop', 0.75 * hourMs);
  await owner.waitUntil(5);
  assert.deepEqual([listCutTransfers(owner), listPending(owner), getGuest(owner, 'files').snapshots], [[], { files: ['libc6'] }, []]);
  await owner.waitUntil(6);
  assert.deepEqual([listPending(owner), listStops(owner)], [{}, [100]]);
  await owner.type('proxroll status');
});

test('the alarm names a client that never stops, and a command that goes ahead', async () => {
  const owner = await install();
  owner.repositories.publish([getSystem(owner, 'files')], { ...libc, origin: 'Debian-Security:13/stable-security' });
  write(owner, 'camera', 1000 * hourMs);
  await owner.waitUntil(12);
  assert.deepEqual([listCutTransfers(owner), listPending(owner)], [[], { files: ['libc6'] }]);
  await owner.type(findOverride(owner, /^(?=.*security fix)(?=.*camera at 192\.0\.2\.7 is writing to \/srv\/camera\.img)/));
  assert.deepEqual([listCutTransfers(owner), listPending(owner)], [['camera in /srv/camera.img'], {}]);
  await owner.type('proxroll status');
});

test('a transfer that begins during the upgrade postpones only the restart', async () => {
  const owner = await install();
  owner.repositories.publish([getSystem(owner, 'files')], libc);
  owner.world.log.listen(({ event }) => void (event.type === 'package.changed' && write(owner, 'laptop', hourMs)));
  await owner.waitUntil(5);
  assert.deepEqual([listPending(owner), listStops(owner)], [{}, []]);
  findOverride(owner, /laptop at 192\.0\.2\.7 is writing/);
  await owner.waitUntil(6);
  assert.deepEqual([listCutTransfers(owner), listStops(owner)], [[], [100]]);
});

test("Sunday's reboot follows a long transfer, and ignores a file that was only left open", async () => {
  const owner = await install({ newKernel });
  getSystem(owner, 'files').serving.writers = [{ user: 'ada', file: '/srv/notes.odt', beganAtMs: owner.world.timers.now(), isIdle: true }];
  await owner.waitUntil(10, '02:55');
  write(owner, 'laptop', 1.5 * hourMs);
  await owner.waitUntil(10);
  assert.deepEqual([listCutTransfers(owner), listKernels(owner)], [[], [newKernel]]);
});

test("a client that never stops postpones Sunday's reboot before any guest is stopped", async () => {
  const owner = await install({ newKernel });
  write(owner, 'camera', 1000 * hourMs);
  await owner.waitUntil(10);
  assert.deepEqual([listStops(owner), listKernels(owner)], [[], [oldKernel]]);
  await owner.type(findOverride(owner, /camera at 192\.0\.2\.7 is writing/));
  await owner.waitUntil(10, '13:00');
  assert.deepEqual(listKernels(owner), [newKernel]);
});
