/** Formats one machine's packages. */
import { formatApplicationDetails } from './applications.ts';
import { formatScheduleNames } from '../../model/schedules/schedule-status.ts';
import { formatSupportEnd } from '../../model/inventory/end-of-support.ts';
import { isUnscheduled, updateClasses, type PendingUpdate, describeUnscheduled } from '../../model/inventory/inventory.ts';
import { findFixSourceAdvice, type AssessedRow } from '../../model/inventory/status.ts';
import { describeWorsening, formatWorseningAdvice } from '../../model/inventory/worsening.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { createColourizer } from '../terminal/terminal.ts';
import { formatTitledBlock, wrapWithIndent } from '../terminal/text-layout.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { formatDrainNote, formatUpdateCounts, hasGuidedUpgrade, formatDay } from './overview.ts';
import { formatCvesOfPackages, formatPackageTable } from './package-table.ts';
import { describeKernelPin, formatUnpinAdvice } from '../../model/kernels/kernel-pin.ts';
import { formatWithholding } from '../../model/rejected-versions/rejection-text.ts';
import { isWorsening } from '../../model/records/machine-record.ts';
import { formatGuestReleaseCheck } from '../../model/cluster/supported-upgrade.ts';
import { rich, type RichText } from '../../model/text/rich-text.ts';
import { listStatusLabels } from '../../model/inventory/machine-summary.ts';
import { listExposures } from '../../model/inventory/exposure.ts';
import { describeExposure } from '../../model/inventory/exposure-text.ts';
import type { PatchOutlook } from '../../model/inventory/patch-outlook.ts';
import type { TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import { describeNextStart, describeRefusedStart } from './next-start.ts';
import { formatEnrolmentLines } from '../plan/pending-updates.ts';
import { formatPackageHoldAdvice } from '../../model/inventory/exposure-advice.ts';
import { isBlockerReported } from '../status/repeated-problems.ts';

export interface PatchingFacts {
  readonly outlook?: PatchOutlook | undefined;
  readonly timer?: TimerOutlook | undefined;
}

/** Formats the output of `proxroll updates NAME`. The text ends with a newline. */
export function formatMachineUpdates(
  assessed: AssessedRow,
  nowMs: number,
  options: TextOutputOptions,
  patching: PatchingFacts = {},
): string {
  const { width, colour } = options;
  const enrolment = patching.outlook?.enrolment;
  const { row, counts } = assessed;
  const updates = [...(row.reading?.updates ?? [])].sort((a, b) => updateClasses.indexOf(a.class) - updateClasses.indexOf(b.class));
  const formatEntries = (entries: readonly (readonly [string, string])[]) =>
    entries.flatMap(([name, text]) => wrapWithIndent(`  ${name}: `, text, width));
  const inactiveFixes = row.cveFixes.filter(({ state }) => state === 'installed');
  return [
    `${createColourizer(colour)('bold', row.title)}: ${listStatusLabels(assessed).join('; ')}`,
    ...listFacts(assessed, patching).flatMap(([label, text]) => (text === '' ? [] : wrapWithIndent(`  ${label.padEnd(15)}`, text, width))),
    ...listExposures(row, nowMs).flatMap((exposure) => [
      ...wrapWithIndent(`  ${'exposed'.padEnd(15)}`, `since ${formatDay(exposure.sinceMs)}: ${describeExposure(exposure)}`, width),
      ...(exposure.kind === 'held' ? wrapWithIndent(`  ${'fix'.padEnd(15)}`, formatPackageHoldAdvice(exposure, row.name), width) : []),
    ]),
    ...(updates.length === 0 ? [] : ['', ...(counts === undefined ? ['Last known updates:'] : []), ...formatPackageTable(updates, width)]),
    ...formatApplicationDetails(row, width),
    ...formatTitledBlock('Updates that no run installs:', formatEntries(updates.flatMap(describeWithholding))),
    ...formatTitledBlock('CVEs named in the changelogs:', formatCvesOfPackages(updates, width)),
    ...formatTitledBlock(
      assessed.kernelPin === undefined ? 'Installed fixes that need a restart:' : 'Installed fixes that are not in use:',
      formatEntries(inactiveFixes.map((fix) => [fix.package, fix.cves.join(', ')])),
    ),
    ...formatEnrolmentLines('To patch it, add this to', enrolment?.kind === 'possible' ? enrolment.lines : [], options),
    '',
  ].join('\n');
}

function listFacts(
  { row, counts, whyUnknown, needsRestart, isOutOfSupport, kernelPin, problems = [] }: AssessedRow,
  { outlook, timer }: PatchingFacts,
): readonly (readonly [string, RichText])[] {
  const enrolment = outlook?.enrolment;
  const obstacle = enrolment?.kind === 'impossible' ? enrolment : undefined;
  const { release, reading, skipReason, lastPatchedAtMs, drainedSinceMs } = row;
  const worsening = problems.some(({ kind }) => isWorsening(kind)) ? undefined : row.worsening;
  const supportEndsOn = release?.supportEndsOn;
  const restartReasons = reading?.restartReasons.known === true ? reading.restartReasons.value : [];
  const leftOut = reading?.updates.flatMap(({ name, skippedByConfig }) => (skippedByConfig ? name : [])) ?? [];
  const advice = needsRestart === true ? reading?.manualRestartAdvice : undefined;
  const by = row.schedules === undefined ? '' : ` (${formatScheduleNames(row.schedules)})`;
  const restartNote = advice === undefined ? '' : rich`, but does not restart it for this; next: ${advice}`;
  const included = isUnscheduled(row) ? describeUnscheduled(row) : rich`includes it${by}${restartNote}`;
  const { blocker, refusedStart } = skipReason === undefined ? (outlook ?? {}) : {};
  const nextRun = blocker === undefined ? included : `cannot start, because ${blocker.headline}`;
  const isDue = timer !== undefined && row.enrolled && row.exclusion === undefined && !isUnscheduled(row) && blocker === undefined;
  return [
    ['release', release?.name ?? 'unknown'],
    [
      'support',
      supportEndsOn === undefined
        ? 'no end date known'
        : isOutOfSupport
          ? `ended ${formatSupportEnd(release ?? {})}`
          : `until ${supportEndsOn}`,
    ],
    ['Debian 13', hasGuidedUpgrade(row) ? formatGuestReleaseCheck(row.vmid ?? 'GUEST') : ''],
    ['updates', counts === undefined ? 'unknown' : counts.pending === 0 ? 'none' : formatUpdateCounts(counts)],
    ['restart', needsRestart === undefined ? 'unknown' : needsRestart ? `needed: ${restartReasons.join('; ')}` : 'not needed'],
    ['kernel', kernelPin === undefined ? '' : rich`${describeKernelPin(kernelPin)}; next: ${formatUnpinAdvice(row.name, kernelPin)}`],
    ['health', worsening === undefined ? '' : describeWorsening(worsening)],
    ['rejected', reading?.rejectedVersions === undefined ? '' : `still in use: ${reading.rejectedVersions.join(', ')}`],
    ['why unknown', row.enrolled ? (whyUnknown ?? '') : ''],
    ['held packages', reading?.heldPackages.join(', ') ?? ''],
    ['kept back', reading?.keptBack.join(', ') ?? ''],
    ['not selected', leftOut.join(', ')],
    ['inspected', reading === undefined ? 'never' : formatDateTime(reading.readAtMs)],
    ['package lists', reading?.listsFetchedAtMs.known === true ? formatDateTime(reading.listsFetchedAtMs.value) : 'unknown'],
    ['last patched', lastPatchedAtMs === undefined ? 'no successful update on record' : formatDateTime(lastPatchedAtMs)],
    ['maintenance', drainedSinceMs === undefined ? '' : formatDrainNote(row.name, drainedSinceMs)],
    ['selected by', outlook?.selectedBy ?? ''],
    ['next run', skipReason === undefined ? nextRun : rich`skips it: ${skipReason.why}`],
    ['seen', blocker?.evidence ?? ''],
    ['due', isDue ? describeNextStart(row, timer) : ''],
    ['last start', refusedStart === undefined || blocker !== undefined ? '' : describeRefusedStart(row, refusedStart)],
    ['obstacle', obstacle?.why ?? ''],
    [
      'application',
      row.hasUpdateCommand && row.applications === undefined
        ? 'not inspected; every run that includes the machine runs its update command'
        : '',
    ],
    ['fix', isOutOfSupport ? '' : (findFixSourceAdvice(row, whyUnknown) ?? '')],
    ['fix', worsening === undefined ? '' : formatWorseningAdvice(row.name)],
    ['fix', obstacle?.remedy ?? blocker?.advice ?? ''],
    ['fix', skipReason === undefined || enrolment !== undefined || isBlockerReported(problems, row) ? '' : (skipReason.fix ?? '')],
  ];
}

function describeWithholding({ name, to, withheld }: PendingUpdate): readonly (readonly [string, string])[] {
  return withheld === undefined ? [] : [[`${name} ${to}`, formatWithholding(withheld)]];
}
