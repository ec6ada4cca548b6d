import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { InvalidFaultError, parseFailOption, type FaultTargets } from '../../../sim/rehearsal/fail-option.ts';
import { planSimulatedCluster } from '../../../sim/rehearsal/compare-plans.ts';
import { fiveNodeWorld } from '../../../sim/world/presets.ts';
import { config } from '../../builders/cluster.ts';

let stage: FaultTargets;
before(async () => {
  const policy = config({ guests: { policy: { '110': 'shutdown', '112': 'restart' } } });
  const { cluster, plan } = await planSimulatedCluster({ world: fiveNodeWorld, ownNode: 'pve1' }, policy);
  stage = { world: fiveNodeWorld, ownNode: 'pve1', config: policy, cluster, plan };
});

const words: readonly (readonly [words: string, written: object])[] = [
  ['pve2 never-returns', { when: 'pve/pve2/reboot started', node: 'pve2', does: 'never-returns' }],
  ['pve2 returns-after 40m', { when: 'pve/pve2/reboot started', node: 'pve2', 'returns-after': '40m' }],
  ['pve2 boots-old-kernel', { when: 'pve/pve2/reboot started', node: 'pve2', does: 'boots-old-kernel' }],
  ['pve2 hangs', { when: 'pve/pve2/maintenance-on started', node: 'pve2', does: 'hangs' }],
  ['pve2 down', { when: 'pve/pve2/maintenance-on started', node: 'pve2', does: 'down' }],
  ['  pve2   down at   upgrade ', { when: 'pve/pve2/upgrade started', node: 'pve2', does: 'down' }],
  ['pve3 down at pve2/reboot', { when: 'pve/pve2/reboot started', node: 'pve3', does: 'down' }],
  // pve5 has no turn, so it fails when the first other node reboots.
  ['pve5 down', { when: 'pve/pve2/reboot started', node: 'pve5', does: 'down' }],
  ['link cut pve2', { when: 'pve/pve2/maintenance-on started', node: 'pve2', link: 'cut' }],
  ['link cut pve2 at fetch', { when: 'pve/pve2/fetch started', node: 'pve2', link: 'cut' }],
  ['guest 102 refuses-migration', { when: 'start', guest: 102, does: 'refuses-migration' }],
  ['guest 112 refuses-migration', { when: 'start', guest: 112, does: 'refuses-migration' }],
  ['guest 112 ignores-shutdown', { when: 'start', guest: 112, does: 'ignores-shutdown' }],
  ['guest 110 ignores-shutdown', { when: 'start', guest: 110, does: 'ignores-shutdown' }],
  ['guest 120 ignores-shutdown', { when: 'start', guest: 120, does: 'ignores-shutdown' }],
  ['apt locked on pve2', { when: 'pve/pve2/upgrade started', apt: 'locked', on: 'pve2' }],
  ['apt locked on pve2 at fetch', { when: 'pve/pve2/fetch started', apt: 'locked', on: 'pve2' }],
  ['apt failing-postinst on pve2', { when: 'pve/pve2/upgrade started', apt: 'failing-postinst', on: 'pve2', package: 'pve-manager' }],
  ['apt failing-postinst on pve2 of libc6', { when: 'pve/pve2/upgrade started', apt: 'failing-postinst', on: 'pve2', package: 'libc6' }],
];
for (const [text, written] of words)
  test(`'${text.trim()}' becomes an action tied to a step of the plan`, () =>
    assert.deepEqual(parseFailOption(text, stage).written, written));

const wrong: readonly (readonly [words: string, says: RegExp])[] = [
  ['pve2 explodes', /unknown fault 'pve2 explodes'; valid examples: 'pve2 never-returns'/],
  ['pve9 down', /there is no node pve9; the nodes are pve1, pve2, pve3, pve4, pve5/],
  ['pve5 never-returns', /pve5 has no reboot step in this plan: pve5 has nothing to do/],
  ['pve2 down at guard-on', /pve2 has no guard-on step in this plan: its steps are maintenance-on, drain/],
  ['pve1 hangs', /proxroll runs on pve1 and would hang with it; use 'pve1 down' instead/],
  ['pve2 down at pve9/reboot', /there is no node pve9/],
  ['guest 999 refuses-migration', /there is no guest 999/],
  ['guest 102 ignores-shutdown', /vm 102 \(web-b\) is live-migrated in this plan and is never asked to shut down/],
  ['guest 110 refuses-migration', /vm 110 \(mail\) is shut down in this plan and is never asked to move/],
  ['guest 113 refuses-migration', /vm 113 \(monitor\) is not moved, because this plan does not evacuate its node pve5/],
  ['guest 114 ignores-shutdown', /vm 114 \(desktop\) is not running, so the run neither moves it nor shuts it down/],
  ['apt failing-postinst on pve2 of vim', /vim is not pending on pve2; the pending packages are libc6/],
];
for (const [text, says] of wrong)
  test(`rejects '${text}' with a reason`, () =>
    assert.throws(
      () => parseFailOption(text, stage),
      (error: unknown) => error instanceof InvalidFaultError && says.test(error.message),
    ));

test('gives the reason why a node has no turn', () => {
  const plan = { ...stage.plan, nodePlans: [], skippedMachines: [{ subject: 'pve2', why: 'its packages cannot be read' }] };
  assert.throws(() => parseFailOption('pve2 never-returns', { ...stage, plan }), /pve2 is left out \(its packages cannot be read\)/);
});

test('explains that a node cannot fail in a plan that patches no node', () =>
  assert.throws(() => parseFailOption('pve2 down', { ...stage, plan: { ...stage.plan, nodePlans: [] } }), /this plan patches no node/));
