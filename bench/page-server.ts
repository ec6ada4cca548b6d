/** Serves the web page from a benchmark's state folder. The arguments are FOLDER and the URL of the login API. */
import { readFile } from 'node:fs/promises';
import { createFileStateStore } from '../src/adapters/files/file-store.ts';
import { createHttpClient } from '../src/adapters/network/http-client.ts';
import { startWebServer } from '../src/adapters/network/web-server.ts';
import { createSystemClock } from '../src/adapters/process/system-clock.ts';
import { createWebUiRequestHandler } from '../src/web/routes.ts';
import { readFileVersion } from '../src/adapters/files/file-version.ts';

const [, , folder = '', api = ''] = process.argv;
const clock = createSystemClock();
const [key, cert] = await Promise.all(['key.pem', 'cert.pem'].map((name) => readFile(`${folder}/${name}`, 'utf8')));
const handler = createWebUiRequestHandler({
  store: { ...createFileStateStore(`${folder}/state`), readVersion: (path) => readFileVersion(`${folder}/state/${path}`) },
  http: createHttpClient(),
  clock,
  secret: 'secret',
  sendAction: () => Promise.resolve({ facts: { holds: [] } }),
  isServiceActive: () => Promise.resolve(true),
  api,
});
const server = await startWebServer({ host: '127.0.0.1', port: 0 }, { key: key ?? '', cert: cert ?? '' }, handler, (error) => {
  throw error;
});
process.stdout.write(`${server.port}\n`);
