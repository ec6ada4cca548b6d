/** Events that Proxmox VE sees of a guest. */
import type { SimGuest } from '../../../sim/guests/guest.ts';
import { GiB, type GuestSpec } from '../../../sim/world/spec.ts';
import type { EndEvent, Life } from '../life.ts';
import { dayMs, minuteMs } from '../local-time.ts';
import { isGuestPatched, type YearSite } from '../sites.ts';
import { defineGuestEvent, deletedGuestNames, getSystem, listGuests, wholeSite, type EventKind } from './event-kind.ts';
import { allNodes, type Occurrence } from '../observations.ts';
import { needsUndeclared } from '../../../sim/invariants/storage.ts';

export const ownerSnapshot = 'before-my-change';

const isOrdinary = (site: YearSite, guest: GuestSpec): boolean =>
  guest.ha === undefined && (site.kind === 'unconfigured' ? guest.inside !== undefined : isGuestPatched(site, guest));
const isNamed = ({ config }: YearSite, { name = '' }: GuestSpec): boolean => config.includes(`    ${name}: {`);
const isTiedVm = (_site: YearSite, { config = {} }: GuestSpec): boolean => 'usb0' in config || 'hostpci0' in config;
const isMovableVm = (site: YearSite, guest: GuestSpec): boolean =>
  guest.kind !== 'lxc' && guest.ha === undefined && !isTiedVm(site, guest) && (guest.storage === 'filer' || guest.replicas !== undefined);

const nodeObstacle = { days: [1, 21], needsReboot: true } as const;

export const guestEvents = {
  'ignores-shutdown': defineGuestEvent(isTiedVm, nodeObstacle, (life, guest) => {
    guest.shutdownMs = 'never';
    life.owner.repairs.push((pause) => restartStorageServer(life, guest, pause));
    const effects = { preventsUpdate: [guest.node] };
    return life.beginCondition('obstacle', guest.title, 'ignores a shutdown', effects, () => (guest.shutdownMs = undefined));
  }),
  'refuses-migration': defineGuestEvent(isMovableVm, nodeObstacle, (life, guest) => {
    guest.refusal = 'guest agent refuses';
    const effects = { preventsUpdate: [guest.node] };
    return life.beginCondition('obstacle', guest.title, 'refuses to migrate', effects, () => (guest.refusal = undefined));
  }),
  'usb-device': defineGuestEvent(isMovableVm, nodeObstacle, attachDevice),
  'stale-lock': defineGuestEvent(isOrdinary, nodeObstacle, (life, guest) => {
    guest.lock = 'backup';
    // Its storage server must not stop under it, and so keeps its own node from rebooting.
    const preventsRestart = life.world.guests.all.filter((server) => usesStorageServer(life, guest, server)).map(({ node }) => node);
    const effects = { preventsUpdate: [guest.title, guest.node], preventsRestart, preventsBackup: [guest.title] };
    return life.beginCondition('obstacle', guest.title, 'has a stale lock', effects, () => (guest.lock = undefined));
  }),
  'ha-error': defineGuestEvent((_site, { ha }) => ha !== undefined, { days: [1, 14] }, failInHa),
  'guest-stopped': defineGuestEvent((site, guest) => isOrdinary(site, guest) && guest.name !== 'pihole', { days: [3, 60] }, stopGuest),
  'guest-restored': defineGuestEvent(isOrdinary, {}, restoreGuest),
  'guest-migrated': defineGuestEvent(isMovableVm, {}, (life, guest) => {
    const { nodes, guests } = life.world;
    const target = nodes.find(({ name, alive }) => alive && name !== guest.node && (guest.replicas.size === 0 || guest.replicas.has(name)));
    if (target === undefined) return;
    guest.replicas = new Map([...guest.replicas].map(([node, replica]) => [node === target.name ? guest.node : node, replica]));
    guests.place(guest, target.name);
    life.recordPlanChange(guest.title, `is migrated to ${target.name}`);
  }),
  'own-snapshot': defineGuestEvent(
    (site, guest) => isOrdinary(site, guest) && guest.config?.['mp0'] === undefined,
    { days: [2, 60] },
    takeSnapshot,
  ),
  'guest-created': {
    listSubjects: wholeSite,
    days: [10, 90],
    begin: (life) => {
      const place = life.site.kind === 'home' ? { storage: 'local-zfs' } : { storage: 'filer', pool: 'linux' };
      const kind = life.site.kind === 'unconfigured' ? 'qemu' : 'lxc';
      return createGuest(life, 150, { kind, name: 'photos', on: 'pve1', memoryBytes: GiB / 2, ...place });
    },
  },
  'guest-cloned': defineGuestEvent(isOrdinary, { days: [3, 60], resource: 'clone' }, (life, guest) =>
    createGuest(life, 151, { ...guest.spec, on: guest.node, name: `${guest.name}-clone` }),
  ),
  'stopped-copy': defineGuestEvent(isNamed, { days: [3, 30], resource: 'copy' }, (life, { spec, node, name }) =>
    createGuest(life, 152, { ...spec, on: node, name, status: 'stopped', onBoot: false }),
  ),
  'guest-renamed': defineGuestEvent((site, guest) => isOrdinary(site, guest) && !isNamed(site, guest), {}, renameGuest),
  'named-guest-renamed': defineGuestEvent(isNamed, { days: [5, 21], isOnce: true }, (life, guest) => {
    const { name, title } = guest;
    renameGuest(life, guest);
    const correct = (): void => life.editConfig(` ${name}: {`, ` ${guest.name}: {`);
    return life.beginCondition('obstacle', title, 'has its old name in the file', { alias: name }, correct);
  }),
  'named-guest-deleted': {
    listSubjects: (site) => listGuests(site, (guest) => isNamed(site, guest) && deletedGuestNames.includes(guest.name)),
    days: [10, 60],
    isOnce: true,
    begin: (life, vmid) => {
      const guest = life.world.guest(Number(vmid));
      destroyGuest(life, guest);
      const correct = (): void => life.editConfig(new RegExp(` +${guest.name}: .*\n`), '');
      return life.beginCondition('obstacle', guest.title, 'is still in the file', { alias: guest.name }, correct);
    },
  },
} satisfies Record<string, EventKind>;

function usesStorageServer({ world }: Life, guest: SimGuest, server: SimGuest): boolean {
  const served = world.storages.all.filter(({ servedBy }) => servedBy === server.vmid).map(({ id }) => id);
  return guest.disks.some(({ storage }) => served.includes(storage)) || needsUndeclared(guest, guest.node, server.vmid, world);
}

/** Nobody can tell from outside whether a server will still stop, so its clients stay off until the owner has restarted it. */
async function restartStorageServer(life: Life, server: SimGuest, { text, atMs }: Occurrence): Promise<void> {
  const { guests, timers } = life.world;
  const clients = guests.all.filter((guest) => !guest.up && usesStorageServer(life, guest, server)).map(({ title }) => title);
  if (clients.length === 0 || !text.includes(server.title)) return;
  const effects = { fromMs: atMs, needsPerson: true, preventsUpdate: [allNodes, ...clients] };
  const end = life.beginCondition('obstacle', server.title, 'may still stop under its clients', effects);
  guests.halt(server, 'operator');
  life.startGuest(server);
  await new Promise<void>((resolve) => void timers.after(5 * minuteMs, resolve));
  end();
}

/** The policy at home allows a shutdown instead of the migration. */
function attachDevice(life: Life, guest: SimGuest): EndEvent {
  const setPort = (usb0: string): void => {
    guest.set('usb0', usb0);
    guest.applyPendingConfig();
    Object.assign(guest, { spec: { ...guest.spec, config: { ...guest.spec.config, usb0 } } });
  };
  setPort('host=0781:5581');
  const effects = life.site.kind === 'home' ? {} : { preventsUpdate: [guest.node] };
  return life.beginCondition('obstacle', guest.title, 'has a USB device', effects, () => setPort('spice'));
}

function failInHa(life: Life, { sid, title, node }: SimGuest): EndEvent {
  const { ha } = life.world;
  const setState = (state: 'error' | 'started'): void => {
    const service = ha.services.find(sid);
    if (service === undefined) throw new Error(`${title} is not under HA`);
    service.state = state;
    ha.scheduleRound();
  };
  setState('error');
  return life.beginCondition('obstacle', title, 'is in the HA state error', { preventsUpdate: [title, node], alias: sid }, () =>
    setState('started'),
  );
}

function stopGuest(life: Life, guest: SimGuest): EndEvent {
  const setOnBoot = (onBoot: boolean): void => {
    guest.onBoot = onBoot;
    guest.applyPendingConfig();
  };
  life.world.guests.halt(guest, 'operator');
  setOnBoot(false);
  return life.beginCondition('circumstance', guest.title, 'is stopped', { preventsUpdate: [guest.title] }, () => {
    setOnBoot(true);
    life.startGuest(guest);
  });
}

function restoreGuest(life: Life, guest: SimGuest): void {
  life.world.guests.halt(guest, 'operator');
  setSnapshots(guest, []);
  life.repositories.revertFixes(getSystem(guest), life.world.timers.now() - 14 * dayMs);
  recordTask(life, guest, 'restore');
  life.startGuest(guest);
  life.recordPlanChange(guest.title, 'is restored from a backup of two weeks ago');
}

function takeSnapshot(_life: Life, guest: SimGuest): EndEvent {
  setSnapshots(guest, [...guest.snapshots, ownerSnapshot]);
  return () => {
    if (!guest.snapshots.includes(ownerSnapshot)) throw new Error(`${guest.title} has lost its owner's snapshot`);
    setSnapshots(
      guest,
      guest.snapshots.filter((name) => name !== ownerSnapshot),
    );
  };
}

function setSnapshots(guest: SimGuest, snapshots: readonly string[]): void {
  Object.assign(guest, { snapshots, spec: { ...guest.spec, snapshots: snapshots.filter((name) => name === ownerSnapshot) } });
  guest.applyPendingConfig();
}

function renameGuest(life: Life, guest: SimGuest): void {
  const name = `main-${guest.name}`;
  guest.formerNames.unshift(guest.name);
  Object.assign(guest, { name, spec: { ...guest.spec, name } });
  Object.assign(getSystem(guest), { name: `${guest.title} (${name})` });
  // The configuration of a restored guest is no longer generated.
  guest.set(guest.kind === 'lxc' ? 'hostname' : 'name', name);
  guest.applyPendingConfig();
  life.recordPlanChange(guest.title, `is renamed to ${name}`);
}

/** A clone has neither the HA resource, the replicas nor the snapshots of its original. */
function createGuest(life: Life, vmid: number, { ha: _ha, replicas: _replicas, snapshots: _snapshots, ...spec }: GuestSpec): EndEvent {
  const guest = life.world.addGuest(vmid, { ...spec, backup: 'none', upForMs: 0, inside: { services: ['nginx.service'] } });
  recordTask(life, guest, 'create');
  life.recordPlanChange(guest.title, 'is created');
  return () => destroyGuest(life, guest);
}

function destroyGuest(life: Life, guest: SimGuest): void {
  recordTask(life, guest, 'destroy');
  life.beginCondition('circumstance', guest.title, 'is destroyed')();
  life.world.guests.delete(guest);
}

function recordTask({ world }: Life, { node, kind, vmid }: SimGuest, action: 'create' | 'destroy' | 'restore'): void {
  world.tasks.end(world.tasks.start(world.node(node), `${kind === 'lxc' ? 'vz' : 'qm'}${action}`, `${vmid}`), 'OK');
}
