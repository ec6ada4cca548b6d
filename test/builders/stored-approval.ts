/** Produces the files that a release stores for an approval: `approved.json` and the plan that it refers to. */
import { parse, stringify } from 'yaml';
import { simulatedUnifiKey } from '../../sim/services/unifi-controller.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

/** Creates the cluster of a scenario, with a timer that only runs approved plans. */
export function createTimerService(scenarioYaml: string): Promise<SimulatedProgram> {
  const { world, ownNode, config } = parseScenario(scenarioYaml, 'approval.yaml');
  return SimulatedProgram.make({
    world,
    ownNode,
    config: stringify({ ...config, timer: 'approved-plans' }),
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

/** Takes the changelog's step for an owner who wants the plans of 0.10.0 and earlier, in which a snapshot was not the default. */
export function keepOldSnapshotDefaults(service: SimulatedProgram): SimulatedProgram {
  type Entries = Record<string, string | { readonly vmid?: number }>;
  const config = parse(service.config) as { guests: { patch: Entries }; machines?: Entries };
  for (const [key, entry] of Object.entries(config.guests.patch))
    config.guests.patch[key] = { snapshot: false, ...(typeof entry === 'string' ? { name: entry } : entry) } as object;
  for (const entry of Object.values(config.machines ?? {}))
    if (typeof entry === 'object' && entry.vmid !== undefined) Object.assign(entry, { snapshot: false });
  service.config = stringify({ keep_snapshot_days: 0, ...config });
  return service;
}
