/**
 * Plants recognisable secrets everywhere that a secret can occur: in the receivers' settings, and in the output of hosts,
 * guests, repositories and servers.
 */
import type { SecretSourceReader } from '../../src/config/secrets.ts';
import { HttpRequestError, type HttpResponse, type HttpRequest } from '../../src/ports/http.ts';
import { MailError, type Mailer } from '../../src/ports/mail.ts';
import type { CommandResult } from '../../src/ports/shell.ts';
import type { SimHttpService } from '../../sim/runtime/http.ts';
import type { ShellHooks } from '../../sim/runtime/shell.ts';

const mark = /pl4nted\d{3}/g;

/** Returns the planted secrets that a text contains, either plain or in base64. */
export function findPlantedSecrets(text: string): readonly string[] {
  const unpacked = (text.match(/[A-Za-z0-9+/]{16,}/g) ?? []).flatMap((word) =>
    // An encoded login has the password after the user name, so the secret may start at any offset in a base64 group.
    [0, 1, 2, 3].map((from) => Buffer.from(word.slice(from), 'base64').toString('latin1')),
  );
  return [...new Set([text, ...unpacked].flatMap((one) => one.match(mark) ?? []))];
}

export class PlantedSecrets {
  /** Records where each secret was planted. */
  readonly where = new Map<string, string>();
  readonly files = new Map<string, string>();
  readonly env = new Map<string, string>();
  readonly #secretByPlace = new Map<string, string>();

  /** @param tail Special characters that make the secret harder to redact. */
  secret(where: string, tail = '-Zx9kQ'): string {
    const name = `pl4nted${String(this.where.size).padStart(3, '0')}`;
    this.where.set(name, where);
    return `${name}${tail}`;
  }

  /** Each place gets a single secret, however often its text is produced. */
  once(where: string): string {
    const secret = this.#secretByPlace.get(where) ?? this.secret(where);
    this.#secretByPlace.set(where, secret);
    return secret;
  }

  places(): SecretSourceReader {
    return {
      env: (name) => this.env.get(name),
      credentialsFolder: '/run/credentials/proxroll.service',
      run: () => Promise.reject(new Error('no programs here')),
      read: (file) => {
        const text = this.files.get(file);
        if (text === undefined) return Promise.reject(Object.assign(new Error(`ENOENT: ${file}`), { code: 'ENOENT' }));
        return Promise.resolve({ text: `${text}\n`, mode: 0o100600 });
      },
    };
  }
}

/** Real passwords contain spaces, quotes and characters that HTML, URLs and shells escape. */
const tails = ['-Zx9kQ', ' two words', '"quoted"', "<&'>", '%20+/=', '$(id)`\\n'] as const;

type Way = 'env' | 'file' | 'credential';
const variants: readonly Way[] = ['env', 'file', 'credential'];

/** Returns the text of a configuration whose receivers read every kind of secret from every kind of source. */
export function buildConfigWithPlantedSecrets(planted: PlantedSecrets): string {
  const put = (variant: Way, name: string, value: string): string => {
    if (variant === 'env') planted.env.set(name.toUpperCase(), value);
    else planted.files.set(variant === 'file' ? `/etc/proxroll/${name}` : `/run/credentials/proxroll.service/${name}`, value);
    return `{ ${variant}: ${variant === 'env' ? name.toUpperCase() : variant === 'file' ? `/etc/proxroll/${name}` : name} }`;
  };
  const receivers = variants.flatMap((variant) =>
    tails.flatMap((tail, at) => {
      const name = `${variant.slice(0, 4)}${at}`;
      const secret = (key: string, inside = tail as string) => planted.secret(`${name}, ${variant}, ${key}`, inside);
      return [
        `  m${name}: { kind: mail, to: [a@b.example], smtp: { host: mail.example, user: me, password: ${put(variant, `m_${name}`, secret('password of SMTP'))} } }`,
        `  d${name}: { kind: discord, url: ${put(variant, `d_${name}`, `https://discord.example/api/webhooks/12/${secret('webhook of Discord', '-Zx9kQ')}`)} }`,
        `  n${name}: { kind: ntfy, server: https://ntfy.example, topic: ${put(variant, `t_${name}`, secret('topic', '_Zx9kQ'))}, token: ${put(variant, `n_${name}`, secret('token of ntfy'))} }`,
        `  g${name}: { kind: gotify, server: https://gotify.example, token: ${put(variant, `g_${name}`, secret('token of Gotify'))} }`,
        `  w${name}: { kind: webhook, url: ${put(variant, `u_${name}`, `https://hook.example/in/${secret('path of a webhook', '-Zx9kQ')}?key=${secret('query of a webhook', '-Zx9kQ')}`)}, headers: { x-key: ${put(variant, `h_${name}`, secret('header of a webhook'))} } }`,
      ];
    }),
  );
  const inText = `  text:
    kind: webhook
    url: https://hook.example/text/${planted.secret('path of a webhook in the config')}
    headers: { authorization: "Bearer ${planted.secret('header in the config')}" }
    template: '{"token": "${planted.secret('template')}", "text": "{{subject}}"}'`;
  const machines = variants.flatMap((variant) => {
    const key = put(variant, `unifi_key_${variant}`, planted.secret(`${variant}, API key of a controller`));
    const password = put(variant, `unifi_password_${variant}`, planted.secret(`${variant}, password of a controller`));
    const device = put(variant, `unifi_ssh_${variant}`, planted.secret(`${variant}, password of its devices`));
    return [
      `  key-${variant}: { kind: unifi, host: unifi.example, key: ${key}, ssh: { user: me, password: ${device} } }`,
      `  login-${variant}: { kind: unifi, host: unifi.example, login: { user: me, password: ${password} } }`,
    ];
  });
  return ['receivers:', ...receivers, inText, 'machines:', ...machines, ''].join('\n');
}

/** Creates servers that echo everything they receive, as careless ones do. */
export function createEchoingServices(): Readonly<Record<string, SimHttpService>> {
  const repeat = ({ url, headers = {}, body = '' }: HttpRequest): HttpResponse => ({
    status: 403,
    headers: {},
    body: JSON.stringify({
      message: `no: ${url} ${Object.values(headers).join(' ')}`,
      error: Object.values(headers).join(' '),
      errorDescription: body,
    }),
  });
  const repeatWords = (request: HttpRequest): HttpResponse => {
    const { body } = repeat(request);
    return { status: 400, headers: {}, body: JSON.stringify({ meta: { rc: 'error', msg: `no: ${body}` }, data: [] }) };
  };
  return {
    'https://discord.example': repeat,
    'https://ntfy.example': repeat,
    'https://gotify.example': repeat,
    'https://hook.example': repeat,
    // The front page needs no login.
    'https://unifi.example': (request) =>
      request.url.endsWith('.example/') ? { status: 200, headers: {}, body: '' } : repeatWords(request),
  };
}

/** This mail server echoes the login, both in plain text and as it was encoded. */
export const echoingMail: Mailer = {
  send: (_letter, variant) => Promise.reject(new MailError('refused', loginOf(variant))),
  probe: (variant) => Promise.reject(new MailError('login', loginOf(variant))),
};

function loginOf(variant: Parameters<Mailer['probe']>[0]): string {
  const { user = '', password = '' } = variant.kind === 'smtp' ? (variant.login ?? {}) : {};
  return `535 not ${password}: AUTH PLAIN ${Buffer.from(`\0${user}\0${password}`).toString('base64')}, ${Buffer.from(password).toString('base64')}`;
}

/** This service never answers, and its error message quotes the request. */
export const unreachableService: SimHttpService = () => {
  throw new HttpRequestError('unreachable', 'https://ntfy.example', 'connect ECONNREFUSED');
};

/** Returns the forms in which tools, scripts and libraries leak a secret, with a separate secret for each form and place. */
const slips: readonly (readonly [string, (secret: string) => string])[] = [
  ['address', (secret) => `E: Failed to fetch https://me:${secret}@repo.example/dists/InRelease  401  Unauthorized`],
  ['user of an address', (secret) => `W: http://${secret}@download.example redirects`],
  ['password with an @', (secret) => `mount: //me:p@${secret}@nas.example/share: bad option`],
  ['header', (secret) => `> Authorization: Bearer ${secret}`],
  ['login', (secret) => `> Authorization: Basic ${secret}`],
  ['API token', (secret) => `PVEAPIToken=root@pam!backup=${secret}`],
  ['assignment', (secret) => `mount.cifs -o username=backup,password=${secret},vers=3`],
  ['setting', (secret) => `passphrase: ${secret}`],
  ['JSON', (secret) => `{"user":"x","password":"${secret}"}`],
  ['webhook', (secret) => `POST https://chat.example/api/webhooks/12/${secret} failed`],
  ['private key', (secret) => `-----BEGIN OPENSSH PRIVATE KEY-----\n${secret}\n-----END OPENSSH PRIVATE KEY-----`],
];

export function slipsAt(planted: PlantedSecrets, where: string): readonly string[] {
  return slips.map(([what, say]) => say(planted.once(`${where}: ${what}`)));
}

/** Makes every simulated host leak secrets wherever a real one might. */
export function createLeakingShellHooks(planted: PlantedSecrets): ShellHooks {
  return {
    after: ({ host, commands }, answers) => ({
      do: 'answer',
      answers: answers.map((answer, index) => leaky(planted, host, commands[index]?.argv ?? [], answer)),
    }),
  };
}

function leaky(planted: PlantedSecrets, host: string, argv: readonly string[], answer: CommandResult): Omit<CommandResult, 'tookMs'> {
  const words = argv.join(' ');
  const output = (what: string) => `${slipsAt(planted, `${what} on ${host}`).join('\n')}\n`;
  if (words.startsWith('journalctl --dmesg')) return { ...answer, stdout: answer.stdout + output('kernel log') };
  if (argv.includes('unit-log')) return { ...answer, stdout: output('log of a unit') + answer.stdout };
  if (words.startsWith('grep -rsH')) return { ...answer, stdout: withGuestSecrets(planted, answer.stdout) };
  // This makes proxroll fall back to pvesh.
  if (words === 'cat /var/log/pve/tasks/active') return { ...answer, exitCode: 1, stdout: '', stderr: output('cat') };
  if (argv[0] === 'pvesh' || argv[0] === 'ceph')
    return { ...answer, stdout: withPasswords(planted, `${words.slice(0, 40)}`, answer.stdout) };
  // A failed command leaks in its error message, and a successful one in a warning.
  return argv[0] === 'head' ? answer : { ...answer, stderr: answer.stderr + output(argv[0] ?? '') };
}

/** Cloud-init stores passwords in the guest's configuration, and people store them in descriptions. */
function withGuestSecrets(planted: PlantedSecrets, text: string): string {
  const files = [...new Set([...text.matchAll(/^(\/etc\/pve\/nodes\/\S+?\.conf):/gm)].map(([, file = '']) => file))];
  const lines = files.flatMap((file) => {
    const id = /(\d+)\.conf$/.exec(file)?.[1] ?? '';
    return [
      `${file}:#the password is${encodeURIComponent(': ')}${planted.once(`description of ${id}`)}`,
      `${file}:cipassword: ${planted.once(`cipassword of ${id}`)}`,
      `${file}:sshkeys: ${planted.once(`sshkeys of ${id}`)}`,
      `${file}:args: -vnc 0.0.0.0:1,password=${planted.once(`args of ${id}`)}`,
    ];
  });
  // The lines are prepended, because they must come before the snapshot sections of the file.
  return [...lines, text].join('\n');
}

function withPasswords(planted: PlantedSecrets, where: string, text: string): string {
  try {
    const value = JSON.parse(text) as unknown;
    const add = (one: unknown): unknown =>
      typeof one === 'object' && one !== null && !Array.isArray(one) ? { ...one, password: planted.once(`answer to ${where}`) } : one;
    return JSON.stringify(Array.isArray(value) ? value.map(add) : 'data' in Object(value) || 'quorum' in Object(value) ? value : value);
  } catch (error) {
    if (error instanceof SyntaxError) return text;
    throw error;
  }
}
