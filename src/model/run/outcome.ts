/** The outcomes of a run and of its machines. `src/engine/outcome/outcome.ts` decides them, and every view shows that answer. */

/**
 * - `interrupted`: the run is unfinished, and no process is executing it.
 * - `drained`: the run has emptied a node for manual maintenance, and nothing has gone wrong since.
 * - `incomplete`: the run reached its end, but a machine failed or something was unhealthy at the final check.
 * - `refused`: the run ended because its plan was not allowed to start.
 * - `postponed`: the timer's run ended at an obstacle, and has left the rest of its work to a later one.
 */
export const runOutcomes = [
  'running',
  'interrupted',
  'paused',
  'drained',
  'finished',
  'incomplete',
  'cancelled',
  'refused',
  'postponed',
] as const;
export type RunOutcome = (typeof runOutcomes)[number];

/**
 * The outcome of a machine whose turn has ended.
 *
 * - `work-remaining`: the turn succeeded but left something to do, such as a reboot that is not allowed.
 * - `unhealthy`: the turn did not fail, but the machine failed the run's final check.
 * - `skipped`: the machine was left unchanged although it may need work.
 */
export type TurnOutcome = (typeof turnOutcomes)[number];
const turnOutcomes = ['done', 'work-remaining', 'up-to-date', 'skipped', 'unhealthy', 'failed'] as const;

/** `stopped` and `not-started` describe a machine whose run ended during or before its turn. */
export type MachineOutcome = (typeof machineOutcomes)[number];
export const machineOutcomes = [
  ...turnOutcomes,
  'waiting',
  'working',
  'interrupted',
  'paused',
  'drained',
  'stopped',
  'not-started',
] as const;

export interface NamedMachineOutcome {
  /** The name in plans and logs, such as `pve2` or `ct 110 (dns)`. */
  readonly name: string;
  readonly outcome: MachineOutcome;
}
