/** Describes the programs of supervisord as services. */
import type { Workload } from './workload.ts';

export interface SupervisedProgram {
  readonly name: string;
  readonly status: string;
  readonly process?: { readonly pid: number; readonly uptimeMs: number };
}

const nameSuffix = ' under supervisord';
const states: Readonly<Record<string, Workload['state']>> = {
  RUNNING: 'running',
  STARTING: 'starting',
  BACKOFF: 'restarting',
  FATAL: 'failed',
};
const startDelayMs = 30_000;
const maxJobAgeMs = 5 * 60_000;

export function isSupervisedProgram(name: string): boolean {
  return name.endsWith(nameSuffix);
}

export function getSupervisedProgramName(name: string): string {
  return name.slice(0, -nameSuffix.length);
}

/** Many workers exit regularly on purpose. A young process that has not started together with supervisord therefore counts as a job. */
export function toSupervisedWorkload(program: SupervisedProgram, isAutostarted: boolean, supervisor: Workload, nowMs: number): Workload {
  const { name, status, process } = program;
  const workload: Workload = {
    kind: 'service',
    name: `${name}${nameSuffix}`,
    startMode: isAutostarted ? supervisor.startMode : 'manual',
    state: states[status] ?? 'stopped',
    restarts: 0,
  };
  // By default, supervisord restarts a program after any unexpected exit code.
  if (process === undefined) return status === 'EXITED' ? { ...workload, hasExitedCleanly: true } : workload;
  const startedAtMs = nowMs - process.uptimeMs;
  const isJob = process.uptimeMs < maxJobAgeMs && startedAtMs > (supervisor.startedAtMs ?? 0) + startDelayMs;
  return { ...workload, startedAtMs, pid: process.pid, ...(isJob ? { trigger: 'timer' } : {}) };
}
