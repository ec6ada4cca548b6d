import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listUnconfiguredItems, omitRemovedItems } from '../../../src/gates/machine-health/removed-on-purpose.ts';
import { buildWorkload } from '../../builders/workloads.ts';

const baseline = {
  services: ['nginx', 'cron'],
  mounts: ['/srv', '/mnt'],
  lasting: ['mounts /srv'],
  ports: ['80'],
  answers: ['dns', 'tcp://:80'],
};

test('counts a service as removed once it is disabled, and a mount only if it used to be configured', () => {
  assert.deepEqual(listUnconfiguredItems(baseline, { services: ['cron'], mounts: [], containers: [] }), ['services nginx', 'mounts /srv']);
  assert.deepEqual(listUnconfiguredItems({ mounts: ['/srv'] }, { services: [], mounts: [] }), []);
});

test('a list that could not be read proves no removal', () => assert.deepEqual(listUnconfiguredItems(baseline, {}), []));

test('a removed mount takes nothing else out of the baseline', () =>
  assert.deepEqual(omitRemovedItems(baseline, ['mounts /srv']), { ...baseline, mounts: ['/mnt'] }));

test('a removed service takes the ports and the DNS probes with it, but no configured check', () =>
  assert.deepEqual(omitRemovedItems(baseline, ['services nginx', 'mounts /srv']), {
    services: ['cron'],
    mounts: ['/mnt'],
    lasting: ['mounts /srv'],
    answers: ['tcp://:80'],
  }));

test('a nofail share can be removed on purpose', () => {
  assert.deepEqual(listUnconfiguredItems({ mounts: ['/a', '/b'], nofailShares: ['/a'] }, { mounts: [] }), ['mounts /a']);
});

test('a removed service takes only its own ports with it if their owners are known', () => {
  const [nginx = '', cron = '', ssh = ''] = [{ name: 'nginx', ports: ['80'] }, { name: 'cron' }, { name: 'ssh', ports: ['22'] }].map(
    (one) => JSON.stringify(buildWorkload(one)),
  );
  const known = { workloads: [nginx, cron, ssh], ports: ['80', '22'], lasting: ['ports 80', 'ports 22'] };
  assert.deepEqual(omitRemovedItems(known, ['services nginx', 'services cron']), {
    ...known,
    workloads: [ssh],
    lasting: ['ports 22'],
    answers: [],
  });
  assert.deepEqual(omitRemovedItems({ workloads: [nginx] }, ['services nginx']), { workloads: [], answers: [] });
});
