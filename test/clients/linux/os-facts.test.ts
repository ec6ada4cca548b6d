import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { createLocalShell } from '../../../src/adapters/shell/local-shell.ts';
import { createSystemClock } from '../../../src/adapters/process/system-clock.ts';
import {
  dockerContainersQuery,
  kernelPackagesQuery,
  listeningPortsQuery,
  dataFileSystemMountsQuery,
  globalIpAddressesQuery,
  runningServicesQuery,
  bootIdAndPid1StartTimeQuery,
  osReleaseQuery,
} from '../../../src/clients/linux/os-facts.ts';
import { runQueries } from '../../../src/clients/core/query.ts';
import { parsed } from '../command-results.ts';
import { assertProperty } from '../../support/property.ts';

test('identifies a system and its family regardless of quoting', () => {
  const ubuntu = `PRETTY_NAME="Ubuntu 24.04.3 LTS"\nID=ubuntu\nID_LIKE=debian\n`;
  assert.deepEqual(parsed(osReleaseQuery, ubuntu), { id: 'ubuntu', family: ['ubuntu', 'debian'], name: 'Ubuntu 24.04.3 LTS' });
  const rocky = `NAME='Rocky Linux'\nID="rocky"\nID_LIKE="rhel centos fedora"\n`;
  assert.deepEqual(parsed(osReleaseQuery, rocky), { id: 'rocky', family: ['rocky', 'rhel', 'centos', 'fedora'], name: 'rocky' });
  assert.throws(() => parsed(osReleaseQuery, 'NAME=x\n'), /ID/);
});

test('limits the name of a system to one short line', () => {
  const { name } = parsed(osReleaseQuery, `ID=debian\nPRETTY_NAME="\u001b[2J${'x'.repeat(5_000_000)}"\n`);
  assert.match(name, /^\[2Jx+…$/);
  assert.ok(name.length <= 100);
  assert.throws(() => parsed(osReleaseQuery, 'ID="$(id)"\n'), /ID/);
});

test('distinguishes boots regardless of the name of the init process', () => {
  const id = '6c5f7a52-3b0e-4a47-9c2f-1b0d6d0c3a11\n';
  const stat = (name: string, began: number) =>
    `1 (${name}) S 0 1 1 0 -1 4194560 36601 146629109 0 20884 183 282 1747939 72677 20 0 1 0 ${began} 61165568 2988\n`;
  assert.equal(parsed(bootIdAndPid1StartTimeQuery, id + stat('systemd', 11)), `${id.trim()} 11`);
  assert.equal(parsed(bootIdAndPid1StartTimeQuery, id + stat('my ) S 0 init', 99)), `${id.trim()} 99`);
  assert.throws(() => parsed(bootIdAndPid1StartTimeQuery, 'no\n1 (x) S\n'), /start time of process 1/);
});

test('lists only explicitly chosen ports, regardless of the column layout', () => {
  const listener = fc.record({
    port: fc.integer({ min: 1, max: 65_535 }),
    place: fc.constantFrom('0.0.0.0', '127.0.0.1%lo', '[::]', '*', '[fe80::1]%eth0'),
    gap: fc.constantFrom(' ', '  ', '     '),
    backlog: fc.nat(5000),
    users: fc.constantFrom('', 'users:(("my (odd) one",pid=7,fd=6),("x",pid=8,fd=6))'),
  });
  assertProperty(
    fc.property(fc.array(listener, { maxLength: 5 }), (rows) => {
      const text = rows
        .map(({ port, place, gap, backlog, users }) => `LISTEN${gap}0      ${backlog}    ${place}:${port}   *:*  ${users}\n`)
        .join('');
      const wanted = [...new Set(rows.filter(({ port }) => port < 32_768).map(({ port, place }) => `${place}:${port}`))].sort();
      const found = parsed(listeningPortsQuery, text);
      assert.deepEqual(
        found.map(({ place }) => place),
        wanted,
        text,
      );
      assert.ok(found.every(({ program }) => program === undefined || program === 'my (odd) one'));
    }),
  );
  assert.throws(() => parsed(listeningPortsQuery, 'State Recv-Q\n'), /a port/);
});

test('lists only addresses that other machines can reach', () => {
  const forEver = '\\       valid_lft forever preferred_lft forever\n';
  const text = [
    `1: lo    inet 127.0.0.1/8 scope host lo${forEver}`,
    `1: lo    inet6 ::1/128 scope host ${forEver}`,
    `4: eth0    inet 192.0.2.2/24 brd 192.0.2.255 scope global eth0${forEver}`,
    `4: eth0    inet6 fd00::2/64 scope global nodad ${forEver}`,
    `4: eth0    inet6 fe80::fc:ff:fe00:1/64 scope link ${forEver}`,
    `5: wg0    inet 10.8.0.1 peer 10.8.0.2/32 scope global wg0${forEver}`,
  ].join('');
  assert.deepEqual(parsed(globalIpAddressesQuery, text), ['192.0.2.2', 'fd00::2', '10.8.0.1']);
  assert.throws(() => parsed(globalIpAddressesQuery, ''), /an interface/);
  assert.throws(() => parsed(globalIpAddressesQuery, 'no\n'), /an address/);
});

test('lists only data mounts', () => {
  const text = [
    '/dev/sda1 / ext4 rw 0 0',
    'proc /proc proc rw 0 0',
    'nas:/pool /srv/with\\040blank nfs4 rw 0 0',
    'overlay /var/lib/docker/overlay2/x overlay rw 0 0',
  ];
  assert.deepEqual(parsed(dataFileSystemMountsQuery, `${text.join('\n')}\n`), ['/', '/srv/with\\040blank']);
});

test('lists the running services by name', () => {
  const text = ['user@0.service', 'nginx.service'].map((name) => `${name} loaded active running Something with blanks\n`).join('');
  assert.deepEqual(parsed(runningServicesQuery, text), ['nginx.service', 'user@0.service']);
});

test('finds kernel packages by their files, and none in a container', () => {
  const stdout = 'diversion by odd from: /boot/vmlinuz-1\nlinux-image-current-rockchip64: /boot/vmlinuz-6.12.58-current-rockchip64\n';
  const none = 'dpkg-query: no path found matching pattern /boot/kernel*.img\n';
  const kernels = kernelPackagesQuery.parse({ exitCode: 1, stdout, stderr: none, tookMs: 1 }, 'x');
  assert.deepEqual(kernels, ['linux-image-current-rockchip64']);
  assert.deepEqual(kernelPackagesQuery.parse({ exitCode: 1, stdout: '', stderr: none, tookMs: 1 }, 'x'), []);
  assert.throws(() => kernelPackagesQuery.parse({ exitCode: 2, stdout: '', stderr: 'dpkg-query: error: no database', tookMs: 1 }, 'x'));
});

test('reports no containers without Docker, and does not guess when Docker fails', () => {
  assert.deepEqual(dockerContainersQuery.parse({ exitCode: 127, stdout: '', stderr: 'docker: not found\n', tookMs: 1 }, 'x'), []);
  assert.throws(
    () => dockerContainersQuery.parse({ exitCode: 1, stdout: '', stderr: 'Cannot connect to the Docker daemon\n', tookMs: 1 }, 'x'),
    /Cannot connect/,
  );
});

test('parses the output of the real programs on this machine', async () => {
  const at = { shell: createLocalShell({ clock: createSystemClock() }), host: { name: 'here', own: true } };
  const seen = await runQueries(at, {
    system: osReleaseQuery,
    start: bootIdAndPid1StartTimeQuery,
    ports: listeningPortsQuery,
    addresses: globalIpAddressesQuery,
    mounts: dataFileSystemMountsQuery,
    kernels: kernelPackagesQuery,
  });
  for (const [name, reading] of Object.entries(seen))
    assert.ok(reading.known || /exit code 127 from/.test(reading.why), `${name}: ${reading.known ? '' : reading.why}`);
});
