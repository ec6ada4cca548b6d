/** A guest that works, and an earlier run that has recorded its baseline and then failed. */
import assert from 'node:assert/strict';
import { getHostShell } from '../../../src/engine/context/run-context.ts';
import { observeBaseline } from '../../../src/stages/os-patching/health/observe-machine.ts';
import { BackupTurn, buildTurnEvents, title } from '../../stages/os-patching/backup/backup-turn.ts';

export async function createGuestWithBaseline() {
  const turn = await BackupTurn.create({ guestYaml: 'inside: { services: [cron.service, web.service], containers: [worker] }' });
  const { harness, guest } = turn;
  const baseline = await harness.drive(observeBaseline(getHostShell(harness.context, title)));
  const events = buildTurnEvents({ done: ['look', 'upgrade'], baseline, end: { failed: true } });
  const inside = guest.inside ?? assert.fail('the guest has no system');
  const stop = (): void => void (inside.services = inside.services.filter((name) => name !== 'web.service'));
  const remove = (): void => {
    stop();
    inside.enabledServices = inside.services;
  };
  return { turn, harness, guest, inside, events, stop, remove };
}

export type GuestWithBaseline = Awaited<ReturnType<typeof createGuestWithBaseline>>;
