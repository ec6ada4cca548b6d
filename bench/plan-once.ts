/** Checks and plans a large cluster once, in a separate process so that its memory can be measured. The arguments are NODES and GUESTS. */
import { runPreflightChecks } from '../src/stages/pve/preflight-checks/preflight.ts';
import { buildClusterPlan } from '../src/stages/pve/plan/plan.ts';
import { config } from '../test/builders/cluster.ts';
import { buildLargeClusterState } from './large-cluster.ts';

const [nodes = 4, guests = 20] = process.argv.slice(2).map(Number);
const state = buildLargeClusterState({ nodes, guests });
runPreflightChecks(state, config(), { when: 'start', run: 'bench' });
buildClusterPlan(state, config(), []);
