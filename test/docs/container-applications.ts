/** Gives the containers of the site `single-node` applications and backups, and reads from the simulated world what became of them. */
import { updatedApplicationFile } from '../../sim/commands/services/update-job.ts';
import type { SimGuest } from '../../sim/guests/guest.ts';
import type { UpdateCommandSpec } from '../../sim/world/spec.ts';
import type { World } from '../../sim/world/world.ts';
import type { SiteChanges } from '../sites/change-site.ts';
import { readSite } from '../sites/sites.ts';

const dayMs = 86_400_000;
const backupStorage = 'usb-backup';

/** The software of these containers consists of packages alone. */
const plainContainers: readonly string[] = ['wireguard', 'postgres', 'printer', 'legacy'];
const ownUpdaters: Readonly<Record<string, string>> = { pihole: 'recipe:pihole', apps: 'recipe:docker-compose /opt/immich /opt/paperless' };

/**
 * Community scripts have installed the remaining applications. The owner's backups are three days old, except last night's of `downloads`,
 * and the storage's retention would delete each of them at the next ordinary backup.
 */
export function addApplications(faults: Readonly<Record<string, UpdateCommandSpec>> = {}): SiteChanges {
  const containers = Object.entries(readSite('single-node').world.guests ?? {}).filter(([, { kind }]) => kind === 'lxc');
  const systems = containers
    .filter(([, { name = '' }]) => !plainContainers.includes(name))
    .map(([vmid, { name = '' }]) => {
      const updateCommand = { updatedBy: ownUpdaters[name] ?? 'recipe:community-scripts', ...faults[vmid] };
      return [vmid, { updateCommand }] as const;
    });
  const guests = containers.map(
    ([vmid, { name }]) => [vmid, { backup: { storage: backupStorage, ageMs: name === 'downloads' ? dayMs / 3 : 3 * dayMs } }] as const,
  );
  return {
    isUnconfigured: true,
    storages: { [backupStorage]: { type: 'dir', content: 'backup', pruneBackups: 'keep-last=1' } },
    guests: Object.fromEntries(guests),
    systems: Object.fromEntries(systems),
  };
}

/** Lists the containers that have a pending package or an old application, or are not running. */
export function listOutdatedContainers({ guests }: World): readonly string[] {
  const isCurrent = ({ name, inside, up }: SimGuest) =>
    up && inside?.apt.pending.length === 0 && (plainContainers.includes(name) || inside.files.has(updatedApplicationFile));
  return guests.all.filter((guest) => guest.kind === 'lxc' && !isCurrent(guest)).map(({ name }) => name);
}

/** Returns a map that receives, by name, what protects each guest at the moment of its first upgrade or `update` command. */
export function watchProtections(world: World): ReadonlyMap<string, string> {
  const protections = new Map<string, string>();
  world.log.listen(({ event }) => {
    const machine =
      event.type === 'update-command' ? event.machine : event.type === 'apt.started' && event.what === 'upgrade' && event.node;
    const guest = world.guests.all.find(({ inside }) => inside !== undefined && inside.name === machine);
    if (guest !== undefined && !protections.has(guest.name)) protections.set(guest.name, describeProtection(world, guest));
  });
  return protections;
}

function describeProtection({ backups, timers }: World, { vmid, node, snapshots, incomplete }: SimGuest): string {
  if (snapshots.some((name) => name !== 'vzdump' && !incomplete.has(name))) return 'snapshot';
  const recent = backups
    .listOn(backupStorage, node)
    .filter((backup) => backup.vmid === vmid && backup.atMs > timers.now() - dayMs)
    .at(-1);
  return recent === undefined ? 'nothing' : `backup by ${recent.owner}`;
}
