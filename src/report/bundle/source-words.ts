/** Provides the bundle's word lists in a checkout. The package's build replaces this module with the lists themselves. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { collectSourceWords, readSources, type SourceWords } from './scan-sources.ts';

let sourceWords: SourceWords | undefined;

export function getSourceWords(): SourceWords {
  sourceWords ??= loadSourceWords();
  return sourceWords;
}

/** Collecting takes a second, so the result is cached until a source file or the collector changes. */
function loadSourceWords(): SourceWords {
  const root = fileURLToPath(new URL('../../..', import.meta.url));
  const sources = readSources(root);
  const collector = ['scan-sources.ts', 'tokens.ts'].map((name) => readFileSync(new URL(name, import.meta.url), 'utf8'));
  const digest = createHash('sha256')
    .update(JSON.stringify([sources, collector]))
    .digest('hex');
  const cacheFile = join(root, 'build/source-words.json');
  if (existsSync(cacheFile)) {
    const cached = JSON.parse(readFileSync(cacheFile, 'utf8')) as { digest: string; words: SourceWords };
    if (cached.digest === digest) return cached.words;
  }
  const words = collectSourceWords(sources);
  // Other processes may be reading the file.
  mkdirSync(dirname(cacheFile), { recursive: true });
  const folder = mkdtempSync(`${cacheFile}.`);
  writeFileSync(join(folder, 'new'), JSON.stringify({ digest, words }));
  renameSync(join(folder, 'new'), cacheFile);
  rmdirSync(folder);
  return words;
}
