/** Exporters as far as the plan of a real cluster knows them. Where they listen, and who asks them, only the real machines tell. */
import { listConfiguredMachines } from '../../../src/config/machine-settings.ts';
import type { Config } from '../../../src/config/schema.ts';
import { exporterNames, getExporterPackageName } from '../../../src/model/packages/exporter.ts';
import { nodeUpToDateReason, type Plan } from '../../../src/model/plan/plan.ts';
import type { OsSpec, WorldSpec } from '../../world/spec.ts';

/** Without those that are left alone, and without what a twin cannot have. */
export function omitSkippedExporters(config: Config, plan: Plan): Config {
  const kept = exporterNames.flatMap((kind) => {
    const on = (config.exporters[kind]?.on ?? []).filter((word) => getExporterPlanStatus(kind, `${word}`, plan, config) !== 'left');
    return on.length === 0 ? [] : [[kind, { on }] as const];
  });
  return { ...config, exporters: Object.fromEntries(kept), prometheus: 'none' };
}

/** Those that need nothing are there already. */
export function addExportersToWorld(world: WorldSpec, plan: Plan, config: Config): WorldSpec {
  const there = (word: string): Pick<OsSpec, 'installed'> => {
    const kinds = exporterNames.filter(
      (kind) =>
        config.exporters[kind]?.on.some((one) => `${one}` === word) === true &&
        getExporterPlanStatus(kind, word, plan, config) === 'settled',
    );
    return { installed: Object.fromEntries(kinds.map((kind) => [getExporterPackageName(kind), '1'])) };
  };
  const added = <S extends Pick<OsSpec, 'installed'>>(spec: S, ...words: readonly string[]): S => {
    const installed = Object.assign({}, ...words.map((word) => there(word).installed)) as NonNullable<OsSpec['installed']>;
    return Object.keys(installed).length === 0 ? spec : { ...spec, installed: { ...spec.installed, ...installed } };
  };
  const nodes = Object.entries(world.nodes).map(([name, spec]) => [name, added(spec, name)]);
  const guests = Object.entries(world.guests ?? {}).map(([vmid, spec]) => {
    const names = listConfiguredMachines(config).flatMap(([name, machine]) => (`${machine.vmid ?? ''}` === vmid ? [name] : []));
    return [vmid, spec.inside === undefined ? spec : { ...spec, inside: added(spec.inside, vmid, ...names) }];
  });
  const machines = Object.entries(world.machines ?? {}).map(([host, spec]) => [host, added(spec, spec.name ?? host)]);
  return {
    ...world,
    nodes: Object.fromEntries(nodes) as WorldSpec['nodes'],
    ...(world.guests === undefined ? {} : { guests: Object.fromEntries(guests) as NonNullable<WorldSpec['guests']> }),
    ...(world.machines === undefined ? {} : { machines: Object.fromEntries(machines) as NonNullable<WorldSpec['machines']> }),
  };
}

/** @param word as `on` says it */
function getExporterPlanStatus(kind: string, word: string, { machines = [], left }: Plan, config: Config): 'planned' | 'settled' | 'left' {
  const said = listConfiguredMachines(config).find(([name]) => name === word)?.[1];
  const vmid = said?.vmid ?? (/^\d+$/.test(word) ? word : undefined);
  const isIt = (title: string): boolean =>
    title === `${kind} exporter on ${word}` || (vmid !== undefined && new RegExp(`^${kind} exporter on (vm|ct) ${vmid} `).test(title));
  if (machines.some(({ node }) => isIt(node))) return 'planned';
  return left.some(({ subject, why }) => why === nodeUpToDateReason && isIt(subject)) ? 'settled' : 'left';
}
