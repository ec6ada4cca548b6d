/** Tests to which part of the manual a message links. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import type { MachineProblem } from '../../src/model/records/open-problems.ts';
import { buildAlertNotifications } from '../../src/notifications/alert-messages.ts';
import { addNotificationLinks } from '../../src/notifications/message-facts.ts';
import type { Alert } from '../../src/notifications/news-and-reminders.ts';

const origin = { cluster: 'home', host: 'pve1' };
const noChanges = { begun: [], ended: [], unwatched: [], reminders: [] };

function findAnchor(message: NotificationMessage): string | undefined {
  return addNotificationLinks(message, 'https://pve1:8006').links?.[0]?.url.replace('https://pve1:8006/pve-docs/proxroll.html#', '');
}

for (const [title, fields, anchor] of [
  ['a pause', { kind: 'paused', code: 'drain.deadline' }, 'drain.deadline'],
  ['a pause without a code of its own', { kind: 'blocked', code: '4' }, 'docs/how-to/run-has-paused'],
  ['a missing fix', { kind: 'problems', code: 'exposure' }, 'docs/how-to/fix-is-missing'],
  ['a fix that is no longer missing', { kind: 'problems', code: 'exposure', severity: 'info' }, undefined],
  ['a coming run', { kind: 'planned' }, 'docs/how-to/skip-a-run'],
  ['a coming run that needs an approval', { kind: 'planned', code: 'approval' }, 'approval'],
  ['an exit code', { kind: 'failed', code: '1' }, undefined],
] as const)
  test(`a message about ${title} links to ${anchor ?? 'nothing'}`, () => {
    assert.equal(findAnchor({ ...origin, severity: 'warning', atMs: 0, outcome: '', text: '', facts: [], ...fields }), anchor);
  });

const alert: Alert = {
  source: 'machine',
  subject: 'db',
  key: 'db',
  label: '',
  detail: '',
  sinceMs: 0,
  alarm: { kind: 'problems', severity: 'error' },
};

function toAlert(fields: Pick<MachineProblem, 'kind' | 'vmid' | 'facts'>): Alert {
  return { ...alert, problem: { machine: 'db', summary: 'it has failed', steps: [], sinceMs: 0, ...fields } };
}

const down = toAlert({ kind: 'damage', vmid: 101 });
const rolledBack = toAlert({ kind: 'failure', vmid: 102, facts: { isTakenBack: true } });

for (const [title, alerts, anchor] of [
  ['a guest that may be broken', [toAlert({ kind: 'doubt', vmid: 101 })], 'docs/how-to/guest-is-down'],
  ['a guest that was rolled back', [rolledBack], 'docs/how-to/get-data-back'],
  ['a guest that is down, among others', [rolledBack, down], 'docs/how-to/guest-is-down'],
  ['a failed update without a rollback', [toAlert({ kind: 'failure', vmid: 101 })], undefined],
  ['a damaged node', [toAlert({ kind: 'damage' })], undefined],
  ['a node that got worse', [toAlert({ kind: 'worse' })], 'docs/how-to/bad-kernel'],
  ['an overdue fix', [toAlert({ kind: 'overdue' })], 'docs/how-to/fix-is-missing'],
  ['a paused run', [{ ...alert, source: 'pause' }], 'docs/how-to/run-has-paused'],
] as const)
  test(`a reminder of ${title} links to ${anchor ?? 'nothing'}`, () => {
    assert.deepEqual(buildAlertNotifications(origin, 0, { ...noChanges, reminders: alerts }).map(findAnchor), [anchor]);
  });

test('the end of a problem links to nothing', () => {
  assert.deepEqual(buildAlertNotifications(origin, 0, { ...noChanges, ended: [down] }).map(findAnchor), [undefined]);
});
