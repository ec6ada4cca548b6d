/**
 * Verifies SSH host keys against the cluster's known_hosts files. An unknown key is never trusted automatically. Keys are looked up by node
 * name, as with ssh's HostKeyAlias. The lookup uses `ssh-keygen -F`, which also finds hashed host names.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { ServerHostKeyAlgorithm } from 'ssh2';
import { runLocalProgram } from '../process/local-program.ts';

export interface HostKey {
  readonly type: string;
  /** This is the public key in the SSH wire format. */
  readonly blob: Buffer;
}

export interface KnownHostKeys {
  readonly node: string;
  readonly files: readonly string[];
  readonly trusted: readonly HostKey[];
  readonly revoked: readonly HostKey[];
  /**
   * An MD5 or SHA256 host key fingerprint reported by another source, such as a UniFi controller. Only set if no known_hosts file has a key
   * for the host.
   */
  readonly reportedFingerprint?: string;
  readonly advice: Advice;
}

/** Tells the administrator what to do if a machine presents an unexpected host key or refuses the login. */
interface Advice {
  readonly hostKey: (node: string) => string;
  readonly login: (node: string) => string;
}

export interface HostKeyFiles {
  /** Returns the path of the known_hosts file for one specific host. If that file exists, the files in `shared` are ignored. */
  readonly getHostFile: (node: string) => string;
  readonly shared: readonly string[];
  /** The advice to show after a host key or login failure. If omitted, the advice for cluster nodes is used. */
  readonly advice?: Advice;
}

const clusterAdvice: Advice = {
  hostKey: (node) => `run \`pvecm updatecerts\` on ${node}`,
  // The advice mentions pve-cluster, because root's authorized_keys file is on the cluster file system that this service provides.
  login: (node) => `check that the key is in authorized_keys on ${node} and that pve-cluster is running there`,
};

export const clusterHostKeyFiles: HostKeyFiles = {
  getHostFile: (node) => `/etc/pve/nodes/${node}/ssh_known_hosts`,
  shared: ['/etc/ssh/ssh_known_hosts', '/root/.ssh/known_hosts'],
};

/**
 * Looks up a host's known SSH keys. The known_hosts files are read on every call, because `pvecm updatecerts` may have changed them.
 *
 * @param nodePort The SSH port of a cluster node. Proxmox VE stores a node's key under its plain name whatever the port, whereas ssh stores
 * it as `[name]:port`, so both names are searched.
 * @throws Error if ssh-keygen fails.
 */
export async function readKnownHostKeys(
  node: string,
  files: HostKeyFiles = clusterHostKeyFiles,
  reportedFingerprint?: string,
  nodePort = 22,
): Promise<KnownHostKeys> {
  const hostFile = files.getHostFile(node);
  const pinned = existsSync(hostFile);
  const searchedFiles = pinned ? [hostFile] : files.shared;
  const names = nodePort === 22 ? [node] : [node, `[${node}]:${nodePort}`];
  const lines = (await Promise.all(searchedFiles.flatMap((file) => names.map((name) => searchKnownHosts(name, file))))).flat();
  const trusted = lines.filter(({ marker }) => marker === undefined);
  return {
    node,
    files: pinned ? searchedFiles : [hostFile, ...searchedFiles],
    trusted,
    ...(reportedFingerprint === undefined || trusted.length > 0 ? {} : { reportedFingerprint }),
    revoked: lines.filter(({ marker }) => marker === '@revoked'),
    advice: files.advice ?? clusterAdvice,
  };
}

/**
 * Returns the host key algorithms to offer in the SSH handshake, chosen so that the host presents a key that can be verified.
 *
 * @param allowSha1 Also offers `ssh-rsa`, after the stronger RSA signatures. The firmware of older network devices supports nothing else.
 */
export function listHostKeyAlgorithms(
  { trusted, reportedFingerprint }: KnownHostKeys,
  allowSha1 = false,
): readonly ServerHostKeyAlgorithm[] {
  // If a UniFi controller reported the fingerprint, the oldest key type is offered first, because the controller reports a device's key of
  // that type.
  const types =
    reportedFingerprint === undefined
      ? supportedHostKeyTypes.filter((type) => trusted.some((key) => key.type === type))
      : [...supportedHostKeyTypes].reverse();
  return types.flatMap((type) => [...(ALGORITHMS[type] ?? []), ...(allowSha1 && type === 'ssh-rsa' ? ([type] as const) : [])]);
}

const ALGORITHMS: Readonly<Record<string, readonly ServerHostKeyAlgorithm[]>> = {
  'ssh-ed25519': ['ssh-ed25519'],
  'ecdsa-sha2-nistp256': ['ecdsa-sha2-nistp256'],
  'ecdsa-sha2-nistp384': ['ecdsa-sha2-nistp384'],
  'ecdsa-sha2-nistp521': ['ecdsa-sha2-nistp521'],
  'ssh-rsa': ['rsa-sha2-512', 'rsa-sha2-256'],
};

export const supportedHostKeyTypes: readonly string[] = Object.keys(ALGORITHMS);

/**
 * Checks the key that a host presented. Returns `undefined` if the key is trusted, and otherwise a message with the reason and what to do.
 */
export function findHostKeyProblem(known: KnownHostKeys, presentedKey: Buffer): string | undefined {
  const { node, files, trusted, revoked, reportedFingerprint, advice } = known;
  const fileList = files.join(', ');
  if (revoked.some(({ blob }) => blob.equals(presentedKey)))
    return `its host key ${getSshKeyFingerprint(presentedKey)} is marked as revoked in ${fileList}`;
  if (trusted.some(({ blob }) => blob.equals(presentedKey))) return undefined;
  if (reportedFingerprint !== undefined) {
    const md5 = createHash('md5').update(presentedKey).digest('hex');
    if (
      md5 === reportedFingerprint.replaceAll(':', '').toLowerCase() ||
      getSshKeyFingerprint(presentedKey) === reportedFingerprint.replace(/=$/, '')
    )
      return undefined;
    return `its host key ${getSshKeyFingerprint(presentedKey)} differs from the host key that its UniFi controller reports; ${advice.hostKey(node)}`;
  }
  const expected = trusted.map(({ type, blob }) => `${type} ${getSshKeyFingerprint(blob)}`).join(', ');
  return (
    `its host key is ${getSshKeyFingerprint(presentedKey)}, but ${fileList} has ${expected}. ` +
    `If ${node} was reinstalled or got new host keys, ${advice.hostKey(node)}; otherwise a different machine is answering at its address`
  );
}

/** Builds the error message for a host that has no usable key in known_hosts, including what to do about it. */
export function explainUnknownHostKey({ node, files, trusted, advice }: KnownHostKeys): string {
  const types = trusted.map(({ type }) => type).join(', ');
  const problem =
    types === '' ? `no SSH host key is known for ${node}` : `the known host keys of ${node} (${types}) are of unsupported types`;
  return `${problem} (searched ${files.join(', ')}); ${advice.hostKey(node)}`;
}

export function getSshKeyFingerprint(blob: Buffer): string {
  return `SHA256:${createHash('sha256').update(blob).digest('base64').replace(/=+$/, '')}`;
}

interface KnownHostsEntry extends HostKey {
  readonly marker: string | undefined;
}

async function searchKnownHosts(node: string, file: string): Promise<readonly KnownHostsEntry[]> {
  if (!existsSync(file)) return [];
  const { exitCode, stdout, stderr } = await runLocalProgram(['ssh-keygen', '-F', node, '-f', file]);
  // Exit code 1 without an error message means that the file has no entry for this name.
  if (exitCode === 1 && stderr === '') return [];
  if (exitCode !== 0) throw new Error(`ssh-keygen cannot search ${file}: ${stderr.trim()}`);
  return parseKnownHosts(stdout);
}

/** Parses lines in `known_hosts` format, as `ssh-keygen -F` and `ssh-keyscan` print them. */
export function parseKnownHosts(text: string): readonly KnownHostsEntry[] {
  return text.split('\n').flatMap(parseKnownHostsLine);
}

/** The format is `[@marker] names type base64 [comment]`. ssh-keygen also prints comment lines that start with `#`. */
function parseKnownHostsLine(line: string): readonly KnownHostsEntry[] {
  if (line === '' || line.startsWith('#')) return [];
  const fields = line.split(/\s+/);
  const marker = fields[0]?.startsWith('@') ? fields.shift() : undefined;
  const [, type, base64] = fields;
  if (type === undefined || base64 === undefined) return [];
  return [{ marker, type, blob: Buffer.from(base64, 'base64') }];
}
