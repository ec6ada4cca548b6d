/**
 * What the program offers: commands, flags, config keys, exit codes, names of metrics, and the fields of what it prints as JSON. Run in the tree of a
 * release it prints that release's list (`test/released/`): `node --import tsx test/offered.ts`.
 */
import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { buildCliCommandTree, type CliCommandInfo } from '../docs/command-tree.ts';
import { Exit } from '../src/cli/exit-codes.ts';
import { listConfigKeys } from '../src/config/schema-keys.ts';
import { presetWorlds } from '../sim/world/presets.ts';
import { SimulatedProgram } from './cli/simulated-program.ts';
import { household } from './household.ts';

/** Each list sorted. */
export interface Offered {
  /** `plan --node <name>`, `history show <run>`. */
  readonly commands: readonly string[];
  readonly configKeys: readonly string[];
  readonly exitCodes: Readonly<Record<string, number>>;
  readonly metrics: readonly string[];
  /** By command: `plan.tracks[].node`. */
  readonly json: Readonly<Record<string, readonly string[]>>;
}

export async function offered(): Promise<Offered> {
  const { nodes, ...world } = presetWorlds['five-nodes'] ?? { nodes: {} };
  const service = await SimulatedProgram.make({
    // A report tells of lost time only where some was lost.
    world: { ...world, nodes: { ...nodes, pve3: { ...nodes['pve3'], shutdownMs: 10 * 60_000 } } },
    ownNode: 'pve1',
    config: 'guests: { by_vmid: { "111": shutdown } }\n',
  });
  const json: Record<string, readonly string[]> = {};
  const asks = async (asked: SimulatedProgram, ...commands: readonly string[]): Promise<void> => {
    for (const command of commands) {
      const { out, err } = await asked.calls([...command.split(' '), '--json']);
      if (out === '') throw new Error(`${command}: ${err}`);
      json[command] = [...new Set([...(json[command] ?? []), ...fieldsOf(JSON.parse(out))])].sort();
    }
  };
  await asks(service, 'check', 'plan', 'run --dry-run', 'why-not pve2', 'loans');
  await service.runs();
  await asks(service, 'status', 'report', 'history', 'history node pve2', 'history verify');
  const home = await household();
  await asks(home, 'check', 'plan', 'guests', 'devices');
  await home.runs();
  await asks(home, 'status', 'report', 'history');
  // A test holds the page against the program.
  const metrics = readFileSync(new URL('../docs/notifications.md', import.meta.url), 'utf8');
  return {
    commands: commandLines(buildCliCommandTree()).sort(),
    configKeys: listConfigKeys()
      .map(({ path }) => path.join('.'))
      .sort(),
    exitCodes: { ...Exit },
    metrics: [...new Set([...metrics.matchAll(/`(proxroll_\w+)`/g)].flatMap((match) => match[1] ?? []))].sort(),
    json,
  };
}

function commandLines({ path, arguments: words, options, commands }: CliCommandInfo): string[] {
  const named = (text: string) => `${path} ${text}`.trim();
  return [
    ...(path === '' ? [] : [path]),
    ...words.map(({ name, required }) => named(required ? `<${name}>` : `[${name}]`)),
    ...options.flatMap(({ names, value }) => names.map((name) => named(value === undefined ? name : `${name} ${value}`))),
    ...commands.flatMap(commandLines),
  ];
}

/** Names of machines, guests and storages are no fields. */
const someName = /^(pve\d|\d+$|.*\/)/;

function fieldsOf(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((one) => fieldsOf(one, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [path];
  return Object.entries(value).flatMap(([key, one]) => {
    const name = someName.test(key) ? '*' : key;
    return fieldsOf(one, path === '' ? name : `${path}.${name}`);
  });
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) process.stdout.write(`${JSON.stringify(await offered(), null, 1)}\n`);
