/**
 * The page's process: what faces the network is a program of its own, small and without the code that acts. It has no root: everything it cannot
 * read, it asks for.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createFileStore } from './adapters/files/file-store.ts';
import { requestOverUnixSocket } from './adapters/network/line-socket.ts';
import { createHttpClient } from './adapters/network/http-client.ts';
import { startWebServer } from './adapters/network/web-server.ts';
import { createSystemClock } from './adapters/process/system-clock.ts';
import { createPageHandler } from './web/routes.ts';
import { parsePageActionResult } from './web/page-actions.ts';

/** Handed over by systemd (sd_listen_fds(3)). */
const listenFd = 3;
/** A tab that is open keeps it alive. */
const idleTimeoutMs = 5 * 60_000;
/** Then the next browser starts it anew, with the certificate and the release of that time. Those who watch notice a second without it. */
const maxLifetimeMs = 12 * 60 * 60_000;
/** There as long as the service works; with version 1 of cgroups in the second place. Unlike a question to systemd it costs nothing. */
const serviceCgroupPaths = ['', 'systemd/'].map((kind) => `/sys/fs/cgroup/${kind}system.slice/proxroll.service`);

const stateFolder = '/var/lib/proxroll';
/** With `key.pem` and `cert.pem`, which its unit copies there. */
const certificateFolder = process.env['RUNTIME_DIRECTORY'] ?? '/run/proxroll-page';
/** Of the part that acts. */
const actionSocketPath = '/run/proxroll-page-act.sock';

const clock = createSystemClock();
const [key, cert] = await Promise.all(['key.pem', 'cert.pem'].map((name) => readFile(`${certificateFolder}/${name}`, 'utf8')));
if (key === undefined || cert === undefined) throw new Error('there is no certificate');
const requestHandler = createPageHandler({
  store: createFileStore(stateFolder),
  http: createHttpClient(),
  clock,
  secret: createHash('sha256').update(key).digest('hex'),
  sendAction: (request) =>
    requestOverUnixSocket(actionSocketPath, JSON.stringify(request)).then(parsePageActionResult, (error: Error) => ({
      refused: 'the part of proxroll that acts cannot be reached',
      seen: error.message,
      next: 'on this node: proxroll page on',
    })),
  isServiceActive: () => Promise.resolve(serviceCgroupPaths.some((place) => existsSync(place))),
});
const server = await startWebServer({ fd: listenFd }, { key, cert }, requestHandler, (error) => process.stderr.write(`${String(error)}\n`));
await Promise.race([server.idle(idleTimeoutMs), clock.sleep(maxLifetimeMs)]);
await server.close();
process.exit();
