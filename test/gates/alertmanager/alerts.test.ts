import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeAlertmanager, judgeAlertsDuringOutage, listBlockingAlerts } from '../../../src/gates/alertmanager/alerts.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { withPlainText } from '../../support/plain-text.ts';

const alert = (labels: Record<string, string>, ...silencedBy: string[]) => ({ labels, silencedBy, startedAtMs: 0 });
const silences = [
  { id: 'ours', createdBy: 'proxroll', comment: '', startsAt: '' },
  { id: 'theirs', createdBy: 'alice', comment: '', startsAt: '' },
];

for (const [title, alerts, expected] of [
  ['ignores alerts with other names', [alert({ alertname: 'DownSoon' }), alert({})], []],
  ['counts an alert that only proxroll has silenced', [alert({ alertname: 'Down' }, 'ours')], ['Down']],
  ['counts an alert whose silence has just ended', [alert({ alertname: 'Down' }, 'gone')], ['Down']],
  ['ignores an alert that a person has silenced', [alert({ alertname: 'Down' }, 'ours', 'theirs')], []],
  [
    'lists each alert once, sorted and on one line',
    [alert({ alertname: 'Full', instance: 'a\nb' }), alert({ alertname: 'Down' }), alert({ alertname: 'Down', job: 'x' })],
    ['Down', 'Full (a b)'],
  ],
] as const)
  test(title, () => assert.deepEqual(listBlockingAlerts(['Down', 'Full'], alerts, silences), expected));

test('ignores an alert that the silence of a stopped guest hides, but not one that another silence of the run hides', () => {
  const guest = { id: 'guest', createdBy: 'proxroll', comment: 'vm 102', startsAt: '' };
  const alerts = [alert({ alertname: 'Down' }, 'guest'), alert({ alertname: 'Full' }, 'ours')];
  const expected = ['vm 102', 'vm 103'].map((comment) => ({ comment, matchers: [] }));
  assert.deepEqual(listBlockingAlerts(['Down', 'Full'], alerts, [...silences, guest], expected), ['Full']);
});

const gate = { wait_for: ['Down'] };
const facts = (uptimeMs: number, ...blockingAlerts: string[]) => knownValue({ uptimeMs, blockingAlerts });

test('only warns about an unreachable Alertmanager if no alerts are waited for', () => {
  assert.deepEqual(withPlainText(judgeAlertmanager({ wait_for: [] }, unknownValue('refused'))), {
    severity: 'warning',
    subject: 'cluster',
    headline: 'Alertmanager cannot be queried, so alerts may not be silenced',
    evidence: 'refused',
    advice: 'check that Alertmanager is running, and check the alertmanager setting with proxroll config check',
  });
  assert.equal(judgeAlertmanager({ wait_for: [] }, facts(0)), undefined);
});

test('blocks if Alertmanager is unreachable and alerts are waited for', () => {
  assert.deepEqual(withPlainText(judgeAlertmanager(gate, unknownValue('refused'))), {
    severity: 'blocker',
    subject: 'cluster',
    headline: 'Alertmanager cannot be queried, so it is unknown whether alerts are firing',
    evidence: 'refused',
    advice:
      'check that Alertmanager is running, and check the alertmanager setting with proxroll config check; or remove alertmanager.wait_for',
  });
});

test('blocks while alerts fire', () => {
  assert.deepEqual(judgeAlertmanager(gate, facts(0, 'Down')), {
    severity: 'blocker',
    subject: 'cluster',
    headline: 'an alert is firing: Down',
    evidence: 'no node is patched while an alert listed in alertmanager.wait_for is firing',
    advice: 'fix the cause, silence the alert in Alertmanager, or remove it from alertmanager.wait_for',
    passes: true,
  });
  assert.equal(judgeAlertmanager(gate, facts(900_000, 'Down', 'Full'))?.headline, 'alerts are firing: Down and Full');
});

test('trusts an empty list only three minutes after Alertmanager has started', () => {
  assert.deepEqual(judgeAlertmanager(gate, facts(179_999)), {
    severity: 'blocker',
    subject: 'cluster',
    headline: 'Alertmanager has just started and may not know all firing alerts yet',
    evidence: 'Alertmanager started less than 3 min ago, and Prometheus can take that long to resend its alerts',
    advice: 'wait until Prometheus has sent its alerts again',
    passes: true,
  });
  assert.equal(judgeAlertmanager(gate, facts(180_000)), undefined);
});

test('blocks only for a firing alert while guests are down, because Alertmanager may be one of them', () => {
  assert.equal(judgeAlertsDuringOutage(facts(0, 'Down'))?.headline, 'an alert is firing: Down');
  assert.equal(judgeAlertsDuringOutage(facts(0)), undefined);
  assert.equal(judgeAlertsDuringOutage(unknownValue('refused')), undefined);
});
