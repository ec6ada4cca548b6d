import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { NotificationReceiver } from '../../src/model/notifications/receiver.ts';
import { buildNodeDownAlertCurlConfig, bundleReceiverCertificates } from '../../src/notifications/delivery.ts';
import { createSimDiscord, createSimGotify, createSimNtfy } from '../../sim/services/notification-receivers.ts';
import { createSelfSignedCertificate } from '../builders/certificate.ts';
import { missing } from '../monitoring/programs.ts';
import { toRunState, untilReboot } from '../report/run-fixtures.ts';
import { httpService } from './http-service.ts';
import { smtpService } from './smtp-service.ts';

const folder = mkdtempSync(join(tmpdir(), 'proxroll-not-back-'));
after(() => rmSync(folder, { recursive: true }));
const base = { severity: 'info', about: [] } as const;
const waitedMs = 50 * 60_000;

/** This is the same call that the guard on a peer node makes. */
function curl(config: string): Promise<{ readonly exit: number | null; readonly said: string }> {
  const file = join(folder, 'config');
  writeFileSync(file, config);
  const child = spawn('curl', ['--config', file]);
  let said = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (said += chunk.toString()));
  return new Promise((resolve) => child.once('exit', (exit) => resolve({ exit, said })));
}

test(
  'a peer must tell every receiver by curl alone, with secrets in no argument and no secret printed',
  { skip: missing('curl') },
  async () => {
    const [discord, ntfy, gotify] = [createSimDiscord('/api/webhooks/1/Token'), createSimNtfy('tk_1'), createSimGotify('Agot')];
    const hook = { answer: () => ({ status: 200, headers: {}, body: 'printed' }) };
    const services = await Promise.all([discord, ntfy, gotify, hook].map(({ answer }) => httpService(answer)));
    const smtp = await smtpService({ tls: 'none', certificate: createSelfSignedCertificate() });
    const [a = '', b = '', c = '', d = ''] = services.map(({ origin }) => origin);
    const receivers: readonly NotificationReceiver[] = [
      { ...base, name: 'channel', kind: 'discord', url: `${a}/api/webhooks/1/Token` },
      { ...base, name: 'phone', kind: 'ntfy', server: b, topic: 'patches', token: 'tk_1' },
      { ...base, name: 'own', kind: 'gotify', server: c, token: 'Agot' },
      {
        ...base,
        name: 'hook',
        kind: 'webhook',
        url: `${d}/x`,
        method: 'PUT',
        headers: { 'x-key': 'a"b\\c' },
        contentType: 'text/plain',
        template: '@{{host}} says\n\t"{{outcome}}"',
      },
      {
        ...base,
        name: 'office',
        kind: 'mail',
        to: ['admin@example.org'],
        from: 'pve@example.org',
        smtp: { host: '127.0.0.1', port: smtp.port, tls: 'none' },
      },
    ];
    // It meets the rate limit first: curl tries again.
    services[1]?.instead.push({ status: 429, headers: { 'retry-after': '1' }, body: '{}' });
    const config = buildNodeDownAlertCurlConfig(receivers, toRunState(untilReboot), 'pve3', waitedMs);
    assert.ok(config !== undefined);
    const { exit, said } = await curl(config);
    assert.equal(exit, 0, said);
    assert.doesNotMatch(said, /Token|tk_1|Agot|printed/);
    for (const { kept } of [discord, ntfy, gotify])
      assert.deepEqual(
        kept.map(({ title }) => title),
        ['pve1 is not back from its reboot (homelab)'],
      );
    const asked = services[3]?.asked[0];
    assert.deepEqual([asked?.method, asked?.headers?.['x-key'], asked?.body], ['PUT', 'a"b\\c', '@pve3 says\n\t"pve1 is not back"']);
    const [letter] = smtp.letters;
    assert.deepEqual(letter?.to, ['admin@example.org']);
    assert.match(letter?.text ?? '', /^Subject: pve1 is not back from its reboot \(homelab\) \[proxroll\]/m);
    assert.match(letter?.text.replaceAll(/=\r?\n/g, '') ?? '', /pve2 is in HA maintenance/);
    await Promise.all([...services, smtp].map((one) => one.close()));
  },
);

test('notifies the other receivers when one rejects the message', { skip: missing('curl') }, async () => {
  const ntfy = createSimNtfy();
  const [gone, there] = [await httpService(() => ({ status: 404, headers: {}, body: '' })), await httpService(ntfy.answer)];
  const config = buildNodeDownAlertCurlConfig(
    [
      { ...base, name: 'channel', kind: 'discord', url: `${gone.origin}/api/webhooks/1/Token` },
      { ...base, name: 'phone', kind: 'ntfy', server: there.origin, topic: 'patches' },
    ],
    toRunState(untilReboot),
    'pve2',
    waitedMs,
  );
  await curl(config ?? '');
  assert.equal(ntfy.kept.length, 1);
  await Promise.all([gone.close(), there.close()]);
});

test('reaches a server whose certificate is in ca_file, and passes on no key from that file', { skip: missing('curl') }, async () => {
  const certificate = createSelfSignedCertificate();
  const smtp = await smtpService({ tls: 'implicit', certificate });
  const server = { host: '127.0.0.1', port: smtp.port, tls: 'implicit', trusts: `${certificate.key}${certificate.cert}` } as const;
  const receivers: readonly NotificationReceiver[] = [{ ...base, name: 'office', kind: 'mail', to: ['admin@example.org'], smtp: server }];
  const [bundle = '', file] = [bundleReceiverCertificates(receivers), join(folder, 'ca')];
  writeFileSync(file, bundle);
  const config = buildNodeDownAlertCurlConfig(receivers, toRunState(untilReboot), 'pve2', waitedMs) ?? '';
  const { said } = await curl(config.replace(/\/run\/proxroll-guard-[\w-]+-ca/, file));
  await smtp.close();
  assert.deepEqual([said, smtp.letters.length, bundle], ['', 1, certificate.cert]);
});

test('writes no file when there are no receivers', () => {
  const state = toRunState(untilReboot);
  assert.equal(buildNodeDownAlertCurlConfig([], state, 'pve2', waitedMs), undefined);
  assert.equal(buildNodeDownAlertCurlConfig([{ ...base, name: 'root', kind: 'mail', to: ['root'] }], state, 'pve2', waitedMs), undefined);
  const strict: NotificationReceiver = {
    ...base,
    about: ['finished'],
    name: 'phone',
    kind: 'ntfy',
    server: 'https://n.example',
    topic: 'x',
  };
  assert.equal(buildNodeDownAlertCurlConfig([strict], state, 'pve2', waitedMs), undefined);
});

test('formats the IPv6 address of a mail server so that curl accepts it', () => {
  const office: NotificationReceiver = {
    ...base,
    name: 'office',
    kind: 'mail',
    to: ['admin@example.org'],
    smtp: { host: '2001:db8::25', port: 25, tls: 'none' },
  };
  assert.match(
    buildNodeDownAlertCurlConfig([office], toRunState(untilReboot), 'pve2', waitedMs) ?? '',
    /^url = "smtp:\/\/\[2001:db8::25\]:25"$/m,
  );
});
