import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { assertProperty } from '../../../support/property.ts';
import { isProxrollSnapshot, getRunSnapshotName, guestSnapshotsQuery } from '../../../../src/stages/os-patching/clients/guest-snapshots.ts';
import { readRecording } from '../../../support/recorded.ts';
import { assertUnparsable, parsed } from '../../../clients/command-results.ts';

const query = guestSnapshotsQuery('pve1', { kind: 'lxc', vmid: 200 });

test('lists the snapshots of a configuration file in the order of `pct listsnapshot`', () => {
  const printed = [...readRecording('pve-9.3', 'pct-listsnapshot-tree').stdout.matchAll(/`-> (?!current )(\S+)/g)].map(([, name]) => name);
  assert.equal(printed.length, 5);
  assert.deepEqual(parsed(query, readRecording('pve-9.3', 'cat-guest-config-tree').stdout), printed);
});

test("a VM's pending changes and special sections are no snapshots", () => {
  const text = 'cores: 1\n\n[PENDING]\ncores: 2\n\n[special:cloudinit]\nname: a\n\n[before]\nsnaptime: 5\n';
  assert.deepEqual(parsed(guestSnapshotsQuery('pve1', { kind: 'qemu', vmid: 105 }), text), ['before']);
});

test('lists each snapshot once, whatever its parent is', () => {
  assertProperty(
    fc.property(fc.array(fc.tuple(fc.nat(9), fc.nat(3)), { maxLength: 8 }), (rows) => {
      const sections = rows.map(([parent, time], index) => `\n[s${index}]\nparent: s${parent}\nsnaptime: ${time}\n`);
      assert.deepEqual(
        [...parsed(query, `cores: 1\n${sections.join('')}`)].sort(),
        rows.map((_, index) => `s${index}`),
      );
    }),
  );
});

test('does not treat an empty file as an empty snapshot list', () => {
  const command = query.command.argv.join(' ');
  for (const text of ['', 'hello\n']) assertUnparsable(() => parsed(query, text), { command, field: /configuration/ });
});

test('recognizes only the snapshots that a run took', () => {
  assert.ok(isProxrollSnapshot(getRunSnapshotName('20260301-0400-a601')));
  for (const name of ['proxroll-test', 'before-proxroll-20260301-0400-a601', 'proxroll-20260301-0400-a601-copy'])
    assert.ok(!isProxrollSnapshot(name));
});
