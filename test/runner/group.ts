/** Runs several test files in this process, and measures how long each takes. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { before, describe, test } from 'node:test';
import { captureAsyncTracking } from './async-tracking.ts';
import './v8-tuning.ts';

/**
 * @param paths The test files, from the root of the repository.
 * @param durationsFile Receives the seconds of each file, once all have run.
 */
export function runTestGroup(paths: readonly string[], durationsFile: string): void {
  const secondsByPath: Record<string, number> = {};
  let lapStart = readUnloadedSeconds();
  const endLap = (path: string): void => {
    const now = readUnloadedSeconds();
    secondsByPath[path] = (secondsByPath[path] ?? 0) + now - lapStart;
    lapStart = now;
  };
  const importFiles = async (): Promise<void> => {
    for (const path of paths) {
      await import(new URL(`../../${path}`, import.meta.url).href);
      endLap(path);
      // Tests run in the order in which they were declared, so this empty suite marks the end of the file.
      describe(`end of ${path}`, () => {
        before(() => {
          endLap(path);
          // A simulated site sets its time zone for the whole process, and the next file must not inherit it.
          process.env['TZ'] = 'UTC';
          if (path === paths.at(-1)) writeFileSync(durationsFile, JSON.stringify(secondsByPath));
        });
      });
    }
  };
  // No test runs until all files are imported, because one file's top-level code must not interfere with another file's tests.
  const imported = importFiles();
  const stopAsyncTracking: () => void = captureAsyncTracking(() =>
    test(`${paths.length} files with tests must be readable`, () => imported.then(() => stopAsyncTracking())),
  );
}

/** Reads a clock that stands still while this thread waits for a free core, so that other load on the machine hardly counts. */
function readUnloadedSeconds(): number {
  const path = '/proc/self/schedstat';
  const [, waitedNs = '0'] = existsSync(path) ? readFileSync(path, 'utf8').split(' ') : [];
  return performance.now() / 1000 - Number(waitedNs) / 1e9;
}
