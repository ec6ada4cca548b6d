import { gib, mib } from '../../../../../src/model/text/format.ts';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import type { FileSystemFacts, HostFacts, RepositoryFacts, ZfsPoolFacts } from '../../../../../src/model/cluster/node.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import {
  config,
  emptyPackageSet,
  guest,
  ha,
  hostFacts,
  standaloneNodeState,
  node,
  packageSet,
  pveServiceNames,
  clusterState,
} from '../../../../builders/cluster.ts';
import { ourLock, clusterWithNodeFacts, testCheck, buildThreeNodes, beforeNodeScope, type CheckInput } from '../check-table.ts';
import { forDrain } from '../../../../builders/run-spec.ts';

const disks = (...rows: readonly (readonly [mountPoint: string, totalBytes: number, freeBytes: number])[]): CheckInput =>
  clusterWithNodeFacts({
    fileSystems: knownValue(rows.map(([mountPoint, totalBytes, freeBytes]): FileSystemFacts => ({ mountPoint, totalBytes, freeBytes }))),
  });
const fetching = (bytes: number, ...rows: readonly (readonly [mountPoint: string, totalBytes: number, freeBytes: number])[]): CheckInput =>
  clusterWithNodeFacts({
    fileSystems: knownValue(rows.map(([mountPoint, totalBytes, freeBytes]): FileSystemFacts => ({ mountPoint, totalBytes, freeBytes }))),
    fetchBytes: knownValue(bytes),
  });
const excluded = (asked: CheckInput): CheckInput => ({ ...asked, config: config({ nodes: { pve2: { patch: false } } }) });
const turnOfOther = (asked: CheckInput): CheckInput => ({ cluster: { ...asked.cluster, lock: ourLock }, scope: beforeNodeScope('pve3') });

const fullRoot = disks(['/', 45 * gib, 3.1 * gib]);
testCheck('root-space', [
  ['room on the root file system is fine', { cluster: clusterState() }, 'nothing'],
  [
    'a full root file system stops the run',
    fullRoot,
    ['blocker', /root file system of pve2 is 94 % full/, /3\.1 GiB of 45 GiB free; the limit is 90 %/, /limits\.root_used_percent/],
  ],
  ['exactly the limit is fine', disks(['/', 100 * gib, 10 * gib]), 'nothing'],
  ['a hair over the limit reads as more than the limit', disks(['/', 1000 * gib, 99 * gib]), ['blocker', /91 % full/]],
  ['the limit can be raised', { ...fullRoot, config: config({ limits: { root_used_percent: 95 } }) }, 'nothing'],
  ['an excluded node is not judged', excluded(fullRoot), 'nothing'],
  ['before a node only that node is judged', turnOfOther(fullRoot), 'nothing'],
  [
    'the node whose turn it is is judged',
    { cluster: { ...fullRoot.cluster, lock: ourLock }, scope: beforeNodeScope('pve2') },
    ['blocker', /pve2/],
  ],
  ['unknown space stops the run', clusterWithNodeFacts({ fileSystems: unknownValue('df failed') }), ['unknown', /df failed/]],
  ['df without a root is unknown', disks(['/boot', gib, gib]), ['unknown', /df reports no size for the root file system/]],
]);

testCheck('boot-space', [
  ['room for a kernel is fine', disks(['/', 45 * gib, 30 * gib], ['/boot', gib, 500 * mib], ['/boot/efi', gib, 900 * mib]), 'nothing'],
  [
    'a full /boot stops the run',
    disks(['/', 45 * gib, 30 * gib], ['/boot', gib, 120 * mib]),
    ['blocker', /\/boot on pve2/, /120 MiB of 1 GiB free; 200 MiB required/],
  ],
  [
    'a full EFI partition stops the run',
    disks(['/', 45 * gib, 30 * gib], ['/boot/efi', gib, 12 * mib]),
    ['blocker', /\/boot\/efi on pve2/],
  ],
  [
    'a small EFI partition that holds nothing but GRUB is fine',
    clusterWithNodeFacts({
      fileSystems: knownValue([
        { mountPoint: '/', totalBytes: 45 * gib, freeBytes: 30 * gib },
        { mountPoint: '/boot/efi', totalBytes: 96 * mib, freeBytes: 90 * mib },
      ]),
      kernel: knownValue({
        running: '6.14.11-4-pve',
        expected: '6.14.11-4-pve',
        pinned: false,
        installed: ['6.14.11-4-pve'],
        loader: { kind: 'grub' },
      }),
    }),
    'nothing',
  ],
  [
    'without a /boot of its own the root file system counts',
    disks(['/', 45 * gib, 100 * mib]),
    ['blocker', /100 MiB of 45 GiB free on \//],
  ],
  [
    'the limit can be lowered',
    { ...disks(['/', 45 * gib, 30 * gib], ['/boot', gib, 120 * mib]), config: config({ limits: { boot_free_mib: 100 } }) },
    'nothing',
  ],
]);

testCheck('archive-space', [
  ['room for downloads is fine', { cluster: clusterState() }, 'nothing'],
  [
    'too little room where the archives lie stops the run',
    disks(['/', 45 * gib, 30 * gib], ['/var', 10 * gib, 300 * mib]),
    ['blocker', /too little disk space to download/, /300 MiB of 10 GiB free on \/var/, /apt-get clean/],
  ],
  [
    'what apt says it will fetch decides, where it is known',
    fetching(200 * mib, ['/', 45 * gib, 30 * gib], ['/var', 10 * gib, 300 * mib]),
    'nothing',
  ],
  [
    'an archive that cannot hold what is to be fetched stops the run, with both figures',
    fetching(1500 * mib, ['/', 45 * gib, 30 * gib], ['/var', 10 * gib, 1200 * mib]),
    ['blocker', /1\.2 GiB of 10 GiB free on \/var.*1\.5 GiB to download/],
  ],
  ['with all of it fetched already no room is wanted', fetching(0, ['/', 45 * gib, 30 * gib], ['/var', 10 * gib, 0]), 'nothing'],
  ['another file system with a name like it does not count', disks(['/', 45 * gib, 30 * gib], ['/var/cache/ap', gib, 0]), 'nothing'],
]);

const pools = (differs: Partial<ZfsPoolFacts>) =>
  knownValue({
    kind: 'unhealthy' as const,
    text: '',
    pools: [{ name: 'rpool', state: 'ONLINE', condition: 'sick' as const, status: '', action: '', evidence: '', faults: [], ...differs }],
  });
testCheck('zfs', [
  ['no ZFS is fine', { cluster: clusterState() }, 'nothing'],
  ['healthy pools are fine', clusterWithNodeFacts({ zfs: knownValue({ kind: 'healthy' }) }), 'nothing'],
  [
    'a degraded pool stops the run',
    clusterWithNodeFacts({ zfs: knownValue({ kind: 'unhealthy', text: '  pool: rpool\n state: DEGRADED\n' }) }),
    ['blocker', /pool: rpool \/ state: DEGRADED/],
  ],
  [
    'a pool that is whole is a remark with the advice of ZFS, and with what ends an old id on the pool that the node runs from',
    clusterWithNodeFacts({
      zfs: pools({ condition: 'whole', status: 'Mismatch between pool hostid and system hostid on imported pool.', action: 'Export it.' }),
    }),
    ['info', /pool rpool on pve2 is healthy/, /Export it\. .*update-initramfs/],
  ],
  [
    'a pool that lost a disk stops the run with the disk and the advice of ZFS',
    clusterWithNodeFacts({
      zfs: pools({ state: 'DEGRADED', evidence: 'sdb3 UNAVAIL', action: "Replace the device using 'zpool replace'." }),
    }),
    ['blocker', /pool rpool of pve2 is DEGRADED/, /sdb3 UNAVAIL/, /zpool status -v rpool; ZFS advises: Replace/],
  ],
  [
    'a pool whose disk has errors is not called degraded',
    clusterWithNodeFacts({ zfs: pools({ evidence: 'sdb3 ONLINE (0 read, 0 write and 2 checksum errors)' }) }),
    ['blocker', /pool rpool of pve2 has errors/, /2 checksum errors/],
  ],
  [
    'a resilver is waited for',
    clusterWithNodeFacts({ zfs: pools({ state: 'DEGRADED', condition: 'healing', evidence: '21% done' }) }),
    ['blocker', /is being resilvered/, /21% done/, /wait/],
  ],
  ['unknown pools stop the run', clusterWithNodeFacts({ zfs: unknownValue('zpool hung') }), ['unknown', /zpool hung/]],
]);

testCheck('dpkg', [
  ['whole packages are fine', { cluster: clusterState() }, 'nothing'],
  ['blank lines are whole packages', clusterWithNodeFacts({ dpkgAudit: knownValue('\n') }), 'nothing'],
  [
    'an interrupted dpkg stops the run',
    clusterWithNodeFacts({ dpkgAudit: knownValue('The following packages are only half configured:\n libc6\n') }),
    ['blocker', /not fully installed: libc6/, /dpkg --configure -a/],
  ],
  [
    'the packages are named however long the sentence before them is',
    clusterWithNodeFacts({
      dpkgAudit: knownValue(
        'The following packages are only half configured, probably due to problems\nconfiguring them the first time.  The configuration should be retried using\ndpkg --configure <package> or the configure menu option in dselect:\n pve-manager          Proxmox Virtual Environment\n',
      ),
    }),
    ['blocker', /not fully installed: pve-manager \|/],
  ],
  ['unknown packages stop the run', clusterWithNodeFacts({ dpkgAudit: unknownValue('x') }), ['unknown', /fully installed/]],
]);

testCheck('unattended-upgrades', [
  ['one that works beside us is named', clusterWithNodeFacts({ unattended: knownValue(true) }), ['info', /also installs packages on pve2/]],
  ['one that is switched off is nobody', clusterWithNodeFacts({ unattended: knownValue(false) }), 'nothing'],
  [
    'what cannot be seen is not known',
    clusterWithNodeFacts({ unattended: unknownValue('no answer') }),
    ['info', /cannot tell/, /no answer/],
  ],
]);

testCheck('apt-holds', [
  ['no holds are fine', { cluster: clusterState() }, 'nothing'],
  ['a hold on something else is no concern', clusterWithNodeFacts({ aptHolds: knownValue(['htop']) }), 'nothing'],
  ...['pve-qemu-kvm', 'proxmox-kernel-6.14', 'ceph-osd', 'corosync', 'qemu-server', 'libpve-common-perl', 'linux-image-amd64'].map(
    (name) =>
      [
        `a hold on ${name} is said`,
        clusterWithNodeFacts({ aptHolds: knownValue(['htop', name]) }),
        ['warning', /1 package of Proxmox VE is on hold on pve2/, new RegExp(`apt-mark unhold ${name}$`)],
      ] as const,
  ),
  ['unknown holds are said', clusterWithNodeFacts({ aptHolds: unknownValue('x') }), ['warning', /cannot read the held packages/]],
]);

const debian = (...suites: readonly string[]) => suites.map((suite) => ({ uri: 'http://deb.debian.org/debian', suite, component: 'main' }));
const pve = (component = 'pve-no-subscription', suite = 'trixie', uri = 'http://download.proxmox.com/debian/pve') => ({
  uri,
  suite,
  component,
});
const usual = [...debian('trixie', 'trixie-updates', 'trixie-security'), pve()];
const withRepositories = (repositories: readonly RepositoryFacts[], differs: Partial<HostFacts> = {}) =>
  clusterWithNodeFacts({ repositories: knownValue(repositories), ...differs });

/** Builds a standalone node with these repositories in addition to the default ones. */
const alone = (...rows: readonly RepositoryFacts[]) => ({
  cluster: standaloneNodeState({ nodes: [node('pve1', { facts: { repositories: knownValue([...usual, ...rows]) } })] }),
});
testCheck('repositories', [
  ['the same suites everywhere are fine', { cluster: clusterState() }, 'nothing'],
  [
    'another mirror of the same suites is fine',
    withRepositories(usual.map((row) => ({ ...row, uri: 'http://mirror.example/x' }))),
    'nothing',
  ],
  [
    'suites of another release than on the other nodes stop the run',
    withRepositories(
      usual.map((row) => ({ ...row, suite: row.suite.replace('trixie', 'bookworm') })),
      { codename: knownValue('bookworm') },
    ),
    ['blocker', /the apt suites of pve2 differ from those of pve1/, /only on pve2: bookworm/],
  ],
  [
    'a missing suite stops the run',
    withRepositories(usual.filter((row) => row.suite !== 'trixie-security')),
    ['blocker', /only on pve1: trixie-security/],
  ],
  [
    'a suite of its own stops the run',
    withRepositories([...usual, ...debian('trixie-proposed-updates')]),
    ['blocker', /only on pve2: trixie-proposed-updates/],
  ],
  [
    'backports, of which apt takes only what somebody asked for, are only a difference',
    withRepositories([...usual, ...debian('trixie-backports')]),
    ['warning', /only on pve2: trixie-backports main/],
  ],
  [
    'other components are a warning',
    withRepositories([...debian('trixie', 'trixie-updates', 'trixie-security'), pve('pve-test')]),
    ['warning', /trixie pve-test/, /trixie pve-no-subscription/],
  ],
  [
    'no repository of Proxmox VE is a warning',
    { cluster: standaloneNodeState({ nodes: [node('pve1', { facts: { repositories: knownValue(debian('trixie')) } })] }) },
    ['warning', /no Proxmox VE repository/],
  ],
  [
    "a third party's stable is no release of Debian",
    {
      cluster: standaloneNodeState({
        nodes: [node('pve1', { facts: { repositories: knownValue([...usual, pve('main', 'stable', 'https://repos.example/deb')]) } })],
      }),
    },
    'nothing',
  ],
  [
    "Debian's stable is another release some day",
    { cluster: standaloneNodeState({ nodes: [node('pve1', { facts: { repositories: knownValue([...usual, ...debian('stable')]) } })] }) },
    ['blocker', /another Debian release/, /stable/],
  ],
  [
    "Debian's stable is fine while it is the own release, also where other nodes name that",
    withRepositories([
      ...usual.filter(({ suite }) => suite !== 'trixie-security'),
      ...debian('stable-security').map((row) => ({ ...row, codename: 'trixie-security' })),
    ]),
    'nothing',
  ],
  [
    "Debian's stable that has become another release stops the run",
    {
      cluster: standaloneNodeState({
        nodes: [
          node('pve1', {
            facts: { repositories: knownValue([...usual, ...debian('stable').map((row) => ({ ...row, codename: 'forky' }))]) },
          }),
        ],
      }),
    },
    ['blocker', /pve1 runs trixie; configured: .* stable \(forky\)/],
  ],
  [
    'an entry of the next release stops the run',
    { cluster: standaloneNodeState({ nodes: [node('pve1', { facts: { repositories: knownValue([...usual, ...debian('forky')]) } })] }) },
    ['blocker', /pve1 runs trixie/, /forky/],
  ],
  ['an unknown release stops the run', clusterWithNodeFacts({ codename: unknownValue('no os-release') }), ['unknown', /no os-release/]],
  [
    'a vendor that has nothing for the own release yet is a remark',
    alone(pve('non-free', 'bookworm/current', 'https://downloads.linux.hpe.com/SDR/repo/mcp/')),
    ['info', /pve1 runs trixie/, /downloads\.linux\.hpe\.com.* bookworm\/current/],
  ],
  [
    'a vendor that names a newer release than the own is a remark as well',
    alone({ ...pve('stable', 'forky', 'https://download.docker.example/linux/debian/'), origin: 'Docker' }),
    ['info', /another Debian release/, /forky/],
  ],
  [
    "a vendor's repository for the own release is fine",
    alone(pve('stable', 'trixie', 'https://download.docker.example/linux/debian/')),
    'nothing',
  ],
  [
    'several suites of Debian in one entry are judged one by one',
    alone(...debian('trixie', 'bookworm')),
    ['blocker', /configured: http:\/\/deb\.debian\.org\/debian bookworm \|/],
  ],
  [
    'a mirror of Debian under a name of its own is told by its release file',
    alone({ ...pve('main', 'bookworm', 'https://artifacts.example/debian-remote/'), origin: 'Debian' }),
    ['blocker', /another Debian release/],
  ],
  [
    "Debian's stable is the same from a mirror",
    alone({ ...pve('main', 'stable', 'https://artifacts.example/debian-remote/'), origin: 'Debian' }),
    ['blocker', /another Debian release/, /stable/],
  ],
  [
    'packages of Proxmox for another release stop the run, from wherever they come',
    alone({ ...pve('pve-no-subscription', 'bookworm', 'https://artifacts.example/pve/'), origin: 'Proxmox' }),
    ['blocker', /another Debian release/],
  ],
  [
    'a mirror of an older Debian stops the run',
    {
      cluster: standaloneNodeState({
        nodes: [
          node('pve1', { facts: { repositories: knownValue([...usual, pve('main', 'bookworm', 'http://mirror.example/debian/')]) } }),
        ],
      }),
    },
    ['blocker', /another Debian release/],
  ],
  [
    'a vendor whose address looks like a mirror is told by its release file',
    alone({ ...pve('main', 'bookworm', 'https://packages.vpn.example/stable/debian/'), origin: 'VPN' }),
    ['info', /bookworm/],
  ],
  [
    'such a vendor does not block the refresh that would fetch its release file',
    alone(pve('main', 'bookworm', 'https://packages.vpn.example/stable/debian/')),
    ['info', /bookworm/],
  ],
  [
    'a vendor whose release file names nobody is told by that',
    alone({ ...pve('main', 'bookworm', 'https://packages.vpn.example/stable/debian/'), trusted: true }),
    ['info', /bookworm/],
  ],
  [
    'the repository that proxroll comes from is on one node alone',
    withRepositories([...usual, { ...pve('', './', 'http://packages.example/proxroll'), origin: 'proxroll', trusted: true }]),
    'nothing',
  ],
  ['unknown repositories stop the run', clusterWithNodeFacts({ repositories: unknownValue('x') }), ['unknown', /repositories of pve2/]],
]);

const enterprise = [
  ...debian('trixie', 'trixie-updates', 'trixie-security'),
  pve('pve-enterprise', 'trixie', 'https://enterprise.proxmox.com/debian/pve'),
];
testCheck('subscription', [
  ['no subscription is fine without the enterprise repository', { cluster: clusterState() }, 'nothing'],
  ['the enterprise repository with a subscription is fine', withRepositories(enterprise, { subscribed: knownValue(true) }), 'nothing'],
  [
    'the enterprise repository without one stops the run',
    withRepositories(enterprise),
    ['blocker', /without a subscription/, /enterprise\.proxmox\.com/],
  ],
  [
    "Ceph's enterprise repository counts as well",
    withRepositories([...usual, pve('enterprise', 'trixie', 'https://enterprise.proxmox.com/debian/ceph-squid')]),
    ['blocker', /ceph-squid/],
  ],
  ['an unknown subscription stops the run', withRepositories(enterprise, { subscribed: unknownValue('x') }), ['unknown', /subscription/]],
  [
    'an unknown subscription is no concern without the enterprise repository',
    clusterWithNodeFacts({ subscribed: unknownValue('x') }),
    'nothing',
  ],
]);

const removing = (...removals: readonly string[]) => clusterWithNodeFacts({ pending: knownValue({ ...packageSet('libc6'), removals }) });
testCheck('packages', [
  ['updates are fine', clusterWithNodeFacts({ pending: knownValue(packageSet('libc6', 'pve-manager')) }), 'nothing'],
  ['a set that removes proxmox-ve stops the run', removing('proxmox-ve'), ['blocker', /remove proxmox-ve/]],
  ['a set that removes the running kernel stops the run', removing('proxmox-kernel-6.14.8-2-pve-signed'), ['blocker', /6\.14\.8-2-pve/]],
  ['a set that removes what nobody allowed stops the run', removing('libfoo1'), ['blocker', /1 package/, /libfoo1/, /allow_removals/]],
  [
    'a removal that is allowed is a remark',
    { ...removing('libfoo1'), config: config({ allow_removals: ['libfoo*'] }) },
    ['info', /1 package/, /libfoo1/],
  ],
  [
    'what a node that the node needs is not allowed by a pattern either',
    { ...removing('pve-manager'), config: config({ allow_removals: ['*'] }) },
    ['blocker', /remove pve-manager/],
  ],
  ['a kernel that does not run may go', removing('proxmox-kernel-6.8.12-1-pve-signed'), ['info', /6\.8\.12-1/]],
  [
    'a set that takes a package to an older version stops the run',
    clusterWithNodeFacts({
      pending: knownValue({ ...emptyPackageSet, changes: [{ name: 'qemu-server', from: '9.0.22', to: '9.0.9', origin: '' }] }),
    }),
    ['blocker', /would downgrade/, /qemu-server 9\.0\.22 to 9\.0\.9/],
  ],
  [
    'a base system of the next Debian stops the run',
    clusterWithNodeFacts({
      pending: knownValue({ ...emptyPackageSet, changes: [{ name: 'base-files', from: '13.8+deb13u1', to: '14.1', origin: '' }] }),
    }),
    ['blocker', /release of Debian/],
  ],
  [
    'a set that crosses to another release stops the run',
    clusterWithNodeFacts({
      pending: knownValue({ ...emptyPackageSet, changes: [{ name: 'pve-manager', from: '8.4.1', to: '9.0.3', origin: '' }] }),
    }),
    ['blocker', /8\.4\.1 to 9\.0\.3/],
  ],
  [
    'a new minor release is an update',
    clusterWithNodeFacts({
      pending: knownValue({ ...emptyPackageSet, changes: [{ name: 'pve-manager', from: '9.0.3', to: '9.1.1', origin: '' }] }),
    }),
    'nothing',
  ],
  ['an unknown set stops the run', clusterWithNodeFacts({ pending: unknownValue('apt failed') }), ['unknown', /apt failed/]],
]);

const versions = (...all: readonly string[]) =>
  clusterState({ nodes: all.map((version, index) => node(`pve${index + 1}`, { facts: { pveVersion: knownValue(version) } })) });
testCheck('versions', [
  ['one version everywhere is fine', { cluster: clusterState() }, 'nothing'],
  ['different patches are said', { cluster: versions('9.0.3', '9.0.10', '9.0.3') }, ['info', /pve1 9\.0\.3, pve2 9\.0\.10/]],
  [
    'different patches are our doing in mid-run',
    { cluster: { ...versions('9.0.3', '9.0.10', '9.0.3'), lock: ourLock }, scope: beforeNodeScope('pve1') },
    'nothing',
  ],
  [
    'different releases stop the run',
    { cluster: versions('8.4.1', '9.0.3', '9.0.3') },
    ['blocker', /different releases/, /proxroll check --release 9/],
  ],
  [
    'different releases do not stop a drain',
    { cluster: versions('8.4.1', '9.0.3', '9.0.3'), config: { ...config(), ...forDrain('pve1') } },
    ['info', /different releases/],
  ],
  [
    'a release of an excluded node counts',
    { cluster: versions('8.4.1', '9.0.3', '9.0.3'), config: config({ nodes: { pve1: { patch: false } } }) },
    ['blocker', /different releases/],
  ],
  ['Proxmox VE 8 is supported', { cluster: versions('8.0.0', '8.0.0', '8.0.0') }, 'nothing'],
  [
    'Proxmox VE 7 is too old',
    { cluster: standaloneNodeState({ nodes: [node('pve1', { facts: { pveVersion: knownValue('7.4.17') } })] }) },
    ['blocker', /too old/],
  ],
  ['the long form of a version is understood', { cluster: versions('pve-manager/9.0.3/025864202ebb6109', '9.0.3', '9.0.3') }, 'nothing'],
  [
    'an unknown version stops the run',
    clusterWithNodeFacts({ pveVersion: unknownValue('x') }),
    ['unknown', /version of Proxmox VE on pve2/],
  ],
  [
    'a version without a number is unknown',
    { cluster: standaloneNodeState({ nodes: [node('pve1', { facts: { pveVersion: knownValue('devel') } })] }) },
    ['unknown', /devel/],
  ],
]);

const offset = (ms: number) => clusterWithNodeFacts({ clockOffsetMs: knownValue(ms) });
testCheck('clocks', [
  ['clocks that agree are fine', { cluster: clusterState() }, 'nothing'],
  ['clocks too far apart stop the run', offset(-2600), ['blocker', /pve2 and pve[13] are about 3 s apart/, /pve2 -2600 ms/, /2000 ms/]],
  [
    'two nodes that differ in opposite directions are compared with each other',
    {
      cluster: clusterState({
        nodes: [
          node('pve1'),
          node('pve2', { facts: { clockOffsetMs: knownValue(1500) } }),
          node('pve3', { facts: { clockOffsetMs: knownValue(-1500) } }),
        ],
      }),
    },
    ['blocker', /pve3 and pve2 are about 3 s apart/],
  ],
  ['the limit can be raised', { ...offset(2600), config: config({ limits: { clock_offset_ms: 5000 } }) }, 'nothing'],
  ['an unsynchronised clock is a warning', clusterWithNodeFacts({ clockSynchronised: knownValue(false) }), ['warning', /time on pve2/]],
  ['an unknown synchronisation is a warning', clusterWithNodeFacts({ clockSynchronised: unknownValue('x') }), ['warning', /time on pve2/]],
  ['an unknown offset stops the run', clusterWithNodeFacts({ clockOffsetMs: unknownValue('x') }), ['unknown', /clock of pve2/]],
]);

const held = knownValue({ path: '/etc/proxroll/hold', text: 'disk swap on Tuesday\n' });
testCheck('hold', [
  ['no hold is fine', { cluster: clusterState() }, 'nothing'],
  [
    'a node on hold is left out, and its reason is said',
    clusterWithNodeFacts({ hold: held }),
    ['warning', /pve2 is on hold/, /disk swap on Tuesday/, /proxroll unhold pve2/],
  ],
  [
    'a hold without a text names its file',
    clusterWithNodeFacts({ hold: knownValue({ path: '/srv/hold', text: '' }) }),
    ['warning', /\/srv\/hold exists/],
  ],
  ['a hold on an excluded node needs no words', excluded(clusterWithNodeFacts({ hold: held })), 'nothing'],
  ['an unknown hold stops the run', clusterWithNodeFacts({ hold: unknownValue('x') }), ['unknown', /on hold/]],
]);
testCheck('root-space', [
  [
    'a node on hold is not judged',
    clusterWithNodeFacts({ hold: held, fileSystems: knownValue([{ mountPoint: '/', totalBytes: 10, freeBytes: 0 }]) }),
    'nothing',
  ],
]);

const withService = (name: string, state: string) =>
  knownValue(Object.fromEntries(pveServiceNames.map((each) => [each, each === name ? state : 'active'])));
testCheck('services', [
  ['running services are fine', { cluster: clusterState() }, 'nothing'],
  ...['pve-cluster', 'corosync', 'pve-ha-lrm', 'pve-ha-crm'].map(
    (name) =>
      [
        `${name} that does not run stops the run, where HA is in use`,
        { cluster: clusterState({ nodes: buildThreeNodes('pve2', { services: withService(name, 'failed') }), ha: knownValue(ha([])) }) },
        ['blocker', new RegExp(`${name} is not running on pve2`), /it is failed/],
      ] as const,
  ),
  [
    'pve-ha-lrm that does not run stops the run, where it is unknown whether HA is in use',
    {
      cluster: clusterState({
        nodes: buildThreeNodes('pve2', { services: withService('pve-ha-lrm', 'inactive') }),
        ha: unknownValue('x'),
      }),
    },
    ['blocker', /pve-ha-lrm/],
  ],
  [
    'pve-cluster that does not run stops the run without HA too',
    clusterWithNodeFacts({ services: withService('pve-cluster', 'inactive') }),
    ['blocker'],
  ],
  [
    'pve-ha-crm that was switched off is a remark, where HA is not in use',
    clusterWithNodeFacts({ services: withService('pve-ha-crm', 'inactive') }),
    ['info', /pve-ha-crm is not running on pve2/, /HA is not in use/],
  ],
  [
    'pve-ha-crm that has failed is a warning, where HA is not in use',
    clusterWithNodeFacts({ services: withService('pve-ha-crm', 'failed') }),
    ['warning'],
  ],
  [
    'another service that does not run is a warning',
    clusterWithNodeFacts({ services: withService('pveproxy', 'inactive') }),
    ['warning', /pveproxy/],
  ],
  [
    'a lone node has no corosync',
    { cluster: standaloneNodeState({ nodes: [node('pve1', { facts: { services: withService('corosync', 'inactive') } })] }) },
    'nothing',
  ],
  ['unknown services stop the run', clusterWithNodeFacts({ services: unknownValue('x') }), ['unknown', /services of pve2/]],
]);

testCheck('failed-units', [
  ['no failed unit is fine', { cluster: clusterState() }, 'nothing'],
  [
    'failed units are a remark',
    clusterWithNodeFacts({ failedUnits: knownValue(['logrotate.service']) }),
    ['info', /1 unit on pve2 has already failed/, /logrotate/],
  ],
  ['unknown failed units stop the run', clusterWithNodeFacts({ failedUnits: unknownValue('x') }), ['unknown', /units of pve2/]],
  ['so do unknown restart counts', clusterWithNodeFacts({ restartingUnits: unknownValue('x') }), ['unknown', /units of pve2/]],
]);

testCheck('boot-facts', [
  ['known facts are fine', { cluster: clusterState() }, 'nothing'],
  ['an unknown boot id stops the run', clusterWithNodeFacts({ bootId: unknownValue('x') }), ['unknown', /boot ID of pve2/]],
  ['unknown kernels stop the run', clusterWithNodeFacts({ kernel: unknownValue('x') }), ['unknown', /kernel pve2/]],
  [
    'an unknown wish for a reboot stops the run',
    clusterWithNodeFacts({ rebootRequired: unknownValue('x') }),
    ['unknown', /needs a reboot/],
  ],
]);

testCheck('zfs', [
  [
    'without a word from a node its checks are silent: ssh has said it',
    { cluster: clusterState({ nodes: buildThreeNodes('pve2', {}, { host: { answered: false, code: 'login', why: 'x' } }) }) },
    'nothing',
  ],
  [
    'only the nodes asked for are judged',
    { ...clusterWithNodeFacts({ zfs: unknownValue('x') }), scope: { when: 'start', only: ['pve1'] } },
    'nothing',
  ],
  ['the healthy facts of the builder are healthy', { cluster: clusterState({ nodes: [node('pve1', { facts: hostFacts() })] }) }, 'nothing'],
]);

const once = knownValue({ can: true, by: 'systemd-boot' } as const);
const cannot = knownValue({ can: false, why: '/boot/grub lies on /dev/mapper/pve-root' } as const);
testCheck('new-kernel', [
  [
    'without a new kernel there is nothing to say',
    { cluster: clusterState({ nodes: [node('pve1', { facts: { bootOnce: once } })] }) },
    'nothing',
  ],
  [
    'a loader that forgets in time is a way back',
    clusterWithNodeFacts({ bootOnce: once }),
    ['info', /pve2 could test kernel 6\.14\.11-1-pve with automatic fallback \(new_kernel: try\)/, /systemd-boot/],
  ],
  [
    'a loader that cannot write boots the same again',
    clusterWithNodeFacts({ bootOnce: knownValue({ can: false, why: '/boot/grub lies on /dev/mapper/pve-root' }) }),
    ['info', /if kernel 6\.14\.11-1-pve does not boot on pve2/, /"Advanced options"; there is no automatic fallback: .*pve-root/],
  ],
  [
    'a loader that nobody knows is no way back',
    clusterWithNodeFacts({ bootOnce: unknownValue('od failed') }),
    ['info', /you must select the old kernel at the console/, /od failed/],
  ],
  [
    'a kernel that is pinned is booted as pinned',
    clusterWithNodeFacts({
      bootOnce: once,
      pending: knownValue(emptyPackageSet),
      kernel: knownValue({
        running: '6.14.8-2-pve',
        expected: '6.14.11-1-pve',
        pinned: true,
        installed: ['6.14.11-1-pve', '6.14.8-2-pve'],
      }),
    }),
    ['info', /if kernel 6\.14\.11-1-pve does not boot/, /it is pinned/],
  ],
  [
    'what will be tried is said',
    { ...clusterWithNodeFacts({ bootOnce: once }), config: config({ new_kernel: 'try' }) },
    ['info', /pve2 will test kernel 6\.14\.11-1-pve; if it hangs, a power cycle boots 6\.14\.8-2-pve/],
  ],
  [
    'whoever wants a trial is warned of a node without a way back',
    { ...clusterWithNodeFacts({ bootOnce: cannot }), config: config({ new_kernel: 'try' }) },
    ['warning', /pve-root/, /keep console access to pve2 ready/],
  ],
  [
    'whoever wants no node without a way back is stopped',
    { ...clusterWithNodeFacts({ bootOnce: cannot }), config: config({ new_kernel: 'try-or-block' }) },
    ['blocker', /pve-root/, /new_kernel: try/],
  ],
  [
    'where nothing reboots there is nothing to say',
    { ...clusterWithNodeFacts({ bootOnce: once }), config: config({ reboot: 'never' }) },
    'nothing',
  ],
]);

const gc = { type: 'garbage_collection', id: 'tank', user: 'root@pam', startedAtS: 0 } as const;

function inGuest(on: string, serverTasks: NonNullable<GuestFacts['serverTasks']>): CheckInput {
  return { cluster: clusterState({ nodes: buildThreeNodes(), guests: [guest(110, { name: 'pbs', node: on, serverTasks })] }) };
}

testCheck('backup-server', [
  ['a node without a backup server is fine', { cluster: clusterState({ nodes: buildThreeNodes() }) }, 'nothing'],
  ['one that works on nothing is fine', clusterWithNodeFacts({ serverTasks: knownValue([]) }), 'nothing'],
  [
    'one that works stops the run',
    clusterWithNodeFacts({ serverTasks: knownValue([gc]) }),
    ['blocker', /backup server on pve2 is running 1 task/, /garbage_collection of tank/, /proxmox-backup-manager task list/],
  ],
  [
    'many tasks are counted, and only the first are named',
    clusterWithNodeFacts({ serverTasks: knownValue([gc, gc, gc, gc, gc]) }),
    ['blocker', /is running 5 tasks/, /; 2 more/],
  ],
  [
    'one that does not answer stops the run',
    clusterWithNodeFacts({ serverTasks: unknownValue('refused') }),
    ['unknown', /cannot read the tasks of .* pve2/, /refused/],
  ],
  [
    'on a node that stays up it is a warning',
    {
      cluster: clusterState({ nodes: buildThreeNodes('pve2', { pending: knownValue(packageSet('vim')), serverTasks: knownValue([gc]) }) }),
    },
    ['warning', /will not be drained or rebooted/],
  ],
  ['on an excluded node it is not judged', excluded(clusterWithNodeFacts({ serverTasks: knownValue([gc]) })), 'nothing'],
  [
    'one in a guest of the node stops the run too',
    inGuest('pve2', knownValue([gc])),
    ['blocker', /backup server in vm 110 \(pbs\) is running 1 task/, /on vm 110 \(pbs\): proxmox-backup-manager task list/],
  ],
  [
    'one in a guest that does not answer is named',
    inGuest('pve2', unknownValue('no agent')),
    ['unknown', /vm 110 \(pbs\)/, /no agent/, /investigate the cause on vm 110/],
  ],
  ['one on a node that is not patched is not judged', excluded(inGuest('pve2', knownValue([gc]))), 'nothing'],
]);

const mount = { place: '/mnt/backup', uuid: '0E3C-7F1E' };
testCheck('next-boot', [
  ['a name that leads to an address of the node is fine', clusterWithNodeFacts({ addressesOfName: knownValue(['10.98.0.2']) }), 'nothing'],
  ['a loopback address beside it is fine', clusterWithNodeFacts({ addressesOfName: knownValue(['127.0.1.1', '10.98.0.2']) }), 'nothing'],
  [
    'a name that leads to a loopback address only stops the run',
    clusterWithNodeFacts({ addressesOfName: knownValue(['127.0.1.1', '::1']) }),
    ['blocker', /\/etc\/pve would be missing on pve2/, /127\.0\.1\.1, ::1/, /\/etc\/hosts/],
  ],
  ['a name that leads nowhere stops the run', clusterWithNodeFacts({ addressesOfName: knownValue([]) }), ['blocker', /no address/]],
  [
    'a name that cannot be looked up stops the run',
    clusterWithNodeFacts({ addressesOfName: unknownValue('no getent') }),
    ['unknown', /no getent/],
  ],
  [
    'a disk that the boot waits for and that is gone stops the run',
    clusterWithNodeFacts({ neededDisks: knownValue([mount]), diskUuids: knownValue(['aaaa-0001']) }),
    ['blocker', /pve2 would stop in emergency mode/, /\/mnt\/backup from UUID 0E3C-7F1E/, /nofail/],
  ],
  [
    'a disk that is there is fine',
    clusterWithNodeFacts({ neededDisks: knownValue([mount]), diskUuids: knownValue(['0e3c-7f1e']) }),
    'nothing',
  ],
  [
    'a disk is missing too if udev names none',
    clusterWithNodeFacts({ neededDisks: knownValue([mount]), diskUuids: knownValue([]) }),
    ['blocker', /nofail/],
  ],
  [
    'what is mounted is there',
    clusterWithNodeFacts({
      neededDisks: knownValue([mount]),
      diskUuids: knownValue(['aaaa-0001']),
      fileSystems: knownValue(['/', '/mnt/backup'].map((mountPoint) => ({ mountPoint, totalBytes: 45 * gib, freeBytes: 30 * gib }))),
    }),
    'nothing',
  ],
]);
