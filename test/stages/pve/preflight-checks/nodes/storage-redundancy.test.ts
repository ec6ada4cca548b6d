import type { HostFacts } from '../../../../../src/model/cluster/node.ts';
import type { RedundancySystem, VolumeMember } from '../../../../../src/model/storage/storage-redundancy.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { packageSet } from '../../../../builders/cluster.ts';
import { clusterWithNodeFacts } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

type MemberState = VolumeMember['state'];

/** Builds volumes named r0, r1 and so on, each from the states of its members. The first member is the local one. */
function storing(system: RedundancySystem, ...volumes: readonly (readonly MemberState[])[]): Partial<HostFacts> {
  const toMember = (state: MemberState, at: number): VolumeMember => ({
    name: `m${at}`,
    state,
    detail: state,
    ...(at === 0 ? { isLocal: true } : {}),
  });
  const rows = volumes.map((states, at) => ({ name: `r${at}`, members: states.map(toMember) }));
  return { redundancy: knownValue([{ system, volumes: knownValue(rows) }]) };
}
const drbd = (...volumes: readonly (readonly MemberState[])[]) => clusterWithNodeFacts(storing('drbd', ...volumes));

testFindings('storage-redundancy', [
  ['accepts a node without such storage', clusterWithNodeFacts({})],
  ['accepts healthy copies', drbd(['healthy', 'healthy'])],
  [
    'blocks the reboot of the last copy',
    drbd(['healthy', 'failed']),
    /^blocker pve2: pve2 holds the only up-to-date copy of DRBD resource r0 \| m1: failed \| on pve2, run drbdsetup status .* add drbd to unchecked_storage$/,
  ],
  [
    'blocks a reboot that costs the quorum',
    drbd(['healthy', 'healthy', 'failed']),
    /^blocker pve2: DRBD resource r0 is degraded and may become unavailable without pve2 \| m2: failed \|/,
  ],
  [
    'waits for a sync',
    drbd(['healthy', 'syncing']),
    /^blocker pve2 \(passes\): DRBD resource r0 on pve2 is still syncing \| m1: syncing \| .*: drbdsetup status$/,
  ],
  [
    'warns of a lost path',
    clusterWithNodeFacts(storing('multipath', ['healthy', 'failed'])),
    /^warning pve2: multipath device r0 on pve2 is degraded \| m1: failed \| on pve2: multipath -ll$/,
  ],
  [
    'warns of a single copy',
    drbd(['healthy']),
    /^warning pve2: DRBD resource r0 on pve2 has no redundancy across hosts \| no other host holds a copy \|/,
  ],
  [
    'reports the volumes with the same risk together, the worst first',
    drbd(['healthy'], ['healthy', 'failed'], ['healthy', 'failed'], ['healthy', 'failed']),
    /^blocker pve2: .* resource r1 \(and 2 more\) \|/,
    /^warning pve2: DRBD resource r0 on /,
  ],
  [
    'only warns if the node stays up',
    clusterWithNodeFacts({ ...storing('drbd', ['healthy', 'failed']), pending: knownValue(packageSet('vim')) }),
    /^warning pve2: pve2 holds the only /,
  ],
  [
    'does not know if the systems cannot be listed',
    clusterWithNodeFacts({ redundancy: unknownValue('no answer') }),
    /^unknown pve2: cannot determine .* \| no answer \|/,
  ],
  [
    'does not know if the volumes cannot be read',
    clusterWithNodeFacts({ redundancy: knownValue([{ system: 'glusterfs', volumes: unknownValue('no answer') }]) }),
    /^unknown pve2: cannot read the state of GlusterFS on pve2 \| no answer \| .* add glusterfs to unchecked_storage$/,
  ],
]);
