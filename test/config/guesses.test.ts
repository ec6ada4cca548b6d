/** Tests what administrators write when they guess: unambiguous forms are accepted, and every other one gets specific advice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../src/config/load.ts';
import { isGuestConfiguredForPatching } from '../../src/config/machine-settings.ts';
import { adviceForGuessedKeys } from '../../src/config/parsing/key-synonyms.ts';
import { getValueAtPath } from '../../src/config/schema-keys.ts';
import { configSchema } from '../../src/config/schema.ts';

function listProblems(text: string): readonly string[] {
  const loaded = parseConfigText(text, 'c');
  return 'problems' in loaded ? loaded.problems.map(({ what }) => what) : [];
}

const accepted: readonly (readonly [text: string, key: string, value: unknown])[] = [
  ['windows: weekends', 'windows', ['weekends 00:00-24:00']],
  ['windows: [sat, first sunday]', 'windows', ['sat 00:00-24:00', 'first sunday 00:00-24:00']],
  ['windows: weekdays 22:00-02:00', 'windows', ['weekdays 22:00-02:00']],
  ['schedules.default.schedule: first sunday 04:00', 'schedules.default.schedule', ['first sunday 04:00']],
  ['reboot: false', 'reboot', 'never'],
  ['reboot: if-required', 'reboot', 'when-needed'],
  ['upgrade: security-only', 'upgrade', 'security'],
  ['clean_up: false', 'clean_up', 'none'],
  ['guests: { patch: all }', 'guests.patch.all', true],
  ['guests: { patch: { 110: { name: a, reboot: true } } }', 'guests.patch.110.reboot', 'when-needed'],
  ['guests: { patch: { 110: { name: a, reboot: false } } }', 'guests.patch.110.reboot', 'never'],
  ['guests: { patch: { dns: { update: { recipe: pihole } } } }', 'guests.patch.dns.update', 'recipe:pihole'],
  [
    'machines: { a: { kind: linux, host: a, update: { recipe: docker-compose /opt/a } } }',
    'machines.a.update',
    'recipe:docker-compose /opt/a',
  ],
  ['receivers: false', 'receivers', {}],
  ['receivers: { a: { kind: Telegram, chat_id: -1001234567890, token: /etc/token } }', 'receivers.a.chat_id', '-1001234567890'],
  ['web_address: pve.example.org:8006', 'web_address', 'https://pve.example.org:8006'],
  ['web_address: https://pve.example.org:8006/#v1:0', 'web_address', 'https://pve.example.org:8006'],
  ['alertmanager: false', 'alertmanager', 'none'],
  ['alertmanager: { server: http://a:9093, wait_for: none }', 'alertmanager.wait_for', []],
  ['alertmanager: { server: http://a:9093, silences: false }', 'alertmanager.silences', []],
  ['hooks: { a: { for: node, before: /bin/a } }', 'hooks.a.for', 'nodes'],
];
for (const [text, key, value] of accepted)
  test(`accepts ${text}`, () => {
    const loaded = parseConfigText(text, 'c');
    assert.deepEqual('config' in loaded ? getValueAtPath(loaded.config, key.split('.')) : loaded.problems, value);
  });

const refused: readonly (readonly [text: string, ending: string])[] = [
  ['reboot: true', 'write when-needed to reboot only if an update requires it, or always to reboot after every upgrade'],
  ['guests.patch:\n  dns:\n    update: recipe: pihole', 'remove the space after "recipe:"'],
  ['guests.patch: { dns: { update: recipe: pihole } }', 'remove the space after "recipe:"'],
  ['guests.patch: { dns: { recipe: pihole } }', 'write `update: recipe:NAME`'],
  ['machines: { a: { kind: linux, host: a, recipe: pihole } }', 'write `update: recipe:NAME`'],
  ['schedule: { nightly: { schedule: daily 03:00 } }', 'did you mean schedules?'],
  ['schedule: [{ name: nightly, schedule: daily 03:00 }]', 'did you mean schedules?'],
  ['windows: { sun: { from: 03:00 } }', 'not settings in { }'],
  ['schedule: weekends', 'add a time: weekends 04:00'],
  ['schedule: 0 4 * * 0', 'cron syntax is not supported'],
  ['schedule: false', 'systemctl disable --now proxroll.timer'],
  ['windows: false', 'to prevent runs, use: proxroll hold'],
  ['windows: sun 04:00', 'to set when a run starts, use schedules instead'],
  ['guests: { patch: true }', 'write patch: all'],
  ['guests: { patch: { 110: { name: a, update: yes } } }', 'remove it if there is no such command'],
  ['web_address: pve.example.org', 'such as https://pve.example.org:8006, not "pve.example.org"'],
  ['receivers: { a: { kind: slack } }', 'use kind: webhook with a template, as described in docs/notifications.md'],
  ['hooks: { a: { before: /bin/a } }', 'hooks.a.for is missing: it must be one of run, nodes, guests, machines'],
  ['notifications: {}', 'did you mean receivers?'],
  ['cron: x', '{ schedule: sun 04:00 } }`'],
  ['hoosk: {}', 'did you mean hooks?'],
  ['email: me@example.org', 'write `receivers: { me: { kind: mail, to: [me@example.org] } }`'],
  ['autoremove: true', 'write `clean_up: autoremove`'],
  ['order: [pve2, pve1]', 'proxroll run --node NAME'],
  ['exclude_packages: [a]', "proxroll reject PACKAGE '*'"],
  ['pre_hook: /bin/a', 'write `hooks: { mine: { for: nodes, before: /usr/local/sbin/mine } }`'],
  ['included_nodes: [pve1]', 'all nodes of the cluster are found automatically; to skip one, write `nodes: { pve3: { patch: false } }`'],
  ['patch_tag: a', 'write `guests: { patch: { tag:web: true } }`'],
  ['limits: { reboot: never }', 'reboot is a top-level key: write it without indentation'],
  ['schedules: { a: { schedule: daily 03:00, guests: [pool:prod] } }', 'did you mean schedules.a.targets?'],
  ['schedules: { a: { schedule: daily 03:00, only: [pool:prod] } }', 'did you mean schedules.a.targets?'],
  [
    'hooks: { my hook: { for: run, before: /bin/a, reboot: never } }',
    'the keys here are for, only, before, after, timeout_minutes, retry_minutes. For details: proxroll explain hooks',
  ],
  ['guests: { patch: { dns: { colour: red } } }', 'update, hold_paths. For details: proxroll explain guests.patch'],
  ['nodes: { pve3: { patch: manual } }', 'To patch a node only by hand, give each schedule that covers it targets that exclude it'],
  ['guests: { reboot: never }', 'this is set below a selector: `patch: { type:ct: { reboot: … } }`'],
  ['machines: { a: { kind: linux, host: a, order: 1 } }', 'did you mean machines.a.wave?'],
  ['receivers: { a: { kind: mail, to: root, host: a } }', 'move it below receivers.a.smtp'],
];
for (const [text, ending] of refused)
  test(`gives advice for ${text}`, () =>
    assert.deepEqual(
      listProblems(text).map((problem) => problem.slice(-ending.length)),
      [ending],
    ));

test('suggests only settings that are valid, and only for keys that do not exist', () => {
  const examples = adviceForGuessedKeys.flatMap(([, advice]) => /`(.+)`/.exec(advice)?.[1] ?? []);
  assert.deepEqual(examples.flatMap(listProblems), []);
  assert.deepEqual(
    adviceForGuessedKeys.flatMap(([guesses]) => guesses.split(' ')).filter((key) => key in configSchema.shape),
    [],
  );
});

test('selects every guest with patch_all, except templates and guests with an excluded tag', () => {
  const config = configSchema.parse({ guests: { patch: { all: true, 'tag:manual': 'never' } } });
  const guest = { vmid: 101, kind: 'lxc' as const, name: 'a', tags: [] };
  assert.deepEqual(
    [guest, { ...guest, template: true }, { ...guest, tags: ['manual'] }].map((each) => isGuestConfiguredForPatching(config, each)),
    [true, false, false],
  );
  assert.equal(isGuestConfiguredForPatching(configSchema.parse({}), guest), false);
});
