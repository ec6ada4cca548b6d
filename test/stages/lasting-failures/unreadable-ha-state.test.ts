import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallFaultInjector } from '../../../sim/runtime/call-faults.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';
import { setHaState } from '../../../sim/faults/guest.ts';

test('patches no guest while it is unknown which ones HA manages, reminds weekly, and continues by itself afterwards', async () => {
  const faults = new CallFaultInjector();
  for (const command of ['manager_status', '/cluster/ha/resources'])
    faults.arm({ command, times: Infinity, does: { kind: 'exits', exitCode: 2, stdout: '', stderr: '' } });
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
  assert.match((await site.program.calls(['status', '--verbose'])).out, /not started: 2026-03-10/);

  // Each run reads this list anew, so removing the injector ends the fault.
  shellHooks.pop();
  await site.passNights();
  assert.deepEqual(installed, [securityFix.name]);
  const { out: status } = await site.program.calls(['status', '--verbose']);
  assert.match(status, /last run: 2026-03-11 \S+, finished/);
  assert.doesNotMatch(status, /not started/);
});

for (const [fault, reason] of [
  ['unreadable', /the state of the HA manager cannot be read/],
  ['error', /its HA state is error/],
] as const)
  test(`skips only the HA guest while its state is ${fault}`, async () => {
    const faults = new CallFaultInjector();
    const pending = [{ ...securityFix, name: 'libc6' }];
    const guests = {
      110: buildContainer('web', { pending }),
      111: buildContainer('shop', { pending }, { ha: { state: 'started' }, replicas: { pve2: { ageMs: 60_000 } } }),
    };
    const site = await NightlySite.create(guests, 'guests.patch: { type:ct: { snapshot: true } }', 'targets: [pve1, type:ct]', [faults]);
    const { program } = site;
    if (fault === 'error') setHaState(program.world, 111, 'error');
    else faults.arm({ command: 'manager_status', times: Infinity, does: { kind: 'exits', exitCode: 2, stdout: '', stderr: '' } });
    await site.passNights();
    assert.match(program.log, /ct 110 \(web\): done, 1 package.*restart/);
    assert.equal(program.world.guest(111).inside?.apt.pending.length, 1);
    const status = (await program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');
    assert.match(status, /Open problem of ct 111/);
    assert.match(status, reason);
  });
