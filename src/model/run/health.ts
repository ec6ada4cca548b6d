/** Types for comparing a machine's health before and after it is patched. The baseline and the problems found are stored in the journal. */
import type { GuestIdentity } from '../guests/guest.ts';

/** Records which probes succeeded in a guest before the run restarted it. */
export interface GuestHealthBaseline extends GuestIdentity {
  /**
   * The names of the probes that succeeded. A probe is either the guest agent or an entry of the guest's `checks` setting, as written
   * there.
   */
  readonly probes: readonly string[];
  /** The guest's address at which its configured checks succeeded. */
  readonly address?: string;
}

export interface HealthProblem {
  /** The name of the affected node, guest, machine or device. */
  readonly subject: string;
  readonly problem: string;
}

export function formatHealthProblem({ subject, problem }: HealthProblem): string {
  return `${subject}: ${problem}`;
}
