/**
 * Runs the whole program on a simulated cluster, wired as in `main.ts`: the service with its log, notifications and metrics,
 * and the operator's commands. Everything that it prints, writes, sends or starts is recorded for the test.
 */
import { withUpgradedState } from '../../src/upgrade/state-files.ts';
import { createClusterShell } from '../../src/adapters/shell/cluster-shell.ts';
import { createUnexpectedErrorLogger, createCommandLogger } from '../../src/logging/debug-log.ts';
import { createLogger } from '../../src/logging/logger.ts';
import { createTerminalOutput } from '../../src/adapters/process/terminal.ts';
import type { CliActions, CliEnvironment, GlobalCliOptions } from '../../src/cli/interfaces.ts';
import type { ExitCode } from '../../src/cli/errors/exit-codes.ts';
import { createMetricsListener } from '../../src/metrics/export.ts';
import { combineRunListeners, createNotificationListener } from '../../src/cli/actions/run-listeners.ts';
import { createCliActions } from '../../src/cli/actions/cli-actions.ts';
import { formatSecretProblem, createNotificationReceiverSet } from '../../src/cli/actions/notifications/loaded-receivers.ts';
import { isMetricsFileWanted } from '../../src/config/metrics-request.ts';
import { hasSchedule } from '../../src/config/schedules.ts';
import { requesterPath } from '../../src/engine/requests/requester.ts';
import { parseConfigText } from '../../src/config/load.ts';
import { parseWebUiActionResult, type WebUiAction, type WebUiActionResult } from '../../src/web/page-actions.ts';
import { readSecrets, findInlineSecrets, type ResolvedSecrets, type SecretSourceReader } from '../../src/config/secrets.ts';
import type { Config } from '../../src/config/schema.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { GrowingRedactor } from '../../src/model/secrets/redact.ts';
import type { NotificationReceiver } from '../../src/model/notifications/receiver.ts';
import type { Mailer } from '../../src/ports/mail.ts';
import type { Ports } from '../../src/ports/ports.ts';
import type { ShellCommand } from '../../src/ports/shell.ts';
import { buildNodeDownAlertCurlConfig } from '../../src/notifications/delivery.ts';
import { createSiteNotifier } from '../../src/cli/actions/notifications/site-notifier.ts';
import { readLatestAndUnfinishedRuns } from '../../src/engine/stored-runs/stored-runs.ts';
import type { Runtime, Stages } from '../../src/engine/context/runtime.ts';
import { SimAgent } from '../../sim/runtime/agent.ts';
import { SimHttp, type SimHttpService } from '../../sim/runtime/http.ts';
import { buildSimulatedLogins } from '../../sim/services/unifi-controller.ts';
import { createSimHttpRouter, createSimNet } from '../../sim/runtime/net.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { createSimShell, type ShellHooks } from '../../sim/runtime/shell.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import { SimulationStuckError, VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { World } from '../../sim/world/world.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { administrator, type Acl } from '../web/fake-proxmox-login.ts';
import { unusedPageHooks } from './fake-environment.ts';
import { createFakePageLogin } from './page-login.ts';
import { getNodeSettings } from '../../src/config/node-settings.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { createAlarmLog } from '../../src/cli/actions/notifications/alarm-log.ts';
import { runValidatedCli } from './json-validation.ts';

export const configFile = '/etc/proxroll/config.yaml';

export interface SimulatedProgramOptions {
  readonly world: WorldSpec;
  readonly ownNode: string;
  /** This is the text of the configuration file. */
  readonly config: string;
  readonly places?: SecretSourceReader;
  /** The simulated web servers are keyed by origin. */
  readonly services?: Readonly<Record<string, SimHttpService>>;
  readonly mail?: Mailer;
  readonly hooks?: readonly ShellHooks[];
  readonly debug?: boolean;
  /** The product's own stages are used by default. */
  readonly stages?: Stages;
  /** This is passed on to `VirtualClock`. */
  readonly pace?: number;
  /** Progress is reported only if this is given. */
  readonly progressDelayMs?: number;
}

/** Holds the exit code and the output of one command. */
export interface CommandOutput {
  readonly exit: ExitCode;
  readonly out: string;
  readonly err: string;
}

/** It discards each mail, because every later process would send a refused one again. */
const noMail: Mailer = {
  send: () => Promise.resolve(),
  probe: () => Promise.reject(new Error('there is no mail in this test')),
};

export const noSecrets: SecretSourceReader = {
  env: () => undefined,
  credentialsFolder: undefined,
  run: () => Promise.reject(new Error('no programs here')),
  read: () => Promise.reject(new Error('no file')),
};

/** Simulates a terminal at which a user answers prompts. */
export type InteractiveTerminal = Pick<CliEnvironment, 'out' | 'err' | 'prompt' | 'onInterrupt'>;

/** A simulated cluster with its time, and proxroll's state folder in it. */
type SimulatedSite = Pick<SimulatedProgram, 'clock' | 'world' | 'disk'>;

export class SimulatedProgram {
  readonly clock: VirtualClock;
  readonly world: World;
  readonly disk: SimDisk;
  readonly http: SimHttp;
  /** Collects what the service logs. */
  log = '';
  /** Collects each version of the metrics that runs and refreshes produce, whether or not the owner has asked for the file. */
  readonly metricsTexts: { readonly atMs: number; readonly text: string }[] = [];
  /** Collects those that have reached node_exporter's folder. The file exists unless this is empty. */
  readonly figures: { readonly atMs: number; readonly text: string }[] = [];
  /** Collects every command that was run on any host. */
  readonly commands: { readonly host: string; readonly command: ShellCommand }[] = [];
  /** Holds the files that the operator's commands have written, by name. */
  readonly written = new Map<string, string | Uint8Array>();
  /** Collects the texts that `systemctl status` would show. */
  readonly status: string[] = [];
  /** Called for every notification that is sent to a receiver. */
  onTold: (receiver: string, message: NotificationMessage) => void = () => undefined;
  /** Called for every event that the service writes to its journal. */
  onRunEvent: (event: RunEvent, run: string) => void = () => undefined;
  /** Turns off redaction, so that a test can show that leaks are detected. */
  forgetful = false;
  /** Names the user who types commands on the local node. */
  caller: string | undefined;
  /** If true, later starts of the service count as timer starts. */
  startedByTimer = false;
  /** Each command that can take `--schedule`, and has no scope of its own, gets this schedule. */
  schedule: string | undefined;
  /** The service is killed at this write to the state folder, counted from 1, and then started again. */
  killedAtWrite: number | undefined;
  /** The timer starts the service at this time. It is `undefined` while the timer is off. */
  nextStartMs: number | undefined;
  readonly #setting: SimulatedProgramOptions;
  #read: ResolvedSecrets;
  /** Holds the text of the configuration file, including what commands have appended. */
  #config: string;
  /** Every call to another node asks for its SSH port, and parsing the configuration each time would be slow. */
  #parsed: { readonly text: string; readonly loaded: ReturnType<typeof parseConfigText> } | undefined;
  #carried: SimAgent<ExitCode> | undefined;

  private constructor(setting: SimulatedProgramOptions, read: ResolvedSecrets, earlier?: SimulatedSite) {
    process.env['TZ'] = 'UTC';
    this.#setting = setting;
    this.#read = read;
    this.#config = setting.config;
    this.clock = earlier?.clock ?? new VirtualClock(setting.pace === undefined ? {} : { pace: setting.pace });
    this.world = earlier?.world ?? new World(setting.world, this.clock, new SeededRandom(1));
    this.disk = earlier?.disk ?? new SimDisk(this.clock);
    this.http = new SimHttp(this.world.timers, setting.services ?? {}, createSimHttpRouter(this.world, setting.ownNode));
  }

  static async make(setting: SimulatedProgramOptions): Promise<SimulatedProgram> {
    return new SimulatedProgram(setting, await readSimulatedSecrets(setting.config, setting.places));
  }

  /** Continues with what something else has left, such as a scenario. */
  static async takeOver(site: SimulatedSite, ownNode: string, config: string): Promise<SimulatedProgram> {
    return new SimulatedProgram({ world: site.world.spec, ownNode, config }, await readSimulatedSecrets(config), site);
  }

  /** Reads the receivers and their secrets again, after the configuration has changed. */
  async reloadSecrets(): Promise<void> {
    this.#read = await readSimulatedSecrets(this.#config, this.#setting.places);
  }

  get receivers(): readonly NotificationReceiver[] {
    return this.#read.receivers;
  }

  /** Returns the problems with the receivers' secrets. */
  get problems(): ResolvedSecrets['problems'] {
    return this.#read.problems;
  }

  get config(): string {
    return this.#config;
  }

  set config(text: string) {
    this.#config = text;
  }

  /** Starts the service, and waits until the run ends or needs the operator. */
  async runs(argv?: readonly string[]): Promise<ExitCode> {
    const agent = this.#startOnRequest(argv);
    try {
      return await this.drive(agent.done);
    } finally {
      agent.retire();
    }
  }

  /** Starts the service and returns at once, so that commands can be typed while it works. */
  startsInBackground(): void {
    this.#carried = this.#startOnRequest();
  }

  /** Starts the service, and returns whether the condition was met before it ended. It then goes on working in the background. */
  runsUntil(argv: readonly string[], condition: Promise<void>): Promise<boolean> {
    this.#carried = this.#startOnRequest(argv);
    return this.drive(Promise.race([condition.then(() => true), this.#carried.done.then(() => false)]));
  }

  /** Kills the service that works in the background. Nothing starts it again. */
  killService(): void {
    this.#carried?.kill();
    this.#carried?.retire();
  }

  /** Waits for the service that a command has started. */
  async ends(): Promise<ExitCode | undefined> {
    return this.#carried === undefined ? undefined : this.drive(this.#carried.done);
  }

  /** A person types `systemctl start proxroll`. With schedules that is no request for a run, so they leave one as `proxroll run` does. */
  #startOnRequest(argv?: readonly string[]): SimAgent<ExitCode> {
    const loaded = this.#loadConfig();
    if (!this.startedByTimer && 'config' in loaded && hasSchedule(loaded.config) && !this.disk.files.has(requesterPath))
      this.disk.files.set(requesterPath, '\n\n');
    return this.#start(argv);
  }

  #start(argv: readonly string[] = ['run', '--service']): SimAgent<ExitCode> {
    const hooks = [this.#counting(), ...(this.#setting.hooks ?? [])];
    const agent = new SimAgent<ExitCode>({
      world: this.world,
      clock: this.clock,
      ownNode: this.#setting.ownNode,
      disk: this.disk,
      http: this.http,
      hooks,
      getSshPort: (node) => this.#getSshPort(node),
      main: async (ports) => {
        const exit = await this.#program(this.#setting.debug === true ? ['--debug', ...argv] : argv, ports, {
          caller: this.startedByTimer ? 'the timer' : undefined,
          out: (text) => (this.log += text),
          err: (text) => (this.log += text),
        });
        // The service has scheduled the reboot of its own node.
        const runs = await readLatestAndUnfinishedRuns(ports.store);
        return exit === 0 && runs.some((run) => run.readable && run.state.phase === 'running') ? new Promise<never>(() => undefined) : exit;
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

  /** Runs a command as the operator on the local node. */
  async calls(argv: readonly string[], person?: Partial<CliEnvironment>, page = unusedPageHooks): Promise<CommandOutput> {
    let [out, err] = ['', ''];
    const { world, clock } = this;
    const hooks = [this.#counting(), ...(this.#setting.hooks ?? []), this.#systemd()];
    const shell = createSimShell(world, { ownNode: this.#setting.ownNode, hooks, getSshPort: (node) => this.#getSshPort(node) });
    const ports: Ports = {
      shell,
      http: this.http,
      net: createSimNet(world),
      store: this.disk.open(),
      clock,
      random: world.random,
    };
    const to = { out: (text: string) => (out += text), err: (text: string) => (err += text), caller: this.caller };
    const exit = await this.drive(this.#program(argv, ports, to, person, page));
    return { exit, out, err };
  }

  /** Runs one process on the caller's ports. The caller drives the clock and plays systemd. */
  runProcess(
    argv: readonly string[],
    ports: Ports,
    print: (text: string) => void,
    person?: Partial<InteractiveTerminal>,
  ): Promise<ExitCode> {
    return this.#program(argv, ports, { out: print, err: print, caller: this.startedByTimer ? 'the timer' : this.caller }, person);
  }

  /** Performs a page action as a user with this Proxmox VE ACL, in the way that the root helper's unit would. */
  async wishes(wish: WebUiAction, acl: Acl = { '/': administrator }, name = 'anna@pam'): Promise<WebUiActionResult> {
    const page: CliEnvironment['page'] = {
      ...unusedPageHooks,
      readLine: () => Promise.resolve(JSON.stringify({ ticket: 'TICKET', from: '192.0.2.7', wish })),
      login: createFakePageLogin(name, acl),
    };
    const { out } = await this.calls(['web', 'act'], undefined, page);
    return parseWebUiActionResult(out);
  }

  /** Simulates systemd's answers about `proxroll.service` and its timer. */
  #systemd(): ShellHooks {
    const answer = (stdout: string) => ({ do: 'answer', answers: [{ exitCode: 0, stdout, stderr: '' }] }) as const;
    return {
      before: ({ commands: [{ argv } = { argv: [] }] }) => {
        if (argv.join(' ') === 'systemctl start proxroll.service') {
          const request = /^PROXROLL_ARGS=(.*)$/m.exec(this.disk.files.get('request.env') ?? '')?.[1] ?? '';
          this.#carried = this.#start(['run', '--service', ...listForwardedOptions(request)]);
          return answer('');
        }
        if (argv[0] === 'busctl' && this.nextStartMs !== undefined) return answer(`t ${this.nextStartMs * 1000}\n`);
        if (argv.slice(0, 3).join(' ') !== 'systemctl show proxroll.service' || this.#carried === undefined) return undefined;
        return answer(`ActiveState=${this.#carried.alive ? 'active' : 'inactive'}\nExecMainStatus=0\nInvocationID=1\n`);
      },
    };
  }

  /** Loading a module takes real time while no simulated time passes. So does a rehearsal, which has its own clock and may take minutes. */
  async drive<T>(work: Promise<T>): Promise<T> {
    let stuck = { since: Date.now(), at: -1 };
    for (;;) {
      try {
        return await this.clock.drive(work, 48 * 3_600_000);
      } catch (error) {
        if (this.clock.now() !== stuck.at) stuck = { since: Date.now(), at: this.clock.now() };
        if (!(error instanceof SimulationStuckError) || Date.now() > stuck.since + 600_000) throw error;
        await new Promise((resolve) => setTimeout(resolve, 2));
      }
    }
  }

  #loadConfig(): ReturnType<typeof parseConfigText> {
    if (this.#parsed?.text !== this.#config) this.#parsed = { text: this.#config, loaded: parseConfigText(this.#config, configFile) };
    return this.#parsed.loaded;
  }

  #getSshPort(node: string): number {
    const loaded = this.#loadConfig();
    return 'config' in loaded ? getNodeSettings(loaded.config, node).ssh_port : 22;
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
    { store, ...otherPorts }: Ports,
    to: { readonly out: (text: string) => void; readonly err: (text: string) => void; readonly caller?: string | undefined },
    person?: Partial<CliEnvironment>,
    page = unusedPageHooks,
  ): Promise<ExitCode> {
    const ports = { ...otherPorts, store: withUpgradedState(store) };
    const { clock } = ports;
    const redactor = new GrowingRedactor();
    const reporting = () => {
      const post = { http: ports.http, mail: this.#setting.mail ?? noMail };
      const secrets = this.forgetful ? [] : this.#read.secrets;
      redactor.add(secrets);
      return createNotificationReceiverSet({ ...this.#read, secrets }, post, this.#setting.ownNode);
    };
    const connect = (globals: GlobalCliOptions, config: Config): CliActions => {
      const loaded = reporting();
      const { receivers, logins, redact, host, problems } = loaded;
      const log = createLogger({ clock, level: globals.debug ? 'debug' : 'info', journal: true, write: to.err, redact });
      const { shell: local } = ports;
      const site: Runtime = {
        ports: { ...ports, shell: createClusterShell({ local, ssh: local, guests: local, clock, onCommand: createCommandLogger(log) }) },
        config,
        logins: buildSimulatedLogins(config, logins),
        sessions: new Map(),
        ...omitUndefined({ renew: globals.renew }),
        version: '0.1.0',
        onBug: createUnexpectedErrorLogger(log),
        stages: this.#setting.stages ?? patchRunStages,
        buildRebootAlert: (state, peer, waitedMs) => buildNodeDownAlertCurlConfig(receivers, state, peer, waitedMs),
      };
      for (const problem of problems) log.warn(formatSecretProblem(problem));
      const deliver: typeof loaded.deliver = (receiver, message, renderReport) => {
        this.onTold(receiver.name, message);
        return loaded.deliver(receiver, message, renderReport);
      };
      const notifies = createSiteNotifier(site, { ...loaded, deliver }, log);
      const alarms = createAlarmLog(ports.store, (err) => log.warn({ err }, 'no record of an alarm'));
      const isPublished = argv[0] === 'metrics' || isMetricsFileWanted(config, this.figures.length > 0);
      const write = (text: string): Promise<boolean> => {
        const version = { atMs: clock.now(), text };
        this.metricsTexts.push(version);
        if (isPublished) this.figures.push(version);
        return Promise.resolve(true);
      };
      return createCliActions(site, {
        globals,
        ...omitUndefined({ caller: globals.caller ?? to.caller }),
        redact,
        warn: (text) => log.warn(text),
        getStopSignal: () => new AbortController().signal,
        setServiceStatus: (text) => void this.status.push(redact(text)),
        listener: combineRunListeners([
          { ...combineRunListeners([]), onEvent: ({ event }, { run }) => this.onRunEvent(event, run) },
          createMetricsListener(site, { write, onError: (err) => log.warn({ err }, 'no figures') }),
          createNotificationListener(notifies, clock, host, site.config.web_address, false, alarms, site),
        ]),
        writesMetricsFile: true,
        writeTextfile: (text) => write(text).then(() => 'proxroll.prom'),
        serveMetrics: () => Promise.reject(new Error('nobody scrapes here')),
      });
    };
    const environment: CliEnvironment = {
      version: '0.1.0',
      clock,
      out: createTerminalOutput(stream(to.out), redactor.redact, () => undefined),
      err: createTerminalOutput(stream(to.err), redactor.redact, () => undefined),
      ...omitUndefined({ progressDelayMs: this.#setting.progressDelayMs }),
      interactive: person !== undefined,
      startedByTimer: this.startedByTimer,
      prompt: () => Promise.resolve(undefined),
      onInterrupt: () => () => undefined,
      readConfig: () => {
        const loaded = this.#loadConfig();
        if ('config' in loaded && !this.forgetful) redactor.add(findInlineSecrets(loaded.config));
        return Promise.resolve(loaded);
      },
      loadReceivers: () => Promise.resolve(reporting()),
      page,
      machineKeys: () => Promise.reject(new Error('no keys here')),
      connect: (globals, config) => Promise.resolve(connect(globals, config)),
      openLocalShell: () => Promise.reject(new Error('no local shell in this test')),
      readText: (file) => Promise.resolve(this.written.get(file)?.toString() ?? this.#config),
      appendText: (_file, text) => Promise.resolve(void (this.#config += text)),
      rewriteFile: async (file, change) => {
        if (file === configFile) this.#config = Buffer.from(change(Buffer.from(this.#config))).toString();
        else this.written.set(file, Buffer.from(change(Buffer.from(this.written.get(file) ?? ''))));
      },
      writeText: (file, text) => Promise.resolve(void this.written.set(file, redactor.redact(text))),
      writeBytes: (file, bytes) => Promise.resolve(void this.written.set(file, bytes)),
      demo: () => Promise.reject(new Error('no demo here')),
      ...person,
    };
    const run = (): Promise<ExitCode> => runValidatedCli(this.startedByTimer ? argv : addSchedule(argv, this.schedule), environment);
    return argv[0] === 'saves' && argv.includes('--delete') ? this.world.contents.deleteOnRequest(run) : run();
  }
}

async function readSimulatedSecrets(config: string, places: SecretSourceReader = noSecrets): Promise<ResolvedSecrets> {
  const loaded = parseConfigText(config, configFile);
  return 'config' in loaded ? readSecrets(loaded.config, places) : { receivers: [], logins: {}, secrets: [], problems: [] };
}

function addSchedule(argv: readonly string[], schedule: string | undefined): readonly string[] {
  const [command = '', ...options] = argv;
  const isUnscoped = options.every((option) => ['--json', '--yes', '--now', '--service', '--dry-run'].includes(option));
  return schedule !== undefined && isUnscoped && ['plan', 'check', 'rehearse', 'run', 'approve'].includes(command)
    ? [...argv, '--schedule', schedule]
    : argv;
}

/** Picks the options of the run request that the simulated service is started with. */
function listForwardedOptions(request: string): readonly string[] {
  return request.split(' ').filter(
    (word, index, words) =>
      // The targets come before all options.
      words.slice(0, index + 1).every((one) => /^[^-]/.test(one)) ||
      ['--now', '--reboot-only', '--no-save', '--no-reboot', '--pause-after-first-node'].includes(word) ||
      [word, words[index - 1]].some((one) =>
        [
          '--accept',
          '--node',
          '--stage',
          '--schedule',
          '--drain',
          '--plan',
          '--rollback',
          '--package',
          '--replace',
          '--rollback-guest',
          '--snapshot',
        ].includes(one ?? ''),
      ),
  );
}

function stream(write: (text: string) => void): NodeJS.WriteStream {
  return {
    on: () => undefined,
    off: () => undefined,
    columns: 100,
    write: (text: string) => (write(text), true),
  } as unknown as NodeJS.WriteStream;
}
