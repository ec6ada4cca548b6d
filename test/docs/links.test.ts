import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { manualPages } from './manual/pages.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const pages = [
  'ARCHITECTURE.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  'TESTING.md',
  '.github/workflows/README.md',
  'bench/README.md',
  'lab/README.md',
  'mutation/README.md',
  'sim/README.md',
  'test/README.md',
  'test/whole-runs/guest-table.md',
  'test/sim/simulated-commands.md',
  ...manualPages,
];

/** This follows the rules that GitHub uses for heading anchors. */
function anchors(page: string): readonly string[] {
  return [...readFileSync(page, 'utf8').matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  );
}

for (const page of pages)
  test(`${page} refers only to existing pages, sections and files`, () => {
    const text = readFileSync(join(root, page), 'utf8');
    const dead = [...text.matchAll(/\]\((?!https?:|mailto:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].flatMap(([link, path = '', section]) => {
      const target = path === '' ? join(root, page) : join(root, dirname(page), path);
      return existsSync(target) && (section === undefined || anchors(target).includes(section)) ? [] : [link];
    });
    const gone = [...text.matchAll(/`((?:src|test|sim|lab|docs|docgen|bench)\/[\w./-]+)`/g)].flatMap(([, path = '']) =>
      existsSync(join(root, path)) ? [] : [path],
    );
    assert.deepEqual([...dead, ...gone], []);
  });
