/**
 * Reads a node's boots from its system journal, and how each of them ended. Debian 13 has no wtmp, so `last` cannot be used.
 * Sources: `man journalctl`, systemd's `sd-messages.h`, and the recordings in `test/recorded/journal/`.
 */
import { z } from 'zod';
import { commandTimeoutsMs, readOnlyCommand, type HostShell } from '../../../../clients/core/command.ts';
import { jsonQuery, parseJsonOutput } from '../../../../clients/core/lenient-json.ts';
import { matchOutputOrThrow, nonEmptyLines, rawQuery, runQueries, textQuery, type Query } from '../../../../clients/core/query.ts';
import type { BootHistory, JournaledBoot } from '../../../../model/kernels/boot-history.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { combineQueryResults, mapQueryResult, type QueryResult } from '../../../../model/query-result.ts';
import type { ShellCommand } from '../../../../ports/shell.ts';

const maxBoots = 250;

const messageIds = {
  journalStarted: 'f77379a8490b408bbe5f6940505a777b',
  journalStopped: 'd93fb3c9c24d451a97cea615ce59c00b',
  shutdownRequested: '98268866d1d54a499c4e98921d93bc40',
} as const;

function journalctl(...args: readonly string[]): ShellCommand {
  return readOnlyCommand(commandTimeoutsMs.journal, 'journalctl', '--system', '--output=json', '--quiet', '--no-pager', ...args);
}

/** The journal prints boot ids without the dashes that the kernel uses. */
const bootIdSchema = z
  .string()
  .regex(/^[0-9a-f]{32}$/)
  .transform((id) => id.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'));

/** systemd 252 cannot limit this list. Its times are in microseconds. */
export const journalBootsQuery: Query<readonly Omit<JournaledBoot, 'kernel' | 'ending'>[]> = jsonQuery(
  journalctl('--list-boots'),
  z.array(z.object({ boot_id: bootIdSchema, first_entry: z.number(), last_entry: z.number() })),
  (boots) =>
    boots.slice(-maxBoots).map((boot) => ({
      bootId: boot.boot_id,
      firstEntryMs: Math.floor(boot.first_entry / 1000),
      lastEntryMs: Math.floor(boot.last_entry / 1000),
    })),
);

/** The journal prints the uptime of each entry in microseconds, whichever fields are selected. */
const markerSchema = z.object({
  _BOOT_ID: bootIdSchema,
  MESSAGE_ID: z.string().optional(),
  __MONOTONIC_TIMESTAMP: z.string().regex(/^\d{1,16}$/),
});

type BootEnding = Pick<JournaledBoot, 'ending' | 'finalUptimeMs'>;

function toBootEnding({ MESSAGE_ID: id, __MONOTONIC_TIMESTAMP: uptimeUs }: z.infer<typeof markerSchema>): BootEnding {
  return id === messageIds.journalStarted
    ? { ending: 'abrupt' }
    : { ending: 'orderly', finalUptimeMs: Math.floor(Number(uptimeUs) / 1000) };
}

/**
 * Reads how each boot ended. The last marker decides, because the journal starts again after a soft reboot or an upgrade of systemd.
 * Each sign of a shutdown can be missing: `systemctl reboot --force` bypasses logind, and a separate `/var` is unmounted early.
 */
export const bootEndingsQuery: Query<ReadonlyMap<string, BootEnding>> = textQuery(
  journalctl(
    '--output-fields=MESSAGE_ID',
    `--lines=${maxBoots * 6}`,
    ...['_TRANSPORT=driver', `MESSAGE_ID=${messageIds.journalStarted}`, `MESSAGE_ID=${messageIds.journalStopped}`],
    ...['+', '_UID=0', `MESSAGE_ID=${messageIds.shutdownRequested}`],
    ...['+', '_PID=1', 'UNIT=shutdown.target'],
  ),
  (text, source) =>
    new Map(
      nonEmptyLines(text)
        .map((line) => parseJsonOutput(markerSchema, line, source))
        .map((marker) => [marker._BOOT_ID, toBootEnding(marker)]),
    ),
);

const bannerSchema = z.object({ _BOOT_ID: bootIdSchema, MESSAGE: z.string().regex(/^Linux version \S/) });

/** Reads each boot's kernel from its first message. The match on the timestamp uses the journal's index, which `--grep` does not. */
export const bootKernelsQuery: Query<ReadonlyMap<string, string>> = rawQuery(
  journalctl(
    ...['--output-fields=MESSAGE', '--reverse', `--lines=${maxBoots}`, '--grep=^Linux version '],
    ...['_TRANSPORT=kernel', '_SOURCE_MONOTONIC_TIMESTAMP=0'],
  ),
  ({ exitCode, stdout, stderr }, source, fail) => {
    // Like grep, journalctl exits with 1 if nothing matches.
    if (exitCode !== 0 && !(exitCode === 1 && stdout === '' && stderr === '')) throw fail();
    const banners = nonEmptyLines(stdout).map((line) => parseJsonOutput(bannerSchema, line, source));
    return new Map(banners.map(({ _BOOT_ID, MESSAGE }) => [_BOOT_ID, MESSAGE.split(' ')[2] ?? '']));
  },
);

/** Reads the milliseconds from the last reset to the kernel's start. Firmware that does not report them, such as a BIOS, gives 0. */
export const firmwareDurationQuery: Query<number> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', '--property=FirmwareTimestampMonotonic'),
  (text, source) =>
    Number(matchOutputOrThrow(text, /^FirmwareTimestampMonotonic=(\d{1,15})$/m, 'FirmwareTimestampMonotonic', source)[0]) / 1000,
);

/** @throws ShellError if the node does not respond at all. */
export async function readBootHistory(hostShell: HostShell): Promise<QueryResult<BootHistory>> {
  const results = await runQueries(hostShell, { boots: journalBootsQuery, endings: bootEndingsQuery, kernels: bootKernelsQuery });
  return mapQueryResult(combineQueryResults(results), ({ boots, endings, kernels }) =>
    boots.map((boot) => ({
      ...boot,
      ...omitUndefined({ kernel: kernels.get(boot.bootId) }),
      ...(endings.get(boot.bootId) ?? { ending: 'unknown' }),
    })),
  );
}
