/** Simulates `vzdump VMID... [OPTIONS]`: its options, its task and the lock that lets one vzdump run on a node (recording `vzdump-ct-stop`). */
import { parseRetention } from '../../cluster/retention.ts';
import type { SimTask } from '../../cluster/tasks.ts';
import { BackupError, GuestBackup, isBackupStorageOnline, killedMessage, resolveBackupMode, signalMessage } from '../../guests/backup.ts';
import type { BackupRequest, BackupWorker } from '../../guests/backup.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { failIfPmxcfsDown } from '../cluster/pmxcfs-down.ts';
import { parseGuestCommandArgs, type GuestCommandArgs } from './guest-command.ts';

type Options = GuestCommandArgs['options'];

const knownOptions =
  /^(bwlimit|compress|ionice|lockwait|mode|node|notes-template|notification-mode|protected|prune-backups|quiet|remove|script|stdexcludes|stop|storage|tmpdir|vmid)$/;
const suffixByCompression: Readonly<Record<string, string>> = { 1: 'lzo', gzip: 'gz', lzo: 'lzo', zstd: 'zst' };
const defaultLockWaitMinutes = 180;
const lockPollMs = 2_000;

export function simulateVzdump(process: SimProcess): number | Promise<number> {
  const { world, node } = process;
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  const { operands, options } = parseGuestCommandArgs(['vzdump', '', ...process.argv.slice(1)]);
  const unknown = Object.keys(options).find((name) => !knownOptions.test(name));
  if (unknown !== undefined) return process.fail(255, `Unknown option: ${unknown}`, '400 unable to parse option');
  if (options['stop'] === '1') for (const [task, stop] of world.backups.stopByTask) if (task.node === node.name) stop();
  // vzdump ends without a task or a message if all guests are on other nodes. An unknown VMID fails later.
  const vmids = [...operands, ...(options['vmid']?.split(',') ?? [])]
    .map(Number)
    .filter((vmid) => (world.guests.find(vmid)?.node ?? node.name) === node.name);
  if (vmids.length === 0 || (options['node'] ?? node.name) !== node.name) return 0;
  const request = parseRequest(process, options);
  for (const guest of vmids.flatMap((vmid) => world.guests.find(vmid) ?? [])) {
    const interrupts = guest.up && resolveBackupMode(world, guest, request.mode) !== 'snapshot';
    world.log.recordCommand({ action: 'backup', storage: request.storage, interrupts, ...guest.commandTarget });
  }
  return runTask(process, vmids, request, Number(options['lockwait'] ?? defaultLockWaitMinutes) * 60_000);
}

/** Like the real tool, it writes uncompressed to `local` and prunes with the storage's retention, unless it is told otherwise. */
function parseRequest({ world }: SimProcess, options: Options): BackupRequest {
  const { storage = 'local', mode } = options;
  return {
    storage,
    mode: mode === 'stop' || mode === 'suspend' ? mode : 'snapshot',
    compression: suffixByCompression[options['compress'] ?? '0'],
    notesTemplate: options['notes-template'],
    isProtected: options['protected'] === '1',
    retention: parseRetention(options['prune-backups'] ?? world.storages.find(storage)?.pruneBackups),
    prunes: options['remove'] !== '0',
    owner: world.log.isOperatorTyping ? 'user' : 'proxroll',
  };
}

async function runTask(process: SimProcess, vmids: readonly number[], request: BackupRequest, lockWaitMs: number): Promise<number> {
  const { world, node } = process;
  const task = world.tasks.start(node, 'vzdump', vmids.length === 1 ? `${vmids[0] ?? ''}` : '');
  const worker = createWorker(process, task);
  process.syslog(`<${task.user}> starting task ${task.upid}`);
  // A node runs `vzdump -stop` when it begins to shut down.
  const stopListening = world.log.listen(({ event }) => {
    if (event.type === 'node.asked-to-reboot' && event.node === node.name) world.backups.stopByTask.get(task)?.();
  });
  let status = 'OK';
  try {
    checkStorage(worker, request.storage);
    await acquireNodeLock(worker, task, lockWaitMs);
    worker.log(`INFO: starting new backup job: ${process.argv.join(' ')}`);
    await backUpGuests(worker, vmids, request);
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    status = error.message;
  }
  stopListening();
  world.backups.stopByTask.delete(task);
  world.backups.waiting.delete(task);
  if (task.status !== undefined) return 255;
  world.tasks.end(task, status);
  if (status !== 'OK') process.err(status);
  process.syslog(`<${task.user}> end task ${task.upid} ${status}`);
  return status === 'OK' ? 0 : 255;
}

/** `systemctl stop` returns only after a process has cleaned up, so nothing takes time once a signal has arrived. */
function createWorker(process: SimProcess, task: SimTask): BackupWorker {
  const { world, node } = process;
  let isStopped = false;
  let interrupt: (() => void) | undefined;
  const stop = (): void => {
    isStopped = true;
    interrupt?.();
  };
  process.onKill = stop;
  world.backups.stopByTask.set(task, stop);
  return {
    world,
    node,
    log: (line) => {
      if (task.status !== undefined) return;
      task.log.push(line);
      process.out(line);
    },
    sleep: (ms) =>
      new Promise((resolve, reject) => {
        if (isStopped) return resolve();
        const wake = (): void => void (node.hung ? node.deferredTimers.push(wake) : resolve());
        const cancel = Number.isFinite(ms) ? world.timers.after(ms, wake) : undefined;
        interrupt = () => {
          cancel?.();
          reject(new BackupError(signalMessage));
        };
      }),
  };
}

function checkStorage({ world, node }: BackupWorker, id: string): void {
  const storage = world.storages.find(id);
  if (storage === undefined) throw new BackupError(`could not get storage information for '${id}': storage '${id}' does not exist`);
  if (!storage.content.includes('backup')) throw new BackupError(`can't use storage '${id}' for backups - wrong content type`);
  if (!isBackupStorageOnline(world, id, node)) throw new BackupError(`could not activate storage '${id}': storage '${id}' is not online`);
}

async function acquireNodeLock(worker: BackupWorker, task: SimTask, waitMs: number): Promise<void> {
  const { tasks, backups, timers } = worker.world;
  const isHeld = (): boolean =>
    tasks.all.some(
      (other) => other.type === 'vzdump' && other.node === task.node && other.status === undefined && !backups.waiting.has(other),
    );
  const untilMs = timers.now() + waitMs;
  backups.waiting.add(task);
  if (isHeld()) {
    if (waitMs === 0) throw new BackupError("can't acquire lock '/var/run/vzdump.lock' (wait = 0)");
    worker.log('INFO: trying to get global lock - waiting...');
    while (isHeld()) {
      if (timers.now() >= untilMs) throw new BackupError("can't acquire lock '/var/run/vzdump.lock' - got timeout");
      await worker.sleep(lockPollMs);
    }
    worker.log('INFO: got global lock');
  }
  backups.waiting.delete(task);
}

async function backUpGuests(worker: BackupWorker, vmids: readonly number[], request: BackupRequest): Promise<void> {
  let hasErrors = false;
  for (const vmid of vmids) {
    const guest = worker.world.guests.find(vmid);
    if (guest === undefined) worker.log(`ERROR: Backup of VM ${vmid} failed - unable to find VM '${vmid}'`);
    const error = guest === undefined ? 'not found' : await new GuestBackup(worker, guest, request).run();
    if (error === killedMessage) throw new BackupError(error);
    if (error === signalMessage) {
      worker.log(`ERROR: Backup job failed - ${error}`);
      throw new BackupError(error);
    }
    hasErrors ||= error !== undefined;
  }
  worker.log(`INFO: Backup job finished ${hasErrors ? 'with errors' : 'successfully'}`);
  if (hasErrors) throw new BackupError('job errors');
}
