/** The versions that a migration needs on its target: a QEMU with the VM's machine version, and a pve-manager that keeps a `uid`. */
import { compareVersions } from '../../src/model/packages/version.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimHosts } from '../world/environment.ts';
import type { SimGuest } from './guest.ts';
import type { SimGuests } from './lifecycle.ts';
import type { MigrationRequest } from './migration-request.ts';

type Move = Pick<MigrationRequest, 'guest' | 'from' | 'to'>;

const uidVersion = '9.2.33';

export function keepsUids(node: SimNode): boolean {
  return compareVersions(node.apt.installed.get('pve-manager') ?? '0', uidVersion) >= 0;
}

function getQemuVersion(node: SimNode): string {
  return /^\d+\.\d+/.exec(node.apt.installed.get('pve-qemu-kvm') ?? '')?.[0] ?? '0.0';
}

function findMachineVersion(machine: string | undefined): string | undefined {
  return /-(\d+\.\d+)/.exec(machine ?? '')?.[1];
}

/** A VM starts with its pinned machine version, or else with the newest one of its node's QEMU. It keeps that until it stops. */
export function setRunningMachine(world: SimHosts, guest: SimGuest | undefined): void {
  if (guest?.kind !== 'qemu') return;
  const machine = guest.given('machine') ?? '';
  const version = findMachineVersion(machine) ?? getQemuVersion(world.node(guest.node));
  guest.runningMachine = `pc-${machine.includes('q35') ? 'q35' : 'i440fx'}-${version}+pve0`;
}

export function trackRunningMachines(world: SimHosts & { readonly guests: SimGuests }): void {
  for (const { name } of world.nodes)
    for (const guest of world.guests.on(name)) if (guest.runningMachine === undefined) setRunningMachine(world, guest);
  world.log.listen(({ event }) => {
    if (event.type === 'guest.runs' && event.how === 'started') setRunningMachine(world, world.guests.find(event.vmid));
  });
}

/** Returns what the precondition query reports for a target that would drop the guest's uid (PVE::GuestIdentity; not recorded). */
export function findUidObstacle({ guest, from, to }: Move): { readonly version: string; readonly 'required-version': string } | undefined {
  if (!keepsUids(from) || keepsUids(to) || !/(^|,)uid=/.test(guest.configLines['meta'] ?? '')) return undefined;
  return { version: to.apt.installed.get('pve-manager') ?? '0', 'required-version': uidVersion };
}

/** The API and the HA manager make this check before they touch the guest. A refusal is recorded for the invariants. */
export function refuseUidLoss(world: SimHosts, move: Move): string | undefined {
  const obstacle = findUidObstacle(move);
  if (obstacle === undefined) return undefined;
  const { name } = move.to;
  return recordRefusal(world, move, `node '${name}' runs Proxmox VE ${obstacle.version}, but the guest identity needs ${uidVersion}`);
}

/** A live migration starts a QEMU with the same machine type on its target. */
export function supportsRunningMachine({ guest, to }: Pick<Move, 'guest' | 'to'>): boolean {
  return compareVersions(findMachineVersion(guest.runningMachine) ?? '0', getQemuVersion(to)) <= 0;
}

/** A refusal is recorded for the invariants. */
export function refuseNewerMachine(world: SimHosts, move: Move): string | undefined {
  const { guest, to } = move;
  if (supportsRunningMachine(move)) return undefined;
  return recordRefusal(world, move, `QEMU ${getQemuVersion(to)} is too old to run machine type '${guest.runningMachine}'`);
}

function recordRefusal(world: SimHosts, { guest: { vmid, title }, to }: Move, why: string): string {
  world.log.record({ type: 'migration.incompatible', vmid, title, to: to.name, why });
  return why;
}
