/** Release 0.7.0 wrote these files for a guest whose command has failed since 3 March, and that an update broke on 7 March. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { withUpgradedState } from '../../../src/upgrade/state-files.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { readMachineRecords } from '../../../src/engine/records/record-store.ts';
import { listHeldCopies } from '../../../src/model/copies/held-copies.ts';
import { listOpenProblems } from '../../../src/model/records/open-problems.ts';

const states = JSON.parse(readFileSync(new URL('records-of-0.7.0.json', import.meta.url), 'utf8')) as Record<
  string,
  Record<string, string>
>;
const getDay = (ms: number): number => new Date(ms).getUTCDate();

for (const [when, files] of Object.entries(states))
  test(`the records of 0.7.0 from ${when} keep their problems, dates and held backup`, async () => {
    const disk = new SimDisk(new VirtualClock());
    for (const [path, text] of Object.entries(files)) disk.files.set(path, text);
    const records = await readMachineRecords(withUpgradedState(disk.open()));
    const problems = listOpenProblems(records);
    assert.deepEqual(
      problems.map(({ kind, sinceMs }) => `${kind} ${getDay(sinceMs)}`),
      ['damage 7', 'failure 3'],
    );
    assert.deepEqual(
      records.flatMap(listHeldCopies).map(({ atMs }) => getDay(atMs)),
      [7],
    );
    assert.deepEqual(
      [...new Set(problems[0]?.remedy?.toString()?.match(/pct restore \S+ \S+2026_03_\d\d/g))],
      ['pct restore NEW_VMID usb:backup/vzdump-lxc-110-2026_03_07'],
    );
    assert.equal(records[0]?.patchDates?.failed, true);
  });

test('a machine keeps the date on which 0.7.0 has patched it, also without that journal', async () => {
  const files = JSON.parse(readFileSync(new URL('../../released/0.7.0/household-state.json', import.meta.url), 'utf8')) as Record<
    string,
    string
  >;
  const disk = new SimDisk(new VirtualClock());
  for (const path of ['metrics.json', 'inventory/machines.json']) {
    disk.files.set(path, files[path] ?? '');
    assert.equal(
      (await readMachineRecords(withUpgradedState(disk.open()))).find(({ title }) => title === 'nas')?.patchDates?.patchedAtMs,
      1772338180779.461,
    );
  }
});
