import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import type { MachineStep } from '../../../../src/model/plan/step.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { explainOutdatedPlan } from '../../../../src/stages/os-patching/machine/outdated-plan.ts';
import { config, guest, packageSet } from '../../../builders/cluster.ts';
import type { MachineStepName } from '../../../../src/model/plan/machine-steps.ts';

const planned = guest(201, { name: 'app', tags: ['web'] });

function step(kind: MachineStepName, more: Partial<MachineStep> = {}): MachineStep {
  const id = `guests/vm 201 (app)/${kind}`;
  const machine = { node: 'vm 201 (app)', guest: { kind: 'qemu', vmid: 201 }, plannedGuest: planned } as const;
  return { id, kind: `guests:${kind}`, why: '', ...machine, ...more } as MachineStep;
}

const snapshot = step('snapshot');
const full = step('upgrade', { set: packageSet('curl') });
const security = step('upgrade', { set: { ...packageSet('curl'), chosen: ['curl=2'] } });
const excluded = 'guests.patch no longer selects it';
const noSnapshot = 'it was planned without the snapshot that the configuration now asks for';
const tooMuch = 'it was planned with all updates, but upgrade is now set to security';
const patch = (entries: object) => ({ guests: { patch: entries } });

const cases: readonly (readonly [string, object, readonly MachineStep[], string | undefined, Partial<GuestFacts>?])[] = [
  ['allows an unchanged plan', patch({ 201: 'app' }), [snapshot, full], undefined],
  ['refuses a guest whose entry is gone', patch({}), [step('restart')], excluded],
  ['refuses a guest that is excluded despite its VMID', patch({ 201: 'app', 'tag:web': 'never' }), [snapshot, full], excluded],
  [
    'refuses a guest that has got an excluded tag',
    patch({ all: true, 'tag:frozen': 'never' }),
    [snapshot, full],
    excluded,
    { tags: ['frozen'] },
  ],
  [
    'keeps the planned tags if they are unknown',
    patch({ 'tag:web': true }),
    [snapshot, full],
    undefined,
    { tags: [], unknownGroups: ['tag'] },
  ],
  [
    'refuses every guest if an exclusion is mistyped',
    patch({ all: true, ap: 'never' }),
    [snapshot, full],
    'guests.patch.ap names a guest that does not exist (no guest is called ap: did you mean app?)',
  ],
  [
    'refuses every guest if a name with settings is mistyped',
    patch({ all: true, ap: { reboot: 'never' } }),
    [snapshot, full],
    'guests.patch.ap names a guest that does not exist (no guest is called ap: did you mean app?)',
  ],
  [
    'ignores an empty group, and a guest that was deleted during the run',
    patch({ all: true, 'tag:x': false, old: { snapshot: true } }),
    [snapshot, full],
    undefined,
  ],
  ['refuses a guest whose entry has another name', patch({ 201: 'shop' }), [snapshot, full], 'the configuration now expects the name shop'],
  ['allows a guest under machines', { machines: { app: { kind: 'linux', vmid: 201, name: 'app' } } }, [snapshot, full], undefined],
  ['refuses an upgrade without its snapshot', patch({ all: { snapshot: 'keep' } }), [full], noSnapshot],
  ['refuses an update command without its snapshot', patch({ all: { snapshot: true } }), [step('update-app')], noSnapshot],
  [
    'takes the snapshot setting from a new pool',
    patch({ all: { snapshot: false }, 'pool:a': { snapshot: true } }),
    [full],
    noSnapshot,
    { pool: 'a' },
  ],
  ['refuses an upgrade without the default snapshot', patch({ all: true }), [full], noSnapshot],
  ['allows an upgrade that wants no snapshot', patch({ all: { snapshot: false } }), [full], undefined],
  ['allows an upgrade with its snapshot', patch({ all: { snapshot: true } }), [snapshot, full], undefined],
  ['needs no snapshot for a restart', patch({ all: { snapshot: true } }), [step('restart')], undefined],
  ['refuses a full upgrade under security', patch({ all: { upgrade: 'security' } }), [snapshot, full], tooMuch],
  ['refuses it under the top-level key too', { upgrade: 'security', ...patch({ all: true }) }, [snapshot, full], tooMuch],
  ["prefers the guest's own upgrade", { upgrade: 'security', ...patch({ all: { upgrade: 'full' } }) }, [snapshot, full], undefined],
  ['allows security updates', patch({ all: { upgrade: 'security' } }), [snapshot, security, step('update-app')], undefined],
  [
    'refuses packages under upgrade: command',
    patch({ all: { upgrade: 'command' } }),
    [snapshot, full],
    'it was planned before it got upgrade: command',
  ],
  [
    'allows the command alone',
    patch({ all: { upgrade: 'command' } }),
    [snapshot, { ...step('update-app'), isCommandOnly: true }],
    undefined,
  ],
  ['refuses any upgrade under none', { upgrade: 'none', ...patch({ all: true }) }, [snapshot, security], 'upgrade is now set to none'],
];

for (const [title, keys, steps, expected, now] of cases)
  test(title, () => assert.equal(explainOutdatedPlan(steps, config(keys), knownValue([{ ...planned, ...now }]), ['old']), expected));

test('judges the guest as it was planned if the guests cannot be listed', () => {
  assert.equal(explainOutdatedPlan([full], config(patch({ all: true, app: false })), unknownValue('no quorum')), excluded);
});

test('refuses a guest that 0.4.0 has planned while it is unknown whether a tag excludes it', () => {
  const { plannedGuest: _, ...old } = full;
  assert.equal(
    explainOutdatedPlan([old], config(patch({ 201: 'app', 'tag:frozen': 'never' })), unknownValue('no quorum')),
    'cannot tell whether guests.patch.tag:frozen applies to the guest',
  );
});
