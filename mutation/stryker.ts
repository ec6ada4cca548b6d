/** Installs Stryker's instrumenter, which rewrites a source file so that each of its mutants can be switched on at run time. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from './areas.ts';
import { isWording, type Mutant } from './score.ts';
import { statementDeletion } from './statement-deletion.ts';

const folder = join(root, 'mutation');
const installedLock = join(folder, 'node_modules/installed-lock.json');
const instrumenterFolder = join(folder, 'node_modules/@stryker-mutator/instrumenter/dist/src');

export class MutationError extends Error {}

export function installStryker(): void {
  const lock = readFileSync(join(folder, 'package-lock.json'), 'utf8');
  if (existsSync(installedLock) && readFileSync(installedLock, 'utf8') === lock) return;
  console.error('installing Stryker into mutation/node_modules');
  const { status } = spawnSync('npm', ['ci', '--ignore-scripts', '--prefix', folder], { stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) throw new MutationError('Cannot install Stryker. Try: npm ci --ignore-scripts --prefix mutation');
  writeFileSync(installedLock, lock);
}

export interface InstrumentedSource {
  /** TypeScript that calls `stryCov_9fa48(...ids)` where it reaches mutants, and `stryMutAct_9fa48(id)` to ask whether one is active. */
  readonly code: string;
  /** The mutants that have to be tested have the status `Pending`. */
  readonly mutants: readonly (Mutant & { readonly id: string })[];
}

/** Stryker counts lines and columns from 0. */
interface StrykerMutant extends Omit<Mutant, 'status'> {
  readonly id: string;
  readonly mutatorName: string;
  readonly status: string | undefined;
}

/** Babel counts lines from 1 and columns from 0. */
interface BabelNode {
  readonly type: string;
  readonly loc?: Mutant['location'];
  readonly value?: string;
  readonly quasis?: readonly { readonly value: { readonly raw: string } }[];
}

interface Instrumenter {
  instrument(
    files: readonly object[],
    options: object,
  ): Promise<{ readonly files: readonly [{ readonly content: string }]; readonly mutants: readonly StrykerMutant[] }>;
}

/** Stryker has no plug-in interface for mutators, but its transformer takes them as an argument. The lock file pins these modules. */
interface StrykerModules {
  readonly 'instrumenter.js': {
    readonly Instrumenter: new (logger: object, parse: undefined, print: undefined, transform: Transform) => Instrumenter;
  };
  readonly 'mutators/index.js': { readonly allMutators: readonly { readonly name: string }[] };
  readonly 'transformers/babel-transformer.js': {
    readonly transformBabel: (...args: [...Parameters<Transform>, mutators: readonly object[]]) => void;
  };
}

type Transform = (tree: object, collector: object, context: object) => void;

function importStryker<T extends keyof StrykerModules>(path: T): Promise<StrykerModules[T]> {
  return import(pathToFileURL(join(instrumenterFolder, path)).href) as Promise<StrykerModules[T]>;
}

/** @throws MutationError if no mutator has that name. */
async function createInstrumenter(onlyMutator: string | undefined): Promise<Instrumenter> {
  const stryker = await importStryker('instrumenter.js');
  const { transformBabel } = await importStryker('transformers/babel-transformer.js');
  const known = [...(await importStryker('mutators/index.js')).allMutators, statementDeletion];
  const mutators = known.filter(({ name }) => name === (onlyMutator ?? name));
  if (mutators.length === 0)
    throw new MutationError(`Unknown mutator: ${onlyMutator}. Use one of ${known.map(({ name }) => name).join(', ')}.`);
  // With a single mutator, Stryker would warn about every comment that disables another.
  const warn = onlyMutator === undefined ? console.error : () => undefined;
  const logger = { isDebugEnabled: () => false, debug: () => undefined, info: () => undefined, warn };
  return new stryker.Instrumenter(logger, undefined, undefined, (...args) => transformBabel(...args, mutators));
}

export async function instrumentSource(
  path: string,
  text: string,
  excludesWording: boolean,
  onlyMutator?: string,
): Promise<InstrumentedSource> {
  const instrumenter = await createInstrumenter(onlyMutator);
  const wordingStarts = new Set<string>();
  // This only collects positions. Ignoring a template would also ignore the conditions and the arithmetic inside it.
  const shouldIgnore = ({ node: { type, loc, value, quasis } }: { readonly node: BabelNode }): undefined => {
    const fixedText = type === 'StringLiteral' ? value : quasis?.map((part) => part.value.raw).join('');
    if (loc !== undefined && isWording(fixedText ?? '')) wordingStarts.add(`${loc.start.line - 1}:${loc.start.column}`);
  };
  const { files, mutants } = await instrumenter.instrument([{ name: path, content: text, mutate: true }], {
    plugins: null,
    excludedMutations: [],
    ignorers: excludesWording ? [{ shouldIgnore }] : [],
    noHeader: true,
  });
  return {
    code: files[0].content,
    mutants: mutants.map(({ mutatorName, status, location: { start, end }, ...mutant }) => ({
      ...mutant,
      status: status ?? (mutatorName === 'StringLiteral' && wordingStarts.has(`${start.line}:${start.column}`) ? 'Wording' : 'Pending'),
      location: { start: { line: start.line + 1, column: start.column + 1 }, end: { line: end.line + 1, column: end.column + 1 } },
    })),
  };
}
