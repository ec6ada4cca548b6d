/** Judges the snapshots that stay for some days. It reads the simulated guests and pools, and none of proxroll's records. */
import type { SimGuest } from '../../sim/guests/guest.ts';
import type { Life } from './life.ts';
import { dayMs, hourMs } from './local-time.ts';
import { holdsAt, includesMachine, type Observations } from './observations.ts';

const keptMs = 3 * dayMs;
/** The simulated timers look at 05:02 and 06:25, and the judge at noon. */
const graceMs = 6 * hourMs;

export class KeptSnapshotJudge {
  /** When each snapshot was first seen, by VMID and name. */
  readonly #seenAtMs = new Map<string, number>();

  constructor(
    private readonly life: Life,
    private readonly seen: Observations,
  ) {
    life.world.log.listen(({ event, atMs }) => {
      if (event.type !== 'migration.failed' || !/snapshot|scanning volumes/.test(event.why)) return;
      const guest = life.world.guest(event.vmid);
      if (this.#listKept(guest).length > 0) seen.obstructingSnapshots.push({ atMs, text: `${guest.title} was not moved: ${event.why}` });
    });
  }

  noteNewSnapshots(): void {
    for (const guest of this.life.world.guests.all) for (const name of guest.snapshots) this.#getSeenAtMs(guest, name);
  }

  /** A skip, a shutdown or a refusal for a snapshot would name it, or advise deleting it. */
  judgeMessage(text: string): void {
    const { guests, timers } = this.life.world;
    for (const guest of guests.all) {
      const lines = text.split('\n').filter((line) => line.includes(guest.title));
      const kept = this.#listKept(guest).filter((name) => this.#getSeenAtMs(guest, name) < timers.now());
      const line = lines.find((one) => kept.some((name) => one.includes(name) || /delete (the|old) snapshots|with snapshots/.test(one)));
      if (line !== undefined) this.seen.obstructingSnapshots.push({ atMs: timers.now(), text: line });
    }
  }

  judgeDay(): void {
    const { world } = this.life;
    const atMs = world.timers.now();
    for (const guest of world.guests.all.filter((one) => !this.#wasOutOfReach(one))) {
      const kept = this.#listKept(guest);
      for (const name of kept) this.seen.keptSnapshots.add(`${guest.vmid} ${name}`);
      const isOlder = (name: string, limitMs: number): boolean => atMs - this.#getSeenAtMs(guest, name) > limitMs + graceMs;
      const outlived = kept.filter((name, index) => isOlder(name, keptMs) || index < kept.length - 2);
      for (const name of outlived) this.seen.outlivedSnapshots.push({ atMs, text: `${guest.title} still has ${name}` });
      for (const { storage } of kept.length === 0 ? [] : guest.disks) {
        const { usedBytes, totalBytes } = world.storages.getUsage(storage, world.node(guest.node));
        if (usedBytes > 0.9 * totalBytes)
          this.seen.obstructingSnapshots.push({ atMs, text: `${guest.title} keeps a snapshot on ${storage}, which is over 90 % full` });
      }
    }
  }

  #getSeenAtMs({ vmid }: SimGuest, name: string): number {
    const atMs = this.#seenAtMs.get(`${vmid} ${name}`) ?? this.life.world.timers.now();
    this.#seenAtMs.set(`${vmid} ${name}`, atMs);
    return atMs;
  }

  /** The snapshot of an update that has gone wrong is held for as long as it is needed, and one that a save needs until a person deletes it. */
  #listKept(guest: SimGuest): readonly string[] {
    const faults = this.seen.conditions.filter(({ kind, machine }) => (kind === 'damage' || kind === 'failure') && machine === guest.title);
    return guest.snapshots.filter(
      (name) =>
        /^proxroll-.*(?<!-saved)$/.test(name) &&
        !this.life.world.contents.isSnapshotNeeded(guest, name) &&
        !faults.some((fault) => holdsAt(fault, this.#getSeenAtMs(guest, name), hourMs)),
    );
  }

  #wasOutOfReach({ title, lock }: SimGuest): boolean {
    const nowMs = this.life.world.timers.now();
    return (
      lock !== undefined ||
      this.seen.conditions.some(
        (one) => one.kind === 'obstacle' && includesMachine(one.preventsUpdate ?? [], title) && holdsAt(one, nowMs, graceMs),
      )
    );
  }
}
