/** Wires the real adapters together. This file is loaded only when a command works on the cluster. */
import { existsSync } from 'node:fs';
import { withUpgradedState } from './upgrade/state-files.ts';
import { createClusterShell } from './adapters/shell/cluster-shell.ts';
import { createFileStateStore } from './adapters/files/file-store.ts';
import { createGuestShell } from './adapters/shell/guest-shell.ts';
import { createLocalShell } from './adapters/shell/local-shell.ts';
import { readTrustedCertFingerprint, getMachineHostKeyFiles, getSshPrivateKeyPath } from './adapters/ssh/machine-keys.ts';
import { getMetricsFilePath, serveMetrics, writeMetricsTextfile } from './adapters/network/metrics-export.ts';
import { createHttpClient } from './adapters/network/http-client.ts';
import { createNetworkProbeClient } from './adapters/network/tcp-dns-client.ts';
import { clusterPrivateKeyFiles } from './adapters/ssh/ssh-connection.ts';
import { createMachineSshShell, createSshShell } from './adapters/ssh/ssh-shell.ts';
import { createSystemRandom } from './adapters/process/system-clock.ts';
import { createSystemdStatusReporter } from './adapters/systemd/status.ts';
import { startWatchdogPings } from './adapters/systemd/watchdog.ts';
import type { CliActions, GlobalCliOptions, CliRequiredAccess } from './cli/interfaces.ts';
import { formatSecretProblem, type NotificationReceiverSet } from './cli/actions/notifications/loaded-receivers.ts';
import { createNotProxmoxError, CommandRefusedError, createProxmoxTooOldError } from './cli/errors/errors.ts';
import { combineRunListeners, createNotificationListener } from './cli/actions/run-listeners.ts';
import { createCliActions } from './cli/actions/cli-actions.ts';
import type { CliActionDependencies } from './cli/actions/action-dependencies.ts';
import type { HostShell } from './clients/core/command.ts';
import { pveVersionQuery } from './clients/linux/host.ts';
import { tryQuery } from './clients/core/query.ts';
import { webUiEnabledSymlink } from './clients/linux/systemd/proxroll-units.ts';
import { isMetricsFileWanted } from './config/metrics-request.ts';
import type { Config } from './config/schema.ts';
import { createInventoryListener } from './inventory/run-listener.ts';
import { createUnexpectedErrorLogger, createCommandLogger } from './logging/debug-log.ts';
import { isConnectedToJournald } from './logging/journald.ts';
import { createLogger, type Logger } from './logging/logger.ts';
import { omitUndefined } from './model/omit-undefined.ts';
import type { Clock } from './ports/clock.ts';
import { buildNodeDownAlertCurlConfig, bundleReceiverCertificates } from './notifications/delivery.ts';
import type { Runtime } from './engine/context/runtime.ts';
import { patchRunStages } from './stages/index.ts';
import type { RunListener } from './notifications/run-listener.ts';
import { getNodeSettings } from './config/node-settings.ts';
import { createAlarmLog } from './cli/actions/notifications/alarm-log.ts';
import { createSharedUnitRunner } from './adapters/shell/shared-units.ts';
import { createSandboxAwareShell, unitShellArgv } from './clients/linux/systemd/sandbox.ts';

interface ConnectOptions extends Pick<CliActionDependencies, 'caller'> {
  readonly version: string;
  readonly clock: Clock;
  readonly stateFolder: string;
  readonly keyFolder: string;
}

/**
 * Creates the runtime that a command uses to access the cluster.
 *
 * @throws CommandRefusedError if this machine is not a supported Proxmox VE node.
 */
export async function connect(
  globals: GlobalCliOptions,
  config: Config,
  scope: CliRequiredAccess,
  loaded: NotificationReceiverSet,
  { version, clock, caller, stateFolder, keyFolder }: ConnectOptions,
): Promise<CliActions> {
  const log = createLogger({
    clock,
    level: globals.debug ? 'debug' : 'info',
    journal: isConnectedToJournald(process.env['JOURNAL_STREAM'], process.stderr.fd),
    write: (line) => void process.stderr.write(line),
    redact: loaded.redact,
  });
  const random = createSystemRandom();
  const direct = createLocalShell({ clock, tryFirst: createSharedUnitRunner(unitShellArgv, clock, random) });
  // systemd sets this variable in every unit. A command that is typed in a terminal has no sandbox.
  const local = process.env['INVOCATION_ID'] === undefined ? direct : createSandboxAwareShell(direct);
  const keyFiles = config.ssh_keys.length > 0 ? config.ssh_keys : clusterPrivateKeyFiles;
  const ssh = createSshShell({
    clock,
    random,
    user: config.ssh_user,
    keyFiles,
    getNodePort: (node) => getNodeSettings(config, node).ssh_port,
  });
  const shell = createClusterShell({
    local,
    ssh,
    machineSsh: createMachineSshShell(
      { clock, random, keyFiles: [getSshPrivateKeyPath(keyFolder), ...keyFiles], hostKeyFiles: getMachineHostKeyFiles(keyFolder) },
      loaded.logins,
    ),
    guests: createGuestShell((node, command) => (node.own ? local : ssh).run(node, command), random, clock),
    clock,
    onCommand: createCommandLogger(log),
  });
  // A command that only reads saved runs skips the Proxmox VE check if such runs exist. They prove that this machine is a node, even if an
  // unfinished upgrade has broken its Proxmox tools.
  const needsProxmox = scope === 'cluster' || (scope !== 'nothing' && !existsSync(`${stateFolder}/runs`));
  // A run that is to resume has passed this check, and waits for a node that is slow after its boot. A timeout here would strand it.
  if (needsProxmox && !existsSync(`${stateFolder}/unfinished`))
    await assertSupportedProxmox({ shell, host: { name: 'this node', own: true } });
  const stop = new AbortController();
  let hasGracefulStop = false;
  // On SIGTERM, stop gracefully if the command supports it. Otherwise exit with 143, the conventional code for SIGTERM.
  process.once('SIGTERM', () => (hasGracefulStop ? stop.abort() : process.exit(143)));
  const systemd = { socket: process.env['NOTIFY_SOCKET'], onFailure: (err: Error) => log.warn({ err }, 'systemd-notify failed') };
  const notifyStatus = createSystemdStatusReporter(systemd);
  // Child processes inherit the service's environment, but the watchdog only monitors the main process.
  if (process.env['WATCHDOG_PID'] === `${process.pid}`) startWatchdogPings(systemd, Number(process.env['WATCHDOG_USEC']) / 1000);
  const store = withUpgradedState(
    createFileStateStore(stateFolder, (name) => log.error({ lock: name }, 'lost the lock on the state directory')),
  );
  const http = createHttpClient((origin) => readTrustedCertFingerprint(keyFolder, origin));
  const runtime: Runtime = {
    ports: { shell, http, net: createNetworkProbeClient(random), clock, random, store },
    config,
    logins: loaded.logins,
    sessions: new Map(),
    ...(globals.renew === true ? { renew: true } : {}),
    version,
    stages: patchRunStages,
    onBug: createUnexpectedErrorLogger(log),
    ...(loaded.receivers.length === 0
      ? {}
      : {
          buildRebootAlert: (state, peer, waitedMs) => buildNodeDownAlertCurlConfig(loaded.receivers, state, peer, waitedMs),
          receiverCertificates: bundleReceiverCertificates(loaded.receivers),
        }),
  };
  return createCliActions(runtime, {
    globals,
    ...omitUndefined({ caller }),
    listener: await createRunListener(runtime, loaded, log),
    redact: loaded.redact,
    warn: (text) => log.warn(text),
    writesMetricsFile: writesMetricsFile(config),
    writeTextfile: (text) => writeMetricsTextfile(config.metrics.textfile_folder, text),
    serveMetrics,
    getStopSignal: () => {
      hasGracefulStop = true;
      return stop.signal;
    },
    setServiceStatus: (text) => notifyStatus(loaded.redact(text)),
  });
}

function writesMetricsFile(config: Config): boolean {
  const folder = config.metrics.textfile_folder;
  return existsSync(folder) && isMetricsFileWanted(config, existsSync(getMetricsFilePath(folder)));
}

/** Creates the event listeners for the inventory, metrics and notifications. Optional modules are imported only if they are needed. */
async function createRunListener(runtime: Runtime, loaded: NotificationReceiverSet, log: Logger): Promise<RunListener> {
  const { clock, store } = runtime.ports;
  const listeners: RunListener[] = [];
  const { textfile_folder } = runtime.config.metrics;
  if (writesMetricsFile(runtime.config)) {
    const { createMetricsListener } = await import('./metrics/export.ts');
    const write = async (text: string) => (await writeMetricsTextfile(textfile_folder, text)) !== undefined;
    listeners.push(createMetricsListener(runtime, { write, onError: (err) => log.warn({ err }, 'the metrics file could not be written') }));
  } else {
    // The metrics listener refreshes the inventory itself, so that the machines are inspected only once after a run.
    listeners.push(createInventoryListener(runtime, (err) => log.warn({ err }, 'the update inventory could not be refreshed')));
  }
  for (const problem of loaded.problems) log.warn(formatSecretProblem(problem));
  if (Object.keys(runtime.config.receivers).length > 0) {
    const { createSiteNotifier } = await import('./cli/actions/notifications/site-notifier.ts');
    const sender = createSiteNotifier(runtime, loaded, log);
    const alarms = createAlarmLog(store, (err) =>
      log.warn({ err }, 'some notification targets of an alarm may not be notified when its run ends'),
    );
    listeners.push(
      createNotificationListener(sender, clock, loaded.host, runtime.config.web_address, existsSync(webUiEnabledSymlink), alarms, runtime),
    );
  }
  return combineRunListeners(listeners);
}

/** @throws CommandRefusedError if Proxmox VE is missing, broken or older than version 8. */
async function assertSupportedProxmox(localShell: HostShell): Promise<void> {
  const version = await tryQuery(localShell, pveVersionQuery);
  if (!version.known)
    throw new CommandRefusedError(
      'the version of Proxmox VE cannot be read on this node',
      version.why,
      'fix the reported error, then try again',
    );
  if (version.value === undefined) throw createNotProxmoxError('the package pve-manager is not installed');
  if (Number.parseInt(version.value, 10) < 8) throw createProxmoxTooOldError('this node', version.value);
}
