/** Copies the exporters in a real cluster's plan. The plan does not reveal who scrapes them. */
import { listConfiguredMachines } from '../../../src/config/machine-settings.ts';
import type { Config } from '../../../src/config/schema.ts';
import { exporterNames, getExporterPackageName } from '../../../src/model/packages/exporter.ts';
import { isSkippedAsUpToDate, type Plan } from '../../../src/model/plan/plan.ts';
import { getStepKindWithoutStage } from '../../../src/model/plan/step.ts';
import type { OsSpec, WorldSpec } from '../../world/spec.ts';

/** Marks the exporters that the plan does not install as installed. */
export function addExportersToWorld(world: WorldSpec, plan: Plan, config: Config): WorldSpec {
  const getInstalled = (target: string): Pick<OsSpec, 'installed'> => {
    const kinds = exporterNames.filter(
      (kind) =>
        config.exporters[kind]?.on.some((item) => `${item}` === target) === true &&
        getExporterPlanStatus(kind, target, plan, config) === 'installed',
    );
    return { installed: Object.fromEntries(kinds.map((kind) => [getExporterPackageName(kind), '1'])) };
  };
  const added = <S extends Pick<OsSpec, 'installed'>>(spec: S, ...targets: readonly string[]): S => {
    const installed = Object.assign({}, ...targets.map((target) => getInstalled(target).installed)) as NonNullable<OsSpec['installed']>;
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

/**
 * Returns what the plan shows about one exporter's package.
 *
 * @param target An entry of the exporter's `on` list.
 */
function getExporterPlanStatus(
  kind: string,
  target: string,
  { machines = [], skippedMachines }: Plan,
  config: Config,
): 'installed' | 'absent' {
  const machine = listConfiguredMachines(config).find(([name]) => name === target)?.[1];
  const vmid = machine?.vmid ?? (/^\d+$/.test(target) ? target : undefined);
  const matchesTitle = (title: string): boolean =>
    title === `${kind} exporter on ${target}` || (vmid !== undefined && new RegExp(`^${kind} exporter on (vm|ct) ${vmid} `).test(title));
  const steps = machines.find(({ machine }) => matchesTitle(machine))?.steps;
  if (steps !== undefined) return steps.some((step) => getStepKindWithoutStage(step.kind) === 'install') ? 'absent' : 'installed';
  return skippedMachines.some((skipped) => isSkippedAsUpToDate(skipped) && matchesTitle(skipped.subject)) ? 'installed' : 'absent';
}
