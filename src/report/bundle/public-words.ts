/** Lists the words that say nothing about a site. A message or log in the bundle loses every other word. */
import { retiredWords } from '../../upgrade/retired-words.ts';
import { getSourceWords } from './source-words.ts';
import { splitAtSpaces } from './tokens.ts';

/** Every installation has these names and keywords, so they stay even in a field that is private. */
const standardNames: ReadonlySet<string> = new Set([
  '/',
  'the timer',
  ...splitAtSpaces(`
    any auto cluster host never node none proxroll root root@pam local local-lvm local-zfs rpool vmbr0 /boot /var corosync pve-cluster pve-guests pve-ha-crm pve-ha-lrm
    pvedaemon pveproxy pvescheduler pvestatd /etc/proxroll/hold /etc/proxroll/maintenance /var/lib/prometheus/node-exporter`),
]);

/** The words of apt, dpkg, ssh, systemd and Proxmox VE that proxroll's own messages lack. */
const toolWords = `
  aborted abort additional amd64 arm64 authenticity broken building calculating conffile configuring conflicts correct database
  denied dependencies dependency depends directories downtime err errors encountered failed fetched generating get hit ign inrelease
  initramfs installable kb mb gb mismatch newly overwrite permission post-installation pre-installation pre-removal post-removal
  preconfiguring preparing processing publickey reading refused resolving returned route script segmentation selecting setting
  sub-process subprocess sum temporary transferred tree triggers trying unable unmet unpack unpacking unreachable unselected
  update-initramfs upgraded verification xfer dirty cache tunnel successfully previously currently operation information
  eacces eagain ebusy econnrefused econnreset eexist ehostunreach eio enetunreach enoent enomem enospc enotfound eperm epipe erofs etimedout
  bookworm-security bookworm-updates trixie-security trixie-updates debian-security stable-security oldstable-security stable-updates
  wait_for_agent_lock lost_agent_lock quorate x86-64-v2-aes x86-64-v3 x86-64-v4 kvm64 images rootdir vztmpl snippets main contrib following deb.debian.org
  /usr/bin/apt-get /usr/bin/dpkg`;

let fixedWords: ReadonlySet<string> | undefined;

const publicShapes: readonly RegExp[] = [
  // A count, size or duration. A longer number could be a telephone number or a password.
  /^\d{1,5}(\.\d{1,3})?(ms|[smhd]|[kmgt]i?b?)?$/,
  /^\d{4}-\d\d-\d\d(t\d\d)?$|^\d\d:\d\d:\d\d$/,
  // A run id.
  /^\d{8}-\d{4}-[\da-f]{4}$/,
  /^cve-\d{4}-\d{4,7}$/,
  // A key of a guest's configuration.
  /^(scsi|sata|ide|virtio|efidisk|tpmstate|unused|mp|net|usb|hostpci|dev)\d{1,4}$/,
  /^https?:\/\/((deb|security)\.debian\.org|(download|enterprise)\.proxmox\.com)(\/debian(-security|\/(pve|pbs|ceph-(quincy|reef|squid|tentacle)))?)?\/?$/,
];

/** The word must be in lower case. */
export function isPublicWord(word: string): boolean {
  fixedWords ??= new Set([...splitAtSpaces(`${getSourceWords().messageWords} ${toolWords} ${retiredWords}`), ...standardNames]);
  return fixedWords.has(word) || publicShapes.some((shape) => shape.test(word));
}

export function isStandardName(name: string): boolean {
  return standardNames.has(name);
}
