import assert from 'node:assert/strict';
import { test } from 'node:test';
import { differsInPackagesOnly, planDifferences, planDigest } from '../../src/model/plan-facts.ts';
import type { MachineTrack, Plan, Track } from '../../src/model/plan.ts';
import type { StageStep, Step } from '../../src/model/step.ts';

const upgrade = { id: 'pve/pve2/upgrade', kind: 'upgrade', node: 'pve2', why: '' } as Step;
const reboot = { id: 'pve/pve2/reboot', kind: 'reboot', node: 'pve2', why: '' } as const;
const guestStep = (word: string) => ({ id: `guests/web/${word}`, kind: `guests:${word}`, node: 'web', why: '' }) as StageStep;
const libc = { name: 'libc6', from: '1', to: '2', origin: 'Debian' };
const db = { vmid: 102, title: 'vm 102 (db)', way: 'live-migration', memoryBytes: 2 ** 32 } as const;

const node: Track = {
  node: 'pve2',
  steps: [upgrade, { ...reboot, by: 'soft' }],
  set: { changes: [libc, { name: 'zstd', to: '3', origin: 'Debian' }], removals: ['old'], keptBack: ['held'] },
  rebootReasons: ['new libc6'],
  drained: true,
  guests: [db, { vmid: 103, title: 'vm 103 (gpu)', way: 'shutdown' }],
};
const guest: MachineTrack = {
  stage: 'guests',
  node: 'web',
  steps: [guestStep('upgrade'), guestStep('restart')],
  gets: ['1 package'],
  set: { changes: [libc], removals: [], keptBack: [] },
};
const certificate: MachineTrack = { stage: 'certificates', node: 'certificate web', steps: [], gets: ['a new certificate'] };
const plan: Plan = { takenAtMs: 1, tracks: [node], machines: [guest, certificate], left: [{ subject: 'nas', why: 'no answer' }] };
const empty: Plan = { takenAtMs: 1, tracks: [], left: [] };

const withNode = (change: Partial<Track>): Plan => ({ ...plan, tracks: [{ ...node, ...change }] });
const withGuest = (change: Partial<MachineTrack>): Plan => ({ ...plan, machines: [{ ...guest, ...change }, certificate] });
const differences = (before: Plan, after: Plan) =>
  planDifferences(before, after).map(({ change, about, what }) => `${change}: ${about}: ${what}`);

test('keeps the digests of 0.3.0, which stored approvals refer to', () => {
  assert.equal(planDigest(plan), '8f7fa12812ef');
  assert.equal(planDigest(empty), '67dc26fb6874');
});

test('lists every fact of a plan, machine by machine', () => {
  assert.deepEqual(differences(empty, plan), [
    'gone: order: ',
    'new: order: pve2, web, certificate web',
    'new: pve2: steps: upgrade, reboot',
    'new: pve2: libc6 from 1 to 2',
    'new: pve2: installs zstd 3',
    'new: pve2: removes old',
    'new: pve2: keeps back held',
    'new: pve2: reboots: new libc6',
    'new: pve2: reboots as a soft reboot',
    'new: pve2: is emptied before its packages change',
    'new: pve2: vm 102 (db): live-migration, 4 GiB',
    'new: pve2: vm 103 (gpu): shutdown',
    'new: web: steps: upgrade, restart',
    'new: web: gets 1 package',
    'new: web: libc6 from 1 to 2',
    'new: certificate web: steps: ',
    'new: certificate web: gets a new certificate',
    'new: nas: not planned: no answer',
  ]);
});

const equivalent: Readonly<Record<string, Plan>> = {
  'the time of planning': { ...plan, takenAtMs: 2 },
  'the target of a migration': withNode({ out: [{ vmid: 102, title: 'vm 102 (db)', from: 'pve2', to: 'pve3', bytes: 1 }] }),
  'the reason why a machine is skipped': { ...plan, left: [{ subject: 'nas', why: 'connection refused' }] },
};
for (const [what, other] of Object.entries(equivalent))
  test(`ignores ${what}`, () => {
    assert.equal(planDigest(other), '8f7fa12812ef');
    assert.deepEqual(differences(plan, other), []);
  });

const changes: readonly [what: string, other: Plan, packagesOnly: boolean, differences: readonly string[]][] = [
  ['another removal', withNode({ set: { ...node.set, removals: ['old', 'pve-manager'] } }), true, ['new: pve2: removes pve-manager']],
  ['a package that is no longer kept back', withNode({ set: { ...node.set, keptBack: [] } }), true, ['gone: pve2: keeps back held']],
  ['another reason for the reboot', withNode({ rebootReasons: ['new libc6', 'new dbus'] }), true, ['new: pve2: reboots: new dbus']],
  [
    'other packages of a guest',
    withGuest({ gets: ['1 security update'], set: { changes: [{ ...libc, to: '3' }], removals: [], keptBack: [] } }),
    true,
    ['gone: web: gets 1 package', 'gone: web: libc6 from 1 to 2', 'new: web: gets 1 security update', 'new: web: libc6 from 1 to 3'],
  ],
  ['a normal reboot instead of a soft one', withNode({ steps: [upgrade, reboot] }), false, ['gone: pve2: reboots as a soft reboot']],
  [
    'a node that does not reboot',
    withNode({ steps: [upgrade] }),
    false,
    ['gone: pve2: steps: upgrade, reboot', 'gone: pve2: reboots as a soft reboot', 'new: pve2: steps: upgrade'],
  ],
  [
    'a node that is not drained',
    withNode({ drained: false }),
    false,
    ['gone: pve2: is emptied before its packages change', 'new: pve2: is patched with its guests on it'],
  ],
  [
    'a change of memory that rounding hides',
    withNode({ guests: [{ ...db, memoryBytes: 2 ** 32 + 1 }, ...node.guests.slice(1)] }),
    false,
    ['gone: pve2: vm 102 (db): live-migration, 4 GiB', 'new: pve2: vm 102 (db): live-migration, 4 GiB'],
  ],
  [
    'a guest that does not restart',
    withGuest({ steps: [guestStep('upgrade')] }),
    false,
    ['gone: web: steps: upgrade, restart', 'new: web: steps: upgrade'],
  ],
  [
    'another order',
    { ...plan, machines: [certificate, guest] },
    false,
    ['gone: order: pve2, web, certificate web', 'new: order: pve2, certificate web, web'],
  ],
  ['a machine that is no longer skipped', { ...plan, left: [] }, false, ['gone: nas: not planned: no answer']],
];
for (const [what, other, packagesOnly, expected] of changes)
  test(`changes the digest for ${what}, which is ${packagesOnly ? 'only' : 'more than'} a change of packages`, () => {
    assert.notEqual(planDigest(other), '8f7fa12812ef');
    assert.deepEqual(differences(plan, other), expected);
    assert.equal(differsInPackagesOnly(plan, other), packagesOnly);
  });

test('treats a plan without a list of machines like one with an empty list', () => {
  assert.equal(differsInPackagesOnly(empty, { ...empty, machines: [] }), true);
});
