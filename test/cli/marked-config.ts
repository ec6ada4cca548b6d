/** A configuration that has a marker of its own in every string, and the means to prove that from the schema. */
import { isYamlMapping } from '../../src/config/schema-keys.ts';
import { configSchema } from '../../src/config/schema.ts';
import { listSchemaStrings, toInputSchema } from '../support/schema-strings.ts';

/** Each variant reads its secrets from another kind of source, and uses other ones of the keys that exclude each other. */
export const configVariants = ['env', 'file', 'credential', 'command'] as const;
export type ConfigVariant = (typeof configVariants)[number];

/** Returns the marker for a place: a lower-case word that begins with `zq`. */
export type Mark = (place: string) => string;

export function buildMarkedConfig(mark: Mark, variant: ConfigVariant): Readonly<Record<string, unknown>> {
  const path = (place: string) => `/srv/${mark(place)}`;
  const host = (place: string) => `${mark(place)}.example`;
  const url = (place: string) => `https://${host(place)}/${mark(`${place}path`)}`;
  const argv = (place: string) => [path(place), '--login', mark(`${place}word`)];
  const identifier = (place: string) => mark(place).replaceAll('-', '_');
  const secret = (place: string) => ({
    [variant]: { env: identifier(place), credential: mark(place), file: path(place), command: argv(place) }[variant],
  });
  const login = (place: string) => ({ user: mark(`${place}user`), password: secret(`${place}password`) });
  const patching = (place: string) => ({
    checks: [`http://:80/${mark(`${place}check`)}`],
    update: `curl -u ${mark(`${place}login`)}:${mark(`${place}pass`)} ${'--silent '.repeat(5)}${mark(`${place}argument`)}\n${mark(`${place}second`)}`,
    exclude_applications: [mark(`${place}application`)],
    hold_paths: [path(`${place}hold`)],
  });
  const monitoring = (place: string, more: object = {}) => {
    const server = `https://${host(place)}`;
    const access = variant === 'credential' ? { login: login(place) } : { token: secret(`${place}token`) };
    return variant === 'command' ? server : { server, ca_file: path(`${place}ca`), ...access, ...more };
  };
  return {
    schedules: { [mark('schedule')]: { schedule: ['daily 03:00'], targets: [`tag:${mark('scheduled')}`] } },
    guests: {
      policy: { [`tag:${mark('policy')}`]: 'migrate', [`pool:${mark('pool')}`]: 'leave' },
      patch: {
        110: { name: mark('guest'), snapshot: false, ...patching('guest') },
        112: mark('plain'),
        [mark('named')]: true,
        [`tag:${mark('enrol')}`]: true,
        [`tag:${mark('backedup')}`]: { backup: mark('storage') },
        [`tag:${mark('never')}`]: 'never',
      },
      canaries: { 113: mark('canary') },
    },
    machines: {
      [mark('machine')]: { kind: 'linux', host: '192.0.2.5', ...patching('machine') },
      [mark('absent')]: { kind: 'omv', host: host('absenthost'), user: mark('absentuser') },
      [mark('server')]: {
        kind: 'pbs',
        vmid: 114,
        name: mark('servername'),
        backup: mark('serverstorage'),
        ssh: `${mark('serveruser')}@${host('serverhost')}`,
      },
      [mark('unifi')]: { kind: 'unifi', host: host('unifihost'), site: mark('site'), key: secret('unifikey'), ssh: login('device') },
      [mark('wifi')]: { kind: 'unifi', host: host('wifihost'), login: login('wifi'), devices: { '02:00:5e:00:53:01': mark('switch') } },
    },
    certificates: {
      [mark('proxy')]: {
        names: [host('proxyname')],
        ca: { command: argv('sign'), root: path('root') },
        npm: { host: host('npm'), https: true, ca_file: path('npmca'), login: login('npm'), certificate: mark('npmentry') },
      },
      [mark('docker')]: {
        names: [host('dockername')],
        ca: mark('machine'),
        npm: { vmid: 112, login: login('docker'), container: mark('box') },
      },
      [mark('web')]: {
        names: [host('webname')],
        ca: {
          on: mark('machine'),
          user: mark('causer'),
          certificate: path('cacrt'),
          key: path('cakey'),
          provisioner: mark('provisioner'),
          password_file: path('capass'),
        },
        files: {
          on: mark('machine'),
          certificate: path('crt'),
          key: path('key'),
          reload: argv('reload'),
          test: argv('test'),
          owner: mark('owner'),
        },
      },
    },
    hooks: {
      [mark('hookname')]: {
        for: 'machines',
        only: [mark('machine')],
        after: [path('hook'), '--password', mark('option'), mark('operand')],
      },
      [mark('tagged')]: { for: 'guests', only: [`tag:${mark('tag')}`], before: argv('before') },
    },
    exporters: { node: { on: [mark('machine')], listen: '192.0.2.0/24' } },
    prometheus: monitoring('prometheus'),
    alertmanager: monitoring('alertmanager', {
      silences: [{ match: { [identifier('label')]: `${mark('matcher')}-{{name}}`, instance: '{{host}}' } }],
    }),
    receivers: {
      [mark('mail')]: {
        kind: 'mail',
        to: [`${mark('to')}@${host('todomain')}`],
        from: `${mark('from')}@${host('fromdomain')}`,
        smtp: { host: host('smtp'), ...login('smtp'), ca_file: path('smtpca') },
      },
      [mark('discord')]: { kind: 'discord', url: secret('discordurl') },
      [mark('ntfy')]: { kind: 'ntfy', server: url('ntfyhost'), topic: mark('topic'), click: url('click'), ca_file: path('ntfyca') },
      [mark('push')]: { kind: 'ntfy', topic: secret('pushtopic'), token: secret('pushtoken') },
      [mark('gotify')]: { kind: 'gotify', server: url('gotifyhost'), token: secret('gotifytoken'), ca_file: path('gotifyca') },
      [mark('telegram')]: { kind: 'telegram', server: url('bot'), token: secret('bottoken'), chat_id: `@${identifier('chat')}` },
      [mark('chat')]: { kind: 'webhook', url: secret('chaturl'), headers: { [mark('key')]: secret('header') } },
      [mark('webhook')]: {
        kind: 'webhook',
        url: url('webhookhost'),
        headers: { [mark('headername')]: mark('headervalue') },
        content_type: `text/${mark('type')}`,
        template: `${mark('template')} {{subject}}`,
        ca_file: path('webhookca'),
      },
    },
    web_address: `https://${host('page')}:8006`,
    upgrade: 'security',
    storage_servers: { [mark('storage')]: host('storagehost') },
    upgrade_also: [mark('also')],
    allow_removals: [mark('removal')],
    harmless_ceph_checks: [identifier('ceph').toUpperCase()],
    hold_paths: [path('path')],
    ssh_keys: [path('sshkey')],
    metrics: { textfile_folder: path('textfile') },
  };
}

/** With these settings, the simulated run could not start. They are added to the configuration after the run. */
export function addBlockingSettings(config: Readonly<Record<string, unknown>>, mark: Mark): Readonly<Record<string, unknown>> {
  const { guests, alertmanager } = config as Readonly<Record<'guests' | 'alertmanager', Readonly<Record<string, object>>>>;
  return {
    ...config,
    ssh_user: mark('sshuser'),
    guests: {
      ...guests,
      patch: { ...guests['patch'], 115: { name: mark('viassh'), ssh: `${mark('guestuser')}@${mark('guesthost')}.example` } },
    },
    alertmanager: isYamlMapping(alertmanager) ? { ...alertmanager, wait_for: [mark('alert')] } : alertmanager,
  };
}

/** Lists the places at which the configuration accepts free text, each with the strings that it has there. */
export function listConfigStrings(config: unknown): ReadonlyMap<string, readonly string[]> {
  return listSchemaStrings(toInputSchema(configSchema), [config]);
}
