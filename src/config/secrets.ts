/**
 * Reads the secrets that the configuration refers to. A receiver or machine whose secret is missing is reported and skipped,
 * but does not keep a run from starting.
 */
import { omitUndefined } from '../model/omit-undefined.ts';
import type {
  PasswordCredentials,
  AuthorizationHeaderCredentials,
  ApiKeyCredentials,
  CredentialsByConfigKey,
} from '../model/network/credentials.ts';
import type { NotificationReceiver } from '../model/notifications/receiver.ts';
import { createArgvMask, listPrivateWords } from '../model/secrets/echoed-arguments.ts';
import { toPublicArgv } from '../model/secrets/public-form.ts';
import { secretPatterns } from '../model/secrets/redact.ts';
import { findTextEncodingProblem } from '../model/text/encoding.ts';
import type { NginxProxyManagerConfig } from './sections/certificates.ts';
import { getAlertmanagerConfig } from './sections/alertmanager.ts';
import { getPrometheusConfig, type PrometheusConfig } from './sections/exporters.ts';
import type { UnifiControllerConfig } from './machine-settings.ts';
import type { ReceiverConfig, SecretSource } from './sections/receivers.ts';
import type { Config } from './schema.ts';

export interface SecretSourceReader {
  env(name: string): string | undefined;
  /** The value of `$CREDENTIALS_DIRECTORY`, which systemd sets only for a service that has credentials. */
  readonly credentialsFolder: string | undefined;
  /** Rejects with a Node.js system error if the file cannot be read. */
  read(file: string): Promise<{ readonly text: string; readonly mode: number }>;
  /** Returns the program's output, or rejects with an error that says why the program failed. */
  run(command: readonly string[]): Promise<string>;
}

/** A problem with reading a secret. The message in `what` never contains the secret itself. */
export interface SecretProblem {
  /** The path locates the setting, as in `['receivers', 'office', 'smtp', 'password']`. */
  readonly path: readonly string[];
  readonly what: string;
}

export interface ResolvedSecrets {
  /** Receivers whose secrets are missing are left out. */
  readonly receivers: readonly NotificationReceiver[];
  readonly logins: CredentialsByConfigKey;
  /** Lists each secret in every form in which it may appear, so that it can be removed from logs and reports. */
  readonly secrets: readonly string[];
  readonly problems: readonly SecretProblem[];
}

type ConfigWithSecrets = Pick<Config, 'receivers'> & Partial<Pick<Config, 'machines' | 'certificates' | 'prometheus' | 'alertmanager'>>;

export async function readSecrets(config: ConfigWithSecrets, access: SecretSourceReader): Promise<ResolvedSecrets> {
  const createReader = (...path: readonly string[]) => new SecretReader(path, access);
  const receiverReads = Object.entries(config.receivers).map(([name, receiver]) =>
    readReceiver(name, receiver, createReader('receivers', name)),
  );
  const loginReads = [
    ...Object.entries(config.machines ?? {}).flatMap(([name, machine]) =>
      machine.kind === 'unifi'
        ? [readLogin(machine, createReader('machines', name)), readDeviceLogin(machine, createReader('machines', name, 'ssh'))]
        : [],
    ),
    ...Object.entries(config.certificates ?? {}).map(([name, { npm }]) => readAccount(npm, createReader('certificates', name))),
    readAuthorization(getPrometheusConfig({ prometheus: config.prometheus ?? 'none' }), createReader('prometheus')),
    readAuthorization(getAlertmanagerConfig({ alertmanager: config.alertmanager ?? 'none' }), createReader('alertmanager')),
  ];
  const [receivers, logins] = await Promise.all([Promise.all(receiverReads), Promise.all(loginReads)]);
  const all = [...receivers, ...logins];
  return {
    receivers: receivers.flatMap(({ value }) => value ?? []),
    logins: Object.fromEntries(logins.flatMap(({ key, value }) => (value === undefined ? [] : [[key, value]]))),
    secrets: [...all.flatMap(({ secrets }) => secrets), ...findInlineSecrets(config)],
    problems: all.flatMap(({ problems }) => problems),
  };
}

/** Reads the secrets of one configuration entry, and collects their problems. */
class SecretReader {
  readonly secrets: string[] = [];
  readonly #problems: SecretProblem[] = [];
  #isIncomplete = false;

  constructor(
    private readonly path: readonly string[],
    private readonly access: SecretSourceReader,
  ) {}

  /**
   * Returns the value together with the secrets and problems that were collected for it.
   *
   * @param value The value that was built from the secrets. It is omitted from the result if any secret is missing.
   */
  result<T>(value: T | undefined) {
    return { key: this.path.join('.'), value: this.#isIncomplete ? undefined : value, secrets: this.secrets, problems: this.#problems };
  }

  #addProblem(key: readonly string[], what: string): void {
    this.#problems.push({ path: [...this.path, ...key], what });
  }

  #markUnusable(key: readonly string[], what: string): void {
    this.#isIncomplete = true;
    this.#addProblem(key, what);
  }

  /**
   * Reads a CA certificate from `file`.
   *
   * @param url The address of the server that the CA is for.
   */
  async trust(key: readonly string[], file: string | undefined, url?: string): Promise<{ readonly trusts?: string }> {
    if (file === undefined) return {};
    if (url !== undefined && /^http:/i.test(url)) {
      this.#markUnusable(key, 'only applies to https, but the address begins with http:');
      return {};
    }
    const found = await readFile(file, this.access);
    if ('text' in found && found.text.includes('-----BEGIN CERTIFICATE-----')) return { trusts: found.text };
    this.#markUnusable(key, 'text' in found ? `${file} contains no certificate in PEM format` : found.missing);
    return {};
  }

  async secret(key: readonly string[], source: SecretSource): Promise<string> {
    const found = await findSecret(source, this.access);
    if ('missing' in found) {
      this.#markUnusable(key, found.missing);
      return '';
    }
    if (found.warning !== undefined) this.#addProblem(key, found.warning);
    // The trimmed form is included, because a server may trim the secret before echoing it.
    this.secrets.push(...new Set([found.value, found.value.trim()].flatMap(listSecretVariants)));
    return found.value;
  }

  async text(key: readonly string[], value: string | SecretSource): Promise<string> {
    return typeof value === 'string' ? value : this.secret(key, value);
  }

  async address(key: readonly string[], value: string | SecretSource): Promise<string> {
    const url = await this.text(key, value);
    if (typeof value !== 'string' && url !== '' && !/^https?:\/\/[^/\s]+/.test(url))
      this.#markUnusable(key, 'is not an http:// or https:// URL');
    return url;
  }
}

async function readLogin({ key, login }: UnifiControllerConfig, reader: SecretReader) {
  if (key !== undefined) return reader.result<ApiKeyCredentials>({ key: await reader.secret(['key'], key) });
  return reader.result<PasswordCredentials>(
    login && { user: login.user, password: await reader.secret(['login', 'password'], login.password) },
  );
}

/** Reads the SSH login that the devices of a UniFi controller share. */
async function readDeviceLogin({ ssh }: UnifiControllerConfig, reader: SecretReader) {
  return reader.result<PasswordCredentials>(ssh?.password && { user: ssh.user, password: await reader.secret(['password'], ssh.password) });
}

async function readAccount(npm: NginxProxyManagerConfig | undefined, reader: SecretReader) {
  if (npm === undefined) return reader.result<PasswordCredentials>(undefined);
  const { https, ca_file, login } = npm;
  const password = await reader.secret(['npm', 'login', 'password'], login.password);
  const trustOption = await reader.trust(['npm', 'ca_file'], ca_file, https ? undefined : 'http:');
  return reader.result<PasswordCredentials>({ user: login.user, password, ...trustOption });
}

/** Reads the credentials for Prometheus or Alertmanager, which have the same settings. */
async function readAuthorization(settings: PrometheusConfig | undefined, reader: SecretReader) {
  if (settings === undefined) return reader.result<AuthorizationHeaderCredentials>(undefined);
  const { server, token, login, ca_file } = settings;
  const trustOption = await reader.trust(['ca_file'], ca_file, server);
  let authorization = token === undefined ? undefined : `Bearer ${await reader.secret(['token'], token)}`;
  if (login !== undefined) {
    const pair = toBase64(`${login.user}:${await reader.secret(['login', 'password'], login.password)}`);
    reader.secrets.push(pair);
    authorization = `Basic ${pair}`;
  }
  return reader.result<AuthorizationHeaderCredentials>({ ...omitUndefined({ authorization }), ...trustOption });
}

/** Finds strings that look like secrets but are written directly in a receiver's configuration, so that they can be redacted. */
export function findInlineSecrets(config: Pick<Config, 'receivers'>): readonly string[] {
  return Object.values(config.receivers).flatMap((receiver) => {
    if (receiver.kind !== 'webhook') return 'server' in receiver ? listQuerySecrets(receiver.server) : [];
    const headers = Object.entries(receiver.headers).flatMap(([name, value]) => {
      if (typeof value !== 'string' || !/auth|token|key|secret|passw|cookie/i.test(name)) return [];
      return listSecretVariants(value.replace(/^(Bearer|Basic) +/i, ''));
    });
    const url = typeof receiver.url === 'string' ? [...listSecretVariants(receiver.url).slice(2), ...listQuerySecrets(receiver.url)] : [];
    const template = secretPatterns.flatMap((shape) => receiver.template?.match(shape) ?? []).filter((text) => !text.startsWith('{{'));
    return [...headers, ...url, ...template.flatMap(listSecretVariants)];
  });
}

/** These secrets are removed from all output, so short values such as `v=2024` are left out. */
function listQuerySecrets(url: string): readonly string[] {
  return listPrivateWords([...new URL(url).searchParams].map(([name, value]) => value || name)).filter(({ length }) => length >= 8);
}

async function readReceiver(name: string, config: ReceiverConfig, reader: SecretReader) {
  return reader.result(await resolveReceiver());

  async function resolveReceiver(): Promise<NotificationReceiver> {
    const base = { name, severity: config.severity, about: config.about };
    switch (config.kind) {
      case 'mail': {
        const [first = '', ...others] = config.to;
        const { from } = config;
        return {
          ...base,
          kind: 'mail',
          to: [first, ...others],
          ...omitUndefined({ from, smtp: config.smtp && (await smtp(config.smtp)) }),
        };
      }
      case 'discord':
        return { ...base, kind: 'discord', url: await reader.address(['url'], config.url) };
      case 'ntfy':
        return {
          ...base,
          kind: 'ntfy',
          server: config.server.replace(/\/+$/, ''),
          topic: await reader.text(['topic'], config.topic),
          ...omitUndefined({ token: config.token && (await reader.secret(['token'], config.token)), click: config.click }),
          ...(await reader.trust(['ca_file'], config.ca_file, config.server)),
        };
      case 'gotify':
        return {
          ...base,
          kind: 'gotify',
          server: config.server.replace(/\/+$/, ''),
          token: await reader.secret(['token'], config.token),
          ...(await reader.trust(['ca_file'], config.ca_file, config.server)),
        };
      case 'telegram':
        return {
          ...base,
          kind: 'telegram',
          server: config.server.replace(/\/+$/, ''),
          token: await reader.secret(['token'], config.token),
          chatId: config.chat_id,
        };
      case 'webhook': {
        const url = await reader.address(['url'], config.url);
        const headers = Object.entries(config.headers).map(async ([header, value]) => [
          header.toLowerCase(),
          await reader.text(['headers', header], value),
        ]);
        return {
          ...base,
          kind: 'webhook',
          url,
          method: config.method,
          headers: Object.fromEntries(await Promise.all(headers)) as Record<string, string>,
          contentType: config.content_type,
          ...omitUndefined({ template: config.template }),
          ...(await reader.trust(['ca_file'], config.ca_file, url)),
        };
      }
      default:
        return config satisfies never;
    }
  }

  async function smtp({ host, port, tls, user, password, ca_file }: NonNullable<Extract<ReceiverConfig, { kind: 'mail' }>['smtp']>) {
    const login =
      user === undefined || password === undefined ? undefined : { user, password: await reader.secret(['smtp', 'password'], password) };
    // The login is also redacted in the encoding that SMTP sends, because a server may echo it in an error.
    if (login !== undefined && login.password !== '') reader.secrets.push(toUnpaddedBase64(`\0${login.user}\0${login.password}`));
    const defaultPort = { starttls: 587, implicit: 465, none: 25 }[tls];
    return { host, port: port ?? defaultPort, tls, ...omitUndefined({ login }), ...(await reader.trust(['smtp', 'ca_file'], ca_file)) };
  }
}

interface UnusableSecret {
  /** Says why the secret cannot be used. */
  readonly missing: string;
  /** True if the file does not exist, as opposed to being unreadable or invalid. */
  readonly isAbsent?: boolean;
}

type SecretLookup = { readonly value: string; readonly warning?: string } | UnusableSecret;

async function findSecret(source: SecretSource, access: SecretSourceReader): Promise<SecretLookup> {
  if (source.env !== undefined) {
    const value = access.env(source.env);
    return value === undefined
      ? { missing: `the environment variable ${source.env} is not set` }
      : validateSecret(value, `the environment variable ${source.env}`);
  }
  if (source.file !== undefined) return readSecretFile(source.file, access);
  if (source.command !== undefined) {
    const [program] = toPublicArgv(source.command);
    const maskArguments = createArgvMask(source.command);
    return access.run(source.command).then(
      (text) => validateSecret(text, `the output of ${program}`),
      (error: Error) => ({ missing: `${program} failed: ${maskArguments(error.message)}` }),
    );
  }
  return readCredential(source.credential ?? '', access);
}

/** systemd searches these folders if `LoadCredential=` gives no path. */
const credentialStores = ['/etc/credstore', '/run/credstore', '/usr/lib/credstore'];

async function readCredential(name: string, access: SecretSourceReader): Promise<SecretLookup> {
  const folders = access.credentialsFolder === undefined ? credentialStores : [access.credentialsFolder];
  for (const folder of folders) {
    const found = await readSecretFile(`${folder}/${name}`, access);
    if (!('missing' in found) || found.isAbsent !== true) return found;
  }
  return access.credentialsFolder === undefined
    ? {
        missing: `there is no credential ${name} in ${credentialStores.join(', ')}; a systemd credential stored elsewhere can only be read by proxroll.service`,
      }
    : { missing: `the service has no credential ${name}: add LoadCredential=${name} to it with: systemctl edit proxroll` };
}

async function readSecretFile(file: string, access: SecretSourceReader): Promise<SecretLookup> {
  const found = await readFile(file, access);
  if ('missing' in found) return found;
  const isWorldReadable = (found.mode & 0o007) !== 0;
  const value = validateSecret(found.text, file);
  if ('missing' in value || !isWorldReadable) return value;
  const mode = (found.mode & 0o777).toString(8).padStart(4, '0');
  const permissionWarning = `${file} is world-readable (mode ${mode}): chmod 600 ${file}`;
  return { ...value, warning: value.warning === undefined ? permissionWarning : `${permissionWarning}; ${value.warning}` };
}

async function readFile(
  file: string,
  access: SecretSourceReader,
): Promise<{ readonly text: string; readonly mode: number } | UnusableSecret> {
  try {
    return await access.read(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return code === 'ENOENT' ? { missing: `${file} does not exist`, isAbsent: true } : { missing: `${file} cannot be read (${code})` };
  }
}

function validateSecret(text: string, source: string): SecretLookup {
  const value = text.replace(/[\r\n]+$/, '');
  if (value.trim() === '') return { missing: `${source} is empty` };
  const encodingProblem = findTextEncodingProblem(value);
  if (encodingProblem !== undefined) return { missing: `${source} ${encodingProblem}` };
  if (/[\u0000-\u001f\u007f]/.test(value)) return { missing: `${source} contains more than one line or a control character` };
  return value === value.trim() ? { value } : { value, warning: `${source} begins or ends with a space, which is part of the secret` };
}

/** Returns the secret, its base64 form and the long parts of a URL, because an error message may echo any of them. */
function listSecretVariants(value: string): readonly string[] {
  const [, login = '', rest = ''] = /^https?:\/\/(?:([^/@]*)@)?[^/?#]*(.*)$/.exec(value) ?? [];
  const parts = [...login.split(':'), ...rest.split(/[/?&=#]+/)].filter((part) => part.length >= 12);
  return [value, toUnpaddedBase64(value), ...parts];
}

function toUnpaddedBase64(text: string): string {
  return toBase64(text).replace(/=+$/, '');
}

function toBase64(text: string): string {
  return Buffer.from(text).toString('base64');
}
