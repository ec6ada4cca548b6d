/** Machines outside the cluster, which are reached over the network, and the boot sequence of any host without Proxmox VE. */
import { isSwarmTask, getContainerServiceName } from '../../src/clients/linux/containers.ts';
import { createPlainHost, markInstalledAfterBoot, type SimNode } from './node.ts';
import { startClientWork, interruptClientWork } from '../services/client-work.ts';
import type { MachineSpec } from '../world/spec.ts';
import { setUpTlsOnHost } from '../services/tls/web-server.ts';
import type { SimEnvironment } from '../world/environment.ts';

export class SimMachines {
  readonly #byAddress: ReadonlyMap<string, SimNode>;

  constructor(
    private readonly world: SimEnvironment,
    private readonly specs: Readonly<Record<string, MachineSpec>>,
  ) {
    this.#byAddress = new Map(
      Object.entries(specs).map(([address, { name = address, ...spec }]) => {
        const machine = createPlainHost(name, { ...spec, address }, world.latencies);
        machine.bootId = world.random.stream('machines').uuid();
        machine.bootedAtMs = world.timers.now() - 86_400_000;
        markInstalledAfterBoot(machine, world.timers.now());
        if (spec.off === true) machine.power = 'off';
        startClientWork(world, machine, spec.work ?? []);
        setUpTlsOnHost(world, machine, spec);
        return [address, machine];
      }),
    );
  }

  get all(): readonly SimNode[] {
    return [...this.#byAddress.values()];
  }

  at(address: string): SimNode | undefined {
    return this.#byAddress.get(address);
  }

  /** Simulates `systemctl reboot` on the machine. */
  restart(machine: SimNode): void {
    if (machine.power !== 'up') return;
    const { world } = this;
    machine.power = 'stopping';
    world.timers.after(world.around('machines', machine.shutdownMs), () => {
      machine.power = 'off';
      for (const process of machine.processes) process.end('power');
      machine.processes.clear();
      interruptClientWork(world, machine, 'all', 'it was asked to restart');
      world.log.record({ type: 'machine', machine: machine.name, up: false });
      const spec = this.specs[machine.address];
      if (spec?.hangsOnceUpgraded === true && machine.apt.installedAtMs.size > 0) return;
      world.timers.after(world.around('machines', machine.bootMs), () => {
        machine.boots++;
        bootPlainHost(world, machine, world.random.stream('machines').uuid(), spec?.losesServices ?? []);
        world.log.record({ type: 'machine', machine: machine.name, up: true });
      });
    });
  }
}

/**
 * Boots the system with the packages and kernels installed since its last boot.
 *
 * @param lost Services that fail to start if any package has been installed.
 */
export function bootPlainHost(world: SimEnvironment, machine: SimNode, bootId: string, lost: readonly string[]): void {
  machine.power = 'up';
  machine.units.clear();
  machine.jobs.clear();
  machine.rebootRequired = [];
  // Home Assistant OS keeps `/var` in memory.
  if (machine.system === 'haos') for (const path of machine.files.keys()) if (path.startsWith('/var/')) machine.files.delete(path);
  machine.bootedAtMs = world.timers.now();
  machine.bootId = bootId;
  machine.serving.daemon = undefined;
  machine.runningKernel = machine.nextKernel;
  machine.createdContainers = machine.createdContainers.filter((name) => !machine.ephemeral.includes(`container ${name}`));
  machine.containers = machine.containers
    ?.concat(
      machine.createdContainers.filter((name) => machine.starts.awaitingRestart.has(name) && machine.containers?.includes(name) === false),
    )
    .filter((name) => !machine.startedByHand.includes(name) && !machine.ephemeral.includes(`container ${name}`))
    .map((name) => (isSwarmTask(name) ? `${getContainerServiceName(name)}.1.${generateSwarmTaskId(world)}` : name));
  machine.ephemeral = [];
  machine.services = machine.enabledServices.filter((name) => !machine.failedUnits.includes(name));
  if (machine.apt.installedAtMs.size > 0) failServices(machine, lost);
  for (const name of [...machine.services, ...(machine.containers ?? [])]) machine.starts.recordStart(name, world.timers.now());
  delaySlowServices(world, machine);
}

function delaySlowServices({ timers }: SimEnvironment, machine: SimNode): void {
  const { bootedAtMs, serviceStartMs } = machine;
  machine.startingServices = machine.services.filter((name) => serviceStartMs.has(name));
  machine.services = machine.services.filter((name) => !serviceStartMs.has(name));
  for (const name of machine.startingServices)
    timers.after(serviceStartMs.get(name) ?? 0, () => {
      if (machine.bootedAtMs !== bootedAtMs) return;
      machine.startingServices = machine.startingServices.filter((other) => other !== name);
      machine.starts.recordStart(name, timers.now());
      if (!machine.failedUnits.includes(name)) machine.services = [...new Set([...machine.services, name])];
    });
}

function failServices(machine: SimNode, names: readonly string[]): void {
  machine.containers = machine.containers?.filter((name) => !names.includes(name));
  const lost = names.filter((name) => !machine.createdContainers.includes(name));
  for (const name of lost) machine.unitJournals.set(name, [`${name}: unknown option in the configuration`]);
  machine.services = machine.services.filter((name) => !lost.includes(name));
  machine.failedUnits = [...new Set([...machine.failedUnits, ...lost])];
}

/** Docker Swarm gives every task that it starts a new random ID. */
function generateSwarmTaskId(world: SimEnvironment): string {
  return world.random.stream('swarm-tasks').uuid().replaceAll('-', '').slice(0, 25);
}
