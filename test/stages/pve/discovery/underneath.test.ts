import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { HostShell } from '../../../../src/clients/core/command.ts';
import { parseQueryCommandResult, type Query } from '../../../../src/clients/core/query.ts';
import { activeMountsQuery, autofsMapQuery, fstabMountsQuery, mountUnitQuery } from '../../../../src/stages/pve/clients/mounts.ts';
import { corosyncNetworkQuery } from '../../../../src/clients/proxmox/cluster/corosync-config.ts';
import type { FirstHop, RouteDestination } from '../../../../src/model/network/routes.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import type { ShellCommand } from '../../../../src/ports/shell.ts';
import { thinPoolUsageQuery } from '../../../../src/clients/linux/thin-pool.ts';
import { kernelRouteQuery } from '../../../../src/stages/pve/clients/routes.ts';
import { readNetworkShares } from '../../../../src/stages/pve/discovery/storage/path-mounts.ts';
import { buildRouteFacts, type ObservedRoute } from '../../../../src/stages/pve/discovery/network/routes.ts';
import { findShareServer, resolveShares } from '../../../../src/stages/pve/discovery/storage/share-resolution.ts';
import { assertProperty } from '../../../support/property.ts';
import { readRecording, toCommandResult } from '../../../support/recorded.ts';

const parseRecorded = <T>(query: Query<T>, name: string): T => query.parse(toCommandResult(readRecording('debian-12', name)), 'pve1');
const printed = (stdout: string) => ({ exitCode: 0, stdout, stderr: '', tookMs: 0 });

const recordedTables = {
  active: parseRecorded(activeMountsQuery, 'findmnt-shares'),
  fstab: parseRecorded(fstabMountsQuery, 'findmnt-fstab-shares'),
  onDemand: [],
};

const paths: readonly (readonly [path: string, expected: readonly string[]])[] = [
  ['/srv/films', ['192.0.2.5:/films mounted']],
  ['/srv//films/new/', ['192.0.2.5:/films mounted']],
  ['/srv/films2', []],
  ['/srv/my music/jazz', ['192.0.2.5:/my music mounted']],
  ['/srv/bound', ['192.0.2.5:/films/new mounted']],
  ['/srv/photos', ['//192.0.2.5/photos unmounted']],
  ['/srv/sub/more', ['192.0.2.6:/off unmounted']],
  ['/tmp/local', []],
];
for (const [path, expected] of paths)
  test(`finds the share behind ${path} in recorded mount tables`, () =>
    assert.deepEqual(
      resolveShares(path, recordedTables).map(({ source, state }) => `${source} ${state}`),
      expected,
    ));

test('includes the shares that are mounted below a path, but not one that a local disk covers', () => {
  assert.deepEqual(
    [...new Set(resolveShares('/srv', recordedTables).map(({ server }) => server))],
    ['192.0.2.5', '192.0.2.6', '192.0.2.7'],
  );
  const active = [...recordedTables.active, { target: '/srv/films/cache', source: '/dev/sdb1', type: 'ext4' }];
  assert.deepEqual(resolveShares('/srv/films/cache/a', { ...recordedTables, active }), []);
});

test('accepts an empty fstab, but no empty mount table', () => {
  assert.deepEqual(parseRecorded(fstabMountsQuery, 'findmnt-fstab-empty'), []);
  assert.throws(() => parseRecorded(activeMountsQuery, 'findmnt-fstab-empty'), { name: 'CommandFailedError' });
});

const sources: readonly (readonly [type: string, source: string, server: string | undefined])[] = [
  ['nfs4', 'nas.example.com:/', 'nas.example.com'],
  ['nfs', '[2001:db8::5]:/films', '2001:db8::5'],
  ['cifs', '//NAS/films', 'NAS'],
  ['smb3', '\\\\192.0.2.5\\films', '192.0.2.5'],
  ['fuse.sshfs', 'alice@nas:films', 'nas'],
  ['fuse', 'sshfs#alice@nas:/films', 'nas'],
  ['fuse.glusterfs', 'brick1:/volume', 'brick1'],
  ['davfs', 'https://cloud.example.com/dav', 'cloud.example.com'],
  ['fuse', 'https://cloud.example.com:8443/dav', 'cloud.example.com'],
  ['fuse.rclone', 'remote:films', undefined],
  ['fuse.mergerfs', 'disk1:disk2', undefined],
  ['ceph', '192.0.2.11:/', undefined],
  ['zfs', 'tank/a:b', undefined],
  ['nfs', '-x:/films', undefined],
];
for (const [type, source, server] of sources)
  test(`finds the server of the ${type} mount ${source}`, () => assert.equal(findShareServer({ type, source }), server));

/** A node on which one automount is idle. Any command that could touch a mount fails the test. */
function nodeWithAutomount(target: string, source: string, map: string): HostShell {
  const answer = ({ argv }: ShellCommand) => {
    if (argv[0] === 'cat' || argv[0] === 'systemctl') return printed(map);
    assert.equal(argv[0], 'findmnt');
    const automount = argv.includes('--fstab') ? [] : [{ target, source, fstype: 'autofs' }];
    return printed(JSON.stringify({ filesystems: [{ target: '/', source: '/dev/sda1', fstype: 'ext4' }, ...automount] }));
  };
  const shell: HostShell['shell'] = {
    run: async (_host, command) => answer(command),
    runAll: async (_host, commands) => commands.map(answer),
    disconnect: async () => undefined,
  };
  return { shell, host: { name: 'pve1', own: true } };
}

const automounts: readonly (readonly [title: string, target: string, source: string, map: string, share: string | undefined])[] = [
  ['a systemd unit', '/auto/films', 'systemd-1', 'What=nas:/films\nType=nfs\n', 'nas:/films'],
  [
    'an indirect map',
    '/auto',
    '/etc/auto.nas',
    '# films old:/films\nmusic other:/music\nfilms -rw \\\n nas:/films\n* other:/&\n',
    'nas:/films',
  ],
  ['a wildcard', '/auto', '/etc/auto.nas', '* -fstype=cifs,password=hunter2 ://nas/&\n', '//nas/films'],
  ['a direct map', '/auto/films', '/etc/auto.direct', '/auto/music other:/music\n/auto/films nas:/films\n', 'nas:/films'],
  ['the hosts map', '/auto', '-hosts', '', 'films:/'],
  ['a program', '/auto', '/etc/auto.sh', '#!/bin/sh\nfilms nas:/films\n', undefined],
  ['several locations', '/auto', '/etc/auto.nas', 'films one:/films two:/films\n', undefined],
];
for (const [title, target, source, map, share] of automounts)
  test(`resolves an idle automount with ${title}`, async () => {
    const found = await readNetworkShares(nodeWithAutomount(target, source, map), ['/auto/films/new']);
    assert.ok(found.known);
    const { shares, unidentified } = found.value.get('/auto/films/new') ?? assert.fail();
    assert.ok(shares.known);
    assert.deepEqual(
      shares.value.map((one) => `${one.source} ${one.state}`),
      share === undefined ? [] : [`${share} on-demand`],
    );
    assert.deepEqual(unidentified, share === undefined ? [target] : undefined);
  });

test('reads recorded routes', () => {
  const read = (name: string) => parseRecorded(kernelRouteQuery('192.0.2.9'), `ip-route-get-${name}`);
  assert.deepEqual(['on-link', 'tunnel', 'local', 'unreachable', 'gateway', 'ipv6', 'via-ipv6'].map(read), [
    { kind: 'on-link' },
    { kind: 'on-link' },
    { kind: 'local' },
    { kind: 'unreachable' },
    { kind: 'gateway', gateway: '192.0.2.1' },
    { kind: 'gateway', gateway: 'fe80::1' },
    { kind: 'gateway', gateway: 'fe80::1' },
  ]);
});

const gateway = '192.0.2.1';
const router: FirstHop = { kind: 'guest', gateway, vmid: 101 };
type HopCase = readonly [
  title: string,
  purpose: RouteDestination['purpose'],
  nextHop: ObservedRoute['nextHop'],
  earlier: FirstHop | undefined,
  expected: FirstHop,
];
const hops: readonly HopCase[] = [
  ['a guest as the gateway', 'qdevice', knownValue({ kind: 'gateway', gateway, mac: 'guest' }), undefined, router],
  [
    'a gateway that has moved out of the cluster',
    'qdevice',
    knownValue({ kind: 'gateway', gateway, mac: 'other' }),
    router,
    { kind: 'hidden', gateway },
  ],
  ['a router that is down', 'qdevice', knownValue({ kind: 'gateway', gateway }), router, router],
  ['a neighbour', 'corosync', knownValue({ kind: 'on-link', mac: 'other' }), undefined, { kind: 'direct' }],
  ['a tunnel', 'corosync', knownValue({ kind: 'on-link' }), undefined, { kind: 'hidden' }],
  ['proxy ARP', 'corosync', knownValue({ kind: 'on-link', mac: 'guest' }), undefined, { kind: 'guest', gateway: '192.0.2.9', vmid: 101 }],
  ['a server that is a guest', 'storage', knownValue({ kind: 'on-link', mac: 'guest' }), undefined, { kind: 'direct' }],
  ['a failed read', 'storage', unknownValue('ip failed'), undefined, { kind: 'unread', why: 'ip failed' }],
  ['a failed read after a good one', 'storage', unknownValue('ip failed'), router, router],
];
for (const [title, purpose, nextHop, earlier, expected] of hops)
  test(`identifies the first hop of a route with ${title}`, () => {
    const route = { from: 'pve1', purpose, to: 'far', address: '192.0.2.9' };
    const previous = earlier === undefined ? [] : [{ ...route, hop: earlier }];
    const { routes } = buildRouteFacts({ routes: [{ ...route, nextHop }], kept: [] }, [], new Map([['guest', 101]]), previous);
    assert.deepEqual(routes, [{ ...route, hop: expected }]);
  });

test("reads the quorum device's host and corosync's timeouts", () => {
  const device = 'device {\n heuristics {\n timeout: 500\n }\n timeout: 20000\n sync_timeout: 60000\n net {\n host: arbiter\n }\n}';
  const text = `node {\n name: pve1\n nodeid: 1\n ring0_addr: 192.0.2.11\n}\n${device}\ntotem {\n token_coefficient: 125\n token: 5000\n}`;
  const { members, ...rest } = corosyncNetworkQuery.parse(printed(text.replace(/^/gm, '/etc/pve/corosync.conf:')), 'pve1');
  assert.deepEqual(rest, { deviceHost: 'arbiter', deviceTimeoutMs: 20_000, tokenMs: 5000 });
  assert.equal(members[0]?.addresses[0], '192.0.2.11');
});

test('reads recorded thin pools, and fails for one that is missing or inactive', () => {
  const read = (name: string) => parseRecorded(thinPoolUsageQuery('pve/data'), name);
  assert.deepEqual(read('lvs-thin-pool'), { name: 'pve/data', freeBytes: 46_137_344, metadataPercent: 11.13, health: '' });
  assert.deepEqual(read('lvs-thin-pool-full'), { name: 'pve/data', freeBytes: 0, metadataPercent: 11.43, health: 'out_of_data' });
  assert.throws(() => read('lvs-missing'), { name: 'CommandFailedError' });
  assert.throws(() => read('lvs-thin-pool-inactive'), { name: 'CommandFailedError', message: /thin pool pve\/data is not active/ });
});

test('no output makes a parser fail with an unexpected error', () => {
  const queries: readonly Query<unknown>[] = [
    activeMountsQuery,
    mountUnitQuery('/a'),
    autofsMapQuery('/a'),
    kernelRouteQuery('::1'),
    thinPoolUsageQuery('a/b'),
  ];
  assertProperty(
    fc.property(fc.oneof(fc.string(), fc.json()), (text) =>
      queries.forEach((query) => parseQueryCommandResult(query, printed(text), 'pve1')),
    ),
  );
});

test('resolves any tables in bounded time, also if bind mounts form a loop', () => {
  const path = fc.array(fc.constantFrom('a', 'b', '..', ''), { maxLength: 3 }).map((parts) => `/${parts.join('/')}`);
  const entry = fc.record({ target: path, source: fc.oneof(path, fc.constant('nas:/a')), type: fc.constantFrom('none', 'nfs', 'autofs') });
  const table = fc.array(entry, { maxLength: 5 });
  assertProperty(
    fc.property(path, table, table, (one, active, fstab) =>
      resolveShares(one, { active, fstab, onDemand: [] }).every(({ server }) => server === 'nas'),
    ),
  );
});

test('finds the shares among the branches of a mergerfs pool in fstab', () => {
  const active = [
    ...['nas1', 'nas2', 'old', 'other'].map((name) => ({ target: `/mnt/${name}`, source: `${name}:/x`, type: 'nfs4' })),
    { target: '/pool', source: 'pool', type: 'fuse.mergerfs' },
  ];
  const fstab = [{ target: '/pool/', source: '/mnt/disk:/mnt/nas*:/mnt/old/films=RO', type: 'mergerfs' }];
  assert.deepEqual(
    resolveShares('/pool/films', { active, fstab, onDemand: [] }).map(({ server }) => server),
    ['nas1', 'nas2', 'old'],
  );
});
