/** Tests that one cause is reported once, and that hiding a finding never lets a run start. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseScenario } from '../../../../sim/scenario/scenario.ts';
import { applyAcceptances } from '../../../../src/gates/admission/acceptable-findings.ts';
import { isBlockingFinding, type Finding } from '../../../../src/model/run/finding.ts';
import { hideFollowOnFindings } from '../../../../src/stages/pve/preflight-checks/follow-on-findings.ts';
import { preflightChecks } from '../../../../src/stages/pve/preflight-checks/preflight.ts';
import { SeededRandom } from '../../../../sim/runtime/random.ts';
import { clusterState, config, node } from '../../../builders/cluster.ts';
import { SimulatedProgram } from '../../../cli/simulated-program.ts';

function createProgram(keys: object, configText = '{}'): Promise<SimulatedProgram> {
  const scenario = { intent: 'It must run', world: 'three-nodes', due: ['pve1'], ...keys, expect: { run: 'finished' } };
  const { world } = parseScenario(JSON.stringify(scenario), 'scenario.yaml');
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: configText });
}

async function listBlockers(program: SimulatedProgram, ...argv: readonly string[]): Promise<readonly Finding[]> {
  const { exit, out } = await program.calls([...argv, '--json']);
  assert.equal(exit, 3);
  const { findings } = JSON.parse(out) as { findings: readonly Finding[] };
  return findings.filter(isBlockingFinding);
}

const refusing = { pve2: { login: 'refused' }, pve3: { login: 'refused' } };
const refused = 'pve2 refuses the SSH login for root, and so does pve3';
const large = { 110: { name: 'a', on: 'pve1', memory: '30GiB' }, 111: { name: 'b', on: 'pve1', memory: '20GiB' } };

for (const [title, keys, expected] of [
  ['a key that all nodes refuse', { nodes: refusing }, [refused]],
  [
    'a refused key beside a guest that could not move anyway',
    { nodes: refusing, guests: { 104: { name: 'gpu', on: 'pve1', storage: 'local' } } },
    [refused, 'vm 104 (gpu) cannot be migrated off pve1'],
  ],
  [
    'a refused key beside an unknown host key',
    { nodes: { ...refusing, pve3: { login: 'host-key' } } },
    ['pve2 refuses the SSH login for root', 'pve3 presents an SSH host key that the cluster does not know'],
  ],
  [
    'an unreachable node whose memory is needed',
    { nodes: { pve2: refusing.pve2 }, guests: large },
    ['pve2 refuses the SSH login for root'],
  ],
  ['an offline node whose vote is needed', { nodes: { pve3: { off: true } } }, ['pve3 is offline']],
  ['an offline half of a pair', { world: 'two-nodes', nodes: { pve2: { off: true } } }, ['the cluster has no quorum', 'pve2 is offline']],
] as const)
  test(`reports each cause once: ${title}`, async () => {
    const blockers = await listBlockers(await createProgram(keys), 'check');
    assert.deepEqual(
      blockers.map(({ headline }) => headline),
      expected,
    );
  });

test('prints the error of a wrong key once, and does not advise shutting a guest down', async () => {
  const { out } = await (await createProgram({ nodes: refusing })).calls(['plan']);
  assert.equal(out.match(/permission denied/g)?.length, 1);
  assert.doesNotMatch(out, /guest-moves|shutdown/);
});

test('reports the guests that cannot move if the unreachable nodes do not block the run', async () => {
  const blockers = await listBlockers(await createProgram({ nodes: refusing }), 'plan', '--node', 'pve1');
  assert.deepEqual(
    blockers.map(({ headline }) => headline),
    ['vm 101 (web) cannot be migrated off pve1'],
  );
});

test('names a missing sudo rule, and advises a command that tests sudo', async () => {
  const program = await createProgram({}, 'ssh_user: ops');
  for (const name of ['pve2', 'pve3']) program.world.node(name).login = 'no-sudo';
  assert.deepEqual(
    (await listBlockers(program, 'check')).map(({ headline, advice }) => [headline, advice]),
    [
      [
        'pve2 lacks the sudo rule for ops, and so does pve3',
        'on the other nodes, install sudo and the rule that this command prints: proxroll config sudoers; then make sure that this command works on the local node: ssh -o HostKeyAlias=pve2 ops@10.99.0.12 sudo -n true',
      ],
    ],
  );
});

test('says which key another user needs, and tests the login with that key', async () => {
  const [blocker] = await listBlockers(await createProgram({ nodes: refusing }, '{ ssh_user: ops, ssh_keys: [/root/.ssh/ops] }'), 'check');
  assert.equal(
    blocker?.advice,
    'add the public key that belongs to ssh_keys to the authorized_keys of ops on the other nodes; then make sure that this command works on the local node: ssh -o HostKeyAlias=pve2 -i /root/.ssh/ops ops@10.99.0.12 sudo -n true',
  );
});

const silent = { answered: false, code: 'login', why: 'permission denied' } as const;
const cluster = clusterState({ nodes: [node('pve1'), node('pve2', { host: silent }), node('pve3', { host: silent, online: false })] });

function createFinding(check: string, subject: string, more: Partial<Finding> = {}): Finding {
  return { check, subject, severity: 'blocker', headline: check, evidence: '', advice: 'fix it', ...more };
}

test('reports what follows from a cause once that cause is accepted', () => {
  const findings = [createFinding('ssh', 'pve2', { key: { kind: 'unit', names: ['ssh.service'] } }), createFinding('memory', 'pve1')];
  const listShown = (accepted: readonly string[]): readonly string[] =>
    hideFollowOnFindings(applyAcceptances(findings, accepted, 'run'), cluster, config()).map(
      ({ check, severity }) => `${check} ${severity}`,
    );
  assert.deepEqual(listShown([]), ['ssh blocker']);
  assert.deepEqual(listShown(['pve2/unit/ssh.service']), ['ssh warning', 'memory blocker']);
});

test('keeps a finding that a run waits for or that can be accepted', () => {
  const findings = [
    createFinding('ssh', 'pve2'),
    createFinding('memory', 'pve1', { passes: true }),
    createFinding('memory', 'pve1', { id: 'x' }),
  ];
  assert.equal(hideFollowOnFindings(findings, cluster, config()).length, 3);
});

test('blocks a run exactly if the complete findings do', () => {
  const checks = preflightChecks.map(([name]) => name);
  const subjects = ['cluster', 'pve1', 'pve2', 'pve3', 'vm 101', 'vm 103'];
  const stream = new SeededRandom(61).stream('findings');
  const settings = config();
  const drawFinding = (names: readonly string[]): Finding =>
    createFinding(stream.pick(names), stream.pick(subjects), { severity: stream.pick(['blocker', 'unknown', 'warning'] as const) });
  for (let round = 0; round < 3000; round++) {
    const findings = [
      drawFinding(['ssh', 'online', 'root-space', 'tasks']),
      drawFinding(['ssh', 'memory', 'guest-moves']),
      drawFinding(checks),
    ];
    assert.equal(hideFollowOnFindings(findings, cluster, settings).some(isBlockingFinding), findings.some(isBlockingFinding));
  }
});
