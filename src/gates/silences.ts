/** Decides which alerts a run silences, and for how long. */
import { silencePlaceholderPattern, type SilenceRule } from '../config/sections/alertmanager.ts';
import type { DisruptedMachine } from '../model/run/disruption.ts';
import { silenceAuthor, type AlertLabelMatcher, type DesiredSilence, type FiringAlert, type StoredSilence } from '../model/run/silence.ts';

/** proxroll's alerts come through the exporter of its node and carry that node's `instance` label, so every silence excludes them. */
const ownAlertsExclusion: AlertLabelMatcher = { name: 'alertname', value: 'Proxroll.*', isRegex: true, isEqual: false };

const leaseMinutes = 10;
/** The time between the last renewal and the start of the reboot, and between the boot and the first renewal after it. */
const rebootMarginMinutes = 2;

function escapeRegExp(text: string): string {
  return text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
}

function getCommentPrefix(run: string): string {
  return `proxroll run ${run}: `;
}

/**
 * Builds one silence for each rule that applies to the machine.
 *
 * @param addresses - The IP addresses and host names under which the machine is known.
 */
export function buildSilences(
  rules: readonly SilenceRule[],
  { kind, title, name, turn, guest }: DisruptedMachine,
  addresses: readonly string[],
  run: string,
): readonly DesiredSilence[] {
  // A guest's name can be unknown. An empty alternative in a pattern would match every alert that lacks the label.
  const names = name === '' ? [] : [escapeRegExp(name)];
  const alternatives: Readonly<Record<string, readonly string[] | undefined>> = {
    name: names,
    vmid: guest === undefined ? [] : [`${guest.vmid}`],
    host: [
      ...names.map((escaped) => `${escaped}(?:\\.[^:]+)?`),
      ...[...new Set(addresses)].map((address) => escapeRegExp(address.includes(':') ? `[${address}]` : address)),
    ],
  };
  const isExpandable = (pattern: string) =>
    [...pattern.matchAll(silencePlaceholderPattern)].every(([, key]) => alternatives[`${key}`]?.[0]);
  const expand = (pattern: string) =>
    pattern.replaceAll(silencePlaceholderPattern, (_, key: string) => `(?:${alternatives[key]?.join('|')})`);
  const reason = title === turn ? `${title} is being patched` : `${title} is interrupted while ${turn} is patched`;
  return rules
    .filter(({ for: scope, match }) => (scope === undefined || scope === `${kind}s`) && Object.values(match).every(isExpandable))
    .map(({ match }, index) => ({
      comment: `${getCommentPrefix(run)}${reason}${index === 0 ? '' : ` (${index + 1})`}`,
      matchers: [
        ...Object.entries(match).map(([label, pattern]) => ({ name: label, value: expand(pattern), isRegex: true, isEqual: true })),
        ownAlertsExclusion,
      ],
    }));
}

/**
 * Returns how long a silence lasts unless it is renewed. Nothing renews it while the node that runs proxroll reboots.
 *
 * @param ownRebootMinutes - The timeout for that reboot if it is about to happen.
 */
export function getSilenceLeaseMs(ownRebootMinutes = 0): number {
  return Math.max(leaseMinutes, ownRebootMinutes + rebootMarginMinutes) * 60_000;
}

export interface SilenceChanges {
  /** The silences to create, or to extend if they are `stored`. */
  readonly save: readonly { readonly silence: DesiredSilence; readonly stored: StoredSilence | undefined }[];
  /** The ids of the run's silences that are no longer needed, including duplicates from a request whose response was lost. */
  readonly expire: readonly string[];
}

/** Compares the silences that a run needs with those that exist. Silences of people and of other runs are never touched. */
export function planSilenceChanges(desired: readonly DesiredSilence[], existing: readonly StoredSilence[], run: string): SilenceChanges {
  const own = existing.filter(({ createdBy, comment }) => createdBy === silenceAuthor && comment.startsWith(getCommentPrefix(run)));
  const save = desired.map((silence) => ({ silence, stored: own.find(({ comment }) => comment === silence.comment) }));
  return { save, expire: own.filter((silence) => !save.some(({ stored }) => stored === silence)).map(({ id }) => id) };
}

/**
 * Returns whether the silences still hide an alert that began during the disruption. Prometheus resolves such an alert only a scrape and an
 * evaluation after the machine has recovered, so ending the silences sooner would send the notification after all.
 */
export function hidesDisruptionAlert(
  silences: readonly DesiredSilence[],
  sinceMs: number,
  existing: readonly StoredSilence[],
  alerts: readonly FiringAlert[],
): boolean {
  const ids = new Set(existing.filter(({ comment }) => silences.some((silence) => silence.comment === comment)).map(({ id }) => id));
  return alerts.some(({ startedAtMs, silencedBy }) => startedAtMs >= sinceMs && silencedBy.some((id) => ids.has(id)));
}
