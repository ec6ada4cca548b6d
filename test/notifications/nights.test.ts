/** What reaches each kind of receiver over several nights, with the whole program. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../sim/packages/apt.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { MailError, type MailMessage } from '../../src/ports/mail.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { buildContainer, securityFix } from '../engine/records/nightly-site.ts';

const nightly = 'schedules: { nightly: { schedule: daily 03:00, targets: type:ct } }';

async function createSite(world: Partial<WorldSpec>, config: string) {
  const server = { isUp: true };
  const mails: MailMessage[] = [];
  const send = (mail: MailMessage) =>
    server.isUp ? Promise.resolve(void mails.push(mail)) : Promise.reject(new MailError('unreachable', 'connection refused'));
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, storages: { zfs: { type: 'zfspool', content: 'images,rootdir' } }, ...world },
    ownNode: 'pve1',
    config: `time_zone: UTC\n${config}\n`,
    mail: { send, probe: () => Promise.resolve() },
    services: { 'https://hook.example': () => ({ status: 200, headers: {}, body: '' }) },
  });
  const waitUntil = (day: number, hour: number) => program.clock.pass(Date.UTC(2026, 2, day, hour) - program.clock.now());
  const passNight = async (day: number): Promise<void> => {
    await waitUntil(day, 3);
    program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
    program.startedByTimer = true;
    await program.runs();
    program.startedByTimer = false;
  };
  const refresh = (day: number) => waitUntil(day, 6).then(() => program.calls(['updates', '--refresh']));
  const publish = (name: string) => publishPackages(program.world.guest(110).inside ?? assert.fail(), [{ ...securityFix, name, to: '9' }]);
  const listSubjects = () => mails.map(({ subject }) => subject.replace(/ \([^(]*\) \[proxroll\]$/, ''));
  return { program, server, mails, passNight, refresh, publish, listSubjects };
}

test('a routine night reaches only webhooks, and receivers that ask for its messages', async () => {
  const { program, passNight } = await createSite(
    { guests: { 110: buildContainer('wiki', { pending: [securityFix] }) } },
    `${nightly}
guests.patch: { type:ct: true }
receivers:
  person: { kind: mail, to: [root] }
  asks: { kind: mail, to: [root], about: [started, result] }
  hook: { kind: webhook, url: 'https://hook.example/' }`,
  );
  const sent: string[] = [];
  program.onTold = (receiver, { kind }) => void sent.push(`${receiver} ${kind}`);
  await passNight(2);
  assert.deepEqual(sent.sort(), ['asks finished', 'asks started', 'hook finished', 'hook started']);
});

test('root gets one mail about a restart that waits for reboot: never', async () => {
  const { passNight, publish, listSubjects } = await createSite(
    { guests: { 110: buildContainer('db') } },
    `${nightly}\nguests.patch: { db: { reboot: never } }`,
  );
  publish('libc6');
  await passNight(2);
  await passNight(3);
  publish('libssl3t64');
  await passNight(4);
  assert.deepEqual(listSubjects(), ['db still needs a restart']);
});

test('a guest that ignores its shutdown every night is one error', async () => {
  const guests = { 110: buildContainer('wiki', {}, { shutdownMs: 'never' }) };
  const { passNight, publish, listSubjects } = await createSite({ guests }, `${nightly}\nguests.patch: { wiki: { snapshot: true } }`);
  publish('libc6');
  for (const day of [2, 3, 4]) await passNight(day);
  assert.deepEqual(listSubjects(), ['wiki may need repair after its update']);
});

test('an error arrives once mail works again, and has its commands on their own lines, as its reminder does', async () => {
  const { program, server, mails, passNight, refresh, listSubjects } = await createSite(
    { guests: { 110: buildContainer('apps', { updateCommand: { exitCode: 1 } }) } },
    `${nightly}\nannounce_runs: false\nguests.patch: { apps: { snapshot: true, update: /usr/local/sbin/update-apps } }`,
  );
  server.isUp = false;
  await passNight(2);
  server.isUp = true;
  await program.calls(['notify', 'plan']);
  assert.equal(mails.length, 1);
  await refresh(9);
  assert.deepEqual(listSubjects(), [
    'apps could not be updated (delayed notification of 2026-03-02)',
    'apps could not be updated (reminder after 7 days)',
  ]);
  for (const { text, html } of mails) {
    assert.match(text, /The update command failed .* It passed its verification afterwards\./);
    assert.match(text, /:\n {4}proxroll (report \S+|status)\n/);
    assert.doesNotMatch(text, /\S +pct (rollback|delsnapshot)/);
    assert.match(html, /<pre [^>]+>proxroll (report \S+|status)<\/pre>/);
  }
});

test('a reminder calls a node offline only while it is', async () => {
  const node = { newKernel: '6.14.11-9-pve' };
  const { program, mails, passNight, refresh, listSubjects } = await createSite(
    { nodes: { pve1: node, pve2: node, pve3: node } },
    'schedules: { monthly: { schedule: first monday 03:00 } }',
  );
  const { world } = program;
  world.boot.reboot(world.node('pve3'), 'poweroff');
  await passNight(2);
  await refresh(9);
  assert.match(listSubjects()[1] ?? '', /^Schedule monthly still cannot start, because pve3 is offline/);
  world.nodeCameUp('pve3');
  await refresh(16);
  assert.deepEqual(listSubjects().slice(2), ['Schedule monthly has not made up for a missed start (reminder after 14 days)']);
  assert.doesNotMatch(mails[2]?.text ?? '', /pve3|delnode/);
});

test('the metrics give pending fixes until a day after the run that is responsible for them', async () => {
  const { program, refresh } = await createSite(
    { nodes: { pve1: { pending: [securityFix] } }, guests: { 110: buildContainer('wiki', { pending: [securityFix] }) } },
    `guests.patch: { type:ct: true }
schedules:
  nightly: { schedule: daily 03:00, targets: type:ct }
  reboots: { schedule: sat 04:00, upgrade: none }
  monthly: { schedule: first sunday 04:00 }`,
  );
  await refresh(2);
  const series = (program.metricsTexts.at(-1)?.text ?? '').matchAll(/^proxroll_work_deadline.*machine="(.*?)".* (\d+)$/gm);
  assert.deepEqual(
    [...series].map(([, machine, seconds]) => [machine, new Date(Number(seconds) * 1000).toISOString()]),
    [
      ['pve1', '2026-04-06T04:00:00.000Z'],
      ['ct 110 (wiki)', '2026-03-04T03:00:00.000Z'],
    ],
  );
});

test('a reminder does not quote the repository error of a guest that can no longer be refreshed', async () => {
  const { program, mails, refresh } = await createSite(
    { guests: { 110: buildContainer('wiki') } },
    `${nightly}\nguests.patch: { wiki: true }`,
  );
  const { apt, repositories } = program.world.guest(110).inside ?? assert.fail();
  apt.brokenRepositories.set(repositories[0]?.uri ?? '', 'The following signatures were invalid: EXPKEYSIG 0123456789ABCDEF');
  await refresh(2);
  assert.match(mails[0]?.text ?? '', /EXPKEYSIG/);
  program.world.guest(110).status = 'stopped';
  await refresh(9);
  assert.match(mails[1]?.text.replaceAll(/\s+/g, ' ') ?? '', /broken package repository.*may work again by now/);
  assert.doesNotMatch(mails[1]?.text ?? '', /EXPKEYSIG/);
});

test('the reminders of a start without approval end once a plan is approved', async () => {
  const { program, passNight, refresh, listSubjects } = await createSite(
    { guests: { 110: buildContainer('wiki', { pending: [securityFix] }) } },
    'guests.patch: { wiki: true }\nschedules: { monthly: { schedule: first monday 03:00, timer: approved-plans } }',
  );
  await passNight(2);
  await refresh(9);
  await program.calls(['approve', '--yes', '--schedule', 'monthly']);
  await refresh(16);
  assert.deepEqual(listSubjects().slice(1), ['Schedule monthly still cannot start, because no plan is approved (reminder after 7 days)']);
});

test('a guest that misses its backup storage while a node is known to be off waits for the reminder', async () => {
  const { program, mails, passNight, refresh, publish, listSubjects } = await createSite(
    {
      nodes: { pve1: {}, pve2: {}, pve3: {} },
      storages: {
        zfs: { type: 'zfspool', content: 'images,rootdir' },
        nas: { type: 'nfs', shared: true, content: 'backup', servedBy: 111 },
      },
      guests: { 110: buildContainer('wiki'), 111: buildContainer('nas', {}, { on: 'pve3' }) },
    },
    `${nightly}\nguests.patch: { type:ct: true, wiki: { snapshot: false, backup: nas } }`,
  );
  program.world.boot.cutPower(program.world.node('pve3'), 'power', false);
  await passNight(2);
  publish('libc6');
  await passNight(3);
  assert.deepEqual(listSubjects().slice(1), []);
  await refresh(9);
  assert.match(mails[1]?.text ?? '', /^nas was not patched \(reminder[^]*\nwiki was not patched \(reminder/);
});

test('a tag that loses its last guest is an open problem of its schedule, unlike one that never had any', async () => {
  const { program, passNight, listSubjects } = await createSite(
    { guests: { 110: buildContainer('wiki'), 111: buildContainer('shop', {}, { tags: ['web'] }) } },
    'guests.patch: { type:ct: true }\nschedules: { nightly: { schedule: daily 03:00, targets: [wiki, tag:web, pool:future] } }',
  );
  await passNight(2);
  Object.assign(program.world.guest(111), { tags: [] }).applyPendingConfig();
  for (const day of [3, 4, 5]) await passNight(day);
  Object.assign(program.world.guest(111), { tags: ['web'] }).applyPendingConfig();
  await passNight(6);
  assert.deepEqual(listSubjects(), ['target tag:web was not patched', 'target tag:web is no longer being skipped']);
});

test('a failing package script is one error', async () => {
  const { passNight, refresh, listSubjects } = await createSite(
    { guests: { 110: buildContainer('wiki', { pending: [securityFix], failing: [securityFix.name] }) } },
    `${nightly}\nguests.patch: { wiki: { snapshot: false } }`,
  );
  await passNight(2);
  await refresh(2);
  await passNight(3);
  assert.deepEqual(listSubjects(), ['wiki may need repair after its update']);
});
