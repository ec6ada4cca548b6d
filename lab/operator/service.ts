/** The service from `systemctl start` to its end, over the reboot of its own node. */
import { getFirstNodeAddress, runAsOperator } from './terminal.ts';
import { pollUntil } from '../hosts/ssh.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';

/** How long a whole run may take. */
const runDeadlineMs = 20 * 60_000;

/** How long a run that is not over may stand still without a service or a job that carries it. */
const strandedTimeoutMs = 60_000;

export interface ServiceResult {
  /** As `proxroll status --json` says, or that nobody carries it any more. */
  readonly phase: string;
  readonly memoryMib: number;
}

/** Prints what the process `$pid` had at most. */
export const peakMemoryScript = "sed -n 's/^VmHWM:/memory/p' /proc/$pid/status";

/** @param printed by `peakMemoryScript` @returns MiB */
export function parsePeakMemoryMib(printed: string): number {
  return Number(/^memory\s+(\d+)/m.exec(printed)?.[1] ?? '0') / 1024;
}

/** Starts the service and waits until neither it nor the one that resumes it has anything left to do. */
export async function runServiceToEnd(cluster: LabCluster): Promise<ServiceResult> {
  await runAsOperator(cluster, 'systemctl start proxroll.service && echo "started; the shell is free again"');
  return waitForServiceEnd(cluster);
}

/** Waits until neither the service nor the one that resumes it has anything left to do. */
export async function waitForServiceEnd(cluster: LabCluster): Promise<ServiceResult> {
  let memoryMib = 0;
  let carriedMs = Date.now();
  const look = `pid=$(systemctl show --property=MainPID --value proxroll.service)
if [ "$pid" != 0 ]; then ${peakMemoryScript}; else echo "jobs $(systemctl list-jobs --no-legend | wc -l)"; proxroll status --json; fi`;
  const phase = await pollUntil(
    'the end of the run',
    runDeadlineMs,
    async () => {
      // No answer is what its own reboot looks like.
      const { exitCode, stdout } = await cluster.ssh.try(getFirstNodeAddress(cluster), look, 60_000);
      memoryMib = Math.max(memoryMib, parsePeakMemoryMib(stdout));
      // Nor is a busy machine that does not get to its answer.
      const idle = exitCode !== 255 && exitCode !== 124 && stdout.startsWith('jobs 0\n');
      if (!idle) carriedMs = Date.now();
      const seen = idle ? /"phase": "(\w+)"/.exec(stdout)?.[1] : undefined;
      if (seen !== undefined && seen !== 'running') return seen;
      return Date.now() - carriedMs > strandedTimeoutMs ? 'stranded: nobody carries it' : undefined;
    },
    1_000,
  );
  return { phase, memoryMib };
}
