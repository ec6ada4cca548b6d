/**
 * The `problems-upgrade` proof replaces the previous release while it has open problems, a dismissal, kept copies and a paused run.
 *
 * In its first night, an update breaks two guests, of which one is rolled back and one keeps its snapshot, and a third's command fails.
 * A fourth is skipped for its full disk, which the owner dismisses. The second night is paused in the turn of a fifth guest, which has a
 * backup. This package must take all of that over, and end it after the repairs.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installPackage, installProxroll } from '../../operator/install.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { startServiceFromTimer } from '../../operator/timer.ts';
import { chooseNewerPackage } from '../../packages/proxroll-repository.ts';
import { buildPreviousReleasePackage } from '../../previous-release.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { ageExistingBackups } from './backup-age.ts';
import { listGuestPackages, shopStaysDownFile } from './packages.ts';
import { bootGuestSystems } from './systems.ts';

// A run stops if its first two guests fail, so the healthy one comes first.
const [backedUp, broken, rolledBack, failing, full] = [100, 110, 120, 130, 140];
const buildContainer = (name: string): GuestSpec => ({ on: 'pve1', name, kind: 'lxc', memoryBytes: 512 * MiB });
const guests = {
  [broken]: buildContainer('till'),
  [rolledBack]: buildContainer('kiosk'),
  [failing]: buildContainer('wiki'),
  [full]: buildContainer('films'),
  [backedUp]: { ...buildContainer('notes'), backup: 'none', backupMs: 1_000, config: { mp0: '/srv/notes,mp=/notes' } },
} as const;
const storages = { usb: { type: 'dir', content: 'backup' } };
const patch = {
  'type:ct': { snapshot: true },
  till: { snapshot: 'keep' },
  wiki: { update: 'test -e /root/repaired' },
  notes: { snapshot: 'if-possible', backup: 'usb', update: 'while [ -e /root/wait ]; do touch /root/waiting; sleep 1; done' },
};
// A service that stays down is given until this deadline.
const config = { guests: { policy: { all: 'shutdown' }, patch }, deadlines: { rejoin: 2 }, keep_snapshot_days: 0 };

export async function proveProblemsUpgrade(labRun: LabRun, { deb, suite, previous }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`an upgrade from the previous release with open problems, a dismissal, kept copies and a paused run, ${suite}`);
  const previousDeb = previous ?? (await buildPreviousReleasePackage());
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, guests, { storages });
  const { host, address } = cluster.node('pve1');
  await mkdir(join(host.root, 'mnt/pve/usb'), { recursive: true });
  const systems = await bootGuestSystems(cluster, world, labRun, { [full]: 128 });
  const runInGuest = (vmid: number, script: string): Promise<string> => cluster.ssh.run(systems.get(vmid)?.address ?? '', script);
  const readVersion = (vmid: number, name: string): Promise<string> => runInGuest(vmid, `dpkg-query -W -f='\${Version}' ${name}`);
  const listSnapshots = (): string[] => world.guests.all.flatMap(({ name, snapshots }) => snapshots.map((id) => `${name} ${id}`));
  const listBackups = (): string[] => world.backups.all.filter(({ owner }) => owner === 'proxroll').map(({ vmid }) => `${vmid}`);
  const readProblems = async (): Promise<string> => {
    await runAsOperator(cluster, 'proxroll status');
    const { problems } = await readProxrollStatus(cluster);
    return problems
      .filter(({ dismissal }) => dismissal === undefined)
      .map(({ vmid = 0, kind }) => `${vmid} ${kind}`)
      .sort()
      .join(', ');
  };
  const readDismissed = async (): Promise<string> =>
    (await readProxrollStatus(cluster)).problems
      .flatMap(({ vmid = 0, dismissal }) => (dismissal === undefined ? [] : `${vmid}: ${dismissal.reason ?? ''}`))
      .join(', ');
  const readState = async (): Promise<string> => {
    const { run, phase, problems } = await readProxrollStatus(cluster);
    return JSON.stringify({ run, phase, problems, snapshots: listSnapshots(), backups: listBackups() });
  };
  const verdicts: Verdict[] = [];
  const expect = (title: string, seen: string, wanted: string | RegExp): void =>
    void verdicts.push(createVerdict(title, (typeof wanted === 'string' ? seen === wanted : wanted.test(seen)) ? [] : [`it is "${seen}"`]));
  const startNight = async (night: number): Promise<void> => {
    ageExistingBackups(cluster);
    await cluster.repository.addToDebian([{ name: 'libfix', version: `1.${night}` }]);
    await startServiceFromTimer(cluster);
  };

  await installProxroll(cluster, { deb: previousDeb });
  await writeFile(join(host.root, 'etc/proxroll/config.yaml'), JSON.stringify(config));
  await runAsOperatorOrThrow(cluster, 'proxroll config check');
  await cluster.repository.addToDebian([{ name: 'libfix', version: '1.0' }]);
  for (const vmid of systems.keys()) await runInGuest(vmid, 'apt-get -q update && apt-get -qy install libfix');
  for (const vmid of [broken, rolledBack]) await runInGuest(vmid, `touch ${shopStaysDownFile}`);
  await cluster.repository.add(listGuestPackages('v2').filter(({ name }) => name === 'shop'));
  // apt needs a little space to list the pending updates.
  await runInGuest(full, 'fallocate -l $(($(df -B1 --output=avail / | tail -1) - 8000000)) /var/ballast');
  await startNight(1);
  await waitForServiceEnd(cluster);
  await runAsOperatorOrThrow(cluster, `proxroll dismiss ${full} --reason 'a disk is ordered'`);
  const goodSnapshot = listSnapshots().find((snapshot) => snapshot.startsWith('till ')) ?? 'a snapshot of till';

  await runInGuest(backedUp, 'touch /root/wait');
  await startNight(2);
  await pollUntil(
    'the command of notes',
    600_000,
    async () => (await runInGuest(backedUp, 'find /root -name waiting')) || undefined,
    2_000,
  );
  await runAsOperatorOrThrow(cluster, 'proxroll pause');
  await runInGuest(backedUp, 'rm /root/wait');
  expect('the previous release has paused its second run', (await waitForServiceEnd(cluster)).phase, 'paused');
  expect('the previous release has three open problems', await readProblems(), '110 damage, 120 failure, 130 failure');
  expect('the previous release has dismissed the skipped guest', await readDismissed(), '140: a disk is ordered');
  expect('the previous release keeps snapshots and backups', [...listSnapshots(), ...listBackups()].join(), /^till .*wiki .*,100,100$/);

  const [before, { run: pausedRun = '' }] = [await readState(), await readProxrollStatus(cluster)];
  await installPackage(cluster, (await chooseNewerPackage(cluster, deb, previousDeb)).deb, 'pve1');
  expect('the upgrade keeps the paused run, the copies, the dismissal, and the problems with their dates', await readState(), before);
  await runAsOperator(cluster, 'proxroll resume');
  await waitForServiceEnd(cluster);
  const { run = '', phase } = await readProxrollStatus(cluster);
  expect('this package finishes the paused run', `${run} ${phase} ${await readVersion(backedUp, 'libfix')}`, `${pausedRun} finished 1.2`);
  expect('the dismissal outlasts the run that the previous release planned', await readDismissed(), '140: a disk is ordered');

  // The free space is no part of the cause.
  await runInGuest(full, 'truncate -s -1M /var/ballast');
  await startNight(3);
  await waitForServiceEnd(cluster);
  expect('the lasting problems are still open after another night', await readProblems(), /^110 damage, .*130 failure$/);
  await runAsOperatorOrThrow(cluster, 'systemctl start proxroll-updates.service');
  expect('the dismissal outlasts a run and a refresh of this package', await readDismissed(), '140: a disk is ordered');
  expect('the broken guest keeps its last good snapshot', listSnapshots()[0] ?? '', goodSnapshot);
  expect('the version that the previous release rolled back stays out', await readVersion(rolledBack, 'shop'), '1.4.0-1');
  expect('the guest that was rolled back gets other fixes', await readVersion(rolledBack, 'libfix'), '1.3');
  expect('the backups of the previous release are deleted', listBackups().join(), '100');

  await runInGuest(broken, `rm ${shopStaysDownFile} && systemctl start shop`);
  await runInGuest(failing, 'touch /root/repaired');
  await runInGuest(full, 'rm /var/ballast');
  await runAsOperatorOrThrow(cluster, 'systemctl start proxroll-updates.service');
  await startNight(4);
  await waitForServiceEnd(cluster);
  expect('the repairs end the problems', await readProblems(), '');
  expect('the dismissal ends with its cause', `${await readDismissed()}${await readVersion(full, 'libfix')}`, '1.4');
  const snapshots = listSnapshots().join();
  expect('after the repairs, only "snapshot: keep" and the saved state leave snapshots', snapshots, /^(till [^ ,]+,){1,2}kiosk \S+-saved$/);
  printSection('journalctl -u proxroll', await cluster.ssh.run(address, 'journalctl -u proxroll --no-pager --output=short'));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}
