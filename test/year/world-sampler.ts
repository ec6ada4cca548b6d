/** Reads from the simulated world which guests are broken, which fixes are not in use, and how many copies proxroll keeps. */
import type { SimGuest } from '../../sim/guests/guest.ts';
import { compareKernelsNaturally, type SimNode } from '../../sim/hosts/node.ts';
import { ownerSnapshot } from './events/guests.ts';
import type { EndEvent, Life } from './life.ts';
import { hourMs } from './local-time.ts';
import type { ConditionEffects, ConditionKind, Exposure, Observations } from './observations.ts';
import { isFixInstalled, type SecurityFix } from './repositories.ts';
import { isGuestPatched } from './sites.ts';

interface OpenExposure {
  readonly exposure: Exposure;
  readonly fix: SecurityFix;
  readonly system: SimNode;
  readonly guest: SimGuest | undefined;
  installedAtMs?: number | undefined;
}

export class WorldSampler {
  /** The conditions that hold, by their text and guest. */
  readonly #conditions = new Map<string, Map<SimGuest, EndEvent>>();
  readonly #open = new Set<OpenExposure>();

  constructor(
    private readonly life: Life,
    private readonly seen: Observations,
  ) {
    life.repositories.onFixMissing = (system, fix) => this.#beginExposures(system, fix);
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

  sampleCopies(): void {
    const { guests, backups, timers } = this.life.world;
    const ownBackups = backups.all.filter(({ owner }) => owner === 'proxroll');
    for (const { vmid, title, snapshots } of guests.all) {
      const snapshotCount = snapshots.filter((name) => name !== ownerSnapshot).length;
      const value = snapshotCount + ownBackups.filter((backup) => backup.vmid === vmid).length;
      const text = `${title} has ${snapshotCount} snapshots and ${value - snapshotCount} backups`;
      if (value > (this.seen.copies.get(title)?.value ?? 0)) this.seen.copies.set(title, { atMs: timers.now(), value, text });
    }
  }

  sampleFixes(): void {
    for (const open of this.#open) {
      const { system, fix, guest, exposure } = open;
      open.installedAtMs = isFixInstalled(system, fix) ? (open.installedAtMs ?? system.apt.installedAtMs.get(fix.name)) : undefined;
      if (guest?.exists !== false && !hasReachedGoal(open)) continue;
      exposure.untilMs = this.life.world.timers.now();
      this.#open.delete(open);
    }
    const waiting = [...this.#open].filter(({ exposure }) => exposure.needsApproval);
    this.#track('circumstance', 'waits for its monthly restart', (guest) => waiting.some((open) => open.guest === guest));
  }

  #beginExposures(system: SimNode, fix: SecurityFix): void {
    const { site, world } = this.life;
    const guest = world.guests.all.find(({ inside }) => inside === system);
    if (guest !== undefined && !isGuestPatched(site, guest.spec)) return;
    // By default, a node does not reboot for a library.
    const needsRestart = fix.kernel !== undefined || (fix.name.startsWith('lib') && site.kind !== 'unconfigured');
    for (const goal of needsRestart ? (['installed', 'in use'] as const) : (['installed'] as const)) {
      const needsApproval = site.kind === 'firm' && (guest === undefined || (guest.pool === 'databases' && goal === 'in use'));
      const machine = guest?.title ?? system.name;
      const exposure = { machine, fix: fix.name, goal, needsApproval, fromMs: world.timers.now(), untilMs: Infinity };
      this.seen.exposures.push(exposure);
      this.#open.add({ exposure, fix, system, guest });
    }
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

/** In the simulator, some process has loaded every library. */
function hasReachedGoal({ exposure, fix, system, installedAtMs }: OpenExposure): boolean {
  if (installedAtMs === undefined) return false;
  if (exposure.goal === 'installed') return true;
  return fix.kernel === undefined ? system.bootedAtMs >= installedAtMs : compareKernelsNaturally(system.runningKernel, fix.kernel) >= 0;
}
