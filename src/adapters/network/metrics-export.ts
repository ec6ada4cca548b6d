/** Exports metrics to Prometheus, either over HTTP at `/metrics` or as a file for node_exporter's textfile collector. */
import { randomBytes } from 'node:crypto';
import { open, rename, rm, stat } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

/**
 * Starts an HTTP server for the metrics, and resolves once it is listening. Concurrent requests share one response.
 *
 * @param address The listen address, such as `127.0.0.1:9999` or `[::1]:9999`.
 * @throws a Node.js system error if the server cannot listen on that address.
 */
export async function serveMetrics(
  address: string,
  text: () => Promise<string>,
): Promise<{ readonly address: string; readonly close: () => Promise<void> }> {
  const { hostname, port } = new URL(`http://${address}`);
  let pending: Promise<string> | undefined;
  const getSharedText = (): Promise<string> => (pending ??= text().finally(() => (pending = undefined)));
  // `node:http` is imported only when needed. proxroll is bundled into one file, so a static import would slow down the start of every
  // command.
  const { createServer } = await import('node:http');
  const server = createServer((request, response) => {
    if (request.url?.split('?')[0] !== '/metrics' || (request.method !== 'GET' && request.method !== 'HEAD')) {
      response.writeHead(404, { 'content-type': 'text/plain' }).end('Not found. The metrics are at /metrics.\n');
      return;
    }
    getSharedText().then(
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

export function getMetricsFilePath(folder: string): string {
  return join(folder, 'proxroll.prom');
}

/**
 * Writes the metrics to a new temporary file and renames that into place. An existing file is never opened, because the folder belongs to
 * another user, who could use a symlink to make root write elsewhere.
 *
 * @returns the file's path, or `undefined` if the folder does not exist.
 * @throws a Node.js system error if the file cannot be written. The old file then stays in place.
 */
export async function writeMetricsTextfile(folder: string, text: string): Promise<string | undefined> {
  const stats = await stat(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return undefined;
    throw error;
  });
  if (stats?.isDirectory() !== true) return undefined;
  const file = getMetricsFilePath(folder);
  // node_exporter ignores the temporary file, because it only reads files whose names end in `.prom`.
  const temporary = `${file}.${randomBytes(8).toString('hex')}`;
  const handle = await open(temporary, 'wx', 0o644);
  try {
    try {
      await handle.writeFile(text);
      // The umask may have removed the read permission that node_exporter needs.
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
