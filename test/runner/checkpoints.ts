/** Lets the test runner and the lab skip what has passed before. See the script `checkpoint`. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('checkpoint', import.meta.url));

function runCheckpoint(command: 'has' | 'record', name: string): boolean {
  const { status, error } = spawnSync(script, [command, name], { stdio: 'inherit' });
  if (error !== undefined) throw error;
  return status === 0;
}

/** Returns the parts that have yet to pass, and prints a line for each other one. */
export function skipPassedParts<Part>(parts: readonly Part[], getName: (part: Part) => string): readonly Part[] {
  const passed = parts.filter((part) => runCheckpoint('has', getName(part)));
  for (const part of passed) console.log(`skipped, passed before: ${getName(part)}`);
  return parts.filter((part) => !passed.includes(part));
}

/** Returns false if the pass does not count, because the code has changed. */
export function recordPass(name: string): boolean {
  return runCheckpoint('record', name);
}
