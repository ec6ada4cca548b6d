/**
 * Finds the source files whose code has changed since a commit, so that a release runs the proofs that guard them.
 *
 * Moving code is no change. Each changed file is reduced to its top-level declarations, without imports, types and comments, and a
 * declaration counts only if the source as a whole has gained or lost it.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { transformSync } from 'esbuild';

/** What the package is built from. */
const sourcePaths = ['src', 'share', 'systemd', 'debian', 'npm-manifest.mjs', 'npm-prepare.mjs'];

export interface FileChange {
  readonly path: string;
  /** A file that does not exist has an empty text. */
  readonly before: string;
  readonly after: string;
}

/** Returns the paths of the files whose change is more than a move. */
export function findChangedCode(changes: readonly FileChange[]): readonly string[] {
  const gained = new Map<string, number>();
  const files = changes.map(({ path, before, after }) => {
    const [old, current] = [listDeclarations(path, before), listDeclarations(path, after)];
    for (const text of old) gained.set(text, (gained.get(text) ?? 0) - 1);
    for (const text of current) gained.set(text, (gained.get(text) ?? 0) + 1);
    return { path, declarations: [...old, ...current] };
  });
  return files.filter(({ declarations }) => declarations.some((text) => gained.get(text) !== 0)).map(({ path }) => path);
}

function listDeclarations(path: string, text: string): readonly string[] {
  if (!/\.(ts|mjs)$/.test(path)) return text === '' ? [] : [text];
  // Unused declarations would be dropped, and names changed, if the output had a module format.
  const { code } = transformSync(text, { loader: 'ts' });
  const importPattern = /^(import\b[^;]*|export (\{[^}]*\}|\*)[^;]*);\n/gm;
  const aliases = (code.match(importPattern) ?? []).flatMap((statement) => statement.match(/\w+ as \w+/g) ?? []);
  const declarations = code
    .replace(importPattern, '')
    .replace(/^export (?=(async|function|class|const|let) )/gm, '')
    .split(/^(?=(?:async )?(?:function|class|const|let)\b)/m);
  return [...aliases, ...declarations.map(removeComments)].filter((declaration) => declaration !== '');
}

/** A piece that was cut out of a script in a template is no valid code, and stays as it is. */
function removeComments(declaration: string): string {
  try {
    return transformSync(declaration, { minifyWhitespace: true, legalComments: 'none' }).code;
  } catch (error) {
    if (error instanceof Error && 'errors' in error) return declaration;
    throw error;
  }
}

/**
 * Reads how the source in the checkout `root` differs from a commit. Uncommitted and new files count too.
 *
 * @throws if git cannot read the commit.
 */
export function readSourceChanges(root: string, commit: string): readonly FileChange[] {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe', maxBuffer: 2 ** 26 });
  const listPaths = (...args: readonly string[]): readonly string[] =>
    git(...args, '-z', '--', ...sourcePaths)
      .split('\0')
      .filter((path) => path !== '');
  const oldPaths = new Set(listPaths('ls-tree', '-r', '--name-only', commit));
  const changed = [...listPaths('diff', '--name-only', '--no-renames', commit), ...listPaths('ls-files', '--others', '--exclude-standard')];
  return [...new Set(changed)].map((path) => ({
    path,
    before: oldPaths.has(path) ? git('show', `${commit}:${path}`) : '',
    after: existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : '',
  }));
}
