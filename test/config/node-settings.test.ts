import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summarizeConfig } from '../../src/config/format.ts';
import { formatConfigProblem, parseConfigText } from '../../src/config/load.ts';
import { getNodeSettings, suggestNodeSetting, toRebootOnlyConfig } from '../../src/config/node-settings.ts';
import type { Config } from '../../src/config/schema.ts';

function load(text: string): Config {
  const loaded = parseConfigText(text, '/c.yaml');
  return 'config' in loaded ? loaded.config : assert.fail(loaded.problems.map(formatConfigProblem).join('\n'));
}

test('overrides the top-level keys for one node only', () => {
  const config = load(
    'reboot: always\nssh_port: 23\nnodes: { pve2: { reboot: never, upgrade: security, reboot_by: soft, ssh_port: 2222, patch: false, receive_guests: false } }',
  );
  const own = { reboot: 'never', upgrade: 'security', reboot_by: 'soft', ssh_port: 2222, patch: false, receive_guests: false };
  const others = { reboot: 'always', upgrade: 'full', reboot_by: 'normal', ssh_port: 23, patch: true, receive_guests: true };
  assert.deepEqual(
    ['pve2', 'pve1', 'constructor'].map((node) => getNodeSettings(config, node)),
    [own, others, others],
  );
});

test('keeps only reboot: never in a reboot-only run', () => {
  const config = toRebootOnlyConfig(load('nodes: { pve1: { reboot: when-needed, upgrade: security }, pve2: { reboot: never } }'));
  const settings = ['pve1', 'pve2', 'pve3'].map((node) => getNodeSettings(config, node));
  assert.deepEqual(
    settings.map(({ reboot, upgrade }) => `${reboot} ${upgrade}`),
    ['always none', 'never none', 'always none'],
  );
});

const spellings: readonly (readonly [text: string, nodes: Config['nodes']])[] = [
  ['nodes:', {}],
  ['nodes.pve2.reboot: never\nnodes.pve2.patch: no', { pve2: { reboot: 'never', patch: false } }],
  ['nodes: { pve2: { reboot: off } }\nnodes: { pve2: { ssh_port: "2222" } }', { pve2: { reboot: 'never', ssh_port: 2222 } }],
  ['nodes: [{ name: pve2, reboot: Never }]', { pve2: { reboot: 'never' } }],
  ['nodes: { pve2.example.org: { reboot: never } }\nnodes: { pve2: { patch: false } }', { pve2: { reboot: 'never', patch: false } }],
  ['excluded_nodes: pve1, pve2\nnever_migrate_to: [pve2]', { pve1: { patch: false }, pve2: { patch: false, receive_guests: false } }],
  ['reboot_by_node: { pve1: kexec }\nssh_port_by_node.pve1: 2222', { pve1: { reboot_by: 'quick', ssh_port: 2222 } }],
  ['upgrade_also: [pve-*]\nnodes.pve2.upgrade: security', { pve2: { upgrade: 'security' } }],
  ['upgrade: none\nreboot: never\nnodes.pve2.reboot: when-needed', { pve2: { reboot: 'when-needed' } }],
];

for (const [text, nodes] of spellings) test(`reads ${JSON.stringify(text)}`, () => assert.deepEqual(load(text).nodes, nodes));

const mistakes: readonly (readonly [text: string, problem: RegExp])[] = [
  ['nodes: none', /^\/c.yaml:1:8: nodes must be settings such as \{ pve2: \{ reboot: never \} \}/],
  ['nodes: [pve1, pve2]', /nodes must be settings such as .* not a list/],
  ['nodes: { pve2: false }', /to exclude this node, write \{ patch: false \}/],
  ['nodes: { pve2: { exclude: true } }', /unknown key nodes.pve2.exclude: to exclude a node, write `patch: false`/],
  ['nodes: { pve2: { drain: always } }', /unknown key nodes.pve2.drain: the keys here are reboot, upgrade,/],
  ['nodes: { pve2: { rebot: never } }', /did you mean nodes.pve2.reboot\?/],
  ['nodes: { pve2: { reboot: true } }', /write when-needed to reboot only if/],
  ['nodes: { pve2: { upgrade: none } }', /to install nothing on this node, write patch: false/],
  ['nodes: { 192.0.2.2: { reboot: never } }', /the key must be the short name of a node/],
  ['upgrade: none\nnodes.pve2.upgrade: full', /^\/c.yaml:2:\d+: nodes.pve2.upgrade has no effect with upgrade: none/],
  ['nodes: { pve2: { patch: false } }\nnodes.pve2.patch: true', /^\/c.yaml:2:\d+: patch is defined twice/],
  ['nodes: { pve2: { reboot: never }, pve2.lan: { reboot: always } }', /nodes.pve2.lan.reboot contradicts nodes.pve2.reboot/],
  ['nodes.pve2.reboot: never\nnodes.pve2.reboot: always', /^\/c.yaml:2:\d+: .*reboot/],
];

for (const [text, problem] of mistakes)
  test(`rejects ${JSON.stringify(text)}`, () => {
    const loaded = parseConfigText(text, '/c.yaml');
    assert.match('problems' in loaded ? loaded.problems.map(formatConfigProblem).join('\n') : 'accepted', problem);
  });

test('suggests a line to paste, or the line to change', () => {
  const config = load('nodes:\n  pve1: { reboot: never }\n  pve2: { reboot: always }');
  assert.deepEqual(suggestNodeSetting('keep them', config, ['pve1', 'pve2', 'pve3'], 'reboot', 'never'), {
    how: 'keep them: change nodes.pve2.reboot (/c.yaml:3) to never',
    lines: ['nodes.pve3.reboot: never'],
  });
});

test('summarizes the settings of the nodes', () => {
  const config = load('nodes: { pve1: { patch: false, receive_guests: false }, pve2: { reboot: never, ssh_port: 2222 } }');
  assert.deepEqual(
    summarizeConfig(config).filter((line) => line.startsWith('Nodes')),
    [
      'Nodes that are not patched: pve1',
      'Nodes that receive no guests: pve1',
      'Nodes with their own settings: pve2 {reboot: never, ssh_port: 2222}',
    ],
  );
});
