/**
 * Lists the rights that Proxmox VE demands for the actions in the plan of a guest's rollback, beyond those that every rollback needs.
 *
 * Source: the API methods `snapshot`, `vzdump` and `create_vm`, `check_restore_permissions` in qemu-server, and PVE::API2::HA::Resources.
 */
import type { RestoredResources } from '../../model/guests/guest-restore.ts';
import { getStepKindWithoutStage, type MachineStep } from '../../model/plan/step.ts';

export interface RequiredRight {
  readonly path: string;
  readonly privilege: string;
}

export interface RollbackRights {
  readonly rights: readonly RequiredRight[];
  /** The keys of the restored configuration that only root@pam may restore. */
  readonly rootOnlyKeys: readonly string[];
}

export function listRollbackRights(vmid: number, steps: readonly MachineStep[]): RollbackRights {
  const guest = `/vms/${vmid}`;
  const rights = steps.flatMap(({ kind, save, restores }): readonly RequiredRight[] => [
    ...(save?.kind === 'snapshot' || save?.kind === 'zfs' ? [{ path: guest, privilege: 'VM.Snapshot' }] : []),
    // The save is exempt from the storage's retention, which needs `Datastore.Allocate`.
    ...(save?.kind === 'backup' ? [{ path: guest, privilege: 'VM.Backup' }, ...onStorage(save.storage, 'AllocateSpace', 'Allocate')] : []),
    ...(restores === undefined ? [] : listRestoreRights(guest, restores)),
    ...(getStepKindWithoutStage(kind) === 'ha-off' ? [{ path: '/', privilege: 'Sys.Console' }] : []),
  ]);
  return { rights, rootOnlyKeys: steps.flatMap(({ restores }) => restores?.hostKeys ?? []) };
}

function onStorage(storage: string, ...privileges: readonly string[]): readonly RequiredRight[] {
  return privileges.map((privilege) => ({ path: `/storage/${storage}`, privilege: `Datastore.${privilege}` }));
}

function listRestoreRights(guest: string, { storages, bridges, isPrivileged }: RestoredResources): readonly RequiredRight[] {
  return [
    { path: guest, privilege: 'VM.Backup' },
    ...storages.flatMap((storage) => onStorage(storage, 'AllocateSpace')),
    // The zone of an SDN network is not known here, so it needs the right on all zones.
    ...bridges.map((name) => ({ path: /^vmbr\d/.test(name) ? `/sdn/zones/localnetwork/${name}` : '/sdn/zones', privilege: 'SDN.Use' })),
    ...(isPrivileged ? [{ path: '/', privilege: 'Sys.Modify' }] : []),
  ];
}
