/** Runs a single check against a table of cluster states. All tests of checks use this format. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../../../src/config/load.ts';
import type { Config } from '../../../../src/config/schema.ts';
import type { Finding, FindingSeverity } from '../../../../src/model/run/finding.ts';
import type { TemporaryChange } from '../../../../src/model/run/temporary-change.ts';
import type { HostFacts, NodeFacts } from '../../../../src/model/cluster/node.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import { runPreflightChecks, type PreflightScope, type CheckName } from '../../../../src/stages/pve/preflight-checks/preflight.ts';
import { config, node, packageSet, clusterState } from '../../../builders/cluster.ts';
import { knownValue } from '../../../../src/model/query-result.ts';

export interface CheckInput {
  readonly cluster: ClusterState;
  readonly config?: Config;
  readonly scope?: PreflightScope;
}

/** Returns the findings of one check, in order. */
export function runCheck(
  word: CheckName,
  { cluster: seen, config: wanted = config(), scope = { when: 'start' } }: CheckInput,
): readonly Finding[] {
  return runPreflightChecks(seen, wanted, scope).filter((finding) => finding.check === word);
}

/** A case has a title, the input, and the expected result: no finding, or one finding with this severity and matching texts. */
export type CheckCase = readonly [
  obligation: string,
  asked: CheckInput,
  expected: 'nothing' | readonly [severity: FindingSeverity, ...texts: RegExp[]],
];

/** Declares one test for each row. */
export function testCheck(word: CheckName, rows: readonly CheckCase[]): void {
  for (const [obligation, asked, expected] of rows)
    test(`${word}: ${obligation}`, () => {
      const found = runCheck(word, asked);
      if (expected === 'nothing') return void assert.deepEqual(found, []);
      const [severity, ...texts] = expected;
      const [first, ...more] = found;
      assert.ok(first !== undefined, 'it says nothing');
      assert.deepEqual(more, [], 'it says more than one thing');
      assert.equal(first.severity, severity);
      const text = `${first.headline} | ${first.evidence} | ${first.advice}`;
      for (const expectedText of texts) assert.match(text, expectedText);
      assert.deepEqual(refusedAdvice(first), [], 'its advice is refused by the configuration');
      return undefined;
    });
}

/** Returns the validation errors for the configuration lines that a finding suggests. */
function refusedAdvice({ headline, advice, fixes = [] }: Finding): readonly string[] {
  const inlineSettings = `${headline} ${advice}`.match(/\b[a-z]+_?[a-z]*\.[\w.-]+: [\w-]+/g) ?? [];
  return [...inlineSettings, ...fixes.flatMap(({ lines = [] }) => lines)].flatMap((line) => {
    const loaded = parseConfigText(`${line}\n`, 'pasted');
    return 'problems' in loaded ? loaded.problems.map((problem) => problem.what) : [];
  });
}

/** Builds three nodes, one of which has different facts. All have a kernel update pending, so each will be drained and rebooted. */
export function buildThreeNodes(name = 'pve2', facts: Partial<HostFacts> = {}, differs: Partial<NodeFacts> = {}): readonly NodeFacts[] {
  return ['pve1', 'pve2', 'pve3'].map((each) =>
    node(each, each === name ? { ...differs, facts: { pending: kernelPending, ...facts } } : { facts: { pending: kernelPending } }),
  );
}

export const kernelPending = knownValue(packageSet('proxmox-kernel-6.14.11-1-pve-signed'));

/** Builds a cluster in which one node has these facts. */
export function clusterWithNodeFacts(facts: Partial<HostFacts>, name = 'pve2'): CheckInput {
  return { cluster: clusterState({ nodes: buildThreeNodes(name, facts) }) };
}

/** Builds the scope for one node's turn, with these temporary changes in place. */
export function beforeNodeScope(nodeName: string, ...temporaryChanges: readonly TemporaryChange[]): PreflightScope {
  return { when: 'before-node', node: nodeName, run: 'r1', temporaryChanges };
}

/** This is the cluster lock while the run under test holds it. */
export const ourLock = knownValue({ node: 'pve1', run: 'r1', bootId: 'b1', sinceMs: Date.UTC(2025, 8, 22, 9) });
