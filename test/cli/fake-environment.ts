/** Runs the CLI without a cluster. The test supplies the actions, and two fake terminals record the output. */
import type { CliActions, CliEnvironment } from '../../src/cli/interfaces.ts';
import type { ExitCode } from '../../src/cli/errors/exit-codes.ts';
import { configSchema } from '../../src/config/schema.ts';
import { at } from '../report/run-fixtures.ts';
import { FakeTerminal } from '../report/fake-terminal.ts';
import { runValidatedCli } from './json-validation.ts';

export interface FakeCliResult {
  readonly exit: ExitCode;
  readonly out: string;
  readonly err: string;
  /** Lists the prompts that were shown and the actions that were called, with their arguments. */
  readonly asked: readonly string[];
}

export interface FakeCliOptions {
  readonly actions?: Partial<CliActions>;
  readonly environment?: Partial<CliEnvironment>;
  readonly interactive?: boolean;
  readonly answer?: string;
  readonly columns?: number;
}

const none = () => Promise.reject(new Error('no page in this test'));
export const unusedPageHooks: CliEnvironment['page'] = { serve: none, serveDemo: none, readLine: none, login: none };

/** Runs one command line. The call fails if the command uses an action that the test did not supply. */
export async function runFakeCli(
  argv: readonly string[],
  { actions = {}, environment = {}, interactive = false, answer, columns = 80 }: FakeCliOptions = {},
): Promise<FakeCliResult> {
  const out = new FakeTerminal({ columns, isTerminal: false });
  const err = new FakeTerminal({ columns, isTerminal: false });
  const asked: string[] = [];
  const exit = await runValidatedCli(argv, {
    version: '1.2.3',
    out,
    err,
    interactive,
    startedByTimer: false,
    clock: { now: () => at(1600), elapsed: () => 0, sleep: untilAborted },
    prompt: (question) => {
      asked.push(question);
      return Promise.resolve(answer);
    },
    onInterrupt: () => () => undefined,
    readConfig: () => Promise.resolve({ config: configSchema.parse({}) }),
    loadReceivers: () => Promise.reject(new Error('no receivers in this test')),
    machineKeys: () => Promise.reject(new Error('no keys in this test')),
    openLocalShell: () => Promise.reject(new Error('no shell in this test')),
    readText: () => Promise.reject(new Error('no file in this test')),
    writeText: () => Promise.reject(new Error('no file in this test')),
    appendText: () => Promise.reject(new Error('no file in this test')),
    writeBytes: () => Promise.reject(new Error('no file in this test')),
    demo: () => Promise.reject(new Error('no demo in this test')),
    page: unusedPageHooks,
    connect: () => Promise.resolve(remembering(actions, asked)),
    ...environment,
  });
  return { exit, out: out.written, err: err.written, asked };
}

/** Time does not pass in these tests, so a sleep only ends when it is aborted. */
function untilAborted(_ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal === undefined || signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

function remembering(actions: Partial<CliActions>, asked: string[]): CliActions {
  return new Proxy(actions, {
    get(target, name) {
      const action = target[name as keyof CliActions] as ((...args: readonly unknown[]) => unknown) | undefined;
      if (name === 'then') return undefined;
      // The service always calls this before it exits.
      if (name === 'flushListeners') return () => Promise.resolve();
      if (name === 'checkReboots') return () => Promise.resolve(undefined);
      if (name === 'readScheduleSummary') return () => Promise.resolve(undefined);
      if (name === 'isCancelled') return () => Promise.resolve(false);
      if (name === 'requestNextScheduleTurn') return () => Promise.resolve([]);
      // Without earlier runs there are no time estimates, which most tests do not need.
      if (name === 'readEarlierRuns' && action === undefined) return () => Promise.resolve([]);
      if (name === 'readOpenProblems' || name === 'readMachineRecords') return () => Promise.resolve([]);
      if (name === 'readInventory' && action === undefined)
        return () => Promise.resolve({ known: false, why: 'this test has no inventory' });
      if (name === 'listNodeNames' && action === undefined) return () => Promise.resolve([]);
      if (name === 'readSchedules' && action === undefined) return () => Promise.resolve(undefined);
      if (name === 'readServiceStartMs' && action === undefined) return () => Promise.resolve(undefined);
      if (name === 'readOrphanedDrain' && action === undefined) return () => Promise.resolve({ known: true, value: 'none' });
      if (action === undefined) throw new Error(`the command used ${String(name)}, which this test does not expect`);
      return (...args: readonly unknown[]) => {
        asked.push(
          [String(name), ...args.filter((arg) => Array.isArray(Object.values(arg ?? {})[0])).map((arg) => JSON.stringify(arg))].join(' '),
        );
        return action(...args);
      };
    },
  }) as CliActions;
}
