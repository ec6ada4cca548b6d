/**
 * The `compose` proof lets the installed proxroll run the recipe `docker-compose` in guests with a real Docker engine.
 *
 * A container that stays unhealthy must fail its guest, unless it was unhealthy before, and a crashing one must be rolled back. Five
 * updates must leave no old image, and a replaced engine must be restarted. `cases.ts` has the projects, and
 * `start-options.ts` those that were not started with a plain `up`. `--only` takes the names of guests.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { captureAsOperator, runAsOperator } from '../../operator/terminal.ts';
import { buildMachineLayers, createGuestSystem, mirrorGuestPowerState, routeGuestExecCommands } from '../patching/systems.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { composeCases, type ComposeCase, type ExpectedContainer } from './cases.ts';
import { verifyLaterRuns } from './later-runs.ts';
import { DockerGuest, type Container } from './docker-guest.ts';
import { dockerPackages } from './packages.ts';
import { verifyStartOptions } from './start-options.ts';

interface PreparedGuest {
  readonly guest: DockerGuest;
  readonly expected: ComposeCase;
  readonly before: ReadonlyMap<string, Container>;
}

export async function proveCompose(labRun: LabRun, { deb, only }: LabRequest): Promise<readonly Verdict[]> {
  const names = Object.values(composeCases).map(({ name }) => name);
  assert(
    only.every((name) => names.includes(name)),
    `--only takes: ${names.join(', ')}`,
  );
  const cases = Object.entries(composeCases).filter(([, { name }]) => only.length === 0 || only.includes(name));
  // Debian 12 has no Compose plug-in.
  const suite = 'trixie';
  printHeading(`the Compose recipe with a real Docker engine, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const specs = cases.map(([vmid, { name }]) => [vmid, { on: 'pve1', name, kind: 'lxc', memoryBytes: 512 * MiB }] as const);
  const world = await attachSimulatedCluster(cluster, Object.fromEntries(specs));
  const layers = await buildMachineLayers(await prepareBaseFileSystem(suite, await prepareTools(), dockerPackages), cluster, labRun);
  const guests = await Promise.all(
    cases.map(async ([vmid, expected]) => {
      const system = await createGuestSystem(world.guest(Number(vmid)), layers, cluster, labRun);
      return prepareGuest(await DockerGuest.boot(system, cluster), expected);
    }),
  );
  const systems = new Map(guests.map(({ guest: { system } }) => [system.guest.vmid, system]));
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);
  await installProxroll(cluster, { deb });
  const patch = cases.map(([vmid, { name, projects, checks = [] }]) => {
    const update = ['recipe:docker-compose', ...Object.keys(projects).map((project) => `/opt/${project}`)].join(' ');
    return [vmid, { name, update, snapshot: true, checks }] as const;
  });
  // A container that keeps crashing is judged at the deadline, so that is shortened.
  const config = {
    guests: { policy: { all: 'shutdown' }, patch: Object.fromEntries(patch) },
    deadlines: { rejoin: 2 },
    keep_snapshot_days: 0,
  };
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), JSON.stringify(config));

  const { phase } = await runServiceToEnd(cluster);
  await runAsOperator(cluster, 'journalctl -u proxroll --no-pager; tail -n 40 /var/lib/proxroll/runs/*/update-*.log');
  const report = (await captureAsOperator(cluster, 'proxroll report --verbose')).stdout.replaceAll(/\s+/g, ' ');
  const verdicts = [createVerdict('the run finished', phase === 'finished' ? [] : [`it is ${phase}`])];
  for (const prepared of guests) verdicts.push(...(await verifyComposeGuest(prepared, report)));
  for (const { guest, expected } of guests) {
    if (expected.name === 'unpulled') verdicts.push(...(await verifyLaterRuns(guest, cluster)));
    if (expected.name === 'options') verdicts.push(...(await verifyStartOptions(guest)));
  }
  const versions = await guests[0]?.guest.run('dpkg-query --show docker.io docker-compose docker-buildx docker-registry containerd runc');
  printSection('versions', versions ?? '');
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** Starts the projects with the old images, and then publishes the new ones. */
async function prepareGuest(guest: DockerGuest, expected: ComposeCase): Promise<PreparedGuest> {
  for (const [name, script] of Object.entries(expected.images)) await guest.publish(name, '1', script);
  for (const [name, services] of Object.entries(expected.projects)) {
    await guest.writeProject(name, services);
    // Compose does not start a service whose dependency is unhealthy.
    await guest.run(`cd /opt/${name} && { docker compose up --detach || docker start $(docker compose ps --all --quiet); }`);
  }
  if (expected.prepare !== undefined) await guest.run(expected.prepare);
  for (const [name, script] of Object.entries(expected.newImages)) await guest.publish(name, '2', script);
  return { guest, expected, before: await guest.listContainers() };
}

async function verifyComposeGuest({ guest, expected, before }: PreparedGuest, report: string): Promise<readonly Verdict[]> {
  const { name, containers, reported, boots, keptImages = [] } = expected;
  const after = await guest.listContainers();
  const images = (await guest.listUntaggedImages()).join();
  return [
    createVerdict(
      `${name}: an old image stays only if it is in use or its project has failed`,
      images === keptImages.join() ? [] : [`left: ${images}`],
    ),
    ...Object.entries(containers).map(([container, [wanted, requirement]]) =>
      createVerdict(`${name}: ${requirement}`, findDifferences(wanted, before.get(container), after.get(container))),
    ),
    createVerdict(
      `${name}: no other container was created`,
      [...after.keys()].filter((container) => !Object.hasOwn(containers, container)),
    ),
    createVerdict(
      `${name}: the guest was ${boots === 1 ? 'not restarted' : 'restarted once'}`,
      guest.system.boots === boots ? [] : [`it booted ${guest.system.boots} times`],
    ),
    createVerdict(`${name}: the report gives its result`, reported.test(report) ? [] : [reported.source]),
  ];
}

function findDifferences(wanted: ExpectedContainer, before: Container | undefined, after: Container | undefined): readonly string[] {
  if (before === undefined || after === undefined)
    return [`the container did not exist ${before === undefined ? 'before' : 'after'} the run`];
  const isAsWanted =
    wanted === 'untouched' ? JSON.stringify(before) === JSON.stringify(after) : wanted === `${after.state} ${after.version}`;
  return isAsWanted ? [] : [`it is ${after.state} with version ${after.version}, last started at ${after.startedAt}`];
}
