/** This file lets proxroll patch the guest of one case, and asks the guest itself what has become of it. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { World } from '../../../sim/world/world.ts';
import type { JournalEntry } from '../../../src/model/run/event.ts';
import { isSnapshotBeforeUpdate } from '../../../src/stages/os-patching/clients/guest-snapshots.ts';
import type { LabCluster, LabNode } from '../../cluster/lab-cluster.ts';
import { switchAddress } from '../../hosts/network.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { mirrorGuestPowerState, routeGuestExecCommands } from '../patching/systems.ts';
import { readLatestJournalEntries } from '../../verification/journal.ts';
import { listPackages } from './applications.ts';
import { AttachedGuest, type Exchange } from './attached-guest.ts';
import type { ApplicationCase } from './cases.ts';
import { locateLayer } from './layers.ts';
import { listOutdatedServices } from './needrestart.ts';
import { publishUpdate, versionSuffix } from './repack.ts';
import { runDuringTransfer } from './transfer.ts';
import { rejoinMinutes } from './update.ts';

/** As on a real site, the services have been running for a while when the run begins. */
const minServiceAgeMs = 60_000;

/** A single node with proxroll installed. */
export interface Site {
  readonly cluster: LabCluster;
  readonly node: LabNode;
  readonly world: World;
  readonly labRun: LabRun;
  /** The layers that every guest has above its application. */
  readonly extraLayers: readonly string[];
}

interface GuestState {
  readonly works: boolean;
  readonly hasUpdate: boolean;
  readonly hasDpkgFailed: boolean;
  readonly log: string;
}

export interface CaseResult {
  readonly testCase: ApplicationCase;
  /** The guest at the last moment before its rollback, or at the end if it had none. */
  readonly updated: GuestState;
  readonly final: GuestState;
  readonly isRolledBack: boolean;
  readonly hasRestarted: boolean;
  readonly hasSnapshot: boolean;
  /** What needrestart found after a security fix and before any restart. */
  readonly outdatedServices: readonly string[] | undefined;
  readonly transferProblems: readonly string[];
  readonly archives: readonly string[];
  readonly journal: readonly JournalEntry[];
  readonly serviceLog: string;
  readonly exchanges: readonly Exchange[];
}

export async function runCase(testCase: ApplicationCase, vmid: number, site: Site): Promise<CaseResult> {
  const { cluster, world, labRun } = site;
  const { base, files, archives } = await locateLayer(cluster.plan.suite, listPackages(testCase.application, cluster.plan.suite));
  const repository = join(cluster.repository.folder, testCase.name);
  await publishUpdate(testCase, archives, repository, cluster.plan.suite);
  const layers = [...site.extraLayers, files, base];
  const guest = await AttachedGuest.create(world.guest(vmid), layers, `http://${switchAddress}/${testCase.name}`, labRun);
  await guest.switchOn();
  try {
    await setUpApplication(testCase, guest);
    return await patchGuest(testCase, guest, site);
  } finally {
    await guest.host.discard();
    await rm(repository, { recursive: true });
  }
}

async function setUpApplication({ application, setup = '', longRequest = '' }: ApplicationCase, guest: AttachedGuest): Promise<void> {
  const waitFor = (script: string): Promise<true> =>
    pollUntil(script, 30_000, async () => (await guest.tryScript(script)).exitCode === 0 || undefined, 1_000);
  await waitFor('systemctl is-system-running --wait | grep -Ex "running|degraded"');
  await guest.runScript(`${application.setup ?? ''}\n${setup}`);
  await waitFor(application.request);
  await Promise.all([guest.runScript(longRequest), delay(minServiceAgeMs)]);
  await guest.runScript(application.request);
}

async function patchGuest(testCase: ApplicationCase, guest: AttachedGuest, site: Site): Promise<CaseResult> {
  const { cluster, node, world } = site;
  const { vmid, name } = guest.guest;
  const systems = new Map([[vmid, guest]]);
  let beforeStop: GuestState | undefined;
  let outdatedServices: readonly string[] | undefined;
  const inspect = async (): Promise<GuestState> => {
    if (testCase.isSecurityFix === true) outdatedServices ??= await listOutdatedServices(guest);
    return readGuestState(testCase, guest);
  };
  const { asked } = cluster;
  cluster.asked = async (host, argv, caller) => {
    if (argv[0] === 'pct' && ['shutdown', 'stop', 'reboot'].includes(argv[1] ?? '')) beforeStop = await inspect();
    const reply = await asked(host, argv, caller);
    await guest.power;
    return reply;
  };
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);
  const config = {
    deadlines: { rejoin: rejoinMinutes },
    // A snapshot then stays only if the update is doubtful.
    keep_snapshot_days: 0,
    guests: { policy: { all: 'shutdown' }, patch: { [vmid]: { name, snapshot: true, ...testCase.settings } } },
  };
  const runImpatiently = () => runService(site, { ...config, deadlines: { ...config.deadlines, drain: 1 } });
  const transferProblems = testCase.meetsTransfer === true ? await runDuringTransfer(guest, runImpatiently) : [];
  const serviceLog = await runService(site, config).finally(() => (cluster.asked = asked));

  const final = await inspect();
  const { isRolledBack, exchanges } = guest;
  const updated = isRolledBack ? beforeStop : final;
  if (updated === undefined) throw new Error('the guest was rolled back without being stopped');
  return {
    testCase,
    updated,
    final,
    isRolledBack,
    hasRestarted: guest.boots > (isRolledBack ? 2 : 1),
    hasSnapshot: guest.guest.snapshots.some(isSnapshotBeforeUpdate),
    outdatedServices,
    transferProblems,
    archives: (await guest.runScript('find /var/cache/apt -name "*.deb"')).match(/.+/g) ?? [],
    journal: await readLatestJournalEntries(node),
    serviceLog,
    exchanges,
  };
}

/** Runs the shipped unit and returns its log. What the node has learnt from earlier cases is deleted first. */
async function runService({ cluster, node }: Site, config: object): Promise<string> {
  await writeFile(join(node.host.root, 'etc/proxroll/config.yaml'), JSON.stringify(config));
  const script = `rm -rf /var/lib/proxroll/*/* /etc/pve/proxroll-rejections.json; since=$(date +%s)
systemctl start --wait proxroll.service; journalctl --unit proxroll --since "@$since" --output cat`;
  return cluster.ssh.run(node.address, script, 30 * 60_000);
}

async function readGuestState({ application, longRequest }: ApplicationCase, guest: AttachedGuest): Promise<GuestState> {
  const packages = await guest.runScript("dpkg-query --show --showformat '${db:Status-Abbrev} ${Version}\\n'");
  const { exitCode, stderr } = await guest.tryScript(longRequest ?? application.request);
  return {
    works: exitCode === 0,
    hasUpdate: packages.includes(versionSuffix),
    hasDpkgFailed: /^i[^i]/m.test(packages),
    log: `${await guest.runScript('journalctl --lines 40 --no-hostname')}${stderr}`,
  };
}
