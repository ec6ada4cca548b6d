import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renderGuestOutcomeTable, readCommittedGuestTable } from './guest-table.ts';
import { labGuestKinds } from '../../lab/proofs/guests/kinds.ts';
import { guestOutcomes } from '../../lab/proofs/guests/outcomes.ts';

test('guest-table.md matches the simulator (run: node --import tsx test/whole-runs/guest-table.ts)', async () => {
  assert.equal(readCommittedGuestTable(), await renderGuestOutcomeTable());
});

test('has a lab recording for each guest on both releases', async () => {
  const { bookworm, trixie } = await guestOutcomes.read();
  const titles = labGuestKinds.map(({ title }) => title);
  for (const rows of [bookworm, trixie]) {
    assert.deepEqual(
      rows.map(({ guest }) => guest),
      titles,
    );
    for (const { guest, refused } of rows)
      assert.equal(refused !== '', labGuestKinds.find(({ title }) => title === guest)?.refused !== undefined, guest);
  }
});
