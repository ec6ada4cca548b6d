/** The clusters on which the agreement properties are checked: the reference sites and random worlds. */
import { stringify } from 'yaml';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram, type SimulatedProgramOptions } from '../cli/simulated-program.ts';
import { drawCanaries } from '../seed-bad-updates.ts';
import { drawUpgradedCanaryNode } from '../seed-canaries.ts';
import { generateSeedWorld } from '../seed-world.ts';
import { drawShutdownFallback } from '../seed-shutdown-fallback.ts';
import { drawHaServiceUpdate } from '../seed-ha-updates.ts';
import { drawMixedVersions } from '../seed-proxmox.ts';

export interface TestCluster {
  readonly name: string;
  readonly world: WorldSpec;
  readonly ownNode: string;
  /** The text of the configuration file. */
  readonly config: string;
}

/** Returns the world and the settings of a seed, without its faults. */
export function generateRandomCluster(seed: number): TestCluster {
  const drawn = drawUpgradedCanaryNode(seed, drawCanaries(seed, drawHaServiceUpdate(seed, generateSeedWorld(seed))));
  const { world, ownNode, config } = drawShutdownFallback(seed, drawMixedVersions(seed, drawn));
  return { name: `seed ${seed}`, world, ownNode, config: stringify(config, { lineWidth: 0, aliasDuplicateObjects: false }) };
}

/** Installs the whole program on a new simulation of the cluster. */
export function openCluster(
  { world, ownNode, config }: TestCluster,
  options: Partial<SimulatedProgramOptions> = {},
): Promise<SimulatedProgram> {
  const mail = { send: () => Promise.resolve(), probe: () => Promise.resolve() };
  return SimulatedProgram.make({ world, ownNode, config, mail, ...options });
}
