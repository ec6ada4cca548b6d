import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatConfigProblem, parseConfigText, loadConfigFile } from '../../src/config/load.ts';
import { formatConfigKeyWithLocation, defaultConfigFile } from '../../src/config/source.ts';
import { configSchema } from '../../src/config/schema.ts';
import { gib } from '../../src/model/text/format.ts';
import { knownValue } from '../../src/model/query-result.ts';
import { runPreflightChecks } from '../../src/stages/pve/preflight-checks/preflight.ts';
import { config, guest, clusterState } from '../builders/cluster.ts';
import { omitLoadedConfigSource } from './without-source.ts';

function problems(text: string): readonly string[] {
  const loaded = parseConfigText(text, '/c.yaml');
  return 'problems' in loaded ? loaded.problems.map(formatConfigProblem) : [];
}

for (const text of ['', ' \n\n', '\t\r\n', '\ufeff', '---\n', '# reboot: never\n'])
  test(`uses the defaults for a file without settings: ${JSON.stringify(text)}`, () => {
    const loaded = parseConfigText(text, '/c.yaml');
    assert.ok('config' in loaded);
    assert.deepEqual([loaded.config.ssh_user, loaded.config.reboot], ['root', 'when-needed']);
  });

const uneven = 'this line is not indented like the other lines of its block';
const rejected: readonly [obligation: string, text: string, problems: readonly string[]][] = [
  ['a mistyped key', 'drain: auto\nssh_usr: root\n', ['/c.yaml:2:1: unknown key ssh_usr: did you mean ssh_user?']],
  [
    'SSH settings in a section',
    'ssh: { user: ops }\n',
    ['/c.yaml:1:1: unknown key ssh: the keys are ssh_user, ssh_port and ssh_keys; for example, write `ssh_user: patch`'],
  ],
  [
    'a switch for the web UI',
    'web: true\n',
    ['/c.yaml:1:1: unknown key web: the web UI is not a setting; turn it on with: proxroll web on'],
  ],
  ['a key in another spelling', 'sshUser: root\n', ['/c.yaml:1:1: unknown key sshUser: did you mean ssh_user?']],
  [
    'a key from another group',
    'drain: auto\nroot_used_percent: 90\n',
    ['/c.yaml:2:1: unknown key root_used_percent: the correct key is limits.root_used_percent'],
  ],
  [
    'a mistyped key in a group',
    'limits:\n  boot_fre_mib: 1\n',
    ['/c.yaml:2:3: unknown key limits.boot_fre_mib: did you mean limits.boot_free_mib?'],
  ],
  [
    'a key like nothing we know',
    'guests:\n  colour: red\n',
    ['/c.yaml:2:3: unknown key guests.colour: the keys here are policy, patch, canaries, clean_up. For details: proxroll explain guests'],
  ],
  [
    'machines without a way in, with two, of an unknown kind, and named twice',
    `guests: { patch: { 110: dns1, 120: { name: web, ssh: root@192.0.2.9 } } }
machines:
  a: { kind: nas, host: 192.0.2.5 }
  b: { kind: pbs }
  c: { kind: omv, vmid: 101, host: 192.0.2.6 }
  d: { kind: linux, vmid: 102 }
  e: { kind: linux, host: 192.0.2.7, usr: admin }
  f: { kind: linux, host: 192.0.2.8, snapshot: true }
  g: { kind: linux, host: 192.0.2.8 }
  h: { kind: linux, vmid: 110, name: dns1 }
  i: { kind: linux, host: 192.0.2.9 }
`,
    [
      '/c.yaml:3:14: machines.a.kind must be one of pbs, omv, linux, unifi, not "nas"',
      '/c.yaml:4:14: machines.b.kind needs `host: ADDRESS`, or `vmid: 101, name: NAME` for a guest',
      '/c.yaml:5:36: machines.c.host cannot be used for a guest: remove it, or write `ssh: USER@ADDRESS`',
      '/c.yaml:6:27: machines.d.vmid needs the name of the guest as well, because VMIDs get reused: `name: NAME`',
      '/c.yaml:7:38: unknown key machines.e.usr: did you mean machines.e.user?',
      '/c.yaml:8:48: machines.f.snapshot can only be used for a guest: remove it',
      '/c.yaml:9:27: machines.g.host is the same machine as machines.f: remove one of them',
      '/c.yaml:10:27: machines.h.vmid is the same machine as guests.patch.110: remove one of them',
      '/c.yaml:11:27: machines.i.host is the same machine as guests.patch.120: remove one of them',
    ],
  ],
  [
    'a guest to patch without a name',
    'guests:\n  patch:\n    110:\n    120: {snapshot: true}\n    130: [web, db]\n    140: {name: web, snapshots: true}\n',
    [
      '/c.yaml:3:5: guests.patch.110 has no value: it must be the name of the guest, or {name: NAME, snapshot: true}',
      '/c.yaml:4:10: guests.patch.120.name is missing: it must be the name of the guest',
      '/c.yaml:5:10: guests.patch.130 must be the name of the guest, or {name: NAME, snapshot: true}, not a list',
      '/c.yaml:6:22: unknown key guests.patch.140.snapshots: did you mean guests.patch.140.snapshot?',
    ],
  ],
  [
    'text where a number belongs',
    'deadlines:\n  drain: long\n',
    ['/c.yaml:2:10: deadlines.drain must be a number, in minutes, not "long"'],
  ],
  [
    'a unit that the key does not have',
    'limits: { copied_disks_gib: 100min, clock_offset_ms: 2%, memory_reserve_percent: 10GiB, moves_at_once: two }\n',
    [
      '/c.yaml:1:29: limits.copied_disks_gib must be a number, in GiB, not "100min"',
      '/c.yaml:1:54: limits.clock_offset_ms must be a number, in milliseconds, not "2%"',
      '/c.yaml:1:82: limits.memory_reserve_percent must be a number, in percent, not "10GiB"',
      '/c.yaml:1:104: limits.moves_at_once must be a number, not "two"',
    ],
  ],
  [
    'a node by its address',
    'nodes: { 192.0.2.11: { patch: false } }\n',
    ['/c.yaml:1:10: nodes.192.0.2.11: the key must be the short name of a node'],
  ],
  [
    'a run that would do nothing',
    'upgrade: none\nreboot: never\n',
    ['/c.yaml:2:9: reboot is set to never and upgrade is set to none, so a run would do nothing: change one of them'],
  ],
  [
    'a key that counts only with another',
    'upgrade_also: [pve-*]\n',
    ['/c.yaml:1:15: upgrade_also has no effect with upgrade: full. Remove it, or set upgrade: security'],
  ],
  ['a key that is no word', 'drain: auto\n? [a, b]\n: 3\n', ['/c.yaml:2:3: a key must be a plain word, not a list or { }']],
  [
    'a receiver without what it needs',
    'receivers: { office: { kind: mail } }\n',
    ['/c.yaml:1:22: receivers.office.to is missing: it must be a list such as [me@example.org]'],
  ],
  ['a number where text belongs', 'ssh_user: 5\n', ['/c.yaml:1:11: ssh_user must be a user name, not 5']],
  ['a broken number', 'deadlines: {drain: 2.5}\n', ['/c.yaml:1:20: deadlines.drain must be a whole number, in minutes, not 2.5']],
  ['text where true or false belongs', 'return_guests: maybe\n', ['/c.yaml:1:16: return_guests must be true or false, not "maybe"']],
  ['a mapping where a list belongs', 'ssh_keys: {pve1: yes}\n', ['/c.yaml:1:11: ssh_keys must be a list, not settings in { }']],
  [
    'a fence around a config that was copied from a page: once',
    '```yaml\ndrain: auto\nlimits:\n  root_used_percent: 90\n```\n',
    ['/c.yaml:1:1: a Markdown fence (```) is not part of the file: remove both the opening and the closing fence'],
  ],
  [
    'a letter of another encoding in a key or a value',
    'guests:\n  by_tag:\n    b\ufffdro: restart\n',
    ['/c.yaml:3: the file is not UTF-8 text (UTF-16 or Latin-1?): save it as UTF-8'],
  ],
  ['UTF-16 that does not say so', 'd\0r\0a\0i\0n\0', ['/c.yaml:1: the file is not UTF-8 text (UTF-16 or Latin-1?): save it as UTF-8']],
  [
    'a blank that nobody sees',
    'drain:\u200balways\nreboot: never\n',
    [
      '/c.yaml:1:1: is not valid YAML: Implicit keys need to be on a single line; this line has a special space (U+200B): type a plain one instead',
    ],
  ],
  [
    'a number that is one to some and a thousand to others',
    'keep_runs: 1.000\n',
    ['/c.yaml:1:12: 1.000 could be 1 or 1000: write the number without a dot'],
  ],
  [
    'a colon without a space',
    'reboot: never\ndrain:always\n',
    ['/c.yaml:2:1: is not valid YAML: Implicit map keys need to be followed by map values; put a space after the colon'],
  ],
  [
    'a key of a group by its whole name, in a group',
    'guests:\n  limits.root_used_percent: 85\n',
    ['/c.yaml:2:3: unknown key guests.limits.root_used_percent: write `limits: { root_used_percent: … }`'],
  ],
  [
    'a tab as indent, each line once and nothing that comes of it',
    'guests:\n\tdefault: migrate\n\tby_tag:\n\t\tdb: leave\nlimits:\n  root_used_percent: 90\n',
    ['2', '3', '4'].map((line) => `/c.yaml:${line}:1: YAML cannot be indented with tabs: use spaces`),
  ],
  [
    'a list that is not closed, without all that the parser stumbles over',
    'excluded_nodes: [pve1\ndrain: auto\nreboot: never\n',
    ['/c.yaml:2:1: a [ above is not closed: its ] is missing here'],
  ],
  ['a list where a mapping belongs', 'guests: [web]\n', ['/c.yaml:1:9: guests must be settings such as { policy: shutdown }, not a list']],
  ['a key without a value', 'keep_runs:\ndrain: auto\n', ['/c.yaml:1:1: keep_runs has no value: add one, or remove the line']],
  [
    'a word that is not offered',
    'drain: allways\n',
    ['/c.yaml:1:8: drain must be one of auto, always, when-rebooting, not "allways": did you mean always?'],
  ],
  ['a number that is too small', 'limits: {moves_at_once: 0}\n', ['/c.yaml:1:25: limits.moves_at_once must be 1 or more, not 0']],
  [
    'a number that is too large',
    'limits:\n  root_used_percent: 101\n',
    ['/c.yaml:2:22: limits.root_used_percent must be 100 or less, in percent, not 101'],
  ],
  ['a list that must not be empty', 'hold_paths: []\n', ['/c.yaml:1:13: hold_paths needs at least one entry']],
  ['a path that is not absolute', 'ssh_keys:\n  - id_rsa\n', ['/c.yaml:2:5: ssh_keys must be an absolute path, not "id_rsa"']],
  [
    'a policy that is none',
    'guests:\n  policy:\n    101: stop\n',
    [
      '/c.yaml:3:10: guests.policy.101 must be one of migrate, migrate-with-disks, restart, migrate-or-shutdown, shutdown, leave, block, not "stop"',
    ],
  ],
  [
    'keys that are indented below a value',
    'reboot: never\n  upgrade: full\n  drain: auto\n',
    ['/c.yaml:1:9: the next line is indented too far: align it with this line'],
  ],
  [
    'a value with a colon',
    'drain: auto: x\n',
    ['/c.yaml:1:8: there are two colons in this line: put the value in quotes, or the keys in { }'],
  ],
  ['a first key that is indented', '  reboot: never\nupgrade: full\n', [`/c.yaml:2:1: ${uneven}`]],
  ['an entry that begins too early', 'excluded_nodes:\n  - pve1\n - pve2\n', [`/c.yaml:3:1: ${uneven}`]],
  ['a key that begins too early', 'limits:\n    failed_nodes: 1\n  moves_at_once: 2\n', [`/c.yaml:3:1: ${uneven}`]],
  [
    'a vmid outside of its group',
    'guests:\n  101: shutdown\n',
    ['/c.yaml:2:3: unknown key guests.101: selectors belong below policy or patch: `policy: { 101: … }`'],
  ],
  [
    'a window without a day',
    'windows: 04:00-08:00\n',
    [
      '/c.yaml:1:10: windows must be days and times, such as `sat,sun 04:00-08:00` or `mon-fri 22:00-02:00`, not "04:00-08:00": for every day write: daily 04:00-08:00',
    ],
  ],
  [
    'a window that its comma has cut in two',
    'windows: [sat,sun 04:00-08:00]\n',
    [
      '/c.yaml:1:11: windows must be days and times, such as `sat,sun 04:00-08:00` or `mon-fri 22:00-02:00`, not "sat": put the whole window in quotes: [\'sat,sun 04:00-08:00\']',
    ],
  ],
  [
    'a key that stands twice',
    'drain: auto\nreboot: never\ndrain: always\n',
    ['/c.yaml:3:1: drain is defined twice (lines 1 and 3): remove one of them'],
  ],
  ['a tab as indent', 'limits:\n\tboot_free_mib: 1\n', ['/c.yaml:2:1: YAML cannot be indented with tabs: use spaces']],
  ['more nesting than anybody writes', `guests: ${'['.repeat(5000)}\n`, ['/c.yaml:1:107: the YAML is nested too deeply here']],
  [
    'a file that is none of ours',
    `a: ${'x'.repeat(1024 * 1024)}`,
    ['/c.yaml is larger than 1 MiB, which is too large for a configuration file; check the path'],
  ],
  [
    'a key without an end',
    `guests: { policy: { ${'1'.repeat(5000)}: migrate } }\n`,
    [
      `/c.yaml:1:21: guests.policy.${'1'.repeat(46)}… the key must be a VMID, the name of a guest, tag:NAME, pool:NAME, type:ct, type:vm or all`,
    ],
  ],
  ['a list at the top', '- drain\n', ['/c.yaml:1:1: the configuration must be settings such as drain: always, not a list']],
  ['text at the top', 'drain\n', ['/c.yaml:1:1: the configuration must be settings such as drain: always, not "drain"']],
  [
    'two documents',
    'drain: auto\n---\ndrain: always\n',
    ['/c.yaml:2:1: a second YAML document starts here, but the file may contain only one'],
  ],
  [
    'several problems: all of them, in the order of the file',
    'foo: 1\nlimits:\n  root_used_percent: no\ndrain: sometimes\ndrain: auto\nhold_paths: [a, b]\n',
    [
      '/c.yaml:1:1: unknown key foo: remove it, or look up the key with: proxroll explain',
      '/c.yaml:3:22: limits.root_used_percent must be a number, in percent, not "no"',
      '/c.yaml:5:1: drain is defined twice (lines 4 and 5): remove one of them',
      '/c.yaml:6:14: hold_paths must be an absolute path, not "a"',
      '/c.yaml:6:17: hold_paths must be an absolute path, not "b"',
    ],
  ],
];
for (const [what, text, expected] of rejected) test(`reports ${what} with its position`, () => assert.deepEqual(problems(text), expected));

test('rejects a key with a special meaning in JavaScript like any other unknown key', () => {
  assert.match(problems('__proto__: 1\n')[0] ?? '', /^\/c\.yaml:1:1: unknown key __proto__/);
  assert.match(problems('constructor: 1\n')[0] ?? '', /^\/c\.yaml:1:1: unknown key constructor/);
});

for (const text of [
  'limits: [1\ndrain: auto',
  'drain: "auto',
  'drain: *nobody\n',
  'a: &a [1]\nb: [*a,*a,*a,*a,*a,*a,*a,*a,*a,*a,*a,*a]\n',
  'drain: !!js/function x\n',
])
  test(`reports invalid YAML without crashing: ${JSON.stringify(text)}`, () => assert.ok(problems(text).length > 0));

test('reports a duplicate key even if one is in dotted notation', () => {
  assert.deepEqual(problems('limits:\n  failed_nodes: 1\nlimits.failed_nodes: 2\n'), [
    '/c.yaml:3:1: failed_nodes is defined twice (lines 2 and 3): remove one of them',
  ]);
});

const accepted: readonly [obligation: string, text: string, wanted: object][] = [
  ['a file of comments alone, as it is shipped', '# ssh_user: root\n', {}],
  [
    'the keys of ProxPatch users',
    'ssh_user: patch\nnodes: { pve3: { patch: false } }\ndeactivate_proxlb: true\n',
    { ssh_user: 'patch', nodes: { pve3: { patch: false } }, deactivate_proxlb: true },
  ],
  [
    'a vmid written as a number',
    'guests:\n  by_vmid:\n    101: block\n',
    {
      guests: {
        policy: { '101': 'block' },
        patch: {},
        canaries: {},
        clean_up: 'kernels',
      },
    },
  ],
  [
    'several values in one text where a list is wanted',
    'excluded_nodes: pve1, pve2\n',
    { nodes: { pve1: { patch: false }, pve2: { patch: false } } },
  ],
  ['one value where a list is wanted', 'excluded_nodes: pve1\n', { nodes: { pve1: { patch: false } } }],
  ['one window, and windows as people write them', 'windows: Saturday 04:00 - 08:00\n', { windows: ['Saturday 04:00 - 08:00'] }],
  [
    'a word in other letters',
    'drain: Always\nguests: { default: SHUTDOWN }\n',
    {
      drain: 'always',
      guests: {
        policy: { all: 'shutdown' },
        patch: {},
        canaries: {},
        clean_up: 'kernels',
      },
    },
  ],
  ['yes and no, and a number in quotes', 'return_guests: No\nkeep_runs: "50"\n', { return_guests: false, keep_runs: 50 }],
  [
    'one key of a group: the others keep their defaults',
    'limits: {failed_nodes: 4}\n',
    { limits: { ...configSchema.parse({}).limits, failed_nodes: 4, extra_moves: 2 } },
  ],
  ...['moves_at_once', 'moves_per_target', 'moves_per_target'].map((key): [string, string, object] => [
    `${key} turns the extra moves off, even with its default value`,
    `limits: {${key}: 2}\n`,
    { limits: { ...configSchema.parse({}).limits, extra_moves: 0 } },
  ]),
  [
    'extra moves beside a written limit',
    'limits: {moves_at_once: 1, extra_moves: 3}\n',
    { limits: { ...configSchema.parse({}).limits, moves_at_once: 1, extra_moves: 3 } },
  ],
  [
    'a key of a group by its whole name',
    'limits.root_used_percent: 85\n',
    { limits: { ...configSchema.parse({}).limits, root_used_percent: 85 } },
  ],
  [
    'a key as messages name it, beside others of its group',
    'guests:\n  by_vmid: {102: block}\nguests.default: shutdown\nguests.by_vmid.101: leave\nguests.by_tag.v1.2: restart\n',
    {
      guests: {
        ...configSchema.parse({}).guests,
        policy: { all: 'shutdown', 101: 'leave', 102: 'block', 'tag:v1.2': 'restart' },
      },
    },
  ],
  [
    'a key as messages name it, where all of its group is commented out',
    'guests:\n  # default: migrate\nguests.default: shutdown\n',
    { guests: { ...configSchema.parse({}).guests, policy: { all: 'shutdown' } } },
  ],
];
for (const [what, text, wanted] of accepted)
  test(`accepts ${what}`, () =>
    assert.deepEqual(omitLoadedConfigSource(parseConfigText(text, '/c.yaml')), { config: { ...configSchema.parse({}), ...wanted } }));

function failing(code: string): () => Promise<string> {
  return () => Promise.reject(Object.assign(new Error(`${code}: something`), { code }));
}

test('uses the defaults if the default file is missing', async () => {
  assert.deepEqual(await loadConfigFile(undefined, failing('ENOENT')), { config: configSchema.parse({}) });
});

const unreadable: readonly [file: string | undefined, code: string, text: string][] = [
  ['/my.yaml', 'ENOENT', '/my.yaml does not exist'],
  ['/my.yaml', 'EACCES', '/my.yaml cannot be read: permission denied; try as root'],
  [undefined, 'EACCES', `${defaultConfigFile} cannot be read: permission denied; try as root`],
  ['/my.yaml', 'EISDIR', '/my.yaml is a folder, not a file'],
  [undefined, 'EIO', `${defaultConfigFile} cannot be read: EIO: something`],
];
for (const [file, code, text] of unreadable)
  test(`reports an unreadable file (${code}): ${text}`, async () => {
    const loaded = await loadConfigFile(file, failing(code));
    assert.deepEqual('problems' in loaded ? loaded.problems.map(formatConfigProblem) : [], [text]);
  });

test('finds the position of a key, including keys that are not in the file', () => {
  const loaded = parseConfigText(
    'nodes:\n  pve1: { patch: false }\n  pve9: { patch: false }\nguests:\n  policy:\n    999: block\n',
    '/c.yaml',
  );
  assert.ok('config' in loaded);
  assert.equal(formatConfigKeyWithLocation(loaded.config, ['nodes', 'pve9']), 'nodes.pve9 (/c.yaml:3)');
  assert.equal(formatConfigKeyWithLocation(loaded.config, ['guests', 'policy', '999']), 'guests.policy.999 (/c.yaml:6)');
  assert.equal(formatConfigKeyWithLocation(loaded.config, ['guests', 'policy', 'all']), 'guests.policy.all (/c.yaml:6)');
  assert.equal(formatConfigKeyWithLocation(config(), ['guests', 'policy', 'all']), 'guests.policy.all');
});

test('reports a policy that matches no guest, an unknown node and an impossible reserve with their lines', () => {
  const text = 'nodes: { pve9: { patch: false } }\nlimits:\n  memory_reserve_percent: 90\nguests:\n  policy:\n    999: block\n';
  const loaded = parseConfigText(text, '/c.yaml');
  assert.ok('config' in loaded);
  const seen = clusterState({ guests: [guest(101, { memoryBytes: knownValue(16 * gib) })] });
  const findings = runPreflightChecks(seen, loaded.config, { when: 'start' }).filter((finding) => finding.check === 'config-names');
  assert.deepEqual(
    findings.map(({ headline }) => headline),
    [
      'nodes.pve9 (/c.yaml:1) names node pve9, which does not exist',
      'guests.policy.999 (/c.yaml:6) names guest 999, which does not exist',
      'limits.memory_reserve_percent (/c.yaml:3) is too high: no node could accept even one guest',
    ],
  );
});

test('reports conflicting tags with both lines', () => {
  const loaded = parseConfigText('guests:\n  policy:\n    tag:web: migrate\n    tag:db: shutdown\n', '/c.yaml');
  assert.ok('config' in loaded);
  const findings = runPreflightChecks(clusterState({ guests: [guest(101, { tags: ['web', 'db'] })] }), loaded.config, { when: 'start' });
  assert.equal(
    findings.find((finding) => finding.check === 'guest-policy')?.evidence,
    'guests.policy.tag:web (/c.yaml:3) is migrate and guests.policy.tag:db (/c.yaml:4) is shutdown',
  );
});

for (const [text, line] of [
  ['schedules:\n  __proto__: { schedule: daily 04:00, targets: web }', 2],
  ['schedules:\n  - { name: __proto__, schedule: daily 04:00 }', 2],
  ['hooks:\n  __proto__: { for: nodes, before: /bin/true }', 2],
  ['receivers:\n  __proto__: { kind: mail, to: [root] }', 2],
  ['machines:\n  __proto__: { kind: linux, host: nas }', 2],
  ['machines:\n  - { name: __proto__, kind: linux, host: nas }', 2],
  ['nodes:\n  "__proto__": { reboot: never }', 2],
  ['guests:\n  policy:\n    __proto__: block', 3],
  ['guests:\n  patch:\n    all: true\n    __proto__: false', 4],
  ['exporters:\n  __proto__: { on: [pve1] }', 2],
  ['limits:\n  __proto__: 1', 2],
] as const)
  test(`reports the name __proto__ instead of dropping it: ${JSON.stringify(text)}`, () => {
    assert.match(problems(text).join('\n'), new RegExp(`^/c\\.yaml:${line}:\\d+: .*__proto__`, 'm'));
  });
