/** The entry point of the CLI. It connects the commands to the real adapters, the environment, the arguments and signals. */
import { existsSync } from 'node:fs';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { fileURLToPath } from 'node:url';
import { readFileUpTo } from './adapters/files/bounded-file.ts';
import { identifyInvokingUser, wasStartedByTimer } from './adapters/process/caller.ts';
import { readFirstLine } from './adapters/network/line-socket.ts';
import { createHttpClient } from './adapters/network/http-client.ts';
import { readSecretFromCommand } from './adapters/process/secret-command.ts';
import { createSystemClock } from './adapters/process/system-clock.ts';
import { promptUser, createTerminalOutput } from './adapters/process/terminal.ts';
import type { CliEnvironment, GlobalCliOptions } from './cli/interfaces.ts';
import { Exit } from './cli/errors/exit-codes.ts';
import { runCli } from './cli/program.ts';
import { createNotificationReceiverSet, type NotificationReceiverSet } from './cli/actions/notifications/loaded-receivers.ts';
import { createNotRootError } from './cli/errors/errors.ts';
import { loadConfigFile } from './config/load.ts';
import { configSchema, type Config } from './config/schema.ts';
import { readSecrets, findInlineSecrets } from './config/secrets.ts';
import { defaultConfigFile } from './config/source.ts';
import { requesterPath } from './engine/requests/requester.ts';
import { omitUndefined } from './model/omit-undefined.ts';
import { GrowingRedactor } from './model/secrets/redact.ts';
import { decodeTextFile } from './model/text/encoding.ts';
import type { ServiceInstaller } from './ports/service-installer.ts';
import type { RunTimer } from './ports/timer.ts';
import { verifyLogin } from './web/auth/login.ts';
import { isConnectedToJournald } from './logging/journald.ts';

/** The build defines this constant. It is missing when proxroll runs from source. */
declare const __PROXROLL_VERSION__: string | undefined;

const stateFolder = '/var/lib/proxroll';
const keyFolder = `${stateFolder}/ssh`;
/** The size limit for configuration and secret files. It is large enough for the longest allowed configuration. */
const maxConfigBytes = 4 * 1024 ** 2;
/** The size limit for other files that commands read. A saved plan or rehearsal of a very large cluster takes a few megabytes. */
const maxNamedFileBytes = 64 * 1024 ** 2;
const clock = createSystemClock();
const version = typeof __PROXROLL_VERSION__ === 'string' ? __PROXROLL_VERSION__ : 'from source';

/** All output passes through this redactor, because an external tool or server may echo a secret. */
const redactor = new GrowingRedactor();

/** Records the first error in writing to stdout or stderr. Such an error does not stop a run, whose journal is on disk anyway. */
let outputError: string | undefined;
const onOutputError = (why: string) => void (outputError ??= why);

/** Of the processes that systemd starts, only the one that executes a run has somebody reading along. */
const isUnattended = isConnectedToJournald(process.env['JOURNAL_STREAM'], process.stderr.fd) && !process.argv.includes('--service');

const environment: CliEnvironment = {
  version,
  clock,
  ...(isUnattended ? {} : { progressDelayMs: 2000 }),
  out: createTerminalOutput(process.stdout, redactor.redact, onOutputError),
  err: createTerminalOutput(process.stderr, redactor.redact, onOutputError),
  interactive: Boolean(process.stdin.isTTY) && Boolean(process.stdout.isTTY),
  // Since version 252, systemd tells a service which timer started it (see systemd.exec(5)).
  startedByTimer: await wasStartedByTimer(process.env, existsSync(`${stateFolder}/${requesterPath}`)),
  prompt: (question) => promptUser(question, process),
  onInterrupt: (listener) => {
    process.on('SIGINT', listener);
    return () => process.off('SIGINT', listener);
  },
  readConfig: async ({ configFile }) => {
    const loaded = await loadConfigFile(configFile, readTextFile);
    // At this point, only secrets written directly in the configuration are known. `loadReceivers` later adds the secrets from other
    // sources.
    if ('config' in loaded) redactor.add(findInlineSecrets(loaded.config));
    return loaded;
  },
  loadReceivers,
  machineKeys: async () => {
    assertRoot();
    const { createMachineKeyStore } = await import('./adapters/ssh/machine-keys.ts');
    return createMachineKeyStore(keyFolder);
  },
  connect: async (globals, config, scope) => {
    assertRoot();
    const { connect } = await import('./connect.ts');
    const caller = globals.caller ?? (environment.startedByTimer === false ? await identifyInvokingUser(process.env) : 'the timer');
    const receivers = await loadReceivers(scope === 'records-without-secrets' ? configSchema.parse({}) : config);
    return connect(globals, config, scope, receivers, {
      version,
      clock,
      stateFolder,
      keyFolder,
      ...omitUndefined({ caller }),
    });
  },
  ...(existsSync('/run/systemd/system') ? { openTimer } : {}),
  ...(process.getuid?.() === 0 ? { openServiceInstaller } : {}),
  openLocalShell: async () => (await import('./adapters/shell/local-shell.ts')).createLocalShell({ clock }),
  readText: (file) => readTextFile(file, maxNamedFileBytes),
  writeText: (file, text) => writeFile(file, redactor.redact(text)),
  appendText: (file, text) => rewriteFile(file, (bytes) => Buffer.concat([bytes, Buffer.from(text)])),
  rewriteFile,
  writeBytes: (file, bytes) => writeFile(file, bytes, { mode: 0o600 }),
  upgradeInstallation,
  page: {
    serve: async () => void (await import('./page-main.ts')),
    serveDemo: async (options) => {
      const [{ startWebDemo }, { startLoopbackServer }] = await Promise.all([
        import('./demo/web-demo.ts'),
        import('./adapters/network/loopback-server.ts'),
      ]);
      const onError = (error: unknown) => environment.err.write(`proxroll: ${String(error)}\n`);
      const demo = await startWebDemo({ ...options, version, clock, onError });
      const { url, close } = await startLoopbackServer(demo.handleRequest, onError);
      return { url, close: () => close().then(demo.stop) };
    },
    readLine: () => readFirstLine(process.stdin),
    login: (ticket, from, listResources) => verifyLogin({ http: createHttpClient(), clock }, ticket, from, listResources),
  },
  demo: async (options, watcher) => {
    const { runDemo } = await import('../sim/rehearsal/demo.ts');
    return runDemo({ ...options, version }, watcher);
  },
};

process.exitCode = await runCli(process.argv.slice(2), environment);
// Exit explicitly once stdout is flushed, because open connections and the child process that holds the lock would keep Node.js
// running. All state is on disk by now.
process.stdout.write('', () => {
  // If stdout is a file, a write error is only reported a moment after the write.
  setImmediate(() => {
    if (outputError !== undefined && process.exitCode === Exit.ok) {
      process.stderr.write(
        `proxroll: the output could not be written completely\n    seen: ${outputError}\n    next: free some space, then repeat the command\n`,
      );
      process.exitCode = Exit.usage;
    }
    process.exit();
  });
});

async function readTextFile(file: string, maxBytes = maxConfigBytes): Promise<string> {
  return decodeTextFile(await readFileUpTo(file, maxBytes));
}

async function rewriteFile(file: string, change: (bytes: Uint8Array) => Uint8Array, mode?: number): Promise<void> {
  await (await import('./adapters/files/owners-file.ts')).rewriteOwnersFile(file, change, mode);
}

/** A file that was given with `-c` is only converted as it is read. */
async function upgradeInstallation({ configFile }: GlobalCliOptions): Promise<readonly string[]> {
  const [upgrade, { createFileStateStore }, { replaceOwnersFile }] = await Promise.all([
    import('./upgrade/installation.ts'),
    import('./adapters/files/file-store.ts'),
    import('./adapters/files/owners-file.ts'),
  ]);
  const loaded = configFile === undefined ? await loadConfigFile(undefined, readTextFile) : {};
  const converted = 'convertedText' in loaded ? String(loaded.convertedText) : undefined;
  const config =
    converted === undefined
      ? undefined
      : { text: await readFile(defaultConfigFile, 'utf8'), replace: () => replaceOwnersFile(defaultConfigFile, converted) };
  return upgrade.upgradeInstallation({ store: createFileStateStore(stateFolder), clock }, config);
}

/** Reads the receivers' secrets. The mail library is loaded only when the first mail is sent. */
async function loadReceivers(config: Config): Promise<NotificationReceiverSet> {
  const { createMailClient } = await import('./adapters/network/mail-client.ts');
  const secrets = await readSecrets(config, {
    env: (name) => process.env[name],
    credentialsFolder: process.env['CREDENTIALS_DIRECTORY'],
    read: async (file) => ({ text: await readTextFile(file), mode: (await stat(file)).mode }),
    run: readSecretFromCommand,
  });
  redactor.add(secrets.secrets);
  return createNotificationReceiverSet(secrets, { http: createHttpClient(), mail: createMailClient() }, hostname().split('.')[0] ?? '');
}

async function openTimer(): Promise<RunTimer> {
  const [{ createSystemdRunTimer }, { createLocalShell }] = await Promise.all([
    import('./adapters/systemd/timer.ts'),
    import('./adapters/shell/local-shell.ts'),
  ]);
  const timer = createSystemdRunTimer(createLocalShell({ clock }));
  return {
    ...timer,
    apply: (calendars) => {
      assertRoot();
      return timer.apply(calendars);
    },
  };
}

async function openServiceInstaller(): Promise<ServiceInstaller> {
  const [{ createServiceInstaller }, { createLocalShell }] = await Promise.all([
    import('./adapters/systemd/service-installer.ts'),
    import('./adapters/shell/local-shell.ts'),
  ]);
  const packageFolder = fileURLToPath(new URL('..', import.meta.url));
  return createServiceInstaller({ shell: createLocalShell({ clock }), packageFolder, nodeJsPath: process.execPath, root: '/' });
}

function assertRoot(): void {
  if (process.getuid?.() !== 0) throw createNotRootError();
}
