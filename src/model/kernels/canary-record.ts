/** What the restart of a canary guest, or the failed return of any guest, has shown. A canary that could not be tried leaves no record. */
import type { GuestKind } from '../guests/guest.ts';

/** The result for one version of a package. A restart that tries several packages leaves one record for each. */
export type CanaryRecord = CanaryPass | CanaryFailure;

export type FailedReturn = CanaryFailure & { readonly returnedInRun: string };

/** A guest that has failed on its patched node. */
export interface FailedGuest {
  readonly vmid: number;
  readonly kind: GuestKind;
  /** True if it was running, but did not work as before. */
  readonly isUnresponsive?: true | undefined;
  /** True if the run has ended with a problem for it, instead of pausing. */
  readonly isLeftDamaged?: true | undefined;
}

interface CanaryPass {
  readonly node: string;
  readonly vmid: number;
  readonly kind: GuestKind;
  readonly package: string;
  readonly version: string;
  readonly failure?: undefined;
}

export interface CanaryFailure extends Omit<CanaryPass, 'failure'> {
  readonly failure: string;
  /** The run in which the guest failed to return to its patched node. It is missing if the guest was restarted as a canary. */
  readonly returnedInRun?: string | undefined;
  readonly isUnresponsive?: FailedGuest['isUnresponsive'];
  readonly isLeftDamaged?: FailedGuest['isLeftDamaged'];
  /** True if no run has installed this version on the node. */
  readonly isInstalledByHand?: true | undefined;
  /** All versions that the restart has tried, including this record's. The failure shows only that they do not work together. */
  readonly suspects: readonly { readonly name: string; readonly version: string }[];
}
