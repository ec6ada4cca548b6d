/** What the kernel called an error since the boot. */
import { mapQueryResult, type QueryResult } from '../../../../model/query-result.ts';
import { redactLikelySecrets } from '../../../../model/text/redact.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, type Query } from '../../../../clients/core/query.ts';

/** From the end: messages of the boot must not be pushed out by a kernel that has repeated itself for months, or they look new after the next boot. */
const maxLines = 5_000;

/**
 * Messages of the running boot with priority `err` and worse, each once, with `#` in place of numbers, which differ from boot to boot. Source: `man
 * journalctl`.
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

/** The thread or processor of a message: dmesg puts it first from util-linux 2.40 on; the journal never does. */
const callerPrefix = /^\[ *[TC]\d+\] /gm;

/** The same from the kernel's own buffer. Source: `man dmesg`. @throws CommandFailedError */
export const dmesgErrorsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.journal, 'dmesg', '--kernel', '--notime', '--level=emerg,alert,crit,err'),
  (text) => parseKernelErrors(text.replace(callerPrefix, '')),
);

/**
 * Messages of the boot may have left the journal and still be in the kernel's buffer, or the other way round.
 * @returns the errors of both; those of the journal where the buffer may not be read
 */
export function mergeKernelErrors(
  journal: QueryResult<readonly string[]>,
  buffer: QueryResult<readonly string[]>,
): QueryResult<readonly string[]> {
  return mapQueryResult(journal, (errors) => (buffer.known ? [...new Set([...buffer.value, ...errors])] : errors));
}

function parseKernelErrors(text: string): readonly string[] {
  return [...new Set(nonEmptyLines(redactLikelySecrets(text)).map(maskNumbers))];
}

/** The parts of an address, of PCI or of a network card: `0000:af:00.0`. Lines that an older release has shortened have `#` there already. */
const hardwareAddress = /(?<![\w#])(?:[0-9a-f]{1,4}|#)(?:[:.](?:[0-9a-f]{1,4}|#))+(?![\w#])/gi;

/** @returns the message with `#` in place of numbers; shortened twice it stays the same */
export function maskNumbers(line: string): string {
  return line
    .trim()
    .replace(hardwareAddress, (parts) => (/[\d#]/.test(parts) ? parts.replace(/[^:.]+/g, '#') : parts))
    .replace(/\b0x[0-9a-f]+\b/gi, '#')
    .replace(/\b(?=[a-f]*\d)[0-9a-f]+\b/gi, '#')
    .slice(0, 300);
}
