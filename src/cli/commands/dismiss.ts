import { Option, type Command } from 'commander';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { sanitizeRunReason } from '../../model/run/audit.ts';
import { parsePointInTime } from '../../model/time/point-in-time.ts';
import { describeDismissalResult, describeUndoResult } from '../../report/status/dismissal-text.ts';
import { formatDateTime } from '../../report/terminal/time-format.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { dismissalOutput } from '../json/open-problem.ts';
import type { CliSession } from '../session.ts';

interface DismissOptions {
  readonly reason?: string;
  readonly until?: string;
  readonly undo?: true;
  readonly json?: true;
}

export function addDismissCommand(program: Command, session: CliSession): void {
  program
    .command('dismiss')
    .description("stop a machine's reminders until their cause changes")
    .argument('<machine...>', 'a node, a guest (name or VMID) or another machine')
    .option('--reason <text>', 'the reason, which is shown together with your user name')
    .option('--until <time>', "when the reminders begin again: 2026-12-01, 'tomorrow 06:00', saturday, 30d")
    .addOption(new Option('--undo', 'send the reminders again').conflicts(['reason', 'until']))
    .option('--json', 'print the result as JSON')
    .action(async (names: readonly string[], { reason, until, undo, json }: DismissOptions) => {
      const untilMs = until === undefined ? undefined : parseDismissalEnd(until, session.environment.clock.now());
      const actions = await session.connectForRecords();
      const machines = await (undo
        ? actions.undoDismissal(names)
        : actions.dismiss(names, omitUndefined({ reason: sanitizeRunReason(reason), untilMs })));
      if (json) return session.printJson(dismissalOutput, { machines });
      for (const result of machines)
        session.print((undo ? [describeUndoResult(result)] : describeDismissalResult(result, untilMs)).join('\n'));
    });
}

/** @throws CommandRefusedError unless the text is a time in the future. */
export function parseDismissalEnd(text: string, nowMs: number): number {
  const time = parsePointInTime(text, nowMs);
  if ('ms' in time && time.ms > nowMs) return time.ms;
  throw new CommandRefusedError(
    `nothing was dismissed: ${'ms' in time ? `${formatDateTime(time.ms)} is in the past` : time.wrong}`,
    `the time on this node is ${formatDateTime(nowMs)}`,
    "give a time in the future, such as 2026-12-01, 'tomorrow 06:00', saturday or 30d",
  );
}
