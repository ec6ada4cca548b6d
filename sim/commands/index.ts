/** The simulated commands, by program. One file for each of them or for a few that are twins. */
import type { Argv } from '../../src/ports/shell.ts';
import type { Program } from '../process.ts';
import type { CommandResult } from '../running.ts';
import { never } from '../store.ts';
import type { Cluster } from '../cluster.ts';
import { aptGet } from './apt-get.ts';
import { apk } from './apk.ts';
import { aptConfig } from './apt-config.ts';
import { aptMark } from './apt-mark.ts';
import { awk } from './awk.ts';
import { bootctl, grubEditenv, grubReboot } from './boot-entry.ts';
import { cat } from './cat.ts';
import { ceph } from './ceph.ts';
import { corosyncCfgtool } from './corosync-cfgtool.ts';
import { corosyncQuorumtool } from './corosync-quorumtool.ts';
import { df } from './df.ts';
import { dkms } from './dkms.ts';
import { dmesg } from './dmesg.ts';
import { docker } from './docker.ts';
import { pacman, zypper } from './counted.ts';
import { dnf, rpm } from './dnf.ts';
import { dpkg } from './dpkg.ts';
import { dpkgQuery } from './dpkg-query.ts';
import { timeout } from './exporters.ts';
import { find } from './find.ts';
import { findmnt } from './findmnt.ts';
import { install, mkdir, mv, rm, rmdir, tee, touch } from './files.ts';
import { getent } from './getent.ts';
import { grep } from './grep.ts';
import { haManager } from './ha-manager.ts';
import { head } from './head.ts';
import { busctl, date, hostname, timedatectl, trueProgram, uname } from './host.ts';
import { ip } from './ip.ts';
import { kexec } from './kexec.ts';
import { journalctl } from './journalctl.ts';
import { lsblk } from './lsblk.ts';
import { openssl, runuser } from './openssl.ts';
import { od } from './od.ts';
import { pct } from './pct.ts';
import { perl } from './perl.ts';
import { btrfs, omvRpc, smartctl, smbstatus, udevadm } from './file-server.ts';
import { proxmoxBackupDebug, proxmoxBackupManager } from './proxmox-backup-manager.ts';
import { proxmoxBootTool } from './proxmox-boot-tool.ts';
import { env } from './pvesr.ts';
import { pveFirewall } from './pve-firewall.ts';
import { pvecm } from './pvecm.ts';
import { pvenode } from './pvenode.ts';
import { pvesh } from './pvesh.ts';
import { ps } from './ps.ts';
import { pveversion } from './pveversion.ts';
import { qm } from './qm.ts';
import { sh } from './sh.ts';
import { ls, netstat, tail } from './small-system.ts';
import { ss } from './ss.ts';
import { stat } from './stat.ts';
import { systemctl } from './systemctl.ts';
import { systemdRun } from './systemd-run.ts';
import { needrestart } from './needrestart.ts';
import { zpool } from './zpool.ts';

export const programs: Readonly<Record<string, Program | undefined>> = {
  apk,
  'apt-get': aptGet,
  'apt-config': aptConfig,
  'apt-mark': aptMark,
  awk,
  bootctl,
  btrfs,
  busctl,
  cat,
  ceph,
  'corosync-cfgtool': corosyncCfgtool,
  'corosync-quorumtool': corosyncQuorumtool,
  date,
  df,
  dkms,
  dmesg,
  dnf,
  docker,
  dpkg,
  'dpkg-query': dpkgQuery,
  env,
  find,
  findmnt,
  getent,
  grep,
  'grub-editenv': grubEditenv,
  'grub-reboot': grubReboot,
  'ha-manager': haManager,
  head,
  hostname,
  ip,
  journalctl,
  install,
  kexec,
  ls,
  lsblk,
  mkdir,
  mv,
  netstat,
  od,
  'omv-rpc': omvRpc,
  openssl,
  pacman,
  pct,
  perl,
  'proxmox-backup-debug': proxmoxBackupDebug,
  'proxmox-backup-manager': proxmoxBackupManager,
  'proxmox-boot-tool': proxmoxBootTool,
  ps,
  'pve-firewall': pveFirewall,
  pvecm,
  pvenode,
  pvesh,
  pveversion,
  qm,
  rm,
  rmdir,
  rpm,
  runuser,
  sh,
  smartctl,
  smbstatus,
  ss,
  stat,
  systemctl,
  'systemd-run': systemdRun,
  tail,
  tee,
  timedatectl,
  timeout,
  touch,
  true: trueProgram,
  udevadm,
  uname,
  needrestart,
  zpool,
  zypper,
};

/**
 * Runs one command on a host of the world, without the time it takes to get there and to start.
 * @param killed when it fires, the program gets the signal that ends it
 * @returns never, when the host is dark or goes dark before the command has ended
 */
export function runCommand(world: Cluster, hostName: string, argv: Argv, stdin = '', killed?: AbortSignal): Promise<CommandResult> {
  const node = world.findNode(hostName);
  if (node === undefined) return never();
  return world.execute(node, argv, stdin, (process) => killed?.addEventListener('abort', () => process.end('signal'), { once: true }));
}
