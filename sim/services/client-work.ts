/** Backup tasks and file writes of a server's clients. They are interrupted if the server goes down. */
import type { SimNode } from '../hosts/node.ts';
import type { SimFileWriter } from './server-state.ts';
import type { ClientWorkSpec } from '../world/spec.ts';
import type { SimEnvironment } from '../world/environment.ts';

export function startClientWork(world: Pick<SimEnvironment, 'timers' | 'log'>, node: SimNode, work: readonly ClientWorkSpec[]): void {
  for (const { task, writer, of, afterMs, forMs } of work) {
    const begin = (): void => {
      // A machine that is shutting down accepts no new connections.
      if (node.power !== 'up') return;
      if (task !== undefined) startBackupTask(world, node, task, of, forMs);
      if (writer !== undefined) startFileWriter(world, node, { user: writer, file: of, beganAtMs: world.timers.now() }, forMs);
    };
    if (afterMs === undefined) begin();
    else world.timers.after(afterMs, begin);
  }
}

/** A task on a datastore in maintenance mode fails immediately. The proxy runs all tasks, so none starts without it. */
function startBackupTask(world: Pick<SimEnvironment, 'timers' | 'log'>, node: SimNode, type: string, id: string, forMs: number): void {
  if (node.failedUnits.includes('proxmox-backup-proxy.service')) return;
  const store = id.split(':')[0] ?? '';
  if ((node.serving.stores.get(store) ?? '') !== '') return;
  const task = { pid: node.nextPid(), startedAtS: Math.floor(world.timers.now() / 1000), type, id };
  node.backupTasks = [...node.backupTasks, task];
  world.timers.after(forMs, () => (node.backupTasks = node.backupTasks.filter((other) => other !== task)));
}

function startFileWriter(world: Pick<SimEnvironment, 'timers' | 'log'>, node: SimNode, writer: SimFileWriter, forMs: number): void {
  if (!node.services.includes('smbd.service')) return;
  node.serving.writers = [...node.serving.writers, writer];
  world.timers.after(forMs, () => (node.serving.writers = node.serving.writers.filter((other) => other !== writer)));
}

/**
 * Interrupts the clients because the machine goes down or its file server stops.
 *
 * @param why The reason to log.
 */
export function interruptClientWork(
  world: Pick<SimEnvironment, 'timers' | 'log'>,
  node: SimNode,
  who: 'all' | 'writers',
  why: string,
): void {
  const lost = [
    ...node.serving.writers
      .filter(({ isIdle }) => isIdle !== true)
      .map(({ user, file, beganAtMs }) => ({ what: `${user} in ${file}`, beganAtMs })),
    ...(who === 'all'
      ? node.backupTasks.map(({ type, id, startedAtS }) => ({ what: `${type} of ${id}`, beganAtMs: startedAtS * 1000 }))
      : []),
  ];
  node.serving.writers = [];
  if (who === 'all') node.backupTasks = [];
  for (const work of lost) world.log.record({ type: 'cut-off', machine: node.name, ...work, why });
}
