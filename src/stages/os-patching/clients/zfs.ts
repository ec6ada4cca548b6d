/** Reads the snapshots, bookmarks and space of ZFS datasets, which Proxmox VE does not show. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';
import type { ZfsSnapshot } from '../../../model/guests/zfs-snapshot.ts';

/** Lists a dataset's snapshots and bookmarks, oldest first. */
export function zfsSnapshotsQuery(parent: string): Query<readonly Omit<ZfsSnapshot, 'isInConfig'>[]> {
  const options = ['-Hp', '-r', '-t', 'snapshot,bookmark', '-o', 'name,createtxg,userrefs,clones', '-s', 'createtxg'];
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'zfs', 'list', ...options, assertNotCliOption(parent)), (text, source) =>
    nonEmptyLines(text).map((line) => {
      // A property that does not apply is printed as a dash.
      const [path = '', transaction = '', holds = '', clones = ''] = line.split('\t').map((value) => (value === '-' ? '' : value));
      const [dataset, separator, name] = matchOutputOrThrow(path, /^(\w[\w.:/-]{0,255})([@#])([\w.:+ -]{1,255})$/, 'a snapshot', source);
      return {
        dataset,
        name,
        ...(transaction === '' ? {} : { transaction }),
        ...(separator === '#' ? { isBookmark: true } : {}),
        ...(Number(holds) > 0 ? { isHeld: true } : {}),
        ...(clones === '' ? {} : { clones: clones.split(',') }),
      };
    }),
  );
}

/** Lists the tags of a snapshot's holds. A tag that would need quoting in a shell fails the query, because it becomes part of a command. */
export function zfsHoldsQuery(snapshot: string): Query<readonly string[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'zfs', 'holds', '-H', assertNotCliOption(snapshot)), (text, source) =>
    nonEmptyLines(text).map((line) => matchOutputOrThrow(line, /^[^\t]+\t([\w.][\w.:+@/-]{0,255})\t/, 'a hold', source)[0]),
  );
}

function zfsBytesQuery<const Property extends string, T>(
  dataset: string,
  properties: readonly Property[],
  convert: (readBytes: (property: Property) => number) => T,
): Query<T> {
  const options = ['-Hp', '-o', 'name,property,value', properties.join(',')];
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'zfs', 'get', ...options, assertNotCliOption(dataset)), (text, source) => {
    const rows = nonEmptyLines(text).map((line) => line.split('\t'));
    return convert((property) => {
      const value = rows.find((row) => row[1] === property)?.[2] ?? '';
      if (!/^(\d{1,20}|none)$/.test(value)) throw createUnparsableOutputError(source, property, text);
      return value === 'none' ? 0 : Number(value);
    });
  });
}

/**
 * Reads the used part of a volume's reservation, which is what it has written since its last snapshot. It is 0 for a thin volume. Both a
 * snapshot and a rollback need that much free space in the pool. Source: `refreservation` in `man zfsprops`, and
 * `dsl_dataset_rollback_check` in OpenZFS.
 */
export function zfsUsedReservationQuery(dataset: string): Query<number> {
  return zfsBytesQuery(dataset, ['refreservation', 'usedbyrefreservation'], (readBytes) =>
    Math.max(0, readBytes('refreservation') - readBytes('usedbyrefreservation')),
  );
}

/** Reads how much data a volume holds before compression. */
export function zfsDataSizeQuery(dataset: string): Query<number> {
  return zfsBytesQuery(dataset, ['logicalreferenced'], (readBytes) => readBytes('logicalreferenced'));
}

/** The last few seconds of writes are not counted yet. */
export function zfsWrittenSinceQuery(dataset: string, snapshot: string): Query<number> {
  return zfsBytesQuery(dataset, [`written@${snapshot}`], (readBytes) => readBytes(`written@${snapshot}`));
}

export function zfsReservationQuery(dataset: string): Query<number> {
  return zfsBytesQuery(dataset, ['refreservation'], (readBytes) => readBytes('refreservation'));
}

export function zfsAvailableQuery(dataset: string): Query<number> {
  return zfsBytesQuery(dataset, ['available'], (readBytes) => readBytes('available'));
}

/** Reads the dataset whose key protects this one. That is `undefined` if it is not encrypted. */
export function zfsEncryptionRootQuery(dataset: string): Query<string | undefined> {
  const options = ['-H', '-o', 'value', 'encryptionroot'];
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'zfs', 'get', ...options, assertNotCliOption(dataset)), (text, source) => {
    const [root] = matchOutputOrThrow(text, /^(-|\w[\w.: /-]{0,255})\n?$/, 'an encryption root', source);
    return root === '-' ? undefined : root;
  });
}

/** Reads the state of the pool that holds a dataset, such as `ONLINE` or `SUSPENDED`. Unlike `zfs`, this works on a suspended pool. */
export function zfsPoolHealthQuery(dataset: string): Query<string> {
  const pool = assertNotCliOption(dataset.split('/')[0] ?? '');
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.guestTool, 'zpool', 'list', '-H', '-o', 'health', pool),
    (text, source) => matchOutputOrThrow(text, /^([A-Z]{1,20})\n?$/, "the pool's state", source)[0],
  );
}
