import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { encryptedVolumesQuery, encryptedVolumesScript } from '../../../../src/stages/os-patching/clients/encrypted-volumes.ts';
import { parsed } from '../../../clients/command-results.ts';
import { assertProperty } from '../../../support/property.ts';

const storages = `zfspool: safe\n\tpool tank/safe\n\nzfspool: open\n\tpool tank/open\n\nzfspool: wrapped\n\tpool luks/data\n\nzfspool: lost\n\tpool lost
\nlvmthin: thin\n\tthinpool data\n\tvgname pve\n\nlvm: thick\n\tvgname locked\n\ndir: files\n\tpath /tank/safe\n\ndir: usb\n\tpath /mnt/usb\n\nrbd: ceph\n\tpool tank/safe\n`;

const programs = {
  'bin/zfs':
    'case $6 in tank/safe | tank/safe/*) echo aes-256-gcm ;; lost/*) echo "dataset does not exist" >&2; exit 1 ;; *) echo off ;; esac',
  'bin/zpool': 'echo "$5"; [ "$5" = luks ] && printf "\\t/dev/mapper/crypt\\t1T\\t-\\n" || printf "\\t/dev/sda3\\t1T\\t-\\n"',
  'bin/vgs': '[ "$4" = locked ] && echo "  /dev/mapper/crypt" || echo "  /dev/sda3"',
  'bin/lsblk': '[ "$3" = /dev/mapper/crypt ] && echo crypt; echo part; echo disk',
  'bin/findmnt':
    'case $6 in /tank/*) echo "zfs    tank/safe" ;; /mnt/usb) echo "ext4 /dev/mapper/crypt" ;; *) echo "ext4 /dev/sda3" ;; esac',
};

function runScript(volumes: readonly string[], hasCrypt = true) {
  const root = mkdtempSync(join(tmpdir(), 'encrypted-'));
  try {
    const files = { ...programs, 'etc/pve/storage.cfg': storages, 'sys/block/dm-0/dm/uuid': hasCrypt ? 'CRYPT-LUKS2-1-crypt' : 'LVM-1' };
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), path.startsWith('bin/') ? `#!/bin/sh\n${text}\n` : text, { mode: 0o755 });
    }
    const options = { encoding: 'utf8', env: { PATH: `${root}/bin:/usr/bin:/bin` } } as const;
    const { status, stdout } = spawnSync('sh', ['-c', encryptedVolumesScript, 'encrypted-volumes', root, ...volumes], options);
    return [status, stdout.split('\n').filter(Boolean)];
  } finally {
    rmSync(root, { recursive: true });
  }
}

const volumes = [
  'safe:base-1/v',
  'open:v',
  'wrapped:v',
  'thin:v',
  'thick:v',
  'files:100/v.raw',
  'usb:100/v.raw',
  'local:100/v.raw',
  'ceph:v',
];

test('finds the volumes in encrypted datasets and on dm-crypt', () => {
  assert.deepEqual(runScript(volumes), [0, ['safe:base-1/v', 'wrapped:v', 'thick:v', 'files:100/v.raw', 'usb:100/v.raw']]);
  assert.deepEqual(runScript(volumes, false), [0, ['safe:base-1/v', 'files:100/v.raw']]);
});

test('fails instead of calling a volume unencrypted that it cannot look up', () => {
  assert.deepEqual([runScript(['lost:v'])[0], runScript(['unknown:v'])[0]], [1, 1]);
});

test('reads back any selection of the volumes, and nothing else', () => {
  const query = encryptedVolumesQuery(volumes);
  assertProperty(fc.property(fc.subarray(volumes), (some) => assert.deepEqual(parsed(query, some.join('\n')), some)));
  assert.throws(() => parsed(query, 'other:v\n'));
});
