import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sha1KeyIdsQuery, thirdPartyKeyringsQuery } from '../../../../../src/stages/pve/clients/release-upgrade/signing-keys.ts';
import { parsed } from '../../../../clients/command-results.ts';

const query = sha1KeyIdsQuery({ path: '/etc/apt/keyrings/vendor.gpg' });

// The lines have the form that GnuPG 2.2 prints.
const primary = (validity = '-') => `pub:${validity}:2048:1:92AD43B0A280E833:1798248665:::-:::scSC::::::23::0:`;
const subkey = (usage: string) => `sub:-:255:22:57ACF6D83CB6B4B8:1798248667::::::${usage}:::::ed25519::`;
const signature = (hash: number, issuer = '92AD43B0A280E833') => `sig:?::1:${issuer}:1798248665::::[User ID not found]:13x:::::${hash}:`;

for (const [title, lines, expected] of [
  ['reports a key that is self-signed with SHA-1', [primary(), signature(2)], ['92AD43B0A280E833']],
  ['accepts a key that was signed again with SHA-256', [primary(), signature(2), signature(8)], []],
  ['ignores the signatures of other keys', [primary(), signature(2), signature(8, '1F2B4367C55A219D')], ['92AD43B0A280E833']],
  ['reports a signing subkey that is bound with SHA-1', [primary(), signature(8), subkey('s'), signature(2)], ['57ACF6D83CB6B4B8']],
  ['ignores an encryption subkey', [primary(), signature(8), subkey('e'), signature(2)], []],
  ['ignores an expired key', [primary('e'), signature(2)], []],
] as const)
  test(title, () => assert.deepEqual(parsed(query, `${lines.join('\n')}\n`), expected));

test('rejects output without a key', () => assert.throws(() => parsed(query, ''), /cannot parse a key/));

test("leaves out Debian's and Proxmox's keyrings", () => {
  const names = ['', '/debian-archive-bookworm-stable.asc', '/proxmox-release-bookworm.gpg', '/vendor.gpg', '/vendor.gpg~'];
  assert.deepEqual(parsed(thirdPartyKeyringsQuery, names.map((name) => `/etc/apt/trusted.gpg.d${name}\n`).join('')), [
    '/etc/apt/trusted.gpg.d/vendor.gpg',
  ]);
});
