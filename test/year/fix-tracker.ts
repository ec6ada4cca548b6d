/** Follows each security fix on each selected machine of the simulated world, from its release until it is in use. */
import type { SimGuest } from '../../sim/guests/guest.ts';
import { compareKernelsNaturally, type SimNode } from '../../sim/hosts/node.ts';
import type { World } from '../../sim/world/world.ts';
import type { Exposure } from './observations.ts';
import { isFixInstalled, type SecurityFix } from './repositories.ts';

/** What the owner's configuration asks for. The test states it, because proxroll's reading of the file is under test. */
export interface PatchPolicy {
  readonly selects: (guest: SimGuest) => boolean;
  readonly restartsForLibraries: (guest: SimGuest | undefined) => boolean;
  readonly needsApproval: (guest: SimGuest | undefined, goal: Exposure['goal']) => boolean;
}

export interface MissingFix {
  readonly exposure: Exposure;
  readonly fix: SecurityFix;
  readonly system: SimNode;
  readonly guest: SimGuest | undefined;
  installedAtMs?: number | undefined;
}

export class FixTracker {
  readonly #missing = new Set<MissingFix>();

  constructor(
    private readonly world: World,
    private readonly policy: PatchPolicy,
    private readonly exposures: Exposure[],
  ) {}

  add(system: SimNode, fix: SecurityFix): void {
    const { world, policy } = this;
    const guest = world.guests.all.find(({ inside }) => inside === system);
    if (guest !== undefined && !policy.selects(guest)) return;
    const needsRestart = fix.kernel !== undefined || (fix.name.startsWith('lib') && policy.restartsForLibraries(guest));
    for (const goal of needsRestart ? (['installed', 'in use'] as const) : (['installed'] as const)) {
      const [machine, needsApproval] = [guest?.title ?? system.name, policy.needsApproval(guest, goal)];
      const exposure = { machine, fix: fix.name, goal, needsApproval, fromMs: world.timers.now(), untilMs: Infinity };
      this.exposures.push(exposure);
      this.#missing.add({ exposure, fix, system, guest });
    }
  }

  /** Ends the exposures that have reached their goal, and returns the others. */
  sample(): readonly MissingFix[] {
    for (const missing of this.#missing) {
      const { system, fix, guest, exposure } = missing;
      missing.installedAtMs = isFixInstalled(system, fix) ? (missing.installedAtMs ?? system.apt.installedAtMs.get(fix.name)) : undefined;
      if (guest?.exists !== false && !hasReachedGoal(missing)) continue;
      exposure.untilMs = this.world.timers.now();
      this.#missing.delete(missing);
    }
    return [...this.#missing];
  }
}

/** In the simulator, some process has loaded every library. */
function hasReachedGoal({ exposure, fix, system, installedAtMs }: MissingFix): boolean {
  if (installedAtMs === undefined) return false;
  if (exposure.goal === 'installed') return true;
  return fix.kernel === undefined ? system.bootedAtMs >= installedAtMs : compareKernelsNaturally(system.runningKernel, fix.kernel) >= 0;
}
