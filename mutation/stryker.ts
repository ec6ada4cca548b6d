/** Installs Stryker's instrumenter, which rewrites a source file so that each of its mutants can be switched on at run time. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './areas.ts';
import { isWording, type Mutant } from './score.ts';

const folder = join(root, 'mutation');
const installedLock = join(folder, 'node_modules/installed-lock.json');
/** The name is a variable so that the type check does not need the package. */
const instrumenterPackage = '@stryker-mutator/instrumenter';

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

export async function instrumentSource(path: string, text: string, excludesWording: boolean): Promise<InstrumentedSource> {
  const stryker = (await import(instrumenterPackage)) as { readonly Instrumenter: new (logger: object) => Instrumenter };
  const logger = { isDebugEnabled: () => false, debug: () => undefined, info: () => undefined, warn: console.error };
  const wordingStarts = new Set<string>();
  // This only collects positions. Ignoring a template would also ignore the conditions and the arithmetic inside it.
  const shouldIgnore = ({ node: { type, loc, value, quasis } }: { readonly node: BabelNode }): undefined => {
    const fixedText = type === 'StringLiteral' ? value : quasis?.map((part) => part.value.raw).join('');
    if (loc !== undefined && isWording(fixedText ?? '')) wordingStarts.add(`${loc.start.line - 1}:${loc.start.column}`);
  };
  const { files, mutants } = await new stryker.Instrumenter(logger).instrument([{ name: path, content: text, mutate: true }], {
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
