/** Produces the files that a release stores for an approval: `approved.json` and the plan that it refers to. */
import { stringify } from 'yaml';
import { convertConfigValue } from '../../src/upgrade/config-text.ts';
import { simulatedUnifiKey } from '../../sim/services/unifi-controller.ts';
import { parseScenario, type Scenario } from '../../sim/scenario/scenario.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

/** Creates the cluster of a scenario, with a timer that only runs approved plans. */
export function createTimerService(scenarioYaml: string, edit = (config: Scenario['config']) => config): Promise<SimulatedProgram> {
  const { world, ownNode, config } = parseScenario(scenarioYaml, 'approval.yaml', convertConfigValue);
  return SimulatedProgram.make({
    world,
    ownNode,
    config: stringify({ ...edit(config), timer: 'approved-plans' }),
    places: {
      env: () => simulatedUnifiKey,
      credentialsFolder: undefined,
      run: () => Promise.reject(new Error('no programs here')),
      read: () => Promise.reject(new Error('no files here')),
    },
  });
}

/** Runs `proxroll approve` and returns the files of the state folder by path. */
export async function storeApproval(scenarioYaml: string): Promise<Readonly<Record<string, string>>> {
  const service = await createTimerService(scenarioYaml);
  service.caller = 'alice';
  const { err } = await service.calls(['approve', '--yes']);
  if (!service.disk.files.has('approved.json')) throw new Error(`no plan was approved: ${err}`);
  return Object.fromEntries([...service.disk.files].sort());
}
