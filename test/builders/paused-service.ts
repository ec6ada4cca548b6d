/**
 * A simulated installation with one finished run and one paused run. `node --import tsx test/builders/paused-service.ts` prints its state folder,
 * which `test/released/` records per release.
 */
import { pathToFileURL } from 'node:url';
import { presetWorlds } from '../../sim/world/presets.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

export async function createServiceWithPausedRun(): Promise<SimulatedProgram> {
  const service = await SimulatedProgram.make({
    world: presetWorlds['five-nodes'] ?? { nodes: {} },
    ownNode: 'pve1',
    config: 'guests: { policy: { "111": shutdown } }\n',
  });
  await service.calls(['plan']);
  await service.runs(['run', '--service', '--node', 'pve3']);
  await service.calls(['plan']);
  service.world.node('pve4').nextBoot = { kernelError: 'ata3.00: failed command: READ FPDMA QUEUED' };
  await service.runs();
  return service;
}

/** Reports are omitted, because they can be regenerated at any time. */
export function readStateFolder({ disk }: SimulatedProgram): Readonly<Record<string, string>> {
  return Object.fromEntries([...disk.files].filter(([path]) => !/\/report\.\w+$/.test(path)).sort());
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  process.stdout.write(`${JSON.stringify(readStateFolder(await createServiceWithPausedRun()), null, 1)}\n`);
