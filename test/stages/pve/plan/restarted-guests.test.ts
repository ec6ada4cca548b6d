import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../../../src/model/query-result.ts';
import { formatPlan } from '../../../../src/report/plan/plan.ts';
import { buildClusterPlan } from '../../../../src/stages/pve/plan/plan.ts';
import { config, guest, ha, service, clusterState } from '../../../builders/cluster.ts';
import { buildThreeNodes } from '../preflight-checks/check-table.ts';

test('lists a container that restarts to migrate, even if the HA manager moves it', () => {
  const managed = { requested: 'started', crmState: 'started' } as const;
  const seen = clusterState({
    nodes: buildThreeNodes(),
    ha: knownValue(ha([service('vm:101', 'pve1'), service('ct:105', 'pve1')])),
    guests: [guest(101, { ha: managed }), guest(105, { kind: 'lxc', ha: managed }), guest(106, { kind: 'lxc' })],
  });
  assert.match(
    formatPlan(buildClusterPlan(seen, config(), []), { width: 110, colour: false }),
    /moved with a short restart: ct 105, ct 106(;|$)/m,
  );
});
