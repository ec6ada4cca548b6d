import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSecretFromCommand } from '../../src/adapters/process/secret-command.ts';
import { parseConfigText } from '../../src/config/load.ts';
import { readSecrets, type SecretSourceReader } from '../../src/config/secrets.ts';
import { configSchema } from '../../src/config/schema.ts';
import { notificationKinds } from '../../src/model/notifications/message.ts';
import { receiverAcceptsMessage } from '../../src/model/notifications/receiver.ts';
import { createRedactor } from '../../src/model/secrets/redact.ts';

interface Setting {
  readonly files?: Readonly<Record<string, string | { readonly text: string; readonly mode: number }>>;
  readonly env?: Readonly<Record<string, string>>;
  readonly credentialsFolder?: string;
}

function places({ files = {}, env = {}, credentialsFolder }: Setting): SecretSourceReader {
  return {
    env: (name) => env[name],
    credentialsFolder,
    read: (file) => {
      const found = files[file];
      if (found === undefined) return Promise.reject(Object.assign(new Error(`ENOENT: ${file}`), { code: 'ENOENT' }));
      return Promise.resolve(typeof found === 'string' ? { text: found, mode: 0o100600 } : found);
    },
    run: readSecretFromCommand,
  };
}

function read(yaml: string, setting: Setting = {}) {
  const loaded = parseConfigText(`receivers:\n${yaml}`, 'config.yaml');
  assert.ok('config' in loaded, JSON.stringify(loaded));
  return readSecrets(loaded.config, places(setting));
}

const phone = (where: string) => `  phone: { kind: ntfy, topic: patches, token: ${where} }`;

test('reads a secret from a file, the environment or a credential, without its line break', async () => {
  const sources: readonly [where: string, setting: Setting][] = [
    ['{ file: /etc/proxroll/token }', { files: { '/etc/proxroll/token': 'tk_1\n' } }],
    ['{ env: NTFY_TOKEN }', { env: { NTFY_TOKEN: 'tk_1' } }],
    ['{ command: [printf, "%s\\n", tk_1] }', {}],
    [
      '{ credential: ntfy }',
      { credentialsFolder: '/run/credentials/proxroll.service', files: { '/run/credentials/proxroll.service/ntfy': 'tk_1\n' } },
    ],
    // Outside the service, a credential is read from the folders that systemd would search.
    ['{ credential: ntfy }', { files: { '/etc/credstore/ntfy': 'tk_1' } }],
  ];
  for (const [where, setting] of sources) {
    const { receivers, problems } = await read(phone(where), setting);
    assert.deepEqual(problems, []);
    assert.deepEqual(
      receivers.map((receiver) => receiver.kind === 'ntfy' && receiver.token),
      ['tk_1'],
    );
  }
});

test('warns about a trailing space in a secret, and also redacts the trimmed secret', async () => {
  const { receivers, problems, secrets } = await read(phone('{ file: /etc/proxroll/token }'), {
    files: { '/etc/proxroll/token': 'tk_12345 \n' },
  });
  assert.deepEqual(
    receivers.map((receiver) => receiver.kind === 'ntfy' && receiver.token),
    ['tk_12345 '],
  );
  assert.match(problems[0]?.what ?? '', /begins or ends with a space, which is part of the secret/);
  assert.equal(createRedactor(secrets)('who is tk_12345?').includes('tk_12345'), false);
});

const missing: readonly [where: string, setting: Setting, what: RegExp][] = [
  ['{ file: /etc/proxroll/token }', {}, /^\/etc\/proxroll\/token does not exist$/],
  ['{ file: /etc/proxroll/token }', { files: { '/etc/proxroll/token': '\n' } }, /is empty$/],
  ['{ file: /etc/proxroll/token }', { files: { '/etc/proxroll/token': 'one\ntwo\n' } }, /more than one line/],
  ['{ file: /etc/proxroll/token }', { files: { '/etc/proxroll/token': 'p\ufffdss' } }, /token is not UTF-8 text/],
  ['{ file: /etc/proxroll/token }', { files: { '/etc/proxroll/token': 't\0k\0' } }, /token is not UTF-8 text/],
  ['{ env: NTFY_TOKEN }', {}, /^the environment variable NTFY_TOKEN is not set$/],
  ['{ credential: ntfy }', {}, /no credential ntfy in \/etc\/credstore/],
  ['{ credential: ntfy }', { credentialsFolder: '/run/credentials/x' }, /LoadCredential=ntfy/],
];
for (const [where, setting, what] of missing)
  test(`skips and reports a receiver whose secret is missing: ${where} ${String(what)}`, async () => {
    const { receivers, problems } = await read(`${phone(where)}\n  root: { kind: mail, to: [root] }`, setting);
    assert.deepEqual(
      receivers.map(({ name }) => name),
      ['root'],
    );
    assert.deepEqual(
      problems.map(({ path }) => path.slice(1).join('.')),
      ['phone.token'],
    );
    assert.match(problems[0]?.what ?? '', what);
  });

test('warns about a world-readable secret file, but still notifies its receiver', async () => {
  const { receivers, problems } = await read(phone('{ file: /t }'), { files: { '/t': { text: 'tk_1', mode: 0o100644 } } });
  assert.equal(receivers.length, 1);
  assert.deepEqual(
    problems.map(({ what }) => what),
    ['/t is world-readable (mode 0644): chmod 600 /t'],
  );
});

test('reports a certificate file that contains no certificate', async () => {
  const { receivers, problems } = await read('  own: { kind: gotify, server: https://g.example, token: { env: T }, ca_file: /ca }', {
    env: { T: 'x' },
    files: { '/ca': 'nothing' },
  });
  assert.equal(receivers.length, 0);
  assert.match(problems[0]?.what ?? '', /contains no certificate in PEM format/);
});

test('reports an invalid URL without quoting it', async () => {
  const { problems } = await read('  channel: { kind: discord, url: { env: HOOK } }', { env: { HOOK: 'hunter2-is-no-address' } });
  assert.deepEqual(
    problems.map(({ what }) => what),
    ['is not an http:// or https:// URL'],
  );
});

test('registers every form of a secret with the redactor, but no host name', async () => {
  const { secrets } = await read(
    `  channel: { kind: discord, url: { env: HOOK } }
  office: { kind: mail, to: [a@b.example], smtp: { host: m.example, user: me, password: { env: PASSWORD } } }`,
    {
      env: {
        HOOK: 'https://discord-with-a-long-name.example/api/webhooks/1234/abcdefghijklmnop?thread=zyxwvutsrqpon',
        PASSWORD: 'Pa55 "word"',
      },
    },
  );
  const redact = createRedactor(secrets);
  const messages = [
    'POST https://discord-with-a-long-name.example/api/webhooks/1234/abcdefghijklmnop?thread=zyxwvutsrqpon',
    'Unknown token abcdefghijklmnop',
    'Pa55 "word"',
    JSON.stringify({ password: 'Pa55 "word"' }),
    encodeURIComponent('Pa55 "word"'),
    Buffer.from('Pa55 "word"').toString('base64'),
    `AUTH PLAIN ${Buffer.from('\0me\0Pa55 "word"').toString('base64')}`,
  ];
  for (const text of messages) assert.doesNotMatch(redact(text), /abcdefghijklmnop|Pa55|UGE1NS|AG1lAF/, text);
  assert.equal(redact('https://discord-with-a-long-name.example: refused'), 'https://discord-with-a-long-name.example: refused');
});

test('refuses an inline secret without quoting it', () => {
  const loaded = parseConfigText(
    `receivers:
  a: { kind: mail, to: [x@y.example], smtp: { host: h, user: u, password: hunter2 } }
  b: { kind: discord, url: "https://discord.example/hunter2" }
  c: { kind: ntfy, topic: "hunter2!", token: [hunter2] }
  d: { kind: webhook, url: "https://u:hunter2@x.example/", headers: { x: "hunter2\\u0001" } }
  e: hunter2
  f: { kind: gotify, server: hunter2, token: { file: hunter2 } }
  g: { kind: discord, url: { value: hunter2 } }`,
    'config.yaml',
  );
  assert.ok('problems' in loaded);
  assert.ok(loaded.problems.length >= 9);
  for (const { what } of loaded.problems) assert.doesNotMatch(what, /hunter2/);
});

const mistyped: readonly [yaml: string, what: RegExp][] = [
  ['phone: { kind: ntfi, topic: x }', /receivers\.phone\.kind must be one of mail, discord, ntfy, gotify, telegram, webhook/],
  ['phone: { kind: ntfy, topc: x }', /unknown key receivers\.phone\.topc: did you mean receivers\.phone\.topic\?/],
  ['phone: { kind: ntfy, topic: { fil: /x } }', /unknown key receivers\.phone\.topic\.fil: did you mean receivers\.phone\.topic\.file\?/],
  [
    'office: { kind: mail, to: [a@b], smtp: { host: h, prt: 1 } }',
    /unknown key receivers\.office\.smtp\.prt: did you mean receivers\.office\.smtp\.port\?/,
  ],
  ['office: { kind: mail, to: [root], smtp: { host: h } }', /needs full addresses/],
  [
    'office: { kind: mail, to: [a@b], smtp: { host: h, tls: none, user: u, password: { env: P } } }',
    /must not send a password without TLS/,
  ],
  ['hook: { kind: webhook, url: "https://x.example/", template: "{{subjct}}" }', /unknown placeholders: subjct/],
  ['phone: { kind: ntfy, topic: x, severity: err }', /severity must be one of info, warning, error, not "err"/],
];
for (const [yaml, what] of mistyped)
  test(`explains a configuration mistake: ${yaml}`, () => {
    const loaded = parseConfigText(`receivers:\n  ${yaml}`, 'config.yaml');
    assert.ok('problems' in loaded);
    assert.match(loaded.problems.map((problem) => problem.what).join('\n'), what);
  });

const withoutTls: readonly string[] = [
  'home: { kind: ntfy, topic: x, server: "http://n.example", ca_file: /ca }',
  'home: { kind: gotify, server: "http://g.example", token: { env: T }, ca_file: /ca }',
  'home: { kind: webhook, url: "http://w.example/", ca_file: /ca }',
];
for (const yaml of withoutTls)
  test(`reports trusted certificates on a receiver without TLS: ${yaml}`, async () => {
    const { receivers, problems } = await read(`  ${yaml}`, { files: { '/ca': '-----BEGIN CERTIFICATE-----\n' }, env: { T: 'tk_1' } });
    assert.deepEqual(receivers, []);
    assert.deepEqual(problems, [
      { path: ['receivers', 'home', 'ca_file'], what: 'only applies to https, but the address begins with http:' },
    ]);
  });

test('mails root through sendmail by default before and after a run, before its own reboot and at a problem, unless disabled', async () => {
  const none = {
    env: () => undefined,
    credentialsFolder: undefined,
    read: () => Promise.reject(new Error('nothing is read for it')),
    run: readSecretFromCommand,
  };
  const { receivers, problems } = await readSecrets(configSchema.parse({}), none);
  assert.deepEqual(problems, []);
  for (const receiver of receivers) assert.ok(receiver.kind === 'mail' && receiver.smtp === undefined && receiver.to.join() === 'root');
  const isNotified = (message: Parameters<typeof receiverAcceptsMessage>[1]) =>
    receivers.some((receiver) => receiverAcceptsMessage(receiver, message));
  const wanted = notificationKinds.filter((kind) => kind !== 'test' && isNotified({ kind, severity: 'error' }));
  assert.deepEqual([...wanted].sort(), [
    'abandoned',
    'blocked',
    'drained',
    'failed',
    'finished',
    'not-back',
    'paused',
    'planned',
    'unhealthy',
  ]);
  assert.ok(isNotified({ kind: 'reboot', severity: 'info', isOwnReboot: true }));
  assert.ok(!isNotified({ kind: 'reboot', severity: 'info' }));
  assert.ok(isNotified({ kind: 'finished', severity: 'info' }));
  assert.ok(!isNotified({ kind: 'finished', severity: 'info', hadEmptyPlan: true }));
  assert.ok(isNotified({ kind: 'paused', severity: 'info' }));
  assert.deepEqual((await readSecrets(configSchema.parse({ receivers: {} }), none)).receivers, []);
});

test('reports the error of a secret command that fails', async () => {
  const reasons: readonly [command: string, reason: RegExp][] = [
    ['[cat, /nonexistent/token]', /^cat failed: .*No such file or directory$/],
    ['[no-such-program-here]', /^no-such-program-here failed: the program was not found$/],
    ['["true"]', /^the output of true is empty$/],
  ];
  for (const [command, reason] of reasons) {
    const { receivers, problems } = await read(phone(`{ command: ${command} }`));
    assert.deepEqual(receivers, []);
    assert.match(problems.map(({ what }) => what).join(), reason);
  }
});
