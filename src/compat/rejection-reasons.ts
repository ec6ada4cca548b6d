/**
 * All releases in a cluster share the list of rejections, and refuse one with unknown keys. Some facts of an automatic rejection are therefore
 * stored in its reason, whose wording must not change. It quotes nothing but the name of a planned package.
 */
import { maxRejectionReasonLength, type Rejection } from '../model/rejected-versions/rejection.ts';

const leftInstalledPrefix = 'the guest stopped working';
const failedPackageLabel = ', after an error in ';
const failedInstallLabel = ', after a failed installation';
const repetitionLabel = ' once more';
const requestLabel = ', which a person has requested';

export function formatAutomaticReason(
  run: string,
  isLeftInstalled: boolean,
  failedPackage: string | undefined,
  installFailure?: Rejection['installFailure'],
): string {
  const event = `${isLeftInstalled ? leftInstalledPrefix : 'the guest was rolled back'} in run ${run}`;
  const cause = failedPackage === undefined ? installFailure && failedInstallLabel : `${failedPackageLabel}${failedPackage}`;
  return `${event}${installFailure === 'repeated' ? repetitionLabel : ''}${cause ?? ''}`.slice(0, maxRejectionReasonLength);
}

export function formatRequestedReason(run: string, isLeftInstalled: boolean): string {
  return `${formatAutomaticReason(run, isLeftInstalled, undefined)}${requestLabel}`;
}

/** @param run - The first run that the rollback has undone. */
export function formatOutsideReason(run: string): string {
  return `the guest was rolled back in Proxmox VE to before run ${run}${requestLabel}`;
}

export function fromStoredRejection(stored: Rejection): Rejection {
  if (stored.automatic !== true) return stored;
  const hasInstallFailed = [failedPackageLabel, failedInstallLabel].some((label) => stored.reason.includes(label));
  return {
    ...stored,
    ...(hasInstallFailed ? { installFailure: stored.reason.includes(repetitionLabel) ? 'repeated' : 'first' } : {}),
    ...(stored.reason.startsWith(leftInstalledPrefix) ? { isLeftInstalled: true } : {}),
    ...(stored.reason.endsWith(requestLabel) ? { isRequested: true } : {}),
    ...(stored.reason.endsWith(`${failedPackageLabel}${stored.package}`) ? { hasFailedToInstall: true } : {}),
  };
}

export function toStoredRejection({
  isLeftInstalled: _isLeft,
  isRequested: _isRequested,
  hasFailedToInstall: _hasFailed,
  installFailure: _failure,
  ...stored
}: Rejection): Rejection {
  return stored;
}
