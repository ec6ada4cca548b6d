/**
 * Lists the public interface: commands, flags, config keys, exit codes, metric names and JSON fields. `node --import tsx test/compatibility/public-interface.ts`
 * prints the list, which `test/released/` records per release.
 */
import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { buildCliCommandTree, type CliCommandInfo } from '../../docgen/command-tree.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { oldKeys } from '../../src/config/old-spellings/keys.ts';
import { renamedMetrics, supersededCommands } from '../../src/config/old-spellings/names.ts';
import { listConfigKeys } from '../../src/config/schema-keys.ts';
import { presetWorlds } from '../../sim/world/presets.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { createAllStagesService } from '../builders/all-stages-service.ts';

/** Every list is sorted. */
export interface PublicInterface {
  /** For example, `plan --node <name>` or `history show <run>`. */
  readonly commands: readonly string[];
  readonly configKeys: readonly string[];
  readonly exitCodes: Readonly<Record<string, number>>;
  readonly metrics: readonly string[];
  /** The JSON field paths of each command, such as `plan.tracks[].node`. */
  readonly json: Readonly<Record<string, readonly string[]>>;
}

export async function collectPublicInterface(): Promise<PublicInterface> {
  const { nodes, ...world } = presetWorlds['five-nodes'] ?? { nodes: {} };
  const service = await SimulatedProgram.make({
    // One node shuts down slowly, because the report has fields for lost time only if time was lost.
    world: { ...world, nodes: { ...nodes, pve3: { ...nodes['pve3'], shutdownMs: 10 * 60_000 } } },
    ownNode: 'pve1',
    config: 'guests: { by_vmid: { "111": shutdown } }\n',
  });
  const json: Record<string, readonly string[]> = {};
  const collectJsonFields = async (program: SimulatedProgram, ...commands: readonly string[]): Promise<void> => {
    for (const command of commands) {
      const { out, err } = await program.calls([...command.split(' '), '--json']);
      if (out === '') throw new Error(`${command}: ${err}`);
      json[command] = [...new Set([...(json[command] ?? []), ...listFieldPaths(JSON.parse(out))])].sort();
    }
  };
  await collectJsonFields(service, 'check', 'plan', 'run --dry-run', 'why-not pve2', 'loans');
  await service.runs();
  await collectJsonFields(service, 'status', 'report', 'history', 'history node pve2', 'history verify');
  const home = await createAllStagesService();
  await collectJsonFields(home, 'check', 'plan', 'guests', 'devices');
  await home.runs();
  await collectJsonFields(home, 'status', 'report', 'history', 'history --since 2026-01-01', 'updates');
  const pve8World = presetWorlds['three-nodes-pve8'] ?? { nodes: {} };
  const release8 = await SimulatedProgram.make({ world: pve8World, ownNode: 'pve1', config: 'ssh_user: root' });
  await collectJsonFields(release8, 'check --release 9', 'drain pve2 --dry-run');
  // Another test verifies that this page lists the program's actual metrics.
  const metrics = readFileSync(new URL('../../docs/metrics.md', import.meta.url), 'utf8');
  return {
    commands: listCommandLines(buildCliCommandTree([...supersededCommands.keys()])).sort(),
    configKeys: [...listConfigKeys(), ...oldKeys].map(({ path }) => path.join('.')).sort(),
    exitCodes: { ...Exit },
    metrics: [
      ...new Set([...metrics.matchAll(/`(proxroll_\w+)`/g)].flatMap((match) => match[1] ?? []).concat([...renamedMetrics].flat())),
    ].sort(),
    json,
  };
}

function listCommandLines({ path, arguments: words, options, commands }: CliCommandInfo): string[] {
  const named = (text: string) => `${path} ${text}`.trim();
  return [
    ...(path === '' ? [] : [path]),
    ...words.map(({ name, required }) => named(required ? `<${name}>` : `[${name}]`)),
    ...options.flatMap(({ names, value }) => names.map((name) => named(value === undefined ? name : `${name} ${value}`))),
    ...commands.flatMap(listCommandLines),
  ];
}

/** Matches keys that are names of machines, guests or storages rather than field names. */
const dynamicKeyPattern = /^(pve\d|\d+$|.*\/)/;

function listFieldPaths(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((one) => listFieldPaths(one, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [path];
  return Object.entries(value).flatMap(([key, one]) => {
    const name = dynamicKeyPattern.test(key) ? '*' : key;
    return listFieldPaths(one, path === '' ? name : `${path}.${name}`);
  });
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  process.stdout.write(`${JSON.stringify(await collectPublicInterface(), null, 1)}\n`);
