import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listHaTargetNodes } from '../../../src/model/migration/ha-rules.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { clusterState, guest, ha, service } from '../../builders/cluster.ts';

test('HA targets are the other online nodes of the given state, in natural order', () => {
  const vm = guest(100, { node: 'pve1', ha: { requested: 'started', crmState: 'started' } });
  const services = [service('vm:100', 'pve1')];
  const listTargets = (state: string) =>
    listHaTargetNodes(vm, clusterState({ ha: knownValue(ha(services, { pve1: {}, pve10: {}, pve2: {}, pve3: { state } })) }));
  assert.deepEqual(listTargets('online'), ['pve2', 'pve3', 'pve10']);
  assert.deepEqual(listTargets('maintenance'), ['pve2', 'pve10']);
});
