/** The table of simulated commands, by program name. Each file implements one program or a few closely related ones. */
import { portProbeScript } from '../../src/stages/os-patching/clients/port-probe.ts';
import type { Argv } from '../../src/ports/shell.ts';
import type { SimProgram } from '../hosts/process.ts';
import type { SimCommandResult } from '../hosts/process-types.ts';
import { hangForever } from '../runtime/store.ts';
import type { SimCluster } from '../cluster/cluster.ts';
import { simulateAptGet } from './packages/apt-get.ts';
import { simulateApk, simulatePidof } from './packages/apk.ts';
import { simulateAptCache } from './packages/apt-cache.ts';
import { simulateAptConfig } from './packages/apt-config.ts';
import { simulateAptMark } from './packages/apt-mark.ts';
import { simulateAwk } from './files/awk.ts';
import { simulateBootctl, simulateGrubEditenv, simulateGrubReboot } from './boot/boot-entry.ts';
import { simulateCat } from './files/cat.ts';
import { simulateCephCommand } from './storage/ceph.ts';
import { simulateCorosyncCfgtool } from './cluster/corosync-cfgtool.ts';
import { simulateCorosyncQuorumtool } from './cluster/corosync-quorumtool.ts';
import { simulateDf } from './storage/df.ts';
import { simulateDkms } from './packages/dkms.ts';
import { simulateDmesg } from './system/dmesg.ts';
import { simulateDocker } from './services/docker.ts';
import { simulatePacman, simulateZypper } from './packages/pacman-zypper.ts';
import { simulateDnf, simulateRpm } from './packages/dnf.ts';
import { simulateDpkg } from './packages/dpkg.ts';
import { simulateDpkgQuery } from './packages/dpkg-query.ts';
import { simulateMetricsProbe } from './services/exporters.ts';
import { simulateFind } from './files/find.ts';
import { simulateShareProbe } from './storage/share-probe.ts';
import { simulateLvcreate, simulateLvmconfig, simulateLvremove } from './storage/lvm.ts';
import { simulateLvs } from './storage/lvs.ts';
import { simulateFindmnt } from './storage/findmnt.ts';
import {
  simulateInstallCommand,
  simulateMkdir,
  simulateMv,
  simulateRm,
  simulateRmdir,
  simulateTee,
  simulateTouch,
} from './files/file-changes.ts';
import { simulateGetent } from './system/getent.ts';
import { simulateGrep } from './files/grep.ts';
import { simulateHaManagerCommand } from './cluster/ha-manager.ts';
import { simulateHead } from './files/head.ts';
import {
  simulateBusctl,
  simulateDateCommand,
  simulateHostname,
  simulateTimedatectl,
  simulateTrueCommand,
  simulateUname,
} from './system/host-info.ts';
import { simulateIpCommand } from './system/ip.ts';
import { simulateKexec } from './boot/kexec.ts';
import { simulateJournalctl } from './system/journalctl.ts';
import { simulateLsblk } from './storage/lsblk.ts';
import { simulateOpenssl, simulateRunuser } from './services/openssl.ts';
import { simulateOd } from './files/od.ts';
import { simulateLxcUnfreeze } from './guests/lxc-unfreeze.ts';
import { simulatePct } from './guests/pct.ts';
import { simulatePerl } from './cluster/perl.ts';
import { simulateBtrfs, simulateOmvRpc, simulateSmartctl, simulateSmbstatus, simulateUdevadm } from './services/file-server.ts';
import { simulateProxmoxBackupDebug, simulateProxmoxBackupManager } from './services/proxmox-backup-manager.ts';
import { simulateProxmoxBootTool } from './boot/proxmox-boot-tool.ts';
import { simulateDrbdsetup, simulateGluster, simulateMultipathd } from './storage/redundant-storage.ts';
import { simulateEnvCommand, simulatePvesr } from './cluster/pvesr.ts';
import { simulatePveFirewall } from './cluster/pve-firewall.ts';
import { simulatePvecm } from './cluster/pvecm.ts';
import { simulatePvenode } from './cluster/pvenode.ts';
import { simulatePvesh } from './cluster/pvesh.ts';
import { simulatePs } from './system/ps.ts';
import { simulatePveversion } from './cluster/pveversion.ts';
import { simulateQm } from './guests/qm.ts';
import { simulateRestore, simulateUmount } from './guests/restore.ts';
import { simulateVzdump } from './guests/vzdump.ts';
import { simulateShellScript } from './system/sh.ts';
import { simulateLs, simulateNetstat, simulateTail } from './files/busybox.ts';
import { simulateSsCommand } from './system/ss.ts';
import { simulateStat } from './files/stat.ts';
import { simulateSystemctl } from './system/systemctl.ts';
import { simulateSystemdRun } from './system/systemd-run.ts';
import { simulateNeedrestart } from './packages/needrestart.ts';
import { simulateZpool } from './storage/zpool.ts';
import { simulateNameLookup } from './system/name-lookup.ts';
import { simulatePortProbe } from './system/port-probe.ts';
import { simulateServerQuestion } from './system/server-reply.ts';
import { simulatePvesm } from './storage/pvesm.ts';
import { simulateNamei } from './system/hook.ts';
import { simulateRcStatus } from './system/unit-facts.ts';
import { simulateZfs } from './storage/zfs.ts';
import { simulateMount } from './files/mount-table.ts';

export const simulatedPrograms: Readonly<Record<string, SimProgram | undefined>> = {
  apk: simulateApk,
  'apt-get': simulateAptGet,
  'apt-cache': simulateAptCache,
  'apt-config': simulateAptConfig,
  'apt-mark': simulateAptMark,
  awk: simulateAwk,
  bootctl: simulateBootctl,
  btrfs: simulateBtrfs,
  busctl: simulateBusctl,
  cat: simulateCat,
  ceph: simulateCephCommand,
  'corosync-cfgtool': simulateCorosyncCfgtool,
  'corosync-quorumtool': simulateCorosyncQuorumtool,
  date: simulateDateCommand,
  df: simulateDf,
  dkms: simulateDkms,
  dmesg: simulateDmesg,
  dnf: simulateDnf,
  docker: simulateDocker,
  dpkg: simulateDpkg,
  'dpkg-query': simulateDpkgQuery,
  drbdsetup: simulateDrbdsetup,
  env: simulateEnvCommand,
  find: simulateFind,
  findmnt: simulateFindmnt,
  getent: simulateGetent,
  gluster: simulateGluster,
  grep: simulateGrep,
  'grub-editenv': simulateGrubEditenv,
  'grub-reboot': simulateGrubReboot,
  'ha-manager': simulateHaManagerCommand,
  head: simulateHead,
  hostname: simulateHostname,
  ip: simulateIpCommand,
  journalctl: simulateJournalctl,
  install: simulateInstallCommand,
  kexec: simulateKexec,
  ls: simulateLs,
  lvcreate: simulateLvcreate,
  lvmconfig: simulateLvmconfig,
  lvremove: simulateLvremove,
  lvs: simulateLvs,
  'lxc-unfreeze': simulateLxcUnfreeze,
  lsblk: simulateLsblk,
  mkdir: simulateMkdir,
  mount: simulateMount,
  multipathd: simulateMultipathd,
  mv: simulateMv,
  namei: simulateNamei,
  netstat: simulateNetstat,
  od: simulateOd,
  'omv-rpc': simulateOmvRpc,
  openssl: simulateOpenssl,
  pacman: simulatePacman,
  pct: simulatePct,
  perl: simulatePerl,
  'proxmox-backup-debug': simulateProxmoxBackupDebug,
  'proxmox-backup-manager': simulateProxmoxBackupManager,
  'proxmox-boot-tool': simulateProxmoxBootTool,
  pidof: simulatePidof,
  ps: simulatePs,
  'pve-firewall': simulatePveFirewall,
  pvecm: simulatePvecm,
  pvenode: simulatePvenode,
  pvesh: simulatePvesh,
  pvesm: simulatePvesm,
  pvesr: simulatePvesr,
  pveversion: simulatePveversion,
  qm: simulateQm,
  'rc-status': simulateRcStatus,
  rm: simulateRm,
  rmdir: simulateRmdir,
  rpm: simulateRpm,
  runuser: simulateRunuser,
  sh: simulateShellScript,
  smartctl: simulateSmartctl,
  smbstatus: simulateSmbstatus,
  ss: simulateSsCommand,
  stat: simulateStat,
  systemctl: simulateSystemctl,
  'systemd-run': simulateSystemdRun,
  tail: simulateTail,
  sync: simulateTrueCommand,
  tee: simulateTee,
  timedatectl: simulateTimedatectl,
  timeout: (process) => {
    if (process.argv[4] === 'stat') return simulateShareProbe(process);
    if (process.argv[5] === 'ask') return simulateServerQuestion(process);
    if (process.argv[4] === portProbeScript) return simulatePortProbe(process);
    return process.argv[2] === 'getent' ? simulateNameLookup(process) : simulateMetricsProbe(process);
  },
  touch: simulateTouch,
  true: simulateTrueCommand,
  udevadm: simulateUdevadm,
  umount: simulateUmount,
  uname: simulateUname,
  qmrestore: simulateRestore,
  vzdump: simulateVzdump,
  needrestart: simulateNeedrestart,
  zfs: simulateZfs,
  zpool: simulateZpool,
  zypper: simulateZypper,
};

/**
 * Runs one command on a simulated host without connection or startup latency. The promise never settles if the host is down or
 * goes down first.
 *
 * @param killed Kills the process when it aborts.
 */
export function runSimulatedCommand(
  world: SimCluster,
  hostName: string,
  argv: Argv,
  stdin = '',
  killed?: AbortSignal,
): Promise<SimCommandResult> {
  const node = world.findNode(hostName);
  if (node === undefined) return hangForever();
  return world.execute(node, argv, stdin, (process) => killed?.addEventListener('abort', () => process.end('signal'), { once: true }));
}
