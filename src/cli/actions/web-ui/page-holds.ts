/** Sets, releases and describes holds for the web UI. It never replaces a hold, because the user may not have seen that one. */
import { findSchedule } from '../../../config/schedules.ts';
import { includesTime } from '../../../model/holds-and-freezes/hold-periods.ts';
import {
  formatHoldStatus,
  formatHoldSummary,
  isHoldActive,
  isProxrollHoldFile,
  parseHoldPeriods,
  clusterHoldPath,
  nodeHoldPath,
  type HoldStatus,
} from '../../../model/holds-and-freezes/holds-and-freezes.ts';
import { describeScheduleHold, listOpenHolds } from '../../../model/holds-and-freezes/schedule-hold.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { sanitizeRunReason } from '../../../model/run/audit.ts';
import type { ScheduleStatus } from '../../../model/schedules/schedule-status.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { formatWeekdayDateTime } from '../../../report/terminal/time-format.ts';
import type { DisplayedHold, WebUiAction, WebUiActionResult } from '../../../web/page-actions.ts';
import { CommandRefusedError } from '../../errors/errors.ts';
import type { CliActions } from '../../interfaces.ts';
import type { CliSession } from '../../session.ts';
import { parseEndDate } from './end-date.ts';

export async function setHold(
  session: CliSession,
  action: Extract<WebUiAction, { wish: 'hold' | 'hold-machine' }>,
): Promise<WebUiActionResult> {
  const nowMs = session.environment.clock.now();
  const untilMs = parseEndDate(action.until, nowMs);
  const request = { reason: sanitizeRunReason(action.reason) ?? '', ...omitUndefined({ untilMs }) };
  const end = untilMs === undefined ? 'until you release the hold' : `until ${formatWeekdayDateTime(untilMs)}`;
  if (action.wish === 'hold' && action.schedule !== undefined) {
    const actions = await connectToSchedule(session, action.schedule);
    const status = (await actions.readSchedules({ includesOnlySchedule: true }))?.find(({ name }) => name === action.schedule);
    const current = status?.holds?.find((hold) => includesTime(hold, nowMs));
    if (current !== undefined) throw createAlreadyHeldError(describeScheduleHold(action.schedule, current, nowMs));
    // A start that waits in the queue was due before now, and is skipped too.
    await actions.changeScheduleHold(action.schedule, { ...request, fromMs: Math.min(nowMs, status?.queuedSinceMs ?? nowMs) });
    return { said: `Schedule ${action.schedule} is on hold ${end}` };
  }
  const target = action.wish === 'hold' ? undefined : action.target;
  const actions = await session.connect();
  const current = await findOwnHold(actions, target, nowMs);
  if (current !== undefined) throw createAlreadyHeldError(toSingleLine(formatHoldSummary(current)));
  await actions.hold(target, request);
  return { said: target === undefined ? `Patching is on hold: no scheduled run will start ${end}` : `It is on hold ${end}` };
}

export async function releaseHold(
  session: CliSession,
  action: Extract<WebUiAction, { wish: 'unhold' | 'unhold-machine' }>,
): Promise<WebUiActionResult> {
  if (action.wish === 'unhold' && action.schedule !== undefined) {
    const { removed } = await (await connectToSchedule(session, action.schedule)).changeScheduleHold(action.schedule, 'release');
    return { said: removed.length === 0 ? 'There was no hold to release' : 'The hold was released' };
  }
  const target = action.wish === 'unhold' ? undefined : action.target;
  const actions = await session.connect();
  await findOwnHold(actions, target, session.environment.clock.now());
  await actions.unhold(target);
  return { said: 'The hold was released' };
}

async function connectToSchedule(session: CliSession, name: string): Promise<CliActions> {
  if (findSchedule(await session.readConfigFile(), name) === undefined)
    throw new CommandRefusedError(`there is no schedule ${name}`, '', 'reload the page');
  return session.connectForRecords();
}

function createAlreadyHeldError(evidence: string): CommandRefusedError {
  return new CommandRefusedError('nothing was changed: there is a hold already', evidence, 'to set another one, release it first');
}

/**
 * Returns the text of the hold in force that proxroll has written.
 *
 * @throws CommandRefusedError if somebody has written one by hand, which the web UI must not replace or remove.
 */
async function findOwnHold(actions: CliActions, target: string | undefined, nowMs: number): Promise<string | undefined> {
  const files = (await actions.readHoldFiles(target)).filter(({ text }) => isHoldActive(text, nowMs));
  const manual = files.find((file) => !isOwnFile(file));
  if (manual === undefined) return files[0]?.text;
  throw new CommandRefusedError(
    `${target === undefined ? "the cluster's" : 'its'} hold file was created manually, so it was not changed`,
    toSingleLine(formatHoldSummary(manual.text)),
    rich`to release it, run this on the ${target === undefined ? 'node' : 'machine'}: ${cmd`rm ${manual.path}`}`,
  );
}

function isOwnFile({ path, text }: { readonly path: string; readonly text: string }): boolean {
  return (path === clusterHoldPath || path === nodeHoldPath) && isProxrollHoldFile(text);
}

export function listDisplayedHolds(
  holds: readonly HoldStatus[],
  schedules: readonly ScheduleStatus[],
  nowMs: number,
): readonly DisplayedHold[] {
  return [
    ...holds.flatMap((hold) => describeHoldFile(hold, nowMs).map((one) => ({ ...one, ...omitUndefined({ node: hold.node }) }))),
    ...schedules.flatMap(({ name, holds: own = [] }) =>
      listOpenHolds(own, nowMs).map((hold): DisplayedHold => {
        return { schedule: name, state: hold.fromMs > nowMs ? 'planned' : 'active', text: describeScheduleHold(name, hold, nowMs) };
      }),
    ),
  ];
}

function describeHoldFile(hold: HoldStatus, nowMs: number): readonly DisplayedHold[] {
  if (!hold.known) return [{ state: 'unknown', text: `cannot reach ${hold.node ?? 'any node'} to check whether it is on hold` }];
  if (!isOwnFile(hold)) return [{ state: 'manual', text: String(formatHoldStatus(hold)) }];
  return parseHoldPeriods(hold.text).flatMap(({ text, fromMs, untilMs }): readonly DisplayedHold[] => {
    if (untilMs <= nowMs) return [];
    const reason = toSingleLine(/^reason:(.*)/m.exec(text)?.[1] ?? '');
    const start = fromMs > nowMs ? `will be on hold from ${formatWeekdayDateTime(fromMs)}` : 'is on hold';
    const end = untilMs === Infinity ? 'with no end' : `until ${formatWeekdayDateTime(untilMs)}`;
    return [
      { state: fromMs > nowMs ? 'planned' : 'active', text: `${hold.node ?? 'the cluster'} ${start} ${end}${reason && ` (${reason})`}` },
    ];
  });
}
