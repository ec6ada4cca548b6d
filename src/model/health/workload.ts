/** A workload is a service or a container inside a machine. systemd, OpenRC, Docker and Podman are all described in these terms. */
import { z } from 'zod';
import { valueOrDefault, type QueryResult } from '../query-result.ts';

const workloadSchema = z.object({
  kind: z.enum(['service', 'container']),
  /** A user's service is named as `formatUserServiceName` does. */
  name: z.string(),
  aliases: z.array(z.string()).readonly().optional(),
  /** A hash of the unit's description or of the container's image, which helps to recognise it under another name. */
  fingerprint: z.string().optional(),
  /** It is missing for Docker's containers. */
  engine: z.literal('podman').optional(),
  /** `manual` means that nothing starts it again after a restart of the machine. A `transient` unit has no unit file either. */
  startMode: z.enum(['boot', 'on-demand', 'manual', 'transient']),
  /** What starts it when it is needed, whether or not it also starts at boot. `socket` includes path units. */
  trigger: z.enum(['timer', 'socket', 'bus', 'swarm']).optional(),
  /** True if it is only a dependency of other units, and cannot be enabled itself. */
  isStatic: z.literal(true).optional(),
  /**
   * - `completed`: it has done its work and stays active, like a firewall's unit.
   * - `restarting`: it has ended, and waits for its automatic restart.
   * - `unhealthy`: it runs, but fails its own health check.
   */
  state: z.enum(['running', 'completed', 'starting', 'restarting', 'unhealthy', 'stopped', 'failed']),
  /** True if it runs, and its own health check has not passed yet. */
  isWarmingUp: z.literal(true).optional(),
  /** True if a `completed` service keeps something up until it is stopped, such as a tunnel. */
  hasStopCommand: z.literal(true).optional(),
  /** True if its program last ended with exit code 0. */
  hasExitedCleanly: z.literal(true).optional(),
  /** The automatic restarts since it was last started in another way. */
  restarts: z.number(),
  /** It stands in for the restart count, which supervisord lacks. */
  pid: z.number().optional(),
  /** The time of its last start, by the machine's clock. */
  startedAtMs: z.number().optional(),
  ageMs: z.number().optional(),
  /** The sockets on which it listens, each written as `ADDRESS:PORT`. Only a baseline has them. */
  ports: z.array(z.string()).readonly().optional(),
});

export type Workload = Readonly<z.infer<typeof workloadSchema>>;
export type WorkloadId = Pick<Workload, 'kind' | 'name'>;
export type WorkloadReading = Readonly<Record<Workload['kind'], QueryResult<readonly Workload[]>>>;

/** Fewer restarts are never a crash loop. */
export const minLoopCrashes = 3;

/** A journal stores a baseline as lists of strings. */
export function serializeWorkload(workload: Workload): string {
  return JSON.stringify(workload);
}

export function parseWorkload(text: string): Workload {
  return workloadSchema.parse(JSON.parse(text));
}

export function formatWorkload({ kind, name }: WorkloadId): string {
  return `${kind} ${name}`;
}

export function findWorkload(workloads: readonly Workload[], { kind, name }: WorkloadId): Workload | undefined {
  return workloads.find((other) => other.kind === kind && (other.name === name || other.aliases?.includes(name) === true));
}

export function isRunning(workload: Workload | undefined): boolean {
  return workload?.state === 'running' || workload?.state === 'unhealthy';
}

export function listKnownWorkloads({ service, container }: WorkloadReading): readonly Workload[] {
  return [...valueOrDefault(service, []), ...valueOrDefault(container, [])];
}

/** What a restart of a machine ends, and proxroll starts again. */
export interface EndedWorkloads {
  readonly machine: string;
  readonly workloads: readonly WorkloadId[];
}

export const endedWorkloadsLabel = 'started again after a restart';

export function formatEndedWorkloads({ machine, workloads }: EndedWorkloads): string {
  return `${machine}: ${workloads.map(formatWorkload).join(', ')}`;
}

export function formatUserServiceName(unit: string, uid: number | undefined): string {
  return uid === undefined ? unit : `${unit} of user ${uid}`;
}

export function parseUserServiceName(name: string): { readonly unit: string; readonly uid?: number } {
  const [unit = '', uid] = name.split(' of user ');
  return uid === undefined ? { unit } : { unit, uid: Number(uid) };
}
