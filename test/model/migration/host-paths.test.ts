import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestConfig, GuestFacts, RequiredHostPath } from '../../../src/model/guests/guest.ts';
import type { FileInfoByGuestConfigPath, FileTypeAndPermissions } from '../../../src/model/cluster/node.ts';
import { findMigrationObstacles, type MigrationCheckOptions } from '../../../src/model/migration/migration-obstacles.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import { guest, node, clusterState, storage, volume } from '../../builders/cluster.ts';

const ct = (...needs: readonly RequiredHostPath[]): GuestFacts => guest(200, { kind: 'lxc', configFacts: { cpuType: '', needs } });
const vm = (configFacts: Partial<GuestConfig>): GuestFacts => guest(101, { configFacts });
const device = (path: string): RequiredHostPath => ({ key: 'dev0', path, kind: 'system' });
const hook: RequiredHostPath = { key: 'hookscript', path: 'local:snippets/hook.sh', kind: 'script' };

function having(there: Readonly<Record<string, FileTypeAndPermissions['kind'] | 'script'>>): FileInfoByGuestConfigPath {
  return Object.fromEntries(
    Object.entries(there).map(([name, kind]) => [
      name,
      knownValue({ path: name.replace(/^\w+:/, '/var/lib/vz/'), kind: kind === 'script' ? 'file' : kind, executable: kind === 'script' }),
    ]),
  );
}
const where = (there: FileInfoByGuestConfigPath, here = there): ClusterState =>
  clusterState({ nodes: [node('pve1', { facts: { files: here } }), node('pve2', { facts: { files: there } }), node('pve3')] });
const on = (there: Parameters<typeof having>[0], here = there): ClusterState => where(having(there), having(here));

const rows: readonly (readonly [
  obligation: string,
  guest: GuestFacts,
  snapshot: ClusterState,
  against?: RegExp | undefined,
  options?: MigrationCheckOptions,
])[] = [
  ['a device that the target has too ties no container', ct(device('/dev/net/tun')), on({ '/dev/net/tun': 'device' })],
  ['one that it lacks does', ct(device('/dev/ttyUSB0')), on({ '/dev/ttyUSB0': 'missing' }), /^\/dev\/ttyUSB0 \(dev0\) is not there$/],
  ['a disk of the same name is another disk', ct(device('/dev/sdb')), on({ '/dev/sdb': 'disk' }), /a different disk/],
  [
    'and so it is where the config calls it optional',
    ct({ ...device('/dev/sdb'), optional: true }),
    on({ '/dev/sdb': 'disk' }),
    /a different disk/,
  ],
  ['a loop device is as good as another', ct(device('/dev/loop0')), on({ '/dev/loop0': 'disk' })],
  ['what is optional ties nothing', ct({ ...device('/dev/ttyUSB0'), optional: true }), on({ '/dev/ttyUSB0': 'missing' })],
  [
    'what is optional needs no look',
    ct({ ...device('/dev/ttyUSB0'), optional: true }),
    where({ '/dev/fuse': unknownValue('stat hangs'), '/dev/ttyUSB0': unknownValue('stat hangs') }),
  ],
  [
    'a node that did not say whether it has it does not get it',
    ct(device('/dev/fuse')),
    where({ '/dev/fuse': unknownValue('stat hangs'), '/dev/ttyUSB0': unknownValue('stat hangs') }),
    /cannot tell whether.*stat hangs/,
  ],
  ['nor one that nobody has asked, as its config is new', ct(device('/dev/fuse')), on({}), /cannot tell whether \/dev\/fuse/],
  [
    'data of its node holds a container, whatever lies under that name elsewhere',
    ct({ key: 'lxc.mount.entry', path: '/srv/data', kind: 'data' }),
    on({ '/srv/data': 'folder' }),
    /mounts the host path \/srv\/data \(\S+\), which is local to its node/,
  ],
  ['data on a share that the target has too holds none', ct({ key: 'lxc.mount.entry', path: '/mnt/pve/nfs/media', kind: 'data' }), on({})],
  [
    'nor does a folder on such a share that its config calls shared',
    ct({ key: 'mp0', path: '/mnt/pve/nfs/media', kind: 'declared' }),
    on({}),
  ],
  [
    'a disk of its node that is mounted below the name of a storage is data of its node',
    ct({ key: 'lxc.mount.entry', path: '/mnt/pve/disk2/media', kind: 'data' }),
    on({ '/mnt/pve/disk2/media': 'folder' }),
    /mounts the host path \/mnt\/pve\/disk2\/media \(\S+\), which is local to its node/,
  ],
  [
    'data that it calls optional and has hold it too: it would begin anew without them',
    ct({ key: 'lxc.mount.entry', path: '/srv/data', kind: 'data', optional: true }),
    on({ '/srv/data': 'folder' }),
    /mounts the host path \/srv\/data/,
  ],
  [
    'data that it calls optional and does not have hold nothing',
    ct({ key: 'lxc.mount.entry', path: '/srv/data', kind: 'data', optional: true }),
    on({ '/srv/data': 'folder' }, { '/srv/data': 'missing' }),
  ],
  [
    'a hookscript must be there for a VM that runs on',
    vm({ needs: [hook] }),
    on({ [hook.path]: 'missing' }),
    /vz\/snippets\/hook.sh.*is not there/,
  ],
  ['a hookscript must be executable', ct(hook), on({ [hook.path]: 'file' }), /not executable/],
  ['a hookscript that is there ties nothing', ct(hook), on({ [hook.path]: 'script' })],
  ['a hookscript on shared storage is wherever that is', ct({ ...hook, path: 'nfs:snippets/hook.sh' }), clusterState()],
  [
    'and where that is down it is not',
    ct({ ...hook, path: 'nas:snippets/hook.sh' }),
    clusterState({
      storages: ['pve1', 'pve2'].flatMap((name) => [
        storage(name, 'nfs'),
        storage(name, 'nas', { shared: true, available: name === 'pve1' }),
      ]),
    }),
    /storage nas, which holds nas:snippets\/hook.sh \(hookscript\), is not available on that node/,
  ],
  [
    'texts for cloud-init are nothing to a VM that runs on',
    vm({ needs: [{ key: 'cicustom', path: 'local:snippets/u.yml', kind: 'file', atStart: true }] }),
    on({ 'local:snippets/u.yml': 'missing' }),
    undefined,
    { method: 'live-migration' },
  ],
  [
    'and are looked for when it starts anew',
    vm({ needs: [{ key: 'cicustom', path: 'local:snippets/u.yml', kind: 'file', atStart: true }] }),
    on({ 'local:snippets/u.yml': 'missing' }),
    /u.yml \(cicustom\) is not there/,
    { method: 'restart-elsewhere' },
  ],
  [
    'a VM with as many processors as the target may go',
    vm({ processors: 8 }),
    clusterState({ nodes: [node('pve1'), node('pve2', { processors: 8 })] }),
  ],
  [
    'one with more may not',
    vm({ processors: 9 }),
    clusterState({ nodes: [node('pve1'), node('pve2', { processors: 8 })] }),
    /it has 9 vCPUs, but that node has only 8 CPUs/,
  ],
  [
    'nor one that is bound to processors which are not there',
    vm({ boundFrom: 8 }),
    clusterState({ nodes: [node('pve1'), node('pve2', { processors: 8 })] }),
    /CPU affinity starts at CPU 8/,
  ],
  [
    'a linked clone on local storage stays, in words of its own',
    vm({ volumes: [volume('scsi0', 'local', { cloneOf: 'base-100-disk-0' })] }),
    clusterState(),
    /^scsi0 is a linked clone of base-100-disk-0 on local storage \(local\)$/,
    { method: 'live-migration' },
  ],
  [
    'a linked clone on shared storage moves like any other',
    vm({ volumes: [volume('scsi0', 'nfs', { cloneOf: 'base-100-disk-0' })] }),
    clusterState(),
  ],
];
for (const [obligation, who, seen, against, options] of rows)
  test(obligation, () => {
    const found = findMigrationObstacles(who, 'pve2', seen, options);
    if (against === undefined) return void assert.deepEqual(found, []);
    assert.equal(found.length, 1, found.join('; '));
    return assert.match(found[0] ?? '', against);
  });
