/** Tests which commands run hooks, and that a ping URL in a hook stays out of everything that proxroll shows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { SimulatedProgram } from './simulated-program.ts';

const pingId = '5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278';
const config = `hooks:
  a: { for: run, after: [/bin/ping-it, 'https://hc-ping.com/${pingId}'] }
  b: { for: nodes, before: /bin/ping-it, after: [/bin/ping-it, 'https://hc.example/ping/${pingId}'] }
`;

function createCluster(): Promise<SimulatedProgram> {
  const files = { '/bin/ping-it': `#!/bin/sh\necho + curl https://status.example/api/push/${pingId}\nexit 1` };
  const nodes = { ...threeNodeWorld.nodes, pve1: { ...threeNodeWorld.nodes['pve1'], files } };
  return SimulatedProgram.make({ world: { ...threeNodeWorld, nodes }, ownNode: 'pve1', config, debug: true });
}

const countHookCommands = ({ commands }: SimulatedProgram) =>
  commands.filter(({ command: { argv } }) => argv.includes('/bin/ping-it') && argv[0] !== 'namei').length;

for (const command of ['check', 'plan', 'run --dry-run', 'rehearse'])
  test(`runs no hook for proxroll ${command}`, async () => {
    const cluster = await createCluster();
    const { exit, out, err } = await cluster.calls(command.split(' '));
    assert.equal(exit, 0, out + err);
    assert.equal(countHookCommands(cluster), 0);
  });

test('keeps ping URLs out of the log, the plan, the report and the bundle', async () => {
  const cluster = await createCluster();
  const shown: Record<string, string> = { plan: (await cluster.calls(['plan'])).out };
  assert.equal(await cluster.runs(), 4);
  assert.notEqual(countHookCommands(cluster), 0);
  for (const command of ['status', 'changes', 'report', 'report --json', 'bundle latest -o bundle'])
    shown[command] = (await cluster.calls(command.split(' '))).out;
  shown['bundle'] = gunzipSync(cluster.written.get('bundle') ?? '').toString();
  shown['log'] = cluster.log;
  const leaking = Object.keys(shown).filter((name) => shown[name]?.includes('5bf66975'));
  assert.deepEqual(leaking, []);
});

test('masks a secret among the arguments of a hook in JSON and the debug log', async () => {
  const cluster = await createCluster();
  cluster.config = 'hooks: { a: { for: nodes, after: [/bin/ping-it, token=hunter2, --password, hunter2, --quiet] } }';
  const shown: Record<string, string> = {};
  const show = async (...commands: readonly string[]) => {
    for (const command of commands) shown[command] = (await cluster.calls(command.split(' '))).out;
  };
  await show('plan', 'plan --json');
  cluster.written.set('plan.json', shown['plan --json'] ?? '');
  assert.equal((await cluster.calls(['plan', 'diff', 'plan.json', 'now', '--json'])).out, '[]\n');
  assert.equal(await cluster.runs(), 4);
  await show('status --json', 'changes --json', 'report --json', 'history show latest --json');
  shown['debug log'] = cluster.log;
  shown['report.json'] = [...cluster.disk.files].find(([path]) => path.endsWith('/report.json'))?.[1] ?? '';
  assert.deepEqual(
    Object.entries(shown).flatMap(([name, text]) => (text.includes('hunter2') || !text.includes('/bin/ping-it') ? [name] : [])),
    [],
  );
  assert.ok(cluster.commands.some(({ command }) => command.argv.includes('token=hunter2')));
});
