/** `test/whole-runs/stopped-guests.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RestoreAutostartStep } from '../../../../../src/model/plan/step.ts';
import type { RunEvent } from '../../../../../src/model/run/event.ts';
import { ShellError } from '../../../../../src/ports/shell.ts';
import {
  restoreAutostart,
  restoreAutostartHandler,
  suspendAutostart,
} from '../../../../../src/stages/pve/steps/reboot/suspend-autostart.ts';
import type { EngineHarness } from '../../../../engine/harness.ts';
import { createSite, dhcp, left, planRejoin, type SiteOptions } from './stopped-guest-site.ts';

const nas = { vmid: 111, kind: 'qemu', title: 'vm 111 (nas)' } as const;
const othersYaml = '111: { name: nas, on: pve2, status: stopped }';

function suspend(harness: EngineHarness): Promise<boolean> {
  return harness.drive(suspendAutostart('pve2', harness.context.getClusterState(), harness.context));
}

function listSuspended({ context }: EngineHarness): readonly string[] {
  return context
    .state()
    .temporaryChanges.flatMap((change) =>
      change.kind === 'autostart-off' ? `${change.node}: ${change.guests.map(({ title }) => title).join(', ')}` : [],
    );
}

function listWarnings({ context }: EngineHarness): readonly string[] {
  return context.state().warnings.map(({ subject, headline, advice }) => `${subject}: ${headline} | ${advice}`);
}

test('journals the guests before it turns their option off', async () => {
  const harness = await createSite({ othersYaml });
  let journaled: readonly string[] = [];
  harness.beforeCommand(/--onboot 0/, () => (journaled = listSuspended(harness)));
  assert.deepEqual([await suspend(harness), journaled, listWarnings(harness)], [true, ['pve2: ct 110 (dhcp), vm 111 (nas)'], []]);
  assert.deepEqual([harness.world.guest(110).onBoot, harness.world.guest(111).onBoot], [false, false]);
});

test('keeps the guests of an earlier attempt in the journal, each once', async () => {
  const earlier = [dhcp, { vmid: 112, kind: 'lxc', title: 'ct 112 (old)' } as const];
  const harness = await createSite({
    othersYaml,
    events: [{ type: 'change.made', change: { kind: 'autostart-off', node: 'pve2', guests: earlier } }],
  });
  await suspend(harness);
  assert.deepEqual(listSuspended(harness), ['pve2: ct 112 (old), ct 110 (dhcp), vm 111 (nas)']);
});

const unwantedStarts: readonly (readonly [SiteOptions, string])[] = [
  [{ hasOpenShutdown: true }, 'it was an earlier run that shut it down'],
  [{ events: [planRejoin([110])] }, 'no task shows that somebody stopped it, so it may have failed'],
  [{ guestYaml: 'lock: backup' }, '"Start at boot" could not be turned off (a backup has left it locked)'],
  [{ guestYaml: 'lock: suspended' }, '"Start at boot" could not be turned off (it is hibernated)'],
];
for (const [options, reason] of unwantedStarts)
  test(`lets the reboot start a guest, with a warning, because ${reason}`, async () => {
    const harness = await createSite(options);
    assert.deepEqual([await suspend(harness), listSuspended(harness), harness.changingCommands], [false, [], []]);
    assert.deepEqual(listWarnings(harness), [
      `ct 110 (dhcp): was stopped, but the reboot of pve2 starts it, because ${reason} | if it should not run, on pve2: pct shutdown 110`,
    ]);
  });

test('retracts only its own warnings about the guests of this node at the next attempt', async () => {
  const events: readonly RunEvent[] = [
    { type: 'warned', subject: dhcp.title, headline: 'it is slow', advice: '' },
    { type: 'warned', subject: 'vm 111 (nas)', headline: 'it starts', advice: '', isStartedByReboot: true },
  ];
  const harness = await createSite({ guestYaml: 'lock: backup', othersYaml: '111: { name: nas, on: pve3 }', events });
  await suspend(harness);
  harness.world.guest(110).lock = undefined;
  assert.deepEqual([await suspend(harness), listWarnings(harness)], [true, ['ct 110 (dhcp): it is slow | ', 'vm 111 (nas): it starts | ']]);
});

test('goes on after a refusal, but not after a lost connection', async () => {
  const harness = await createSite({ othersYaml });
  harness.faults.arm({ command: 'pct set 110', does: { kind: 'exits', exitCode: 255, stdout: '', stderr: 'it is busy' } });
  assert.deepEqual([await suspend(harness), harness.world.guest(111).onBoot], [true, false]);
  assert.match(listWarnings(harness).join(), /^ct 110 \(dhcp\): .*could not be turned off \(.*it is busy/);
  harness.faults.arm({ command: 'pct set 110', does: { kind: 'fails', as: 'unreachable', when: 'before' } });
  await assert.rejects(suspend(harness), ShellError);
});

const stoppedBySomebody =
  'ct 110 (dhcp): somebody stopped it while pve2 was being patched, so the run leaves it stopped | if it should run, on pve2: pct start 110';

test('does not start a guest afterwards that somebody has stopped during the turn', async () => {
  const harness = await createSite({ guestYaml: 'on-boot: false', events: [left], requests: ['start', 'stop'] });
  assert.deepEqual([await suspend(harness), listWarnings(harness)], [false, [stoppedBySomebody]]);
  assert.deepEqual([harness.context.state().temporaryChanges, harness.context.state().acceptedDown], [[], [110]]);
});

test('accepts that stop once', async () => {
  const harness = await createSite({ events: [planRejoin([110])], requests: ['start', 'stop'] });
  await suspend(harness);
  await suspend(harness);
  assert.deepEqual(
    harness.events.map(({ type }) => type),
    ['warned', 'change.made', 'change.made'],
  );
});

test('changes nothing on a node that is rolled back outside the cluster', async () => {
  const rollback = { kind: 'kernel', node: 'pve2', from: '6.17.4-2-pve', to: '6.14.11-4-pve', rejects: [] } as const;
  const harness = await createSite({ began: { rollback } });
  const cluster = harness.context.getClusterState();
  const nodes = cluster.nodes.map((node) => ({ ...node, online: node.name !== 'pve2' }));
  assert.deepEqual([await harness.drive(suspendAutostart('pve2', { ...cluster, nodes }, harness.context)), harness.commands], [false, []]);
});

const step: RestoreAutostartStep = { id: 'pve/pve2/autostart-on', kind: 'autostart-on', machine: 'pve2', why: '' };
const probe = (harness: EngineHarness) => harness.drive(restoreAutostartHandler.probe(step, {}, harness.context));
const run = (harness: EngineHarness) => harness.drive(restoreAutostartHandler.run(step, {}, harness.context));

async function createSuspendedSite(): Promise<EngineHarness> {
  const harness = await createSite({ othersYaml });
  await suspend(harness);
  harness.changingCommands.length = 0;
  return harness;
}

test('turns the option on again, and ends the change', async () => {
  const harness = await createSuspendedSite();
  assert.deepEqual(await probe(harness), {
    yes: false,
    again: true,
    evidence: 'ct 110 (dhcp) still has it off; vm 111 (nas) still has it off',
  });
  await run(harness);
  assert.deepEqual([await probe(harness), listSuspended(harness)], [{ yes: true }, []]);
  assert.deepEqual([harness.world.guest(110).onBoot, harness.world.guest(111).onBoot], [true, true]);
});

test('restores only the guests of the given node', async () => {
  const harness = await createSite({
    guestYaml: 'on-boot: false',
    events: [left, { type: 'change.made', change: { kind: 'noout', node: 'pve2' } }],
  });
  await harness.recordChanges({ kind: 'autostart-off', node: 'pve3', guests: [dhcp] });
  await run(harness);
  await harness.drive(restoreAutostart('pve2', harness.context));
  assert.deepEqual([await probe(harness), harness.commands], [{ yes: true }, []]);
  await harness.drive(restoreAutostart('pve3', harness.context));
  assert.deepEqual([harness.world.guest(110).onBoot, listSuspended(harness)], [true, []]);
});

test('waits while the node is shutting down', async () => {
  const harness = await createSuspendedSite();
  const { world } = harness;
  harness.faults.arm({ command: 'is-system-running', times: 9, does: { kind: 'exits', exitCode: 1, stdout: 'stopping\n', stderr: '' } });
  await run(harness);
  assert.deepEqual([await probe(harness), world.guest(110).onBoot], [{ yes: false, evidence: 'pve2 has not finished its reboot' }, false]);
});

test('restores the others, and then waits for a locked guest', async () => {
  const harness = await createSuspendedSite();
  harness.world.guest(110).lock = 'snapshot';
  assert.deepEqual(await probe(harness), {
    yes: false,
    again: true,
    evidence: 'ct 110 (dhcp) is locked (snapshot); vm 111 (nas) still has it off',
  });
  await run(harness);
  assert.deepEqual(await probe(harness), { yes: false, evidence: 'ct 110 (dhcp) is locked (snapshot)' });
  const { code, reason } = restoreAutostartHandler.onTimeout(step, 'it is locked');
  assert.deepEqual(
    [code, reason.evidence, String(reason.advice)],
    ['undo.failed', 'it is locked', 'for the commands that do it: proxroll changes'],
  );
});

test('follows a guest that has moved, and forgets those that were deleted or replaced', async () => {
  const harness = await createSite({
    othersYaml: '111: { kind: lxc, on: pve2, on-boot: false }',
  });
  await suspend(harness);
  await harness.recordChanges({ kind: 'autostart-off', node: 'pve2', guests: [dhcp, nas, { ...nas, vmid: 113 }] });
  await harness.runByHand('pve2', 'pct', 'migrate', '110', 'pve3');
  harness.changingCommands.length = 0;
  await run(harness);
  assert.deepEqual([harness.changingCommands, await probe(harness)], [['pve3: pct set 110 --onboot 1'], { yes: true }]);
});

test('waits for a guest whose configuration cannot be read', async () => {
  const harness = await createSite({ guestYaml: 'on-boot: false, damaged: true' });
  await harness.recordChanges({ kind: 'autostart-off', node: 'pve2', guests: [dhcp] });
  assert.deepEqual(await probe(harness), { yes: false, evidence: 'ct 110 (dhcp) has no readable configuration' });
});
