/**
 * Stores proxroll's own SSH key, and the host keys and certificates that the administrator has trusted for machines outside the cluster.
 */
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import type { MachineTrustStore } from '../../ports/machine-keys.ts';
import {
  getSshKeyFingerprint,
  supportedHostKeyTypes,
  parseKnownHosts,
  readKnownHostKeys,
  type HostKey,
  type HostKeyFiles,
} from './host-keys.ts';
import { runLocalProgram } from '../process/local-program.ts';
import { fetchCertificateFingerprint } from '../network/http-client.ts';

export function getSshPrivateKeyPath(folder: string): string {
  return join(folder, 'id_ed25519');
}

/**
 * Returns the known_hosts files for machines outside the cluster. A key accepted with `proxroll trust` takes precedence. If there is no
 * such key, root's and the system's known_hosts files are used.
 */
export function getMachineHostKeyFiles(folder: string): HostKeyFiles {
  return {
    getHostFile: (address) => join(folder, 'hosts', address),
    shared: ['/root/.ssh/known_hosts', '/etc/ssh/ssh_known_hosts'],
    advice: {
      hostKey: (address) => `verify its fingerprint, then run: proxroll trust ${posixQuote(address)}`,
      login: (address) => `add the key printed by \`proxroll key\` to authorized_keys on ${address}`,
    },
  };
}

export async function readTrustedCertFingerprint(folder: string, origin: string): Promise<string | undefined> {
  const file = getCertificatePath(folder, origin);
  return existsSync(file) ? (await readFile(file, 'utf8')).trim() : undefined;
}

function getCertificatePath(folder: string, origin: string): string {
  const { hostname, port } = new URL(origin);
  return join(folder, 'certificates', `${hostname}_${port || '443'}`);
}

export function createMachineKeyStore(folder: string, { port = 22, files = getMachineHostKeyFiles(folder) } = {}): MachineTrustStore {
  return {
    async ensureClientKey() {
      const file = getSshPrivateKeyPath(folder);
      if (!existsSync(file)) {
        await mkdir(folder, { recursive: true, mode: 0o700 });
        const temporary = `${file}.new`;
        await Promise.all([temporary, `${temporary}.pub`].map((path) => rm(path, { force: true })));
        await runSshKeygen('-q', '-t', 'ed25519', '-N', '', '-C', `proxroll@${hostname()}`, '-f', temporary);
        await rm(`${temporary}.pub`);
        await rename(temporary, file);
      }
      const line = (await runSshKeygen('-y', '-f', file)).trim();
      await writeFile(`${file}.pub`, `${line}\n`);
      return { line, file: `${file}.pub` };
    },
    async scanHostKeys(address) {
      const [, host = address, targetPort = port] = /^\[(.+)\]:(\d+)$/.exec(address) ?? [];
      const [shown, { trusted }] = await Promise.all([scanHostKeys(host, Number(targetPort)), readKnownHostKeys(address, files)]);
      return {
        shown: shown.map(({ type, blob }) => ({ type, key: blob.toString('base64'), fingerprint: getSshKeyFingerprint(blob) })),
        trusted: trusted.map(({ blob }) => getSshKeyFingerprint(blob)),
      };
    },
    trust: (address, { type, key }) => replaceFile(files.getHostFile(address), `${address} ${type} ${key}\n`),
    async scanCertificate(origin) {
      const [shown, trusted] = await Promise.all([fetchCertificateFingerprint(origin), readTrustedCertFingerprint(folder, origin)]);
      return { shown, ...omitUndefined({ trusted }) };
    },
    trustCertificate: (origin, fingerprint) => replaceFile(getCertificatePath(folder, origin), `${fingerprint}\n`),
  };
}

async function replaceFile(file: string, text: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeFile(`${file}.new`, text, { mode: 0o600 });
  await rename(`${file}.new`, file);
}

/**
 * Fetches a host's SSH keys with ssh-keyscan, and returns those of supported types in order of preference.
 *
 * @throws Error if the host offers no supported key.
 */
async function scanHostKeys(address: string, port: number): Promise<readonly HostKey[]> {
  // The exit code is ignored, because ssh-keyscan also exits with 1 if the host lacks one of the key types.
  const { stdout, stderr } = await runLocalProgram(['ssh-keyscan', '-T', '10', '-p', `${port}`, '--', address]);
  const lines = parseKnownHosts(stdout);
  const keys = supportedHostKeyTypes.flatMap((wanted) => lines.filter(({ type }) => type === wanted));
  if (keys.length > 0) return keys;
  // Lines that start with `#` are informational, not errors.
  const why = stderr.split('\n').find((line) => line !== '' && !line.startsWith('#'));
  throw new Error(why ?? `no SSH server responds at ${address} port ${port}`);
}

async function runSshKeygen(...args: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await runLocalProgram(['ssh-keygen', ...args]);
  if (exitCode === 0) return stdout;
  throw new Error(stderr.trim() || 'ssh-keygen failed');
}
