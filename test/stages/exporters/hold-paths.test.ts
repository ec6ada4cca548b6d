import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../engine/harness.ts';

test("installs an exporter if the machine's own hold_paths replace a global hold file that exists there", async () => {
  const { world } = await runInlineScenario(`
intent: The plan and the installation must read the same hold paths
world: three-nodes
due: []
machines:
  192.0.2.8: { name: hall, files: { /srv/maintenance: '' } }
config:
  hold_paths: [/srv/maintenance]
  machines:
    hall: { kind: linux, host: 192.0.2.8, hold_paths: [/etc/no-patching] }
  exporters: { node: { on: [hall] } }
expect:
  run: finished
`);
  const installed = world.log.entries.flatMap(({ event }) => (event.type === 'package.changed' ? [`${event.node} ${event.name}`] : []));
  assert.ok(installed.includes('hall prometheus-node-exporter'), installed.join());
});
