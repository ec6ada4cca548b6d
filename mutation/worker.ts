/** The worker thread. It records which test reaches which mutant, and then runs only those tests with the mutant switched on. */
import { setImmediate } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import type { BundleFactory } from './bundle.ts';
import type { RegisteredTest } from './test-registry.ts';

export interface WorkerJob {
  readonly bundleUrl: string;
  /** Test files and scenario names. */
  readonly tests: readonly string[];
  /** The entries of `tests` that are only being tried out. They run last, and only a few of them for each mutant. */
  readonly candidates: readonly string[];
  readonly mutantIds: readonly string[];
}

export interface Verdict {
  readonly status: 'Killed' | 'Timeout' | 'Survived' | 'NoCoverage';
  /** The test file or scenario that failed. */
  readonly killedBy?: string;
}

export type WorkerMessage =
  /** `mutantId` is missing while the original code runs. */
  | { readonly type: 'running'; readonly mutantId: string | undefined; readonly usualMs: number }
  | { readonly type: 'verdict'; readonly mutantId: string; readonly verdict: Verdict }
  | { readonly type: 'left-out'; readonly message: string }
  | { readonly type: 'broken'; readonly message: string };

/** What a test did on the original code. */
interface TestProfile {
  readonly file: string;
  readonly index: number;
  readonly title: string;
  readonly reached: ReadonlySet<string>;
  readonly hits: number;
  readonly tookMs: number;
  kills: number;
  passesAlone?: true;
}

type Outcome = { readonly passed: true } | { readonly passed: false; readonly error: unknown; readonly isEndless: boolean };

/** One evaluation of the bundle. It loads each file on first use. */
type Program = (file: string) => Promise<readonly RegisteredTest[]>;

class BrokenTestError extends Error {}

const maxCandidatesPerMutant = 12;

const job = workerData as WorkerJob;
const { evaluateBundle } = (await import(job.bundleUrl)) as { readonly evaluateBundle: BundleFactory };

/** The state that the instrumented code reads and writes during one test. */
let current = { mutantId: undefined as string | undefined, reached: new Set<string>(), hits: 0, maxHits: Infinity };
let failCurrentTest: (error: unknown) => void = () => undefined;
process.on('unhandledRejection', (error) => failCurrentTest(error));
process.on('uncaughtException', (error) => failCurrentTest(error));
process.on('beforeExit', () => failCurrentTest(new Error('the test waits for a promise that can never settle')));

function send(message: WorkerMessage): void {
  parentPort?.postMessage(message);
}

function onReached(...mutantIds: readonly string[]): void {
  if (++current.hits > current.maxHits) throw new Error('the mutant does not terminate');
  if (current.mutantId === undefined) for (const id of mutantIds) current.reached.add(id);
}

async function createProgram(): Promise<Program> {
  const loaders = await evaluateBundle(onReached, (id) => id === current.mutantId);
  const loaded = new Map<string, readonly RegisteredTest[]>();
  return async (file) => {
    const tests = loaded.get(file) ?? (await loaders[file]?.()) ?? [];
    loaded.set(file, tests);
    return tests;
  };
}

/** A mutant that executes this much more of the mutated file than the original code did is in an endless loop. */
function getMaxHits(usualHits: number): number {
  return 300_000 + 30 * usualHits;
}

async function attempt(work: () => Promise<unknown>, mutantId?: string, usual?: Pick<TestProfile, 'hits' | 'tookMs'>): Promise<Outcome> {
  send({ type: 'running', mutantId, usualMs: usual?.tookMs ?? 0 });
  current = { mutantId, reached: new Set(), hits: 0, maxHits: usual === undefined ? Infinity : getMaxHits(usual.hits) };
  try {
    await new Promise((resolve, reject) => {
      failCurrentTest = reject;
      // Node reports an unhandled rejection only after the promise queue has drained.
      work()
        .then(() => setImmediate())
        .then(resolve, reject);
    });
    return { passed: true };
  } catch (error) {
    // Late errors of this test must not be blamed on the next one.
    await setImmediate();
    return { passed: false, error, isEndless: current.hits > current.maxHits };
  }
}

function runTest(program: Program, { file, index }: TestProfile): () => Promise<void> {
  return async () => (await program(file))[index]?.run();
}

/** @throws BrokenTestError if the work fails on the original code. */
async function measure(what: string, work: () => Promise<unknown>): Promise<Pick<TestProfile, 'reached' | 'hits' | 'tookMs'>> {
  const beganMs = performance.now();
  const outcome = await attempt(work);
  if (!outcome.passed) throw new BrokenTestError(`${what} fails without any mutant:\n${String(outcome.error)}`);
  return { reached: current.reached, hits: current.hits, tookMs: performance.now() - beganMs };
}

/** The test that has killed the most mutants for its cost comes first. */
function orderTests(tests: readonly TestProfile[]): readonly TestProfile[] {
  const getPrice = ({ tookMs, kills }: TestProfile): number => (tookMs + 1) / (kills + 1);
  const sorted = [...tests].sort((a, b) => getPrice(a) - getPrice(b));
  const isCandidate = ({ file }: TestProfile): boolean => job.candidates.includes(file);
  return [...sorted.filter((test) => !isCandidate(test)), ...sorted.filter(isCandidate).slice(0, maxCandidatesPerMutant)];
}

function loadTests(program: Program): ReturnType<typeof measure> {
  return measure(`Loading ${job.tests.join(', ')}`, async () => {
    for (const file of job.tests) await program(file);
  });
}

async function createLoadedProgram(): Promise<Program> {
  const program = await createProgram();
  await loadTests(program);
  return program;
}

/** @throws BrokenTestError if the test depends on the tests before it. */
async function assertPassesAlone(test: TestProfile): Promise<void> {
  if (test.passesAlone !== true) await measure(`${test.file}: "${test.title}", when run alone,`, runTest(await createProgram(), test));
  test.passesAlone = true;
}

async function testMutants(): Promise<void> {
  let shared = await createProgram();
  const loading = await loadTests(shared);
  const profiles: TestProfile[] = [];
  for (const file of job.tests)
    for (const [index, { title, run }] of (await shared(file)).entries())
      try {
        profiles.push({ file, index, title, kills: 0, ...(await measure(`${file}: "${title}"`, run)) });
      } catch (error) {
        // Such a test needs more than the registry offers, such as a test context. It can kill no mutant.
        if (!(error instanceof BrokenTestError)) throw error;
        send({ type: 'left-out', message: error.message.replace('\n', ' ') });
      }

  const findVerdict = async (mutantId: string): Promise<Verdict> => {
    // A mutant that is reached while modules load may be stored in a constant, so it needs its own program and can affect any test.
    const isStatic = loading.reached.has(mutantId);
    const own = isStatic ? await createProgram() : undefined;
    const tests = orderTests(profiles.filter(({ reached }) => isStatic || reached.has(mutantId)));
    for (const test of tests) {
      const usual = isStatic ? { hits: test.hits + loading.hits, tookMs: test.tookMs + loading.tookMs } : test;
      const outcome = await attempt(runTest(own ?? shared, test), mutantId, usual);
      if (outcome.passed) continue;
      // The failure counts only if the test passes without the mutant. An earlier mutant may have damaged state that tests share.
      if (isStatic) await assertPassesAlone(test);
      else if (!(await attempt(runTest(shared, test), undefined, test)).passed) {
        await assertPassesAlone(test);
        shared = await createLoadedProgram();
        if ((await attempt(runTest(await createLoadedProgram(), test), mutantId, test)).passed) continue;
      }
      test.kills++;
      return { status: outcome.isEndless ? 'Timeout' : 'Killed', killedBy: test.file };
    }
    return { status: tests.length === 0 ? 'NoCoverage' : 'Survived' };
  };
  for (const mutantId of job.mutantIds) send({ type: 'verdict', mutantId, verdict: await findVerdict(mutantId) });
}

await testMutants().catch((error: unknown) =>
  send({ type: 'broken', message: error instanceof BrokenTestError ? error.message : `The worker failed: ${String(error)}` }),
);
