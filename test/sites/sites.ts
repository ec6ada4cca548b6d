/** The reference sites: clusters as their owners would have them, each with its owner's configuration. */
import { readFileSync } from 'node:fs';
import { parseWorldFile } from '../../sim/scenario/yaml/parse-world.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';

/** A whole run on each of these takes seconds. */
export const smallSiteNames = ['single-node', 'home-cluster', 'two-nodes', 'office'] as const;
export const siteNames = [...smallSiteNames, 'ceph-cluster'] as const;
export type SiteName = (typeof siteNames)[number];

export interface Site {
  readonly name: SiteName;
  readonly world: WorldSpec;
  readonly ownNode: string;
  /** The text of the configuration file. */
  readonly config: string;
}

export function readSite(name: SiteName): Site {
  const read = (file: string): string => readFileSync(new URL(`${name}/${file}`, import.meta.url), 'utf8');
  return { name, world: parseWorldFile(read('world.yaml'), `test/sites/${name}/world.yaml`), ownNode: 'pve1', config: read('config.yaml') };
}
