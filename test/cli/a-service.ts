/**
 * The whole program on a simulated cluster, put together as `main.ts` does: the service with its log, its receivers and its figures, and the
 * commands of an operator. What is printed, written, sent and started is kept, to be looked at.
 */
import { clusterShell } from '../../src/adapters/cluster-shell.ts';
import { createBugLogger, createCommandLogger } from '../../src/logging/debug-log.ts';
import { createLogger } from '../../src/logging/logger.ts';
import { terminal } from '../../src/adapters/terminal.ts';
import type { Actions, Entrance, Globals } from '../../src/cli/actions.ts';
import type { ExitCode } from '../../src/cli/exit-codes.ts';
import { figuresOutward } from '../../src/cli/outward-figures.ts';
import { allOutward, messagesOutward } from '../../src/cli/run-listeners.ts';
import { runProgram } from '../../src/cli/program.ts';
import { siteActions } from '../../src/cli/site-actions.ts';
import { secretProblemText, tellingOf } from '../../src/cli/ready-receivers.ts';
import { pageNow } from '../../src/cli/written-report.ts';
import { loadConfig } from '../../src/config/load.ts';
import { answerIn, type Wish, type WishAnswer } from '../../src/page/wish.ts';
import { readSecrets, secretsInText, type ReadSecrets, type SecretPlaces } from '../../src/config/secrets.ts';
import type { Config } from '../../src/config/schema.ts';
import { defined } from '../../src/model/defined.ts';
import { subjectOf, type Message } from '../../src/model/message.ts';
import { redactor } from '../../src/model/redact.ts';
import type { Receiver } from '../../src/model/receiver.ts';
import type { Mail } from '../../src/ports/mail.ts';
import type { Ports } from '../../src/ports/ports.ts';
import type { Command } from '../../src/ports/shell.ts';
import { notBackFile } from '../../src/report/deliver.ts';
import { notifier } from '../../src/report/notifier.ts';
import { findUnfinished } from '../../src/run/runs.ts';
import type { Site, Stages } from '../../src/run/site.ts';
import { Agent } from '../../sim/agent.ts';
import { SimHttp, type SimService } from '../../sim/http.ts';
import { simulatedLogins } from '../../sim/controllers.ts';
import { pagesOf, simNet } from '../../sim/net.ts';
import { SeededRandom } from '../../sim/random.ts';
import { simShell, type ShellHooks } from '../../sim/shell.ts';
import type { WorldSpec } from '../../sim/spec.ts';
import { SimDisk } from '../../sim/store.ts';
import { Stuck, VirtualClock } from '../../sim/virtual-clock.ts';
import { World } from '../../sim/world.ts';
import { stages } from '../../src/stages/index.ts';
import { administrator, type Acl } from '../page/proxmox-login.ts';
import { noPage } from './fake-entrance.ts';
import { loginWith } from './page-login.ts';

export const configFile = '/etc/proxroll/config.yaml';

export interface ServiceSetting {
  readonly world: WorldSpec;
  readonly ownNode: string;
  /** Text of the config file. */
  readonly config: string;
  readonly places?: SecretPlaces;
  /** What answers on the net, by origin. */
  readonly services?: Readonly<Record<string, SimService>>;
  readonly mail?: Mail;
  readonly hooks?: readonly ShellHooks[];
  readonly debug?: boolean;
  /** The product's own unless given. */
  readonly stages?: Stages;
  /** As of `VirtualClock`. */
  readonly pace?: number;
}

/** What one call of the program printed. */
export interface Printed {
  readonly exit: ExitCode;
  readonly out: string;
  readonly err: string;
}

const noMail: Mail = {
  send: () => Promise.reject(new Error('there is no mail in this test')),
  probe: () => Promise.reject(new Error('there is no mail in this test')),
};

/** A person at a terminal, who is asked. */
export type Person = Pick<Entrance, 'out' | 'err' | 'ask' | 'onInterrupt'>;

export class AService {
  readonly clock: VirtualClock;
  readonly world: World;
  readonly disk: SimDisk;
  readonly http: SimHttp;
  /** The service's journal. */
  log = '';
  /** What was written for node_exporter, one after the other, and when. */
  readonly figures: { readonly atMs: number; readonly text: string }[] = [];
  /** Every command on every host. */
  readonly commands: { readonly host: string; readonly command: Command }[] = [];
  /** Files of operators, by name. */
  readonly written = new Map<string, string | Uint8Array>();
  /** What `systemctl status` shows. */
  readonly status: string[] = [];
  /** Every message that was to be told, and how it went. */
  onTold: (receiver: string, message: Message) => void = () => undefined;
  /** Planted by a test that wants to see leaks found: it reads its secrets and forgets that they are any. */
  forgetful = false;
  /** Who types commands on the own node. */
  caller: string | undefined;
  /** Whether the service is started by its timer from now on. */
  startedByTimer = false;
  /** The service is killed at that write to the state folder, counted from 1, and started again. */
  killedAtWrite: number | undefined;
  /** When the timer starts it next; nothing while it is off. */
  nextStartMs: number | undefined;
  readonly #setting: ServiceSetting;
  readonly #read: ReadSecrets;
  /** Text of the config file, with what was added. */
  #config: string;
  #carried: Agent<ExitCode> | undefined;

  private constructor(setting: ServiceSetting, read: ReadSecrets) {
    process.env['TZ'] = 'UTC';
    this.#setting = setting;
    this.#read = read;
    this.#config = setting.config;
    this.clock = new VirtualClock(setting.pace === undefined ? {} : { pace: setting.pace });
    this.world = new World(setting.world, this.clock, new SeededRandom(1));
    this.disk = new SimDisk(this.clock);
    this.http = new SimHttp(this.world.timers, setting.services ?? {}, pagesOf(this.world, setting.ownNode));
  }

  static async make(setting: ServiceSetting): Promise<AService> {
    const loaded = loadConfig(setting.config, configFile);
    const config = 'config' in loaded ? loaded.config : undefined;
    const none: ReadSecrets = { receivers: [], logins: {}, secrets: [], problems: [] };
    const places = setting.places ?? {
      env: () => undefined,
      credentialsFolder: undefined,
      run: () => Promise.reject(new Error('no programs here')),
      read: () => Promise.reject(new Error('no file')),
    };
    return new AService(setting, config === undefined ? none : await readSecrets(config, places));
  }

  get receivers(): readonly Receiver[] {
    return this.#read.receivers;
  }

  /** What is wrong with the receivers. */
  get problems(): ReadSecrets['problems'] {
    return this.#read.problems;
  }

  get config(): string {
    return this.#config;
  }

  /** `systemctl start proxroll`, and all that comes of it: until the run is over, or waits for a person. */
  async runs(argv?: readonly string[]): Promise<ExitCode> {
    const agent = this.#start(argv);
    try {
      return await this.#driven(agent.done);
    } finally {
      agent.retire();
    }
  }

  /** Starts the service and returns at once, so that commands can be typed while it works. */
  startsInBackground(): void {
    this.#carried = this.#start();
  }

  /** Waits for the service that a command has started. */
  async ends(): Promise<ExitCode | undefined> {
    return this.#carried === undefined ? undefined : this.#driven(this.#carried.done);
  }

  #start(argv: readonly string[] = ['run', '--service']): Agent<ExitCode> {
    const hooks = [this.#counting(), ...(this.#setting.hooks ?? [])];
    const agent = new Agent<ExitCode>({
      world: this.world,
      clock: this.clock,
      ownNode: this.#setting.ownNode,
      disk: this.disk,
      http: this.http,
      hooks,
      main: async (ports) => {
        const exit = await this.#program(this.#setting.debug === true ? ['--debug', ...argv] : argv, ports, {
          caller: this.startedByTimer ? 'the timer' : undefined,
          out: (text) => (this.log += text),
          err: (text) => (this.log += text),
        });
        // It has ordered the reboot of its own node.
        return (await findUnfinished(ports.store))?.phase === 'running' ? new Promise<never>(() => undefined) : exit;
      },
    });
    this.disk.onWrite = (count) => {
      if (count !== this.killedAtWrite) return;
      agent.kill();
      agent.startAfter(5000);
    };
    agent.start();
    return agent;
  }

  /** What an operator types on the own node. */
  async calls(argv: readonly string[], person?: Person, page = noPage): Promise<Printed> {
    let [out, err] = ['', ''];
    const { world, clock } = this;
    const hooks = [this.#counting(), ...(this.#setting.hooks ?? []), this.#systemd()];
    const shell = simShell(world, { ownNode: this.#setting.ownNode, hooks });
    const ports: Ports = { shell, http: this.http, net: simNet(world), store: this.disk.open(), clock, random: world.random };
    const to = { out: (text: string) => (out += text), err: (text: string) => (err += text), caller: this.caller };
    const exit = await this.#driven(this.#program(argv, ports, to, person, page));
    return { exit, out, err };
  }

  /** What a person with this ACL in Proxmox VE asks for on the page, as its unit hears it. */
  async wishes(wish: Wish, acl: Acl = { '/': administrator }, name = 'anna@pam'): Promise<WishAnswer> {
    const page: Entrance['page'] = {
      ...noPage,
      readLine: () => Promise.resolve(JSON.stringify({ ticket: 'TICKET', from: '192.0.2.7', wish })),
      login: loginWith(name, acl),
    };
    const { out } = await this.calls(['page', 'act'], undefined, page);
    return answerIn(out);
  }

  /** The unit that carries a run and its timer, for those who start it and look after it. */
  #systemd(): ShellHooks {
    const answer = (stdout: string) => ({ do: 'answer', answers: [{ exitCode: 0, stdout, stderr: '' }] }) as const;
    return {
      before: ({ commands: [{ argv } = { argv: [] }] }) => {
        if (argv.join(' ') === 'systemctl start proxroll.service') {
          this.#carried = this.#start();
          return answer('');
        }
        if (argv[0] === 'busctl' && this.nextStartMs !== undefined) return answer(`t ${this.nextStartMs * 1000}\n`);
        if (argv.slice(0, 3).join(' ') !== 'systemctl show proxroll.service' || this.#carried === undefined) return undefined;
        return answer(`ActiveState=${this.#carried.alive ? 'active' : 'inactive'}\nExecMainStatus=0\nInvocationID=1\n`);
      },
    };
  }

  /** Commands load what they need when they need it, which takes real time while none passes in the world. */
  async #driven<T>(work: Promise<T>): Promise<T> {
    let stuck = { since: Date.now(), at: -1 };
    for (;;) {
      try {
        return await this.clock.drive(work, 48 * 3_600_000);
      } catch (error) {
        if (this.clock.now() !== stuck.at) stuck = { since: Date.now(), at: this.clock.now() };
        if (!(error instanceof Stuck) || Date.now() > stuck.since + 20_000) throw error;
        await new Promise((resolve) => setTimeout(resolve, 2));
      }
    }
  }

  #counting(): ShellHooks {
    return {
      before: ({ host, commands }) => {
        this.commands.push(...commands.map((command) => ({ host, command })));
        return undefined;
      },
    };
  }

  #program(
    argv: readonly string[],
    ports: Ports,
    to: { readonly out: (text: string) => void; readonly err: (text: string) => void; readonly caller?: string | undefined },
    person?: Person,
    page = noPage,
  ): Promise<ExitCode> {
    const { clock } = ports;
    let secretsOut = redactor([]);
    const telling = () => {
      const post = { http: ports.http, mail: this.#setting.mail ?? noMail };
      const made = tellingOf({ ...this.#read, secrets: this.forgetful ? [] : this.#read.secrets }, post, this.#setting.ownNode);
      secretsOut = made.redact;
      return made;
    };
    const connect = (globals: Globals, config: Config): Actions => {
      const { receivers, logins, redact, deliver, host, problems } = telling();
      const log = createLogger({ clock, level: globals.debug ? 'debug' : 'info', journal: true, write: to.err, redact });
      const { shell: local } = ports;
      const site: Site = {
        ports: { ...ports, shell: clusterShell({ local, ssh: local, guests: local, clock, onCommand: createCommandLogger(log) }) },
        config,
        logins: simulatedLogins(config, logins),
        version: '0.1.0',
        onBug: createBugLogger(log),
        stages: this.#setting.stages ?? stages,
        notBack: (state, peer, waitedMs) => notBackFile(receivers, state, peer, waitedMs),
      };
      for (const problem of problems) log.warn(secretProblemText(problem));
      const notifies = notifier({
        receivers,
        clock,
        deliver: (receiver, message) => {
          this.onTold(receiver.name, message);
          return deliver(receiver, message, (run) => pageNow(ports.store, run, redact));
        },
        onLost: ({ receiver, message, attempts, why }) =>
          log.warn({ receiver: receiver.name, attempts, why: redact(why), message: subjectOf(message) }, 'a receiver was not told'),
      });
      const write = (text: string) => Promise.resolve(this.figures.push({ atMs: clock.now(), text }) > 0);
      return siteActions(site, {
        globals,
        ...defined({ caller: globals.caller ?? to.caller }),
        redact,
        heedStop: () => new AbortController().signal,
        tellStatus: (text) => void this.status.push(redact(text)),
        outward: allOutward([
          figuresOutward(site, { write, onTrouble: (err) => log.warn({ err }, 'no figures') }),
          messagesOutward(notifies, clock, host, site.config.web_address),
        ]),
        writeTextfile: (text) => write(text).then(() => 'proxroll.prom'),
        serveMetrics: () => Promise.reject(new Error('nobody scrapes here')),
      });
    };
    const entrance: Entrance = {
      version: '0.1.0',
      clock,
      out: terminal(
        stream(to.out),
        (text) => secretsOut(text),
        () => undefined,
      ),
      err: terminal(
        stream(to.err),
        (text) => secretsOut(text),
        () => undefined,
      ),
      interactive: person !== undefined,
      startedByTimer: this.startedByTimer,
      ask: () => Promise.resolve(undefined),
      onInterrupt: () => () => undefined,
      readConfig: () => {
        const loaded = loadConfig(this.#config, configFile);
        secretsOut = redactor('config' in loaded && !this.forgetful ? secretsInText(loaded.config) : []);
        return Promise.resolve(loaded);
      },
      receivers: () => Promise.resolve(telling()),
      page,
      machineKeys: () => Promise.reject(new Error('no keys here')),
      connect: (globals, config) => Promise.resolve(connect(globals, config)),
      readText: () => Promise.resolve(this.#config),
      addText: (_file, text) => Promise.resolve(void (this.#config += text)),
      writeText: (file, text) => Promise.resolve(void this.written.set(file, secretsOut(text))),
      writeBytes: (file, bytes) => Promise.resolve(void this.written.set(file, bytes)),
      demo: () => Promise.reject(new Error('no demo here')),
      ...person,
    };
    return runProgram(argv, entrance);
  }
}

function stream(write: (text: string) => void): NodeJS.WriteStream {
  return {
    on: () => undefined,
    off: () => undefined,
    columns: 100,
    write: (text: string) => (write(text), true),
  } as unknown as NodeJS.WriteStream;
}
