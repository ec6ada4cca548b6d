/**
 * The `devices` proof serves a simulated UniFi site from a real HTTPS server. When one of its switches restarts, the hosts
 * really lose the links that are connected to it, and corosync must continue over its second link.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { simulatedUnifiKey, type SimUnifiController } from '../../../sim/services/unifi-controller.ts';
import type { UnifiControllerSpec, UnifiDeviceSpec } from '../../../sim/world/spec.ts';
import type { World } from '../../../sim/world/world.ts';
import { getDeviceHostKeyFingerprint, startDeviceSshServer, type DeviceSshServer } from '../../../test/servers/device-ssh-server.ts';
import { startControllerHttpsServer } from '../../../test/servers/unifi-server.ts';
import { LabCluster, type LabNode } from '../../cluster/lab-cluster.ts';
import { installProxroll } from '../../operator/install.ts';
import { addSwitchAddress, getMacAddress, setLinkState, switchAddress } from '../../hosts/network.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow, captureAsOperator } from '../../operator/terminal.ts';
import { killServiceRepeatedly } from '../patching/prove.ts';
import { printHeading, printSection, formatSeconds, formatVerdicts } from '../../verification/report.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { findMissingText, createVerdict, type Verdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { LabRequest } from '../../cli/request.ts';

const mac = (last: number): string => `74:ac:b9:00:00:${last.toString(16).padStart(2, '0')}`;
const [gateway, core, spare, rack, attic, office, shed] = [mac(1), mac(2), mac(3), mac(4), mac(5), mac(8), mac(11)];

const newerFirmware = '7.2.120.16300';
const bootMs = 8_000;

/** The site has a gateway, three switches, a meshed pair of access points, and five more access points, most of which have a fault. */
const devices: Readonly<Record<string, UnifiDeviceSpec>> = {
  [gateway]: { type: 'ugw', name: 'gateway', model: 'UGW3', bootMs },
  [core]: { type: 'usw', name: 'core', model: 'US16P150', uplink: gateway, newer: newerFirmware, bootMs },
  [spare]: { type: 'usw', name: 'spare', model: 'US8', uplink: gateway, newer: newerFirmware, bootMs },
  [rack]: { type: 'usw', name: 'rack', model: 'USMINI', uplink: core, bootMs },
  [attic]: { type: 'uap', name: 'attic', model: 'U6LR', uplink: core, newer: newerFirmware, bootMs },
  [mac(6)]: { type: 'uap', name: 'garden', model: 'U6M', uplink: attic, mesh: true, newer: newerFirmware, bootMs },
  [mac(7)]: { type: 'uap', name: 'hall', model: 'U7PG2', uplink: rack, bootMs },
  [office]: { type: 'uap', name: 'office', model: 'UAP', uplink: core, bootMs, ignoresOrders: 99 },
  [mac(9)]: { type: 'uap', name: 'cellar', model: 'U6IW', uplink: core, bootMs: 90_000 },
  [mac(10)]: { type: 'uap', name: 'porch', model: 'U6E', uplink: rack, bootMs, losesAnswers: 1 },
  [shed]: { type: 'uap', name: 'shed', model: 'U7LT', uplink: core, bootMs, isDeaf: true },
};
/** These devices can only be restarted over ssh. */
const sshOnlyDevices = [office, shed];
const devicePassword = 'lab-device-password';

/** The single-node variant uses only these devices and takes two minutes. */
const singleNodeDevices: readonly string[] = [gateway, core, attic, shed];

/** Runs the proof. The single-node variant has four devices and kills proxroll once. */
export async function proveDevices(labRun: LabRun, { deb, suite, nodes }: LabRequest): Promise<readonly Verdict[]> {
  const isSingleNode = nodes === 1;
  printHeading(`devices of a network, ${suite}, ${nodes} nodes`);
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000, ...(isSingleNode ? {} : { secondLink: true }) }, labRun);
  await cluster.start();
  const cables = Object.fromEntries(cluster.nodes.map(({ name }) => [name, isSingleNode ? [core] : [core, core]]));
  const site = isSingleNode ? Object.fromEntries(Object.entries(devices).filter(([one]) => singleNodeDevices.includes(one))) : devices;
  const spec: UnifiControllerSpec = { devices: site, cables, reportsEveryMs: 3_000, downloadMs: 2_000, backupAgeMs: 48 * 3_600_000 };
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(nodes), { controllers: { [switchAddress]: spec } });
  const [controller] = world.controllers;
  if (controller === undefined) throw new Error('the lab has no controller');
  controller.macOf = ({ name }, link) => getMacAddress(cluster.node(name).index, link);
  // The hosts' real corosync detects cut links by itself.
  controller.cut = () => undefined;
  const served = await startControllerHttpsServer(() => controller, switchAddress);
  await installProxroll(cluster, { deb });
  const sshServers = await startDeviceSshServers(controller);
  const root = cluster.node('pve1').host.root;
  await writeFile(join(root, 'etc/proxroll/devices'), `${devicePassword}\n`, { mode: 0o600 });
  await writeFile(join(root, 'etc/proxroll/unifi'), `${simulatedUnifiKey}\n`, { mode: 0o600 });
  const named = Object.entries(site).map(([one, { name = '' }]) => `      '${one}': ${name}`);
  await writeFile(
    join(root, 'etc/proxroll/config.yaml'),
    `${isSingleNode ? 'guests: { policy: { all: shutdown } }\n' : ''}machines:
  network:
    kind: unifi
    host: ${switchAddress}
    port: ${served.port}
    key: { file: /etc/proxroll/unifi }
    ssh: { user: ubnt, password: { file: /etc/proxroll/devices } }
    action: both
    devices:
${named.join('\n')}
`,
  );
  await runAsOperatorOrThrow(cluster, 'proxroll config check');
  const untrustedPlan = await captureAsOperator(cluster, 'proxroll plan');
  const { stderr: shown } = await captureAsOperator(cluster, 'proxroll trust network');
  const fingerprint = /(?:[0-9A-F]{2}:){31}[0-9A-F]{2}/.exec(shown.replaceAll(/\s+/g, ''))?.[0] ?? '';
  await runAsOperatorOrThrow(cluster, `proxroll trust network --fingerprint ${fingerprint}`);
  await runAsOperatorOrThrow(cluster, 'proxroll devices');
  const sharedSwitchPlan = (await captureAsOperator(cluster, 'proxroll plan --stage unifi')).stdout.replaceAll(/\s+/g, ' ');
  if (!isSingleNode) {
    printHeading('corosync has its second link over another switch');
    for (const { name } of cluster.nodes) cables[name] = [core, spare];
  }
  mirrorSwitchOutages(cluster, controller, world);

  printHeading('one start of the service');
  const startedMs = Date.now();
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  const wanted = isSingleNode ? 1 : 4;
  const { killed } = await killServiceRepeatedly(cluster, wanted);
  const ended = await waitForServiceEnd(cluster);
  const tookMs = Date.now() - startedMs;
  await captureAsOperator(cluster, 'proxroll report --verbose');
  const starts = world.log.entries.flatMap(({ event }) => (event.type === 'machine' && event.up ? [event.machine] : []));
  const names = Object.values(site).map(({ name = '' }) => name);
  const log = await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl --no-pager --output=cat');
  const verdicts = [
    createVerdict(
      'an untrusted certificate is refused, and the message gives the command to trust it',
      findMissingText(untrustedPlan.stdout.replaceAll(/\s+/g, ' '), /proxroll trust/),
    ),
    ...(isSingleNode
      ? []
      : [
          createVerdict(
            'the switch that carries both corosync links is refused, and the message says how to allow it',
            findMissingText(sharedSwitchPlan, /core .*cluster would lose quorum/),
          ),
        ]),
    createVerdict('no log contains the device credentials', log.includes(devicePassword) ? ['it is in the journal'] : []),
    createVerdict(`proxroll was killed ${wanted} times`, killed === wanted ? [] : [`${killed} times; the run was over before`]),
    createVerdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    createVerdict(
      'each device restarted once',
      names.flatMap((name) => {
        const times = starts.filter((one) => one === name).length;
        return times === 1 ? [] : [`${name}: ${times} times`];
      }),
    ),
    createVerdict('downstream devices were updated before their uplinks', findRestartsOutOfOrder(starts, site)),
    createVerdict(
      'the cluster kept its quorum on every node',
      cluster.record.entries.flatMap((one) => (one.type === 'quorum' && !one.quorate && one.atMs > startedMs ? [one.host] : [])),
    ),
    createVerdict('no node was rebooted, and no guest stopped', [
      ...cluster.nodes.filter(({ name }) => cluster.record.boots(name).length !== 1).map(({ name }) => name),
      ...world.log.entries.flatMap(({ event }) => (event.type === 'guest.stopped' ? [event.title] : [])),
    ]),
  ];
  printSection(
    'journalctl -u proxroll',
    await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short'),
  );
  printSection('figures', `  ${killed} kills, ${names.length} devices: ${formatSeconds(tookMs)}`);
  printSection('obligations', formatVerdicts(verdicts));
  await served.close();
  for (const door of sshServers) door.close();
  return verdicts;
}

/** Starts a real ssh server for each device that ignores its controller. */
async function startDeviceSshServers(controller: SimUnifiController): Promise<readonly DeviceSshServer[]> {
  const addresses = new Map(
    await Promise.all(sshOnlyDevices.map(async (one, position) => [one, await addSwitchAddress(position + 1)] as const)),
  );
  const { addressOf } = controller;
  controller.addressOf = (one) => addresses.get(one) ?? addressOf(one);
  controller.hostKey = getDeviceHostKeyFingerprint();
  return Promise.all(
    [...addresses.values()].map((address) =>
      startDeviceSshServer({
        address,
        port: 22,
        user: 'ubnt',
        password: devicePassword,
        uptime: () => controller.runDeviceCommand(address, ['cat', '/proc/uptime'])?.stdout ?? '',
        reboot: () => void controller.runDeviceCommand(address, ['reboot']),
      }),
    ),
  );
}

/** Cuts the hosts' real links while the simulated switch that they are connected to is down. */
function mirrorSwitchOutages(cluster: LabCluster, controller: SimUnifiController, { log }: World): void {
  log.listen(({ event }) => {
    const device = event.type === 'machine' ? controller.devices.find(({ name }) => name === event.machine) : undefined;
    if (event.type !== 'machine' || device === undefined) return;
    for (const node of cluster.nodes)
      for (const [link, position] of (controller.spec.cables?.[node.name] ?? []).entries())
        if (position === device.mac) setCable(node, link === 0 ? 0 : 1, event.up);
  });
}

function setCable({ name }: LabNode, link: 0 | 1, up: boolean): void {
  setLinkState(name, up, link).catch((error: unknown) => console.error(`lab: link ${link} of ${name} could not be changed:`, error));
}

function findRestartsOutOfOrder(starts: readonly string[], site: UnifiControllerSpec['devices']): readonly string[] {
  return Object.values(site).flatMap(({ name = '', uplink }) => {
    const above = site[uplink ?? '']?.name ?? '';
    const [own, other] = [starts.indexOf(name), starts.indexOf(above)];
    return own !== -1 && other !== -1 && own > other ? [`${name} after ${above}`] : [];
  });
}
