/** Tests that the lines which proxroll prints can be appended to an existing configuration file, and that real conflicts are reported. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import fc from 'fast-check';
import { formatConfigProblem, parseConfigText } from '../../../src/config/load.ts';
import { formatConfigKeyWithLocation } from '../../../src/config/source.ts';
import { omitConfigSource } from '../without-source.ts';

function load(text: string): unknown {
  const loaded = parseConfigText(text, 'c');
  return 'config' in loaded ? omitConfigSource(loaded.config) : loaded.problems.map(formatConfigProblem);
}

const controller = 'kind: unifi, host: 192.0.2.1, key: { file: /k }';
const merged: readonly (readonly [existing: string, appended: string, meaning: string])[] = [
  ['guests:\n  default: shutdown', 'guests:\n  patch:\n    110: a', 'guests: { default: shutdown, patch: { 110: a } }'],
  ['guests.default: shutdown', 'guests:\n  patch:\n    110: a', 'guests: { default: shutdown, patch: { 110: a } }'],
  ['guests: shutdown', 'guests.by_vmid.101: leave', 'guests: { default: shutdown, by_vmid: { 101: leave } }'],
  ['guests:\n  # patch: {}', 'guests:\n  patch:\n    110: a', 'guests: { patch: { 110: a } }'],
  ['guests: { patch: { 110: a } }', 'guests:\n  patch:\n    111: b', 'guests: { patch: { 110: a, 111: b } }'],
  ['guests: { patch: { 110: a } }', 'guests:\n  patch:\n    110: a', 'guests: { patch: { 110: a } }'],
  ['guests: { patch: { 110: a } }', 'guests.patch: { 111: b }', 'guests: { patch: { 110: a, 111: b } }'],
  ['guests: { patch: { 110: a } }', 'guests:\n  patch:', 'guests: { patch: { 110: a } }'],
  ['guests:\n  patch:\n    - 110: a', 'guests:\n  patch:\n    111: b', 'guests: { patch: { 110: a, 111: b } }'],
  ['guests: { patch: { 110: { name: a } } }', 'guests.patch.110.unlock: manual', 'guests: { patch: { 110: { name: a, unlock: manual } } }'],
  ['guests.patch.110: { name: a }', 'guests.patch.110.unlock: manual', 'guests: { patch: { 110: { name: a, unlock: manual } } }'],
  [
    'guests.patch: { db: { snapshot: keep } }',
    'guests:\n  patch:\n    db: { reboot: never }',
    'guests: { patch: { db: { snapshot: keep, reboot: never } } }',
  ],
  ['guests.patch: { db: { snapshot: keep } }', 'guests:\n  patch:\n    db: never', 'guests: { patch: { db: never } }'],
  [
    'guests.patch: { db: { snapshot: keep, backup: local } }',
    'guests:\n  patch:\n    db: { reboot: never, snapshot: keep }',
    'guests: { patch: { db: { snapshot: keep, backup: local, reboot: never } } }',
  ],
  ['guests: { patch: none }', 'guests:\n  patch:\n    111: b', 'guests: { patch: { 111: b } }'],
  ['guests: { patch: all }', 'guests:\n  patch:\n    111: b', 'guests: { patch_all: true, patch: { 111: b } }'],
  ['guests: { patch_tags: [a] }', 'guests.patch_tags: [b]', 'guests: { patch_tags: [a, b] }'],
  [
    'nodes: { pve1: { patch: false } }',
    'nodes: { pve1: { patch: false }, pve2: { patch: false } }',
    'nodes: { pve1: { patch: false }, pve2: { patch: false } }',
  ],
  ['excluded_nodes: pve1, pve2', 'nodes: { pve3: { patch: false } }', 'excluded_nodes: [pve1, pve2, pve3]'],
  ['excluded_nodes: none', 'nodes: { pve3: { patch: false } }', 'nodes: { pve3: { patch: false } }'],
  ['limits: { failed_nodes: 1 }', 'limits.memory_reserve_percent: 0', 'limits: { failed_nodes: 1, memory_reserve_percent: 0 }'],
  ['reboot_by_node: { pve1: soft }', 'reboot_by_node: { pve2: normal }', 'reboot_by_node: { pve1: soft, pve2: normal }'],
  ['excluded_nodes: none', 'excluded_nodes: []', 'excluded_nodes: []'],
  ['drain: always', 'drain: always', 'drain: always'],
  ['alertmanager: http://a:9093', 'alertmanager.wait_for: [A]', 'alertmanager: { server: http://a:9093, wait_for: [A] }'],
  ['machines: { a: { kind: linux } }', 'machines.a.host: 192.0.2.5', 'machines: { a: { kind: linux, host: 192.0.2.5 } }'],
  [
    `machines: { net: { ${controller}, devices: { '74:ac:b9:00:00:01': a } } }`,
    "machines:\n  net:\n    devices:\n      '74:ac:b9:00:00:02': b",
    `machines: { net: { ${controller}, devices: { '74:ac:b9:00:00:01': a, '74:ac:b9:00:00:02': b } } }`,
  ],
];
for (const [existing, appended, meaning] of merged)
  test(`merges ${JSON.stringify(appended)} into ${JSON.stringify(existing)}`, () => {
    assert.ok(!Array.isArray(load(meaning)));
    assert.deepEqual(load(`${existing}\n${appended}\n`), load(meaning));
  });

const conflicts: readonly (readonly [text: string, problem: string])[] = [
  [
    'guests:\n  policy.all: leave\nguests:\n  policy.all: shutdown',
    'c:4:3: policy.all is defined twice (lines 2 and 4): remove one of them',
  ],
  ['guests: leave\nguests.policy.all: shutdown', 'c:2:1: all is defined twice (lines 1 and 2): remove one of them'],
  ['guests.patch.110: a\nguests:\n  patch:\n    ct 110: b', 'c:4:5: 110 is defined twice (lines 1 and 4): remove one of them'],
  ['allow_removals: [a]\nallow_removals: []', 'c:2:1: allow_removals is defined twice (lines 1 and 2): remove one of them'],
  ['allow_removals: a\nallow_removals: none', 'c:2:1: allow_removals is defined twice (lines 1 and 2): remove one of them'],
  ['guests.patch: { 110: a }\nguests.patch: {}', 'c:2:1: patch is defined twice (lines 1 and 2): merge them, or rename one of them'],
  [
    'guests.patch:\n  db: { snapshot: keep }\n  db: { snapshot: keep }',
    'c:3:3: db is defined twice (lines 2 and 3): merge them, or rename one of them',
  ],
  ['guests.patch:\n  db: never\n  db: { reboot: never }', 'c:3:3: db is defined twice (lines 2 and 3): remove one of them'],
  [
    'guests.patch:\n  db: { snapshot: keep }\n  db: { snapshot: true, reboot: never }',
    'c:3:9: snapshot is defined twice (lines 2 and 3): remove one of them',
  ],
  ['guests.patch: all\nguests.patch: none', 'c:2:1: patch is defined twice (lines 1 and 2): remove one of them'],
  ['guests.patch: all\nguests.patch: []', 'c:2:1: patch is defined twice (lines 1 and 2): remove one of them'],
  ['windows: [sat 1-2]\nwindows: [sun 1-2]', 'c:2:1: windows is defined twice (lines 1 and 2): remove one of them'],
  ['guests.patch:\n  - 110: a\nguests.patch:\n  110: b', 'c:3:1: patch is defined twice (lines 1 and 3): remove one of them'],
  [
    'hooks:\n  a: { for: run, before: /a }\nhooks:\n  a: { for: run, after: /b }',
    'c:4:3: a is defined twice (lines 2 and 4): merge them, or rename one of them',
  ],
];
for (const [text, problem] of conflicts)
  test(`reports both lines of the conflict in ${JSON.stringify(text)}`, () => assert.deepEqual(load(`${text}\n`), [problem]));

test('reports the line of a merged key', () => {
  const loaded = parseConfigText('guests: leave\nnodes.a.patch: false\nguests:\n  policy:\n    101: block\nnodes.b.patch: false\n', 'c');
  assert.ok('config' in loaded);
  assert.equal(formatConfigKeyWithLocation(loaded.config, ['guests', 'policy', '101']), 'guests.policy.101 (c:5)');
  assert.equal(formatConfigKeyWithLocation(loaded.config, ['nodes', 'b', 'patch']), 'nodes.b.patch (c:6)');
});

test('accepts the examples of several how-tos in one file', () => {
  const examples = ['add-a-guest', 'control-restarts', 'get-messages', 'leave-a-guest-out', 'update-applications']
    .map((name) => readFileSync(new URL(`../../../docs/how-to/${name}.md`, import.meta.url), 'utf8'))
    .flatMap((page) => [...page.matchAll(/^```yaml\n([^]*?)^```/gm)].map(([, text]) => text));
  assert.ok(examples.length > 5);
  assert.ok('config' in parseConfigText(`guests:\n  patch:\n    110: dns1\nexcluded_nodes: [spare]\n${examples.join('')}`, 'c'));
});

test('reads independent blocks the same in any order', () => {
  const blocks = [
    'guests: shutdown\n',
    'guests:\n  patch:\n    110: a\n',
    'guests.patch.111: b\n',
    'guests.patch: all\n',
    'guests:\n',
    'guests: { by_vmid: { 101: leave } }\n',
    'guests.by_vmid.102: block\n',
    'limits:\n  failed_nodes: 1\n',
    'limits.moves_at_once: 4\n',
  ];
  const expected = load(
    'guests: { default: shutdown, patch_all: true, patch: { 110: a, 111: b }, by_vmid: { 101: leave, 102: block } }\nlimits: { failed_nodes: 1, moves_at_once: 4 }',
  );
  const orders = fc.shuffledSubarray(blocks, { minLength: blocks.length });
  fc.assert(
    fc.property(orders, (order) => assert.deepEqual(load(order.join('')), expected)),
    { seed: 1, numRuns: 50 },
  );
});

test('merges a section that is repeated 8,000 times about as fast as it reads as many different keys', () => {
  const measureCpu = (formatLine: (index: number) => string) => {
    const text = `guests:\n  patch:\n    - 99999: a\n${Array.from({ length: 8000 }, (_, index) => formatLine(100 + index)).join('\n')}`;
    const before = process.cpuUsage();
    assert.ok('config' in parseConfigText(text, 'c'));
    return process.cpuUsage(before).user;
  };
  const once = measureCpu((vmid) => `    - ${vmid}: g${vmid}`);
  assert.ok(measureCpu((vmid) => `guests.patch.${vmid}: g${vmid}`) < 8 * once);
});
