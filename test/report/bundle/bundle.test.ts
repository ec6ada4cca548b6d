import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { configSchema } from '../../../src/config/schema.ts';
import { buildSupportBundle, type SupportBundle } from '../../../src/report/bundle/bundle.ts';
import { createTarArchive } from '../../../src/report/bundle/tar.ts';
import { beganAtMs, toJournalEntries, untilPaused, type TimedEvent } from '../run-fixtures.ts';

const run = '20261122-0400-3fa9';
const secret = (index: number) => `pl4nted-S3cret-${String(index).padStart(3, '0')}-Zx9`;

/** Each entry leaks a different secret, name or address into the output. */
const variants: readonly ((index: number) => string)[] = [
  (index) => `https://user:${secret(index)}@repo.example/debian`,
  (index) => `E: 401 for http://${secret(index)}@download.example`,
  (index) => `curl -H "Authorization: Bearer ${secret(index)}"`,
  (index) => `PVEAPIToken=${secret(index)}`,
  (index) => `password=${secret(index)}`,
  (index) => `"password": "${secret(index)}"`,
  (index) => `api_key: ${secret(index)}`,
  (index) => `https://chat.example/api/webhooks/1234/${secret(index)}`,
  (index) => `/etc/proxroll/hold says: ask ${secret(index)}`,
  (index) => `-----BEGIN OPENSSH PRIVATE KEY-----\n${secret(index)}\n-----END OPENSSH PRIVATE KEY-----`,
];

function bundled(reported: readonly TimedEvent[], files: Readonly<Record<string, string>> = {}, settings: object = {}): SupportBundle {
  const journal = toJournalEntries(reported)
    .map((entry) => `${JSON.stringify(entry)}\n`)
    .join('');
  const config = configSchema.parse({ ssh_keys: [`/root/${secret(300)}`], ...settings });
  return buildSupportBundle({
    run,
    files: { 'journal.jsonl': journal, ...files },
    config,
    version: '0.1.0',
    redact: (text) => text.replaceAll('known', '[secret]'),
  });
}

const textOf = ({ files }: SupportBundle) => files.map((file) => file.text).join('\n');

test('keeps 200 secrets planted in external text out of the archive', () => {
  const planted = Array.from({ length: 200 }, (_, index) => (variants[index % variants.length] ?? String)(index));
  const reported = planted.map((text, index): TimedEvent =>
    index % 3 === 0
      ? [1521, { type: 'warned', subject: 'pve1', headline: text, advice: text }]
      : index % 3 === 1
        ? [1521, { type: 'guest.stays', vmid: 101, title: 'vm 101 (db)', on: 'pve2', detail: text }]
        : [1521, { type: 'run.paused', code: 'host.silent', headline: text, evidence: text, advice: text }],
  );
  const text = textOf(
    bundled([...untilPaused, ...reported], {
      'upgrade-pve2.log': planted.join('\n'),
      'snapshot.json': JSON.stringify({ planted }, null, 2),
    }),
  );
  assert.deepEqual(
    Array.from({ length: 301 }, (_, index) => secret(index)).filter((one) => text.includes(one)),
    [],
  );
});

test('keeps debugging data: nodes, vmids, versions, kernels, times and codes', () => {
  const text = textOf(bundled(untilPaused));
  for (const kept of [
    'pve2',
    '"vmid":101',
    '3.5.1-1+deb13u1',
    '6.14.8-pve',
    'Debian-Security:13/stable-security',
    'rejoin.deadline',
    String(beganAtMs),
    run,
  ])
    assert.ok(text.includes(kept), kept);
});

test('replaces each guest name, address and user-written text with a consistent placeholder', () => {
  const reported: readonly TimedEvent[] = [
    ...untilPaused,
    [
      1521,
      { type: 'warned', subject: 'vm 101 (db)', headline: '10.0.0.12 and fd00:12::7 do not answer, write to ops@example.org', advice: '' },
    ],
    [1522, { type: 'warned', subject: 'pve1', headline: '10.0.0.12 again', advice: '' }],
  ];
  const snapshot = JSON.stringify({
    guests: [{ vmid: 101, kind: 'qemu', name: 'db', tags: ['payroll'] }],
    hold: { path: '/x', text: 'ask Jo' },
  });
  const made = bundled(reported, { 'snapshot.json': snapshot });
  const text = textOf(made);
  assert.doesNotMatch(text, /\(db\)|"db"|10\.0\.0\.12|fd00:12|ops@example|payroll|ask Jo/);
  assert.match(text, /\[address 1\] again/);
  assert.deepEqual(
    made.taken.find(({ what }) => what === 'address'),
    { what: 'address', times: 4, different: 3 },
  );
});

test('redacts a name or user-written text that is quoted or split across lines', () => {
  const why = 'held by /etc/proxroll/hold: until: 2027-02-01, reason: ask "Ada" about the (old) disks; she knows';
  const elsewhere = '/srv/leave-alone says: not before "Bo" has said so';
  const reported: readonly TimedEvent[] = [
    ...untilPaused,
    [1521, { type: 'node.done', machine: 'pve2', packages: 0, rebooted: false, left: [why] }],
    [1522, { type: 'warned', subject: 'pve1', headline: 'it is held', advice: elsewhere }],
  ];
  const broken = [why, elsewhere, 'moved: vm 101 (db)'].map((text) => text.replaceAll(' ', '\n        ')).join('\n');
  const made = bundled(reported, { 'report.txt': broken }, { hold_paths: ['/etc/proxroll/hold', '/srv/leave-alone'] });
  assert.doesNotMatch(textOf(made), /Ada|knows|\bBo\b|has said|\(db\)/);
  assert.match(textOf(made), /held by \/etc\/proxroll\/hold: (\[text \d+\])"[^]*\/etc\/proxroll\/hold:\s+\1\n/);
});

for (const why of [
  'the machine is on hold because /etc/proxroll/hold exists: reason: payroll audit, by alice',
  'held by /etc/proxroll/hold in it: reason: payroll audit, by alice',
  '/etc/proxroll/maintenance says: reason: payroll audit, by alice',
  'the machine is on hold because /srv/machine-busy exists: reason: payroll audit, by alice',
  'the machine is on hold because /srv/guest-busy exists: reason: payroll audit, by alice',
])
  test(`removes the hold text from "${why}"`, () => {
    const files = { 'plan.json': JSON.stringify({ left: [{ why }] }), 'report.txt': why.replaceAll(' ', '\n    ') };
    const text = textOf(
      bundled(untilPaused, files, {
        machines: { nas: { kind: 'linux', host: '192.0.2.5', hold_paths: ['/srv/machine-busy'] } },
        guests: { patch: { 101: { name: 'db', hold_paths: ['/srv/guest-busy'] } } },
      }),
    );
    assert.doesNotMatch(text, /payroll|alice/);
    assert.match(text, /: \[text \d+\]/);
  });

test('lists the redactions in the archive and removes known secrets', () => {
  const made = bundled([...untilPaused, [1521, { type: 'warned', subject: 'pve1', headline: 'it is known', advice: '' }]]);
  assert.doesNotMatch(textOf(made), /is known/);
  assert.match(
    made.files.find(({ path }) => path === `${run}/taken-out.txt`)?.text ?? '',
    /^removed: name, \d+ distinct values in \d+ places$/m,
  );
});

test('redacts guest names in log file names, and configured hosts', () => {
  const name = `payroll-${'x'.repeat(56)}`;
  const reported: readonly TimedEvent[] = [
    ...untilPaused,
    [1521, { type: 'warned', subject: `ct 110 (${name})`, headline: `see upgrade-ct-110-${name}.log in the run's folder`, advice: '' }],
    [1522, { type: 'warned', subject: 'nas', headline: 'NAS.home.arpa does not answer, deb.debian.org does', advice: '' }],
  ];
  const made = bundled(reported, { [`upgrade-ct-110-${name}.log`]: 'done' }, { machines: { nas: { kind: 'omv', host: 'nas.home.arpa' } } });
  assert.doesNotMatch(textOf(made), /payroll|home\.arpa/i);
  assert.match(textOf(made), /see \[name \d+\] in the run's folder.*\n.*deb\.debian\.org/);
  assert.ok(made.files.some(({ path }) => path === `${run}/upgrade-ct-110.log`));
  assert.ok(createTarArchive(made.files, beganAtMs).length > 0);
});

const logOf = (lines: readonly string[], reported: readonly TimedEvent[] = untilPaused) =>
  bundled(reported, { 'upgrade-pve2.log': lines.join('\n') })
    .files.find(({ path }) => path.endsWith('.log'))
    ?.text.replaceAll(/ \d+\]/g, ']')
    .split('\n');

test('removes host names that the configuration does not know', () => {
  const rows = [
    ['Get:1 http://aptcache:3142/debian trixie InRelease', 'Get:1 [address] trixie InRelease'],
    ["Temporary failure resolving 'aptcache'", "Temporary failure resolving '[name]'"],
    ['Could not connect to proxy.smith.family:3142', 'Could not connect to [name]:3142'],
    ['backup.local is down', '[name] is down'],
    ['ssh: connect to host vault port 22', 'ssh: connect to host [name] port 22'],
    ['nextcloud cannot reach minio', '[name] cannot reach [name]'],
    ['host = Mail.Example.DE, nas.fritz.box.', 'host = [name], [name].'],
    ['cannot read /backup/mail or http://deb.debian.org/backup', 'cannot read [path] or [address]'],
    ['fe80::1 and 02:00:11:00:53:01 are down since 04:00:12', '[address] and [address] are down since 04:00:12'],
    ['call 5550100123 or 倉庫', 'call [name] or [name]'],
  ];
  assert.deepEqual(
    logOf(rows.map(([line = '']) => line)),
    rows.map(([, line]) => line),
  );
});

test('keeps public repositories, nodes, and the errors of apt and dpkg', () => {
  const lines = [
    'Get:1 http://deb.debian.org/debian and https://enterprise.proxmox.com/debian/pve',
    'E: Sub-process /usr/bin/dpkg returned an error code (1)',
    'failed to write (No space left on device)',
    'no connection to pve2, started by root@pam',
  ];
  assert.deepEqual(logOf(lines), lines);
});

test('removes a name that is an ordinary word from messages, but not from codes', () => {
  const guests = [{ vmid: 101, kind: 'qemu', name: 'backup', tags: ['reboot'] }];
  const plan = { tracks: [{ node: 'pve2', steps: [{ id: 'pve/pve2/reboot', kind: 'reboot', why: 'backup is down' }] }] };
  const text = textOf(bundled([], { 'snapshot.json': JSON.stringify({ guests }), 'plan.json': JSON.stringify(plan) }));
  assert.match(text, /"name":"\[name 1\]","tags":\["\[name 2\]"\]/);
  assert.match(text, /"id":"pve\/pve2\/reboot","kind":"reboot","why":"\[name 1\] is down"/);
});

test('drops an unknown field, an unknown file and a torn line, even if they hold only numbers and public words', () => {
  const files = {
    'journal.jsonl': '{"seq":1,"doorCode":4711,"later":{"why":"the disk is full"}}\n{"seq":2,"event":{"why":"the mail',
    'notes.txt': 'the backup is late',
  };
  assert.deepEqual(bundled([], files).files.slice(0, 2), [
    { path: `${run}/journal.jsonl`, text: '{"seq":1,"[field 1]":"[text 1]","[field 2]":"[text 2]"}\n"[text 3]"\n' },
    { path: `${run}/name-1`, text: '[file 1]\n' },
  ]);
});

test('keeps the keys, choices, numbers and times of the configuration, but no name that equals a key', () => {
  const settings = {
    reboot: 'always',
    windows: ['sun 04:00-08:00'],
    machines: { reboot: { kind: 'linux', host: 'always', port: 2222 } },
    guests: { policy: { 'tag:all': 'leave' } },
  };
  const { files } = bundled([], {}, settings);
  const config = JSON.parse(files.find(({ path }) => path.endsWith('/config.json'))?.text.replaceAll(/ \d+\]/g, ']') ?? '');
  const { kind, host, port } = config.machines['[name]'];
  assert.deepEqual(
    [config.reboot, config.windows, config.guests.policy['tag:[name]'], kind, host, port],
    ['always', ['sun 04:00-08:00'], 'leave', 'linux', '[name]', 2222],
  );
});

test('removes the logins of people from the journal and from texts', () => {
  const reported: readonly TimedEvent[] = [...untilPaused, [1600, { type: 'run.abandoned', outstanding: [], by: 'jsmith from 10.0.0.7' }]];
  const task = 'UPID:pve1:0000A1B2:00C3D4E5:6B016B00:vzdump:101:anna@ldap:';
  const text = textOf(
    bundled(reported, {
      'snapshot.json': JSON.stringify({ upid: task, user: 'anna@ldap' }),
      'report.txt': 'cancelled by\n  jsmith; held by jörg@pve.',
    }),
  );
  assert.doesNotMatch(text, /jsmith|anna|rg@pve|jö/);
  assert.match(text, /"by":"\[text \d+\]"/);
  assert.match(text, /cancelled by\n {2}\[name \d+\]; held by \[address \d+\]\./);
});

test('removes names, ssh logins and hosts of patched guests from the configuration', () => {
  const guests = { policy: { all: 'shutdown' }, patch: { 110: 'payroll', 111: { name: 'wiki', ssh: 'jsmith@192.0.2.9' } } };
  const text = textOf(bundled(untilPaused, {}, { guests }));
  assert.doesNotMatch(text, /payroll|wiki|jsmith|192\.0\.2\.9/);
  assert.match(text, /"all": "shutdown"/);
});

test('bundles a run of a thousand guests in seconds', () => {
  const guests = Array.from({ length: 1000 }, (_, index) => ({ vmid: 1000 + index, kind: 'qemu', name: `guest-${index}`, tags: [] }));
  const reported = guests.map(({ vmid, name }): TimedEvent => [
    1521,
    { type: 'warned', subject: `vm ${vmid} (${name})`, headline: `vm ${vmid} (${name})`, advice: '' },
  ]);
  const before = process.cpuUsage();
  const made = bundled([...untilPaused, ...reported], {
    'snapshot.json': JSON.stringify({ guests }),
    'report.txt': JSON.stringify(reported, null, 2),
  });
  const { user } = process.cpuUsage(before);
  assert.doesNotMatch(textOf(made), /guest-\d/);
  // Using one regular expression per name and text took minutes.
  assert.ok(user < 5_000_000, `${user / 1_000_000} s`);
});

test('writes an archive that tar extracts intact', () => {
  const files = [
    { path: 'run/a.txt', text: 'ä'.repeat(700) },
    { path: 'run/empty', text: '' },
  ];
  const input = createTarArchive(files, beganAtMs);
  assert.equal(execFileSync('tar', ['-tf', '-'], { input, encoding: 'utf8' }), 'run/a.txt\nrun/empty\n');
  assert.equal(execFileSync('tar', ['-xOf', '-', 'run/a.txt'], { input, encoding: 'utf8' }), files[0]?.text);
  assert.throws(() => createTarArchive([{ path: 'x'.repeat(101), text: '' }], 0), /too long/);
});

test('removes the name of a guest from the calls of its hooks', () => {
  const guest = { vmid: 201, kind: 'qemu', node: 'pve2', tags: [] } as const;
  const subject = { kind: 'guest', title: 'vm 201 (payroll)', name: 'payroll', turn: 'pve2', guest } as const;
  const call = { hook: 'drain', phase: 'before', subject, command: ['/a'], timeoutMs: 1 };
  const files = {
    'plan.json': JSON.stringify({ call }),
    'report.txt': 'on pve1: PROXROLL_KIND=guest PROXROLL_NAME=payroll PROXROLL_VMID=201 /a',
  };
  assert.doesNotMatch(textOf(bundled([], files)), /payroll/);
});

test('removes who rejected a version and why', () => {
  const rejections = { known: true, value: [{ package: 'bash', version: '5.*', reason: 'breaks the payroll', atMs: 1, by: 'carol' }] };
  const headline = 'rejected: bash 5.3 (breaks the payroll)';
  const text = textOf(
    bundled([[1521, { type: 'warned', subject: 'pve1', headline, advice: '' }]], { 'snapshot.json': JSON.stringify({ rejections }) }),
  );
  assert.doesNotMatch(text, /payroll|carol/);
  assert.match(text, /rejected: bash 5\.3 \(\[text \d+\]\)/);
});

test('filters the causes of a turn, and leaves out the positions of their commands', () => {
  const causes = [{ code: 'restart.due', what: 'a restart is due', next: 'systemctl restart zorblax' }];
  const stored = JSON.stringify({ causes, commandRanges: { 'causes.0.next': [[0, 25]] } });
  const text = bundled([], { 'plan.json': stored }).files.find(({ path }) => path.endsWith('/plan.json'))?.text ?? '';
  assert.match(text, /^\{"causes":\[\{"code":"restart.due","what":"a restart is due","next":"systemctl restart [^"]+"\}\]\}\n$/);
  assert.doesNotMatch(text, /zorblax/);
});
