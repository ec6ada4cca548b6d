/** The reference's examples for receivers. */
import assert from 'node:assert/strict';
import {
  createSimDiscord,
  createSimGotify,
  createSimTelegram,
  type SimNotificationReceiver,
} from '../../../sim/services/notification-receivers.ts';
import type { Owner } from './owner.ts';
import { buildServer, getSystem, lastDay, setUp } from './sites.ts';
import type { Story } from './story.ts';

/** A database is not rolled back, so its failure waits for the owner. */
const site = buildServer({ postgres: { losesServices: ['postgresql@17-main.service'] } });

function listKinds({ messages }: Owner, name: string): readonly string[] {
  return [...new Set(messages.flatMap(({ receiver, message }) => (receiver === name ? message.kind : [])))].sort();
}

/** Lists one field of the requests that a service has accepted. */
function listField({ kept }: SimNotificationReceiver, field: string): readonly unknown[] {
  return kept.map(({ body }) => (body as Record<string, unknown>)[field]);
}

const pushTitles = [
  '5 guests will be patched on Tue 03:00 (pve1, nightly)',
  'postgres is down after its update (pve1, nightly)',
  '1 node will be patched on Sun 04:00 (pve1, weekly)',
  'pve1 was patched, but postgres still has a problem (pve1, weekly)',
  'postgres is down after its update (reminder after 7 days) (pve1, nightly)',
];

export const receiverStories: readonly Story[] = [
  {
    page: 'notifications.md',
    title: 'a mailbox gets the kinds that it names, and Gotify and Discord sound only for what is down',
    site,
    async play(owner) {
      const [gotify, discord] = [createSimGotify('AppToken1234567'), createSimDiscord('/api/webhooks/1/webhook-token')];
      owner.program.http.addService('https://gotify.example.org', gotify.answer);
      owner.program.http.addService('https://discord.com', discord.answer);
      owner.secrets.set('/etc/proxroll/secrets/gotify', 'AppToken1234567');
      owner.secrets.set('/etc/proxroll/secrets/discord', 'https://discord.com/api/webhooks/1/webhook-token');
      await setUp(owner);
      for (const number of [1, 3, 5]) await owner.follow(number);
      await owner.waitUntil(lastDay);
      assert.deepEqual(listKinds(owner, 'office'), ['finished', 'problems']);
      assert.deepEqual(
        owner.mails.slice(1).map(({ to, transport }) => [...to, transport.kind]),
        Array(3).fill(['admin@example.org', 'sendmail']),
      );
      for (const { kept } of [gotify, discord])
        assert.deepEqual(
          kept.map(({ title }) => title),
          pushTitles,
        );
      assert.deepEqual(listField(gotify, 'priority'), [2, 8, 2, 2, 8]);
      // This flag of Discord's suppresses the notification.
      assert.deepEqual(listField(discord, 'flags'), [4096, undefined, 4096, 4096, undefined]);
    },
  },
  {
    page: 'notifications.md',
    title: 'mail goes through the server, Telegram sounds for what is down, and a webhook also gets a routine night',
    site,
    async play(owner) {
      const telegram = createSimTelegram('123456:bot-token', '123456789');
      const posts: Readonly<Record<string, string>>[] = [];
      owner.program.http.addService('https://api.telegram.org', telegram.answer);
      owner.program.http.addService('https://chat.example.org', ({ method, body = '' }) => {
        if (method === 'POST') posts.push(JSON.parse(body) as Record<string, string>);
        return { status: 200, headers: {}, body: 'ok' };
      });
      owner.secrets.set('/etc/proxroll/secrets/smtp', 'smtp-password');
      owner.secrets.set('/etc/proxroll/secrets/telegram', '123456:bot-token');
      owner.secrets.set('/etc/proxroll/secrets/chat', 'https://chat.example.org/hooks/webhook-token');
      await setUp(owner);
      for (const number of [2, 4, 6]) await owner.follow(number);
      await owner.waitUntil(lastDay - 1);
      owner.repositories.publishSecurityFix('libexpat1', [getSystem(owner, 'pihole')]);
      await owner.waitUntil(lastDay);
      const mails = owner.mails.slice(1);
      const smtp = {
        kind: 'smtp',
        host: 'mail.example.org',
        port: 587,
        tls: 'starttls',
        login: { user: 'pve', password: 'smtp-password' },
      };
      assert.deepEqual(
        mails.map(({ to, transport }) => [to, transport]),
        Array(5).fill([['admin@example.org'], smtp]),
      );
      assert.deepEqual(
        mails.map(({ attached }) => attached !== undefined),
        [false, true, false, true, false],
      );
      assert.deepEqual(
        telegram.kept.map(({ title }) => title),
        pushTitles,
      );
      assert.deepEqual(listField(telegram, 'disable_notification'), [true, false, true, true, false]);
      assert.deepEqual([...new Set(posts.flatMap((post) => Object.keys(post)))], ['text']);
      assert.deepEqual(listKinds(owner, 'chat'), ['finished', 'planned', 'problems', 'reboot', 'started']);
      assert.match(posts.at(-2)?.['text'] ?? '', /^started: 1 guest \(pve1, nightly\)\n/);
      assert.match(posts.at(-1)?.['text'] ?? '', /^1 guest patched \(pve1, nightly\)\n[^]*^ct 101 \(pihole\): done/m);
    },
  },
];
