/** Describes the update of one case. */
import type { Application } from './applications.ts';

export type Outcome = 'passed' | 'doubtful' | 'rolled back' | 'failed';

/** The lab's `deadlines.rejoin`. A service that is down without a crash is awaited for this long. */
export const rejoinMinutes = 5;

export interface Update {
  readonly application: Application;
  /** The packages that get a new version, as regular expressions. */
  readonly packages: readonly string[];
  /** What differs in the first of these packages; see `changes.ts`. */
  readonly change?: string;
  /** A shell script that runs in the guest after the application's own setup. */
  readonly setup?: string;
  /** Replaces the application's request after the update. A long request notices a crash that a short one would miss. */
  readonly longRequest?: string;
  /** What the guest's entry in proxroll's configuration has besides the snapshot. */
  readonly settings?: { readonly reboot?: 'always'; readonly checks?: readonly string[] };
  /** The changelog names a CVE, and proxroll's decision to restart is compared with needrestart's findings. */
  readonly isSecurityFix?: true;
  /** Why that decision may differ. */
  readonly restartDifference?: string;
  /** A first run meets a transfer to this application's Samba, which outlasts its wait. */
  readonly meetsTransfer?: true;
  /** By default, a breaking update must be rolled back, and any other must pass. */
  readonly outcome?: Outcome;
}
