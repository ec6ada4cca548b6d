/** Turns a command on the first node into a verdict. */
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { createVerdict, type Verdict } from '../verification/verdict.ts';
import { captureAsOperator } from './terminal.ts';

/** Returns a function that runs a script on the first node, and requires its exit code and output to be as given. */
export function createCommandVerifier(cluster: LabCluster) {
  return async (requirement: string, script: string, exitCode = 0, pattern = /^/): Promise<Verdict> => {
    const outcome = await captureAsOperator(cluster, script);
    const output = `${outcome.stdout}${outcome.stderr}`;
    const isMet = outcome.exitCode === exitCode && pattern.test(output);
    return createVerdict(requirement, isMet ? [] : [`exit code ${outcome.exitCode}: ${output.trim().slice(-300)}`]);
  };
}
