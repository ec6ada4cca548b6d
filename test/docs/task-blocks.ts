/** Reads the commands and configurations of the manual's tasks. */
import assert from 'node:assert/strict';
import { readRepositoryFile } from '../../docgen/existing-files.ts';

export type Block =
  | { readonly kind: 'config' | 'script'; readonly text: string }
  | { readonly kind: 'commands'; readonly lines: readonly string[] };

/** Maps the title of each task to its configurations and its groups of commands, in the order of the page. */
export function readTasks(page: string = 'test/docs/released-tasks.md'): ReadonlyMap<string, readonly Block[]> {
  const [, ...sections] = readRepositoryFile(page).split(/^## /m);
  return new Map(sections.map((section) => [section.slice(0, section.indexOf('\n')), listBlocks(section)]));
}

function listBlocks(section: string): readonly Block[] {
  return [...section.matchAll(/^```(\w*)\n([^`]*)^```|^((?: {4}.*\n)+)/gm)].map(([, language, text = '', commands]): Block => {
    if (commands !== undefined)
      return {
        kind: 'commands',
        lines: commands
          .trimEnd()
          .split('\n')
          .map((line) => line.replace(/ +# .*/, '').trim()),
      };
    if (language === 'sh') return { kind: 'script', text };
    assert.equal(language, 'yaml');
    return { kind: 'config', text };
  });
}
