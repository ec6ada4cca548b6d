import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decideGuestSelection,
  describePatchConflict,
  findPatchConflict,
  findUndecidedEntry,
  type PatchCandidate,
} from '../../src/config/guest-patching.ts';
import { formatConfigProblem, parseConfigText } from '../../src/config/load.ts';
import { getGuestSettings } from '../../src/config/machine-settings.ts';
import { configSchema, type Config } from '../../src/config/schema.ts';
import { findUnmatchedSelectors } from '../../src/config/selector-problems.ts';
import { getGuestPolicy } from '../../src/model/guest-policies/evacuation-method.ts';
import { runConfigShow } from '../compatibility/config-show.ts';

function load(text: string): Config {
  const loaded = parseConfigText(text, 'c');
  assert.ok('config' in loaded, JSON.stringify(loaded));
  return loaded.config;
}

function listProblems(text: string): readonly string[] {
  const loaded = parseConfigText(text, 'c');
  return 'problems' in loaded ? loaded.problems.map(formatConfigProblem) : [];
}

const pihole: PatchCandidate = { vmid: 110, kind: 'lxc', name: 'pihole', tags: ['dns', 'home'], pool: 'prod' };
const unlisted: PatchCandidate = { vmid: 110, kind: 'lxc', name: '', tags: [], unknownGroups: ['tag', 'pool'] };

test('each kind of selector overrides the less specific ones, in whatever order they are written', () => {
  const entries = ['all: leave', 'type:ct: restart', 'pool:prod: shutdown', 'tag:dns: migrate-with-disks', 'pihole: block', '110: migrate'];
  for (const order of [(list: string[]) => list, (list: string[]) => list.reverse()])
    assert.deepEqual(
      entries.map((_, last) => getGuestPolicy(pihole, load(`guests.policy: {${order(entries.slice(0, last + 1)).join(', ')}}`))),
      ['leave', 'restart', 'shutdown', 'migrate-with-disks', 'block', 'migrate'],
    );
});

for (const [policy, guest, expected] of [
  ['{}', pihole, 'migrate'],
  ['shutdown', pihole, 'shutdown'],
  ['{type:vm: shutdown, pool:test: leave, dns: leave}', pihole, 'migrate'],
  ['{tag:dns: shutdown, tag:home: shutdown}', pihole, 'shutdown'],
  ['{tag:dns: shutdown, tag:home: leave}', pihole, 'block'],
  ['{tag:DNS: shutdown}', pihole, 'shutdown'],
  ['{tag:dns: shutdown, tag:DNS: leave}', pihole, 'block'],
  ['{tag:dns: shutdown, tag:home: leave, pihole: restart}', pihole, 'restart'],
  ['{all: leave}', { ...pihole, name: 'constructor' }, 'leave'],
  ['{all: leave, db: shutdown}', { ...pihole, name: '' }, 'block'],
  ['{all: leave, pihole: shutdown}', { ...pihole, name: '', configuredName: 'pihole' }, 'shutdown'],
  ['{all: leave, tag:db: shutdown}', unlisted, 'block'],
  ['{all: leave, pool:db: shutdown}', unlisted, 'block'],
  ['{110: leave, pool:db: shutdown}', unlisted, 'leave'],
  ['{type:ct: leave}', unlisted, 'leave'],
] as const)
  test(`the policy ${policy} gives ${JSON.stringify(guest)} the policy ${expected}`, () => {
    assert.equal(getGuestPolicy(guest, load(`guests.policy: ${policy}`)), expected);
  });

for (const [guests, guest, expected] of [
  ['patch: {}', pihole, 'unselected'],
  ['patch: all', pihole, 'selected'],
  ['patch: {type:ct: {snapshot: true}}', pihole, 'selected'],
  ['patch: {type:vm: true}', pihole, 'unselected'],
  ['patch: {type:ct: yes, tag:dns: No}', pihole, 'unselected'],
  ['patch: {all: true, 110: false}', pihole, 'unselected'],
  ['patch: {tag:dns: false, pihole: true}', pihole, 'selected'],
  ['patch: {tag:dns: false, 110: pihole}', pihole, 'selected'],
  ['patch: {tag:dns: never, 110: pihole}', pihole, 'forbidden'],
  ['patch: {pool:prod: never, tag:dns: true}', pihole, 'forbidden'],
  ['patch: {tag:dns: never, type:ct: true}', pihole, 'unselected'],
  ['patch: {tag:dns: false, tag:home: true}', pihole, 'conflict'],
  ['patch: {tag:dns: {snapshot: true}, tag:home: true}', pihole, 'selected'],
  ['patch: {type:ct: true, tag:DNS: never}', pihole, 'unselected'],
  ['patch: {110: pihole, tag:dns: never}', { ...pihole, tags: ['Dns'] }, 'forbidden'],
  ['patch: {110: pihole}, never_patch_tags: [DNS]', pihole, 'forbidden'],
  ['patch: {tag:dns: true, tag:DNS: never}', pihole, 'forbidden'],
  ['patch: {tag:dns: true, tag:DNS: false}', pihole, 'conflict'],
  ['patch: {tag:dns: true, tag:DNS: true}', { ...pihole, tags: ['DNS', 'dns'] }, 'selected'],
  ['patch: {all: true, 110: never}', pihole, 'unselected'],
  ['patch: {pihole: true, 110: Never}', pihole, 'forbidden'],
  ['patch: {pihole: true, 110: no}', pihole, 'unselected'],
  ['patch: {all: true, 110: off}', unlisted, 'unselected'],
  ['patch: {110: never}', { ...pihole, name: 'never' }, 'selected'],
  ['patch: {110: off}', { ...pihole, name: 'off' }, 'selected'],
  ['patch: {all: true, name:never: never}', { ...pihole, name: 'never' }, 'unselected'],
  ['patch: {type:ct: true}', { ...pihole, template: true }, 'unselected'],
  ['patch: {all: true, tag:db: false}', unlisted, 'unknown'],
  ['patch: {110: pihole, tag:db: never}', unlisted, 'unknown'],
  // The plans of earlier releases list a forbidden guest as skipped, and their digests depend on that.
  ['patch: {110: pihole}, never_patch_tags: [dns]', pihole, 'forbidden'],
  ['patch_tags: [home], never_patch_tags: [dns]', pihole, 'forbidden'],
  ['patch_all: true, never_patch_tags: [dns]', pihole, 'unselected'],
  ['patch_tags: [dns], never_patch_tags: [dns], patch: {110: pihole}', pihole, 'forbidden'],
  ['patch_tags: [dns]', { ...pihole, template: true }, 'selected'],
] as const)
  test(`with ${guests}, ${JSON.stringify(guest)} is ${expected}`, () => {
    assert.equal(decideGuestSelection(load(`guests: {${guests}}`), guest).kind, expected);
  });

test('takes each setting from the most specific entry that has it', () => {
  const config = load(`
guests:
  patch:
    all: { upgrade: security, reboot: never, checks: ['tcp://:22'] }
    type:ct: { snapshot: true, update: other }
    tag:dns: { checks: [] }
    pihole: { update: pihole -up }
    110: { name: pihole, reboot: when-needed }`);
  assert.deepEqual(getGuestSettings(config, pihole), {
    upgrade: 'security',
    reboot: 'when-needed',
    checks: [],
    snapshot: true,
    update: 'pihole -up',
  });
});

test('names the entry that may give a setting to a guest whose tags are unknown', () => {
  assert.equal(findUndecidedEntry(load('guests.patch: {110: pihole, tag:db: {reboot: never}}'), unlisted), 'tag:db');
  assert.equal(
    findUndecidedEntry(load('guests.patch: {110: {name: pihole, reboot: never}, tag:db: {reboot: never}}'), unlisted),
    undefined,
  );
  assert.equal(findUndecidedEntry(load('guests.patch: {110: pihole, tag:db: {reboot: never}}'), pihole), undefined);
});

test('a guest under machines takes nothing from guests.patch', () => {
  const config = load('guests.patch: {all: {snapshot: true, update: x}}\nmachines: {dns: {kind: linux, vmid: 110, name: pihole}}');
  assert.deepEqual([getGuestSettings(config, pihole).snapshot, getGuestSettings(config, pihole).update], ['if-possible', undefined]);
});

test('names the entries that disagree, and an entry that ends the conflict', () => {
  const tags = 'guests:\n  patch:\n    tag:dns: { snapshot: true }\n    tag:home: { snapshot: keep }\n';
  const config = load(tags);
  assert.deepEqual(describePatchConflict(findPatchConflict(config, pihole) ?? assert.fail(), pihole, config), {
    why: 'guests.patch.tag:dns (c:3) and guests.patch.tag:home (c:4) disagree about snapshot',
    remedy: 'decide with guests.patch.110: { name: pihole, snapshot: VALUE }, or remove one of the tags from the guest',
  });
  for (const line of ['guests.patch.110: { name: pihole, snapshot: false }', 'guests.patch.110: false'])
    assert.equal(findPatchConflict(load(tags + line), pihole), undefined);
});

test('advises keeping one of two entries that differ only in the letter case of their tag', () => {
  const config = load('guests:\n  patch:\n    tag:dns: true\n    tag:DNS: false\n');
  assert.deepEqual(describePatchConflict(findPatchConflict(config, pihole) ?? assert.fail(), pihole, config), {
    why: 'guests.patch.tag:dns (c:3) and guests.patch.tag:DNS (c:4) disagree about whether to patch it',
    remedy: 'keep only one of these entries, because tags match in any letter case',
  });
});

test('an exclusion below an unknown VMID is a lost protection, however it is written', () => {
  const config = load('guests.patch: {all: true, 111: never, 112: no, 113: false, 114: gone}');
  assert.deepEqual(
    findUnmatchedSelectors(config, [pihole]).map(({ isSelecting }) => isSelecting),
    [false, false, false, true],
  );
});

test('finds the selectors that match nothing, unless that is unknown', () => {
  const config = load(`
guests: { policy: { pihol: block, dns: block, pool:prd: leave, type:vm: leave, all: leave }, patch: { tag:dns: true, tag:hoem: never } }
hooks: { a: { for: guests, only: [111, pool:prod], before: /bin/true } }`);
  assert.deepEqual(
    findUnmatchedSelectors(config, [pihole]).map(({ why }) => why),
    [
      'no guest is called pihol: did you mean pihole?',
      'no guest is called dns: did you mean tag:dns?',
      'no guest is in the pool prd: did you mean prod?',
      'there is no VM',
      'no guest has the tag hoem: did you mean home?',
      'no VM or container has this VMID',
    ],
  );
  assert.deepEqual(
    findUnmatchedSelectors(config, [unlisted]).map(({ why }) => why),
    ['there is no VM', 'no VM or container has this VMID'],
  );
});

for (const [text, expected] of [
  ['guests: shutdown\nguests.policy.101: leave', { policy: { all: 'shutdown', 101: 'leave' } }],
  ['guests: {policy: shutdown}\nguests.policy.101: leave', { policy: { all: 'shutdown', 101: 'leave' } }],
  [
    'guests: {by_vmid: {102: block}, by_tag: {a: leave}}\nguests.policy.101: leave',
    { policy: { 101: 'leave', 102: 'block', 'tag:a': 'leave' } },
  ],
  ['guests: {patch: all}\nguests.patch.110: dns1', { patch: { all: true, 110: 'dns1' } }],
  ['guests: {patch_all: true, patch: {all: {snapshot: yes}}}', { patch: { all: { snapshot: true } } }],
  ['guests.patch: {110: no, 111: never, 112: 7}', { patch: { 110: 'no', 111: 'never', 112: '7' } }],
  [
    'guests.patch: {Type:LXC: on, "tag: a": Never, name:default: true}',
    { patch: { 'type:ct': true, 'tag:a': 'never', 'name:default': true } },
  ],
  ['guests.by_tag: {"a, b": leave}', { policy: { 'tag:a++b': 'leave' } }],
] as const)
  test(`reads ${JSON.stringify(text)}, and its result again`, () => {
    const { guests } = load(text);
    assert.deepEqual(guests, { ...configSchema.parse({}).guests, ...expected });
    assert.deepEqual(configSchema.parse({ guests }).guests, guests);
  });

test('config show --json means the same when it is read again', async () => {
  const text =
    'guests: {policy: {all: leave, tag:a: block, 101: restart}, patch: {all: true, tag:b: true, tag:c: never, 110: {name: pihole}}}';
  const shown = (await runConfigShow(text)) as { readonly guests: object };
  const patch = { all: true, 'tag:b': true, 'tag:c': 'never', 110: { name: 'pihole' } };
  const current = { policy: { all: 'leave', 'tag:a': 'block', 101: 'restart' }, patch, canaries: {}, clean_up: 'kernels' };
  assert.deepEqual(shown.guests, current);
  assert.deepEqual(load(JSON.stringify(shown)).guests, current);
});

test("adds a hook's tags to its selectors", () => {
  const { hooks } = load('hooks: {a: {for: guests, only: "201, pool:a/b", tags: k8s, before: /bin/true}}');
  assert.deepEqual(hooks['a']?.only, [201, 'pool:a/b', 'tag:k8s']);
});

for (const [text, expected] of [
  ['guests.patch: containers', 'write patch: { type:ct: true }'],
  ['guests.patch: type:ct', 'write { type:ct: true }'],
  ['guests.patch: [tag:web, pihole, 110]', 'write { tag:web: true, pihole: true, 110: NAME }'],
  ['guests.patch: {containers: true}', 'write type:ct (for a guest with this name, write name:containers)'],
  ['guests.patch: {all: true, snapshot: true}', 'settings belong below a selector'],
  ['guests.patch: {tag: web}', 'write tag:NAME, without a space'],
  ['guests.patch: {"tag:a,b": true}', 'must be a single selector'],
  ['guests.patch: {110: true}', 'because VMIDs get reused: write 110: NAME'],
  ['guests.patch: {110: {snapshot: true}}', 'guests.patch.110.name is missing'],
  ['guests.patch: {dns1: 110}', 'write 110: dns1'],
  ['guests.patch: {tag:a: shutdown}', 'must be true, false, never, or settings'],
  ['guests.patch: {tag:a: {ssh: root@192.0.2.1}}', 'can only be set below a VMID'],
  ['guests.patch: {110: {name: a, policy: block}}', 'write `guests: { policy: { 110: … } }`'],
  ['guests.patch: {type:ct: true, type:lxc: false}', 'type:ct is defined twice'],
  ['guests.policy: {default: shutdown}', 'write all'],
  ['guests.by_pool: {prod: shutdown}', 'write `policy: { pool:prod: shutdown }`'],
  ['guests: {tag:a: shutdown}', 'selectors belong below policy or patch'],
  ['guests: {default: leave, policy: {"*": shutdown}}', 'all is defined twice'],
  ['guests: {patch_tags: [a], patch: {tag:a: no}}', 'tag:a is defined twice'],
  ['hooks: {a: {for: guests, only: [tag: k8s], before: /bin/true}}', 'such as 110 or tag:web, without a space'],
  ['hooks: {a: {for: nodes, only: [tag:k8s], before: /bin/true}}', 'to select guests, write `for: guests`'],
] as const)
  test(`names the right form for ${text}`, () => {
    const problems = listProblems(text);
    assert.ok(problems.length === 1 && problems[0]?.includes(expected), problems.join('\n'));
  });

test('converts patch_all: false to no entry', () => {
  assert.deepEqual(load('guests: {patch_all: false, patch: {all: false}}').guests.patch, { all: false });
  assert.deepEqual(load('guests: {patch_all: false}').guests.patch, {});
});
