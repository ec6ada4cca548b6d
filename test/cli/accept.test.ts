import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { SimulatedProgram } from './simulated-program.ts';

const { world } = parseScenario(
  `intent: A node whose guest has no backup must wait
world: three-nodes
due: [pve2]
guests: { 102: { backup: { deleted: true } } }
expect: { run: blocked }
`,
  'accept.yaml',
);
const id = 'pve2/backup/102';

async function createCluster(config = ''): Promise<SimulatedProgram> {
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: `backups: { newest: 2d }\n${config}` });
  program.caller = 'anna';
  return program;
}

test('shows who accepted a finding and when in the log and the report, and hides the name in a bundle', async () => {
  const program = await createCluster();
  const { err } = await program.calls(['run', '--yes', '--accept', id]);
  assert.match(err, /^Accepting pve2\/backup\/102 for this run: vm 102 \(db\) has no backup/m);
  assert.equal(await program.ends(), 0);
  assert.match(program.log, /accepted by anna: vm 102 \(db\) has no backup from the last 2 d \(pve2\/backup\/102\)/);
  assert.match(
    (await program.calls(['report', '--verbose'])).out.replaceAll(/\s+/g, ' '),
    /Accepted findings.*pve2\/backup\/102.*2026-03-01 04:00 by anna/,
  );
  await program.calls(['bundle', 'latest']);
  const [bundle = ''] = program.written.values();
  assert.equal(/.{0,100}anna/.exec(gunzipSync(bundle).toString())?.[0], undefined);
});

test('stays blocked if another finding is named', async () => {
  const program = await createCluster();
  assert.equal((await program.calls(['run', '--yes', '--accept', 'pve3/backup/102'])).exit, 3);
  assert.equal(await program.runs(['run', '--service', '--accept', 'pve2/backup']), 3);
});

test('refuses an id that matches no finding, and one that is malformed', async () => {
  const program = await createCluster();
  const unmatched = await program.calls(['run', '--yes', '--accept', id, '--accept', 'pve2/interface/eno1']);
  assert.match(unmatched.err, /cannot accept pve2\/interface\/eno1: no current finding has this id/);
  assert.match((await program.calls(['resume', '--accept', '$(reboot)'])).err, /It must be the id that is printed with a failed check/);
  assert.equal(program.log, '');
});

test('does not let the timer accept a finding', async () => {
  const program = await createCluster();
  program.startedByTimer = true;
  await program.runs(['run', '--service', '--accept', id]);
  assert.match(program.log, /the timer skips pve2: vm 102 \(db\) has no backup/);
  assert.ok(!program.world.log.entries.some(({ event }) => event.type === 'package.changed'));
});

test('forgets an acceptance when the run ends', async () => {
  const program = await createCluster();
  assert.equal(await program.runs(['run', '--service', '--accept', id]), 0);
  assert.equal(await program.runs(['run', '--service', '--reboot-only']), 3);
});

test('previews an acceptance with plan and check, and repeats it in the command to run', async () => {
  const program = await createCluster();
  for (const command of ['plan', 'check']) {
    assert.equal((await program.calls([command])).exit, 3);
    assert.equal((await program.calls([command, '--accept', id])).exit, 0);
    const { exit, err } = await program.calls([command, '--accept', id, '--accept', 'pve2/interface/eno1']);
    assert.match(err, /cannot accept pve2\/interface\/eno1: no current finding has this id/);
    assert.equal(exit, 2);
  }
  assert.match((await program.calls(['plan', '--accept', id])).out, /proxroll run --accept pve2\/backup\/102 --plan [0-9a-f]{12}/);
  assert.equal(await program.runs(), 3);
});

test('keeps the targets in the advice to accept a finding', async () => {
  const { out } = await (await createCluster()).calls(['check', 'pve2']);
  assert.match(out.replaceAll(/\s+/g, ' '), /add --accept pve2\/backup\/102 to proxroll run pve2/);
});
