/** Reads and writes files that are named on the command line, and explains failures in plain words. */
import type { CliEnvironment } from '../interfaces.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { rich, type RichText } from '../../model/text/rich-text.ts';

/**
 * Reads a file that was named on the command line.
 *
 * @param expected Describes the expected file for the error message, such as `a file written by --save`.
 * @throws CommandRefusedError if the file cannot be read.
 */
export async function readFileNamedOnCommandLine(
  { readText }: Pick<CliEnvironment, 'readText'>,
  file: string,
  expected: RichText,
): Promise<string> {
  try {
    return await readText(file);
  } catch (error) {
    throw toFileRefusal(error, file, 'read', rich`specify ${expected}`);
  }
}

/** Calls `write`, and turns a file system error into a `CommandRefusedError` that names the file. */
export async function writeFileNamedOnCommandLine(file: string, write: () => Promise<void>): Promise<void> {
  try {
    await write();
  } catch (error) {
    throw toFileRefusal(error, file, 'written', 'give a path in an existing, writable folder');
  }
}

/** Converts a file system error into a `CommandRefusedError` with advice. Any other error is returned unchanged. */
function toFileRefusal(error: unknown, file: string, verb: 'read' | 'written', next: RichText): unknown {
  const { code, message } = error as NodeJS.ErrnoException;
  if (typeof code !== 'string') return error;
  switch (code) {
    case 'ENOENT':
      return new CommandRefusedError(
        verb === 'read' ? `${file} does not exist` : `${file} was not written: its folder does not exist`,
        '',
        next,
      );
    case 'ENOTDIR':
      return new CommandRefusedError(`${file} was not ${verb}: a part of its path is not a folder`, '', next);
    case 'EISDIR':
      return new CommandRefusedError(`${file} is a folder, not a file`, '', next);
    case 'EACCES':
    case 'EPERM':
      return new CommandRefusedError(`${file} cannot be ${verb}: permission denied`, '', rich`${next}, or run the command as root`);
    case 'ENOSPC':
    case 'EDQUOT':
      return new CommandRefusedError(`${file} is incomplete: the disk is full`, message, 'free some space, or write the file elsewhere');
    default:
      return new CommandRefusedError(`${file} could not be ${verb}`, message, next);
  }
}
