/** What a run did to each guest, from its home and back, as data and in the words of the report. */
import { formatDuration } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { JournalEntry, GuestOperation } from '../../model/run/event.ts';
import type { TemporaryGuestChange } from '../../model/run/temporary-change.ts';
import { isMachineStep, buildNodeStepId } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { formatTimeOfDay } from '../terminal/time-format.ts';
import { getCoveredDurationMs, computeGuestDowntimes } from './guest-downtime.ts';

export interface GuestHistoryEntry {
  /**
   * Not ordered by proxroll, so its time is unknown: moved by the `ha-manager`, gone down `with-its-node`, and
   * `up-again`, started by the node as that booted or by the HA manager. `restart`: its own, after it was patched.
   */
  readonly how: GuestOperation | 'ha-manager' | 'with-its-node' | 'up-again' | 'restart';
  readonly from: string;
  readonly to?: string;
  readonly startedAtMs: number;
  /** Until its end was seen. Missing while it lasts, and where it was not measured. */
  readonly tookMs?: number;
  /** `left-to-ha`: where it went is not in the journal, as it is one of an older release. */
  readonly end: 'arrived' | 'stayed' | 'under-way' | 'left-to-ha';
  /** Why it stayed. */
  readonly detail?: string;
  /** The HA manager moves containers by stopping and starting them. */
  readonly restarted?: true;
}

export interface GuestHistory {
  readonly vmid: number;
  readonly title: string;
  /** Where it was first. */
  readonly home: string;
  readonly memoryBytes?: number;
  readonly legs: readonly GuestHistoryEntry[];
  /** Where it was seen last; missing when it is gone, and where an older release left it to the HA manager. */
  readonly on?: string;
  /** How long it did not run because of us, at most. */
  readonly interruptedMs: number;
}

/** @returns by vmid; guests that nothing happened to are not in it */
export function buildGuestHistories(state: RunState, entries: readonly JournalEntry[]): readonly GuestHistory[] {
  const parts = [...listMoveEvents(state, entries), ...listIndirectEvents(state, entries)];
  const known = new Set(parts.map(({ vmid }) => vmid));
  const down = new Map(computeGuestDowntimes(state).map(({ vmid, ms }) => [vmid, ms]));
  const all = [...parts, ...listLegacyHaEvents(state).filter(({ vmid }) => !known.has(vmid))].sort(
    (a, b) => a.leg.startedAtMs - b.leg.startedAtMs,
  );
  return [...new Set(all.map(({ vmid }) => vmid))]
    .sort((a, b) => a - b)
    .flatMap((vmid) =>
      buildGuestHistory(
        all.filter((part) => part.vmid === vmid),
        state,
        down.get(vmid) ?? 0,
      ),
    );
}

/** One thing that happened to a guest. */
interface GuestEvent {
  readonly vmid: number;
  readonly title: string;
  readonly memoryBytes?: number;
  readonly leg: GuestHistoryEntry;
  /** Where it was then. */
  readonly on?: string;
}

/** @param parts of one guest, in their order @returns nothing where it only was what it had been */
function buildGuestHistory(parts: readonly GuestEvent[], state: RunState, interruptedMs: number): readonly GuestHistory[] {
  const legs: GuestHistoryEntry[] = [];
  let isDown = false;
  let on: string | undefined;
  for (const { leg, ...part } of parts) {
    const { how, end } = leg;
    // Only a guest that was down has come up again.
    if (how === 'up-again' && !isDown) continue;
    legs.push(leg);
    on = part.on;
    if (end !== 'arrived') continue;
    if (how === 'shutdown' || how === 'halt' || how === 'with-its-node') isDown = true;
    if (how === 'start' || how === 'up-again') isDown = false;
  }
  const [first] = parts;
  if (first === undefined || legs[0] === undefined) return [];
  const { vmid, title } = first;
  const memoryBytes = parts.find((part) => part.memoryBytes !== undefined)?.memoryBytes ?? findPlannedMemoryBytes(state, vmid);
  // The last look of a finished run knows better than any errand.
  const seen = state.after?.elsewhere.find((guest) => guest.vmid === vmid);
  return [
    {
      vmid,
      title,
      home: legs[0].from,
      ...omitUndefined({ memoryBytes }),
      legs,
      ...omitUndefined({ on: seen === undefined ? on : seen.on }),
      interruptedMs,
    },
  ];
}

function listMoveEvents(state: RunState, entries: readonly JournalEntry[]): readonly GuestEvent[] {
  const refusals = collectFailureDetails(entries);
  return state.guests.map(({ vmid, title, memoryBytes, attempt, how, from, to, startedAtMs, end, tookMs }) => {
    return {
      vmid,
      title,
      ...omitUndefined({ memoryBytes }),
      leg: { how, from, to, startedAtMs, end, ...omitUndefined({ tookMs, detail: refusals.get(`${vmid}/${attempt}`) }) },
      on: end === 'arrived' ? to : from,
    };
  });
}

/**
 * Guests of the HA manager leave and come home without an errand of ours: the steps that waited for them have seen where they went. Others go
 * down with their node, or are started by it.
 */
function listIndirectEvents({ steps }: RunState, entries: readonly JournalEntry[]): readonly GuestEvent[] {
  const places = new Map<number, string>();
  const began = new Map<string, number>();
  const left = new Map<number, TemporaryGuestChange>();
  const homes = new Map<number, string>();
  const parts: GuestEvent[] = [];
  const note = (guest: Pick<GuestEvent, 'vmid' | 'title'>, leg: Omit<GuestHistoryEntry, 'end'> & { readonly to: string }) =>
    parts.push({ vmid: guest.vmid, title: guest.title, leg: { ...leg, end: 'arrived' }, on: leg.to });
  for (const { at, event } of entries) {
    // After a pause a step begins again: guests that left before it left at the first time.
    if (event.type === 'step.started' && !began.has(event.step)) began.set(event.step, at);
    if (event.type === 'guest.arrived') places.set(event.vmid, event.on);
    if (event.type === 'loan.taken' && event.loan.kind === 'guest-left') left.set(event.loan.vmid, event.loan);
    if (event.type === 'loan.taken' && event.loan.kind === 'guest-stopped') homes.set(event.loan.vmid, event.loan.home);
    if (event.type === 'loan.returned' && 'vmid' in event.loan) {
      const { loan } = event;
      const to = places.get(loan.vmid) ?? loan.home;
      if (event.gone === undefined) note(loan, { how: 'up-again', from: to, to, startedAtMs: at });
      left.delete(loan.vmid);
    }
    if (event.type !== 'step.done') continue;
    const [, node = '', kind] = event.step.split('/');
    const startedAtMs = began.get(event.step) ?? at;
    began.delete(event.step);
    const step = steps.get(event.step)?.step;
    if (kind === 'restart' && step !== undefined && isMachineStep(step) && step.guest !== undefined) {
      const { vmid } = step.guest;
      const on = homes.get(vmid) ?? '';
      const leg = { how: 'restart', from: on, to: on, startedAtMs, tookMs: at - startedAtMs, end: 'arrived' } as const;
      if (on !== '') parts.push({ vmid, title: node, leg, on });
    }
    if (kind === 'reboot')
      for (const loan of left.values()) if (loan.home === node) note(loan, { how: 'with-its-node', from: node, to: node, startedAtMs });
    for (const guest of event.managed ?? []) {
      const from = places.get(guest.vmid) ?? node;
      places.set(guest.vmid, guest.on);
      if (from === guest.on) continue;
      note(guest, { how: 'ha-manager', from, to: guest.on, startedAtMs, ...(guest.kind === 'lxc' ? { restarted: true } : {}) });
    }
  }
  return parts;
}

/** By vmid and attempt. */
function collectFailureDetails(entries: readonly JournalEntry[]): ReadonlyMap<string, string> {
  const refusals = new Map<string, string>();
  const attempts = new Map<number, number>();
  for (const { event } of entries) {
    if (event.type === 'guest.leaving') attempts.set(event.vmid, (attempts.get(event.vmid) ?? 0) + 1);
    if (event.type === 'guest.stays') refusals.set(`${event.vmid}/${attempts.get(event.vmid) ?? 0}`, event.detail);
  }
  return refusals;
}

function findPlannedMemoryBytes(state: RunState, vmid: number): number | undefined {
  for (const { guests } of state.plan?.tracks ?? []) {
    const guest = guests.find((other) => other.vmid === vmid);
    if (guest !== undefined) return guest.memoryBytes;
  }
  return undefined;
}

/** In journals that do not say where the HA manager took them: that they left is known once their node was seen empty. */
function listLegacyHaEvents(state: RunState): readonly GuestEvent[] {
  return (state.plan?.tracks ?? []).flatMap(({ node, guests }) => {
    const drain = state.steps.get(buildNodeStepId(node, 'drain'));
    if (drain?.status !== 'done' || drain.managed !== undefined) return [];
    return guests
      .filter((guest) => guest.way === 'ha-manager')
      .map(({ vmid, title }) => ({
        vmid,
        title,
        leg: { how: 'ha-manager' as const, from: node, startedAtMs: drain.startedAtMs, end: 'left-to-ha' as const },
      }));
  });
}

export function wasGuestInterrupted({ interruptedMs: ms, legs }: GuestHistory): boolean {
  return ms > 0 || legs.some((leg) => leg.restarted);
}

export interface MigrationTotals {
  /** Guests that left their node, however. */
  readonly guests: number;
  /** Memory that went over the network by our own moves, there and back. A guest whose memory is not known counts nothing. */
  readonly bytes: number;
  /** Of live migrations, while at least one was under way; missing before the first has arrived. */
  readonly bytesPerS?: number;
}

/** What has gone over the network by now. */
export function computeMigrationTotals(state: RunState): MigrationTotals {
  const moves = state.guests.filter((trip) => trip.end === 'arrived' && trip.how.endsWith('-migration'));
  const live = moves.filter((trip) => trip.how === 'live-migration');
  const bytesOf = (trips: typeof live) =>
    trips.reduce((sum, trip) => sum + (trip.memoryBytes ?? findPlannedMemoryBytes(state, trip.vmid) ?? 0), 0);
  // What arrived while the run stood still has no time of its own, and no speed.
  const timed = live.filter((trip) => trip.tookMs !== undefined);
  const busyMs = getCoveredDurationMs(timed.map((trip) => [trip.startedAtMs, trip.startedAtMs + (trip.tookMs ?? 0)]));
  const timedBytes = busyMs === 0 ? 0 : bytesOf(timed);
  return {
    guests: new Set(moves.map((trip) => trip.vmid)).size,
    bytes: bytesOf(live),
    ...(timedBytes === 0 ? {} : { bytesPerS: timedBytes / (busyMs / 1000) }),
  };
}

/** `04:01 pve2 → pve3, live, 30 s`. */
export function formatGuestHistoryEntry(leg: GuestHistoryEntry): string {
  const took = leg.tookMs === undefined ? '' : `, ${formatDuration(leg.tookMs)}`;
  const stayed = leg.end === 'stayed' ? `, refused: ${leg.detail ?? 'no reason was given'}` : leg.end === 'under-way' ? ', under way' : '';
  const when = formatTimeOfDay(leg.startedAtMs);
  switch (leg.how) {
    case 'live-migration':
      return `${when} ${leg.from} → ${leg.to ?? '?'}, live${took}${stayed}`;
    case 'disk-migration':
      return `${when} ${leg.from} → ${leg.to ?? '?'}, live with its disks${took}${stayed}`;
    case 'offline-migration':
      return `${when} ${leg.from} → ${leg.to ?? '?'}, while it was down${took}${stayed}`;
    case 'halt':
      return `${when} shut down on ${leg.from}, to be started elsewhere${took}${stayed}`;
    case 'restart-migration':
      return `${when} ${leg.from} → ${leg.to ?? '?'}, with a restart${took}${stayed}`;
    case 'shutdown':
      return `${when} shut down on ${leg.from}${took}${stayed}`;
    case 'start':
      return `${when} started on ${leg.to ?? leg.from}${took}${stayed}`;
    case 'restart':
      return `${when} restarted on ${leg.from}${took}`;
    case 'with-its-node':
      return `${when} down with ${leg.from}`;
    case 'up-again':
      return `${when} runs again on ${leg.to ?? leg.from}`;
    case 'ha-manager':
      if (leg.to === undefined) return `${when} left ${leg.from} by the HA manager`;
      return `${when} ${leg.from} → ${leg.to}, by the HA manager${leg.restarted === true ? ' with a restart' : ''}`;
    default:
      return leg.how satisfies never;
  }
}

export function formatGuestLocation({ home, on, legs }: GuestHistory): string {
  const last = legs.at(-1);
  if (on === undefined) return last?.end === 'left-to-ha' ? `away from ${home}, where the HA manager has it` : 'removed during the run';
  if (last?.end === 'under-way') return describeActiveEntry(last);
  if (last?.end === 'arrived' && ['shutdown', 'halt', 'offline-migration', 'with-its-node'].includes(last.how)) return `stopped on ${on}`;
  return on === home ? `at home on ${on}` : `on ${on}, away from ${home}`;
}

function describeActiveEntry({ how, from, to = from }: GuestHistoryEntry): string {
  if (how === 'shutdown' || how === 'halt') return `shutting down on ${from}`;
  return how === 'start' ? `starting on ${to}` : `on its way from ${from} to ${to}`;
}

/** How long it did not run because of the run; nothing where it always did. */
export function formatGuestInterruption(guest: GuestHistory): string | undefined {
  if (guest.interruptedMs > 0) return `at most ${formatDuration(guest.interruptedMs)}`;
  return wasGuestInterrupted(guest) ? 'for a restart by the HA manager' : undefined;
}
