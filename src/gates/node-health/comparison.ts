/** What the comparisons of all areas are given, and what they return. */
import type { Config } from '../../config/schema.ts';
import type { NodeHealthArea, NodeHealthMoment, NodeObservation, NodeProblem } from '../../model/cluster/node-health.ts';
import type { NodeHealthBaseline } from '../../model/plan/step.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { TemporaryChange } from '../../model/run/temporary-change.ts';

export interface NodeHealthQuestion {
  readonly node: string;
  readonly moment: NodeHealthMoment;
  readonly baseline: NodeHealthBaseline;
  readonly observed: NodeObservation;
  readonly config: Pick<Config, 'kernel_errors' | 'unchecked_storage'>;
  /** False if the node was upgraded without a reboot. */
  readonly mayHaveRebooted: boolean;
  /** The online nodes that do not have the update. What they have lost too is not its damage. */
  readonly unchangedNodes?: readonly UnchangedNode[];
  /** What the current run has changed on purpose. */
  readonly temporaryChanges?: readonly TemporaryChange[];
  /** The guests that are stopped with the run's knowledge. One of them may serve a storage or route to the time servers. */
  readonly hasStoppedGuests?: boolean;
  /** Such a node, or one of its guests, may serve a storage. */
  readonly isOtherNodeOffline?: boolean;
  /** True at the end of a run, when no further node depends on the answer. */
  readonly isRunEnding?: boolean;
  readonly acceptedIds?: readonly string[] | undefined;
  readonly acceptedKernelErrors?: readonly string[] | undefined;
}

export interface UnchangedNode {
  readonly name: string;
  /** It is missing if the links were not read. */
  readonly corosyncLinks?: readonly string[] | undefined;
  readonly kernelErrors?: readonly string[];
}

/** A difference without a weight is a problem. */
export interface Difference extends NodeProblem {
  readonly weight?: 'warning' | 'accepted';
}

/** Returns whether the node has already passed the comparison that ends its turn. */
export function isVerified({ moment }: Pick<NodeHealthQuestion, 'moment'>): boolean {
  return moment === 'same-run' || moment === 'later-run';
}

export function warnIf(isOnlyWarning: boolean): Pick<Difference, 'weight'> {
  return isOnlyWarning ? { weight: 'warning' } : {};
}

export function compareReading<T>(
  area: NodeHealthArea,
  reading: QueryResult<T>,
  compare: (value: T) => readonly Omit<Difference, 'area'>[],
): readonly Difference[] {
  return reading.known
    ? compare(reading.value).map((difference) => ({ area, ...difference }))
    : [{ area, headline: reading.why, isUnknown: true }];
}
