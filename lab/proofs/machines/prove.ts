/**
 * The `machines` proof has nodes, guests, a backup server that is running a backup, a NAS that a client is writing to, and a
 * plain Linux host. One run must patch all of them in order without interrupting any client, while proxroll is killed
 * repeatedly.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import { startClientWork } from '../../../sim/services/client-work.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { installProxroll } from '../../operator/install.ts';
import { getHostAddress } from '../../hosts/network.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow, captureAsOperator } from '../../operator/terminal.ts';
import { listGuestPackages } from '../patching/packages.ts';
import { killServiceRepeatedly } from '../patching/prove.ts';
import {
  routeGuestExecCommands,
  mirrorGuestPowerState,
  buildMachineLayers,
  createGuestSystem,
  type BootedGuestSystem,
} from '../patching/systems.ts';
import { printHeading, printSection, formatSeconds, formatVerdicts } from '../../verification/report.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { runServiceToEnd, waitForServiceEnd } from '../../operator/service.ts';
import { prepareTools } from '../../tools.ts';
import { matchStepStarted, readLatestJournalEntries, waitForJournalEvent } from '../../verification/journal.ts';
import { findMissingText, createVerdict, type Verdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { getStandaloneHostAddress, sudoUserName, routeBackupServerCommands, sambaAccount, StandaloneHosts } from './standalone-hosts.ts';
import { listBackupServerPackages, listOpenMediaVaultPackages, omvPendingChangesFile, listMediaPlayerPackages } from './packages.ts';
import type { JournalEntry } from '../../../src/model/run/event.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { LabRequest } from '../../cli/request.ts';

const memoryBytes = 512 * MiB;
const backup = { vmid: 130, title: 'vm 130 (pbs)' } as const;

/** Runs the proof. The single-node variant does not upgrade the node, kills proxroll twice, and has shorter backups and writes. */
export async function proveMachines(labRun: LabRun, { deb, suite, nodes }: LabRequest): Promise<readonly Verdict[]> {
  const isSingleNode = nodes === 1;
  const [backupMs, writesForS] = isSingleNode ? [45_000, 15] : [180_000, 60];
  printHeading(`backup server, NAS and another host, ${suite}, ${nodes} nodes`);
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const last = `pve${nodes}`;
  const guests: Readonly<Record<number, GuestSpec>> = {
    110: { on: 'pve1', name: 'dns1', kind: 'lxc', memoryBytes },
    120: { on: last, name: 'web', memoryBytes, config: { agent: '1' } },
    [backup.vmid]: {
      ...{ on: last, name: 'pbs', memoryBytes, config: { agent: '1' } },
      inside: {
        product: 'pbs',
        services: ['proxmox-backup-proxy.service'],
        stores: { tank: '', usb: 'type=read-only,message=disk is away' },
      },
    },
  };
  const storages = {
    backups: { type: 'pbs', server: getHostAddress(24) },
    files: { type: 'cifs', server: getStandaloneHostAddress('nas') },
  };
  const world = await attachSimulatedCluster(cluster, guests, { storages });
  const base = await prepareBaseFileSystem(suite, await prepareTools());
  const shopLayers = await buildMachineLayers(base, cluster, labRun);
  const server = {
    name: 'proxmox-backup-server',
    packages: listBackupServerPackages('v1'),
    enabled: ['proxmox-backup', 'proxmox-backup-proxy'],
  };
  const serverLayers = await buildMachineLayers(base, cluster, labRun, server);
  const systems = new Map<number, BootedGuestSystem>();
  for (const guest of world.guests.all) {
    const isServer = guest.vmid === backup.vmid;
    const binds = isServer ? { binds: [[join(labRun.folder, 'answers'), '/run/proxroll-lab'] as const] } : {};
    systems.set(guest.vmid, await createGuestSystem(guest, isServer ? serverLayers : shopLayers, cluster, labRun, binds));
  }
  await Promise.all([...systems.values()].map((system) => system.switchOn()));
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);
  const pbs = systems.get(backup.vmid);
  const inside = world.guest(backup.vmid).inside;
  if (pbs === undefined || inside === undefined) throw new Error('the lab has no backup server');
  routeBackupServerCommands(cluster, world, pbs);
  const hosts = await StandaloneHosts.boot(cluster, labRun);

  await installProxroll(cluster, { deb });
  const config = `guests:
  default: ${isSingleNode ? 'shutdown' : 'migrate'}
  patch: { 110: { name: dns1, snapshot: false }, 120: { name: web, snapshot: false } }
machines:
  backup: { kind: pbs, vmid: ${backup.vmid}, name: pbs }
  nas: { kind: omv, host: ${getStandaloneHostAddress('nas')} }
  media: { kind: linux, host: ${getStandaloneHostAddress('media')}, user: ${sudoUserName} }
`;
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), config);
  await runAsOperatorOrThrow(cluster, 'proxroll config check');
  const untrustedPlan = await captureAsOperator(cluster, 'proxroll plan');
  await hosts.letIn('nas', 'root');
  await hosts.letIn('media', sudoUserName);
  if (!isSingleNode) await cluster.repository.publish('v2');
  await cluster.repository.add([
    ...listGuestPackages('v2'),
    ...listBackupServerPackages('v2'),
    ...listOpenMediaVaultPackages('v2'),
    ...listMediaPlayerPackages('v2'),
  ]);
  for (const name of ['nas', 'media'] as const) await hosts.on(name, 'apt-get -q update');

  printHeading('a guest has its disk on the NAS');
  world.addGuest(140, { on: 'pve1', name: 'shop', memoryBytes, storage: 'files' });
  const refused = (await captureAsOperator(cluster, 'proxroll plan --stage machines')).stdout.replaceAll(/\s+/g, ' ');
  world.guests.delete(world.guest(140));

  printHeading('one start of the service');
  const ownNode = cluster.node('pve1');
  const { entries: facts } = world.log;
  const backupStarted = waitForJournalEvent(
    ownNode,
    'the inspection of the backup server',
    20 * 60_000,
    matchStepStarted(`machines/${backup.title}/look`),
  ).then(() => {
    startClientWork(world, inside, [{ task: 'backup', of: 'tank:vm/120', forMs: backupMs }]);
    return Date.now() + backupMs;
  });
  const written = waitForJournalEvent(ownNode, 'the inspection of the NAS', 30 * 60_000, matchStepStarted('machines/nas/look')).then(() =>
    hosts.on('media', buildSlowWriteScript(writesForS), (writesForS + 60) * 1000),
  );
  const startedMs = Date.now();
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  const wanted = isSingleNode ? 2 : 6;
  const { killed } = await killServiceRepeatedly(cluster, wanted);
  const ended = await waitForServiceEnd(cluster);
  const tookMs = Date.now() - startedMs;
  await runAsOperator(cluster, 'proxroll status; proxroll changes; proxroll report --verbose');
  const entries = await readLatestJournalEntries(ownNode);
  const skipped = [backup.title, 'nas'].filter((name) => findStepStartMs(entries, `machines/${name}/look`) === 0);
  if (skipped.length > 0) throw new Error(`the run is ${ended.phase}, and has not inspected ${skipped.join(' and ')}`);
  const backedUpMs = await backupStarted;
  const client = await written;
  const verdicts = [
    createVerdict(
      'a host with an untrusted key is refused, and the message gives the command to trust it',
      findMissingText(untrustedPlan.stdout, /proxroll\s+trust/),
    ),
    // With a single node, the configuration allows guests to be shut down.
    isSingleNode
      ? createVerdict(
          'a guest with its disk on the NAS is shut down while the NAS restarts',
          findMissingText(refused, /nas .*stopped during the update: vm 140 \(shop\)/),
        )
      : createVerdict(
          "a NAS that holds a guest's disk is refused, and the message names the guest",
          findMissingText(refused, /nas .*stores the disks of vm 140 \(shop\)/),
        ),
    createVerdict(`proxroll was killed ${wanted} times`, killed === wanted ? [] : [`${killed} times; the run was over before`]),
    createVerdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    createVerdict('nodes come first, then guests, then the other machines', findStagesOutOfOrder(entries)),
    createVerdict(
      'no client of the backup server was interrupted',
      facts.flatMap(({ event }) => (event.type === 'cut-off' ? [event.what] : [])),
    ),
    createVerdict(
      'the backup server was left alone until its backup finished',
      findStepStartMs(entries, `machines/${backup.title}/upgrade`) >= backedUpMs ? [] : ['it was begun before'],
    ),
    createVerdict('the data that the client wrote to the NAS is intact', /^whole$/m.test(client) ? [] : [client]),
    createVerdict(
      'the datastores are unchanged',
      JSON.stringify([...inside.serving.stores.values()]) === '["","type=read-only,message=disk is away"]'
        ? []
        : [...inside.serving.stores.values()],
    ),
    createVerdict(
      'only settings that the upgrade has changed were applied',
      findMissingText(await hosts.on('nas', `cat ${omvPendingChangesFile}`), /^\["nfs"\]$/m),
    ),
    ...(await verifyMachinesPatched(hosts, pbs, cluster)),
  ];

  printHeading('the next run finds nothing to do');
  const before = { ...hosts.boots, pbs: pbs.boots };
  await runServiceToEnd(cluster);
  const idle = await captureAsOperator(cluster, 'proxroll plan');
  verdicts.push(
    createVerdict('nothing is left to do', findMissingText(idle.stdout, /Nothing to do/)),
    createVerdict(
      'no machine was restarted again',
      JSON.stringify({ ...hosts.boots, pbs: pbs.boots }) === JSON.stringify(before) ? [] : ['a boot count changed'],
    ),
  );
  printSection(
    'journalctl -u proxroll',
    await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short'),
  );
  printSection('figures', `  ${killed} kills, a backup of ${formatSeconds(backupMs)}: ${formatSeconds(tookMs)}`);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** Returns a script that keeps a file open on the NAS for this many seconds, and then checks that the file is complete. */
const buildSlowWriteScript = (forS: number): string => `(echo begin; sleep ${forS}; echo end) |
  smbclient //${getStandaloneHostAddress('nas')}/data -U ${sambaAccount.name}%${sambaAccount.password} -c 'put /dev/stdin notes.txt'
smbclient //${getStandaloneHostAddress('nas')}/data -U ${sambaAccount.name}%${sambaAccount.password} -c 'get notes.txt /tmp/notes.txt' || sleep 1
[ "$(tail -n 1 /tmp/notes.txt)" = end ] && echo whole`;

function findStepStartMs(entries: readonly JournalEntry[], step: string): number {
  return entries.find(({ event }) => matchStepStarted(step)(event))?.at ?? 0;
}

/** Compares the order of the stages, using the first upgrade step of each. */
function findStagesOutOfOrder(entries: readonly JournalEntry[]): readonly string[] {
  const stages = entries.flatMap(({ event }) =>
    event.type === 'step.started' ? (/^(\w+)\/.*\/upgrade$/.exec(event.step)?.[1] ?? []) : [],
  );
  const seen = [...new Set(stages)].filter((fixture) => fixture !== 'put-back');
  const wanted = ['pve', 'guests', 'machines'].filter((fixture) => seen.includes(fixture));
  return seen.join() === wanted.join() ? [] : [seen.join(', ')];
}

/** Verifies that each machine has all upgrades, has no broken packages, was restarted once, and runs its services. */
async function verifyMachinesPatched(hosts: StandaloneHosts, pbs: BootedGuestSystem, cluster: LabCluster): Promise<readonly Verdict[]> {
  const left = "dpkg --audit; apt-get -s dist-upgrade | grep ^Inst || true; systemctl list-units --failed --plain --no-legend '*'";
  const serves = (units: string) => `systemctl is-active ${units} >/dev/null || echo 'does not serve'`;
  const found = {
    nas: await hosts.on('nas', `${left}; ${serves('smbd')}`),
    media: await hosts.on('media', left),
    pbs: await cluster.ssh.run(pbs.address, `${left}; ${serves('proxmox-backup-proxy')}`),
  };
  const boots = { ...hosts.boots, pbs: pbs.boots };
  return Object.entries(found).flatMap(([name, text]) => [
    createVerdict(
      `${name} is fully upgraded and serving`,
      text.split('\n').filter((line) => line !== ''),
    ),
    createVerdict(
      `${name} was restarted once`,
      boots[name as keyof typeof boots] === 2 ? [] : [`switched on ${boots[name as keyof typeof boots]} times`],
    ),
  ]);
}
