/**
 * `npm run freeze`: records what the version in package.json stores, in `test/released/VERSION/`. That folder must already hold
 * a `config.yaml` that uses every kind of setting. Existing files are kept, because the fixtures of a release never change.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runConfigShow } from '../compatibility/config-show.ts';
import { storeApproval } from '../builders/stored-approval.ts';
import { readUnreleasedVersionOrExit } from './unreleased-version.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const version = readUnreleasedVersionOrExit();
const folder = join(root, 'test/released', version);

/** Between them, these plans have drained nodes, moved, shut down and patched guests, and a machine of every later stage. */
const approvalScenarios = {
  household: 'test/builders/household.yaml',
  'nodes-and-guests': 'test/scenarios/nodes-and-patched-guests-in-one-run/scenario.yaml',
};

await freeze('config.json', async () => toJson(await runConfigShow(readFileSync(join(folder, 'config.yaml'), 'utf8'))));
await freeze('state-folder.json', () => runScript('test/builders/paused-service.ts'));
await freeze('household-state.json', () => runScript('test/builders/all-stages-service.ts'));
await freeze('rollback-state.json', () => runScript('test/builders/rollback-service.ts'));
for (const [name, path] of Object.entries(approvalScenarios)) {
  const yaml = readFileSync(join(root, path), 'utf8');
  await freeze(`approvals/${name}.yaml`, () => yaml);
  await freeze(`approvals/${name}.json`, async () => toJson(await storeApproval(yaml)));
}

async function freeze(name: string, produce: () => string | Promise<string>): Promise<void> {
  const path = join(folder, name);
  if (existsSync(path)) return;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, await produce());
  console.log(`wrote test/released/${version}/${name}`);
}

function runScript(path: string): string {
  return execFileSync(process.execPath, ['--import', './test/plain.mjs', path], { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 });
}

function toJson(value: unknown): string {
  return `${JSON.stringify(value, null, 1)}\n`;
}
