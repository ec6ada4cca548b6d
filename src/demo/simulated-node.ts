/** Runs proxroll's commands and its service on one node of a simulated cluster. Nothing here can reach a real machine or file. */
import { SimAgent } from '../../sim/runtime/agent.ts';
import { SimHttp } from '../../sim/runtime/http.ts';
import { createSimHttpRouter, createSimNet } from '../../sim/runtime/net.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { createSimShell, type ShellHooks } from '../../sim/runtime/shell.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { buildSimulatedLogins } from '../../sim/services/unifi-controller.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { World } from '../../sim/world/world.ts';
import { createCliActions } from '../cli/actions/cli-actions.ts';
import type { ExitCode } from '../cli/errors/exit-codes.ts';
import type { CliEnvironment } from '../cli/interfaces.ts';
import { runCli } from '../cli/program.ts';
import type { Config } from '../config/schema.ts';
import { createInventoryListener } from '../inventory/run-listener.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { Ports } from '../ports/ports.ts';
import type { Terminal } from '../report/terminal/terminal.ts';
import { patchRunStages } from '../stages/index.ts';
import { inventoryDueMarkerPath } from '../inventory/deferred-refresh.ts';

export interface SimulatedNodeOptions {
  readonly world: WorldSpec;
  /** Adds behaviour that `world` cannot describe. */
  readonly prepareWorld?: (world: World) => void;
  /**
   * The simulated node that runs proxroll. It must not need a reboot, because the demo's web UI would keep running while the node is down.
   */
  readonly node: string;
  readonly config: Config;
  readonly seed: number;
  readonly startMs: number;
  readonly version: string;
  readonly getNextTimerStartMs: (nowMs: number) => number;
  readonly onError: (error: unknown) => void;
}

const answer = (stdout: string) => ({ do: 'answer', answers: [{ exitCode: 0, stdout, stderr: '' }] }) as const;
const unavailable = () => Promise.reject(new Error('this is not available in the demo'));

/** Simulated time only passes while the caller drives `clock`. */
export class SimulatedNode {
  readonly clock: VirtualClock;
  readonly disk: SimDisk;
  readonly #world: World;
  readonly #options: SimulatedNodeOptions;
  #service: SimAgent<ExitCode> | undefined;

  constructor(options: SimulatedNodeOptions) {
    this.#options = options;
    this.clock = new VirtualClock({ startMs: options.startMs });
    this.disk = new SimDisk(this.clock);
    this.#world = new World(options.world, this.clock, new SeededRandom(options.seed));
    options.prepareWorld?.(this.#world);
  }

  get isServiceActive(): boolean {
    return this.#service?.alive === true;
  }

  /** Runs a proxroll command, and returns what it printed to stdout. */
  async runCommand(argv: readonly string[], page?: Partial<CliEnvironment['page']>, onPrint?: (text: string) => void): Promise<string> {
    const [world, { node }] = [this.#world, this.#options];
    const ports: Ports = {
      shell: createSimShell(world, { ownNode: node, hooks: [this.#timer, this.#systemd] }),
      http: new SimHttp(world.timers, {}, createSimHttpRouter(world, node)),
      net: createSimNet(world),
      store: this.disk.open(),
      clock: this.clock,
      random: world.random,
    };
    let output = '';
    await runCli(
      argv,
      this.#buildEnvironment(
        ports,
        (text) => {
          output += text;
          onPrint?.(text);
        },
        page,
      ),
    );
    return output;
  }

  /** Does what `systemctl start proxroll.service` does, and resolves when the service has ended. */
  async startService(): Promise<void> {
    if (this.isServiceActive) return;
    const [, savedArguments = ''] = /^PROXROLL_ARGS=(.*)$/m.exec(this.disk.files.get('request.env') ?? '') ?? [];
    const argv = ['run', '--service', ...savedArguments.split(' ').filter(Boolean)];
    const service = new SimAgent({
      world: this.#world,
      clock: this.clock,
      ownNode: this.#options.node,
      disk: this.disk,
      hooks: [this.#timer],
      main: (ports) =>
        runCli(
          argv,
          this.#buildEnvironment(ports, () => undefined),
        ),
    });
    this.#service = service;
    service.start();
    await service.done.finally(() => service.retire());
    if (this.disk.files.delete(inventoryDueMarkerPath)) await this.runCommand(['updates', '--after-run']);
  }

  /** The service asks for the timer's next start too, when it tells the web UI that it has ended. */
  readonly #timer: ShellHooks = {
    before: ({ commands: [command] }) =>
      command?.argv[0] === 'busctl' ? answer(`t ${this.#options.getNextTimerStartMs(this.clock.now()) * 1000}\n`) : undefined,
  };

  /** Answers commands that concern proxroll's own systemd units, because the simulated hosts do not have these units. */
  readonly #systemd: ShellHooks = {
    before: ({ commands: [command] }) => {
      const line = command?.argv.join(' ') ?? '';
      if (line.startsWith('systemctl show proxroll.service'))
        return answer(`ActiveState=${this.isServiceActive ? 'active' : 'inactive'}\n`);
      if (line !== 'systemctl start proxroll.service') return undefined;
      this.startService().catch(this.#options.onError);
      return answer('');
    },
  };

  #buildEnvironment(ports: Ports, print: (text: string) => void, page: Partial<CliEnvironment['page']> = {}): CliEnvironment {
    const { config, version, onError } = this.#options;
    const runtime = {
      ports,
      config,
      logins: buildSimulatedLogins(config),
      sessions: new Map(),
      version,
      stages: patchRunStages,
      onBug: onError,
    };
    return {
      version,
      clock: ports.clock,
      out: createPipe(print),
      err: createPipe(() => undefined),
      interactive: false,
      startedByTimer: false,
      onInterrupt: () => () => undefined,
      readConfig: () => Promise.resolve({ config }),
      connect: (globals) =>
        Promise.resolve(
          createCliActions(runtime, {
            globals,
            ...omitUndefined({ caller: globals.caller }),
            listener: createInventoryListener(runtime, onError),
            redact: (text) => text,
            warn: onError,
            getStopSignal: () => new AbortController().signal,
            setServiceStatus: () => undefined,
            writeTextfile: unavailable,
            serveMetrics: unavailable,
          }),
        ),
      page: { serve: unavailable, serveDemo: unavailable, readLine: unavailable, login: unavailable, ...page },
      prompt: unavailable,
      loadReceivers: unavailable,
      machineKeys: unavailable,
      openLocalShell: unavailable,
      readText: unavailable,
      writeText: unavailable,
      appendText: unavailable,
      writeBytes: unavailable,
      demo: unavailable,
    };
  }
}

function createPipe(write: (text: string) => void): Terminal {
  return { write, isTerminal: false, colour: false, columns: () => 100, rows: () => 24, onResize: () => () => undefined };
}
