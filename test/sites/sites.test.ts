import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openCluster } from '../agreement/clusters.ts';
import { readSite, siteNames, type SiteName } from './sites.ts';

const sizes: Readonly<Record<SiteName, readonly [nodes: number, vms: number, containers: number]>> = {
  'single-node': [1, 4, 25],
  'home-cluster': [3, 4, 15],
  'two-nodes': [2, 4, 2],
  office: [5, 15, 2],
  'ceph-cluster': [16, 300, 0],
};

for (const [name, expected] of Object.entries(sizes))
  test(`the site ${name} has ${expected[0]} nodes, ${expected[1]} VMs and ${expected[2]} containers`, () => {
    const { nodes, guests = {} } = readSite(name as SiteName).world;
    const containers = Object.values(guests).filter(({ kind }) => kind === 'lxc').length;
    assert.deepEqual([Object.keys(nodes).length, Object.keys(guests).length - containers, containers], expected);
  });

for (const name of siteNames)
  test(`the site ${name} is ready for a run with the configuration of its owner`, async () => {
    const { exit, out } = await (await openCluster(readSite(name))).calls(['check']);
    assert.equal(exit, 0, out);
  });
