import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultMachineSettings, type MachineSettings } from '../../../../src/config/guest-patching.ts';
import type { Config } from '../../../../src/config/schema.ts';
import { unknownValue } from '../../../../src/model/query-result.ts';
import {
  findCommandOnlyObstacle,
  isHomeAssistantOs,
  isUpdatableAppliance,
  listCommandOnlyNotes,
  skipCommandOnlyMachines,
  suggestCommandOnly,
} from '../../../../src/stages/os-patching/machine/command-only.ts';
import type { MachineToPatch } from '../../../../src/stages/os-patching/machine/machine.ts';
import { config, guest } from '../../../builders/cluster.ts';
import { withSpec } from '../../../builders/run-spec.ts';

const system = (...family: readonly [string, ...string[]]) => ({ id: family[0], family, name: family[0] });
const host = (settings: Partial<MachineSettings> = {}): MachineToPatch => ({
  title: 'nas',
  name: 'nas',
  settings: { ...defaultMachineSettings, ...settings },
});
const vm = (settings: Partial<MachineSettings> = {}, facts = guest(120)): MachineToPatch => ({ ...host(settings), guest: facts });
const [update, checks] = ['update-app', ['tcp://nas:80']];
const withCommand = { upgrade: 'command', update } as const;

test('knows the appliances that a command can update', () => {
  const systems = ['haos', 'hassos', 'openwrt', 'vyos', 'debian', 'truenas'].map((id) => system(id));
  assert.deepEqual(
    [isHomeAssistantOs, isUpdatableAppliance].map((matches) => systems.filter(matches).map(({ id }) => id)),
    [
      ['haos', 'hassos'],
      ['haos', 'hassos', 'openwrt', 'vyos'],
    ],
  );
});

for (const [family, setting] of [
  [['manjaro', 'arch'], "'recipe:arch'"],
  [['opensuse-leap', 'suse'], "'recipe:opensuse'"],
  [['haos'], "'recipe:home-assistant-os'"],
  [['hassos'], "'recipe:home-assistant-os'"],
  [['gentoo'], 'COMMAND'],
] as const)
  test(`suggests update: ${setting} for ${family[0]}`, () =>
    assert.deepEqual(suggestCommandOnly('it has no apt', host({ checks }), system(family[0], ...family.slice(1)), config()), {
      blocker: 'settings',
      why: `it has no apt, so it needs { upgrade: command, update: ${setting} }${setting.includes('home') ? '; the recipe for Home Assistant OS is untested on the real system' : ''}`,
      remedy: `add to machines.nas: { upgrade: command, update: ${setting} }`,
    }));

const both = "upgrade: command, update: COMMAND, snapshot: if-possible, checks: ['tcp://:22']";

for (const [what, machine, keys, remedy] of [
  ['has an update command', host({ update, checks }), {}, 'add to machines.nas: { upgrade: command }'],
  [
    'is configured as a machine',
    vm(),
    { machines: { files: { kind: 'linux', vmid: 120, name: 'nas' } } },
    `add to machines.files: { ${both} }`,
  ],
  ['has its own entry', vm(), { guests: { patch: { 120: { name: 'nas' } } } }, `add to guests.patch.120: { ${both} }`],
  ['has no entry', vm(), {}, `set guests.patch.120: { name: nas, ${both} }`],
  [
    'has an unreadable configuration',
    vm({}, guest(120, { config: unknownValue('timeout') })),
    {},
    `set guests.patch.120: { name: nas, ${both} }`,
  ],
] as const)
  test(`names the entry to edit for a machine that ${what}`, () =>
    assert.equal(suggestCommandOnly('it has no apt', machine, system('gentoo'), config(keys)).remedy, remedy));

test('suggests a newer image instead for an application container', () => {
  const container = vm({}, guest(120, { configFacts: { hasOwnEntrypoint: true } }));
  const { remedy, isExpected } = suggestCommandOnly('it has no apt', container, system('arch'), config());
  assert.deepEqual([remedy, isExpected], ['recreate it from a newer image', true]);
});

for (const [what, machine, runsSystemd, remedy] of [
  [
    'a machine without a command',
    host({ upgrade: 'command' }),
    true,
    "add to machines.nas: { update: 'recipe:arch', checks: ['tcp://:22'] }",
  ],
  ['a host that cannot be restarted', host(withCommand), false, 'add to machines.nas: { reboot: never }'],
  ['a host with systemd', host(withCommand), true, undefined],
  ['a host that is never restarted', host({ ...withCommand, reboot: 'never' }), false, undefined],
  ['a guest without systemd', vm(withCommand), false, undefined],
] as const)
  test(`${remedy === undefined ? 'accepts' : 'skips'} ${what}`, () =>
    assert.equal(findCommandOnlyObstacle(machine, { system: system('arch'), runsSystemd }, config())?.remedy, remedy));

test('only a schedule for security updates leaves out the machines that a command updates', () => {
  const other = { ...host(), title: 'wiki' };
  const selection = { machines: [host(withCommand), other], skippedMachines: [{ subject: 'printer', why: 'it is off' }] };
  const scheduled = (upgrade: 'security' | 'full') => ({ ...config(), ...withSpec({ schedule: { name: 'nightly', upgrade } }) }) as Config;
  assert.deepEqual(skipCommandOnlyMachines(selection, config()), selection);
  assert.deepEqual(skipCommandOnlyMachines(selection, scheduled('full')), selection);
  assert.deepEqual(skipCommandOnlyMachines(selection, scheduled('security')), {
    machines: [other],
    skippedMachines: [
      { subject: 'printer', why: 'it is off' },
      {
        subject: 'nas',
        why: 'the schedule nightly installs only security updates, and upgrade: command cannot be limited to those',
        remedy: 'include it in a schedule that installs all updates',
        isExpected: true,
      },
    ],
  });
});

test('the plan says that a guest without checks is not rolled back', () => {
  const note = 'only that command updates it';
  assert.deepEqual([vm(), host(withCommand), vm({ ...withCommand, checks }), vm(withCommand)].map(listCommandOnlyNotes), [
    [],
    [note],
    [note],
    [note, 'no automatic rollback, because it has no checks'],
  ]);
});

test('the plan calls only the recipe for Home Assistant OS untested', () => {
  assert.deepEqual(
    ['recipe:home-assistant-os', 'recipe:arch'].map((recipe) => listCommandOnlyNotes(host({ ...withCommand, update: recipe })).slice(1)),
    [['the recipe for Home Assistant OS is untested on the real system'], []],
  );
});
