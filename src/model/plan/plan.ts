/** What a run will do, and what it leaves out and why. Plain data: printed, compared, journaled. */
import type { PackageSet } from '../packages/package-set.ts';
import type { MachineStep, Step } from './step.ts';
import { isShutdownMethod, type EvacuationMethod } from '../guests/evacuation-method.ts';

export interface Plan {
  /** Of the snapshot it was made for. */
  readonly takenAtMs: number;
  /** The nodes in their order; the own node last. */
  readonly tracks: readonly NodePlan[];
  /** The machines of the later stages, in their order. */
  readonly machines?: readonly MachinePlan[];
  readonly left: readonly SkippedMachine[];
  /** Missing if no node is emptied or there is no other node. */
  readonly moves?: MigrationPlanSummary;
}

/** What is done to one node. Whether it reboots is decided again after its upgrade. */
export interface NodePlan {
  readonly node: string;
  readonly steps: readonly Step[];
  readonly set: PackageSet;
  /** Empty if no reboot is expected. */
  readonly rebootReasons: readonly string[];
  /** Whether guests leave it before its packages change. */
  readonly drained: boolean;
  readonly guests: readonly GuestEvacuation[];
  /** In an order in which each guest fits: first guests that make room on other nodes, then those of this node. Missing if no plan was found. */
  readonly out?: readonly PlannedMove[];
  /** Moves back once the node is healthy. */
  readonly back?: readonly PlannedMove[];
  /** Why it has this place in the order, if that is not obvious. */
  readonly note?: string;
}

export interface MachinePlan {
  readonly stage: string;
  readonly node: string;
  readonly steps: readonly MachineStep[];
  /** Machines with a lower number are done first; those without one come last. */
  readonly wave?: number;
  /** It is patched before its node, whose turn restarts it anyway. */
  readonly beforeNodes?: true;
  /** The check that follows its upgrade if the rest of its turn waits for its node. */
  readonly precheck?: MachineStep;
  /** The restart that is added to its turn if its upgrade asks for one; missing if one is planned or none is allowed. */
  readonly lateRestart?: MachineStep;
  /** Other machines need it, so none has its turn at the same time. */
  readonly alone?: true;
  /** What it gets, in words: `a new certificate`. */
  readonly gets: readonly string[];
  readonly set?: PackageSet;
  /** Why it has this place in the order, if that is not obvious. */
  readonly note?: string;
}

/** Guests that leave before the upgrade; some are shut down only right before the reboot. */
export function listGuestsLeavingBeforeUpgrade({ steps, guests }: Pick<NodePlan, 'steps' | 'guests'>): readonly GuestEvacuation[] {
  const isSpared = steps.some((step) => step.kind === 'drain' && step.sparesStopped === true);
  return isSpared ? guests.filter(({ way }) => !isShutdownMethod(way)) : guests;
}

export function isEmptyPlan({ tracks, machines = [] }: Plan): boolean {
  return tracks.length === 0 && machines.length === 0;
}

export interface GuestEvacuation {
  readonly vmid: number;
  readonly title: string;
  readonly way: EvacuationMethod;
  /** Missing in plans of 0.1.0. */
  readonly restarts?: true;
  readonly memoryBytes?: number;
}

/** The target is checked again right before the move, and another one is taken if it does not fit any more. */
export interface PlannedMove {
  readonly vmid: number;
  readonly title: string;
  readonly from: string;
  readonly to: string;
  readonly bytes: number;
}

/** Memory that the whole run moves, in bytes. */
export type MigrationPlanSummary =
  | {
      readonly kind: 'planned';
      readonly movedBytes: number;
      /** A lower bound for every plan. */
      readonly boundBytes: number;
      readonly without: GreedyPlacementResult;
      /** Nodes during whose reboot no other one (`also`) may fail: the memory that would be missing then. */
      readonly spare: readonly { readonly node: string; readonly also: string; readonly missingBytes: number }[];
    }
  /** No plan: `impossible` is proven; `not-found` means that not everything could be tried. */
  | {
      readonly kind: 'impossible' | 'not-found';
      readonly node: string;
      readonly missingBytes: number;
      /** Those without a place, if known. */
      readonly guests: readonly string[];
      /** The node to which the HA manager would still send the first of them: it counts services, not memory. */
      readonly sentTo?: string;
      readonly without: GreedyPlacementResult;
    };

/** For comparison: what moving each guest to the node with most free memory would move, and which guests (vmids) would have no place. */
export interface GreedyPlacementResult {
  readonly movedBytes: number;
  readonly stranded: readonly number[];
}

export interface SkippedMachine extends SkipReason {
  readonly subject: string;
  /** True if the machine is skipped because it needs nothing. Use {@link isUpToDate} to read it. */
  readonly upToDate?: true;
}

export interface SkipReason {
  readonly why: string;
  /** How to change that; missing if there is no need, and in plans of 0.1.0. */
  readonly lift?: string;
}

export const nodeUpToDateReason = 'nothing pending, no reboot due';
export const certificateValidReason = 'valid for long enough';

export const nothingPendingReason = { why: nodeUpToDateReason, upToDate: true } as const;
export const certificateNotDueReason = { why: certificateValidReason, upToDate: true } as const;

/** Plans and journals of 0.3.0 and earlier have no `upToDate` field, and always used one of these sentences. */
const legacyUpToDateReasons: readonly string[] = ['nothing pending, no reboot due', 'valid for long enough'];

/** Returns true if the machine was skipped because it needs nothing. The final report does not list such machines. */
export function isUpToDate(reason: Pick<SkippedMachine, 'why' | 'upToDate'> | string): boolean {
  const { why, upToDate } = typeof reason === 'string' ? { why: reason, upToDate: undefined } : reason;
  return upToDate ?? legacyUpToDateReasons.includes(why);
}
