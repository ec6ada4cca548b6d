/** Decides whether the alerts in `alertmanager.wait_for` allow a node to be patched. */
import type { AlertmanagerConfig } from '../../config/sections/alertmanager.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { Finding } from '../../model/run/finding.ts';
import {
  silenceAuthor,
  type AlertmanagerFacts,
  type FiringAlert,
  type StoredSilence,
  type DesiredSilence,
} from '../../model/run/silence.ts';
import { formatShortList } from '../../model/text/format.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

/** Alertmanager forgets all alerts when it restarts. With its default intervals, Prometheus sends them again within two minutes. */
const alertResendMs = 180_000;
const maxAlertTitleLength = 200;

/**
 * Returns the titles of the firing alerts that have one of these names. An alert that a person has silenced is left out. An alert that is
 * only inhibited, or silenced by proxroll itself, is included.
 *
 * @param expected - The silences of the guests that the run has shut down. The alerts that they hide are the run's own doing.
 */
export function listBlockingAlerts(
  names: readonly string[],
  alerts: readonly FiringAlert[],
  silences: readonly StoredSilence[],
  expected: readonly DesiredSilence[] = [],
): readonly string[] {
  const isHiding = ({ createdBy, comment }: StoredSilence) =>
    createdBy !== silenceAuthor || expected.some((own) => own.comment === comment);
  const hidingIds = new Set(silences.filter(isHiding).map(({ id }) => id));
  const titles = alerts
    .filter(({ labels, silencedBy }) => names.some((name) => name === labels['alertname']) && !silencedBy.some((id) => hidingIds.has(id)))
    .map(({ labels: { alertname, instance } }) => `${alertname}${instance === undefined ? '' : ` (${instance})`}`);
  return [...new Set(titles.map((title) => toSingleLine(title, maxAlertTitleLength)))].sort();
}

/**
 * Returns a blocking finding if no node may be patched now, a warning if the only problem is that silences cannot be created, or
 * `undefined` if there is no problem.
 */
export function judgeAlertmanager(
  { wait_for: names }: Pick<AlertmanagerConfig, 'wait_for'>,
  facts: QueryResult<AlertmanagerFacts>,
): Omit<Finding, 'check'> | undefined {
  const subject = 'cluster';
  if (!facts.known) {
    const fix = rich`check that Alertmanager is running, and check the alertmanager setting with ${cmd`proxroll config check`}`;
    const evidence = facts.why;
    return names.length === 0
      ? { severity: 'warning', subject, headline: 'Alertmanager cannot be queried, so alerts may not be silenced', evidence, advice: fix }
      : {
          severity: 'blocker',
          subject,
          headline: 'Alertmanager cannot be queried, so it is unknown whether alerts are firing',
          evidence,
          advice: rich`${fix}; or remove alertmanager.wait_for`,
        };
  }
  const { blockingAlerts } = facts.value;
  if (blockingAlerts.length > 0) return describeFiringAlerts(blockingAlerts);
  if (names.length === 0 || knowsAllAlerts(facts)) return undefined;
  return {
    severity: 'blocker',
    subject,
    headline: 'Alertmanager has just started and may not know all firing alerts yet',
    evidence: 'Alertmanager started less than 3 min ago, and Prometheus can take that long to resend its alerts',
    advice: 'wait until Prometheus has sent its alerts again',
    passes: true,
  };
}

export function knowsAllAlerts(facts: QueryResult<AlertmanagerFacts>): boolean {
  return facts.known && facts.value.uptimeMs >= alertResendMs;
}

/**
 * Judges the alerts while Alertmanager may be in a guest that the run has shut down. Only finishing the node would bring it back, so
 * nothing but a firing alert blocks.
 */
export function judgeAlertsDuringOutage(facts: QueryResult<AlertmanagerFacts>): Omit<Finding, 'check'> | undefined {
  return facts.known && facts.value.blockingAlerts.length > 0 ? describeFiringAlerts(facts.value.blockingAlerts) : undefined;
}

function describeFiringAlerts(titles: readonly string[]): Omit<Finding, 'check'> {
  return {
    severity: 'blocker',
    subject: 'cluster',
    headline: `${titles.length === 1 ? 'an alert is' : 'alerts are'} firing: ${formatShortList(titles)}`,
    evidence: 'no node is patched while an alert listed in alertmanager.wait_for is firing',
    advice: 'fix the cause, silence the alert in Alertmanager, or remove it from alertmanager.wait_for',
    passes: true,
  };
}
