/** `snapshot`, `delsnapshot`, `rollback` and `listsnapshot` of `qm` and `pct` (recordings `qm-snapshot`, `qm-delsnapshot`, `qm-rollback-not-last`, `qm-listsnapshot`). */
import type { SimGuest } from '../guest.ts';
import type { Process } from '../process.ts';
import { savedSystem } from '../saved-system.ts';
import { asTask, ownGuest, refused, type GuestWords } from './guest-command.ts';

type Kind = SimGuest['kind'];

export async function snapshot(process: Process, kind: Kind, { operands: [vmid, name = ''] }: GuestWords): Promise<number> {
  const guest = ownGuest(process, kind, vmid);
  if (guest === undefined) return 2;
  const no = refused(process, guest, 2);
  if (no !== undefined) return no;
  if (guest.snapshots.includes(name)) return process.fail(255, `snapshot name '${name}' already used`);
  if (guest.withoutSnapshots) return process.fail(255, 'snapshot feature is not available');
  const [disk] = guest.disks;
  if (kind === 'qemu' && disk !== undefined)
    process.out(`snapshotting 'drive-${disk.key}' (${disk.storage}:${guest.vmid}/vm-${guest.vmid}-disk-0.qcow2)`);
  guest.snapshots = [...guest.snapshots, name];
  guest.incomplete.add(name);
  return locked(process, guest, 'snapshot', () => {
    guest.incomplete.delete(name);
    guest.snapshotTakenAtMs.set(name, process.world.timers.now());
    const back = guest.keepSystem?.() ?? (guest.inside === undefined ? undefined : savedSystem(guest.inside));
    if (back !== undefined) guest.saved.set(name, back);
  });
}

/** An incomplete one goes by force only: part of what is to be removed is not there. */
export async function delSnapshot(process: Process, kind: Kind, { operands: [vmid, name = ''], options }: GuestWords): Promise<number> {
  const guest = ownGuest(process, kind, vmid);
  if (guest === undefined) return 2;
  const no = refused(process, guest, 2);
  if (no !== undefined) return no;
  if (!guest.snapshots.includes(name)) return process.fail(255, `snapshot '${name}' does not exist`);
  if (guest.incomplete.has(name) && options['force'] === undefined) {
    guest.lock = 'snapshot-delete';
    return process.fail(255, `no snapshot ${name} on its disks`);
  }
  guest.incomplete.add(name);
  return locked(process, guest, 'snapshot-delete', () => {
    guest.incomplete.delete(name);
    guest.snapshots = guest.snapshots.filter((other) => other !== name);
  });
}

/** A guest that runs is stopped, and stays so. */
export async function rollback(process: Process, kind: Kind, { operands: [vmid, name = ''] }: GuestWords): Promise<number> {
  const guest = ownGuest(process, kind, vmid);
  if (guest === undefined) return 2;
  const no = refused(process, guest, 2);
  if (no !== undefined) return no;
  if (!guest.snapshots.includes(name)) return process.fail(255, `snapshot '${name}' does not exist`);
  if (guest.incomplete.has(name)) return process.fail(255, 'unable to rollback to incomplete snapshot (snapstate = prepare)');
  const { title } = guest;
  const lastRanMs = guest.up ? process.world.timers.now() : guest.changedAtMs;
  const lostMs = lastRanMs - (guest.snapshotTakenAtMs.get(name) ?? 0);
  // Nothing has been written since it lies there.
  process.world.log.tell({ type: 'guest.went-back', vmid: guest.vmid, title, wasWell: guest.liesAt !== name && isWell(guest), lostMs });
  process.world.guests.halt(guest, 'it went back to a snapshot');
  return locked(process, guest, 'rollback', () => {
    guest.saved.get(name)?.();
    guest.liesAt = name;
  });
}

/** As it ran last: its services, its containers, its packages. */
function isWell({ inside, hangs, spec, failsToStart }: SimGuest): boolean {
  if (inside === undefined || hangs || failsToStart) return false;
  const { services, enabledServices, startedByHand, containers = [], apt } = inside;
  const restarted = (spec.inside?.containers ?? []).filter((name) => !startedByHand.includes(name));
  const isWhole = apt.states.size === 0 && !apt.interrupted;
  return isWhole && enabledServices.every((name) => services.includes(name)) && containers.length >= restarted.length;
}

/** The guest is locked meanwhile. What is cut off by the power of its node is half done, and leaves the lock behind. */
function locked(process: Process, guest: SimGuest, lock: string, change: () => void): Promise<number> {
  const { timers, latencies } = process.world;
  const { node } = process;
  const { bootId } = node;
  guest.lock = lock;
  return asTask(
    process,
    undefined,
    () =>
      new Promise((resolve) => {
        timers.after(process.world.around('guests', latencies.snapshotMs), () => {
          if (node.bootId !== bootId || node.power === 'off') return resolve('unexpected status');
          change();
          guest.lock = undefined;
          resolve('OK');
        });
      }),
  );
}

const madeAt = '2026-01-01 00:00:00';

export function listSnapshot(process: Process, kind: Kind, { operands: [vmid] }: GuestWords): number {
  const guest = ownGuest(process, kind, vmid);
  if (guest === undefined) return 2;
  const rows = [...guest.snapshots.map((name) => [name, madeAt, 'no-description'] as const), ['current', '', 'You are here!'] as const];
  process.out(...rows.map(([name, time, about], depth) => `${`${' '.repeat(depth)}\`-> ${name}`.padEnd(31)} ${time.padEnd(24)}${about}`));
  return 0;
}
