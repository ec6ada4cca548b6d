import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findMissingPrivileges,
  formatMissingPrivileges,
  getClusterVisibility,
  hasLostAuditPrivileges,
  mayAuditGuest,
  mayAuditNode,
  resolvePermissions,
  type PvePermissionsByPath,
  type AccountPermissions,
} from '../../../src/web/auth/permissions.ts';
import type { PermissionScope } from '../../../src/web/auth/scope.ts';
import type { WebUiAction } from '../../../src/web/page-actions.ts';

const resources = {
  nodes: ['pve1', 'pve2'],
  guests: [
    { vmid: 101, node: 'pve1' },
    { vmid: 102, node: 'pve2' },
  ],
};

const both = { 'Sys.Audit': true, 'Sys.PowerMgmt': true };
const resolutions: readonly (readonly [title: string, dump: PvePermissionsByPath, auditable: readonly number[], expected: unknown])[] = [
  ['no privileges', {}, [], { pve1: [], pve2: [], 101: [], 102: [], everyNode: [], everyGuest: [] }],
  [
    'propagated privileges',
    { '/nodes': both, '/nodes/pve1': both, '/nodes/pve2': both, '/vms': { 'VM.Audit': true } },
    [101, 102],
    {
      pve1: ['Sys.Audit', 'Sys.PowerMgmt'],
      pve2: ['Sys.Audit', 'Sys.PowerMgmt'],
      101: ['VM.Audit'],
      102: ['VM.Audit'],
      everyNode: ['Sys.Audit', 'Sys.PowerMgmt'],
      everyGuest: ['VM.Audit'],
    },
  ],
  [
    'privileges that do not propagate',
    {
      '/nodes': { 'Sys.Audit': true, 'Sys.PowerMgmt': false },
      '/nodes/pve1': both,
      '/nodes/pve2': both,
      '/vms': { 'VM.Audit': true, 'VM.Migrate': false },
    },
    [101, 102],
    {
      pve1: ['Sys.Audit', 'Sys.PowerMgmt'],
      pve2: ['Sys.Audit', 'Sys.PowerMgmt'],
      101: ['VM.Audit'],
      102: ['VM.Audit'],
      everyNode: ['Sys.Audit'],
      everyGuest: ['VM.Audit'],
    },
  ],
  [
    'NoAccess on one node and one guest',
    { '/nodes': { 'Sys.Audit': true }, '/nodes/pve1': { 'Sys.Audit': true }, '/vms': { 'VM.Audit': true } },
    [102],
    { pve1: ['Sys.Audit'], pve2: [], 101: [], 102: ['VM.Audit'], everyNode: [], everyGuest: [] },
  ],
  [
    'a lesser role on one node and one guest',
    {
      '/nodes': both,
      '/nodes/pve1': both,
      '/nodes/pve2': { 'Sys.Audit': false },
      '/vms': { 'VM.Audit': true, 'VM.Migrate': true },
      '/vms/102': { 'VM.Audit': true },
    },
    [101, 102],
    {
      pve1: ['Sys.Audit', 'Sys.PowerMgmt'],
      pve2: ['Sys.Audit'],
      101: ['VM.Audit', 'VM.Migrate'],
      102: ['VM.Audit'],
      everyNode: ['Sys.Audit'],
      everyGuest: ['VM.Audit'],
    },
  ],
  [
    'privileges through a pool, which never have the propagation flag',
    { '/pool/office': { 'VM.Audit': true }, '/vms/102': { 'VM.Audit': false } },
    [102],
    { pve1: [], pve2: [], 101: [], 102: ['VM.Audit'], everyNode: [], everyGuest: [] },
  ],
];

for (const [title, dump, auditable, expected] of resolutions)
  test(`resolves ${title}`, () => {
    const { nodes, guests, everyNode, everyGuest } = resolvePermissions(dump, resources, new Set(auditable));
    const onGuests = Object.fromEntries([...guests].map(([vmid, { privileges }]) => [vmid, privileges]));
    assert.deepEqual({ ...Object.fromEntries(nodes), ...onGuests, everyNode, everyGuest }, expected);
    assert.deepEqual([guests.get(101)?.node, guests.get(102)?.node], ['pve1', 'pve2']);
  });

/** Builds permissions from space-separated privileges. Guest 101 is on pve1, and 102 on pve2. */
function grant(held: Partial<Record<'pve1' | 'pve2' | 101 | 102 | 'everyNode' | 'everyGuest', string>>): AccountPermissions {
  const list = (text = '') => text.split(' ').filter(Boolean);
  const { everyNode, everyGuest } = held;
  return {
    nodes: new Map([
      ['pve1', list(held.pve1 ?? everyNode)],
      ['pve2', list(held.pve2 ?? everyNode)],
    ]),
    guests: new Map([
      [101, { node: 'pve1', privileges: list(held[101] ?? everyGuest) }],
      [102, { node: 'pve2', privileges: list(held[102] ?? everyGuest) }],
    ]),
    everyNode: list(everyNode),
    everyGuest: list(everyGuest),
  };
}

const auditsAll = { everyNode: 'Sys.Audit', everyGuest: 'VM.Audit' };
const auditsEach = { pve1: 'Sys.Audit', pve2: 'Sys.Audit', 101: 'VM.Audit', 102: 'VM.Audit' };

for (const [held, visibility, nodes, guests] of [
  [{}, 'none', [], []],
  [{ everyNode: 'Sys.Modify VM.Audit', everyGuest: 'VM.Migrate Sys.Audit' }, 'none', [], []],
  [{ pve2: 'Sys.Audit' }, 'partial', ['pve2'], []],
  [{ 101: 'VM.Audit' }, 'partial', [], [101]],
  [{ everyNode: 'Sys.Audit' }, 'partial', ['pve1', 'pve2', 'removed'], []],
  [{ everyGuest: 'VM.Audit' }, 'partial', [], [101, 102, 999]],
  [auditsEach, 'partial', ['pve1', 'pve2'], [101, 102]],
  [auditsAll, 'full', ['pve1', 'pve2', 'removed'], [101, 102, 999]],
] as const)
  test(`gives ${visibility} visibility for ${JSON.stringify(held)}`, () => {
    const permissions = grant(held);
    assert.deepEqual(
      [
        getClusterVisibility(permissions),
        ['pve1', 'pve2', 'removed'].filter((node) => mayAuditNode(permissions, node)),
        [101, 102, 999].filter((vmid) => mayAuditGuest(permissions, vmid)),
      ],
      [visibility, nodes, guests],
    );
  });

for (const [title, before, now, expected] of [
  ['nothing changes for an auditor', auditsAll, auditsAll, false],
  ['nothing changes for a partial view', { pve1: 'Sys.Audit', 101: 'VM.Audit' }, { pve1: 'Sys.Audit', 101: 'VM.Audit' }, false],
  ['privileges are added', { pve1: 'Sys.Audit' }, auditsAll, false],
  ['only the full view is lost', auditsAll, auditsEach, true],
  ['one node is lost', auditsEach, { ...auditsEach, pve2: '' }, true],
  ['one guest is lost', auditsEach, { ...auditsEach, 102: '' }, true],
] as const)
  test(`reports ${expected ? 'lost' : 'unchanged'} visibility when ${title}`, () =>
    assert.equal(hasLostAuditPrivileges(grant(before), grant(now)), expected));

const missingOf = (permissions: AccountPermissions, action: WebUiAction['wish'], scope: PermissionScope) =>
  findMissingPrivileges(permissions, action, scope).map(({ on, privileges }) => `${on}: ${privileges.join(' ')}`);

const manageNode = 'Sys.Audit Sys.PowerMgmt Sys.Modify';
const moveGuest = 'VM.Audit VM.PowerMgmt VM.Migrate';
const patchGuest = `${moveGuest} VM.Snapshot VM.Console VM.GuestAgent.Unrestricted`;

const required: Readonly<Record<Exclude<WebUiAction['wish'], 'resources' | 'approval-needed'>, readonly [node: string, guest: string]>> = {
  facts: ['Sys.Audit', 'VM.Audit'],
  pause: ['Sys.Audit Sys.PowerMgmt', 'VM.Audit VM.PowerMgmt'],
  look: [manageNode, 'VM.Audit'],
  'what-if': [manageNode, 'VM.Audit'],
  hold: [manageNode, 'VM.Audit'],
  unhold: [manageNode, 'VM.Audit'],
  withdraw: [manageNode, 'VM.Audit'],
  dismiss: [manageNode, 'VM.Audit VM.PowerMgmt VM.Snapshot'],
  'undo-dismissal': [manageNode, 'VM.Audit VM.PowerMgmt VM.Snapshot'],
  'hold-machine': [manageNode, 'VM.Audit VM.PowerMgmt VM.Snapshot'],
  'unhold-machine': [manageNode, 'VM.Audit VM.PowerMgmt VM.Snapshot'],
  'plan-machine': [manageNode, patchGuest],
  'plan-rollback': [manageNode, 'VM.Audit VM.PowerMgmt VM.Snapshot.Rollback'],
  rollback: [manageNode, 'VM.Audit VM.PowerMgmt VM.Snapshot.Rollback'],
  start: [manageNode, patchGuest],
  approve: [manageNode, patchGuest],
  resume: [manageNode, patchGuest],
  cancel: [manageNode, patchGuest],
};

for (const [action, [node, guest]] of Object.entries(required) as [WebUiAction['wish'], readonly [string, string]][])
  test(`requires exactly its privileges to ${action} on the whole cluster`, () => {
    assert.deepEqual(missingOf(grant({}), action, 'cluster'), [
      `every node (/nodes, propagated): ${node}`,
      `every guest (/vms, propagated): ${guest}`,
    ]);
    assert.deepEqual(missingOf(grant({ everyNode: node, everyGuest: guest }), action, 'cluster'), []);
  });

test('requires only a login to list the resources', () => {
  assert.deepEqual(missingOf(grant({}), 'resources', 'cluster'), []);
});

const nothing = { nodes: [], guests: [], patchedGuests: [] };
const onPve1: PermissionScope = { ...nothing, nodes: ['pve1'] };
const patches = (kind: 'lxc' | 'qemu'): PermissionScope => ({ ...nothing, patchedGuests: [{ kind, vmid: 102 }] });

const decisions: readonly (readonly [string, Parameters<typeof grant>[0], WebUiAction['wish'], PermissionScope, readonly string[]])[] = [
  ['allows a run on the only node and guest that the account manages', { pve1: manageNode, 101: moveGuest }, 'start', onPve1, []],
  [
    'refuses the same account a run on the whole cluster',
    { pve1: manageNode, pve2: manageNode, everyGuest: patchGuest },
    'start',
    'cluster',
    ['every node (/nodes, propagated): Sys.Audit Sys.PowerMgmt Sys.Modify'],
  ],
  [
    'refuses to start with Sys.Modify alone',
    { pve1: 'Sys.Audit Sys.Modify', 101: moveGuest },
    'start',
    onPve1,
    ['/nodes/pve1: Sys.PowerMgmt'],
  ],
  [
    'refuses to approve with the privileges to pause',
    { pve1: 'Sys.Audit Sys.PowerMgmt', 101: 'VM.Audit VM.PowerMgmt' },
    'approve',
    onPve1,
    ['/nodes/pve1: Sys.Modify', '/vms/101: VM.Migrate'],
  ],
  [
    'does not name nodes and guests that the account may not audit',
    { pve1: 'Sys.Modify', pve2: 'Sys.PowerMgmt', 101: 'VM.Migrate', 102: 'VM.PowerMgmt' },
    'resume',
    { ...nothing, nodes: ['pve1', 'pve2'] },
    ['other nodes: Sys.Audit Sys.PowerMgmt Sys.Modify', 'other guests: VM.Audit VM.PowerMgmt VM.Migrate'],
  ],
  [
    'checks a guest that is moved from a node outside the scope',
    { pve1: manageNode, 101: moveGuest, 102: 'VM.Audit' },
    'cancel',
    { ...onPve1, guests: [102, 102] },
    ['/vms/102: VM.PowerMgmt VM.Migrate'],
  ],
  [
    'checks a patched container',
    { 102: 'VM.Audit' },
    'start',
    patches('lxc'),
    ['/vms/102: VM.PowerMgmt VM.Migrate VM.Snapshot VM.Console'],
  ],
  ['checks a patched VM', { 102: moveGuest }, 'start', patches('qemu'), ['/vms/102: VM.Snapshot VM.GuestAgent.Unrestricted']],
  [
    'accepts VM.Monitor of Proxmox VE 8 for the guest agent only',
    { 102: `${moveGuest} VM.Monitor` },
    'start',
    patches('qemu'),
    ['/vms/102: VM.Snapshot'],
  ],
  ['needs no access to the inside of a guest to pause', { 102: 'VM.Audit' }, 'pause', patches('lxc'), ['/vms/102: VM.PowerMgmt']],
];

for (const [title, held, action, scope, expected] of decisions)
  test(title, () => assert.deepEqual(missingOf(grant(held), action, scope), expected));

test('lists at most three paths', () => {
  const missing = ['a', 'b', 'c', 'd', 'e'].map((on) => ({ on, privileges: ['X', 'Y'] }));
  assert.equal(formatMissingPrivileges(missing.slice(0, 3)), 'X, Y on a; X, Y on b; X, Y on c');
  assert.equal(formatMissingPrivileges(missing), 'X, Y on a; X, Y on b; X, Y on c; and 2 more');
});
