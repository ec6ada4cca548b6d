import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRedactor, redactLikelySecrets } from '../../../src/model/secrets/redact.ts';

const cases: readonly [text: string, left: string][] = [
  ['GET https://me:hunter2@repo.example/x', 'GET https://[secret]@repo.example/x'],
  ['https://me:p@ss@repo.example', 'https://[secret]@repo.example'],
  ['GET https://repo.example/x?k=hunter2&b=1: 403', 'GET https://repo.example/x?[secret]: 403'],
  ['see (http://[fd00::1]:81?hunter2).', 'see (http://[fd00::1]:81?[secret]).'],
  ['mount //me:hunter2@nas/share', 'mount //[secret]@nas/share'],
  ['Authorization: Bearer hunter2', 'Authorization: Bearer [secret]'],
  ['Authorization: Basic aHVudGVyMg==', 'Authorization: Basic [secret]'],
  ['PVEAPIToken=root@pam!x=hunter2', 'PVEAPIToken=[secret]'],
  ['-o user=x,password=hunter2,vers=3', '-o user=x,password=[secret],vers=3'],
  ['cipassword: hunter2', 'cipassword: [secret]'],
  ['{"token":"hunter2"}', '{"token":"[secret]"}'],
  ["PGPASSWORD='correct horse' psql", "PGPASSWORD='[secret]' psql"],
  ['{"token": "correct, horse", "user": "me"}', '{"token": "[secret]", "user": "me"}'],
  ['+ mysql --password hunter2 --host db', '+ mysql --password [secret] --host db'],
  ['update --api-token "correct horse" now', 'update --api-token "[secret]" now'],
  ['+ curl -fsS -u me:hunter2 https://app.example', '+ curl -fsS -u me:[secret] https://app.example'],
  ['POST https://chat.example/api/webhooks/1/hunter2', 'POST https://chat.example/[secret]'],
  ['-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----\nnext', '[secret]\nnext'],
];
for (const [text, left] of cases)
  test(`redacts only the secret in external text: ${left.replaceAll('\n', ' ')}`, () => {
    assert.equal(redactLikelySecrets(text), left);
    // Redaction must be idempotent, because a report may quote a log that is already redacted.
    assert.equal(redactLikelySecrets(left), left);
  });

const harmless: readonly string[] = [
  'E: Failed to fetch https://deb.debian.org/debian/pool/x.deb  Could not connect (10.0.0.1:3142)',
  'cat: /etc/passwd: Permission denied',
  'ssh: connect to host root@pve2 port 22: Permission denied (publickey,password).',
  'is https://repo.example/x down? The check http://:80/x?… sha256:5d41402a fails',
  'docker login --password-stdin registry.example',
  'mysql --password --host db',
  'docker run -u 1000:1000 app',
  '{"prompt":"Enter password:","usage":"login --token ","next":"x"}',
  'dpkg: error processing package qemu-server (--configure):',
  'corosync 3.1.9-pve1: link https://[fd00::1]:8006/ is down, write to admin@example.org',
];
for (const text of harmless) test(`keeps text that is not a secret: ${text}`, () => assert.equal(redactLikelySecrets(text), text));

const ours: readonly string[] = [
  'receivers.phone.token: /etc/proxroll/ntfy does not exist',
  'add LoadCredential=ntfy to it with: systemctl edit proxroll',
  'receivers.office.smtp.password: the environment variable PASSWORD is not set',
  'phone: { kind: ntfy, token: { file: /etc/proxroll/ntfy } }',
];
for (const text of ours) test(`keeps proxroll's own messages about secrets: ${text}`, () => assert.equal(createRedactor([])(text), text));

test('redacts a known secret when it is quoted, URL-encoded, HTML-escaped or wrapped', () => {
  const redact = createRedactor(['two "words" & <more>', 'x']);
  for (const text of [
    'two "words" & <more>',
    JSON.stringify({ said: 'two "words" & <more>' }),
    encodeURIComponent('two "words" & <more>'),
    'two &quot;words&quot; &amp; &lt;more&gt;',
    'seen: two "words"\n        & <more>',
  ])
    assert.match(redact(text), /\[secret\]/, text);
});
