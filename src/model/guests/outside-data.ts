/** Finds the data that a guest keeps outside its own volumes. A rollback would reset only the other half of its application. */
import type { GuestFacts } from './guest.ts';

/** A network share or a folder of the node that is mounted inside a machine, or is mounted on demand. */
export interface MountedShare {
  /** For virtiofs, this is the ID of the directory mapping. */
  readonly source: string;
  readonly path: string;
  readonly isWritable: boolean;
}

/** Lists the node's folders that a container can write to. Device nodes and the system's own folders hold no data. */
export function listWritableHostFolders({ config }: GuestFacts): readonly string[] {
  if (!config.known) return [];
  const { volumes, needs = [] } = config.value;
  return [
    ...volumes.flatMap(({ use, volume, isReadOnly }) => (use === 'bind-mount' && isReadOnly !== true ? volume : [])),
    ...needs.flatMap(({ kind, path, isReadOnly }) => (kind === 'data' && isReadOnly !== true ? path : [])),
  ];
}

/** A VM's configuration cannot make a directory mapping read-only, so it counts unless the VM is seen to mount it that way. */
export function listOutsideData(guest: GuestFacts, shares: readonly MountedShare[]): readonly string[] {
  const mappings = (guest.config.known ? (guest.config.value.mapped ?? []) : []).filter(({ kind }) => kind === 'dir');
  return [
    ...new Set([
      ...listWritableHostFolders(guest),
      ...shares.flatMap(({ path, isWritable }) => (isWritable ? path : [])),
      ...mappings.flatMap(({ key, mapping }) => (shares.some(({ source }) => source === mapping) ? [] : `${key} (${mapping})`)),
    ]),
  ];
}
