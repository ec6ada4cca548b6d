/** Types the commands of a message when its run is long over. `test/year/advice.test.ts` does that for whatever happens in some days. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulatedPrograms } from '../../sim/commands/index.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { buildEmail } from '../../src/notifications/email.ts';
import { container, installUnattended } from '../engine/schedules/unattended-site.ts';

const server = { nodes: { pve1: {} } };
const weekly = (more = ''): string => `guests.patch: { type:ct: true }
schedules:
  weekly: { schedule: [sun 04:00], windows: [sun 04:00-08:00]${more} }`;

type Site = Awaited<ReturnType<typeof installUnattended>>;

const toMail = (message: NotificationMessage): string => buildEmail({ to: ['root'] }, message).text;

function listAdvised({ messages }: Site, name: string): readonly string[] {
  const lines = messages.flatMap((message) => toMail(message).split('\n'));
  return [...new Set(lines.filter((line) => line.startsWith(`    proxroll ${name}`)).map((line) => line.trim()))];
}

async function typeAtTerminal({ program, systemd }: Site, command: string, answer: string) {
  const questions: string[] = [];
  const prompt = (question: string): Promise<string> => Promise.resolve((questions.push(question), answer));
  return { ...(await program.clock.drive(systemd.run(command.split(' '), false, { prompt }))), questions };
}

/** The guest has a malformed line in its sources during Sunday's run, which is repaired at noon. */
async function missGuest(schedules: string): Promise<Site> {
  const site = await installUnattended(server, '', schedules);
  const aptGet = simulatedPrograms['apt-get'] ?? assert.fail();
  const broken: typeof aptGet = (process) =>
    process.node === site.world.guest(110).inside ? process.fail(100, 'E: The list of sources could not be read.') : aptGet(process);
  Object.assign(simulatedPrograms, { 'apt-get': broken });
  site.publishFix();
  await site.until(10).finally(() => Object.assign(simulatedPrograms, { 'apt-get': aptGet }));
  return site;
}

test('names the guest that a run has missed, so that the closed window of its schedule does not matter', async () => {
  const site = await missGuest(weekly());
  assert.deepEqual(listAdvised(site, 'run'), ['proxroll run 110']);
  assert.equal((await site.type('run 110 --yes')).exit, 0);
  assert.deepEqual(site.listUnfixed(), []);
});

test('names a schedule that has its own limits, and asks whether to leave its window', async () => {
  const site = await missGuest(weekly(', reboot: never'));
  assert.deepEqual(listAdvised(site, 'run'), ['proxroll run --schedule weekly']);
  assert.equal((await site.type('run --schedule weekly --yes')).exit, 3);
  const { questions } = await typeAtTerminal(site, 'run --schedule weekly', 'n');
  assert.deepEqual(questions, ['No maintenance window is open. Start this run anyway? [y/N] ']);
  assert.deepEqual(site.listUnfixed(), [110]);
  assert.equal((await typeAtTerminal(site, 'run --schedule weekly', 'y')).exit, 0);
  assert.deepEqual(site.listUnfixed(), []);
});

test('a run that leaves its window on request still waits for the lead node', async () => {
  const kernel = { newKernel: '6.14.11-9-pve' };
  const site = await installUnattended(
    { nodes: { pve1: {}, pve2: kernel, pve3: kernel } },
    'lead_node: pve3',
    'windows: [wed 04:00-08:00]',
  );
  assert.equal((await typeAtTerminal(site, 'run', 'y')).exit, 0);
  const patched = site.world.nodes.filter(({ runningKernel }) => runningKernel === '6.14.11-9-pve');
  assert.deepEqual(
    patched.map(({ name }) => name),
    ['pve3'],
  );
});

test('after a missed approval, the advised command approves the plan of the day on which it is typed', async () => {
  const site = await installUnattended(server, '', weekly(', timer: approved-plans'));
  const node = site.world.node('pve1');
  site.repositories.publishSecurityFix('libssl3t64', [node]);
  await site.until(11);
  site.repositories.publishSecurityFix('sudo', [node]);
  await site.until(12);
  assert.deepEqual(listAdvised(site, 'approve'), ['proxroll approve --schedule weekly']);
  assert.match((await typeAtTerminal(site, 'approve --schedule weekly', 'y')).output, /is approved for the next run of schedule weekly/);
  await site.until(17);
  assert.equal(site.repositories.findOldestMissingFix(node), undefined);
});

test('the message about a guest that is down links to its how-to instead of an exit code', async () => {
  const database = {
    ...container('postgres', 'pve1'),
    inside: { services: ['postgresql.service'], losesServices: ['postgresql.service'] },
  };
  const site = await installUnattended({ ...server, guests: { 110: database } }, 'web_address: https://pve1.example.org:8006', weekly());
  site.publishFix();
  await site.until(10);
  const alarm = site.messages.find(({ kind }) => kind === 'finished');
  assert.equal(alarm?.code, '6');
  assert.deepEqual(alarm.links?.[0], {
    label: 'What to do',
    url: 'https://pve1.example.org:8006/pve-docs/proxroll.html#docs/how-to/guest-is-down',
  });
});
