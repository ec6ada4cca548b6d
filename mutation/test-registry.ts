/** Replaces `node:test` in the bundle. It only collects the tests, so that each can be run alone and many times. */

type TestBody = () => unknown;

export interface RegisteredTest {
  readonly title: string;
  readonly run: () => Promise<void>;
}

let tests: RegisteredTest[] = [];
let setUps: TestBody[] = [];

export function test(title: string, ...rest: readonly [TestBody] | readonly [{ readonly skip?: boolean | string }, TestBody]): void {
  const [{ skip = false }, body] = rest.length === 1 ? [{}, rest[0]] : rest;
  const setUpsOfFile = setUps;
  const run = async (): Promise<void> => {
    for (const setUp of setUpsOfFile) await setUp();
    await body();
  };
  if (skip === false) tests.push({ title, run });
}

export function beforeEach(setUp: TestBody): void {
  setUps.push(setUp);
}

/** Returns the tests that `load` registers. */
export async function collectTests(load: () => Promise<unknown>): Promise<readonly RegisteredTest[]> {
  tests = [];
  setUps = [];
  await load();
  return tests;
}
