/**
 * The `real-updates` proof patches guests from older to newer versions of Debian's own packages, with the configuration that `config
 * suggest` prints. Each update must pass without a warning, and leave no service with old code.
 */
import { appendFile, cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { MiB } from '../../../sim/world/spec.ts';
import type { World } from '../../../sim/world/world.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { switchAddress } from '../../hosts/network.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { readLatestJournalEntries } from '../../verification/journal.ts';
import { formatTable, formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { listPackages } from '../applications/applications.ts';
import { AttachedGuest } from '../applications/attached-guest.ts';
import { locateLayer, prepareLayers } from '../applications/layers.ts';
import { buildNeedrestartLayer, listOutdatedServices, needrestartPackages } from '../applications/needrestart.ts';
import { mirrorGuestPowerState, routeGuestExecCommands } from '../patching/systems.ts';
import { nightCount, updatedGuests, type UpdatedGuest } from './guests.ts';
import { downloadVersions, findVersions, publishNewerVersions, suite, type VersionPair } from './versions.ts';

const firstVmid = 101;
/** As on a real site, the services have been running for a while when the first run begins. */
const minServiceAgeMs = 60_000;
/** needrestart names a login by its user, and that user's systemd as a service. */
const loginPattern = /^user@\d+\.service$| @ (session|user manager)/;

interface RunningGuest extends UpdatedGuest {
  readonly title: string;
  readonly system: AttachedGuest;
  readonly updates: readonly (readonly VersionPair[])[];
}

export async function downloadRealUpdates(): Promise<void> {
  await downloadVersions();
  await prepareLayers(suite, [...updatedGuests.map(({ application }) => listPackages(application, suite)), needrestartPackages]);
}

export async function proveRealUpdates(labRun: LabRun, { deb, only }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`real updates, ${suite}`);
  const selected = updatedGuests.filter(({ name }) => only.length === 0 || only.includes(name));
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  const node = cluster.node('pve1');
  await cluster.start();
  const specs = selected.map(({ name }, index) => [firstVmid + index, { on: 'pve1', name, kind: 'lxc', memoryBytes: 512 * MiB }] as const);
  const world = await attachSimulatedCluster(cluster, Object.fromEntries(specs));
  // The guest that serves DNS would wait for the node's other name server, which the lab does not have.
  await writeFile(join(node.host.root, 'etc/resolv.conf'), '');
  await cp(deb, join(node.host.root, 'root/proxroll.deb'));
  await cluster.ssh.run(node.address, 'dpkg --force-unsafe-io --install /root/proxroll.deb');

  const needrestart = await buildNeedrestartLayer(suite, labRun);
  const guests: RunningGuest[] = [];
  for (const [index, guest] of selected.entries()) guests.push(await startGuest(guest, firstVmid + index, needrestart, world, labRun));
  const systems = new Map(guests.map(({ system }) => [system.guest.vmid, system]));
  /** What needrestart has found right before each guest's restart in the current night. */
  const beforeRestart = new Map<AttachedGuest, readonly string[]>();
  const { asked } = cluster;
  cluster.asked = async (host, argv, caller) => {
    const system = argv[0] === 'pct' ? systems.get(Number(argv[2])) : undefined;
    if (system !== undefined && ['shutdown', 'reboot'].includes(argv[1] ?? ''))
      beforeRestart.set(system, await listOutdatedServices(system));
    const reply = await asked(host, argv, caller);
    await system?.power;
    return reply;
  };
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);
  const publish = (night: number): Promise<unknown> =>
    Promise.all(guests.map(({ name, updates }) => publishNewerVersions(updates[night] ?? [], join(cluster.repository.folder, name))));
  await publish(0);
  const suggest = 'proxroll config suggest >/root/suggestion && tee -a /etc/proxroll/config.yaml </root/suggestion';
  const [suggestion] = await Promise.all([cluster.ssh.run(node.address, suggest, 5 * 60_000), delay(minServiceAgeMs)]);
  printSection('configuration', suggestion);

  const verdicts: Verdict[] = [];
  const rows: string[][] = [];
  for (let night = 0; night < nightCount; night++) {
    if (night > 0) await publish(night);
    beforeRestart.clear();
    const run = 'proxroll run --schedule nightly --now --yes 2>&1; echo "exit code $?"';
    const log = await cluster.ssh.run(node.address, run, 30 * 60_000);
    printSection(`night ${night + 1}`, log);
    const events = (await readLatestJournalEntries(node)).map(({ event }) => event);
    const warnings = events.flatMap((event) => (event.type === 'warned' ? `${event.subject}: ${event.headline}` : []));
    verdicts.push(createVerdict(`night ${night + 1} succeeds without a warning`, [...warnings, ...(log.match(/exit code [1-9].*/) ?? [])]));
    for (const guest of guests) {
      const { name, system, updates } = guest;
      const pairs = updates[night] ?? [];
      const [outdated, reason] = [await listOutdatedServices(system), findRestartReason(guest.title, events)];
      verdicts.push(createVerdict(`${name} is verified with the new ${pairs[0]?.name}`, await listFaults(guest, pairs, outdated, events)));
      const found = [beforeRestart.get(system) ?? [], outdated].map((names) => names.join(', ') || '-');
      rows.push([
        name,
        ...pairs.slice(0, 1).map((pair) => `${pair.name} ${pair.newer.version} (${pair.newer.archive})`),
        reason ?? '-',
        ...found,
      ]);
    }
  }
  printSection('updates', formatTable(['guest', 'update', 'restarted because', 'needrestart before that', 'needrestart at the end'], rows));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

async function startGuest(guest: UpdatedGuest, vmid: number, needrestart: string, world: World, labRun: LabRun): Promise<RunningGuest> {
  const { name, application, nights } = guest;
  const { base, files } = await locateLayer(suite, listPackages(application, suite));
  const repository = `http://${switchAddress}/${name}`;
  const system = await AttachedGuest.create(world.guest(vmid), [needrestart, files, base], `${repository}/main`, labRun);
  await appendFile(join(system.host.root, 'etc/apt/sources.list'), `deb [trusted=yes] ${repository}/security ./\n`);
  const updates = await Promise.all(nights.map((names) => Promise.all(names.map(findVersions))));
  const waitFor = (script: string): Promise<true> =>
    pollUntil(script, 60_000, async () => (await system.tryScript(script)).exitCode === 0 || undefined, 1_000);
  const boot = async (): Promise<void> => {
    await system.switchOn();
    await waitFor('systemctl is-system-running --wait | grep -Ex "running|degraded"');
  };
  await boot();
  const others: VersionPair[] = [];
  for (const pair of updates.flat()) if ((await readVersion(system, pair.name)) !== pair.older.version) others.push(pair);
  for (const pair of others) await cp(pair.older.file, join(system.host.root, `root/${pair.name}.deb`));
  if (others.length > 0) {
    await system.runScript('DEBIAN_FRONTEND=noninteractive dpkg --force-unsafe-io --install /root/*.deb; rm /root/*.deb');
    await system.switchOff();
    await boot();
  }
  await system.runScript(application.setup ?? '');
  await waitFor(application.request);
  return { ...guest, title: `ct ${vmid} (${name})`, system, updates };
}

function readVersion(system: AttachedGuest, name: string): Promise<string> {
  return system.runScript(`dpkg-query --show --showformat '\${Version}' ${name}`);
}

function findRestartReason(title: string, events: readonly RunEvent[]): string | undefined {
  const steps = events.flatMap((event) => (event.type === 'steps.planned' ? event.steps : []));
  return steps.find(({ machine, kind }) => machine === title && kind === 'guests:restart')?.why;
}

async function listFaults(
  { title, system, application }: RunningGuest,
  pairs: readonly VersionPair[],
  outdated: readonly string[],
  events: readonly RunEvent[],
): Promise<readonly string[]> {
  const faults = outdated.filter((name) => !loginPattern.test(name)).map((name) => `needrestart finds old code in ${name}`);
  for (const { name, newer } of pairs) if ((await readVersion(system, name)) !== newer.version) faults.push(`${name} was not updated`);
  if ((await system.tryScript(application.request)).exitCode !== 0) faults.push('its request fails');
  const [turn] = events.flatMap((event) => (event.type === 'node.done' && event.machine === title ? event : []));
  return [...faults, ...(turn === undefined ? ['it had no turn'] : turn.left.map(String))];
}
