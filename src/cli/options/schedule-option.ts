/** Interprets the option `--schedule`. */
import { findSchedule } from '../../config/schedules.ts';
import { explainUnknownSchedule } from '../../engine/schedules/unknown-schedule.ts';
import type { RunSchedule } from '../../model/schedules/run-schedule.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { NodeAndStageFilterOptions } from './options.ts';
import type { RunConfig } from '../../config/run-config.ts';

/**
 * Returns what the schedule overrides, which is nothing if no name is given or it is the default schedule.
 *
 * @throws CommandRefusedError if there is no such schedule.
 */
export function getScheduleSettingsOrThrow(config: RunConfig, name: string | undefined): RunSchedule | undefined {
  if (name === undefined) return undefined;
  const schedule = findSchedule(config, name);
  if (schedule !== undefined) return schedule.settings;
  const { headline, evidence, advice } = explainUnknownSchedule(name, config);
  throw new CommandRefusedError(headline, evidence, advice);
}

/** The plan of a schedule can be approved for the timer, so no other option may change what it covers. */
export function assertScheduleDecidesScope(
  { schedule, node = [], stage, rebootOnly, renew, reboot }: NodeAndStageFilterOptions,
  targets: readonly string[],
): void {
  if (schedule === undefined || (targets.length + node.length === 0 && reboot !== false && (stage ?? rebootOnly ?? renew) === undefined))
    return;
  throw new CommandRefusedError(
    'a schedule decides what its run covers',
    '--schedule cannot be combined with targets, --node, --stage, --reboot-only, --no-reboot or --renew',
    'omit either --schedule or the others',
  );
}
