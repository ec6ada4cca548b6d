/** The two sites of the manual's examples, and what its stories observe there. */
import assert from 'node:assert/strict';
import type { SimGuest } from '../../../sim/guests/guest.ts';
import type { GuestSpec, OsSpec, PackageSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { formatLocalTime, hourMs } from '../../year/local-time.ts';
import { firstDay, type Owner } from './owner.ts';

export const [oldKernel, newKernel] = ['6.14.11-4-pve', '6.14.11-5-pve'];
export const lastDay = firstDay + 14;

const openSslFix: PackageSpec = {
  name: 'libssl3t64',
  from: '3.5.1-1',
  to: '3.5.4-1~deb13u1',
  origin: 'Debian-Security:13/stable-security',
  changelog: ['CVE-2025-9230'],
};
export const pending: readonly PackageSpec[] = [openSslFix, { name: 'tzdata', from: '2025b-4', to: '2026a-0+deb13u1' }];

export function container(name: string, inside: OsSpec = {}, more: Partial<GuestSpec> = {}): GuestSpec {
  const system = { services: [`${name}.service`], pending, ...inside };
  return { kind: 'lxc', name, on: 'pve1', storage: 'local-lvm', onBoot: true, inside: system, ...more };
}

/** @param systems What differs inside the guests, by name. */
export function buildServer(systems: Readonly<Record<string, OsSpec>> = {}): WorldSpec {
  const guest = (name: string, inside: OsSpec = {}, more: Partial<GuestSpec> = {}): GuestSpec =>
    container(name, { ...inside, ...systems[name] }, more);
  return {
    nodes: { pve1: { newKernel, pending } },
    storages: {
      'local-lvm': { type: 'lvmthin', content: 'images,rootdir' },
      'usb-backup': { type: 'dir', content: 'backup' },
      shared: { nodes: [] },
    },
    backupJobs: [{ storage: 'usb-backup', schedule: '21:00', afterMs: 15 * hourMs }],
    guests: {
      101: guest('pihole', { services: ['pihole-FTL.service'] }),
      102: guest('vaultwarden'),
      103: guest('jellyfin', {}, { tags: ['community-script'], config: { mp0: '/srv/films,mp=/films' } }),
      104: guest('postgres', { services: ['postgresql@17-main.service'] }),
      105: guest('apps', { services: ['docker.service'], containers: ['immich-server-1'], files: { '/opt/immich/compose.yaml': '' } }),
    },
  };
}

export function buildCluster(systems: Readonly<Record<string, OsSpec>> = {}): WorldSpec {
  const vm = (name: string, on: string, more: Partial<GuestSpec>): GuestSpec =>
    container(name, systems[name], { kind: 'qemu', on, storage: 'shared', config: { agent: '1' }, ...more });
  const node = { newKernel, pending };
  return {
    name: 'office',
    nodes: { pve1: node, pve2: node, pve3: node },
    storages: { backup: { type: 'nfs', content: 'backup', shared: true } },
    backupJobs: [{ storage: 'backup', schedule: '21:00', afterMs: 15 * hourMs }],
    guests: {
      101: vm('erp', 'pve2', { ha: {}, pool: 'prod' }),
      102: vm('wiki', 'pve1', { pool: 'prod' }),
      103: vm('staging', 'pve3', { pool: 'test', tags: ['test'] }),
    },
  };
}

export function setUp(owner: Owner): Promise<string> {
  return owner.type('proxroll setup --guests yes --nodes schedule --applications no --messages root');
}

export function getGuest({ world }: Owner, name: string): SimGuest {
  return world.guests.all.find((guest) => guest.name === name) ?? assert.fail(`there is no guest ${name}`);
}

export function getSystem(owner: Owner, name: string): NonNullable<SimGuest['inside']> {
  return getGuest(owner, name).inside ?? assert.fail(`${name} has no system`);
}

/** Lists the pending packages of each guest that has some. */
export function listPending({ world }: Owner): Readonly<Record<string, readonly string[]>> {
  const entries = world.guests.all.map(({ name, inside }) => [name, inside?.apt.pending.map((one) => one.name) ?? []] as const);
  return Object.fromEntries(entries.filter(([, names]) => names.length > 0));
}

/** Lists when a node's or guest's packages were upgraded, as in `Tue Mar 31 03`, which ends with the hour. */
export function listUpgrades({ world }: Owner, name: string): readonly string[] {
  const system = world.guests.all.find((guest) => guest.name === name)?.inside?.name ?? name;
  const starts = world.log.entries.filter(({ event }) => event.type === 'apt.started' && event.what === 'upgrade' && event.node === system);
  return starts.map(({ atMs }) => formatLocalTime(atMs).replace(/^.*, /, '').slice(0, -3));
}

export function listKernels({ world }: Owner): readonly string[] {
  return world.nodes.map((node) => node.runningKernel);
}

export function isServiceRunning(owner: Owner, name: string, unit = `${name}.service`): boolean {
  return getSystem(owner, name).services.includes(unit);
}

/** Lists the subjects of the mails that follow the setup's test. */
export function listSubjects({ mails }: Owner): readonly string[] {
  return mails.slice(1).map(({ subject }) => subject);
}

/** Lets the two weeks end, and asserts that nothing has needed the owner. */
export async function finishWithoutAlarm(owner: Owner): Promise<void> {
  await owner.waitUntil(lastDay);
  assert.deepEqual(
    owner.messages.flatMap(({ message }) => (message.severity === 'info' ? [] : message.outcome)),
    [],
  );
  await owner.type('proxroll status');
}
