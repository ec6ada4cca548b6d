import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError } from '../../../src/clients/core/command.ts';
import {
  formatDpkgAudit,
  dpkgAuditQuery,
  pickVersionsComparedBetweenNodes,
  installedPackagesQuery,
  rebootRequestingPackagesQuery,
} from '../../../src/clients/apt/dpkg.ts';
import { assertUnparsable, parsed } from '../command-results.ts';

test('treats empty audit output as healthy and any other output as broken', () => {
  assert.equal(parsed(dpkgAuditQuery, ''), '');
  assert.match(parsed(dpkgAuditQuery, 'The following packages are only half configured:\n linux-image\n'), /^The following/);
  assert.match(parsed(dpkgAuditQuery, 'The following packages are in a mess:\n x\n', { exitCode: 1 }), /mess/);
});

const audits: readonly [obligation: string, audit: string, words: string][] = [
  [
    'packages that are not whole must be named by what they lack, without advice',
    `The following packages have been unpacked but not yet configured.
They must be configured using dpkg --configure or the configure
menu option in dselect for them to work:
 libexample3:amd64    example library
 exampletool          example tool

The following packages are only half configured, probably due to problems
configuring them the first time.  The configuration should be retried using
dpkg --configure <package> or the configure menu option in dselect:
 pve-manager          Proxmox Virtual Environment Management Tools`,
    'unpacked but not configured: libexample3, exampletool; half configured: pve-manager',
  ],
  [
    'a complaint that is not known must not be lost beside one that is',
    `The following packages have been triggered, but the trigger processing
has not yet been done:
 man-db               tools for reading manual pages

The following packages are missing the list control file in the
database, they need to be reinstalled:
 exampletool          example tool`,
    'triggers pending: man-db; not fully installed: exampletool',
  ],
  [
    'a complaint that is not known must be told as it is',
    'The following packages are missing the md5sums control file in the\ndatabase, they need to be reinstalled:\n exampletool          example tool',
    'The following packages are missing the md5sums control file in the database, they need to be reinstalled: exampletool example tool',
  ],
];
for (const [obligation, audit, words] of audits) test(obligation, () => assert.equal(formatDpkgAudit(audit), words));

test('does not treat a failed audit as healthy', () => {
  assert.throws(() => parsed(dpkgAuditQuery, '', { exitCode: 2, stderr: 'dpkg: error: cannot open' }), CommandFailedError);
  assert.throws(() => parsed(dpkgAuditQuery, '', { exitCode: 1 }), CommandFailedError);
});

test('installed and half installed packages have a version, removed ones do not', () =>
  assert.deepEqual(
    {
      ...parsed(
        installedPackagesQuery,
        'ii \tbash\t5.2\nhi \tpve-manager\t9.0.3\nrc \told\t1\niF \tbroken\t2\nun \tnever\t\niU \tunpacked\t3\nii R\tagain\t4\n',
      ),
    },
    { bash: '5.2', 'pve-manager': '9.0.3', broken: '2', unpacked: '3', again: '4' },
  ));

test('only packages that decide compatibility are kept for comparing nodes', () =>
  assert.deepEqual(pickVersionsComparedBetweenNodes({ bash: '5.2', corosync: '3.1.9', 'pve-manager': '9.0.3' }), {
    corosync: '3.1.9',
    'pve-manager': '9.0.3',
  }));

test('an empty or garbled package list is refused', () => {
  const command = installedPackagesQuery.command.argv.join(' ');
  assertUnparsable(() => parsed(installedPackagesQuery, ''), { command, field: /^the package list$/ });
  assertUnparsable(() => parsed(installedPackagesQuery, 'ii \tbash\n'), { command, field: /^a package$/ });
});

test('reads which packages may request a reboot from the names of their scripts', () => {
  const scripts = '/var/lib/dpkg/info/dbus.postinst\n/var/lib/dpkg/info/libssl1.1:amd64.postinst\n';
  assert.deepEqual(parsed(rebootRequestingPackagesQuery, scripts), ['dbus', 'libssl1.1']);
  assert.deepEqual(parsed(rebootRequestingPackagesQuery, '', { exitCode: 1 }), []);
  assert.throws(() => parsed(rebootRequestingPackagesQuery, '', { exitCode: 2 }), CommandFailedError);
});
