import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ScenarioFileError } from '../../../sim/scenario/yaml/parse-yaml.ts';
import { runScenario } from '../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../scenario-agent.ts';

const end = 'expect: { run: finished }';

const mistakes: readonly (readonly [what: string, text: string, says: RegExp])[] = [
  ['an unknown key', `intent: A run must end\nworld: three-nodes\nwrold: x\n${end}`, /^a\.yaml:3: unknown key: wrold$/m],
  [
    'an unknown key of a node',
    `intent: A run must end\nworld: three-nodes\nnodes:\n  pve1:\n    memori: 8GiB\n${end}`,
    /^a\.yaml:5: unknown key: nodes\.pve1\.memori$/m,
  ],
  [
    'a missing key of an action, judged by the closest match,',
    `intent: A run must end\nworld: three-nodes\ndo:\n  - when: start\n    call: slow\n    by: 20\n${end}`,
    /^a\.yaml:4: do\.0\.factor: .*\na\.yaml:6: unknown key: do\.0\.by$/m,
  ],
  [
    'an unknown key of an action',
    `intent: A run must end\nworld: three-nodes\ndo:\n  - when: start\n    kill: agent\n    restart: 5s\n${end}`,
    /^a\.yaml:6: unknown key: do\.0\.restart$/m,
  ],
  [
    'a trigger that means nothing',
    `intent: A run must end\nworld: three-nodes\ndo:\n  - when: pve1 explodes\n    kill: agent\n${end}`,
    /^a\.yaml:4: .*unknown trigger 'pve1 explodes'; valid examples: 'start', 'plan approved', 'pve2 is asked to reboot', .*'run paused'/m,
  ],
  ['an unknown world', `intent: A run must end\nworld: four-nodes\n${end}`, /^a\.yaml:2: world: must be one of three-nodes/m],
  [
    'an intent that demands nothing',
    `intent: A run\nworld: three-nodes\n${end}`,
    /^a\.yaml:1: intent: must be a sentence that contains the word 'must'$/m,
  ],
  ['an alias of nothing', `intent: A run must end\nworld: three-nodes\nguests:\n  101: *web\n${end}`, /^a\.yaml:4: guests\.101: /],
  [
    'a guest on no node',
    `intent: A run must end\nworld: three-nodes\nguests:\n  104: { memory: 4GiB }\n${end}`,
    /^a\.yaml: guests\.104: 'on' is required and must name the guest's node$/,
  ],
  [
    'a storage that is not there',
    `intent: A run must end\nworld: three-nodes\nguests:\n  101: { storage: tank }\n${end}`,
    /^a\.yaml: the scenario has no storage tank$/,
  ],
  [
    'a name that no node can have',
    `intent: A run must end\nworld: three-nodes\nnodes:\n  pve 4: {}\n${end}`,
    /^a\.yaml:4: nodes\.pve 4: must be a valid node name \(letters, digits and hyphens\)$/,
  ],
  [
    'a vmid that is none',
    `intent: A run must end\nworld: three-nodes\nguests:\n  5: { on: pve1 }\n${end}`,
    /^a\.yaml:4: guests\.5: must be a VMID \(100 to 999999999\)$/,
  ],
  ['a list instead of words', '- intent', /^a\.yaml:1: Invalid input: expected object, received array$/],
  [
    'a size without a unit',
    `intent: A run must end\nworld: three-nodes\nguests:\n  101: { memory: 8 gigs }\n${end}`,
    /^a\.yaml:4: guests\.101\.memory: /m,
  ],
  [
    'a memory without a unit, which would be next to nothing,',
    `intent: A run must end\nworld: three-nodes\nguests:\n  101: { memory: 8192 }\n${end}`,
    /^a\.yaml:4: memory: 8192 has no unit and would mean bytes; did you mean 8192MiB\?$/m,
  ],
  [
    'nodes and a guest of a trigger that are not there',
    `intent: A run must end\nworld: three-nodes\ndo:\n  - { when: pve9 goes down, kill: agent }\n  - { when: pve/pve8/drain started, kill: agent }\n  - { when: guest 999 starts moving, kill: agent }\n${end}`,
    /^a\.yaml: the scenario has no node pve9\na\.yaml: the scenario has no node pve8\na\.yaml: the scenario has no guest 999$/,
  ],
  [
    'a step that no run takes',
    `intent: A run must end\nworld: three-nodes\ndo:\n  - { when: pve/pve2/drian started, kill: agent }\n${end}`,
    /^a\.yaml:4: do\.0\.when: unknown trigger 'pve\/pve2\/drian started'; .*; the steps are refresh, fetch, /,
  ],
  [
    'a step without its first part',
    `intent: A run must end\nworld: three-nodes\ndo:\n  - { when: pve2/drain started, kill: agent }\n${end}`,
    /^a\.yaml:4: do\.0\.when: unknown trigger 'pve2\/drain started'; /,
  ],
  [
    'the package that a fault of apt lacks',
    `intent: A run must end\nworld: three-nodes\ndo:\n  - { when: start, apt: failing-postinst, on: pve2 }\n${end}`,
    /^a\.yaml:4: do\.0\.package: [^\n]*$/,
  ],
  [
    'a fault of apt that there is not',
    `intent: A run must end\nworld: three-nodes\ndo:\n  - { when: start, apt: explodes, on: pve2 }\n${end}`,
    /^a\.yaml:4: do\.0\.apt: must be one of locked, killed, lists-locked, .*failing-postinst/,
  ],
  [
    'an unknown key of the configuration',
    `intent: A run must end\nworld: three-nodes\nconfig:\n  drain: always\n  foo: 1\n${end}`,
    /^a\.yaml:5: config: unknown key foo: /m,
  ],
  [
    'a wrong value of the configuration',
    `intent: A run must end\nworld: three-nodes\nconfig:\n  deadlines:\n    reboot: soon\n${end}`,
    /^a\.yaml:5: config: deadlines\.reboot must be a number, in minutes, not "soon"$/m,
  ],
  [
    'a typo in a configuration that a person edits',
    `intent: A run must end\nworld: three-nodes\ndo:\n  - when: run paused\n    person: edits-config\n    config: { foo: 1 }\n${end}`,
    /^a\.yaml:6: do\.0\.config: unknown key foo: /m,
  ],
  ['broken YAML', `intent: [\n${end}`, /^a\.yaml:\d+: /m],
];
for (const [what, text, says] of mistakes)
  test(`reports ${what} with its file and line`, () => {
    assert.throws(
      () => parseScenario(text, 'a.yaml'),
      (error: unknown) => error instanceof ScenarioFileError && says.test(error.message),
    );
  });

for (const text of ['', '# nothing yet\n', '---\n'])
  test(`reports a file of ${text.length} characters without content as empty`, () => {
    assert.throws(() => parseScenario(text, 'a.yaml'), new ScenarioFileError('a.yaml: is empty'));
  });

test('writes only the differences between a scenario and its world', () => {
  const { world } = parseScenario(
    `intent: A run must end\nworld: three-nodes\nguests:\n  101: { memory: 32GiB }\n  140: { on: pve2 }\n${end}`,
    'a.yaml',
  );
  assert.deepEqual(world.guests?.[101], { kind: 'qemu', name: 'web', on: 'pve1', memoryBytes: 32 * 1024 ** 3 });
  assert.deepEqual(Object.keys(world.guests ?? {}), ['101', '102', '103', '140']);
});

test('fails a scenario whose trigger never fires', async () => {
  const scenario = parseScenario(
    `intent: A run must end\nworld: three-nodes\ndo:\n  - when: guest 103 stops\n    kill: agent\n${end}`,
    'a.yaml',
  );
  const { problems } = await runScenario(scenario, () => Promise.resolve({ kind: 'finished' }));
  assert.ok(problems.includes("'guest 103 stops' never happened, so its fault was not injected"));
});

test('fails a scenario that ends before its delayed fault is due', async () => {
  const scenario = parseScenario(
    `intent: A run must end\nworld: three-nodes\ndo:\n  - { when: +10m after start, kill: agent }\n  - { when: +1s after start, disk: roomy }\n${end}`,
    'a.yaml',
  );
  const { problems } = await runScenario(scenario, async ({ clock }) => {
    await clock.sleep(60_000);
    return { kind: 'finished' };
  });
  assert.deepEqual(
    problems.filter((text) => text.includes('never happened')),
    ["'+10m after start' never happened, so its fault was not injected"],
  );
});

test('an agent that never ends is reported as stuck', async () => {
  const { ending } = await runScenario(
    parseScenario(`intent: A run must end\nworld: three-nodes\n${end}`, 'a.yaml'),
    () => new Promise(() => undefined),
  );
  assert.equal(ending.kind, 'stuck');
});

const whole =
  'nodes: { each: { packages-pending: 0, reboots: 1, maintenance: false, up: true, member: true, whole: true } }, guests: { each: { running: true, interruptions: 0 } }';

const rehearsed: readonly string[] = [
  `intent: A settled cluster of three must be patched without a guest noticing\nworld: three-nodes\nexpect: { run: finished, ${whole} }`,
  `intent: Two nodes must not lose their quorum unasked\nworld: two-nodes\nexpect: { run: blocked, nodes: { each: { reboots: 0 } } }`,
  `intent: A node that never returns must pause the run\nworld: three-nodes\ndo:\n  - when: pve3 is asked to reboot\n    node: pve3\n    does: never-returns\nexpect: { run: paused, pause: reboot.deadline, guests: { each: { running: true } } }`,
  `intent: A run killed while a node reboots must not reboot it again\nworld: three-nodes\nguests: { 103: { on: pve1 } }\ndo:\n  - when: pve3 goes down\n    kill: agent\n    restart-after: 3m\nexpect: { run: finished, ${whole} }`,
];
for (const text of rehearsed) {
  const scenario = parseScenario(text, 'inline.yaml');
  test(scenario.intent, async () => {
    const { problems, log } = await runScenario(scenario, runProxrollAgent);
    assert.deepEqual(problems, [], log.join('\n'));
  });
}

test('accepts `patch: all`, as the configuration file does, also in an edit', () => {
  const config = '{ guests: { patch: all } }';
  const edit = `do:\n  - { when: start, person: edits-config, config: ${config} }`;
  const scenario = parseScenario(`intent: A run must end\nworld: three-nodes\nconfig: ${config}\n${edit}\n${end}`, 'a.yaml');
  assert.deepEqual(scenario.config, { guests: { patch: { all: true } } });
});
