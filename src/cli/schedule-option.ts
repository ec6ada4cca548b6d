/** Interprets the option `--schedule`. */
import type { Config } from '../config/schema.ts';
import { findSchedule } from '../config/schedules.ts';
import { explainUnknownSchedule } from '../engine/schedules/apply-schedule.ts';
import type { RunSchedule } from '../model/run/run-schedule.ts';
import { CommandRefusedError } from './errors.ts';
import type { NodeAndStageFilterOptions } from './options.ts';

/**
 * Returns what the schedule overrides, which is nothing if no name is given or it is the default schedule.
 *
 * @throws CommandRefusedError if there is no such schedule.
 */
export function getScheduleSettingsOrThrow(config: Config, name: string | undefined): RunSchedule | undefined {
  if (name === undefined) return undefined;
  const schedule = findSchedule(config, name);
  if (schedule !== undefined) return schedule.settings;
  const { headline, evidence, advice } = explainUnknownSchedule(name, config);
  throw new CommandRefusedError(headline, evidence, advice);
}

/** The plan of a schedule can be approved for the timer, so no other option may change what it covers. */
export function assertScheduleDecidesScope(
  { schedule, node = [], stage, rebootOnly, renew }: NodeAndStageFilterOptions,
  targets: readonly string[],
): void {
  if (schedule === undefined || (targets.length + node.length === 0 && (stage ?? rebootOnly ?? renew) === undefined)) return;
  throw new CommandRefusedError(
    'a schedule decides what its run covers',
    '--schedule cannot be combined with targets, --node, --stage, --reboot-only or --renew',
    'leave out either --schedule or the others',
  );
}
