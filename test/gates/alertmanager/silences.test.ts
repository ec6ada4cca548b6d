import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SilenceRule } from '../../../src/config/sections/alertmanager.ts';
import { buildSilences, getSilenceLeaseMs, hidesDisruptionAlert, planSilenceChanges } from '../../../src/gates/alertmanager/silences.ts';
import type { DisruptedMachine } from '../../../src/model/run/disruption.ts';

const node: DisruptedMachine = { kind: 'node', title: 'pve1', name: 'pve1', turn: 'pve1' };
const guest: DisruptedMachine = {
  kind: 'guest',
  title: 'vm 101 (db)',
  name: 'db',
  turn: 'pve1',
  guest: { vmid: 101, kind: 'qemu', node: 'pve1', tags: [] },
};
const byHost: SilenceRule = { match: { instance: '{{host}}(:[0-9]+)?' } };
const listPatterns = (rules: readonly SilenceRule[], machine: DisruptedMachine) =>
  buildSilences(rules, machine, [], 'R').map(({ matchers }) => matchers[0]?.value);

test("silences a node by name and address, except for proxroll's own alerts", () => {
  assert.deepEqual(buildSilences([byHost], node, ['192.0.2.1', '192.0.2.1', 'fd00::1'], 'R'), [
    {
      comment: 'proxroll run R: pve1 is being patched',
      matchers: [
        { name: 'instance', value: String.raw`(?:pve1(?:\.[^:]+)?|192\.0\.2\.1|\[fd00::1\])(:[0-9]+)?`, isRegex: true, isEqual: true },
        { name: 'alertname', value: 'Proxroll.*', isRegex: true, isEqual: false },
      ],
    },
  ]);
});

test('gives each silence of a machine its own comment', () => {
  assert.deepEqual(
    buildSilences([byHost, byHost], guest, [], 'R').map(({ comment }) => comment),
    [
      'proxroll run R: vm 101 (db) is interrupted while pve1 is patched',
      'proxroll run R: vm 101 (db) is interrupted while pve1 is patched (2)',
    ],
  );
});

test('applies a rule only to its kind of machine', () => {
  const rules: SilenceRule[] = [
    { for: 'guests', match: { id: 'qemu/{{ vmid }}' } },
    { for: 'nodes', match: { id: 'node/{{name}}' } },
  ];
  assert.deepEqual(listPatterns(rules, guest), ['qemu/(?:101)']);
  assert.deepEqual(listPatterns(rules, node), ['node/(?:pve1)']);
});

test('escapes a name, so that it matches only itself', () => {
  assert.deepEqual(listPatterns([{ match: { a: '{{name}}' } }], { ...node, name: '.*|(a)[b]{1}+?^$&\\' }), [
    String.raw`(?:\.\*\|\(a\)\[b\]\{1\}\+\?\^\$&\\)`,
  ]);
});

test('builds no silence if a placeholder has no value', () => {
  assert.deepEqual(listPatterns([byHost, { match: { job: 'node', a: '{{vmid}}{{name}}' } }], { ...guest, name: '' }), []);
  assert.deepEqual(listPatterns([{ match: { a: '{{vmid}}' } }, { match: { a: '{{other}}' } }], node), []);
});

test('makes a silence last for ten minutes, or for the reboot of the local node', () => {
  assert.deepEqual([getSilenceLeaseMs(), getSilenceLeaseMs(1), getSilenceLeaseMs(30)], [600_000, 600_000, 1_920_000]);
});

const stored = (id: string, comment: string, createdBy = 'proxroll') => ({ id, comment, createdBy, startsAt: '' });
const [first, second] = [
  { comment: 'proxroll run R: one', matchers: [] },
  { comment: 'proxroll run R: two', matchers: [] },
];

test('extends, creates and expires only the silences of its own run', () => {
  const existing = [
    stored('copied-by-a-person', 'proxroll run R: one', 'alice'),
    stored('obsolete', 'proxroll run R: three'),
    stored('kept', 'proxroll run R: one'),
    stored('duplicate', 'proxroll run R: one'),
    stored('other-run', 'proxroll run R2: one'),
  ];
  assert.deepEqual(planSilenceChanges([first, second], existing, 'R'), {
    save: [
      { silence: first, stored: stored('kept', 'proxroll run R: one') },
      { silence: second, stored: undefined },
    ],
    expire: ['obsolete', 'duplicate'],
  });
});

for (const [title, startedAtMs, silencedBy, expected] of [
  ['waits for an alert that began during the disruption', 1000, ['other', 'ours'], true],
  ['does not wait for an alert that fired before the disruption', 999, ['ours'], false],
  ["does not wait for another machine's alert", 2000, ['other'], false],
] as const)
  test(title, () => {
    const existing = [stored('ours', 'proxroll run R: one'), stored('other', 'proxroll run R: three')];
    const alerts = [
      { labels: {}, startedAtMs: 0, silencedBy: [] },
      { labels: {}, startedAtMs, silencedBy },
    ];
    assert.equal(hidesDisruptionAlert([first, second], 1000, existing, alerts), expected);
  });
