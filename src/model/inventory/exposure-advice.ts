/** Says why a machine is exposed, and what ends that. */
import { formatReleaseHoldHint, nodeHoldPath } from '../holds-and-freezes/holds-and-freezes.ts';
import { withholdingTexts } from '../rejected-versions/rejection-text.ts';
import { formatScheduleOption } from '../schedules/run-schedule.ts';
import {
  describeHoldingRun,
  formatFinishCommand,
  getHoldUpAdvice,
  type HoldingRun,
  type ScheduleStatus,
} from '../schedules/schedule-status.ts';
import { posixQuote } from '../text/posix-quote.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import type { Judgement } from './exposure-rule.ts';
import { describeExposure } from './exposure-text.ts';
import type { InventoryRow } from './inventory.ts';
import { findFixSourceAdvice } from './status.ts';
import { formatScheduleRelease } from '../holds-and-freezes/schedule-hold.ts';
import type { Exposure } from './exposure.ts';

type Explanation = readonly [summary: string, advice: RichText];

export interface SiteCauses {
  readonly statuses: readonly ScheduleStatus[];
  /** The unfinished run that keeps other runs away from this machine. */
  readonly reservedBy?: HoldingRun | undefined;
  readonly pausedRuns?: readonly HoldingRun[];
  readonly refreshError?: string | undefined;
}

export function explainMissingRefresh(error: string | undefined): Explanation {
  return error === undefined
    ? ['the daily check for updates has stopped', rich`to turn it on: ${cmd`systemctl enable --now proxroll-updates.timer`}`]
    : [`the daily check for updates keeps failing (${error})`, rich`to try it again: ${cmd`proxroll updates --refresh`}`];
}

export function explainExposure(
  { exposure, cause, run, level, heldSchedule = '' }: Judgement,
  row: InventoryRow,
  { statuses, reservedBy, pausedRuns = [], refreshError }: SiteCauses,
): Explanation {
  const what = describeExposure(exposure);
  const target = posixQuote(`${row.vmid ?? row.name}`);
  const schedule = run?.schedule.name;
  const status = statuses.find(({ name }) => name === schedule);
  const details = rich`for the details: ${cmd`proxroll updates ${target}`}`;
  const adviseRun = (text: string, option = ''): RichText => adviseManualRun(text, cmd`proxroll run ${option}${target}`, pausedRuns);
  switch (cause) {
    case 'timer-off':
      return ['the timer is off, so no run starts', rich`to start it: ${cmd`proxroll setup`}`];
    case 'no-refresh':
      return explainMissingRefresh(refreshError);
    case 'cluster-hold':
      return [`all scheduled runs are on hold${level === 'choice' ? ', with no end date' : ''}`, formatReleaseHoldHint(undefined, '')];
    case 'schedule-hold':
      return [
        `schedule ${heldSchedule} is on hold, with no end date`,
        formatScheduleRelease(heldSchedule, statuses.find(({ name }) => name === heldSchedule)?.holds ?? []),
      ];
    case 'machine-hold':
      return [
        `${row.hold?.node === undefined ? 'it' : `node ${row.hold.node}`} is on hold${level === 'choice' ? ', with no end date' : ''}`,
        formatReleaseHoldHint(
          row.hold?.node ?? row.title,
          row.hold?.path ?? nodeHoldPath,
          row.hold?.node === undefined ? row.vmid : undefined,
        ),
      ];
    case 'drain':
    case 'paused-run': {
      const paused = status?.heldUpBy ?? reservedBy ?? statuses.find(({ heldUpBy }) => heldUpBy !== undefined)?.heldUpBy;
      return paused === undefined ? [what, details] : [`patching waits for ${describeHoldingRun(paused)}`, getHoldUpAdvice(paused)];
    }
    case 'not-started': {
      const { notStarted, approval } = status ?? {};
      if (notStarted?.findings[0]?.check === 'approval' && approval !== undefined && approval.atMs > notStarted.atMs)
        return [
          'the plan was approved only after its scheduled start',
          rich`wait for the next start, or catch up now: ${cmd`proxroll run${formatScheduleOption(schedule)} --now`}`,
        ];
      const obstacle = notStarted?.findings[0] ?? status?.lastRun?.postponed;
      return [
        `the scheduled run has not done its work${obstacle === undefined ? '' : ` (${obstacle.headline})`}`,
        obstacle?.advice || rich`to see why: ${cmd`proxroll check${formatScheduleOption(schedule)}`}`,
      ];
    }
    case 'unscheduled':
      return [`${what}, and no schedule covers it`, adviseRun('add it to a schedule, or patch it now')];
    case 'report-only':
      return [`${what}, and it is only checked`, adviseRun('to patch it')];
    case 'out-of-support':
      return [what, 'upgrade it to a supported release'];
    case 'package-hold':
      return [what, formatPackageHoldAdvice(exposure, row.name)];
    case 'kernel-pin':
      return [what, rich`to boot the newest kernel next time, run on ${row.name}: ${cmd`proxmox-boot-tool kernel unpin`}`];
    case 'setting':
      return [what, 'set "upgrade" to "security" or "full" for it'];
    case 'manual-restart':
      return [what, (exposure.kind === 'needs-restart' && exposure.manualRestartAdvice) || adviseRun('to restart it', '--reboot-only ')];
    case 'unreadable':
      return [what, (exposure.kind === 'unreadable' && findFixSourceAdvice(row, exposure.why)) || (row.skipReason?.fix ?? details)];
    case 'rejected':
    case 'withheld':
      return exposure.kind === 'withheld'
        ? [what, withholdingTexts[exposure.cause].describeRemedy(schedule)]
        : [what, rich`to see why, run on ${row.name}: ${cmd`apt-get --simulate install ${quotePackages(exposure)}`}`];
    case 'timer-was-off':
      return [`${what}, because the timer was off when its run was due`, adviseRun('to patch it now')];
    case 'undone':
      return [what, 'look for what restores the old version, such as a configuration tool or a daily reset to a snapshot'];
    case 'off-during-runs':
      return [
        `${what}, because the guest is off during its runs`,
        adviseRun('give it a schedule at a time when it is on, or patch it while it runs'),
      ];
    case 'skipped':
      return [`${what}, because runs skip it (${row.skipReason?.why})`, row.skipReason?.fix ?? details];
    case 'none': {
      if (level !== 'overdue') return [what, ''];
      const own = pausedRuns.find((paused) => paused.waitsFor === 'window' && paused.schedule === schedule);
      if (own !== undefined) return [`${what}, because ${describeHoldingRun(own)} waits for its next window`, getHoldUpAdvice(own)];
      // A paused run may have held up the run that was due, even if it no longer does.
      return [
        `${what}, although a run was due${pausedRuns.length === 0 ? ', and proxroll does not know why' : ''}`,
        adviseRun('to patch it now'),
      ];
    }
  }
}

export function formatPackageHoldAdvice(exposure: Exposure, machine: string): RichText {
  if (exposure.kind === 'held' && exposure.pinnedIn !== undefined)
    return rich`on ${machine}, change or remove the pin in ${exposure.pinnedIn}`;
  return rich`to release the hold, run on ${machine}: ${cmd`apt-mark unhold ${quotePackages(exposure)}`}`;
}

function quotePackages(exposure: Exposure): string {
  return ('packages' in exposure ? exposure.packages : []).map(posixQuote).join(' ');
}

/** A run without a schedule is refused while another run is paused, so the advice first ends that one. */
function adviseManualRun(text: string, command: RichText, [paused]: readonly HoldingRun[]): RichText {
  if (paused === undefined) return rich`${text}: ${command}`;
  return rich`${text}, after finishing ${describeHoldingRun(paused)}: ${formatFinishCommand(paused)}, and then: ${command}`;
}
