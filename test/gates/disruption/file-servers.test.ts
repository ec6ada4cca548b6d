import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findLatestBaseline,
  findShareProtocols,
  listShareServers,
  servesSmb,
  servesSmbOrNfs,
} from '../../../src/gates/disruption/file-servers.ts';

test('recognises a file server by its ports', () => {
  const machines = [['*:22', '*:445'], ['*:22', '[::]:2049'], ['*:8445']];
  assert.deepEqual(machines.map(servesSmb), [true, false, false]);
  assert.deepEqual(machines.map(servesSmbOrNfs), [true, true, false]);
});

test('reads the share servers from the baselines of all turns', () => {
  const media = { vmid: 111, kind: 'lxc', title: 'ct 111 (media)', probes: [] } as const;
  const run = { baselines: [{ guests: [media] }, { guests: [media] }, { guests: [{ ...media, shareServers: [{ vmid: 112 }] }] }] };
  assert.deepEqual(listShareServers(run), [{ vmid: 112 }]);
  assert.deepEqual(findLatestBaseline(111, run)?.shareServers, [{ vmid: 112 }]);
  assert.equal(findLatestBaseline(112, run), undefined);
});

for (const [what, serves, protocols] of [
  ['an SMB server', { servesSmb: true }, { smb: true, nfs: false }],
  ['an NFS server', { servesNfs: true }, { smb: false, nfs: true }],
  ['a guest without shares', {}, undefined],
] as const)
  test(`reads the protocols of ${what} from its baseline`, () => {
    const run = { baselines: [{ guests: [{ vmid: 112, kind: 'lxc', title: 'ct 112 (nas)', probes: [], ...serves } as const] }] };
    assert.deepEqual([findShareProtocols(112, run), findShareProtocols(113, run)], [protocols, undefined]);
  });
