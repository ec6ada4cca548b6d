/** Reads the state and the history of Docker's and Podman's containers. Source: Docker's "Start containers automatically", `man podman-inspect`. */
import { computeWorkloadFingerprint } from '../../model/health/fingerprint.ts';
import type { Workload } from '../../model/health/workload.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, matchOutputOrThrow, nonEmptyLines, rawQuery, type Query } from '../core/query.ts';

export type ContainerEngine = 'docker' | 'podman';

const commonFormat =
  '{{.Name}} {{.RestartCount}} {{.State.Status}} {{json .State.StartedAt}} {{.HostConfig.RestartPolicy.Name}} {{.Config.Image}}';
/** Podman's releases disagree on the name of the health field, and the `docker` command may be Podman. */
const format = `${commonFormat} {{json .State}}`;

/** Describes the containers with these names. A container that does not exist is left out. */
export function containerFactsQuery(engine: ContainerEngine, names: readonly string[]): Query<readonly Workload[]> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.dpkg, engine, 'inspect', '--type=container', '--format', format, ...names.map(assertNotCliOption)),
    ({ exitCode, stdout, stderr }, source, fail) => {
      if (exitCode === 127) return [];
      if (exitCode !== 0 && !/no such (container|object)/i.test(stderr)) throw fail();
      return nonEmptyLines(stdout).map((line): Workload => {
        // The state includes the output of health checks, which must not get into an error message.
        const [fields = ''] = line.split(' {', 1);
        const pattern = /^\/?([A-Za-z0-9][\w.-]*) (\d{1,10}) (\w+) "([^"]*)" (\S*) (\S*)$/;
        const [name, restarts, status, startedAt, policy, image] = matchOutputOrThrow(fields, pattern, 'a container', source);
        const startedAtMs = Date.parse(startedAt);
        return {
          kind: 'container',
          name,
          fingerprint: computeWorkloadFingerprint(image.replace(/@.*/, '').replace(/:[^/:]*$/, '')),
          startMode: /^(always|unless-stopped)$/.test(policy) ? 'boot' : 'manual',
          state: getState(status, /"Health(check)?":\{"Status":"unhealthy"/.test(line)),
          restarts: Number(restarts),
          ...omitUndefined({
            engine: engine === 'podman' ? engine : undefined,
            startedAtMs: startedAtMs > 0 ? startedAtMs : undefined,
            isWarmingUp: (status === 'running' && /"Health(check)?":\{"Status":"starting"/.test(line)) || undefined,
            hasExitedCleanly: (status !== 'running' && line.includes('"ExitCode":0,"Error"')) || undefined,
          }),
        };
      });
    },
  );
}

function getState(status: string, isUnhealthy: boolean): Workload['state'] {
  if (status === 'running') return isUnhealthy ? 'unhealthy' : 'running';
  return status === 'restarting' ? status : 'stopped';
}

/** Counts the nodes of the machine's Docker Swarm. The count is 0 if the machine is not a Swarm manager. */
export const swarmNodeCountQuery: Query<number> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'docker', 'info', '--format', '{{.Swarm.Nodes}}'),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode === 127) return 0;
    if (exitCode !== 0) throw fail();
    if (!/^\d+$/.test(stdout.trim())) throw createUnparsableOutputError(source, 'a number', stdout);
    return Number(stdout);
  },
);

const swarmTaskPattern = /^(.+)\.(?:\d+|[a-z0-9]{25})\.[a-z0-9]{25}$/;

/** Swarm and Nomad give every task a new container name, so containers are compared by the name of their service. */
export function getContainerServiceName(name: string): string {
  return swarmTaskPattern.exec(name)?.[1] ?? name.replace(/-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, '');
}

export function isSwarmTask(name: string): boolean {
  return swarmTaskPattern.test(name);
}
