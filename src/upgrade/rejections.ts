/**
 * Releases up to 0.10.0 stored some facts of an automatic rejection only in its reason. The list is on the cluster file system, and gets its
 * fields with its next change.
 */
import type { Rejection } from '../model/rejected-versions/rejection.ts';

const failedPackageLabel = ', after an error in ';

export function restoreRejectionFacts(stored: Rejection): Rejection {
  if (stored.automatic !== true) return stored;
  const { reason } = stored;
  const hasInstallFailed = [failedPackageLabel, ', after a failed installation'].some((label) => reason.includes(label));
  return {
    ...stored,
    ...(hasInstallFailed ? { installFailure: reason.includes(' once more') ? 'repeated' : 'first' } : {}),
    ...(reason.startsWith('the guest stopped working') ? { isLeftInstalled: true } : {}),
    ...(reason.endsWith(', which a person has requested') ? { isRequested: true } : {}),
    ...(reason.endsWith(`${failedPackageLabel}${stored.package}`) ? { hasFailedToInstall: true } : {}),
  };
}
