/** Recognises host names and logins in free text, for the anonymiser. */

/** Matches names such as `www.example.org` anywhere. File names, versions and configuration keys can match too. */
export const domainLikeNamePattern = /(?<![\w.-])(?:[a-z0-9-]{1,63}\.){1,10}[a-z][a-z0-9-]{1,62}(?![\w-])/gi;

/**
 * Matches a name in a position where it must be a host: in a URL (even after a redacted password), or in an error from apt, curl or ssh.
 * The name does not need to contain a dot.
 */
export const hostInUrlOrErrorPattern =
  /(?<=:\/\/(?:[^\s/@]{1,200}@)?|\]@|\bresolv(?:e|ing) (?:'|host: |proxy: |hostname )|\bconnect(?:ing|ion)? to (?:host |(?=[\w.-]{1,253}(?::\d| port \d| \(\d))))(?!host )[a-z0-9][\w-]{0,62}(?:\.[\w-]{1,63}){0,10}(?![\w@-])/gi;

/**
 * Public repositories and registries reveal nothing about a cluster and help with debugging. `containerd.io` and `rc.local` only look
 * like hosts.
 */
const publicHost =
  /(?:^|\.)(?:debian\.org|proxmox\.com|ubuntu\.com|alpinelinux\.org|fedoraproject\.org|openmediavault\.org|docker\.(?:com|io)|containerd\.io|ceph\.com|ui\.com|github\.com)$|^(?:localhost|rc\.local)$/;

const topLevelDomain =
  /\.(?:[a-z]{2}|com|net|org|edu|gov|info|biz|dev|app|xyz|cloud|online|site|tech|lan|lab|local|localdomain|home|homelab|arpa|internal|intern|intranet|corp|private|box|test|example|invalid)$/;

/** These extensions are also country-code domains, but in a log they nearly always end a file name. */
const fileExtension = /^[^.]+\.(?:sh|so|py|pl|pm|js|ts|md|ko|db|rs|cf|rb|go|mo|la|in)$|\.(?:gz|xz|ko|so)$/;

/** Returns true for hosts such as public package repositories, which need not be anonymised. The name must be in lower case. */
export function isWellKnownPublicHost(name: string): boolean {
  return publicHost.test(name);
}

/** Returns true if the name ends in a top-level domain and does not look like a file name. The name must be in lower case. */
export function looksLikeHostname(name: string): boolean {
  return topLevelDomain.test(name) && !fileExtension.test(name);
}

/** Matches a Proxmox VE account in a built-in realm or in a task id (UPID). `root@pam` is excluded because every installation has it. */
export const proxmoxAccountPattern =
  /(?<![\p{L}\p{N}_.+-])(?!root@pam\b)[\p{L}\p{N}_.+-]{1,64}@(?:pam|pve|pbs)(?![\w.-]*\w)(?:![\w.-]{1,64})?|(?<=\bUPID:(?:[^:\s]{0,64}:){6})(?!root@pam:|\[)[^:\s]{1,200}(?=:)/gu;

/** These logins exist on every cluster and identify no person. */
export function isBuiltInLoginName(login: string): boolean {
  return ['root', 'root@pam', 'the timer'].includes(login);
}
