import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import type { NotificationReceiver } from '../../src/model/notifications/receiver.ts';
import type { Mailer } from '../../src/ports/mail.ts';
import { deliverNotification } from '../../src/notifications/delivery.ts';
import { createNotifier, type UndeliveredNotification } from '../../src/notifications/notifier.ts';
import { SimHttp, type HttpFault } from '../../sim/runtime/http.ts';
import { createSimDiscord, createSimNtfy } from '../../sim/services/notification-receivers.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';

const noMail: Mailer = { send: () => Promise.reject(new Error('no mail here')), probe: () => Promise.resolve() };

function message(more: Partial<NotificationMessage> = {}): NotificationMessage {
  return {
    kind: 'paused',
    severity: 'error',
    cluster: 'homelab',
    host: 'pve1',
    atMs: 0,
    outcome: 'run paused',
    text: '',
    facts: [],
    ...more,
  };
}

const phone: NotificationReceiver = {
  name: 'phone',
  kind: 'ntfy',
  severity: 'info',
  about: [],
  server: 'https://ntfy.example',
  topic: 'patches',
};
const channel: NotificationReceiver = {
  name: 'channel',
  kind: 'discord',
  severity: 'info',
  about: [],
  url: 'https://discord.example/api/webhooks/1/abc',
};

function scene(receivers: readonly NotificationReceiver[] = [phone, channel]) {
  const clock = new VirtualClock();
  const ntfy = createSimNtfy();
  const discord = createSimDiscord('/api/webhooks/1/abc');
  const http = new SimHttp(clock, { 'https://ntfy.example': ntfy.answer, 'https://discord.example': discord.answer });
  const lost: UndeliveredNotification[] = [];
  const tells = createNotifier({
    receivers,
    clock,
    deliver: (receiver, output) => deliverNotification(receiver, output, { http, mail: noMail }),
    onUndelivered: (one) => lost.push(one),
  });
  const sentTo = (origin: string): readonly number[] =>
    http.sent.flatMap(({ atMs, request }) => (request.url.startsWith(origin) ? [Math.round((atMs - clock.startMs) / 1000)] : []));
  return { clock, http, ntfy, discord, lost, tells, sentTo };
}

test('notifies every receiver without blocking', async () => {
  const { clock, tells, ntfy, discord, lost } = scene();
  tells.notify(message());
  assert.equal(clock.elapsed(), 0);
  await clock.drive(tells.close(60_000));
  assert.deepEqual([ntfy.kept.length, discord.kept.length, lost.length], [1, 1, 0]);
  assert.ok(clock.elapsed() < 1000);
});

const passing: readonly [what: string, faults: readonly HttpFault[], attemptsAtS: readonly number[]][] = [
  ['is overloaded', [{ answers: { status: 500, headers: {}, body: '' } }, { answers: { status: 503, headers: {}, body: '' } }], [0, 5, 35]],
  ['cannot be reached', [{ fails: 'unreachable' }], [0, 5]],
  ['does not answer', [{ fails: 'no-answer' }], [0, 15]],
  [
    'asks for 60 s of patience in its body',
    [{ answers: { status: 429, headers: { 'retry-after': '1' }, body: '{"retry_after": 60.4}' } }],
    [0, 61],
  ],
  ['asks for patience beyond all measure', [{ answers: { status: 429, headers: {}, body: '{"retry_after": 86400}' } }], [0, 300]],
];
for (const [what, faults, attemptsAtS] of passing)
  test(`retries a receiver that ${what}, and notifies another meanwhile`, async () => {
    const { clock, http, tells, discord, ntfy, lost, sentTo } = scene();
    http.fault('https://discord.example', ...faults);
    tells.notify(message());
    await clock.drive(tells.close(3_600_000));
    assert.deepEqual(sentTo('https://discord.example'), attemptsAtS);
    assert.deepEqual(sentTo('https://ntfy.example'), [0]);
    assert.deepEqual([discord.kept.length, ntfy.kept.length, lost.length], [1, 1, 0]);
  });

test('does not retry a rejected message, and reports it as lost', async () => {
  const { clock, http, tells, lost, sentTo } = scene([channel]);
  http.fault('https://discord.example', { answers: { status: 404, headers: {}, body: '{"message": "Unknown Webhook", "code": 10015}' } });
  tells.notify(message());
  await clock.drive(tells.close(60_000));
  assert.deepEqual(sentTo('https://discord.example'), [0]);
  assert.deepEqual(
    lost.map(({ receiver, attempts, why }) => [receiver.name, attempts, why]),
    [['channel', 1, 'answered 404: Unknown Webhook, code 10015']],
  );
});

test('gives up on an unavailable receiver after four attempts and reports the last error', async () => {
  const { clock, http, tells, lost, sentTo } = scene([phone]);
  http.fault('https://ntfy.example', ...Array<HttpFault>(9).fill({ fails: 'unreachable' }));
  tells.notify(message());
  await clock.drive(tells.close(3_600_000));
  assert.deepEqual(sentTo('https://ntfy.example'), [0, 5, 35, 155]);
  assert.deepEqual(
    lost.map(({ attempts, why }) => [attempts, why]),
    [[4, 'https://ntfy.example: connect ECONNREFUSED, ECONNREFUSED']],
  );
});

test('waits a limited time for messages at the end of a run, and reports each undelivered one', async () => {
  const { clock, http, tells, lost } = scene([phone]);
  http.fault('https://ntfy.example', ...Array<HttpFault>(9).fill({ fails: 'unreachable' }));
  tells.notify(message({ outcome: 'first' }));
  tells.notify(message({ outcome: 'second' }));
  await clock.drive(tells.close(20_000));
  assert.equal(clock.elapsed(), 20_000);
  assert.deepEqual(
    lost.map(({ message: said }) => said.outcome),
    ['first', 'second'],
  );
});

test('delivers messages to a receiver in order', async () => {
  const { clock, http, tells, ntfy } = scene([phone]);
  http.fault('https://ntfy.example', { fails: 'unreachable' });
  for (const outcome of ['one', 'two', 'three']) tells.notify(message({ outcome }));
  await clock.drive(tells.close(60_000));
  assert.deepEqual(
    ntfy.kept.map(({ title }) => title),
    ['one (homelab)', 'two (homelab)', 'three (homelab)'],
  );
});

test('delivers a whole burst despite the rate limit', async () => {
  const { clock, tells, discord, lost, sentTo } = scene([channel]);
  for (let index = 0; index < 12; index++) tells.notify(message({ outcome: `message ${index}` }));
  await clock.drive(tells.close(600_000));
  assert.equal(discord.kept.length, 12);
  assert.equal(lost.length, 0);
  assert.ok(sentTo('https://discord.example').length > 12);
});

test('filters messages for a receiver by severity and kind', async () => {
  const strict: NotificationReceiver = { ...phone, name: 'picky', severity: 'warning', about: ['paused', 'reboot'] };
  const { clock, tells, ntfy } = scene([strict]);
  tells.notify(message({ kind: 'finished', severity: 'error', outcome: 'of another kind' }));
  tells.notify(message({ kind: 'reboot', severity: 'info', outcome: 'not severe enough' }));
  tells.notify(message({ kind: 'paused', severity: 'warning', outcome: 'wanted' }));
  tells.notify(message({ kind: 'test', severity: 'info', outcome: 'a test goes to everybody' }));
  await clock.drive(tells.close(60_000));
  assert.deepEqual(
    ntfy.kept.map(({ title }) => title),
    ['wanted (homelab)', 'a test goes to everybody (homelab)'],
  );
});

test('reports a bug in delivery instead of throwing', async () => {
  const clock = new VirtualClock();
  const lost: UndeliveredNotification[] = [];
  const customNotifier = createNotifier({
    receivers: [phone],
    clock,
    deliver: () => Promise.reject(new Error('a defect')),
    onUndelivered: (one) => lost.push(one),
  });
  customNotifier.notify(message());
  await clock.drive(customNotifier.close(1000));
  assert.deepEqual(
    lost.map(({ why }) => why),
    ['the notification could not be sent: a defect'],
  );
});

test('bounds the queue of a receiver that is unavailable for a whole run', async () => {
  const { clock, tells, lost } = scene([{ ...phone, server: 'https://nowhere.example' }]);
  for (let index = 0; index < 80; index++) tells.notify(message({ outcome: `message ${index}` }));
  assert.equal(lost.length, 29);
  await clock.drive(tells.close(1000));
  assert.equal(lost.length, 80);
});
