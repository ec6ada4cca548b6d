/** Lists the manual's pages by their paths in the repository. */
import { readdirSync } from 'node:fs';
import { readRepositoryFile } from '../../../docgen/existing-files.ts';

export const manualPages: readonly string[] = [
  'README.md',
  ...readdirSync(new URL('../../../docs/', import.meta.url), { recursive: true, encoding: 'utf8' }).flatMap((name) =>
    name.endsWith('.md') ? `docs/${name}` : [],
  ),
];

const [, referenceList = ''] = readRepositoryFile('docs/README.md').split(/^## Reference$/m);

/** These pages are for reading. The others are for looking something up. */
export const readingPages: readonly string[] = manualPages.filter((path) => !referenceList.includes(`(${path.replace('docs/', '')})`));
