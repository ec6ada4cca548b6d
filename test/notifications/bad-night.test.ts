/** What the owner of one server reads after a bad night, in the mail and on each push service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../sim/world/spec.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { buildNotificationRequest } from '../../src/notifications/delivery.ts';
import { buildEmail } from '../../src/notifications/email.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';
import type { MachineProblem } from '../../src/model/records/open-problems.ts';
import { describeResult } from '../../src/notifications/plain/result.ts';
import { describeObstacles } from '../../src/notifications/plain/obstacles.ts';
import { toNodeLimitFinding } from '../../src/model/run/node-limit.ts';
import { describeReminders, describeResolution } from '../../src/notifications/plain/problems.ts';
import type { Alert } from '../../src/notifications/news-and-reminders.ts';
import { began, toRunState, withIdentities, identifyTitle } from '../report/run-fixtures.ts';
import { Repositories } from '../year/repositories.ts';
import { toAdviceSteps } from '../../src/model/text/advice-steps.ts';
import { cmd, rich } from '../../src/model/text/rich-text.ts';
import { formatClearHaErrorHint } from '../../src/model/guests/guest.ts';
import type { RunState } from '../../src/engine/journal/run-state.ts';
import { findFailureCauseInLog } from '../../src/clients/core/failure-cause.ts';

const receiver = {
  name: 'phone',
  severity: 'info',
  about: [],
  server: 'https://push.example',
  url: 'https://push.example/hook',
  topic: 't',
  token: 't',
  chatId: '1',
} as const;

const emptyResult: NotificationMessage = {
  kind: 'finished',
  severity: 'error',
  cluster: '',
  host: 'pve1',
  run: 'tonight',
  atMs: 0,
  outcome: '',
  text: '',
  facts: [],
};

const skipAlert: Alert = {
  source: 'machine',
  key: '',
  subject: '',
  label: 'not patched',
  detail: '',
  sinceMs: 0,
  alarm: { kind: 'problems', severity: 'warning' },
};

function buildPush(kind: 'ntfy' | 'gotify' | 'telegram' | 'discord', message: NotificationMessage): Record<string, string> {
  return JSON.parse(buildNotificationRequest({ ...receiver, kind }, message).body ?? '') as Record<string, string>;
}

function listPriorities(message: NotificationMessage): readonly unknown[] {
  return [
    buildPush('ntfy', message)['priority'],
    buildPush('gotify', message)['priority'],
    buildPush('telegram', message)['disable_notification'],
    buildPush('discord', message)['flags'],
  ];
}

function readLastMessage(site: Pick<NightlySite, 'messages'>) {
  const message = site.messages.at(-1) ?? assert.fail('nothing was sent');
  const { title, message: body } = buildPush('ntfy', message);
  const hideRun = (text: string): string => text.replaceAll(/\d{8}-\d{4}-\w{4}/g, 'RUN');
  return { message, push: hideRun(`${title}\n${body}`), mail: hideRun(buildEmail({ to: ['root'] }, message, '<p>').text) };
}

function assertWordsAtMost(limit: number, text: string): void {
  assert.ok(text.trim().split(/\s+/).length <= limit, text);
}

function buildDoomedContainer(name: string, more: Partial<GuestSpec> = {}): GuestSpec {
  return buildContainer(name, { pending: [{ ...securityFix, name }] }, more);
}

/** An update breaks the guest that has its name. */
async function passNight(guests: Record<number, GuestSpec>, config: string): Promise<NightlySite> {
  const site = await NightlySite.create(guests, config);
  site.program.world.log.listen(({ event }) => {
    for (const [vmid, { name }] of Object.entries(guests))
      if (event.type === 'package.changed' && event.name === name) site.setUnits(Number(vmid), [], [`${name}.service`]);
  });
  await site.passNights();
  return site;
}

test('a bad night begins with what is down, and fits into a push of 60 words and a mail of 200', async () => {
  const pending = [securityFix];
  const site = await passNight(
    {
      101: buildContainer('pihole', { pending, fileSystems: { '/': { totalBytes: 5e9, freeBytes: 1e8 } } }),
      102: buildDoomedContainer('jellyfin', { config: { mp0: '/mnt/media,mp=/srv/media' } }),
      103: buildContainer('docker', { pending }),
      104: buildContainer('vaultwarden', { pending: ['vaultwarden', 'libzstd1', 'libtiff6'].map((name) => ({ ...securityFix, name })) }),
      105: buildContainer('postgres', { pending }),
      106: buildContainer('adguard', { pending: [{ name: 'nano', from: '1', to: '2' }] }),
      107: buildContainer('minecraft', {}, { status: 'stopped' }),
    },
    'guests.patch: { type:ct: { snapshot: if-possible, backup: usb, upgrade: security } }',
  );
  const { message, push, mail } = readLastMessage(site);
  assertWordsAtMost(60, push);
  assertWordsAtMost(200, mail);
  assert.match(push, /^jellyfin is down after its update \(pve1, nightly\)\n/);
  for (const text of [push, mail]) {
    assert.match(text, /undo the update and everything else since 03:0\d, run:\n {4}proxroll rollback 102 --snapshot usb:backup\/\S+\n/);
    assert.match(text, /vaultwarden was rolled back and works\..* Its changes from 03:0\d to 03:\d\d were rolled back too\./);
    assert.match(text, /pihole was not patched\.[^]*\n {4}proxroll report RUN/);
    assert.doesNotMatch(text, /;|UTC|remaining:|next:|minecraft|cluster/);
  }
  assert.match(mail, /kept until you delete it\. To recover it, run:\n {4}proxroll saves 104/);
  assert.match(mail, /\n2 guests were patched\.\n\nproxroll wrote this/);
  assert.deepEqual(listPriorities(message), [5, 8, false, undefined]);
});

test('thirty broken guests make no longer a push, and the mail names them all', () => {
  const names = Array.from({ length: 30 }, (_, index) => `app${index + 10}`);
  const problems = names.map((name, index): MachineProblem => ({
    machine: `ct ${110 + index} (${name})`,
    vmid: 110 + index,
    name,
    kind: 'damage',
    summary: '',
    steps: [],
    sinceMs: 0,
    run: 'tonight',
    facts: { code: 'rejoin.deadline', evidence: `${name}.service has failed`, wayBack: { atMs: 0, snapshot: 'before' } },
  }));
  const plain = describeResult({ ...toRunState([began]), run: 'tonight', phase: 'finished' }, problems);
  const { push, mail } = readLastMessage({ messages: [{ ...emptyResult, plain }] });
  assertWordsAtMost(60, push);
  assert.match(push, /^app10, app11 and 28 others are down after their update /);
  assert.deepEqual(
    names.filter((name) => !mail.includes(name)),
    [],
  );
});

test('a rollback of several updates says that security fixes are missing, and its reminder has one account of what follows', async () => {
  const pending = ['wiki', 'libssl3', 'curl'].map((name) => ({ ...securityFix, name }));
  const site = await passNight({ 104: buildContainer('wiki', { pending }) }, 'guests.patch: { wiki: { snapshot: true } }');
  const { mail } = readLastMessage(site);
  assert.match(mail, /That also removed security fixes, so you get a weekly reminder while one is missing\. Later runs search for the bad/);
  assert.doesNotMatch(mail, /needs nothing from you/);
  await site.program.clock.pass(7 * 86_400_000);
  await site.program.calls(['updates', '--refresh']);
  const reminder = readLastMessage(site).mail;
  assert.match(reminder, /but lacks security fixes[^]*Later runs search for the bad package[^]*proxroll reject --lift --machine 104/);
  assert.doesNotMatch(reminder, /next version|weekly reminder/);
});

test('a guest that works again wakes nobody, and its reminder gives the loss as a period', async () => {
  const site = await passNight({ 104: buildDoomedContainer('wiki') }, 'guests.patch: { wiki: { snapshot: true } }');
  const result = readLastMessage(site);
  assert.match(result.push, /^wiki was rolled back and works \(/);
  assert.match(result.mail, /That update is a security fix, which later runs skip for now\. .* a weekly reminder/);
  assert.doesNotMatch(result.mail, /needs nothing from you/);
  assert.deepEqual([result.message.severity, ...listPriorities(result.message)], ['error', 2, 2, true, undefined]);
  await site.program.clock.pass(7 * 86_400_000);
  await site.program.calls(['updates', '--refresh']);
  const reminder = readLastMessage(site);
  assert.match(
    reminder.push,
    /^wiki was rolled back and works, but lacks security fixes \(reminder after 7 days\)[^]* from 03:00 to 03:0\d on 2 Mar were /,
  );
  assert.match(reminder.mail, /A security fix has been missing since 2 Mar\.[^]*proxroll reject --lift --machine 104/);
  assert.deepEqual(listPriorities(reminder.message), [3, 5, true, undefined]);
});

test('a later result begins with its own news, and only names a guest that is still down', async () => {
  const site = await passNight(
    { 102: buildDoomedContainer('jellyfin'), 103: buildContainer('docker') },
    'guests.patch: { type:ct: { snapshot: keep } }',
  );
  new Repositories(site.program.world).publishSecurityFix('sudo');
  await site.program.calls(['run', 'docker', '--yes']);
  await site.program.ends();
  const { message, mail } = readLastMessage(site);
  assert.match(mail, /^docker was patched, but jellyfin still has a problem [^]*\n {4}proxroll status\n/);
  assert.doesNotMatch(mail, /is down|proxroll rollback/);
  assert.notEqual(listPriorities(message)[0], 5);
});

test('a later update of a guest that is still down describes its damage once', async () => {
  const site = await passNight({ 102: buildDoomedContainer('jellyfin') }, 'guests.patch: { type:ct: { snapshot: keep } }');
  new Repositories(site.program.world).publishSecurityFix('sudo');
  await site.program.calls(['run', 'jellyfin', '--yes']);
  await site.program.ends();
  const { mail } = readLastMessage(site);
  assert.match(mail, /jellyfin is down after its update[^]*\n {4}proxroll rollback 102 /);
  assert.doesNotMatch(mail, /has not recovered/);
});

test('a later result is no all-clear, and says that it has not checked an earlier obstacle', async () => {
  const fileSystems = { '/': { totalBytes: 5e9, freeBytes: 1e8 } };
  const site = await passNight(
    { 101: buildContainer('pihole', { pending: [securityFix], fileSystems }), 103: buildContainer('docker') },
    'guests.patch: { type:ct: { snapshot: keep } }',
  );
  new Repositories(site.program.world).publishSecurityFix('sudo');
  await site.program.calls(['run', 'docker', '--yes']);
  await site.program.ends();
  const { mail } = readLastMessage(site);
  assert.match(mail, /^docker was patched, but pihole still has a problem /);
  assert.match(mail, /An earlier problem is still open on pihole/);
});

function readResult(state: Partial<RunState>, ...skips: readonly Pick<MachineProblem, 'machine' | 'summary' | 'steps' | 'facts'>[]) {
  const problems = skips.map((skip): MachineProblem => ({
    ...skip,
    ...identifyTitle(skip.machine),
    kind: 'unpatched',
    sinceMs: 0,
    run: 'tonight',
  }));
  const plain = describeResult(withIdentities<RunState>({ ...toRunState([began]), run: 'tonight', phase: 'finished', ...state }), problems);
  return readLastMessage({ messages: [{ ...emptyResult, plain }] });
}

test('advice that stops a guest also says how to start it again', () => {
  const { push, mail } = readResult(
    {},
    { machine: 'pve2', summary: 'HA has failed', steps: toAdviceSteps(formatClearHaErrorHint('vm:102')) },
  );
  for (const text of [push, mail]) assert.match(text, /--state disabled\n.*\n {4}ha-manager set vm:102 --state started/);
});

test('the subject of a skipped reboot names the obstacle', () => {
  const skips = ['pve1', 'pve2'].map((machine) => ({ machine, summary: '', steps: [], facts: { rebootObstacle: 'ct 101 is locked' } }));
  assert.match(readResult({}, ...skips).mail, /^pve1 and pve2 were not rebooted, because ct 101 is locked /);
});

test('a skipped reboot says what becomes of the node, and keeps the clauses of its evidence apart', () => {
  const facts = { rebootObstacle: 'vm 140 failed to shut down', evidence: 'got timeout; the timer tries again next week' };
  assert.match(
    readResult({}, { machine: 'pve1', summary: '', steps: [], facts }).mail,
    /\nGot timeout\. The timer tries again next week\. The run left the node running, but some of its updates need that reboot\./,
  );
});

test('the advice for a guest that ignores its shutdown reboots the node, and ends the problem', async () => {
  const guests = { 100: { on: 'pve1', name: 'router', shutdownMs: 'never' }, 101: buildContainer('wiki') } as const;
  const site = await NightlySite.create(guests, 'guests.policy: { all: shutdown }', 'stages: nodes');
  const { program } = site;
  const { world } = program;
  new Repositories(world).publishSecurityFix('libc6', [world.node('pve1')]);
  await site.passNights();
  const { mail } = readLastMessage(site);
  const [, command = ''] =
    /stop guest 100 yourself, run this, and check afterwards that it runs again:\n {4}proxroll (.*)/.exec(mail) ?? [];
  assert.equal(command, 'run --reboot-only pve1 --now', mail);
  const { bootId } = world.node('pve1');
  world.guests.halt(world.guest(100), 'operator');
  await program.calls([...command.split(' '), '--yes']);
  await program.ends();
  assert.notEqual(world.node('pve1').bootId, bootId);
  assert.deepEqual([world.guest(100).status, world.guest(101).status], ['running', 'running']);
  assert.doesNotMatch((await program.calls(['status'])).out, /was not rebooted/);
});

test('the notice of a skipped node quotes the error, and says that a repair still counts', () => {
  const limit = { nodes: ['pve1'], skips: 'node', headline: 'its lists are stale', evidence: '401 Unauthorized', advice: '' } as const;
  const plain = describeObstacles({ takenAtMs: 0, nodePlans: [], skippedMachines: [] }, [toNodeLimitFinding(limit)], 'Sun 04:00');
  assert.match(
    readLastMessage({ messages: [{ ...emptyResult, plain }] }).mail,
    /its lists are stale \(401 Unauthorized\)\. The run checks that again when it starts\./,
  );
});

test('the end of one problem names the one that remains', () => {
  const problem = {
    machine: 'nas',
    kind: 'repository',
    summary: 'its key has expired',
    steps: [{ text: 'renew it' }],
    sinceMs: 0,
  } as const;
  const ended = [{ subject: 'pi' }, { subject: 'nas', remaining: 'broken repository', remainingProblem: problem }].map((alert): Alert => ({
    ...skipAlert,
    ...alert,
    key: `${alert.subject}/unpatched`,
  }));
  const { mail } = readLastMessage({ messages: [{ ...emptyResult, plain: describeResolution(ended, 0) }] });
  assert.match(mail, /^pi is no longer being skipped, but nas still has a problem /);
  assert.match(mail, /An earlier problem is still open on nas\./);
  assert.doesNotMatch(mail, /key has expired/);
});

test('a guest that has just gone down heads the reminder of a lesser problem, but does not ring again', () => {
  const nowMs = 28 * 86_400_000;
  const problems: readonly MachineProblem[] = [
    { machine: 'nas', kind: 'repository', summary: 'its key has expired', steps: [], sinceMs: 0 },
    {
      machine: 'ct 101 (wiki)',
      vmid: 101,
      name: 'wiki',
      kind: 'damage',
      summary: '',
      steps: [],
      sinceMs: nowMs,
      facts: { code: 'rejoin.deadline' },
    },
  ];
  const alerts = problems.map((problem): Alert => ({ ...skipAlert, subject: problem.machine, sinceMs: problem.sinceMs, problem }));
  const { message, mail } = readLastMessage({ messages: [{ ...emptyResult, plain: describeReminders(alerts, nowMs) }] });
  assert.match(
    mail,
    /^Still open from before: wiki is down after its update [^]*\nnas has a broken package repository \(reminder after 28 days\)/,
  );
  assert.notEqual(listPriorities(message)[0], 5);
});

test('advice for one machine names it', () => {
  const skip = { machine: 'nas', summary: '', steps: [{ text: 'later runs try again; see the log on the machine' }] };
  assert.match(readResult({ lastAtMs: 0 }, skip).mail, /\nLater runs try again\. See the log on nas\./);
});

test('an offline node heads the result once, without the command that removes it', () => {
  const advice = rich`start it, and check: ${cmd`pvecm status`}; only if it is gone: ${cmd`pvecm delnode pve3`}`;
  const nodes = ['pve1', 'pve2', 'pve3'];
  const { mail } = readResult(
    { nodeLimits: [{ nodes, skips: 'all', headline: 'pve3 is offline', evidence: '', advice }] },
    ...nodes.map((machine) => ({ machine, summary: 'pve3 is offline', steps: toAdviceSteps(advice) })),
  );
  assert.match(mail, /^pve3 is offline [^]*has skipped pve1, pve2 and pve3\. Start it/);
  assert.doesNotMatch(mail, /delnode|offline[^]*offline/);
});

test('an outage of the repositories quotes one error for all machines', () => {
  const errors = findFailureCauseInLog('E: Failed to fetch http://a Timeout\nE: Failed to fetch http://b Timeout\n');
  const skips = [1, 2].map((count) => ({
    machine: `pve${count}`,
    summary: `it reaches no repository (${errors})`,
    steps: [],
  }));
  assert.match(readResult({}, ...skips).mail, /\nIn each case, it reaches no repository \(Failed to fetch http:\/\/a Timeout\)\.\n/);
});

test('the result of a slow drain does not ask the owner to watch it', () => {
  const { mail } = readResult({
    warnings: [{ subject: 'pve1', headline: 'no guest has moved', advice: 'check the task logs', isDelay: true, atMs: 0 }],
  });
  assert.match(mail, /The guests of pve1 were slow to leave or shut down\./);
  assert.doesNotMatch(mail, /task logs/);
});

test('a rollback heads a result before the guests that were only left unpatched', () => {
  const failure = { kind: 'failure', summary: 'apt-get failed', steps: [], sinceMs: 0, run: 'tonight' } as const;
  const problems: readonly MachineProblem[] = [
    { ...failure, ...identifyTitle('ct 101 (web)'), facts: { isUnchanged: true } },
    { ...failure, ...identifyTitle('ct 102 (mail)'), facts: { rollback: { fromMs: 0, toMs: 1, updateCount: 1 } } },
  ];
  const plain = describeResult({ ...toRunState([began]), run: 'tonight' }, problems);
  assert.match(readLastMessage({ messages: [{ ...emptyResult, plain }] }).mail, /^mail was rolled back and works /);
});

test('a warning that begins with its verb follows the name of its machine', () => {
  const warning = { subject: 'ct 101 (wiki)', headline: 'kept 1 configuration file', advice: '', atMs: 0, isPredicate: true } as const;
  assert.match(readResult({ warnings: [warning], lastAtMs: 0 }).mail, /^wiki kept 1 configuration file/);
});

test('the evidence of a skipped reboot is not cut at a semicolon within a quotation', () => {
  const symptoms = ['qm said (a; b; c)', 'another attempt would interrupt the other guests'];
  const facts = { rebootObstacle: 'vm 140 failed to shut down', evidence: symptoms.join('; '), symptoms };
  assert.match(readResult({}, { machine: 'pve1', summary: '', steps: [], facts }).mail, /said \(a, b, c\)\. Another attempt would/);
});
