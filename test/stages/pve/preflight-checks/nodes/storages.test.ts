import type { StorageFacts } from '../../../../../src/model/cluster/cluster-state.ts';
import type { HostFacts, ZfsPoolFacts } from '../../../../../src/model/cluster/node.ts';
import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, guest, packageSet, storage, volume } from '../../../../builders/cluster.ts';
import { beforeNodeScope, buildThreeNodes, clusterWithNodeFacts, type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

const lost = (node: string, more: Partial<StorageFacts> = {}) =>
  storage(node, 'nfs', { available: false, content: ['images', 'iso'], ...more });
const losing = (state: Parameters<typeof clusterState>[0] = {}): CheckInput => ({
  cluster: clusterState({ storages: [lost('pve2')], guests: [], ...state }),
});
const using = (...storages: readonly string[]) =>
  guest(102, { node: 'pve2', configFacts: { volumes: storages.map((name, at) => volume(`scsi${at}`, name)) } });
const stopped = knownValue({ kind: 'stopped' } as const);
const onlyOnPve1 = [storage('pve1', 'nfs'), lost('pve2'), lost('pve3')];
const withPath = (path: string) => guest(102, { node: 'pve2', configFacts: { volumes: [], needs: [{ key: 'mp0', path, kind: 'data' }] } });
const afterMove = (home: string, name: string): CheckInput => ({
  ...losing({ guests: [{ ...using(name), node: 'pve3' }] }),
  scope: beforeNodeScope('pve2', { kind: 'guest-moved', ...server, vmid: 102, home, to: 'pve3' }),
});
const withPvestatd = (name: string, pvestatd: string) => losing({ nodes: buildThreeNodes(name, { services: knownValue({ pvestatd }) }) });
const after = (change: TemporaryChange): CheckInput => ({ ...losing(), scope: beforeNodeScope('pve2', change) });
const server = { vmid: 110, guest: 'qemu', title: 'vm 110 (nas)', home: 'pve2' } as const;
const acceptable =
  /^blocker pve2 \(storage nfs\): storage nfs is not available on pve2 \| .*; type nfs, content: images, iso \| on pve2: pvesm status --storage nfs; make the storage available again$/;
const harmless = /^warning pve2: storage nfs is not available on pve2 \| .* \| on pve2: pvesm status --storage nfs;/;
const notAcceptable = /^blocker pve2: storage nfs /;
const expected = /^warning pve2: storage nfs .* \| no action is needed /;

testFindings('storages', [
  ['does not know if the storages cannot be read', losing({ storages: unknownValue('no answer') }), /^unknown cluster: /],
  ['only warns of a storage that no guest uses', losing({ guests: [using('local-lvm')] }), harmless],
  ['or only a guest on another node', losing({ guests: [{ ...using('nfs'), node: 'pve1' }] }), harmless],
  [
    'advises disabling a storage that no node has',
    losing(),
    /^warning .*; or, if pve2 is not meant to have it: pvesm set nfs --disable 1$/,
  ],
  [
    'advises limiting it to the nodes that have it',
    losing({ storages: onlyOnPve1 }),
    /^warning pve2: .* --nodes pve1$/,
    /^warning pve3: .* --nodes pve1$/,
  ],
  [
    'does not advise taking it from a node whose stopped guest uses it',
    losing({ storages: onlyOnPve1, guests: [{ ...using('nfs'), status: stopped }] }),
    /^warning pve2: .* available again$/,
    /^warning pve3: .*: pvesm set nfs --nodes pve1,pve2$/,
  ],
  [
    'or from an offline node',
    losing({ storages: onlyOnPve1, nodes: buildThreeNodes('pve3', {}, { online: false }) }),
    / --nodes pve1,pve3$/,
  ],
  ['blocks if a guest returns to the node and needs it', afterMove('pve2', 'nfs'), acceptable],
  ['does not if that guest uses another storage', afterMove('pve2', 'local-lvm'), harmless],
  ['does not if that guest returns to another node', afterMove('pve1', 'nfs'), harmless],
  ['does not for a path on another storage', losing({ guests: [withPath('/mnt/pve/films/new')] }), harmless],
  ['lets the operator accept it if a guest only uses a path on it', losing({ guests: [withPath('/mnt/pve/nfs/films')] }), acceptable],
  [
    'does not if a guest has a disk on it',
    losing({ guests: [using('local-lvm'), { ...using('local-lvm', 'nfs'), vmid: 103 }] }),
    notAcceptable,
  ],
  [
    "does not if a guest's disks are unknown",
    losing({ guests: [guest(102, { node: 'pve2', config: unknownValue('no answer') })] }),
    notAcceptable,
  ],
  ['does not if the guests are unknown', losing({ guests: unknownValue('no answer') }), notAcceptable],
  [
    'blocks for a storage of containers',
    losing({ storages: [lost('pve2', { content: ['rootdir'] })], guests: [using('nfs')] }),
    notAcceptable,
  ],
  [
    'only warns of a storage without content',
    losing({ storages: [lost('pve2', { content: [] })], guests: [using('nfs')] }),
    /^warning pve2: .*, content: none \|/,
  ],
  ['expects the outage after the run has stopped a guest', after({ kind: 'guest-stopped', ...server }), expected],
  ['or an HA guest', after({ kind: 'ha-stopped', ...server, requested: 'started' }), expected],
  ['does not after other changes', after({ kind: 'guest-moved', ...server, to: 'pve3' }), harmless],
  ['advises starting a failed pvestatd', withPvestatd('pve2', 'failed'), /^blocker .*; on pve2: systemctl start pvestatd$/],
  ['or an inactive one', withPvestatd('pve2', 'inactive'), /; on pve2: systemctl start pvestatd$/],
  ['ignores the pvestatd of another node', withPvestatd('pve1', 'failed'), harmless],
  [
    'does not blame pvestatd if its state is unknown',
    losing({ nodes: buildThreeNodes('pve2', { services: unknownValue('no answer') }) }),
    harmless,
  ],
  [
    'judges a node that does not answer',
    losing({ nodes: buildThreeNodes('pve2', {}, { host: { answered: false, code: 'login', why: 'no' } }) }),
    harmless,
  ],
]);

const staysUp = { pending: knownValue(packageSet('vim')) };
function withPool(pool: Partial<ZfsPoolFacts>, facts: Partial<HostFacts> = {}): CheckInput {
  const pools = [
    {
      name: 'tank',
      state: 'ONLINE',
      condition: 'sick',
      status: 'Status.',
      action: 'Act. Now.',
      evidence: 'sdb',
      faults: [],
      ...pool,
    } as const,
  ];
  return clusterWithNodeFacts({ zfs: knownValue({ kind: 'unhealthy', text: '', pools }), ...facts });
}
const unparsed = (text: string) => clusterWithNodeFacts({ zfs: knownValue({ kind: 'unhealthy', text }) });

testFindings('zfs', [
  [
    'blocks for a pool with errors, even if the node stays up',
    withPool({}, staysUp),
    /^blocker pve2: pool tank of pve2 has errors \| sdb; Status\. \| .*; ZFS advises: Act\. Now; to patch /,
  ],
  [
    'only warns of lost redundancy if the node stays up',
    withPool({ state: 'DEGRADED' }, staysUp),
    /^warning pve2: pool tank of pve2 is DEGRADED \|/,
  ],
  ['leaves out what ZFS does not say', withPool({ status: '', action: '' }), /\| sdb \| on pve2: zpool status -v tank; follow its advice;/],
  ['waits for a resilver', withPool({ condition: 'healing' }), /^blocker pve2 \(passes\): /],
  [
    'warns of repaired errors',
    withPool({ condition: 'repaired' }),
    /^warning pve2: ZFS has repaired checksum errors in pool tank on pve2 \| sdb \| .* zpool clear tank /,
  ],
  ['passes on a notice', withPool({ condition: 'whole' }), /^info pve2: .* \| sdb; Status\. \| Act\. Now\.$/],
  ['passes on a notice without evidence', withPool({ condition: 'whole', evidence: '' }), /notice \| Status\. \|/],
  [
    'quotes output that it does not understand on one line',
    unparsed(' a  b\n  c\n'),
    /^blocker pve2: a ZFS pool of pve2 is not healthy \| a {2}b \/ c \|/,
  ],
  ['quotes at most 300 characters', unparsed('x'.repeat(400)), /\| x{300} \|/],
]);
