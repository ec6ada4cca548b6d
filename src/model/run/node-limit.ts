/** The work on nodes that a run of the timer leaves out because of an obstacle, so that it can do the rest. */
import type { FailedDrain } from '../records/failed-drain.ts';
import { formatList } from '../text/format.ts';
import type { Finding } from './finding.ts';
import type { RichText } from '../text/rich-text.ts';

export interface NodeLimit {
  readonly nodes: readonly string[];
  /**
   * - `reboot`: the node is neither drained nor rebooted. It is upgraded if its packages need no drain.
   * - `node`: the node is left alone.
   * - `all`: the obstacle stops all node work, and the run is judged like one that patches only guests and other machines.
   */
  readonly skips: 'reboot' | 'node' | 'all';
  /** True if only the node's own boot is at risk. Despite `reboot`, it is then drained for the packages that need that. */
  readonly allowsDrain?: true;
  readonly headline: string;
  readonly evidence: string;
  readonly advice: RichText;
  /** The parts of `headline`, if there are several obstacles. */
  readonly headlines?: readonly string[];
  /** The parts of `evidence`, if it has several. */
  readonly symptoms?: readonly string[];
  /** The checks that have found the obstacle. It is missing if only a step has shown it. */
  readonly checks?: readonly string[];
  /** True if the node waits for a regular start, because the obstacle is part of the set-up, or a retry would interrupt other guests. */
  readonly isLasting?: true;
  /** A retry before this time would leave the node out again. */
  readonly notBeforeMs?: number;
  /** The guests that did not leave, if the run has tried to drain the node. */
  readonly stuckGuests?: FailedDrain['guests'];
}

interface WithNodeLimits {
  /** A later limit of a node is stricter than an earlier one. */
  readonly nodeLimits?: readonly NodeLimit[];
}

export function findNodeLimit({ nodeLimits = [] }: WithNodeLimits, node: string): NodeLimit | undefined {
  return nodeLimits.filter(({ nodes }) => nodes.includes(node)).at(-1);
}

export function isNodeLeftAlone(limits: WithNodeLimits, node: string): boolean {
  return (findNodeLimit(limits, node)?.skips ?? 'reboot') !== 'reboot';
}

export function isDrainSkipped(limit: NodeLimit | undefined): limit is NodeLimit {
  return limit !== undefined && limit.allowsDrain !== true;
}

export function describeObstacle({ headline, evidence }: Pick<NodeLimit, 'headline' | 'evidence'>): string {
  return evidence === '' ? headline : `${headline} (${evidence})`;
}

export function describeNodeLimit({ nodes, skips, allowsDrain, headline }: NodeLimit): string {
  const reboot = `the ${allowsDrain === true ? 'reboot' : 'drain and reboot'} of ${formatList(nodes)}`;
  const what = { reboot, node: formatList(nodes), all: 'all nodes' }[skips];
  return `the timer skips ${what}: ${headline}`;
}

export function toNodeLimitFinding(limit: NodeLimit): Finding {
  const { nodes, skips, evidence, advice } = limit;
  const subject = skips === 'all' ? 'cluster' : formatList(nodes);
  return { check: 'skipped-work', severity: 'warning', subject, headline: describeNodeLimit(limit), evidence, advice };
}
