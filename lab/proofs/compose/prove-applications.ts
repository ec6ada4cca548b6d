/**
 * The `application-updates` proof lets the installed proxroll find, check and update Compose projects under `applications: update`, with a
 * real Docker engine and two registries. The second one begins to refuse its clients.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { captureAsOperator } from '../../operator/terminal.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { buildMachineLayers, createGuestSystem, mirrorGuestPowerState, routeGuestExecCommands } from '../patching/systems.ts';
import { scripts } from './cases.ts';
import { DockerGuest, registryAddress } from './docker-guest.ts';
import { dockerPackages } from './packages.ts';

const privateAddress = '127.0.0.1:5001';

export async function proveApplicationUpdates(labRun: LabRun, { deb }: LabRequest): Promise<readonly Verdict[]> {
  printHeading('Compose projects as applications, with a real Docker engine, trixie');
  const cluster = await LabCluster.make({ suite: 'trixie', nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, { 100: { on: 'pve1', name: 'apps', kind: 'lxc', memoryBytes: 512 * MiB } });
  const base = await prepareBaseFileSystem('trixie', await prepareTools(), [...dockerPackages, 'curl']);
  const system = await createGuestSystem(world.guest(100), await buildMachineLayers(base, cluster, labRun), cluster, labRun);
  const guest = await DockerGuest.boot(system, cluster);
  mirrorGuestPowerState(world, new Map([[100, system]]));
  routeGuestExecCommands(cluster, world, new Map([[100, system]]));
  await installProxroll(cluster, { deb });
  const config = { guests: { policy: { all: 'shutdown' }, patch: { 'type:ct': { applications: 'update' } } }, deadlines: { rejoin: 2 } };
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), JSON.stringify(config));

  const verdicts: Verdict[] = [];
  const call = async (line: string): Promise<string> => {
    const { stdout, stderr } = await captureAsOperator(cluster, `proxroll ${line}`);
    printSection(`proxroll ${line}`, `${stdout}${stderr}`);
    return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ');
  };
  const expect = (requirement: string, found: string, wanted: RegExp): void =>
    void verdicts.push(createVerdict(requirement, wanted.test(found) ? [] : [found]));
  const describe = async (project: string): Promise<string> => {
    const container = (await guest.listContainers()).get(`${project}-app-1`);
    return `${container?.state} ${container?.version} ${container?.id}`;
  };
  const start = async (project: string, registry = registryAddress): Promise<void> => {
    await guest.writeProject(project, { app: { image: `${registry}/${project}`, restart: 'unless-stopped' } });
    await guest.run(`cd /opt/${project} && docker compose up --detach`);
  };
  const countSnapshots = (): string => `${world.guest(100).snapshots.length}`;
  for (const project of ['notes', 'wiki', 'later', 'private']) await guest.publish(project, '1', scripts.serve);
  await start('notes');
  await start('wiki');

  await call('updates --refresh');
  expect('the daily check finds both projects up to date', await call('updates apps'), /notes .* is up to date wiki .* is up to date/);
  await call('run --yes apps');
  expect('without a new image, there is no snapshot', countSnapshots(), /^0$/);
  expect('without a new image, no recipe runs', await guest.run('ls /var/lib/proxroll-update 2>&1 || true'), /No such file/);

  const wiki = await describe('wiki');
  await guest.publish('notes', '2', scripts.serve);
  await start('later');
  await guest.publish('later', '2', scripts.serve);
  expect('the check shows a new image', await call('updates --refresh'), /notes: notes@\w{8} -> notes@\w{8}/);
  expect(
    'the check pulls nothing',
    await guest.run(`docker image inspect -f '{{.Config.Labels.version}}' ${registryAddress}/notes`),
    /^1\s*$/,
  );
  await call('run --yes --stage guests');
  expect('a new image is installed', await describe('notes'), /^running 2 /);
  expect('a later project is updated', await describe('later'), /^running 2 /);
  expect('a project without a new image keeps its container', await describe('wiki'), new RegExp(`^${wiki}$`));
  expect('the history has both versions', await call('history apps'), /2 applications .*application notes notes@\w{8} notes@\w{8}/);

  await guest.publish('notes', '3', scripts.crash);
  expect('a crashing image is rolled back', await call('run --yes --stage guests'), /rolled back/);
  expect('its old version runs again', await describe('notes'), /^running 2 /);
  await call('run --yes --stage guests');
  expect('the next run does not repeat it', `${system.boots}`, /^2$/);
  expect('its problem stays open', await call('status --json'), /"kind": "failure"/);
  await guest.publish('notes', '4', scripts.serve);
  await call('run --yes --stage guests');
  expect('the next image is installed', await describe('notes'), /^running 4 /);

  await servePrivateRegistry(guest, '');
  await start('private', privateAddress);
  const untouched = await describe('private');
  await guest.publish('private', '2', scripts.serve);
  await servePrivateRegistry(guest, '-E REGISTRY_AUTH_HTPASSWD_REALM=lab -E REGISTRY_AUTH_HTPASSWD_PATH=/tmp/htpasswd');
  await call('updates --refresh');
  expect(
    'a refusing registry makes the version unknown',
    await call('updates apps'),
    /newest version unknown \(tried weekly: \S+ needs a login/,
  );
  await call('run --yes --stage guests');
  await call('run --yes --stage guests');
  expect('its project keeps its container', await describe('private'), new RegExp(`^${untouched}$`));
  expect('its refusal becomes a fact in its row', await call('updates apps'), /its updater refuses: .*(auth|denied)/);
  expect('no problem is open', await call('status --json'), /^(?!.*"kind": "(failure|unpatched|damage)")/);
  printSection('versions', await guest.run('dpkg-query --show docker.io docker-compose docker-registry curl'));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** It serves the same images as the first registry. */
async function servePrivateRegistry(guest: DockerGuest, options: string): Promise<void> {
  await guest.run(
    `systemctl stop private-registry; touch /tmp/htpasswd
    systemd-run --unit private-registry --collect -E REGISTRY_HTTP_ADDR=${privateAddress} ${options} docker-registry serve /etc/docker/registry/config.yml
    curl --silent --retry 20 --retry-connrefused --retry-delay 1 http://${privateAddress}/v2/`,
  );
}
