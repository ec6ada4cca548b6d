/** The invariant that no machine is called up to date while a fix for its release exists that it cannot see. */
import { z } from 'zod';
import type { World } from '../../sim/world/world.ts';
import type { FixTracker } from './fix-tracker.ts';
import { dayMs, repeatDaily } from './local-time.ts';
import { canSeeSecurityFixes } from './repositories.ts';
import type { SimSystemd } from './systemd.ts';

const updatesSchema = z.object({ machines: z.array(z.object({ name: z.string(), status: z.string() })) });

/** A fix counts once a daily refresh has followed its release. */
export function watchBlindMachines(
  world: World,
  systemd: SimSystemd,
  fixes: FixTracker,
  report: (violation: string, day: number) => void,
): void {
  const check = async (day: number): Promise<void> => {
    const names = fixes
      .sample()
      .filter(({ system, exposure }) => !canSeeSecurityFixes(system) && world.timers.now() - exposure.fromMs > dayMs)
      .map(({ guest, system }) => guest?.name ?? system.name);
    if (names.length === 0) return;
    const { machines } = updatesSchema.parse(JSON.parse((await systemd.run(['updates', '--json'])).output));
    for (const { name, status } of machines)
      if (status === 'up-to-date' && names.includes(name)) report(`${name} is called up to date, but cannot see a fix`, day);
  };
  repeatDaily(world.timers, '22:00', (day) => void check(day));
}
