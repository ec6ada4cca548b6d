import { parseConfigText } from '../../../../../src/config/load.ts';
import type { Config } from '../../../../../src/config/schema.ts';
import type { ProxpatchConfig } from '../../../../../src/model/cluster/proxpatch.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, config } from '../../../../builders/cluster.ts';
import { beforeNodeScope, buildThreeNodes, clusterWithNodeFacts, testCheck } from '../check-table.ts';

const withService = (service: 'active' | 'enabled' | 'off') => clusterWithNodeFacts({ proxpatch: knownValue({ service }) });

function withFile(settings: Partial<ProxpatchConfig>) {
  const file = { path: '/etc/proxpatch/config.yaml', deactivateProxlb: false, excludedNodes: [], ...settings };
  return clusterWithNodeFacts({ proxpatch: knownValue({ service: 'off', config: knownValue(file) }) });
}

function loadConfig(text: string): Config {
  const loaded = parseConfigText(text, 'c');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return loaded.config;
}

function withUnreachableExcludedNode(hasProxpatch: boolean) {
  const nodes = buildThreeNodes('pve1', hasProxpatch ? { proxpatch: knownValue({ service: 'off' }) } : {}).map((node) =>
    node.name === 'pve3' ? { ...node, host: { answered: false, code: 'unreachable', why: 'timeout' } as const } : node,
  );
  return { cluster: clusterState({ nodes }), config: config({ nodes: { pve3: { patch: false } } }) };
}

const stop = /on pve2: systemctl disable --now proxpatch\.service$/;

testCheck('proxpatch', [
  ['passes without ProxPatch', { cluster: clusterState() }, 'nothing'],
  ['passes if the service is disabled', withService('off'), 'nothing'],
  ['blocks while the service is active', withService('active'), ['blocker', /is running on pve2/, stop]],
  ['blocks if the service would start at boot', withService('enabled'), ['blocker', /stopped but enabled/, stop]],
  ['blocks for an excluded node', { ...withService('active'), config: config({ nodes: { pve2: { patch: false } } }) }, ['blocker', stop]],
  ['blocks before the turn of another node', { ...withService('active'), scope: beforeNodeScope('pve3') }, ['blocker', stop]],
  ['blocks if the state is unknown', clusterWithNodeFacts({ proxpatch: unknownValue('no bus') }), ['unknown', /no bus/]],
  ['blocks for an unreachable excluded node if the cluster has ProxPatch', withUnreachableExcludedNode(true), ['unknown', /on pve3/]],
  ['leaves an unreachable excluded node to the SSH check otherwise', withUnreachableExcludedNode(false), 'nothing'],
  ['says nothing about a file with default settings', withFile({}), 'nothing'],
  [
    'translates excluded nodes into two settings, without names that are not in the cluster',
    withFile({ excludedNodes: ['pve3', 'gone'] }),
    ['info', /\(nodes.pve3.patch: false; nodes.pve3.receive_guests: false\)/],
  ],
  [
    'suggests only what is missing',
    { ...withFile({ excludedNodes: ['pve3'] }), config: config({ nodes: { pve3: { patch: false } } }) },
    ['info', /settings \(nodes.pve3.receive_guests: false\)/],
  ],
  ['mentions the sudo rule with the user', withFile({ user: 'patch' }), ['info', /proxroll config sudoers.*\(ssh_user: patch\)/]],
  ['translates deactivate_proxlb', withFile({ deactivateProxlb: true }), ['info', /\(deactivate_proxlb: true\)/]],
  [
    'accepts values that were set explicitly',
    { ...withFile({ user: 'patch', deactivateProxlb: true }), config: loadConfig('ssh_user: root\ndeactivate_proxlb: false') },
    'nothing',
  ],
  ['mentions the settings only at the start', { ...withFile({ user: 'patch' }), scope: beforeNodeScope('pve2') }, 'nothing'],
  [
    'does not block because of an unreadable file',
    clusterWithNodeFacts({ proxpatch: knownValue({ service: 'off', config: unknownValue('not valid YAML') }) }),
    ['info', /not valid YAML/],
  ],
]);
