import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildThinGuest, PoolSite } from '../storage/pool-site.ts';

for (const [title, command, services] of [
  ['a Docker daemon that hangs', 'docker ps', ['docker.service']],
  ['a container that Docker cannot describe', 'docker inspect', ['docker.service']],
  ['a silent engine that has no service', 'podman ps', []],
] as const)
  test(`names ${title} within minutes, and patches only the other guests`, async () => {
    const hung = buildThinGuest('web', {}, { services, containers: ['shop'], blockedCommands: [command] });
    const site = await PoolSite.create({ 101: hung, 102: buildThinGuest('wiki') });
    await site.nights.passNights();
    const { log } = site.program;
    assert.deepEqual([site.describe(101).isPatched, site.describe(102).isPatched], [false, true], log);
    assert.match(log, new RegExp(`ct 101 \\(web\\): failed: it was not patched, because what runs in it cannot be read .*\`${command} `));
    assert.match(log, /finished 2026-03-02 03:0\d/);
    assert.doesNotMatch(log, /pve1 does not answer/);
  });

test('keeps the update and the snapshot of a guest whose Docker daemon hangs after the upgrade', async () => {
  const blockedCommands: string[] = [];
  const site = await PoolSite.create({
    101: buildThinGuest('web', {}, { services: ['docker.service'], containers: ['shop'], blockedCommands }),
  });
  site.atUpgrade(() => blockedCommands.push('docker ps'));
  await site.nights.passNights();
  assert.deepEqual(site.describe(101), { isUp: true, hasDisks: true, isPatched: true, snapshots: 1 }, site.program.log);
  assert.match(site.program.log, /it may not work as it did before: the list of containers can no longer be read/);
  assert.doesNotMatch(site.program.log, /pve1 does not answer/);
});
