/** The clients that query nodes can also query a guest's operating system, through the node that hosts it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { upgradeSimulationQuery } from '../../../src/clients/apt/simulation.ts';
import { dpkgAuditQuery, installedPackagesQuery } from '../../../src/clients/apt/dpkg.ts';
import {
  bootIdQuery,
  osCodenameQuery,
  nodeFileSystemsQuery,
  hostMemoryQuery,
  rebootRequiredPackagesQuery,
} from '../../../src/clients/linux/host.ts';
import { needrestartQuery } from '../../../src/stages/pve/clients/boot/needrestart.ts';
import { pveVersionQuery } from '../../../src/clients/linux/host.ts';
import { runQuery, runQueries } from '../../../src/clients/core/query.ts';
import { failedUnitsQuery } from '../../../src/clients/linux/systemd/systemd.ts';
import type { Host } from '../../../src/ports/shell.ts';
import { createSimShell } from '../../../sim/runtime/shell.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { createTestWorld } from '../test-world.ts';

const inside = { pending: [{ name: 'openssl', from: '3.5.1-1', to: '3.5.1-1+deb13u1', origin: 'Debian-Security:13/stable-security' }] };
const three = presetWorlds['three-nodes'] ?? { nodes: {} };
const guests = {
  110: { kind: 'lxc', name: 'dns1', on: 'pve2', inside },
  105: { name: 'web', on: 'pve3', inside, config: { agent: 'enabled=1,type=virtio' } },
  106: { name: 'mute', on: 'pve3', inside },
} as const;

function cluster() {
  const { world, clock } = createTestWorld({ ...three, guests });
  const shell = createSimShell(world, { ownNode: 'pve1' });
  const guest = (kind: 'lxc' | 'qemu', vmid: number, node: string): Host => {
    return { name: `guest ${vmid}`, own: false, through: { node: { name: node, own: node === 'pve1' }, kind, vmid } };
  };
  return { world, clock, shell, guest };
}

test('reads the pending packages of a container and a VM with the same clients as for a node', async () => {
  const { clock, shell, guest } = cluster();
  for (const host of [guest('lxc', 110, 'pve2'), guest('qemu', 105, 'pve3')]) {
    const seen = await clock.drive(
      runQueries(
        { shell, host },
        {
          pending: upgradeSimulationQuery,
          audit: dpkgAuditQuery,
          installed: installedPackagesQuery,
          bootId: bootIdQuery,
          release: osCodenameQuery,
          memory: hostMemoryQuery,
          room: nodeFileSystemsQuery,
          reboot: rebootRequiredPackagesQuery,
          failed: failedUnitsQuery,
          services: needrestartQuery,
        },
      ),
    );
    for (const [name, reading] of Object.entries(seen)) assert.ok(reading.known, `${name}: ${reading.known ? '' : reading.why}`);
    assert.deepEqual(seen.pending.known && seen.pending.value.changes.map(({ name }) => name), ['openssl']);
    assert.ok(seen.installed.known && seen.installed.value['pve-manager'] === undefined);
    assert.equal(await clock.drive(runQuery({ shell, host }, pveVersionQuery)), undefined);
  }
});

test('an unreachable guest fails with the error that its node prints', async () => {
  const { world, clock, shell, guest } = cluster();
  const asked = (host: Host) => clock.drive(runQuery({ shell, host }, dpkgAuditQuery));
  await assert.rejects(asked(guest('qemu', 106, 'pve3')), /No QEMU guest agent configured/);
  await assert.rejects(asked(guest('lxc', 110, 'pve3')), /nodes\/pve3\/lxc\/110\.conf' does not exist/);
  world.guests.halt(world.guest(110), 'operator');
  await assert.rejects(asked(guest('lxc', 110, 'pve2')), /container '110' not running/);
});
