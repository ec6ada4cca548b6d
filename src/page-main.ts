/**
 * This is the entry point of the web server. Because it faces the network, it is a small, separate program that runs without
 * root. It asks a root process over a socket for every action, and for anything that it cannot read itself.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { withUpgradedState } from './upgrade/state-files.ts';
import { createFileStateStore } from './adapters/files/file-store.ts';
import { createLineClient, requestOverUnixSocket } from './adapters/network/line-socket.ts';
import { createHttpClient } from './adapters/network/http-client.ts';
import { startWebServer } from './adapters/network/web-server.ts';
import { createSystemClock } from './adapters/process/system-clock.ts';
import { createWebUiRequestHandler } from './web/routes.ts';
import { parseWebUiActionResult, takeCountLine } from './web/page-actions.ts';
import { cmd, rich } from './model/text/rich-text.ts';
import { readFileVersion } from './adapters/files/file-version.ts';

/** systemd passes the listening socket as this file descriptor (see sd_listen_fds(3)). */
const listenFd = 3;
/** The server exits after this long without a request. An open browser tab keeps it alive. */
const idleTimeoutMs = 5 * 60_000;
/**
 * The server exits after this time, so that the next request starts it with the current certificate and release. Open tabs lose
 * their connection for about a second.
 */
const maxLifetimeMs = 12 * 60 * 60_000;

const stateFolder = '/var/lib/proxroll';
/** The systemd unit copies `key.pem` and `cert.pem` into this folder. */
const certificateFolder = process.env['RUNTIME_DIRECTORY'] ?? '/run/proxroll-page';
/** The root process that performs the actions requested in the web UI listens on this socket. */
const actionSocketPath = '/run/proxroll-page-act.sock';
/** `share/watch-web-inputs` answers on this socket. */
const askWatcher = createLineClient('/run/proxroll-page-watch.sock', 10_000);

const clock = createSystemClock();
const [key, cert] = await Promise.all(['key.pem', 'cert.pem'].map((name) => readFile(`${certificateFolder}/${name}`, 'utf8')));
if (key === undefined || cert === undefined) throw new Error('there is no certificate');
const requestHandler = createWebUiRequestHandler({
  store: { ...withUpgradedState(createFileStateStore(stateFolder)), readVersion: (path) => readFileVersion(`${stateFolder}/${path}`) },
  http: createHttpClient(),
  clock,
  secret: createHash('sha256').update(key).digest('hex'),
  sendAction: (request, onCount) =>
    requestOverUnixSocket(actionSocketPath, JSON.stringify(request), (line) => takeCountLine(line, onCount)).then(
      parseWebUiActionResult,
      (error: Error) => ({
        refused: 'cannot reach the proxroll service that carries out actions from the web UI',
        evidence: error.message,
        advice: rich`run this on the node: ${cmd`proxroll web on`}`,
      }),
    ),
  isServiceActive: () => Promise.resolve(isActive('proxroll.service')),
  summaryService: {
    readInputs: async () => {
      const [config, others] = (await askWatcher('read'))?.split(' ') ?? [];
      return config === undefined || others === undefined ? undefined : { config, others };
    },
    renew: () => askWatcher('renew'),
  },
});
const server = await startWebServer({ fd: listenFd }, { key, cert }, requestHandler, (error) => process.stderr.write(`${String(error)}\n`));
await Promise.race([server.idle(idleTimeoutMs), clock.sleep(maxLifetimeMs)]);
await server.close();
process.exit();

/** A service has a cgroup only while it is active, and checking for that is cheaper than asking systemd. The second path is for cgroup v1. */
function isActive(service: string): boolean {
  return ['', 'systemd/'].some((kind) => existsSync(`/sys/fs/cgroup/${kind}system.slice/${service}`));
}
