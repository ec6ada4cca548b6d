/** Simulates `vzdump VMID... [--storage STORAGE]`. Like the real tool, it writes to `local` unless it is given a storage. */
import type { SimProcess } from '../../hosts/process.ts';
import { parseGuestCommandArgs } from './guest-command.ts';

const backupMs = 40_000;

export async function simulateVzdump(process: SimProcess): Promise<number> {
  const { world, node, argv } = process;
  const { verb: first, operands, options } = parseGuestCommandArgs(argv);
  const storage = options['storage'] ?? 'local';
  const content = world.storages.all.find(({ id }) => id === storage)?.content;
  if (content === undefined)
    return process.fail(255, `could not get storage information for '${storage}': storage '${storage}' does not exist`);
  if (!content.includes('backup')) return process.fail(255, `can't use storage '${storage}' for backups - wrong content type`);
  if (!world.storages.availableOn(storage, node))
    return process.fail(255, `could not activate storage '${storage}': storage '${storage}' is not online`);
  process.out(`INFO: starting new backup job: ${argv.join(' ')}`);
  let hasErrors = false;
  // The guests of other nodes are skipped.
  for (const guest of world.guests.on(node.name).filter(({ vmid }) => [first, ...operands].includes(`${vmid}`))) {
    if (guest.lock !== undefined) {
      process.err(`ERROR: Backup of VM ${guest.vmid} failed - ${guest.kind === 'qemu' ? 'VM' : 'CT'} is locked (${guest.lock})`);
      hasErrors = true;
      continue;
    }
    const task = world.tasks.start(node, 'vzdump', `${guest.vmid}`);
    process.out(`INFO: Starting Backup of VM ${guest.vmid} (${guest.kind})`);
    await process.wait(backupMs);
    guest.backupStorage = storage;
    world.tasks.end(task, 'OK');
    process.out(`INFO: Finished Backup of VM ${guest.vmid} (00:00:40)`);
  }
  process.out(`INFO: Backup job finished ${hasErrors ? 'with errors' : 'successfully'}`);
  return hasErrors ? process.fail(255, 'job errors') : 0;
}
