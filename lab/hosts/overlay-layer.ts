/**
 * This file builds the overlay layer that turns the Debian base system into a node or guest: it installs packages, copies the
 * lab's files and enables services. The layer is rebuilt for each run, which takes about 3 s, so it is never stale.
 */
import { rmSync } from 'node:fs';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { run } from '../command.ts';
import type { LabRun } from '../isolation/lab-run.ts';
import type { LabAptRepository } from '../packages/repository.ts';

export const maskedUnits = [
  'console-getty.service',
  'getty.target',
  'apt-daily.timer',
  'apt-daily-upgrade.timer',
  'systemd-networkd.service',
];

export const proxmoxUnits = [
  'pve-cluster',
  'corosync',
  'pvedaemon',
  'pveproxy',
  'pvestatd',
  'pvescheduler',
  'pve-ha-crm',
  'pve-ha-lrm',
  'pve-guests',
];

const enabledUnits = [...proxmoxUnits, 'ssh', 'proxroll-lab-boot', 'proxroll-lab-quorum'];

const unitsWithBootIdDropIn = ['proxroll', 'proxroll-metrics'];

/**
 * A host's uptime starts at up to one second, because `unshare` shifts the clock by whole seconds. Packages that were installed just before
 * the boot would seem to be newer than the boot, and proxroll would reboot the host for them.
 */
const minPackageAgeAtBootMs = 2_000;

export interface OverlayLayerOptions {
  readonly name: string;
  /** The paths of the .deb files to install with dpkg. */
  readonly archives: readonly string[];
  /** The package to mark as manually installed. */
  readonly chosen: string;
  readonly masked: readonly string[];
  readonly enabled: readonly string[];
  /** The programs of the base system that the lab replaces with stubs. */
  readonly standIns: readonly string[];
}

/** Returns the folder of a layer that turns `base` into a Proxmox VE node. */
export async function buildNodeLayer(
  labRun: LabRun,
  base: string,
  repository: LabAptRepository,
  archives: readonly string[],
): Promise<string> {
  const plan = {
    name: 'node',
    archives,
    chosen: 'proxmox-ve',
    masked: maskedUnits,
    enabled: enabledUnits,
    standIns: ['uname', 'timedatectl'],
  };
  return buildOverlayLayer(labRun, base, repository, plan);
}

/** Returns the folder of a new layer to mount on top of `base`. */
export async function buildOverlayLayer(
  labRun: LabRun,
  base: string,
  repository: LabAptRepository,
  plan: OverlayLayerOptions,
): Promise<string> {
  const home = join(labRun.folder, `layer-${plan.name}-${repository.suite}`);
  const [upper, work, root] = [join(home, 'upper'), join(home, 'work'), join(home, 'root')];
  for (const folder of [upper, work, root]) await mkdir(folder, { recursive: true });
  await run(['mount', '-t', 'overlay', '-o', `lowerdir=${base},upperdir=${upper},workdir=${work}`, 'overlay', root]);
  await run(['mount', '-t', 'proc', 'proc', join(root, 'proc')]);
  const runInChroot = (...argv: readonly string[]) => run(['chroot', root, ...argv], { env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' } });

  await cp(fileURLToPath(new URL('../files', import.meta.url)), root, { recursive: true, verbatimSymlinks: true });
  await runInChroot('chown', '-R', 'root:root', '/usr/local/lib/proxroll-lab', '/etc/ssh/sshd_config.d', '/etc/systemd/system');
  await keepLabMountsAcrossSoftReboot(root);
  for (const program of plan.standIns) await installStubProgram(runInChroot, program);
  if (repository.suite === 'bookworm') await exposeBootIdToSandbox(root);
  const folder = join(root, 'tmp/v1');
  await mkdir(folder);
  for (const archive of plan.archives) await cp(archive, join(folder, basename(archive)));
  await runInChroot('sh', '-c', 'dpkg --force-unsafe-io --install /tmp/v1/*.deb && rm -r /tmp/v1');
  const packagesAreOldEnough = delay(minPackageAgeAtBootMs);
  await runInChroot('apt-mark', 'manual', plan.chosen);
  await runInChroot('systemctl', 'mask', ...plan.masked);
  await runInChroot('systemctl', 'enable', ...plan.enabled);

  // The hosts cannot reach the mirror that the base system came from, so apt must not try it.
  await runInChroot('sh', '-c', 'rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*');
  await writeFile(join(root, repository.sources.path), repository.sources.text);
  await runInChroot(
    'sh',
    '-c',
    'rm -f /etc/ssh/ssh_host_* /etc/corosync/corosync.conf && : >/etc/machine-id && mkdir -p /var/log/journal /var/log/proxroll-lab /etc/pve',
  );
  await run(['umount', join(root, 'proc')]);
  await run(['umount', root]);
  await packagesAreOldEnough;
  return upper;
}

/** Replaces the program at its real path instead of shadowing it in PATH, so that callers that use the full path get the stub too. */
async function installStubProgram(runInChroot: (...argv: readonly string[]) => Promise<string>, program: string): Promise<void> {
  const path = `/usr/bin/${program}`;
  await runInChroot('dpkg-divert', '--quiet', '--local', '--rename', '--divert', `${path}.real`, '--add', path);
  // Debian 12 lists some programs under /bin. Without this diversion, an upgrade to Debian 13 would delete the stub as an obsolete file.
  await runInChroot('dpkg-divert', '--quiet', '--local', '--no-rename', '--divert', `/bin/${program}.real`, '--add', `/bin/${program}`);
  await runInChroot('ln', '-s', `/usr/local/lib/proxroll-lab/${program}`, path);
}

/**
 * The lab mounts these folders from outside the host, so they could not be mounted again after a soft reboot. The drop-ins are
 * not in `lab/files`, because systemd escapes a dash with a backslash, which some tools reject in a file name.
 */
async function keepLabMountsAcrossSoftReboot(root: string): Promise<void> {
  for (const unit of ['etc-pve', 'etc-pve-', 'run-proxroll\\x2dlab', 'run-qemu\\x2dserver']) {
    const folder = join(root, `etc/systemd/system/${unit}.mount.d`);
    await mkdir(folder);
    await writeFile(join(folder, 'lab.conf'), '[Unit]\nDefaultDependencies=no\n');
  }
}

/**
 * systemd-nspawn gives a host its boot id by mounting a file over the kernel's. In systemd 252, but not in 257,
 * ProtectKernelTunables= hides that mount and exposes the boot id of the lab's machine, which never changes. Real nodes have no
 * such mount.
 */
async function exposeBootIdToSandbox(root: string): Promise<void> {
  for (const unit of unitsWithBootIdDropIn) {
    const folder = join(root, `etc/systemd/system/${unit}.service.d`);
    await mkdir(folder);
    await writeFile(join(folder, 'lab.conf'), '[Service]\nBindReadOnlyPaths=/run/boot-id:/proc/sys/kernel/random/boot_id\n');
  }
}

/** Undoes `exposeBootIdToSandbox` for a host that was upgraded to Debian 13, whose systemd cannot start a unit with that drop-in. */
export function removeBootIdDropIns(root: string): void {
  for (const unit of unitsWithBootIdDropIn) rmSync(join(root, `etc/systemd/system/${unit}.service.d/lab.conf`), { force: true });
}
