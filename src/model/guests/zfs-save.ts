/**
 * On ZFS, a rollback saves only what was written since the snapshot to which it returns: one `zfs send` stream for each volume. The
 * streams are files in a dataset of their own, beside the volume. They can be read only together with that snapshot.
 */
import { z } from 'zod';

/** The snapshot up to which the streams reach. It exists only while they are written. */
export const zfsSaveSnapshot = 'proxroll-save';

export const zfsSaveRoot = '/var/lib/proxroll-saves';

const volumeSchema = z.object({ key: z.string(), storage: z.string(), dataset: z.string() });
export type ZfsSavedVolume = Readonly<z.infer<typeof volumeSchema>>;

const partSchema = z.object({ from: z.string(), node: z.string() });

export const zfsSaveSchema = z.object({
  volumes: z.array(volumeSchema).readonly(),
  /**
   * The streams of each volume, oldest first, with the snapshot at which each begins and the node that has its file. A save gets a
   * further part at its front when a later rollback has to delete the snapshot that it needs.
   */
  parts: z.tuple([partSchema], partSchema).readonly(),
});
export type ZfsSave = Readonly<z.infer<typeof zfsSaveSchema>>;

export function getZfsSaveName(vmid: number, run: string): string {
  return `proxroll-save-${vmid}-${run}`;
}

/** Returns the guest's snapshot without which the save cannot be read. */
export function getZfsSaveBase({ parts }: ZfsSave): string {
  return parts[0].from;
}

export function getParentDataset(dataset: string): string {
  return dataset.slice(0, dataset.lastIndexOf('/'));
}

export function getZfsStreamPath(name: string, dataset: string, from: string): string {
  const parent = getParentDataset(dataset);
  return `${zfsSaveRoot}/${parent}/${name}${dataset.slice(parent.length)}@${from}`;
}

/** Lists the datasets below which the save has one of its own. */
export function listZfsSaveParents({ volumes }: ZfsSave): readonly string[] {
  return [...new Set(volumes.map(({ dataset }) => getParentDataset(dataset)))];
}

export function listZfsSaveNodes({ parts }: ZfsSave): readonly string[] {
  return [...new Set(parts.map(({ node }) => node))];
}
