/** Plays an owner who has run `proxroll setup` on a simulated site, and follows the examples of one page while the timers work. */
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { SimHttpService } from '../../../sim/runtime/http.ts';
import { createSimShell, type ShellHooks } from '../../../sim/runtime/shell.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import type { World } from '../../../sim/world/world.ts';
import type { CliEnvironment } from '../../../src/cli/interfaces.ts';
import type { NotificationMessage } from '../../../src/model/notifications/message.ts';
import type { MailMessage, MailTransport } from '../../../src/ports/mail.ts';
import type { ShellCommand } from '../../../src/ports/shell.ts';
import type { RunTimer } from '../../../src/ports/timer.ts';
import { noSecrets, SimulatedProgram } from '../../cli/simulated-program.ts';
import { FakeTerminal } from '../../report/fake-terminal.ts';
import { timeZone, toInstantMs } from '../../year/local-time.ts';
import { Repositories } from '../../year/repositories.ts';
import { SimSystemd } from '../../year/systemd.ts';
import { listCalendarStarts } from './calendar.ts';
import { applyDiff, isAbridgementOf, listShownCommands, type Example } from './examples.ts';

/** The owner begins on Monday, 30 March 2026. Sundays are days 10 and 17, and the first of them is the first of April's. */
export const firstDay = 4;

export interface ReceivedMail extends MailMessage {
  readonly transport: MailTransport;
}

interface Expectation {
  readonly exit?: number;
  readonly answers?: readonly string[];
}

const askForLogin: SimHttpService = () => ({ status: 401, headers: {}, body: '' });

function simulateWebUiUnits(): ShellHooks {
  let isOn = false;
  return {
    before: ({ commands }) => {
      const [program, verb, ...words] = commands[0]?.argv ?? [];
      if (program !== 'systemctl' || !words.some((word) => word.startsWith('proxroll-page'))) return undefined;
      if (verb === 'enable' || verb === 'disable') isOn = verb === 'enable';
      const state = isOn ? 'ActiveState=active\nUnitFileState=enabled\n' : 'ActiveState=inactive\nUnitFileState=disabled\n';
      return { do: 'answer', answers: [{ exitCode: 0, stdout: verb === 'show' ? state : '', stderr: '' }] };
    },
  };
}

export class Owner {
  readonly world: World;
  readonly repositories: Repositories;
  readonly mails: ReceivedMail[] = [];
  readonly messages: { readonly receiver: string; readonly message: NotificationMessage }[] = [];
  /** The contents of the owner's secret files, by path. Any other file holds a dummy. */
  readonly secrets = new Map<string, string>();
  readonly followed = new Set<number>();
  /** The texts with which examples would show what the program has printed, by their numbers. */
  readonly corrections = new Map<number, string>();
  readonly #systemd: SimSystemd;
  readonly #timer = { isOn: false, calendars: [] as readonly string[] };
  #areTimersRunning = false;

  private constructor(
    readonly program: SimulatedProgram,
    private readonly examples: readonly Example[],
  ) {
    this.world = program.world;
    this.repositories = new Repositories(program.world);
    this.#systemd = new SimSystemd(program, () => this.#timer.isOn, [simulateWebUiUnits()]);
    program.caller = 'root';
    program.onTold = (receiver, message) => void this.messages.push({ receiver, message });
  }

  static async install(world: WorldSpec, examples: readonly Example[]): Promise<Owner> {
    const program = await SimulatedProgram.make({
      world,
      ownNode: 'pve1',
      config: '',
      services: {
        'https://ntfy.sh': () => ({ status: 200, headers: {}, body: '{}' }),
        'https://127.0.0.1:8016': askForLogin,
        'https://10.99.0.11:8016': askForLogin,
      },
      places: {
        ...noSecrets,
        read: (file) => Promise.resolve({ text: `${owner.secrets.get(file) ?? 'a-secret-from-a-file'}\n`, mode: 0o600 }),
      },
      mail: { send: (mail, transport) => Promise.resolve(void owner.mails.push({ ...mail, transport })), probe: () => Promise.resolve() },
    });
    process.env['TZ'] = timeZone;
    const owner: Owner = new Owner(program, examples);
    await owner.waitUntil(firstDay);
    return owner;
  }

  waitUntil(day: number, time = '12:00'): Promise<void> {
    const { clock } = this.program;
    // The timers begin with the first wait, so that a rehearsal before it can take its real time.
    if (this.#timer.isOn && !this.#areTimersRunning) this.#systemd.enableTimers();
    this.#areTimersRunning = this.#timer.isOn;
    return clock.pass(toInstantMs(day, time) - clock.now());
  }

  /** Follows an example, counted from 1, and returns what its commands have printed. Each must end with this exit code. */
  async follow(number: number, { exit = 0, answers = [] }: Expectation = {}): Promise<string> {
    const { kind, text } = this.#take(number);
    if (kind !== 'console') return this.#edit(kind === 'diff' ? applyDiff(this.program.config, text) : this.program.config + text);
    let [printed, corrected] = ['', ''];
    for (const { line, output } of listShownCommands(text)) {
      const actual = await this.type(line, exit, answers);
      printed += actual;
      corrected += `$ ${line}\n${isAbridgementOf(output, actual) ? output : actual}`;
    }
    if (corrected !== text) this.corrections.set(number, corrected);
    return printed.replaceAll(/\s+/g, ' ');
  }

  /** Compares an example with the latest mail. */
  readMail(number: number): void {
    const { subject, text } = this.mails.at(-1) ?? assert.fail('there is no mail');
    const mail = `${subject}\n${text.trim()}\n`;
    if (!isAbridgementOf(this.#take(number).text, mail)) this.corrections.set(number, mail);
  }

  /** Types a command in a terminal, and answers its questions with these answers, and then with yes. */
  async type(line: string, expectedExit = 0, answers: readonly string[] = []): Promise<string> {
    const [, ...argv] = [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
    const [screen, left] = [new FakeTerminal({ columns: 100, isTerminal: false }), [...answers]];
    const person: Partial<CliEnvironment> = {
      out: screen,
      err: screen,
      prompt: (question) => {
        const answer = left.shift() ?? 'y';
        screen.write(`${question}${answer}\n`);
        return Promise.resolve(answer);
      },
      openLocalShell: () => Promise.resolve(createSimShell(this.world, { ownNode: 'pve1' })),
      openTimer: () => Promise.resolve(this.#openTimer()),
    };
    const command = this.#systemd.run(argv, false, person);
    // The timers would otherwise let days pass while the command loads its module.
    if (argv[0] === 'setup') this.program.clock.holdFor(setImmediate().then(() => import('../../../src/cli/setup/set-up.ts')));
    const { exit } = await this.program.drive(command);
    assert.equal(exit, expectedExit, `${line}\n${screen.written}`);
    return `${screen.written.replaceAll(/ +$/gm, '').trim()}\n`;
  }

  async runOnNode(name: string, argv: ShellCommand['argv']): Promise<void> {
    const shell = createSimShell(this.world, { ownNode: name });
    const command: ShellCommand = { argv, deadlineMs: 600_000, effect: 'changes' };
    const { exitCode, stderr } = await this.program.clock.drive(shell.run({ name, own: true }, command));
    assert.equal(exitCode, 0, stderr);
  }

  #take(number: number): Example {
    this.followed.add(number);
    return this.examples[number - 1] ?? assert.fail(`the page has no example ${number}`);
  }

  async #edit(config: string | undefined): Promise<string> {
    this.program.config = config ?? assert.fail(`a line to remove is missing from:\n${this.program.config}`);
    await this.program.reloadSecrets();
    await this.type('proxroll config apply');
    return this.type('proxroll config check');
  }

  #openTimer(): RunTimer {
    const timer = this.#timer;
    const next = () => (timer.isOn ? { nextStartMs: this.#systemd.findNextStartMs() } : {});
    return {
      read: () =>
        Promise.resolve({
          isActive: timer.isOn,
          hasIntervals: false,
          overrides: [],
          calendars: timer.calendars,
          appliedCalendars: timer.calendars,
          ...next(),
        }),
      listStarts: (calendar, count = 10) => Promise.resolve(listCalendarStarts(calendar, this.program.clock.now(), count)),
      apply: async (calendars) => {
        timer.calendars = calendars;
        if (this.#areTimersRunning) this.#systemd.reloadSchedules();
      },
      setEnabled: async (isOn) => {
        timer.isOn = isOn;
        if (isOn) this.#systemd.reloadSchedules();
      },
      isStartForMissedTime: () => Promise.resolve(false),
    };
  }
}
