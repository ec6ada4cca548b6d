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
  assert.deepEqual(parsed(fstabMountsAndSharesQuery, lines.join('\n')), {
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
