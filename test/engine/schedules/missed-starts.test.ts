import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../../src/config/schema.ts';
import { describeMissedStart, findExpiryCause } from '../../../src/engine/schedules/missed-starts.ts';

const schedule = ['daily 03:00'];
const config = configSchema.parse({
  time_zone: 'UTC',
  schedules: { free: { schedule }, bound: { schedule, windows: ['daily 03:00-09:00'] } },
});
const at = (time: string): number => Date.parse(`2026-03-02T${time}Z`);

for (const [name, now, lastActive, expected] of [
  ['free', '03:01', '00:00', undefined],
  ['free', '07:00', '06:59', undefined],
  ['free', '07:01', '07:00', 'another run was still working after 4 hours'],
  ['free', '03:29', '02:59', undefined],
  ['free', '03:30', '02:59', 'this node or proxroll.service was down'],
  ['bound', '08:59', '02:59', undefined],
  ['bound', '09:00', '08:59', 'its window closed before it could start'],
] as const)
  test(`the ${name} start of 03:00 at ${now}, with a service that was active at ${lastActive}: ${expected ?? 'it may run'}`, () => {
    const facts = { config, nowMs: at(now), freshSinceMs: at(now) - 300_000, lastActiveMs: at(lastActive) };
    assert.equal(findExpiryCause({ name, dueAtMs: at('03:00') }, facts), expected);
  });

test('the command for a missed start works outside its windows', () => {
  const commands = ['free', 'bound'].map(
    (name) => String(describeMissedStart({ name, dueAtMs: at('03:00') }, '', config).finding.advice).split(': ')[1],
  );
  assert.deepEqual(commands, ['proxroll run --schedule free', 'proxroll run --schedule bound --now']);
});
