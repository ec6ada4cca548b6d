/** Digests were computed differently up to 0.3.0. What that release stored must still be honoured. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { createTimerService } from '../../stored-approval.ts';

const folder = new URL('../../released/0.3.0/approvals/', import.meta.url);
const legacyDigest = '273c56596656';

async function createUpgradedService() {
  const service = await createTimerService(readFileSync(new URL('nodes-and-guests.yaml', folder), 'utf8'));
  const stored = JSON.parse(readFileSync(new URL('nodes-and-guests.json', folder), 'utf8')) as Record<string, string>;
  for (const [path, text] of Object.entries(stored)) service.disk.files.set(path, text);
  return service;
}

test('executes the plan that --plan names by its digest from 0.3.0', async () => {
  const service = await createUpgradedService();
  assert.equal(await service.runs(['run', '--service', '--plan', legacyDigest]), 0, service.log);
  assert.deepEqual(service.world.node('pve2').apt.pending, []);
});

test('pauses if the plan that --plan names by its digest from 0.3.0 has changed', async () => {
  const service = await createUpgradedService();
  assert.equal(await service.runs(['run', '--service', '--node', 'pve2', '--plan', legacyDigest]), 4, service.log);
  assert.match(service.log, /\[plan\.moved\]/);
  assert.notEqual(service.world.node('pve2').apt.pending.length, 0);
});

test('finds a plan that 0.3.0 saved by the digest that this release shows for it', async () => {
  const service = await createUpgradedService();
  const { digest } = JSON.parse((await (await createUpgradedService()).calls(['plan', '--json'])).out) as { digest: string };
  assert.notEqual(digest, legacyDigest);
  const { exit, out } = await service.calls(['plan', 'diff', legacyDigest, digest, '--json']);
  assert.deepEqual([exit, JSON.parse(out)], [0, []]);
});
