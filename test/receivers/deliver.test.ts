import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { createHttpClient } from '../../src/adapters/network/http-client.ts';
import { createMailClient } from '../../src/adapters/network/mail-client.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import type { MailReceiver, NotificationReceiver } from '../../src/model/notifications/receiver.ts';
import { deliverNotification, probeNotificationReceiver, buildNotificationRequest } from '../../src/notifications/delivery.ts';
import { addNotificationLinks } from '../../src/notifications/message-facts.ts';
import { parseTelegramResponse } from '../../src/clients/notifications/telegram.ts';
import { buildEmail } from '../../src/notifications/email.ts';
import { createSimDiscord, createSimGotify, createSimNtfy, createSimTelegram } from '../../sim/services/notification-receivers.ts';
import { createSelfSignedCertificate } from '../builders/certificate.ts';
import { buildMessages } from '../notifications/message-fixtures.ts';
import { untilPaused } from '../report/run-fixtures.ts';
import { httpService } from './http-service.ts';
import { smtpService } from './smtp-service.ts';
import { withPlainText } from '../support/plain-text.ts';

const certificate = createSelfSignedCertificate();
const base = { severity: 'info', about: [] } as const;
const post = { http: createHttpClient(), mail: createMailClient() };

const paused = buildMessages(untilPaused).at(-1);
assert.ok(paused !== undefined);
/** Without paragraphs, as in the outbox of an earlier release, nothing but the client keeps a message within its limits. */
const { plain: _plain, ...message } = paused;

/** Every limit broken at once, in more bytes than characters. */
const huge: NotificationMessage = {
  ...message,
  outcome: 'ü'.repeat(900),
  text: '日本語'.repeat(3000),
  facts: Array.from({ length: 60 }, (_, index) => ({ name: `node ${index} ${'n'.repeat(400)}`, value: '🎉'.repeat(1500) })),
};

describe('Discord', async () => {
  const discord = createSimDiscord('/api/webhooks/1/TOKEN-of-the-channel');
  const service = await httpService(discord.answer);
  after(() => service.close());
  const receiver: NotificationReceiver = {
    ...base,
    name: 'channel',
    kind: 'discord',
    url: `${service.origin}/api/webhooks/1/TOKEN-of-the-channel`,
  };

  test('sends a message as an embed without mentions', async () => {
    assert.deepEqual(await deliverNotification(receiver, { ...message, outcome: '@everyone look' }, post), { kind: 'delivered' });
    assert.match(service.asked.at(-1)?.url ?? '', /\?wait=true$/);
    const kept = discord.kept.at(-1)?.body as { embeds: [{ title: string; color: number; fields: unknown[] }]; allowed_mentions: object };
    assert.equal(kept.embeds[0].title, '@everyone look (homelab)');
    assert.equal(kept.embeds[0].color, 0xe74c3c);
    assert.equal(kept.embeds[0].fields.length, message.facts.length);
    assert.deepEqual(kept.allowed_mentions, { parse: [] });
  });

  test('escapes links, headings and bold text from a machine, and keeps addresses intact', async () => {
    const value = '# [the report](https://evil.example/a_b) **now** `x` <@1>';
    assert.deepEqual(
      await deliverNotification(receiver, { ...message, outcome: value, text: value, facts: [{ name: value, value }] }, post),
      {
        kind: 'delivered',
      },
    );
    const [embed] = (
      discord.kept.at(-1)?.body as { embeds: [{ title: string; description: string; fields: [{ name: string; value: string }] }] }
    ).embeds;
    const plain = '\\# \\[the report\\](https://evil.example/a_b) \\*\\*now\\*\\* \\`x\\` \\<@1>';
    assert.deepEqual([embed.description, embed.fields[0].name, embed.fields[0].value], [plain, plain, plain]);
    assert.equal(embed.title, `${plain} (homelab)`);
  });

  test('delivers a message that exceeds every limit', async () => {
    assert.deepEqual(await deliverNotification(receiver, huge, post), { kind: 'delivered' });
  });

  test('delivers a message without text or facts', async () => {
    assert.deepEqual(await deliverNotification(receiver, { ...message, text: '', facts: [] }, post), { kind: 'delivered' });
  });

  test('sends links as buttons, and omits them if Discord rejects them', async () => {
    const linked = createSimDiscord('/api/webhooks/2/T');
    const its = await httpService(linked.answer);
    const to: NotificationReceiver = { ...receiver, url: `${its.origin}/api/webhooks/2/T` };
    const components = () => (linked.kept.at(-1)?.body as { components?: readonly [{ components: readonly object[] }] }).components;
    assert.deepEqual(await deliverNotification(to, addNotificationLinks(message, 'https://192.0.2.11:8006'), post), { kind: 'delivered' });
    assert.deepEqual(components()?.[0].components, [
      { type: 2, style: 5, label: 'What to do', url: 'https://192.0.2.11:8006/pve-docs/proxroll.html#rejoin.deadline' },
      { type: 2, style: 5, label: 'Shell on pve1', url: 'https://192.0.2.11:8006/#v1:0:=node%2Fpve1:4:=jsconsole' },
    ]);
    assert.deepEqual(await deliverNotification(to, addNotificationLinks(message, 'https://pve1:8006'), post), { kind: 'delivered' });
    assert.equal(components(), undefined);
    await its.close();
  });

  test('waits for the time that the rate limit specifies', async () => {
    service.instead.push({
      status: 429,
      headers: { 'retry-after': '9' },
      body: '{"message":"You are being rate limited.","retry_after":1.337,"global":false}',
    });
    assert.deepEqual(await deliverNotification(receiver, message, post), {
      kind: 'later',
      why: 'answered 429: You are being rate limited.',
      afterMs: 1337,
    });
  });

  test('treats a server error as transient and a deleted webhook as permanent', async () => {
    service.instead.push({ status: 500, headers: {}, body: '<html>Internal Server Error</html>' });
    assert.deepEqual(await deliverNotification(receiver, message, post), { kind: 'later', why: 'answered 500' });
    const gone = { ...receiver, url: `${service.origin}/api/webhooks/1/other` };
    assert.deepEqual(await deliverNotification(gone, message, post), { kind: 'refused', why: 'answered 404: Unknown Webhook, code 10015' });
    assert.equal(await probeNotificationReceiver(gone, post), 'answered 404: this webhook no longer exists');
    assert.equal(await probeNotificationReceiver(receiver, post), undefined);
  });
});

describe('ntfy', async () => {
  const ntfy = createSimNtfy('tk_secret');
  const service = await httpService(ntfy.answer, certificate);
  after(() => service.close());
  const receiver: NotificationReceiver = {
    ...base,
    name: 'phone',
    kind: 'ntfy',
    server: service.origin,
    topic: 'patches',
    token: 'tk_secret',
    click: 'https://pve1.example:8006/',
    trusts: certificate.cert,
  };

  test('delivers a message with its priority, tags and click target', async () => {
    assert.deepEqual(await deliverNotification(receiver, message, post), { kind: 'delivered' });
    const { topic, priority, tags, click } = ntfy.kept.at(-1)?.body as Record<string, unknown>;
    assert.deepEqual(
      { topic, priority, tags, click },
      { topic: 'patches', priority: 5, tags: ['rotating_light', 'proxroll'], click: 'https://pve1.example:8006/' },
    );
    assert.match(ntfy.kept.at(-1)?.text ?? '', /next: look at the console of pve2/);
  });

  test('sends links as buttons, and opens the first on tap when no page is configured', async () => {
    const { click: _, ...plain } = receiver;
    const linked = addNotificationLinks(message, 'https://192.0.2.11:8006');
    const url = 'https://192.0.2.11:8006/pve-docs/proxroll.html#rejoin.deadline';
    for (const [to, opened] of [
      [plain, url],
      [receiver, 'https://pve1.example:8006/'],
    ] as const) {
      assert.deepEqual(await deliverNotification(to, linked, post), { kind: 'delivered' });
      const { click, actions } = ntfy.kept.at(-1)?.body as { click: string; actions: readonly object[] };
      assert.equal(click, opened);
      assert.deepEqual(actions[0], { action: 'view', label: 'What to do', url });
      assert.equal(actions.length, 2);
    }
  });

  test('delivers an oversized message as a normal message', async () => {
    assert.deepEqual(await deliverNotification(receiver, huge, post), { kind: 'delivered' });
    const { message: text } = ntfy.kept.at(-1)?.body as { message: string };
    assert.ok(Buffer.byteLength(text) <= 4095 && text.endsWith('…') && !text.includes('\ufffd'));
  });

  test('cuts a long ASCII message below the size that ntfy takes for an attachment', async () => {
    assert.deepEqual(await deliverNotification(receiver, { ...message, text: 'x'.repeat(9000) }, post), { kind: 'delivered' });
    assert.equal(Buffer.byteLength(ntfy.kept.at(-1)?.text ?? ''), 4095);
  });

  test('treats 429 and 500 as transient and a wrong token as permanent', async () => {
    service.instead.push({ status: 429, headers: {}, body: '{"code":42901,"http":429,"error":"limit reached: too many requests"}' });
    assert.deepEqual(await deliverNotification(receiver, message, post), {
      kind: 'later',
      why: 'answered 429: limit reached: too many requests, code 42901',
    });
    service.instead.push({ status: 500, headers: {}, body: '' });
    assert.equal((await deliverNotification(receiver, message, post)).kind, 'later');
    assert.deepEqual(await deliverNotification({ ...receiver, token: 'tk_wrong' }, message, post), {
      kind: 'refused',
      why: 'answered 401: unauthorized, code 40101',
    });
  });

  test('reports an untrusted certificate and sends nothing', async () => {
    const { trusts: _, ...distrustful } = receiver;
    const before = service.asked.length;
    assert.equal((await deliverNotification(distrustful, message, post)).kind, 'refused');
    assert.match(
      (await probeNotificationReceiver(distrustful, post)) ?? '',
      /^has an untrusted TLS certificate: https:\/\/127\.0\.0\.1:\d+: self.signed certificate/,
    );
    assert.equal(service.asked.length, before);
    assert.equal(await probeNotificationReceiver(receiver, post), undefined);
  });
});

describe('Telegram', async () => {
  const telegram = createSimTelegram('123:ABC-def', '-1001');
  const service = await httpService(telegram.answer);
  after(() => service.close());
  const receiver: NotificationReceiver = {
    ...base,
    name: 'own',
    kind: 'telegram',
    server: service.origin,
    token: '123:ABC-def',
    chatId: '-1001',
  };

  test('delivers a message, and shortens one that exceeds the limit', async () => {
    assert.deepEqual(await deliverNotification(receiver, message, post), { kind: 'delivered' });
    assert.match(telegram.kept.at(-1)?.title ?? '', /paused/);
    assert.deepEqual(await deliverNotification(receiver, { ...message, text: 'word '.repeat(2000) }, post), { kind: 'delivered' });
  });

  test('reports an unknown chat', async () => {
    assert.deepEqual(await deliverNotification({ ...receiver, chatId: '5' }, message, post), {
      kind: 'refused',
      why: 'answered 400: Bad Request: chat not found',
    });
  });

  test('checks the token and the chat without sending a message', async () => {
    const sent = telegram.kept.length;
    assert.equal(await probeNotificationReceiver(receiver, post), undefined);
    assert.equal(await probeNotificationReceiver({ ...receiver, token: '1:x/y?' }, post), 'answered 401: Telegram rejected the bot token');
    assert.match((await probeNotificationReceiver({ ...receiver, chatId: '@other' }, post)) ?? '', /the bot does not know this chat/);
    assert.equal(telegram.kept.length, sent);
  });

  test('retries after the delay that a rate limit names', () => {
    const body = '{"ok":false,"error_code":429,"description":"Too Many Requests","parameters":{"retry_after":7}}';
    assert.deepEqual(parseTelegramResponse({ status: 429, headers: {}, body }), {
      kind: 'later',
      why: 'answered 429: Too Many Requests',
      afterMs: 7000,
    });
  });
});

describe('Gotify', async () => {
  const gotify = createSimGotify('Atoken');
  const service = await httpService(gotify.answer);
  after(() => service.close());
  const receiver: NotificationReceiver = { ...base, name: 'own', kind: 'gotify', server: service.origin, token: 'Atoken' };

  test('delivers a message with its priority and keeps the token out of the URL', async () => {
    assert.deepEqual(await deliverNotification(receiver, message, post), { kind: 'delivered' });
    assert.equal((gotify.kept.at(-1)?.body as { priority: number }).priority, 8);
    assert.doesNotMatch(service.asked.at(-1)?.url ?? '', /Atoken/);
  });

  test('delivers an empty message', async () => {
    const { run: _, ...bare } = message;
    assert.deepEqual(await deliverNotification(receiver, { ...bare, text: '', facts: [] }, post), { kind: 'delivered' });
  });

  test('reports the error of the server for a wrong token', async () => {
    const { kind, why } = (await deliverNotification({ ...receiver, token: 'x' }, message, post)) as { kind: string; why: string };
    assert.equal(kind, 'refused');
    assert.match(why, /^answered 401: Unauthorized, you need to provide a valid access token/);
  });
});

describe('a webhook', async () => {
  const service = await httpService(({ url }) => ({
    status: url.endsWith('/moved') ? 302 : 200,
    headers: { location: 'http://127.0.0.1:9/' },
    body: '',
  }));
  after(() => service.close());
  const receiver = {
    ...base,
    name: 'hook',
    kind: 'webhook',
    url: `${service.origin}/hook`,
    method: 'POST',
    headers: {},
    contentType: 'application/json',
  } as const;

  test('sends the whole message as JSON when there is no template', async () => {
    await deliverNotification(receiver, message, post);
    const body = JSON.parse(service.asked.at(-1)?.body ?? '') as Record<string, unknown>;
    assert.equal(body['subject'], 'paused: pve2 has not rejoined the cluster (homelab)');
    assert.deepEqual(withPlainText(body['facts']), withPlainText(message.facts));
  });

  test('keeps a templated body valid JSON for any message', async () => {
    const hostile = { ...message, outcome: '"}, "x": "\n\\ {{run}}' };
    await deliverNotification(
      { ...receiver, method: 'PUT', headers: { 'x-key': 'k' }, template: '{"text": "{{ subject }}", "level": "{{severity}}"}' },
      hostile,
      post,
    );
    const { method, headers, body } = service.asked.at(-1) ?? {};
    assert.deepEqual(JSON.parse(body ?? ''), { text: '"}, "x": "\n\\ {{run}} (homelab)', level: 'error' });
    assert.deepEqual([method, headers?.['x-key']], ['PUT', 'k']);
  });

  test('encodes a form but not plain text', async () => {
    await deliverNotification(
      { ...receiver, contentType: 'application/x-www-form-urlencoded', template: 'text={{severity}}&c={{cluster}}' },
      { ...message, cluster: 'a&b=c' },
      post,
    );
    assert.equal(service.asked.at(-1)?.body, 'text=error&c=a%26b%3Dc');
    await deliverNotification({ ...receiver, contentType: 'text/plain', template: '{{cluster}}' }, { ...message, cluster: 'a&b' }, post);
    assert.equal(service.asked.at(-1)?.body, 'a&b');
  });

  test('does not follow a redirect', async () => {
    assert.deepEqual(await deliverNotification({ ...receiver, url: `${service.origin}/moved` }, message, post), {
      kind: 'refused',
      why: 'answered 302',
    });
  });
});

describe('mail', () => {
  const login = { user: 'proxroll', password: 'Pa55-of-the-mail' };
  const receiver = (port: number, tls: 'starttls' | 'implicit' | 'none', more: object = {}): MailReceiver => ({
    ...base,
    name: 'office',
    kind: 'mail',
    to: ['admin@example.org', 'second@example.org'],
    from: 'pve@example.org',
    smtp: { host: '127.0.0.1', port, tls, ...(tls === 'none' ? {} : { login, trusts: certificate.cert }), ...more },
  });

  for (const tls of ['starttls', 'implicit', 'none'] as const)
    test(`delivers a mail over ${tls}, as HTML and text`, async () => {
      const server = await smtpService({ tls, certificate, ...(tls === 'none' ? {} : { login }) });
      try {
        assert.equal(await probeNotificationReceiver(receiver(server.port, tls), post), undefined);
        assert.deepEqual(await deliverNotification(receiver(server.port, tls), { ...message, cluster: 'Büro' }, post), {
          kind: 'delivered',
        });
        const [letter] = server.letters;
        assert.ok(letter !== undefined);
        assert.deepEqual([letter.from, letter.to], ['pve@example.org', ['admin@example.org', 'second@example.org']]);
        assert.deepEqual([letter.secure, letter.user], tls === 'none' ? [false, ''] : [true, 'proxroll']);
        assert.match(letter.text, /^Subject: =\?UTF-8\?[QB]\?/m);
        assert.match(letter.text, /^Auto-Submitted: auto-generated\r?$/m);
        assert.match(letter.text, /^Content-Type: multipart\/alternative/m);
        assert.match(letter.text, /^Content-Type: text\/plain; charset=utf-8/m);
        assert.match(letter.text, /^Content-Type: text\/html; charset=utf-8/m);
      } finally {
        await server.close();
      }
    });

  test('sends neither login nor mail to a server without STARTTLS', async () => {
    const server = await smtpService({ tls: 'none', certificate });
    const delivery = await deliverNotification(receiver(server.port, 'starttls'), message, post);
    await server.close();
    assert.equal(delivery.kind, 'refused');
    assert.match(delivery.why, /does not offer TLS with a trusted certificate/);
    assert.equal(server.letters.length, 0);
  });

  test('reports an untrusted certificate', async () => {
    const server = await smtpService({ tls: 'starttls', certificate, login });
    const distrustful = {
      ...receiver(server.port, 'starttls'),
      smtp: { host: '127.0.0.1', port: server.port, tls: 'starttls', login },
    } as const;
    assert.match(
      (await probeNotificationReceiver(distrustful, post)) ?? '',
      /does not offer TLS with a trusted certificate: .*self.signed certificate/,
    );
    await server.close();
  });

  test('reports a wrong password', async () => {
    const server = await smtpService({ tls: 'starttls', certificate, login: { ...login, password: 'other' } });
    assert.match((await probeNotificationReceiver(receiver(server.port, 'starttls'), post)) ?? '', /refused the login/);
    await server.close();
  });

  const codes: readonly [code: number, kind: string][] = [
    [451, 'later'],
    [554, 'refused'],
  ];
  for (const [code, kind] of codes)
    test(`classifies the reply ${code} as ${kind}`, async () => {
      const server = await smtpService({ tls: 'starttls', certificate, login, refuses: code });
      assert.equal((await deliverNotification(receiver(server.port, 'starttls'), message, post)).kind, kind);
      await server.close();
    });

  test('retries an unreachable server later', async () => {
    const server = await smtpService({ tls: 'starttls', certificate });
    await server.close();
    const delivery = await deliverNotification(receiver(server.port, 'starttls'), message, post);
    assert.equal(delivery.kind, 'later');
    assert.match(delivery.why, /cannot be reached/);
  });
});

describe('the sendmail of the node', () => {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-sendmail-'));
  after(() => rmSync(folder, { recursive: true }));
  const program = (name: string, script: string): string => {
    const file = join(folder, name);
    writeFileSync(file, `#!/bin/sh\n${script}\n`);
    chmodSync(file, 0o755);
    return file;
  };
  const receiver: MailReceiver = { ...base, name: 'root', kind: 'mail', to: ['root', 'admin@example.org'] };
  const by = (sendmail: string) => ({ http: post.http, mail: createMailClient(sendmail) });

  test('passes the whole mail on stdin and only addresses as arguments', async () => {
    const keep = program('keep', `printf '%s\\n' "$@" >${folder}/words; cat >${folder}/letter`);
    assert.deepEqual(await deliverNotification(receiver, message, by(keep)), { kind: 'delivered' });
    assert.equal(readFileSync(join(folder, 'words'), 'utf8'), '-i\n-B\n8BITMIME\n-f\nroot@pve1\n--\nroot\nadmin@example.org\n');
    const letter = readFileSync(join(folder, 'letter'), 'utf8');
    assert.match(letter, /^Subject: paused: pve2 has not rejoined the cluster \(homelab\) \[proxroll\]/m);
    assert.match(letter, /^To: root, admin@example\.org$/m);
    assert.doesNotMatch(letter, /\r/);
  });

  test('attaches the report to a mail about a paused run, unless it is too large', async () => {
    const keep = program('keep-all', `cat >${folder}/whole`);
    const letterWith = async (about: NotificationMessage, html: string | undefined): Promise<string> => {
      assert.deepEqual(await deliverNotification(receiver, about, by(keep), () => Promise.resolve(html)), { kind: 'delivered' });
      return readFileSync(join(folder, 'whole'), 'utf8');
    };
    const page = '<!doctype html><title>Übersicht</title>';
    const letter = await letterWith(message, page);
    assert.match(letter, /^Content-Disposition: attachment; filename=proxroll-20261122-0400-3fa9\.html$/m);
    assert.ok(letter.replaceAll('\n', '').includes(Buffer.from(page).toString('base64')));
    assert.match(letter.replaceAll(/=\n/g, ''), /The report is attached/);
    const large = await letterWith(message, 'x'.repeat(5 * 1024 ** 2 + 1));
    assert.doesNotMatch(large, /attachment/);
    assert.match(large.replaceAll(/=\n/g, ''), /The report is too large to attach \(5 MiB\)/);
    assert.doesNotMatch(await letterWith(message, undefined), /attach/);
    assert.doesNotMatch(await letterWith({ ...message, kind: 'reboot' }, page), /attach/);
  });

  const ends: readonly [script: string, kind: string, why: RegExp][] = [
    ['echo "queue is full" >&2; exit 75', 'later', /exit code 75: queue is full/],
    ['exit 67', 'refused', /exit code 67/],
    ['kill -KILL $$', 'later', /: sendmail was killed by SIGKILL$/],
  ];
  for (const [script, kind, why] of ends)
    test(`reports the result of the script: ${script}`, async () => {
      const delivery = await deliverNotification(receiver, message, by(program('fails', script)));
      assert.equal(delivery.kind, kind);
      assert.match('why' in delivery ? delivery.why : '', why);
    });

  test('names the node where it is missing', async () => {
    assert.match((await probeNotificationReceiver(receiver, by(join(folder, 'nothing')))) ?? '', /there is no .*nothing on this node/);
    assert.equal((await deliverNotification(receiver, message, by(join(folder, 'nothing')))).kind, 'refused');
  });
});

test('neutralises active content in a message for every receiver type', () => {
  const odd = 'a\u001b[2J\u202e\u200b\nb';
  const given: NotificationMessage = {
    ...message,
    outcome: odd,
    text: odd,
    facts: [{ name: odd, value: odd }],
    plain: [0, 1].map(() => ({ level: 'urgent', headline: odd, details: [odd], advice: [{ text: odd, command: odd }] })),
  };
  const { subject, text, html } = buildEmail({ to: ['root'] }, given);
  const receivers: readonly Exclude<NotificationReceiver, { kind: 'mail' }>[] = [
    { ...base, name: 'x', kind: 'discord', url: 'https://d.example/api/webhooks/1/T' },
    { ...base, name: 'x', kind: 'ntfy', server: 'https://n.example', topic: 't' },
    { ...base, name: 'x', kind: 'gotify', server: 'https://g.example', token: 't' },
  ];
  const bodies = receivers.map((receiver) => JSON.stringify(JSON.parse(buildNotificationRequest(receiver, given).body ?? '')));
  for (const sent of [subject, text, html, ...bodies]) assert.doesNotMatch(sent, /(?!\n)[\p{Cc}\p{Cf}]|\\u001b/u);
  assert.doesNotMatch(subject, /\n/);
});
