/** A simulated cluster whose node pve2 runs a bad kernel, and still has the good one before it. */
import { parseScenario } from '../../../../sim/scenario/scenario.ts';
import type { WorldSpec } from '../../../../sim/world/spec.ts';

export const [oldest, good, bad, fixed] = ['6.14.8-2-pve', '6.14.11-4-pve', '6.17.4-2-pve', '6.17.4-3-pve'];

/**
 * @param pve2 The keys of a scenario's node.
 * @param keys Other keys of a scenario.
 */
export function buildBadKernelWorld(pve2: object = {}, keys: object = {}): WorldSpec {
  const nodes = { pve2: { kernel: bad, kernels: [good, oldest], ...pve2 } };
  const scenario = { intent: 'It must run', world: 'three-nodes', due: [], nodes, ...keys, expect: { run: 'finished' } };
  return parseScenario(JSON.stringify(scenario), 'scenario.yaml').world;
}
