import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Journal, getJournalPath } from '../../../src/engine/journal/journal.ts';
import {
  findRunOfStaleMarker,
  findUnfinishedRun,
  listRuns,
  writeResumeMarker,
  readEarlierRuns,
  readLatestAndUnfinishedRuns,
  writeFileToRunDirectory,
} from '../../../src/engine/stored-runs/stored-runs.ts';
import { deleteOldRuns, readRunsDeletedUntilMs } from '../../../src/engine/stored-runs/run-retention.ts';
import type { StateStore } from '../../../src/ports/store.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { configSchema } from '../../../src/config/schema.ts';

async function onDisk(work: (disk: SimDisk, clock: VirtualClock) => Promise<void>): Promise<SimDisk> {
  const clock = new VirtualClock();
  const disk = new SimDisk(clock);
  await clock.drive(work(disk, clock));
  return disk;
}

async function begin(disk: SimDisk, clock: VirtualClock, run: string, over: boolean, more: { manualNode?: string } = {}): Promise<void> {
  const journal = await Journal.begin(disk.open(), clock, {
    type: 'run.began',
    run,
    node: 'pve1',
    bootId: 'b',
    version: '0',
    cluster: 'c',
    only: [],
    ...more,
  });
  if (over) await journal.record({ type: 'run.finished', patched: [], left: [] });
  await clock.sleep(1000);
}

test('lists runs in the order in which they began, regardless of their ids', async () => {
  const names = ['20260301-0400-ffff', '20260301-0400-0000', '20260301-0400-aaaa', '20260301-0359-9999'];
  await onDisk(async (disk, clock) => {
    for (const run of names) await begin(disk, clock, run, true);
    assert.deepEqual(await listRuns(disk.open()), names);
  });
});

test('finds an unfinished run even if a later run has finished', async () => {
  await onDisk(async (disk, clock) => {
    await begin(disk, clock, '20260301-0400-bbbb', false);
    await begin(disk, clock, '20260301-0400-aaaa', true);
    assert.equal((await findUnfinishedRun(disk.open()))?.run, '20260301-0400-bbbb');
  });
});

test('omits a run whose first journal line is incomplete', async () => {
  await onDisk(async (disk) => {
    disk.files.set(getJournalPath('20260301-0400-cccc'), '{"v":1,"se');
    assert.deepEqual(await listRuns(disk.open()), []);
    assert.equal(await findUnfinishedRun(disk.open()), undefined);
  });
});

test('deletes only finished runs, oldest first', async () => {
  await onDisk(async (disk, clock) => {
    await begin(disk, clock, '20260301-0400-aaaa', false);
    await begin(disk, clock, '20260301-0401-aaaa', true);
    await begin(disk, clock, '20260301-0402-aaaa', true);
    await deleteOldRuns(disk.open(), { keep: 1, beforeMs: 0 });
    assert.deepEqual(await listRuns(disk.open()), ['20260301-0400-aaaa', '20260301-0402-aaaa']);
  });
});

test('keeps two quarters of nightly runs by default, and allows for what earlier releases have deleted', async () => {
  await onDisk(async (disk, clock) => {
    for (let night = 0; night < 184; night++) await begin(disk, clock, `20260301-0400-${1000 + night}`, true);
    await deleteOldRuns(disk.open(), { keep: configSchema.parse({}).keep_runs, beforeMs: 0 });
    assert.equal((await listRuns(disk.open())).length, 184);
    assert.notEqual(await readRunsDeletedUntilMs(disk.open()), undefined);
  });
});

test('deletes runs by age too, but never the newest', async () => {
  await onDisk(async (disk, clock) => {
    await begin(disk, clock, '20260301-0400-aaaa', true);
    const secondAtMs = clock.now();
    await begin(disk, clock, '20260301-0401-aaaa', true);
    await begin(disk, clock, '20260301-0402-aaaa', true);
    await deleteOldRuns(disk.open(), { keep: 100, beforeMs: secondAtMs });
    assert.deepEqual(await listRuns(disk.open()), ['20260301-0401-aaaa', '20260301-0402-aaaa']);
    await deleteOldRuns(disk.open(), { keep: 100, beforeMs: clock.now() + 86_400_000 });
    assert.deepEqual(await listRuns(disk.open()), ['20260301-0402-aaaa']);
  });
});

test('returns only the runs that started before the given one', async () => {
  await onDisk(async (disk, clock) => {
    for (const minute of [0, 1, 2]) await begin(disk, clock, `20260301-040${minute}-aaaa`, true);
    const earlier = async (run: string) => (await readEarlierRuns(disk.open(), run)).map((state) => state.run);
    assert.deepEqual(await earlier('20260301-0401-aaaa'), ['20260301-0400-aaaa']);
    assert.deepEqual(await earlier('20260301-0400-aaaa'), []);
  });
});

test('returns the last ten patch runs, however many drains came after them', async () => {
  await onDisk(async (disk, clock) => {
    for (let minute = 10; minute < 34; minute++)
      await begin(disk, clock, `20260301-04${minute}-aaaa`, true, minute < 22 ? {} : { manualNode: 'pve2' });
    const runs = (await readEarlierRuns(disk.open(), '')).map(({ run }) => run);
    assert.deepEqual([runs.length, runs[0], runs.at(-1)], [22, '20260301-0412-aaaa', '20260301-0433-aaaa']);
  });
});

for (const over of [true, false])
  test(over ? 'the resume marker of a finished run is stale' : 'the resume marker of a running run is not stale', async () => {
    const disk = await onDisk(async (disk, clock) => {
      await begin(disk, clock, '20260301-0400-aaaa', over);
      await writeResumeMarker(disk.open(), '20260301-0400-aaaa');
      assert.equal((await findRunOfStaleMarker(disk.open()))?.run, over ? '20260301-0400-aaaa' : undefined);
    });
    assert.equal(disk.files.has('unfinished'), true);
  });

test('reads only the newest run and those that need attention, even with years of history', async () => {
  await onDisk(async (disk, clock) => {
    const names = Array.from({ length: 30 }, (_, at) => `202603${`${at + 1}`.padStart(2, '0')}-0400-aaaa`);
    for (const run of names) await begin(disk, clock, run, run !== names[3]);
    const damage = (run = '') => disk.files.set(getJournalPath(run), `${disk.files.get(getJournalPath(run)) ?? ''}{"torn":\n`);
    damage(names[1]);
    damage(names[20]);
    const store = disk.open();
    const whole: string[] = [];
    const read = (path: string) => {
      whole.push(path);
      return store.read(path);
    };
    const relevantRuns = await readLatestAndUnfinishedRuns({ ...bound(store), read });
    assert.deepEqual(
      relevantRuns.map(({ run, readable }) => [run, readable]),
      [
        [names[3], true],
        [names[20], false],
        [names[29], true],
      ],
    );
    assert.equal(whole.filter((path) => path.endsWith('.jsonl')).length, 4);
  });
});

function bound(store: StateStore): StateStore {
  return {
    append: (...args) => store.append(...args),
    read: (path) => store.read(path),
    readPart: (...args) => store.readPart(...args),
    write: (...args) => store.write(...args),
    list: (path) => store.list(path),
    remove: (path) => store.remove(path),
    lock: (name) => store.lock(name),
  };
}

test('ignores a full disk when it saves a report', async () => {
  await onDisk(async (disk) => {
    disk.freeBytes = 200;
    assert.equal(await writeFileToRunDirectory(disk.open(), '20260301-0400-aaaa', 'report.html', 'x'.repeat(1000)), false);
    assert.equal(await writeFileToRunDirectory(disk.open(), '20260301-0400-aaaa', 'report.txt', 'all is well\n'), true);
  });
});
