/** An agent whose first process finds the state folder of the previous release, and converts it as the service does. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { AgentMain } from '../../sim/scenario/runner.ts';
import { ignoreDiskFullError } from '../../src/ports/store.ts';
import { upgradeInstallation } from '../../src/upgrade/installation.ts';
import { withUpgradedState } from '../../src/upgrade/state-files.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';

const oldFiles = Object.entries(
  JSON.parse(readFileSync(new URL('../released/0.10.0/household-state.json', import.meta.url), 'utf8')) as Readonly<Record<string, string>>,
);
const convertedPattern = /^(plans\/|inventory\/machines\.json$)/;

export const runUpgradedAgent: AgentMain = async (ports, life) => {
  const { store } = ports;
  // A passing write cannot get a fault.
  if ((await store.list('runs')).length === 0) for (const [path, text] of oldFiles) await store.write(path, text, 'passing');
  await ignoreDiskFullError(upgradeInstallation(ports).then(() => undefined));
  const isComplete = (await store.read('format')) !== undefined;
  for (const [path, text] of oldFiles.filter(([name]) => convertedPattern.test(name))) {
    const [original, current] = [await store.read(`before-upgrade/${path}`), await store.read(path)];
    assert.equal(original ?? current, text, `the original of ${path} is lost`);
    if (isComplete) assert.notEqual(current, text, `${path} was left unconverted`);
  }
  return runProxrollAgent({ ...ports, store: withUpgradedState(store) }, life);
};
