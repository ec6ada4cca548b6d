/** Recognises host names and logins in free text, for the anonymiser. */

/** `www.example.org`, wherever it stands. File names, versions and configuration keys have the same shape. */
export const dottedNamePattern = /(?<![\w.-])(?:[a-z0-9-]{1,63}\.){1,10}[a-z][a-z0-9-]{1,62}(?![\w-])/gi;

/** A name in a place where only a host can stand: in a URL, also behind a redacted password, or in an error of apt, curl or ssh. It may be a single word. */
export const hostInUrlOrErrorPattern =
  /(?<=:\/\/(?:[^\s/@]{1,200}@)?|\]@|\bresolv(?:e|ing) (?:'|host: |proxy: |hostname )|\bconnect(?:ing|ion)? to (?:host |(?=[\w.-]{1,253}(?::\d| port \d| \(\d))))(?!host )[a-z0-9][\w-]{0,62}(?:\.[\w-]{1,63}){0,10}(?![\w@-])/gi;

/** Repositories and registries that everybody uses say nothing about a site, and help to find a bug. Two packages are named like hosts. */
const publicHost =
  /(?:^|\.)(?:debian\.org|proxmox\.com|ubuntu\.com|alpinelinux\.org|fedoraproject\.org|openmediavault\.org|docker\.(?:com|io)|containerd\.io|ceph\.com|ui\.com|github\.com)$|^(?:localhost|rc\.local)$/;

const topLevelDomain =
  /\.(?:[a-z]{2}|com|net|org|edu|gov|info|biz|dev|app|xyz|cloud|online|site|tech|lan|lab|local|localdomain|home|homelab|arpa|internal|intern|intranet|corp|private|box|test|example|invalid)$/;

/** These are country codes too, but in a log they are nearly always the end of a file name. */
const fileExtension = /^[^.]+\.(?:sh|so|py|pl|pm|js|ts|md|ko|db|rs|cf|rb|go|mo|la|in)$|\.(?:gz|xz|ko|so)$/;

/** @param name in lower case. */
export function isPublicHost(name: string): boolean {
  return publicHost.test(name);
}

/** @param name in lower case. */
export function looksLikeHost(name: string): boolean {
  return topLevelDomain.test(name) && !fileExtension.test(name);
}

/** An account of Proxmox VE, in a built-in realm or in the id of a task. Every installation has `root@pam`. */
export const proxmoxAccountPattern =
  /(?<![\p{L}\p{N}_.+-])(?!root@pam\b)[\p{L}\p{N}_.+-]{1,64}@(?:pam|pve|pbs)(?![\w.-]*\w)(?:![\w.-]{1,64})?|(?<=\bUPID:(?:[^:\s]{0,64}:){6})(?!root@pam:|\[)[^:\s]{1,200}(?=:)/gu;

/** These name no person. */
export function isCommonLogin(login: string): boolean {
  return ['root', 'root@pam', 'the timer'].includes(login);
}
