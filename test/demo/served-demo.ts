/** Starts the web demo as `main.ts` does, and collects its errors. */
import { startLoopbackServer } from '../../src/adapters/network/loopback-server.ts';
import { createSystemClock } from '../../src/adapters/process/system-clock.ts';
import { startWebDemo } from '../../src/demo/web-demo.ts';

export async function serveWebDemo({ speed }: { readonly speed: number }) {
  const errors: unknown[] = [];
  const onError = (error: unknown) => void errors.push(error);
  const demo = await startWebDemo({ seed: 1, speed, version: '1.2.3', clock: createSystemClock(), onError });
  const { url, close } = await startLoopbackServer(demo.handleRequest, onError);
  return { url, errors, handleRequest: demo.handleRequest, close: () => close().then(demo.stop) };
}
