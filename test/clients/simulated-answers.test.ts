import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Query } from '../../src/clients/core/query.ts';
import { runQueries } from '../../src/clients/core/query.ts';
import { holdFilesQuery } from '../../src/clients/linux/host.ts';
import { guestStatusQuery } from '../../src/clients/proxmox/guests/qm-pct.ts';
import { guestStateQuery } from '../../src/stages/pve/clients/guest-state.ts';
import { unitStateQuery } from '../../src/clients/linux/systemd/systemd.ts';
import { createSimShell } from '../../sim/runtime/shell.ts';
import { presetWorlds } from '../../sim/world/presets.ts';
import { createTestWorld } from '../sim/test-world.ts';
import { everyClient } from './every-client.ts';
import { ofOtherSystems } from './other-systems.ts';

/** Every question that takes no argument, by name, and some of the others. */
function allQueries(): Readonly<Record<string, Query<unknown>>> {
  const constants = everyClient.flatMap(({ exported }) =>
    Object.entries(exported).filter(([name, value]) => name.endsWith('Query') && typeof value === 'object' && !ofOtherSystems.has(name)),
  );
  return {
    ...(Object.fromEntries(constants) as Readonly<Record<string, Query<unknown>>>),
    hold: holdFilesQuery(['/etc/proxroll/hold']),
    qmStatus: guestStatusQuery({ kind: 'qemu', vmid: 101 }),
    pctStatus: guestStatusQuery({ kind: 'lxc', vmid: 200 }),
    vmState: guestStateQuery({ kind: 'qemu', vmid: 101 }),
    unitState: unitStateQuery('proxroll-upgrade-1'),
  };
}

/** These queries are skipped on a standalone node or without Ceph, where they fail like the real commands. */
const onlyInClusters = ['quorumQuery', 'corosyncLinksQuery', 'connectedCorosyncLinkIdsQuery', 'qdeviceQuery'];
/** No preset has a pinned kernel. */
const onlyWithPin = 'kernelPinTimeQuery';
/** No node has Docker. */
const onlyWithDocker = 'publishedPortsQuery';
const onlyWithCeph = ['cephStatusQuery', 'osdTreeQuery', 'osdMapQuery', 'cephDaemonsQuery', 'activeCephManagerQuery', 'cephFsQuery'];

for (const [name, spec] of Object.entries(presetWorlds).filter(([, { nodes }]) => Object.keys(nodes).length > 0))
  test(`every question gets an answer that can be read on every node of the simulated ${name}`, async () => {
    // Discovery runs `dkms status` only where DKMS is installed, which no preset has.
    const nodes = Object.entries(spec.nodes).map(
      ([key, node]) => [key, { ...node, installed: { ...node.installed, dkms: '3.2.2-1' } }] as const,
    );
    const { world, clock } = createTestWorld({ ...spec, nodes: Object.fromEntries(nodes) });
    const ownNode = world.nodes[0]?.name ?? '';
    const shell = createSimShell(world, { ownNode });
    const queries = allQueries();
    const asked = Object.entries(queries).filter(
      ([query]) =>
        query !== onlyWithPin &&
        query !== onlyWithDocker &&
        (world.nodes.length > 1 || !onlyInClusters.includes(query)) &&
        (spec.ceph !== undefined || !onlyWithCeph.includes(query)),
    );
    for (const node of world.nodes) {
      const at = { shell, host: { name: node.name, own: node.name === ownNode } };
      const readings = await clock.drive(runQueries(at, Object.fromEntries(asked)));
      assert.deepEqual(
        Object.entries(readings).flatMap(([query, reading]) => (reading.known ? [] : [`${query}: ${reading.why}`])),
        [],
      );
    }
  });
