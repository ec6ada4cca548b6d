import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite } from './nightly-site.ts';

test("a guest that gets its due restart from its node's reboot has no open problem", async () => {
  const config = 'guests: { policy: { all: shutdown }, patch: { wiki: { reboot: never } } }';
  const site = await NightlySite.create({ 110: buildContainer('wiki', { rebootRequired: ['dbus'] }) }, config, 'upgrade: full');
  site.program.world.node('pve1').rebootRequired.push('dbus');
  await site.passNights();
  assert.match(site.program.log, /patching its node gives it the restart that is due/);
  assert.deepEqual(
    site.messages.map(({ kind }) => kind),
    ['reboot', 'finished'],
  );
});
