/** The situations, in the order in which one node goes through them. Each leaves the node whole for the next. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { captureAsOperator } from '../operator/terminal.ts';
import { buildNewerProxrollPackage } from '../packages/proxroll-repository.ts';
import { runSuggestedRepair } from '../operator/resume.ts';
import { readRunJournals } from '../verification/journal.ts';
import { failingPackagesFile } from '../packages/repository.ts';
import { getKernelRelease, listProxmoxPackages } from '../packages/proxmox-packages.ts';
import { pollUntil } from '../hosts/ssh.ts';
import { createVerdict } from '../verification/verdict.ts';
import {
  captureAptBaseline,
  writeAptFixtureConfig,
  verifyAptOutcome,
  runOnAptNode,
  publishPackageVersion,
  readRunLogFile,
  runServiceOnAptNode,
  type AptFixture,
} from './fixture.ts';
import type { Verdict } from '../verification/verdict.ts';

export interface AptSituation {
  readonly name: string;
  readonly title: string;
  /** What it is judged at, in order: the rows of the table. */
  readonly judged: readonly string[];
  readonly prove: (stage: AptFixture) => Promise<readonly Verdict[]>;
}

/** Ends a slow script when it is there, else it sleeps for as long as its file says. */
const slowFile = '/etc/proxroll-lab-slow';
const sleepIfSlowScript = `if [ -e ${slowFile} ]; then sleep "$(cat ${slowFile})"; fi`;

const onePackagePatched = /^pve1: done, 1 package/;

export const aptSituations: readonly AptSituation[] = [
  {
    name: 'conffile',
    title: 'a new release, with a conffile that the administrator has changed',
    judged: ['a new release, with a configuration file that the administrator has changed'],
    prove: verifyChangedConffile,
  },
  { name: 'held', title: 'a package that is on hold', judged: ['a package is on hold', 'it is on hold no more'], prove: verifyHeldPackage },
  {
    name: 'phased',
    title: 'a version that the archive hands out to nobody yet',
    judged: ['a version that the archive hands out by and by'],
    prove: verifyPhasedUpdate,
  },
  {
    name: 'postinst',
    title: 'a script that fails',
    judged: ['the script of a package fails', 'resumed after dpkg was mended as the pause says'],
    prove: verifyFailingPostinst,
  },
  {
    name: 'removal',
    title: 'a set that removes a package',
    judged: ['a set that removes a package', 'the same, with the package in allow_removals'],
    prove: verifyPackageRemoval,
  },
  {
    name: 'moved',
    title: 'a repository that moves while the run is paused',
    judged: ['a repository moves while the run is paused', 'resumed with moved_packages: go-on'],
    prove: verifyChangedRepository,
  },
  {
    name: 'dead-source',
    title: 'a source that cannot be fetched',
    judged: ['a source that cannot be fetched', 'resumed after it was taken away'],
    prove: verifyUnreachableSource,
  },
  {
    name: 'locked',
    title: 'somebody else at work with apt and dpkg',
    judged: ['somebody else installs packages and refreshes lists'],
    prove: verifyLockedApt,
  },
  { name: 'killed', title: 'SIGKILL inside a script', judged: ['SIGKILL inside the script of a package'], prove: verifyKilledUpgrade },
  {
    name: 'clean-up',
    title: 'packages that nobody needs any more',
    judged: ['packages that nobody needs any more, with clean_up: autoremove'],
    prove: verifyAutoremove,
  },
  {
    name: 'own',
    title: 'a later version of proxroll, and no reboot that would start it',
    judged: ['a later version of proxroll itself'],
    prove: verifyOwnUpgrade,
  },
];

async function verifyChangedConffile(stage: AptFixture): Promise<readonly Verdict[]> {
  const path = '/etc/default/pve-firewall';
  await runOnAptNode(stage, `echo '# mine' >>${path}`);
  await stage.cluster.repository.publish('v2');
  const tried = await runServiceOnAptNode(stage);
  const versions = Object.fromEntries(listProxmoxPackages(stage.suite, 'v2').map(({ name, version }) => [name, version]));
  const kept = await runOnAptNode(stage, `cat ${path}; ls ${path}.dpkg-dist`);
  const log = await readRunLogFile(tried, 'upgrade-pve1.log');
  return [
    ...(await verifyAptOutcome(stage, 'a new release, with a configuration file that the administrator has changed', tried, {
      phase: 'finished',
      says: /with local changes and saved .* new version alongside: \/etc\/default\/pve-firewall\.dpkg-dist/,
      versions,
    })),
    createVerdict(
      "conffile: the administrator's version is kept, and the new one lies beside it",
      /# mine[^]*dpkg-dist/.test(kept) ? [] : [kept],
    ),
    createVerdict(
      'conffile: the log of apt lies with the run, whole',
      /Setting up proxmox-ve/.test(log) && /Setting up pve-manager/.test(log) ? [] : [log.slice(0, 500)],
    ),
    createVerdict('conffile: the reboot that is due is said and left', /a reboot is due/.test(tried.log) ? [] : [tried.log.slice(-800)]),
  ];
}

async function verifyHeldPackage(stage: AptFixture): Promise<readonly Verdict[]> {
  await runOnAptNode(stage, 'apt-mark hold qemu-server');
  const before = listProxmoxPackages(stage.suite, 'v2').find(({ name }) => name === 'qemu-server')?.version ?? '';
  await publishPackageVersion(stage, 'qemu-server', 1);
  const container = await publishPackageVersion(stage, 'pve-container', 1);
  const tried = await runServiceOnAptNode(stage);
  const found = await verifyAptOutcome(stage, 'a package is on hold', tried, {
    phase: 'finished',
    says: /on hold on pve1/,
    versions: { 'pve-container': container, 'qemu-server': before },
  });
  await runOnAptNode(stage, 'apt-mark unhold qemu-server');
  const after = await runServiceOnAptNode(stage);
  return [
    ...found,
    ...(await verifyAptOutcome(stage, 'it is on hold no more', after, {
      phase: 'finished',
      says: onePackagePatched,
      versions: { 'qemu-server': `${before}+round1` },
    })),
  ];
}

async function verifyOwnUpgrade(stage: AptFixture): Promise<readonly Verdict[]> {
  const { deb, version } = await buildNewerProxrollPackage(stage.cluster, stage.deb);
  await stage.cluster.repository.take(deb);
  const tried = await runServiceOnAptNode(stage);
  return verifyAptOutcome(stage, 'a later version of proxroll itself', tried, {
    phase: 'finished',
    says: onePackagePatched,
    versions: { proxroll: version },
  });
}

async function verifyPhasedUpdate(stage: AptFixture): Promise<readonly Verdict[]> {
  const before = listProxmoxPackages(stage.suite, 'v2').find(({ name }) => name === 'pve-firewall')?.version ?? '';
  await publishPackageVersion(stage, 'pve-firewall', 2, { control: ['Phased-Update-Percentage: 0'] });
  const container = await publishPackageVersion(stage, 'pve-container', 2);
  await runOnAptNode(stage, 'apt-get -q update');
  const { stdout } = await captureAsOperator(stage.cluster, 'proxroll plan');
  const tried = await runServiceOnAptNode(stage);
  return verifyAptOutcome(stage, 'a version that the archive hands out by and by', tried, {
    phase: 'finished',
    said: stdout,
    // The apt of bookworm does not tell the reason.
    says: /(deferred by phasing|kept back): pve-firewall/,
    versions: { 'pve-firewall': before, 'pve-container': container },
  });
}

async function verifyFailingPostinst(stage: AptFixture): Promise<readonly Verdict[]> {
  const failing = join(stage.node.host.root, failingPackagesFile);
  await writeFile(failing, 'pve-container\n');
  const version = await publishPackageVersion(stage, 'pve-container', 3);
  const tried = await runServiceOnAptNode(stage);
  const found = await verifyAptOutcome(stage, 'the script of a package fails', tried, {
    phase: 'paused',
    code: 'upgrade.failed',
    says: /run paused.*apt-get dist-upgrade failed.*the lab makes this script fail/,
    versions: {},
  });
  await rm(failing);
  if (tried.status.paused !== undefined) await runSuggestedRepair(stage.cluster, tried.status.paused);
  const after = await runServiceOnAptNode(stage, 'proxroll resume');
  return [
    ...found,
    ...(await verifyAptOutcome(stage, 'resumed after dpkg was mended as the pause says', after, {
      phase: 'finished',
      says: /had already finished installing updates/,
      versions: { 'pve-container': version },
    })),
  ];
}

async function verifyPackageRemoval(stage: AptFixture): Promise<readonly Verdict[]> {
  await publishPackageVersion(stage, 'lab-tool', 1);
  await runOnAptNode(stage, 'apt-get -q update && apt-get -q -y install lab-tool');
  const version = await publishPackageVersion(stage, 'pve-container', 4, { conflicts: ['lab-tool'] });
  await runOnAptNode(stage, 'apt-get -q update');
  const tried = await runServiceOnAptNode(stage);
  const found = await verifyAptOutcome(stage, 'a set that removes a package', tried, {
    phase: 'blocked',
    says: /would remove 1 package (that nobody has allowed to go|without your permission).*lab-tool/,
    versions: { 'lab-tool': '1.0+round1' },
  });
  await writeAptFixtureConfig(stage, ['allow_removals: [lab-tool]']);
  const after = await runServiceOnAptNode(stage);
  await writeAptFixtureConfig(stage, []);
  return [
    ...found,
    ...(await verifyAptOutcome(stage, 'the same, with the package in allow_removals', after, {
      phase: 'finished',
      says: /installing updates .*lab-tool will be removed/,
      versions: { 'pve-container': version, 'lab-tool': '-' },
    })),
  ];
}

async function verifyChangedRepository(stage: AptFixture): Promise<readonly Verdict[]> {
  await publishPackageVersion(stage, 'qemu-server', 5);
  const newest = async () => (await readRunJournals(stage.node)).at(-1)?.run;
  const before = await newest();
  await runOnAptNode(stage, 'systemctl start --no-block proxroll.service');
  await pollUntil('a new run', 180_000, async () => ((await newest()) === before ? undefined : true));
  await runOnAptNode(stage, 'proxroll pause');
  const paused = await runServiceOnAptNode(stage, 'true');
  const version = await publishPackageVersion(stage, 'qemu-server', 6);
  await runOnAptNode(stage, 'apt-get -q update');
  const tried = await runServiceOnAptNode(stage, 'proxroll resume');
  const found = await verifyAptOutcome(stage, 'a repository moves while the run is paused', tried, {
    phase: 'paused',
    code: 'plan.moved',
    says: /run paused.*round6/,
    versions: {},
  });
  await writeAptFixtureConfig(stage, ['moved_packages: go-on']);
  const after = await runServiceOnAptNode(stage, 'proxroll resume');
  await writeAptFixtureConfig(stage, []);
  return [
    createVerdict(
      'moved: the run is paused as asked before the upgrade',
      paused.status.paused?.code === 'asked' ? [] : [paused.status.phase],
    ),
    ...found,
    ...(await verifyAptOutcome(stage, 'resumed with moved_packages: go-on', after, {
      phase: 'finished',
      says: /updates differ from the plan; added/,
      versions: { 'qemu-server': version },
    })),
  ];
}

async function verifyUnreachableSource(stage: AptFixture): Promise<readonly Verdict[]> {
  const file = join(stage.node.host.root, 'etc/apt/sources.list.d/dead.list');
  const version = await publishPackageVersion(stage, 'pve-container', 7);
  // Nothing listens on that port of its own.
  await writeFile(file, `deb [trusted=yes] http://127.0.0.1:9/debian ${stage.suite} main\n`);
  await writeAptFixtureConfig(stage, ['attempts: { refresh: 1 }']);
  const tried = await runServiceOnAptNode(stage);
  const found = await verifyAptOutcome(stage, 'a source that cannot be fetched', tried, {
    phase: 'paused',
    code: 'refresh.failed',
    says: /run paused.*127\.0\.0\.1:9/,
    versions: {},
  });
  await rm(file);
  await writeAptFixtureConfig(stage, []);
  const after = await runServiceOnAptNode(stage, 'proxroll resume');
  return [
    ...found,
    ...(await verifyAptOutcome(stage, 'resumed after it was taken away', after, {
      phase: 'finished',
      says: onePackagePatched,
      versions: { 'pve-container': version },
    })),
  ];
}

/** What `apt-get update` holds while it works, held for half a minute, as pveupdate does with slow repositories. */
const lockListsScript =
  'perl -MFcntl -e \'open F, ">", "/var/lib/apt/lists/lock" or die; my $lock = pack "s s x4 q q i", F_WRLCK, 0, 0, 0, 0; fcntl F, F_SETLKW, $lock or die; sleep 30\'';

/** A slow package is being installed by somebody else, and the package lists are locked, for which apt itself does not wait. */
async function verifyLockedApt(stage: AptFixture): Promise<readonly Verdict[]> {
  await publishPackageVersion(stage, 'lab-slow', 1, { always: sleepIfSlowScript });
  const version = await publishPackageVersion(stage, 'pve-container', 8);
  await runOnAptNode(
    stage,
    `echo 25 >${slowFile}; apt-get -q update; systemd-run --quiet --collect --unit=lab-other -- apt-get -q -y install lab-slow`,
  );
  await pollUntil('somebody else to hold the lock', 60_000, async () =>
    (await runOnAptNode(stage, "pgrep -fx 'sleep 25' || true")).trim() === '' ? undefined : true,
  );
  await runOnAptNode(stage, `systemd-run --quiet --collect --unit=lab-lists -- ${lockListsScript}`);
  const tried = await runServiceOnAptNode(stage);
  await runOnAptNode(stage, `rm -f ${slowFile}`);
  return [
    ...(await verifyAptOutcome(stage, 'somebody else installs packages and refreshes lists', tried, {
      phase: 'finished',
      says: /(somebody else|another program) is changing packages/,
      versions: { 'pve-container': version, 'lab-slow': '1.0+round1' },
    })),
    createVerdict(
      'locked: the refresh waited for lists that were locked',
      /refresh: trying again \(apt on pve1 is locked by/.test(tried.log) ? [] : [tried.log.slice(-1500)],
    ),
  ];
}

async function verifyKilledUpgrade(stage: AptFixture): Promise<readonly Verdict[]> {
  const version = await publishPackageVersion(stage, 'pve-container', 9, { always: sleepIfSlowScript });
  await runOnAptNode(stage, `echo 60 >${slowFile}`);
  const beginning = await captureAptBaseline(stage);
  await runOnAptNode(stage, 'systemctl start --no-block proxroll.service');
  // The daemons of the lab sleep for ever; only a number is the script's.
  await pollUntil('the slow script', 180_000, async () =>
    (await runOnAptNode(stage, "pgrep -fx 'sleep 60' || true")).trim() === '' ? undefined : true,
  );
  await runOnAptNode(stage, `rm -f ${slowFile}; systemctl kill -s KILL 'proxroll-upgrade-*'`);
  const tried = await runServiceOnAptNode(stage, 'true', beginning);
  const repair = await readRunLogFile(tried, 'repair-pve1.log');
  return [
    ...(await verifyAptOutcome(stage, 'SIGKILL inside the script of a package', tried, {
      phase: 'finished',
      says: /installing updates, trying again/,
      versions: { 'pve-container': version },
    })),
    createVerdict('killed: dpkg was brought to its end by the run, and its log is kept', /pve-container/.test(repair) ? [] : [repair]),
  ];
}

/** What came for a package that is gone, and the kernel before, which apt would remove too. */
async function verifyAutoremove(stage: AptFixture): Promise<readonly Verdict[]> {
  const before = `proxmox-kernel-${getKernelRelease(stage.suite, 'v1')}-signed`;
  const kept = listProxmoxPackages(stage.suite, 'v1').find(({ name }) => name === before)?.version ?? '';
  await publishPackageVersion(stage, 'lab-library', 1);
  await publishPackageVersion(stage, 'lab-reader', 1, { depends: ['lab-library'] });
  await runOnAptNode(
    stage,
    `apt-get -q update && apt-get -q -y install lab-reader && apt-get -q -y remove lab-reader && apt-mark auto ${before}`,
  );
  const unused = await runOnAptNode(stage, 'apt-get -s autoremove');
  const version = await publishPackageVersion(stage, 'pve-container', 10);
  await writeAptFixtureConfig(stage, ['clean_up: autoremove']);
  const tried = await runServiceOnAptNode(stage);
  await writeAptFixtureConfig(stage, []);
  return [
    createVerdict('clean-up: apt would remove the kernel before too', unused.includes(`Remv ${before}`) ? [] : [unused]),
    ...(await verifyAptOutcome(stage, 'packages that nobody needs any more, with clean_up: autoremove', tried, {
      phase: 'finished',
      says: /finished removing unused packages.*lab-library/,
      versions: { 'pve-container': version, 'lab-library': '-', [before]: kept },
    })),
  ];
}
