/**
 * Plants a marker in every string of the configuration and in the cluster's names. The commands fail and print their arguments, and so do the
 * servers. No marker from an argument or a query may then be stored, sent or shown.
 *
 * The markers are classified by the form of their value, not by their key. `test/cli/foreign-text.test.ts` derives from the schema that the
 * configuration has every key, so a new command or URL is covered without a change here.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import { isYamlMapping } from '../../src/config/schema-keys.ts';
import type { SecretSourceReader } from '../../src/config/secrets.ts';
import type { HttpRequest } from '../../src/ports/http.ts';
import { buildMarkedConfig, listConfigStrings, type ConfigVariant, type Mark } from '../cli/marked-config.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { listLeaks, readCommandViews, readWebViews, recordCommands, type Views } from './views.ts';

const privateMarkerPattern = /zqx\d/;
const pending = [{ name: 'tzdata', from: '1', to: '2' }];

/** Ways to put a value into shell code, none of which has a word such as "token" near it. */
const shellForms: readonly ((value: string) => string)[] = [
  (value) => `A=${value} refresh-app`,
  (value) => `A='one ${value}' B="${value}" refresh-app`,
  (value) => `A=$(echo ${value}) refresh-app`,
  (value) => `# ${value}\nrefresh-app`,
  (value) => `mysqldump -p${value} | gzip`,
  (value) => `curl -H "X: ${value}" 'http://localhost/?k=${value}'`,
  (value) => `recipe:docker-compose /opt/${value}`,
];

type Failure = 'exit' | 'timeout';

interface Choices {
  readonly suffix: string;
  readonly forms: readonly number[];
}

/** Gives every command private arguments, and every URL a private query. Any other string keeps its public marker. */
function addPrivateMarkers(config: object, { suffix, forms }: Choices): { readonly config: object; readonly markers: readonly string[] } {
  const markers: string[] = [];
  const next = (): string => {
    markers.push(`zqx${markers.length}n${suffix}`);
    return markers.at(-1) ?? '';
  };
  const visit = (value: unknown, key: string): unknown => {
    if (Array.isArray(value))
      return value.length > 1 && String(value[0]).startsWith('/')
        ? [value[0], '-k', next(), `me:${next()}`]
        : value.map((item: unknown) => visit(item, key));
    if (isYamlMapping(value)) return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, visit(item, name)]));
    // These two are links that the administrator wants in every message.
    if (typeof value !== 'string' || key === 'web_address' || key === 'click') return value;
    if (/^https?:/.test(value)) return `${value}?k=${next()}`;
    return value.startsWith('curl ') ? shellForms[forms[markers.length % forms.length] ?? 0]?.(next()) : value;
  };
  return { config: visit(config, '') as object, markers };
}

function buildConfig(mark: Mark, variant: ConfigVariant, failure: Failure, choices: Choices): ReturnType<typeof addPrivateMarkers> {
  const marked = buildMarkedConfig(mark, variant);
  const command = (name: string) => [`/srv/${name}`, 'argument'];
  const files = (on: number) => ({ on, certificate: '/etc/web.crt', key: '/etc/web.key', reload: command('reload') });
  // Unlike the others, these certificates have servers in the simulated world, so their commands are run. Two failures end the stage.
  const certificates = {
    signed: { names: ['web.example'], ca: { command: command('sign'), root: '/etc/root.crt' }, files: files(112) },
    served: { names: ['web.example'], ca: 114, files: { ...files(113), ...(failure === 'exit' ? {} : { test: command('test') }) } },
  };
  return addPrivateMarkers({ ...marked, certificates: { ...certificates, ...(marked['certificates'] as object) } }, choices);
}

test('has a private marker in every command and URL of the schema', () => {
  const { config } = buildConfig((place) => `zq${place}`, 'command', 'exit', { suffix: 'abc', forms: [0] });
  const places = [...listConfigStrings(config)].flatMap(([place, texts]) => (privateMarkerPattern.test(texts.join()) ? [place] : []));
  assert.deepEqual(places, [
    'guests.patch.*.checks',
    'guests.patch.*.update',
    'machines.*(pbs|omv|linux).checks',
    'machines.*(pbs|omv|linux).update',
    'machines.*(unifi).key.SECRET',
    'machines.*(unifi).login.password.SECRET',
    'machines.*(unifi).ssh.password.SECRET',
    'certificates.*.ca.command',
    'certificates.*.npm.login.password.SECRET',
    'certificates.*.files.reload',
    'certificates.*.files.test',
    'hooks.*.before',
    'hooks.*.after',
    'prometheus',
    'alertmanager',
    'receivers.*(mail).smtp.password.SECRET',
    'receivers.*(discord).url.SECRET',
    'receivers.*(ntfy).server',
    'receivers.*(ntfy).topic.SECRET',
    'receivers.*(ntfy).token.SECRET',
    'receivers.*(gotify).server',
    'receivers.*(gotify).token.SECRET',
    'receivers.*(telegram).token.SECRET',
    'receivers.*(telegram).server',
    'receivers.*(webhook).url',
    'receivers.*(webhook).url.SECRET',
    'receivers.*(webhook).headers.*.SECRET',
  ]);
});

/** Fails the commands of certificates, or the start of a hook, in a way that quotes the command line. */
function createFailingCommands(failure: Failure, executed: Set<string>): ShellHooks {
  return {
    before: ({ commands: [command] }) => {
      const [program] = /\/srv\/(sign|reload|test|zqbefore)/.exec(command?.argv.join(' ') ?? '') ?? [];
      if (program === undefined || !privateMarkerPattern.test(command?.argv.join() ?? '')) return undefined;
      executed.add(program);
      const text = `cannot use ${command?.argv.slice(-4).join(' ')}`;
      if (program === '/srv/zqbefore' && failure === 'exit') return undefined;
      return failure === 'exit'
        ? { do: 'answer', answers: [{ exitCode: 1, stdout: text, stderr: text }] }
        : { do: 'fail', kind: 'no-answer', detail: text };
    },
  };
}

function createSecretSources(): SecretSourceReader {
  const secret = 'https://chat.example/madeUpValue0123';
  return {
    env: () => secret,
    credentialsFolder: undefined,
    read: (file) => Promise.resolve({ text: file.includes('ca') ? '-----BEGIN CERTIFICATE-----' : secret, mode: 0o600 }),
    run: (argv) =>
      argv[0]?.includes('discord') === true ? Promise.reject(new Error(`cannot use ${argv.join(' ')}`)) : Promise.resolve(secret),
  };
}

function listMarkers(value: unknown): readonly string[] {
  return JSON.stringify(value).match(/zqx\w+/g) ?? [];
}

async function runWithMarkers(variant: ConfigVariant, failure: Failure, choices: Choices): Promise<Views> {
  const mark: Mark = (place) => `zq${place}`;
  const { config } = buildConfig(mark, variant, failure, choices);
  const strings = listConfigStrings(config);
  // The padding moves a marker to where a long line is cut.
  const echo = (place: string) =>
    listMarkers(strings.get(place) ?? assert.fail(place)).flatMap((marker) => [`got ${marker}`, `${'.'.repeat(143)} ${marker}`]);
  const tls = { certificate: '/etc/web.crt', key: '/etc/web.key', names: ['web.example'], leftMs: 86_400_000 };
  const container = (name: string, inside: object) => ({ kind: 'lxc', name: mark(name), on: 'pve1', inside }) as const;
  const script = (place: string, exitCode: number) => `#!/bin/sh\necho got ${listMarkers(strings.get(place)).join(' ')}\nexit ${exitCode}`;
  const files = {
    '/srv/zqhook': script('hooks.*.after', 22),
    '/srv/zqbefore': script('hooks.*.before', 0),
    '/etc/root.crt': '-----BEGIN CERTIFICATE-----\n',
  };
  const sent: unknown[] = [];
  const executed = new Set<string>();
  const refuse = ({ url, body }: HttpRequest) => {
    sent.push(body);
    return { status: 403, headers: {}, body: `no access to ${url}` };
  };
  const program = await SimulatedProgram.make({
    world: {
      name: mark('cluster'),
      alertmanager: `${mark('alertmanager')}.example`,
      nodes: { pve1: { files }, pve2: { pending }, pve3: {} },
      guests: {
        110: {
          ...container('guest', { pending, updateCommand: { exitCode: 1, prints: echo('guests.patch.*.update') } }),
          tags: [mark('tag')],
        },
        112: container('plain', { tls }),
        113: container('canary', { tls }),
        114: container('servername', { authority: {} }),
      },
      machines: { '192.0.2.5': { name: 'nas', pending, updateCommand: { prints: echo('machines.*(pbs|omv|linux).update') } } },
    },
    ownNode: 'pve1',
    config: JSON.stringify(config),
    places: createSecretSources(),
    services: Object.fromEntries(['ntfyhost', 'gotifyhost', 'bot', 'webhookhost'].map((name) => [`https://${mark(name)}.example`, refuse])),
    mail: { send: (letter) => Promise.resolve(void sent.push(letter)), probe: () => Promise.resolve() },
    hooks: [createFailingCommands(failure, executed)],
    debug: true,
  });
  program.written.set('copy.yaml', '# The twin of an earlier day');
  const before = await readCommandViews(program, ['plan', 'plan --json', 'config check', 'notify test']);
  const planPages = await readWebViews(program);
  const rehearsal = failure === 'exit' ? await readCommandViews(program, ['rehearse --json --save copy.yaml']) : {};
  await program.runs();
  assert.deepEqual([...executed].sort(), [failure === 'exit' ? '/srv/reload' : '/srv/test', '/srv/sign', '/srv/zqbefore'].sort());
  return {
    ...before,
    ...rehearsal,
    ...(await readCommandViews(program, [...recordCommands, 'updates --json'])),
    ...(await readWebViews(program)),
    ...Object.fromEntries(program.disk.files),
    'web UI before the run': Object.values(planPages).join(),
    'saved rehearsal': String(program.written.get('copy.yaml')),
    log: program.log,
    messages: JSON.stringify(sent),
    metrics: JSON.stringify(program.figures),
    'service status': program.status.join(),
  };
}

const choicesArbitrary = fc.record({
  suffix: fc.stringMatching(/^[a-zA-Z0-9]{4,20}$/),
  forms: fc.array(fc.nat(shellForms.length - 1), { minLength: 7, maxLength: 7 }),
});

for (const [seed, variant, failure] of [
  [1, 'command', 'exit'],
  [2, 'env', 'timeout'],
] as const)
  test(`no argument and no query is stored, sent or shown (secrets from: ${variant}; commands fail by: ${failure})`, () =>
    fc.assert(
      fc.asyncProperty(choicesArbitrary, async (choices) => {
        const views = await runWithMarkers(variant, failure, choices);
        assert.deepEqual(listLeaks(views, privateMarkerPattern), []);
        if (failure === 'exit') assert.match(views['saved rehearsal'] ?? '', /update: mysqldump [0-9a-f]{8}\n/);
        for (const place of ['log', 'messages', 'report', 'web UI /']) assert.match(views[place] ?? '', /got\s+\[secret\]/, place);
        assert.match(views['log'] ?? '', /the check http:\/\/:80\/zqmachinecheck\?… sha256:\w+ was already failing/);
      }),
      { seed, numRuns: 1, endOnFailure: true, includeErrorInReport: true },
    ));
