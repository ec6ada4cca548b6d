/** A server as the installer leaves it, with a person at the terminal of `proxroll setup`. */
import assert from 'node:assert/strict';
import type { GuestSpec, OsSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { createNotificationReceiverSet } from '../../../src/cli/actions/notifications/loaded-receivers.ts';
import type { CliEnvironment } from '../../../src/cli/interfaces.ts';
import { readSecrets } from '../../../src/config/secrets.ts';
import { MailError, type Mailer } from '../../../src/ports/mail.ts';
import type { RunTimer } from '../../../src/ports/timer.ts';
import { SimulatedProgram } from '../simulated-program.ts';

export function container(name: string, inside: OsSpec = {}, more: Partial<GuestSpec> = {}): GuestSpec {
  return { kind: 'lxc', name, on: 'pve1', storage: 'thin', inside: { services: [`${name}.service`], ...inside }, ...more };
}

export class SetupSite {
  readonly timer = { isOn: false, calendars: [] as readonly string[] };
  readonly mails: string[] = [];
  isMailBroken = false;
  /** Replaces parts of the environment, such as its files. */
  environment: Partial<CliEnvironment> = {};

  private constructor(readonly program: SimulatedProgram) {}

  static async create(guests: readonly GuestSpec[], config = '', more: Partial<WorldSpec> = {}): Promise<SetupSite> {
    const world: WorldSpec = {
      nodes: { pve1: {} },
      storages: { thin: { type: 'lvmthin', content: 'images,rootdir' }, local: { type: 'dir', content: 'backup' }, shared: { nodes: [] } },
      guests: Object.fromEntries(guests.map((guest, index) => [110 + index, guest])),
      ...more,
    };
    return new SetupSite(await SimulatedProgram.make({ world, ownNode: 'pve1', config }));
  }

  /** @param answers - An `undefined` is Ctrl-C. Without any list, there is no terminal. */
  async setUp(answers?: readonly (string | undefined)[], ...flags: readonly string[]) {
    const [questions, left] = [[] as string[], [...(answers ?? [])]];
    const { exit, out, err } = await this.program.calls(['setup', ...flags], {
      interactive: answers !== undefined,
      prompt: (question) => {
        questions.push(question.trim());
        assert.ok(left.length > 0, `unexpected question: ${question}`);
        return Promise.resolve(left.shift());
      },
      openTimer: () => Promise.resolve(this.#openTimer()),
      loadReceivers: this.#loadReceivers,
      readText: (file) => Promise.resolve(Buffer.from(this.program.written.get(file) ?? this.program.config).toString()),
      ...this.environment,
    });
    return { exit, questions, text: `${out} ${err}`.replaceAll(/\s+/g, ' ') };
  }

  /** Lists the lines of the configuration, without comments and indentation. */
  listSettings(): readonly string[] {
    return this.program.config.split('\n').flatMap((line) => line.replace(/(^| )#.*/, '').trim() || []);
  }

  readonly #loadReceivers: CliEnvironment['loadReceivers'] = async (config) => {
    const { program } = this;
    const secrets = await readSecrets(config, {
      env: () => undefined,
      credentialsFolder: undefined,
      run: () => Promise.reject(new Error('no programs here')),
      read: (file) => Promise.resolve({ text: Buffer.from(program.written.get(file) ?? assert.fail(file)).toString(), mode: 0o600 }),
    });
    const mail: Mailer = {
      send: (...args) =>
        this.isMailBroken
          ? Promise.reject(new MailError('unreachable', 'no route'))
          : Promise.resolve(void this.mails.push(JSON.stringify(args))),
      probe: () => Promise.resolve(),
    };
    return createNotificationReceiverSet(secrets, { http: program.http, mail }, 'pve1');
  };

  #openTimer(): RunTimer {
    const { timer, program } = this;
    const next = () => (timer.isOn ? { nextStartMs: program.clock.now() + 3_600_000 } : {});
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
      listStarts: () => Promise.resolve([]),
      apply: (calendars) => Promise.resolve(void (timer.calendars = calendars)),
      setEnabled: (isOn) => Promise.resolve(void (timer.isOn = isOn)),
      isStartForMissedTime: () => Promise.resolve(false),
    };
  }
}
