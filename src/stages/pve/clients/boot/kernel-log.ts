/** Reads the kernel's errors, and the faults that it logs as warnings. Sources: `man journalctl` and `man dmesg`. */
import { findFaultyDevice } from './device-labels.ts';
import { faultAtWarningPattern } from '../../../../model/kernels/kernel-faults.ts';
import { maskKernelMessage } from '../../../../model/kernels/kernel-messages.ts';
import { redactLikelySecrets } from '../../../../model/secrets/redact.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { nonEmptyLines, rawQuery, textQuery, type Query } from '../../../../clients/core/query.ts';

/**
 * At most this many of the newest kernel errors are read. The limit is high so that months of repeated errors do not push out the errors
 * logged at boot, which would then look new after the next boot.
 */
const maxLines = 5_000;
const maxLineLength = 400;

const outputOptions = ['--output=cat', '--quiet', '--no-pager', `--lines=${maxLines}`];

function errorsQuery(bootOption: string): Query<readonly string[]> {
  const command = readOnlyCommand(commandTimeoutsMs.journal, 'journalctl', '--dmesg', bootOption, '--priority=err', ...outputOptions);
  return textQuery(command, (text) => listDistinctLines(splitLines(text)));
}

/** journalctl filters the warnings, so that noise cannot use up the lines. systemd 252 limits the matches only with `--reverse`. */
function warningsQuery(bootOption: string): Query<readonly string[]> {
  const filter = ['--priority=warning..warning', '--reverse', `--grep=${faultAtWarningPattern.source}`];
  const command = readOnlyCommand(commandTimeoutsMs.journal, 'journalctl', ...filter, '--dmesg', bootOption, ...outputOptions);
  return rawQuery(command, ({ exitCode, stdout, stderr }, _source, fail) => {
    // Like grep, journalctl exits with 1 if nothing matches. It also mentions each journal file that a power cut has truncated.
    if (exitCode !== 0 && !(exitCode === 1 && nonEmptyLines(stderr).every((line) => line.startsWith('Journal file ')))) throw fail();
    return listFaults(splitLines(stdout).reverse());
  });
}

/** Reads the messages of the current boot with priority `err` or worse. */
export const kernelErrorsQuery: Query<readonly string[]> = errorsQuery('--boot');

export const kernelWarningsQuery: Query<readonly string[]> = warningsQuery('--boot');

/** @param boot - A boot id without dashes. */
export function earlierKernelErrorsQuery(boot: string): Query<readonly string[]> {
  return errorsQuery(`--boot=${boot}`);
}

export function earlierKernelWarningsQuery(boot: string): Query<readonly string[]> {
  return warningsQuery(`--boot=${boot}`);
}

/** Since util-linux 2.40, dmesg prefixes each message with its thread or CPU. The journal never does. */
const callerPrefix = /^\[ *[TC]\d+\] /gm;

export const dmesgErrorsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.journal, 'dmesg', '--kernel', '--notime', '--level=emerg,alert,crit,err'),
  (text) => listDistinctLines(splitLines(text.replace(callerPrefix, ''))),
);

export const dmesgWarningsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.journal, 'dmesg', '--kernel', '--notime', '--level=warn'),
  (text) => listFaults(splitLines(text.replace(callerPrefix, ''))),
);

function splitLines(text: string): string[] {
  return nonEmptyLines(redactLikelySecrets(text)).map((line) => line.trim().slice(0, maxLineLength));
}

function listFaults(warnings: readonly string[]): readonly string[] {
  return listDistinctLines(warnings.filter((line) => faultAtWarningPattern.test(line)));
}

/** A fault is kept once for each device, so that an error of a USB disk does not hide the same error of the system's disk. */
function listDistinctLines(lines: readonly string[]): readonly string[] {
  const firstLines = new Map<string, string>();
  for (const line of lines) {
    const key = `${findFaultyDevice(line) ?? ''} ${maskKernelMessage(line)}`;
    if (!firstLines.has(key)) firstLines.set(key, line);
  }
  return [...firstLines.values()];
}
