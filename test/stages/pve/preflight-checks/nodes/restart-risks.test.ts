import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostFacts } from '../../../../../src/model/cluster/node.ts';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import { clusterState, config, guest, node, volume } from '../../../../builders/cluster.ts';
import { forDrain, forRollback } from '../../../../builders/run-spec.ts';
import { beforeNodeScope, runCheck, type CheckInput } from '../check-table.ts';
import { beforeRebootScope, testFindings } from '../finding-table.ts';

const due = { rebootRequired: knownValue(['libc6']) };
const luks = { unlockedItems: knownValue([{ kind: 'luks', name: 'data' }] as const) };

function build(facts: Partial<HostFacts>, ...guests: readonly GuestFacts[]): CheckInput {
  return { cluster: clusterState({ nodes: [node('pve1'), node('pve2', { facts }), node('pve3')], guests }) };
}

const encrypted = build({ ...due, ...luks });
const neverReboot = config({ nodes: { pve2: { reboot: 'never' } } });
const drain = { ...config(), ...forDrain('pve2') };
const needsUnlock =
  /^blocker pve2: somebody must unlock pve2 after a restart \| .*; guests stored there cannot start until then \| .*; or, to patch pve2 without a reboot, set nodes.pve2.reboot: never$/;

testFindings('restart-risk', [
  ['blocks the reboot of a node that must be unlocked', encrypted, needsUnlock],
  [
    'only warns once the owner has consented',
    { ...encrypted, config: config({ nodes: { pve2: { unlock: 'manual' } } }) },
    /^warning pve2: .* \| unlock it as soon as it has restarted$/,
  ],
  ['ignores a node that needs no reboot', build(luks)],
  ['ignores a node that is never rebooted', { ...encrypted, config: neverReboot }],
  ['ignores such a node before its turn', { ...encrypted, config: neverReboot, scope: beforeNodeScope('pve2') }],
  [
    'judges a reboot that is about to happen, whatever the settings',
    { ...build(luks), config: neverReboot, scope: beforeRebootScope('pve2') },
    needsUnlock,
  ],
  [
    'warns before the drain of a node that is never rebooted',
    { ...build(luks), config: { ...neverReboot, ...forDrain('pve2') } },
    /^warning pve2: somebody must unlock/,
  ],
]);

test('offers to skip the reboot as a further fix, but only beside another setting', () => {
  const rebuilding = build({ ...due, mdArrays: knownValue([{ name: 'md0', isComplete: true, work: 'reshape (1%)' }]) });
  assert.deepEqual(runCheck('restart-risk', encrypted)[0]?.fixes?.slice(1), [
    { how: 'to patch pve2 without a reboot, set nodes.pve2.reboot: never' },
  ]);
  assert.deepEqual(
    runCheck('restart-risk', rebuilding).map(({ fixes }) => fixes),
    [undefined],
  );
});

const onPve2 = { guest: 'qemu', title: 'vm 102', home: 'pve2', vmid: 102 } as const;
const stopped: TemporaryChange = { kind: 'guest-stopped', ...onPve2 };
const haStopped: TemporaryChange = { kind: 'ha-stopped', ...onPve2, requested: 'started' };
const noout: TemporaryChange = { kind: 'noout', node: 'pve2' };
const isOff = { status: knownValue({ kind: 'stopped' } as const) };
const locked = build(due, guest(102, { node: 'pve2', lock: 'backup', ...isOff }));
const wouldStart = /^blocker pve2: a reboot of pve2 would start vm 102, which is stopped/;
const rollback = { kind: 'kernel', node: 'pve2', from: '6.17.4-2-pve', to: '6.14.11-4-pve', rejects: [] } as const;
const outside = { ...locked.cluster, nodes: locked.cluster.nodes.map((one) => ({ ...one, online: one.name !== 'pve2' })) };

testFindings('restart-risk', [
  ['blocks a reboot that would start a stopped guest', locked, wouldStart],
  ['does so beside other temporary changes', { ...locked, scope: beforeRebootScope('pve2', noout, haStopped) }, wouldStart],
  ['accepts a guest that this run has stopped', { ...locked, scope: beforeRebootScope('pve2', stopped) }],
  ['leaves stopped guests to the administrator in a drain', { ...locked, config: drain }],
  [
    'does not ask for an unlock outside the cluster',
    { cluster: outside, config: { ...config(), ...forRollback(rollback) }, scope: beforeRebootScope('pve2') },
  ],
]);

function withLockedDisk(input: CheckInput): CheckInput {
  return {
    ...input,
    cluster: {
      ...input.cluster,
      guestRiskFacts: [
        { vmid: 101, facts: {} },
        { vmid: 102, facts: luks },
      ],
    },
  };
}

const vault = guest(102, { node: 'pve2', name: 'vault' });
const withIso = build(due, guest(102, { node: 'pve2', configFacts: { volumes: [volume('ide2', 'isos', { use: 'iso' })] } }));
const shutdown = config({ guests: { policy: { all: 'shutdown' } } });
const lacksImage = /^blocker vm 102: vm 102 would not start again without its ISO image .*; draining pve2 restarts it/;

testFindings('restart-risk', [
  [
    'blocks a drain that restarts a guest which must be unlocked',
    withLockedDisk(build(due, vault, guest(103, { node: 'pve2' }))),
    /^blocker vm 102 \(vault\): .* \| the LUKS volume data needs its passphrase; draining pve2 restarts it \| .*guests.patch.102: .*nodes.pve2.reboot: never$/,
  ],
  ['ignores such a guest if its node is not drained', withLockedDisk(build({}, vault))],
  ['ignores such a guest if it is stopped', withLockedDisk(build(due, { ...vault, ...isOff }))],
  ["ignores such a guest before another node's turn", { ...withLockedDisk(build(due, vault)), scope: beforeNodeScope('pve1') }],
  ['has no finding if the guests cannot be listed', { cluster: { ...build(due).cluster, guests: unknownValue('no quorum') } }],
  ['blocks the shutdown of a VM whose ISO image is out of reach', { ...withIso, config: shutdown }, lacksImage],
  [
    'does so beside other temporary changes of the run',
    { ...withIso, config: shutdown, scope: beforeRebootScope('pve2', noout) },
    lacksImage,
  ],
  ['leaves the image of a VM that migrates to its move', withIso],
  [
    'expects the image back if the run has stopped a guest',
    { ...withIso, config: shutdown, scope: beforeRebootScope('pve2', noout, stopped) },
  ],
  [
    'expects the image back if the run has stopped an HA guest',
    { ...withIso, config: shutdown, scope: beforeRebootScope('pve2', haStopped) },
  ],
]);
