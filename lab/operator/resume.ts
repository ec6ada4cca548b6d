/** This file reads `proxroll status` and handles pauses as an operator would, until the run ends. */
import { z } from 'zod';
import { getFirstNodeAddress, runAsOperator, captureAsOperator } from './terminal.ts';
import { waitForServiceEnd } from './service.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { CommandOutcome } from '../command.ts';

const pauseSchema = z.object({
  code: z.string(),
  headline: z.string(),
  evidence: z.string(),
  advice: z.string(),
  step: z.string().optional(),
});

const problemSchema = z.object({
  vmid: z.number().optional(),
  kind: z.string(),
  sinceMs: z.number(),
  dismissal: z.object({ reason: z.string().optional(), atMs: z.number() }).optional(),
});

const statusSchema = z.object({
  phase: z.string(),
  run: z.string().optional(),
  paused: pauseSchema.optional(),
  temporaryChanges: z.array(z.object({ kind: z.string(), description: z.string() })).default([]),
  problems: z.array(problemSchema).default([]),
  nodes: z.array(z.object({ machine: z.string(), outcome: z.string() })).default([]),
});

export type ReportedPause = z.infer<typeof pauseSchema>;
export type ReportedStatus = z.infer<typeof statusSchema>;

export interface RunEndSummary {
  readonly phase: string;
  /** Every pause that occurred, in order. */
  readonly pauses: readonly ReportedPause[];
  readonly resumes: number;
}

/** Returns the parsed output of `proxroll status --json`, by default from the node that runs proxroll. */
export async function readProxrollStatus(cluster: LabCluster, node = 'pve1'): Promise<ReportedStatus> {
  return parseProxrollStatus(await cluster.ssh.try(cluster.node(node).address, 'proxroll status --json', 30_000), node);
}

export function parseProxrollStatus({ stdout, stderr }: CommandOutcome, node: string): ReportedStatus {
  try {
    return statusSchema.parse(JSON.parse(stdout));
  } catch (error) {
    throw new Error(`proxroll status --json on ${node} cannot be read: ${stdout}${stderr}`, { cause: error });
  }
}

/**
 * Waits for the run to end. At each pause it prints `proxroll status`, calls `repair`, and resumes.
 *
 * @param maxResumes After this many resumes, the run is left paused.
 */
export async function resumeUntilFinished(
  { cluster }: { readonly cluster: LabCluster },
  repair: (paused: ReportedPause) => Promise<void>,
  maxResumes = 4,
): Promise<RunEndSummary> {
  const pauses: ReportedPause[] = [];
  for (let resumes = 0; ; resumes += 1) {
    const { phase } = await waitForServiceEnd(cluster);
    const { paused } = await readProxrollStatus(cluster);
    if (paused !== undefined) pauses.push(paused);
    if (phase === 'finished' || phase === 'abandoned' || resumes === maxResumes) return { phase, pauses, resumes };
    await runAsOperator(cluster, 'proxroll status');
    if (paused !== undefined) await repair(paused);
    await runAsOperator(cluster, 'proxroll resume');
  }
}

/**
 * Resumes a run that paused because a node stayed off after its reboot. That makes the new kernel a suspect, so the run pauses again before
 * the next node, and the operator accepts the finding that the pause names.
 *
 * @throws Error if the run does not pause for the kernel.
 */
export async function resumeAndAcceptSuspectKernel(cluster: LabCluster): Promise<void> {
  await runAsOperator(cluster, 'proxroll resume');
  const { phase } = await waitForServiceEnd(cluster);
  await runAsOperator(cluster, 'proxroll status');
  const { paused } = await readProxrollStatus(cluster);
  const [option] = /--accept [\w-]+\/failed-kernel\/[\w.-]+/.exec(paused?.advice ?? '') ?? [];
  if (option === undefined) throw new Error(`the run did not pause for the suspect kernel: ${paused?.headline ?? `it is ${phase}`}`);
  await runAsOperator(cluster, `proxroll resume ${option}`);
}

/** Does nothing. Use this for pauses that resolve themselves with time. */
export function skipRepair(): Promise<void> {
  return Promise.resolve();
}

/**
 * Runs the commands that a pause suggests in the form `on pve1: COMMAND; COMMAND; then: proxroll resume`.
 *
 * @throws Error if the pause suggests no command.
 */
export async function runSuggestedRepair(cluster: LabCluster, { advice }: ReportedPause): Promise<void> {
  const [, node, command] = /(?:^|, then )on (\S+): (.+?)(?:; the full log is [^;]+)?; then: proxroll resume$/.exec(advice) ?? [];
  if (node === undefined || command === undefined) throw new Error(`this pause names no command to type: ${advice}`);
  // There is no person to answer apt's question, so "yes" is piped in.
  await captureAsOperator(cluster, `yes | (export DEBIAN_FRONTEND=noninteractive; ${command})`, node);
}

/** Starts the service. This returns as soon as systemd has started it, without waiting for the run. */
export async function startService(cluster: LabCluster): Promise<void> {
  await cluster.ssh.run(getFirstNodeAddress(cluster), 'systemctl start proxroll.service');
}
