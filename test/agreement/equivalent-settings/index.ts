/** Equivalent settings give the same plan and the same run, also when an upgrade fails or the run is interrupted. */
import type { TestCluster } from '../clusters.ts';
import { observeSpelling, type Observations } from './observe.ts';
import { spellings, type Spelling } from './spellings.ts';
import { drawTrial, type Trial } from './trial.ts';

const otherSpellings = Object.keys(spellings).slice(1) as readonly Spelling[];

export async function checkEquivalentSettings(cluster: TestCluster, seed: number): Promise<readonly string[]> {
  return (await compareSpellings(drawTrial(cluster, seed, 'any'), otherSpellings)).violations;
}

export interface SpellingComparison {
  /** What happened when the guests were selected by VMID. */
  readonly expected: Observations;
  readonly violations: readonly string[];
}

export async function compareSpellings(trial: Trial, selected: readonly Spelling[]): Promise<SpellingComparison> {
  const byVmid = spellings.vmid(trial);
  const expected = await observeSpelling(trial, byVmid, byVmid.config);
  const violations: string[] = [];
  for (const [index, spelling] of selected.entries()) {
    const next = selected[index + 1] ?? 'vmid';
    const observed = await observeSpelling(trial, spellings[spelling](trial), spellings[next](trial).config);
    const differences = listDifferences(expected, observed);
    if (differences.length > 0) violations.push(`${trial.description}; selected by ${spelling}: ${differences.slice(0, 3).join('; ')}`);
  }
  return { expected, violations };
}

/** Describes the first difference in each topic. */
function listDifferences(expected: Observations, observed: Observations): readonly string[] {
  return [...new Set([...expected.keys(), ...observed.keys()])].flatMap((topic) => {
    const [byVmid, other] = [expected.get(topic) ?? [], observed.get(topic) ?? []];
    const index = [...byVmid, undefined].findIndex((line, at) => line !== other[at]);
    return index === -1 ? [] : [`${topic}: ${other[index] ?? 'nothing'} instead of ${byVmid[index] ?? 'nothing'}`];
  });
}
