/** PVE's tasks: what `/cluster/tasks` lists, with the ids it gives them. */
import type { SimNode } from '../hosts/node.ts';
import type { SimTimers } from '../runtime/timers.ts';

export interface SimTask {
  readonly upid: string;
  readonly node: string;
  readonly pid: number;
  readonly pstart: number;
  readonly type: string;
  readonly id: string;
  readonly user: string;
  readonly startedAtS: number;
  endedAtS: number | undefined;
  /** `OK`, or the error's free text; missing while it runs. */
  status: string | undefined;
  /** What it wrote, line by line; its end is the last one. */
  readonly log: string[];
}

/** A node broadcasts its running tasks and so many of the ended ones. */
const broadcastTasksPerNode = 25;

export class SimTasks {
  readonly all: SimTask[] = [];
  readonly #timers: SimTimers;
  #follower: ((task: SimTask) => void) | undefined;

  constructor(timers: SimTimers) {
    this.#timers = timers;
  }

  start(node: SimNode, type: string, id: string, user = 'root@pam'): SimTask {
    const now = this.#timers.now();
    const pid = node.nextPid();
    const pstart = Math.floor((now - node.bootedAtMs) / 10);
    const startedAtS = Math.floor(now / 1000);
    const upid = `UPID:${node.name}:${hex8(pid)}:${hex8(pstart)}:${hex8(startedAtS)}:${type}:${id}:${user}:`;
    const task: SimTask = {
      upid,
      node: node.name,
      pid,
      pstart,
      type,
      id,
      user,
      startedAtS,
      endedAtS: undefined,
      status: undefined,
      log: [],
    };
    this.all.push(task);
    const follower = this.#follower;
    this.#follower = undefined;
    follower?.(task);
    return task;
  }

  /** Does something that begins a task, and tells of it before that task does anything. */
  following<T>(follower: (task: SimTask) => void, begin: () => T): T {
    this.#follower = follower;
    try {
      return begin();
    } finally {
      this.#follower = undefined;
    }
  }

  end(task: SimTask, status: string): void {
    if (task.status !== undefined) return;
    task.status = status;
    task.log.push(...(status === 'OK' ? ['TASK OK'] : ['', `TASK ERROR: ${status}`]));
    task.endedAtS = Math.floor(this.#timers.now() / 1000);
  }

  /** What the node was doing ends without a verdict when its power goes. */
  nodeDown(node: string): void {
    for (const task of this.all) if (task.node === node) this.end(task, 'unexpected status');
  }

  /** As the cluster is told, the newest first. */
  told(nodes: readonly string[]): SimTask[] {
    return nodes.flatMap((node) => {
      const own = this.all.filter((task) => task.node === node).reverse();
      const ended = own.filter((task) => task.status !== undefined).slice(0, broadcastTasksPerNode);
      return [...own.filter((task) => task.status === undefined), ...ended];
    });
  }
}

function hex8(value: number): string {
  return value.toString(16).toUpperCase().padStart(8, '0');
}
