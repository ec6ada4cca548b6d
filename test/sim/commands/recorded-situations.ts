/**
 * The situations in which simulated commands are compared with recordings of real hosts. `simulated-commands.md` is generated
 * from this list.
 */
import type { RecordingComparison } from './compare-recordings.ts';
import { buildTinyVmSpec } from './compare-recordings.ts';
import type { OsSpec, OsName } from '../../../sim/world/spec.ts';
import type { TestWorld } from '../test-world.ts';

const vm100 = buildTinyVmSpec('tiny100', 'pve1', { tags: ['bar', 'foo'] });
const running100 = { ...vm100, status: 'running' } as const;
const locked105 = buildTinyVmSpec('vmlocked', 'pve1', { lock: 'backup' });
const ha108 = buildTinyVmSpec('vmha', 'pve1', { status: 'running', ha: { state: 'started', comment: 'ha test vm' } });
const fourGuests = Object.fromEntries(
  (
    [
      ['web', 'pve2'],
      ['db', 'pve1'],
      ['mail', 'pve2'],
      ['dns', 'pve3'],
    ] as const
  ).map(([name, on], at) => [100 + at, buildTinyVmSpec(name, on, { status: 'running' })]),
);
const sharedFolder = { type: 'dir', shared: true } as const;
const ct200 = buildTinyVmSpec('ct200', 'pve1', { kind: 'lxc' });

const without = (...nodes: readonly string[]) => ({
  nodes: Object.fromEntries(['pve1', 'pve2', 'pve3'].map((name) => [name, nodes.includes(name) ? { off: true } : {}])),
});
const stopped =
  (unit: string) =>
  ({ world }: TestWorld) => {
    world.node('pve2').sickUnits.set(unit, 'inactive');
    world.corosync.changed();
  };

/** Moves the HA service through these nodes before the command runs. */
const moved =
  (...nodes: readonly string[]) =>
  async ({ world, clock }: TestWorld) => {
    for (const node of nodes) {
      world.ha.queueCommand({ kind: 'move', sid: 'vm:108', node, atMs: clock.now() });
      await clock.pass(60_000);
    }
  };

/** Returns an operating system with these pending upgrades. */
const waits = (system: OsName, ...packages: readonly string[]): OsSpec => ({
  system,
  pending: packages.map((text) => {
    const [name = '', from = '', to = '', origin = 'updates'] = text.split(' ');
    return { name, ...(from === '-' ? {} : { from }), to, origin };
  }),
});
const forFedora = [
  { name: 'curl', from: '0:8.0-1', to: '0:8.1-1', needs: ['libcurl'] },
  { name: 'expat', from: '0:2.5.0-3.el9', to: '0:2.5.0-5.el9' },
  { name: 'libcurl', from: '0:8.0-1', to: '0:8.1-1' },
  { name: 'newlib', to: '0:1-1' },
  { name: 'openssl-libs', from: '1:3.2.2-1.el9', to: '1:3.2.2-9.el9', needs: ['newlib'] },
];
const dnfRemarks = /^(Total size|After this| [A-Z]\w+ing: )/;
const forAlpine = [
  'broken 1.0-r0 1.1-r0',
  'busybox 1.36.1-r28 1.36.1-r29',
  'musl 1.2.5-r0 1.2.5-r1',
  'pcre2 - 10.43-r0',
  'nginx 1.26.2-r0 1.26.3-r0',
];
const size = /^OK: /;
const writing = [{ writer: 'alice', of: '/srv/data/report.odt', forMs: 60_000 }];
const backupServer: OsSpec = {
  product: 'pbs',
  stores: { tank: '', usb: 'type=read-only,message=patch run 42' },
  work: [
    { task: 'backup', of: 'tank:vm/105', forMs: 60_000 },
    { task: 'aptupdate', of: '', forMs: 60_000 },
  ],
};
const netId = ['udevadm', 'test-builtin', 'net_id', '/sys/class/net/enp0s3'] as const;

export interface RecordedSituation extends RecordingComparison {
  /** The description used in the test's title. */
  readonly what: string;
}

export const recordedSituations: readonly RecordedSituation[] = [
  { what: 'the member list of a whole cluster', recorded: 'cat-members' },
  { what: 'the member list with a node off', recorded: 'q-pve3off-members', spec: without('pve3') },
  { what: 'the member list without quorum', recorded: 'q-noquorum-members', spec: without('pve2', 'pve3') },
  { what: 'where every guest is', recorded: 'pmxcfs-vmlist', guests: fourGuests },
  { what: 'how often each file was changed', recorded: 'pmxcfs-version', guests: fourGuests },
  {
    what: 'what every node broadcasts',
    recorded: 'pmxcfs-rrd-three-nodes',
    guests: fourGuests,
    spec: { storages: { shared: sharedFolder } },
  },
  { what: 'quorum of a whole cluster', recorded: 'corosync-quorumtool-s-3nodes' },
  { what: 'quorum with a node off', recorded: 'q-pve3off-quorumtool', spec: without('pve3') },
  { what: 'no quorum', recorded: 'q-noquorum-quorumtool-s', spec: without('pve2', 'pve3') },
  { what: 'quorum with corosync stopped', recorded: 'corostop-pve2-own-quorumtool', first: stopped('corosync') },
  { what: 'quorum with the cluster file system stopped', recorded: 'pmxcfsdown-quorumtool', first: stopped('pve-cluster') },
  { what: 'pvecm status', recorded: 'pvecm-status-3nodes' },
  { what: 'pvecm status without quorum', recorded: 'q-noquorum-pvecm-status', spec: without('pve2', 'pve3') },
  { what: 'pvecm status of a lone node', recorded: 'pvecm-status-no-cluster', spec: { nodes: { pve1: {} } } },
  { what: 'pvecm nodes', recorded: 'q-pve3off-pvecm-nodes', spec: without('pve3') },
  { what: 'the cluster status', recorded: 'pvesh-cluster-status' },
  { what: 'the cluster status without quorum', recorded: 'q-noquorum-cluster-status', spec: without('pve2', 'pve3') },
  { what: 'the cluster status of a lone node', recorded: 'pvesh-cluster-status-standalone', spec: { nodes: { pve1: {} } } },
  { what: 'the cluster status where corosync is stopped', recorded: 'corostop-pve2-own-cluster-status', first: stopped('corosync') },
  { what: 'the configured nodes', recorded: 'pvesh-cluster-config-nodes' },
  { what: 'the storages', recorded: 'pvesh-storage', spec: { storages: { shared: sharedFolder } } },
  { what: 'the version', recorded: 'pvesh-version' },
  { what: 'an unknown node', recorded: 'pvesh-err-unknown-node-nxdomain' },
  { what: 'an unknown output format', recorded: 'pvesh-bad-enum' },
  { what: 'pvesh with the cluster file system stopped', recorded: 'pmxcfsdown-pvesh-nodes', first: stopped('pve-cluster') },
  { what: 'qm with the cluster file system stopped', recorded: 'pmxcfsdown-qm-list', first: stopped('pve-cluster') },
  { what: 'ha-manager with the cluster file system stopped', recorded: 'pmxcfsdown-ha-status', first: stopped('pve-cluster') },
  { what: 'a write below /etc/pve without quorum', recorded: 'q-noquorum-touch', spec: without('pve2', 'pve3') },
  { what: 'pveversion', recorded: 'pveversion' },

  { what: 'the HA manager without a resource', recorded: 'pvesh-ha-manager_status' },
  { what: 'HA status rows without a resource', recorded: 'pvesh-ha-status-current' },
  { what: 'HA status lines without a resource', recorded: 'ha-manager-status-empty' },
  { what: 'HA status lines without quorum', recorded: 'q-noquorum-ha-manager-status', spec: without('pve2', 'pve3') },
  { what: 'HA resources without any', recorded: 'pvesh-ha-resources-empty' },
  { what: 'HA resources', recorded: 'ha-resources-108', guests: { 108: ha108 } },
  {
    what: 'HA status lines',
    recorded: 'ha-status-3nodes',
    guests: { 108: { ...ha108, on: 'pve2' } },
    spec: { ha: { master: 'pve2' } },
    first: moved('pve1'),
  },
  { what: 'maintenance asked for an unknown node', recorded: 'ha-maint-unknown-node' },
  { what: 'maintenance asked for', recorded: 'ha-maint-enable-pve1', guests: { 108: ha108 } },
  { what: 'maintenance asked for without quorum', recorded: 'q-noquorum-ha-crm-maint', spec: without('pve2', 'pve3') },
  { what: 'moving what HA does not manage', recorded: 'ha-manager-migrate-notmanaged', guests: { 100: vm100 } },
  { what: 'moving an HA guest', recorded: 'ha-qm-migrate-to-offline-node', guests: { 108: { ...ha108, on: 'pve2' } } },
  { what: 'starting an HA guest', recorded: 'ha-qm-start-hamanaged', guests: { 108: { ...ha108, on: 'pve2' } } },
  { what: 'stopping an HA guest', recorded: 'ha-qm-stop-hamanaged', guests: { 108: { ...ha108, on: 'pve2' } } },

  { what: 'the state of a stopped VM', recorded: 'qm-status-100', guests: { 100: vm100 } },
  { what: 'the state of an unknown VM', recorded: 'qm-status-unknown' },
  { what: 'the state of a VM elsewhere', recorded: 'qm-status-vm-on-other-node', guests: { 106: buildTinyVmSpec('vm-on-pve2', 'pve2') } },
  { what: 'the state of a locked VM in full', recorded: 'qm-status-105-locked', guests: { 105: locked105 } },
  { what: 'the state of a container', recorded: 'pct-status-200', guests: { 200: ct200 } },
  { what: 'the state of an unknown container', recorded: 'pct-status-unknown' },
  { what: 'no VM to list', recorded: 'qm-list-empty' },
  { what: 'no container to list', recorded: 'pct-list-empty' },
  { what: 'a list of VMs', recorded: 'qm-list-1', guests: { 100: vm100 } },
  { what: 'a list of containers', recorded: 'pct-list', guests: { 200: ct200 } },
  { what: 'starting a VM', recorded: 'qm-start-100', guests: { 100: vm100 } },
  { what: 'starting a VM twice', recorded: 'qm-start-100-already-running', guests: { 100: running100 } },
  { what: 'starting a locked VM', recorded: 'qm-start-105-locked', guests: { 105: locked105 } },
  { what: 'starting a template', recorded: 'qm-start-template', guests: { 111: buildTinyVmSpec('vmmap', 'pve1', { template: true }) } },
  { what: 'starting an unknown VM', recorded: 'qm-start-unknown' },
  { what: 'starting a VM without quorum', recorded: 'q-noquorum-qm-start', guests: { 100: vm100 }, spec: without('pve2', 'pve3') },
  {
    what: 'a VM that ignores its shutdown',
    recorded: 'qm-shutdown-100-timeout',
    guests: { 100: { ...running100, shutdownMs: 'never' } },
    on: 'pve1',
  },
  { what: 'shutting down a stopped VM', recorded: 'qm-shutdown-100-stopped', guests: { 100: vm100 }, on: 'pve1' },
  { what: 'stopping a stopped VM', recorded: 'qm-stop-100-already-stopped', guests: { 100: vm100 }, on: 'pve1' },

  {
    what: 'moving a running VM',
    recorded: 'qm-migrate-100-online',
    guests: { 100: running100 },
    without: /start remote tunnel|ssh tunnel|starting online|set migration|migration downtime|migration cachesize|average migration/,
  },
  { what: 'moving a stopped VM', recorded: 'qm-migrate-106-offline-ok', guests: { 106: buildTinyVmSpec('vm-on-pve2', 'pve2') } },
  { what: 'moving a stopped container', recorded: 'pct-migrate-stopped', guests: { 200: ct200 } },
  { what: 'moving a running VM without saying how', recorded: 'qm-migrate-running-no-online', guests: { 100: running100 } },
  { what: 'moving a VM to where it is', recorded: 'qm-migrate-samenode', guests: { 100: vm100 } },
  { what: 'moving a VM to an unknown node', recorded: 'qm-migrate-unknown-target', guests: { 100: vm100 } },
  { what: 'moving an unknown VM', recorded: 'qm-migrate-unknown' },
  { what: 'moving a locked VM', recorded: 'qm-migrate-105-locked', guests: { 105: locked105 } },
  {
    what: 'moving a VM with a device of the host',
    recorded: 'qm-migrate-102-stopped',
    guests: { 102: buildTinyVmSpec('vmpci', 'pve1', { config: { hostpci0: '0000:01:00.0' } }) },
  },
  { what: 'what is against moving a running VM', recorded: 'migrate-precond-100-running', guests: { 100: running100 } },
  { what: 'what is against moving a stopped VM', recorded: 'migrate-precond-100-stopped', guests: { 100: vm100 } },
  {
    what: 'what is against moving a VM with a local image',
    recorded: 'migrate-precond-101-running',
    guests: { 101: buildTinyVmSpec('vmiso', 'pve1', { status: 'running', config: { ide2: 'local:iso/local.iso,media=cdrom' } }) },
  },
  {
    what: 'what is against moving a VM with a device of the host',
    recorded: 'migrate-precond-102-stopped',
    guests: { 102: buildTinyVmSpec('vmpci', 'pve1', { config: { hostpci0: '0000:01:00.0' } }) },
  },
  {
    what: 'what is against moving a VM with a USB device',
    recorded: 'migrate-precond-103-stopped',
    guests: { 103: buildTinyVmSpec('vmusb', 'pve1', { config: { usb0: 'host=1234:5678' } }) },
  },
  {
    what: 'what is against moving a VM with a local disk',
    recorded: 'migrate-precond-104-running',
    guests: { 104: buildTinyVmSpec('vmlocaldisk', 'pve2', { status: 'running', storage: 'local' }) },
  },
  {
    what: 'what is against moving a VM whose storage one node lacks',
    recorded: 'migrate-precond-109-storage-restricted-running',
    guests: { 109: buildTinyVmSpec('vms2', 'pve1', { status: 'running', storage: 'onlypve12' }) },
  },
  {
    what: 'what is against moving a VM whose mapping no other node has',
    recorded: 'migrate-precond-111-mapped',
    guests: { 111: buildTinyVmSpec('vmmap', 'pve1', { config: { hostpci0: 'mapping=gpu1' } }) },
    spec: { mappings: { gpu1: { kind: 'pci', nodes: ['pve1'] } } },
  },
  { what: 'what is against moving a locked VM', recorded: 'migrate-precond-105-stopped', guests: { 105: locked105 } },
  { what: 'what is against moving a VM that is elsewhere', recorded: 'migrate-precond-103-running' },
  { what: 'what is against moving a container', recorded: 'pvesh-lxc-migrate-precond', guests: { 200: ct200 } },
  { what: 'moving a VM without quorum', recorded: 'q-noquorum-qm-migrate', guests: { 100: vm100 }, spec: without('pve2', 'pve3') },
  {
    what: 'moving a VM whose storage the target lacks',
    recorded: 'qm-migrate-109-storage-missing-running',
    guests: { 109: buildTinyVmSpec('vms2', 'pve1', { status: 'running', storage: 'onlypve12' }) },
  },
  {
    what: 'moving a running VM with a local disk without the option',
    recorded: 'qm-migrate-104-localdisk-running-no-flag',
    guests: { 104: buildTinyVmSpec('vmlocaldisk', 'pve2', { status: 'running', storage: 'local' }) },
  },

  {
    what: 'guests in the resources',
    recorded: 'pvesh-resources-with-ct',
    guests: {
      100: { ...running100, on: 'pve2' },
      101: buildTinyVmSpec('vmiso', 'pve1'),
      103: buildTinyVmSpec('vmusb', 'pve2', { ha: {} }),
      105: locked105,
      108: ha108,
      200: ct200,
    },
    first: ({ world }) => void Object.assign(world.ha.services.find('vm:103') ?? {}, { state: 'error' }),
  },
  {
    what: 'the resources with HA and a node that was off from the start',
    recorded: 'ha-maint-t30-resources-nodes',
    guests: { 108: ha108 },
    spec: without('pve3'),
    first: async ({ world, clock }) => {
      // The recorded node had been off for only a few minutes, so its last broadcast was still known.
      world.node('pve3').lostAtMs = clock.now();
      world.ha.queueCommand({ kind: 'maintenance', node: 'pve1', on: true, atMs: clock.now() });
      await clock.pass(60_000);
    },
  },
  {
    what: 'the HA manager eleven seconds into maintenance',
    recorded: 'ha-maint-t11-manager_status',
    guests: { 108: { ...ha108, on: 'pve2' } },
    spec: { nodes: { pve1: {}, pve2: {}, pve3: { off: true } }, ha: { master: 'pve2' } },
    first: async (test) => {
      await moved('pve1')(test);
      test.world.ha.queueCommand({ kind: 'maintenance', node: 'pve1', on: true, atMs: test.clock.now() });
      await test.clock.pass(20_000);
    },
  },
  {
    what: 'the HA manager sixty seconds after a node lost power',
    recorded: 'fence-t60-manager_status',
    guests: { 108: ha108 },
    spec: { ha: { master: 'pve2' } },
    first: async (test) => {
      const { world, clock } = test;
      world.ha.queueCommand({ kind: 'maintenance', node: 'pve1', on: true, atMs: clock.now() });
      await clock.pass(90_000);
      world.ha.queueCommand({ kind: 'maintenance', node: 'pve1', on: false, atMs: clock.now() });
      await clock.pass(120_000);
      await moved('pve2', 'pve3')(test);
      world.boot.cutPower(world.node('pve3'), 'power', false);
      await clock.pass(60_000);
    },
  },
  {
    what: 'tasks that ended and one that runs',
    recorded: 'midmig-cluster-tasks',
    guests: { 100: { ...running100, memoryBytes: 8 * 1024 ** 3, on: 'pve2' }, 104: buildTinyVmSpec('other', 'pve2') },
    first: async (test) => {
      await test.run('pve2', 'qm start 104');
      void test.world.execute(test.world.node('pve2'), ['qm', 'shutdown', '104', '--timeout', '5']);
      test.world.guest(104).shutdownMs = 'never';
      await test.clock.pass(6_000);
      void test.world.execute(test.world.node('pve2'), ['qm', 'migrate', '100', 'pve1', '--online', '1']);
      await test.clock.pass(6_000);
    },
    typesOnly: true,
  },

  { what: 'no package on hold', recorded: 'apt-mark-showhold', on: 'pve1' },
  { what: 'a dpkg with nothing half done', recorded: 'dpkg-audit', on: 'pve1' },
  { what: 'the clock', recorded: 'date', on: 'pve1' },
  { what: 'no subscription', recorded: 'stat-subscription-missing', on: 'pve1' },
  { what: 'no package that wants a reboot', recorded: 'cat-reboot-required-pkgs-missing', on: 'pve1' },
  { what: 'no hold', recorded: 'head-hold-missing', on: 'pve1' },
  { what: 'the time since boot', recorded: 'cat-uptime', on: 'pve1' },
  {
    what: 'a kernel that is loaded for kexec',
    recorded: 'kexec-load',
    spec: { nodes: { pve1: { kernels: ['6.12.117+deb13-cloud-amd64'] } } },
  },
  { what: 'a kernel for kexec that is not there', recorded: 'kexec-load-no-kernel' },
  { what: 'no kernel any more that is loaded for kexec', recorded: 'kexec-unload' },
  { what: 'links of corosync', recorded: 'corosync-cfgtool-s' },

  { what: 'dnf with nothing to upgrade', recorded: 'dnf5-simulate-nothing', inside: waits('fedora') },
  {
    what: 'what dnf would upgrade for a package',
    recorded: 'dnf5-simulate-chosen',
    inside: { system: 'fedora', pending: forFedora },
    without: dnfRemarks,
  },
  { what: 'what apk would do', recorded: 'apk3-simulate', inside: waits('alpine', ...forAlpine), without: size },
  { what: 'what apk would do with nothing to do', recorded: 'apk3-simulate-nothing', inside: waits('alpine'), without: size },
  {
    what: 'what pacman would upgrade',
    recorded: 'pacman-updates',
    inside: waits('arch', 'glibc 2.41-1 2.42-1', 'tiny-tool 1.0-1 1:1.1-1'),
    without: / \[ignored\]$/,
  },
  { what: 'pacman with nothing to upgrade', recorded: 'pacman-updates-none', inside: waits('arch') },
  {
    what: 'what zypper would upgrade',
    recorded: 'zypper-updates',
    inside: waits('suse', 'glibc 1.0-1.1 1.1-1.1', 'tiny-tool 1.0-1.1 1.1-1.1'),
  },
  { what: 'zypper with nothing to upgrade', recorded: 'zypper-updates-none', inside: waits('suse') },
  { what: 'who writes over SMB', recorded: 'smb-status-writing', inside: { services: ['smbd.service'], work: writing } },
  { what: 'nobody connected over SMB', recorded: 'smb-status-started', inside: { services: ['smbd.service'] } },
  { what: 'datastores, one of them closed', recorded: 'pbs-types-datastore-list', inside: backupServer, typesOnly: true },
  { what: 'tasks of a backup server', recorded: 'pbs-types-task-list-running', inside: backupServer, typesOnly: true },
  { what: 'settings that wait to be applied', recorded: 'omv-dirty-file', inside: { product: 'omv', settings: ['samba', 'avahi'] } },
  { what: 'names that fit an interface', recorded: 'udevadm-net-id', inside: {}, argv: netId },
  { what: 'disks that know SMART', recorded: 'smartctl-scan', inside: {} },
];
