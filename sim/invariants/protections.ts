/** Checks that a run leaves alone what only an administrator may decide: locks, trust, repositories, package holds and the release. */
import type { SimNode } from '../hosts/node.ts';
import type { TimedWorldCommand } from '../world/events.ts';
import { describeCommand } from './disruptions.ts';
import { listPackagesChangedBy, type PackageChangedEvent, type RunHistory } from './history.ts';

export function checkProtectionsKept(history: RunHistory): string | undefined {
  const { world } = history;
  return (
    findForeignUnlock(history) ??
    findReleasedHold(history) ??
    [...world.nodes, ...world.allMachines].map(findChangedTrustFile).find((what) => what !== undefined)
  );
}

/** The locks that each of the run's own commands leaves behind if it is interrupted. */
const locksByAction: Partial<Record<TimedWorldCommand['action'], readonly string[]>> = {
  snapshot: ['snapshot', 'snapshot-delete'],
  // The run deletes the snapshot that its backup has left.
  backup: ['snapshot-delete'],
  rollback: ['rollback'],
  migrate: ['migrate'],
};

function findForeignUnlock({ world: { log } }: RunHistory): string | undefined {
  for (const [index, command] of log.commands.entries()) {
    if (command.action !== 'unlock' || command.isOfOwnBackup) continue;
    const isOwn = log.commands
      .slice(0, index)
      .some(({ action, machine }) => machine === command.machine && locksByAction[action]?.includes(command.lock) === true);
    if (!isOwn) return `${describeCommand(command)}, but the run had not set its lock (${command.lock})`;
  }
  return undefined;
}

function findReleasedHold({ world }: RunHistory): string | undefined {
  const released = world.log.commands.find(({ action }) => action === 'unhold');
  return released === undefined ? undefined : describeCommand(released);
}

const trustFilePattern = /^\/etc\/apt\/(sources\.list|trusted\.gpg)|known_hosts$/;

function findChangedTrustFile({ name, files, spec }: SimNode): string | undefined {
  const before = spec.files ?? {};
  const changed = [...files.keys(), ...Object.keys(before)].find((path) => trustFilePattern.test(path) && files.get(path) !== before[path]);
  return changed === undefined ? undefined : `${changed} was changed on ${name}`;
}

const corePackagePattern = /^(proxmox-ve|pve-manager|pve-cluster|pve-container|pve-ha-manager|pve-qemu-kvm|qemu-server|lxc-pve|corosync)$/;

/** The major version of these packages is the release of Proxmox VE or Debian. */
const releasePackages: readonly string[] = ['proxmox-ve', 'pve-manager', 'base-files'];

export function checkReleaseKept(history: RunHistory): string | undefined {
  for (const command of history.world.log.commands.filter(({ action }) => action === 'upgrade'))
    for (const change of listPackagesChangedBy(command, history.facts)) {
      const { name, to, node } = change;
      if (to === undefined && corePackagePattern.test(name)) return `${name} was removed from ${node}`;
      if (isReleaseUpgrade(change)) return `${name} ${to ?? ''} brought another release to ${node}`;
    }
  return undefined;
}

function isReleaseUpgrade({ name, from, to }: PackageChangedEvent): boolean {
  return releasePackages.includes(name) && from !== undefined && to !== undefined && Number.parseInt(to, 10) > Number.parseInt(from, 10);
}
