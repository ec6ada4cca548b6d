/**
 * Plants a marker in every string of the configuration, in guest names and in the output of hooks and update commands, which also print
 * every configured secret. Then looks for the secrets in stored files and the web UI, and for the markers in the bundle.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { configSchema } from '../../src/config/schema.ts';
import { readSecrets, type SecretSourceReader } from '../../src/config/secrets.ts';
import { readWebUiStoredData } from '../../src/web/page-data.ts';
import { answering } from '../web/page-fixture.ts';
import { readLatestJournal } from './drained-program.ts';
import {
  addBlockingSettings,
  buildMarkedConfig,
  configVariants,
  listConfigStrings,
  type ConfigVariant,
  type Mark,
} from './marked-config.ts';
import { SimulatedProgram } from './simulated-program.ts';

const pending = [{ name: 'tzdata', from: '1', to: '2', origin: 'Debian-Security:13/stable-security' }];
const markerPattern = /.{0,40}(zq|192\W+0\W+2|02:00:5e).{0,20}/gi;
const secretPattern = /.{0,40}s3cr.{0,20}/g;

/** The bundle keeps these on purpose: times, the names of nodes and exporters, and VMIDs. */
const publicPlaces = [
  'schedules.*.schedule',
  'schedules.*.windows',
  'windows',
  'time_zone',
  'nodes.KEY',
  'guests.canaries.KEY',
  'backups.newest',
  'exporters.KEY',
  'lead_node',
];

test('the marked configuration has a marker wherever the schema accepts text', () => {
  const mark: Mark = (place) => `zq${place}`;
  const variants = configVariants.map((variant) => listConfigStrings(addBlockingSettings(buildMarkedConfig(mark, variant), mark)));
  const isMarked = (place: string) => variants.some((strings) => strings.get(place)?.some((text) => text.match(markerPattern) !== null));
  assert.deepEqual(
    [...listConfigStrings({}).keys()].filter((place) => !isMarked(place)),
    publicPlaces,
  );
});

/** Gives each source a secret of its own, which is an address because some receivers need one. */
function createSecretSources(): { readonly places: SecretSourceReader; readonly secrets: ReadonlyMap<string, string> } {
  const secrets = new Map<string, string>();
  const getSecret = (source: string): string => {
    if (!secrets.has(source)) secrets.set(source, `https://chat.example/s3cr${secrets.size}madeUpValue`);
    return secrets.get(source) ?? '';
  };
  const places: SecretSourceReader = {
    env: getSecret,
    credentialsFolder: '/run/credentials/proxroll.service',
    read: (file) =>
      Promise.resolve({ text: /^\/srv\/zq[a-z]*ca(?![a-z])/.test(file) ? '-----BEGIN CERTIFICATE-----' : getSecret(file), mode: 0o600 }),
    run: ([program = '']) => Promise.resolve(getSecret(program)),
  };
  return { places, secrets };
}

/** Runs proxroll with failing update commands and a failing hook. The servers that the world lacks cause messages that name them. */
async function runWithMarkers(mark: Mark, variant: ConfigVariant): Promise<SimulatedProgram> {
  const config = buildMarkedConfig(mark, variant);
  const { places, secrets } = createSecretSources();
  await readSecrets(configSchema.parse(config), places);
  assert.equal(secrets.size, variant === 'command' ? 13 : 15);
  const leaks = `has used ${[...secrets.values()].join(' ')}`;
  const prints = [`${mark('log')} begins`, `the update ${leaks}`, `${'a long line '.repeat(11)}${mark('cut')} ${mark('rest')}`];
  const container = (name: string) => ({ kind: 'lxc', name: mark(name), on: 'pve1', inside: {} }) as const;
  const files = {
    [`/srv/${mark('hook')}`]: `#!/bin/sh\necho ${mark('output')} ${leaks}\nexit 22`,
    [`/srv/${mark('before')}`]: '#!/bin/sh\nexit 0',
  };
  const program = await SimulatedProgram.make({
    world: {
      name: mark('cluster'),
      alertmanager: `${mark('alertmanager')}.example`,
      nodes: { pve1: { files }, pve2: { pending }, pve3: {} },
      guests: {
        110: { ...container('guest'), tags: [mark('tag')], inside: { pending, updateCommand: { exitCode: 1, prints } } },
        111: { kind: 'qemu', name: `${mark('unlisted')}.${mark('domain')}`, on: 'pve2' },
        112: container('plain'),
        113: container('canary'),
        114: container('servername'),
      },
      machines: { '192.0.2.5': { name: 'nas', pending, updateCommand: { exitCode: 0, prints } } },
    },
    ownNode: 'pve1',
    config: JSON.stringify(config),
    places,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  assert.deepEqual(program.problems, []);
  assert.equal(await program.runs(), 6, program.log);
  return program;
}

async function assertNoSecretIsStoredOrShown(program: SimulatedProgram): Promise<void> {
  const files = [...program.disk.files];
  assert.deepEqual(
    files.flatMap(([path, text]) => text.match(secretPattern)?.map((found) => `${path}: ${found}`) ?? []),
    [],
  );
  assert.ok(files.some(([path, text]) => /update-ct-110-.*\.log$/.test(path) && text.includes('the update has used [secret]')));
  const { run } = await readWebUiStoredData(program.disk.open());
  assert.match(JSON.stringify(run?.recentLog), /zqoutput\S* has used \[secret\]/);
  const page = await answering(await readLatestJournal(program));
  try {
    const { body } = await page.get('/');
    assert.match(body, /has used \[secret\]/);
    assert.deepEqual(body.match(secretPattern), null);
  } finally {
    page.close();
  }
}

async function assertNoMarkerIsBundled(program: SimulatedProgram, config: object): Promise<void> {
  program.config = JSON.stringify(config);
  // This log stands for any future message that quotes a setting.
  const journal = [...program.disk.files.keys()].find((path) => path.endsWith('/journal.jsonl')) ?? '';
  const quotes = [...listConfigStrings(config).values()].flat().map((text) => `a setting says ${text} today\n`);
  program.disk.files.set(journal.replace('journal.jsonl', 'upgrade-pve3.log'), quotes.join(''));
  assert.equal((await program.calls(['bundle', 'latest', '-o', 'bundle.tgz'])).exit, 0);
  const text = gunzipSync(program.written.get('bundle.tgz') ?? '').toString();
  assert.deepEqual(text.match(markerPattern), null);
  for (const kept of ['pve/pve2/upgrade', '"vmid":110', 'tzdata', 'the update command of ct 110', 'a setting says'])
    assert.ok(text.includes(kept), kept);
}

for (const [index, variant] of configVariants.entries())
  test(`no secret is stored or shown, and no marker reaches the bundle (secrets from: ${variant})`, () =>
    fc.assert(
      fc.asyncProperty(fc.stringMatching(/^([0-9][a-z0-9]{0,5})?(-[a-z0-9]{1,4})?$/), async (suffix) => {
        const mark: Mark = (place) => `zq${place}${suffix}`;
        const program = await runWithMarkers(mark, variant);
        await assertNoSecretIsStoredOrShown(program);
        await assertNoMarkerIsBundled(program, addBlockingSettings(buildMarkedConfig(mark, variant), mark));
      }),
      { seed: index + 1, numRuns: 1, endOnFailure: true },
    ));
