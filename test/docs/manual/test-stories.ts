import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRepositoryFile } from '../../../docgen/existing-files.ts';
import { listExamples } from './examples.ts';
import { playStory, type Story } from './story.ts';

/** Defines a test for each page of these stories. Together, a page's stories must follow all of its examples. */
export function testStories(stories: readonly Story[]): void {
  for (const page of new Set(stories.map((story) => story.page)))
    test(`the examples of docs/${page} do what it says`, async (t) => {
      const unfollowed = new Set(listExamples(readRepositoryFile(`docs/${page}`)).map((_example, index) => index + 1));
      for (const story of stories.filter((one) => one.page === page))
        await t.test(story.title, async () => {
          const { followed, corrections } = await playStory(story);
          for (const number of followed) unfollowed.delete(number);
          assert.deepEqual([...corrections], [], `the page shows other output; run: npm run manual -- ${page}`);
        });
      assert.deepEqual([...unfollowed], []);
    });
}
