/**
 * A cluster and its faults, with the keys of a scenario file and a marker in every free text. `marker-coverage.test.ts` proves that from the
 * schemas. A word that begins with `zq` is a marker, and so is every address. A run turns `$URL` into a URL with a private query, `$ARG` into
 * a private argument, and `$KEY` into the private query of an apt source. The names match those of `buildMarkedConfig`.
 */
export type ScenarioPart = Readonly<Record<string, unknown>>;

/** Matches the marked words, addresses, boot IDs and partition UUIDs. */
export const markerPattern = /zq|192\W+0\W+2\b|198\W+51\W+100|203\W+0\W+113|2001:db8|02:00:5e|abcd-000\d/i;

const tzdata = (owner: string) => ({
  name: 'tzdata',
  from: '2025a-1',
  to: '2025b-1',
  origin: `Debian-Security:13/stable-security, zq${owner}origin:stable`,
  changelog: [`zq${owner}changelog $URL`],
});

const authority = (owner: string) => ({
  user: `zq${owner}causer`,
  certificate: `zq${owner}ca.crt`,
  key: `zq${owner}ca.key`,
  'adds-names': [`zq${owner}added.example`],
});

const tls = (owner: string) => ({
  certificate: `/etc/zq${owner}tls.crt`,
  key: `/etc/zq${owner}tls.key`,
  names: [`zq${owner}tlsname.example`],
  left: '1d',
});

/** proxroll rejects the signing requests of this server. */
const demandingTls = (owner: string) => ({ ...tls(owner), 'requests-also': [`zq${owner}requested.example`] });

const manager = (owner: string) => ({
  certificates: {
    [`zq${owner}entry`]: { names: [`zq${owner}site.example`], left: '1d' },
    [`zq${owner}foreign`]: { names: [`zq${owner}other.example`], provider: `zq${owner}provider` },
  },
  hosts: { [`zq${owner}site.example`]: `zq${owner}entry`, [`zq${owner}offline.example`]: `zq${owner}entry` },
  'dead-hosts': { [`zq${owner}dead.example`]: `zq${owner}entry` },
  streams: { 8443: `zq${owner}entry` },
  offline: [`zq${owner}offline.example`],
});

const restartRisks = (owner: string) => ({
  unlocked: [`zfs zq${owner}tank/zq${owner}dataset`, `luks zq${owner}crypt`],
  resilvering: [`zq${owner}tank`],
});

/** The operating system of a guest or of another machine. */
const system = (owner: string, host: number) => ({
  address: `198.51.100.${host}`,
  'also-at': [`203.0.113.${host}`],
  pending: [tzdata(owner)],
  'failed-units': [`zq${owner}failed.service`],
  'file-systems': { [`/srv/zq${owner}mount`]: { total: '10GiB', free: '5GiB' } },
  files: { [`/etc/zq${owner}file`]: `zq${owner}content $URL` },
  services: [`zq${owner}service.service`, `zq${owner}lost.service`, `zq${owner}broken.service`],
  'loses-services': [`zq${owner}lost.service`],
  containers: [`zq${owner}container`, `zq${owner}manual`],
  'started-by-hand': [`zq${owner}manual`],
  ephemeral: [`service zq${owner}transient.service`, `program python3 zq${owner}worker.py`],
  'blocked-commands': [`zq${owner}blocked`],
  'database-files': [{ path: `/srv/zq${owner}database.db`, age: '90d' }],
  ...restartRisks(owner),
});

const updateCommand = (owner: string) => ({
  prints: [`zq${owner}output $URL`],
  breaks: [`zq${owner}broken.service`],
});

const backupServer = (owner: string) => ({
  product: 'pbs',
  pending: [tzdata(owner)],
  services: ['proxmox-backup.service', 'proxmox-backup-proxy.service'],
  stores: { [`zq${owner}store`]: '', [`zq${owner}shelf`]: `type=read-only,message=zq${owner}maintenance` },
  work: [{ task: `zq${owner}task`, of: `zq${owner}store:host/zq${owner}client`, for: '8m' }],
});

const fileServer = (owner: string) => ({
  product: 'omv',
  pending: [tzdata(owner)],
  services: ['smbd.service'],
  settings: [`zq${owner}module`],
  'changes-settings': [`zq${owner}changed`],
  work: [{ writer: `zq${owner}writer`, of: `/srv/zq${owner}document`, for: '8m' }],
});

const repositories = [
  { uri: 'http://deb.debian.org/debian', suite: 'trixie', component: 'main' },
  { uri: 'http://download.proxmox.com/debian/pve', suite: 'trixie', component: 'pve-no-subscription' },
  { uri: 'https://zqvendor.example/zqentitlement/deb/debian?k=$KEY', suite: 'zqsuite', component: 'zqcomponent', origin: 'zqpublisher' },
];

const node = (host: number) => ({
  address: `192.0.2.${host}`,
  addresses: [`203.0.113.${host}`],
  'second-address': `198.51.100.${host}`,
  'cpu-model': 'zqcpu',
  repositories,
  links: ['eno1', 'vmbr0', 'zqbridge', 'zqnic', 'zqport'],
  'zfs-pools': ['rpool', 'zqzpool'],
  'block-devices': { 'zqgroup-zqvolume': 'lvm' },
  'file-systems': { '/srv/zqdisk': { total: '100GiB', free: '50GiB' } },
  'storage-room': { zqthin: { total: '900GiB', free: '500GiB' } },
  'thin-metadata-percent': { zqthin: 10 },
  'thin-metadata-mib': { zqthin: 1024 },
  'thin-profile-threshold': { zqthin: 95 },
  'blocked-commands': ['zqblocked'],
  'failed-units': ['zqunit.service'],
  'kernel-errors': ['zqdriver failed: $URL'],
  osds: [host],
  files: {
    '/etc/fstab': '//zqfiler.example/zqexport /mnt/zqshare cifs nofail,x-zqmountoption=$ARG 0 0\n',
    '/etc/resolv.conf': 'search zqsearch.example\nnameserver 192.0.2.53\n',
    '/etc/zqnodefile': 'zqnodecontent $URL',
  },
});

const container = (name: string, inside: object) => ({ kind: 'lxc', name, on: 'pve1', inside });

/** A run can patch this cluster. */
export const workingCluster = {
  name: 'zqcluster',
  nodes: {
    pve1: node(11),
    pve2: {
      ...node(12),
      pending: [tzdata('node')],
      'new-kernel': '6.17.4-2-pve',
      'boot-id': '0b5e55ed-abcd-0002-8000-5c1e9a7f3d21',
      esps: ['ABCD-0001'],
      'esp-free-mib': 600,
      'kernel-mib': 90,
    },
    pve3: {
      ...node(13),
      authority: authority('node'),
      tls: demandingTls('node'),
      'grub-on': '/dev/zqpartition',
      'crashed-boots': ['0b5e55ed-abcd-0003-8000-5c1e9a7f3d22'],
    },
  },
  storages: {
    zqstorage: { type: 'nfs', server: 'zqfiler.example', shared: true, content: 'images,rootdir,backup', 'prune-backups': 'keep-last=3' },
    zqserverstorage: { type: 'nfs', server: '192.0.2.6', shared: true, content: 'backup' },
    zqthin: { type: 'lvmthin' },
    zqzfs: { type: 'zfspool' },
    zqalias: { type: 'zfspool', 'alias-of': 'zqzfs' },
    zqcustom: { type: 'zqplugin', shared: true, content: 'iso,zqcontent' },
  },
  guests: {
    102: {
      name: 'zqvm',
      on: 'pve2',
      addresses: ['198.51.100.102'],
      tags: ['zqpolicy'],
      pool: 'zqoffice',
      storage: 'zqstorage',
      snapshots: ['zqsnapshot'],
      config: { description: 'zqdescription $URL', net1: 'virtio=02:00:5e:00:53:09,bridge=zqvnet', zqkey: 'zqvalue' },
      backup: { storage: 'zqstorage', notes: 'zqbackupnotes $URL' },
      'other-backups': [{ storage: 'zqserverstorage', age: '72h', notes: 'zqoldernotes $URL' }],
    },
    103: { name: 'zqmanaged', on: 'pve2', ha: { comment: 'zqcomment $URL' } },
    104: {
      name: 'zqlocal',
      on: 'pve2',
      pool: 'zqpool',
      storage: 'zqzfs',
      replicas: { pve3: { age: '10m' } },
      config: { args: '-fw_cfg name=opt/zqoption,string=$ARG', hostpci0: 'mapping=zqgpu', virtiofs0: 'zqfolder' },
    },
    105: {
      kind: 'lxc',
      name: 'zqfiles',
      on: 'pve2',
      pool: 'zqpool',
      config: { mp0: '/mnt/zqshare,mp=/zqmountpoint', hookscript: 'zqstorage:snippets/zqscript', 'lxc.init.cmd': '/sbin/zqinit $ARG' },
    },
    110: {
      ...container('zqguest', { ...system('guest', 110), tls: demandingTls('guest'), 'update-command': updateCommand('guest') }),
      tags: ['zqtag'],
    },
    112: container('zqplain', { manager: manager('plain') }),
    113: container('zqcanary', { tls: tls('canary') }),
    114: container('zqservername', { ...backupServer('server'), authority: { ...authority('server'), 'adds-names': [] } }),
    116: { ...container('zqnamed', { pending: [tzdata('named')], tls: tls('named') }), tags: ['zqbackedup'] },
    117: {
      ...container('zqshares', {
        ...fileServer('shares'),
        authority: authority('shares'),
        'update-command': { 'updated-by': 'zqsharesupdater $ARG' },
      }),
      tags: ['zqenrol'],
    },
  },
  machines: {
    '192.0.2.5': {
      name: 'zqhostname',
      ...system('machine', 5),
      address: '192.0.2.5',
      'update-command': updateCommand('machine'),
      authority: authority('machine'),
      tls: demandingTls('machine'),
      manager: manager('machine'),
    },
    '192.0.2.7': { name: 'zqarchivename', ...backupServer('archive'), 'update-command': { 'updated-by': 'zqarchiveupdater $ARG' } },
    'zqabsenthost.example': { name: 'zqnasname', ...fileServer('nas') },
  },
  controllers: {
    'zqunifihost.example': {
      site: 'zqsite',
      devices: {
        '02:00:5e:00:53:02': { type: 'udm', name: 'zqgateway', model: 'zqmodel' },
        '02:00:5e:00:53:03': { type: 'uap', name: 'zqattic', uplink: '02:00:5e:00:53:02', version: '6.6.1', newer: '6.7.1' },
      },
      cables: { pve1: ['02:00:5e:00:53:02'], pve2: ['02:00:5e:00:53:02'], pve3: ['02:00:5e:00:53:02'], '192.0.2.5': ['-'] },
    },
  },
  prometheus: { at: 'zqprometheus.example', targets: ['192.0.2.5:9100'] },
  alertmanager: 'zqalertmanager.example',
  mappings: { zqgpu: { kind: 'pci', nodes: ['pve2'] }, zqfolder: { kind: 'dir', nodes: ['pve2'], path: '/srv/zqmapped' } },
  networks: { zqvnet: ['pve1', 'pve2', 'pve3'] },
  rejections: [
    { package: 'bash', version: '9.*', reason: 'zqrejection $URL' },
    { package: 'curl', version: '9.*', machine: 'zqmachine' },
  ],
  routes: [{ to: '192.0.2.6' }],
  'host-names': [{ name: 'zqfiler.example', address: '192.0.2.8' }],
  'other-hosts': ['192.0.2.6', '192.0.2.8', '192.0.2.53'],
  'state-files': { 'zqstatefile.txt': 'zqstatecontent' },
  'backup-jobs': [{ storage: 'zqserverstorage', after: '20h', schedule: 'zqjobschedule' }],
  'migration-network': '203.0.113.0/24',
  quorum: { qdevice: { address: '192.0.2.250', votes: 2 } },
  ha: { rules: [{ services: ['vm:103'], nodes: ['pve2', 'pve3'], options: { comment: 'zqrule $URL' } }] },
  ceph: {
    checks: { ZQCEPH: { message: 'zqcephmessage $URL' }, ZQMUTED: {} },
    muted: ['ZQMUTED'],
    'crush-names': { pve2: 'zqbucket' },
    pools: { zqcephpool: { size: 3, 'min-size': 2 } },
  },
} satisfies ScenarioPart;

export const heldNode = { nodes: { pve3: { hold: 'ask zqhold at $URL' } } } satisfies ScenarioPart;

/** These overrides prevent a run, so their texts reach findings and the reasons for a pause. */
export const clusterDamage = {
  nodes: {
    ...heldNode.nodes,
    pve2: {
      ...restartRisks('node'),
      'dpkg-audit': 'zqaudit $URL',
      'grub-default': 'zqmenuentry',
      'zfs-pools-lost-at-boot': ['zqzpool'],
      'missing-storages': ['zqstorage'],
      repositories: repositories.map((repository) => ({ ...repository, trusted: false })),
    },
  },
  guests: {
    102: { lock: 'zqlock' },
    103: { unavailable: { pve3: ['zqstorage'] }, storage: 'zqstorage' },
    104: { pool: 'zqoffice', replicas: { pve3: { age: '90h', error: 'zqreplication $URL' } } },
    105: { pool: 'zqoffice', 'zfs-snapshots': ['zqzfssnapshot'] },
  },
  ha: { rules: [{ services: ['vm:103'], nodes: ['pve2', 'pve3'], options: { zqrulekey: 'zqrulevalue $URL' } }] },
  ceph: { ...workingCluster.ceph, checks: { ZQFAULT: { message: 'zqcephfault $URL' } }, 'group-flags': { zqbucket: ['nodown'] } },
} satisfies ScenarioPart;

/** A run goes on in spite of these. */
export const harmlessFaults: readonly ScenarioPart[] = [
  { when: 'run began', alertmanager: 'receives', alert: 'zqalert', instance: 'zqinstance:9100', for: '3m' },
  { when: 'pve2 goes down', guest: 120, 'appears-on': 'pve3', name: 'zqnewcomer', uid: 'zquid' },
  { when: 'apt upgrade begins on pve2', node: 'pve2', 'changes-file': '/etc/zqnodefile', to: 'zqchangedcontent $URL' },
  {
    when: 'guest 102 starts moving',
    call: 'lies',
    command: 'ceph',
    host: 'pve1',
    says: 'zqstdout $URL',
    complains: 'zqstderr $URL',
    exit: 1,
  },
];

/** These pause a run when pve2 has rebooted. */
export const pausingFaults: readonly ScenarioPart[] = [
  { when: 'run began', node: 'pve2', 'returns-without-storage': 'zqserverstorage' },
  { when: 'run began', node: 'pve2', 'returns-with-failed-unit': 'zqbootunit.service' },
  { when: 'run began', node: 'pve2', 'returns-without-link': 'zqnic' },
  { when: 'run began', node: 'pve2', 'returns-with-kernel-error': 'BUG: zqoops $URL' },
  { when: 'run began', regression: 'logs-error', kernel: '6.17.4-2-pve', after: '1s', says: 'BUG: zqregression $URL' },
  { when: 'run began', regression: 'loses-storage', kernel: '6.17.4-2-pve', storage: 'zqthin' },
  { when: 'run began', regression: 'fails-unit', kernel: '6.17.4-2-pve', unit: 'zqkernelunit.service' },
  { when: 'run began', regression: 'loses-link', kernel: '6.17.4-2-pve', link: 'zqport' },
  { when: 'pve2 comes up', node: 'pve2', 'fails-service': 'zqlaterunit.service' },
  { when: 'pve2 comes up', node: 'pve2', 'loses-interface': 'zqbridge' },
  { when: 'pve2 comes up', node: 'pve2', 'loses-plugin-of': 'zqcustom' },
  { when: 'pve2 comes up', node: 'pve2', 'loses-storage': 'zqzfs' },
  { when: 'pve2 comes up', node: 'pve2', 'runs-full': '/srv/zqdisk' },
  { when: 'pve2 comes up', 'storage-fills-up': 'zqserverstorage' },
  { when: 'pve2 comes up', guest: 102, 'is-locked': 'zqlaterlock' },
  { when: 'pve2 comes up', person: 'starts-server-task', node: 'pve3', task: 'zqnodetask', takes: '1h' },
  { when: 'pve2 comes up', person: 'holds', node: 'pve3', because: 'zqreason $URL' },
];

export const brokenRepository: ScenarioPart = {
  when: 'start',
  apt: 'repository-broken',
  on: 'pve2',
  uri: repositories[2]?.uri,
  says: 'zqapterror $URL',
};
