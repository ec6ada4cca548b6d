/** The result of a check. All are collected before they are shown, so that one look shows every reason. */

/** `blocker` and `unknown` stop a run from starting or going on; a `warning` is said and the run goes on. */
export type FindingSeverity = 'blocker' | 'unknown' | 'warning' | 'info';

export interface Finding {
  /** One word for each check: `quorum`, `root-space`, … `proxroll explain` has a text for each. */
  readonly check: string;
  readonly severity: FindingSeverity;
  /** What it is about: `cluster`, `pve2`, `vm 101 (db)`. */
  readonly subject: string;
  readonly what: string;
  readonly seen: string;
  /** What to do next; empty only for `info`. */
  readonly next: string;
  /** The same by ways, the shortest first, where a line of the configuration is one of them. */
  readonly fixes?: readonly SuggestedFix[];
  /** Where it is about several guests: `vm 101 (web)`. */
  readonly guests?: readonly string[];
  /** It is work that ends by itself, in minutes or hours: a run under way waits for it. */
  readonly passes?: true;
  /** The run can start, but leaves a node without the reboot that it needs. */
  readonly leavesReboot?: true;
}

export function isBlockingFinding(finding: Finding): boolean {
  return finding.severity === 'blocker' || finding.severity === 'unknown';
}

/** What the code of a check, a pause or an exit means. `proxroll explain` prints it, and `docs/problems.md` is made from it. */
export interface Explanation {
  readonly means: string;
  /** Empty where nothing has to be done. */
  readonly fix: string;
  /** How it is judged, limits and exceptions. */
  readonly more?: string;
}

export interface SuggestedFix {
  readonly how: string;
  /** For the configuration, which accepts each of them below whatever is there. */
  readonly lines?: readonly string[];
  /** The guests of the finding are then down while their node reboots. */
  readonly shutsDown?: true;
}

export function formatFixes(fixes: readonly SuggestedFix[]): string {
  return fixes.map(({ how, lines = [] }) => `${how}${lines.length === 0 ? '' : ` (${lines.join('; ')})`}`).join(', or ');
}
