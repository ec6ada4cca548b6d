/**
 * The `nights` proof lets the timer patch three real Debian guests five times, while two of them have a problem that lasts.
 *
 * One has a failing `update` command, and one a repository with an unknown key. All must get each night's fix, `status` must name both
 * problems, and at most two snapshots may stay. A run after the repairs must end the problems.
 *
 * The third has a bind mount, so it is backed up instead, to a storage under `/mnt` that is read-only inside the service's sandbox.
 */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { run } from '../../command.ts';
import { switchAddress } from '../../hosts/network.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { captureAsOperator } from '../../operator/terminal.ts';
import { startServiceFromTimer } from '../../operator/timer.ts';
import { buildDebArchive } from '../../packages/repository.ts';
import { prepareTools } from '../../tools.ts';
import { readLatestJournalEntries } from '../../verification/journal.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { bootGuestSystems } from './systems.ts';

const [failing, vendor, healthy] = [110, 120, 130];
const buildContainer = (name: string): GuestSpec => ({ on: 'pve1', name, kind: 'lxc', storage: 'zfs', memoryBytes: 512 * MiB });
const guests = {
  [failing]: buildContainer('wiki'),
  [vendor]: buildContainer('charts'),
  [healthy]: { ...buildContainer('notes'), backup: 'none', backupMs: 1_000, config: { mp0: '/srv/notes,mp=/notes' } },
} as const;
const storages = { zfs: { type: 'zfspool', content: 'rootdir' }, usb: { type: 'dir', content: 'backup' } };
const patch = {
  'type:ct': { snapshot: true },
  wiki: { update: 'test -e /root/repaired' },
  notes: { snapshot: 'if-possible', backup: 'usb' },
};
const config = { guests: { policy: { all: 'shutdown' }, patch }, keep_snapshot_days: 0 };

export async function proveNights(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`five nights with a broken repository and a failing command, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, guests, { storages });
  const storageFolder = join(cluster.node('pve1').host.root, 'mnt/pve/usb');
  await mkdir(storageFolder, { recursive: true });
  const systems = await bootGuestSystems(cluster, world, labRun);
  const runInGuest = (vmid: number, script: string): Promise<string> => cluster.ssh.run(systems.get(vmid)?.address ?? '', script);
  const readVersion = (vmid: number, name: string): Promise<string> => runInGuest(vmid, `dpkg-query -W -f='\${Version}' ${name}`);
  const print = async (command: string): Promise<string> => (await captureAsOperator(cluster, command)).stdout.replaceAll(/\s+/g, ' ');
  const verdicts: Verdict[] = [];
  const expect = (title: string, seen: string, wanted: RegExp): void =>
    void verdicts.push(createVerdict(title, wanted.test(seen) ? [] : [seen]));
  const passNight = async (night: number): Promise<void> => {
    await cluster.repository.addToDebian([{ name: 'libfix', version: `1.${night}` }]);
    await startServiceFromTimer(cluster);
    await waitForServiceEnd(cluster);
    const versions = await Promise.all([failing, vendor, healthy].map((vmid) => readVersion(vmid, 'libfix')));
    expect(`night ${night}: every guest has that night's fix`, versions.join(''), new RegExp(`^(1\\.${night}){3}$`));
    const backups = world.backups.all.filter(({ owner }) => owner === 'proxroll');
    expect(`night ${night}: the guest with the bind mount keeps one backup`, backups.map(({ vmid }) => vmid).join(), /^130$/);
  };
  await installProxroll(cluster, { deb });
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), JSON.stringify(config));

  await cluster.repository.addToDebian([{ name: 'libfix', version: '1.0' }]);
  await publishVendorPackage(cluster, '1', 'trusted');
  const sources = await readFile(join(cluster.repository.folder, 'vendor/proxroll.sources'), 'utf8');
  await runInGuest(vendor, `cat >/etc/apt/sources.list.d/vendor.sources <<'EOF'\n${sources}EOF`);
  for (const vmid of systems.keys())
    await runInGuest(vmid, `apt-get -q update && apt-get -qy install libfix ${vmid === vendor ? 'plugin' : ''}`);
  // The guest's last verified list names a version that can no longer be downloaded.
  const withdrawn = await publishVendorPackage(cluster, '2', 'trusted');
  await runInGuest(vendor, 'apt-get -q update');
  await rm(withdrawn);
  await publishVendorPackage(cluster, '3', 'unknown');
  printSection('apt in the guest', await runInGuest(vendor, 'apt-get -q --error-on=any update 2>&1; apt-cache madison plugin'));

  for (let night = 1; night <= 5; night++) {
    await passNight(night);
    const snapshots = world.guests.all.map((guest) => guest.snapshots.length).join(' ');
    expect(`night ${night}: only the failing guest keeps snapshots, and at most two`, snapshots, /^[12] 0 0$/);
  }
  const changes = await print('cat /mnt/pve/usb/changes');
  expect('the backups of four nights were deleted under /mnt', changes, /^(pvesh set \S+ --protected 0 pvesm free \S+ ){4}$/);
  const turns = (await readLatestJournalEntries(cluster.node('pve1'))).flatMap(({ event }) =>
    event.type === 'steps.planned' && event.wave.startsWith('turn:') ? event.wave : [],
  );
  expect('the failing guest goes last', turns.join(), /charts.*notes.*wiki/);
  expect('nothing is installed from the broken repository', await readVersion(vendor, 'plugin'), /^1$/);
  const status = await print('proxroll status --verbose');
  expect('status names the failing command', status, /wiki.*the update command failed/);
  expect('status names the broken repository', status, /charts.*gets no updates from http:\S+\/vendor/);
  expect('the guest with the broken repository is not up to date', await print('proxroll updates charts'), /could not be refreshed/);

  await publishVendorPackage(cluster, '3', 'trusted');
  await runInGuest(failing, 'touch /root/repaired');
  await passNight(6);
  expect('the repaired repository is used again', await readVersion(vendor, 'plugin'), /^3$/);
  expect('no snapshot is left after the repair', world.guests.all.flatMap((guest) => guest.snapshots).join(), /^$/);
  // A timer that never fires again needs attention, so it gets its calendar back.
  await print('rm /run/systemd/system/proxroll.timer.d/lab.conf; systemctl daemon-reload; systemctl restart proxroll.timer');
  expect(
    'status shows no problem after the repair',
    await print('proxroll status --verbose; echo "exit $?"'),
    /^(?!.*(vendor|failed)).*exit 0 $/,
  );
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** Adds a version to the vendor's repository, signs that with the named key, and returns the path of the archive. */
async function publishVendorPackage(cluster: LabCluster, version: string, key: 'trusted' | 'unknown'): Promise<string> {
  const folder = join(cluster.repository.folder, 'vendor');
  const archive = await buildDebArchive({ name: 'plugin', version }, cluster.folder, join(cluster.folder, 'vendor-build'));
  await run([new URL('../../../debian/make-repository', import.meta.url).pathname, folder, `http://${switchAddress}/vendor`, archive], {
    env: { PATH: (await prepareTools()).path, PROXROLL_REPOSITORY_KEY: join(cluster.folder, `${key}.key`) },
  });
  return join(folder, basename(archive));
}
