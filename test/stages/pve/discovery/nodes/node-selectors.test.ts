import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { buildNodeHealthBaseline, isAutostartingGuests } from '../../../../../src/stages/pve/discovery/nodes/node-selectors.ts';
import { node, clusterState } from '../../../../builders/cluster.ts';

const cases: readonly [what: string, uptimeS: number, word: string | undefined, starts: boolean][] = [
  ['has just booted and starts them', 20, 'activating', true],
  ['has waited for quorum for an hour', 3600, 'activating', true],
  ['has just booted and has not come to it', 20, 'inactive', true],
  ['has just booted and says nothing of it', 20, undefined, true],
  ['has just booted and is through', 20, 'active', false],
  ['has just booted and could not', 20, 'failed', false],
  ['is up for long and through', 3600, 'active', false],
  ['is up for long and never starts any', 3600, 'inactive', false],
];
for (const [what, uptimeS, word, starts] of cases)
  test(`a node ${starts ? 'may' : 'is not expected to'} start guests when it ${what}`, () => {
    assert.equal(isAutostartingGuests(uptimeS, { corosync: 'active', ...(word === undefined ? {} : { 'pve-guests': word }) }), starts);
  });

const up = ['docker0', 'eno1', 'tailscale0', 'vmbr0', 'vmbr0v100', 'wg0'];
const named: readonly [what: string, configured: Parameters<typeof withLinks>[0], missed: readonly string[]][] = [
  ['names some of them', knownValue(['eno1', 'eno2', 'vmbr0', 'wg0']), ['eno1', 'vmbr0', 'wg0']],
  ['names none, as something else looks after them', knownValue([]), up],
  ['cannot be read', unknownValue('grep failed'), up],
  ['was not asked for, in an older run', undefined, up],
];
function withLinks(configured: ReturnType<typeof knownValue<readonly string[]>> | ReturnType<typeof unknownValue> | undefined) {
  return clusterState({
    nodes: [node('pve1', { facts: { links: knownValue(up), ...(configured === undefined ? {} : { configuredLinks: configured }) } })],
  });
}
for (const [what, configured, missed] of named)
  test(`reports missing interfaces after a boot when the configuration of the node ${what}`, () =>
    assert.deepEqual(buildNodeHealthBaseline('pve1', withLinks(configured)).links, missed));
