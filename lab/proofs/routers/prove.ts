/**
 * In the `routers` proof, two nodes reach a real corosync-qnetd through a guest on pve2, and pve2 has to reboot.
 *
 * `check` must refuse while that guest is the gateway. Behind another router, the run must pause before the reboot and start the guest
 * again. Once the guest may migrate, the run must finish. Quorum may never be lost.
 */
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import type { World } from '../../../sim/world/world.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { getHostAddress } from '../../hosts/network.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll, publishUpgrade } from '../../operator/install.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { runServiceToEnd, waitForServiceEnd } from '../../operator/service.ts';
import { captureAsOperator, runAsOperator } from '../../operator/terminal.ts';
import { buildMachineLayers, createStandaloneHost } from '../patching/systems.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import { formatQuorumLog, formatSeconds, formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, findMissingText, findQuorumLosses, type Verdict } from '../../verification/verdict.ts';
import { createRouters, followGuestPower, guestRouterAddress, physicalRouterAddress, qdeviceAddress, qdeviceNetwork } from './network.ts';

export const qdevicePackages = ['corosync-qdevice', 'corosync-qnetd'];
const router = 101;
const qnetdIndex = 41;

/** proxroll waits this long for corosync with its default timeouts. */
const voteLossDelayMs = 25_000;

export async function proveRouters(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`a quorum device behind a routing guest, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 2, firmwareMs: 2_000, extraPackages: qdevicePackages, qdeviceAddress }, labRun);
  await cluster.start();
  await startQnetd(cluster, labRun);
  await useGateway(cluster, guestRouterAddress);
  const small = { memoryBytes: 512 * MiB, cores: 1 };
  const guests = {
    [router]: { ...small, on: 'pve2', name: 'gate' },
    140: { ...small, kind: 'lxc', on: 'pve1', name: 'cinema', config: { mp0: '/srv/films/new,mp=/data' } },
  } as const;
  const world = await attachSimulatedCluster(cluster, guests, { quorum: { qdevice: {} } });
  followGuestPower(world, router);
  const beganMs = Date.now();
  await installProxroll(cluster, { deb });
  await publishUpgrade(cluster);
  await setRouterPolicy(cluster, 'shutdown');
  const verdicts = [
    ...(await verifyVisibleRouter(cluster)),
    await verifyShareFromFstab(cluster),
    ...(await verifyHiddenRouter(cluster, world)),
    ...(await verifyMigratedRouter(cluster, world)),
  ];
  const evidence = await gatherEvidence(cluster, world, beganMs);
  verdicts.push(createVerdict('quorum was never lost', findQuorumLosses(evidence)), ...(await verifyTemporaryChangesReverted(cluster)));
  printSection("corosync's own quorum log", formatQuorumLog(evidence, beganMs));
  await runAsOperator(cluster, 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short');
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

async function startQnetd(cluster: LabCluster, labRun: LabRun): Promise<void> {
  const base = await prepareBaseFileSystem(cluster.plan.suite, await prepareTools(), qdevicePackages);
  const software = { name: 'arbiter', packages: [{ name: 'arbiter', version: '1.0-1' }], enabled: ['corosync-qnetd'] };
  const layers = await buildMachineLayers(base, cluster, labRun, software);
  (await createStandaloneHost({ name: 'qnetd', index: qnetdIndex, layers, binds: [] }, labRun)).powerOn();
  await cluster.ssh.booted('qnetd', getHostAddress(qnetdIndex));
  await createRouters(
    router,
    'qnetd',
    cluster.nodes.map(({ address }) => address),
  );
}

/** A reboot gives a host a new network namespace, so the route is set whenever corosync-qdevice starts. */
async function useGateway(cluster: LabCluster, gateway: string): Promise<void> {
  for (const { address, host } of cluster.nodes) {
    const folder = join(host.root, 'etc/systemd/system/corosync-qdevice.service.d');
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'route.conf'), `[Service]\nExecStartPre=+ip route replace ${qdeviceNetwork} via ${gateway}\n`);
    await cluster.ssh.run(address, 'systemctl daemon-reload && systemctl -q enable corosync-qdevice && systemctl restart corosync-qdevice');
  }
  await waitForVotes(cluster, 3);
}

function waitForVotes(cluster: LabCluster, votes: 2 | 3): Promise<number> {
  const poll = async (): Promise<number | undefined> => {
    const { stdout } = await cluster.ssh.try(cluster.node('pve1').address, 'corosync-quorumtool -s');
    const isSettled = votes === 2 || stdout.match(/ A,V,/g)?.length === 2;
    return isSettled && new RegExp(`^Total votes: +${votes}$`, 'm').test(stdout) ? Date.now() : undefined;
  };
  return pollUntil(`${votes} votes`, 120_000, poll, 500);
}

function setRouterPolicy(cluster: LabCluster, policy: string): Promise<void> {
  const config = `nodes: { pve1: { patch: false } }\nguests: { policy: { ${router}: ${policy} } }\n`;
  return writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), config);
}

/** Returns the exit code and the output of `proxroll check`, with its wrapped lines joined. */
async function runCheck(cluster: LabCluster): Promise<{ readonly exitCode: number; readonly text: string }> {
  const { exitCode, stdout } = await captureAsOperator(cluster, 'proxroll check');
  return { exitCode, text: stdout.replace(/\s+/g, ' ') };
}

async function verifyVisibleRouter(cluster: LabCluster): Promise<readonly Verdict[]> {
  await runAsOperator(cluster, `corosync-quorumtool -s; ip -json route get to ${qdeviceAddress}`);
  const { exitCode, text } = await runCheck(cluster);
  return [
    createVerdict('check names the guest that is the gateway', findMissingText(text, /quorum device leads through vm 101 \(gate\)/)),
    createVerdict('check refuses to reboot its node', exitCode === 0 ? ['exit code 0'] : []),
  ];
}

/** The lab runs no NFS server, and many kernels that it runs on have no client. The share is therefore listed but not mounted. */
async function verifyShareFromFstab(cluster: LabCluster): Promise<Verdict> {
  const fstab = join(cluster.node('pve1').host.root, 'etc/fstab');
  const before = await readFile(fstab, 'utf8');
  await appendFile(fstab, `${guestRouterAddress}:/export/films /srv/films nfs noauto 0 0\n`);
  const { text } = await runCheck(cluster);
  await writeFile(fstab, before);
  const problems = [/vm 101 \(gate\) serves storage [\d.]+:\/export\/films/, /ct 140 \(cinema\) on pve1/].flatMap((one) =>
    findMissingText(text, one),
  );
  return createVerdict('check finds the server behind a bind mount from fstab', problems);
}

async function verifyHiddenRouter(cluster: LabCluster, world: World): Promise<readonly Verdict[]> {
  await useGateway(cluster, physicalRouterAddress);
  const delaysMs: Promise<number>[] = [];
  const stopListening = world.log.listen(({ event, atMs }) => {
    if (event.type === 'guest.stopped' && event.vmid === router)
      delaysMs.push(waitForVotes(cluster, 2).then((lostAtMs) => lostAtMs - atMs));
  });
  const { phase } = await runServiceToEnd(cluster);
  stopListening();
  const { paused } = await readProxrollStatus(cluster);
  await runAsOperator(cluster, 'proxroll status');
  const [delayMs = Number.POSITIVE_INFINITY] = await Promise.all(delaysMs);
  printSection('figures', `  corosync stopped counting the device ${formatSeconds(delayMs)} after the router had stopped`);
  await waitForVotes(cluster, 3);
  return [
    createVerdict(
      'corosync notices the stopped router within the time that proxroll waits',
      delayMs < voteLossDelayMs ? [] : [`${delayMs} ms`],
    ),
    createVerdict(
      'behind another router, the run pauses and names the guest',
      findMissingText(`${phase} ${paused?.evidence ?? ''}`, /^paused .*vm 101/),
    ),
    createVerdict('the node was not rebooted', cluster.record.boots('pve2').length === 1 ? [] : ['it was']),
    createVerdict('the guest runs again', world.guest(router).up ? [] : ['it is stopped']),
  ];
}

async function verifyMigratedRouter(cluster: LabCluster, world: World): Promise<readonly Verdict[]> {
  await setRouterPolicy(cluster, 'migrate');
  await runAsOperator(cluster, 'proxroll resume');
  const { phase } = await waitForServiceEnd(cluster);
  const { up, node } = world.guest(router);
  return [
    createVerdict('once the guest may migrate, the run finishes', phase === 'finished' ? [] : [`it is ${phase}`]),
    createVerdict('the node was rebooted once', cluster.record.boots('pve2').length === 2 ? [] : ['it was not']),
    createVerdict('the guest is back on its node', up && node === 'pve2' ? [] : [`it is on ${node}`]),
  ];
}
