/** One node goes through these situations in order. Each of them leaves the node in a clean state for the next. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { captureAsOperator } from '../../operator/terminal.ts';
import { buildNewerProxrollPackage } from '../../packages/proxroll-repository.ts';
import { runSuggestedRepair } from '../../operator/resume.ts';
import { readRunJournals } from '../../verification/journal.ts';
import { failingPackagesFile } from '../../packages/repository.ts';
import { getKernelRelease, listProxmoxPackages } from '../../packages/proxmox-packages.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { createVerdict } from '../../verification/verdict.ts';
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
import type { Verdict } from '../../verification/verdict.ts';

export interface AptSituation {
  readonly name: string;
  readonly title: string;
  /** The names of the rows that this situation adds to the table of outcomes, in order. */
  readonly judged: readonly string[];
  readonly prove: (fixture: AptFixture) => Promise<readonly Verdict[]>;
}

/** If this file exists on the node, slow package scripts sleep for the number of seconds that it contains. */
const slowFile = '/etc/proxroll-lab-slow';
const sleepIfSlowScript = `if [ -e ${slowFile} ]; then sleep "$(cat ${slowFile})"; fi`;

const onePackagePatched = /^pve1: work remaining, 1 package/;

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
    title: 'a phased update that has not been rolled out yet',
    judged: ['a version that the archive hands out by and by'],
    prove: verifyPhasedUpdate,
  },
  {
    name: 'postinst',
    title: 'a failing maintainer script',
    judged: ['the script of a package fails', 'resumed after dpkg was mended as the pause says'],
    prove: verifyFailingPostinst,
  },
  {
    name: 'removal',
    title: 'an upgrade that removes a package',
    judged: ['a set that removes a package', 'the same, with the package in allow_removals'],
    prove: verifyPackageRemoval,
  },
  {
    name: 'renamed',
    title: 'an upgrade that renames a library',
    judged: ['a renamed library that an application still needs', 'the same, once the application has followed'],
    prove: verifyRenamedLibrary,
  },
  {
    name: 'moved',
    title: 'a repository that changes while the run is paused',
    judged: ['a repository moves while the run is paused', 'resumed with on_repository_change: continue'],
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
    title: 'another process is using apt and dpkg',
    judged: ['somebody else installs packages and refreshes lists'],
    prove: verifyLockedApt,
  },
  {
    name: 'killed',
    title: 'SIGKILL during a maintainer script',
    judged: ['SIGKILL inside the script of a package'],
    prove: verifyKilledUpgrade,
  },
  {
    name: 'clean-up',
    title: 'packages that are no longer needed',
    judged: ['packages that nobody needs any more, with clean_up: autoremove'],
    prove: verifyAutoremove,
  },
  {
    name: 'own',
    title: 'an upgrade of proxroll itself without a reboot',
    judged: ['a later version of proxroll itself'],
    prove: verifyOwnUpgrade,
  },
];

async function verifyChangedConffile(fixture: AptFixture): Promise<readonly Verdict[]> {
  const path = '/etc/default/pve-firewall';
  await runOnAptNode(fixture, `echo '# mine' >>${path}`);
  await fixture.cluster.repository.publish('v2');
  const result = await runServiceOnAptNode(fixture);
  const versions = Object.fromEntries(listProxmoxPackages(fixture.suite, 'v2').map(({ name, version }) => [name, version]));
  const kept = await runOnAptNode(fixture, `cat ${path}; ls ${path}.dpkg-dist`);
  const log = await readRunLogFile(result, 'upgrade-pve1.log');
  return [
    ...(await verifyAptOutcome(fixture, 'a new release, with a configuration file that the administrator has changed', result, {
      phase: 'finished',
      says: /with local changes and saved .* new version alongside: \/etc\/default\/pve-firewall\.dpkg-dist/,
      versions,
    })),
    createVerdict(
      "conffile: the administrator's version is kept, and the new one is saved next to it",
      /# mine[^]*dpkg-dist/.test(kept) ? [] : [kept],
    ),
    createVerdict(
      'conffile: the complete apt log is stored with the run',
      /Setting up proxmox-ve/.test(log) && /Setting up pve-manager/.test(log) ? [] : [log.slice(0, 500)],
    ),
    createVerdict(
      'conffile: the pending reboot is reported but not performed',
      /a reboot is due/.test(result.log) ? [] : [result.log.slice(-800)],
    ),
  ];
}

async function verifyHeldPackage(fixture: AptFixture): Promise<readonly Verdict[]> {
  await runOnAptNode(fixture, 'apt-mark hold qemu-server');
  const before = listProxmoxPackages(fixture.suite, 'v2').find(({ name }) => name === 'qemu-server')?.version ?? '';
  await publishPackageVersion(fixture, 'qemu-server', 1);
  const container = await publishPackageVersion(fixture, 'pve-container', 1);
  const result = await runServiceOnAptNode(fixture);
  const found = await verifyAptOutcome(fixture, 'a package is on hold', result, {
    phase: 'finished',
    says: /on hold on pve1/,
    versions: { 'pve-container': container, 'qemu-server': before },
  });
  await runOnAptNode(fixture, 'apt-mark unhold qemu-server');
  const after = await runServiceOnAptNode(fixture);
  return [
    ...found,
    ...(await verifyAptOutcome(fixture, 'it is on hold no more', after, {
      phase: 'finished',
      says: onePackagePatched,
      versions: { 'qemu-server': `${before}+round1` },
    })),
  ];
}

async function verifyOwnUpgrade(fixture: AptFixture): Promise<readonly Verdict[]> {
  const { deb, version } = await buildNewerProxrollPackage(fixture.cluster, fixture.deb);
  await fixture.cluster.repository.take(deb);
  const result = await runServiceOnAptNode(fixture);
  return verifyAptOutcome(fixture, 'a later version of proxroll itself', result, {
    phase: 'finished',
    says: onePackagePatched,
    versions: { proxroll: version },
  });
}

async function verifyPhasedUpdate(fixture: AptFixture): Promise<readonly Verdict[]> {
  const before = listProxmoxPackages(fixture.suite, 'v2').find(({ name }) => name === 'pve-firewall')?.version ?? '';
  await publishPackageVersion(fixture, 'pve-firewall', 2, { control: ['Phased-Update-Percentage: 0'] });
  const container = await publishPackageVersion(fixture, 'pve-container', 2);
  await runOnAptNode(fixture, 'apt-get -q update');
  const { stdout } = await captureAsOperator(fixture.cluster, 'proxroll plan');
  const result = await runServiceOnAptNode(fixture);
  return verifyAptOutcome(fixture, 'a version that the archive hands out by and by', result, {
    phase: 'finished',
    said: stdout,
    // The apt version in bookworm does not report phasing as the reason.
    says: /(deferred by phasing|kept back): pve-firewall/,
    versions: { 'pve-firewall': before, 'pve-container': container },
  });
}

async function verifyFailingPostinst(fixture: AptFixture): Promise<readonly Verdict[]> {
  const failing = join(fixture.node.host.root, failingPackagesFile);
  await writeFile(failing, 'pve-container\n');
  const version = await publishPackageVersion(fixture, 'pve-container', 3);
  const result = await runServiceOnAptNode(fixture);
  const found = await verifyAptOutcome(fixture, 'the script of a package fails', result, {
    phase: 'paused',
    code: 'upgrade.failed',
    says: /run paused.*apt-get dist-upgrade failed.*the lab makes this script fail/,
    versions: {},
  });
  await rm(failing);
  if (result.status.paused !== undefined) await runSuggestedRepair(fixture.cluster, result.status.paused);
  const after = await runServiceOnAptNode(fixture, 'proxroll resume');
  return [
    ...found,
    ...(await verifyAptOutcome(fixture, 'resumed after dpkg was mended as the pause says', after, {
      phase: 'finished',
      says: /had already finished installing updates/,
      versions: { 'pve-container': version },
    })),
  ];
}

async function verifyPackageRemoval(fixture: AptFixture): Promise<readonly Verdict[]> {
  await publishPackageVersion(fixture, 'lab-tool', 1);
  await runOnAptNode(fixture, 'apt-get -q update && apt-get -q -y install lab-tool');
  const version = await publishPackageVersion(fixture, 'pve-container', 4, { conflicts: ['lab-tool'] });
  await runOnAptNode(fixture, 'apt-get -q update');
  const result = await runServiceOnAptNode(fixture);
  const found = await verifyAptOutcome(fixture, 'a set that removes a package', result, {
    phase: 'blocked',
    says: /would remove 1 package not listed in allow_removals.*lab-tool/,
    versions: { 'lab-tool': '1.0+round1' },
  });
  await writeAptFixtureConfig(fixture, ['allow_removals: [lab-tool]']);
  const after = await runServiceOnAptNode(fixture);
  await writeAptFixtureConfig(fixture, []);
  return [
    ...found,
    ...(await verifyAptOutcome(fixture, 'the same, with the package in allow_removals', after, {
      phase: 'finished',
      says: /installing updates .*lab-tool will be removed/,
      versions: { 'pve-container': version, 'lab-tool': '-' },
    })),
  ];
}

async function verifyRenamedLibrary(fixture: AptFixture): Promise<readonly Verdict[]> {
  await publishPackageVersion(fixture, 'libpool6linux', 1);
  for (const name of ['pool-utils', 'pool-viewer']) await publishPackageVersion(fixture, name, 1, { depends: ['libpool6linux'] });
  await runOnAptNode(fixture, 'apt-get -q update && apt-get -q -y install libpool6linux pool-utils pool-viewer');
  await publishPackageVersion(fixture, 'libpool7linux', 2, { control: ['Breaks: libpool6linux', 'Replaces: libpool6linux'] });
  // apt would keep back a package that nothing depends on, rather than remove two others for it.
  await publishPackageVersion(fixture, 'pool-utils', 2, { depends: ['libpool7linux'], control: ['Protected: yes'] });
  await runOnAptNode(fixture, 'apt-get -q update');
  const found = await verifyAptOutcome(fixture, 'a renamed library that an application still needs', await runServiceOnAptNode(fixture), {
    phase: 'blocked',
    says: /would remove 1 package not listed in allow_removals.*pool-viewer/,
    versions: { libpool6linux: '1.0+round1', 'pool-viewer': '1.0+round1' },
  });
  await publishPackageVersion(fixture, 'pool-viewer', 2, { depends: ['libpool7linux'] });
  await runOnAptNode(fixture, 'apt-get -q update');
  const { stdout: plan } = await captureAsOperator(fixture.cluster, 'proxroll plan');
  return [
    ...found,
    createVerdict('the plan names the successor', /replaces\s+libpool6linux\s+with\s+libpool7linux/.test(plan) ? [] : [plan]),
    ...(await verifyAptOutcome(fixture, 'the same, once the application has followed', await runServiceOnAptNode(fixture), {
      phase: 'finished',
      says: /installing updates .*libpool6linux/,
      versions: { libpool6linux: '-', libpool7linux: '1.0+round2', 'pool-viewer': '1.0+round2' },
    })),
  ];
}

async function verifyChangedRepository(fixture: AptFixture): Promise<readonly Verdict[]> {
  await publishPackageVersion(fixture, 'qemu-server', 5);
  const newest = async () => (await readRunJournals(fixture.node)).at(-1)?.run;
  const before = await newest();
  await runOnAptNode(fixture, 'systemctl start --no-block proxroll.service');
  await pollUntil('a new run', 180_000, async () => ((await newest()) === before ? undefined : true));
  await runOnAptNode(fixture, 'proxroll pause');
  const paused = await runServiceOnAptNode(fixture, 'true');
  const version = await publishPackageVersion(fixture, 'qemu-server', 6);
  await runOnAptNode(fixture, 'apt-get -q update');
  const result = await runServiceOnAptNode(fixture, 'proxroll resume');
  const found = await verifyAptOutcome(fixture, 'a repository moves while the run is paused', result, {
    phase: 'paused',
    code: 'plan.moved',
    says: /run paused.*round6/,
    versions: {},
  });
  await writeAptFixtureConfig(fixture, ['on_repository_change: continue']);
  const after = await runServiceOnAptNode(fixture, 'proxroll resume');
  await writeAptFixtureConfig(fixture, []);
  return [
    createVerdict(
      'moved: the run is paused as asked before the upgrade',
      paused.status.paused?.code === 'asked' ? [] : [paused.status.phase],
    ),
    ...found,
    ...(await verifyAptOutcome(fixture, 'resumed with on_repository_change: continue', after, {
      phase: 'finished',
      says: /updates differ from the plan; added/,
      versions: { 'qemu-server': version },
    })),
  ];
}

async function verifyUnreachableSource(fixture: AptFixture): Promise<readonly Verdict[]> {
  const file = join(fixture.node.host.root, 'etc/apt/sources.list.d/dead.list');
  const version = await publishPackageVersion(fixture, 'pve-container', 7);
  // Nothing listens on this local port.
  await writeFile(file, `deb [trusted=yes] http://127.0.0.1:9/debian ${fixture.suite} main\n`);
  await writeAptFixtureConfig(fixture, ['attempts: { refresh: 1 }']);
  const result = await runServiceOnAptNode(fixture);
  const found = await verifyAptOutcome(fixture, 'a source that cannot be fetched', result, {
    phase: 'paused',
    code: 'refresh.failed',
    says: /run paused.*127\.0\.0\.1:9/,
    versions: {},
  });
  await rm(file);
  await writeAptFixtureConfig(fixture, []);
  const after = await runServiceOnAptNode(fixture, 'proxroll resume');
  return [
    ...found,
    ...(await verifyAptOutcome(fixture, 'resumed after it was taken away', after, {
      phase: 'finished',
      says: onePackagePatched,
      versions: { 'pve-container': version },
    })),
  ];
}

/** This script holds the lock of `apt-get update` for 30 seconds, as pveupdate does when a repository is slow. */
const lockListsScript =
  'perl -MFcntl -e \'open F, ">", "/var/lib/apt/lists/lock" or die; my $lock = pack "s s x4 q q i", F_WRLCK, 0, 0, 0, 0; fcntl F, F_SETLKW, $lock or die; sleep 30\'';

/**
 * Another program installs a slow package while the package lists are locked too. apt does not wait for the lock on the lists
 * by itself.
 */
async function verifyLockedApt(fixture: AptFixture): Promise<readonly Verdict[]> {
  await publishPackageVersion(fixture, 'lab-slow', 1, { always: sleepIfSlowScript });
  const version = await publishPackageVersion(fixture, 'pve-container', 8);
  await runOnAptNode(
    fixture,
    `echo 25 >${slowFile}; apt-get -q update; systemd-run --quiet --collect --unit=lab-other -- apt-get -q -y install lab-slow`,
  );
  await pollUntil('another process to hold the lock', 60_000, async () =>
    (await runOnAptNode(fixture, "pgrep -fx 'sleep 25' || true")).trim() === '' ? undefined : true,
  );
  await runOnAptNode(fixture, `systemd-run --quiet --collect --unit=lab-lists -- ${lockListsScript}`);
  const result = await runServiceOnAptNode(fixture);
  await runOnAptNode(fixture, `rm -f ${slowFile}`);
  return [
    ...(await verifyAptOutcome(fixture, 'somebody else installs packages and refreshes lists', result, {
      phase: 'finished',
      says: /another program is changing packages/,
      versions: { 'pve-container': version, 'lab-slow': '1.0+round1' },
    })),
    createVerdict(
      'locked: the refresh waited for the lock on the package lists',
      /refreshing package lists, trying again \(apt on pve1 is locked by/.test(result.log) ? [] : [result.log.slice(-1500)],
    ),
  ];
}

async function verifyKilledUpgrade(fixture: AptFixture): Promise<readonly Verdict[]> {
  const version = await publishPackageVersion(fixture, 'pve-container', 9, { always: sleepIfSlowScript });
  await runOnAptNode(fixture, `echo 60 >${slowFile}`);
  const baseline = await captureAptBaseline(fixture);
  await runOnAptNode(fixture, 'systemctl start --no-block proxroll.service');
  // The lab's stub daemons run `sleep infinity`, so only the package script matches `sleep 60`.
  await pollUntil('the slow script', 180_000, async () =>
    (await runOnAptNode(fixture, "pgrep -fx 'sleep 60' || true")).trim() === '' ? undefined : true,
  );
  await runOnAptNode(fixture, `rm -f ${slowFile}; systemctl kill -s KILL 'proxroll-upgrade-*'`);
  const result = await runServiceOnAptNode(fixture, 'true', baseline);
  const repair = await readRunLogFile(result, 'repair-pve1.log');
  return [
    ...(await verifyAptOutcome(fixture, 'SIGKILL inside the script of a package', result, {
      phase: 'finished',
      says: /installing updates, trying again/,
      versions: { 'pve-container': version },
    })),
    createVerdict(
      'killed: the run completed the interrupted dpkg operation and kept its log',
      /pve-container/.test(repair) ? [] : [repair],
    ),
  ];
}

/** Verifies that an orphaned dependency is removed, and that the previous kernel is kept although apt would remove it too. */
async function verifyAutoremove(fixture: AptFixture): Promise<readonly Verdict[]> {
  const before = `proxmox-kernel-${getKernelRelease(fixture.suite, 'v1')}-signed`;
  const kept = listProxmoxPackages(fixture.suite, 'v1').find(({ name }) => name === before)?.version ?? '';
  await publishPackageVersion(fixture, 'lab-library', 1);
  await publishPackageVersion(fixture, 'lab-reader', 1, { depends: ['lab-library'] });
  await runOnAptNode(
    fixture,
    `apt-get -q update && apt-get -q -y install lab-reader && apt-get -q -y remove lab-reader && apt-mark auto ${before}`,
  );
  const unused = await runOnAptNode(fixture, 'apt-get -s autoremove');
  const version = await publishPackageVersion(fixture, 'pve-container', 10);
  await writeAptFixtureConfig(fixture, ['clean_up: autoremove']);
  const result = await runServiceOnAptNode(fixture);
  await writeAptFixtureConfig(fixture, []);
  return [
    createVerdict('clean-up: apt would also remove the previous kernel', unused.includes(`Remv ${before}`) ? [] : [unused]),
    ...(await verifyAptOutcome(fixture, 'packages that nobody needs any more, with clean_up: autoremove', result, {
      phase: 'finished',
      says: /finished removing unused packages.*lab-library/,
      versions: { 'pve-container': version, 'lab-library': '-', [before]: kept },
    })),
  ];
}
