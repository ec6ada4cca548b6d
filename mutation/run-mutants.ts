/** Tests the mutants of one area in a worker thread, and replaces the worker when a mutant hangs it. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { root, type Area } from './areas.ts';
import { writeTestBundle, writeWorkerBundle } from './bundle.ts';
import type { Mutant } from './score.ts';
import { instrumentSource, MutationError } from './stryker.ts';
import type { Verdict, WorkerJob, WorkerMessage } from './worker.ts';

/** A timeout counts as a kill. It is therefore measured in CPU time, which a busy machine does not use up. */
const baseCpuLimitMs = 10_000;
const originalCpuLimitMs = 120_000;

/**
 * @param candidates - Further scenarios and test files to try on the mutants that the area's own tests miss.
 * @param mutator - The only mutator to use. The default is all.
 * @throws MutationError if the area cannot be tested, for example because its tests cannot be loaded.
 */
export async function runMutants(
  area: Area,
  ownTests: readonly string[],
  candidates: readonly string[],
  mutator?: string,
): Promise<readonly Mutant[]> {
  const { name, source, excludesWording } = area;
  if (!existsSync(join(root, source)))
    throw new MutationError(`${source} does not exist. Correct the list in mutation/groups/${area.group}.ts.`);
  const text = readFileSync(join(root, source), 'utf8');
  const { code, mutants } = await instrumentSource(source, text, excludesWording, mutator);
  if (!mutants.some(({ status }) => status === 'Pending')) return mutants;
  const tests = [...ownTests, ...candidates];
  const bundlePath = join(root, 'build/mutation', name, 'tests.mjs');
  const workerPath = join(root, 'build/mutation', name, 'worker.mjs');
  await Promise.all([writeTestBundle(source, tests, code, bundlePath), writeWorkerBundle(workerPath)]);
  const verdicts = new Map<string, Verdict>();
  for (;;) {
    const mutantIds = mutants.filter(({ id, status }) => status === 'Pending' && !verdicts.has(id)).map(({ id }) => id);
    if (mutantIds.length === 0) return mutants.map((mutant) => ({ ...mutant, ...verdicts.get(mutant.id) }));
    await runWorker(workerPath, { bundleUrl: pathToFileURL(bundlePath).href, tests, candidates, mutantIds }, verdicts);
  }
}

/** Adds verdicts until the job is done or a mutant has hung the worker. */
async function runWorker(path: string, job: WorkerJob, verdicts: Map<string, Verdict>): Promise<void> {
  // The heap limit ends a mutant that allocates without end.
  const worker = new Worker(path, { workerData: job, execArgv: [], resourceLimits: { maxOldGenerationSizeMb: 1024 } });
  let running: { readonly mutantId: string | undefined; readonly untilCpuMs: number } | undefined;
  let watchdog: NodeJS.Timeout | undefined;
  try {
    await new Promise<void>((resolve, reject) => {
      const onHang = (): void => {
        if (running?.mutantId === undefined) return reject(new MutationError(`${job.tests.join(', ')} hangs without any mutant.`));
        verdicts.set(running.mutantId, { status: 'Timeout' });
        resolve();
      };
      watchdog = setInterval(() => readCpuMs() > (running?.untilCpuMs ?? Infinity) && onHang(), 250);
      worker.on('message', (message: WorkerMessage) => {
        if (message.type === 'broken') return reject(new MutationError(message.message));
        if (message.type === 'left-out') return console.error(`  left out  ${message.message}`);
        if (message.type === 'running') {
          const limitMs = message.mutantId === undefined ? originalCpuLimitMs : baseCpuLimitMs + 5 * message.usualMs;
          running = { mutantId: message.mutantId, untilCpuMs: readCpuMs() + limitMs };
          return;
        }
        verdicts.set(message.mutantId, message.verdict);
        if (message.mutantId === job.mutantIds.at(-1)) resolve();
      });
      worker.on('error', (error: NodeJS.ErrnoException) => (error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? onHang() : reject(error)));
      worker.on('exit', (code) => reject(new MutationError(`The worker exited early with code ${code}.`)));
    });
  } finally {
    clearInterval(watchdog);
    await worker.terminate();
  }
}

function readCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
