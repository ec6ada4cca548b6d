/** Collects everything that proxroll shows or stores about a simulated site, so that a test can search it for secrets. */
import assert from 'node:assert/strict';
import type { World } from '../../sim/world/world.ts';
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
  'status --verbose',
  ...['status', 'changes', 'report', 'report --verbose', 'history', 'history --machines', 'history show latest'].flatMap((command) => [
    command,
    `${command} --json`,
  ]),
  'report --html',
];

export async function readWebViews({ disk }: SimulatedProgram): Promise<Views> {
  const page = await answering([]);
  try {
    for (const [path, text] of disk.files) await page.store.write(path, text);
    const runs = await disk.open().list('runs');
    const views: Record<string, string> = {};
    const paths = new Set(['/', '/plan', '/runs', '/packages', ...runs.map((run) => `/runs/${run}`)]);
    for (const path of paths) {
      const { status, body } = await page.get(path);
      assert.equal(status, 200, path);
      views[`web UI ${path}`] = body;
      for (const [, link = ''] of body.matchAll(/href="(\/(?:machines|packages|runs)\/[^"?#]+)"/g)) paths.add(link);
    }
    return views;
  } finally {
    page.close();
  }
}

/**
 * Collects what is written on the nodes, guests and machines: files, the system log, guest configurations and the notes of backups. A file
 * counts with every content that a sample has seen, even if it is deleted later. Lines that a file had at the start are left out.
 */
export function recordHostFiles(world: World): { sample(): void; read(): Views } {
  const listFiles = () => [
    ...[...world.nodes, ...world.allMachines].flatMap(({ name, files }) =>
      [...files].map(([path, text]) => [`${name}:${path}`, text] as const),
    ),
    ...[...world.pmxcfs.made].map(([path, { text }]) => [`/etc/pve/${path}`, text] as const),
  ];
  const listRecords = () => [
    ...[...world.nodes, ...world.allMachines].flatMap(({ name, unitJournals }) =>
      [...unitJournals].map(([unit, lines]) => [`${name}:journal of ${unit}`, lines.join('\n')] as const),
    ),
    ...[...world.pmxcfs.configs()].map(([path, text]) => [`/etc/pve/${path}`, text] as const),
    ['notes of backups', world.backups.all.map(({ notes }) => notes).join('\n')] as const,
  ];
  // A guest's configuration moves to the folder of another node.
  const getFileKey = (place: string) => place.replace(/^\/etc\/pve\/nodes\/[^/]+/, '');
  const initial = new Map([...listFiles(), ...listRecords()].map(([place, text]) => [getFileKey(place), new Set(text.split('\n'))]));
  const contents = new Map<string, Set<string>>();
  const add = (files: readonly (readonly [string, string])[]): void => {
    for (const [place, text] of files) contents.set(place, (contents.get(place) ?? new Set<string>()).add(text));
  };
  return {
    sample: () => add(listFiles()),
    read: () => {
      add([...listFiles(), ...listRecords()]);
      const listNewLines = (place: string, texts: Set<string>) =>
        [...texts].flatMap((text) => text.split('\n')).filter((line) => initial.get(getFileKey(place))?.has(line) !== true);
      return Object.fromEntries([...contents].map(([place, texts]) => [place, listNewLines(place, texts).join('\n')]));
    },
  };
}

export function listLeaks(views: Views, secret: RegExp): readonly string[] {
  const pattern = new RegExp(secret.source, `g${secret.ignoreCase ? 'i' : ''}`);
  return Object.entries(views).flatMap(([place, text]) =>
    [...text.matchAll(pattern)].slice(0, 2).map(({ index = 0 }) => `${place}: ${text.slice(Math.max(0, index - 60), index + 30)}`),
  );
}
