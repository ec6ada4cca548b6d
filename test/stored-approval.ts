/** An approval for the timer as a release stores it: `approved.json` and the plan that it names. */
import { stringify } from 'yaml';
import { simulatedKey } from '../sim/controllers.ts';
import { readScenario } from '../sim/scenario.ts';
import { AService } from './cli/a-service.ts';

/** Creates the cluster of a scenario, with a timer that only runs approved plans. */
export function createTimerService(scenarioYaml: string): Promise<AService> {
  const { world, ownNode, config } = readScenario(scenarioYaml, 'approval.yaml');
  return AService.make({
    world,
    ownNode,
    config: stringify({ ...config, timer: 'approved-plans' }),
    places: {
      env: () => simulatedKey,
      credentialsFolder: undefined,
      run: () => Promise.reject(new Error('no programs here')),
      read: () => Promise.reject(new Error('no files here')),
    },
  });
}

/** @returns the files of the state folder after `proxroll approve`, by path */
export async function storeApproval(scenarioYaml: string): Promise<Readonly<Record<string, string>>> {
  const service = await createTimerService(scenarioYaml);
  service.caller = 'alice';
  const { err } = await service.calls(['approve', '--yes']);
  if (!service.disk.files.has('approved.json')) throw new Error(`no plan was approved: ${err}`);
  return Object.fromEntries([...service.disk.files].sort());
}
