/** The web UI's root helper runs a rollback as root, so it must demand what Proxmox VE would demand of the account. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { parseWebUiActionResult } from '../../../src/web/page-actions.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';
import { administrator, type Acl } from '../fake-proxmox-login.ts';

type Rights = readonly (readonly [path: string, privilege: string])[];

const everyRollback: Rights = ['VM.Audit', 'VM.PowerMgmt'].map((privilege) => ['/vms/110', privilege]);
const goBack: Rights = [['/vms/110', 'VM.Snapshot.Rollback']];
const saveByBackup: Rights = [
  ['/vms/110', 'VM.Backup'],
  ['/storage/usb', 'Datastore.AllocateSpace'],
  ['/storage/usb', 'Datastore.Allocate'],
];
const restore: Rights = [
  ...goBack,
  ...saveByBackup,
  ['/storage/zfs', 'Datastore.AllocateSpace'],
  ['/sdn/zones/localnetwork/vmbr0', 'SDN.Use'],
];

function toAcl(rights: Rights): Acl {
  const acl: Record<string, Record<string, 0>> = {};
  for (const [path, privilege] of rights) (acl[path] ??= {})[privilege] = 0;
  return acl;
}

async function patchOvernight(spec: Partial<GuestSpec>, snapshot: string) {
  const guests = { 110: buildContainer('films', { pending: [securityFix] }, spec) };
  const site = await NightlySite.create(
    guests,
    `guests.patch: { all: { snapshot: ${snapshot}, backup: usb } }\nkeep_snapshot_days: 3`,
    'targets: 110',
    [],
    {
      storages: { thin: { type: 'lvmthin', content: 'images,rootdir' } },
    },
  );
  await site.passNights();
  const { program } = site;
  const planned = parseWebUiActionResult(
    JSON.stringify(await program.wishes({ wish: 'plan-rollback', target: '110' }, { '/': administrator }, 'root@pam')),
  );
  const preview = ('said' in planned ? planned.rollback : undefined) ?? assert.fail(JSON.stringify(planned));
  const action = { wish: 'rollback', target: '110', plan: preview.plan, snapshot: preview.snapshot } as const;
  return { program, start: async (acl: Acl, name = 'owner@pve') => JSON.stringify(await program.wishes(action, acl, name)) };
}

const mixedStorages = { config: { mp0: 'thin:vm-110-disk-1,mp=/srv,backup=1,size=1G' } };
const cases: readonly (readonly [title: string, spec: Partial<GuestSpec>, snapshot: string, rights: Rights])[] = [
  ['a rollback that saves a snapshot', { storage: 'thin' }, 'true', [['/vms/110', 'VM.Snapshot']]],
  ['a rollback that saves on ZFS', {}, 'true', [['/vms/110', 'VM.Snapshot']]],
  ['a rollback that saves a backup', mixedStorages, 'true', [...goBack, ...saveByBackup]],
  ['a rollback under HA', { ...mixedStorages, ha: {} }, 'true', [...goBack, ...saveByBackup, ['/', 'Sys.Console']]],
  ['a restore', {}, 'false', restore],
  ['the restore of a privileged container', { config: { unprivileged: '0' } }, 'false', [...restore, ['/', 'Sys.Modify']]],
];
for (const [title, spec, snapshot, more] of cases)
  test(`${title} needs each of its rights, and no other`, async () => {
    const { program, start } = await patchOvernight(spec, snapshot);
    const rights = [...everyRollback, ...more];
    for (const right of rights)
      assert.match(await start(toAcl(rights.filter((other) => other !== right))), new RegExp(`does not have permission.*${right[1]}`));
    assert.match(await start(toAcl(rights)), /The rollback is starting/);
    assert.equal(await program.ends(), 0);
    assert.equal(program.world.guest(110).inside?.apt.installed.get('libexpat1'), '2.7.1-2');
  });

for (const [key, value] of [
  ['mp0', '/mnt/media,mp=/media'],
  ['lxc.apparmor.profile', 'unconfined'],
] as const)
  test(`only root@pam restores a container with ${key}`, async () => {
    const { program, start } = await patchOvernight({ config: { [key]: value } }, 'false');
    assert.match(await start(toAcl([...everyRollback, ...restore])), new RegExp(`requires root@pam, .* with ${key}`));
    assert.match(await start({ '/': administrator }, 'root@pam'), /The rollback is starting/);
    assert.equal(await program.ends(), 0);
  });
