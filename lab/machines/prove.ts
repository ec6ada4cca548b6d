/**
 * The proof `machines`: a household with nodes, guests, a backup server that is in the middle of a backup, a NAS on which a client writes, and a
 * host of its own. One start of the service patches all of it in order while proxroll is killed again and again; nobody is cut off.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB, type GuestSpec } from '../../sim/world/spec.ts';
import { startClientWork } from '../../sim/services/client-work.ts';
import { LabCluster } from '../cluster.ts';
import { install } from '../install.ts';
import { hostAddress } from '../network.ts';
import { first, tell, tellMust, told } from '../operator.ts';
import { guestPackages } from '../patching/packages.ts';
import { killAgain } from '../patching/prove.ts';
import { enter, followPower, layersOn, systemOf, type GuestSystem } from '../patching/systems.ts';
import { heading, section, seconds, verdictsText } from '../proof-text.ts';
import { baseFileSystem } from '../rootfs.ts';
import { serviceRun, untilOver } from '../service.ts';
import { prepareTools } from '../tools.ts';
import { begins, entriesOn, untilNoted } from '../trouble/journal.ts';
import { verdict, type Verdict } from '../verdict.ts';
import { giveWorld } from '../world.ts';
import { addressOf, administrator, answerBackupServer, client, Household } from './household.ts';
import { backupServer, openMediaVault, pendingFile, player } from './packages.ts';
import type { JournalEntry } from '../../src/model/run/event.ts';
import type { LabRun } from '../lab-run.ts';
import type { Request } from '../request.ts';

const memoryBytes = 512 * MiB;
const backup = { vmid: 130, title: 'vm 130 (pbs)' } as const;

/** On a lone node its own upgrade is left out, proxroll is killed twice, and nobody is at work for long. @returns every obligation with whether it held */
export async function proveMachines(labRun: LabRun, { deb, suite, nodes }: Request): Promise<readonly Verdict[]> {
  const isShort = nodes === 1;
  const [backupMs, writesForS] = isShort ? [45_000, 15] : [180_000, 60];
  heading(`backup server, NAS and another host, ${suite}, ${nodes} nodes`);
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
  const storages = { backups: { type: 'pbs', server: hostAddress(24) }, files: { type: 'cifs', server: addressOf('nas') } };
  const world = await giveWorld(cluster, guests, { storages });
  const base = await baseFileSystem(suite, await prepareTools());
  const shop = await layersOn(base, cluster, labRun);
  const server = { name: 'proxmox-backup-server', packages: backupServer('v1'), enabled: ['proxmox-backup', 'proxmox-backup-proxy'] };
  const serverLayers = await layersOn(base, cluster, labRun, server);
  const systems = new Map<number, GuestSystem>();
  for (const guest of world.guests.all) {
    const isServer = guest.vmid === backup.vmid;
    const binds = isServer ? { binds: [[join(labRun.folder, 'answers'), '/run/proxroll-lab'] as const] } : {};
    systems.set(guest.vmid, await systemOf(guest, isServer ? serverLayers : shop, cluster, labRun, binds));
  }
  await Promise.all([...systems.values()].map((system) => system.switchOn()));
  followPower(world, systems);
  enter(cluster, world, systems);
  const pbs = systems.get(backup.vmid);
  const inside = world.guest(backup.vmid).inside;
  if (pbs === undefined || inside === undefined) throw new Error('the lab has no backup server');
  answerBackupServer(cluster, world, pbs);
  const household = await Household.boot(cluster, labRun);

  await install(cluster, { deb });
  const config = `guests:
  default: ${isShort ? 'shutdown' : 'migrate'}
  patch: { 110: dns1, 120: web }
machines:
  backup: { kind: pbs, vmid: ${backup.vmid}, name: pbs }
  nas: { kind: omv, host: ${addressOf('nas')} }
  media: { kind: linux, host: ${addressOf('media')}, user: ${administrator} }
`;
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), config);
  await tellMust(cluster, 'proxroll config check');
  const strange = await told(cluster, 'proxroll plan');
  await household.letIn('nas', 'root');
  await household.letIn('media', administrator);
  if (!isShort) await cluster.repository.publish('v2');
  await cluster.repository.add([...guestPackages('v2'), ...backupServer('v2'), ...openMediaVault('v2'), ...player('v2')]);
  for (const name of ['nas', 'media'] as const) await household.on(name, 'apt-get -q update');

  heading('a guest has its disk on the NAS');
  world.addGuest(140, { on: 'pve1', name: 'shop', memoryBytes, storage: 'files' });
  const refused = (await told(cluster, 'proxroll plan --stage machines')).stdout.replaceAll(/\s+/g, ' ');
  world.guests.delete(world.guest(140));

  heading('one start of the service');
  const carrier = cluster.node('pve1');
  const { entries: facts } = world.log;
  const working = untilNoted(carrier, 'a look at the backup server', 20 * 60_000, begins(`machines/${backup.title}/look`)).then(() => {
    startClientWork(world, inside, [{ task: 'backup', of: 'tank:vm/120', forMs: backupMs }]);
    return Date.now() + backupMs;
  });
  const written = untilNoted(carrier, 'a look at the NAS', 30 * 60_000, begins('machines/nas/look')).then(() =>
    household.on('media', writing(writesForS), (writesForS + 60) * 1000),
  );
  const startedMs = Date.now();
  await tell(cluster, 'systemctl start proxroll.service');
  const wanted = isShort ? 2 : 6;
  const { killed } = await killAgain(cluster, wanted);
  const ended = await untilOver(cluster);
  const tookMs = Date.now() - startedMs;
  const backedUpMs = await working;
  const client = await written;
  const entries = await entriesOn(carrier);
  await tell(cluster, 'proxroll status; proxroll loans; proxroll report');
  const verdicts = [
    verdict(
      'a host whose key nobody has accepted is refused, with the command that accepts it',
      missingIn(strange.stdout, /proxroll trust/),
    ),
    // Where there is no other node, guests may be shut down.
    isShort
      ? verdict(
          'a guest with its disk on the NAS is shut down for it',
          missingIn(refused, /nas .*stopped during the update: vm 140 \(shop\)/),
        )
      : verdict(
          'a NAS with the disk of a guest is refused, and the guest named',
          missingIn(refused, /nas .*stores the disks of vm 140 \(shop\)/),
        ),
    verdict(`proxroll was killed ${wanted} times`, killed === wanted ? [] : [`${killed} times; the run was over before`]),
    verdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    verdict('nodes come first, then guests, then the other machines', outOfOrder(entries)),
    verdict(
      'nobody was cut off at the backup server',
      facts.flatMap(({ event }) => (event.type === 'cut-off' ? [event.what] : [])),
    ),
    verdict(
      'the backup server was left alone until its backup was over',
      startOf(entries, `machines/${backup.title}/upgrade`) >= backedUpMs ? [] : ['it was begun before'],
    ),
    verdict('what the client wrote on the NAS is whole', /^whole$/m.test(client) ? [] : [client]),
    verdict(
      'datastores are as they were',
      JSON.stringify([...inside.serving.stores.values()]) === '["","type=read-only,message=disk is away"]'
        ? []
        : [...inside.serving.stores.values()],
    ),
    verdict(
      'only settings that the upgrade has changed were applied',
      missingIn(await household.on('nas', `cat ${pendingFile}`), /^\["nfs"\]$/m),
    ),
    ...(await wholeAfterwards(household, pbs, cluster)),
  ];

  heading('the next run finds nothing to do');
  const before = { ...household.boots, pbs: pbs.boots };
  await serviceRun(cluster);
  const idle = await told(cluster, 'proxroll plan');
  verdicts.push(
    verdict('nothing is left to do', missingIn(idle.stdout, /Nothing to do/)),
    verdict(
      'nobody was restarted again',
      JSON.stringify({ ...household.boots, pbs: pbs.boots }) === JSON.stringify(before) ? [] : ['somebody was'],
    ),
  );
  section(
    'journalctl -u proxroll',
    await cluster.ssh.run(first(cluster), 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short'),
  );
  section('figures', `  ${killed} kills, a backup of ${seconds(backupMs)}: ${seconds(tookMs)}`);
  section('obligations', verdictsText(verdicts));
  return verdicts;
}

/** Somebody has a file open on the NAS, and closes it by and by. */
const writing = (forS: number): string => `(echo begin; sleep ${forS}; echo end) |
  smbclient //${addressOf('nas')}/data -U ${client.name}%${client.password} -c 'put /dev/stdin notes.txt'
smbclient //${addressOf('nas')}/data -U ${client.name}%${client.password} -c 'get notes.txt /tmp/notes.txt' || sleep 1
[ "$(tail -n 1 /tmp/notes.txt)" = end ] && echo whole`;

function missingIn(text: string, wanted: RegExp): readonly string[] {
  return wanted.test(text) ? [] : [`not said: ${wanted.source}`];
}

function startOf(entries: readonly JournalEntry[], step: string): number {
  return entries.find(({ event }) => begins(step)(event))?.at ?? 0;
}

/** By the first upgrade of each stage. */
function outOfOrder(entries: readonly JournalEntry[]): readonly string[] {
  const stages = entries.flatMap(({ event }) =>
    event.type === 'step.started' ? (/^(\w+)\/.*\/upgrade$/.exec(event.step)?.[1] ?? []) : [],
  );
  const seen = [...new Set(stages)].filter((stage) => stage !== 'put-back');
  const wanted = ['pve', 'guests', 'machines'].filter((stage) => seen.includes(stage));
  return seen.join() === wanted.join() ? [] : [seen.join(', ')];
}

/** All that is new, whole packages, one restart, and what others need them for. */
async function wholeAfterwards(household: Household, pbs: GuestSystem, cluster: LabCluster): Promise<readonly Verdict[]> {
  const left = "dpkg --audit; apt-get -s dist-upgrade | grep ^Inst || true; systemctl list-units --failed --plain --no-legend '*'";
  const serves = (units: string) => `systemctl is-active ${units} >/dev/null || echo 'does not serve'`;
  const found = {
    nas: await household.on('nas', `${left}; ${serves('smbd')}`),
    media: await household.on('media', left),
    pbs: await cluster.ssh.run(pbs.address, `${left}; ${serves('proxmox-backup-proxy')}`),
  };
  const boots = { ...household.boots, pbs: pbs.boots };
  return Object.entries(found).flatMap(([name, text]) => [
    verdict(
      `${name} has all that is new, and serves`,
      text.split('\n').filter((line) => line !== ''),
    ),
    verdict(
      `${name} was restarted once`,
      boots[name as keyof typeof boots] === 2 ? [] : [`switched on ${boots[name as keyof typeof boots]} times`],
    ),
  ]);
}
