import type { ClusterState } from '../../../../../src/model/cluster/cluster-state.ts';
import type { HostFacts } from '../../../../../src/model/cluster/node.ts';
import type { PackageSet } from '../../../../../src/model/packages/package-set.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, config, emptyPackageSet, node } from '../../../../builders/cluster.ts';
import { type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

const change = (name: string, from: string, to: string) => ({ name, from, to, origin: '' });
const pending = (set: Partial<PackageSet>) => ({ pending: knownValue({ ...emptyPackageSet, ...set }) });
const changing = (...changes: PackageSet['changes']) => pending({ changes });
const afterRefresh = (...facts: readonly Partial<HostFacts>[]): CheckInput => ({
  cluster: clusterState({ nodes: facts.map((one, at) => node(`pve${at + 1}`, { facts: one })) }),
  scope: { when: 'start', refreshed: true },
});
const [older, newer, vim] = [change('bash', '1', '2'), change('bash', '1', '3'), change('vim', '1', '2')];
const differing = afterRefresh(changing(older, vim), changing(newer, vim), changing(older));
const many = (to: string) => changing(...[...'abcdef'].map((name) => change(name, '1', to)));
const rejecting = (rejections: NonNullable<ClusterState['rejections']>): CheckInput => ({ cluster: { ...clusterState(), rejections } });
const withheld = { cause: 'rejected', reason: '' } as const;
const nextRelease = change('pve-manager', '8.4.1', '9.0.3');

testFindings('packages', [
  ['accepts a readable list of rejections', rejecting(knownValue([]))],
  [
    'does not know the packages without that list',
    rejecting(unknownValue('no answer')),
    /^unknown cluster: cannot tell which versions are rejected \| no answer \|/,
  ],
  [
    'blocks if that list is damaged',
    rejecting({ ...unknownValue('not JSON'), isDamaged: true }),
    /^blocker cluster: .* \| not JSON \| .*proxroll-rejections\.json/,
  ],
  ['accepts the same versions on all nodes', afterRefresh(changing(older), changing(older, vim))],
  [
    'blocks different versions after a refresh',
    differing,
    /^blocker cluster \(package-versions pve1:bash=2 pve3:bash=2 pve2:bash=3\): .* of 1 package \| bash 2 on pve1 and pve3, 3 on pve2 \|/,
  ],
  [
    'does not let another withheld package hide a difference',
    afterRefresh(pending({ changes: [older], withheld: [{ ...vim, ...withheld }] }), changing(newer)),
    /^blocker cluster .* \| bash 2 on pve1, 3 on pve2 \|/,
  ],
  ['expects stale lists to differ', { cluster: differing.cluster }],
  [
    'shows five of the differences',
    afterRefresh(many('2'), many('3')),
    / of 6 packages \| a 2 on pve1, 3 on pve2; b .*; e 2 on pve1, 3 on pve2 \|/,
  ],
  ['compares no node whose packages are unknown', afterRefresh(changing(older), { pending: unknownValue('no answer') }), /^unknown pve2: /],
  [
    'compares the newest version, even if it is withheld',
    afterRefresh(
      pending({
        changes: [older],
        withheld: [
          { ...vim, ...withheld },
          { ...newer, ...withheld },
        ],
      }),
      changing(newer),
    ),
  ],
  [
    'announces an allowed removal',
    { ...afterRefresh(pending({ removals: ['vim'] })), config: config({ allow_removals: ['vim'] }) },
    /^info pve1: .* \| vim \|$/,
  ],
  [
    'names every downgrade, and how to see its cause',
    afterRefresh(changing(change('bash', '2', '1'), change('vim', '4', '3'))),
    /^blocker pve1: apt on pve1 would downgrade 2 packages \| bash 2 to 1; vim 4 to 3 \| on pve1: apt-cache policy bash;/,
  ],
  [
    'blocks another release whose main package is withheld',
    afterRefresh(pending({ withheld: [{ ...nextRelease, ...withheld }] })),
    /^blocker pve1: .* another release of Proxmox VE \|/,
  ],
  [
    'advises the release check on the old release',
    afterRefresh({ ...changing(nextRelease), codename: knownValue('bookworm') }),
    /, or upgrade the cluster first, .*: proxroll check --release 9$/,
  ],
  [
    'advises a manual upgrade on any other',
    afterRefresh(changing(change('pve-manager', '9.4.1', '10.0.3'))),
    /, or upgrade the cluster manually first$/,
  ],
  [
    'advises an order for Ceph',
    afterRefresh(changing(change('ceph-osd', '18.2.7', '19.2.3'))),
    /another release of Ceph \|.* manually first, in this order: \w/,
  ],
]);
