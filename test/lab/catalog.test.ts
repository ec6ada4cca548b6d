import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { proofCatalog, changeRuns, listReleaseRuns, type ProofRun } from '../../lab/catalog.ts';

const lab = new URL('../../lab/', import.meta.url);
const read = (path: string) => readFileSync(new URL(path, lab), 'utf8');
const commandOf = ({ proof, suite, options }: ProofRun) => [proof, suite, ...options].join(' ');
const releaseCommands = listReleaseRuns().map(commandOf);

test('registers every proof that a file of the lab exports', () => {
  const registered = `${read('cli/commands.ts')}${read('proofs/trouble/proofs.ts')}`;
  const exported = readdirSync(lab, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .flatMap((path) => [...read(path).matchAll(/^export (?:async function|function|const) (prove[A-Z]\w*)/gm)])
    .flatMap((match) => match[1] ?? []);
  assert.ok(exported.length > 20);
  assert.deepEqual(
    exported.filter((name) => !new RegExp(`\\b${name}\\b`).test(registered)),
    [],
  );
});

test('a release also runs the emulated machine, fault and handover proofs', () => {
  const wanted = ['quick-boot bookworm', 'loaders trixie', 'systems trixie', 'trouble trixie --only people-decide', 'handover trixie'];
  assert.deepEqual(
    wanted.filter((command) => !releaseCommands.includes(command)),
    [],
  );
});

test('a release runs every proof that a change runs', () => {
  assert.equal(changeRuns.length, 2);
  assert.deepEqual(
    changeRuns.map(commandOf).filter((command) => !releaseCommands.includes(command)),
    [],
  );
});

test('selects proofs by name, with all their variants', () => {
  assert.deepEqual(listReleaseRuns(['patched-guests']).map(commandOf), ['patched-guests trixie', 'patched-guests bookworm']);
});

test('lab/README.md describes every proof', () => {
  const readme = read('README.md');
  assert.deepEqual(
    Object.keys(proofCatalog).filter((name) => !readme.includes(`\`${name}\``)),
    [],
  );
});
