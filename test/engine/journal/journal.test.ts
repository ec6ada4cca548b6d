import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { Journal, JournalDamagedError, getJournalPath, parseJournal } from '../../../src/engine/journal/journal.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';

const run = '20260301-0400-0a84';
const began: RunEvent & { type: 'run.began' } = {
  type: 'run.began',
  run,
  node: 'pve1',
  bootId: 'b1',
  version: '0.1.0',
  cluster: 'prod',
  only: [],
};
const warned = (headline: string): RunEvent => ({ type: 'warned', subject: 'pve1', headline, advice: '' });

async function written(events: readonly RunEvent[]): Promise<string> {
  const clock = new VirtualClock();
  const disk = new SimDisk(clock);
  const write = async () => {
    const journal = await Journal.begin(disk.open(), clock, began);
    await Promise.all(events.map((event) => journal.record(event)));
  };
  await clock.drive(write());
  return disk.files.get(getJournalPath(run)) ?? '';
}

test('chains concurrently recorded events in the order of the calls', async () => {
  const { entries, state } = parseJournal(run, await written([warned('a'), warned('b'), warned('c')]));
  assert.deepEqual(
    entries.map((entry) => entry.seq),
    [0, 1, 2, 3],
  );
  assert.deepEqual(
    state.warnings.map((warning) => warning.headline),
    ['a', 'b', 'c'],
  );
});

test('drops an incomplete last line, wherever it was cut', async () => {
  const text = await written([warned('a'), warned('b')]);
  const whole = text.slice(0, text.lastIndexOf('\n', text.length - 2) + 1);
  for (let end = whole.length; end < text.length; end += 1) {
    const { entries, tornBytes } = parseJournal(run, text.slice(0, end));
    assert.equal(entries.length, 2);
    assert.equal(tornBytes, end - whole.length);
  }
});

const damages: readonly [what: string, damage: (lines: string[]) => string[], says: RegExp][] = [
  [
    'a changed line',
    (lines) => lines.map((line, at) => (at === 1 ? line.replace('"a"', '"x"') : line)),
    /line 3 does not follow the line before it/,
  ],
  ['a missing line', (lines) => lines.filter((_, at) => at !== 1), /line 2 does not follow the line before it/],
  ['swapped lines', ([first = '', second = '', ...rest]) => [second, first, ...rest], /line 1 does not follow the line before it/],
  ['a line that is not JSON', (lines) => lines.map((line, at) => (at === 1 ? 'hello' : line)), /line 2 is not JSON/],
  [
    'a line of another version',
    (lines) => lines.map((line, at) => (at === 1 ? line.replace('"v":6', '"v":7') : line)),
    /line 2 has version 7, but this proxroll only reads versions up to 6/,
  ],
  ['no beginning', () => [], /it has no first entry/],
];
for (const [what, damage, says] of damages)
  test(`refuses a journal with ${what}, and names the run and the line`, async () => {
    const lines = (await written([warned('a'), warned('b')])).trimEnd().split('\n');
    const text = damage(lines)
      .map((line) => `${line}\n`)
      .join('');
    assert.throws(
      () => parseJournal(run, text),
      (error) => error instanceof JournalDamagedError && error.run === run && says.test(error.detail),
    );
  });

test('continues a journal after an incomplete line as if that line did not exist', async () => {
  const text = await written([warned('a')]);
  const clock = new VirtualClock();
  const disk = new SimDisk(clock);
  disk.files.set(getJournalPath(run), `${text}{"v":1,"se`);
  await clock.drive(
    (async () => {
      const journal = await Journal.open(disk.open(), clock, run);
      await journal.record(warned('b'));
    })(),
  );
  const { state } = parseJournal(run, disk.files.get(getJournalPath(run)) ?? '');
  assert.deepEqual(
    state.warnings.map((warning) => warning.headline),
    ['a', 'b'],
  );
});

test('leaves an event out of the state if it could not be written', async () => {
  const clock = new VirtualClock();
  const disk = new SimDisk(clock);
  await clock.drive(
    (async () => {
      const journal = await Journal.begin(disk.open(), clock, began);
      disk.freeBytes = 0;
      await assert.rejects(journal.record(warned('lost')), { name: 'DiskFullError' });
      assert.deepEqual(journal.state.warnings, []);
      disk.freeBytes = Number.POSITIVE_INFINITY;
      await journal.record(warned('kept'));
    })(),
  );
  const { state } = parseJournal(run, disk.files.get(getJournalPath(run)) ?? '');
  assert.deepEqual(
    state.warnings.map((warning) => warning.headline),
    ['kept'],
  );
});
