/** This file starts the proxroll service and follows it to its end, across the reboot of its own node. */
import { runAsOperator } from './terminal.ts';
import { pollUntil } from '../hosts/ssh.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';

/** The maximum duration of a whole run. */
const runDeadlineMs = 20 * 60_000;

/** An unfinished run counts as stranded after it has had no running service and no systemd job for this long. */
const strandedTimeoutMs = 60_000;

export interface ServiceResult {
  /** The phase from `proxroll status --json`, or a note that the run is stranded. */
  readonly phase: string;
  readonly memoryMib: number;
}

/** This script prints the peak memory use of the process `$pid`. */
export const peakMemoryScript = "sed -n 's/^VmHWM:/memory/p' /proc/$pid/status";

/** Parses the output of `peakMemoryScript`. */
export function parsePeakMemoryMib(printed: string): number {
  return Number(/^memory\s+(\d+)/m.exec(printed)?.[1] ?? '0') / 1024;
}

/** Starts the service and waits until both it and the resume service are idle. */
export async function runServiceToEnd(cluster: LabCluster): Promise<ServiceResult> {
  await runAsOperator(cluster, 'systemctl start proxroll.service && echo "started; the shell is free again"');
  return waitForServiceEnd(cluster);
}

/** Waits until both the service and the resume service are idle. */
export async function waitForServiceEnd(cluster: LabCluster, node = 'pve1'): Promise<ServiceResult> {
  let memoryMib = 0;
  let lastActiveMs = Date.now();
  const probe = `pid=$(systemctl show --property=MainPID --value proxroll.service)
if [ "$pid" != 0 ]; then ${peakMemoryScript}; else echo "jobs $(systemctl list-jobs --no-legend | wc -l)"; proxroll status --json; fi`;
  const phase = await pollUntil(
    'the end of the run',
    runDeadlineMs,
    async () => {
      // ssh fails with exit code 255 while the node reboots.
      const { exitCode, stdout } = await cluster.ssh.try(cluster.node(node).address, probe, 60_000);
      memoryMib = Math.max(memoryMib, parsePeakMemoryMib(stdout));
      // Neither a reboot nor a timeout on a busy machine means that the service is idle.
      const idle = exitCode !== 255 && exitCode !== 124 && stdout.startsWith('jobs 0\n');
      if (!idle) lastActiveMs = Date.now();
      const seen = idle ? /"phase": "(\w+)"/.exec(stdout)?.[1] : undefined;
      if (seen !== undefined && seen !== 'running') return seen;
      return Date.now() - lastActiveMs > strandedTimeoutMs ? 'stranded: nobody carries it' : undefined;
    },
    1_000,
  );
  return { phase, memoryMib };
}

/** Proofs that kill the service many times run this before each kill, so that the run does not pause for being killed too often. */
export const resetKillCountScript = 'rm -f /var/lib/proxroll/runs/*/kills.json';
