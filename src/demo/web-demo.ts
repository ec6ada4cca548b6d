/** Connects the real web UI to a simulated cluster, for `proxroll demo --web`. */
import { breakShopOnUpdate } from '../../sim/rehearsal/bad-release.ts';
import { updateTrialsPath } from '../model/kernels/update-trials.ts';
import type { DemoOptions } from '../cli/interfaces.ts';
import { configSchema } from '../config/schema.ts';
import { inventoryPath, readInventory } from '../engine/inventory/inventory-file.ts';
import { serializeInventory } from '../engine/inventory/inventory-format.ts';
import { manualPagePath } from '../model/network/address.ts';
import { markup } from '../report/html/markup.ts';
import type { Clock } from '../ports/clock.ts';
import { verifyLogin } from '../web/auth/login.ts';
import { buildHtmlResponse, type WebUiRequest, type WebUiResponse } from '../web/http-messages.ts';
import { parseWebUiActionResult, takeCountLine, type WebUiActionRequest } from '../web/page-actions.ts';
import { createWebUiRequestHandler } from '../web/routes.ts';
import { renderPageLayout } from '../web/views/layout.ts';
import { backdateInventory, demoCluster, getNextSundayRunMs, lastWeeksWorld } from './demo-cluster.ts';
import { demoProxmoxApi, withDemoLogin } from './demo-login.ts';
import { SimulatedNode, type SimulatedNodeOptions } from './simulated-node.ts';

export interface WebDemoOptions extends DemoOptions {
  readonly version: string;
  /** The real clock, which paces the simulation. */
  readonly clock: Clock;
  readonly onError: (error: unknown) => void;
}

export interface WebDemo {
  readonly handleRequest: (request: WebUiRequest) => Promise<WebUiResponse>;
  /** Stops the simulation. */
  readonly stop: () => Promise<void>;
}

/** The real time between two steps of the simulation. */
export const tickMs = 50;
/** The speed that is used for a requested speed of 0, which means "as fast as possible". It is faster than a computer can simulate. */
const maxSpeed = 2000;
/** The minimum simulation speed while a button press is being handled, because its action can take a minute of simulated time. */
const actionSpeed = 40;
const weekMs = 7 * 24 * 3_600_000;

export async function startWebDemo({ seed, speed, version, clock, onError }: WebDemoOptions): Promise<WebDemo> {
  const options = {
    ...demoCluster,
    config: configSchema.parse(demoCluster.config),
    seed,
    version,
    getNextTimerStartMs: getNextSundayRunMs,
    onError,
  };
  const node = await prepareNode({ ...options, startMs: clock.now() }, clock);
  const pageClock: Clock = { now: () => node.clock.now(), elapsed: () => clock.elapsed(), sleep: (ms, signal) => clock.sleep(ms, signal) };
  let pendingActions = 0;
  const sendAction = async (request: WebUiActionRequest, onCount?: (count: string) => void) => {
    pendingActions++;
    const output = await node.runCommand(
      ['web', 'act'],
      {
        readLine: () => Promise.resolve(JSON.stringify(request)),
        login: (ticket, from, listResources) => verifyLogin({ http: demoProxmoxApi, clock: pageClock }, ticket, from, listResources),
      },
      (line) => takeCountLine(line, onCount),
    );
    pendingActions--;
    return parseWebUiActionResult(output);
  };

  const stopped = new AbortController();
  const simulation = (async () => {
    while (!stopped.signal.aborted) {
      const runSpeed = node.isServiceActive ? speed || maxSpeed : 1;
      await node.clock.pass(tickMs * (pendingActions > 0 ? Math.max(actionSpeed, runSpeed) : runSpeed));
      await clock.sleep(tickMs, stopped.signal);
    }
  })().catch(onError);

  const handleRequest = createWebUiRequestHandler({
    store: node.disk.open(),
    http: demoProxmoxApi,
    clock: pageClock,
    secret: 'demo',
    sendAction,
    isServiceActive: () => Promise.resolve(node.isServiceActive),
    banner:
      'Demo: this cluster is simulated. Start a run: it will update the application in “gallery”, and roll “shop” back when an update breaks it. Then try to roll “dns” back.',
  });
  return {
    handleRequest: withDemoLogin((request) =>
      request.path === manualPagePath ? Promise.resolve(buildManualNotice()) : handleRequest(request),
    ),
    stop: () => {
      stopped.abort();
      return simulation;
    },
  };
}

/** The demo has no Proxmox VE that would serve the manual. */
function buildManualNotice(): WebUiResponse {
  const content = markup`<h1>The manual is not part of the demo</h1>
    <p>On a node, this link opens the manual that is installed with proxroll. To read it now, begin with <code>README.md</code>, which comes with the program.</p>`;
  return buildHtmlResponse(200, renderPageLayout({ title: 'Manual' }, content));
}

/** Creates a node that looks as if it had been in use: it has last Sunday's run, a month of history and a current plan. */
async function prepareNode(options: SimulatedNodeOptions, realClock: Clock): Promise<SimulatedNode> {
  const lastSunday = new SimulatedNode({
    ...options,
    world: lastWeeksWorld,
    seed: options.seed + 1,
    startMs: getNextSundayRunMs(options.startMs - 3_600_000) - weekMs,
  });
  await fastForward(lastSunday, lastSunday.startService(), realClock);
  const node = new SimulatedNode({ ...options, prepareWorld: breakShopOnUpdate });
  // Both clusters start on the old kernel, so last Sunday's kernel records would say that every node has gone back to it.
  for (const [path, text] of lastSunday.disk.files)
    if (path !== inventoryPath && path !== updateTrialsPath) node.disk.files.set(path, text);
  await fastForward(node, node.runCommand(['updates', '--refresh']), realClock);
  await fastForward(node, node.runCommand(['plan']), realClock);
  await fastForward(node, node.runCommand(['web', 'summarize']), realClock);
  const inventory = await readInventory(node.disk.open());
  if (!inventory.known) throw new Error(`the demo has no inventory: ${inventory.why}`);
  node.disk.files.set(inventoryPath, serializeInventory(backdateInventory(inventory.value, lastSunday.clock.now())));
  return node;
}

/** Advances simulated time until `work` has finished. It also waits in real time, because commands load modules on demand. */
async function fastForward(node: SimulatedNode, work: Promise<unknown>, realClock: Clock): Promise<void> {
  let isDone = false;
  const done = work.finally(() => (isDone = true));
  while (!isDone) {
    await node.clock.drive(Promise.race([done, node.clock.sleep(10_000)]));
    await realClock.sleep(0);
  }
}
