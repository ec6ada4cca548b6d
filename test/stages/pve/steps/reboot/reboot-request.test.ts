import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallFault } from '../../../../../sim/runtime/call-faults.ts';
import type { FastRebootMethod } from '../../../../../src/model/plan/step.ts';
import {
  assertNodeIsShuttingDown,
  isNodeUpSinceBeforeRebootRequest,
  isRebootUnderWay,
  requestNodeReboot,
} from '../../../../../src/stages/pve/steps/reboot/reboot-request.ts';
import { EngineHarness } from '../../../../engine/harness.ts';

const unit = 'proxroll-reboot-20260301-0400-0a84';
const broken = { kind: 'exits', exitCode: 1, stdout: '', stderr: 'Failed to connect to bus' } as const;

const createHarness = () => EngineHarness.fromScenario('nodes: { pve2: { shutdown-time: 10m, installed: { kexec-tools: "1:2.0.29" } } }');
const request = (harness: EngineHarness) => harness.drive(requestNodeReboot('pve2', undefined, harness.context));
const isUnderWay = (harness: EngineHarness) => harness.drive(isRebootUnderWay('pve2', harness.context));
const check = (harness: EngineHarness, by?: FastRebootMethod) => assertNodeIsShuttingDown('pve2', by, harness.context);

async function createRefusedReboot(): Promise<EngineHarness> {
  const harness = await createHarness();
  harness.world.node('pve2').rebootBlocked = true;
  await request(harness);
  return harness;
}

test('sees a reboot as under way from its request until the node is down', async () => {
  const harness = await createHarness();
  const before = await isUnderWay(harness);
  await request(harness);
  const requested = [harness.world.node('pve2').power, await isUnderWay(harness)];
  await harness.advance(5000);
  assert.deepEqual(
    [before, requested, harness.world.node('pve2').power, await isUnderWay(harness)],
    [false, ['up', true], 'stopping', true],
  );
});

test('sees a shutdown that somebody else began as a reboot under way', async () => {
  const harness = await createHarness();
  harness.world.boot.reboot(harness.world.node('pve2'));
  assert.equal(await isUnderWay(harness), true);
});

test('treats a request whose state is unknown as pending, and one that has failed as over', async () => {
  const harness = await createHarness();
  harness.faults.arm({ command: `show ${unit}.timer`, does: broken });
  assert.equal(await isUnderWay(harness), true);
  const stdout = 'LoadState=loaded\nActiveState=failed\nSubState=failed\nResult=exit-code\nExecMainStatus=1\n';
  harness.faults.arm({ command: `show ${unit} `, does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
  assert.equal(await isUnderWay(harness), false);
  harness.faults.arm({ command: 'is-system-running', does: broken });
  await assert.rejects(isUnderWay(harness), { name: 'UnreadableStateError' });
});

test('does not repeat a request whose answer was lost', async () => {
  const harness = await createHarness();
  harness.faults.arm({ command: 'systemd-run', does: { kind: 'fails', as: 'no-answer', when: 'after' } });
  await request(harness);
  await harness.advance(5000);
  assert.deepEqual([harness.changingCommands.length, harness.world.node('pve2').power], [1, 'stopping']);
});

const failures: readonly [what: string, does: CallFault['does'], name: string][] = [
  ['never arrived', { kind: 'fails', as: 'no-answer', when: 'before' }, 'ShellError'],
  ['found the node unreachable', { kind: 'fails', as: 'unreachable', when: 'after' }, 'ShellError'],
  ['was refused', broken, 'CommandFailedError'],
];
for (const [what, does, name] of failures)
  test(`reports a request that ${what}`, async () => {
    const harness = await createHarness();
    harness.faults.arm({ command: 'systemd-run', does });
    await assert.rejects(request(harness), { name });
  });

test('compares the uptime with the time since the request', async () => {
  const harness = await createHarness();
  const isOld = (uptimeS: number) => isNodeUpSinceBeforeRebootRequest('pve2', uptimeS, harness.context);
  assert.equal(isOld(86_400), false);
  await harness.advance(600_000);
  await request(harness);
  await harness.advance(100_000);
  assert.deepEqual([isOld(99), isOld(101)], [false, true]);
});

test('pauses with the log of the request if the node still runs after a minute, and gives a resumed run another minute', async () => {
  const harness = await createRefusedReboot();
  await harness.advance(59_000);
  await harness.drive(check(harness));
  await harness.advance(1000);
  harness.faults.arm({
    command: 'journalctl',
    does: { kind: 'exits', exitCode: 0, stdout: 'Operation inhibited\nAccess denied\n', stderr: '' },
  });
  const { code, reason } = await harness.driveToPause(check(harness));
  assert.deepEqual(
    [code, reason.evidence],
    ['reboot.refused', 'it is still running; the reboot command logged: Operation inhibited; Access denied'],
  );
  assert.equal(harness.countCommands(/kexec/), 0);
  await harness.advance(20_000);
  await harness.drive(check(harness));
  await harness.advance(60_000);
  harness.faults.arm({ command: 'journalctl', does: broken });
  assert.equal((await harness.driveToPause(check(harness))).reason.evidence, 'it is still running; the reboot command logged nothing');
});

test('unloads the kernel of a quick boot that was refused', async () => {
  const harness = await createRefusedReboot();
  harness.world.node('pve2').loadedKernel = '6.14.11-4-pve';
  await harness.advance(60_000);
  await harness.driveToPause(check(harness, 'quick'));
  assert.equal(harness.world.node('pve2').loadedKernel, undefined);
});

test('waits for a slow shutdown, and asks the node every ten seconds', async () => {
  const harness = await createHarness();
  await request(harness);
  const queries: number[] = [];
  for (const ms of [60_000, 5000, 5000]) {
    await harness.advance(ms);
    await harness.drive(check(harness));
    queries.push(harness.countCommands(/is-system-running/));
  }
  assert.deepEqual(queries, [1, 1, 2]);
});
