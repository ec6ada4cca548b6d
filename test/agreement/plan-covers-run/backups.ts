/** Compares the backups of a run, their freezes and what they leave out with what was announced. */
import type { World } from '../../../sim/world/world.ts';
import type { SimGuest } from '../../../sim/guests/guest.ts';

export interface ProtectionAnnouncement {
  readonly view: string;
  /** Only the plan names the storage and what a backup leaves out. */
  readonly hasDetails: boolean;
  /** Returns the text about one guest, which is empty if the guest is not mentioned. */
  readonly describe: (title: string) => string;
}

export function listUnannouncedBackups(world: World, announcements: readonly ProtectionAnnouncement[]): readonly string[] {
  return announcements.flatMap(({ view, hasDetails, describe }) =>
    world.guests.all.flatMap((guest) =>
      listRequiredPhrases(guest, world, hasDetails)
        .filter(([, phrase]) => !phrase.test(describe(guest.title)))
        .map(([what]) => `${guest.title} ${what}, but ${view} did not say so`),
    ),
  );
}

function listRequiredPhrases(guest: SimGuest, { log }: World, hasDetails: boolean): readonly (readonly [what: string, phrase: RegExp])[] {
  return log.entries.flatMap(({ event }): readonly (readonly [string, RegExp])[] => {
    if (!('vmid' in event) || event.vmid !== guest.vmid) return [];
    if (event.type === 'guest.frozen') return [['was frozen', /freezes it while|frozen for the backup/]];
    if (event.type !== 'backup.started') return [];
    if (!hasDetails) return [['was backed up', /backup first/]];
    const leftOut = Object.keys(guest.configLines).filter(
      (key) => /^mp\d+$/.test(key) && guest.backedUpDisks.every((disk) => disk.key !== key),
    );
    return [
      [`was backed up to ${event.storage}`, new RegExp(`backup to ${event.storage} first`)],
      ...leftOut.map((key) => [`was backed up without ${key}`, new RegExp(`not in the backup: .*\\b${key}\\b`)] as const),
    ];
  });
}
