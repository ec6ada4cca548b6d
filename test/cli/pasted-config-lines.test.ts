/** Appends the configuration lines that commands print to an existing file, exactly as they appear in the terminal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { SimulatedProgram } from './simulated-program.ts';

const existing = `guests:
  policy:
    103: migrate
  patch:
    101: web
excluded_nodes: []
limits:
  failed_nodes: 1
`;

function createProgram(overrides: object): Promise<SimulatedProgram> {
  const scenario = { intent: 'The lines must fit', world: 'three-nodes', due: ['pve2'], expect: { run: 'finished' }, ...overrides };
  const { world, ownNode } = parseScenario(stringify(scenario), 'the test');
  return SimulatedProgram.make({ world, ownNode, config: existing });
}

/** Returns the first block of lines that follows the name of the configuration file. */
function copyLines(output: string): string {
  return /\/etc\/proxroll\/config\.yaml:\n\n((?:.+\n)+)/.exec(output)?.[1] ?? assert.fail(`no lines to paste: ${output}`);
}

const proxpatchFiles = { '/etc/proxpatch/proxpatch.yaml': 'deactivate_proxlb: true\nexcluded_nodes:\n  - pve3\n' };
const findings: readonly (readonly [code: string, overrides: object, lines: string])[] = [
  ['online', { nodes: { spare: { off: true, votes: 0 } } }, 'nodes.spare.patch: false\n'],
  ['quorum', { world: 'two-nodes' }, 'accept_quorum_loss: true\n'],
  [
    'guest-moves',
    { guests: { 102: { ha: { state: 'started' } } }, nodes: { pve1: { hold: 'x' }, pve3: { hold: 'x' } } },
    'guests.policy.102: shutdown\n',
  ],
  [
    'proxpatch',
    { nodes: { pve2: { proxpatch: 'off', files: proxpatchFiles } } },
    'nodes.pve3.patch: false\nnodes.pve3.receive_guests: false\ndeactivate_proxlb: true\n',
  ],
];
for (const [code, overrides, lines] of findings)
  test(`the lines that check prints for ${code} fit an existing file and resolve the finding`, async () => {
    const program = await createProgram(overrides);
    if (code === 'quorum') program.config = existing.replace('103', '102');
    const before = await program.calls(['check']);
    assert.ok(before.out.includes(`[${code}]`), before.out);
    assert.equal(copyLines(before.out), lines);
    program.config += lines;
    const after = await program.calls(['check']);
    assert.match(after.out, /^Ready/);
    assert.doesNotMatch(after.out, /config\.yaml/);
  });

test('the lines that guests prints fit a file that already lists a guest', async () => {
  const program = await createProgram({ guests: { 104: { kind: 'lxc', name: 'dns', on: 'pve1', memory: '1GiB', inside: {} } } });
  program.config += copyLines((await program.calls(['guests'])).out);
  assert.match((await program.calls(['config', 'show'])).out, /"101": web\n +dns: \{snapshot: if-possible, backup: shared\}\n/);
});

test('finds the configuration of an uninstalled ProxPatch on the local node', async () => {
  const program = await createProgram({ nodes: { pve1: { files: proxpatchFiles } } });
  assert.match((await program.calls(['check'])).out, /^nodes\.pve3\.receive_guests: false$/m);
});
