/** Renders everything that the inventory knows about one machine, including its pending packages. */
import { formatScheduleNames } from '../../../model/schedules/schedule-status.ts';
import { isUnscheduled, updateClasses, type CveFix, type InventoryRow, describeUnscheduled } from '../../../model/inventory/inventory.ts';
import { findFixSourceAdvice, type AssessedRow } from '../../../model/inventory/status.ts';
import { describeKernelHold, describeWorsening, formatWorseningAdvice } from '../../../model/inventory/worsening.ts';
import { pluralize } from '../../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { toSentenceCase } from '../sentence-case.ts';
import { formatDateTime } from '../../../report/terminal/time-format.ts';
import { formatAge, formatRoughDuration, renderBackLink, renderBadge, renderHeading, renderNote, renderSmall } from '../components.ts';
import { describeRowHold, getRowTone, wasLastUpdateUndone, type AssessedInventory } from './inventory-summary.ts';
import { describeMachineKind } from './machine-link.ts';
import { renderAwaitedVersion, renderCves, renderPackageTable, renderUpdateClass } from '../package-table.ts';
import { formatDrainNote } from '../../../report/updates/overview.ts';
import { describeKernelPin, formatUnpinAdvice } from '../../../model/kernels/kernel-pin.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import { renderProblemCards } from './open-problems.ts';
import { isWorsening } from '../../../model/records/machine-record.ts';
import { joinText, rich, type RichText } from '../../../model/text/rich-text.ts';
import { isLeftAlone, listStatusLabels, type SummarizedRow } from '../../../model/inventory/machine-summary.ts';
import { listExposures } from '../../../model/inventory/exposure.ts';
import { describeExposure } from '../../../model/inventory/exposure-text.ts';
import { getUpdateClass, listWaitingPackages, type WaitingMachine } from '../../../model/inventory/by-package.ts';
import type { WebUiViewData } from '../../page-data.ts';
import { describeDisplayedHold } from '../holds.ts';
import { renderApplications } from './applications.ts';

export interface MachinePageParts {
  /** Says that a run has stopped at this machine. */
  readonly pause?: SafeHtml;
  readonly actions: SafeHtml;
  readonly history: SafeHtml;
}

export function renderMachineDetails(
  assessed: SummarizedRow,
  { isRestricted, areRunsSuspended }: Pick<AssessedInventory, 'isRestricted' | 'areRunsSuspended'>,
  { rootFacts, nowMs }: Pick<WebUiViewData, 'rootFacts' | 'nowMs'>,
  { pause = emptyHtml, actions, history }: MachinePageParts,
): SafeHtml {
  const { row, whyUnknown, isCommandOnly, problems = [] } = assessed;
  const facts = listFacts(assessed, isRestricted, nowMs, areRunsSuspended).map(
    ([name, text]) => markup`<dt>${name}</dt><dd>${renderAdvice(toSentenceCase(text, [row.name]))}</dd>`,
  );
  const holds = (rootFacts?.holds ?? []).filter(({ node }) => node !== undefined && node === row.node);
  return markup`<article>${renderBackLink('/', 'Overview')}
    ${renderHeading({ tone: getRowTone(assessed), status: listStatusLabels(assessed).join('; '), context: describeMachineKind(row), title: row.name || row.title, ...(assessed.summary.reason === undefined ? {} : { subtitle: `${toSentenceCase(assessed.summary.reason)}.` }) })}
    <div>${pause}${renderProblemCards(problems, nowMs)}
    ${whyUnknown === undefined ? emptyHtml : renderNote(!isLeftAlone(row) && isCommandOnly !== true ? 'warn' : 'neutral', 'No current data', whyUnknown)}
    ${problems.some(({ kind }) => isWorsening(kind)) ? emptyHtml : renderWorsening(row, isRestricted)}
    ${holds.map((hold) => markup`<p class="note warn">${describeDisplayedHold(hold)}</p>`)}</div>
    ${actions}<dl class="facts card">${facts}</dl>
    <div>${
      isRestricted
        ? markup`<p class="soft">Packages, applications, CVEs and reasons require Sys.Audit on every node and VM.Audit on every guest.</p>`
        : markup`${renderUpdates(assessed, nowMs)}${renderApplications(row, nowMs)}`
    }</div>${history}<div>${renderInstalledFixes(row.cveFixes, nowMs)}</div></article>`;
}

function renderWorsening({ name, worsening }: InventoryRow, isRestricted: boolean): SafeHtml {
  if (worsening === undefined) return emptyHtml;
  const details = markup`${toSentenceCase(describeWorsening(worsening))}. ${describeKernelHold(worsening)} ${renderAdvice(toSentenceCase(formatWorseningAdvice(name)))}`;
  const title = `It ${worsening.holdsKernel ? 'got' : 'may have got'} worse after its update`;
  return renderNote(worsening.holdsKernel ? 'bad' : 'warn', title, isRestricted ? 'The reason is hidden from your account' : details);
}

function listFacts(
  { row, counts, whyUnknown, needsRestart, dataAsOfMs, isOutOfSupport, kernelPin, problems }: AssessedRow,
  isRestricted: boolean,
  nowMs: number,
  areRunsSuspended: boolean,
): readonly (readonly [name: string, text: RichText])[] {
  const { release, reading, skipReason, lastPatchedAtMs, drainedSinceMs } = row;
  const formatTime = (atMs: number) => `${formatDateTime(atMs)} (${formatAge(atMs, nowMs)})`;
  const listPackages = (label: string, names: readonly string[] = []) =>
    names.length === 0 ? [] : [[label, `${pluralize(names.length, 'package')}${isRestricted ? '' : `: ${names.join(', ')}`}`] as const];
  const restartReasons = reading?.restartReasons.known === true ? reading.restartReasons.value : [];
  const skipped =
    row.hold === undefined
      ? skipReason && rich`skipped: ${joinText([skipReason.why, skipReason.fix ?? ''].filter(Boolean), '; next: ')}`
      : `skipped: it is ${describeRowHold(row.hold)}${row.hold.reason === undefined ? '' : ` (${row.hold.reason})`}`;
  const advice = needsRestart === true ? reading?.manualRestartAdvice : undefined;
  const restartNote = advice === undefined ? '' : rich`, but not restarted for this${isRestricted ? '' : rich`; next: ${advice}`}`;
  const sourceAdvice = isOutOfSupport ? undefined : findFixSourceAdvice(row, whyUnknown);
  const by = row.schedules === undefined ? '' : ` (${formatScheduleNames(row.schedules)})`;
  const scheduled = areRunsSuspended && row.kind === 'node' ? 'suspended until the drain ends' : rich`included${by}${restartNote}`;
  const included = isUnscheduled(row) ? describeUnscheduled(row) : scheduled;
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
    ...listPackages('Held packages', reading?.heldPackages),
    ...listPackages('Rejected, but still in use', reading?.rejectedVersions),
    ['Restart', needsRestart === undefined ? 'unknown' : needsRestart ? `needed: ${restartReasons.join('; ')}` : 'not needed'],
    ...(kernelPin === undefined
      ? []
      : [['Kernel', rich`${describeKernelPin(kernelPin)}; next: ${formatUnpinAdvice(row.name, kernelPin)}`] as const]),
    [
      'Last patched',
      lastPatchedAtMs === undefined
        ? 'no record'
        : `${formatTime(lastPatchedAtMs)}${wasLastUpdateUndone(row, problems) ? ', and then rolled back' : ''}`,
    ],
    ['Data from', dataAsOfMs === undefined ? 'unknown' : formatTime(dataAsOfMs)],
    ...(drainedSinceMs === undefined ? [] : [['Maintenance', formatDrainNote(row.name, drainedSinceMs)] as const]),
    ['Next run', skipped ?? (row.enrolled ? included : 'not enrolled for patching')],
  ];
}

function renderUpdates(assessed: AssessedRow, nowMs: number): SafeHtml {
  const getRank = (waiting: WaitingMachine) => updateClasses.indexOf(getUpdateClass(waiting));
  const rows = [...listWaitingPackages(assessed)]
    .sort(([, a], [, b]) => getRank(a) - getRank(b))
    .map(([name, waiting]) => renderUpdate(name, waiting, nowMs));
  if (rows.length === 0) return emptyHtml;
  return markup`<h2>${assessed.counts === undefined ? 'Updates that were last seen' : 'Pending updates'}</h2>${renderPackageTable(['Package', 'Version', 'Type'], rows)}`;
}

function renderUpdate(name: string, waiting: WaitingMachine, nowMs: number): SafeHtml {
  const cves = waiting.update?.cves;
  const cveList = cves === undefined ? emptyHtml : cves.known ? renderCves(cves.value) : renderSmall(`CVEs unknown: ${cves.why}`);
  return markup`<tr><th scope="row">${name} ${cveList}</th>
    <td>${renderAwaitedVersion(waiting)}</td><td>${renderUpdateClass(getUpdateClass(waiting), waiting.sinceMs, nowMs)}</td></tr>`;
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
