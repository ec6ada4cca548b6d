/** Measures the web page's server process while one browser watches a run of 64 nodes with 1,000 guests. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { createFileStateStore } from '../src/adapters/files/file-store.ts';
import { createSystemClock } from '../src/adapters/process/system-clock.ts';
import { updateMachineRecords } from '../src/engine/records/record-store.ts';
import { inlineShippedRecipes } from '../src/model/recipes/shipped-recipes.mjs';
import { inventoryPath } from '../src/engine/inventory/inventory-file.ts';
import { serializeInventory } from '../src/engine/inventory/inventory-format.ts';
import type { Inventory } from '../src/model/inventory/inventory.ts';
import { buildGuestRow, buildInventory, buildNodeRow, buildReading, buildUpdate } from '../test/model/inventory/rows.ts';
import { getJournalPath } from '../src/engine/journal/journal.ts';
import { inlineWebAssets } from '../src/web/bundle-assets.mjs';
import { isProgressEvent } from '../src/logging/progress-lines.ts';
import { createSelfSignedCertificate } from '../test/builders/certificate.ts';
import { startFakeProxmoxLogin, createTicket } from '../test/web/fake-proxmox-login.ts';
import { readServiceMemorySettings } from './build-outputs.ts';
import { buildMaxBudget, formatMebibytes, computeMedian, formatSeconds, type Benchmark } from './measurement.ts';
import { buildLargeClusterState } from './large-cluster.ts';
import { buildLargeRunEvents, buildJournalText } from './journals.ts';

const run = '20261122-0400-aaaa';

export const webPageBenchmark: Benchmark = {
  name: 'page',
  about: 'size, memory and idle CPU usage of the web page, and how quickly it shows a new event',
  measure: async (_args, size) => {
    const [site, earlier, quietMs, rounds] =
      size === 'tiny' ? [{ nodes: 3, guests: 9 }, 1, 100, 1] : ([{ nodes: 64, guests: 1000 }, 10, 30_000, 5] as const);
    const folder = await mkdtemp(join(tmpdir(), 'proxroll-bench-'));
    const login = await startFakeProxmoxLogin();
    const events = buildLargeRunEvents(site, 1);
    const lines = buildJournalText(run, events).split(/(?<=\n)/);
    // The journal starts at the middle of the run. Later lines are appended as live events.
    const middle = Math.floor(lines.length / 2);
    const journal = join(folder, 'state', getJournalPath(run));
    await writeFileWithFolders(journal, lines.slice(0, middle).join(''));
    for (let at = 0; at < earlier; at++) {
      const before = `202611${String(10 + at)}-0400-aaaa`;
      await writeFileWithFolders(join(folder, 'state', getJournalPath(before)), buildJournalText(before, events));
    }
    // A real run stores the machine records when it begins. Without them, the server would read all earlier journals for each event.
    await updateMachineRecords({ store: createFileStateStore(join(folder, 'state')), clock: createSystemClock() }, (records) => records);
    await writeFileWithFolders(join(folder, 'state', inventoryPath), serializeInventory(buildLargeInventory(site)));
    await writeFile(join(journal, '../snapshot.json'), JSON.stringify(buildLargeClusterState(site), null, 2));
    const { key, cert } = createSelfSignedCertificate();
    await Promise.all([writeFile(join(folder, 'key.pem'), key), writeFile(join(folder, 'cert.pem'), cert)]);
    const { flags, env } = size === 'tiny' ? { flags: [], env: {} } : readServiceMemorySettings();
    const server = spawn(process.execPath, [...flags, await bundlePageServer(folder), folder, login.api], {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, ...env, UV_THREADPOOL_SIZE: '1' },
    });
    try {
      const [portOutput] = (await once(server.stdout, 'data')) as [Buffer];
      const cookie = `PVEAuthCookie=${encodeURIComponent(createTicket('root@pam', Date.now()))}`;
      const get = async (path: string): Promise<IncomingMessage> => {
        const outgoing = request({ port: Number.parseInt(String(portOutput)), path, headers: { cookie }, rejectUnauthorized: false }).end();
        return ((await once(outgoing, 'response')) as [IncomingMessage])[0];
      };
      let firstView = 0;
      for (const path of ['/', '/style.css', '/script.js'])
        for await (const chunk of await get(path)) firstView += (chunk as Buffer).length;
      const live = await get('/live');
      let received = '';
      live.setEncoding('utf8').on('data', (text: string) => (received += text));
      await waitUntil(() => received.includes('event: events'));
      const cpuBeforeMs = await readProcessCpuMs(server.pid);
      await sleep(quietMs);
      const cpu = ((await readProcessCpuMs(server.pid)) - cpuBeforeMs) / quietMs;
      const waits: number[] = [];
      // The first line of the journal is not among `events`.
      for (const [index, event] of events.slice(middle - 1).entries()) {
        if (waits.length === rounds) break;
        received = '';
        const atMs = performance.now();
        await appendFile(journal, lines[middle + index] ?? '');
        if (!isProgressEvent(event)) continue;
        await waitUntil(() => received.includes('event: events'));
        waits.push(performance.now() - atMs);
      }
      const status = await readFile(`/proc/${String(server.pid)}/status`, 'utf8');
      const answers: { readonly path: string; readonly ms: number; readonly cpuMs: number }[] = [];
      for (const path of ['/', '/packages', '/runs', `/runs/${run}`, '/machines/node/pve2', '/machines/guest/100']) {
        const [usedMs, atMs] = [await readProcessCpuMs(server.pid), performance.now()];
        await once((await get(path)).resume(), 'end');
        answers.push({ path, ms: performance.now() - atMs, cpuMs: (await readProcessCpuMs(server.pid)) - usedMs });
      }
      const historyAtMs = performance.now();
      let slowestMs = 0;
      for (let isPartial = true; isPartial; await sleep(quietMs / 30)) {
        const atMs = performance.now();
        isPartial = (await text(await get('/machines/node/pve2'))).includes('Reading older runs');
        slowestMs = Math.max(slowestMs, performance.now() - atMs);
      }
      const historyMs = performance.now() - historyAtMs;
      const bytes = Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1]) * 1024;
      const peakBytes = Number(/^VmHWM:\s+(\d+)/m.exec(status)?.[1]) * 1024;
      const waitMs = computeMedian(waits);
      return [
        {
          what: 'the first view, not compressed',
          measured: `${(firstView / 1000).toFixed(1)} KB`,
          budget: buildMaxBudget(firstView, 150_000, '150 KB'),
        },
        {
          what: `memory with ${site.nodes} nodes and ${site.guests} guests`,
          measured: formatMebibytes(bytes),
          budget: buildMaxBudget(bytes, 100 * 1024 ** 2, '100 MiB'),
        },
        { what: 'its peak', measured: formatMebibytes(peakBytes) },
        { what: 'CPU while a run is quiet', measured: `${(cpu * 100).toFixed(2)} % of a core` },
        { what: 'delay until a new event is sent', measured: formatSeconds(waitMs), budget: buildMaxBudget(waitMs, 1000, '1 s') },
        ...answers.map(({ path, ms, cpuMs }) => ({
          what: `first answer of ${path}`,
          measured: `${formatSeconds(ms)} (CPU ${formatSeconds(cpuMs)})`,
          budget: buildMaxBudget(ms, 1000, '1 s'),
        })),
        { what: `time until a node's page lists all ${earlier} earlier runs`, measured: formatSeconds(historyMs) },
        { what: 'its slowest answer meanwhile', measured: formatSeconds(slowestMs), budget: buildMaxBudget(slowestMs, 1000, '1 s') },
      ];
    } finally {
      server.kill();
      login.close();
      await rm(folder, { recursive: true, force: true });
    }
  },
};

/** Every machine has 40 pending updates. */
function buildLargeInventory({ nodes, guests }: { readonly nodes: number; readonly guests: number }): Inventory {
  const nowMs = Date.now();
  const updates = Array.from({ length: 40 }, (_, index) =>
    buildUpdate({ name: `package-${index}`, class: index < 10 ? 'security' : 'unclassified' }),
  );
  const reading = buildReading({ readAtMs: nowMs, listsFetchedAtMs: { known: true, value: nowMs }, updates });
  return buildInventory([
    ...Array.from({ length: nodes }, (_, index) => buildNodeRow(`pve${index + 1}`, { reading })),
    ...Array.from({ length: guests }, (_, index) => buildGuestRow(100 + index, `guest-${index}`, { reading })),
  ]);
}

async function writeFileWithFolders(file: string, text: string): Promise<void> {
  await mkdir(join(file, '..'), { recursive: true });
  await writeFile(file, text);
}

async function bundlePageServer(folder: string): Promise<string> {
  const outfile = join(folder, 'page-server.mjs');
  await build({
    entryPoints: [fileURLToPath(new URL('page-server.ts', import.meta.url))],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node18.19',
    external: ['cpu-features', '*.node'],
    banner: { js: `import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);` },
    plugins: [inlineShippedRecipes, inlineWebAssets],
    minifySyntax: true,
    minifyWhitespace: true,
    charset: 'ascii',
    logLevel: 'error',
  });
  return outfile;
}

/** Returns the CPU time of a process and its children. */
async function readProcessCpuMs(pid: number | undefined): Promise<number> {
  const stat = await readFile(`/proc/${String(pid)}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  // These fields hold the times of the process and its children, in hundredths of a second.
  return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks) * 10, 0);
}

async function waitUntil(condition: () => boolean): Promise<void> {
  const endMs = performance.now() + 30_000;
  while (!condition()) {
    if (performance.now() > endMs) throw new Error('the page sent no event within 30 s');
    await sleep(5);
  }
}
