/** This file installs proxroll on the first node, creates its ssh account on the others, and publishes upgrades. */
import { cp, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { readTasks } from '../../test/docs/task-blocks.ts';
import { runAsOperatorOrThrow } from './terminal.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';

export interface InstallOptions {
  /** The path of the proxroll package. */
  readonly deb: string;
  /** The account that proxroll uses for ssh instead of root. */
  readonly sshUser?: string;
}

/**
 * Installs proxroll on the first node and configures it for this cluster.
 *
 * @param installOnNode The function that installs the package.
 * @throws Error if the installation fails.
 */
export async function installProxroll(cluster: LabCluster, plan: InstallOptions, installOnNode = installPackage): Promise<void> {
  const [ownNode] = cluster.nodes;
  if (ownNode === undefined) throw new Error('the lab has no host');
  await installOnNode(cluster, plan.deb, ownNode.name);
  const config = [
    ...(plan.sshUser === undefined ? [] : [`ssh_user: ${plan.sshUser}`]),
    // A single node has no other node to move its guests to.
    ...(cluster.nodes.length === 1 ? ['guests:', '  policy: { all: shutdown }'] : []),
  ];
  if (config.length > 0) await writeFile(join(ownNode.host.root, 'etc/proxroll/config.yaml'), `${config.join('\n')}\n`);
  if (plan.sshUser !== undefined) await createSshUser(cluster, plan.sshUser);
  await runAsOperatorOrThrow(cluster, 'proxroll config check && proxroll --version && systemctl is-enabled proxroll-resume.service');
}

/**
 * Installs the package with apt on one node and keeps the existing configuration.
 *
 * @throws Error if the installation fails.
 */
export async function installPackage(cluster: LabCluster, deb: string, node: string): Promise<void> {
  const name = basename(deb);
  await cp(deb, join(cluster.node(node).host.root, 'root', name));
  await runAsOperatorOrThrow(
    cluster,
    `cd /root && DEBIAN_FRONTEND=noninteractive apt-get -q -y -o Dpkg::Options::=--force-confold install ./${name}`,
    node,
  );
}

/** Creates the account on the other nodes with the commands of the manual, and disables root logins for everyone except the lab. */
async function createSshUser(cluster: LabCluster, user: string): Promise<void> {
  const recipe = readSshUserRecipe();
  for (const { name } of cluster.nodes.slice(1))
    for (const line of recipe) await runAsOperatorOrThrow(cluster, line.replaceAll('pve2', name).replaceAll(/proxroll(?! config)/g, user));
  for (const { address, host } of cluster.nodes) {
    await writeFile(join(host.root, 'etc/ssh/sshd_config.d/lab.conf'), 'Match Address 10.99.0.1\n  PermitRootLogin yes\nMatch all\n');
    // sshd briefly refuses connections after a reload, whereas a restart returns only when it is listening again.
    await cluster.ssh.run(
      address,
      "sed -i 's/^PermitRootLogin.*/PermitRootLogin no/' /etc/ssh/sshd_config.d/proxmox.conf && systemctl restart ssh",
    );
    console.log(await cluster.ssh.run(address, 'visudo -c'));
  }
}

/** Returns the commands that create the user `proxroll` on pve2. */
function readSshUserRecipe(): readonly string[] {
  const task = 'Log in as a user other than root';
  const recipe = readTasks('docs/installation.md')
    .get(task)
    ?.find((block) => block.kind === 'commands');
  if (recipe === undefined) throw new Error(`docs/installation.md has no commands under "${task}"`);
  return recipe.lines;
}

/** Publishes the new release and refreshes the package lists on every node, as pve-daily-update does each night. */
export async function publishUpgrade(cluster: LabCluster): Promise<void> {
  await cluster.repository.publish('v2');
  await Promise.all(cluster.nodes.map(({ address }) => cluster.ssh.run(address, 'apt-get -q --error-on=any update')));
}
