import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyPackageSet } from '../../src/model/packages/package-set.ts';
import { getNoUpgradeSkipReason, type Plan } from '../../src/model/plan/plan.ts';
import { formatPlan, formatPlanSummary } from '../../src/report/plan/plan.ts';

test('does not call a plan whose updates are all skipped "nothing to do"', () => {
  const reason = getNoUpgradeSkipReason({ ...emptyPackageSet, skipped: { count: 11, includesKernel: true } });
  const plan: Plan = { takenAtMs: 0, nodePlans: [], skippedMachines: [{ subject: 'pve1', ...reason }] };
  assert.equal(
    formatPlan(plan, { width: 100, colour: false }),
    'not planned\n  pve1    11 updates skipped by upgrade: security, among them the kernel\nNothing is planned.\n',
  );
  assert.equal(formatPlanSummary(plan, []), 'nothing is planned');
});
