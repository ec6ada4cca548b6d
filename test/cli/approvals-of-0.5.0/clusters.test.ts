/** Since 0.5.0, nodes are drained less and ordered by their versions. Neither may invalidate an approval, but any other change does. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import type { SimulatedProgram } from '../simulated-program.ts';
import { createCluster, type ClusterName } from './clusters.ts';

async function restore(name: ClusterName, config?: string): Promise<SimulatedProgram> {
  const program = await createCluster(name, config);
  const stored = JSON.parse(readFileSync(new URL(`${name}.json`, import.meta.url), 'utf8')) as Record<string, string>;
  for (const [path, text] of Object.entries(stored)) program.disk.files.set(path, text);
  program.startedByTimer = true;
  return program;
}

const listUpgradedNodes = ({ world }: SimulatedProgram): readonly string[] =>
  world.log.entries.flatMap(({ event }) => (event.type === 'apt.started' && event.what === 'upgrade' ? [event.node] : []));

test('the timer moves no guest under the approval of a full drain for the HA services', async () => {
  const program = await restore('ha-services');
  assert.equal(await program.runs(), Exit.ok, program.log);
  assert.deepEqual(listUpgradedNodes(program), ['pve2', 'pve3', 'pve1']);
  const { entries } = program.world.log;
  assert.deepEqual(
    entries.flatMap(({ event }) => (event.type === 'migration.started' || event.type === 'guest.stopped' ? [event.vmid] : [])),
    [],
  );
});

test('the timer follows the versions under an approval that had the upgraded node first', async () => {
  const program = await restore('mixed-versions');
  assert.equal(await program.runs(), Exit.ok, program.log);
  assert.deepEqual(
    program.world.log.entries.flatMap(({ event }) => (event.type === 'node.asked-to-reboot' ? [event.node] : [])),
    ['pve2', 'pve3', 'pve1'],
  );
});

const changes: readonly (readonly [title: string, name: ClusterName, config: string])[] = [
  ['the hook of the nodes is gone', 'ha-services', ''],
  ['the approved drain was due to "drain: always"', 'drain-always', ''],
  ['guests would stay during an upgrade of corosync', 'corosync', 'drain: when-rebooting'],
];

for (const [title, name, config] of changes)
  test(`the approval lapses if ${title}`, async () => {
    const program = await restore(name, config);
    await program.runs();
    assert.match(program.log, /the cluster has changed since plan \w+ was approved/);
    assert.deepEqual(listUpgradedNodes(program), []);
  });

test('the approval does not cover the shutdown of a guest that has got another policy', async () => {
  const program = await restore('mixed-versions', 'guests: { policy: { 103: shutdown } }');
  await program.runs();
  assert.match(program.log, /the approved plan does not cover this interruption of vm 103/);
  assert.ok(program.world.log.entries.every(({ event }) => event.type !== 'guest.stopped' || event.vmid !== 103));
});
