/** The source files that are mutated. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { decisionsGroup } from './groups/decisions.ts';
import { disruptionGroup } from './groups/disruption.ts';
import type { AreaGroup } from './groups/group.ts';
import { messagesGroup } from './groups/messages.ts';
import { nodeChecksGroup } from './groups/node-checks.ts';
import { recordsGroup } from './groups/records.ts';
import { rollbackGroup } from './groups/rollback.ts';
import { runControlGroup } from './groups/run-control.ts';

export const root = fileURLToPath(new URL('..', import.meta.url));

export interface Area {
  /** `gates/admission/admission` for `src/gates/admission/admission.ts`. */
  readonly name: string;
  readonly source: string;
  readonly group: string;
  /** True if the text of messages is not mutated. */
  readonly excludesWording: boolean;
}

export const areaGroups: readonly AreaGroup[] = [
  decisionsGroup,
  disruptionGroup,
  nodeChecksGroup,
  rollbackGroup,
  runControlGroup,
  messagesGroup,
  recordsGroup,
];

export function listAreas(): readonly Area[] {
  return areaGroups.flatMap(({ name: group, sources, dataFiles = [] }) =>
    sources
      .flatMap((path) => (path.endsWith('/') ? listFiles(path.slice(0, -1), '.ts') : [path]))
      .filter((source) => !dataFiles.includes(source))
      .map((source) => {
        const name = source.replace(/^src\/|\.ts$/g, '');
        return {
          name,
          source,
          group,
          // In a client, a string with spaces is usually a script or the output of a command.
          excludesWording: /^(engine|stages|cli)\//.test(name) && !name.includes('/clients/'),
        };
      }),
  );
}

/** Selects by full name (`gates/admission/admission`), file name (`admission`) or folder (`gates`). */
export function matchesArea({ name }: Pick<Area, 'name'>, word: string): boolean {
  return name === word || basename(name) === word || name.startsWith(`${word}/`);
}

export function isTestFile(test: string): boolean {
  return test.endsWith('.test.ts');
}

export function listScenarios(): readonly string[] {
  return readdirSync(join(root, 'test/scenarios')).sort();
}

export function listFiles(folder: string, suffix: string): readonly string[] {
  if (!existsSync(join(root, folder))) return [];
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith(suffix))
    .map((path) => `${folder}/${path}`)
    .sort();
}
