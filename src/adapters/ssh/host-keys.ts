/**
 * Trusted ssh host keys: only those in the cluster's own files, never one seen for the first time. Keys are known by node names, as with ssh's
 * HostKeyAlias. `ssh-keygen -F` searches the files, as it also finds hashed names.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { ServerHostKeyAlgorithm } from 'ssh2';
import { runLocalProgram } from '../process/local-program.ts';

export interface HostKey {
  readonly type: string;
  /** The public key as it travels in the ssh protocol. */
  readonly blob: Buffer;
}

export interface KnownHostKeys {
  readonly node: string;
  readonly files: readonly string[];
  readonly trusted: readonly HostKey[];
  readonly revoked: readonly HostKey[];
  /** An MD5 or SHA256 fingerprint from elsewhere; missing if a file knows the host. */
  readonly reportedFingerprint?: string;
  readonly advice: Advice;
}

/** What a person can do if a machine shows another key, and if it refuses the login. */
interface Advice {
  readonly hostKey: (node: string) => string;
  readonly login: (node: string) => string;
}

export interface HostKeyFiles {
  /** The file that a node writes about itself; if it exists, no other counts. */
  readonly getHostFile: (node: string) => string;
  readonly shared: readonly string[];
  /** If missing, the advice for nodes of the cluster. */
  readonly advice?: Advice;
}

const clusterAdvice: Advice = {
  hostKey: (node) => `run \`pvecm updatecerts\` on ${node}`,
  // The keys that root may use lie on the cluster file system.
  login: (node) => `see whether ${node} has the key in authorized_keys and runs pve-cluster`,
};

export const clusterHostKeyFiles: HostKeyFiles = {
  getHostFile: (node) => `/etc/pve/nodes/${node}/ssh_known_hosts`,
  shared: ['/etc/ssh/ssh_known_hosts', '/root/.ssh/known_hosts'],
};

/** Reads the files at each call: `pvecm updatecerts` may have run in between. @throws Error when ssh-keygen fails */
export async function readKnownHostKeys(node: string, files: HostKeyFiles = clusterHostKeyFiles, told?: string): Promise<KnownHostKeys> {
  const own = files.getHostFile(node);
  const pinned = existsSync(own);
  const looked = pinned ? [own] : files.shared;
  const lines = (await Promise.all(looked.map((file) => searchKnownHosts(node, file)))).flat();
  const trusted = lines.filter(({ marker }) => marker === undefined);
  return {
    node,
    files: pinned ? looked : [own, ...looked],
    trusted,
    ...(told === undefined || trusted.length > 0 ? {} : { reportedFingerprint: told }),
    revoked: lines.filter(({ marker }) => marker === '@revoked'),
    advice: files.advice ?? clusterAdvice,
  };
}

/**
 * The algorithms to offer, so that the host shows a known key.
 *
 * @param allowSha1 also offers `ssh-rsa`, after the better RSA signatures. The firmware of older network devices knows nothing else.
 */
export function listHostKeyAlgorithms(
  { trusted, reportedFingerprint: told }: KnownHostKeys,
  allowSha1 = false,
): readonly ServerHostKeyAlgorithm[] {
  // Controllers tell the oldest key of a device.
  const types =
    told === undefined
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

/** @returns nothing if the key is trusted, else why not and what to do */
export function findHostKeyProblem(known: KnownHostKeys, shown: Buffer): string | undefined {
  const { node, files, trusted, revoked, reportedFingerprint: told, advice } = known;
  const where = files.join(', ');
  if (revoked.some(({ blob }) => blob.equals(shown))) return `its host key ${getKeyFingerprint(shown)} is marked as revoked in ${where}`;
  if (trusted.some(({ blob }) => blob.equals(shown))) return undefined;
  if (told !== undefined) {
    const md5 = createHash('md5').update(shown).digest('hex');
    if (md5 === told.replaceAll(':', '').toLowerCase() || getKeyFingerprint(shown) === told.replace(/=$/, '')) return undefined;
    return `it shows the host key ${getKeyFingerprint(shown)}, which is not the one that its controller knows; ${advice.hostKey(node)}`;
  }
  const expected = trusted.map(({ type, blob }) => `${type} ${getKeyFingerprint(blob)}`).join(', ');
  return (
    `it shows the host key ${getKeyFingerprint(shown)}, but ${where} has ${expected}. ` +
    `If ${node} was reinstalled or got new host keys, ${advice.hostKey(node)}; if not, another machine answers in its place`
  );
}

/** Why there is no key to compare with, and what to do. */
export function explainUnknownHostKey({ node, files, trusted, advice }: KnownHostKeys): string {
  const types = trusted.map(({ type }) => type).join(', ');
  const seen =
    types === '' ? `no host key of ${node} is known` : `the known host keys of ${node} (${types}) are of no type that can be checked`;
  return `${seen}; looked in ${files.join(', ')}; ${advice.hostKey(node)}`;
}

export function getKeyFingerprint(blob: Buffer): string {
  return `SHA256:${createHash('sha256').update(blob).digest('base64').replace(/=+$/, '')}`;
}

interface KnownHostsEntry extends HostKey {
  readonly marker: string | undefined;
}

async function searchKnownHosts(node: string, file: string): Promise<readonly KnownHostsEntry[]> {
  if (!existsSync(file)) return [];
  const { exitCode, stdout, stderr } = await runLocalProgram(['ssh-keygen', '-F', node, '-f', file]);
  // 1 without a message: no such name in the file.
  if (exitCode === 1 && stderr === '') return [];
  if (exitCode !== 0) throw new Error(`ssh-keygen cannot search ${file}: ${stderr.trim()}`);
  return parseKnownHosts(stdout);
}

/** The lines of a `known_hosts` file, as `ssh-keygen -F` and `ssh-keyscan` print them. */
export function parseKnownHosts(text: string): readonly KnownHostsEntry[] {
  return text.split('\n').flatMap(parseKnownHostsLine);
}

/** `[@marker] names type base64 [comment]`; lines that begin with `#` are comments of ssh-keygen. */
function parseKnownHostsLine(line: string): readonly KnownHostsEntry[] {
  if (line === '' || line.startsWith('#')) return [];
  const words = line.split(/\s+/);
  const marker = words[0]?.startsWith('@') ? words.shift() : undefined;
  const [, type, base64] = words;
  if (type === undefined || base64 === undefined) return [];
  return [{ marker, type, blob: Buffer.from(base64, 'base64') }];
}
