import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { proofCatalog, changeRuns, listAllRuns, listGuardingRuns, listReleaseRuns, type ProofRun } from '../../lab/catalog.ts';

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

test('changed source selects the emulated machine and the faults', () => {
  const changed = ['kexec', 'boot-once'].map((name) => `src/stages/pve/clients/boot/${name}.ts`);
  const commands = listGuardingRuns([...changed, 'src/engine/locks/a.ts', 'src/stages/os-patching/package-managers/dnf/a.ts']).map(
    commandOf,
  );
  const wanted = ['quick-boot bookworm', 'loaders trixie', 'systems trixie', 'trouble trixie --only people-decide'];
  assert.deepEqual(
    wanted.filter((command) => !commands.includes(command)),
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

test('every release runs the upgrades from the previous one, and the proof on real storage', () => {
  const wanted = ['handover', 'package-upgrade', 'drained-upgrade', 'problems-upgrade', 'storage'].map((proof) => `${proof} trixie`);
  assert.deepEqual(
    wanted.filter((command) => !releaseCommands.includes(command)),
    [],
  );
});

test('the proofs of every release fit into their share of the 90 minutes of `./build.sh test all`', () => {
  const coreMinutes = listReleaseRuns().reduce((sum, { cost }) => sum + cost.minutes * cost.cores, 0);
  assert.ok(coreMinutes <= 60, `they cost ${coreMinutes} minutes of CPU`);
});

test('selects a proof only if a folder that it guards has changed, and no variant of every release', () => {
  const listAdded = (path: string) => listGuardingRuns([path]).map(commandOf);
  assert.deepEqual(listAdded('src/stages/unifi/stage.ts'), ['devices trixie']);
  assert.deepEqual(listAdded('src/stages/pve/steps/ceph/ceph-noout.ts'), ['ceph trixie']);
  assert.deepEqual(listAdded('src/stages/pve/steps/ceph-like.ts'), []);
});

test('every guarded path exists, and every run of a release is a variant of its proof', () => {
  const guards = Object.values(proofCatalog).flatMap((proof): readonly string[] => ('guards' in proof ? proof.guards : []));
  const allCommands = listAllRuns().map(commandOf);
  assert.deepEqual(
    [guards.filter((path) => !existsSync(new URL(`../${path}`, lab))), releaseCommands.filter((command) => !allCommands.includes(command))],
    [[], []],
  );
});

test('selects proofs by name, with all their variants', () => {
  assert.deepEqual(listAllRuns(['patched-guests']).map(commandOf), ['patched-guests trixie', 'patched-guests bookworm']);
});

test('lab/README.md describes every proof', () => {
  const readme = read('README.md');
  assert.deepEqual(
    Object.keys(proofCatalog).filter((name) => !readme.includes(`\`${name}\``)),
    [],
  );
});
