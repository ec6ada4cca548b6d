import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatCsvCell } from '../../../src/report/updates/csv.ts';
import { assertProperty } from '../../support/property.ts';
import { container, SetupSite } from '../setup/setup-site.ts';

test('prints a row for each machine, and leaves what is unknown empty', async () => {
  const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2' }];
  const { program } = await SetupSite.create([container('web', { pending }), container('other')], 'guests.patch.web: true\n');
  const unknown = await program.calls(['updates', '--csv']);
  assert.deepEqual([unknown.exit, unknown.out], [2, '']);
  const [header, ...rows] = (await program.calls(['updates', '--refresh', '--csv'])).out.trimEnd().split('\n');
  assert.equal(
    header,
    'name,kind,vmid,node,status,updates,security,unclassified,needs_restart,exposed_since,release,last_patched,data_as_of,packages',
  );
  assert.match(rows.find((row) => row.startsWith('web')) ?? '', /^web,guest,110,pve1,[^,]+,1,0,0,no,,Debian [^,]+,,2026-\S+Z,nano$/);
  assert.match(rows.find((row) => row.startsWith('other')) ?? '', /^other,guest,111,pve1,not enrolled,,,,,/);
  assert.equal((await program.calls(['updates', 'web', '--csv'])).out.trimEnd().split('\n').length, 2);
});

test('quotes a cell, and turns a formula into text', () => {
  const cells = ['=1+1', '@SUM(A1)', '-2', 'a,"b"', 'Debian;=cmd', 'libstdc++6', 3, undefined];
  assert.deepEqual(cells.map(formatCsvCell), ["'=1+1", "'@SUM(A1)", "'-2", '"a,""b"""', `"Debian;'=cmd"`, 'libstdc++6', '3', '']);
});

test('no text begins a formula, whether commas or semicolons separate the cells', () =>
  assertProperty(
    fc.property(fc.string({ unit: fc.constantFrom('=', '+', '-', '@', '\t', '\r', '\n', ' ', '"', ',', ';', 'a', '\u001b') }), (text) => {
      const cell = formatCsvCell(text);
      assert.match(cell, /^(?:[^",\r\n\t]*|"(?:[^"\r\n\t]|"")*")$/);
      for (const part of cell.split(';')) assert.doesNotMatch(part, /^[\s"]*[=+@-]/);
    }),
  ));
