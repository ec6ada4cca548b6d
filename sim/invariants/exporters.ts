/** Checks that every exporter reported as done runs with its configured settings, and that those that ran before are still running. */
import { exporterNames, getExporterPackageName } from '../../src/model/packages/exporter.ts';
import { isExporterConfigLoaded, getSimExporterState } from '../services/exporters.ts';
import type { SimNode } from '../hosts/node.ts';
import type { World } from '../world/world.ts';

/** This matches titles such as `node exporter on nas`. */
const exporterTitlePattern = new RegExp(`^(${exporterNames.join('|')}) exporter on `);

export function isExporterTitle(title: string): boolean {
  return exporterTitlePattern.test(title);
}

/**
 * Returns the first exporter whose state contradicts the final report.
 *
 * @param damaged The titles that the run reports as failed or unhealthy.
 */
export function checkExportersReported(world: World, done: readonly string[], damaged: readonly string[]): string | undefined {
  for (const [title, machine] of [...world.nodes.map(withTitle), ...world.allMachines.map(withTitle)]) {
    if (!machine.alive || machine.power !== 'up') continue;
    for (const kind of exporterNames) {
      const name = `${kind} exporter on ${title}`;
      const runs = getSimExporterState(machine, kind) === 'running';
      if (done.includes(name) && !(runs && isExporterConfigLoaded(machine, kind)))
        return `${name} is reported as done, but is not running with its configured settings`;
      const ranBefore = (machine.spec.installed?.[getExporterPackageName(kind)] ?? '') !== '';
      if (ranBefore && !runs && !damaged.includes(name)) return `${name} was running before the run and is now down`;
    }
  }
  return undefined;
}

function withTitle(machine: SimNode): readonly [string, SimNode] {
  return [machine.name, machine];
}
