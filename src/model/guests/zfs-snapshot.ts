/** A snapshot or bookmark of one of a guest's ZFS volumes. */

export interface ZfsSnapshot {
  readonly dataset: string;
  readonly name: string;
  /** True if the guest's configuration lists it, so that it must be deleted through Proxmox VE. */
  readonly isInConfig: boolean;
  /** The transaction group in which it was created. A bookmark has that of its snapshot. */
  readonly transaction?: string;
  readonly isBookmark?: true;
  readonly isHeld?: true;
  /** The tags of its holds, if they could be read. */
  readonly holds?: readonly string[];
  readonly clones?: readonly string[];
}

export function formatZfsSnapshot({ dataset, name, isBookmark }: Pick<ZfsSnapshot, 'dataset' | 'name' | 'isBookmark'>): string {
  return `${dataset}${isBookmark === true ? '#' : '@'}${name}`;
}

export function isZfsSnapshotNamed({ name, isBookmark }: Pick<ZfsSnapshot, 'name' | 'isBookmark'>, wanted: string): boolean {
  return name === wanted && isBookmark !== true;
}
