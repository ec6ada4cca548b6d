import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, config } from '../../../../builders/cluster.ts';
import { beforeNodeScope, buildThreeNodes, type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

function running(version: string | undefined, atMs = Date.UTC(2026, 9, 1)): CheckInput {
  const pveVersion = version === undefined ? unknownValue('no answer') : knownValue(version);
  return { cluster: clusterState({ nodes: buildThreeNodes('pve2', { pveVersion }), takenAtMs: atMs }) };
}

testFindings('end-of-support', [
  ['accepts a release without an end date', running('9.0.3')],
  ['accepts a release before its end', running('8.4.1', Date.UTC(2026, 7, 1))],
  [
    'warns after the end, and names the release check',
    running('8.4.1'),
    /^warning pve2: pve2 runs Proxmox VE 8, which no longer .* \| support ended on 2026-08-31 \| .*: proxroll check --release 9$/,
  ],
  ['advises a manual upgrade of an older release', running('7.4.17'), /^warning pve2: .* on or before 2026-08-31 \| .* by hand/],
  ['warns of an excluded node too', { ...running('8.4.1'), config: config({ nodes: { pve2: { patch: false } } }) }, /^warning pve2: /],
  ['warns only at the start', { ...running('8.4.1'), scope: beforeNodeScope('pve2') }],
  ['leaves an unknown version to the check of versions', running(undefined)],
]);
