/** Reads the errors that the kernel has logged since the boot. */
import { mapQueryResult, type QueryResult } from '../../../../model/query-result.ts';
import { redactLikelySecrets } from '../../../../model/text/redact.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, type Query } from '../../../../clients/core/query.ts';

/**
 * At most this many of the newest kernel errors are read. The limit is high so that months of repeated errors do not push out the errors
 * logged at boot, which would then look new after the next boot.
 */
const maxLines = 5_000;

/**
 * Reads the distinct kernel messages of the current boot with priority `err` or worse. Numbers are replaced by `#`, because they differ
 * between boots. Source: `man journalctl`.
 *
 * @throws CommandFailedError
 */
export const kernelErrorsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.journal,
    'journalctl',
    '--dmesg',
    '--boot',
    '--priority=err',
    '--output=cat',
    '--quiet',
    '--no-pager',
    `--lines=${maxLines}`,
  ),
  parseKernelErrors,
);

/** Since util-linux 2.40, dmesg prefixes each message with its thread or CPU. The journal never does. */
const callerPrefix = /^\[ *[TC]\d+\] /gm;

/**
 * Reads the kernel messages with priority `err` or worse from the kernel's ring buffer. Source: `man dmesg`.
 *
 * @throws CommandFailedError
 */
export const dmesgErrorsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.journal, 'dmesg', '--kernel', '--notime', '--level=emerg,alert,crit,err'),
  (text) => parseKernelErrors(text.replace(callerPrefix, '')),
);

/**
 * Merges the kernel errors from the journal and the ring buffer, because either one may have dropped the messages from the boot.
 *
 * @returns The errors from both sources, or only those from the journal if the ring buffer is unreadable.
 */
export function mergeKernelErrors(
  journal: QueryResult<readonly string[]>,
  buffer: QueryResult<readonly string[]>,
): QueryResult<readonly string[]> {
  return mapQueryResult(journal, (errors) => (buffer.known ? [...new Set([...buffer.value, ...errors])] : errors));
}

function parseKernelErrors(text: string): readonly string[] {
  return [...new Set(nonEmptyLines(redactLikelySecrets(text)).map(maskNumbersInKernelMessage))];
}

/**
 * Matches PCI and MAC addresses such as `0000:af:00.0`. A `#` is accepted in place of a number, because older proxroll releases stored
 * messages in which some numbers had already been replaced by `#`.
 */
const hardwareAddress = /(?<![\w#])(?:[0-9a-f]{1,4}|#)(?:[:.](?:[0-9a-f]{1,4}|#))+(?![\w#])/gi;

/** Replaces the numbers in a message with `#`. Applying it twice gives the same result. */
export function maskNumbersInKernelMessage(line: string): string {
  return line
    .trim()
    .replace(hardwareAddress, (parts) => (/[\d#]/.test(parts) ? parts.replace(/[^:.]+/g, '#') : parts))
    .replace(/\b0x[0-9a-f]+\b/gi, '#')
    .replace(/\b(?=[a-f]*\d)[0-9a-f]+\b/gi, '#')
    .slice(0, 300);
}
