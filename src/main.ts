/** Starts proxroll: the only file besides `connect.ts` that knows real adapters, the environment, arguments and signals. */
import { appendFile, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { readFileUpTo } from './adapters/bounded-file.ts';
import { callingPerson, startedByTimer } from './adapters/caller.ts';
import { firstLine } from './adapters/line-socket.ts';
import { nodeHttp } from './adapters/node-http.ts';
import { runSecretCommand } from './adapters/secret-command.ts';
import { systemClock } from './adapters/system-clock.ts';
import { askPerson, terminal } from './adapters/terminal.ts';
import type { Entrance } from './cli/actions.ts';
import { Exit } from './cli/exit-codes.ts';
import { runProgram } from './cli/program.ts';
import { tellingOf, type Telling } from './cli/ready-receivers.ts';
import { notRoot } from './cli/refused.ts';
import { loadConfigFile } from './config/load.ts';
import type { Config } from './config/schema.ts';
import { readSecrets, secretsInText } from './config/secrets.ts';
import { defined } from './model/defined.ts';
import { redactor } from './model/redact.ts';
import { writtenLike, writtenText } from './model/written-text.ts';
import { verifyLogin } from './page/login.ts';

/** Set by the build; missing if it runs from its sources. */
declare const __PROXROLL_VERSION__: string | undefined;

const stateFolder = '/var/lib/proxroll';
const keyFolder = `${stateFolder}/ssh`;
/** This holds the largest configuration in any encoding, and any secret. */
const maxConfigBytes = 4 * 1024 ** 2;
/** A saved plan or rehearsal of a very large cluster has a few megabytes. */
const maxNamedFileBytes = 64 * 1024 ** 2;
const clock = systemClock();
const version = typeof __PROXROLL_VERSION__ === 'string' ? __PROXROLL_VERSION__ : 'from source';

/** Goes over all that is written for people: a foreign tool or server may repeat a secret. */
let secretsOut = (text: string): string => text;

/** Why a part of the output was not written. A run is on the disk all the same, so nothing ends because of it. */
let lost: string | undefined;
const onLost = (why: string) => void (lost ??= why);

const entrance: Entrance = {
  version,
  clock,
  out: terminal(process.stdout, (text) => secretsOut(text), onLost),
  err: terminal(process.stderr, (text) => secretsOut(text), onLost),
  interactive: Boolean(process.stdin.isTTY) && Boolean(process.stdout.isTTY),
  // systemd names the timer that started a service (systemd.exec(5), since 252).
  startedByTimer: await startedByTimer(process.env),
  ask: (question) => askPerson(question, process),
  onInterrupt: (listener) => {
    process.on('SIGINT', listener);
    return () => process.off('SIGINT', listener);
  },
  readConfig: async ({ configFile }) => {
    const loaded = await loadConfigFile(configFile, readWritten);
    // Secrets from other files come with the receivers.
    secretsOut = redactor('config' in loaded ? secretsInText(loaded.config) : []);
    return loaded;
  },
  receivers,
  machineKeys: async () => {
    demandRoot();
    const { machineKeys } = await import('./adapters/machine-keys.ts');
    return machineKeys(keyFolder);
  },
  connect: async (globals, config, need) => {
    demandRoot();
    const { connect } = await import('./connect.ts');
    const caller = globals.caller ?? (entrance.startedByTimer ? 'the timer' : await callingPerson(process.env));
    return connect(globals, config, need, await receivers(config), { version, clock, stateFolder, keyFolder, ...defined({ caller }) });
  },
  readText: (file) => readWritten(file, maxNamedFileBytes),
  writeText: (file, text) => writeFile(file, secretsOut(text)),
  addText: async (file, text) =>
    appendFile(file, writtenLike(await readFileUpTo(file, maxConfigBytes).catch(() => new Uint8Array()), text)),
  writeBytes: (file, bytes) => writeFile(file, bytes, { mode: 0o600 }),
  page: {
    serve: async () => void (await import('./page-main.ts')),
    readLine: () => firstLine(process.stdin),
    login: (ticket, from, listResources) => verifyLogin({ http: nodeHttp(), clock }, ticket, from, listResources),
  },
  demo: async (options, watcher) => {
    const { demo } = await import('../sim/demo.ts');
    return demo({ ...options, version }, watcher);
  },
};

process.exitCode = await runProgram(process.argv.slice(2), entrance);
// Kept connections and the lock's holder would keep the process alive; everything durable is on the disk by now.
process.stdout.write('', () => {
  // A file's error is reported a moment after the write.
  setImmediate(() => {
    if (lost !== undefined && process.exitCode === Exit.ok) {
      process.stderr.write(
        `proxroll: not all of the answer could be written\n    seen: ${lost}\n    next: free space there, then call the same command again\n`,
      );
      process.exitCode = Exit.usage;
    }
    process.exit();
  });
});

async function readWritten(file: string, maxBytes = maxConfigBytes): Promise<string> {
  return writtenText(await readFileUpTo(file, maxBytes));
}

/** The receivers with their secrets; what mail needs is loaded with the first letter. */
async function receivers(config: Config): Promise<Telling> {
  const { nodeMail } = await import('./adapters/node-mail.ts');
  const read = await readSecrets(config, {
    env: (name) => process.env[name],
    credentialsFolder: process.env['CREDENTIALS_DIRECTORY'],
    read: async (file) => ({ text: await readWritten(file), mode: (await stat(file)).mode }),
    run: runSecretCommand,
  });
  const telling = tellingOf(read, { http: nodeHttp(), mail: nodeMail() }, hostname().split('.')[0] ?? '');
  secretsOut = telling.redact;
  return telling;
}

/** @throws Refused */
function demandRoot(): void {
  if (process.getuid?.() !== 0) throw notRoot();
}
