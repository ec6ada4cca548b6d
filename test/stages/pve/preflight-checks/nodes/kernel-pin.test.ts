import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { emptyPackageSet } from '../../../../builders/cluster.ts';
import { beforeNodeScope, clusterWithNodeFacts, type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

const [old, next] = ['6.14.8-2-pve', '6.14.11-1-pve'];
const kernel = knownValue({ running: old, expected: old, pinned: true, installed: [old] });
const pinned = clusterWithNodeFacts({ kernel });
const trial = { kind: 'kernel-trial', node: 'pve2', bootId: 'b1', by: 'grub', kernel: next, before: old } as const;
const during = (...temporaryChanges: readonly TemporaryChange[]): CheckInput => ({ ...pinned, scope: { when: 'start', temporaryChanges } });

testFindings('kernel-pin', [
  ['accepts a node without a pin', clusterWithNodeFacts({})],
  ['accepts a pin on the newest kernel', clusterWithNodeFacts({ kernel, pending: knownValue(emptyPackageSet) })],
  [
    'warns of a pin that keeps a pending kernel from booting',
    pinned,
    /^warning pve2: pve2 is pinned to kernel 6\.14\.8-2-pve, so it does not boot 6\.14\.11-1-pve \|.* proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh$/,
  ],
  ['warns only at the start', { ...pinned, scope: beforeNodeScope('pve2') }],
  ['accepts the pin of a trial boot', during({ kind: 'noout', node: 'pve2' }, trial)],
  [
    "does not take another node's trial, or another change, for one",
    during({ ...trial, node: 'pve3' }, { kind: 'noout', node: 'pve2' }),
    /^warning pve2: /,
  ],
]);
