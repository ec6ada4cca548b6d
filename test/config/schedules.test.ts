/** Tests how named schedules are written, and which settings apply to their runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatConfigProblem, parseConfigText } from '../../src/config/load.ts';
import { getMachineSettings } from '../../src/config/machine-settings.ts';
import { getNodeSettings } from '../../src/config/node-settings.ts';
import {
  applyRunSchedule,
  findSchedule,
  getAppliedScheduleName,
  getSharedSettingKey,
  hasNamedSchedules,
  limitMachineSettings,
  listSchedules,
} from '../../src/config/schedules.ts';
import type { RunConfig } from '../../src/config/run-config.ts';

function parse(text: string): RunConfig {
  const loaded = parseConfigText(text, 'c');
  return 'config' in loaded ? loaded.config : assert.fail(loaded.problems.map(formatConfigProblem).join('\n'));
}

const nightly = 'schedules:\n  nightly:\n    schedule: daily 03:00\n';

for (const [title, text, expected] of [
  ['without a setting, the timer has its packaged time', '{}', ['default: sun 04:00']],
  ['named schedules replace the packaged time', nightly, ['nightly: daily 03:00']],
  ['the top-level schedule comes first', `${nightly}schedule: sat 04:00`, ['default: sat 04:00', 'nightly: daily 03:00']],
] as const)
  test(title, () => {
    assert.deepEqual(
      listSchedules(parse(text)).map(({ name, times }) => `${name}: ${times.join()}`),
      expected,
    );
  });

test('accepts the short forms of the top-level keys', () => {
  const text = 'schedules: { it: { schedule: "sat,sun 03:00", windows: weekends, targets: "110, tag:web", reboot: no } }';
  assert.deepEqual(parse(text).schedules, {
    it: { schedule: ['sat,sun 03:00'], targets: ['110', 'tag:web'], reboot: 'never', windows: ['weekends 00:00-24:00'] },
  });
});

for (const [title, text, expected] of [
  ['a duplicate name', `${nightly}  nightly:\n    schedule: daily 04:00\n`, /^c:4:3: .*nightly is defined twice \(lines 2 and/],
  ['a duplicate name in a repeated section', `${nightly}${nightly}`, /^c:5:3: .*nightly is defined twice \(lines 2 and/],
  ['a setting of the default schedule', 'schedules:\n  default: { schedule: daily 03:00, targets: 110 }', /^c:2:\d+: .*another name/],
  ['a name that is a path', 'schedules:\n  ../runs: { schedule: daily 03:00 }', /^c:2:\d+: .*lower-case letters/],
  ['missing times', 'schedules:\n  nightly: { targets: 110 }', /^c:2:\d+: schedules\.nightly\.schedule is missing/],
  ['a time without days', 'schedules:\n  nightly:\n    schedule: "03:00"', /^c:3:\d+: .*for every day write: daily 03:00/],
  ['an empty list of targets', `${nightly}    targets: []`, /^c:4:\d+: schedules\.nightly\.targets/],
  ['targets that are commented out', `${nightly}    targets:\n    #  - 110`, /^c:4:\d+: schedules\.nightly\.targets/],
  ['a schedule that does nothing', `${nightly}    upgrade: none\n    reboot: never`, /^c:5:\d+: .*a run would do nothing/],
] as const)
  test(`reports ${title} with its line`, () => {
    const loaded = parseConfigText(text, 'c');
    assert.match('problems' in loaded ? loaded.problems.map(formatConfigProblem).join('\n') : 'valid', expected);
  });

for (const [schedule, own, expected] of [
  ['upgrade: security, reboot: never', 'upgrade: full, reboot: when-needed', 'security never'],
  ['upgrade: full, reboot: always', 'upgrade: security, reboot: never', 'security never'],
  ['upgrade: security, reboot: never', '', 'security never'],
  ['timer: any-plan', 'upgrade: security, reboot: never', 'security never'],
  ['upgrade: full, reboot: when-needed', '', 'full when-needed'],
] as const)
  test(`a machine with {${own}} gets ${expected} from a schedule with {${schedule}}`, () => {
    const { config } =
      findSchedule(
        parse(`schedules: { it: { schedule: daily 03:00, ${schedule} } }
nodes: { pve1: { ${own} } }
guests: { patch: { 110: { name: dns, ${own} } } }
machines: { nas: { kind: linux, host: 192.0.2.5, ${own} } }`),
        'it',
      ) ?? assert.fail();
    const settings = [
      getNodeSettings(config, 'pve1'),
      getMachineSettings(config, { kind: 'guest', machine: 'pve1', guest: { vmid: 110, kind: 'lxc', name: 'dns', tags: [] } }),
      getMachineSettings(config, { kind: 'host', machine: 'nas' }),
    ];
    for (const { upgrade = config.upgrade, reboot = 'when-needed' } of settings) assert.equal(`${upgrade} ${reboot}`, expected);
  });

const getScheduleConfig = (config: RunConfig, name: string): RunConfig => (findSchedule(config, name) ?? assert.fail()).config;

test('knows whether there are named schedules', () =>
  assert.deepEqual([hasNamedSchedules(parse('schedule: sat 04:00')), hasNamedSchedules(parse(nightly))], [false, true]));

test('names the schedule that was applied, and the key that decides a setting', () => {
  const config = parse(`${nightly}    reboot: never\nschedule: sat 04:00`);
  const [ofDefault, ofNightly] = [getScheduleConfig(config, 'default'), getScheduleConfig(config, 'nightly')];
  assert.deepEqual([getAppliedScheduleName(ofDefault), getAppliedScheduleName(ofNightly)], ['default', 'nightly']);
  assert.equal(getSharedSettingKey(ofNightly, 'reboot'), 'schedules.nightly.reboot');
  assert.equal(getSharedSettingKey(ofNightly, 'upgrade'), 'upgrade');
  assert.equal(getSharedSettingKey(ofDefault, 'reboot'), 'reboot');
  assert.equal(findSchedule(config, 'weekly'), undefined);
});

test('a schedule inherits the windows and the notice that it does not set', () => {
  const config = parse(`${nightly}  own: { schedule: daily 04:00, windows: sun 01:00-05:00, announce_runs: false }
windows: sat 02:00-06:00
announce_runs: true`);
  const [inherited, own] = [getScheduleConfig(config, 'nightly'), getScheduleConfig(config, 'own')];
  assert.deepEqual([inherited.windows, inherited.announce_runs], [['sat 02:00-06:00'], true]);
  assert.deepEqual([own.windows, own.announce_runs], [['sun 01:00-05:00'], false]);
});

const machine = { checks: [], snapshot: true } as const;

test('a run without a schedule keeps all settings', () => {
  const config = parse('reboot: never');
  assert.equal(applyRunSchedule(config, undefined), config);
  assert.deepEqual(limitMachineSettings({ ...machine, upgrade: 'full', reboot: 'always' }, undefined), {
    ...machine,
    upgrade: 'full',
    reboot: 'always',
  });
});

for (const upgrade of ['command', 'security'] as const)
  test(`a machine keeps its own upgrade: ${upgrade} under a schedule for security updates`, () =>
    assert.deepEqual(limitMachineSettings({ ...machine, upgrade }, { name: 'nightly', upgrade: 'security' }), { ...machine, upgrade }));

test("a run follows an edit of its schedule's windows, and keeps its own if the schedule is removed", () => {
  const stored = { name: 'nightly', windows: ['sun 03:00-04:00'] };
  assert.deepEqual(applyRunSchedule(parse(`${nightly}    windows: daily 03:00-06:00\n`), stored).windows, ['daily 03:00-06:00']);
  assert.deepEqual(applyRunSchedule(parse('windows: sun 01:00-09:00'), stored).windows, ['sun 03:00-04:00']);
});
