/** What an operator types on the first node, shown with its answer as it would be seen there. */
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { CommandOutcome } from '../command.ts';

/** The address of the node that carries proxroll. */
export function getFirstNodeAddress(cluster: LabCluster): string {
  return cluster.node('pve1').address;
}

/** Only what hangs takes longer: the machine may be busy with other hosts, and with other work. */
export const operatorCommandTimeoutMs = 15 * 60_000;

/** Runs a line on the first node and shows what an operator would see. @returns its exit code */
export async function runAsOperator(cluster: LabCluster, script: string): Promise<number> {
  return (await captureAsOperator(cluster, script)).exitCode;
}

/** The same on any node. @returns all of the answer */
export async function captureAsOperator(cluster: LabCluster, script: string, node = 'pve1'): Promise<CommandOutcome> {
  const outcome = await cluster.ssh.try(cluster.node(node).address, script, operatorCommandTimeoutMs);
  const { exitCode, stdout, stderr } = outcome;
  console.log(`\nroot@${node}:~# ${script}\n${stdout}${stderr}${exitCode === 0 ? '' : `(exit code ${exitCode})\n`}`);
  return outcome;
}

/** The same for what has to succeed. @throws Error */
export async function runAsOperatorOrThrow(cluster: LabCluster, script: string, node = 'pve1'): Promise<void> {
  const { exitCode } = await captureAsOperator(cluster, script, node);
  if (exitCode !== 0) throw new Error(`the lab cannot go on: ${script} failed with exit code ${exitCode}`);
}
