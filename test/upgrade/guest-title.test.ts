import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { parseGuestTitle } from '../../src/upgrade/guest-title.ts';
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import { assertProperty } from '../support/property.ts';

test('splits the title of a guest', () => {
  assert.deepEqual(parseGuestTitle('ct 110 (pihole)'), { title: 'ct 110 (pihole)', kind: 'lxc', vmid: 110, name: 'pihole' });
  assert.deepEqual(parseGuestTitle('vm 101'), { title: 'vm 101', kind: 'qemu', vmid: 101 });
});

for (const title of ['pve2', 'cluster', 'vm 1', 'node exporter on ct 110 (dns)', 'vm 101 (a), vm 102 (b)', ''])
  test(`finds no guest in "${title}"`, () => assert.equal(parseGuestTitle(title), undefined));

test('reads back every title that proxroll writes', () => {
  const guests = fc.record({
    kind: fc.constantFrom('qemu', 'lxc'),
    vmid: fc.integer({ min: 100, max: 999_999_999 }),
    name: fc.stringMatching(/^[a-zA-Z0-9.-]{1,63}$/),
  });
  assertProperty(
    fc.property(guests, (guest) =>
      assert.deepEqual(parseGuestTitle(formatGuestTitle(guest)), { ...guest, title: formatGuestTitle(guest) }),
    ),
  );
});
