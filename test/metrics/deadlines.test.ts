import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';

async function holdForTwoNights(...options: readonly string[]) {
  const site = await NightlySite.create({ 110: buildContainer('wiki', { pending: [securityFix] }) }, 'guests.patch: { all: true }');
  const { program } = site;
  await program.calls(['hold', 'wiki', ...options]);
  await site.passNights(2);
  const readDeadline = async (): Promise<string> => {
    const { out } = await program.calls(['metrics']);
    const [, seconds] = /^proxroll_work_deadline_timestamp_seconds\{.*wiki.* (\d+)$/m.exec(out) ?? assert.fail(out);
    return new Date(Number(seconds) * 1000).toISOString().slice(0, 16);
  };
  return { program, readDeadline };
}

test('a security fix is due a day after the first run that follows a hold, even if that run never starts', async () => {
  const { program, readDeadline } = await holdForTwoNights('--until', '2026-03-06');
  assert.equal(await readDeadline(), '2026-03-07T03:00');
  for (const days of [2, 1, 2]) {
    await program.clock.pass(days * 86_400_000);
    assert.equal(await readDeadline(), '2026-03-07T03:00');
  }
});

test('a hold without an end postpones no deadline', async () => {
  const { readDeadline } = await holdForTwoNights();
  assert.equal(await readDeadline(), '2026-03-04T03:00');
});
