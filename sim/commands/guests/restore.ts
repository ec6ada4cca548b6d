/**
 * Simulates `pct restore`, `qmrestore` and `qm create --archive`, following `create_vm` in pve-container 6.1.10 and qemu-server 9.2.6. A
 * restore to a free VMID gives a stopped copy at once. With `--force`, it deletes the guest's volumes before it extracts anything:
 *
 * - A container loses every own volume that its configuration names. After a failure, its configuration and firewall rules are deleted too.
 * - A VM loses the own disks whose keys are in the archive. After a failure, its configuration has no disks.
 *
 * A process that is killed or loses power cleans nothing up.
 */
import type { BackupContent, SimBackup } from '../../cluster/backups.ts';
import { isBackupStorageOnline, signalMessage, killedMessage } from '../../guests/backup.ts';
import { getVolumeId, isOwnDisk, listOwnDisks, writeGuestConfig } from '../../guests/guest-config.ts';
import { parseConfigText, type SimGuest, type SimGuestDisk } from '../../guests/guest.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { GiB } from '../../world/spec.ts';
import { allocateDisk, freeDisk, getDiskDataBytes } from '../storage/guest-volumes.ts';
import { failIfGuestActionRefused, parseGuestCommandArgs, runAsGuestTask, type GuestCommandArgs } from './guest-command.ts';
import { isLastStateSaved } from './snapshots.ts';

interface Restore {
  readonly process: SimProcess;
  readonly guest: SimGuest;
  readonly backup: SimBackup;
  readonly options: GuestCommandArgs['options'];
}

function findBackup({ world, node }: SimProcess, volid: string): SimBackup | undefined {
  const [storage = ''] = volid.split(':');
  if (!isBackupStorageOnline(world, storage, node)) return undefined;
  return world.backups.listOn(storage, node.name).find((other) => world.backups.getVolid(other) === volid);
}

/** Simulates `pvesm extractconfig`. The configuration is at the start of an archive, so a truncated one has it too. */
export function printArchivedConfig(process: SimProcess, volid: string): number {
  const backup = findBackup(process, volid);
  if (backup === undefined) return process.fail(255, `volume '${volid}' does not exist`);
  const { config, disks } = backup.content;
  const map = backup.kind === 'qemu' ? disks.map(({ key, storage }) => `#qmdump#map:${key}:drive-${key}:${storage}:raw:\n`) : [];
  process.out(config + map.join(''));
  return 0;
}

export function simulateRestore(process: SimProcess): number | Promise<number> {
  const { world, node, argv } = process;
  const { verb, operands, options } = parseGuestCommandArgs(argv);
  const kind: SimGuest['kind'] = argv[0] === 'pct' ? 'lxc' : 'qemu';
  const vmid = Number(operands[0]);
  const volid = kind === 'lxc' ? (operands[1] ?? '') : (options['archive'] ?? verb);
  if (!Number.isInteger(vmid)) return process.fail(255, '400 Parameter verification failed.', 'vmid: type check failed');
  world.log.recordCommand({ action: 'restore', machine: volid, targetVmid: vmid });
  const guest = world.guests.find(vmid);
  if (guest !== undefined && (options['force'] !== '1' || guest.kind !== kind || guest.node !== node.name))
    return process.fail(255, `unable to restore ${vmid} - it already exists`);
  const backup = findBackup(process, volid);
  if (backup?.kind !== kind) return process.fail(255, `volume '${volid}' does not exist`);
  if (guest !== undefined) return restoreOverGuest({ process, guest, backup, options });
  const { storage = 'local' } = options;
  if (!world.storages.availableOn(storage, node)) return process.fail(255, `storage '${storage}' is not online`);
  world.addGuest(vmid, { on: node.name, kind, storage, status: 'stopped', onBoot: false, backup: 'none' });
  return 0;
}

function restoreOverGuest(restore: Restore): number | Promise<number> {
  const { process, guest } = restore;
  const { world, node } = process;
  const refusal = failIfGuestActionRefused(process, guest, 255);
  if (refusal !== undefined) return refusal;
  const prefix = `unable to restore ${guest.kind === 'qemu' ? 'VM' : 'CT'} ${guest.vmid} -`;
  if (guest.up) return process.fail(255, `${prefix} it is running`);
  if (guest.given('protection') === '1') return process.fail(255, `${prefix} protection mode enabled`);
  return runAsGuestTask(process, undefined, async () => {
    const task = world.tasks.start(node, guest.kind === 'qemu' ? 'qmrestore' : 'vzrestore', `${guest.vmid}`);
    task.log.push(formatSourceLine(guest, world.backups.getVolid(restore.backup)));
    world.log.record({ type: 'restore.began', vmid: guest.vmid, title: guest.title, wasUnderHa: world.ha.manages(guest) });
    const error = await (guest.kind === 'lxc' ? restoreContainer(restore) : restoreVm(restore));
    if (task.status === undefined) world.tasks.end(task, error === undefined ? 'OK' : `${prefix} ${error}`);
    return task.status ?? killedMessage;
  });
}

function formatSourceLine({ kind }: SimGuest, volid: string): string {
  const [, archive = ''] = volid.split(':backup/');
  if (kind === 'lxc') return `restoring '${volid}' now..`;
  return archive.startsWith('vm/')
    ? `restore proxmox backup image: /usr/bin/pbs-restore --repository root@pam@pbs:store ${archive} drive-scsi0.img.fidx /dev/pve/disk`
    : `restore vma archive: zstd -q -d -c /var/lib/vz/dump/${archive} | vma extract -v -r /var/tmp/vzdumptmp1.fifo - /var/tmp/vzdumptmp1`;
}

const volumeKeyPattern = /^(rootfs|(mp|unused|ide|sata|scsi|virtio|efidisk|tpmstate)\d+)$/;

function formatLine(disk: SimGuestDisk, archivedValue: string): string {
  const options = archivedValue.split(',').filter((part, index) => index > 0 && !part.startsWith('size='));
  return [getVolumeId(disk), ...options, `size=${disk.bytes / GiB}G`].join(',');
}

/** With `--rootfs`, only the given mount points exist afterwards. Without it, a volume that the backup lacks is made again, empty. */
async function restoreContainer(restore: Restore): Promise<string | undefined> {
  const { process, guest, backup, options } = restore;
  const { world } = process;
  const { comments, values: archived } = parseConfigText(backup.content.config);
  const source = options['rootfs'] === undefined ? archived : options;
  const mounts = Object.entries(source).filter(([key]) => /^(rootfs|mp\d+)$/.test(key));
  const lines = Object.fromEntries(Object.entries(archived).filter(([key]) => !volumeKeyPattern.test(key)));
  const made: SimGuestDisk[] = [];
  const old = guest.disks.filter((disk) => isOwnDisk(guest, disk));
  for (const [key, value] of mounts) {
    lines[key] = value;
    if (value.startsWith('/')) continue;
    const storage = source === options ? (value.split(':')[0] ?? '') : (options['storage'] ?? 'local');
    const gib = Number((source === options ? /:([\d.]+)/ : /size=(\d+)G/).exec(value)?.[1]);
    const disk = allocateDisk(process, guest, { key, storage, bytes: gib * GiB });
    made.push(disk);
    lines[key] = formatLine(disk, value);
  }
  for (const disk of old) freeDisk(process, guest, disk);
  writeGuestConfig(world, guest, 'lock: create\n');
  guest.mountedInBoot = process.node.bootId;
  const error = await extract(restore, made);
  if (error === killedMessage) return error;
  guest.mountedInBoot = undefined;
  if (error === undefined) {
    if (world.storages.find(backup.storage)?.type === 'pbs') restoreVolumeRoots(guest, backup, made);
    restoreFirewall(restore);
    return writeRestoredConfig(restore, comments, lines);
  }
  for (const disk of made) freeDisk(process, guest, disk);
  if (world.pmxcfs.remove(process.node, getFirewallPath(guest)) === 'ok') world.guests.delete(guest);
  return error;
}

/** A backup server's client does this. `tar --skip-old-files` does not, because the mounted roots exist already. */
function restoreVolumeRoots(guest: SimGuest, { content }: SimBackup, disks: readonly SimGuestDisk[]): void {
  for (const disk of disks) {
    const archived = content.disks.find(({ key }) => key === disk.key);
    const root = archived && content.volumeRoots.get(getVolumeId(archived));
    if (root !== undefined) guest.volumeRoots.set(getVolumeId(disk), root);
  }
}

/** A disk with `backup=0` becomes a comment. The rescan at the end, which a lock prevents, adds the VM's other volumes as unused. */
async function restoreVm(restore: Restore): Promise<string | undefined> {
  const { process, guest, backup, options } = restore;
  const { world } = process;
  const { comments, values: lines } = parseConfigText(backup.content.config);
  const cloudInit = Object.entries(lines).find(([, value]) => value.includes('-cloudinit'));
  const keys = [...backup.content.disks.map(({ key }) => key), cloudInit?.[0]];
  restoreFirewall(restore);
  for (const disk of listOwnDisks(guest)) if (guest.disks.includes(disk) && keys.includes(disk.key)) freeDisk(process, guest, disk);
  writeGuestConfig(world, guest, 'memory: 128\n');
  const cloudInitId = cloudInit?.[1].split(',')[0];
  if (listOwnDisks(guest).some((disk) => getVolumeId(disk) === cloudInitId)) return `volume '${cloudInitId}' already exists`;
  const made = backup.content.disks.map((disk) => allocateDisk(process, guest, { ...disk, storage: options['storage'] ?? disk.storage }));
  const error = await extract(restore, made);
  if (error !== undefined && error !== killedMessage) for (const disk of made) freeDisk(process, guest, disk);
  if (error !== undefined) return error;
  for (const disk of made) lines[disk.key] = formatLine(disk, lines[disk.key] ?? '');
  if (lines['vmgenid'] !== undefined)
    lines['vmgenid'] = `00000000-0000-4000-8000-${`${Math.floor(world.timers.now() / 1000)}`.padStart(12, '0')}`;
  const excluded = Object.entries(lines).filter(([key, value]) => volumeKeyPattern.test(key) && value.includes('backup=0'));
  const others = options['lock'] === undefined ? guest.detachedDisks.filter((disk) => !made.includes(disk)) : [];
  const kept = Object.entries(lines).filter(([key]) => !excluded.some(([other]) => other === key));
  const unused = others.map((disk, index) => [`unused${index}`, getVolumeId(disk)] as const);
  const allComments = comments + excluded.map(([key, value]) => `#${key}%3A ${value}\n`).join('');
  return writeRestoredConfig(restore, allComments, Object.fromEntries([...kept, ...unused]));
}

function writeRestoredConfig(
  { process, guest, options }: Restore,
  comments: string,
  lines: Readonly<Record<string, string>>,
): string | undefined {
  if (!process.world.corosync.quorate(process.node)) return `unable to open file '/etc/pve/${guest.configPath}.tmp.1' - Permission denied`;
  const overrides = Object.entries(options).filter(([key]) => key === 'lock' || key === 'onboot');
  const all = Object.entries({ ...lines, ...Object.fromEntries(overrides) }).sort(([a], [b]) => (a < b ? -1 : 1));
  writeGuestConfig(process.world, guest, comments + all.map(([key, value]) => `${key}: ${value}\n`).join(''));
  return undefined;
}

function getFirewallPath({ vmid }: SimGuest): string {
  return `firewall/${vmid}.fw`;
}

function restoreFirewall({ process, guest, backup: { content } }: Restore): void {
  if (content.firewall !== undefined) process.world.pmxcfs.write(process.node, getFirewallPath(guest), content.firewall);
}

const defaultRestoreMs = 40_000;
const extractionSteps = 8;

/** Returns the error, which is `killedMessage` if the process is dead. */
async function extract(restore: Restore, disks: readonly SimGuestDisk[]): Promise<string | undefined> {
  const { process, guest, backup } = restore;
  const { world, node } = process;
  const { boots } = node;
  const fault = guest.restoreFaults[0] === 'refuses-owners' ? undefined : guest.restoreFaults.shift();
  const volumes = disks.flatMap((disk) => {
    const restored = guest.restoredVolumes.get(getVolumeId(disk));
    return restored === undefined || !backup.content.disks.some(({ key }) => key === disk.key) ? [] : [{ disk, restored }];
  });
  const damaged = new Set<SimGuestDisk>();
  for (let step = 1; step <= extractionSteps; step++) {
    const isHalfway = step === extractionSteps / 2;
    const ms = isHalfway && fault === 'hangs' ? 365 * 86_400_000 : (guest.spec.backupMs ?? defaultRestoreMs) / extractionSteps;
    if (!(await process.wait(ms))) return node.power === 'off' || node.boots !== boots ? killedMessage : signalMessage;
    if (isHalfway && fault === 'is-killed') return killedMessage;
    if (isHalfway && (fault === 'is-truncated' || backup.isCorrupt === true))
      return failExtraction(process, 'zstd: Read error (39) : premature end');
    if (!isBackupStorageOnline(world, backup.storage, node)) return failExtraction(process, 'zstd: Read error: Input/output error');
    for (const { disk, restored } of volumes) {
      const bytes = getDiskDataBytes(process, guest, disk) / extractionSteps;
      restored.writtenBytes += bytes;
      if (world.storages.write(disk.storage, node, bytes, 'volume')) continue;
      if (guest.kind === 'qemu' || disk.volume.startsWith('subvol-'))
        return failExtraction(process, 'write error: No space left on device');
      // The writes to a container's raw volume fail only in the kernel, and the restore succeeds (seen with pve-container 6.1.10).
      node.kernelErrors = [...node.kernelErrors, 'I/O error, dev loop0, sector 2048 op 0x1:(WRITE)'];
      damaged.add(disk);
    }
  }
  const goBack = prepareGoingBack(process, guest, backup.content, backup.atMs);
  for (const [index, { disk, restored }] of volumes.entries()) {
    restored.isComplete = !damaged.has(disk);
    if (restored.isComplete) world.contents.getContent(guest, disk).replace(backup.writes?.get(disk.key));
    restored.onAttached = () => {
      restored.isInUse = true;
      if (index === 0) goBack();
    };
  }
  return undefined;
}

function failExtraction(process: SimProcess, line: string): string {
  process.err(line);
  return "command 'extract' failed: exit code 2";
}

function prepareGoingBack(process: SimProcess, guest: SimGuest, { restoreSystem }: BackupContent, atMs: number): () => void {
  const { log, ha } = process.world;
  const { vmid, title } = guest;
  return () => {
    if (!log.isOperatorTyping) log.recordCommand({ action: 'rollback', ...guest.commandTarget });
    const facts = { wasUnderHa: ha.manages(guest), lostMs: guest.changedAtMs - atMs, isSaved: isLastStateSaved(process, guest) };
    log.record({ type: 'guest.went-back', vmid, title, wasWell: false, ...facts });
    restoreSystem?.();
    guest.isFreshlyRolledBack = true;
  };
}

/** Runs `restoreScript` of the product. `test/stages/os-patching/clients/restore-script.test.ts` runs the real one. */
export async function simulateRestoreScript(process: SimProcess): Promise<number> {
  const { world, node } = process;
  const [, , , , configPath = '', copyPath = '', , diskless = '', roots = '', program = 'true', ...args] = process.argv;
  const [config = '', copy = ''] = [configPath, copyPath].map((path) => path.slice('/etc/pve/'.length));
  const syncLeftMs = (world.guests.find(Number(/(\d+)\.conf$/.exec(config)?.[1]))?.replicatesUntilMs ?? 0) - world.timers.now();
  if (syncLeftMs > 0 && (!(await process.wait(Math.min(syncLeftMs, 300_000))) || syncLeftMs > 300_000))
    return process.fail(1, 'error: a replication or migration of the guest is running');
  const text = world.pmxcfs.read(node, config);
  if (text === undefined || text !== world.pmxcfs.read(node, copy))
    return process.fail(1, "error: the guest's configuration has just been changed");
  const errno = world.pmxcfs.write(node, config, `${diskless}\n`);
  if (errno !== 'ok') return process.fail(1, `restore: cannot create ${configPath}: ${errno}`);
  if ((await simulateRestore(Object.assign(process, { argv: [program, ...args] as const }))) === 0)
    return roots === '' ? 0 : simulateVolumeRootsScript(process);
  if (node.alive && world.pmxcfs.read(node, config) === undefined) world.pmxcfs.write(node, config, 'lock: create\n');
  return 1;
}

/** `test/stages/os-patching/clients/volume-roots.test.ts` runs the real script. */
function simulateVolumeRootsScript(process: SimProcess): number {
  const [, , vmid, volid = ''] = process.argv;
  const [guest, backup] = [process.world.guest(Number(vmid)), findBackup(process, volid)];
  if (backup === undefined) return process.fail(1, `volume '${volid}' does not exist`);
  if (guest.restoreFaults[0] === 'refuses-owners' && guest.restoreFaults.shift() !== undefined)
    return process.fail(1, 'error: the owners and permissions of its mount points could not be set: tar: .: Cannot change ownership');
  restoreVolumeRoots(guest, backup, guest.disks);
  return 0;
}

/** Simulates `umount --recursive /var/lib/lxc/VMID/rootfs`. */
export function simulateUmount(process: SimProcess): number {
  const path = process.argv.at(-1) ?? '';
  const guest = process.world.guests.findIncludingDeleted(Number(/^\/var\/lib\/lxc\/(\d+)\/rootfs$/.exec(path)?.[1]));
  if (guest?.mountedInBoot !== process.node.bootId) return process.fail(1, `umount: ${path}: not mounted`);
  guest.mountedInBoot = undefined;
  return 0;
}
