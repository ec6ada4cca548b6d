/** Types for comparing the health of a machine before and after it is patched. Both are stored in the journal. */
import type { NamedGuest } from '../guests/guest.ts';

/** Records which probes succeeded in a guest before the run restarted it. */
export interface GuestHealthBaseline extends NamedGuest {
  /** The names of the probes that succeeded: its guest agent, and its `checks` as they are written in the configuration. */
  readonly probes: readonly string[];
  /** The address at which its checks succeeded. */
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
