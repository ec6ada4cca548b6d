/**
 * Reads LVM thin pools and their volumes. Proxmox VE broadcasts only a pool's data usage. Source: `man lvs` and `man lvmconfig`, recorded
 * with LVM 2.03.16 and 2.03.31.
 */
import { z } from 'zod';
import { assertNotCliOption, CommandFailedError, commandTimeoutsMs, mutatingCommand, readOnlyCommand } from '../core/command.ts';
import { parseJsonOutput } from '../core/lenient-json.ts';
import { matchOutputOrThrow, rawQuery, textQuery, type Query } from '../core/query.ts';
import { getThinSnapshotVolume, type ThinPoolUsage } from '../../model/storage/thin-pool.ts';
import type { CommandResult, ShellCommand } from '../../ports/shell.ts';

const logSchema = z.object({ log: z.array(z.object({ log_type: z.string(), log_message: z.string() })) });

/** LVM 2.03.31 reports its errors in the JSON, and prints nothing to stderr. */
function withLoggedErrors(result: CommandResult): CommandResult {
  let report: unknown;
  try {
    report = JSON.parse(result.stdout);
  } catch {
    return result;
  }
  const errors = (logSchema.safeParse(report).data?.log ?? []).filter(({ log_type }) => log_type === 'error');
  return errors.length === 0 ? result : { ...result, stderr: errors.map(({ log_message }) => log_message).join('\n') };
}

const byteOptions = ['--units', 'b', '--nosuffix'];

/** @param convert - Gets the rows of the report, and a function that creates the error for a state in which LVM has no answer. */
function lvsQuery<Shape extends z.ZodRawShape, T>(
  name: string,
  options: readonly string[],
  columns: z.ZodObject<Shape>,
  convert: (rows: readonly z.infer<z.ZodObject<Shape>>[], fail: (why: string) => Error) => T,
): Query<T> {
  const selection = ['--options', Object.keys(columns.shape).join(','), '--', name];
  const command = readOnlyCommand(commandTimeoutsMs.guestTool, 'lvs', '--reportformat', 'json', ...options, ...selection);
  const schema = z.object({ report: z.tuple([z.object({ lv: z.array(columns) })]) });
  const query = rawQuery(command, (result, source) => {
    if (result.exitCode !== 0) throw new CommandFailedError(source.host, command.argv, withLoggedErrors(result));
    const fail = (why: string): Error => new CommandFailedError(source.host, command.argv, { ...result, stderr: why });
    return convert(parseJsonOutput(schema, result.stdout, source).report[0].lv, fail);
  });
  return { ...query, keepsLongLines: true };
}

const numberSchema = z
  .string()
  .regex(/^\d{1,20}(\.\d{1,6})?$/)
  .transform(Number);
/** The percentages of a pool that is inactive or has failed are empty. */
const percentSchema = z.union([numberSchema, z.literal('')]);
const usageColumns = z.object({
  lv_size: numberSchema,
  data_percent: percentSchema,
  metadata_percent: percentSchema,
  lv_health_status: z.string().max(100),
});

/** @param name The pool as `VOLUME_GROUP/NAME`. */
export function thinPoolUsageQuery(name: string): Query<ThinPoolUsage> {
  return lvsQuery(name, byteOptions, usageColumns, ([pool], fail) => {
    if (pool === undefined) throw fail(`LVM does not list ${name}`);
    const { lv_size: sizeBytes, data_percent: dataPercent, metadata_percent: metadataPercent, lv_health_status: health } = pool;
    if (dataPercent !== '' && metadataPercent !== '')
      return { name, freeBytes: Math.max(0, Math.floor((sizeBytes * (100 - dataPercent)) / 100)), metadataPercent, health };
    if (health === '') throw fail(`thin pool ${name} is not active`);
    return { name, freeBytes: 0, metadataPercent: 0, health };
  });
}

/** Reads how much of its pool a volume takes. LVM does not know that for an inactive one. */
export function thinVolumeUsageQuery(name: string): Query<number | undefined> {
  return lvsQuery(name, byteOptions, usageColumns.pick({ lv_size: true, data_percent: true }), ([volume]) =>
    volume === undefined || volume.data_percent === '' ? undefined : Math.ceil((volume.lv_size * volume.data_percent) / 100),
  );
}

const profileSchema = z.string().regex(/^([\w+.][\w+.-]{0,126})?$/);
const layoutColumns = z.object({
  lv_size: numberSchema,
  lv_metadata_size: numberSchema,
  lv_profile: profileSchema,
  vg_profile: profileSchema,
});

export interface ThinPoolLayout {
  readonly sizeBytes: number;
  readonly metadataBytes: number;
  /** The profile that overrides lvm.conf for this pool. */
  readonly profile: string | undefined;
}

export function thinPoolLayoutQuery(name: string): Query<ThinPoolLayout> {
  return lvsQuery(name, byteOptions, layoutColumns, ([pool], fail) => {
    if (pool === undefined) throw fail(`LVM does not list ${name}`);
    return { sizeBytes: pool.lv_size, metadataBytes: pool.lv_metadata_size, profile: pool.lv_profile || pool.vg_profile || undefined };
  });
}

/** Reads `thin_pool_autoextend_threshold`, in percent. It is 100 unless the administrator has set it. */
export function thinPoolThresholdQuery(profile: string | undefined): Query<number> {
  const options = profile === undefined ? [] : ['--mergedconfig', '--metadataprofile', assertNotCliOption(profile)];
  const setting = 'activation/thin_pool_autoextend_threshold';
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'lvmconfig', '--typeconfig', 'full', ...options, setting), (text, source) =>
    Math.min(100, Number(matchOutputOrThrow(text, /^thin_pool_autoextend_threshold=(\d{1,9})$/m, 'the threshold', source)[0])),
  );
}

/** Lists the names of all volumes in a volume group, including its snapshots. */
export function logicalVolumesQuery(group: string): Query<readonly string[]> {
  return lvsQuery(group, [], z.object({ lv_name: z.string().max(200) }), (rows) => rows.map(({ lv_name }) => lv_name));
}

/**
 * Builds the second half of a rollback on LVM-thin, which creates the disk from its snapshot. Source: `volume_snapshot_rollback` in
 * PVE::Storage::LvmThinPlugin.
 *
 * @param disk The disk as `VOLUME_GROUP/NAME`.
 */
export function recreateThinVolumeCommand(disk: string, snapshot: string): ShellCommand {
  const { name, snapshotPath } = getThinSnapshotVolume(assertNotCliOption(disk), snapshot);
  return mutatingCommand(commandTimeoutsMs.guestTool, 'lvcreate', '-kn', '-n', assertNotCliOption(name), '-s', snapshotPath);
}

/**
 * Lists the thin pools that have begun to fail writes in the last seconds, each as `MAJOR:MINOR`. A full pool first queues the writes, by
 * default for a minute, and loses none if it gets space in that time. Recorded with Linux 6.12.
 */
export function overflowedThinPoolsQuery(lastS: number): Query<readonly string[]> {
  const filter = ['--dmesg', `--since=-${Math.ceil(lastS)}s`, '--grep=out-of-data-space'];
  const command = readOnlyCommand(commandTimeoutsMs.journal, 'journalctl', ...filter, '--output=cat', '--quiet', '--no-pager');
  return rawQuery(command, ({ exitCode, stdout }, _source, fail) => {
    // Like grep, journalctl exits with 1 if nothing matches.
    if (exitCode > 1) throw fail();
    return [...new Set(stdout.match(/(?<=^device-mapper: thin: )\d+:\d+(?=: switching pool to out-of-data-space \(error IO\) mode$)/gm))];
  });
}

/** Names the pool with this device number as `VOLUME_GROUP/NAME`. The name of its device doubles each hyphen in those two. */
export function thinPoolOfDeviceQuery(device: string): Query<string> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', `/sys/dev/block/${device}/dm/name`), (text, source) =>
    matchOutputOrThrow(text.trim(), /^((?:[^-]|--){1,127})-((?:[^-]|--){1,127})(?:-tpool)?$/, 'a thin pool', source)
      .join('/')
      .replaceAll('--', '-'),
  );
}
