import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  mergeConfiguredAndFetchedRepositories,
  classifyAptFailure,
  configuredRepositoriesQuery,
  distUpgradeArgv,
  heldPackagesQuery,
  fetchedRepositoriesQuery,
} from '../../../src/clients/apt/apt-get.ts';
import { CommandFailedError } from '../../../src/clients/core/command.ts';
import {
  upgradeArchiveSizesQuery,
  upgradeDownloadSizeQuery,
  parseAptSimulation,
  upgradeSimulationQuery,
} from '../../../src/clients/apt/simulation.ts';
import { toCommandResult, readRecordedText, readRecording } from '../../support/recorded.ts';
import { assertUnparsable, parsed, source } from '../command-results.ts';

const simulated = (name: string) => parseAptSimulation(readRecordedText('debian-12', name), source);
const command = upgradeSimulationQuery.command.argv.join(' ');

test('parses every package with both versions and its origin from a real apt simulation', () => {
  const set = upgradeSimulationQuery.parse(toCommandResult(readRecording('debian-12', 'apt-get-s-dist-upgrade-whole')), 'pve2');
  assert.deepEqual([set.changes.length, set.removals, set.keptBack], [131, [], []]);
  assert.ok(set.changes.every((change) => change.from !== undefined && change.origin !== ''));
  assert.deepEqual(set.changes[0], { name: 'base-files', from: '12.4+deb12u11', to: '12.4+deb12u15', origin: 'Debian:12.15/oldstable' });
});

const unmet: readonly (readonly [obligation: string, lines: readonly string[], cause: string])[] = [
  [
    'a package that conflicts with another is named',
    ['The following packages have unmet dependencies:', ' pve-firmware : Conflicts: firmware-linux-free but 20240610-1 is to be installed'],
    'pve1: apt cannot resolve the dependencies: pve-firmware : Conflicts: firmware-linux-free but 20240610-1 is to be installed',
  ],
  [
    'each package is named once, with all that it lacks',
    [
      'The following packages have unmet dependencies:',
      ' qemu-server : Depends: pve-qemu-kvm (>= 10) but 9.2.0-6 is to be installed',
      '               Depends: libpve-common-perl (>= 9) but it is not installable',
      ' zfs-dkms : Depends: linux-headers-generic or',
      '                     linux-headers but it is not installable',
    ],
    'pve1: apt cannot resolve the dependencies: qemu-server : Depends: pve-qemu-kvm (>= 10) but 9.2.0-6 is to be installed, Depends: libpve-common-perl (>= 9) but it is not installable; zfs-dkms : Depends: linux-headers-generic or linux-headers but it is not installable',
  ],
  [
    'the heading of a newer apt is known',
    ['Unsatisfied dependencies:', ' a : Breaks: b (< 2) but 1.0 is to be installed'],
    'pve1: apt cannot resolve the dependencies: a : Breaks: b (< 2) but 1.0 is to be installed',
  ],
  [
    'of many the first five are named',
    [
      'The following packages have unmet dependencies:',
      ...[1, 2, 3, 4, 5, 6, 7].map((n) => ` p${n} : Depends: x but it is not installable`),
    ],
    'p5 : Depends: x but it is not installable; and 2 more',
  ],
];
for (const [obligation, lines, cause] of unmet)
  test(`when apt cannot resolve dependencies, ${obligation}`, () => {
    const stdout = ['Reading package lists...', 'Calculating upgrade...', ...lines, ''].join('\n');
    const answer = { exitCode: 100, stdout, stderr: 'E: Unable to correct problems, you have held broken packages.\n', tookMs: 1 };
    assert.throws(
      () => upgradeSimulationQuery.parse(answer, 'pve1'),
      (error: Error) => error instanceof CommandFailedError && error.message.endsWith(cause) && !/held broken packages/.test(error.message),
    );
  });

test('passes on the message from apt for any other failure', () =>
  assert.throws(
    () =>
      parsed(upgradeSimulationQuery, 'Reading package lists...\n', { exitCode: 100, stderr: 'E: The package x needs to be reinstalled\n' }),
    /E: The package x needs to be reinstalled \(exit code 100 from/,
  ));

test('sums the download sizes that apt reports', () => {
  const { stdout } = readRecording('debian-12', 'apt-get-print-uris');
  assert.equal(parsed(upgradeDownloadSizeQuery({}), stdout), 158_825_176);
  assert.deepEqual(parsed(upgradeArchiveSizesQuery({}), stdout), { missingBytes: 158_825_176, totalBytes: 198_000_000 });
  assert.deepEqual(parsed(upgradeArchiveSizesQuery({}), stdout.replace('/198 MB', '')), {
    missingBytes: 158_825_176,
    totalBytes: 158_825_176,
  });
  assert.equal(
    parsed(upgradeDownloadSizeQuery({}), stdout.replace(/^'.*\n/gm, '').replace('Need to get 159 MB/198 MB', 'Need to get 0 B/198 MB')),
    0,
  );
  // apt 2.6 lists packages from a local repository, although there is nothing to download.
  const local =
    "1 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.\nNeed to get 0 B/309 kB of archives.\n'file:/mnt/repo/./a_2.0_all.deb' a_2.0_all.deb 308788 MD5Sum:67e6\n";
  assert.equal(parsed(upgradeDownloadSizeQuery({}), local), 0);
  assert.equal(parsed(upgradeDownloadSizeQuery({}), '0 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.\n'), 0);
});

test('does not treat a truncated archive list as complete', () => {
  const { stdout } = readRecording('debian-12', 'apt-get-print-uris');
  const argv = upgradeDownloadSizeQuery({}).command.argv.join(' ');
  assertUnparsable(() => parsed(upgradeDownloadSizeQuery({}), stdout.slice(0, stdout.length / 2)), {
    command: argv,
    field: /sizes of the archives/,
  });
  assertUnparsable(() => parsed(upgradeDownloadSizeQuery({}), ''), { command: argv, field: /summary line/ });
});

test('parses a new package without an old version, and a removal', () =>
  assert.deepEqual(simulated('apt-get-s-install-with-remv'), {
    changes: [{ name: 'chrony', to: '4.3-2+deb12u3', origin: 'Debian:12.15/oldstable' }],
    removals: ['systemd-timesyncd'],
    keptBack: [],
  }));

test('treats a purge as a removal', () => assert.deepEqual(simulated('apt-get-s-purge').removals, ['btrfs-progs']));

test('several origins, unsettled packages and foreign architectures are read', () => {
  const text = [
    'The following packages have been kept back:',
    '  pve-manager',
    '  proxmox-ve qemu-server',
    'The following packages will be upgraded:',
    '  a b',
    '2 upgraded, 1 newly installed, 1 downgraded, 0 to remove and 3 not upgraded.',
    'Inst libc6:i386 [2.36-9] (2.36-10 Debian:12.15/oldstable, Debian-Security:12/oldstable-security [i386]) [libc6:amd64 on libc6:i386] []',
    'Inst tool [1:2.0~rc1-1] (1:2.0-1 Proxmox Debian Repository:trixie [all])',
    'Inst proxmox-kernel-6.17.2-1-pve-signed (6.17.2-1 localhost [amd64])',
    'Inst local [2] (1  [all])',
    'Conf local (1  [all])',
  ].join('\n');
  assert.deepEqual(parseAptSimulation(text, source), {
    changes: [
      { name: 'libc6:i386', from: '2.36-9', to: '2.36-10', origin: 'Debian:12.15/oldstable, Debian-Security:12/oldstable-security' },
      { name: 'tool', from: '1:2.0~rc1-1', to: '1:2.0-1', origin: 'Proxmox Debian Repository:trixie' },
      { name: 'proxmox-kernel-6.17.2-1-pve-signed', to: '6.17.2-1', origin: 'localhost' },
      { name: 'local', from: '2', to: '1', origin: '' },
    ],
    removals: [],
    keptBack: ['pve-manager', 'proxmox-ve', 'qemu-server'],
  });
});

test('nothing to do is an empty set', () =>
  assert.deepEqual(parseAptSimulation('Calculating upgrade...\n0 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.\n', source), {
    changes: [],
    removals: [],
    keptBack: [],
  }));

test('a simulation that shows fewer packages than it counts is refused', () => {
  for (const name of ['apt-get-s-dist-upgrade', 'apt-get-s-dist-upgrade-held'])
    assertUnparsable(() => parsed(upgradeSimulationQuery, readRecordedText('debian-12', name)), { command, field: /^Inst lines$/ });
  const lost = readRecordedText('debian-12', 'apt-get-s-install-with-remv').replace(/^Remv.*\n/m, '');
  assertUnparsable(() => parsed(upgradeSimulationQuery, lost), { command, field: /^Remv lines$/ });
});

test('a simulation without its summary, empty or cut short, is refused', () => {
  assertUnparsable(() => parsed(upgradeSimulationQuery, ''), { command, field: /^the summary line$/ });
  assertUnparsable(() => parsed(upgradeSimulationQuery, 'Reading package lists...\n'), { command, field: /^the summary line$/ });
});

test("accepts brackets in a repository's label", () => {
  const text = '1 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.\nInst zz [1] (2 Acme (tools) [beta]:s [all]) [yy:amd64 ]\n';
  assert.deepEqual(parseAptSimulation(text, source).changes, [{ name: 'zz', from: '1', to: '2', origin: 'Acme (tools) [beta]:s' }]);
});

test('rejects an unparsable Inst line', () =>
  assertUnparsable(
    () => parsed(upgradeSimulationQuery, '1 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.\nInst bash 5.2\n'),
    {
      command,
      field: /^an Inst line$/,
    },
  ));

test('lists each repository once, with its configured suites', () =>
  assert.deepEqual(fetchedRepositoriesQuery.parse(toCommandResult(readRecording('debian-12', 'apt-get-indextargets')), 'pve2'), [
    { uri: 'http://deb.debian.org/debian-security/', suite: 'bookworm-security', component: 'main', trusted: true, origin: 'Debian' },
    { uri: 'http://deb.debian.org/debian/', suite: 'bookworm', component: 'main', trusted: true, origin: 'Debian' },
    { uri: 'http://deb.debian.org/debian/', suite: 'bookworm-updates', component: 'main', trusted: true, origin: 'Debian' },
  ]));

test('lists a repository that always denied access, without trust or origin', () => {
  const configured = configuredRepositoriesQuery.parse(
    toCommandResult(readRecording('debian-12', 'apt-get-indextargets-no-release-info')),
    'pve2',
  );
  const fetched = fetchedRepositoriesQuery.parse(toCommandResult(readRecording('debian-12', 'apt-get-indextargets')), 'pve2');
  assert.deepEqual(mergeConfiguredAndFetchedRepositories(configured, fetched), [
    { uri: 'http://deb.debian.org/debian/', suite: 'bookworm', component: 'main', trusted: true, origin: 'Debian' },
    { uri: 'https://enterprise.proxmox.com/debian/pve/', suite: 'bookworm', component: 'pve-enterprise' },
  ]);
});

test('strips credentials from an address, and gives a flat repository no component', () =>
  assert.deepEqual(
    parsed(
      fetchedRepositoriesQuery,
      'https://me:secret@mirror.test/pve/|stable trixie|main|yes|Us | them\nfile:/srv/repo/|./ $(CODENAME)|$(COMPONENT)|no|$(ORIGIN)\n',
    ),
    [
      { uri: 'file:/srv/repo/', suite: './', component: '', trusted: false },
      { uri: 'https://mirror.test/pve/', suite: 'stable', component: 'main', codename: 'trixie', trusted: true, origin: 'Us | them' },
    ],
  ));

test('rejects a line that is not a repository', () =>
  assertUnparsable(() => parsed(fetchedRepositoriesQuery, 'http://x/|trixie\n'), {
    command: fetchedRepositoriesQuery.command.argv.join(' '),
    field: /^a repository$/,
  }));

test('holds are listed by name', () => assert.deepEqual(parsed(heldPackagesQuery, 'pve-manager\nceph-osd\n'), ['ceph-osd', 'pve-manager']));

test('the upgrade keeps changed conffiles and waits for the dpkg lock; the download changes nothing else', () => {
  assert.equal(
    distUpgradeArgv('everything').join(' '),
    'apt-get -q -y -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold -o Dpkg::Use-Pty=0 -o APT::Get::AllowUnauthenticated=false -o APT::Get::allow-downgrades=false -o APT::Get::Never-Include-Phased-Updates=true dist-upgrade',
  );
  assert.deepEqual(distUpgradeArgv('download-only').slice(-2), ['--download-only', 'dist-upgrade']);
});

const failures: readonly (readonly [text: string, expected: ReturnType<typeof classifyAptFailure>])[] = [
  [
    'E: Could not get lock /var/lib/apt/lists/lock. It is held by process 3134 (python3)\nE: Unable to lock directory /var/lib/apt/lists/',
    { kind: 'locked', by: 'process 3134 (python3)' },
  ],
  [
    'E: Unable to acquire the dpkg frontend lock (/var/lib/dpkg/lock-frontend), is another process using it?',
    { kind: 'locked', by: 'another process' },
  ],
  [
    'dpkg: error: dpkg frontend lock was locked by another process with pid 29283\nNote: removing the lock file is always wrong',
    { kind: 'locked', by: 'process with pid 29283' },
  ],
  [
    'Waiting for cache lock: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 3134 (python3)...\nE: Sub-process /usr/bin/dpkg returned an error code (1)',
    { kind: 'other' },
  ],
  ["E: dpkg was interrupted, you must manually run 'dpkg --configure -a' to correct the problem. ", { kind: 'interrupted' }],
  [
    'E: Failed to fetch https://me:key@enterprise.proxmox.com/debian/pve/dists/trixie/InRelease  401  Unauthorized [IP: 1.2.3.4 443]',
    { kind: 'unauthorised', repository: 'https://enterprise.proxmox.com/debian/pve/dists/trixie/InRelease' },
  ],
  [
    "E: Repository 'https://repo.example/debian trixie InRelease' changed its 'Label' value from 'Example' to 'Example Inc.'\nN: This must be accepted explicitly before updates for this repository can be applied. See apt-secure(8) manpage for details.",
    { kind: 'renamed', repository: 'https://repo.example/debian trixie', field: 'Label', from: 'Example', to: 'Example Inc.' },
  ],
  [
    "E: Repository 'http://me:key@mirror.example/debian bookworm Release' changed its 'Suite' value from 'stable' to 'oldstable'",
    { kind: 'renamed', repository: 'http://mirror.example/debian bookworm', field: 'Suite', from: 'stable', to: 'oldstable' },
  ],
  [
    "E: Repository 'https://repo.example ./ InRelease' changed its 'Origin' value from '' to 'Example'",
    { kind: 'renamed', repository: 'https://repo.example ./', field: 'Origin', from: '', to: 'Example' },
  ],
  [
    "N: Repository 'http://deb.debian.org/debian trixie InRelease' changed its 'Version' value from '13.1' to '13.2'\nE: Failed to fetch http://x/InRelease  Could not connect",
    { kind: 'other' },
  ],
  ["E: You don't have enough free space in /var/cache/apt/archives/.", { kind: 'no-space' }],
  ['E: Failed to fetch http://127.0.0.1:9/debian/dists/nowhere/InRelease  Could not connect', { kind: 'other' }],
];
for (const [text, expected] of failures)
  test(`apt saying "${text.slice(0, 60)}" is ${expected.kind}`, () =>
    assert.deepEqual(classifyAptFailure({ stdout: '', stderr: text }), expected));

test('the errors of a real host about a lock are all "locked"', () => {
  const lines = readRecordedText('debian-12', 'apt-lock-errors').split('\n');
  for (const line of lines.filter((each) => /^E: .*lock/.test(each)))
    assert.equal(classifyAptFailure({ stdout: line, stderr: '' }).kind, 'locked');
});
