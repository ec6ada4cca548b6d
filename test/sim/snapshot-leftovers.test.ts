import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunHistory } from '../../sim/invariants/history.ts';
import { checkSnapshotLeftoversReported } from '../../sim/invariants/snapshots.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';

test('a run may leave a snapshot unreported only if its deletion was really refused', async () => {
  const guests = { 110: buildContainer('wiki', { pending: [securityFix] }, { replicas: { pve2: { error: 'no such pool' } } }) };
  const site = await NightlySite.create(guests, 'guests.patch: { all: { snapshot: true } }\nkeep_snapshot_days: 0');
  const { world } = site.program;
  const journal: RunHistory['journal'][number][] = [];
  site.program.onRunEvent = (event) => void journal.push({ event } as RunHistory['journal'][number]);
  await site.passNights();
  const history: Partial<RunHistory> = { world, journal, config: { keep_snapshot_days: 0 } as RunHistory['config'] };
  assert.equal(checkSnapshotLeftoversReported(history as RunHistory), undefined);
  world.guest(110).refusedDeletions.clear();
  assert.match(checkSnapshotLeftoversReported(history as RunHistory) ?? '', /keeps the snapshot proxroll-/);
});
