/** Simulates `docker ps`, `docker inspect`, `docker start` and `docker info` with the formats that proxroll uses, as Docker 26.1 answers in the lab. */
import { isSwarmTask } from '../../../src/clients/linux/containers.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateDocker(process: SimProcess): number {
  const { containers = [], crashingContainers } = process.node;
  const [, verb, ...options] = process.argv;
  if (verb === 'inspect') return inspectContainers(process, options.slice(3));
  if (verb === 'start') return startContainer(process, options[0] ?? '');
  if (options.includes('label=com.docker.compose.oneoff=False')) process.out(...containers.flatMap(formatComposeLabels));
  else if (verb === 'info') process.out(containers.some(isSwarmTask) ? '1' : '0');
  else process.out(...containers, ...(options.includes('status=running') ? [] : crashingContainers));
  return 0;
}

function startContainer(process: SimProcess, name: string): number {
  const { node, world } = process;
  if (!node.createdContainers.includes(name)) return process.fail(1, `Error response from daemon: No such container: ${name}`);
  if (node.containers?.includes(name) === false) node.starts.recordStart(name, world.timers.now());
  node.containers = [...new Set([...(node.containers ?? []), name])];
  process.out(name);
  return 0;
}

/** Compose names a container PROJECT-SERVICE-NUMBER, and its version 1 used underscores. Every simulated project has its folder in `/opt`. */
function formatComposeLabels(name: string): readonly string[] {
  const [, project, separator] = /^(.+)([-_])[a-z]+\2\d+$/.exec(name) ?? [];
  return project === undefined ? [] : [`/opt/${project}|/opt/${project}/compose.yaml|${separator === '_' ? '1.29.2' : '2.26.1'}`];
}

function inspectContainers(process: SimProcess, names: readonly string[]): number {
  const { node } = process;
  const { containers = [], createdContainers, crashingContainers, startedByHand, starts } = node;
  const existing = names.filter((name) => [containers, crashingContainers, createdContainers].some((list) => list.includes(name)));
  for (const name of existing) {
    // Swarm tasks have no restart policy, because Swarm restarts them itself.
    const policy =
      isSwarmTask(name) || startedByHand.includes(name) || node.ephemeral.includes(`container ${name}`) ? 'no' : 'unless-stopped';
    const isCrashing = crashingContainers.includes(name);
    const status = containers.includes(name) ? 'running' : isCrashing || starts.awaitingRestart.has(name) ? 'restarting' : 'exited';
    const { atMs = node.bootedAtMs, restarts = 0 } = starts.get(name) ?? {};
    const startedAt = JSON.stringify(new Date(node.getWallTimeMs(atMs)));
    const state = JSON.stringify({ Status: status, ExitCode: status === 'running' ? 0 : 1, Error: '' });
    process.out(`/${name} ${isCrashing ? 30 : restarts} ${status} ${startedAt} ${policy} example/${name}:latest ${state}`);
  }
  const missing = names.filter((name) => !existing.includes(name));
  return missing.length === 0 ? 0 : process.fail(1, ...missing.map((name) => `Error response from daemon: No such container: ${name}`));
}
