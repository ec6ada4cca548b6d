/** Simulates the status commands of DRBD, multipath, GlusterFS and NVMe over Fabrics. */
import type { RedundancySystem } from '../../../src/model/storage/storage-redundancy.ts';
import { getSimMemberState, usesRedundancySystem } from '../../cluster/redundant-storage.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { SimProcess } from '../../hosts/process.ts';

const wwid = '3600a098038304437415d4b6a59684a52';
export const nvmeFolder = '/sys/devices/virtual/nvme-fabrics/ctl';

/** Handles the `find` command that detects these systems. */
export function printRedundancyPaths(process: SimProcess): number {
  const uses = (system: RedundancySystem) => usesRedundancySystem(process.world, process.node, system);
  let exitCode = 0;
  if (uses('drbd')) process.out('/proc/drbd');
  else exitCode = process.fail(1, "find: '/proc/drbd': No such file or directory");
  if (uses('multipath')) process.out(`/dev/disk/by-id/dm-uuid-mpath-${wwid}`);
  if (uses('glusterfs')) process.out('/var/lib/glusterd/vols/gv0');
  else exitCode = process.fail(1, "find: '/var/lib/glusterd/vols': No such file or directory");
  if (uses('nvme')) process.out(`${nvmeFolder}/nvme0`);
  else exitCode = process.fail(1, `find: '${nvmeFolder}': No such file or directory`);
  return exitCode;
}

function listMembers({ world }: SimProcess, system: RedundancySystem): readonly SimNode[] {
  return world.nodes.filter((node) => usesRedundancySystem(world, node, system));
}

const drbdDiskStates = { healthy: 'UpToDate', syncing: 'Inconsistent', failed: 'Diskless', offline: 'DUnknown' } as const;

export function simulateDrbdsetup(process: SimProcess): number {
  const { world, node } = process;
  const local = getSimMemberState(world, node);
  process.out('vm-disks role:Secondary', `  disk:${drbdDiskStates[local]}${local === 'failed' ? ' client:no' : ''}`);
  for (const peer of listMembers(process, 'drbd').filter((member) => member !== node)) {
    const state = getSimMemberState(world, peer);
    const disk = `peer-disk:${drbdDiskStates[state]}${state === 'failed' ? ' peer-client:no' : ''}`;
    const direction = local === 'syncing' ? 'SyncTarget' : state === 'syncing' ? 'SyncSource' : undefined;
    if (state === 'offline') process.out(`  ${peer.name} connection:Connecting`);
    else
      process.out(
        `  ${peer.name} role:Secondary`,
        direction === undefined ? `    ${disk}` : `    replication:${direction} ${disk} done:12.50`,
      );
  }
  process.out('');
  return 0;
}

export function simulateMultipathd(process: SimProcess): number {
  const state = getSimMemberState(process.world, process.node);
  process.out('|[orphan]|sda|undef|undef', `${wwid}|mpatha|sdb|active|ready`);
  if (state !== 'syncing') process.out(`${wwid}|mpatha|sdc|${state === 'healthy' ? 'active|ready' : 'failed|faulty'}`);
  return 0;
}

/** Handles the `find` command that reads the NVMe controllers. The second one is missing until it has connected after a boot. */
export function printNvmeControllers(process: SimProcess): number {
  const state = getSimMemberState(process.world, process.node);
  const states = ['live', ...(state === 'syncing' ? [] : [state === 'healthy' ? 'live' : 'connecting'])];
  for (const [index, word] of states.entries())
    for (const line of ['cntrltype:io', `state:${word}`, 'subsysnqn:nqn.2026-01.example.san:guests'])
      process.out(`${nvmeFolder}/nvme${index}/${line}`);
  return 0;
}

export function simulateGluster(process: SimProcess): number {
  const bricks = listMembers(process, 'glusterfs').map((node) => ({
    name: `${node.name}:/bricks/gv0`,
    state: getSimMemberState(process.world, node),
  }));
  if (!process.argv.includes('heal')) {
    process.out(' ', 'Volume Name: gv0', `Type: ${bricks.length > 1 ? 'Replicate' : 'Distribute'}`, 'Status: Started', 'Bricks:');
    process.out(...bricks.map(({ name }, index) => `Brick${index + 1}: ${name}`));
    return 0;
  }
  for (const { name, state } of bricks) {
    // Each brick counts the entries that the other bricks lack, even while it is being healed itself.
    const backlog = bricks.some((other) => other.name !== name && other.state !== 'healthy') ? 3 : 0;
    const isConnected = state === 'healthy' || state === 'syncing';
    const [pending, none] = isConnected ? [backlog, 0] : ['-', '-'];
    process.out(
      `Brick ${name}`,
      `Status: ${isConnected ? 'Connected' : 'Transport endpoint is not connected'}`,
      `Total Number of entries: ${pending}`,
      `Number of entries in heal pending: ${pending}`,
      `Number of entries in split-brain: ${none}`,
      `Number of entries possibly healing: ${none}`,
      '',
    );
  }
  return 0;
}
