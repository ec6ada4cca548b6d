/** Whole runs in which an update breaks a guest that holds data. The invariants check that no write falls between a save and its rollback. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

interface Trial {
  readonly guest?: string;
  readonly services?: string;
  readonly patch?: string;
  readonly fault?: string;
}

/** With volumes on both ZFS and LVM-thin, only a backup can save a guest. */
const onBoth = "kind: lxc, storage: tank, config: { mp0: 'thin:vm-120-disk-1,mp=/srv,backup=1,size=1G' }";
const onThin = 'kind: lxc, storage: thin';
const withBackup = 'all: { snapshot: if-possible, backup: usb }';
const withoutBackup = 'all: { snapshot: if-possible }';
const step = (name: string): string => `guests/ct 120 (shop)/${name}`;

async function run({ guest = onBoth, services = '', patch = withBackup, fault = '' }: Trial): Promise<string> {
  const { log } = await runInlineScenario(`
intent: A rollback must save what it discards
world: empty
nodes: { pve1: {} }
due: []
storages: { tank: { type: zfspool, content: 'images,rootdir' }, thin: { type: lvmthin, content: 'images,rootdir' }, usb: { type: dir, content: backup } }
guests:
  120:
    { name: shop, on: pve1, tags: [web], ${guest},
      inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-4 }], failing: [nginx], services: [${services}] } }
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
    'a guest on two kinds of storage is backed up',
    {},
    /GiB of space on .*pct restore NEW_VMID usb:backup\/\S+ --storage tank.*; pct set .*; pct mount NEW_VMID; findmnt .*nosymfollow;/,
  ],
  [
    'its own entry covers a server',
    { services: 'mariadb.service', patch: 'shop: { snapshot: true, backup: usb }' },
    /pct restore NEW_VMID/,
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
  ['a database server in a group', { guest: onThin, services: 'mariadb.service' }, /left to you, because it runs a database/],
  ['a broker with a tag', { services: 'rabbitmq-server.service', patch: '"tag:web": { snapshot: true }' }, /runs a message broker/],
  ['a server with a suggested line', { services: 'mariadb.service', patch: 'shop: { snapshot: if-possible }' }, /runs a database/],
  ['no backup storage', { patch: withoutBackup }, /left to you, because it cannot be saved first .* has no backup setting/],
  ['no backup storage, with its own entry', { patch: 'shop: { snapshot: true }' }, /left to you, because it cannot be saved/],
  [
    'the backup fails, with its own entry',
    { ...backup('fails'), patch: 'shop: { snapshot: true, backup: usb }' },
    /its backup failed.*--no-save/,
  ],
  ['the backup hangs', backup('hangs'), /its backup did not finish within 10/],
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

for (const guest of [onThin, onBoth])
  test(`a power cut during the save leaves the guest running (${guest})`, async () => {
    const fault = `{ when: +4s after ${step('save-state')} started, node: pve1, does: power-cycles }`;
    assert.match(await run({ guest: `${guest}, on-boot: true`, fault }), /was not rolled back automatically/);
  });

test('the suggestion, the plan and the rehearsal know which rollbacks are limited', async () => {
  const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2' }];
  const buildGuest = (vmid: number, name: string) =>
    ({
      kind: 'lxc',
      name,
      on: 'pve1',
      storage: 'tank',
      config: { mp0: `thin:vm-${vmid}-disk-1,mp=/srv,size=1G` },
      inside: { pending, services: [`${name}.service`] },
    }) as const;
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {} },
      storages: { tank: { type: 'zfspool', content: 'images,rootdir' }, thin: { type: 'lvmthin', content: 'images,rootdir' } },
      guests: { 110: buildGuest(110, 'rabbitmq'), 111: buildGuest(111, 'shop') },
    },
    ownNode: 'pve1',
    config: 'guests.patch: { type:ct: { snapshot: if-possible } }\n',
  });
  const plan = (await program.calls(['plan'])).out.replaceAll(/\s+/g, ' ');
  assert.match(plan, /rollback by hand, because it runs a message broker .* rollback by hand, because it cannot be saved first/);
  const { exit, out, err } = await program.calls(['rehearse']);
  assert.equal(exit, 0, out + err);
  program.config = '';
  assert.match((await program.calls(['config', 'suggest'])).out, /snapshot: keep.*# message broker/);
});
