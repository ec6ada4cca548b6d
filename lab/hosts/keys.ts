/**
 * This file creates a cluster's keys: the ssh keys of root and the hosts in the places where Proxmox VE keeps them, the
 * corosync key, and the lab's own ssh key.
 */
import { randomBytes } from 'node:crypto';
import { appendFile, chmod, mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../command.ts';

export interface HostIdentity {
  readonly name: string;
  readonly address: string;
  readonly root: string;
}

/** Creates the ssh keys of all nodes. As in a real cluster, root has an RSA key and its authorized_keys file is a link into /etc/pve. */
export async function installClusterSshKeys(hosts: readonly HostIdentity[], shared: string, labFolder: string): Promise<void> {
  await generateSshKey('ed25519', join(labFolder, 'lab_key'), 'lab');
  await Promise.all(hosts.map((host) => installNodeKeys(host)));
  const priv = join(shared, 'priv');
  await mkdir(join(priv, 'lock'), { recursive: true });
  const authorized = [await readFile(join(labFolder, 'lab_key.pub'), 'utf8')];
  const known: string[] = [];
  const knownToLab: string[] = [];
  for (const host of hosts) {
    authorized.push(await readFile(join(host.root, 'root/.ssh/id_rsa.pub'), 'utf8'));
    const rsa = await readPublicHostKey(host, 'rsa');
    const folder = join(shared, 'nodes', host.name);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'ssh_known_hosts'), `${host.name} ${rsa}\n`);
    known.push(`${host.name} ${rsa}\n`, `${host.address} ${rsa}\n`);
    knownToLab.push(await formatKnownHostsLines(host));
  }
  await writeFile(join(priv, 'authorized_keys'), authorized.join(''), { mode: 0o600 });
  await writeFile(join(priv, 'known_hosts'), known.join(''), { mode: 0o600 });
  await writeFile(join(labFolder, 'known_hosts'), knownToLab.join(''));
  await chmod(priv, 0o700);
}

/** Creates the host keys of a machine outside the cluster and lets the lab log in. Call this after `installClusterSshKeys`. */
export async function authorizeLabSshKey(host: HostIdentity, labFolder: string): Promise<void> {
  await generateHostKeys(host);
  await mkdir(join(host.root, 'root/.ssh'), { recursive: true, mode: 0o700 });
  await writeFile(join(host.root, 'root/.ssh/authorized_keys'), await readFile(join(labFolder, 'lab_key.pub'), 'utf8'), { mode: 0o600 });
  await appendFile(join(labFolder, 'known_hosts'), await formatKnownHostsLines(host));
}

/** All nodes share the returned key. */
export function generateCorosyncKey(): Buffer {
  return randomBytes(256);
}

async function installNodeKeys(host: HostIdentity): Promise<void> {
  await generateHostKeys(host);
  const folder = join(host.root, 'root/.ssh');
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await generateSshKey('rsa', join(folder, 'id_rsa'), `root@${host.name}`);
  await symlink('/etc/pve/priv/authorized_keys', join(folder, 'authorized_keys'));
  await rm(join(host.root, 'etc/ssh/ssh_known_hosts'), { force: true });
  await symlink('/etc/pve/priv/known_hosts', join(host.root, 'etc/ssh/ssh_known_hosts'));
}

const keyTypes = ['rsa', 'ecdsa', 'ed25519'] as const;

async function generateHostKeys(host: HostIdentity): Promise<void> {
  for (const type of keyTypes) await generateSshKey(type, join(host.root, `etc/ssh/ssh_host_${type}_key`), `root@${host.name}`);
}

async function generateSshKey(type: (typeof keyTypes)[number], path: string, comment: string): Promise<void> {
  // Proxmox VE uses 4096 bits, which take seconds to generate. Only the key type matters here.
  const size = type === 'rsa' ? ['-b', '2048'] : [];
  await run(['ssh-keygen', '-q', '-t', type, ...size, '-N', '', '-C', comment, '-f', path]);
}

/** Returns the host's lines for the lab's own `known_hosts` file. */
async function formatKnownHostsLines(host: HostIdentity): Promise<string> {
  const keys = await Promise.all(keyTypes.map((type) => readPublicHostKey(host, type)));
  return keys.map((key) => `${host.name},${host.address} ${key}\n`).join('');
}

async function readPublicHostKey(host: HostIdentity, type: string): Promise<string> {
  const text = await readFile(join(host.root, `etc/ssh/ssh_host_${type}_key.pub`), 'utf8');
  return text.trim().split(' ').slice(0, 2).join(' ');
}
