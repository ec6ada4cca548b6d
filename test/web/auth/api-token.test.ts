import assert from 'node:assert/strict';
import { validateHeaderValue } from 'node:http';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatPveApiTokenHeader, parsePveApiToken } from '../../../src/web/auth/api-token.ts';
import { assertProperty } from '../../support/property.ts';

test('reads both forms of the header, and a user name that is a mail address', () => {
  assert.deepEqual(parsePveApiToken('PVEAPIToken=root@pam!kuma=12-ab'), { id: 'root@pam!kuma', secret: '12-ab' });
  assert.deepEqual(parsePveApiToken('PVEAPIToken a@example.org@sso!kuma=12-ab'), { id: 'a@example.org@sso!kuma', secret: '12-ab' });
});

test('refuses a token that is incomplete, too long or pasted twice', () => {
  for (const token of ['', 'root@pam=12', 'root@pam!kuma', `root@pam!kuma=${'1'.repeat(101)}`, 'root@pam!kuma=12root@pam!kuma=12'])
    assert.equal(parsePveApiToken(`PVEAPIToken=${token}`), undefined, token);
});

test('an accepted token is passed on unchanged, as a valid header', () => {
  assertProperty(
    fc.property(fc.array(fc.nat(300), { maxLength: 4 }), (codes) => {
      const header = `PVEAPIToken=${String.fromCharCode(...codes)}@pve!kuma=12-ab`;
      const token = parsePveApiToken(header);
      if (token === undefined) return;
      assert.equal(formatPveApiTokenHeader(token), header);
      validateHeaderValue('authorization', header);
    }),
  );
});
