/**
 * The simulated proxroll process on its node. It can be killed at any time and restarted on the same disk, like the real
 * service. It leaves behind exactly what a SIGKILL or a power failure would leave.
 */
import type { Clock } from '../../src/ports/clock.ts';
import type { Ports } from '../../src/ports/ports.ts';
import { wrapHttpWithHooks } from './hooked-http.ts';
import { SimHttp } from './http.ts';
import { createSimHttpRouter, createSimNet } from './net.ts';
import type { SeededRandom } from './random.ts';
import { createSimShell } from './shell.ts';
import type { ShellHooks, SimShell } from './shell.ts';
import { SimDisk, hangForever } from './store.ts';
import type { SimStore } from './store.ts';
import type { SimTimers } from './timers.ts';
import type { VirtualClock } from './virtual-clock.ts';
import type { World } from '../world/world.ts';

export interface SimAgentOptions<T> {
  readonly world: World;
  readonly clock: VirtualClock;
  readonly ownNode: string;
  /** The program to run. It is called again after every restart, and `start` counts from 1. */
  readonly main: (ports: Ports, start: number) => Promise<T>;
  readonly disk?: SimDisk;
  /** The HTTP services that the agent can reach. */
  readonly http?: SimHttp;
  readonly hooks?: readonly ShellHooks[];
  /** Returns the SSH port that the agent is configured to use for a node. */
  readonly getSshPort?: (node: string) => number;
  /** Decides whether a normal exit is final. If it is not, the agent waits to be started again. */
  readonly isOver?: (value: T) => boolean;
  /** Called when a process exits or is killed. */
  readonly onEnd?: (how: 'exited' | 'killed') => void;
  /** The agent restarts this long after its own node has booted. */
  readonly startsAfterBootMs?: number;
}

/** Creates the state folder with the files that earlier runs would have left. */
export function createSimStateFolder({ nodes, spec: { stateFiles = {} } }: World, timers: SimTimers): SimDisk {
  const disk = new SimDisk(timers);
  for (const [path, text] of Object.entries(stateFiles)) disk.files.set(path, text);
  for (const { name, spec } of nodes) if (spec.quickBoots !== undefined) disk.files.set(`quick-boots/${name}`, `${spec.quickBoots}\n`);
  return disk;
}

export class SimAgent<T> {
  readonly disk: SimDisk;
  /** Settles with the result of the first process that is not killed. */
  readonly done: Promise<T>;
  /** The number of shell calls made by all processes together. */
  calls = 0;
  starts = 0;
  #retired = false;
  readonly #options: SimAgentOptions<T>;
  readonly #random: SeededRandom;
  #instance: { shell: SimShell; store: SimStore } | undefined;
  #settle!: { resolve: (value: T) => void; reject: (error: unknown) => void };

  constructor(options: SimAgentOptions<T>) {
    this.#options = options;
    this.#random = options.world.random;
    this.disk = options.disk ?? createSimStateFolder(options.world, options.clock);
    this.done = new Promise((resolve, reject) => (this.#settle = { resolve, reject }));
    const { world, ownNode } = options;
    world.onNodeDown.add((node) => {
      if (node === ownNode) this.kill();
    });
    world.onNodeUp.add((node) => {
      if (node === ownNode) this.startAfter(options.startsAfterBootMs ?? 5_000);
    });
  }

  get ownNode(): string {
    return this.#options.ownNode;
  }

  get alive(): boolean {
    return this.#instance !== undefined;
  }

  start(): void {
    const { world, ownNode, hooks = [], main, isOver, getSshPort = () => 22 } = this.#options;
    if (this.#retired || this.alive || !world.node(ownNode).alive) return;
    this.starts++;
    const counting: ShellHooks = { before: () => void this.calls++ };
    const allHooks = [counting, ...hooks];
    const shell = createSimShell(world, { ownNode, hooks: allHooks, getSshPort });
    const store = this.disk.open();
    const instance = { shell, store };
    this.#instance = instance;
    const web = this.#options.http ?? new SimHttp(world.timers, {}, createSimHttpRouter(world, ownNode));
    const http = wrapHttpWithHooks(web, allHooks, () => this.#instance === instance);
    const ports: Ports = { shell, http, net: createSimNet(world), store, clock: this.#clock(instance), random: this.#random };
    const endProcess = (action: () => void): void => {
      if (this.#instance !== instance) return;
      this.#instance = undefined;
      store.kill();
      this.#options.onEnd?.('exited');
      action();
    };
    main(ports, this.starts).then(
      (value) =>
        endProcess(() => {
          if (isOver?.(value) !== false) this.#settle.resolve(value);
        }),
      (error: unknown) => endProcess(() => this.#settle.reject(error)),
    );
  }

  /** Kills the current process as SIGKILL would. */
  kill(): void {
    const instance = this.#instance;
    this.#instance = undefined;
    instance?.shell.kill();
    instance?.store.kill();
    if (instance !== undefined) this.#options.onEnd?.('killed');
  }

  /** Kills the current process and prevents any restart. */
  retire(): void {
    this.#retired = true;
    this.kill();
  }

  /** How far the clock of the agent's node is ahead of the simulated time. */
  get clockAheadMs(): number {
    const { world, ownNode } = this.#options;
    return world.node(ownNode).clockOffsetMs;
  }

  /** If the node is frozen by then, systemd starts the process once it continues. */
  startAfter(ms: number): void {
    const { world, ownNode } = this.#options;
    world.timers.after(ms, () => {
      const node = world.node(ownNode);
      if (node.hung) node.deferredTimers.push(() => this.start());
      else this.start();
    });
  }

  /** Returns the clock for one process. After that process has died, its sleeps never resolve. */
  #clock(instance: object): Clock {
    const { clock, world, ownNode } = this.#options;
    return {
      now: () => clock.now() + this.clockAheadMs,
      elapsed: () => clock.elapsed(),
      uptime: () => {
        const { bootId, kernelAtMs, bootedAtMs } = world.node(ownNode);
        return { bootId: bootId.split('+')[0] ?? '', uptimeMs: clock.now() - (kernelAtMs ?? bootedAtMs) };
      },
      sleep: (ms, signal) => clock.sleep(ms, signal).then(() => (this.#instance === instance ? undefined : hangForever())),
    };
  }
}
