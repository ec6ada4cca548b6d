/**
 * Decides what a kernel message says about the kernel. Its priority does not: Linux logs a container's memory limit and an absent file
 * server as errors too. The patterns match the masked form, in which `#` stands for any number, because that is what is stored.
 */
import { maskKernelMessage } from './kernel-messages.ts';

/** `external` is caused by a guest or another machine. */
export type KernelMessageClass = 'fault' | 'external' | 'unclear';

const externalPatterns: readonly RegExp[] = [
  // A guest has reached a limit, or asks for something that it cannot have.
  /^(Memory cgroup out of memory|oom-kill:constraint=CONSTRAINT_MEMCG|cgroup: fork rejected|overlayfs:|audit:)/,
  /^kvm(_amd|_intel)?\b.*\b(rdmsr|wrmsr|MSR_)/i,
  /^vfio-pci .*\bROM\b/,
  // A backup mounts the snapshot of a running container.
  /skipping orphan cleanup/,
  // A server or a peer is away.
  /^CIFS\b.*(connect|respond|mount|send|session|status|network|handle|close|task to wake)/i,
  /^(nfs|lockd|RPC|libceph|ceph|rbd|drbd|block nbd#|connection#|session#)[ :]/i,
  /^nvme nvme#: (failed to connect|Failed reconnect|starting error recovery|failed nvme_keep_alive|Connect command failed)/,
  // These devices are images of guests, remote volumes and removable media.
  /(\bdev |\bdevice |\()(loop|nbd|rbd|drbd|sr)#/,
];

/** A host works without these devices, so their errors only warn. An oops in one of their drivers is still a fault. */
const expendablePatterns: readonly RegExp[] = [
  // `labelKernelMessages` has looked the device up.
  /^\[(radio|graphics|removable disk|guest volume)\] /,
  /^(Bluetooth|bt(usb|intel|mtk)|iwl|ath#k|mt#|rtw|brcm|mwifiex|ieee#)|(^| )wl(an#|[ops]#|x)/,
  /^(i#|xe) .*(\[drm\]|\bGPU\b)|^(amdgpu|radeon|nouveau|nvidia|NVRM|snd_hda_intel|\[drm)|Request device \[graphics\]/,
  /(\bdevice |\()zd#/,
];

/**
 * Matches the unmasked messages that prove a fault, although Linux logs them at `warning`: an oops, corrupt memory or a dead adapter.
 * `WARNING: CPU` and `RIP:` are missing, because harmless warnings print them too. journalctl gets this pattern as well.
 */
export const faultAtWarningPattern =
  /^(Oops|general protection fault|refcount_t:|list_(add|del) |NETDEV WATCHDOG)|: [0-9a-f]{4} \[#\d+\]|^nvme .{0,200}(controller is down|timeout, reset controller|after reset failure)/;

/** The drivers of storage, network and USB host adapters. A host can lose a sensor or a sound card without harm, but none of these. */
const adapterDriver =
  /^(infiniband )?(aacraid|ahci|arcmsr|hpsa|isci|lpfc|megaraid_sas|mpi#mr|mpt#?sas|mvsas|nvme|pm#xx|qla#xxx|smartpqi|atlantic|be#net|bnx#x?|bnxt_(en|re)|i#e|ice|ig[bc]|ixgbe|mlx#_(core|en)|qede?|r#|sfc|tg#|xhci_hcd)[ :#_]/;
/** The masked form has lost some drivers' names, such as `e1000e`, but it still shows the PCI address and the network interface. */
const adapterInterface = /^\S+ #:#:#\.# (en|eth|nic)\S*: /;
/** Not every error of these drivers counts, because they also report unsupported features and full filter tables. */
const adapterFailure =
  /timed out|timeout(?! set|\s+:)|not halted|appears dead|is offline|NVM checksum|can't load firmware|failure at .*probe|hardware error|\bfatal\b|command aborted|(abort|reset|init\w*|self-test) failed|failed to (init|reset|alloc(?!ate host memory))|alloc\w* (err|fail)|\bprobe .*failed with error/i;

/** A blocked task is missing on purpose, because a slow disk or a stalled NFS server blocks tasks too. */
const faultPatterns: readonly RegExp[] = [
  // An oops, a failed assertion, or corrupt memory
  /(^|[:[] )(BUG|Oops|PANIC)\b|^kernel BUG|^#PF:|^VERIFY|^WARNING: .*\bCPU[:#]|^RIP: #:|^refcount_t:|^list_(add|del) |: # \[##\]/,
  /kernel panic|general protection fault|invalid opcode|double fault|recursive fault|unable to handle kernel|^usercopy:|detected buffer overflow/i,
  // A lockup
  /\b(soft|hard) lockup|^rcu:|\brcu_\w+ (self-)?detected|irq #: nobody cared/i,
  // An I/O error. One of the device mapper alone may be a full thin pool, and a failed read-ahead an empty card reader. A failing disk reports its own.
  /\b(I\/O|critical (medium|target)) error(,| on) dev(ice)? (?!dm-|zd#|#|.*async page read)/,
  /^ata[#.]+: .*(exception|failed command|cmd |SError|reset failed|revalidation failed|IMMEDIATE failed)|\bEmask\b/i,
  /^sd [#:]+ .*(DID_TIME_OUT|timing out command|Device offlined|dma_map failed)/,
  /^nvme.*(I\/O error|not ready|reset failure|probe failure)/i,
  /^(EXT#-fs error|BTRFS:? (error|critical)|XFS .*([Cc]orrupt|I\/O error|[Ss]hut(ting)? down)|Aborting journal|md\/raid.*Disk failure)/,
  /^DMAR: .*\bfault\b|\bIO_PAGE_FAULT\b|severity=Uncorrect\w+ \(Fatal\)/,
  // A hung adapter
  /\b(unit|tx|rx|scsi) hang\b|NETDEV WATCHDOG|transmit (queue.*)?timed out|\btx[ _]timeout|\breset(ting)? adapter/i,
  /controller (is down|not responding)|HC died|Host System Error|PCIe link lost|adapter (abort|reset|dead)|\bfault[ _]state/i,
  /firmware (has )?crashed/i,
];

export function classifyKernelMessage(line: string): KernelMessageClass {
  const masked = maskKernelMessage(line);
  if (externalPatterns.some((pattern) => pattern.test(masked))) return 'external';
  if (expendablePatterns.some((pattern) => pattern.test(masked))) return 'unclear';
  if ((adapterDriver.test(masked) || adapterInterface.test(masked)) && adapterFailure.test(masked)) return 'fault';
  return faultPatterns.some((pattern) => pattern.test(masked)) ? 'fault' : 'unclear';
}

export function isKernelFault(line: string): boolean {
  return classifyKernelMessage(line) === 'fault';
}

/** A shutdown may disconnect a remote disk that is still in use, and no baseline has the messages of a shutdown. */
export function mayBeCausedByShutdown(line: string): boolean {
  return /I\/O error|\b(EXT\d-fs|BTRFS|XFS|Aborting journal)\b|^sd /.test(line);
}

/** Returns the I/O errors of SCSI disks that follow the loss of an iSCSI connection in a log. */
export function listIscsiOutageErrors(log: readonly string[]): readonly string[] {
  const start = log.findIndex((line) => /^(connection|session)#[ :]/.test(maskKernelMessage(line)));
  return start < 0 ? [] : log.slice(start).filter((line) => /\bI\/O error(,| on) dev sd#/.test(maskKernelMessage(line)));
}
