/** Defines how notifications and metrics observe a run. */
import type { RunState } from '../engine/journal/run-state.ts';
import type { RunExecutionResult } from '../engine/run-execution/execute-run.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { JournalEntry } from '../model/run/event.ts';
import type { UpcomingRun } from './upcoming-run-message.ts';
import type { OrphanedDrain } from '../model/run/orphaned-drain.ts';
import type { MissedStart } from '../model/schedules/schedule-status.ts';

/** `timer-start` means that the timer started no run because of the paused one. */
export type ReminderOccasion = 'timer-start' | 'daily-refresh';

export type ExposureOccasion = 'refresh' | 'hourly';

/** Observes a run. None of its methods throws, and only `waitForPending` and `flush` make the caller wait. */
export interface RunListener {
  /** Receives each freshly discovered cluster state. */
  onClusterState(clusterState: ClusterState): void;
  /** Receives each journal entry once it is on disk, with the state that results from it. */
  onEvent(entry: JournalEntry, state: RunState): void;
  /** Reports that this process has stopped working on the run. */
  onEnd(outcome: RunExecutionResult, isTimerStart?: boolean): void;
  /** Reports that the timer will soon start this run. `onOmitted` is called if its notice would say nothing new. */
  onUpcomingRun(run: UpcomingRun, clusterState: ClusterState, onOmitted?: () => void): void;
  /** Reports that the given run is still paused, and which schedules are due and wait for it. */
  onOperatorNeeded(state: RunState, occasion: ReminderOccasion, heldUp?: readonly string[]): void;
  /** Reports a start that has expired or was dropped. */
  onMissedStart?(start: MissedStart): void;
  /** Reports that a node is still drained, although the journal of its drain is lost, or that such a node has been released. */
  onOrphanedDrain(drain: OrphanedDrain, status: 'drained' | 'released'): void;
  /** Reports that a refresh has reviewed the open problems. */
  onProblemsReviewed?(clusterState: ClusterState): void;
  /** Reports that the verdicts on the machines' exposures have been renewed. */
  onExposureJudged?(occasion: ExposureOccasion): void;
  /** Reports that the service ended with an error, which may also happen before a run has begun. */
  onError(error: unknown, canResume: boolean): void;
  /** Reports that the service was killed while no run was active, so that the message of a start or an end may be missing. */
  onKilled(why: string, schedule: string | undefined): void;
  /** Waits up to a minute until everything that was reported so far has been delivered. */
  waitForPending(): Promise<void>;
  /**
   * Waits until everything has been delivered or dropped.
   *
   * @param isUrgent - Shortens the wait, because the machine is shutting down or a user is waiting.
   */
  flush(isUrgent: boolean): Promise<void>;
}
