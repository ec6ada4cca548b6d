/**
 * Lets `./build.sh test failed` skip the test files and golden logs that have passed. They share the list of the script `checkpoint`, but
 * are too many to start it for each.
 */
import { appendFileSync, readFileSync } from 'node:fs';

const listFile = process.env['PROXROLL_PASSED_PARTS'];
const suffix = ': passed';

export function readPassedParts(): ReadonlySet<string> {
  const lines = listFile === undefined ? [] : readFileSync(listFile, 'utf8').split('\n');
  return new Set(lines.filter((line) => line.endsWith(suffix)).map((line) => line.slice(0, -suffix.length)));
}

export function recordPassedPart(name: string): void {
  if (listFile !== undefined) appendFileSync(listFile, `${name}${suffix}\n`);
}
