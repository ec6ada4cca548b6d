/** Plants markers in a cluster and in the files of stored runs. `test/cli/foreign-text.test.ts` does the same with the configuration. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import type { NodeSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { buildSupportBundle } from '../../../src/report/bundle/bundle.ts';
import type { Mark } from '../../cli/marked-config.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { assertProperty } from '../../property.ts';

type Files = Readonly<Record<string, string>>;

const markerPattern = /.{0,40}(zq|192\.0\.2|198\.51).{0,20}/gi;

function buildMarkedWorld(mark: Mark): WorldSpec {
  const pending = [{ name: 'tzdata', from: '2025a-1', to: '2025b-1', origin: `${mark('origin')}:stable`, changelog: [mark('changelog')] }];
  const node: NodeSpec = {
    cpuModel: mark('cpu'),
    repositories: [
      { uri: 'http://deb.debian.org/debian', suite: 'trixie', component: 'main' },
      { uri: 'http://download.proxmox.com/debian/pve', suite: 'trixie', component: 'pve-no-subscription' },
      {
        uri: `https://${mark('vendor')}.example/${mark('entitlement')}/deb/debian`,
        suite: mark('suite'),
        component: mark('component'),
        origin: mark('publisher'),
      },
    ],
    links: ['eno1', 'vmbr0', mark('bridge')],
    zfs: 'healthy',
    zfsPools: ['rpool', mark('zpool')],
    failedUnits: [`${mark('unit')}.service`],
    kernelErrors: [`${mark('driver')} failed`],
  };
  const inside = { pending, services: [`${mark('service')}.service`], containers: [mark('container')] };
  return {
    name: mark('cluster'),
    nodes: { pve1: node, pve2: { ...node, pending, newKernel: '6.17.4-2-pve' }, pve3: { ...node, hold: `ask ${mark('hold')}` } },
    storages: { [mark('storage')]: { type: 'nfs', server: '192.0.2.5', shared: true } },
    rejections: [{ package: 'bash', version: '9.*', reason: mark('rejection') }],
    guests: {
      102: {
        name: mark('vm'),
        on: 'pve2',
        tags: [mark('tag')],
        pool: mark('pool'),
        storage: mark('storage'),
        snapshots: [mark('snapshot')],
        config: { description: mark('notes'), net1: `virtio=02:00:5e:00:53:01,bridge=${mark('bridge')}` },
      },
      103: { name: mark('managed'), on: 'pve2', ha: { comment: mark('comment') } },
      105: { kind: 'lxc', name: mark('files'), on: 'pve2', config: { mp0: `/srv/${mark('folder')},mp=/${mark('mount')}` } },
      110: { kind: 'lxc', name: mark('patched'), on: 'pve1', inside },
    },
    machines: { '198.51.100.7': { name: mark('hostname'), ...inside } },
  };
}

test('no string of the cluster reaches the bundle, and the path of an apt source is not stored', () =>
  fc.assert(
    fc.asyncProperty(fc.stringMatching(/^[a-z0-9]{0,3}$/), async (suffix) => {
      const mark: Mark = (place) => `zq${place}${suffix}`;
      const config = {
        guests: { patch: { 110: mark('patched') }, policy: { 105: 'shutdown' } },
        machines: { [mark('machine')]: { kind: 'linux', host: '198.51.100.7' } },
      };
      const program = await SimulatedProgram.make({ world: buildMarkedWorld(mark), ownNode: 'pve1', config: JSON.stringify(config) });
      assert.equal(await program.runs(), 0, program.log);
      const readStored = (name: string) => [...program.disk.files].find(([path]) => path.endsWith(name))?.[1] ?? '';
      const stored = readStored('/snapshot.json') + readStored('/journal.jsonl');
      for (const place of ['storage', 'zpool', 'bridge', 'snapshot', 'folder', 'service', 'container', 'hold', 'driver', 'rejection'])
        assert.ok(stored.includes(mark(place)), `the run has stored no ${place}`);
      assert.ok(stored.includes(`https://${mark('vendor')}.example/[secret]/deb/debian`));
      assert.ok(!stored.includes(mark('entitlement')));

      assert.equal((await program.calls(['bundle', 'latest', '-o', 'bundle.tgz'])).exit, 0);
      const text = gunzipSync(program.written.get('bundle.tgz') ?? '').toString();
      assert.deepEqual(text.match(markerPattern), null);
      for (const kept of [
        '"name":"tzdata","from":"2025a-1","to":"2025b-1"',
        '"step":"pve/pve2/reboot"',
        '"plugin":"nfs"',
        '"uri":"http://download.proxmox.com/debian/pve"',
        'pve2 will need a reboot after its upgrade',
        'Setting up tzdata (2025b-1)',
        '"105": "shutdown"',
      ])
        assert.ok(text.includes(kept), kept);
    }),
    { seed: 1, numRuns: 2, endOnFailure: true },
  ));

const releasedFolder = new URL('../../released/', import.meta.url);

/** The files of one run of each release that has stored one. */
const releasedRuns = readdirSync(releasedFolder).flatMap((release): readonly (readonly [string, Files])[] => {
  const name = readdirSync(new URL(release, releasedFolder)).includes('household-state.json') ? 'household-state' : 'state-folder';
  const state = Object.entries(JSON.parse(readFileSync(new URL(`${release}/${name}.json`, releasedFolder), 'utf8')) as Files);
  const folder = state.find(([path]) => path.endsWith('/journal.jsonl'))?.[0].replace('journal.jsonl', '') ?? assert.fail(release);
  return [
    [release, Object.fromEntries(state.flatMap(([path, text]) => (path.startsWith(folder) ? [[path.slice(folder.length), text]] : [])))],
  ];
});

function bundleFiles(files: Files): Files {
  const bundle = buildSupportBundle({ run: 'run', files, config: configSchema.parse({}), version: '0.5.0', redact: (text) => text });
  return Object.fromEntries(bundle.files.map(({ path, text }) => [path, text]));
}

/** These fields name a node or a package, or are a version, which may contain letters. */
function isPublicByDesign(path: string): boolean {
  return /\.(ownNode|manualNode|only|peers|(nodes|changes)\.name|tracks\.node|changes\.(from|to)|kernel(\.value\.\w+)?|expectedKernel|release|(v|installedV)ersion|(pveVersion|changedSinceBoot|rebootRequired)(\.value)?|versions\.value\..*)$/.test(
    path,
  );
}

/** Marks every string, and adds a field that no release knows to every object. */
function plantInValue(value: unknown, path: string, plant: (text: string) => string): unknown {
  if (typeof value === 'string') return isPublicByDesign(path) ? value : plant(value);
  if (Array.isArray(value)) return value.map((item) => plantInValue(item, path, plant));
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).map(([name, item]) => [name, plantInValue(item, `${path}.${name}`, plant)]);
  return Object.fromEntries(path.endsWith('.versions.value') ? fields : [...fields, [plant(''), { detail: plant('') }]]);
}

function plantInFile(name: string, text: string, plant: (text: string) => string): string {
  const plantInJson = (source: string) => JSON.stringify(plantInValue(JSON.parse(source), '', plant));
  if (name.endsWith('.json')) return plantInJson(text);
  return text.replaceAll(/^.+$/gm, (line) => (name.endsWith('.jsonl') ? plantInJson(line) : plant(line)));
}

for (const [release, files] of releasedRuns) {
  test(`a marker in any string or new field of a run of ${release} does not reach the bundle`, () =>
    assertProperty(
      fc.property(fc.constantFrom('', ' ', '-', '.', ':', '=', '@', '/'), fc.boolean(), (separator, isPrefix) => {
        let count = 0;
        const plant = (text: string) => (isPrefix ? `zq${(count += 1)}${separator}${text}` : `${text}${separator}zq${(count += 1)}`);
        const marked = Object.fromEntries(Object.entries(files).map(([name, text]) => [name, plantInFile(name, text, plant)]));
        const bundle = bundleFiles({ ...marked, 'zqfile.json': '{"detail":"the backup"}', 'upgrade-zqmachine.log': 'done' });
        assert.ok(count > 500);
        assert.deepEqual(Object.entries(bundle).flat().join('\n').match(markerPattern), null);
      }),
      3,
    ));

  test(`the bundle of a run of ${release} keeps every field, and the order, times and types of its events`, () => {
    const bundle = bundleFiles(files);
    const listEvents = (journal = '') =>
      journal.match(/"seq":\d+,"at":[\d.]+|"event":\{"type":"[^"]+"|"kind":"[^"]+"|"step":"pve\/[^"]+"/g);
    assert.ok((listEvents(files['journal.jsonl'])?.length ?? 0) > 50);
    assert.deepEqual(listEvents(bundle['run/journal.jsonl']), listEvents(files['journal.jsonl']));
    assert.doesNotMatch(Object.values(bundle).join('\n'), /\[field \d/);
  });
}
