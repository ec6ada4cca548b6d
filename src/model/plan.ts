/** What a run will do, and what it leaves out and why. Plain data: printed, compared, journaled. */
import type { PackageSet } from './packages.ts';
import type { StageStep, Step } from './step.ts';
import { isShutDown, type Way } from './way.ts';

export interface Plan {
  /** Of the snapshot it was made for. */
  readonly takenAtMs: number;
  /** The nodes in their order; the own node last. */
  readonly tracks: readonly Track[];
  /** The machines of the later stages, in their order. */
  readonly machines?: readonly MachineTrack[];
  readonly left: readonly LeftOut[];
  /** Missing if no node is emptied or there is no other node. */
  readonly moves?: PlannedMoves;
}

/** What is done to one node. Whether it reboots is decided again after its upgrade. */
export interface Track {
  readonly node: string;
  readonly steps: readonly Step[];
  readonly set: PackageSet;
  /** Empty if no reboot is expected. */
  readonly rebootReasons: readonly string[];
  /** Whether guests leave it before its packages change. */
  readonly drained: boolean;
  readonly guests: readonly GuestWay[];
  /** In an order in which each guest fits: first guests that make room on other nodes, then those of this node. Missing if no plan was found. */
  readonly out?: readonly PlannedMove[];
  /** Moves back once the node is healthy. */
  readonly back?: readonly PlannedMove[];
  /** Why it has this place in the order, if that is not obvious. */
  readonly note?: string;
}

export interface MachineTrack {
  readonly stage: string;
  readonly node: string;
  readonly steps: readonly StageStep[];
  /** Machines with a lower number are done first; those without one come last. */
  readonly wave?: number;
  /** It is patched before its node, whose turn restarts it anyway. */
  readonly beforeNodes?: true;
  /** The check that follows its upgrade if the rest of its turn waits for its node. */
  readonly precheck?: StageStep;
  /** The restart that is added to its turn if its upgrade asks for one; missing if one is planned or none is allowed. */
  readonly lateRestart?: StageStep;
  /** Other machines need it, so none has its turn at the same time. */
  readonly alone?: true;
  /** What it gets, in words: `a new certificate`. */
  readonly gets: readonly string[];
  readonly set?: PackageSet;
  /** Why it has this place in the order, if that is not obvious. */
  readonly note?: string;
}

/** Guests that leave before the upgrade; some are shut down only right before the reboot. */
export function leavingFirst({ steps, guests }: Pick<Track, 'steps' | 'guests'>): readonly GuestWay[] {
  const isSpared = steps.some((step) => step.kind === 'drain' && step.sparesStopped === true);
  return isSpared ? guests.filter(({ way }) => !isShutDown(way)) : guests;
}

export function isIdle({ tracks, machines = [] }: Plan): boolean {
  return tracks.length === 0 && machines.length === 0;
}

export interface GuestWay {
  readonly vmid: number;
  readonly title: string;
  readonly way: Way;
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
export type PlannedMoves =
  | {
      readonly kind: 'planned';
      readonly movedBytes: number;
      /** A lower bound for every plan. */
      readonly boundBytes: number;
      readonly without: WithoutPlan;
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
      readonly without: WithoutPlan;
    };

/** For comparison: what moving each guest to the node with most free memory would move, and which guests (vmids) would have no place. */
export interface WithoutPlan {
  readonly movedBytes: number;
  readonly stranded: readonly number[];
}

export interface LeftOut extends Reason {
  readonly subject: string;
}

export interface Reason {
  readonly why: string;
  /** How to change that; missing if there is no need, and in plans of 0.1.0. */
  readonly lift?: string;
}

/** Reasons that need no action: they are in the plan, but not in the report at the end. */
export const settledNode = 'nothing pending, no reboot due';
export const settledCertificate = 'valid for long enough';

export function isSettled(why: string): boolean {
  return why === settledNode || why === settledCertificate;
}
