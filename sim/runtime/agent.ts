/**
 * One agent on its node, through its deaths: a function given ports, killed without mercy, started again on the same disk as
 * the service would be. What it leaves behind is what a SIGKILL or a power cut leaves.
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
  /** The agent: what it does with its ports. Called again after each death; `start` counts from 1. */
  readonly main: (ports: Ports, start: number) => Promise<T>;
  readonly disk?: SimDisk;
  /** The services it finds on the net; none when there are none. */
  readonly http?: SimHttp;
  readonly hooks?: readonly ShellHooks[];
  /** Asked when a life has ended by itself: whether that was the end. If not, it waits to be started again. */
  readonly isOver?: (value: T) => boolean;
  /** After its own node's boot it is started again so much later. */
  readonly startsAfterBootMs?: number;
}

/** As earlier runs have left it. */
export function createSimStateFolder({ nodes }: World, timers: SimTimers): SimDisk {
  const disk = new SimDisk(timers);
  for (const { name, spec } of nodes) if (spec.quickBoots !== undefined) disk.files.set(`quick-boots/${name}`, `${spec.quickBoots}\n`);
  return disk;
}

export class SimAgent<T> {
  readonly disk: SimDisk;
  /** Settles as the first life that is not cut short does. */
  readonly done: Promise<T>;
  /** Calls across the shell, over all lives. */
  calls = 0;
  starts = 0;
  #retired = false;
  readonly #options: SimAgentOptions<T>;
  readonly #random: SeededRandom;
  #life: { shell: SimShell; store: SimStore } | undefined;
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
    return this.#life !== undefined;
  }

  start(): void {
    const { world, ownNode, hooks = [], main, isOver } = this.#options;
    if (this.#retired || this.alive || !world.node(ownNode).alive) return;
    this.starts++;
    const counting: ShellHooks = { before: () => void this.calls++ };
    const allHooks = [counting, ...hooks];
    const shell = createSimShell(world, { ownNode, hooks: allHooks });
    const store = this.disk.open();
    const life = { shell, store };
    this.#life = life;
    const web = this.#options.http ?? new SimHttp(world.timers, {}, createSimHttpRouter(world, ownNode));
    const http = wrapHttpWithHooks(web, allHooks, () => this.#life === life);
    const ports: Ports = { shell, http, net: createSimNet(world), store, clock: this.#clock(life), random: this.#random };
    const over = (act: () => void): void => {
      if (this.#life !== life) return;
      this.#life = undefined;
      store.kill();
      act();
    };
    main(ports, this.starts).then(
      (value) =>
        over(() => {
          if (isOver?.(value) !== false) this.#settle.resolve(value);
        }),
      (error: unknown) => over(() => this.#settle.reject(error)),
    );
  }

  /** SIGKILL. */
  kill(): void {
    const life = this.#life;
    this.#life = undefined;
    life?.shell.kill();
    life?.store.kill();
  }

  /** It is over: nothing starts it again. */
  retire(): void {
    this.#retired = true;
    this.kill();
  }

  /** Milliseconds its node's clock is ahead of the world's. */
  get clockAheadMs(): number {
    const { world, ownNode } = this.#options;
    return world.node(ownNode).clockOffsetMs;
  }

  startAfter(ms: number): void {
    this.#options.world.timers.after(ms, () => this.start());
  }

  /** The clock as this life sees it; once it is over, no sleep of its ends. */
  #clock(life: object): Clock {
    const { clock } = this.#options;
    return {
      now: () => clock.now() + this.clockAheadMs,
      elapsed: () => clock.elapsed(),
      sleep: (ms, signal) => clock.sleep(ms, signal).then(() => (this.#life === life ? undefined : hangForever())),
    };
  }
}
