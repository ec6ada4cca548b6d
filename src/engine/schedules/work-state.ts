/** Describes what has become of the work of a schedule's start. */
import type { UsedApprovalAction } from '../approval/approval.ts';

export type WorkState =
  | { readonly kind: 'settled' | 'in-progress' }
  | {
      readonly kind: 'due';
      readonly triedAtMs: number;
      readonly notBeforeMs?: number;
      /** This is set if the retry does not wait for another window. */
      readonly retryAtMs?: number;
      readonly approvalAction: UsedApprovalAction;
      readonly completed: readonly string[];
    };
