/** Simulates `docker ps`, `docker inspect` and `docker info` with the formats that proxroll uses, as Docker 26.1 answers in the lab. */
import { isSwarmTask } from '../../../src/clients/linux/autostart.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateDocker(process: SimProcess): number {
  const { containers = [], crashingContainers } = process.node;
  const [, verb, ...options] = process.argv;
  if (verb === 'inspect') return inspectContainers(process, options.slice(2));
  if (verb === 'info') process.out(containers.some(isSwarmTask) ? '1' : '0');
  else process.out(...containers, ...(options.includes('status=running') ? [] : crashingContainers));
  return 0;
}

function inspectContainers(process: SimProcess, names: readonly string[]): number {
  const { containers = [], crashingContainers, startedByHand } = process.node;
  const existing = names.filter((name) => containers.includes(name) || crashingContainers.includes(name));
  for (const name of existing) {
    // Swarm tasks have no restart policy, because Swarm restarts them itself.
    const policy = isSwarmTask(name) || startedByHand.includes(name) ? 'no' : 'unless-stopped';
    process.out(`/${name} ${crashingContainers.includes(name) ? 30 : 0} ${policy}`);
  }
  return existing.length === names.length ? 0 : 1;
}
