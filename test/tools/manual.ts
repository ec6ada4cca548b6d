/** `npm run manual -- [WORD...]` follows the examples of the pages that match, and replaces any output that the program no longer prints. */
import { writeFileSync } from 'node:fs';
import { readRepositoryFile } from '../../docgen/existing-files.ts';
import { replaceExamples } from '../docs/manual/examples.ts';
import { stories } from '../docs/manual/stories.ts';
import { playStory } from '../docs/manual/story.ts';

const words = process.argv.slice(2);
for (const story of stories.filter(({ page }) => words.length === 0 || words.some((word) => page.includes(word)))) {
  const path = `docs/${story.page}`;
  try {
    const { corrections } = await playStory(story);
    writeFileSync(new URL(`../../${path}`, import.meta.url), replaceExamples(readRepositoryFile(path), corrections));
    console.log(
      `${path}: ${story.title}${corrections.size === 0 ? '' : `: read and abridge example ${[...corrections.keys()].join(', ')}`}`,
    );
  } catch (error) {
    console.error(`${path}: ${story.title}: failed`, error);
    process.exitCode = 1;
  }
}
