/** Everything real, wired together. Loaded only when a command works on the cluster. */
import { existsSync } from 'node:fs';
import { clusterShell } from './adapters/cluster-shell.ts';
import { fileStore } from './adapters/file-store.ts';
import { guestShell } from './adapters/guest-shell.ts';
import { localShell } from './adapters/local-shell.ts';
import { acceptedCertificate, machineHostKeyFiles, ownKeyFile } from './adapters/machine-keys.ts';
import { serveMetrics, writeTextfile } from './adapters/metrics-out.ts';
import { nodeHttp } from './adapters/node-http.ts';
import { nodeNet } from './adapters/node-net.ts';
import { clusterKeyFiles } from './adapters/ssh-connection.ts';
import { machineSsh, sshShell } from './adapters/ssh-shell.ts';
import { systemRandom } from './adapters/system-clock.ts';
import { createStatusReporter } from './adapters/systemd-status.ts';
import { startWatchdogPings } from './adapters/systemd-watchdog.ts';
import type { Actions, Globals, Need } from './cli/actions.ts';
import { secretProblemText, type Telling } from './cli/ready-receivers.ts';
import { notProxmox, Refused, tooOld } from './cli/refused.ts';
import { allOutward, messagesOutward, type Outward } from './cli/run-listeners.ts';
import { siteActions, type SiteEdge } from './cli/site-actions.ts';
import { CommandFailed, type At } from './clients/at.ts';
import { pveVersionQuery } from './clients/host.ts';
import { ask } from './clients/query.ts';
import { pageIsOnFile } from './clients/service.ts';
import type { Config } from './config/schema.ts';
import { createBugLogger, createCommandLogger } from './logging/debug-log.ts';
import { isConnectedToJournal } from './logging/journald.ts';
import { createLogger, type Logger } from './logging/logger.ts';
import { defined } from './model/defined.ts';
import type { Clock } from './ports/clock.ts';
import { notBackFile } from './report/deliver.ts';
import type { Site } from './run/site.ts';
import { stages } from './stages/index.ts';

interface Here extends Pick<SiteEdge, 'caller'> {
  readonly version: string;
  readonly clock: Clock;
  readonly stateFolder: string;
  readonly keyFolder: string;
}

/** @throws Refused */
export async function connect(
  globals: Globals,
  config: Config,
  need: Need,
  telling: Telling,
  { version, clock, caller, stateFolder, keyFolder }: Here,
): Promise<Actions> {
  const log = createLogger({
    clock,
    level: globals.debug ? 'debug' : 'info',
    journal: isConnectedToJournal(process.env['JOURNAL_STREAM'], process.stderr.fd),
    write: (line) => void process.stderr.write(line),
    redact: telling.redact,
  });
  const random = systemRandom();
  const local = localShell({ clock });
  const keyFiles = config.ssh_keys.length > 0 ? config.ssh_keys : clusterKeyFiles;
  const ssh = sshShell({ clock, random, user: config.ssh_user, keyFiles });
  const shell = clusterShell({
    local,
    ssh,
    machineSsh: machineSsh(
      { clock, random, keyFiles: [ownKeyFile(keyFolder), ...keyFiles], hostKeyFiles: machineHostKeyFiles(keyFolder) },
      telling.logins,
    ),
    guests: guestShell((node, command) => (node.own ? local : ssh).run(node, command), random, clock),
    clock,
    onCommand: createCommandLogger(log),
  });
  // A node that has records of runs is one of Proxmox VE, also if its tools fail in the middle of an upgrade.
  if (need === 'cluster' || !existsSync(`${stateFolder}/runs`)) await demandProxmox({ shell, host: { name: 'this node', own: true } });
  const stop = new AbortController();
  let isHeeded = false;
  // 143: as a shell reports a program that SIGTERM ended.
  process.once('SIGTERM', () => (isHeeded ? stop.abort() : process.exit(143)));
  const systemd = { socket: process.env['NOTIFY_SOCKET'], onFailure: (err: Error) => log.warn({ err }, 'systemd-notify failed') };
  const notifyStatus = createStatusReporter(systemd);
  // Children of the service have the same environment, and are not watched.
  if (process.env['WATCHDOG_PID'] === `${process.pid}`) startWatchdogPings(systemd, Number(process.env['WATCHDOG_USEC']) / 1000);
  const store = fileStore(stateFolder, (name) => log.error({ lock: name }, 'the lock on the state folder was lost'));
  const http = nodeHttp((origin) => acceptedCertificate(keyFolder, origin));
  const site: Site = {
    ports: { shell, http, net: nodeNet(random), clock, random, store },
    config,
    logins: telling.logins,
    ...(globals.renew === true ? { renew: true } : {}),
    version,
    stages,
    onBug: createBugLogger(log),
    ...(telling.receivers.length === 0
      ? {}
      : { notBack: (state, peer, waitedMs) => notBackFile(telling.receivers, state, peer, waitedMs) }),
  };
  return siteActions(site, {
    globals,
    ...defined({ caller }),
    outward: await outward(site, telling, log),
    redact: telling.redact,
    writeTextfile: (text) => writeTextfile(config.metrics.textfile_folder, text),
    serveMetrics,
    heedStop: () => {
      isHeeded = true;
      return stop.signal;
    },
    tellStatus: (text) => notifyStatus(telling.redact(text)),
  });
}

/** Where a run reports what happens; each part is loaded only if it is used. */
async function outward(site: Site, telling: Telling, log: Logger): Promise<Outward> {
  const { clock, store } = site.ports;
  const parts: Outward[] = [];
  const { textfile_folder } = site.config.metrics;
  if (existsSync(textfile_folder)) {
    const { figuresOutward } = await import('./cli/outward-figures.ts');
    const write = async (text: string) => (await writeTextfile(textfile_folder, text)) !== undefined;
    parts.push(figuresOutward(site, { write, onTrouble: (err) => log.warn({ err }, 'the figures for monitoring could not be written') }));
  }
  for (const problem of telling.problems) log.warn(secretProblemText(problem));
  if (telling.receivers.length > 0) {
    const [{ notifier }, { subjectOf }, { pageNow }] = await Promise.all([
      import('./report/notifier.ts'),
      import('./model/message.ts'),
      import('./cli/written-report.ts'),
    ]);
    const notifies = notifier({
      receivers: telling.receivers,
      clock,
      deliver: (receiver, message) => telling.deliver(receiver, message, (run) => pageNow(store, run, telling.redact)),
      onLost: ({ receiver, message, attempts, why }) =>
        log.warn(
          { receiver: receiver.name, attempts, why: telling.redact(why), message: subjectOf(message) },
          'a receiver was not told; try: proxroll notify test',
        ),
    });
    parts.push(messagesOutward(notifies, clock, telling.host, site.config.web_address, existsSync(pageIsOnFile)));
  }
  return allOutward(parts);
}

/** @throws Refused */
async function demandProxmox(own: At): Promise<void> {
  const versionOrWhy = await ask(own, pveVersionQuery).catch((error: unknown) => error as Error);
  if (versionOrWhy instanceof Error) {
    // 127: there is no such program.
    if (versionOrWhy instanceof CommandFailed && versionOrWhy.answer.exitCode === 127) throw notProxmox(versionOrWhy.message);
    throw new Refused('pveversion does not work on this node', versionOrWhy.message, 'fix what it reports, then try again');
  }
  if (Number.parseInt(versionOrWhy, 10) < 8) throw tooOld('this node', versionOrWhy);
}
