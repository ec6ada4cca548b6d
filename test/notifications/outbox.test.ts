import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimDisk } from '../../sim/runtime/store.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { createOutbox } from '../../src/cli/actions/notifications/outbox-file.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { createRedactor } from '../../src/model/secrets/redact.ts';
import { createNotifier, type Notifier } from '../../src/notifications/notifier.ts';
import { DiskFullError, type StateStore } from '../../src/ports/store.ts';

const hourMs = 3_600_000;

/** The office always works, and the phone begins unreachable. */
class Site {
  readonly clock = new VirtualClock();
  readonly disk = new SimDisk(this.clock);
  readonly arrived: Record<string, string[]> = { office: [], phone: [] };
  readonly errors: unknown[] = [];
  phone: 'delivered' | 'later' | 'refused' | 'hangs' = 'later';
  lastText = '';

  start(messages: readonly Partial<NotificationMessage>[], store: StateStore = this.disk.open()): Notifier {
    const { clock } = this;
    const notifier = createNotifier({
      receivers: ['office', 'phone'].map((name) => ({ name, kind: 'mail', severity: 'info', about: [], to: ['root'] })),
      clock,
      outbox: createOutbox({ store, clock }, createRedactor(['kq7Zr2mw-token']), (error) => this.errors.push(error)),
      deliver: ({ name }, { outcome, text }) => {
        const kind = name === 'phone' ? this.phone : 'delivered';
        if (kind === 'delivered') this.arrived[name]?.push(outcome);
        this.lastText = String(text);
        return kind === 'hangs' ? new Promise(() => undefined) : Promise.resolve({ kind, why: '' });
      },
      onUndelivered: () => undefined,
    });
    for (const more of messages)
      notifier.notify({
        kind: 'finished',
        severity: 'error',
        cluster: '',
        host: 'pve1',
        atMs: clock.now(),
        outcome: 'broken',
        text: '',
        facts: [],
        ...more,
      });
    notifier.resend();
    return notifier;
  }

  run(...messages: readonly Partial<NotificationMessage>[]): Promise<void> {
    return this.clock.drive(this.start(messages).close(45_000));
  }
}

for (const failure of ['later', 'refused', 'hangs'] as const)
  test(`sends a message again, in order and only to the receiver that has missed it (${failure})`, async () => {
    const site = new Site();
    site.phone = failure;
    await site.run({});
    await site.run();
    site.phone = 'delivered';
    await site.run({ outcome: 'resolved' });
    await site.run();
    assert.deepEqual(site.arrived, { office: ['broken', 'resolved'], phone: ['broken', 'resolved'] });
    assert.equal(site.disk.files.has('outbox.json'), false);
  });

test('leaves a message to the process that is sending it, unless that has died', async () => {
  const site = new Site();
  site.phone = 'hangs';
  site.start([{}]);
  await site.clock.pass(60_000);
  site.phone = 'delivered';
  await site.run();
  assert.deepEqual(site.arrived['phone'], []);
  await site.clock.pass(hourMs);
  await site.run();
  assert.deepEqual(site.arrived, { office: ['broken'], phone: ['broken'] });
  assert.match(site.lastText, /^This notification of 2026-.* could not be delivered earlier/);
});

for (const [hours, expected] of [
  [2, ['plan', 'broken']],
  [335, ['broken']],
  [337, []],
] as const)
  test(`keeps ${expected.length} of 3 messages for ${hours} hours`, async () => {
    const site = new Site();
    await site.run({ kind: 'planned', outcome: 'plan' }, { kind: 'drained', outcome: 'safe to work on' }, {});
    await site.clock.pass(hours * hourMs);
    site.phone = 'delivered';
    await site.run();
    assert.deepEqual([site.arrived['phone'], site.disk.files.has('outbox.json')], [expected, false]);
  });

test('keeps 20 messages for a receiver, and an error rather than a success', async () => {
  const site = new Site();
  await site.run({}, ...Array.from({ length: 30 }, (_, index) => ({ severity: 'info' as const, outcome: `${index}` })));
  site.phone = 'delivered';
  await site.run();
  assert.deepEqual([site.arrived['phone']?.length, site.arrived['phone']?.slice(0, 2)], [20, ['broken', '11']]);
});

test('stores no secret, and skips what is damaged', async () => {
  const site = new Site();
  site.disk.files.set('outbox.json', '[{"id');
  await site.run({ outcome: 'got kq7Zr2mw-token' });
  site.disk.files.set('outbox.json', site.disk.files.get('outbox.json')?.replace('[', '[{"id":1},') ?? '');
  site.phone = 'delivered';
  await site.run();
  assert.deepEqual(site.arrived['phone'], ['got [secret]']);
});

test('delivers a message although the disk is full', async () => {
  const site = new Site();
  const store = Object.assign(site.disk.open(), { write: () => Promise.reject(new DiskFullError()) });
  await site.clock.drive(site.start([{}], store).close(45_000));
  assert.deepEqual(site.arrived['office'], ['broken']);
  assert.ok(site.errors[0] instanceof DiskFullError);
});

test('stores a burst of messages with one write, before they have arrived', async (t) => {
  const site = new Site();
  site.phone = 'hangs';
  const store = site.disk.open();
  const write = t.mock.method(store, 'write');
  site.start(
    Array.from({ length: 15 }, (_, index) => ({ outcome: `${index}` })),
    store,
  );
  await site.clock.pass(hourMs);
  // The later writes remove what the office has received.
  assert.ok(write.mock.callCount() <= 3, `${write.mock.callCount()} writes`);
  assert.equal(String(write.mock.calls[0]?.arguments[1]).match(/"receiver":"phone"/g)?.length, 15);
  site.phone = 'delivered';
  await site.run();
  assert.deepEqual([site.arrived['office']?.length, site.arrived['phone']?.length], [15, 15]);
});
