/** These functions run commands on a node as an operator would, and print each command with its output. */
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { CommandOutcome } from '../command.ts';

/** Returns the address of pve1, which is the node that runs proxroll. */
export function getFirstNodeAddress(cluster: LabCluster): string {
  return cluster.node('pve1').address;
}

/** The timeout is generous because the machine may be busy with other hosts. Only a hung command should reach it. */
export const operatorCommandTimeoutMs = 15 * 60_000;

/** Runs a shell command on the first node, prints its output, and returns its exit code. */
export async function runAsOperator(cluster: LabCluster, script: string): Promise<number> {
  return (await captureAsOperator(cluster, script)).exitCode;
}

/** Runs a shell command on a node, prints its output, and returns the output and exit code. */
export async function captureAsOperator(cluster: LabCluster, script: string, node = 'pve1'): Promise<CommandOutcome> {
  const outcome = await cluster.ssh.try(cluster.node(node).address, script, operatorCommandTimeoutMs);
  const { exitCode, stdout, stderr } = outcome;
  console.log(`\nroot@${node}:~# ${script}\n${stdout}${stderr}${exitCode === 0 ? '' : `(exit code ${exitCode})\n`}`);
  return outcome;
}

/**
 * Runs a shell command on a node and prints its output.
 *
 * @throws Error if the command fails.
 */
export async function runAsOperatorOrThrow(cluster: LabCluster, script: string, node = 'pve1'): Promise<void> {
  const { exitCode } = await captureAsOperator(cluster, script, node);
  if (exitCode !== 0) throw new Error(`the lab cannot go on: ${script} failed with exit code ${exitCode}`);
}
