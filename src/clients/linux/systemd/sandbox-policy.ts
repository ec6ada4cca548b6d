/**
 * Decides which commands may run inside the sandbox of proxroll's units. There most folders are read-only, new mounts are private, and
 * several capabilities are missing. Every command that is not listed here leaves the sandbox, so a new one works as it does over SSH.
 *
 * A command is listed if it behaves the same inside, and is either frequent or needed while systemd is upgraded or shuts down.
 * Programs that load apt's cache need more memory than proxroll itself, and run outside like Proxmox VE's tools.
 */
import type { ShellCommand } from '../../../ports/shell.ts';

/** These only talk to a daemon or use `/etc/pve`. proxroll's Perl scripts talk to a guest's socket. */
const daemonClients = /^(systemctl|systemd-run|busctl|journalctl|timedatectl|ceph|corosync-(cfgtool|quorumtool)|ha-manager|perl)$/;
const readers = /^(cat|grep|head|tail|stat|find|ls|od|awk|date|uname|hostname|true|ps|ip|getent|dpkg(-query)?|apt-config)$/;
const fileWriters = /^(mkdir|rmdir|touch|tee|mv|rm|install|sync)$/;
/** The names of the scripts that poll a unit or read apt's data. */
const readingScripts = /^(unit-log|unit-end|hook-result|changelog|read-rejections)$/;

/** The sandbox has its own temporary folders and mount table. */
const privatePath = /^(\/var)?\/tmp(\/|$)|^\/proc\/(self\/)?mount/;
const writablePath = /^\/(etc\/pve|var|run)\//;

export function worksInsideSandbox({ argv: [program, ...args], effect }: Pick<ShellCommand, 'argv' | 'effect'>): boolean {
  if (daemonClients.test(program)) return true;
  // Other parts of the API may mount a storage.
  if (program === 'pvesh') return args[1]?.startsWith('/cluster/') === true;
  const paths = args.filter((word) => word.startsWith('/'));
  if (paths.some((path) => privatePath.test(path))) return false;
  if (effect === 'changes') return fileWriters.test(program) && paths.every((path) => writablePath.test(path));
  return program === 'sh' ? readingScripts.test(args[2] ?? '') : readers.test(program);
}
