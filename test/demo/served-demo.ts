/** Starts the web demo as `main.ts` does, and collects its errors. A test can hold the simulation while its browser catches up. */
import { startLoopbackServer } from '../../src/adapters/network/loopback-server.ts';
import { createSystemClock } from '../../src/adapters/process/system-clock.ts';
import { startWebDemo, tickMs } from '../../src/demo/web-demo.ts';
import type { Clock } from '../../src/ports/clock.ts';
import type { WebUiRequest } from '../../src/web/http-messages.ts';
import { getPageText } from '../web/page-text.ts';

type Pace =
  | { readonly state: 'free' | 'held' }
  | { readonly state: 'seeking'; readonly patterns: readonly RegExp[]; readonly onFound: () => void };

export async function serveWebDemo({ speed }: { readonly speed: number }) {
  const errors: unknown[] = [];
  const onError = (error: unknown) => void errors.push(error);
  const systemClock = createSystemClock();
  let pace: Pace = { state: 'free' };
  let pendingRequests = 0;
  let search: Promise<void> | undefined;

  const holdIfFound = async (): Promise<void> => {
    const sought = pace;
    if (sought.state !== 'seeking') return;
    const page = await demo.handleRequest({ method: 'GET', path: '/', headers: { host: 'localhost' }, body: '', from: '127.0.0.1' });
    const text = 'body' in page ? getPageText(page.body) : '';
    if (pace !== sought || !sought.patterns.every((pattern) => pattern.test(text))) return;
    pace = { state: 'held' };
    sought.onFound();
  };
  const clock: Clock = {
    ...systemClock,
    async sleep(ms, signal) {
      await systemClock.sleep(ms, signal);
      if (ms !== tickMs) return;
      // The root helper takes simulated time, so the simulation runs while a request waits for it.
      search ??= holdIfFound().finally(() => (search = undefined));
      await Promise.race([search, systemClock.sleep(ms, signal)]);
      while (pace.state === 'held' && pendingRequests === 0 && signal?.aborted !== true) await systemClock.sleep(ms, signal);
    },
  };
  const demo = await startWebDemo({ seed: 1, speed, version: '1.2.3', clock, onError });
  const handleRequest = (request: WebUiRequest) => {
    pendingRequests++;
    return demo.handleRequest(request).finally(() => pendingRequests--);
  };
  const { url, close } = await startLoopbackServer(handleRequest, onError);
  return {
    url,
    errors,
    handleRequest,
    /** Runs the simulation until the text of the overview matches all patterns, and then holds it. */
    runUntil: (...patterns: readonly RegExp[]) => new Promise<void>((onFound) => (pace = { state: 'seeking', patterns, onFound })),
    close: () => close().then(demo.stop),
  };
}
