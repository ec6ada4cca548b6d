import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from '../../../engine/records/nightly-site.ts';

test('names a Docker daemon that hangs instead of blaming the node, and patches the other guests', async () => {
  const hung = { pending: [securityFix], services: ['docker.service'], blockedCommands: ['docker ps'] };
  const site = await NightlySite.create(
    { 101: buildContainer('web', hung), 102: buildContainer('wiki', { pending: [securityFix] }) },
    'guests.patch: { all: { snapshot: true } }',
  );
  await site.passNights();
  const { log, world } = site.program;
  assert.deepEqual(
    [101, 102].map((vmid) => world.guest(vmid).inside?.apt.installed.get('libexpat1')),
    ['2.7.1-2', '2.7.1-2+deb13u1'],
    log,
  );
  assert.match(log, /ct 101 \(web\).*`docker ps /);
  assert.doesNotMatch(log, /pve1 does not answer/);
});
