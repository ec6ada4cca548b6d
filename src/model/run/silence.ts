/** Types for Alertmanager's silences and alerts. */

/** Compares one label of an alert. A regular expression has to match the whole value. */
export interface AlertLabelMatcher {
  readonly name: string;
  readonly value: string;
  readonly isRegex: boolean;
  readonly isEqual: boolean;
}

/** An Alertmanager silence that a run needs. Alertmanager assigns the id, so the run finds its silence again by the unique comment. */
export interface DesiredSilence {
  readonly comment: string;
  readonly matchers: readonly AlertLabelMatcher[];
}

/** A silence in Alertmanager that has not expired. */
export interface StoredSilence {
  readonly id: string;
  readonly createdBy: string;
  readonly comment: string;
  /** The start time as Alertmanager wrote it. An update with any other start time replaces the silence instead of extending it. */
  readonly startsAt: string;
}

export interface FiringAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly startedAtMs: number;
  /** The ids of the silences that hide the alert. */
  readonly silencedBy: readonly string[];
}

export interface AlertmanagerFacts {
  readonly uptimeMs: number;
  /** The firing alerts that `alertmanager.wait_for` names, such as `DiskFailing (nas:9100)`. */
  readonly blockingAlerts: readonly string[];
}

/** The `createdBy` field of every silence that proxroll creates. */
export const silenceAuthor = 'proxroll';
