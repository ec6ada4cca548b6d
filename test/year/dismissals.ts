/** Notes what a person has dismissed. It reads the typed commands and the simulated world, and none of proxroll's records. */
import type { World } from '../../sim/world/world.ts';
import { parsePointInTime } from '../../src/model/time/point-in-time.ts';
import type { MissingFix } from './fix-tracker.ts';
import { includesMachine, type Observations } from './observations.ts';
import type { SimSystemd } from './systemd.ts';

interface TypedDismissal {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly heldPackages: readonly string[];
  readonly wasTimerStopped: boolean;
}

/** Returns a function that says whether a dismissal covers a missing fix. It covers no obstacle that has appeared since. */
export function watchDismissals(world: World, systemd: SimSystemd, seen: Observations): (missing: MissingFix) => boolean {
  const dismissals = new Map<string, TypedDismissal>();
  const { onProcessEnd } = systemd;
  systemd.onProcessEnd = (argv, result) => {
    onProcessEnd(argv, result);
    if (argv[0] !== 'dismiss' || result.exit !== 0) return;
    const fromMs = world.timers.now();
    const until = argv.includes('--until') ? parsePointInTime(argv[argv.indexOf('--until') + 1] ?? '', fromMs) : undefined;
    const untilMs = argv.includes('--undo') ? fromMs : until !== undefined && 'ms' in until ? until.ms : Infinity;
    const named = [
      ...world.nodes.filter(({ name }) => argv.includes(name)).map((node) => [node.name, node] as const),
      ...world.guests.all
        .filter(({ vmid, name }) => argv.includes(`${vmid}`) || argv.includes(name))
        .map(({ title, inside }) => [title, inside] as const),
    ];
    for (const [machine, system] of named)
      dismissals.set(machine, { fromMs, untilMs, heldPackages: [...(system?.apt.held ?? [])], wasTimerStopped: systemd.isTimerStopped });
  };
  return ({ exposure: { machine }, system, fix }) => {
    const dismissal = dismissals.get(machine);
    if (dismissal === undefined || world.timers.now() >= dismissal.untilMs) return false;
    if (system.apt.held.includes(fix.name)) return dismissal.heldPackages.includes(fix.name);
    const hasNewObstacle = seen.conditions.some(
      ({ fromMs, untilMs, preventsUpdate }) =>
        fromMs > dismissal.fromMs && untilMs > world.timers.now() && includesMachine(preventsUpdate, machine),
    );
    return !hasNewObstacle && (dismissal.wasTimerStopped || !systemd.isTimerStopped);
  };
}
