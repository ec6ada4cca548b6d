/** Simulates `pct restore VMID VOLID` and `qmrestore VOLID VMID`. Only a restore to a free VMID works, which gives a stopped copy. */
import type { SimGuest } from '../../guests/guest.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { parseGuestCommandArgs } from './guest-command.ts';

export function simulateRestore(process: SimProcess): number {
  const { world, node, argv } = process;
  const { verb, operands, options } = parseGuestCommandArgs(argv);
  const kind: SimGuest['kind'] = argv[0] === 'pct' ? 'lxc' : 'qemu';
  const vmid = Number(operands[0]);
  const volid = kind === 'lxc' ? (operands[1] ?? '') : verb;
  if (!Number.isInteger(vmid)) return process.fail(255, '400 Parameter verification failed.', 'vmid: type check failed');
  world.log.recordCommand({ action: 'restore', machine: volid });
  if (world.guests.find(vmid) !== undefined) return process.fail(255, `unable to restore ${vmid} - it already exists`);
  const backup = world.backups.listOn(volid.split(':')[0] ?? '', node.name).find((other) => world.backups.getVolid(other) === volid);
  if (backup?.kind !== kind) return process.fail(255, `volume '${volid}' does not exist`);
  const { storage = 'local' } = options;
  if (!world.storages.availableOn(storage, node)) return process.fail(255, `storage '${storage}' is not online`);
  world.addGuest(vmid, { on: node.name, kind, storage, status: 'stopped', onBoot: false, backup: 'none' });
  return 0;
}
