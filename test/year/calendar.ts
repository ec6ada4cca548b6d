/** Draws the events of a year from a seed: their days, their durations and the machines that they affect. */
import { RandomStream } from '../../sim/runtime/random.ts';
import { applicationEvents } from './events/applications.ts';
import type { EventKind } from './events/event-kind.ts';
import { guestEvents } from './events/guests.ts';
import { nodeEvents } from './events/nodes.ts';
import { siteEvents } from './events/site.ts';
import { listDays, readSiteSchedules } from './schedules.ts';
import type { YearSite } from './sites.ts';

export const daysInYear = 365;

export const eventKinds = { ...nodeEvents, ...siteEvents, ...guestEvents, ...applicationEvents };
export type EventName = keyof typeof eventKinds;

/** It begins in the evening of `day`, and ends in the evening of `until`. */
export interface CalendarEvent {
  readonly name: EventName;
  /** A VMID, a node's name, or an empty string for the whole site. */
  readonly subject: string;
  readonly day: number;
  readonly until: number;
  /** Set if the event was aimed at the node run of this day. */
  readonly nodeNight?: number;
}

const maxAttempts = 1000;

/** Every kind that the site can meet happens. A kind that was aimed at a node night may happen again on any day. */
export function drawCalendar(site: YearSite, seed: number): readonly CalendarEvent[] {
  const random = new RandomStream(`${seed}/${site.name}`, false);
  const schedules = readSiteSchedules(site.config).filter(({ isNightly }) => !isNightly);
  const nights = listDays(7, daysInYear - 7).filter((day) => schedules.some(({ isDueOn }) => isDueOn(day)));
  const names = listEventNames(site);
  const aimed = selectAimedNames(names, nights.length, seed);
  const events: CalendarEvent[] = [];
  const add = (name: EventName, isAimed: boolean): void => {
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const freeNights = nights.filter((night) => events.every(({ nodeNight }) => nodeNight !== night));
      // Two events share a night only if the free nights do not suit the second one.
      const candidates = attempt < maxAttempts / 2 ? freeNights : nights;
      const event = drawEvent(name, site, random, isAimed ? random.pick(candidates) : undefined);
      if (!events.some((other) => areInConflict(event, other))) return void events.push(event);
    }
    throw new Error(`seed ${seed} leaves no day for ${name} on ${site.name}`);
  };
  for (const name of aimed) add(name, true);
  for (const name of names) if (!aimed.includes(name)) add(name, false);
  for (const name of aimed) if (getEventKind(name).isOnce !== true && random.chance(1 / 3)) add(name, false);
  for (let count = 1 + random.int(3); count > 0; count--) add('owner-away', false);
  return events.sort((a, b) => a.day - b.day);
}

export function listEventNames(site: YearSite): readonly EventName[] {
  return (Object.keys(eventKinds) as EventName[]).filter((name) => getEventKind(name).listSubjects(site).length > 0);
}

export function getEventKind(name: EventName): EventKind {
  return eventKinds[name];
}

export function formatEvent({ name, subject, day, until }: CalendarEvent): string {
  return `${`${name} ${subject}`.trim()} (${until === day ? day : `${day}-${until}`})`;
}

/** If there are more kinds than nights, consecutive seeds share them out. */
function selectAimedNames(names: readonly EventName[], nights: number, seed: number): readonly EventName[] {
  const seeds = Math.ceil(names.length / nights);
  return names.filter((_, index) => index % seeds === seed % seeds);
}

/** Durations are log-uniform, so that most are short. */
function drawEvent(name: EventName, site: YearSite, random: RandomStream, nodeNight: number | undefined): CalendarEvent {
  const { listSubjects, days, leadDays = 1 } = getEventKind(name);
  const subject = random.pick(listSubjects(site));
  const duration = days === undefined ? 0 : Math.round(days[0] * (days[1] / days[0]) ** random.next());
  const day = nodeNight === undefined ? 2 + random.int(daysInYear - 9) : nodeNight - leadDays;
  return { name, subject, day, until: day + duration, ...(nodeNight === undefined ? {} : { nodeNight }) };
}

/** Events overlap freely, unless the end of one would undo the other. */
function areInConflict(a: CalendarEvent, b: CalendarEvent): boolean {
  const getResource = ({ name, subject }: CalendarEvent): string => getEventKind(name).resource ?? (/^\d/.test(subject) ? subject : name);
  return getResource(a) === getResource(b) && a.day <= b.until && b.day <= a.until;
}
