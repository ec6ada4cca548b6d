import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findUnwritableCertificateFiles } from '../../../src/config/sections/certificates.ts';

test('reports files that the service cannot write on the local node, but not those on other machines', () => {
  const files = (on: string | number, certificate: string) => ({
    files: { on, certificate, key: '/etc/web.key', reload: ['true'], port: 443 },
  });
  const all = { own: files('pve1', '/opt/web.crt'), good: files('pve1', '/var/lib/web.crt'), guest: files(120, '/opt/web.crt') };
  assert.deepEqual(
    findUnwritableCertificateFiles(all, 'pve1').map(({ path }) => path.join('.')),
    ['certificates.own.files.certificate'],
  );
});
