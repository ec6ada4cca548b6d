import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyPackageSet } from '../../src/model/packages/package-set.ts';
import { getNoUpgradeSkipReason, type Plan } from '../../src/model/plan/plan.ts';
import { restoreSkipCauses } from '../../src/upgrade/journals/turn-notes.ts';
import { formatPlan, formatPlanSummary } from '../../src/report/plan/plan.ts';
import { cmd } from '../../src/model/text/rich-text.ts';

test('does not call a plan whose updates are all skipped "nothing to do"', () => {
  const reason = getNoUpgradeSkipReason({ ...emptyPackageSet, skipped: { count: 11, includesKernel: true } });
  const plan: Plan = { takenAtMs: 0, nodePlans: [], skippedMachines: [{ subject: 'pve1', ...reason }] };
  assert.equal(
    formatPlan(plan, { width: 100, colour: false }),
    'not planned\n  pve1    11 updates skipped by upgrade: security, among them the kernel\nNothing is planned.\n',
  );
  assert.equal(formatPlanSummary(plan, []), 'nothing is planned');
});

test('shows a remedy that is part of the reason once, on a line of its own', () => {
  const skipped = { subject: 'pve1', why: 'a reboot is due; next: proxroll reboot pve1', remedy: cmd`proxroll reboot pve1` };
  assert.equal(
    formatPlan(restoreSkipCauses({ takenAtMs: 0, nodePlans: [], skippedMachines: [skipped] }), { width: 100, colour: false }),
    'not planned\n  pve1    a reboot is due; next:\n            proxroll reboot pve1\nNothing is planned.\n',
  );
});
