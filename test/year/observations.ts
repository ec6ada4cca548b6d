/** What was observed during a simulated year. `targets.ts` judges it. */
import type { NotificationKind, NotificationSeverity } from '../../src/model/notifications/message.ts';

export interface Occurrence {
  readonly atMs: number;
  readonly text: string;
}

export interface Sample extends Occurrence {
  readonly value: number;
}

/**
 * - `damage`: a run has left a service broken.
 * - `failure`: a part of the machine's update cannot succeed.
 * - `bad-release`: the newest version of a package breaks its service.
 * - `obstacle`: the nodes cannot be patched until a person acts.
 * - `circumstance`: nothing is wrong, but proxroll may mention it.
 */
export type ConditionKind = 'damage' | 'failure' | 'bad-release' | 'obstacle' | 'circumstance';

/** Something that is true of a machine in the simulated world for a while. */
export interface Condition {
  readonly kind: ConditionKind;
  /** A node's name, or a guest's title such as `ct 110`. */
  readonly machine: string;
  readonly text: string;
  readonly fromMs: number;
  /** It is infinite until the condition has ended. */
  untilMs: number;
}

export interface ReceivedMessage {
  readonly atMs: number;
  readonly kind: NotificationKind;
  readonly severity: NotificationSeverity;
  readonly run?: string;
  readonly schedule?: string;
  readonly subject: string;
  /** The subject and the body. */
  readonly text: string;
  readonly failedMachines: readonly string[];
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
  readonly rollbacks: (Occurrence & { readonly machine: string; readonly wasHealthy: boolean })[] = [];
  readonly lostBackups: Occurrence[] = [];
  readonly failedBackups: Occurrence[] = [];
  readonly brokenInvariants: Occurrence[] = [];
  /** These hold the worst sample of each machine. */
  readonly guestFixDays = new Map<string, Sample>();
  readonly guestRestartDays = new Map<string, Sample>();
  readonly haContainerRestartDays = new Map<string, Sample>();
  readonly nodeFixDays = new Map<string, Sample>();
  readonly copies = new Map<string, Sample>();
}

/** Returns whether the condition holds at that time, or has ended less than `graceMs` before. */
export function holdsAt({ fromMs, untilMs }: Condition, atMs: number, graceMs = 0): boolean {
  return fromMs <= atMs && atMs < untilMs + graceMs;
}
