import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../src/config/schema.ts';
import { getPushPriority, formatPlainTextBody, formatNotificationSubject } from '../../src/model/notifications/message.ts';
import { receiverAcceptsMessage } from '../../src/model/notifications/receiver.ts';
import { buildNodeDownNotification } from '../../src/notifications/run-messages.ts';
import { buildEmail } from '../../src/notifications/email.ts';
import { createSimDiscord, createSimNtfy } from '../../sim/services/notification-receivers.ts';
import { buildMessages } from './message-fixtures.ts';
import { began, at, toRunState, untilFinished, untilPaused, untilReboot, type TimedEvent, withIdentities } from '../report/run-fixtures.ts';
import { buildNotificationRequest } from '../../src/notifications/delivery.ts';
import { getHeadline, toReadableNotification } from '../../src/model/notifications/layout.ts';
import { describePause } from '../../src/notifications/plain/pause.ts';
import { describeResult } from '../../src/notifications/plain/result.ts';
import { buildRunBlockedNotification } from '../../src/notifications/blocked-messages.ts';
import type { RunState } from '../../src/engine/journal/run-state.ts';

function received(reported: readonly TimedEvent[]): readonly string[] {
  return buildMessages(reported).map((message) => `${message.severity} ${message.kind} | ${formatNotificationSubject(message)}`);
}

test('notifies only at the start, before each reboot and at the end of a run', () => {
  assert.deepEqual(received(untilFinished), [
    'info started | started: 2 nodes (homelab)',
    'info reboot | pve2 is about to reboot (homelab)',
    'warning finished | 2 nodes patched, 1 warning (homelab)',
  ]);
});

test("by default notifies root of the end, failures first, but not of the start or of another node's reboot", () => {
  const receivers = Object.values(configSchema.parse({}).receivers);
  const left = ['apt-get dist-upgrade failed'];
  const failed: TimedEvent = [
    402,
    { type: 'node.done', machine: 'ct 111 (shop)', stage: 'guests', packages: 0, rebooted: false, failed: true, left },
  ];
  const machines = [{ stage: 'guests', machine: 'ct 111 (shop)', steps: [], plannedWork: ['3 packages'] }];
  const reported = [...untilFinished.slice(0, -1), failed, ...untilFinished.slice(-1)].map(([seconds, event]): TimedEvent => [
    seconds,
    event.type === 'plan.made' ? { ...event, plan: { ...event.plan, machines } } : event,
  ]);
  const mails = buildMessages(reported).filter((message) => receivers.some((receiver) => receiverAcceptsMessage(receiver, message)));
  assert.deepEqual(mails.map(formatNotificationSubject), ['ct 111 (shop) failed, 2 nodes patched, 1 warning (homelab)']);
});

test('names skipped machines in the subject of the final message', () => {
  const reported = untilFinished.map(([seconds, event]): TimedEvent => {
    if (event.type !== 'plan.made') return [seconds, event];
    return [seconds, { ...event, plan: { ...event.plan, skippedMachines: [{ subject: 'nas', why: 'cannot connect: no route to host' }] } }];
  });
  assert.equal(received(reported).at(-1), 'warning finished | 2 nodes patched, nas skipped, 1 warning (homelab)');
});

const condition = {
  bootId: 'b2',
  release: '9.1.2',
  pools: 'healthy',
  root: '62 GiB of 94 GiB free',
  storages: 'local: 60 GiB of 94 GiB free',
};
const baseline = {
  bootId: 'b2',
  failedUnits: [],
  activeServices: [],
  storages: [],
  kernel: '6.14.5-pve',
  pveVersion: 'pve-manager/9.0.10/abc',
};

/** With what a release of today remembers of the node. @param guests that left it besides */
const beforeReboot = (guests = 0): readonly TimedEvent[] =>
  untilReboot.flatMap(([seconds, event]): TimedEvent[] => {
    if (event.type === 'steps.planned' && event.wave === 'before:pve2') return [[seconds, { ...event, before: baseline }]];
    if (event.type !== 'step.started' || event.step !== 'pve/pve2/reboot') return [[seconds, event]];
    const away = Array.from({ length: guests }, (_, index): TimedEvent => {
      const title = `vm ${1000 + index} (a-guest-with-a-long-name-${index})`;
      return [
        seconds,
        { type: 'change.made', change: { kind: 'guest-moved', vmid: 1000 + index, guest: 'qemu', title, home: 'pve2', to: 'pve3' } },
      ];
    });
    const stopped: TimedEvent = [
      seconds,
      { type: 'change.made', change: { kind: 'guest-stopped', vmid: 108, guest: 'qemu', title: 'vm 108 (license)', home: 'pve2' } },
    ];
    return [...away, stopped, [seconds, { ...event, remembered: condition }]];
  });

test('includes the essential details in the message before a reboot', () => {
  const reboot = buildMessages(beforeReboot()).at(-1);
  assert.deepEqual(
    reboot?.facts.map(({ name, value }) => `${name}: ${value}`),
    [
      'why: kernel 6.14.8-pve is installed, 6.14.5-pve is running',
      'Proxmox VE: 9.0.10 → 9.1.2',
      'kernel: 6.14.5-pve → 6.14.8-pve',
      'ZFS pools: healthy',
      'storages: local: 60 GiB of 94 GiB free',
      'root file system: 62 GiB of 94 GiB free',
      'packages: 2 installed, 2 of them security: proxmox-kernel-6.14.8-pve 6.14.8-1, openssl 3.5.1-1+deb13u1',
      'guest: vm 101 (db) is away from pve2, on pve3',
      'guest: vm 108 (license) is stopped on pve2',
    ],
  );
});

test('sends the available details for a journal from an early release', () => {
  const reboot = buildMessages(untilReboot).at(-1);
  assert.equal(reboot?.kind, 'reboot');
  assert.deepEqual(
    reboot.facts.map(({ name }) => name),
    ['why', 'kernel', 'packages', 'guest'],
  );
});

test('fits hundreds of guests into phone and chat messages, and names each in the mail', () => {
  const reboot = buildMessages(beforeReboot(300)).at(-1);
  assert.ok(reboot !== undefined);
  const base = { name: 'x', severity: 'info', about: [] } as const;
  const ntfy = createSimNtfy();
  assert.equal(
    ntfy.answer(buildNotificationRequest({ ...base, kind: 'ntfy', server: 'https://n.example', topic: 't' }, reboot), 0).status,
    200,
  );
  const discord = createSimDiscord('/api/webhooks/1/T');
  assert.equal(
    discord.answer(buildNotificationRequest({ ...base, kind: 'discord', url: 'https://d.example/api/webhooks/1/T' }, reboot), 0).status,
    200,
  );
  for (const text of [ntfy.kept[0]?.text ?? '', JSON.stringify(discord.kept[0]?.body)]) {
    assert.match(text, /and 299 others run on other nodes/);
    assert.match(text, /license will be down during the reboot/);
    assert.doesNotMatch(text, /…/);
  }
  assert.ok((ntfy.kept[0]?.text.length ?? 0) < 600);
  const { text, html } = buildEmail({ to: ['root'] }, reboot);
  for (const letter of [text, html]) assert.ok(letter.includes('a-guest-with-a-long-name-299'));
});

test('notifies again when a postponed reboot goes ahead', () => {
  const held: TimedEvent = [
    201,
    { type: 'run.paused', code: 'check.blocked', step: 'pve/pve2/reboot', headline: 'held', evidence: '', advice: '' },
  ];
  const late: TimedEvent = [
    201,
    { type: 'run.paused', code: 'reboot.deadline', step: 'pve/pve2/reboot', headline: 'not back', evidence: '', advice: '' },
  ];
  const resumed: TimedEvent = [900, { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: '0.1.0' }];
  const acting: TimedEvent = [901, { type: 'step.acting', step: 'pve/pve2/reboot' }];
  assert.deepEqual(
    buildMessages([...untilReboot, held, resumed, acting]).map(({ kind }) => kind),
    ['started', 'reboot', 'paused', 'reboot'],
  );
  assert.deepEqual(
    buildMessages([...untilReboot, late, resumed]).map(({ kind }) => kind),
    ['started', 'reboot', 'paused'],
  );
});

test('includes the location, evidence, next step and temporary changes in a pause message', () => {
  const paused = buildMessages(untilPaused).at(-1);
  assert.ok(paused !== undefined);
  assert.equal(paused.severity, 'error');
  assert.equal(
    `${formatNotificationSubject(paused)}\n\n${formatPlainTextBody(paused)}`,
    `paused: pve2 has not rejoined the cluster (homelab)

The run is paused and is waiting for you. For details, run: proxroll explain rejoin.deadline

seen: 2 of 3 members present after 20 min
next: look at the console of pve2, then: proxroll resume
pve2: paused at rejoin, 4 of 7 steps done, packages installed, rebooted
pve1: waiting
temporary change: pve2 is in HA maintenance; by hand: ha-manager crm-command node-maintenance disable pve2
temporary change: vm 101 (db) is away from pve2, on pve3; by hand: on pve3: qm migrate 101 pve2 --online 1

run 20261122-0400-3fa9`,
  );
});

test('lists the updates of each machine, remaining work and findings in the final message', () => {
  const finished = buildMessages(untilFinished).at(-1);
  assert.deepEqual(
    finished?.facts.map(({ name, value }) => `${name}: ${value}`),
    [
      'pve2: done, 2 packages, rebooted, 6 min 30 s',
      'pve1: work remaining, 2 packages, not rebooted; remaining: a reboot is due and was left, because reboot is set to never',
      'remaining: pve3: nothing pending, no reboot due',
      'warning: pve1: postfix.service has failed since the upgrade; next: journalctl -u postfix on pve1',
    ],
  );
});

test('lists the planned packages, reboots and exclusions in the start message', () => {
  const [started] = buildMessages(untilFinished);
  assert.deepEqual(started?.facts[0], {
    name: 'pve2',
    value: '2 packages, 2 of them security; reboot: kernel 6.14.8-pve will be installed, 6.14.5-pve is running',
  });
  assert.deepEqual(started?.facts.at(-1), { name: 'not planned: pve3', value: 'nothing pending, no reboot due' });
});

test('sends no urgent alert for a requested pause', () => {
  const last = untilPaused.at(-1);
  assert.ok(last !== undefined && last[1].type === 'run.paused');
  const asked: TimedEvent = [last[0], { ...last[1], code: 'asked' }];
  assert.equal(buildMessages([...untilPaused.slice(0, -1), asked]).at(-1)?.severity, 'info');
});

test('notifies only at the end when the plan is empty', () => {
  const empty: readonly TimedEvent[] = [
    ...untilFinished.slice(0, 1),
    [1, { type: 'plan.made', plan: { takenAtMs: 0, nodePlans: [], skippedMachines: [] } }],
    [2, { type: 'run.finished', patched: [], left: [] }],
  ];
  assert.deepEqual(received(empty), ['info finished | nothing to do (homelab)']);
});

test('lists every reason that blocks a run', () => {
  const finding = { check: 'quorum', subject: 'cluster', headline: 'no quorum', evidence: '1 of 3', advice: 'bring pve3 back' } as const;
  const message = buildRunBlockedNotification({ cluster: 'homelab', host: 'pve1' }, 0, [
    { ...finding, severity: 'blocker' },
    { ...finding, severity: 'warning', headline: 'not this one' },
  ]);
  assert.equal(formatNotificationSubject(message), 'not started: no quorum (homelab)');
  assert.match(formatPlainTextBody(message), /cluster: no quorum; 1 of 3; bring pve3 back/);
  assert.doesNotMatch(formatPlainTextBody(message), /not this one/);
});

test('names the node that has not come back and the peer that reports it', () => {
  const message = buildNodeDownNotification(toRunState(untilPaused), 'pve3', 50 * 60_000);
  assert.equal(formatNotificationSubject(message), 'pve1 is not back (homelab)');
  assert.match(String(message.text), /within 50 min/);
});

test('names the node when the cluster is not known yet', () => {
  assert.equal(formatNotificationSubject({ cluster: '', host: 'pve1', outcome: 'test message' }), 'test message (pve1)');
});

test('starts a mail subject with the outcome, names the cluster, and keeps HTML and text equal', () => {
  const [message] = buildMessages(untilPaused).slice(-1);
  assert.ok(message !== undefined);
  const letter = buildEmail(
    { to: ['root'] },
    { ...message, plain: [...(message.plain ?? []), { level: 'important', headline: 'odd <b>', details: ['a & "b"'] }], atMs: at(1520) },
  );
  assert.equal(letter.subject, 'pve2 has not rejoined the cluster, so patching waits for you (homelab) [proxroll]');
  assert.equal(letter.from, 'proxroll <root@pve1>');
  assert.match(letter.html, /odd &lt;b&gt;\.<\/b> a &amp; &quot;b&quot; </);
  // Nothing is loaded from elsewhere, and nothing runs.
  assert.doesNotMatch(letter.html, /<script|<img|<link|url\(|href=/);
  const toWords = (text: string): string => text.replaceAll(/<[^>]*>/g, ' ').replaceAll(/[\s;,]+/g, ' ');
  assert.match(
    letter.text,
    /Look at the console of pve2, then:\n {4}proxroll resume\n[^]*still in place until the run goes on\.[^]* {4}proxroll changes\n/,
  );
  for (const line of letter.text.split('\n').filter((one) => !one.startsWith('odd')))
    assert.ok(toWords(letter.html).includes(toWords(line)), line);
});

test('prevents header injection through a line break', () => {
  const [message] = buildMessages(untilFinished);
  assert.ok(message !== undefined);
  assert.doesNotMatch(
    buildEmail({ to: ['root'] }, { ...message, plain: [{ level: 'urgent', headline: 'x\r\nBcc: someone@example.org' }] }).subject,
    /[\r\n]/,
  );
});

for (const [code, awaitsLateNode, headline, priority] of [
  ['upgrade.failed', false, 'pve2 is stuck, so patching waits for you', 'top'],
  ['reboot.deadline', true, 'pve2 is stuck', 'top'],
  ['window.closed', false, 'Patching is paused until the next maintenance window', 'normal'],
] as const)
  test(`heads the pause ${code} with "${headline}"`, () => {
    const events: readonly TimedEvent[] = [began, [9, { type: 'run.paused', code, headline: 'pve2 is stuck', evidence: '', advice: '' }]];
    const message = { ...(buildMessages(events).at(-1) ?? assert.fail()), plain: describePause(toRunState(events), awaitsLateNode) };
    assert.deepEqual([getHeadline(message), getPushPriority(message)], [headline, priority]);
  });

test('keeps a lock, a temporary change and a cut-off transfer in a push', () => {
  const warning = { subject: 'vm 120 (nas)', advice: '', atMs: 0 };
  const warnings = [
    { ...warning, headline: 'it has an encrypted disk', needsUnlock: true },
    { ...warning, headline: 'its restart has cut off a transfer' },
  ] as const;
  const plain = describeResult(
    withIdentities<RunState>({ ...toRunState(untilFinished), warnings, temporaryChanges: [{ kind: 'noout', node: 'pve2' }] }),
    [],
  );
  const { outcome, text } = toReadableNotification({ ...(buildMessages(untilFinished).at(-1) ?? assert.fail()), plain }, 'push');
  assert.equal(outcome, 'nas needs you to unlock it');
  assert.match(String(text), /You must undo 1 temporary change by hand\.[^]*On nas, its restart has cut off a transfer\./);
});
