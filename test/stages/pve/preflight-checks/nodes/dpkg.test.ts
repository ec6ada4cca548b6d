import { knownValue } from '../../../../../src/model/query-result.ts';
import { config } from '../../../../builders/cluster.ts';
import { beforeNodeScope, clusterWithNodeFacts } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

const auditing = (text: string) => clusterWithNodeFacts({ dpkgAudit: knownValue(text) });
const locked = auditing('Another process has locked the database for writing, and might currently be\nmodifying it.\n');

testFindings('dpkg', [
  ['accepts an audit of white space', auditing('  \n')],
  [
    'quotes three lines of an audit that names no package',
    auditing('one \n\ntwo\nthree\nfour\n'),
    /^blocker pve2: dpkg on pve2 was interrupted \| one \/ two \/ three \|/,
  ],
  ['expects another program to finish before the run', locked, /^warning pve2 \(passes\): another program .*: unnamed packages \|/],
  ["does not wait long for it before a node's turn", { ...locked, scope: beforeNodeScope('pve2') }, /^blocker pve2: another program /],
]);

const holding = (...names: readonly string[]) => clusterWithNodeFacts({ aptHolds: knownValue(names) });

testFindings('apt-holds', [
  ['ignores similar names', holding('python3-ceph', 'qemu-server-dbgsym')],
  [
    'names several packages',
    holding('corosync', 'pve-manager'),
    /^warning pve2: 2 packages of Proxmox VE are on hold .* apt-mark unhold corosync pve-manager$/,
  ],
]);

testFindings('unattended-upgrades', [
  [
    'announces its removal',
    { ...clusterWithNodeFacts({ unattended: knownValue(true) }), config: config({ unattended_upgrades: 'remove' }) },
    /^info pve2: unattended-upgrades will be removed from pve2 when it is patched \| {2}\|$/,
  ],
]);
