import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { activeMountsAndSharesQuery, fstabMountsAndSharesQuery } from '../../../src/clients/linux/share-mounts.ts';
import { assertProperty } from '../../support/property.ts';
import { parsed } from '../command-results.ts';

test('reads the servers and the nofail shares of an fstab, without its passwords', () => {
  const lines = [
    '/dev/sdb1 /srv ext4 nofail 0 2',
    '#old:/films /mnt/old nfs nofail 0 0',
    '//nas.lan/films /mnt/films/ cifs nofail,password=secret 0 0',
    '[2001:db8::5]:/docs /mnt/docs nfs4 _netdev 0 0',
    '192.0.2.5:/music /mnt/music nfs nofail,x-systemd.automount 0 0',
    '192.0.2.6:/ /mnt/ceph ceph nofail 0 0',
  ];
  const { shares, ...mounts } = parsed(fstabMountsAndSharesQuery, lines.join('\n'));
  assert.doesNotMatch(JSON.stringify(shares), /secret/);
  assert.deepEqual(mounts, {
    paths: ['/srv', '/mnt/docs'],
    servers: [
      { host: 'nas.lan', port: 445 },
      { host: '2001:db8::5', port: 2049 },
      { host: '192.0.2.5', port: 2049 },
    ],
    bootShares: ['/mnt/films', '/mnt/docs', '/mnt/ceph'],
    nofailShares: ['/mnt/films', '/mnt/ceph'],
  });
});

test('prefers the address that the kernel uses, which is all that a Docker volume has', () => {
  const { servers } = parsed(activeMountsAndSharesQuery, ':/films /srv/films nfs4 rw,clientaddr=192.0.2.9,addr=192.0.2.5 0 0\n');
  assert.deepEqual(servers, [{ host: '192.0.2.5', port: 2049 }]);
});

test('no source yields a host that could pass for an option', () => {
  assertProperty(
    fc.property(fc.stringMatching(/^[-a:/[\]$;.]{1,8}$/), (name) => {
      const { servers } = parsed(fstabMountsAndSharesQuery, `${name}:/a /a nfs rw\n//${name}/b /b cifs rw\n`);
      for (const { host } of servers) assert.match(host, /^a[-a:.]*$/);
    }),
  );
});

test('lists the shares whose data is outside the machine, and which of them can be written', () => {
  const table = [
    '/dev/sda1 / ext4 rw 0 0',
    'lxcfs /proc/meminfo fuse.lxcfs rw 0 0',
    'pool /mnt/pool fuse.mergerfs rw 0 0',
    'nas:/scans /mnt/my\\040scans nfs4 rw,addr=192.0.2.50 0 0',
    '//nas/films /mnt/films cifs ro,addr=192.0.2.50 0 0',
    'media /media virtiofs rw 0 0',
    'cloud: /mnt/cloud fuse.rclone rw 0 0',
    'https://dav.example.org /mnt/dav fuse rw 0 0',
  ].join('\n');
  assert.deepEqual(
    parsed(activeMountsAndSharesQuery, table).shares.map(({ path, isWritable }) => `${path} ${isWritable ? 'rw' : 'ro'}`),
    ['/mnt/my scans rw', '/mnt/films ro', '/media rw', '/mnt/cloud rw', '/mnt/dav rw'],
  );
});
