/**
 * Plants the private markers, which stand for the arguments of commands and the queries of URLs. In the configuration they are placed by the
 * form of a value, not by its key, so a new command or URL is covered without a change here.
 */
import * as fc from 'fast-check';
import { simulatedProxyManagerAccount } from '../../sim/services/proxy-manager.ts';
import { isYamlMapping } from '../../src/config/schema-keys.ts';
import { buildMarkedConfig, type ConfigVariant } from '../cli/marked-config.ts';

/** The prefix is long, because the base64 text of a random certificate contains a short one by chance. */
export const privateMarkerPattern = /zqxzqx\d/i;

/** Ways to put a value into shell code, none of which has a word such as "token" near it. */
const shellForms: readonly ((value: string) => string)[] = [
  (value) => `A=${value} refresh-app`,
  (value) => `A='one ${value}' B="${value}" refresh-app`,
  (value) => `A=$(echo ${value}) refresh-app`,
  (value) => `# ${value}\nrefresh-app`,
  (value) => `mysqldump -p${value} | gzip`,
  (value) => `curl -H "X: ${value}" 'http://localhost/?k=${value}'`,
];

/** Ways in which a text of the cluster quotes a URL. */
const urlForms: readonly ((value: string) => string)[] = [
  (value) => `https://zqlink.example/zqpage?k=${value}`,
  (value) => `(http://zqlink.example:8080?a=1&b=${value})`,
  (value) => `'https://zqlink.example/?${value}'`,
  (value) => `<wss://[2001:db8::7]/zqpage?q=a%20b;c=${value}#top>`,
];

export type Failure = 'exit' | 'timeout';

export interface Choices {
  readonly suffix: string;
  readonly forms: readonly number[];
}

export const choicesArbitrary: fc.Arbitrary<Choices> = fc.record({
  suffix: fc.stringMatching(/^[a-zA-Z0-9]{4,20}$/),
  forms: fc.array(fc.nat(shellForms.length - 1), { minLength: 7, maxLength: 7 }),
});

export function listPrivateMarkers(value: unknown): readonly string[] {
  return JSON.stringify(value).match(/zqxzqx\d\w+/g) ?? [];
}

/** Replaces each `$URL`, `$ARG` and `$KEY` in a part of a scenario. Its markers are numbered from 1000, after the configuration's. */
export function fillPrivateMarkers<Part>(part: Part, { suffix, forms }: Choices): Part {
  let count = 1000;
  const fill = (placeholder: string): string => {
    const marker = `zqxzqx${count++}n${suffix}`;
    return placeholder === '$ARG' ? marker : (urlForms[(forms[count % forms.length] ?? 0) % urlForms.length]?.(marker) ?? '');
  };
  return JSON.parse(
    JSON.stringify(part)
      .replaceAll('$KEY', fill('$ARG'))
      .replaceAll(/\$(URL|ARG)/g, fill),
  ) as Part;
}

/** Gives every command private arguments, and every URL a private query. Any other string keeps its public marker. */
function addPrivateMarkers(config: object, { suffix, forms }: Choices): object {
  let count = 0;
  const next = (): string => `zqxzqx${count++}n${suffix}`;
  const visit = (value: unknown, key: string): unknown => {
    if (Array.isArray(value))
      return key !== 'hold_paths' && value.length > 1 && String(value[0]).startsWith('/')
        ? [value[0], '-k', next(), `me:${next()}`]
        : value.map((item: unknown) => visit(item, key));
    if (isYamlMapping(value)) return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, visit(item, name)]));
    // These two are links that the administrator wants in every message.
    if (typeof value !== 'string' || key === 'web_address' || key === 'click') return value;
    if (/^https?:/.test(value)) return `${value}?k=${next()}`;
    return value.startsWith('curl ') ? shellForms[forms[count % forms.length] ?? 0]?.(next()) : value;
  };
  return visit(config, '') as object;
}

export function buildPrivateConfig(variant: ConfigVariant, failure: Failure, choices: Choices): object {
  const marked = buildMarkedConfig((place) => `zq${place}`, variant);
  const { guests, machines } = marked as Readonly<Record<'guests' | 'machines', Readonly<Record<string, object>>>>;
  const command = (name: string) => [`/srv/${name}`, 'argument'];
  const files = (on: number, owner: string) => ({
    on,
    certificate: `/etc/zq${owner}tls.crt`,
    key: `/etc/zq${owner}tls.key`,
    reload: command('reload'),
  });
  const ca = { on: 114, user: 'zqservercauser', certificate: 'zqserverca.crt', key: 'zqserverca.key' };
  const login = { user: simulatedProxyManagerAccount.user, password: { env: 'zqmanagerpassword' } };
  // Unlike the others, these certificates have servers in the simulated world, so their commands are run. Two failures end the stage.
  const certificates = {
    managed: {
      names: ['site', 'dead', 'offline'].map((host) => `zqplain${host}.example`),
      ca,
      npm: { vmid: 112, login, certificate: 'zqplainentry' },
    },
    signed: { names: ['web.example'], ca: { command: command('sign'), root: '/etc/root.crt' }, files: files(116, 'named') },
    served: { names: ['web.example'], ca, files: { ...files(113, 'canary'), ...(failure === 'exit' ? {} : { test: command('test') }) } },
  };
  return addPrivateMarkers(
    {
      ...marked,
      // The kernel of this node is no security update.
      nodes: { pve2: { upgrade: 'full' } },
      hold_paths: [...(marked['hold_paths'] as string[]), '/etc/proxroll/hold'],
      certificates: { ...certificates, ...(marked['certificates'] as object) },
      guests: { ...guests, policy: { ...guests['policy'], 105: 'shutdown' } },
      machines: {
        ...machines,
        zqarchive: { kind: 'pbs', host: '192.0.2.7' },
        zqunifi: { ...machines['zqunifi'], devices: { '02:00:5e:00:53:03': 'zqattic' } },
      },
      ...(variant === 'command' ? {} : { alertmanager: { ...(marked['alertmanager'] as object), wait_for: ['zqalert'] } }),
    },
    choices,
  );
}
