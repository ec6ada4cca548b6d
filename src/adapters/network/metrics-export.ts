/** How figures get to Prometheus: served at `/metrics`, or in a file for node_exporter's textfile collector. */
import { randomBytes } from 'node:crypto';
import { open, rename, rm, stat } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

/**
 * Resolves when it listens. Requests at the same time share one answer.
 * @param address `127.0.0.1:9999`, `[::1]:9999`
 * @throws a Node.js system error when it cannot listen there
 */
export async function serveMetrics(
  address: string,
  text: () => Promise<string>,
): Promise<{ readonly address: string; readonly close: () => Promise<void> }> {
  const { hostname, port } = new URL(`http://${address}`);
  let underWay: Promise<string> | undefined;
  const shared = (): Promise<string> => (underWay ??= text().finally(() => (underWay = undefined)));
  // A static import would be loaded at every start, as the bundle is one file.
  const { createServer } = await import('node:http');
  const server = createServer((request, response) => {
    if (request.url?.split('?')[0] !== '/metrics' || (request.method !== 'GET' && request.method !== 'HEAD')) {
      response.writeHead(404, { 'content-type': 'text/plain' }).end('the figures are at /metrics\n');
      return;
    }
    shared().then(
      (body) => response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }).end(body),
      (error: Error) => response.writeHead(500, { 'content-type': 'text/plain' }).end(`${error.message}\n`),
    );
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(Number(port), hostname.replace(/^\[|\]$/g, ''), resolve);
  });
  const bound = server.address() as AddressInfo;
  return {
    address: bound.family === 'IPv6' ? `[${bound.address}]:${bound.port}` : `${bound.address}:${bound.port}`,
    close: () => {
      server.closeAllConnections();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}

const fileName = 'proxroll.prom';

/**
 * The folder belongs to another user, who must not be able to make root write elsewhere: so no existing file is opened.
 * @returns the file, or nothing if there is no such folder @throws a Node.js system error when it cannot be written; the old file stays then
 */
export async function writeMetricsTextfile(folder: string, text: string): Promise<string | undefined> {
  const found = await stat(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return undefined;
    throw error;
  });
  if (found?.isDirectory() !== true) return undefined;
  const file = join(folder, fileName);
  // node_exporter reads only names that end in .prom.
  const temporary = `${file}.${randomBytes(8).toString('hex')}`;
  const handle = await open(temporary, 'wx', 0o644);
  try {
    try {
      await handle.writeFile(text);
      // The umask may have taken the exporter's right to read it.
      await handle.chmod(0o644);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(temporary, file);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
  return file;
}
