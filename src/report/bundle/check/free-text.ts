/** Removes notes, comments and credentials from a command's output. They go as a whole, because they may consist of public words or digits. */
import { redactLikelySecrets } from '../../../model/secrets/redact.ts';
import { isPublicOutputWord } from './output-words.ts';

/** Receives a private text, and returns its replacement. */
type Remove = (text: string) => string;

/** Every other setting of a guest loses its value. That includes those of cloud-init, QEMU's arguments and a container's environment. */
const guestKeyPattern = new RegExp(
  `^(${`affinity agent amd-sev arch balloon bios boot cores cpu dev efidisk features hookscript hostname hostpci hugepages ide intel-tdx ivshmem
  kvm lock lxc.cgroup2?.devices.allow lxc.mount.entry machine memory meta mp name net numa onboot ostype parallel parent protection rootfs sata
  scsi scsihw serial snapstate snaptime sockets startup swap tags template tpmstate unprivileged unused usb vcpus vga virtio virtiofs
  vmstate`.replaceAll(/\s+/g, '|')})\\d*$`,
);

const privateKey = String.raw`(?:[\w-]{0,40}(?:pass(?:word|wd|phrase)?|pwd|secret|token|credentials?|keys?|user(?:name)?|comments?|description|notes|fingerprint)|password_\w{1,20}|notes-template|consent-text|mailto|email_from|http_proxy|tag-style|registered-tags|user-tag-access|(?:if)?alias|reason|serial|wwn)`;

/** Each pattern has two groups: what stays, and the private text after it. */
const privateTextPatterns: readonly RegExp[] = [
  new RegExp(String.raw`("(?:${privateKey}|by)" ?: ?")((?:[^"\\\n]|\\.)+)`, 'gi'),
  new RegExp(String.raw`^((?:/[^\s:]{1,200}:)?[ \t]{0,20}${privateKey}[ \t:=]{1,20})(.+)`, 'gim'),
  new RegExp(String.raw`([ ,]${privateKey}=)("[^"\n]*"|[^,"\\\n]+)`, 'gi'),
  /^((?:\/[^\s:]{1,200}:)?[ \t]{0,20}#)(.+)/gm,
  /^(pool:[^:\s]+:)([^:\n]+)/gm,
];

/** @param command - The command line that has printed the text. */
export function removeFreeText(text: string, command: string, remove: Remove): string {
  const byLine = text.replaceAll(/^(\/etc\/pve\/[^\s:]+:)?([^\r\n]*)/gm, (_, prefix: string | undefined = '', line: string) =>
    line.trim() === '' ? prefix + line : prefix + filterLine(line, prefix === '' ? command : prefix, remove),
  );
  const rest = privateTextPatterns.reduce(
    (all, pattern) => all.replace(pattern, (_, kept: string, value: string) => kept + remove(value)),
    byLine,
  );
  // Only the strings of JSON are searched, because a key such as `auth` would otherwise lose the bracket after it.
  if (/^\s*(\[\s*)?\{\s*"/.test(rest)) return rest.replaceAll(/[^"]{6,}/g, redactLikelySecrets);
  // The query of a repository's URL would otherwise extend into the next column.
  return command.startsWith('apt-get indextargets ') ? rest.split('|').map(redactLikelySecrets).join('|') : redactLikelySecrets(rest);
}

/** @param source - The file that the line comes from, or else the command. */
function filterLine(line: string, source: string, remove: Remove): string {
  if (/^(grep|head|cat|sudo): /.test(line) && !source.startsWith('/etc/pve/')) return line;
  if (/\/etc\/pve\/nodes.*\.conf\b/.test(source)) return filterGuestConfigLine(line, remove);
  if (/^\/etc\/pve\/.*\.cfg:/.test(source)) return filterSectionLine(line, remove);
  if (source === '/etc/pve/vzdump.cron:') return filterCronLine(line, remove);
  if (source.startsWith('head -v -c 1000 ')) return filterHoldLine(line, remove);
  // A long number in the kernel's log may be a serial number.
  return /^(journalctl|dmesg) /.test(source) ? line.replaceAll(/\b\d{6,}\b/g, '0') : line;
}

function filterGuestConfigLine(line: string, remove: Remove): string {
  const [start = '', key = ''] = /^#|^([a-z][\w.-]*) ?[:=] ?/i.exec(line) ?? [];
  return guestKeyPattern.test(key) || /^\[[\w:-]+\]\s*$/.test(line) ? line : start + remove(line.slice(start.length));
}

/** A third-party storage plugin can keep a credential under any key. */
function filterSectionLine(line: string, remove: Remove): string {
  const [start, key = ''] = /^\s+([\w-]+)\s+(?=\S)/.exec(line) ?? [];
  return start === undefined || key.split(/[_-]/).every(isPublicOutputWord) ? line : start + remove(line.slice(start.length));
}

/** A job's options include mail addresses and notes. Its minute is enough to show that it is a job. */
function filterCronLine(line: string, remove: Remove): string {
  const [start = ''] = /^\d{1,2}\s/.exec(line) ?? [];
  return start + remove(line.slice(start.length));
}

function filterHoldLine(line: string, remove: Remove): string {
  return /^==> .* <==$|^(until|from): *\d{4}-[\d:TZ+ -]{5,25}$/.test(line) ? line : remove(line);
}
