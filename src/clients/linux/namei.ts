/** Reads the owner and mode of every component of a path. Source: `man namei`. */
import type { ResolvedPath } from '../../model/resolved-path.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, rawQuery, type Query } from '../core/query.ts';

const componentPattern = /^([-dlbcps][-rwxsStT]{9}) (\S+) +\S+ +(\S.*)$/;

export function resolvedPathQuery(path: string): Query<ResolvedPath> {
  return rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'namei', '-l', '--', assertNotCliOption(path)), (result, source) => {
    const [heading, ...lines] = nonEmptyLines(result.stdout);
    const fail = () => createUnparsableOutputError(source, `the permissions of ${path}`, result.stdout || result.stderr);
    if (heading?.startsWith('f: ') !== true) throw fail();
    const components: ResolvedPath['components'][number][] = [];
    let folders: readonly string[] = [];
    for (const line of lines) {
      const [, mode, owner = '', entry = ''] = componentPattern.exec(line) ?? [];
      if (mode === undefined) {
        if (result.exitCode === 0 || !line.includes(' - ')) throw fail();
        return { components, error: toSingleLine(line.slice(line.lastIndexOf(' - ') + 3), 100) };
      }
      // The lines after a symbolic link describe its target, relative to the folder that holds the link.
      const isLink = mode.startsWith('l');
      const names = enterFolder(folders, isLink ? (entry.split(' -> ')[0] ?? '') : entry);
      components.push({ path: toSingleLine(`/${names.join('/')}`), mode, owner: toSingleLine(owner, 100) });
      if (!isLink) folders = names;
    }
    return result.exitCode === 0 ? { components } : { components, error: toSingleLine(result.stderr, 100) };
  });
}

function enterFolder(folders: readonly string[], name: string): readonly string[] {
  if (name === '/') return [];
  if (name === '..') return folders.slice(0, -1);
  return name === '.' ? folders : [...folders, name];
}
