/** A receiver that has failed for a day is an open problem, with the whole program. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOpenProblems } from '../../src/engine/records/record-store.ts';
import { applyDeliveryAttempt, type ReceiverHealth } from '../../src/model/notifications/receiver-health.ts';
import { MailError, type MailMessage } from '../../src/ports/mail.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { buildContainer, securityFix } from '../engine/records/nightly-site.ts';

const hourMs = 3_600_000;
const office = 'office: { kind: mail, to: [me@example.org] }';
const phone = "phone: { kind: ntfy, topic: simulated-topic-0123456789, server: 'https://ntfy.example.org', severity: warning }";

function formatConfig(...receivers: readonly string[]): string {
  return `time_zone: UTC\nguests.patch: { wiki: true }\nreceivers: { ${receivers.join(', ')} }\n`;
}

/** The office's server refuses the login, and a run has just ended. */
async function createSite(...receivers: readonly string[]) {
  const server = { isUp: false };
  const [pushes, rootMails]: [string[], string[]] = [[], []];
  const send = ({ to, subject }: MailMessage): Promise<void> => {
    if (to.includes('root')) return Promise.resolve(void rootMails.push(subject));
    return server.isUp ? Promise.resolve() : Promise.reject(new MailError('login', '535 authentication failed'));
  };
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {} },
      storages: { zfs: { type: 'zfspool', content: 'images,rootdir' } },
      guests: { 110: buildContainer('wiki', { pending: [securityFix] }) },
    },
    ownNode: 'pve1',
    config: formatConfig(...receivers),
    mail: { send, probe: () => Promise.resolve() },
    services: {
      'https://ntfy.example.org': ({ body = '{}' }) => {
        const { title, message } = JSON.parse(body) as Record<string, string>;
        pushes.push(`${title}\n${message}`);
        return { status: 200, headers: {}, body: '{}' };
      },
    },
  });
  await program.runs();
  const refreshAfter = (hours: number) => program.clock.pass(hours * hourMs).then(() => program.calls(['updates', '--refresh']));
  const listProblems = async () => (await readOpenProblems(program.disk.open())).map(({ machine, kind }) => `${machine}/${kind}`);
  return { program, server, pushes, rootMails, refreshAfter, listProblems };
}

test('status, the metrics and the other receivers show a receiver that has failed for a day, until it works', async () => {
  const { program, server, pushes, rootMails, refreshAfter, listProblems } = await createSite(office, phone);
  await refreshAfter(23);
  assert.deepEqual(await listProblems(), []);
  await refreshAfter(2);
  const status = await program.calls(['status']);
  assert.equal(status.exit, 6);
  assert.match(
    status.out,
    /^Notifications are not being delivered\.[^]*receiver office is not getting its notifications[^]*refused the login/,
  );
  assert.match((await program.calls(['metrics'])).out, /^proxroll_problem_since\S+machine="receiver office",kind="receiver"/m);
  await refreshAfter(24);
  await refreshAfter(24);
  assert.equal(pushes.length, 1);
  assert.match(
    pushes[0] ?? '',
    /^receiver office is not getting its notifications[^]*535 authentication failed[^]*\n {4}proxroll notify test/,
  );
  await refreshAfter(6 * 24);
  assert.match(pushes[1] ?? '', /^receiver office is not getting its notifications \(reminder after 9 days\)/);
  server.isUp = true;
  await refreshAfter(24);
  assert.deepEqual(await listProblems(), []);
  await refreshAfter(24);
  assert.match(pushes[2] ?? '', /^receiver office is no longer failing/);
  assert.deepEqual([pushes.length, rootMails], [3, []]);
});

for (const [repair, receivers] of [
  ['is repaired', [office, phone]],
  ['is removed', [phone]],
] as const)
  test(`the advised test ends the problem of a receiver that ${repair}`, async () => {
    const { program, server, refreshAfter, listProblems } = await createSite(office, phone);
    await refreshAfter(25);
    await program.calls(['notify', 'test']);
    assert.deepEqual(await listProblems(), ['receiver office/receiver']);
    server.isUp = true;
    program.config = formatConfig(...receivers);
    await program.calls(['notify', 'test']);
    assert.deepEqual(await listProblems(), []);
  });

test('a failed test opens the problem of its receiver at once', async () => {
  const { program, listProblems } = await createSite(office, phone);
  await program.calls(['notify', 'test']);
  assert.deepEqual(await listProblems(), ['receiver office/receiver']);
  assert.match((await program.calls(['status'])).out, /receiver office is not getting its notifications[^]*refused the login/);
});

test('root gets a weekly mail if the only receiver fails, until messages are turned off', async () => {
  const { program, rootMails, refreshAfter, listProblems } = await createSite(office);
  for (const hours of [25, 24]) await refreshAfter(hours);
  assert.deepEqual(rootMails, ['receiver office is not getting its notifications (pve1) [proxroll]']);
  await refreshAfter(7 * 24);
  assert.equal(rootMails.length, 2);
  program.config = formatConfig();
  await refreshAfter(1);
  assert.deepEqual(await listProblems(), []);
});

test('a receiver whose secret cannot be read is failing too', async () => {
  const { program, refreshAfter } = await createSite('chat: { kind: discord, url: { env: MISSING_URL } }');
  await refreshAfter(25);
  assert.match((await program.calls(['status'])).out, /receiver chat is not getting its notifications[^]*MISSING_URL/);
});

test('a message that a working receiver keeps refusing does not reopen its problem', () => {
  const refused = { kind: 'refused', why: 'too long' } as const;
  const attempts = [
    [0, 0, refused],
    [24, 0, refused],
    [25, 25, { kind: 'delivered' }],
    [26, 0, refused],
    [99, 0, refused],
    [100, 100, refused],
  ] as const;
  let health: readonly ReceiverHealth[] = [];
  const states = attempts.map(([hour, messageHour, result]) => {
    health = applyDeliveryAttempt(health, { receiver: 'chat', result, messageAtMs: messageHour * hourMs }, hour * hourMs);
    return health[0]?.state;
  });
  assert.deepEqual(states, ['retrying', 'failing', 'recovered', 'recovered', 'recovered', 'retrying']);
});
