/** Reads and writes files that are named on the command line, with errors in plain words. */
import type { CliEnvironment } from './interfaces.ts';
import { CommandRefusedError } from './errors.ts';

/** @param wanted what to name instead: `a file written by: proxroll plan --json` @throws CommandRefusedError */
export async function readFileArgument({ readText }: Pick<CliEnvironment, 'readText'>, file: string, wanted: string): Promise<string> {
  try {
    return await readText(file);
  } catch (error) {
    throw toFileRefusal(error, file, 'read', `name ${wanted}`);
  }
}

/** @param write how it is written @throws CommandRefusedError */
export async function writeFileArgument(file: string, write: () => Promise<void>): Promise<void> {
  try {
    await write();
  } catch (error) {
    throw toFileRefusal(error, file, 'written', 'name a file in a folder that is there and can be written to');
  }
}

/** @returns the error itself when it does not come from the system */
function toFileRefusal(error: unknown, file: string, done: 'read' | 'written', next: string): unknown {
  const { code, message } = error as NodeJS.ErrnoException;
  if (typeof code !== 'string') return error;
  switch (code) {
    case 'ENOENT':
      return new CommandRefusedError(
        done === 'read' ? `${file} does not exist` : `${file} was not written: there is no such folder`,
        '',
        next,
      );
    case 'ENOTDIR':
      return new CommandRefusedError(`${file} was not ${done}: something in its path is a file, not a folder`, '', next);
    case 'EISDIR':
      return new CommandRefusedError(`${file} is a folder, not a file`, '', next);
    case 'EACCES':
    case 'EPERM':
      return new CommandRefusedError(`${file} may not be ${done} by this user`, '', `${next}, or call the same command as root`);
    case 'ENOSPC':
    case 'EDQUOT':
      return new CommandRefusedError(
        `${file} was only written in part: there is no space left`,
        message,
        'free space there, or name a file elsewhere',
      );
    default:
      return new CommandRefusedError(`${file} could not be ${done}`, message, next);
  }
}
