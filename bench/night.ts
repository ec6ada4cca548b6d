/** Compares a night on one server with the plain loop that owners write instead. All times are simulated. */
import { createSimShell } from '../sim/runtime/shell.ts';
import type { GuestSpec } from '../sim/world/spec.ts';
import { aptUpdateArgv, distUpgradeArgv } from '../src/clients/apt/apt-get.ts';
import { guestRestartArgv } from '../src/clients/proxmox/guests/qm-pct.ts';
import type { Argv, Host } from '../src/ports/shell.ts';
import { buildContainer, buildContainers, installServer, type ContainerServer } from '../test/speed/container-server.ts';
import { buildMaxBudget, type Benchmark, type Measurement } from './measurement.ts';

interface Night {
  readonly update: 'security fix' | 'trivial update' | 'nothing';
  readonly nameServers?: number;
  readonly isMixed?: true;
}

/** Every container has a metrics agent, and every fifth a web server on port 80. */
export function buildOrdinaryContainers(count: number, nameServers = 0): readonly GuestSpec[] {
  return Array.from({ length: count }, (_, index) =>
    buildContainer(index, [
      'node_exporter.service',
      ...(index % 5 === 1 ? ['nginx.service'] : []),
      ...(index < nameServers ? ['pihole-FTL.service'] : []),
    ]),
  );
}

/** Every container has an up-to-date application from a Helper-Script, and every fourth has a bind mount, so it gets a backup instead of a snapshot. */
export function installMixedServer(count: number): Promise<ContainerServer> {
  const guests = buildOrdinaryContainers(count).map((guest, index): GuestSpec => ({
    ...guest,
    tags: ['community-script'],
    inside: { ...guest.inside, applications: { [guest.name ?? '']: { installed: '1.0', released: '1.0' } } },
    ...(index % 4 === 2 && { config: { mp0: `/mnt/data${index},mp=/data` } }),
  }));
  return installServer(guests, { guestSettings: '{ snapshot: if-possible, backup: local, applications: update }' });
}

async function prepare(count: number, night: Night): Promise<ContainerServer> {
  const server = await (night.isMixed === true
    ? installMixedServer(count)
    : installServer(buildOrdinaryContainers(count, night.nameServers)));
  if (night.update === 'security fix') server.repositories.publishSecurityFix('libssl3t64', server.systems);
  if (night.update === 'trivial update') server.repositories.publish(server.systems, { name: 'tzdata', to: '2027a-1' });
  return server;
}

/** The loop uses `pct exec`, takes no snapshot, and does not wait for a container to boot. */
async function timePlainLoop(count: number, night: Night): Promise<number> {
  const { program } = await prepare(count, night);
  const { world, clock } = program;
  Object.assign(world.latencies, { guestEntryMs: world.latencies.qmMs });
  const shell = createSimShell(world, { ownNode: 'pve1' });
  const node = { name: 'pve1', own: true };
  const run = async (host: Host, argv: Argv): Promise<void> => {
    const { exitCode, stderr } = await program.drive(shell.run(host, { argv, effect: 'changes', deadlineMs: 600_000 }));
    if (exitCode !== 0) throw new Error(`the plain loop failed on ${host.name}: ${stderr}`);
  };
  const beganMs = clock.now();
  for (let vmid = 100; vmid < 100 + count; vmid++) {
    const container = { name: `ct ${vmid}`, own: false, through: { node, kind: 'lxc', vmid } } as const;
    await run(container, aptUpdateArgv());
    await run(container, distUpgradeArgv('everything'));
    if (night.update === 'security fix') await run(node, guestRestartArgv({ kind: 'lxc', vmid }, 180));
  }
  return clock.now() - beganMs;
}

async function timeNight(count: number, night: Night): Promise<number> {
  const server = await prepare(count, night);
  let restarts = 0;
  server.program.world.log.listen(({ event }) => void (restarts += Number(event.type === 'guest.stopped')));
  const { exit, output, tookMs } = await server.liveNight();
  if (exit !== 0 || restarts !== (night.update === 'security fix' ? count : 0))
    throw new Error(`the night went wrong: ${output.slice(-2000)}`);
  return tookMs;
}

const nights: readonly Night[] = [
  { update: 'security fix' },
  { update: 'security fix', nameServers: 2 },
  { update: 'security fix', isMixed: true },
  { update: 'trivial update' },
  { update: 'nothing' },
  { update: 'nothing', isMixed: true },
];

const maxRatioByCount: Readonly<Record<number, number>> = { 30: 0.8, 100: 0.5 };

async function compare(count: number, night: Night): Promise<Measurement> {
  const [ownMs, loopMs] = [await timeNight(count, night), await timePlainLoop(count, night)];
  const limit = night.update === 'security fix' ? maxRatioByCount[count] : undefined;
  return {
    what: `${night.update}, ${count} containers${night.nameServers === undefined ? '' : ` with ${night.nameServers} name servers`}${night.isMixed === true ? ' with applications and bind mounts' : ''}: proxroll / the loop`,
    measured: `${(ownMs / 60_000).toFixed(1)} / ${(loopMs / 60_000).toFixed(1)} min = ${(ownMs / loopMs).toFixed(2)}`,
    ...(limit === undefined ? {} : { budget: buildMaxBudget(ownMs / loopMs, limit, `${limit}`) }),
  };
}

/** @param soundCount - The fix works in this many containers at the start of the order, and breaks all others. */
async function countVictims(count: number, soundCount: number): Promise<Measurement> {
  const guests = buildContainers(count).map((guest, index) =>
    index < soundCount ? guest : { ...guest, inside: { ...guest.inside, losesServices: [`${guest.name}.service`] } },
  );
  const server = await installServer(guests);
  server.repositories.publishSecurityFix('libssl3t64', server.systems);
  const upgraded = new Set<string>();
  server.program.world.log.listen(({ event }) => {
    if (event.type === 'apt.started' && event.what === 'upgrade') upgraded.add(event.node);
  });
  await server.liveNight();
  return {
    what: `a fix that works in ${soundCount} of ${count} containers: others that get it`,
    measured: `${upgraded.size - soundCount}`,
  };
}

export const nightBenchmark: Benchmark = {
  name: 'night',
  about: 'a night on one server, relative to a loop of apt-get; arguments: the numbers of containers',
  measure: async (args, size) => {
    const counts = size === 'tiny' ? [2] : args.length > 0 ? args.map(Number) : [5, 30, 100];
    const figures: Measurement[] = [];
    for (const night of nights) for (const count of counts) figures.push(await compare(count, night));
    for (const soundCount of size === 'tiny' ? [0] : [0, 3]) figures.push(await countVictims(Math.max(...counts), soundCount));
    return figures;
  },
};
