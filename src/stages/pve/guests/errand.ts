/** One errand of a guest: journaled, then begun as a transient unit on the node that the guest is on. How it ended is in `errand-end.ts`. */
import { liveMigrationArgv, offlineMigrationArgv, restartMigrationArgv, shutdownArgv, startArgv } from '../../../clients/guest-tool.ts';
import { membersQuery } from '../../../clients/pmxcfs.ts';
import { ask } from '../../../clients/query.ts';
import { guestUnit } from '../../../clients/unit-names.ts';
import { defined } from '../../../model/defined.ts';
import { copiedBytes } from '../../../model/disks.ts';
import type { GuestErrand } from '../../../model/event.ts';
import { type GuestFacts, guestTitle } from '../../../model/guest.ts';
import type { GuestLoan } from '../../../model/loan.ts';
import type { Argv } from '../../../ports/shell.ts';
import { at, atOwn, type Context } from '../../../run/context.ts';
import { saveBeside } from '../../../run/runs.ts';
import { tripsUnderWay, type GuestTrip } from '../../../run/state.ts';
import { minutesMs } from '../../../run/step-limits.ts';
import { inThisProcess } from '../../../run/this-process.ts';
import { startJob } from '../../debian/unit-job.ts';

/** How long a guest gets to shut down, unless its config gives it more. A guest that does not shut down is left running, never killed. */
const usualShutdownS = 180;
/** How long a shutdown is waited for after its last order, when the tool has given up. Other guests may be down until that is over. */
export const longShutdownMs = 10 * 60_000;

/** When this resolves the journal has the errand and its unit was started. @throws CommandFailed, ShellFailure, StoreFull */
export async function beginErrand(guest: GuestFacts, how: GuestErrand, to: string, context: Context): Promise<void> {
  const { vmid, kind, node: from } = guest;
  const memory = guest.memoryBytes.known ? { memoryBytes: guest.memoryBytes.value } : {};
  const status = guest.status.known ? { paused: guest.status.value.kind === 'paused' } : {};
  await context.record({ type: 'guest.leaving', vmid, kind, title: guestTitle(guest), from, to, how, ...memory, ...status });
  const trip = context.state().guests.at(-1);
  if (trip === undefined) throw new Error('an errand that was journaled is not in the state');
  await startJob(at(context, guest.node), unitOf(trip, context), argvOf(guest, how, to));
}

export function underWay(context: Context): readonly GuestTrip[] {
  return tripsUnderWay(context.state());
}

export function loanOf(vmid: number, context: Context): GuestLoan | undefined {
  return context.state().loans.find((loan): loan is GuestLoan => 'vmid' in loan && loan.vmid === vmid);
}

/**
 * For a guest that is down, or may be soon: it is started again, also when the run is given up.
 *
 * @param sake the other node for whose reboot it is shut down
 */
export async function noteStopped(
  guest: Pick<GuestTrip, 'vmid' | 'kind' | 'title'>,
  home: string,
  context: Context,
  sake?: string,
): Promise<void> {
  const { vmid, kind, title } = guest;
  await context.record({ type: 'loan.taken', loan: { kind: 'guest-stopped', vmid, guest: kind, title, home, ...defined({ sake }) } });
}

export function unitOf(trip: GuestTrip, context: Context): string {
  return guestUnit(trip.vmid, context.state().run, trip.attempt);
}

function argvOf(guest: GuestFacts, how: GuestErrand, to: string): Argv {
  switch (how) {
    case 'live-migration':
      return liveMigrationArgv(guest.vmid, to, false);
    case 'disk-migration':
      return liveMigrationArgv(guest.vmid, to, true);
    case 'restart-migration':
      return restartMigrationArgv(guest.vmid, to, shutdownS(guest));
    case 'offline-migration':
      return offlineMigrationArgv(guest, to);
    case 'halt':
    case 'shutdown':
      return shutdownArgv(guest, shutdownS(guest));
    case 'start':
      return startArgv(guest);
    default:
      return how satisfies never;
  }
}

/** Proxmox VE would kill a guest whose time is up; we do not, so a shorter time than the usual one has no point. */
function shutdownS({ config }: GuestFacts): number {
  return Math.max(usualShutdownS, (config.known ? config.value.shutdownS : undefined) ?? 0);
}

interface Logged {
  readonly vmid: number;
  /** `ha` for a task of the HA manager, which tries again and again. */
  readonly attempt: number | 'ha';
}

/** What a failed errand wrote stays with the run: the journal of the node may be rotated away. */
export async function keepGuestLog(errand: Logged, log: string, context: Context): Promise<void> {
  await saveBeside(context.site.ports.store, context.state().run, logOf(errand), `${log.trimEnd()}\n`);
}

/** @returns where to read on about the last errand that failed, as a part of what is to be done next; empty where there is no log */
export async function guestLogText(vmid: number, context: Context, whose: 'ours' | 'ha' = 'ours'): Promise<string> {
  const { run, guests } = context.state();
  const kept = await context.site.ports.store.list(`runs/${run}`);
  const errands: readonly Logged[] = whose === 'ha' ? [{ vmid, attempt: 'ha' }] : guests.filter((trip) => trip.vmid === vmid);
  const last = errands
    .map(logOf)
    .filter((name) => kept.includes(name))
    .at(-1);
  return last === undefined ? '' : `; its log lies in the run's folder (${last})`;
}

function logOf({ vmid, attempt }: Logged): `${string}.log` {
  return `guest-${vmid}-${attempt}.log`;
}

/** A target that was only restarting its corosync is back before. */
const awayMs = 60_000;
/** How often the members of the cluster are read for it. */
const askMs = 10_000;

interface Followed {
  /** When this process saw it at work first, on the clock's `elapsed`: a wall clock that jumps must not cancel a healthy move. */
  readonly firstSeenMs: number;
  askedMs: number;
  /** Since when its target is no member, on the clock's `elapsed`. */
  awaySinceMs?: number | undefined;
  cancelled?: string;
}

const followedUnits = inThisProcess(() => new Map<string, Followed>());

/**
 * SIGTERM ends a migration and the guest runs on at its source (measured), so cancelling is safe.
 * @returns why a unit at work must be cancelled now, or nothing: its time is over, or its target is dead. `qm migrate` then hangs without a word
 * until the target is back (measured: 356 s).
 */
export async function whyCancel(trip: GuestTrip, unit: string, context: Context): Promise<string | undefined> {
  const now = context.site.ports.clock.elapsed();
  const followed = followedUnit(unit, context);
  const allowedMin = Math.max(context.site.config.deadlines.guest, memoryMin(trip)) + copyMin(trip, context);
  if (now - followed.firstSeenMs > minutesMs(allowedMin)) followed.cancelled = `cancelled after ${allowedMin} min`;
  else if (trip.to !== trip.from && now - followed.askedMs >= askMs) {
    followed.askedMs = now;
    if (!(await isAway(trip.to, context))) followed.awaySinceMs = undefined;
    else followed.awaySinceMs ??= now;
    if (followed.awaySinceMs !== undefined && now - followed.awaySinceMs >= awayMs)
      followed.cancelled = `cancelled, because ${trip.to} is no member of the cluster any more`;
  }
  return followed.cancelled;
}

export function cancelledText(unit: string, context: Context): string | undefined {
  return followedUnit(unit, context).cancelled;
}

function followedUnit(unit: string, context: Context): Followed {
  const units = followedUnits(context);
  const now = context.site.ports.clock.elapsed();
  // Most moves are over before their target has to be looked at.
  const followed = units.get(unit) ?? { firstSeenMs: now, askedMs: now + awayMs - askMs };
  units.set(unit, followed);
  return followed;
}

/** Only a quorate cluster counts: a node that is cut off itself sees no other. */
async function isAway(node: string, context: Context): Promise<boolean> {
  const members = await ask(atOwn(context), membersQuery);
  return members.kind === 'cluster' && members.quorate && !members.nodes.some(({ name, online }) => name === node && online);
}

/**
 * The share of a gigabit that is left to one of several copies side by side. A healthy one that is cancelled begins anew, and a container is
 * down all that time.
 */
const slowCopyBytesPerS = 20_000_000;

/** How long the memory of a VM that moves live may take. */
function memoryMin({ how, memoryBytes = 0 }: GuestTrip): number {
  return how === 'live-migration' || how === 'disk-migration' ? Math.ceil(memoryBytes / slowCopyBytesPerS / 60) : 0;
}

/** How long the guest's local disks may take besides. */
function copyMin({ vmid, from, to }: GuestTrip, context: Context): number {
  const snapshot = context.seen();
  const guest = snapshot.guests.known && from !== to ? snapshot.guests.value.find((one) => one.vmid === vmid) : undefined;
  if (guest === undefined) return 0;
  const bytes = [...copiedBytes(guest, to, snapshot).values()].reduce((sum, size) => sum + size, 0);
  return Math.ceil(bytes / slowCopyBytesPerS / 60);
}
