/** Tests which kernel gets a trial and which steps are planned for it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostFacts } from '../../../../../src/model/cluster/node.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { predictKernelTrialBoot } from '../../../../../src/stages/pve/plan/reboot/kernel-trial.ts';
import { planStepsAfterUpgrade } from '../../../../../src/stages/pve/plan/node-steps.ts';
import { buildNodePlan } from '../../../../../src/stages/pve/plan/plan.ts';
import { config, emptyPackageSet, hostFacts, node, packageSet, clusterState } from '../../../../builders/cluster.ts';

const once = knownValue({ can: true, by: 'grub' } as const);
const kernel = (running: string, expected: string, pinned = false, installed: readonly string[] = [running, expected]) =>
  knownValue({ running, expected, pinned, installed });
const due = { bootOnce: once, kernel: kernel('6.14.8-2-pve', '6.17.2-1-pve') };
const coming = packageSet('proxmox-kernel-6.17.4-1-pve-signed');

const forecastCases: readonly [obligation: string, facts: Partial<HostFacts>, set: typeof coming, says: string | RegExp | undefined][] = [
  ['a newer kernel that is installed is tried', due, emptyPackageSet, '6.17.2-1-pve, else 6.14.8-2-pve'],
  ['one that comes with the upgrade too', { bootOnce: once }, coming, '6.17.4-1-pve, else 6.14.8-2-pve'],
  ['the newer of both', due, coming, '6.17.4-1-pve, else 6.14.8-2-pve'],
  ['the kernel that runs is not tried', { bootOnce: once }, emptyPackageSet, undefined],
  ['an older one that comes beside it is none', { bootOnce: once }, packageSet('proxmox-kernel-6.8.12-1-pve-signed'), undefined],
  ['a pinned kernel is not tried', { ...due, kernel: kernel('6.14.8-2-pve', '6.17.2-1-pve', true) }, emptyPackageSet, /it is pinned/],
  ['a loader that cannot is not used', { ...due, bootOnce: knownValue({ can: false, why: 'LVM' }) }, emptyPackageSet, /LVM/],
  ['a loader that nobody could ask is not used', { ...due, bootOnce: unknownValue('od failed') }, emptyPackageSet, /od failed/],
  [
    'without the kernel that runs there is no way back',
    { ...due, kernel: kernel('6.14.8-2-pve', '6.17.2-1-pve', false, ['6.17.2-1-pve']) },
    emptyPackageSet,
    /running kernel 6\.14\.8-2-pve is no longer installed/,
  ],
];
for (const [obligation, facts, set, says] of forecastCases)
  test(obligation, () => {
    const forecast = predictKernelTrialBoot(hostFacts(facts), set);
    if (says === undefined) return assert.equal(forecast, undefined);
    if (typeof says === 'string')
      return assert.equal(forecast?.kind === 'trial' ? `${forecast.trial.kernel}, else ${forecast.trial.before}` : forecast?.why, says);
    return assert.match(forecast?.kind === 'no-trial' ? forecast.why : 'it is tried', says);
  });

const buildCluster = (facts: Partial<HostFacts>) => clusterState({ nodes: [node('pve1'), node('pve2', { facts }), node('pve3')] });
const kinds = (keys: object, facts: Partial<HostFacts> = due, reasons: readonly string[] = ['a kernel']) =>
  planStepsAfterUpgrade('pve2', buildCluster(facts), reasons, 'yes', config(keys)).map(({ kind }) => kind);

test('sets up a trial right before the reboot, and ends it once the node is healthy', () =>
  assert.deepEqual(kinds({ new_kernel: 'try' }), ['try-kernel', 'reboot', 'rejoin', 'keep-kernel', 'return']));

test('tries only the first kernel of a new series by default', () => {
  assert.deepEqual(kinds({}), ['try-kernel', 'reboot', 'rejoin', 'keep-kernel', 'return']);
  assert.deepEqual(kinds({}, { bootOnce: once, kernel: kernel('6.17.2-1-pve', '6.17.4-1-pve') }), ['reboot', 'rejoin', 'return']);
});

test('plans no trial with new_kernel: boot', () => assert.deepEqual(kinds({ new_kernel: 'boot' }), ['reboot', 'rejoin', 'return']));

test('plans no trial for a node that does not reboot or boots the same kernel', () => {
  assert.deepEqual(kinds({ new_kernel: 'try' }, due, []), ['rejoin', 'return']);
  assert.deepEqual(kinds({ new_kernel: 'try-or-block' }, { bootOnce: once }), ['reboot', 'rejoin', 'return']);
});

test('the plan shows the trial of a kernel that is not installed yet', () => {
  const planned = buildNodePlan('pve2', buildCluster({ bootOnce: once, pending: knownValue(coming) }), config({ new_kernel: 'try' }));
  const steps = planned.kind === 'planned' ? planned.nodePlan.steps : [];
  const trial = steps.find((step) => step.kind === 'try-kernel');
  assert.equal(trial?.why, '6.17.4-1-pve is selected for one boot; a power cycle falls back to 6.14.8-2-pve');
});
