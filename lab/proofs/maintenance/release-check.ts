/** This file runs `proxroll check --release 9` as an administrator would, and verifies what the check itself may and may not do. */
import { z } from 'zod';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { captureAsOperator, getFirstNodeAddress, operatorCommandTimeoutMs } from '../../operator/terminal.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { pve8to9CutShortFile } from './release-cluster.ts';

const checkCommand = 'proxroll check --release 9';

const stepSchema = z.object({ node: z.string(), description: z.string(), command: z.string() });
const nodeUpgradeSchema = z.object({ node: z.string(), steps: z.array(stepSchema) });
const findingSchema = z.object({ check: z.string(), severity: z.string(), headline: z.string(), evidence: z.string(), advice: z.string() });
const resultSchema = z.object({ blocked: z.boolean(), findings: z.array(findingSchema), sequence: z.array(nodeUpgradeSchema) });

export type UpgradeStep = z.infer<typeof stepSchema>;
export type NodeUpgrade = z.infer<typeof nodeUpgradeSchema>;

/** Prints the names and contents of apt's configuration, apt's lists and dpkg's state as checksums. */
const checksumScript = `find /etc/apt /var/lib/apt /var/lib/dpkg/status -type f ! -name lock -exec sha256sum {} + | sort -k 2`;

/**
 * Returns the nodes that remain to be upgraded, with their commands.
 *
 * @throws Error if proxroll does not report the cluster as ready.
 */
export async function readUpgradeSequence(cluster: LabCluster): Promise<readonly NodeUpgrade[]> {
  const { exitCode, blocked, findings, sequence } = await runJsonCheck(cluster);
  if (exitCode === Exit.ok && !blocked) return sequence;
  throw new Error(`${checkCommand} exits with ${exitCode}: ${JSON.stringify(findings, undefined, 2)}`);
}

/** Runs the check before any node is upgraded: with an incomplete `pve8to9` on one node, and then in both output formats. */
export async function verifyReleaseCheck(
  cluster: LabCluster,
): Promise<{ readonly sequence: readonly NodeUpgrade[]; readonly verdicts: readonly Verdict[] }> {
  const before = await readChecksums(cluster);
  const cutShort = await verifyIncompleteOutputBlocks(cluster);
  const { stdout: text } = await captureAsOperator(cluster, checkCommand);
  const sequence = await readUpgradeSequence(cluster);
  const after = await readChecksums(cluster);
  const changed = [...before, ...after].filter((line) => !(before.includes(line) && after.includes(line)));
  return {
    sequence,
    verdicts: [
      cutShort,
      createVerdict("the check changes nothing in /etc/apt, apt's lists or dpkg's state", changed),
      createVerdict('the text output shows the same commands as the JSON output, in the same order', findUnprintedCommands(text, sequence)),
    ],
  };
}

async function verifyIncompleteOutputBlocks(cluster: LabCluster): Promise<Verdict> {
  const { address } = cluster.node('pve3');
  await cluster.ssh.run(address, `touch ${pve8to9CutShortFile}`);
  const { exitCode, blocked, findings } = await runJsonCheck(cluster);
  await cluster.ssh.run(address, `rm ${pve8to9CutShortFile}`);
  const texts = findings.map((finding) => JSON.stringify(finding));
  console.log(`\nfindings while pve8to9 is cut short on pve3:\n${texts.join('\n')}`);
  return createVerdict('a pve8to9 that ends without its summary makes the node unknown and blocks the upgrade', [
    ...(exitCode === Exit.blocked && blocked ? [] : [`exit code ${exitCode}, blocked: ${blocked}`]),
    ...(texts.some((text) => ['pve3', 'pve8to9', 'unknown'].every((word) => text.includes(word))) ? [] : ['no finding says so']),
  ]);
}

export async function runJsonCheck(
  cluster: LabCluster,
  command = checkCommand,
): Promise<z.infer<typeof resultSchema> & { readonly exitCode: number }> {
  const { exitCode, stdout, stderr } = await cluster.ssh.try(getFirstNodeAddress(cluster), `${command} --json`, operatorCommandTimeoutMs);
  try {
    return { ...resultSchema.parse(JSON.parse(stdout)), exitCode };
  } catch (error) {
    throw new Error(`the output of ${command} --json cannot be read: ${stdout}${stderr}`, { cause: error });
  }
}

async function readChecksums(cluster: LabCluster): Promise<readonly string[]> {
  const perNode = cluster.nodes.map(async ({ name, address }) =>
    (await cluster.ssh.run(address, checksumScript)).split('\n').map((line) => `${name}: ${line}`),
  );
  return (await Promise.all(perNode)).flat();
}

/** A command must appear unchanged, because indenting or wrapping it would break a here-document when it is pasted. */
export function findUnprintedCommands(text: string, sequence: readonly NodeUpgrade[]): readonly string[] {
  let position = 0;
  return sequence
    .flatMap(({ steps }) => steps)
    .flatMap(({ command }) => {
      const found = text.indexOf(`${command}\n`, position);
      if (found === -1) return [command];
      position = found + command.length;
      return [];
    });
}
