/** What some paths of a node are, links followed. */
import type { PathFacts } from '../../../model/cluster/node.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { rawQuery, listProgramErrors, nonEmptyLines, unparsableOutput, type Query } from '../../../clients/core/query.ts';

/** The kind of file in a mode (`man inode`). */
const kindByMode: Readonly<Record<number, PathFacts['kind']>> = { 0x2000: 'device', 0x4000: 'folder', 0x6000: 'disk' };

/**
 * Facts by path; one that is not there is `missing`, and one that cannot be looked at, such as a share whose server is gone, is unknown. stat
 * exits 1 for both and goes on with the others. @param paths absolute, each once, at least one @throws CommandFailedError, UnparsableOutputError
 */
export function statPathsQuery(paths: readonly string[]): Query<ReadonlyMap<string, QueryResult<PathFacts>>> {
  return rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'stat', '-L', '-c', '%f %n', '--', ...paths), (answer, source, fail) => {
    const found = new Map(
      nonEmptyLines(answer.stdout).map((line) => {
        const [, mode, path] = /^([\da-f]{1,8}) (\/.*)$/.exec(line) ?? [];
        if (mode === undefined || path === undefined || !paths.includes(path)) throw unparsableOutput(source, 'a file', line);
        const bits = parseInt(mode, 16);
        return [path, { kind: kindByMode[bits & 0xf000] ?? 'file', executable: (bits & 0o111) !== 0 } as const] as const;
      }),
    );
    // It prints an error for each of the others, in their order.
    const others = paths.filter((path) => !found.has(path));
    const complaints = listProgramErrors(answer, 'stat');
    if (others.length !== complaints.length || answer.exitCode > 1) throw fail();
    const reasons = complaints.map((line) => line.replace(/^.*: /, ''));
    return new Map<string, QueryResult<PathFacts>>([
      ...[...found].map(([path, facts]) => [path, knownValue(facts)] as const),
      ...others.map((path, index) => [path, parseStatError(reasons[index] ?? '')] as const),
    ]);
  });
}

function parseStatError(reason: string): QueryResult<PathFacts> {
  return /^(No such file or directory|Not a directory)$/.test(reason)
    ? knownValue({ kind: 'missing', executable: false })
    : unknownValue(reason);
}
