/**
 * Recognizes a start that `proxroll.timer` makes for a time before it was turned on. Despite `Persistent=false`, systemd 257 evaluates the
 * calendar of a restarted timer from its previous activation (systemd issue 31231). A timer that is turned on again, or that `config apply`
 * restarts with new times, then fires at once.
 */
import { z } from 'zod';
import { commandTimeoutsMs, readOnlyCommand, type HostShell } from '../../clients/core/command.ts';
import { parseJsonOutput } from '../../clients/core/lenient-json.ts';
import { nonEmptyLines, runQuery, textQuery } from '../../clients/core/query.ts';
import { calendarStartsQuery } from '../../clients/linux/systemd/timer-schedule.ts';
import { listBusObjectArgs, type UnitInterface } from '../process/caller.ts';

const microseconds = z.number();
const timerSchema = z.object({
  /** Each entry is the directive, the expression and its next time. */
  TimersCalendar: z.array(z.tuple([z.string(), z.string(), microseconds])),
  TimersMonotonic: z.array(z.unknown()),
  Persistent: z.boolean(),
  LastTriggerUSec: microseconds,
  LastTriggerUSecMonotonic: microseconds,
});
const triggerSchema = timerSchema.pick({ LastTriggerUSecMonotonic: true });
const timerUnitSchema = z.object({ ActiveEnterTimestampMonotonic: microseconds });
const serviceSchema = z.object({ InactiveEnterTimestampMonotonic: microseconds, InactiveExitTimestampMonotonic: microseconds });

/**
 * Returns true if the timer has started this service although none of its times has come since it was turned on.
 *
 * @throws Error if systemd cannot be asked.
 */
export async function isStartForMissedTime(local: HostShell): Promise<boolean> {
  const [timer, timerUnit, queue, service] = await Promise.all([
    readProperties(local, 'proxroll.timer', 'Timer', timerSchema),
    readProperties(local, 'proxroll.timer', 'Unit', timerUnitSchema),
    readProperties(local, 'proxroll-queue.timer', 'Timer', triggerSchema),
    readProperties(local, 'proxroll.service', 'Unit', serviceSchema),
  ]);
  // An administrator who adds an interval or `Persistent=true` asks for starts outside the calendar.
  if (timer.Persistent || timer.TimersMonotonic.length > 0) return false;
  const firedUs = timer.LastTriggerUSecMonotonic;
  const turnedOnUs = timerUnit.ActiveEnterTimestampMonotonic;
  const previousEndUs = service.InactiveEnterTimestampMonotonic;
  const hasOtherCause =
    firedUs <= previousEndUs || queue.LastTriggerUSecMonotonic > previousEndUs || service.InactiveExitTimestampMonotonic < turnedOnUs;
  if (hasOtherCause) return false;
  const firedMs = timer.LastTriggerUSec / 1000;
  // The wall clock may have been corrected since the timer was turned on, so that moment is derived from the monotonic clock.
  const turnedOnMs = firedMs - (firedUs - turnedOnUs) / 1000;
  const startsMs = await Promise.all(
    timer.TimersCalendar.map(([, calendar]) => runQuery(local, calendarStartsQuery(calendar, 1, turnedOnMs))),
  );
  return startsMs.flat().every((startMs) => startMs > firedMs);
}

/** `systemctl show` rounds times to seconds, so the properties are read from the bus. busctl prints one JSON line for each. */
function readProperties<Schema extends z.ZodObject>(
  local: HostShell,
  unit: string,
  kind: UnitInterface,
  schema: Schema,
): Promise<z.infer<Schema>> {
  const names = Object.keys(schema.shape);
  const command = readOnlyCommand(
    commandTimeoutsMs.systemd,
    'busctl',
    '--json=short',
    'get-property',
    ...listBusObjectArgs(unit, kind),
    ...names,
  );
  return runQuery(
    local,
    textQuery(command, (text, source) => {
      const values = nonEmptyLines(text).map((line) => parseJsonOutput(z.object({ data: z.unknown() }), line, source).data);
      return schema.parse(Object.fromEntries(names.map((name, index) => [name, values[index]])));
    }),
  );
}
