/**
 * The `patching` proof lets proxroll patch real Debian systems in containers and VMs while it is killed repeatedly. Some guests
 * have a fault. It must not hold up the other guests, and the faulty guest must end up in its previous state.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { stretchTimeoutMs } from '../../machine-load.ts';
import type { World } from '../../../sim/world/world.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { installProxroll } from '../../operator/install.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow, captureAsOperator } from '../../operator/terminal.ts';
import { printHeading, printSection, formatSeconds, formatVerdicts } from '../../verification/report.ts';
import { parsePeakMemoryMib, peakMemoryScript, resetKillCountScript, runServiceToEnd, waitForServiceEnd } from '../../operator/service.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { guestPatchingCases, unconfiguredGuest, type GuestPatchingCase } from './cases.ts';
import {
  misbehavingGuests,
  verifyMisbehaviorContained,
  verifyMisbehavingGuestsListed,
  installMisbehavingPrograms,
} from './misbehaving-guests.ts';
import { verifyLibraryFix } from './library-fix.ts';
import { listGuestPackages, shopPort } from './packages.ts';
import { verifyGuest } from './verify-guest.ts';
import { bootGuestSystems, type BootedGuestSystem } from './systems.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { LabRequest } from '../../cli/request.ts';
import type { Verdict } from '../../verification/verdict.ts';

/** The node's stub sendmail appends each mail to this file. */
const mailFile = '/var/mail/root';

/** Runs the proof. The single-node variant has fewer guests and fewer kills. */
export async function provePatching(labRun: LabRun, { deb, suite, nodes }: LabRequest): Promise<readonly Verdict[]> {
  const isSingleNode = nodes === 1;
  printHeading(`patching of guests, ${suite}, ${nodes} nodes`);
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const selectedCases = Object.entries(guestPatchingCases).filter(([, { short }]) => !isSingleNode || short === true);
  const placeOnNode = <T extends { readonly on: string }>(spec: T): T => (isSingleNode ? { ...spec, on: 'pve1' } : spec);
  const guests = Object.fromEntries(selectedCases.map(([vmid, { spec }]) => [vmid, placeOnNode(spec)]));
  const misbehaving = Object.entries(misbehavingGuests);
  for (const [vmid, { spec }] of misbehaving) guests[vmid] = placeOnNode(spec);
  const world = await attachSimulatedCluster(cluster, { ...guests, [unconfiguredGuest.vmid]: placeOnNode(unconfiguredGuest.spec) });
  const disks = Object.fromEntries(selectedCases.flatMap(([vmid, { disk }]) => (disk === undefined ? [] : [[vmid, disk]])));
  const systems = await bootGuestSystems(cluster, world, labRun, disks);
  const getSystem = (vmid: number | string): BootedGuestSystem => {
    const system = systems.get(Number(vmid));
    if (system === undefined) throw new Error(`the lab has no guest ${vmid}`);
    return system;
  };
  const runInGuest = ({ address }: BootedGuestSystem, script: string) => cluster.ssh.run(address, script);
  await installProxroll(cluster, { deb });
  const patch = selectedCases.map(([vmid, { spec, overSsh }]) => {
    const sshOption = overSsh === undefined ? '' : `, ssh: root@${getSystem(vmid).address}`;
    return `    ${vmid}: { name: ${spec.name}, snapshot: true, checks: ['http://:${shopPort}/']${sshOption} }\n`;
  });
  for (const [vmid, { spec }] of misbehaving) patch.push(`    ${vmid}: { name: ${spec.name ?? ''}, snapshot: false }\n`);
  // A service that is down without a crash is awaited for the whole deadline.
  const config = `guests:\n  policy: { all: ${isSingleNode ? 'shutdown' : 'migrate'} }\n  patch:\n${patch.join('')}deadlines: { rejoin: 6 }\nkeep_snapshot_days: 0\n`;
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), config);
  for (const [vmid, { overSsh }] of selectedCases) if (overSsh === true) await grantGuestSshAccess(cluster, getSystem(vmid));
  const ownNode = cluster.node('pve1').host.root;
  await writeFile(join(ownNode, 'usr/sbin/sendmail'), `#!/bin/sh\ncat >>${mailFile}\n`, { mode: 0o755 });
  await cluster.repository.add(listGuestPackages('v2'));
  for (const [vmid, { before }] of selectedCases) await runInGuest(getSystem(vmid), `${before ?? 'true'}; apt-get -q update || true`);
  for (const [vmid, misbehavingGuest] of misbehaving) await installMisbehavingPrograms(getSystem(vmid), misbehavingGuest);
  const listingVerdict = await verifyMisbehavingGuestsListed(cluster);
  const textfiles = '/var/lib/prometheus/node-exporter';
  await runAsOperatorOrThrow(cluster, `mkdir -p ${textfiles} && systemctl start proxroll-metrics.service`);
  const { stdout: metrics } = await captureAsOperator(cluster, `grep packages_pending ${textfiles}/proxroll.prom`);

  const startedMs = Date.now();
  // The command that follows the run is killed, and the run must continue without it.
  await runAsOperatorOrThrow(
    cluster,
    `proxroll run --yes --stage guests & until systemctl --quiet is-active proxroll; do sleep 0.2; done; sleep 2; kill $!`,
  );
  const killCount = isSingleNode ? 2 : 10;
  const moved = isSingleNode ? Promise.resolve() : moveWhilePatched(cluster, getSystem(160));
  const { killed, memoryMib } = await killServiceRepeatedly(cluster, killCount);
  const ended = await waitForServiceEnd(cluster);
  await moved;
  const tookMs = Date.now() - startedMs;
  const status = await cluster.ssh.try(getFirstNodeAddress(cluster), 'proxroll status --verbose');
  const { stdout: report } = await cluster.ssh.try(getFirstNodeAddress(cluster), 'proxroll report --verbose');
  const containment = await verifyMisbehaviorContained(cluster, Math.max(memoryMib, ended.memoryMib));
  const output = report.replaceAll(/\s+/g, ' ');
  const subjects = (await readFile(join(ownNode, mailFile), 'utf8')).match(/^Subject: .*(\n[ \t].*)*/gm)?.join('; ') ?? 'no mail';
  const verdicts = [
    createVerdict(
      'the metrics service can reach every guest',
      selectedCases.flatMap(([, { spec }]) =>
        new RegExp(`^proxroll_machine_packages_pending\\{.*${spec.name}.*\\} [1-9]`, 'm').test(metrics) ? [] : [spec.name ?? ''],
      ),
    ),
    createVerdict(`proxroll was killed ${killCount} times`, killed === killCount ? [] : [`${killed} times; the run was over before`]),
    createVerdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    createVerdict('the exit code reports that work remains', status.exitCode === 6 ? [] : [`exit code ${status.exitCode}`]),
    ...(isSingleNode
      ? []
      : [
          createVerdict(
            'the guest "roams" moved to pve1 while it was patched',
            world.guest(160).node === 'pve1' ? [] : [world.guest(160).node],
          ),
        ]),
    createVerdict(
      'no snapshot is left but what a rollback has saved',
      world.guests.all.flatMap(({ name, snapshots }) =>
        snapshots.filter((snapshot) => !snapshot.endsWith('-saved')).map((snapshot) => `${name}: ${snapshot}`),
      ),
    ),
    createVerdict(
      'no node was rebooted',
      cluster.nodes.filter(({ name }) => cluster.record.boots(name).length !== 1).map(({ name }) => name),
    ),
    ...(await verifyGuestAgentsInstalled(selectedCases, world, getSystem, runInGuest)),
    createVerdict(
      'root has a mail that names the guest that failed',
      /Subject: mail (is|has|may|needs|was rolled back) /.test(subjects) ? [] : [subjects],
    ),
    listingVerdict,
    ...containment.verdicts,
    ...(await verifyGuest(getSystem(unconfiguredGuest.vmid), { release: 'v1', boots: 1 }, runInGuest)),
  ];
  for (const [vmid, { first: outcome, told: words }] of selectedCases) {
    verdicts.push(...(await verifyGuest(getSystem(vmid), outcome, runInGuest)));
    if (words !== undefined)
      verdicts.push(createVerdict(`${getSystem(vmid).guest.name} is reported with its problem`, words.test(output) ? [] : [words.source]));
  }

  printHeading('the troubles are over, and the next run takes those that were left');
  for (const [vmid, { mended }] of selectedCases)
    if (mended !== undefined) await runInGuest(getSystem(vmid), `${mended}; apt-get -q update`);
  for (const [vmid, { isRolledBack }] of selectedCases)
    if (isRolledBack === true) await runAsOperator(cluster, `proxroll reject --lift --machine ${vmid}`);
  await runServiceToEnd(cluster);
  for (const [vmid, { second }] of selectedCases) verdicts.push(...(await verifyGuest(getSystem(vmid), second, runInGuest)));
  verdicts.push(...(await verifyLibraryFix(cluster, getSystem(110))));
  await runAsOperator(cluster, 'proxroll status; proxroll changes; proxroll guests');
  const journal = 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short';
  printSection('journalctl -u proxroll', await cluster.ssh.run(getFirstNodeAddress(cluster), journal));
  printSection(
    'figures',
    `  ${selectedCases.length} guests, ${killed} kills: ${formatSeconds(tookMs)}\n  beside ${misbehaving.length} that answer with nonsense: ${containment.figures}`,
  );
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** Verifies that each VM that was reached over ssh has a guest agent after its restart. */
async function verifyGuestAgentsInstalled(
  selectedCases: readonly (readonly [string, GuestPatchingCase])[],
  world: World,
  getSystem: (vmid: string) => BootedGuestSystem,
  runInGuest: (system: BootedGuestSystem, script: string) => Promise<string>,
): Promise<readonly Verdict[]> {
  const without = selectedCases.filter(([, { overSsh }]) => overSsh === true);
  return Promise.all(
    without.map(async ([vmid, { spec }]) => {
      const installed = await runInGuest(getSystem(vmid), 'ls /usr/sbin/qemu-ga || true');
      const isOn = /^agent: 1$/m.test(world.guest(Number(vmid)).config);
      const lacks = [...(installed === '' ? ['its program'] : []), ...(isOn ? [] : ['its device'])];
      return createVerdict(`${spec.name ?? ''} has a guest agent now`, lacks);
    }),
  );
}

/** Gives proxroll ssh access to a guest in the same way as an administrator would. */
async function grantGuestSshAccess(cluster: LabCluster, { address, guest }: BootedGuestSystem): Promise<void> {
  const { stdout: key } = await captureAsOperator(cluster, 'proxroll key');
  await cluster.ssh.run(address, `echo '${key.trim()}' >>/root/.ssh/authorized_keys`);
  const [, fingerprint = ''] = (await cluster.ssh.run(address, 'ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub')).split(' ');
  await runAsOperatorOrThrow(cluster, `proxroll trust ${guest.name} --fingerprint ${fingerprint}`);
}

const killScript = `pid=$(systemctl show --property=MainPID --value proxroll.service)
[ "$pid" != 0 ] || exit 3
${peakMemoryScript}
${resetKillCountScript}
systemctl kill -s KILL proxroll.service
while [ "$(systemctl show --property=MainPID --value proxroll.service)" = "$pid" ]; do sleep 0.02; done
systemctl reset-failed proxroll.service; systemctl start proxroll.service`;

export interface KillSummary {
  /** The number of times that the service was killed before the run ended. */
  readonly killed: number;
  /** The highest peak memory use among the killed processes. */
  readonly memoryMib: number;
}

/** Kills and restarts the service at seeded random intervals. */
export async function killServiceRepeatedly(cluster: LabCluster, times: number): Promise<KillSummary> {
  const moments = new SeededRandom(7).stream('kills');
  let memoryMib = 0;
  for (let killed = 0; killed < times; killed++) {
    await delay(5_000 + 14_000 * moments.next());
    const stdout = await killWhenRunning(cluster);
    if (stdout === undefined) return { killed, memoryMib };
    memoryMib = Math.max(memoryMib, parsePeakMemoryMib(stdout));
    console.log(`lab: killed ${killed + 1} times`);
  }
  return { killed: times, memoryMib };
}

/**
 * Kills the service and starts it again. While its own node reboots there is no process, so this waits for the run to resume.
 *
 * @returns the output of the script, or `undefined` if the run is over.
 */
async function killWhenRunning(cluster: LabCluster): Promise<string | undefined> {
  for (const endMs = Date.now() + 5 * 60_000; Date.now() < endMs; await delay(2_000)) {
    const kill = await cluster.ssh.try(getFirstNodeAddress(cluster), killScript);
    if (kill.exitCode === 0) return kill.stdout;
    const status = await cluster.ssh.try(getFirstNodeAddress(cluster), 'proxroll status --json');
    if (/"phase": "(?!running")/.test(status.stdout)) break;
  }
  return undefined;
}

/** Migrates the guest while its packages are being configured. */
async function moveWhilePatched(cluster: LabCluster, { address }: BootedGuestSystem): Promise<void> {
  for (const startedMs = Date.now(); Date.now() - startedMs < stretchTimeoutMs(10 * 60_000); await delay(200)) {
    // The brackets keep pgrep from matching its own command line.
    const { exitCode } = await cluster.ssh.try(address, 'pgrep -f "[s]hop.postinst configure" >/dev/null');
    if (exitCode === 0) return void (await captureAsOperator(cluster, 'qm migrate 160 pve1 --online 1', 'pve3'));
  }
}
