/** From a trouble to the end of the run: what `proxroll status` says, and what an operator does at a pause. */
import { z } from 'zod';
import { getFirstNodeAddress, runAsOperator, captureAsOperator } from './terminal.ts';
import { waitForServiceEnd } from './service.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { ClusterFixture } from '../trouble/fixture.ts';

const pauseSchema = z.object({ code: z.string(), what: z.string(), seen: z.string(), next: z.string(), step: z.string().optional() });

const statusSchema = z.object({
  phase: z.string(),
  run: z.string().optional(),
  carried: z.boolean().optional(),
  paused: pauseSchema.optional(),
  loans: z.array(z.object({ kind: z.string(), what: z.string(), byHand: z.string() })).default([]),
  nodes: z.array(z.object({ node: z.string(), status: z.string() })).default([]),
});

export type ReportedPause = z.infer<typeof pauseSchema>;
export type ReportedStatus = z.infer<typeof statusSchema>;

export interface RunEndSummary {
  readonly phase: string;
  /** Every pause on the way, in order. */
  readonly pauses: readonly ReportedPause[];
  readonly resumes: number;
}

/** `proxroll status --json`, of the node that carries the run unless another is named. */
export async function readProxrollStatus(cluster: LabCluster, node = 'pve1'): Promise<ReportedStatus> {
  const { stdout, stderr } = await cluster.ssh.try(cluster.node(node).address, 'proxroll status --json', 30_000);
  try {
    return statusSchema.parse(JSON.parse(stdout));
  } catch (error) {
    throw new Error(`proxroll status --json on ${node} cannot be read: ${stdout}${stderr}`, { cause: error });
  }
}

/**
 * Waits for the run to be over. At a pause it shows `proxroll status`, lets `repair` do what an operator would, and resumes.
 * @param most how often it may pause; then it stays as it is
 */
export async function resumeUntilFinished(
  stage: ClusterFixture,
  repair: (paused: ReportedPause) => Promise<void>,
  most = 4,
): Promise<RunEndSummary> {
  const { cluster } = stage;
  const pauses: ReportedPause[] = [];
  for (let resumes = 0; ; resumes += 1) {
    const { phase } = await waitForServiceEnd(cluster);
    const { paused } = await readProxrollStatus(cluster);
    if (paused !== undefined) pauses.push(paused);
    if (phase === 'finished' || phase === 'abandoned' || resumes === most) return { phase, pauses, resumes };
    await runAsOperator(cluster, 'proxroll status');
    if (paused !== undefined) await repair(paused);
    await runAsOperator(cluster, 'proxroll resume');
  }
}

/** A repair for pauses that need none but time. */
export function skipRepair(): Promise<void> {
  return Promise.resolve();
}

/** Types what a pause names for a node: `on pve1: COMMAND, then COMMAND; then: proxroll resume`. @throws Error when it names nothing */
export async function runSuggestedRepair(cluster: LabCluster, { next }: ReportedPause): Promise<void> {
  const [, node, words] = /^on (\S+): (.+)[,;] then: proxroll resume$/.exec(next) ?? [];
  const command = words?.split(';')[0]?.replaceAll(', then ', ' && ');
  if (node === undefined || command === undefined) throw new Error(`this pause names no command to type: ${next}`);
  // A person answers apt's question; here nobody does, so "yes" is piped in.
  await captureAsOperator(cluster, `yes | (export DEBIAN_FRONTEND=noninteractive; ${command})`, node);
}

/** `systemctl start` returns when systemd has it, whatever becomes of it. */
export async function startService(cluster: LabCluster): Promise<void> {
  await cluster.ssh.run(getFirstNodeAddress(cluster), 'systemctl start proxroll.service');
}
