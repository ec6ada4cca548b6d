/** Journals written by 0.1.0 lack some event fields, so these functions fall back to parsing the event's text. */
import type { RunEvent } from '../model/run/event.ts';
import { updateCommandResults, type UpdateCommandResult } from '../model/run/update-command-result.ts';

/** Returns the kernel that a node was running after its reboot. */
export function getBootedKernel({ step, kernel, detail = '' }: Extract<RunEvent, { type: 'step.done' }>): string | undefined {
  return kernel ?? (step.endsWith('/reboot') ? /^kernel ([^\s,;]+)/.exec(detail)?.[1] : undefined);
}

/** Releases up to 0.9.0 stored the result of an `update` command only as the detail of its step. */
export function getCommandResult({
  step,
  commandResult,
  detail,
}: Extract<RunEvent, { type: 'step.done' }>): UpdateCommandResult | undefined {
  return commandResult ?? (step.endsWith('/update-app') ? updateCommandResults.find((result) => result === detail) : undefined);
}

/** Returns the reason why a guest stays on its current node. */
export function getGuestNotMovedReason({ stays, headline }: Extract<RunEvent, { type: 'warned' }>): string | undefined {
  return stays ?? /^stays (?:(?:stopped )?on|away from) \S+: (.*)/.exec(headline)?.[1];
}

export function wasNodeSkippedAfterFailedDrain({ givenUp, left }: Extract<RunEvent, { type: 'node.done' }>): boolean {
  return givenUp ?? left.some((why) => String(why).startsWith('given up: '));
}
