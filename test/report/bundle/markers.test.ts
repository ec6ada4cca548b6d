/** Plants markers in the files of stored runs. `test/secrets/markers.test.ts` does the same with the cluster and the configuration. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { configSchema } from '../../../src/config/schema.ts';
import { buildSupportBundle } from '../../../src/report/bundle/bundle.ts';
import { assertProperty } from '../../support/property.ts';

type Files = Readonly<Record<string, string>>;

const markerPattern = /.{0,40}(zq|192\.0\.2|198\.51).{0,20}/gi;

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
  return /\.(ownNode|manualNode|only|peers|(nodes|changes)\.name|(tracks|nodePlans)\.node|restartCauses\.packages|changes\.(from|to)|kernel(\.value\.\w+)?|expectedKernel|kernelBefore|release|(v|installedV)ersion|(pveVersion|changedSinceBoot|rebootRequired)(\.value)?|versions\.value\..*)$/.test(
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
