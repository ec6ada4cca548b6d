/** The facts of a message, pairs of a name and a value in one line each, and what a person can open from it. */
import { isDeepStrictEqual } from 'node:util';
import { getWebUiUrl } from '../model/network/address.ts';
import { pluralize } from '../model/text/format.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import type { NotificationMessage, NotificationFact } from '../model/notifications/message.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { getTemporaryChangeStatus } from '../report/status/temporary-changes.ts';
import { buildMachineStatusRows, type MachineStatusRow } from '../report/status/machine-rows.ts';
import { formatTruncatedList } from '../report/terminal/text-layout.ts';
import { listGuestsDown, getMachineResult, formatMachineResult } from '../report/status/results.ts';

export type NameValuePair = readonly [name: string, value: string];

export function toMessageFacts(...pairs: readonly NameValuePair[]): readonly NotificationFact[] {
  return pairs.map(([name, value]) => ({ name: toSingleLine(name), value: toSingleLine(value) === '' ? '-' : toSingleLine(value) }));
}

/** Both lengths of them; the short one only where it is another. */
export function buildFullAndBriefFacts(
  whole: readonly NameValuePair[],
  brief: readonly NameValuePair[],
): Pick<NotificationMessage, 'facts' | 'brief'> {
  return { facts: toMessageFacts(...whole), ...(isDeepStrictEqual(brief, whole) ? {} : { brief: toMessageFacts(...brief) }) };
}

export function getMessageOrigin(state: RunState, atMs: number): Pick<NotificationMessage, 'cluster' | 'host' | 'run' | 'atMs'> {
  return { cluster: state.cluster, host: state.node, run: state.run, atMs };
}

/** What each node got, a line each. */
export function listMachineFacts(state: RunState): readonly NameValuePair[] {
  return buildMachineStatusRows(state).map((row) => toMachineFact(row, state));
}

function toMachineFact(row: MachineStatusRow, state: RunState): NameValuePair {
  return [row.node, formatMachineResult(getMachineResult(row, state), row.tookMs)];
}

/** So many have a line each on a small screen. */
const maxListedMachines = 6;

/** Those with a story of their own, and the others by their names. */
export function summarizeMachineFacts(state: RunState): readonly NameValuePair[] {
  const rows = buildMachineStatusRows(state);
  if (rows.length <= maxListedMachines) return listMachineFacts(state);
  const isPlain = ({ status, done }: MachineStatusRow) => status === 'waiting' || (status === 'done' && done?.left.length === 0);
  const named = (name: string, status: MachineStatusRow['status']): readonly NameValuePair[] => {
    const nodes = rows.filter((row) => row.status === status && isPlain(row)).map((row) => row.node);
    return nodes.length === 0 ? [] : [[name, formatTruncatedList(nodes)]];
  };
  return [
    ...rows.filter((row) => !isPlain(row)).map((row) => toMachineFact(row, state)),
    ...named('done', 'done'),
    ...named('waiting', 'waiting'),
  ];
}

export function listTemporaryChangeFacts(state: RunState): readonly NameValuePair[] {
  return state.loans.map((loan) => {
    const { what, byHand } = getTemporaryChangeStatus(loan, state);
    return ['temporary change', `${what}; by hand: ${byHand}`];
  });
}

/** So many guests have a line each on a small screen. */
const maxListedGuests = 3;

/** Guests by their names where they are many: how each comes back `proxroll loans` tells. */
export function summarizeTemporaryChangeFacts(state: RunState): readonly NameValuePair[] {
  const titles = state.loans.flatMap((loan) => ('vmid' in loan ? [loan.title] : []));
  if (titles.length <= maxListedGuests) return listTemporaryChangeFacts(state);
  const others = listTemporaryChangeFacts({ ...state, loans: state.loans.filter((loan) => !('vmid' in loan)) });
  return [
    ...others,
    ['temporary change', `${pluralize(titles.length, 'guest')}: ${formatTruncatedList(titles)}; how each comes back: proxroll loans`],
  ];
}

/** Those with the same value under one name. */
export function mergeFactsByValue(pairs: readonly NameValuePair[]): readonly NameValuePair[] {
  const names = new Map<string, string[]>();
  for (const [name, value] of pairs) names.set(value, [...(names.get(value) ?? []), name]);
  return [...names].map(([value, all]) => [formatTruncatedList(all), value]);
}

export function listGuestsDownFacts(state: RunState): readonly NameValuePair[] {
  const titles = listGuestsDown(state);
  return titles.length === 0 ? [] : [['not running now', formatTruncatedList(titles)]];
}

/** Installed beside the manual of Proxmox VE, which every node serves. */
const problemsPage = '/pve-docs/proxroll.html';

/** The page with its buttons, what to do about the code, and a shell for everything else. @param web where Proxmox VE is opened; without it there are no links @param hasPage whether our own page is on */
export function addMessageLinks(message: NotificationMessage, web: string | undefined, hasPage = false): NotificationMessage {
  const { kind, code, run, host } = message;
  if (web === undefined) return message;
  const [label, path] = kind === 'planned' ? ['See the plan', 'plan'] : ['See the run', ''];
  const links = [
    ...(hasPage ? [{ label, url: `${getWebUiUrl(web)}/${path}` }] : []),
    ...(code === undefined ? [] : [{ label: 'What to do', url: `${web}${problemsPage}#${encodeURIComponent(code)}` }]),
    // The tab of the node with its shell. Source: StateProvider.js of pve-manager.
    ...(run === undefined ? [] : [{ label: `Shell of ${host}`, url: `${web}/#v1:0:=${encodeURIComponent(`node/${host}`)}:4:=jsconsole` }]),
  ];
  return links.length === 0 ? message : { ...message, links };
}
