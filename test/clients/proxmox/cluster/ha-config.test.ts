import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseHaConfig, type HaConfig } from '../../../../src/clients/proxmox/cluster/ha-config.ts';
import { parseSections } from '../../../../src/clients/proxmox/cluster/section-config.ts';
import { listRulesOfService } from '../../../../src/model/migration/ha-rules.ts';
import { listUnknownHaSchedulerOptions } from '../../../../src/stages/pve/clients/ha-scheduler.ts';
import { assertProperty } from '../../../support/property.ts';

function parse(rules: string, resources = 'vm: 101\n\nvm: 102\n', groups = ''): HaConfig {
  return parseHaConfig(parseSections(rules.split('\n')), parseSections(groups.split('\n')), parseSections(resources.split('\n')));
}

const avoiding = 'node-affinity: avoid\n\taffinity negative\n\tnodes pve3\n\tresources vm:102\n\tstrict 1\n';

for (const [variant, text] of Object.entries({
  'as Proxmox VE writes it': avoiding,
  'with Windows line ends': avoiding.replaceAll('\n', '\r\n'),
  'with spaces and comments': `#note: mine\n${avoiding.replaceAll('\t', '    ')}  # until March\n\tcomment why not\n`,
  'with another spelling of true': avoiding.replace('strict 1', 'strict Yes  '),
}))
  test(`reads a negative node rule ${variant}`, () => {
    assert.deepEqual(parse(text).haRules, [
      { kind: 'node-affinity', id: 'avoid', services: ['vm:102'], nodes: ['pve3'], strict: true, affinity: 'negative' },
    ]);
  });

for (const [text, reason, services] of [
  [`${avoiding}\tweight 3\n`, 'the unknown option "weight 3"', ['vm:102']],
  [avoiding.replace('negative', 'neutral'), 'the unknown option "affinity neutral"', ['vm:102']],
  [avoiding.replace('strict 1', 'strict 2'), 'the unknown option "strict 2"', ['vm:102']],
  [avoiding.replace('pve3', 'rack=b'), 'the unknown option "nodes rack=b"', ['vm:102']],
  [avoiding.replace('pve3', 'pve3:2'), 'priorities for nodes that it avoids', ['vm:102']],
  [avoiding.replace('vm:102', 'tag:db'), 'the unknown option "resources tag:db"', ['vm:101', 'vm:102']],
  ['resource-affinity: avoid\n\tresources vm:102\n', 'no "affinity" option', ['vm:102']],
  ['resource-affinity: avoid\n\taffinity negative\n\tresources vm:102\n\tstrict 0\n', 'the unknown option "strict 0"', ['vm:102']],
  ['start-order: avoid\n\tresources vm:101\n', 'the unknown type "start-order"', ['vm:101']],
  ['constructor: avoid\n\tpool db\n', 'the unknown type "constructor"', ['vm:101', 'vm:102']],
] as const)
  test(`a rule with ${reason} is unsupported`, () => {
    assert.deepEqual(parse(text).haRules, [{ kind: 'unsupported', id: 'avoid', services, reason }]);
  });

test('ignores a disabled rule whatever else it says', () => {
  assert.deepEqual(parse('start-order: new\n\tpool db\n\tdisable 1\n').haRules, []);
});

test('a group with an unknown option is unsupported', () => {
  assert.deepEqual(parse('', 'vm: 101\n\tgroup fast\n', 'group: fast\n\tnodes pve1\n\tavoid 1\n').haRules, [
    { kind: 'unsupported', id: 'fast', services: ['vm:101'], reason: 'the unknown option "avoid 1"' },
  ]);
});

test('reports the unknown options of each resource', () => {
  const config = parse('', 'vm: 101\n\tstate started\n\tfailback No\n\tauto-rebalance 0\n\tmax_restart 2\n\nct: 120\n\tpinned 1\n');
  assert.deepEqual([config.unknownHaOptions, config.withoutFailback], [{ 'ct:120': ['pinned'] }, ['vm:101']]);
});

test('no further key is ever dropped from a rule', () => {
  assertProperty(
    fc.property(fc.stringMatching(/^x[a-z_-]{0,12}$/), fc.string(), (key, value) => {
      assert.equal(parse(`${avoiding}\t${key} ${value}\n`).haRules[0]?.kind, 'unsupported');
    }),
  );
});

test('services that are kept together share a node rule, also through overlapping rules', () => {
  const pair = (id: string, affinity: string, sids: string) => `resource-affinity: ${id}\n\taffinity ${affinity}\n\tresources ${sids}\n\n`;
  const pairs = pair('a', 'positive', 'vm:102,vm:103') + pair('b', 'positive', 'vm:103,vm:104') + pair('c', 'negative', 'vm:102,vm:105');
  const { haRules } = parse(`${avoiding}\n${pairs}`);
  const ids = ['vm:104', 'vm:105'].map((sid) => listRulesOfService(sid, haRules).map(({ id }) => id));
  assert.deepEqual(ids, [['avoid', 'b'], ['c']]);
});

test('lists the scheduling options with an unknown name or value', () => {
  assert.deepEqual(listUnknownHaSchedulerOptions(undefined), []);
  assert.deepEqual(
    listUnknownHaSchedulerOptions('ha=dynamic,ha-auto-rebalance=On,ha-auto-rebalance-margin=10,ha-rebalance-on-start=0,'),
    [],
  );
  assert.deepEqual(listUnknownHaSchedulerOptions('ha=thermal,ha-auto-rebalance=night,pack=1'), [
    'ha=thermal',
    'ha-auto-rebalance=night',
    'pack=1',
  ]);
});
