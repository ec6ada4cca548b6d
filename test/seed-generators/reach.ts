/** Finds the config keys, operator actions, step kinds and pause codes that a set of seeds never reaches. */
import { z } from 'zod';
import { configSchema } from '../../src/config/schema.ts';
import { pauseCodes } from '../../src/model/run/pause.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import type { ScenarioResult } from '../../sim/scenario/runner.ts';
import { listJsonSchemaKeys, listScenarioKeys } from './scenario-keys.ts';

const categories = ['config keys', 'operator actions', 'step kinds', 'pause codes'] as const;

/** Names by category. Config keys are written as in `hooks.*.for` and `hooks.*.for=nodes`. */
export type Reach = Readonly<Record<(typeof categories)[number], readonly string[]>>;

let cachedUniverse: Reach | undefined;

/** Lists everything that a seed could reach, according to the schemas and the step tables. */
export function listReachable(): Reach {
  const { nodes, later } = patchRunStages;
  cachedUniverse ??= {
    'config keys': listJsonSchemaKeys(z.toJSONSchema(configSchema, { io: 'input' })),
    'operator actions': listScenarioKeys().keys.flatMap((key) => /^do\[\]\.person=(.+)$/.exec(key)?.[1] ?? []),
    'step kinds': [...Object.keys(nodes.steps), ...later.flatMap(({ name, steps }) => Object.keys(steps).map((step) => `${name}:${step}`))],
    'pause codes': pauseCodes,
  };
  return cachedUniverse;
}

/** A step counts once it has started, and a configuration once a process has read it. */
export function listReached({ history: { journal, processes }, operatorActions }: ScenarioResult): Reach {
  const events = journal.map(({ event }) => event);
  const started = new Set(events.flatMap((event) => (event.type === 'step.started' ? [event.step] : [])));
  const steps = events.flatMap((event) => (event.type === 'steps.planned' ? event.steps : []));
  return {
    'config keys': [...new Set([...new Set(processes.map(({ config }) => config))].flatMap(listUsedConfigKeys))],
    'operator actions': operatorActions,
    'step kinds': [...new Set(steps.filter(({ id }) => started.has(id)).map(({ kind }) => kind))],
    'pause codes': [...new Set(events.flatMap((event) => (event.type === 'run.paused' ? [event.code] : [])))],
  };
}

/** A key is used only if the configuration sets it. One of its fixed values is also used if it applies as the default. */
export function listUsedConfigKeys(config: Readonly<Record<string, unknown>>): readonly string[] {
  const [written, effective] = [listPaths(config, ''), listPaths(configSchema.parse(config), '')];
  return listReachable()['config keys'].filter((key) => {
    const pattern = new RegExp(`^${key.replaceAll(/[.[\]+?()|]/g, '\\$&').replaceAll('*', '[^.=[]+')}$`);
    return [...written, ...(key.includes('=') ? effective : [])].some((path) => pattern.test(path));
  });
}

function listPaths(value: unknown, path: string): readonly string[] {
  if (Array.isArray(value)) return [path, ...value.flatMap((item) => listPaths(item, `${path}[]`))];
  if (typeof value !== 'object' || value === null) return [path, `${path}=${String(value)}`];
  // A name that the user chooses, such as an address, may contain dots.
  const child = (name: string): string => `${path}${path === '' ? '' : '.'}${name.replaceAll('.', '_')}`;
  return [path, ...Object.entries(value).flatMap(([name, item]) => listPaths(item, child(name)))];
}

export function formatReachReport(reached: readonly Reach[]): string {
  return categories
    .map((category) => {
      const all = listReachable()[category];
      const seen = new Set(reached.flatMap((reach) => reach[category]));
      const missed = all.filter((name) => !seen.has(name));
      // The keys and values below a key that is never set are implied.
      const shown = missed.filter((name) => !missed.some((outer) => ['.', '=', '['].some((mark) => name.startsWith(`${outer}${mark}`))));
      const heading = `${category}: ${all.length - missed.length} of ${all.length} reached${missed.length === 0 ? '' : '; never:'}`;
      return [heading, ...shown.map((name) => `  ${name}`)].map((line) => `${line}\n`).join('');
    })
    .join('');
}
