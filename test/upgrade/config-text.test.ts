import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { formatConfigProblem, parseConfigText } from '../../src/config/load.ts';
import { convertConfigText, convertConfigValue } from '../../src/upgrade/config-text.ts';

function readMeaning(text: string): unknown {
  const loaded = parseConfigText(text, 'c');
  return 'config' in loaded ? JSON.parse(JSON.stringify(loaded.config)) : loaded.problems.map(formatConfigProblem);
}

const hook = 'for: guests, before: /opt/drain';
const pairs: readonly [old: string, current: string][] = [
  ['schedule: sat 03:00', 'schedules: { default: { schedule: sat 03:00 } }'],
  ['schedule: []', ''],
  [
    'schedule:\n  - sat,sun 03:00\n  - first monday 01:00\nschedules:\n  nightly: { schedule: daily 02:00 }',
    "schedules: { default: { schedule: ['sat,sun 03:00', first monday 01:00] }, nightly: { schedule: daily 02:00 } }",
  ],
  ['guests: { default: shutdown }', 'guests: { policy: { all: shutdown } }'],
  ['guests:\n  by_tag: { gpu: shutdown }\n  by_vmid:\n    140: block', 'guests: { policy: { tag:gpu: shutdown, 140: block } }'],
  ['guests.by_vmid.140: block\nguests.policy.141: leave', 'guests: { policy: { 140: block, 141: leave } }'],
  ['guests: { patch_all: true }', 'guests: { patch: { all: true } }'],
  ['guests: { patch_all: false, patch: { 110: dns } }', 'guests: { patch: { 110: dns } }'],
  ['guests: { patch_all: yes, patch: { all: { snapshot: keep } } }', 'guests: { patch: { all: { snapshot: keep } } }'],
  ['guests:\n  patch_tags: web, 007\n  never_patch_tags: [web]', 'guests: { patch: { tag:007: true, tag:web: never } }'],
  ['guests: { patch: { tag:web: true }, never_patch_tags: [web] }', 'guests: { patch: { tag:web: never } }'],
  ['guests: { patch: all, never_patch_tags: old }', 'guests: { patch: { all: true, tag:old: never } }'],
  [`hooks: { k8s: { ${hook}, tags: [k8s] } }`, `hooks: { k8s: { ${hook}, only: [tag:k8s] } }`],
  [`hooks: { k8s: { ${hook}, tags: k8s, only: [110] } }`, `hooks: { k8s: { ${hook}, only: [110, tag:k8s] } }`],
  [`hooks: [{ name: k8s, ${hook}, tags: [k8s] }]`, `hooks: { k8s: { ${hook}, only: [tag:k8s] } }`],
  [
    'excluded_nodes: [pve3]\nnever_migrate_to:\n- pve3\nreboot_by_node: { pve2: normal }\nssh_port_by_node.pve2: 2222\nnodes: { pve2: { reboot: never } }',
    'nodes: { pve3: { patch: false, receive_guests: false }, pve2: { reboot_by: normal, ssh_port: 2222, reboot: never } }',
  ],
  ['excluded_nodes:\n  # - pve3\ndrain: auto', 'drain: auto'],
  ['excluded_nodes: &spare [pve3]\nnever_migrate_to: *spare', 'nodes: { pve3: { patch: false, receive_guests: false } }'],
  ['moved_packages: go-on\nafter_first_node: go-on', 'on_repository_change: continue\nafter_first_node: continue'],
  ['limits: { moves_to_one: 1 }', 'limits: { moves_per_target: 1, extra_moves: 0 }'],
  ['{\n\t"excluded_nodes": ["pve3"],\n\t"guests": {"default": "leave"}\n}', 'nodes: { pve3: { patch: false } }\nguests: leave'],
];
for (const [old, current] of pairs)
  test(`converts ${JSON.stringify(old)}`, () => {
    assert.ok('config' in parseConfigText(current, 'c'));
    assert.deepEqual(readMeaning(old), readMeaning(current));
    const converted = convertConfigText(old);
    assert.notEqual(converted, old);
    assert.equal(convertConfigText(converted), converted);
  });

test('keeps every comment, and every byte outside an old setting', () => {
  const old = `# Our cluster
drain:   auto   # as agreed

excluded_nodes:  # in repair
  # until March
  - pve3  # fan
guests:
  default: shutdown # small nodes
  patch:
    110: 'dns'
`;
  assert.equal(
    convertConfigText(old),
    `# Our cluster
drain:   auto   # as agreed

# in repair
# until March
# fan
nodes: { pve3: { patch: false } }
guests:
  policy: { all: shutdown } # small nodes
  patch:
    110: 'dns'
`,
  );
});

test('reports a mistake in an old setting at its line, and offers no converted file', () => {
  const loaded = parseConfigText('drain: auto\nguests:\n  default: sometimes\n', 'c');
  assert.ok('problems' in loaded);
  assert.match(loaded.problems.map(formatConfigProblem).join(), /^c:3:\d+: guests\.policy\.all must be one of/);
});

test('converts the configuration of a saved rehearsal', () => {
  assert.deepEqual(convertConfigValue({ guests: { default: 'shutdown', by_vmid: { 101: 'leave' } }, return_guests: false }), {
    guests: { policy: { all: 'shutdown', 101: 'leave' } },
    return_guests: false,
  });
});

test('never throws, and changes nothing twice, whatever is cut out of a file', () => {
  const property = fc.property(fc.constantFrom(...pairs.map(([old]) => old)), fc.nat(120), fc.nat(8), (old, at, length) => {
    const converted = convertConfigText(old.slice(0, at) + old.slice(at + length));
    assert.equal(convertConfigText(converted), converted);
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});
