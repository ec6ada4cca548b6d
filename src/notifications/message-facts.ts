/** Builds the name-value lines and the links that notifications contain. */
import { isDeepStrictEqual } from 'node:util';
import { getPlanPagePath, getWebUiUrl } from '../model/network/address.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { pluralize } from '../model/text/format.ts';
import { toSingleLineText, toSingleLine } from '../model/text/untrusted-text.ts';
import type { NotificationMessage, NotificationFact, NotificationLink } from '../model/notifications/message.ts';
import { isEmptyPlan } from '../model/plan/plan.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { getTemporaryChangeStatus } from '../report/status/temporary-changes.ts';
import { buildMachineStatusRows, type MachineStatusRow } from '../report/status/machine-rows.ts';
import { listGuestsStoppedByRun, getMachineResult, formatMachineResult } from '../report/status/results.ts';
import { formatTruncatedList } from '../model/text/truncated-list.ts';
import { isChangeInPlace } from '../model/run/temporary-change.ts';
import { cmd, listDistinctTexts, rich, type RichText } from '../model/text/rich-text.ts';

export type NameValuePair = readonly [name: string, value: RichText];

export function toNotificationFacts(...pairs: readonly NameValuePair[]): readonly NotificationFact[] {
  return pairs.map(([name, value]) => ({ name: toSingleLine(name), value: toSingleLineText(value) || '-' }));
}

/**
 * Builds the full list of name-value lines for a notification. A brief list for small screens is added only if it differs from the full
 * list.
 */
export function buildFullAndBriefNotificationFacts(
  full: readonly NameValuePair[],
  brief: readonly NameValuePair[],
): Pick<NotificationMessage, 'facts' | 'brief'> {
  return { facts: toNotificationFacts(...full), ...(isDeepStrictEqual(brief, full) ? {} : { brief: toNotificationFacts(...brief) }) };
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
  return [row.node, formatMachineResult(getMachineResult(row, state), row.tookMs)];
}

/** A brief notification lists up to this many machines individually. */
const maxListedMachines = 6;

/**
 * Summarizes the machines' results. Active machines and machines with a problem get a line each, while all finished machines share one line
 * and all waiting machines share another.
 */
export function summarizeMachineResultNotificationFacts(state: RunState): readonly NameValuePair[] {
  const rows = buildMachineStatusRows(state);
  if (rows.length <= maxListedMachines) return listMachineResultNotificationFacts(state);
  const isPlain = ({ status, done }: MachineStatusRow) => status === 'waiting' || (status === 'done' && done?.left.length === 0);
  const groupByStatus = (name: string, status: MachineStatusRow['status']): readonly NameValuePair[] => {
    const nodes = rows.filter((row) => row.status === status && isPlain(row)).map((row) => row.node);
    return nodes.length === 0 ? [] : [[name, formatTruncatedList(nodes)]];
  };
  return [
    ...rows.filter((row) => !isPlain(row)).map((row) => toMachineFact(row, state)),
    ...groupByStatus('done', 'done'),
    ...groupByStatus('waiting', 'waiting'),
  ];
}

export function listTemporaryChangeNotificationFacts(state: RunState): readonly NameValuePair[] {
  return state.temporaryChanges.filter(isChangeInPlace).map((change) => {
    const { what, byHand } = getTemporaryChangeStatus(change, state);
    return ['temporary change', rich`${what}; by hand: ${byHand}`];
  });
}

/** A brief notification lists up to this many guests individually. */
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

/** Merges the name-value pairs that have the same value into one pair that lists all their names. */
export function mergeNotificationFactsByValue(pairs: readonly NameValuePair[]): readonly NameValuePair[] {
  const names = new Map<string, string[]>();
  for (const [name, value] of pairs) names.set(String(value), [...(names.get(String(value)) ?? []), name]);
  return listDistinctTexts(pairs.map(([, value]) => value)).map((value) => [formatTruncatedList(names.get(String(value)) ?? []), value]);
}

export function listGuestsDownNotificationFacts(state: RunState): readonly NameValuePair[] {
  const titles = listGuestsStoppedByRun(state);
  return titles.length === 0 ? [] : [['not running now', formatTruncatedList(titles)]];
}

/** The troubleshooting page is installed next to the Proxmox VE manual, which every node serves. */
const problemsPage = '/pve-docs/proxroll.html';

/**
 * Adds links to proxroll's web page, to the troubleshooting advice for the message's code, and to the node's shell. The last message of
 * a run also says in its text where the report is, because not every receiver can show links.
 *
 * @param web - The URL of the Proxmox VE web interface. Without it, no links are added.
 * @param hasPage - Whether proxroll's own web page is enabled.
 */
export function addNotificationLinks(message: NotificationMessage, web: string | undefined, hasPage = false): NotificationMessage {
  const { code, run, host } = message;
  const page = web === undefined || !hasPage ? undefined : buildPageLink(message, getWebUiUrl(web));
  const withReport = hasReport(message)
    ? addNotificationFact(message, { name: 'report', value: page?.url ?? rich`on ${host}: ${cmd`proxroll report ${run ?? ''}`}` })
    : message;
  if (web === undefined) return withReport;
  const links = [
    ...(page === undefined ? [] : [page]),
    ...(code === undefined ? [] : [{ label: 'What to do', url: `${web}${problemsPage}#${encodeURIComponent(code)}` }]),
    // This URL fragment opens the node's Shell tab. Source: StateProvider.js in pve-manager.
    ...(run === undefined ? [] : [{ label: `Shell on ${host}`, url: `${web}/#v1:0:=${encodeURIComponent(`node/${host}`)}:4:=jsconsole` }]),
  ];
  return links.length === 0 ? withReport : { ...withReport, links };
}

function hasReport({ kind, run }: NotificationMessage): boolean {
  return run !== undefined && (kind === 'finished' || kind === 'abandoned');
}

function buildPageLink(message: NotificationMessage, pageUrl: string): NotificationLink {
  if (hasReport(message)) return { label: 'See the report', url: `${pageUrl}/runs/${message.run ?? ''}` };
  if (message.kind !== 'planned') return { label: 'See the run', url: `${pageUrl}/` };
  return { label: 'See the plan', url: `${pageUrl}${getPlanPagePath(message.schedule)}` };
}

export function addNotificationFact({ brief, ...message }: NotificationMessage, fact: NotificationFact): NotificationMessage {
  return { ...message, facts: [...message.facts, fact], ...(brief === undefined ? {} : { brief: [...brief, fact] }) };
}
