/** Reads and writes files that are named on the command line, and explains failures in plain words. */
import type { CliEnvironment } from './interfaces.ts';
import { CommandRefusedError } from './errors.ts';

/**
 * @param expected Describes the expected file for the error message, such as `a file that --save has written`.
 * @throws CommandRefusedError if the file cannot be read.
 */
export async function readFileArgument({ readText }: Pick<CliEnvironment, 'readText'>, file: string, expected: string): Promise<string> {
  try {
    return await readText(file);
  } catch (error) {
    throw toFileRefusal(error, file, 'read', `name ${expected}`);
  }
}

/** Calls `write`, and turns a file system error into a `CommandRefusedError` that names the file. */
export async function writeFileArgument(file: string, write: () => Promise<void>): Promise<void> {
  try {
    await write();
  } catch (error) {
    throw toFileRefusal(error, file, 'written', 'name a file in a folder that is there and can be written to');
  }
}

/** An error that does not come from the operating system is returned unchanged. */
function toFileRefusal(error: unknown, file: string, verb: 'read' | 'written', next: string): unknown {
  const { code, message } = error as NodeJS.ErrnoException;
  if (typeof code !== 'string') return error;
  switch (code) {
    case 'ENOENT':
      return new CommandRefusedError(
        verb === 'read' ? `${file} does not exist` : `${file} was not written: there is no such folder`,
        '',
        next,
      );
    case 'ENOTDIR':
      return new CommandRefusedError(`${file} was not ${verb}: something in its path is a file, not a folder`, '', next);
    case 'EISDIR':
      return new CommandRefusedError(`${file} is a folder, not a file`, '', next);
    case 'EACCES':
    case 'EPERM':
      return new CommandRefusedError(`${file} may not be ${verb} by this user`, '', `${next}, or call the same command as root`);
    case 'ENOSPC':
    case 'EDQUOT':
      return new CommandRefusedError(
        `${file} was only written in part: there is no space left`,
        message,
        'free space there, or name a file elsewhere',
      );
    default:
      return new CommandRefusedError(`${file} could not be ${verb}`, message, next);
  }
}
