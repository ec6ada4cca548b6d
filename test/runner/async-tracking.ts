/**
 * Node's test runner follows every promise with an async hook, to find the suite of a nested test and the test of an uncaught error.
 * Simulated runs create millions of promises, so this takes a tenth of their time, and Node has no option to turn it off.
 */
import { createHook, type AsyncHook } from 'node:async_hooks';
import { mock } from 'node:test';

/**
 * @param declareFirstTest Makes the test runner enable its hook.
 * @returns a function that disables the hook. Call it once all suites are declared.
 */
export function captureAsyncTracking(declareFirstTest: () => unknown): () => void {
  const enable = mock.method(Object.getPrototypeOf(createHook({})) as AsyncHook, 'enable');
  declareFirstTest();
  const hooks = enable.mock.calls.map((call) => call.this as AsyncHook);
  enable.mock.restore();
  return () => {
    for (const hook of hooks) hook.disable();
    process.prependListener('uncaughtException', exitOnUncaughtError);
    process.prependListener('unhandledRejection', exitOnUncaughtError);
  };
}

/** Without its hook, the test runner cannot abort the test that has caused the error, and that test might wait forever. */
function exitOnUncaughtError(error: unknown): void {
  console.error('An uncaught error has ended this group of tests. Run its test file alone to see which test causes it.', error);
  process.exit(1);
}
