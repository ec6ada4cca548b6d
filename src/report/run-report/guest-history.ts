/** Reconstructs and formats what happened to each guest during a run: its migrations, shutdowns and restarts. */
import { formatDuration } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { JournalEntry, GuestOperation } from '../../model/run/event.ts';
import { listInheritedGuests } from '../../model/run/rollback.ts';
import type { TemporaryGuestChange } from '../../model/run/temporary-change.ts';
import { buildNodeStepId } from '../../model/plan/step.ts';
import { listMovesOfGuest, type RunState } from '../../engine/journal/run-state.ts';
import { formatTimeOfDay } from '../terminal/time-format.ts';
import {
  getTimeSpanUnionDurationMs,
  computeGuestDowntimes,
  formatDowntime,
  listStepOutages,
  listUnconfirmedStops,
  type UnconfirmedStop,
  type GuestDowntime,
} from './guest-downtime.ts';

export interface GuestHistoryEntry {
  /**
   * What happened to the guest. `restart` is the guest's restart after its own upgrade, or as a canary. The following events were not requested by
   * proxroll, so their duration is unknown: `ha-manager` (moved by the HA manager), `with-its-node` (stopped when its node went down) and
   * `up-again` (started at boot or by the HA manager).
   */
  readonly how: GuestOperation | 'ha-manager' | 'with-its-node' | 'up-again' | 'restart';
  readonly from: string;
  readonly to?: string;
  readonly startedAtMs: number;
  /** The time until proxroll saw the operation finish. It is missing if the operation is still running or was not measured. */
  readonly tookMs?: number;
  /** `left-to-ha` means that the journal does not say where the HA manager moved a guest. */
  readonly end: 'arrived' | 'stayed' | 'under-way' | 'left-to-ha';
  /** The reason why the operation failed. */
  readonly detail?: string;
  /** True if the move restarted the guest, because the HA manager moves containers by stopping and starting them. */
  readonly restarted?: true;
}

export interface GuestHistory {
  readonly vmid: number;
  readonly title: string;
  /** The node that the guest was on before the run moved it. */
  readonly home: string;
  readonly memoryBytes?: number;
  readonly operations: readonly GuestHistoryEntry[];
  /**
   * The node where the guest was last seen. It is missing if the guest was deleted, or if the HA manager moved it and the journal does
   * not say where.
   */
  readonly on?: string;
  /** The downtime that the run caused. */
  readonly interruptedMs: number;
  /** True if the time that the guest took to boot comes on top of that. */
  readonly excludesBoot?: true;
  /** True if no downtime was seen, but the guest was asked to stop and may have done so unobserved. */
  readonly mayHaveStopped?: true;
}

/** Returns the histories ordered by VMID. Guests that the run did not affect are omitted. */
export function buildGuestHistories(state: RunState, entries: readonly JournalEntry[]): readonly GuestHistory[] {
  const events = [
    ...listMoveEvents(state, entries),
    ...listHaEvents(state),
    ...listStepEvents(state, entries),
    ...listIndirectEvents(entries),
    ...listUnfinishedRebootEvents(state),
  ];
  const known = new Set(events.map(({ vmid }) => vmid));
  const down = new Map(computeGuestDowntimes(state).map((downtime) => [downtime.vmid, downtime]));
  const all = [...events, ...listHaMovesWithoutTarget(state).filter(({ vmid }) => !known.has(vmid))].sort(
    (a, b) => a.leg.startedAtMs - b.leg.startedAtMs,
  );
  return [...new Set(all.map(({ vmid }) => vmid))]
    .sort((a, b) => a - b)
    .flatMap((vmid) =>
      buildGuestHistory(
        all.filter((guestEvent) => guestEvent.vmid === vmid),
        state,
        down.get(vmid),
      ),
    );
}

interface GuestEvent {
  readonly vmid: number;
  readonly title: string;
  readonly memoryBytes?: number;
  readonly leg: GuestHistoryEntry;
  /** The node that the guest was on after this event. */
  readonly on?: string;
}

/**
 * Combines one guest's events, given in chronological order, into its history. Returns an empty list if none of the events affected the
 * guest.
 */
function buildGuestHistory(events: readonly GuestEvent[], state: RunState, downtime: GuestDowntime | undefined): readonly GuestHistory[] {
  const interruptedMs = downtime?.ms ?? 0;
  const operations: GuestHistoryEntry[] = [];
  let isDown = false;
  let on: string | undefined;
  for (const { leg: historyEntry, ...guestEvent } of events) {
    const { how, end } = historyEntry;
    // An event that reports the guest as running again is ignored unless the guest was down before.
    if (how === 'up-again' && !isDown) continue;
    operations.push(historyEntry);
    on = guestEvent.on;
    if (end !== 'arrived') continue;
    if (how === 'shutdown' || how === 'halt' || how === 'with-its-node') isDown = true;
    if (how === 'start' || how === 'up-again') isDown = false;
  }
  const [first] = events;
  if (first === undefined || operations[0] === undefined) return [];
  const { vmid, title } = first;
  const memoryBytes = events.find((guestEvent) => guestEvent.memoryBytes !== undefined)?.memoryBytes ?? findPlannedMemoryBytes(state, vmid);
  // The final check of a finished run is more reliable than the result of the last move.
  const observed = state.after?.displacedGuests.find((guest) => guest.vmid === vmid);
  return [
    {
      vmid,
      title,
      home: operations[0].from,
      ...omitUndefined({ memoryBytes }),
      operations,
      ...omitUndefined({ on: observed === undefined ? on : observed.on }),
      interruptedMs,
      ...(downtime?.excludesBoot === true ? { excludesBoot: true } : {}),
      ...(interruptedMs === 0 && hasOpenStopRequest(vmid, state) ? { mayHaveStopped: true } : {}),
    },
  ];
}

function listMoveEvents(state: RunState, entries: readonly JournalEntry[]): readonly GuestEvent[] {
  const failures = collectFailureDetails(entries);
  return state.guests.map(({ vmid, title, memoryBytes, attempt, how, from, to, startedAtMs, end, tookMs }) => {
    return {
      vmid,
      title,
      ...omitUndefined({ memoryBytes }),
      leg: { how, from, to, startedAtMs, end, ...omitUndefined({ tookMs, detail: failures.get(`${vmid}/${attempt}`) }) },
      on: end === 'arrived' ? to : from,
    };
  });
}

/** A move that only a step's result shows is dated by the start of that step, because the result can be hours later. */
function listHaEvents({ haActions, steps }: RunState): readonly GuestEvent[] {
  return haActions.map(({ vmid, title, from, to = from, restarted, atMs, step }) => {
    const known = step === undefined ? undefined : steps.get(step);
    const startedAtMs = known?.status === 'done' && known.endedAtMs === atMs ? (known.firstAtMs ?? known.startedAtMs) : atMs;
    return { vmid, title, leg: { how: 'ha-manager', from, to, startedAtMs, end: 'arrived', ...omitUndefined({ restarted }) }, on: to };
  });
}

/** A step journals a temporary change before it stops a guest. Without one, it has found the guest stopped or restarted already. */
function listStepEvents(state: RunState, entries: readonly JournalEntry[]): readonly GuestEvent[] {
  const stops = entries.flatMap(({ at, event }) =>
    event.type === 'change.made' && event.change.kind === 'guest-stopped' ? [{ at, ...event.change }] : [],
  );
  const toEvents = (
    { vmid, title, how }: Omit<UnconfirmedStop, 'atMs'>,
    entry: Pick<GuestHistoryEntry, 'startedAtMs' | 'tookMs' | 'end' | 'detail'>,
  ): readonly GuestEvent[] => {
    const own = stops.filter((stop) => stop.vmid === vmid);
    const on = (own.find(({ at }) => at >= entry.startedAtMs) ?? own.at(-1))?.home;
    return on === undefined ? [] : [{ vmid, title, leg: { how, from: on, to: on, ...entry }, on }];
  };
  const outages = listStepOutages(state);
  const unconfirmed = listUnconfirmedStops(state).filter(({ vmid, how }) => !outages.some((one) => one.vmid === vmid && one.how === how));
  const openEnd =
    state.phase === 'running' ? ({ end: 'under-way' } as const) : ({ end: 'stayed', detail: 'it was not seen to stop' } as const);
  return [
    ...outages.flatMap((outage) => {
      const [startedAtMs, endedAtMs] = outage.span;
      return toEvents(outage, { startedAtMs, ...(outage.how === 'restart' ? { tookMs: endedAtMs - startedAtMs } : {}), end: 'arrived' });
    }),
    ...unconfirmed.flatMap((stop) => toEvents(stop, { startedAtMs: stop.atMs, ...openEnd })),
  ];
}

/** Lists the guests that were left on a node whose reboot has begun, but was not seen to complete. */
function listUnfinishedRebootEvents({ temporaryChanges, returned, steps, phase }: RunState): readonly GuestEvent[] {
  return [...temporaryChanges, ...returned.map(({ change }) => change)].flatMap((change): readonly GuestEvent[] => {
    if (change.kind !== 'guest-left' || phase === 'running') return [];
    const { vmid, title, home } = change;
    const reboot = steps.get(buildNodeStepId(home, 'reboot'));
    if (reboot?.status !== 'in-flight' || reboot.held !== undefined) return [];
    return [{ vmid, title, leg: { how: 'with-its-node', from: home, to: home, startedAtMs: reboot.startedAtMs, end: 'stayed' }, on: home }];
  });
}

/** Returns true if the guest was asked to stop, and the run has not seen how that ended. */
function hasOpenStopRequest(vmid: number, state: RunState): boolean {
  const stoppingOperations: readonly GuestOperation[] = ['shutdown', 'halt', 'restart-migration'];
  return (
    [...listUnconfirmedStops(state), ...listUnfinishedRebootEvents(state)].some((stop) => stop.vmid === vmid) ||
    listMovesOfGuest(state, vmid).some(
      ({ how, end, mayStop }) => mayStop === true || (end === 'under-way' && stoppingOperations.includes(how)),
    )
  );
}

/** Lists the guests that go down with their node, and those that run again without a start of their own. */
function listIndirectEvents(entries: readonly JournalEntry[]): readonly GuestEvent[] {
  const locations = new Map<number, string>();
  const began = new Map<string, number>();
  const left = new Map<number, TemporaryGuestChange>();
  const events: GuestEvent[] = [];
  const addEvent = (guest: Pick<GuestEvent, 'vmid' | 'title'>, historyEntry: Omit<GuestHistoryEntry, 'end'> & { readonly to: string }) =>
    events.push({ vmid: guest.vmid, title: guest.title, leg: { ...historyEntry, end: 'arrived' }, on: historyEntry.to });
  for (const { at, event } of entries) {
    // A step is started a second time after a pause. The first start time is kept, because guests may have left the node before the pause.
    if (event.type === 'step.started' && !began.has(event.step)) began.set(event.step, at);
    if (event.type === 'guest.arrived') locations.set(event.vmid, event.on);
    if (event.type === 'ha.moved') locations.set(event.vmid, event.to);
    if (event.type === 'run.began')
      for (const change of listInheritedGuests(event.rollback)) if (change.kind === 'guest-left') left.set(change.vmid, change);
    if (event.type === 'change.made' && event.change.kind === 'guest-left') left.set(event.change.vmid, event.change);
    if (event.type === 'change.reverted' && 'vmid' in event.change) {
      const { change } = event;
      const to = locations.get(change.vmid) ?? change.home;
      if (event.gone === undefined) addEvent(change, { how: 'up-again', from: to, to, startedAtMs: at });
      left.delete(change.vmid);
    }
    if (event.type !== 'step.done') continue;
    const [, node = '', kind] = event.step.split('/');
    const startedAtMs = began.get(event.step) ?? at;
    began.delete(event.step);
    if (kind === 'reboot')
      for (const change of left.values())
        if (change.home === node) addEvent(change, { how: 'with-its-node', from: node, to: node, startedAtMs });
    for (const { vmid, on } of event.managed ?? []) locations.set(vmid, on);
  }
  return events;
}

/** Returns the reasons of failed operations, keyed by `VMID/attempt`. */
function collectFailureDetails(entries: readonly JournalEntry[]): ReadonlyMap<string, string> {
  const failures = new Map<string, string>();
  const attempts = new Map<number, number>();
  for (const { event } of entries) {
    if (event.type === 'guest.leaving') attempts.set(event.vmid, (attempts.get(event.vmid) ?? 0) + 1);
    if (event.type === 'guest.stays') failures.set(`${event.vmid}/${attempts.get(event.vmid) ?? 0}`, event.detail);
  }
  return failures;
}

function findPlannedMemoryBytes(state: RunState, vmid: number): number | undefined {
  for (const { guests } of state.plan?.nodePlans ?? []) {
    const guest = guests.find((other) => other.vmid === vmid);
    if (guest !== undefined) return guest.memoryBytes;
  }
  return undefined;
}

/**
 * Reconstructs HA migrations whose destination the journal lacks. A finished drain step shows only that
 * the guest left its node.
 */
function listHaMovesWithoutTarget(state: RunState): readonly GuestEvent[] {
  return (state.plan?.nodePlans ?? []).flatMap(({ node, guests }) => {
    const drain = state.steps.get(buildNodeStepId(node, 'drain'));
    if (drain?.status !== 'done' || drain.managed !== undefined) return [];
    return guests
      .filter((guest) => guest.method === 'ha-manager')
      .map(({ vmid, title }) => ({
        vmid,
        title,
        leg: { how: 'ha-manager' as const, from: node, startedAtMs: drain.startedAtMs, end: 'left-to-ha' as const },
      }));
  });
}

export function wasGuestInterrupted({ interruptedMs: ms, operations }: GuestHistory): boolean {
  return ms > 0 || operations.some((historyEntry) => historyEntry.restarted);
}

export interface MigrationTotals {
  /** The number of guests that were migrated by any method. */
  readonly guests: number;
  /** The memory that our own live migrations transferred in both directions. Guests whose memory size is unknown count as zero. */
  readonly bytes: number;
  /** The average speed over the time during which a live migration was running. It is missing until the first migration has finished. */
  readonly bytesPerS?: number;
}

export function computeMigrationTotals(state: RunState): MigrationTotals {
  const moves = state.guests.filter((move) => move.end === 'arrived' && move.how.endsWith('-migration'));
  const live = moves.filter((move) => move.how === 'live-migration');
  const sumMemory = (moves: typeof live) =>
    moves.reduce((sum, move) => sum + (move.memoryBytes ?? findPlannedMemoryBytes(state, move.vmid) ?? 0), 0);
  // A migration that finished while the run was paused has no measured duration, so it does not count towards the speed.
  const timed = live.filter((move) => move.tookMs !== undefined);
  const busyMs = getTimeSpanUnionDurationMs(timed.map((move) => [move.startedAtMs, move.startedAtMs + (move.tookMs ?? 0)]));
  const timedBytes = busyMs === 0 ? 0 : sumMemory(timed);
  return {
    guests: new Set(moves.map((move) => move.vmid)).size,
    bytes: sumMemory(live),
    ...(timedBytes === 0 ? {} : { bytesPerS: timedBytes / (busyMs / 1000) }),
  };
}

/** Formats a line such as `04:01 pve2 → pve3, live, 30 s`. */
export function formatGuestHistoryEntry(historyEntry: GuestHistoryEntry): string {
  const took = historyEntry.tookMs === undefined ? '' : `, ${formatDuration(historyEntry.tookMs)}`;
  const stayed =
    historyEntry.end === 'stayed'
      ? `, refused: ${historyEntry.detail ?? 'no reason given'}`
      : historyEntry.end === 'under-way'
        ? ', under way'
        : '';
  const when = formatTimeOfDay(historyEntry.startedAtMs);
  switch (historyEntry.how) {
    case 'live-migration':
      return `${when} ${historyEntry.from} → ${historyEntry.to ?? '?'}, live${took}${stayed}`;
    case 'disk-migration':
      return `${when} ${historyEntry.from} → ${historyEntry.to ?? '?'}, live with its disks${took}${stayed}`;
    case 'offline-migration':
      return `${when} ${historyEntry.from} → ${historyEntry.to ?? '?'}, offline${took}${stayed}`;
    case 'halt':
      return `${when} shut down on ${historyEntry.from}, to be started on another node${took}${stayed}`;
    case 'restart-migration':
      return `${when} ${historyEntry.from} → ${historyEntry.to ?? '?'}, with a restart${took}${stayed}`;
    case 'shutdown':
      return `${when} shut down on ${historyEntry.from}${took}${stayed}`;
    case 'start':
      return `${when} started on ${historyEntry.to ?? historyEntry.from}${took}${stayed}`;
    case 'restart':
      return `${when} restarted on ${historyEntry.from}${took}${stayed}`;
    case 'with-its-node':
      return `${when} ${historyEntry.end === 'arrived' ? 'went' : 'may have gone'} down with ${historyEntry.from}`;
    case 'up-again':
      return `${when} running again on ${historyEntry.to ?? historyEntry.from}`;
    case 'ha-manager':
      if (historyEntry.to === undefined) return `${when} moved off ${historyEntry.from} by the HA manager`;
      if (historyEntry.to === historyEntry.from) return `${when} seen to have gone down during the HA maintenance of ${historyEntry.from}`;
      return `${when} ${historyEntry.from} → ${historyEntry.to}, by the HA manager${historyEntry.restarted === true ? ' with a restart' : ''}`;
    default:
      return historyEntry.how satisfies never;
  }
}

export function formatGuestLocation({ home, on, operations }: GuestHistory): string {
  const last = operations.at(-1);
  if (on === undefined) return last?.end === 'left-to-ha' ? `moved off ${home} by the HA manager` : 'removed during the run';
  if (last?.end === 'under-way') return describeActiveEntry(last);
  if (last?.end === 'arrived' && ['shutdown', 'halt', 'offline-migration', 'with-its-node'].includes(last.how)) return `stopped on ${on}`;
  return on === home ? `on ${on}, its original node` : `on ${on}, originally on ${home}`;
}

function describeActiveEntry({ how, from, to = from }: GuestHistoryEntry): string {
  if (how === 'shutdown' || how === 'halt') return `shutting down on ${from}`;
  if (how === 'restart') return `restarting on ${from}`;
  return how === 'start' ? `starting on ${to}` : `migrating from ${from} to ${to}`;
}

/** Describes the guest's downtime, or returns `undefined` if it kept running. */
export function formatGuestInterruption(guest: GuestHistory): string | undefined {
  if (guest.interruptedMs > 0) return `at most ${formatDowntime(guest.interruptedMs, guest.excludesBoot === true)}`;
  if (wasGuestInterrupted(guest)) return 'while the HA manager restarted it';
  return guest.mayHaveStopped === true ? 'possibly' : undefined;
}
