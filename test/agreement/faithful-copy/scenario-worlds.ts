/** Compares the worlds of the scenarios with their copies, without running them. These worlds hold many unusual facts. */
import { readdirSync, readFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { planSimulatedCluster } from '../../../sim/rehearsal/compare-plans.ts';
import { prepareClusterRehearsal } from '../../../sim/rehearsal/rehearse.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { parseConfigText } from '../../../src/config/load.ts';
import type { TestCluster } from '../clusters.ts';
import { listDisagreements } from './compare.ts';

const scenarioFolder = new URL('../../scenarios/', import.meta.url);

export function listScenarioNames(): readonly string[] {
  return readdirSync(scenarioFolder).sort();
}

export function readScenarioCluster(name: string): TestCluster {
  const { world, ownNode, config } = parseScenario(readFileSync(new URL(`${name}/scenario.yaml`, scenarioFolder), 'utf8'), name);
  return { name, world, ownNode, config: stringify(config, { lineWidth: 0, aliasDuplicateObjects: false }) };
}

export interface CopyComparison {
  readonly disagreements: readonly string[];
  /** What the rehearsal itself says about the differences. */
  readonly declared: readonly string[];
  readonly isBlocked: boolean;
}

export async function compareWithCopy(cluster: TestCluster): Promise<CopyComparison> {
  const loaded = parseConfigText(cluster.config, cluster.name);
  if (!('config' in loaded)) throw new Error(`the configuration of ${cluster.name} is invalid: ${JSON.stringify(loaded)}`);
  const real = await planSimulatedCluster(cluster, loaded.config);
  const copy = await prepareClusterRehearsal(real, loaded.config, 0);
  return {
    disagreements: listDisagreements(real, copy),
    declared: copy.differences,
    isBlocked: real.findings.some(({ check, severity }) => check !== 'window' && (severity === 'blocker' || severity === 'unknown')),
  };
}

/** A blocked rehearsal shows the findings and the plan of the cluster itself, so its copy may differ. */
export function listUndeclaredDifferences({ disagreements, declared, isBlocked }: CopyComparison): readonly string[] {
  return isBlocked || declared.length > 0 ? [] : disagreements;
}
