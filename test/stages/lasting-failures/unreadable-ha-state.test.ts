import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallFaultInjector } from '../../../sim/runtime/call-faults.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';

test('patches no guest while the HA state is unreadable, reminds weekly, and continues by itself afterwards', async () => {
  const faults = new CallFaultInjector();
  faults.arm({ command: 'manager_status', times: Infinity, does: { kind: 'exits', exitCode: 2, stdout: '', stderr: '' } });
  const shellHooks = [faults];
  const guests = { 110: buildContainer('web', { pending: [securityFix] }) };
  const site = await NightlySite.create(guests, 'guests.patch: { type:ct: {} }', 'targets: type:ct', shellHooks);
  const installed: string[] = [];
  site.program.world.log.listen(({ event }) => event.type === 'package.changed' && installed.push(event.name));

  await site.passNights(9);
  assert.deepEqual(installed, []);
  assert.deepEqual(
    site.messages.map(({ outcome }) => outcome.split(':')[0]),
    ['not started', 'still open'],
  );
  assert.match((await site.program.calls(['status'])).out, /not started: 2026-03-10/);

  // Each run reads this list anew, so removing the injector ends the fault.
  shellHooks.pop();
  await site.passNights();
  assert.deepEqual(installed, [securityFix.name]);
  const { out: status } = await site.program.calls(['status']);
  assert.match(status, /last run: 2026-03-11 \S+, finished/);
  assert.doesNotMatch(status, /not started/);
});
