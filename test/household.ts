/**
 * A service that looks after a whole household: nodes, guests from inside, a backup server, a NAS, devices of a network, a certificate and an
 * exporter. Run in the tree of a release it prints what a whole run leaves in the state folder (`test/released/`):
 * `node --import tsx test/household.ts`.
 */
import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { stringify } from 'yaml';
import type { SecretSourceAccess } from '../src/config/secrets.ts';
import { simulatedUnifiKey } from '../sim/services/unifi-controller.ts';
import { parseScenario } from '../sim/scenario/scenario.ts';
import { SimulatedProgram } from './cli/simulated-program.ts';

export async function household(): Promise<SimulatedProgram> {
  const { world, ownNode, config } = parseScenario(readFileSync(new URL('household.yaml', import.meta.url), 'utf8'), 'household.yaml');
  const places: SecretSourceAccess = {
    env: () => simulatedUnifiKey,
    credentialsFolder: undefined,
    run: () => Promise.reject(new Error('no programs here')),
    read: () => Promise.reject(new Error('no files here')),
  };
  return SimulatedProgram.make({ world, ownNode, config: stringify(config), places });
}

async function printStateFolder(): Promise<void> {
  const service = await household();
  await service.calls(['plan']);
  await service.runs();
  const kept = [...service.disk.files].filter(([path]) => !/\/report\.\w+$/.test(path)).sort();
  process.stdout.write(`${JSON.stringify(Object.fromEntries(kept), null, 1)}\n`);
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) await printStateFolder();
