/**
 * Reads the secrets that the configuration refers to. A receiver or machine without its secret is left out and reported, and does not keep a run
 * from starting.
 */
import { omitUndefined } from '../model/omit-undefined.ts';
import type { PasswordCredentials, HeaderCredentials, ApiKeyCredentials, CredentialsByConfigKey } from '../model/network/credentials.ts';
import type { NotificationReceiver } from '../model/notifications/receiver.ts';
import { secretPatterns } from '../model/text/redact.ts';
import { findEncodingProblem } from '../model/text/encoding.ts';
import type { NginxProxyManagerConfig } from './sections/certificates.ts';
import { getPrometheusConfig } from './sections/exporters.ts';
import type { UnifiControllerConfig } from './machine-settings.ts';
import type { ReceiverConfig, SecretSource } from './sections/receivers.ts';
import type { Config } from './schema.ts';

export interface SecretSourceAccess {
  env(name: string): string | undefined;
  /** `$CREDENTIALS_DIRECTORY`: only there in a service that was given credentials. */
  readonly credentialsFolder: string | undefined;
  /** @throws a Node.js system error when it cannot be read */
  read(file: string): Promise<{ readonly text: string; readonly mode: number }>;
  /** @returns what the program prints @throws Error with its reason when it fails */
  run(command: readonly string[]): Promise<string>;
}

/** Never has a secret in it. */
export interface SecretProblem {
  /** In the config: `['receivers', 'office', 'smtp', 'password']`. */
  readonly path: readonly string[];
  readonly what: string;
}

export interface ResolvedSecrets {
  /** Without those whose secrets are missing. */
  readonly receivers: readonly NotificationReceiver[];
  readonly logins: CredentialsByConfigKey;
  /** Every secret in every form in which it may appear, to keep it out of logs and reports. */
  readonly secrets: readonly string[];
  readonly problems: readonly SecretProblem[];
}

type ConfigWithSecrets = Pick<Config, 'receivers'> & Partial<Pick<Config, 'machines' | 'certificates' | 'prometheus'>>;

export async function readSecrets(config: ConfigWithSecrets, places: SecretSourceAccess): Promise<ResolvedSecrets> {
  const readerOf = (...path: readonly string[]) => new SecretReader(path, places);
  const told = Object.entries(config.receivers).map(([name, receiver]) => readReceiver(name, receiver, readerOf('receivers', name)));
  const opened = [
    ...Object.entries(config.machines ?? {}).flatMap(([name, machine]) =>
      machine.kind === 'unifi'
        ? [readLogin(machine, readerOf('machines', name)), readDeviceLogin(machine, readerOf('machines', name, 'ssh'))]
        : [],
    ),
    ...Object.entries(config.certificates ?? {}).map(([name, { npm }]) => readAccount(npm, readerOf('certificates', name))),
    readPrometheus(config, readerOf('prometheus')),
  ];
  const [receivers, logins] = await Promise.all([Promise.all(told), Promise.all(opened)]);
  const all = [...receivers, ...logins];
  return {
    receivers: receivers.flatMap(({ read }) => read ?? []),
    logins: Object.fromEntries(logins.flatMap(({ place, read }) => (read === undefined ? [] : [[place, read]]))),
    secrets: [...all.flatMap(({ secrets }) => secrets), ...findInlineSecrets(config)],
    problems: all.flatMap(({ problems }) => problems),
  };
}

/** The secrets of one entry of the config. */
class SecretReader {
  readonly secrets: string[] = [];
  readonly #problems: SecretProblem[] = [];
  #missing = false;

  constructor(
    private readonly path: readonly string[],
    private readonly places: SecretSourceAccess,
  ) {}

  /** @param read what was made of the secrets: nothing if one of them is missing */
  result<T>(read: T | undefined) {
    return { place: this.path.join('.'), read: this.#missing ? undefined : read, secrets: this.secrets, problems: this.#problems };
  }

  #problem(key: readonly string[], what: string): void {
    this.#problems.push({ path: [...this.path, ...key], what });
  }

  #unusable(key: readonly string[], what: string): void {
    this.#missing = true;
    this.#problem(key, what);
  }

  /** @param url of the server with the certificate */
  async trust(key: readonly string[], file: string | undefined, url?: string): Promise<{ readonly trusts?: string }> {
    if (file === undefined) return {};
    if (url !== undefined && /^http:/i.test(url)) {
      this.#unusable(key, 'is only for https, and the address begins with http:');
      return {};
    }
    const found = await readFile(file, this.places);
    if ('text' in found && found.text.includes('-----BEGIN CERTIFICATE-----')) return { trusts: found.text };
    this.#unusable(key, 'text' in found ? `${file} has no certificate in PEM form` : found.missing);
    return {};
  }

  async secret(key: readonly string[], where: SecretSource): Promise<string> {
    const found = await findSecret(where, this.places);
    if ('missing' in found) {
      this.#unusable(key, found.missing);
      return '';
    }
    if (found.remark !== undefined) this.#problem(key, found.remark);
    // A server that repeats it may have trimmed it.
    this.secrets.push(...new Set([found.value, found.value.trim()].flatMap(listSecretVariants)));
    return found.value;
  }

  async text(key: readonly string[], value: string | SecretSource): Promise<string> {
    return typeof value === 'string' ? value : this.secret(key, value);
  }

  async address(key: readonly string[], value: string | SecretSource): Promise<string> {
    const url = await this.text(key, value);
    if (typeof value !== 'string' && url !== '' && !/^https?:\/\/[^/\s]+/.test(url)) this.#unusable(key, 'is not an address');
    return url;
  }
}

async function readLogin({ key, login }: UnifiControllerConfig, reader: SecretReader) {
  if (key !== undefined) return reader.result<ApiKeyCredentials>({ key: await reader.secret(['key'], key) });
  return reader.result<PasswordCredentials>(
    login && { user: login.user, password: await reader.secret(['login', 'password'], login.password) },
  );
}

/** Of the devices behind a controller. */
async function readDeviceLogin({ ssh }: UnifiControllerConfig, reader: SecretReader) {
  return reader.result<PasswordCredentials>(ssh?.password && { user: ssh.user, password: await reader.secret(['password'], ssh.password) });
}

async function readAccount(npm: NginxProxyManagerConfig | undefined, reader: SecretReader) {
  if (npm === undefined) return reader.result<PasswordCredentials>(undefined);
  const { https, ca_file, login } = npm;
  const password = await reader.secret(['npm', 'login', 'password'], login.password);
  const trusting = await reader.trust(['npm', 'ca_file'], ca_file, https ? undefined : 'http:');
  return reader.result<PasswordCredentials>({ user: login.user, password, ...trusting });
}

async function readPrometheus({ prometheus = 'none' }: ConfigWithSecrets, reader: SecretReader) {
  const said = getPrometheusConfig({ prometheus });
  if (said === undefined) return reader.result<HeaderCredentials>(undefined);
  const { server, token, login, ca_file } = said;
  const trusting = await reader.trust(['ca_file'], ca_file, server);
  let authorization = token === undefined ? undefined : `Bearer ${await reader.secret(['token'], token)}`;
  if (login !== undefined) {
    const pair = toBase64(`${login.user}:${await reader.secret(['login', 'password'], login.password)}`);
    reader.secrets.push(pair);
    authorization = `Basic ${pair}`;
  }
  return reader.result<HeaderCredentials>({ ...omitUndefined({ authorization }), ...trusting });
}

/** @returns parts of a webhook that look like a secret although they are in the configuration itself */
export function findInlineSecrets(config: Pick<Config, 'receivers'>): readonly string[] {
  return Object.values(config.receivers).flatMap((receiver) => {
    if (receiver.kind !== 'webhook') return [];
    const headers = Object.entries(receiver.headers).flatMap(([name, value]) => {
      if (typeof value !== 'string' || !/auth|token|key|secret|passw|cookie/i.test(name)) return [];
      return listSecretVariants(value.replace(/^(Bearer|Basic) +/i, ''));
    });
    const url = typeof receiver.url === 'string' ? listSecretVariants(receiver.url).slice(2) : [];
    const template = secretPatterns.flatMap((shape) => receiver.template?.match(shape) ?? []).filter((text) => !text.startsWith('{{'));
    return [...headers, ...url, ...template.flatMap(listSecretVariants)];
  });
}

async function readReceiver(name: string, config: ReceiverConfig, reader: SecretReader) {
  return reader.result(await resolved());

  async function resolved(): Promise<NotificationReceiver> {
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
    // As the login is sent: a server may repeat it in an error.
    if (login !== undefined && login.password !== '') reader.secrets.push(toUnpaddedBase64(`\0${login.user}\0${login.password}`));
    const usual = { starttls: 587, implicit: 465, none: 25 }[tls];
    return { host, port: port ?? usual, tls, ...omitUndefined({ login }), ...(await reader.trust(['smtp', 'ca_file'], ca_file)) };
  }
}

type SecretLookup = { readonly value: string; readonly remark?: string } | { readonly missing: string };

async function findSecret(where: SecretSource, places: SecretSourceAccess): Promise<SecretLookup> {
  if (where.env !== undefined) {
    const value = places.env(where.env);
    return value === undefined
      ? { missing: `the environment variable ${where.env} is not set` }
      : validateSecret(value, `the environment variable ${where.env}`);
  }
  if (where.file !== undefined) return readSecretFile(where.file, places);
  if (where.command !== undefined) {
    const [program = ''] = where.command;
    return places.run(where.command).then(
      (text) => validateSecret(text, `the output of ${program}`),
      (error: Error) => ({ missing: `${program} failed: ${error.message}` }),
    );
  }
  return readCredential(where.credential ?? '', places);
}

/** Where systemd looks for a credential without a path (`LoadCredential=`). */
const credentialStores = ['/etc/credstore', '/run/credstore', '/usr/lib/credstore'];

async function readCredential(name: string, places: SecretSourceAccess): Promise<SecretLookup> {
  const folders = places.credentialsFolder === undefined ? credentialStores : [places.credentialsFolder];
  for (const folder of folders) {
    const found = await readSecretFile(`${folder}/${name}`, places);
    if (!('missing' in found) || !found.missing.endsWith(doesNotExist)) return found;
  }
  return places.credentialsFolder === undefined
    ? { missing: `there is no credential ${name} in ${credentialStores.join(', ')}; only the service has others` }
    : { missing: `the service has no credential ${name}: add LoadCredential=${name} to it with: systemctl edit proxroll` };
}

const doesNotExist = 'does not exist';

async function readSecretFile(file: string, places: SecretSourceAccess): Promise<SecretLookup> {
  const found = await readFile(file, places);
  if ('missing' in found) return found;
  const open = (found.mode & 0o007) !== 0;
  const value = validateSecret(found.text, file);
  if ('missing' in value || !open) return value;
  const mode = (found.mode & 0o777).toString(8).padStart(4, '0');
  const lyingOpen = `${file} can be read by everybody (mode ${mode}): chmod 600 ${file}`;
  return { ...value, remark: value.remark === undefined ? lyingOpen : `${lyingOpen}; ${value.remark}` };
}

async function readFile(
  file: string,
  places: SecretSourceAccess,
): Promise<{ readonly text: string; readonly mode: number } | { readonly missing: string }> {
  try {
    return await places.read(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return { missing: code === 'ENOENT' ? `${file} ${doesNotExist}` : `${file} cannot be read (${code})` };
  }
}

function validateSecret(text: string, where: string): SecretLookup {
  const value = text.replace(/[\r\n]+$/, '');
  if (value.trim() === '') return { missing: `${where} is empty` };
  const unread = findEncodingProblem(value);
  if (unread !== undefined) return { missing: `${where} ${unread}` };
  if (/[\u0000-\u001f\u007f]/.test(value)) return { missing: `${where} has more than one line or a control character` };
  return value === value.trim() ? { value } : { value, remark: `${where} begins or ends with a space, which is part of the secret` };
}

/** The secret itself, in base64 as logins send it, and the secret parts of an address: an error may repeat one of them. */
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
