/**
 * Defines what a run records for audits: who approved its plan, and the reasons that people gave.
 *
 * The event `run.began` has the user and the reason. A used approval is deleted, so `plan.made` keeps a copy of it.
 */
import { redactLikelySecrets } from '../secrets/redact.ts';
import { toSingleLine } from '../text/untrusted-text.ts';

/** The approval that admitted a run. The run copies it into its journal, because an approval is deleted once it is used. */
export interface ApprovalRecord {
  readonly digest: string;
  readonly by?: string;
  readonly atMs: number;
  readonly reason?: string;
}

export const maxRunReasonLength = 200;

/** Returns a reason as it is stored: on one line, bounded, and without anything that looks like a password. A blank text is no reason. */
export function sanitizeRunReason(text: string | undefined): string | undefined {
  const reason = toSingleLine(redactLikelySecrets(toSingleLine(text ?? '')), maxRunReasonLength);
  return reason === '' ? undefined : reason;
}
