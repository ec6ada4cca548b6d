/** Tests which mails root gets without any configuration, and the links in them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { presetWorlds } from '../../sim/world/presets.ts';
import { defaultReceivers } from '../../src/config/sections/receivers.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { receiverAcceptsMessage } from '../../src/model/notifications/receiver.ts';
import { buildEmail } from '../../src/notifications/email.ts';
import { addNotificationLinks } from '../../src/notifications/message-facts.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

test('ends a successful run with a mail, and sends none for a run with nothing to do', async () => {
  const service = await SimulatedProgram.make({ world: presetWorlds['three-nodes'] ?? { nodes: {} }, ownNode: 'pve1', config: '{}' });
  const subjects: string[] = [];
  service.onTold = (_receiver, { outcome }) => subjects.push(outcome);
  assert.deepEqual([await service.runs(), await service.runs()], [0, 0]);
  assert.deepEqual(subjects, ['pve1 is about to reboot', '3 nodes patched']);
});

for (const [title, message, isSent] of [
  ['a cancelled run', { kind: 'abandoned', severity: 'warning' }, true],
  ['a run that had to skip every machine', { kind: 'finished', severity: 'warning', hadEmptyPlan: true }, true],
  ['a run with a failed machine', { kind: 'finished', severity: 'error' }, true],
  ['the start of a run', { kind: 'started', severity: 'info' }, false],
] as const)
  test(`${isSent ? 'sends a' : 'sends no'} mail about ${title}`, () => {
    assert.equal(Object.values(defaultReceivers).filter((receiver) => receiverAcceptsMessage(receiver, message)).length, isSent ? 1 : 0);
  });

test('a routine night stays silent for the default topics in any order', () => {
  const about = ['result', 'not-back', 'blocked', 'failed', 'drained', 'paused', 'own-reboot', 'planned'] as const;
  const accepts = (topics: readonly (typeof about)[number][]): boolean =>
    receiverAcceptsMessage({ kind: 'mail', severity: 'info', about: topics }, { kind: 'finished', severity: 'info', isRoutine: true });
  assert.deepEqual([accepts(about), accepts(['result'])], [false, true]);
});

const finished: NotificationMessage = {
  kind: 'finished',
  severity: 'info',
  cluster: 'home',
  host: 'pve1',
  run: '20260301-0400-3fa9',
  atMs: 0,
  outcome: '3 nodes patched',
  text: '',
  facts: [],
  plain: [{ level: 'success', headline: '3 nodes were patched' }],
};
const buildMail = (hasPage: boolean) =>
  buildEmail({ to: ['root'] }, addNotificationLinks(finished, 'https://pve.example.org:8006', hasPage));

test('links to the report in both parts of the mail if the web UI is on', () => {
  const { text, html } = buildMail(true);
  assert.deepEqual(
    text.split('\n').filter((line) => line.includes('https://')),
    [
      'See the report: https://pve.example.org:8016/runs/20260301-0400-3fa9',
      'Shell on pve1: https://pve.example.org:8006/#v1:0:=node%2Fpve1:4:=jsconsole',
    ],
  );
  assert.match(html, /<a href="https:\/\/pve\.example\.org:8016\/runs\/20260301-0400-3fa9"[^>]*>See the report<\/a>/);
});

test('gives the command that prints the report if the web UI is off', () => {
  const { text } = buildMail(false);
  assert.match(text, /on pve1 .* For details, run:\n {4}proxroll report 20260301-0400-3fa9$/m);
  assert.doesNotMatch(text, /:8016/);
});
