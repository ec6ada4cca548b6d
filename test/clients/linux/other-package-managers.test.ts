import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { CommandFailedError } from '../../../src/clients/core/command.ts';
import { netstatListenersQuery } from '../../../src/stages/os-patching/clients/openrc.ts';
import { packageDiskSpaceQuery } from '../../../src/clients/linux/os-facts.ts';
import { toCommandResult, readRecording } from '../../support/recorded.ts';
import { parsed } from '../command-results.ts';
import { assertProperty } from '../../support/property.ts';
import { pacmanUpdateCountQuery, zypperUpdateCountQuery } from '../../../src/stages/os-patching/clients/update-counts.ts';
import { apkUpgradeSimulationQuery, apkInstalledQuery } from '../../../src/stages/os-patching/package-managers/apk/clients/apk.ts';
import { rpmInstalledQuery, findRunningKernelRpms } from '../../../src/stages/os-patching/package-managers/dnf/clients/rpm.ts';

const output = (name: string) => toCommandResult(readRecording('guests', name));
const apkQuery = apkUpgradeSimulationQuery({});

for (const tool of ['dnf', 'dnf5']) {
  test(`reads installed packages from rpm alongside ${tool}`, () => {
    const installed = rpmInstalledQuery.parse(output(`rpm-${tool}`), 'x');
    assert.ok(
      installed.some(({ name, version, installedAtS }) => name === 'nginx' && version === '1:1.26.3-1.fc41' && installedAtS > 1.7e9),
    );
  });
}

test('finds the packages of the running kernel by version, regardless of their names', () => {
  const version = '0:5.15.0-312.187.5.el9uek';
  const installed = ['kernel-uek', 'kernel-uek-core', 'kernel-tools', 'kernel-headers', 'perf'].map((name) => ({ name, version }));
  const others = [{ name: 'kernel-core', version: '0:5.14.0-570.el9' }];
  assert.deepEqual(findRunningKernelRpms([...installed, ...others], '5.15.0-312.187.5.el9uek.x86_64'), ['kernel-uek', 'kernel-uek-core']);
  assert.deepEqual(findRunningKernelRpms(installed, '6.17.2-1-pve'), []);
});

for (const tool of ['apk2', 'apk3']) {
  test(`reads the planned changes of ${tool}, even after a package script has failed`, () => {
    assert.deepEqual(apkQuery.parse(output(`${tool}-simulate`), 'x'), {
      changes: [
        { name: 'broken', from: '1.0-r0', to: '1.1-r0', origin: 'apk' },
        { name: 'busybox', from: '1.36.1-r28', to: '1.36.1-r29', origin: 'apk' },
        { name: 'musl', from: '1.2.5-r0', to: '1.2.5-r1', origin: 'apk' },
        { name: 'pcre2', to: '10.43-r0', origin: 'apk' },
        { name: 'nginx', from: '1.26.2-r0', to: '1.26.3-r0', origin: 'apk' },
      ],
      removals: [],
      keptBack: [],
    });
    for (const name of ['simulate-nothing', 'simulate-after-failure'])
      assert.deepEqual(apkQuery.parse(output(`${tool}-${name}`), 'x').changes, []);
  });

  test(`does not treat missing ${tool} package lists as up to date`, () => {
    assert.throws(() => apkQuery.parse(output(`${tool}-simulate-unreachable`), 'x'), CommandFailedError);
  });
}

for (const name of ['apk2-simulate-pinned', 'apk3-simulate-pinned', 'apk3-simulate-verbose'])
  test(`reads a long list with a pinned, a held and a purged package (${name})`, () => {
    const { changes, removals } = apkQuery.parse(output(name), 'x');
    assert.deepEqual(
      changes.map((change) => change.name).join(' '),
      'apk-tools pcre2 zlib nginx pinned tool1 tool2 tool3 tool4 tool5 tool6 tool7 tool8',
    );
    assert.deepEqual(changes[4], { name: 'pinned', from: '1.0-r0', to: '2.0_rc1-r0', origin: 'apk' });
    assert.deepEqual(removals, ['gone']);
  });

test('reads a list of any length from apk, whether or not its counter is padded', () => {
  assertProperty(
    fc.property(fc.integer({ min: 1, max: 1100 }), fc.boolean(), (total, isPadded) => {
      const counter = (index: number) => `(${`${index + 1}`.padStart(isPadded ? `${total}`.length : 0)}/${total})`;
      const lines = Array.from({ length: total }, (_, index) => `${counter(index)} Upgrading tool${index} (1-r0 -> 2-r0)\n`);
      assert.equal(parsed(apkQuery, `${lines.join('')}OK: 9 MiB in 15 packages\n`).changes.length, total);
    }),
  );
});

test('ignores the steps of apk that change no version, and refuses one that it does not know', () => {
  const read = (line: string) => parsed(apkQuery, `${line}\nOK: 9 MiB in 15 packages\n`);
  for (const line of [
    '(1/1) Updating pinning a@edge (1-r0)',
    '(1/1) [APK unavailable, skipped] Reinstalling a (1-r0)',
    '( 1/12) Downloading a-1-r0',
  ])
    assert.deepEqual(read(line), { changes: [], removals: [], keptBack: [] });
  assert.throws(() => read('(1/1) Refreshing a (1-r0 -> 2-r0)'), /a package/);
});

test('rejects apk output that is truncated at any point', () => {
  const { stdout } = output('apk3-simulate');
  assertProperty(
    fc.property(fc.nat(stdout.lastIndexOf('OK: ') - 1), (length) => {
      assert.throws(() => parsed(apkQuery, stdout.slice(0, length)));
    }),
  );
});

test('counts pending updates on report-only systems, excluding held packages', () => {
  assert.equal(pacmanUpdateCountQuery.parse(output('pacman-updates'), 'x'), 2);
  assert.equal(pacmanUpdateCountQuery.parse(output('pacman-updates-none'), 'x'), 0);
  assert.throws(() => pacmanUpdateCountQuery.parse(output('pacman-updates-no-lists'), 'x'), CommandFailedError);
  assert.equal(zypperUpdateCountQuery.parse(output('zypper-updates'), 'x'), 2);
  assert.equal(zypperUpdateCountQuery.parse(output('zypper-updates-none'), 'x'), 0);
  assert.throws(() => parsed(zypperUpdateCountQuery, 'Retrieving repository\n'), /a package/);
});

test('parses BusyBox output', () => {
  const heads =
    'Active Internet connections (only servers)\nProto Recv-Q Send-Q Local Address           Foreign Address         State       \n';
  const row = 'tcp        0      0 :::22                   :::*                    LISTEN      \n';
  assert.deepEqual(parsed(netstatListenersQuery, `${heads}${row}${row}`), [{ place: ':::22' }]);
  assert.deepEqual(parsed(netstatListenersQuery, heads), []);
  assert.throws(() => parsed(netstatListenersQuery, `${heads}tcp what\n`), /a port/);
  const df =
    'Filesystem           1024-blocks    Used Available Capacity Mounted on\n/dev/loop0             1015700   53488    893300   6% /\n';
  const [root, boot] = [
    { mountPoint: '/', totalBytes: 1_015_700 * 1024, freeBytes: 893_300 * 1024 },
    { mountPoint: '/boot', totalBytes: 94_808 * 1024, freeBytes: 61_000 * 1024 },
  ];
  assert.deepEqual(parsed(packageDiskSpaceQuery, df), [root]);
  const row2 = '/dev/vda1                94808   27000     61000  31% /boot\n';
  const missing = { exitCode: 1, stderr: "df: /boot/efi: can't find mount point\n" };
  assert.deepEqual(parsed(packageDiskSpaceQuery, `${df}${row2}${row2}`, missing), [root, boot]);
  assert.throws(() => parsed(packageDiskSpaceQuery, 'Filesystem\n'), /a row/);
});

test("splits apk's installed packages into name and version, and refuses any other line", () => {
  const read = (stdout: string) => apkInstalledQuery.parse({ exitCode: 0, stdout, stderr: '', tookMs: 1 }, 'x');
  const lines = [
    'WARNING: no cache',
    'font-misc-75dpi-1.0.4-r1 x86_64 {font} (MIT) [installed]',
    '.deps-20260301.040000 noarch {} () [installed]',
  ];
  assert.deepEqual(read(lines.join('\n')), [{ name: 'font-misc-75dpi', version: '1.0.4-r1' }]);
  for (const text of ['', 'busybox\n']) assert.throws(() => read(text), { name: 'UnparsableOutputError' });
});
