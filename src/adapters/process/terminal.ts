/** The terminal of this process. */
import { createInterface } from 'node:readline/promises';

/** stdout or stderr for `report/terminal.ts`. @param redact applied to all text @param onLost called when text was lost, as on a full disk */
export function createTerminalOutput(stream: NodeJS.WriteStream, redact: (text: string) => string, onLost: (why: string) => void) {
  const screen = Boolean(stream.isTTY) && process.env['TERM'] !== 'dumb';
  // A reader may end earlier (`proxroll plan | head`), which is no error.
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') onLost(error.message);
  });
  return {
    write: (text: string) => void stream.write(redact(text)),
    isTerminal: screen,
    // The Linux console and old terminals have one screen only.
    hasAlternateScreen: screen && !/^(linux|vt\d|ansi|$)/.test(process.env['TERM'] ?? ''),
    colour: screen && (process.env['NO_COLOR'] ?? '') === '',
    columns: () => stream.columns || 80,
    rows: () => stream.rows || 24,
    onResize: (listener: () => void) => {
      stream.on('resize', listener);
      return () => stream.off('resize', listener);
    },
  };
}

interface OutputStream extends NodeJS.WritableStream {
  readonly isTTY?: boolean;
}

/**
 * Asks the person at the terminal. On stdout only if stderr is redirected: there the question would not be seen.
 * @returns the line typed; nothing at the end of input and after ^C
 */
export async function promptUser(
  question: string,
  { stdin, stdout, stderr }: { readonly stdin: NodeJS.ReadableStream; readonly stdout: OutputStream; readonly stderr: OutputStream },
): Promise<string | undefined> {
  const output = stderr.isTTY === true ? stderr : stdout;
  const lines = createInterface({ input: stdin, output });
  const closed = new Promise<undefined>((resolve) => lines.once('close', () => resolve(undefined)));
  try {
    const answer = await Promise.race([lines.question(question), closed]);
    if (answer === undefined) output.write('\n');
    return answer;
  } finally {
    lines.close();
  }
}
