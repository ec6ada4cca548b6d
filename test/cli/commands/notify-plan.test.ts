/** Tests that the plan is sent once, a day before the timer starts the run, and only if there is something to report. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { formatPlainTextBody, formatNotificationSubject, type NotificationMessage } from '../../../src/model/notifications/message.ts';
import type { ShellHooks } from '../../../sim/runtime/shell.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const hourMs = 3_600_000;

interface Told {
  readonly service: SimulatedProgram;
  /** Returns the notifications that were sent since the last call. */
  readonly look: () => Promise<{ readonly said: string; readonly messages: readonly NotificationMessage[] }>;
}

async function cluster(config = '', startsInHours = 24, hooks: ShellHooks[] = []): Promise<Told> {
  const received: NotificationMessage[] = [];
  const service = await SimulatedProgram.make({
    world: presetWorlds['three-nodes'] ?? { nodes: {} },
    ownNode: 'pve1',
    hooks,
    config: `receivers: { us: { kind: mail, to: [root] } }\n${config}`,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  service.caller = 'alice';
  service.nextStartMs = service.clock.now() + startsInHours * hourMs;
  service.onTold = (_, message) => void received.push(message);
  return {
    service,
    look: async () => {
      const { exit, out, err } = await service.calls(['notify', 'plan']);
      assert.equal(exit, Exit.ok, err);
      return { said: out, messages: received.splice(0) };
    },
  };
}

const text = ([message]: readonly NotificationMessage[]) =>
  message === undefined ? '' : `${formatNotificationSubject(message)}\n${formatPlainTextBody(message)}`;
const lines = ([message]: readonly NotificationMessage[]) => message?.facts.length ?? 0;

test('sends a short plan a day before its run, once per date', async () => {
  const { service, look } = await cluster();
  const { messages } = await look();
  assert.equal(
    text(messages),
    `planned for Mon 04:00: 3 nodes (prod)
nodes: pve3, pve2, pve1
reboots: pve3, pve2, pve1
guests down: none
to skip it: proxroll hold default`,
  );
  assert.deepEqual((await look()).messages, []);
  service.nextStartMs = (service.nextStartMs ?? 0) + 20 * 60_000;
  assert.deepEqual((await look()).messages, [], 'another random delay is the same date');
  await service.clock.drive(service.clock.sleep(25 * hourMs), 26 * hourMs);
  service.nextStartMs += 24 * hourMs;
  assert.match(text((await look()).messages), /^planned for Tue 04:20/);
});

const silent: readonly [why: string, config: string, change: (service: SimulatedProgram) => unknown, said: RegExp][] = [
  ['the timer is off', '', (service) => (service.nextStartMs = undefined), /is off/],
  [
    'it is more than a day away',
    '',
    (service) => (service.nextStartMs = service.clock.now() + 25 * hourMs),
    /its plan will be sent a day before/,
  ],
  ['the configuration says so', 'announce_runs: false', () => undefined, /announce_runs/],
  ['the cluster is on hold', '', (service) => service.calls(['hold', '--cluster', '--until', '2026-03-03']), /on hold/],
  ['nothing is to be done', '', (service) => service.runs(), /nothing to do/],
];
for (const [why, config, change, output] of silent)
  test(`sends no notification when ${why}`, async () => {
    const { service, look } = await cluster(config, 23);
    await change(service);
    const { said: answer, messages } = await look();
    assert.match(answer, output);
    assert.deepEqual(
      messages.filter(({ kind }) => kind === 'planned'),
      [],
    );
  });

test('sends the plan when a hold expires before the run', async () => {
  const { service, look } = await cluster();
  await service.calls(['hold', '--cluster', '--until', '2026-03-02']);
  assert.equal((await look()).messages.length, 1);
});

test('with timer: approved-plans, includes a command that approves this plan, and is brief once approved', async () => {
  const { service, look } = await cluster('timer: approved-plans\n');
  const { messages } = await look();
  assert.match(text(messages), /^approval needed before Mon 04:00: 3 nodes/);
  assert.equal(lines(messages), 5);
  const [, digest = ''] = /^to approve it: proxroll approve (\w+)$/m.exec(text(messages)) ?? [];
  assert.equal((await service.calls(['approve', digest])).exit, Exit.ok);
  service.nextStartMs = (service.nextStartMs ?? 0) + 24 * hourMs;
  await service.clock.drive(service.clock.sleep(24 * hourMs), 25 * hourMs);
  assert.equal(
    text((await look()).messages),
    `approved for Tue 04:00: 3 nodes (prod)
This plan was approved by alice on 2026-03-01 04:00.

reboots: pve3, pve2, pve1
guests down: none
to skip it: proxroll hold default`,
  );
  service.startedByTimer = true;
  await service.runs();
  assert.equal(service.world.node('pve3').apt.pending.length, 0);
});

test('highlights what has changed since the approval', async () => {
  const { service, look } = await cluster('timer: approved-plans\n');
  const { out } = await service.calls(['plan']);
  await service.calls(['approve', /--plan (\w+)/.exec(out)?.[1] ?? '']);
  service.world.addGuest(210, { kind: 'lxc', name: 'scratch', on: 'pve3' });
  const { messages } = await look();
  assert.match(
    text(messages),
    /\nleft out: the timer skips .*pve3: the approved plan does not cover this interruption of ct 210 \(scratch\); review and approve/,
  );
  assert.equal(messages[0]?.severity, 'warning');
});

test('reports blockers, but not a maintenance window that is closed only for now', async () => {
  const open = await cluster('windows: [mon 04:00-08:00]\n');
  assert.match(text((await open.look()).messages), /^planned for Mon/);
  const closed = await cluster('windows: [tue 04:00-08:00]\n');
  const { messages } = await closed.look();
  assert.match(text(messages), /^will not start on Mon 04:00: no maintenance window is open when the timer starts the run/);
  assert.equal(lines(messages), 5);
});

test('reports a paused run as a blocker and explains how to resume it', async () => {
  const { service, look } = await cluster('after_first_node: wait\n');
  await service.runs();
  const { messages } = await look();
  const [message] = messages.filter(({ kind }) => kind === 'planned');
  assert.match(message?.outcome ?? '', /^will not start on Mon 04:00: run \S+ is paused$/);
  assert.match(String(message?.facts[0]?.value), /proxroll resume.*proxroll cancel/);
});

test('a run that the timer continues needs no other approval', async () => {
  const { service, look } = await cluster('timer: approved-plans\nafter_first_node: wait\nwindows: [sun 04:00-04:32, mon 04:00-08:00]\n');
  await service.runs();
  await service.clock.drive(service.clock.sleep(hourMs), 2 * hourMs);
  await service.runs();
  assert.match((await service.calls(['status'])).out, /no maintenance window is open/);
  const [message] = (await look()).messages.filter(({ kind }) => kind === 'planned');
  assert.match(message?.outcome ?? '', /^planned for Mon 04:00: /);
});

test('announces a new kernel series although the timer has nothing to do, and offers no approval for it', async () => {
  const received: NotificationMessage[] = [];
  const service = await SimulatedProgram.make({
    world: { nodes: { pve1: { newSeries: '7.0.14-30-pve' } } },
    ownNode: 'pve1',
    config: 'receivers: { us: { kind: mail, to: [root] } }\n',
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  service.nextStartMs = service.clock.now() + 12 * hourMs;
  service.onTold = (_, message) => void received.push(message);
  await service.calls(['notify', 'plan']);
  assert.match(text(received), /^nothing is planned for Sun 16:00, but a new kernel series is available/);
  assert.match(text(received), /pve1 stays on kernel series 6\.14; the timer takes 7\.0 in 60 days/);
  assert.match((await service.calls(['approve', '--yes'])).err, /Nothing was approved/);
  assert.match((await service.calls(['plan'])).out, /pve1 changes from kernel series 6\.14 to 7\.0/);
});

for (const [when, isActiveAtFirst, plans] of [
  ['has started, but has no journal yet', true, false],
  ['starts while the plan is being made', false, true],
] as const)
  test(`postpones the notice if the service ${when}`, async () => {
    let hasPlanned = false;
    let hasEnded = false;
    const systemd: ShellHooks = {
      before: ({ commands }) => {
        hasPlanned ||= commands.some(({ argv }) => argv.includes('apt-get'));
        if (commands[0]?.argv[2] !== 'proxroll.service' || hasEnded || !(isActiveAtFirst || hasPlanned)) return undefined;
        return { do: 'answer', answers: [{ exitCode: 0, stdout: 'ActiveState=active\n', stderr: '' }] };
      },
    };
    const { look } = await cluster('', 24, [systemd]);
    const { said, messages } = await look();
    assert.match(said, /its plan will be sent once the current run has ended/);
    assert.deepEqual([messages, hasPlanned], [[], plans]);
    hasEnded = true;
    assert.match(text((await look()).messages), /^planned for Mon 04:00: 3 nodes/);
  });
