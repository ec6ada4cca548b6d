/** Simulates `proxroll.timer`, `proxroll-queue.timer` and `proxroll-wake.timer` for a scenario with `days`. */
import { configSchema } from '../../src/config/schema.ts';
import { listWallClockStarts, parseSchedule } from '../../src/model/schedules/schedule-syntax.ts';
import type { SimAgent } from '../runtime/agent.ts';
import type { ShellHooks } from '../runtime/shell.ts';
import type { World } from '../world/world.ts';
import type { ScheduledTimerStart } from '../invariants/history.ts';
import { checkStartRetryLimit } from '../../src/engine/schedules/interrupted-start.ts';
import { readScheduleQueue } from '../../src/engine/schedules/queue.ts';

export interface ScheduleTimerOptions {
  readonly world: World;
  readonly agent: Pick<SimAgent<unknown>, 'alive' | 'clockAheadMs' | 'disk' | 'ownNode'>;
  readonly days: number;
  readonly getConfig: () => unknown;
  readonly startService: () => void;
  /** True while an action of the scenario has been triggered, but its delay has not passed. */
  readonly hasDelayedAction: () => boolean;
}

const minuteMs = 60_000;
const queueDelayMs = 15_000;
/** `proxroll.service` looks for this file in the state folder when it ends. */
const markerPath = 'next-schedule';
export const wakeTimePath = 'wake-at';

/** The times are read as UTC. Like systemd, the timer starts nothing while the service is active or its node is off. */
export class ScheduleTimer {
  readonly starts: ScheduledTimerStart[] = [];
  /** Resolves when the days are over and neither the service nor the scenario has more to do. */
  readonly done: Promise<void>;
  /** Makes `systemctl` report the timer as active. */
  readonly hooks: ShellHooks = {
    before: ({ commands: [command] }) =>
      command?.argv.join(' ').startsWith('systemctl show proxroll.timer') === true
        ? {
            do: 'answer',
            answers: [{ exitCode: 0, stdout: `ActiveState=active\nActiveEnterTimestamp=@${this.#getActiveSinceS()}\n`, stderr: '' }],
          }
        : undefined,
  };
  readonly #options: ScheduleTimerOptions;
  #isQueueTimerActive = false;
  #wakeAtMs = Infinity;
  #appliedAtMs = 0;
  #listed: { readonly config: unknown; readonly minutes: ReadonlyMap<string, ReadonlySet<number>> } | undefined;

  constructor(options: ScheduleTimerOptions) {
    this.#options = options;
    const { world, agent, days, hasDelayedAction } = options;
    const endMs = world.timers.now() + days * 1440 * minuteMs;
    this.done = new Promise((resolve) => {
      const tick = (): void => {
        if (world.timers.now() < endMs) this.#fire();
        else if (!agent.alive && !this.#isQueueTimerActive && !agent.disk.files.has('unfinished') && !hasDelayedAction()) return resolve();
        world.timers.after(minuteMs - (world.timers.now() % minuteMs), tick);
      };
      world.timers.after(minuteMs - (world.timers.now() % minuteMs), tick);
    });
  }

  /** Does what `ExecStopPost=` does. */
  onServiceEnd(): void {
    const { world, agent } = this.#options;
    const wakeAtMs = Number(agent.disk.files.get(wakeTimePath)) * 1000;
    this.#wakeAtMs = wakeAtMs > world.timers.now() + agent.clockAheadMs ? wakeAtMs : Infinity;
    if (agent.disk.files.delete(markerPath)) this.#startQueueTimer();
  }

  /** After a kill, `ExecStopPost=` also repeats a start whose run had not begun. */
  async onServiceKill(): Promise<void> {
    const { disk } = this.#options.agent;
    if (disk.files.has('unfinished')) return;
    const { starting } = await readScheduleQueue(disk.open());
    if (starting !== undefined && checkStartRetryLimit(starting) === undefined) disk.files.set(markerPath, '');
    this.onServiceEnd();
  }

  /** Does what `proxroll-schedule.service` does after a boot, or when the configuration is saved. */
  onScheduleApplied(): void {
    const { files } = this.#options.agent.disk;
    if (files.has(wakeTimePath) && !files.has('unfinished')) this.#startQueueTimer();
  }

  /** The timer is restarted by a boot and by new times. */
  #getActiveSinceS(): number {
    const { world, agent } = this.#options;
    return Math.floor(Math.max(this.#appliedAtMs, world.node(agent.ownNode).bootedAtMs) / 1000);
  }

  #startQueueTimer(): void {
    const { world, agent, startService } = this.#options;
    this.#isQueueTimerActive = true;
    world.timers.after(queueDelayMs, () => {
      this.#isQueueTimerActive = false;
      if (!agent.alive && world.node(agent.ownNode).alive) startService();
    });
  }

  #fire(): void {
    const { world, agent, startService } = this.#options;
    const atMs = world.timers.now();
    const wallMs = atMs + agent.clockAheadMs;
    const due = [...this.#listStartMinutes()].flatMap(([schedule, minutes]) =>
      minutes.has(Math.floor(wallMs / minuteMs)) ? [schedule] : [],
    );
    const hasFired = world.node(agent.ownNode).alive;
    this.starts.push(...due.map((schedule) => ({ schedule, atMs, hasFired })));
    if (due.length > 0 && hasFired && !agent.alive) startService();
    if (wallMs < this.#wakeAtMs || !hasFired) return;
    this.#wakeAtMs = Infinity;
    this.onScheduleApplied();
  }

  #listStartMinutes(): ReadonlyMap<string, ReadonlySet<number>> {
    const config = this.#options.getConfig();
    if (this.#listed !== undefined && this.#listed.config === config) return this.#listed.minutes;
    const { schedules } = configSchema.parse(config);
    const nowMs = this.#options.world.timers.now();
    const entries = Object.entries({ default: { schedule: [] }, ...schedules }).map(
      ([name, entry]) => [name, new Set(parseSchedule(entry.schedule).flatMap((start) => listWallClockStarts(start, nowMs)))] as const,
    );
    this.#appliedAtMs = nowMs + this.#options.agent.clockAheadMs;
    this.#listed = { config, minutes: new Map(entries) };
    return this.#listed.minutes;
  }
}
