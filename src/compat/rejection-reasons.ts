/**
 * All releases in a cluster share the list of rejections, and refuse one with unknown keys. Two facts of an automatic rejection are therefore
 * stored in its reason, whose wording must not change. It quotes nothing but the name of a planned package.
 */
import { maxRejectionReasonLength, type Rejection } from '../model/packages/rejection.ts';

const leftInstalledPrefix = 'the guest stopped working';
const failedPackageLabel = ', after an error in ';

export function formatAutomaticReason(run: string, isLeftInstalled: boolean, failedPackage: string | undefined): string {
  const event = `${isLeftInstalled ? leftInstalledPrefix : 'the guest was rolled back'} in run ${run}`;
  return `${event}${failedPackage === undefined ? '' : `${failedPackageLabel}${failedPackage}`}`.slice(0, maxRejectionReasonLength);
}

export function fromStoredRejection(stored: Rejection): Rejection {
  if (stored.automatic !== true) return stored;
  return {
    ...stored,
    ...(stored.reason.startsWith(leftInstalledPrefix) ? { isLeftInstalled: true } : {}),
    ...(stored.reason.endsWith(`${failedPackageLabel}${stored.package}`) ? { hasFailedToInstall: true } : {}),
  };
}

export function toStoredRejection({ isLeftInstalled: _isLeft, hasFailedToInstall: _hasFailed, ...stored }: Rejection): Rejection {
  return stored;
}
