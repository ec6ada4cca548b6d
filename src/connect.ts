/** Everything real, wired together. Loaded only when a command works on the cluster. */
import { existsSync } from 'node:fs';
import { createClusterShell } from './adapters/shell/cluster-shell.ts';
import { createFileStore } from './adapters/files/file-store.ts';
import { createGuestShell } from './adapters/shell/guest-shell.ts';
import { createLocalShell } from './adapters/shell/local-shell.ts';
import { readTrustedCertFingerprint, getMachineHostKeyFiles, getPrivateKeyPath } from './adapters/ssh/machine-keys.ts';
import { serveMetrics, writeMetricsTextfile } from './adapters/network/metrics-export.ts';
import { createHttpClient } from './adapters/network/http-client.ts';
import { createNetworkClient } from './adapters/network/tcp-dns-client.ts';
import { clusterPrivateKeyFiles } from './adapters/ssh/ssh-connection.ts';
import { createMachineSshShell, createSshShell } from './adapters/ssh/ssh-shell.ts';
import { createSystemRandom } from './adapters/process/system-clock.ts';
import { createSystemdStatusReporter } from './adapters/systemd/status.ts';
import { startWatchdogPings } from './adapters/systemd/watchdog.ts';
import type { CliActions, GlobalOptions, ConnectionScope } from './cli/interfaces.ts';
import { formatSecretProblem, type LoadedReceivers } from './cli/actions/loaded-receivers.ts';
import { createNotProxmoxError, CommandRefusedError, createProxmoxTooOldError } from './cli/errors.ts';
import { combineRunListeners, createNotificationListener } from './cli/actions/run-listeners.ts';
import { createCliActions, type CliActionDependencies } from './cli/actions/cli-actions.ts';
import { CommandFailedError, type HostShell } from './clients/core/command.ts';
import { pveVersionQuery } from './clients/linux/host.ts';
import { runQuery } from './clients/core/query.ts';
import { webUiEnabledSymlink } from './clients/linux/proxroll-units.ts';
import type { Config } from './config/schema.ts';
import { createBugLogger, createCommandLogger } from './logging/debug-log.ts';
import { isConnectedToJournal } from './logging/journald.ts';
import { createLogger, type Logger } from './logging/logger.ts';
import { omitUndefined } from './model/omit-undefined.ts';
import type { Clock } from './ports/clock.ts';
import { buildNodeDownCurlConfig } from './notifications/delivery.ts';
import type { Runtime } from './engine/runtime.ts';
import { allStages } from './stages/index.ts';
import type { RunListener } from './notifications/run-listener.ts';

interface ConnectOptions extends Pick<CliActionDependencies, 'caller'> {
  readonly version: string;
  readonly clock: Clock;
  readonly stateFolder: string;
  readonly keyFolder: string;
}

/** @throws CommandRefusedError */
export async function connect(
  globals: GlobalOptions,
  config: Config,
  need: ConnectionScope,
  telling: LoadedReceivers,
  { version, clock, caller, stateFolder, keyFolder }: ConnectOptions,
): Promise<CliActions> {
  const log = createLogger({
    clock,
    level: globals.debug ? 'debug' : 'info',
    journal: isConnectedToJournal(process.env['JOURNAL_STREAM'], process.stderr.fd),
    write: (line) => void process.stderr.write(line),
    redact: telling.redact,
  });
  const random = createSystemRandom();
  const local = createLocalShell({ clock });
  const keyFiles = config.ssh_keys.length > 0 ? config.ssh_keys : clusterPrivateKeyFiles;
  const ssh = createSshShell({ clock, random, user: config.ssh_user, keyFiles });
  const shell = createClusterShell({
    local,
    ssh,
    machineSsh: createMachineSshShell(
      { clock, random, keyFiles: [getPrivateKeyPath(keyFolder), ...keyFiles], hostKeyFiles: getMachineHostKeyFiles(keyFolder) },
      telling.logins,
    ),
    guests: createGuestShell((node, command) => (node.own ? local : ssh).run(node, command), random, clock),
    clock,
    onCommand: createCommandLogger(log),
  });
  // A node that has records of runs is one of Proxmox VE, also if its tools fail in the middle of an upgrade.
  if (need === 'cluster' || !existsSync(`${stateFolder}/runs`))
    await assertSupportedProxmox({ shell, host: { name: 'this node', own: true } });
  const stop = new AbortController();
  let isHeeded = false;
  // 143: as a shell reports a program that SIGTERM ended.
  process.once('SIGTERM', () => (isHeeded ? stop.abort() : process.exit(143)));
  const systemd = { socket: process.env['NOTIFY_SOCKET'], onFailure: (err: Error) => log.warn({ err }, 'systemd-notify failed') };
  const notifyStatus = createSystemdStatusReporter(systemd);
  // Children of the service have the same environment, and are not watched.
  if (process.env['WATCHDOG_PID'] === `${process.pid}`) startWatchdogPings(systemd, Number(process.env['WATCHDOG_USEC']) / 1000);
  const store = createFileStore(stateFolder, (name) => log.error({ lock: name }, 'the lock on the state folder was lost'));
  const http = createHttpClient((origin) => readTrustedCertFingerprint(keyFolder, origin));
  const site: Runtime = {
    ports: { shell, http, net: createNetworkClient(random), clock, random, store },
    config,
    logins: telling.logins,
    ...(globals.renew === true ? { renew: true } : {}),
    version,
    stages: allStages,
    onBug: createBugLogger(log),
    ...(telling.receivers.length === 0
      ? {}
      : { buildRebootAlert: (state, peer, waitedMs) => buildNodeDownCurlConfig(telling.receivers, state, peer, waitedMs) }),
  };
  return createCliActions(site, {
    globals,
    ...omitUndefined({ caller }),
    listener: await createRunListener(site, telling, log),
    redact: telling.redact,
    writeTextfile: (text) => writeMetricsTextfile(config.metrics.textfile_folder, text),
    serveMetrics,
    getStopSignal: () => {
      isHeeded = true;
      return stop.signal;
    },
    setServiceStatus: (text) => notifyStatus(telling.redact(text)),
  });
}

/** Where a run reports what happens; each part is loaded only if it is used. */
async function createRunListener(site: Runtime, telling: LoadedReceivers, log: Logger): Promise<RunListener> {
  const { clock, store } = site.ports;
  const parts: RunListener[] = [];
  const { textfile_folder } = site.config.metrics;
  if (existsSync(textfile_folder)) {
    const { createMetricsListener: figuresOutward } = await import('./metrics/export.ts');
    const write = async (text: string) => (await writeMetricsTextfile(textfile_folder, text)) !== undefined;
    parts.push(figuresOutward(site, { write, onError: (err) => log.warn({ err }, 'the figures for monitoring could not be written') }));
  }
  for (const problem of telling.problems) log.warn(formatSecretProblem(problem));
  if (telling.receivers.length > 0) {
    const [{ createNotifier }, { formatNotificationSubject }, { tryRenderHtmlReport }] = await Promise.all([
      import('./notifications/notifier.ts'),
      import('./model/notifications/message.ts'),
      import('./cli/actions/report-files.ts'),
    ]);
    const notifies = createNotifier({
      receivers: telling.receivers,
      clock,
      deliver: (receiver, message) => telling.deliver(receiver, message, (run) => tryRenderHtmlReport(store, run, telling.redact)),
      onUndelivered: ({ receiver, message, attempts, why }) =>
        log.warn(
          { receiver: receiver.name, attempts, why: telling.redact(why), message: formatNotificationSubject(message) },
          'a receiver was not told; try: proxroll notify test',
        ),
    });
    parts.push(createNotificationListener(notifies, clock, telling.host, site.config.web_address, existsSync(webUiEnabledSymlink)));
  }
  return combineRunListeners(parts);
}

/** @throws CommandRefusedError */
async function assertSupportedProxmox(own: HostShell): Promise<void> {
  const versionOrWhy = await runQuery(own, pveVersionQuery).catch((error: unknown) => error as Error);
  if (versionOrWhy instanceof Error) {
    // 127: there is no such program.
    if (versionOrWhy instanceof CommandFailedError && versionOrWhy.answer.exitCode === 127)
      throw createNotProxmoxError(versionOrWhy.message);
    throw new CommandRefusedError('pveversion does not work on this node', versionOrWhy.message, 'fix what it reports, then try again');
  }
  if (Number.parseInt(versionOrWhy, 10) < 8) throw createProxmoxTooOldError('this node', versionOrWhy);
}
