/** Builds the name-value lines and the links that notifications contain. */
import { getManualUrl, getPlanPagePath, getWebUiUrl } from '../model/network/address.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { pluralize } from '../model/text/format.ts';
import { toSingleLineText, toSingleLine } from '../model/text/untrusted-text.ts';
import { hasReport, type NotificationMessage, type NotificationFact, type NotificationLink } from '../model/notifications/message.ts';
import { isEmptyPlan } from '../model/plan/plan.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { getTemporaryChangeStatus } from '../report/status/temporary-changes.ts';
import { buildMachineStatusRows, type MachineStatusRow } from '../report/status/machine-rows.ts';
import { listGuestsStoppedByRun, getMachineResult, formatMachineResult } from '../report/status/results.ts';
import { formatTruncatedList } from '../model/text/truncated-list.ts';
import { getHowToAnchor } from '../model/records/how-to.ts';
import { isChangeInPlace } from '../model/run/temporary-change.ts';
import { cmd, rich, type RichText } from '../model/text/rich-text.ts';

export type NameValuePair = readonly [name: string, value: RichText];

export function toNotificationFacts(...pairs: readonly NameValuePair[]): readonly NotificationFact[] {
  return pairs.map(([name, value]) => ({ name: toSingleLine(name), value: toSingleLineText(value) || '-' }));
}

export function getNotificationRunFields(
  state: RunState,
  atMs: number,
): Pick<NotificationMessage, 'cluster' | 'host' | 'run' | 'schedule' | 'atMs' | 'hadEmptyPlan'> {
  const hadEmptyPlan = state.plan !== undefined && isEmptyPlan(state.plan);
  return {
    cluster: state.cluster,
    host: state.node,
    run: state.run,
    ...omitUndefined({ schedule: state.schedule?.name }),
    atMs,
    ...(hadEmptyPlan ? { hadEmptyPlan } : {}),
  };
}

/** Lists the result of each machine, one per line. */
export function listMachineResultNotificationFacts(state: RunState): readonly NameValuePair[] {
  return buildMachineStatusRows(state).map((row) => toMachineFact(row, state));
}

function toMachineFact(row: MachineStatusRow, state: RunState): NameValuePair {
  return [row.machine, formatMachineResult(getMachineResult(row, state), row.tookMs)];
}

export function listTemporaryChangeNotificationFacts(state: RunState): readonly NameValuePair[] {
  return state.temporaryChanges.filter(isChangeInPlace).map((change) => {
    const { what, byHand } = getTemporaryChangeStatus(change, state);
    return ['temporary change', rich`${what}; by hand: ${byHand}`];
  });
}

/** A summary lists up to this many guests individually. */
const maxListedGuests = 3;

/** Lists the temporary changes. If many guests are affected, they share one line that refers to `proxroll changes`. */
export function summarizeTemporaryChangeNotificationFacts(state: RunState): readonly NameValuePair[] {
  const titles = state.temporaryChanges.flatMap((change) => ('vmid' in change ? [change.title] : []));
  if (titles.length <= maxListedGuests) return listTemporaryChangeNotificationFacts(state);
  const others = listTemporaryChangeNotificationFacts({
    ...state,
    temporaryChanges: state.temporaryChanges.filter((change) => !('vmid' in change)),
  });
  return [
    ...others,
    [
      'temporary change',
      rich`${pluralize(titles.length, 'guest')}: ${formatTruncatedList(titles)}; to restore them by hand, see: ${cmd`proxroll changes`}`,
    ],
  ];
}

export function listGuestsDownNotificationFacts(state: RunState): readonly NameValuePair[] {
  const titles = listGuestsStoppedByRun(state);
  return titles.length === 0 ? [] : [['not running now', formatTruncatedList(titles)]];
}

/**
 * Adds links to proxroll's web page, to the part of the manual that helps with the message, and to the node's shell. The last message of
 * a run also says in its text where the report is, because not every receiver can show links.
 *
 * @param web - The URL of the Proxmox VE web interface. Without it, no links are added.
 * @param hasPage - Whether proxroll's own web page is enabled.
 */
export function addNotificationLinks(message: NotificationMessage, web: string | undefined, hasPage = false): NotificationMessage {
  const { run, host } = message;
  const page = web === undefined || !hasPage ? undefined : buildPageLink(message, getWebUiUrl(web));
  const withReport = hasReport(message)
    ? addNotificationFact(
        { ...message, ...omitUndefined({ reportUrl: page?.url }) },
        { name: 'report', value: page?.url ?? rich`on ${host}: ${cmd`proxroll report ${run ?? ''}`}` },
      )
    : message;
  if (web === undefined) return withReport;
  const anchor = findManualAnchor(message);
  const links = [
    ...(page === undefined ? [] : [page]),
    ...(anchor === undefined
      ? []
      : [{ label: anchor === getHowToAnchor('skip-a-run') ? 'How to skip it' : 'What to do', url: `${getManualUrl(web)}#${anchor}` }]),
    // This URL fragment opens the node's Shell tab. Source: StateProvider.js in pve-manager.
    ...(run === undefined ? [] : [{ label: `Shell on ${host}`, url: `${web}/#v1:0:=${encodeURIComponent(`node/${host}`)}:4:=jsconsole` }]),
  ];
  return links.length === 0 ? withReport : { ...withReport, links };
}

/** The entry of an exit code is never linked, because it covers many problems and may contradict the message's own advice. */
function findManualAnchor({ kind, severity, code, howTo }: NotificationMessage): string | undefined {
  if (howTo !== undefined) return getHowToAnchor(howTo);
  if (code === 'exposure') return severity === 'info' ? undefined : getHowToAnchor('fix-is-missing');
  if (code !== undefined && !/^\d$/.test(code)) return encodeURIComponent(code);
  if (kind === 'paused' || code === '4') return getHowToAnchor('run-has-paused');
  return kind === 'planned' ? getHowToAnchor('skip-a-run') : undefined;
}

function buildPageLink(message: NotificationMessage, pageUrl: string): NotificationLink {
  if (hasReport(message)) return { label: 'See the report', url: `${pageUrl}/runs/${message.run ?? ''}` };
  if (message.kind !== 'planned') return { label: 'See the run', url: `${pageUrl}/` };
  return { label: 'See the plan', url: `${pageUrl}${getPlanPagePath(message.schedule)}` };
}

export function addNotificationFact(message: NotificationMessage, fact: NotificationFact): NotificationMessage {
  return { ...message, facts: [...message.facts, fact] };
}
