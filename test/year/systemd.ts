/** Plays systemd around the whole program: the service, what follows its end, the boot unit and the timers. */
import { createSimNet } from '../../sim/runtime/net.ts';
import { createSimShell, type ShellHooks } from '../../sim/runtime/shell.ts';
import { hangForever } from '../../sim/runtime/store.ts';
import type { Ports } from '../../src/ports/ports.ts';
import type { InteractiveTerminal, SimulatedProgram } from '../cli/simulated-program.ts';
import { getDayNumber, minuteMs, repeatDaily, toInstantMs } from './local-time.ts';
import { listDays, readSiteSchedules, type SiteSchedule } from './schedules.ts';

export const ownNode = 'pve1';

export interface ProcessResult {
  readonly exit: number | 'killed';
  readonly output: string;
}

export interface ServiceStart {
  readonly atMs: number;
  readonly by: 'timer' | 'boot' | 'person';
}

export class SimSystemd {
  onServiceStart: (start: ServiceStart) => void = () => undefined;
  onServiceEnd: (result: ProcessResult) => void = () => undefined;
  onProcessEnd: (argv: readonly string[], result: ProcessResult) => void = () => undefined;
  readonly #program: SimulatedProgram;
  readonly #killers = new Set<() => void>();
  #schedules: readonly SiteSchedule[] = [];
  #cancelQueueTimer: (() => void) | undefined;
  #areTimersEnabled = false;
  #isTimerStopped = false;
  #hasMissedRefresh = false;
  #service = { isActive: false, exit: 0, startedAtMs: 0 };

  constructor(
    program: SimulatedProgram,
    private readonly isTimerEnabled = (): boolean => true,
    private readonly otherUnits: readonly ShellHooks[] = [],
  ) {
    this.#program = program;
    const { world, clock, disk } = program;
    world.onNodeDown.add((node) => {
      if (node === ownNode) for (const kill of this.#killers) kill();
    });
    world.onNodeUp.add((node) => {
      if (node !== ownNode) return;
      if (disk.files.has('unfinished')) clock.after(5000, () => void this.#runService('boot'));
      if (disk.files.has('wake-at')) this.#armQueueTimer(0);
      // Only the timer of the refresh is persistent.
      if (this.#hasMissedRefresh) clock.after(10 * minuteMs, () => this.#refresh());
    });
  }

  get isTimerStopped(): boolean {
    return this.#isTimerStopped;
  }

  enableTimers(): void {
    const { clock } = this.#program;
    this.#areTimersEnabled = true;
    this.reloadSchedules();
    repeatDaily(clock, '06:25', () => this.#refresh());
    // The real timer asks every hour. Asking twice a day saves time, and still shows a notice that is repeated.
    for (const time of ['05:02', '17:02']) repeatDaily(clock, time, () => void this.run(['notify', 'plan']));
  }

  /** Does what `proxroll-schedule.path` does when the configuration is saved. */
  reloadSchedules(): void {
    const { clock, config } = this.#program;
    const schedules = readSiteSchedules(config);
    this.#schedules = schedules;
    if (!this.#areTimersEnabled) return;
    for (const { time, isDueOn } of schedules)
      repeatDaily(clock, time, (day) => {
        if (this.#schedules === schedules && isDueOn(day)) clock.after(500, () => void this.#runService('timer'));
      });
  }

  /** Stops `proxroll.timer` and its queue. The daily refresh and the hourly check go on. Returns a function that starts it again. */
  stopTimer(): () => void {
    this.#isTimerStopped = true;
    this.#cancelQueueTimer?.();
    return () => {
      this.#isTimerStopped = false;
      if (this.#program.disk.files.has('wake-at')) this.#armQueueTimer(0);
    };
  }

  /** Switches the node that runs proxroll off and on every day. Returns a function that ends this habit. */
  switchOffAtNight(offTime = '23:00', onTime = '07:00'): () => void {
    const { world, clock } = this.#program;
    let [isHabit, isOff] = [true, false];
    repeatDaily(clock, offTime, () => {
      isOff = isHabit;
      if (isOff) world.boot.reboot(world.node(ownNode), 'poweroff');
    });
    repeatDaily(clock, onTime, () => {
      if (isOff) world.nodeCameUp(ownNode);
    });
    return () => void (isHabit = false);
  }

  /** Runs `proxroll` with these arguments. The process dies with its node. */
  async run(argv: readonly string[], isStartedByTimer = false, person?: Partial<InteractiveTerminal>): Promise<ProcessResult> {
    const { world, clock, disk, http } = this.#program;
    const node = world.node(ownNode);
    if (!node.alive) return { exit: 'killed', output: '' };
    const shell = createSimShell(world, { ownNode, hooks: [...this.otherUnits, this.#hooks] });
    const store = disk.open();
    let kill!: () => void;
    const killed = new Promise<'killed'>((resolve) => {
      kill = () => {
        this.#killers.delete(kill);
        shell.kill();
        store.kill();
        resolve('killed');
      };
    });
    this.#killers.add(kill);
    const processClock: Ports['clock'] = {
      now: () => clock.now(),
      elapsed: () => clock.elapsed(),
      uptime: () => ({ bootId: node.bootId, uptimeMs: clock.now() - node.bootedAtMs }),
      sleep: (ms, signal) => clock.sleep(ms, signal).then(() => (this.#killers.has(kill) ? undefined : hangForever())),
    };
    const ports: Ports = { shell, store, http, net: createSimNet(world), random: world.random, clock: processClock };
    let output = '';
    this.#program.startedByTimer = isStartedByTimer;
    const exit = await Promise.race([this.#program.runProcess(argv, ports, (text) => (output += text), person), killed]);
    this.onProcessEnd(argv, { exit, output });
    kill();
    if (disk.files.delete('lost-start')) this.#armQueueTimer(0);
    return { exit, output };
  }

  #refresh(): void {
    this.#hasMissedRefresh = !this.#program.world.node(ownNode).alive;
    void this.run(['updates', '--refresh']);
  }

  async #runService(by: ServiceStart['by']): Promise<void> {
    const { world, clock, disk } = this.#program;
    if (this.#service.isActive || !world.node(ownNode).alive || (by === 'timer' && this.#isTimerStopped)) return;
    this.#service = { isActive: true, exit: 0, startedAtMs: clock.now() };
    this.onServiceStart({ atMs: clock.now(), by });
    const request = /^PROXROLL_ARGS=(.+)$/m.exec(disk.files.get('request.env') ?? '')?.[1]?.split(' ') ?? [];
    const result = await this.run(['run', '--service', ...request], by === 'timer');
    this.#service = { ...this.#service, isActive: false, exit: result.exit === 'killed' ? 0 : result.exit };
    this.onServiceEnd(result);
    if (result.exit === 'killed') return;
    if (result.exit === 1 || result.exit === 2) this.#recordFailedStart(result.output);
    const wakeInMs = Number(disk.files.get('wake-at') ?? 0) * 1000 - clock.now();
    if (disk.files.delete('next-schedule')) this.#armQueueTimer(0);
    else if (wakeInMs > 0) this.#armQueueTimer(wakeInMs);
    else this.#cancelQueueTimer?.();
    if (disk.files.delete('inventory-due')) await this.run(['updates', '--after-run']);
  }

  /** Does what `share/report-failure` does, apart from the mail. */
  #recordFailedStart(output: string): void {
    const { clock, disk } = this.#program;
    if (disk.files.has('unfinished')) return;
    const [log = ''] = output.replaceAll(/^<\d>/gm, '').split(/^ *next:/m);
    const line = `${Math.floor(clock.now() / 1000)} ${log.replaceAll(/\s+/g, ' ').slice(0, 300)}\n`;
    disk.files.set('failed-starts', `${disk.files.get('failed-starts') ?? ''}${line}`);
  }

  #armQueueTimer(delayMs: number): void {
    this.#cancelQueueTimer?.();
    this.#cancelQueueTimer = this.#program.clock.after(delayMs + 15_000, () => void this.#runService('timer'));
  }

  readonly #hooks: ShellHooks = {
    before: ({ commands: [command] }) => {
      const stdout = command?.argv[0] === 'systemctl' || command?.argv[0] === 'busctl' ? this.#answer(command.argv.join(' ')) : undefined;
      return stdout === undefined ? undefined : { do: 'answer', answers: [{ exitCode: 0, stdout, stderr: '' }] };
    },
  };

  /** Answers the commands about proxroll's own units. The simulated node answers all others. */
  #answer(line: string): string | undefined {
    if (line === 'systemctl start proxroll.service') {
      void this.#runService('person');
      return '';
    }
    if (line.startsWith('busctl') && line.includes('proxroll')) return `t ${this.isTimerEnabled() ? this.findNextStartMs() * 1000 : 0}\n`;
    const timerState = this.#isTimerStopped || !this.isTimerEnabled() ? 'inactive' : 'active';
    if (line === 'systemctl is-active proxroll.timer') return `${timerState}\n`;
    if (line.startsWith('systemctl show proxroll.timer')) return `ActiveState=${timerState}\n`;
    if (!line.startsWith('systemctl show proxroll.service')) return undefined;
    const { isActive, exit, startedAtMs } = this.#service;
    if (line.includes('InactiveExit')) return `InactiveExitTimestamp=${startedAtMs === 0 ? '' : `@${Math.floor(startedAtMs / 1000)}`}\n`;
    return `ActiveState=${isActive ? 'active' : 'inactive'}\nExecMainStatus=${exit}\nInvocationID=${startedAtMs}\n`;
  }

  findNextStartMs(): number {
    const nowMs = this.#program.clock.now();
    const days = listDays(getDayNumber(nowMs), getDayNumber(nowMs) + 35);
    const starts = this.#schedules.flatMap(({ time, isDueOn }) => days.filter(isDueOn).map((day) => toInstantMs(day, time)));
    return starts.length === 0 || this.#isTimerStopped ? 0 : Math.min(...starts.filter((atMs) => atMs > nowMs));
  }
}
