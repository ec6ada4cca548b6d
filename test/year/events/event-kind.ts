import type { SimGuest } from '../../../sim/guests/guest.ts';
import type { SimNode } from '../../../sim/hosts/node.ts';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import type { EndEvent, Life } from '../life.ts';
import type { YearSite } from '../sites.ts';

/** Something that happens to a site besides proxroll. */
export interface EventKind {
  /** The list is empty if the site cannot meet this event. */
  readonly listSubjects: (site: YearSite) => readonly string[];
  /** The shortest and the longest duration. Without them, the event is over within a night. */
  readonly days?: readonly [number, number];
  /** How many days before a node night it begins if it is aimed at one. The default is the evening before. */
  readonly leadDays?: number;
  /** Events with the same resource never overlap. By default, that is the guest, or else the kind. */
  readonly resource?: string;
  readonly isOnce?: true;
  /** True if it matters only to a node that reboots. A kernel is then released before the night that it is aimed at. */
  readonly needsReboot?: true;
  readonly begin: (life: Life, subject: string) => EndEvent | void;
}

export const wholeSite = (): readonly string[] => [''];

/** Each configuration names one of these guests. It is deleted during the year, so no other event can rely on it. */
export const deletedGuestNames: readonly (string | undefined)[] = ['apps', 'git'];

export function listGuests(site: YearSite, matches: (guest: GuestSpec) => boolean): readonly string[] {
  return Object.entries(site.world.guests ?? {}).flatMap(([vmid, guest]) => (matches(guest) ? [vmid] : []));
}

export function defineGuestEvent(
  matches: (site: YearSite, guest: GuestSpec) => boolean,
  traits: Omit<EventKind, 'listSubjects' | 'begin'>,
  begin: (life: Life, guest: SimGuest) => EndEvent | void,
): EventKind {
  const isAvailable = ({ name, status, template }: GuestSpec): boolean =>
    !deletedGuestNames.includes(name) && status !== 'stopped' && template !== true;
  return {
    ...traits,
    listSubjects: (site) => listGuests(site, (guest) => isAvailable(guest) && matches(site, guest)),
    begin: (life, vmid) => begin(life, life.world.guest(Number(vmid))),
  };
}

export function getSystem({ inside, title }: SimGuest): SimNode {
  if (inside === undefined) throw new Error(`${title} has no simulated operating system`);
  return inside;
}
