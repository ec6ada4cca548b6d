/** Decides whether systemd may be set up to execute this copy of proxroll, and the Node.js that runs it, as root. */
import type { ExecutableLocation, InstallationFacts, PathPermissions } from '../../model/installation/installation-facts.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export interface InstallationRefusal {
  readonly headline: string;
  readonly evidence: string;
  readonly advice: RichText;
}

/** The sandbox of at least one unit hides these folders, or they are emptied at boot. */
const hiddenFolders = ['/home', '/root', '/run', '/tmp', '/var/tmp', '/dev', '/var/lib/proxroll', '/etc/proxroll'];

const reinstallProgram = rich`as root, install proxroll with: ${cmd`npm install -g --prefix /usr/local SOURCE`} (its git URL or tarball), then run: ${cmd`/usr/local/bin/proxroll service install`}`;

/** Returns why the service must not be installed, or `undefined` if it may be. */
export function findServiceInstallRefusal(facts: InstallationFacts): InstallationRefusal | undefined {
  if (facts.isDebianPackageInstalled)
    return {
      headline: 'the Debian package of proxroll is installed, and it already provides the service',
      evidence: '',
      advice: rich`keep using the package; to switch to an npm installation, first run: ${cmd`apt remove proxroll`}`,
    };
  if (!facts.isSystemdRunning)
    return {
      headline: 'systemd is not running on this machine',
      evidence: '',
      advice: rich`run this command on a Proxmox VE node; to try proxroll on this machine: ${cmd`proxroll demo`}`,
    };
  const useSystemNodeJs = rich`install Debian's Node.js with: ${cmd`apt install nodejs`}, then run: ${cmd`/usr/bin/node ${posixQuote(facts.program.path)} service install`}`;
  return findLocationRefusal('proxroll', facts.program, reinstallProgram) ?? findLocationRefusal('Node.js', facts.nodeJs, useSystemNodeJs);
}

function findLocationRefusal(name: string, location: ExecutableLocation, reinstall: RichText): InstallationRefusal | undefined {
  const { path, permissions, missingFiles } = location;
  if (path.includes('/_npx/'))
    return { headline: `${name} is in the cache of npx, which npm may delete`, evidence: path, advice: reinstall };
  const hidden = hiddenFolders.find((folder) => path.startsWith(`${folder}/`));
  if (hidden !== undefined)
    return { headline: `${name} is installed under ${hidden}, which the sandboxed services cannot use`, evidence: path, advice: reinstall };
  if (/[^\w./@+-]/.test(path))
    return { headline: `the path of ${name} contains a space or another special character`, evidence: path, advice: reinstall };
  const [missing] = missingFiles;
  if (missing !== undefined)
    return { headline: `this copy of ${name} is incomplete`, evidence: `${missing} does not exist`, advice: reinstall };
  const writable = permissions.find(isWritableByNonRoot);
  if (writable !== undefined)
    return {
      headline: `a user other than root could modify ${name}, which the service executes as root`,
      evidence: formatPermissions(writable),
      advice: rich`make root the owner of that path and remove the write permission of other users, or ${reinstall}`,
    };
  const unreadable = permissions.find((entry) => !isUsableByEveryone(entry, path));
  if (unreadable === undefined) return undefined;
  return {
    headline: `the unprivileged user of the web UI could not read ${name}`,
    evidence: formatPermissions(unreadable),
    advice: rich`run: ${cmd`chmod -R o+rX ${posixQuote(unreadable.path)}`} if that path holds nothing private, and repeat the command`,
  };
}

function isWritableByNonRoot({ uid, gid, mode }: PathPermissions): boolean {
  return uid !== 0 || (mode & 0o002) !== 0 || ((mode & 0o020) !== 0 && gid !== 0);
}

function isUsableByEveryone({ path, mode, isFolder }: PathPermissions, executable: string): boolean {
  const required = isFolder ? 0o001 : path === executable ? 0o005 : 0o004;
  return (mode & required) === required;
}

function formatPermissions({ path, uid, gid, mode }: PathPermissions): string {
  return `${path} has owner ${uid}, group ${gid} and mode ${mode.toString(8)}`;
}
