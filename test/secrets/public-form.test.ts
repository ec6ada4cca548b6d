import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createArgvMask, createShellCodeMask } from '../../src/model/secrets/echoed-arguments.ts';
import { maskOldDocument } from '../../src/upgrade/journals/old-documents.ts';
import { describeArgv, describeShellCode, describeUrl, isShortened } from '../../src/model/secrets/public-form.ts';
import { GrowingRedactor, redactLikelySecrets } from '../../src/model/secrets/redact.ts';

const hash = '0123456789abcdef';

for (const [code, program] of [
  ['pihole -up', 'pihole'],
  ['/opt/app/update;reboot', '/opt/app/update'],
  ['KEY=hidden update', 'update'],
  [`A='hidden word' B="hidden word" C= update`, 'update'],
  ['KEY=hidden\nupdate', 'update'],
  ['KEY=hidden;  update', 'update'],
  ['KEY=hidden', 'sh'],
  ['KEY=$(echo hidden word) update', 'sh'],
  ['KEY=`echo hidden word` update', 'sh'],
  ['KEY=hidden\\ word update', 'sh'],
  ['KEY="hidden \\" word" update', 'sh'],
  ["KEY='hidden word…", 'sh'],
  ['# hidden\nupdate', 'sh'],
  ['(hidden)', 'sh'],
] as const)
  test(`describes ${JSON.stringify(code)} by ${program} and its hash, also a second time`, () => {
    const expected = `${program} … sha256:01234567`;
    assert.equal(describeShellCode(code, hash), expected);
    assert.equal(describeShellCode(expected, hash), expected);
  });

test('shows a program without arguments and a URL without a query as they are', () => {
  assert.equal(describeShellCode(' update\n', hash), 'update');
  assert.equal(describeArgv(['/bin/drain']), '/bin/drain');
  assert.equal(describeUrl('http://:3000/api/health'), 'http://:3000/api/health');
});

test('describes a list of words by its program, unless that is an assignment', () => {
  assert.equal(describeArgv(['/bin/drain', 'hidden'], hash), '/bin/drain … sha256:01234567');
  assert.equal(describeArgv(['KEY=hidden', 'reload'], hash), 'a command … sha256:01234567');
});

test('leaves out the login, query and fragment of a URL, and still tells two queries apart', () => {
  const names = ['https://me:hidden@app/a', 'https://app/a?k=1', 'https://app/a?k=2', 'https://app/a#hidden'].map(describeUrl);
  for (const name of names) assert.match(name, /^https:\/\/app\/a\?… sha256:[0-9a-f]{8}$/);
  assert.equal(new Set(names).size, 4);
  assert.deepEqual(names.map(describeUrl), names);
});

test('removes echoed arguments and their parts from output, but not ordinary words', () => {
  const mask = createArgvMask(['/usr/bin/curl', '--silent', '-u', 'admin:hunter2', '-pS3same', 'https://app/?k=a%2Fb1', 'pull']);
  assert.equal(
    mask('/usr/bin/curl --silent: admin:hunter2, hunter2, S3same and a%2Fb1 cannot pull'),
    '/usr/bin/curl --silent: [secret], [secret], [secret] and [secret] cannot pull',
  );
});

test("removes the values of shell code from a shell's trace, and keeps the program", () => {
  const mask = createShellCodeMask(`KEY='two Words' update-app "swordfish"`);
  assert.equal(mask('+ KEY=two Words update-app swordfish'), '+ KEY=[secret] update-app [secret]');
});

test('masks the whole value of an Authorization header in output', () => {
  assert.equal(redactLikelySecrets('> Authorization: token abc123'), '> Authorization: [secret] [secret]');
});

test('a redactor keeps its secrets when it is given others', () => {
  const redactor = new GrowingRedactor();
  const { redact } = redactor;
  for (const secrets of [['first'], ['second'], []]) redactor.add(secrets);
  assert.equal(redact('first second third'), '[secret] [secret] third');
});

function maskEvidence(evidence: string): string {
  return maskOldDocument({ evidence }, JSON.stringify({ evidence })).evidence;
}

test('masks the commands that a message of an earlier release quotes', () => {
  assert.equal(maskEvidence('nas: runs the update command sshpass -p hidden a; b'), 'nas: runs the update command …');
  assert.equal(maskEvidence('hook a: runs around pve2; before: /bin/a -k hidden'), 'hook a: runs around pve2; before: /bin/a …');
  assert.match(
    maskEvidence('/bin/load hidden failed on web; test the fix by running: /bin/load hidden'),
    /^(\/bin\/load … sha256:\w{8}) failed on web; test the fix by running: \1$/,
  );
});

test('leaves the messages of this release as they are', () => {
  for (const evidence of [
    'a: runs the update command update; b: runs the update command pihole … sha256:01234567; and 2 more',
    'hook a: runs around pve2; before: /bin/a; after: /bin/b … sha256:01234567; and 2 more',
    'http://:80/health?… sha256:01234567 does not respond',
  ])
    assert.equal(maskEvidence(evidence), evidence);
});

test('identifies the arguments of a program by their hash', () =>
  assert.equal(describeArgv(['drain', 'hidden']), 'drain … sha256:4c2dd620'));

test('a path with an equals sign is a program', () => assert.match(describeArgv(['/opt/v=2/drain']), /^'?\/opt\/v=2\/drain'?$/));

test('only a text that ends in a hash counts as shortened', () => {
  assert.equal(isShortened('https://app/a?… sha256:01234567'), true);
  assert.equal(isShortened('https://app/a?… sha256:01234567&key=hidden'), false);
});

test('shows the call of a recipe in full, but no other command that mentions one', () => {
  assert.equal(describeShellCode(' recipe:compose /srv/app', hash), 'recipe:compose /srv/app');
  assert.equal(describeShellCode('update hidden recipe:', hash), 'update … sha256:01234567');
});
