/** A service or container that crashes with the new version of a package, and that systemd or Docker starts again each time. */
import { z } from 'zod';
import type { SimNode } from '../hosts/node.ts';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import type { World } from '../world/world.ts';
import { defineFaultSyntax, faultVmidSchema } from './syntax.ts';

export interface CrashLoop {
  /** A name that ends in `.service`, or that of a container. */
  readonly name: string;
  /** It crashes while this package has another version than now, and the upgrade restarts it. Without a package, it crashes from now on. */
  readonly package?: string | undefined;
  readonly upMs: number;
  readonly downMs?: number | undefined;
  /** After this many crashes, it stays up until it is next started. */
  readonly times?: number | undefined;
}

/** systemd and Docker both wait this long by default. */
const defaultRestartDelayMs = 100;

export function startCrashLoop({ timers, log }: World, machine: SimNode, loop: CrashLoop): void {
  const { name, upMs, downMs = defaultRestartDelayMs, times = Infinity } = loop;
  const { starts, apt } = machine;
  const goodVersion = apt.installed.get(loop.package ?? '');
  const list = name.endsWith('.service') ? 'services' : 'containers';
  const setRunning = (isRunning: boolean): void => {
    machine[list] = [...(machine[list] ?? []).filter((other) => other !== name), ...(isRunning ? [name] : [])];
  };
  let cancel: (() => void) | undefined;
  const run = (): void => {
    cancel?.();
    const isBad = loop.package === undefined || apt.installed.get(loop.package) !== goodVersion;
    const willCrash = isBad && (starts.get(name)?.restarts ?? 0) < times;
    if (willCrash && times === Infinity) starts.crashLoops.add(name);
    else starts.crashLoops.delete(name);
    if (willCrash) cancel = timers.after(upMs, crash);
  };
  const crash = (): void => {
    if (machine.power !== 'up' || machine[list]?.includes(name) !== true) return;
    setRunning(false);
    starts.awaitingRestart.add(name);
    cancel = timers.after(downMs, () => {
      setRunning(true);
      starts.recordAutomaticRestart(name, timers.now());
      run();
    });
  };
  starts.listeners.push((started) => {
    if (started === name) run();
  });
  log.listen(({ event }) => {
    if (event.type !== 'package.changed' || event.node !== machine.name || event.name !== loop.package) return;
    setRunning(true);
    starts.recordStart(name, timers.now());
  });
  run();
}

export const crashingServiceSyntax = defineFaultSyntax(
  {
    guest: faultVmidSchema,
    'keeps-crashing': z.string(),
    package: z.string(),
    after: timeSpanSchema,
    times: z.number().int().positive().optional(),
  },
  ({ guest, 'keeps-crashing': name, package: cause, after: upMs, times }) => ({
    title: `${name} in guest ${guest} will crash with the new ${cause}`,
    inject: ({ world }) => {
      const { inside } = world.guest(guest);
      if (inside !== undefined) startCrashLoop(world, inside, { name, package: cause, upMs, times });
    },
  }),
);
