/** Reads the volumes of a GlusterFS server and the self-heal state of their bricks. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, textQuery, type Query } from '../../../../clients/core/query.ts';
import type { VolumeMember } from '../../../../model/storage/storage-redundancy.ts';

export interface GlusterVolume {
  readonly name: string;
  /** True for replicated and dispersed volumes. Other types have no self-heal state. */
  readonly isRedundant: boolean;
}

/**
 * Lists the volumes that are started.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const glusterVolumesQuery: Query<readonly GlusterVolume[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.storageRedundancy, 'gluster', '--mode=script', 'volume', 'info'),
  (stdout, source) => {
    if (stdout.trim() === 'No volumes present') return [];
    const sections = stdout.split(/^Volume Name: /m).slice(1);
    if (sections.length === 0) throw createUnparsableOutputError(source, 'the GlusterFS volumes', stdout);
    return sections.flatMap((section) => {
      const name = /^(\w[\w.-]*)\n/.exec(section)?.[1];
      const [type, status] = [getField(section, 'Type'), getField(section, 'Status')];
      if (name === undefined || type === undefined || status === undefined)
        throw createUnparsableOutputError(source, 'a GlusterFS volume', section);
      return status === 'Started' ? [{ name, isRedundant: /Replicate|Disperse/.test(type) }] : [];
    });
  },
);

/**
 * Lists the bricks of a replicated or dispersed volume. Entries that need healing are counted on the bricks that hold the good copy, not on
 * the brick that was away.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export function glusterBricksQuery(volume: string): Query<readonly VolumeMember[]> {
  return textQuery(
    readOnlyCommand(
      commandTimeoutsMs.storageRedundancy,
      'gluster',
      '--mode=script',
      'volume',
      'heal',
      assertNotCliOption(volume),
      'info',
      'summary',
    ),
    (stdout, source) => {
      const sections = stdout.split(/^Brick /m).slice(1);
      if (sections.length === 0) throw createUnparsableOutputError(source, 'the bricks', stdout);
      return sections.map((section): VolumeMember => {
        const [name = ''] = section.split('\n', 1);
        const status = getField(section, 'Status');
        if (status !== undefined && status !== 'Connected') return { name, state: 'failed', detail: status };
        const [total, splitBrain] = [getCount(section, 'Total Number of entries'), getCount(section, 'Number of entries in split-brain')];
        if (status === undefined || total === undefined || splitBrain === undefined)
          throw createUnparsableOutputError(source, 'a brick', section);
        if (splitBrain > 0) return { name, state: 'failed', detail: `entries in split-brain: ${splitBrain}` };
        return total > 0 ? { name, state: 'syncing', detail: `entries to heal: ${total}` } : { name, state: 'healthy', detail: status };
      });
    },
  );
}

function getField(section: string, label: string): string | undefined {
  const prefix = `${label}: `;
  return section
    .split('\n')
    .find((line) => line.startsWith(prefix))
    ?.slice(prefix.length);
}

function getCount(section: string, label: string): number | undefined {
  const text = getField(section, label) ?? '';
  return /^\d+$/.test(text) ? Number(text) : undefined;
}
