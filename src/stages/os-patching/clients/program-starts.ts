/** Lists what each process runs, and since when. Source: `man ps`. */
import { posix } from 'node:path';
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';

export interface ProgramStart {
  readonly pid: number;
  readonly parent: number;
  readonly startedAtMs: number;
  readonly program: string;
}

const linePattern = /^(\d{1,10}) +(\d{1,10}) \w{3} (\w{3} [ \d]\d \d\d:\d\d:\d\d \d{4}) ?(.{0,1000})/;
const interpreterPattern = /^(node|nodejs|bun|deno|python|php|ruby|perl|java|sh|bash|dash)$/;

/** Only differences between these times are reliable. `etimes` is not, because it depends on the uptime, which LXCFS replaces. */
export const programStartsQuery: Query<readonly ProgramStart[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'env', 'LC_ALL=C', 'TZ=UTC0', 'ps', '-e', '-w', '-w', '-o', 'pid=,ppid=,lstart=,args='),
  (text, source) => {
    const starts = nonEmptyLines(text).map((line): ProgramStart => {
      const [, pid, parent, date = '', args = ''] = linePattern.exec(line.trim()) ?? [];
      return { pid: Number(pid), parent: Number(parent), startedAtMs: Date.parse(`${date} UTC`), program: nameProgram(args) };
    });
    // The error quotes nothing, because a command line may hold a secret.
    if (starts.length === 0 || starts.some(({ pid, startedAtMs }) => Number.isNaN(pid + startedAtMs)))
      throw createUnparsableOutputError(source, 'a process', '');
    return starts;
  },
);

/** Returns the program with its script, such as `python mail.py`. Folders and versions change with updates, and arguments may be secret. */
function nameProgram(args: string): string {
  if (args.startsWith('PM2 v')) return 'pm2';
  const [first = '', ...rest] = args.split(' ');
  const toName = (path: string): string =>
    posix
      .basename(path)
      .slice(0, 60)
      .replaceAll(/[-_.]?\d+|[^\w.-]/g, '');
  const program = toName(first);
  const script = rest.find((word) => !word.startsWith('-')) ?? '';
  const hasScript = interpreterPattern.test(program) && rest[0] !== '-c' && /\.([cm]?js|ts|py|php|rb|pl|jar|sh)$/.test(script);
  return hasScript ? `${program} ${toName(script)}` : program;
}
