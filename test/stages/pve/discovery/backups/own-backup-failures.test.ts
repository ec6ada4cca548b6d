import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from '../../../../engine/records/nightly-site.ts';

for (const [step, error, isVoided] of [
  ['snapshot', 'VM is locked (snapshot)', false],
  ['restart', 'VM 120 not running', false],
  ['update-app', 'job failed with err -5 - Input/output error', true],
] as const)
  test(`a backup of the user's that fails during the step ${step} ${isVoided ? 'voids' : 'does not void'} the one before it`, async () => {
    const inside = { pending: [securityFix], updateCommand: { forMs: 300_000 } };
    const vm = buildContainer('app', inside, { kind: 'qemu', config: { agent: '1' }, backup: { storage: 'usb' } });
    const config = "backups: { newest: 2d }\nguests: { patch: { app: { snapshot: true, reboot: always, update: 'true' } } }";
    const site = await NightlySite.create({ 120: vm }, config, 'targets: app');
    const { program } = site;
    const { world, clock } = program;
    if (isVoided) world.guest(120).backupFaults.push('fails');
    const backUp = (): void =>
      void world.log.withoutRecordingCommands(() => world.execute(world.node('pve1'), ['vzdump', '120', '--storage', 'usb']));
    program.onRunEvent = (event) => {
      if (event.type === 'step.started' && event.step.endsWith(`/${step}`)) clock.after(2500, backUp);
    };
    await site.passNights();
    const errors = world.log.entries.flatMap(({ event }) => (event.type === 'backup.ended' ? [event.error] : []));
    assert.deepEqual(errors, [error]);
    assert.equal((await program.calls(['check'])).out.includes('the last one failed'), isVoided);
  });
