/** Reads from the simulated world which guests are broken, which fixes are missing, and how many copies proxroll keeps. */
import type { SimGuest } from '../../sim/guests/guest.ts';
import type { SimNode } from '../../sim/hosts/node.ts';
import type { EndEvent, Life } from './life.ts';
import { dayMs } from './local-time.ts';
import type { Observations, Sample } from './observations.ts';

export class WorldSampler {
  readonly #damaged = new Map<SimGuest, EndEvent>();
  /** The last time at which nothing could be installed in a guest, because it was stopped or its disk was full. */
  readonly #unpatchableAtMs = new Map<SimNode, number>();
  readonly #restartDueSinceMs = new Map<string, number>();

  constructor(
    private readonly life: Life,
    private readonly seen: Observations,
  ) {}

  /** In these calendars, only an update makes a service fail. */
  sampleDamage(): void {
    const broken = this.life.world.guests.all.filter(({ inside }) => inside !== undefined && inside.failedUnits.length > 0);
    for (const [guest, end] of this.#damaged) {
      if (broken.includes(guest)) continue;
      end();
      this.#damaged.delete(guest);
    }
    for (const guest of broken)
      if (!this.#damaged.has(guest)) this.#damaged.set(guest, this.life.beginCondition('damage', guest.vmid, 'has a failed service'));
  }

  /** The owners take no snapshots, so every snapshot is proxroll's. */
  sampleCopies(): void {
    const { guests, backups, timers } = this.life.world;
    const ownBackups = backups.all.filter(({ owner }) => owner === 'proxroll');
    for (const { vmid, title, snapshots } of guests.all) {
      const count = ownBackups.filter((backup) => backup.vmid === vmid).length;
      const text = `${title} has ${snapshots.length} snapshots and ${count} backups`;
      keepWorst(this.seen.copies, title, { atMs: timers.now(), value: snapshots.length + count, text });
    }
  }

  sampleFixes(): void {
    const { guests, nodes, timers } = this.life.world;
    for (const node of nodes) this.#sampleFix(node, this.seen.nodeFixDays);
    for (const { inside, up, tags, kind, ha } of guests.all) {
      if (inside === undefined || tags.includes('frozen')) continue;
      if (up) this.#sampleRestart(inside, this.seen.guestRestartDays);
      if (up && kind === 'lxc' && ha !== undefined) this.#sampleRestart(inside, this.seen.haContainerRestartDays);
      if (up && inside.fileSystems['/']?.freeBytes !== 0) this.#sampleFix(inside, this.seen.guestFixDays);
      else this.#unpatchableAtMs.set(inside, timers.now());
    }
  }

  #sampleRestart({ name, apt, bootedAtMs }: SimNode, samples: Map<string, Sample>): void {
    const atMs = this.life.world.timers.now();
    const earlierMs = this.#restartDueSinceMs.get(name) ?? 0;
    const installTimes = [...apt.installedAtMs].flatMap(([library, ms]) => (library.startsWith('lib') ? [ms] : []));
    const sinceMs = Math.min(...[earlierMs, ...installTimes].filter((ms) => ms > bootedAtMs));
    this.#restartDueSinceMs.set(name, sinceMs);
    keepWorst(samples, name, { atMs, value: Math.ceil((atMs - sinceMs) / dayMs), text: `${name} needs a restart` });
  }

  #sampleFix(system: SimNode, samples: Map<string, Sample>): void {
    const fix = this.life.repositories.findOldestMissingFix(system);
    if (fix === undefined) return;
    const atMs = this.life.world.timers.now();
    const value = Math.ceil((atMs - Math.max(fix.atMs, this.#unpatchableAtMs.get(system) ?? 0)) / dayMs);
    keepWorst(samples, system.name, { atMs, value, text: `${system.name} has lacked ${fix.name} for ${value} days` });
  }
}

function keepWorst(samples: Map<string, Sample>, machine: string, sample: Sample): void {
  if (sample.value > (samples.get(machine)?.value ?? 0)) samples.set(machine, sample);
}
