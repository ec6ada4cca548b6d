/** This file gives proxroll ssh access to a machine outside the cluster, in the same way as an administrator would. */
import { captureAsOperator, runAsOperatorOrThrow } from './terminal.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';

/** Installs proxroll's public key on the machine and trusts the machine's host key. `name` is its name in proxroll's configuration. */
export async function grantProxrollSshAccess(
  cluster: LabCluster,
  { name, address }: { readonly name: string; readonly address: string },
  user = 'root',
): Promise<void> {
  const { stdout: key } = await captureAsOperator(cluster, 'proxroll key');
  const home = user === 'root' ? '/root' : `/home/${user}`;
  await cluster.ssh.run(address, `install -d -m 700 -o ${user} ${home}/.ssh; echo '${key.trim()}' >>${home}/.ssh/authorized_keys`);
  const [, fingerprint = ''] = (await cluster.ssh.run(address, 'ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub')).split(' ');
  await runAsOperatorOrThrow(cluster, `proxroll trust ${name} --fingerprint ${fingerprint}`);
}
