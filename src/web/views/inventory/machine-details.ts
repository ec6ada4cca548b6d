/** Renders everything that the inventory knows about one machine, including its pending packages. */
import { formatScheduleNames } from '../../../model/schedules/schedule-status.ts';
import { isUnscheduled, updateClasses, type CveFix, type InventoryRow, type PendingUpdate } from '../../../model/inventory/inventory.ts';
import { findFixSourceAdvice, type AssessedRow } from '../../../model/inventory/status.ts';
import { describeKernelHold, describeWorsening, formatWorseningAdvice } from '../../../model/inventory/worsening.ts';
import { pluralize } from '../../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { capitalizeSentence } from '../../../report/terminal/text-layout.ts';
import { formatDateTime } from '../../../report/terminal/time-format.ts';
import { formatAge, formatRoughDuration, renderBadge, renderHeading, renderNote, renderSmall } from '../components.ts';
import { getRowTone } from './inventory-summary.ts';
import { describeMachineKind } from './machine-link.ts';
import { renderCves, renderLeftOutReason, renderPackageTable, renderUpdateClass, renderVersionChange } from '../package-table.ts';
import { formatDrainNote } from '../../../report/updates/overview.ts';
import { describeKernelPin, formatUnpinAdvice } from '../../../model/kernels/kernel-pin.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import { renderProblemCards } from './open-problems.ts';
import { isWorsening } from '../../../model/records/machine-record.ts';
import { joinText, rich, type RichText } from '../../../model/text/rich-text.ts';
import { isLeftAlone, listStatusLabels, type SummarizedRow } from '../../../model/inventory/machine-summary.ts';
import { listExposures } from '../../../model/inventory/exposure.ts';
import { describeExposure } from '../../../model/inventory/exposure-text.ts';

export function renderMachineDetails(
  assessed: SummarizedRow,
  isRestricted: boolean,
  nowMs: number,
  areRunsSuspended = false,
  actions = emptyHtml,
): SafeHtml {
  const { row, whyUnknown, isCommandOnly, problems = [] } = assessed;
  const facts = listFacts(assessed, isRestricted, nowMs, areRunsSuspended).map(
    ([name, text]) => markup`<dt>${name}</dt><dd>${renderAdvice(capitalizeSentence(text))}</dd>`,
  );
  return markup`<article>
    ${renderHeading({ tone: getRowTone(assessed), status: listStatusLabels(assessed).join('; '), context: describeMachineKind(row), title: row.name || row.title })}
    ${renderProblemCards(problems, nowMs)}
    ${whyUnknown === undefined ? emptyHtml : renderNote(!isLeftAlone(row) && isCommandOnly !== true ? 'warn' : 'neutral', 'No current data', whyUnknown)}
    ${problems.some(({ kind }) => isWorsening(kind)) ? emptyHtml : renderWorsening(row, isRestricted)}
    <dl class="facts card">${facts}</dl>${actions}
    ${
      isRestricted
        ? markup`<p class="soft">Package names, CVEs and reasons require Sys.Audit on every node and VM.Audit on every guest.</p>`
        : markup`${renderUpdates(assessed, nowMs)}${renderInstalledFixes(row.cveFixes, nowMs)}`
    }</article>`;
}

function renderWorsening({ name, worsening }: InventoryRow, isRestricted: boolean): SafeHtml {
  if (worsening === undefined) return emptyHtml;
  const details = markup`${capitalizeSentence(describeWorsening(worsening))}. ${describeKernelHold(worsening)} ${renderAdvice(capitalizeSentence(formatWorseningAdvice(name)))}`;
  const title = `It ${worsening.holdsKernel ? 'got' : 'may have got'} worse after its update`;
  return renderNote(worsening.holdsKernel ? 'bad' : 'warn', title, isRestricted ? 'The reason is hidden from your account' : details);
}

function listFacts(
  { row, counts, whyUnknown, needsRestart, dataAsOfMs, isOutOfSupport, kernelPin }: AssessedRow,
  isRestricted: boolean,
  nowMs: number,
  areRunsSuspended: boolean,
): readonly (readonly [name: string, text: RichText])[] {
  const { release, reading, skipReason, lastPatchedAtMs, drainedSinceMs } = row;
  const formatTime = (atMs: number) => `${formatDateTime(atMs)} (${formatAge(atMs, nowMs)})`;
  const listPackages = (label: string, names: readonly string[] = []) =>
    names.length === 0 ? [] : [[label, `${pluralize(names.length, 'package')}${isRestricted ? '' : `: ${names.join(', ')}`}`] as const];
  const restartReasons = reading?.restartReasons.known === true ? reading.restartReasons.value : [];
  const skipped = skipReason && rich`skipped: ${joinText([skipReason.why, skipReason.fix ?? ''].filter(Boolean), '; next: ')}`;
  const advice = needsRestart === true ? reading?.manualRestartAdvice : undefined;
  const restartNote = advice === undefined ? '' : rich`, but not restarted for this${isRestricted ? '' : rich`; next: ${advice}`}`;
  const sourceAdvice = isOutOfSupport ? undefined : findFixSourceAdvice(row, whyUnknown);
  const by = row.schedules === undefined ? '' : ` (${formatScheduleNames(row.schedules)})`;
  const scheduled = areRunsSuspended && row.kind === 'node' ? 'suspended until the drain ends' : rich`included${by}${restartNote}`;
  const included = isUnscheduled(row) ? 'no schedule patches it' : scheduled;
  return [
    ['Release', release?.name ?? 'unknown'],
    [
      'End of support',
      release?.supportEndsOn === undefined
        ? 'no date known'
        : `${release.supportEndsOn}${release.mayHaveEndedEarlier === true ? ' or earlier' : ''}${isOutOfSupport ? ' (ended)' : ''}`,
    ],
    [
      'Updates',
      counts === undefined
        ? 'unknown'
        : `${counts.pending} pending: ${counts.security} security${counts.unclassified === 0 ? '' : `, ${counts.unclassified} not classified by the vendor`}`,
    ],
    ...(isRestricted ? [] : listExposures(row, nowMs)).map(
      (exposure) => ['Exposed', `for ${formatRoughDuration(nowMs - exposure.sinceMs)}: ${describeExposure(exposure)}`] as const,
    ),
    ...(sourceAdvice === undefined ? [] : [['Fix', sourceAdvice] as const]),
    ...listPackages('Kept back', reading?.keptBack),
    ...listPackages('On hold', reading?.heldPackages),
    ...listPackages('Rejected, but still in use', reading?.rejectedVersions),
    ['Restart', needsRestart === undefined ? 'unknown' : needsRestart ? `needed: ${restartReasons.join('; ')}` : 'not needed'],
    ...(kernelPin === undefined
      ? []
      : [['Kernel', rich`${describeKernelPin(kernelPin)}; next: ${formatUnpinAdvice(row.name, kernelPin)}`] as const]),
    ['Last patched', lastPatchedAtMs === undefined ? 'no record' : formatTime(lastPatchedAtMs)],
    ['Data from', dataAsOfMs === undefined ? 'unknown' : formatTime(dataAsOfMs)],
    ...(drainedSinceMs === undefined ? [] : [['Maintenance', formatDrainNote(row.name, drainedSinceMs)] as const]),
    ['Next run', skipped ?? (row.enrolled ? included : 'not enrolled for patching')],
  ];
}

function renderUpdates({ row, counts }: AssessedRow, nowMs: number): SafeHtml {
  const updates = [...(row.reading?.updates ?? [])].sort((a, b) => updateClasses.indexOf(a.class) - updateClasses.indexOf(b.class));
  if (updates.length === 0) return emptyHtml;
  const rows = updates.map((update) => renderUpdate(update, nowMs));
  return markup`<h2>${counts === undefined ? 'Updates that were last seen' : 'Pending updates'}</h2>${renderPackageTable(['Package', 'Version', 'Type'], rows)}`;
}

function renderUpdate(update: PendingUpdate, nowMs: number): SafeHtml {
  const { name, cves, firstSeenAtMs } = update;
  const cveList = cves === undefined ? emptyHtml : cves.known ? renderCves(cves.value) : renderSmall(`CVEs unknown: ${cves.why}`);
  return markup`<tr><th scope="row">${name} ${cveList}${renderLeftOutReason(update)}</th>
    <td>${renderVersionChange(update)}</td><td>${renderUpdateClass(update.class, firstSeenAtMs, nowMs)}</td></tr>`;
}

function renderInstalledFixes(fixes: readonly CveFix[], nowMs: number): SafeHtml {
  const installed = (['installed', 'running'] as const).flatMap((state) => fixes.filter((fix) => fix.state === state));
  if (installed.length === 0) return emptyHtml;
  const rows = installed.map(
    ({ package: name, version, cves, state, sinceMs }) =>
      markup`<tr><th scope="row">${name} ${renderCves(cves)}</th><td><code>${version}</code></td>
          <td>${state === 'running' ? renderBadge('good', 'running') : renderBadge('warn', 'needs a restart')} ${renderSmall(`for ${formatRoughDuration(nowMs - sinceMs)}`)}</td></tr>`,
  );
  return markup`<h2>Installed CVE fixes</h2>${renderPackageTable(['Package', 'Version', 'State'], rows)}`;
}
