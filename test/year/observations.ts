/** What was observed during a simulated year. `targets.ts` judges it. */
import type { NotificationKind, NotificationSeverity } from '../../src/model/notifications/message.ts';
import type { SiteSchedule } from './schedules.ts';

/** These stand for several machines in a condition. */
export const allMachines = 'the site';
export const allNodes = 'every node';

export interface Occurrence {
  readonly atMs: number;
  readonly untilMs?: number;
  readonly text: string;
}

export interface Sample extends Occurrence {
  readonly value: number;
}

/**
 * - `damage`: a run has left a service or a node broken.
 * - `failure`: a part of the machine's update cannot succeed.
 * - `bad-release`: the newest version of a package breaks its service.
 * - `obstacle`: something is wrong that proxroll has not caused.
 * - `circumstance`: nothing is wrong, but proxroll may mention it.
 */
export type ConditionKind = 'damage' | 'failure' | 'bad-release' | 'obstacle' | 'circumstance';

export interface Interval {
  readonly fromMs: number;
  /** It is infinite until the interval has ended. */
  untilMs: number;
}

/** Each list names the machines for which the condition is an obstacle of their own. */
export interface ConditionEffects {
  readonly preventsUpdate?: readonly string[];
  readonly preventsRestart?: readonly string[];
  readonly preventsBackup?: readonly string[];
  readonly preventsMessages?: boolean;
  /** A run is right to pause for it. */
  readonly needsPerson?: boolean;
  /** Its beginning and its end may call for a new approval. */
  readonly changesPlan?: boolean;
  /** Words that a message may contain only while the condition holds. */
  readonly symptom?: string;
  /** Another name by which a message may call the machine. */
  readonly alias?: string;
}

/** Something that is true of a machine in the simulated world for a while. */
export interface Condition extends Interval, ConditionEffects {
  readonly kind: ConditionKind;
  /** A node's name, a guest's title such as `ct 110`, or `allMachines`. */
  readonly machine: string;
  readonly text: string;
}

/** The time from the release of a security fix until a machine has reached the goal. */
export interface Exposure extends Interval {
  readonly machine: string;
  readonly fix: string;
  readonly goal: 'installed' | 'in use';
  readonly needsApproval: boolean;
}

/** A day at whose end a running machine lacked a fix. */
export interface UnfixedDay {
  readonly day: number;
  readonly exposure: Exposure;
  /** It is the `owner` for a held package or a hold without an end, and `nothing` while the timer is stopped. */
  readonly waitsFor: 'run' | 'nothing' | 'owner' | 'end of hold';
}

export interface ReceivedMessage {
  readonly atMs: number;
  /** It is before `atMs` if the message had to wait for an outage to end. */
  readonly writtenAtMs: number;
  readonly kind: NotificationKind;
  readonly severity: NotificationSeverity;
  readonly run?: string;
  readonly schedule?: string;
  readonly subject: string;
  /** The subject and the body that a webhook gets. Their wording is stable. */
  readonly text: string;
  /** The subject and the body that a person reads. */
  readonly mail: string;
  readonly code?: string;
  readonly failedMachines: readonly string[];
  /** The machines that it names as having a problem. */
  readonly warnsOf: readonly string[];
}

export interface RunStart {
  readonly run: string;
  readonly schedule: string;
  readonly kind: 'began' | 'resumed';
  readonly atMs: number;
  /** The service may have waited for a backup between this time and `atMs`. */
  readonly serviceStartMs: number;
  readonly isByPerson: boolean;
}

export interface StatusReading extends Occurrence {
  readonly exit: number | 'killed';
  /** The machines that it names as having a problem. */
  readonly warnsOf: readonly string[];
}

/** A command that the literal owner has typed. `untilMs` is the end of the run that it has started. */
export interface TypedCommand extends Required<Occurrence> {
  /** The subject of its message. */
  readonly subject: string;
  /** The machines that its advice is about. */
  readonly machines: readonly string[];
  /** Those of them that `status` named just before. */
  readonly troubled: readonly string[];
  /** True if the problem still had a cause that no command of proxroll can end. */
  readonly awaitsRepair: boolean;
  readonly exit: number | 'killed';
  readonly output: string;
  readonly rebooted: readonly string[];
  /** The guests that are stopped or have a failed unit afterwards. */
  readonly down: readonly string[];
  readonly isStillPaused: boolean;
  readonly isApprovalOutdated: boolean;
}

export class Observations {
  endMs = 0;
  readonly conditions: Condition[] = [];
  readonly messages: ReceivedMessage[] = [];
  readonly starts: RunStart[] = [];
  /** The runs that have rebooted a node, changed a package or an application, or rolled a guest back. */
  readonly changingRuns = new Set<string>();
  readonly runsDuringBackup = new Set<string>();
  readonly statuses: StatusReading[] = [];
  readonly actions: (Occurrence & { readonly isNeeded: boolean })[] = [];
  readonly typedCommands: TypedCommand[] = [];
  readonly rollbacks: (Occurrence & { readonly machine: string; readonly wasHealthy: boolean })[] = [];
  readonly keptSnapshots = new Set<string>();
  readonly outlivedSnapshots: Occurrence[] = [];
  readonly obstructingSnapshots: Occurrence[] = [];
  readonly lostBackups: Occurrence[] = [];
  readonly failedBackups: Occurrence[] = [];
  readonly brokenInvariants: Occurrence[] = [];
  /** Crashes of proxroll, and errors of the simulation. */
  readonly errors: Occurrence[] = [];
  readonly exposures: Exposure[] = [];
  readonly unfixedDays: UnfixedDay[] = [];
  readonly approvalsMs: number[] = [];
  readonly serviceActivity: Interval[] = [];
  /** The worst sample of each guest. */
  readonly copies = new Map<string, Sample>();

  constructor(readonly schedules: readonly SiteSchedule[]) {}
}

/** Returns whether the interval holds at that time, or has ended less than `graceMs` before. */
export function holdsAt({ fromMs, untilMs }: Interval, atMs: number, graceMs = 0): boolean {
  return fromMs <= atMs && atMs < untilMs + graceMs;
}

export function isNode(machine: string): boolean {
  return machine.startsWith('pve');
}

export function includesMachine(machines: readonly string[] | undefined, machine: string): boolean {
  return machines?.some((other) => other === machine || other === allMachines || (other === allNodes && isNode(machine))) === true;
}

/** Lists the other conditions that keep proxroll from trying the update that would reveal a problem. */
export function listConcealingConditions({ conditions }: Observations, problem: Condition): readonly Condition[] {
  return conditions.filter((other) => other !== problem && includesMachine(other.preventsUpdate, problem.machine));
}
