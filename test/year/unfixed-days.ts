/** Notes each evening which running machines lack a security fix. It reads the simulated world, and none of proxroll's records. */
import type { World } from '../../sim/world/world.ts';
import { watchDismissals } from './dismissals.ts';
import type { FixTracker, MissingFix } from './fix-tracker.ts';
import { repeatDaily } from './local-time.ts';
import type { Observations, UnfixedDay } from './observations.ts';
import { ownNode, type SimSystemd } from './systemd.ts';

export function recordUnfixedDays(world: World, systemd: SimSystemd, fixes: FixTracker, seen: Observations): void {
  const isDismissed = watchDismissals(world, systemd, seen);
  // The day's last timer has fired by then.
  repeatDaily(world.timers, '22:00', (day) => {
    for (const missing of fixes.sample())
      if (missing.guest?.up ?? missing.system.alive)
        seen.unfixedDays.push({
          day,
          exposure: missing.exposure,
          waitsFor: readWait(world, systemd, missing),
          ...(isDismissed(missing) ? { isDismissed: true } : {}),
        });
  });
}

function readWait(world: World, { isTimerStopped }: SimSystemd, { system, fix }: MissingFix): UnfixedDay['waitsFor'] {
  const holds = [world.node(ownNode).files.get('/etc/proxroll/maintenance'), system.files.get('/etc/proxroll/hold')].flatMap(
    (text) => text ?? [],
  );
  const endsMs = holds.map((text) => Date.parse(/^until: (.+)$/m.exec(text)?.[1] ?? ''));
  if (system.apt.held.includes(fix.name) || endsMs.some(Number.isNaN)) return 'owner';
  if (endsMs.some((endMs) => endMs > world.timers.now())) return 'end of hold';
  return isTimerStopped ? 'nothing' : 'run';
}
