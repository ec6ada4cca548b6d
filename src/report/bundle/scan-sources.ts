/** Collects the words of proxroll's messages and parsers, and the field names of its model, from the source files. */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { listWords } from './tokens.ts';

/** Each list is sorted, and separated by spaces. */
export interface SourceWords {
  readonly messageWords: string;
  readonly fieldNames: string;
  readonly outputWords: string;
}

/** The texts of the source files. */
export interface Sources {
  readonly model: readonly string[];
  readonly messages: readonly string[];
  readonly parsersAndCommands: readonly string[];
}

/** The code that writes into a run's folder. */
const folders = [
  'model',
  'engine',
  'stages',
  'gates',
  'clients',
  'ports',
  'adapters/ssh',
  'adapters/shell',
  'report/run-report',
  'report/status',
];

/** People name their hosts after applications, so the lists that recognise those add no words. */
const applicationLists = ['model/database-detection/data-servers.ts', 'stages/os-patching/health/known-servers.ts'];
/** For the same reason, messages lose these words. A command's output keeps them for its parser. */
const applicationNames = ['vault', 'bao', 'openbao', 'grafana', 'haos', 'mariadb', 'nginx', 'pihole', 'portainer', 'postgres', 'truenas'];

/** @param root The root of the repository. */
export function readSources(root: string): Sources {
  const readFolder = (folder: string) =>
    readdirSync(join(root, 'src', folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts') && !applicationLists.includes(`${folder}/${name}`))
      .sort()
      .map((name) => readFileSync(join(root, 'src', folder, name), 'utf8'));
  return {
    model: readFolder('model'),
    messages: folders.flatMap(readFolder),
    parsersAndCommands: ['clients', 'stages/pve/clients', '../sim/commands'].flatMap(readFolder),
  };
}

export function collectSourceWords(sources: Sources): SourceWords {
  const model = sources.model.join('\n');
  const compiled = sources.messages.map(compile);
  const literals = compiled.flatMap(listStringLiterals);
  // Some codes appear only in types, and `pluralize` builds most plurals.
  const typeLiterals = Array.from(model.matchAll(/[|:<] ?'([\w.:-]+)'/g), ([, text = '']) => text);
  const plurals = sources.messages.flatMap((source) =>
    Array.from(source.matchAll(/\bpluralize\(.*?, '([a-zA-Z ]+)'\)/g), ([, noun]) => `${noun}s`),
  );
  const words = [...literals, ...typeLiterals, ...plurals]
    .flatMap(listWords)
    .filter((word) => /^[a-z/][\w./+-]{0,59}$/.test(word) && !applicationNames.includes(word));
  const fields = Array.from(model.matchAll(/\breadonly (\w+)\??:/g), ([, name = '']) => name);

  // A command's output keeps what a parser looks for, with a pattern or as a JSON key, and what the simulated commands print.
  const parsersAndCommands = sources.parsersAndCommands.map(compile);
  const messageWords = new Set(words.join(' ').split(/[^a-z\d]+/));
  const outputWords = [
    ...[...compiled, ...parsersAndCommands]
      .flatMap((code) => code.match(stringOrRegExp) ?? [])
      .filter((text) => !/\.(ts|mjs)"$/.test(text)),
    ...parsersAndCommands.flatMap(
      (code) => code.match(/(?<=[{,])(?:[a-z\d_]+|[A-Z]\w+|\w+(?=:(?:z\.|optionalJson|\w+Schema)))(?=:)/g) ?? [],
    ),
  ]
    .flatMap((text) =>
      text
        .replaceAll(/\\+./g, ' ')
        .toLowerCase()
        .split(/[^a-z\d]+/),
    )
    .filter((word) => /^[a-z].{0,39}$/.test(word) && !messageWords.has(word));
  return { messageWords: formatList(words), fieldNames: formatList(fields), outputWords: formatList(outputWords) };
}

/** esbuild drops comments and types, and turns templates into plain strings. It is loaded late, because few commands need it. */
function compile(source: string): string {
  const { transformSync } = createRequire(import.meta.url)('esbuild') as typeof import('esbuild');
  return transformSync(source, {
    loader: 'ts',
    charset: 'utf8',
    minifyWhitespace: true,
    supported: { 'template-literal': false },
  }).code;
}

const stringOrRegExp = /"((?:[^"\\\n]|\\.)*)"|'((?:[^'\\\n]|\\.)*)'|(?<=[(,=:!&|?[;{]|return)\/(?:\[(?:[^\]\\]|\\.)*\]|[^/\\\n]|\\.)+\//g;

function listStringLiterals(code: string): readonly string[] {
  return Array.from(code.matchAll(stringOrRegExp), ([, double, single]) => double ?? single ?? '')
    .filter((text) => !/\.(ts|mjs)$/.test(text))
    .map((text) => text.replaceAll(/\\./g, ' '));
}

function formatList(words: readonly string[]): string {
  return [...new Set(words)].sort().join(' ');
}
