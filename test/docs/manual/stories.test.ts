import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRepositoryFile } from '../../../docgen/existing-files.ts';
import { listExamples } from './examples.ts';
import { manualPages } from './pages.ts';
import { stories } from './stories.ts';

test("every example is on a page with stories, apart from two that are other programs' files", () => {
  const unplayed = manualPages
    .filter((path) => !stories.some(({ page }) => `docs/${page}` === path))
    .flatMap((path) => listExamples(readRepositoryFile(path)).map(({ text }) => [path, text.split('\n')[0]]));
  // These belong to Homepage and Home Assistant.
  assert.deepEqual(unplayed, [
    ['docs/monitoring.md', '- Proxmox:'],
    ['docs/monitoring.md', 'rest:'],
  ]);
});
