import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { assertProperty } from '../../support/property.ts';
import { CommandFailedError } from '../../../src/clients/core/command.ts';
import * as host from '../../../src/clients/linux/host.ts';
import { pveVersionQuery } from '../../../src/clients/linux/host.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { toCommandResult, readRecording } from '../../support/recorded.ts';
import { assertUnparsable, parsed } from '../command-results.ts';

const missing = (path: string) => ({ exitCode: 1, stderr: `stat: cannot statx '${path}': No such file or directory` });

test('accepts a complete boot id and rejects a truncated one', () => {
  assert.equal(parsed(host.bootIdQuery, '0b1f4c0e-8b1d-4b0c-9d5a-2f8a4d9f0b11\n'), '0b1f4c0e-8b1d-4b0c-9d5a-2f8a4d9f0b11');
  assertUnparsable(() => parsed(host.bootIdQuery, '0b1f4c0e-8b1d\n'), {
    command: host.bootIdQuery.command.argv.join(' '),
    field: /^boot id$/,
  });
});

test('treats a soft reboot as a new start within the same boot, with unchanged kernel uptime', () => {
  const kernel = '0b1f4c0e-8b1d-4b0c-9d5a-2f8a4d9f0b11';
  const [first, second] = [0, 1].map((count) => parsed(host.bootIdQuery, `${kernel}\nSoftRebootsCount=${count}\n`));
  assert.deepEqual([first, second], [kernel, `${kernel}+1`]);
  assert.ok(
    host.isSameBootIgnoringSoftReboots(kernel, `${kernel}+1`) &&
      !host.isSameBootIgnoringSoftReboots(kernel, kernel.replace('0b1f', '0b20')),
  );
  const up = (...lines: readonly string[]) => parsed(host.nodeUptimeQuery, ['864000.50 1.00', ...lines, ''].join('\n'));
  assert.deepEqual(up('UserspaceTimestampMonotonic=4000000'), { kernelS: 864_000.5, programsS: 864_000.5 });
  assert.deepEqual(up('UserspaceTimestampMonotonic=4000000', 'SoftRebootsCount=0'), {
    kernelS: 864_000.5,
    programsS: 864_000.5,
    softReboots: 0,
  });
  assert.deepEqual(up('UserspaceTimestampMonotonic=863990500000', 'SoftRebootsCount=2'), {
    kernelS: 864_000.5,
    programsS: 10,
    softReboots: 2,
  });
  assertUnparsable(() => up('SoftRebootsCount=2'), {
    command: host.nodeUptimeQuery.command.argv.join(' '),
    field: /^UserspaceTimestampMonotonic$/,
  });
});

test('reads the release code name, quoted or not', () => {
  assert.equal(host.osCodenameQuery.parse(toCommandResult(readRecording('debian-12', 'cat-os-release')), 'pve2'), 'bookworm');
  assert.equal(parsed(host.osCodenameQuery, 'NAME=x\nVERSION_CODENAME="trixie"\n'), 'trixie');
  assertUnparsable(() => parsed(host.osCodenameQuery, 'NAME=x\n'), { command: 'cat /etc/os-release', field: /^VERSION_CODENAME$/ });
});

test('compares a clock with the midpoint of the round trip, allowing for a slow response', () => {
  assert.deepEqual(host.estimateClockOffset(knownValue(10_500), { beforeMs: 10_000, afterMs: 10_200 }), knownValue(300));
  assert.deepEqual(host.estimateClockOffset(knownValue(9_000), { beforeMs: 10_000, afterMs: 10_200 }), knownValue(-1000));
  assert.deepEqual(host.estimateClockOffset(knownValue(13_900), { beforeMs: 10_000, afterMs: 14_000 }), knownValue(0));
  assert.deepEqual(host.estimateClockOffset(unknownValue('why'), { beforeMs: 0, afterMs: 0 }), unknownValue('why'));
});

test('reads the clock to the millisecond, or to the second where date has no nanoseconds', () => {
  assertProperty(
    fc.property(fc.integer({ min: 0, max: 4e12 }), fc.stringMatching(/^\d{6}$/), (ms, rest) => {
      const digits = `${ms}`.padStart(4, '0');
      assert.equal(parsed(host.hostTimeQuery, `${digits.slice(0, -3)}.${digits.slice(-3)}${rest}\n`), ms);
    }),
  );
  for (const text of ['1795255137.%N\n', '1795255137.N\n', '1795255137.\n']) assert.equal(parsed(host.hostTimeQuery, text), 1795255137000);
  for (const text of ['1795255137\n', '1795255137.12345\n'])
    assertUnparsable(() => parsed(host.hostTimeQuery, text), { command: 'date +%s.%N', field: /^the time$/ });
});

test('reads whether the clock is synchronised and rejects any other value', () => {
  assert.deepEqual([parsed(host.clockSynchronisedQuery, 'yes\n'), parsed(host.clockSynchronisedQuery, 'no\n')], [true, false]);
  assertUnparsable(() => parsed(host.clockSynchronisedQuery, '\n'), {
    command: 'timedatectl show --property=NTPSynchronized --value',
    field: /^NTPSynchronized$/,
  });
});

test('memory is in bytes', () => {
  assert.deepEqual(parsed(host.hostMemoryQuery, 'MemTotal:  2048 kB\nMemFree: 1 kB\nMemAvailable:  1024 kB\n'), {
    totalBytes: 2_097_152,
    availableBytes: 1_048_576,
  });
  assertUnparsable(() => parsed(host.hostMemoryQuery, 'MemTotal:  2048 kB\n'), {
    command: 'cat /proc/meminfo /proc/spl/kstat/zfs/arcstats',
    field: /^MemAvailable$/,
  });
});

const meminfo = 'MemTotal:       65536000 kB\nMemFree:         2000000 kB\nMemAvailable:    4096000 kB\n';
const arcstats = (...figures: readonly string[]) =>
  `13 1 0x01 147 39984 4155734327 9293912832147\nname                            type data\n${figures.map((line) => `${line}\n`).join('')}`;
const row = (name: string, bytes: number) => `${name.padEnd(31)} 4    ${bytes}`;
const kib = 1024;

const caches: readonly (readonly [what: string, stdout: string, freeKib: number])[] = [
  ['all but its least size', meminfo + arcstats(row('c_min', 2_048_000 * kib), row('size', 32_768_000 * kib)), 4_096_000 + 30_720_000],
  ['nothing when it is smaller than that', meminfo + arcstats(row('c_min', 2_048_000 * kib), row('size', 2880)), 4_096_000],
  ['never more than is not free anyway', meminfo + arcstats(row('c_min', 0), row('size', 90_000_000 * kib)), 65_536_000],
  ['nothing when its least size is not told', meminfo + arcstats(row('size', 32_768_000 * kib)), 4_096_000],
  ['nothing when its figures are none', meminfo + arcstats('c_min 4 many', 'size 4 -3'), 4_096_000],
  [
    'nothing when only others have such names',
    meminfo + arcstats(row('mru_size', 1e10), row('arc_meta_min', 5), row('c_min', 1)),
    4_096_000,
  ],
  ['nothing when the file is empty', meminfo, 4_096_000],
];
for (const [what, stdout, freeKib] of caches)
  test(`counts this much of the ZFS cache as available to guests: ${what}`, () => {
    const { availableBytes, cachedBytes = 0 } = parsed(host.hostMemoryQuery, stdout);
    assert.deepEqual([availableBytes, cachedBytes], [freeKib * kib, (freeKib - 4_096_000) * kib]);
  });

test('reads the memory of a node without ZFS, and none without a response', () => {
  const stderr = 'cat: /proc/spl/kstat/zfs/arcstats: No such file or directory';
  const { availableBytes } = host.hostMemoryQuery.parse({ exitCode: 1, stdout: meminfo, stderr, tookMs: 1 }, 'pve1');
  assert.equal(availableBytes, 4_096_000 * kib);
  assert.throws(() => host.hostMemoryQuery.parse({ exitCode: 1, stdout: '', stderr, tookMs: 1 }, 'pve1'), CommandFailedError);
});

test('reads the model of the first processor', () => {
  assert.equal(
    parsed(host.cpuModelQuery, 'processor\t: 0\nmodel name\t: AMD EPYC 7302 16-Core Processor\nmodel name\t: other\n'),
    'AMD EPYC 7302 16-Core Processor',
  );
  assertUnparsable(() => parsed(host.cpuModelQuery, ''), { command: 'cat /proc/cpuinfo', field: /^model name$/ });
});

test('still reads the space of other paths when one is missing, and counts each file system once', () =>
  assert.deepEqual(
    host.nodeFileSystemsQuery
      .parse(toCommandResult(readRecording('debian-12', 'df-written-paths')), 'pve2')
      .map(({ mountPoint, totalBytes }) => [mountPoint, totalBytes]),
    [['/', 270553174016]],
  ));

test('reads the space of each mount point, and rejects output without the root file system', () => {
  const head = 'Mounted on 1B-blocks Avail\n';
  assert.deepEqual(parsed(host.nodeFileSystemsQuery, `${head}/ 100 40\n/boot/efi 50 20\n`), [
    { mountPoint: '/', totalBytes: 100, freeBytes: 40 },
    { mountPoint: '/boot/efi', totalBytes: 50, freeBytes: 20 },
  ]);
  const command = host.nodeFileSystemsQuery.command.argv.join(' ');
  assertUnparsable(() => parsed(host.nodeFileSystemsQuery, `${head}/boot 50 20\n`, { exitCode: 1 }), { command, field: /^a row for \/$/ });
  assertUnparsable(() => parsed(host.nodeFileSystemsQuery, ''), { command, field: /^the heading$/ });
  assertUnparsable(() => parsed(host.nodeFileSystemsQuery, `${head}/ - -\n`), { command, field: /^a row$/ });
});

test('treats a non-empty key file as a subscription', () => {
  assert.equal(parsed(host.hasSubscriptionKeyQuery, '812\n'), true);
  assert.equal(parsed(host.hasSubscriptionKeyQuery, '0\n'), false);
  assert.equal(parsed(host.hasSubscriptionKeyQuery, '', missing('/etc/subscription')), false);
  assert.throws(() => parsed(host.hasSubscriptionKeyQuery, '', { exitCode: 1, stderr: 'stat: Permission denied' }), CommandFailedError);
});

test('reads who requested a reboot, or that the request is anonymous', () => {
  const mark = parsed(host.rebootRequiredFileQuery, '/run/reboot-required\n');
  const names = parsed(host.rebootRequiredPackagesQuery, 'linux-base\nlibc6\nlibc6\n');
  assert.deepEqual(host.listPackagesRequiringReboot(knownValue(mark), knownValue(names)), knownValue(['libc6', 'linux-base']));
  const none = parsed(host.rebootRequiredPackagesQuery, '', missing('/run/reboot-required.pkgs'));
  assert.deepEqual(host.listPackagesRequiringReboot(knownValue(mark), knownValue(none)), knownValue(['(unnamed)']));
  assert.deepEqual(
    host.listPackagesRequiringReboot(
      knownValue(parsed(host.rebootRequiredFileQuery, '', missing('/run/reboot-required'))),
      knownValue(none),
    ),
    knownValue([]),
  );
  assert.deepEqual(host.listPackagesRequiringReboot(unknownValue('why'), knownValue(names)), unknownValue('why'));
});

test('lists every hold file, with or without text', () => {
  const query = host.holdFilesQuery(['/etc/a', '/etc/b']);
  const noB = { exitCode: 1, stderr: "head: cannot open '/etc/b' for reading: No such file or directory\n" };
  assert.deepEqual(parsed(query, '==> /etc/a <==\ndisk swap\n', noB), [{ path: '/etc/a', text: 'disk swap' }]);
  assert.deepEqual(parsed(query, '==> /etc/a <==\n', noB), [{ path: '/etc/a', text: '' }]);
  assert.deepEqual(parsed(query, '==> /etc/a <==\none\n\n==> /etc/b <==\ntwo\n'), [
    { path: '/etc/a', text: 'one' },
    { path: '/etc/b', text: 'two' },
  ]);
  assert.deepEqual(
    parsed(query, '', { exitCode: 1, stderr: `head: cannot open '/etc/a' for reading: No such file or directory\n${noB.stderr}` }),
    [],
  );
});

test('reads a hold file as an editor saves it, and never lets one in UTF-16 expire', () => {
  const hold = 'until: 2026-12-01\nreason: disk';
  const read = (bytes: Buffer): unknown => parsed(host.holdFilesQuery(['/etc/a']), `==> /etc/a <==\n${bytes.toString()}`);
  assert.deepEqual(read(Buffer.from(`\ufeff${hold.replace('\n', '\r\n')}\r\n`)), [{ path: '/etc/a', text: hold }]);
  assert.deepEqual(read(Buffer.from(`${hold} für`, 'latin1')), [{ path: '/etc/a', text: `${hold} f\ufffdr` }]);
  const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
  for (const bytes of [utf16(hold), utf16(`\ufeff${hold}`), utf16(`\ufeff${hold}`).swap16()])
    assert.deepEqual(read(bytes), [{ path: '/etc/a', text: 'the file is not UTF-8 text, so the hold does not expire' }]);
});

test('does not treat an unreadable hold file as absent', () =>
  assert.throws(
    () =>
      parsed(host.holdFilesQuery(['/etc/a']), '', { exitCode: 1, stderr: "head: cannot open '/etc/a' for reading: Permission denied\n" }),
    CommandFailedError,
  ));

test('does not treat a sudo warning as an error reading a hold', () => {
  const remark = 'sudo: unable to resolve host pve2: Name or service not known\n';
  const noFile = "head: cannot open '/etc/a' for reading: No such file or directory\n";
  assert.deepEqual(parsed(host.holdFilesQuery(['/etc/a']), '', { exitCode: 1, stderr: remark + noFile }), []);
  assert.deepEqual(parsed(host.holdFilesQuery(['/etc/a']), '==> /etc/a <==\n', { stderr: remark }), [{ path: '/etc/a', text: '' }]);
  assert.throws(() => parsed(host.holdFilesQuery(['/etc/a']), '', { exitCode: 1, stderr: remark }), CommandFailedError);
});

test('the product version is that of pve-manager', () => {
  assert.equal(parsed(pveVersionQuery, 'ii \t9.2.11\n'), '9.2.11');
  assert.equal(parsed(pveVersionQuery, 'iU \t8.4.1~rc2\n'), '8.4.1~rc2');
  assert.equal(parsed(pveVersionQuery, 'rc \t8.4.1\n'), undefined);
  const missing = { exitCode: 1, stdout: '', stderr: 'dpkg-query: no packages found matching pve-manager\n', tookMs: 1 };
  assert.equal(pveVersionQuery.parse(missing, 'pve1'), undefined);
  assert.throws(
    () => pveVersionQuery.parse({ ...missing, exitCode: 2, stderr: 'dpkg-query: error: parsing file' }, 'pve1'),
    /parsing file/,
  );
  assert.throws(() => parsed(pveVersionQuery, 'bash: pve'), /pve-manager/);
});
