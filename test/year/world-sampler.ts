/** Reads from the simulated world which guests are broken, which fixes are not in use, and how many copies proxroll keeps. */
import type { SimGuest } from '../../sim/guests/guest.ts';
import { isSave } from '../../sim/invariants/backups.ts';
import { ownerSnapshot } from './events/guests.ts';
import { FixTracker, type PatchPolicy } from './fix-tracker.ts';
import type { EndEvent, Life } from './life.ts';
import { hourMs } from './local-time.ts';
import type { ConditionEffects, ConditionKind, Observations } from './observations.ts';
import { isGuestPatched, type YearSite } from './sites.ts';

export class WorldSampler {
  /** The conditions that hold, by their text and guest. */
  readonly #conditions = new Map<string, Map<SimGuest, EndEvent>>();
  readonly fixes: FixTracker;

  constructor(
    private readonly life: Life,
    private readonly seen: Observations,
  ) {
    this.fixes = new FixTracker(life.world, getPatchPolicy(life.site), seen.exposures);
    life.repositories.onFixMissing = (system, fix) => this.fixes.add(system, fix);
  }

  /** Only an update makes a guest's service fail. */
  sampleDamage(): void {
    const isBroken = ({ inside }: SimGuest): boolean => inside !== undefined && inside.failedUnits.length > 0;
    this.#track('damage', 'has a failed service', isBroken, ({ title }) => ({ preventsRestart: [title] }));
  }

  /** Notes what the owner's settings will forbid in the coming night. */
  sampleSettings(): void {
    const { site, world } = this.life;
    if (site.kind === 'unconfigured') {
      const needsPolicy = ({ up, name }: SimGuest): boolean => up && name === 'licences';
      this.#track('obstacle', 'has no policy', needsPolicy, ({ node }) => ({ preventsRestart: [node] }));
    }
    if (site.kind !== 'firm') return;
    const lacksBackup = ({ vmid, up, node }: SimGuest): boolean =>
      up &&
      (world.node(node).missingStorages.has(site.backupJob.storage) ||
        !world.backups.all.some((backup) => backup.vmid === vmid && world.timers.now() - backup.atMs < 45 * hourMs));
    this.#track('circumstance', 'has no recent backup', lacksBackup, ({ title, node }) => ({ preventsUpdate: [title, node] }));
  }

  /** Saves are left out, because only a person deletes them. */
  sampleCopies(): void {
    const { guests, backups, timers, contents } = this.life.world;
    const ownBackups = backups.all.filter((backup) => backup.owner === 'proxroll' && !isSave(backup));
    for (const guest of guests.all) {
      const { vmid, title, snapshots } = guest;
      const snapshotCount = snapshots.filter((name) => name !== ownerSnapshot && !contents.isSnapshotNeeded(guest, name)).length;
      const value = snapshotCount + ownBackups.filter((backup) => backup.vmid === vmid).length;
      const text = `${title} has ${snapshotCount} snapshots and ${value - snapshotCount} backups`;
      if (value > (this.seen.copies.get(title)?.value ?? 0)) this.seen.copies.set(title, { atMs: timers.now(), value, text });
    }
  }

  sampleFixes(): void {
    const waiting = this.fixes.sample().filter(({ exposure }) => exposure.needsApproval);
    this.#track('circumstance', 'waits for its monthly restart', (guest) => waiting.some((open) => open.guest === guest));
  }

  #track(
    kind: ConditionKind,
    text: string,
    holdsFor: (guest: SimGuest) => boolean,
    getEffects?: (guest: SimGuest) => ConditionEffects,
  ): void {
    const ends = this.#conditions.get(text) ?? new Map<SimGuest, EndEvent>();
    this.#conditions.set(text, ends);
    const guests = this.life.world.guests.all.filter(holdsFor);
    for (const [guest, end] of ends) {
      if (guests.includes(guest)) continue;
      end();
      ends.delete(guest);
    }
    for (const guest of guests)
      if (!ends.has(guest)) ends.set(guest, this.life.beginCondition(kind, guest.title, text, getEffects?.(guest)));
  }
}

function getPatchPolicy(site: YearSite): PatchPolicy {
  return {
    selects: ({ spec }) => isGuestPatched(site, spec),
    // By default, a node does not reboot for a library.
    restartsForLibraries: () => site.kind !== 'unconfigured',
    needsApproval: (guest, goal) => site.kind === 'firm' && (guest === undefined || (guest.pool === 'databases' && goal === 'in use')),
  };
}
