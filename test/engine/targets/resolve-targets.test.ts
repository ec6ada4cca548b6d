import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { decodeServiceTarget, saveRunRequest } from '../../../src/engine/service-options/run-request.ts';
import { applyTargets } from '../../../src/engine/targets/limit-runtime.ts';
import { resolveTargets, type TargetCandidates } from '../../../src/engine/targets/resolve-targets.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { selectTargets } from '../../../src/stages/os-patching/run-scope/select-targets.ts';
import { config, guest } from '../../builders/cluster.ts';
import { EngineHarness } from '../harness.ts';
import { assertProperty } from '../../support/property.ts';
import { withPlainText } from '../../support/plain-text.ts';

const candidates: TargetCandidates = {
  config: config({
    guests: { patch: { 110: 'pihole', 111: 'pve3', 120: 'twin', 130: 'former', 140: 'debian', 150: 'silent' } },
    machines: {
      nas: { kind: 'linux', host: '192.0.2.5' },
      backup: { kind: 'pbs', vmid: 160, name: 'pbs' },
      router: { kind: 'linux', vmid: 161, name: 'router' },
      lost: { kind: 'linux', vmid: 199, name: 'lost' },
    },
  }),
  nodes: ['pve1', 'pve2', 'pve3'],
  guests: knownValue([
    guest(110, { name: 'pihole', kind: 'lxc', tags: ['web'], pool: 'prod' }),
    guest(111, { name: 'pve3' }),
    guest(112, { name: 'shop', kind: 'lxc', tags: ['web', 'test'] }),
    guest(120, { name: 'twin' }),
    guest(121, { name: 'twin' }),
    guest(130, { name: 'renamed' }),
    guest(140, { name: 'debian' }),
    guest(150, { node: 'pve2' }),
    guest(160, { name: 'pbs', pool: 'prod' }),
    guest(161, { name: 'router' }),
    guest(170, { name: 'nas' }),
    guest(900, { name: 'debian', template: true, tags: ['web'] }),
  ]),
  stages: ['pve', 'guests'],
};

function resolve(words: readonly string[], changes: Partial<TargetCandidates> = {}): string {
  const result = resolveTargets(words, { ...candidates, ...changes });
  if ('headline' in result) return [result.headline, result.evidence, result.advice].filter(Boolean).join(' | ');
  const machines = result.machines.map(({ stage, name }) => `${stage}/${name}`);
  return [...result.nodes, ...machines, ...result.unpatchedGuests.map((title) => `not ${title}`)].join(', ');
}

const cases: readonly (readonly [words: readonly string[], expected: string])[] = [
  [['pve2'], 'pve2'],
  [['110'], 'guests/ct 110 (pihole)'],
  [['ct 110', 'pihole', 'pve2', 'node:pve2', 'pve1'], 'pve1, pve2, guests/ct 110 (pihole)'],
  [['tag:web'], 'guests/ct 110 (pihole), not ct 112 (shop)'],
  [['type:ct'], 'guests/ct 110 (pihole), not ct 112 (shop)'],
  [['pool:prod'], 'guests/ct 110 (pihole), machines/vm 160 (pbs)'],
  [['backup', 'pbs', '160'], 'machines/vm 160 (pbs)'],
  [['router'], 'machines/vm 161 (router)'],
  [['lost'], 'machines/lost'],
  [['debian'], 'guests/vm 140 (debian)'],
  [['node:pve3', '111', 'machine:nas'], 'pve3, guests/vm 111 (pve3), machines/nas'],
  [['pve3'], 'the name pve3 is ambiguous | it can mean node pve3 and vm 111 (pve3) | use one of these instead: node:pve3, 111'],
  [['twin'], 'the name twin is ambiguous | it can mean vm 120 (twin) and vm 121 (twin) | use one of these instead: 120, 121'],
  [['nas'], 'the name nas is ambiguous | it can mean vm 170 (nas) and machines.nas | use one of these instead: 170, machine:nas'],
  [
    ['all'],
    'the target all is ambiguous | it can mean everything, or all guests | for everything, give no target; for the guests alone, use --stage guests',
  ],
  [
    ['tag:web', 'shop'],
    `the configuration does not select ct 112 (shop) for patching | no entry in guests.patch selects it | to enrol new guests: proxroll setup; for the line that enrols this one: proxroll updates 112`,
  ],
  [
    ['130'],
    'the configuration does not select vm 130 (renamed) for patching | guests.patch expects the name former, so the VMID may now belong to a different guest | if this is the right guest, change the name in that entry to renamed',
  ],
  [
    ['tag:test'],
    `the configuration selects no guest of tag:test for patching | tag:test matches ct 112 (shop) | for one guest's reason, and the line that enrols it: proxroll updates 112`,
  ],
  [['900'], 'vm 900 (debian) is a template | only running guests are patched | to list the guests: proxroll updates'],
  [['tag:db'], 'no guest matches the target tag:db | tags in use: test, web | correct the target, or assign the tag in Proxmox VE'],
  [['pool:dev'], 'no guest matches the target pool:dev | pools in use: prod | correct the target, or assign the pool in Proxmox VE'],
  [['999'], 'no node, guest or machine matches 999 | give a name or a VMID; to list the machines: proxroll updates'],
  [['pihol'], 'no node, guest or machine matches pihol | the names of the guests on pve2 are unknown at the moment | did you mean pihole?'],
];
for (const [words, expected] of cases) test(`resolves ${words.join(' ')}`, () => assert.equal(resolve(words), expected));

test('does not advise a line that another entry would overrule', () => {
  const advise = (word: string, patch: object) => resolve([word], { config: config({ guests: { patch } }) }).replace(/^.*? \| /, '');
  assert.equal(advise('shop', { all: true, 'tag:test': 'never' }), 'guests.patch.tag:test is set to never | remove the tag from the guest');
  assert.equal(advise('shop', { 112: false }), 'guests.patch.112 is set to false | remove that entry');
  for (const patch of [{ 'tag:test': false }, { shop: false }])
    assert.equal(
      advise('tag:test', patch),
      "tag:test matches ct 112 (shop) | for one guest's reason, and the line that enrols it: proxroll updates 112",
    );
});

test('suggests the selector or the option that a plain word may stand for', () => {
  assert.deepEqual(
    ['web', 'prod', 'containers', 'guests'].map((word) => /did you mean (.*)\?/.exec(resolve([word]))?.[1]),
    ['tag:web', 'pool:prod', 'type:ct', '--stage guests'],
  );
});

test('does not say that nothing matches if the guests cannot be listed', () => {
  const guests = unknownValue('no quorum');
  for (const word of ['110', 'pihole', 'tag:web'])
    assert.equal(
      resolve([word], { guests }),
      `cannot tell what ${word} means, because the guests cannot be listed | no quorum | fix that, then: proxroll check`,
    );
  assert.equal(resolve(['pve2'], { guests }), 'pve2');
});

test('resolves any text to configured machines, or to a problem with advice', () => {
  const text = fc.oneof(fc.string(), fc.stringMatching(/^(tag:|pool:|type:|node:|machine:|name:)?(1[1-7][0-2]|[a-z]{1,4}|shop|nas|twin)$/));
  assertProperty(
    fc.property(text, (word) => {
      const result = resolveTargets([word], candidates);
      if ('headline' in result) return result.advice !== '';
      return result.nodes.length + result.machines.length > 0 && result.machines.every(({ name }) => !/ (112|121|130|170|900) /.test(name));
    }),
  );
});

test('refuses targets together with --renew', async () => {
  const { runtime, context } = await EngineHarness.create();
  assert.deepEqual(applyTargets({ ...runtime, renew: true }, ['pve2'], [], context.getClusterState()), {
    headline: 'a run with targets renews no certificates',
    evidence: '',
    advice: 'use either targets or --renew, but not both',
  });
});

test('passes any target to the service as one word that systemd leaves alone', async () => {
  const harness = await EngineHarness.create();
  const targets = ['tag:web', "Anna's NAS (Büro)", '--now', '$HOME 100%'];
  await harness.drive(saveRunRequest(harness.runtime.ports.store, { nodes: ['pve2'], targets }));
  const encoded = ['tag:web', 'Anna%27s%20NAS%20%28B%c3%bcro%29', '%2d-now', '%24HOME%20100%25'];
  assert.equal(harness.disk.files.get('request.env'), `PROXROLL_ARGS=${encoded.join(' ')} --node pve2\n`);
  assert.deepEqual(encoded.map(decodeServiceTarget), targets);
});

test('lists a target that has vanished since the start, and does not take the guest that reuses its VMID', () => {
  const machines = ['ct 110 (pihole)', 'ct 111 (wiki)', 'ct 112 (shop)'].map((name) => ({ stage: 'guests', name }));
  const selection = {
    machines: [{ title: 'ct 110 (other)' }, { title: 'ct 111 (wiki)' }],
    skippedMachines: ['ct 112 (shop)', 'ct 113 (blog)'].map((subject) => ({ subject, why: 'stopped' })),
  };
  assert.deepEqual(
    withPlainText(selectTargets(selection, 'guests', { requested: ['type:ct'], nodes: [], machines, unpatchedGuests: [] })),
    {
      machines: [{ title: 'ct 111 (wiki)' }],
      skippedMachines: [
        { subject: 'ct 112 (shop)', why: 'stopped' },
        {
          subject: 'ct 110 (pihole)',
          why: 'this target can no longer be found in the cluster or in the configuration',
          remedy: 'proxroll plan',
        },
      ],
    },
  );
});

test('finds a target whose name was unknown at the start', () => {
  const machines = ['ct 110', 'ct 112'].map((name) => ({ stage: 'guests', name }));
  const skippedMachines = [{ subject: 'ct 112 (shop)', why: 'stopped' }];
  const selection = { machines: [{ title: 'ct 110 (pihole)' }, { title: 'ct 1100 (wiki)' }], skippedMachines };
  assert.deepEqual(selectTargets(selection, 'guests', { requested: ['110', '112'], nodes: [], machines, unpatchedGuests: [] }), {
    machines: [{ title: 'ct 110 (pihole)' }],
    skippedMachines,
  });
});
