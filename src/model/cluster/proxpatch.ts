/** Describes what a node has of ProxPatch, another tool that patches and reboots the nodes of a cluster. */
import type { QueryResult } from '../query-result.ts';

export interface ProxpatchFacts {
  /** `enabled` means that the service is stopped but starts at boot. `off` means that it is disabled or not installed. */
  readonly service: 'active' | 'enabled' | 'off';
  /** This is missing if the node has no configuration file for ProxPatch. */
  readonly config?: QueryResult<ProxpatchConfig>;
}

export interface ProxpatchConfig {
  readonly path: string;
  /** The SSH user, if it is not root. */
  readonly user?: string;
  readonly deactivateProxlb: boolean;
  /** ProxPatch neither patches these nodes nor migrates guests to them. */
  readonly excludedNodes: readonly string[];
}
