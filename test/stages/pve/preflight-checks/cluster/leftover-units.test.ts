import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Argv } from '../../../../../src/ports/shell.ts';
import { runPreflightChecks } from '../../../../../src/stages/pve/preflight-checks/preflight.ts';
import { EngineHarness, runInlineScenario } from '../../../../engine/harness.ts';

const unit = 'proxroll-guest-112-20260222-0400-0002-0';

const jobs: readonly (readonly [what: string, argv: Argv, state: string, blockers: readonly string[]])[] = [
  ['has exited', ['--', 'qm', 'list'], 'exited', []],
  ['has failed', ['--', 'qm', 'start', '999'], 'failed', []],
  ['is running', ['--', 'qm', 'migrate', '102', 'pve3', '--online', '1'], 'running', [unit]],
  ['waits for its timer', ['--on-active=1h', '--', 'qm', 'list'], 'waiting', [`${unit} and ${unit}.timer`]],
];

for (const [what, argv, state, blockers] of jobs)
  test(`a job of another run that ${what} ${blockers.length === 0 ? 'does not block' : 'blocks'} a run`, async () => {
    const harness = await EngineHarness.create();
    const { runtime, world } = harness;
    await harness.runByHand('pve2', 'systemd-run', `--unit=${unit}`, '--remain-after-exit', ...argv);
    await harness.advance(5000);
    const cluster = await harness.drive(runtime.stages.nodes.discover(runtime));
    assert.equal(world.node('pve2').units.get(`${unit}.service`)?.state.sub, state);
    const findings = runPreflightChecks(cluster, runtime.config, { when: 'start' }).filter(({ check }) => check === 'leftovers');
    assert.deepEqual(
      findings.map(({ evidence }) => evidence),
      blockers,
    );
  });

test("a run leaves no unit after it has deleted its backup's temporary snapshot", async () => {
  const { world } = await runInlineScenario(`
intent: The run must clean up after a killed vzdump
world: three-nodes
due: []
storages: { thin: { type: lvmthin, content: rootdir }, nas: { type: nfs, content: backup } }
guests:
  120:
    { kind: lxc, name: media, on: pve2, storage: thin, config: { mp0: '/tank/media,mp=/media' }, backup: { storage: nas, age: 72h },
      inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
config: { guests: { patch: { 120: { name: media, snapshot: if-possible, backup: nas } } } }
do: [{ when: start, guest: 120, next-backup: is-killed }]
expect: { run: finished }`);
  const { units, unitJournals } = world.node('pve2');
  assert.match([...unitJournals.values()].flat().join('\n'), /pct delsnapshot 120 vzdump/);
  assert.deepEqual([world.guests.find(120)?.snapshots, [...units.keys()]], [[], []]);
});
