/**
 * Lets `./build.sh test failed` skip the test files and golden logs that have passed. They share the list of the script `checkpoint`, but
 * are too many to start it for each.
 */
import { appendFileSync, readFileSync } from 'node:fs';

const listFile = process.env['PROXROLL_PASSED_PARTS'];

function readList(outcome: 'passed' | 'selected'): ReadonlySet<string> {
  const [lines, suffix] = [listFile === undefined ? [] : readFileSync(listFile, 'utf8').split('\n'), `: ${outcome}`];
  return new Set(lines.filter((line) => line.endsWith(suffix)).map((line) => line.slice(0, -suffix.length)));
}

export function readPassedParts(): ReadonlySet<string> {
  return readList('passed');
}

/** Adds the files that the run selected when it began, so that one which has failed is repeated even if its tier has changed. */
export function extendSelection(paths: readonly string[]): ReadonlySet<string> {
  if (listFile !== undefined) appendFileSync(listFile, paths.map((path) => `${path}: selected\n`).join(''));
  return new Set([...paths, ...readList('selected')]);
}

export function recordPassedPart(name: string): void {
  if (listFile !== undefined) appendFileSync(listFile, `${name}: passed\n`);
}
