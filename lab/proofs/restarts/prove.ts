/**
 * The `restarts` proof starts things by hand in a guest with real Docker and systemd. A container from a plain `docker run` and a unit that
 * is not enabled must be back after the guest's own restart and after its node's reboot. What cannot be started again must prevent both.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll, publishUpgrade } from '../../operator/install.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { captureAsOperator, runAsOperator } from '../../operator/terminal.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { scripts } from '../compose/cases.ts';
import { DockerGuest, registryAddress } from '../compose/docker-guest.ts';
import { dockerPackages } from '../compose/packages.ts';
import { listGuestPackages } from '../patching/packages.ts';
import { buildMachineLayers, createGuestSystem, mirrorGuestPowerState, routeGuestExecCommands } from '../patching/systems.ts';

const image = `${registryAddress}/app`;
const idle = scripts.neverReady;

/** The unit `wrapped` runs its container with `--rm`, and comes back by itself. `app` needs `db` to be ready, and `client` needs `game`. */
const startByHand = `cd /etc/systemd/system
printf '[Service]\\nExecStart=/usr/bin/sleep infinity\\n' >bot.service
printf '[Unit]\\nAfter=docker.service\\n[Service]\\nExecStart=/usr/bin/docker run --rm --name wrapped ${image}\\n[Install]\\nWantedBy=multi-user.target\\n' >wrapped.service
printf '[Service]\\nType=oneshot\\nRemainAfterExit=yes\\nExecStart=/usr/bin/true\\nExecStop=/usr/bin/true\\n' >tunnel.service
docker run --detach --name db --health-cmd 'test -e /ready' --health-interval 2s --health-retries 30 ${image} sh -c 'rm -f /ready; sleep 20; httpd -p 5432; touch /ready; ${idle}'
sleep 25; docker run --detach --name app --network container:db ${image} sh -c 'nc 127.0.0.1 5432 </dev/null || exit 1; ${idle}'
docker run --detach --name game ${image} && docker run --detach --name client --restart unless-stopped --network container:game ${image} sh -c '${idle}' &&
docker create --name unused ${image} &&
systemctl daemon-reload && systemctl start bot tunnel && systemctl enable --now wrapped`;

/** A program counts after a minute. The idle shell must not count at all. */
const startEphemeral = `docker run --detach --rm --name scratch ${image} && systemd-run --unit=sync sleep infinity
echo 'setInterval(() => {}, 1000)' >/root/worker.js
setsid --fork node /root/worker.js </dev/null >/dev/null 2>&1
setsid --fork sh -c 'sleep 600; true' </dev/null >/dev/null 2>&1
sleep 61`;

export async function proveRestarts(labRun: LabRun, { deb }: LabRequest): Promise<readonly Verdict[]> {
  const suite = 'trixie';
  printHeading(`what was started by hand, with real Docker and systemd, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, { 110: { on: 'pve1', name: 'apps', kind: 'lxc', memoryBytes: 512 * MiB } });
  const layers = await buildMachineLayers(await prepareBaseFileSystem(suite, await prepareTools(), dockerPackages), cluster, labRun);
  const guest = await DockerGuest.boot(await createGuestSystem(world.guest(110), layers, cluster, labRun), cluster);
  const systems = new Map([[110, guest.system]]);
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);
  await guest.publish('app', '1', scripts.serve);
  await guest.run(startByHand);
  await installProxroll(cluster, { deb });
  const config = { guests: { policy: 'shutdown', patch: { apps: { snapshot: false, reboot: 'always' } } }, deadlines: { rejoin: 3 } };
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), JSON.stringify(config));

  const expect = (requirement: string, found: string, wanted: string): Verdict =>
    createVerdict(requirement, found.replaceAll(/\s+/g, ' ').includes(wanted) ? [] : [found]);
  const describeRun = async (): Promise<string> => {
    const { phase } = await runServiceToEnd(cluster);
    const containers = [...(await guest.listContainers())].map(([name, { state }]) => `${name} ${state}`).sort();
    const unit = await guest.run('systemctl is-active bot tunnel | xargs');
    const result = await captureAsOperator(cluster, 'systemctl show --property=Result --value proxroll.service');
    return `${phase}, ${result.stdout.trim()}, ${guest.system.boots} boots, ${containers.join(', ')}, units ${unit}`;
  };
  const working = 'app running, client running, db running, game running, unused created, wrapped running, units active active';

  await cluster.repository.add(listGuestPackages('v2'));
  const verdicts = [expect("all are back after the guest's own restart", await describeRun(), `finished, success, 2 boots, ${working}`)];
  await publishUpgrade(cluster);
  verdicts.push(expect("all are back after its node's reboot", await describeRun(), `finished, success, 3 boots, ${working}`));
  await runAsOperator(cluster, 'journalctl -u proxroll -u proxroll-resume --no-pager --output=cat');

  // A container belongs to a unit's client only if it has started within two minutes of that client.
  await guest.run('systemctl stop wrapped');
  await guest.run(startEphemeral);
  await runAsOperator(cluster, 'proxroll check');
  const { stdout, stderr } = await captureAsOperator(cluster, 'proxroll run --yes --reboot-only pve1');
  for (const evidence of [
    'container scratch was started with --rm',
    'service sync.service is a transient unit',
    'node worker.js was started from a login',
  ])
    verdicts.push(expect(`the node's reboot is refused, because ${evidence}`, `${stdout}${stderr}`, evidence));
  verdicts.push(createVerdict('the guest has kept running', guest.system.boots === 3 ? [] : [`it booted ${guest.system.boots} times`]));
  printSection('versions', await guest.run('dpkg-query --show docker.io systemd'));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}
