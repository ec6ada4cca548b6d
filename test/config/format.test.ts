import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../src/config/load.ts';
import { configSchema, type Config } from '../../src/config/schema.ts';
import { listChangedSettings, formatConfigAsYaml, summarizeConfig } from '../../src/config/format.ts';
import { formatChangedSettings } from '../../src/report/status/results.ts';
import { omitConfigSource } from './without-source.ts';

const cases: readonly (readonly [obligation: string, config: object, settings: readonly string[]])[] = [
  ['nothing must be named where all have their defaults', {}, []],
  [
    'the commands of hooks must not be shown, because an argument may be secret',
    { hooks: { ping: { for: 'run', after: ['/a', 'hunter2'] }, pool: { for: 'nodes', before: '/b' } } },
    ['hooks: ping (run), pool (nodes)'],
  ],
  ['a default that was written down must not be named', { reboot: 'when-needed', guests: { policy: { all: 'migrate' } } }, []],
  ['a key of a group must be named with its group', { limits: { failed_nodes: 1 } }, ['limits.failed_nodes: 1']],
  ['a mapping must be named with what is in it', { guests: { policy: { '108': 'shutdown' } } }, ['guests.policy: {"108": shutdown}']],
  ['a list must be named as it is', { windows: ['sat 04:00-08:00'] }, ['windows: [sat 04:00-08:00]']],
  ['that nobody is told must be said', { receivers: {} }, ['receivers: none']],
  [
    'of receivers nothing but names and kinds may be told',
    {
      receivers: {
        chat: { kind: 'webhook', url: 'https://chat.example/hook/do-not-show-me', headers: { authorization: 'Bearer do-not-show-me' } },
        office: { kind: 'mail', to: ['do-not-show-me@example.org'] },
      },
    },
    ['receivers: chat (webhook), office (mail)'],
  ],
];
for (const [obligation, config, settings] of cases)
  test(obligation, () => assert.deepEqual(listChangedSettings(configSchema.parse(config)), settings));

test('summarizes a long config in a few lines, and says where to find the rest', () => {
  const policy = Object.fromEntries(Array.from({ length: 300 }, (_, index) => [String(1000 + index), 'shutdown']));
  const nodes = Object.fromEntries(Array.from({ length: 40 }, (_, index) => [`pve${index}`, { patch: false }]));
  const limits = { failed_nodes: 1, moves_at_once: 4, moves_per_target: 4, root_used_percent: 80, memory_reserve_percent: 5 };
  const deadlines = { drain: 600, guest: 60, upgrade: 240, reboot: 60, run: 720 };
  const settings = listChangedSettings(configSchema.parse({ guests: { policy }, nodes, limits, deadlines, reboot: 'always' }));
  assert.ok(settings.every((setting) => setting.length < 120));
  const text = String(formatChangedSettings(settings));
  assert.ok(text.length < 450, text);
  assert.match(text, /; and \d+ more \(see proxroll config show\)$/);
});

function configOf(text: string): Config {
  const loaded = parseConfigText(text, '/c.yaml');
  return 'config' in loaded ? omitConfigSource(loaded.config) : assert.fail(JSON.stringify(loaded.problems));
}

const exampleConfig = `windows: [Sunday 3am-7am]
time_zone: Europe/Berlin
guests:
  default: shutdown
  by_vmid: { 101: migrate }
  by_tag: { db: block }
  patch: { 110: dns1, 120: { name: web, snapshot: true } }
  patch_tags: [auto]
machines:
  nas: { kind: omv, host: 192.0.2.5 }
  network: { kind: unifi, host: 192.0.2.1, key: /etc/key, devices: { '74:ac:b9:00:00:01': attic } }
exporters: { node: [nas, 110, pve1] }
receivers: { phone: { kind: ntfy, topic: my-house } }
drain: always
`;

for (const which of ['changed', 'all'] as const)
  test(`parses the output of config show (${which}) back to the same values`, () => {
    const config = configOf(exampleConfig);
    assert.deepEqual(configOf(formatConfigAsYaml(config, which)), config);
  });

test('config show prints changed values with their defaults, and all values only on request', () => {
  const config = configOf('drain: always\nlimits: { failed_nodes: 1 }\nguests: { by_vmid: { 101: block } }\n');
  assert.match(
    formatConfigAsYaml(config, 'changed'),
    /^guests:\n {2}policy: {2}# default: \{\}\n {4}"101": block\ndrain: always {2}# default: auto\nlimits:\n {2}failed_nodes: 1 {2}# default: 0\n# The other \d+ settings have their defaults/,
  );
  assert.match(formatConfigAsYaml(config, 'all'), /^reboot: when-needed {2}# default$/m);
  assert.match(formatConfigAsYaml(configSchema.parse({}), 'changed'), /^# All \d+ settings have their defaults/);
});

test('config check summarizes the configuration in a few lines', () => {
  assert.deepEqual(summarizeConfig(configOf(exampleConfig)), [
    'When: Sun 03:00-07:00, Europe/Berlin',
    'Guests of a node that reboots: shutdown, 101: migrate, tag:db: block',
    'Guests that match one of these are patched: tag:auto',
    'Guests that are patched with their own settings: 110 (dns1), 120 (web)',
    'Snapshots are turned on for: 120',
    '1 machine is patched: nas (omv)',
    '1 UniFi device is updated: attic',
    'Exporter node on: nas, 110, pve1',
    'Notifications to: phone (ntfy)',
    'Other changed settings: drain: always',
  ]);
  assert.deepEqual(summarizeConfig(configSchema.parse({})), []);
});

test('config check does not say "any time" beside a named schedule', () => {
  const [first] = summarizeConfig(configOf('schedules: { nightly: { schedule: [daily 03:00] } }\n'));
  assert.equal(first, 'Schedule nightly starts: every day 03:00, local time');
});
