/** Collects everything that proxroll shows or stores about a simulated site, so that a test can search it for secrets. */
import assert from 'node:assert/strict';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import { answering } from '../web/page-fixture.ts';

/** Texts, each under the name of the place where it appears. */
export type Views = Readonly<Record<string, string>>;

export async function readCommandViews(program: SimulatedProgram, commands: readonly string[]): Promise<Views> {
  const views: Record<string, string> = {};
  for (const command of commands) {
    const { out, err } = await program.calls(command.split(' '));
    assert.doesNotMatch(err, /unknown (option|command)|missing required/, command);
    views[command] = `${out}${err}`;
  }
  return views;
}

export const recordCommands: readonly string[] = [
  ...['status', 'changes', 'report', 'history', 'history show latest'].flatMap((command) => [command, `${command} --json`]),
  'report --html',
];

export async function readWebViews({ disk }: SimulatedProgram): Promise<Views> {
  const page = await answering([]);
  try {
    for (const [path, text] of disk.files) await page.store.write(path, text);
    const runs = await disk.open().list('runs');
    const views: Record<string, string> = {};
    for (const path of ['/', '/plan', '/runs', ...runs.map((run) => `/runs/${run}`)]) {
      const { status, body } = await page.get(path);
      assert.equal(status, 200, path);
      views[`web UI ${path}`] = body;
    }
    return views;
  } finally {
    page.close();
  }
}

export function listLeaks(views: Views, secret: RegExp): readonly string[] {
  const pattern = new RegExp(secret.source, 'g');
  return Object.entries(views).flatMap(([place, text]) =>
    [...text.matchAll(pattern)].slice(0, 2).map(({ index = 0 }) => `${place}: ${text.slice(Math.max(0, index - 60), index + 30)}`),
  );
}
