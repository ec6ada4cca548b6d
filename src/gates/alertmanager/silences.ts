/** Decides which alerts a run silences, and for how long. */
import { silencePlaceholderPattern, type SilenceRule } from '../../config/sections/alertmanager.ts';
import type { DisruptedMachine } from '../../model/run/disruption.ts';
import {
  silenceAuthor,
  type AlertLabelMatcher,
  type DesiredSilence,
  type FiringAlert,
  type StoredSilence,
} from '../../model/run/silence.ts';

/**
 * Every silence excludes the alerts about proxroll itself. They carry the `instance` label of the node that exports proxroll's metrics, so
 * a silence for that node would otherwise hide them.
 */
const ownAlertsExclusion: AlertLabelMatcher = { name: 'alertname', value: 'Proxroll.*', isRegex: true, isEqual: false };

const leaseMinutes = 10;
/**
 * Extra time for silences while the node that runs proxroll reboots. It covers the gaps between the last renewal and the shutdown, and
 * between the boot and the next renewal.
 */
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
 * Returns how long a silence lasts unless it is renewed. The duration must cover a reboot of the node that runs proxroll, because silences
 * cannot be renewed during that reboot.
 *
 * @param ownRebootMinutes - The timeout for that reboot, if it is about to happen.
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
 * Returns whether the silences still hide an alert that began while the machine was being updated or rebooted. Prometheus needs another
 * scrape and rule evaluation to resolve the alert after the machine has recovered. Ending the silences before then would send a
 * notification.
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
