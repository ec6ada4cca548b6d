/** Tests that unambiguous notations are accepted, and that ambiguous or meaningless ones are rejected with a suggestion. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatConfigProblem, parseConfigText } from '../../../src/config/load.ts';
import { omitConfigSource } from '../without-source.ts';

const exampleConfig = `windows: ['sun 03:00-07:00']
time_zone: Europe/Berlin
guests:
  policy:
    all: shutdown
    101: migrate
  patch:
    110: dns1
    120: { name: web, snapshot: true }
machines:
  nas: { kind: omv, host: 192.0.2.5 }
  media: { kind: linux, host: 192.0.2.6, port: 2222, user: admin }
  network:
    kind: unifi
    host: 192.0.2.1
    key: { file: /etc/proxroll/secrets/unifi }
    devices: { '74:ac:b9:00:00:01': attic }
certificates:
  web:
    names: [web.home.arpa]
    ca: 113
    files: { on: 120, certificate: /etc/nginx/web.crt, key: /etc/nginx/web.key, reload: [systemctl, reload, nginx], test: [nginx, -t] }
exporters:
  node: { on: [nas, 110, pve1] }
prometheus: http://192.0.2.9:9090
receivers:
  mail: { kind: mail, to: [me@example.org], smtp: { host: mail.example.org, port: 465, tls: implicit } }
limits: { root_used_percent: 95, replica_age_minutes: 60, copied_disks_gib: 2048 }
deadlines: { drain: 90 }
`;

/** Each alternative replaces a text in the example configuration, and must mean the same. */
const sameMeaning: readonly (readonly [text: string, ...others: readonly string[]])[] = [
  [
    "windows: ['sun 03:00-07:00']",
    'windows: sun 03:00-07:00',
    'windows: [\u201csun 03:00-07:00\u201d]',
    'windows:\u00a0\n\u00a0 - sun\u00a003:00-07:00',
    'windows: { sun: 03:00-07:00 }',
  ],
  [
    'all: shutdown',
    'all: Shutdown',
    'all: SHUTDOWN.',
    'all: "shutdown "',
    'all: [shutdown]',
    'all: \uff53\uff48\uff55\uff54\uff44\uff4f\uff57\uff4e',
  ],
  ['    101: migrate', '    "101": migrate', '    ct 101: migrate'],
  ['    all: shutdown\n    101: migrate', '    - all: shutdown\n    - 101: migrate'],
  ['    110: dns1\n    120:', '    - 110: dns1\n    - 120:', '    vm/110: dns1\n    "#120":'],
  ['snapshot: true', 'snapshot: yes', 'snapshot: On', 'snapshot: 1', 'snapshot: "true"'],
  ['kind: omv', 'kind: OMV', 'kind: OpenMediaVault', 'kind: open media vault'],
  [
    'host: 192.0.2.6, port: 2222, user: admin',
    "host: '192.0.2.6:2222', user: admin",
    "host: 'admin@192.0.2.6:2222'",
    "host: 'ssh://admin@192.0.2.6:2222/'",
    "ssh: 'admin@192.0.2.6:2222'",
    'host: 192.0.2.6, port: "2222", user: admin',
  ],
  [
    '  nas: { kind: omv, host: 192.0.2.5 }\n',
    '  nas: { kind: omv, host: http://192.0.2.5/ }\n',
    '  nas: { kind: omv, host: 192.0.2.5/ }\n',
  ],
  ['kind: unifi', 'kind: UniFi', 'kind: Ubiquiti'],
  ['host: 192.0.2.1\n', 'host: https://192.0.2.1/network/default/dashboard\n', 'host: 192.0.2.1:443\n'],
  ['key: { file: /etc/proxroll/secrets/unifi }', 'key: /etc/proxroll/secrets/unifi'],
  [
    "'74:ac:b9:00:00:01'",
    '74:ac:b9:00:00:01',
    '74-AC-B9-00-00-01',
    '74ac.b900.0001',
    '74acb9000001',
    '74acb9-000001',
    '"74 ac b9 00 00 01"',
  ],
  ['names: [web.home.arpa]', 'names: web.home.arpa', 'names: [Web.Home.Arpa]'],
  ['ca: 113', "ca: '113'", 'ca: ct 113', 'ca: { on: "113" }'],
  ['on: 120,', "on: '120',", 'on: web,', 'on: vm/120,'],
  ['[systemctl, reload, nginx]', 'systemctl reload nginx', '[systemctl reload nginx]', '"systemctl  reload \'nginx\'"'],
  ['[nginx, -t]', 'nginx -t', '["nginx -t"]'],
  [
    'node: { on: [nas, 110, pve1] }',
    'node: [nas, 110, pve1]',
    'node: { on: "nas, 110, pve1" }',
    'Node_Exporter: { on: [NAS, "110", pve1.example.org] }',
    'node: { on: [192.0.2.5, dns1, pve1, nas] }',
  ],
  ['http://192.0.2.9:9090', '192.0.2.9:9090', 'http://192.0.2.9:9090/graph?g0.expr=up', 'http://192.0.2.9:9090/targets'],
  [
    'to: [me@example.org]',
    'to: me@example.org',
    'to: Name <me@example.org>',
    'to: \'"Name, Other" <me@example.org>\'',
    'to: mailto:me@example.org',
  ],
  [
    'smtp: { host: mail.example.org, port: 465, tls: implicit }',
    'smtp: mail.example.org:465',
    'smtp: smtps://mail.example.org',
    'smtp: { host: mail.example.org, port: 465, tls: SSL }',
  ],
  [
    'root_used_percent: 95',
    'root_used_percent: 95%',
    'root_used_percent: 95 percent',
    'root_used_percent: "95"',
    'root_used_percent: 95.0',
  ],
  [
    'replica_age_minutes: 60',
    'replica_age_minutes: 1h',
    'replica_age_minutes: 60m',
    'replica_age_minutes: 60 min',
    'replica_age_minutes: 3600 s',
  ],
  ['copied_disks_gib: 2048', 'copied_disks_gib: 2T', 'copied_disks_gib: 2048 GB', 'copied_disks_gib: 2 TiB'],
  ['drain: 90', 'drain: 1h30m', 'drain: 1.5 hours', 'drain: 90 minutes'],
];

function meaning(text: string): unknown {
  const loaded = parseConfigText(text, 'c');
  return 'config' in loaded ? omitConfigSource(loaded.config) : loaded.problems.map(formatConfigProblem);
}

test('accepts the unmodified example configuration', () => assert.ok('config' in parseConfigText(exampleConfig, 'c')));

for (const [plain, ...others] of sameMeaning)
  test(`treats these as ${JSON.stringify(plain.trim())}: ${others.map((text) => JSON.stringify(text.trim())).join(', ')}`, () => {
    assert.ok(exampleConfig.includes(plain));
    for (const other of others) {
      const found = meaning(exampleConfig.replace(plain, () => other));
      assert.deepEqual(found, meaning(exampleConfig), other);
    }
  });

/** These values are ambiguous or meaningless. Each must be reported at its line, with a suggestion. */
const rejected: readonly (readonly [plain: string, other: string, problem: string])[] = [
  [
    '[systemctl, reload, nginx]',
    'nginx -t && nginx -s reload',
    'certificates.web.files.reload must be one program with its arguments; for a shell command write [sh, -c, "COMMAND"]',
  ],
  [
    '[systemctl, reload, nginx]',
    '[nginx -t, nginx -s reload]',
    'certificates.web.files.reload must be one program with its arguments; for a shell command write [sh, -c, "COMMAND"]',
  ],
  [
    '[systemctl, reload, nginx]',
    '[systemctl reload, nginx]',
    'certificates.web.files.reload must be a list of words, such as [systemctl, reload, nginx]',
  ],
  [
    '[systemctl, reload, nginx]',
    '/opt/my app/reload now',
    'certificates.web.files.reload must be a list of words, because it is unclear which spaces belong to the path of the program: [PROGRAM, ARGUMENT]',
  ],
  [
    '[systemctl, reload, nginx]',
    '~/reload.sh',
    'certificates.web.files.reload must be one program with its arguments; for a shell command write [sh, -c, "COMMAND"]',
  ],
  [
    '[systemctl, reload, nginx]',
    'none',
    "certificates.web.files.reload must be a program and its arguments; to run nothing, write ['true']",
  ],
  [
    'ca: 113',
    'ca: letsencrypt',
    'certificates.web.ca must be the machine that runs your own CA, such as ca: 113; public CAs are not supported',
  ],
  [
    'ca: 113',
    'ca: 192.0.2.7',
    'certificates.web.ca is not the name of a machine: add it to machines, `NAME: { kind: linux, host: 192.0.2.7 }`, and write NAME here',
  ],
  ['[nas, 110, pve1]', 'all', 'exporters.node.on must list the machines by name or VMID, such as [pve1, nas, 110]'],
  [
    'host: 192.0.2.6, port: 2222',
    "host: '192.0.2.6:22', port: 2222",
    'machines.media.host contains a port that differs from the port setting: write host: 192.0.2.6',
  ],
  ['host: 192.0.2.5 ', 'host: 192.0.2.500 ', 'machines.nas.host must be an address or a host name, not "192.0.2.500"'],
  [
    "'74:ac:b9:00:00:01': attic",
    "attic: '74:ac:b9:00:00:01'",
    "machines.network.devices.attic: the key must be a MAC address, such as 74:ac:b9:00:00:01: write '74:ac:b9:00:00:01': attic",
  ],
  [
    'attic }',
    'attic/left }',
    'machines.network.devices.74:ac:b9:00:00:01 must be at most 64 letters, digits, spaces or ( ) & + . , _ \' -, not "attic/left": write attic-left',
  ],
  ['kind: omv, ', '', 'machines.nas.kind is missing: it must be one of pbs, omv, linux, unifi'],
  ['kind: omv', 'type: omv', 'machines.nas.kind is missing: it must be one of pbs, omv, linux, unifi; the key is called kind, not type'],
  ['    110: dns1\n', '    dns1: 110\n', 'guests.patch.dns1 has its VMID and name swapped: write 110: dns1'],
  [
    "windows: ['sun 03:00-07:00']",
    'windows: none',
    'windows must be days and times, such as `sat,sun 04:00-08:00` or `mon-fri 22:00-02:00`, not "none": to allow any time, remove the line; to prevent runs, use: proxroll hold',
  ],
  ['drain: 90', 'drain: 1,5', 'a comma ends the value of drain: put a list of values in [ ], or quote a value that contains a comma'],
  ['copied_disks_gib: 2048', 'copied_disks_gib: 2.048', '2.048 could be 2.048 or 2048: write the number without a dot'],
];
for (const [plain, other, problem] of rejected)
  test(`rejects ${JSON.stringify(other.trim())} with a suggestion`, () => {
    assert.ok(exampleConfig.includes(plain));
    const line = exampleConfig.slice(0, exampleConfig.indexOf(plain)).split('\n').length;
    const found = parseConfigText(
      exampleConfig.replace(plain, () => other),
      'c',
    );
    assert.deepEqual('problems' in found ? found.problems.map(({ line: at, what }) => [at, what]) : found, [[line, problem]]);
  });
