import assert from 'node:assert/strict';
import { test } from 'node:test';
import { carryBaseline } from '../../../src/gates/node-health/carried-baseline.ts';
import type { NodeProblem } from '../../../src/model/cluster/node-health.ts';
import type { NodeHealthBaseline } from '../../../src/model/plan/step.ts';

const before: NodeHealthBaseline = {
  bootId: 'before',
  activeServices: ['pve-ha-lrm', 'pvedaemon', 'pveproxy'],
  failedUnits: [],
  storages: ['local', 'removed', 'san'],
  links: ['eno1', 'eno2', 'removed'],
  kernelErrors: ['old'],
  degradedPools: [],
  corosyncLinks: ['link 1 to node 1'],
  cephDaemons: [{ type: 'osd', id: '2', host: 'pve3' }],
  redundantVolumes: [{ system: 'multipath', name: 'a', healthyMembers: 2 }],
};

const now: NodeHealthBaseline = {
  bootId: 'now',
  activeServices: ['pvedaemon'],
  failedUnits: ['logrotate.service', 'pveproxy.service'],
  storages: ['added', 'local'],
  links: ['eno1'],
  kernelErrors: ['new'],
  degradedPools: ['tank'],
  corosyncLinks: [],
  cephDaemons: [],
  redundantVolumes: [],
};

const build = (...problems: readonly Omit<NodeProblem, 'headline'>[]) =>
  carryBaseline(now, before, { problems: problems.map((one) => ({ ...one, headline: '' })), warnings: [], accepted: [] });

test('demands nothing that the verdict does not miss, and knows the errors of both kernels', () =>
  assert.deepEqual(build(), { ...now, kernelErrors: ['new', 'old'] }));

test('demands what the node has lost since the update, but not what was removed', () =>
  assert.deepEqual(
    build(
      { area: 'service', key: { kind: 'unit', names: ['pveproxy.service'] } },
      { area: 'storage', key: { kind: 'storage', names: ['san'] } },
      { area: 'interface', key: { kind: 'interface', names: ['eno2'] } },
      { area: 'pool' },
      { area: 'corosync-link' },
      { area: 'ceph' },
      { area: 'redundancy' },
    ),
    {
      ...before,
      bootId: 'now',
      activeServices: ['pvedaemon', 'pveproxy'],
      failedUnits: ['logrotate.service'],
      storages: ['added', 'local', 'san'],
      links: ['eno1', 'eno2'],
      kernelErrors: ['new', 'old'],
    },
  ));

test('demands all earlier storages and links of a node outside the cluster, whose present ones are unknown', () => {
  const { storages, corosyncLinks } = build({ area: 'membership' });
  assert.deepEqual(storages, ['added', 'local', 'removed', 'san']);
  assert.deepEqual(corosyncLinks, ['link 1 to node 1']);
});

test('demands no particular storage if the storages cannot be read', () =>
  assert.deepEqual(build({ area: 'storage', isUnknown: true }).storages, ['added', 'local']));

test('knows only the present errors if the old baseline has none', () => {
  const { kernelErrors: _errors, ...older } = before;
  assert.deepEqual(carryBaseline(now, older, { problems: [], warnings: [], accepted: [] }).kernelErrors, ['new']);
});

test('does not take a unit for normal that has failed or begun to crash since the update', () => {
  const problems = [{ area: 'unit', headline: '', key: { kind: 'unit', names: ['logrotate.service', 'smartd.service'] } }] as const;
  const crashing = { ...now, restartingUnits: ['old.service', 'smartd.service'] };
  const { failedUnits, restartingUnits } = carryBaseline(crashing, before, { problems, warnings: [], accepted: [] });
  assert.deepEqual([failedUnits, restartingUnits], [['pveproxy.service'], ['old.service']]);
});
