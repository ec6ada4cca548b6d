import assert from 'node:assert/strict';
import { test } from 'node:test';
import { suggestGuestAccessFix } from '../../../src/stages/os-patching/inspection/guest-access-advice.ts';
import { listMachineRestartReasons, planMachinePatching } from '../../../src/stages/os-patching/plan/plan-machine.ts';
import { filterPackagesNeedingRestart } from '../../../src/stages/os-patching/restart-need/restart-reasons.ts';
import { createOsPatchingHandlers } from '../../../src/stages/os-patching/steps/index.ts';
import { packageSet } from '../../builders/cluster.ts';
import { creditRestartByNodes } from '../../../src/engine/planning/before-nodes.ts';
import type { NodePlan } from '../../../src/model/plan/plan.ts';

test('restarts only for packages that need it, and never restarts a container for a kernel', () => {
  const set = packageSet('linux-image-6.12.57+deb13-amd64');
  assert.equal(listMachineRestartReasons(set, [], 'lxc').length, 0);
  assert.equal(listMachineRestartReasons(set, [], 'qemu').length, 1);
  assert.equal(listMachineRestartReasons(packageSet('nginx'), [], 'qemu').length, 0);
  assert.match(listMachineRestartReasons(packageSet('nginx'), ['required by dbus'], 'lxc').join(), /^required by dbus$/);
});

test('needs a restart for packages installed since boot, except for a kernel in a container', () => {
  const installed = ['libc6', 'linux-image-6.12.57+deb13-amd64', 'pve-firmware', 'shop'];
  assert.deepEqual(filterPackagesNeedingRestart(installed, 'qemu'), ['libc6', 'linux-image-6.12.57+deb13-amd64', 'pve-firmware']);
  assert.deepEqual(filterPackagesNeedingRestart(installed, 'lxc'), ['libc6']);
  const small = ['linux-image-current-rockchip64', 'raspberrypi-kernel', 'linux-image-amd64'];
  assert.deepEqual(filterPackagesNeedingRestart(small, undefined, small.slice(0, 2)), small.slice(0, 2));
  assert.deepEqual(filterPackagesNeedingRestart(small.slice(0, 1), 'lxc', small), []);
});

const closed: readonly (readonly [message: string, lift: RegExp])[] = [
  ['No QEMU guest agent configured', /^on pve2: qm set 120 --agent 1;/],
  ['QEMU guest agent is not running', /systemctl start qemu-guest-agent/],
  ['Agent error: Command guest-exec has been disabled', /^add an SSH login for this guest to the configuration: ssh: USER@ADDRESS;/],
];
for (const [message, lift] of closed)
  test(`explains how to grant access to an inaccessible machine: ${message}`, () => {
    assert.match(
      String(suggestGuestAccessFix({ vmid: 120, node: 'pve2' }, { message: `vm 120 (web): cat /etc/os-release: ${message}` }) ?? ''),
      lift,
    );
  });

test('notes side effects in the plan, and adds the guest agent only with a restart', () => {
  const found = { tool: 'apt', kernels: [], snapshot: false, needed: [], wave: undefined, lacksAgent: true, isUnattended: true } as const;
  const machine = { title: 'vm 120 (web)', name: 'web', settings: { snapshot: false as const, checks: [] } };
  const noteOf = (name: string) =>
    planMachinePatching('guests', machine, { ...found, pending: packageSet(name), restart: [] }, createOsPatchingHandlers())?.note;
  assert.equal(noteOf('nginx'), 'unattended-upgrades also installs updates on this machine');
  assert.equal(noteOf('libc6'), 'the guest agent will be installed; unattended-upgrades also installs updates on this machine');
});

test('plans no deletion of a snapshot for a guest that only restarts', () => {
  const found = { tool: 'apt', kernels: [], snapshot: true, needed: [], wave: undefined, restart: ['required by dbus'] } as const;
  const machine = { title: 'vm 120 (web)', name: 'web', settings: { snapshot: true as const, checks: [] } };
  const turn = planMachinePatching('guests', machine, { ...found, pending: packageSet() }, createOsPatchingHandlers());
  assert.deepEqual(
    turn?.steps.map(({ kind }) => kind),
    ['guests:look', 'guests:restart', 'guests:prove'],
  );
});

test('asks for no restart of a guest with withheld updates if patching its node restarts it', () => {
  const subject = 'ct 111 (mqtt)';
  const skipped = { subject, why: 'rejected; a restart is due', whyIfRestarted: 'rejected' };
  const turn: Pick<NodePlan, 'disrupts'> = { disrupts: [{ vmid: 111, title: subject, effect: 'restart' }] };
  assert.deepEqual(creditRestartByNodes(skipped, { nodePlans: [turn as NodePlan] }), { subject, why: 'rejected' });
  assert.deepEqual(creditRestartByNodes(skipped, { nodePlans: [] }), { subject, why: 'rejected; a restart is due' });
});
