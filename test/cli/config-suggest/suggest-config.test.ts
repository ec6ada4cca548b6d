/** Tests `proxroll config suggest`, and the lines of `proxroll guests`, by appending their output to the configuration. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec, OsSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const zfs = { type: 'zfspool', content: 'images,rootdir' } as const;
const storages = { zfs, shared: { type: 'nfs', content: 'images' }, usb: { type: 'dir', content: 'backup' } } as const;
const bindMount = { config: { mp0: '/srv,mp=/srv' } };
const group = 'type:ct: { snapshot: if-possible, backup: usb }';

function ct(name: string, inside: OsSpec = {}, more: Partial<GuestSpec> = {}): GuestSpec {
  return { kind: 'lxc', name, on: 'pve1', storage: 'zfs', inside: { services: [`${name}.service`], ...inside }, ...more };
}

function vm(name: string, more: Partial<GuestSpec> = {}): GuestSpec {
  return ct(name, {}, { kind: 'qemu', config: { agent: '1' }, ...more });
}

function createProgram(guests: readonly GuestSpec[], config = '', more: Partial<WorldSpec> = {}): Promise<SimulatedProgram> {
  const world = { nodes: { pve1: {} }, storages, guests: Object.fromEntries(guests.map((guest, index) => [110 + index, guest])), ...more };
  return SimulatedProgram.make({ world, ownNode: 'pve1', config });
}

async function appendSuggestion(program: SimulatedProgram, note = ''): Promise<string> {
  const { config } = program;
  const { exit, out, err } = await program.calls(['config', 'suggest']);
  assert.deepEqual([exit, program.config], [0, config]);
  assert.ok(err.endsWith(note), err);
  assert.match(err.replace(note, ''), /^The suggestion adds:\n( {4}.*\n)+$/);
  program.config += out;
  const checked = await program.calls(['check']);
  assert.equal(checked.exit, 0, checked.out + checked.err);
  return out;
}

function listPatchEntries(text: string): readonly string[] {
  return (text.match(/^ {4}[^#].*/gm) ?? []).map((line) => line.replace(/ #.*/, '').trim());
}

const fuse = { files: { '/proc/self/mounts': '/dev/sda1 / ext4 rw 0 0\nsource /cloud fuse.rclone rw 0 0\n' } };
const cases: readonly (readonly [title: string, guests: readonly GuestSpec[], config: string, entries: readonly string[]])[] = [
  ['no guest', [], '', []],
  ['only a VM without an agent', [{ name: 'router', on: 'pve1', storage: 'zfs' }], '', []],
  ['ordinary containers', [ct('web'), ct('media', {}, bindMount)], '', [group]],
  ['a database', [ct('mariadb')], '', [group, 'mariadb: { snapshot: keep, backup: usb }']],
  ['a database in Docker', [ct('apps', { containers: ['immich_postgres'] })], '', [group, 'apps: { snapshot: keep, backup: usb }']],
  ['a FUSE mount', [ct('mariadb', fuse)], '', [group, 'mariadb: { snapshot: false, backup: false }']],
  ['an appliance', [ct('pmg', { files: { '/usr/bin/pmgconfig': '' } })], '', [group, 'pmg: false']],
  ['a name with dots', [vm('a.example.org')], '', ['a.example.org: { snapshot: if-possible, backup: usb }']],
  ['a shared name', [ct('a'), vm('a')], '', [group, '111: { name: a, snapshot: if-possible, backup: usb }']],
  ['a frozen database', [ct('web'), ct('mariadb', {}, { tags: ['frozen'] })], '', [group, 'tag:frozen: never']],
  ['VMs with agents', [vm('a'), vm('b')], '', ['type:vm: { snapshot: if-possible, backup: usb }']],
  [
    'a pool beside a stopped VM',
    [vm('a', { pool: 'linux' }), vm('b', { pool: 'linux' }), vm('c'), vm('d', { status: 'stopped' })],
    '',
    ['pool:linux: { snapshot: if-possible, backup: usb }', 'c: { snapshot: if-possible, backup: usb }'],
  ],
  ['an excluded database', [ct('web'), ct('mariadb')], 'guests.patch.mariadb: false', [group]],
  ['a setting for all guests', [ct('web')], 'guests.patch.all: { snapshot: keep }', []],
  ['the exclusion of all guests', [ct('web')], 'guests.patch.all: false', []],
  ['a guest with the default snapshot', [ct('a'), ct('b')], 'guests.patch.a: true', [group]],
  [
    'a guest without a snapshot',
    [ct('a'), ct('b')],
    'guests.patch.a: { snapshot: false }',
    [group, '110: { name: a, snapshot: false, backup: false }'],
  ],
  [
    'a VMID without a snapshot',
    [ct('a'), ct('b')],
    'guests.patch.110: { name: a, snapshot: false }',
    ['b: { snapshot: if-possible, backup: usb }'],
  ],
  ['a later database', [ct('web'), ct('mariadb')], `guests.patch.${group}`, ['mariadb: { snapshot: keep }']],
  ['a database among all guests', [ct('mariadb')], 'guests.patch.all: { snapshot: true }', ['mariadb: { snapshot: keep }']],
  ['a policy of one guest', [ct('a')], 'guests:\n  policy:\n    a: shutdown', [group]],
  [
    'a list of guests',
    [ct('a'), ct('b')],
    'guests:\n  patch:\n    - 110: { name: a, snapshot: false }',
    ['b: { snapshot: if-possible, backup: usb }'],
  ],
];
for (const [title, guests, config, entries] of cases)
  test(`suggests the entries for ${title}, and then nothing more`, async () => {
    const program = await createProgram(guests, config);
    const text = await appendSuggestion(program);
    assert.deepEqual(listPatchEntries(text), entries);
    assert.equal(text.includes('What it has written since is saved first'), entries.length > 0);
    assert.equal((await program.calls(['config', 'suggest'])).out, '');
  });

test('neither repeats nor overrides existing settings, also in an old spelling', async () => {
  const config = 'guests: { policy: { all: migrate } }\nrestart_for_fixes: guests\nschedule: sat 01:00';
  const program = await createProgram([], config);
  assert.deepEqual(await program.calls(['config', 'suggest']), {
    exit: 0,
    out: '',
    err: 'There is nothing to add to /etc/proxroll/config.yaml.\n',
  });
});

test('deleting the guests that the suggestion names blocks nothing', async () => {
  const pbs = ct('pbs', { product: 'pbs', stores: { main: '' }, services: ['proxmox-backup-proxy.service'] });
  const program = await createProgram([ct('web', { pending: [{ name: 'nano', from: '8.4-1', to: '8.4-2' }] }), ct('mariadb'), pbs]);
  await appendSuggestion(program);
  await program.runs();
  for (const vmid of [111, 112]) program.world.guests.delete(program.world.guest(vmid));
  const { exit, out } = await program.calls(['check']);
  assert.equal(exit, 0, out);
});

test('a database that is restored under another VMID keeps its snapshot too', async () => {
  const program = await createProgram([ct('mariadb')], `guests.patch.${group}\nguests.patch.210: { name: mariadb, snapshot: keep }`);
  assert.deepEqual(listPatchEntries((await program.calls(['config', 'suggest'])).out), ['mariadb: { snapshot: keep }']);
});

for (const entry of ['110: { name: mariadb, snapshot: true }', 'mariadb: { snapshot: true }'])
  test(`warns on stderr of a database that is rolled back with the entry ${entry}`, async () => {
    const program = await createProgram([ct('mariadb')], `guests.patch.${group}\nguests.patch.${entry}`);
    const { out, err } = await program.calls(['config', 'suggest']);
    assert.deepEqual(listPatchEntries(out), []);
    assert.match(err, /automatic rollback.*\n {2}ct 110 \(mariadb\)\n.*snapshot: keep/);
  });

test('does not warn of a database that only its group would roll back, because a run refuses that', async () => {
  await appendSuggestion(await createProgram([ct('mariadb')], `guests.patch.${group}\nguests.patch.110: mariadb`));
});

test('prints nothing that would spoil the file', async () => {
  const { exit, out, err } = await (await createProgram([], '{ reboot: never }')).calls(['config', 'suggest']);
  assert.deepEqual([exit, out], [2, '']);
  assert.match(err, /could not be appended/);
});

test('takes the storage of the backup job, and avoids its time', async () => {
  const backupJobs = [{ storage: 'vault', afterMs: 23 * 3_600_000, schedule: '03:00' }];
  const text = await appendSuggestion(await createProgram([ct('web')], '', { storages: { ...storages, vault: storages.usb }, backupJobs }));
  assert.match(text, /backup: vault.*\[daily 05:00\].*\[sun 06:00\], windows: \[sun 06:00-10:00\]/s);
});

test('uses the storage local if there is no other', async () => {
  const program = await createProgram([ct('web'), ct('media', {}, bindMount)], '', { storages: { zfs, shared: storages.shared } });
  assert.deepEqual(listPatchEntries(await appendSuggestion(program)), ['type:ct: { snapshot: if-possible, backup: local }']);
});

test('the recipes work once they are uncommented', async () => {
  const program = await createProgram([
    ct('dns', { services: ['pihole-FTL.service', 'mariadb.service'] }),
    ct('rolling', { system: 'arch' }),
    ct('proxy', {}, { tags: ['community-script'] }),
    vm('house', { inside: { system: 'haos' } }),
  ]);
  const note =
    '\nTo update the applications in ct 110 (dns) and ct 112 (proxy) too, add "applications: update" to an entry that selects them.\n';
  program.config = (await appendSuggestion(program, note))
    .replaceAll(/# (\S+: \{)/g, '$1')
    .replace('type:ct: {', '$& applications: update,');
  const { out, err } = await program.calls(['plan']);
  for (const recipe of ['application pihole', 'recipe:arch', 'application proxy', 'recipe:home-assistant-os'])
    assert.ok(out.includes(recipe), out + err);
});

function createCluster(keys: string, config = ''): Promise<SimulatedProgram> {
  const { world, ownNode } = parseScenario(`intent: The suggestion must fit\nexpect: { run: finished }\n${keys}`, 'the test');
  return SimulatedProgram.make({ world, ownNode, config });
}

const withNas = `world: three-nodes
due: []
storages: { tank: { type: nfs, served-by: 110 } }
guests: { 101: { storage: tank }, 110: { name: nas, on: pve2, config: { hostpci0: '0000:03:00.0' } } }`;

test('shuts down the guests of a storage server, unless the owner has chosen their policy', async () => {
  assert.match(await appendSuggestion(await createCluster(withNas)), /^guests\.policy\.101: shutdown$/m);
  const { out, err } = await (await createCluster(withNas, 'guests.policy.web: migrate')).calls(['config', 'suggest']);
  assert.doesNotMatch(out, /policy\.101/);
  assert.match(err, /would still prevent a run or a reboot:\n.*\[storage-servers\]/);
});

test('turns off only the load balancer that is in use', async () => {
  const text = await appendSuggestion(
    await createCluster("world: three-nodes\nguests: { 102: { ha: { state: started } } }\ncrs: 'ha=dynamic,ha-auto-rebalance=1'"),
  );
  assert.deepEqual(text.match(/^deactivate.*/gm), ['deactivate_rebalance: true']);
});

test('never accepts a loss of quorum', async () => {
  const { out, err } = await (await createCluster('world: two-nodes')).calls(['config', 'suggest']);
  assert.doesNotMatch(out, /quorum/);
  assert.match(err, /\[quorum\]/);
});

test('the lines of proxroll guests get a broken container rolled back', async () => {
  const program = await createProgram([ct('media', { pending: [{ name: 'nano', from: '8.4-1', to: '8.4-2' }] }), ct('dovecot')]);
  const { out } = await program.calls(['guests']);
  program.config = out.slice(out.indexOf('guests:\n'));
  assert.match(program.config, /What it has written since is saved first/);
  assert.deepEqual(listPatchEntries(program.config), [
    'media: { snapshot: if-possible, backup: usb }',
    'dovecot: { snapshot: keep, backup: usb }',
  ]);
  const inside = program.world.guest(110).inside ?? assert.fail();
  const stop = program.world.log.listen(({ event }) => {
    if (event.type !== 'package.changed') return;
    stop();
    Object.assign(inside, { services: inside.services.filter((unit) => unit !== 'media.service'), failedUnits: ['media.service'] });
  });
  await program.runs();
  assert.ok(
    program.commands.some(({ command }) => command.argv.join(' ').includes('pct rollback 110')),
    program.log,
  );
});

for (const hasComments of [true, false])
  test(`brings back no deleted permission, ${hasComments ? 'with' : 'without'} the comments`, async () => {
    const program = await createProgram([ct('wiki'), vm('erp')]);
    const first = await appendSuggestion(program);
    program.config = first.replaceAll(/^ *(restart_for_fixes|policy|erp):.*\n/gm, '').replace('type:ct: {', 'wiki: {');
    if (!hasComments) program.config = program.config.replaceAll(/#.*/g, '');
    const { out, err } = await program.calls(['config', 'suggest']);
    assert.doesNotMatch(out, /^[^#\n]/m);
    assert.match(err, /may have deleted their lines: vm 111 \(erp\)/);
    program.config += out;
    program.world.addGuest(120, vm('shop'));
    await program.clock.pass(60_000);
    assert.match((await program.calls(['config', 'suggest'])).err, /^The suggestion adds:\n +guests:\n +patch:\n +shop: .*\n\n/);
  });

test('patches a new guest with the VMID of a deleted database', async () => {
  const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2' }];
  const program = await createProgram([ct('mariadb', { pending })]);
  await appendSuggestion(program);
  await program.runs();
  program.world.guests.delete(program.world.guest(110));
  program.world.addGuest(110, ct('web', { pending }));
  await program.clock.pass(60_000);
  await program.runs();
  assert.equal(program.world.guest(110).inside?.apt.installed.get('nano'), '8.4-2', program.log);
});

for (const [config, schedule] of [
  ['', 'nightly'],
  ['machines: { pi: { kind: linux, vmid: 112, name: pi } }', 'backup-servers'],
] as const)
  test(`patches a backup server that is a guest in the schedule ${schedule}, and suggests it once`, async () => {
    const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2' }];
    const archive = ct('archive', { product: 'pbs', stores: { main: '' }, services: ['proxmox-backup-proxy.service'], pending });
    const program = await createProgram([ct('web'), archive, ct('pi')], config);
    assert.match(await appendSuggestion(program), /^ {2}pbs-111: \{ kind: pbs, vmid: 111, name: archive \}$/m);
    const { out, err } = await program.calls(['plan', '--schedule', schedule]);
    assert.match(out, /archive.*1 (package|update)/s, out + err);
    program.config = program.config.replace(/^machines:\n.*\n.*\n/m, '');
    assert.doesNotMatch((await program.calls(['config', 'suggest'])).out, /kind: pbs/);
  });

test('names a dead pvestatd, and still suggests the backup storage', async () => {
  const program = await createProgram([ct('web')]);
  program.world.node('pve1').sickUnits.set('pvestatd', 'failed');
  const { out, err } = await program.calls(['config', 'suggest']);
  assert.deepEqual(listPatchEntries(out), [group]);
  for (const text of [out, err]) assert.match(text, /on pve1 could not be read.*pvestatd/s);
  assert.match((await program.calls(['check'])).out, /systemctl start pvestatd/);
});

test('passes over a storage whose name would be read as a switch', async () => {
  const program = await createProgram([ct('web')], '', { storages: { no: storages.usb, auto: storages.usb, ...storages } });
  assert.deepEqual(listPatchEntries(await appendSuggestion(program)), [group]);
});

test('does not mask a name that contains a secret', async () => {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, storages: { zfs, shared: storages.shared, 'proxmox-backup': storages.usb }, guests: { 110: ct('web') } },
    ownNode: 'pve1',
    config: "receivers: { phone: { kind: ntfy, server: 'http://192.0.2.9', topic: { file: /etc/proxroll/topic } } }",
    places: {
      env: () => undefined,
      credentialsFolder: undefined,
      run: () => Promise.resolve(''),
      read: () => Promise.resolve({ text: 'proxmox\n', mode: 0o600 }),
    },
  });
  assert.match((await program.calls(['config', 'suggest'])).out, /backup: proxmox-backup/);
});
