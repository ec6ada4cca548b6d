/** Proxmox VE tasks and their UPIDs, as `/cluster/tasks` lists them. */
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
  /** Both times are read from the clock of the task's node. */
  readonly startedAtS: number;
  endedAtS: number | undefined;
  /** `OK` or an error message. It is `undefined` while the task is running. */
  status: string | undefined;
  /** The lines of the task log. The last line of a finished task is its result. */
  readonly log: string[];
}

/** A node broadcasts all its running tasks and this many finished ones. */
const broadcastTasksPerNode = 25;

export class SimTasks {
  readonly all: SimTask[] = [];
  readonly #timers: SimTimers;
  readonly #nodes = new Map<string, SimNode>();
  readonly #changes = new Map<string, number>();
  #follower: ((task: SimTask) => void) | undefined;

  constructor(timers: SimTimers) {
    this.#timers = timers;
  }

  start(node: SimNode, type: string, id: string, user = 'root@pam'): SimTask {
    const now = this.#timers.now();
    const pid = node.nextPid();
    const pstart = Math.floor((now - node.bootedAtMs) / 10);
    const startedAtS = Math.floor((now + node.clockOffsetMs) / 1000);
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
    this.#changes.set(node.name, this.countChanges(node.name) + 1);
    this.#nodes.set(node.name, node);
    const follower = this.#follower;
    this.#follower = undefined;
    follower?.(task);
    return task;
  }

  /** Calls `begin` and passes the task that it starts to `follower`, before that task does anything. */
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
    this.#changes.set(task.node, this.countChanges(task.node) + 1);
    task.log.push(...(status === 'OK' ? ['TASK OK'] : ['', `TASK ERROR: ${status}`]));
    task.endedAtS = Math.floor((this.#timers.now() + (this.#nodes.get(task.node)?.clockOffsetMs ?? 0)) / 1000);
  }

  /** Returns how often a task has started or ended on the node. */
  countChanges(node: string): number {
    return this.#changes.get(node) ?? 0;
  }

  /** Ends the node's running tasks with `unexpected status`, as a power failure does. */
  nodeDown(node: string): void {
    for (const task of this.all) if (task.node === node) this.end(task, 'unexpected status');
  }

  /** Returns the tasks that the nodes broadcast to the cluster, newest first. */
  listBroadcast(nodes: readonly string[]): SimTask[] {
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
