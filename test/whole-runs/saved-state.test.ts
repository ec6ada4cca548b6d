/** Whole runs in which an update breaks a guest that holds data. The invariants check that no write falls between a save and its rollback. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

interface Trial {
  readonly guest?: string;
  readonly inside?: string;
  readonly services?: string;
  readonly patch?: string;
  readonly fault?: string;
}

const sqlite = 'database-files: [{ path: /srv/shop.db }]';
const onZfs = 'kind: lxc, storage: tank';
const onThin = 'kind: lxc, storage: thin';
const withBackup = 'all: { snapshot: if-possible, backup: usb }';
const withoutBackup = 'all: { snapshot: if-possible }';
const step = (name: string): string => `guests/ct 120 (shop)/${name}`;
const unreadable = `{ when: ${step('snapshot')} done, call: lies, times: 9, command: cat /proc/mounts, says: "" }`;

async function run({ guest = onZfs, inside = sqlite, services = '', patch = withBackup, fault = '' }: Trial): Promise<string> {
  const { log } = await runInlineScenario(`
intent: A rollback must save what it discards
world: empty
nodes: { pve1: {} }
due: []
storages: { tank: { type: zfspool, content: 'images,rootdir' }, thin: { type: lvmthin, content: 'images,rootdir' }, usb: { type: dir, content: backup } }
guests:
  120:
    { name: shop, on: pve1, tags: [web], ${guest},
      inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-4 }], failing: [nginx], services: [${services}], ${inside} } }
config: { guests: { patch: { ${patch} } } }
do: [${fault}]
expect: { run: finished, guests: { 120: { running: true } } }
`);
  return log.join('\n');
}

const rolledBack: readonly (readonly [string, Trial, RegExp])[] = [
  [
    'a container on LVM-thin gets a second snapshot',
    { guest: onThin },
    /lvcreate -kn -prw -n saved-120-rootfs -s pve\/snap_\S+-saved; mount --mkdir -o nosuid,nodev,nosymfollow /,
  ],
  [
    'the copy of a VM on LVM-thin takes no room, and has no network',
    { guest: 'storage: thin, config: { agent: "1" }' },
    /qm clone 120 NEW_VMID --snapname \S+-saved --full 0; qm set .* --delete net0/,
  ],
  [
    'the full copy of a VM comes with its size and the free space',
    { guest: 'storage: shared, disk: 290GiB, config: { agent: "1" }' },
    /takes up to 290 GiB of space on shared \(\d+ GiB were free\), and a full storage stops its guests.*qm clone 120 NEW_VMID \S+ \S+ --full 1/,
  ],
  [
    'a database on ZFS is backed up',
    {},
    /GiB of space on tank .*pct restore NEW_VMID usb:backup\/\S+ --storage tank; pct set .*; pct mount NEW_VMID; findmnt .*nosymfollow;/,
  ],
  ['an idle database is backed up', { inside: 'database-files: [{ path: /srv/shop.db, age: 2h }]' }, /pct restore NEW_VMID/],
  ['an idle database needs no backup', { inside: 'database-files: [{ path: /srv/a.db, age: 2h }]', patch: withoutBackup }, /not saved/],
  ['a guest without a database is backed up too', { inside: '' }, /pct restore NEW_VMID/],
  ['an unreadable guest had no database', { inside: '', patch: withoutBackup, fault: unreadable }, /not saved/],
  ['its own entry waives the save', { patch: 'shop: { snapshot: true }' }, /not saved, because .* has no backup setting/],
  [
    'its own entry covers a server',
    { services: 'mariadb.service', patch: 'shop: { snapshot: true, backup: usb }' },
    /pct restore NEW_VMID/,
  ],
  [
    'its own entry waives a backup that fails',
    { patch: 'shop: { snapshot: true, backup: usb }', fault: `{ when: ${step('snapshot')} done, guest: 120, next-backup: fails }` },
    /not saved, because its backup failed/,
  ],
  [
    'proxroll is killed during the backup',
    { fault: '{ when: backup of guest 120 begins, kill: agent, restart-after: 5s }' },
    /pct restore NEW_VMID/,
  ],
];

for (const [title, trial, expected] of rolledBack)
  test(`rolls back: ${title}`, async () => {
    const log = await run(trial);
    assert.match(log, /was rolled back to its snapshot and works again/);
    assert.match(log, expected);
  });

const backup = (fault: string): Trial => ({ fault: `{ when: ${step('snapshot')} done, guest: 120, next-backup: ${fault} }` });

const leftToOwner: readonly (readonly [string, Trial, RegExp])[] = [
  ['a database server in a group', { guest: onThin, services: 'mariadb.service' }, /runs a database, so its rollback is left to you/],
  ['a broker with a tag', { services: 'rabbitmq-server.service', patch: '"tag:web": { snapshot: true }' }, /runs a message broker/],
  ['a server with a suggested line', { services: 'mariadb.service', patch: 'shop: { snapshot: if-possible }' }, /runs a database/],
  ['unsaved writes with a suggested line', { patch: '120: { name: shop, snapshot: if-possible }' }, /that cannot be saved/],
  ['no backup storage', { patch: withoutBackup }, /it has written to \/srv\/shop.db, and that cannot be saved/],
  ['an unreadable guest had a database', { patch: withoutBackup, fault: unreadable }, /it may have written to a database file/],
  ['the backup hangs', backup('hangs'), /its backup did not finish within 10/],
  ['the backup of a guest without a database is too slow', { ...backup('hangs'), inside: '' }, /its backup did not finish within 10/],
  ['the backup is killed', backup('is-killed'), /its backup failed/],
  ['the backup vanishes', backup('vanishes'), /storage usb lists no new backup/],
  [
    'somebody starts it after the save',
    { guest: onThin, fault: `{ when: ${step('save-state')} done, person: starts-guest, guest: 120 }` },
    /it has been started again, and what it has written since is not saved/,
  ],
];

for (const [title, trial, expected] of leftToOwner)
  test(`leaves the rollback to the owner: ${title}`, async () => {
    const log = await run(trial);
    assert.doesNotMatch(log, /roll-back: done/);
    assert.match(log, expected);
  });

for (const guest of [onThin, onZfs])
  test(`a power cut during the save leaves the guest running (${guest})`, async () => {
    const fault = `{ when: +4s after ${step('save-state')} started, node: pve1, does: power-cycles }`;
    assert.match(await run({ guest: `${guest}, on-boot: true`, fault }), /was not rolled back automatically/);
  });

test('the suggestion, the plan and the rehearsal know which rollbacks are limited', async () => {
  const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2' }];
  const buildGuest = (name: string) =>
    ({ kind: 'lxc', name, on: 'pve1', storage: 'tank', inside: { pending, services: [`${name}.service`] } }) as const;
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {} },
      storages: { tank: { type: 'zfspool', content: 'images,rootdir' } },
      guests: { 110: buildGuest('rabbitmq'), 111: buildGuest('shop') },
    },
    ownNode: 'pve1',
    config: 'guests.patch: { type:ct: { snapshot: if-possible } }\n',
  });
  const plan = (await program.calls(['plan'])).out.replaceAll(/\s+/g, ' ');
  assert.match(plan, /rollback by hand, because it runs a message broker .* automatic rollback, unless it writes to a database file/);
  const { exit, out, err } = await program.calls(['rehearse']);
  assert.equal(exit, 0, out + err);
  program.config = '';
  assert.match((await program.calls(['config', 'suggest'])).out, /snapshot: keep.*# message broker/);
});
