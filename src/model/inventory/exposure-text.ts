/** Describes an exposure, in the same words for the terminal, the web UI and notifications. */
import { withholdingTexts } from '../rejected-versions/rejection-text.ts';
import { formatShortList } from '../text/format.ts';
import { formatSupportEnd } from './end-of-support.ts';
import type { Exposure, MissingFixReason } from './exposure.ts';

/** Returns a clause without the machine's name or the age, such as `a security fix for haproxy is blocked by a package hold`. */
export function describeExposure(exposure: Exposure): string {
  if (exposure.kind === 'unreadable') return `it may lack security fixes, and proxroll cannot check that (${exposure.why})`;
  if (exposure.kind === 'out-of-support')
    return `${exposure.release.name} gets no more security fixes, because its support ended ${formatSupportEnd(exposure.release)}`;
  const isOne = exposure.packages.length === 1;
  const fix = exposure.mayBeOrdinary === true ? 'possible security fix' : 'security fix';
  return `${isOne ? `a ${fix}` : `${fix}es`} for ${formatShortList(exposure.packages)} ${isOne ? 'is' : 'are'} ${describeReason(exposure)}`;
}

function describeReason(reason: MissingFixReason): string {
  switch (reason.kind) {
    case 'pending':
      return reason.isUndone === true ? 'removed again after each run' : 'not installed yet';
    case 'held':
      return reason.pinnedIn === undefined ? 'blocked by a package hold' : 'blocked by a pin';
    case 'kept-back':
      return 'kept back by the package manager';
    case 'withheld':
      return `withheld (${withholdingTexts[reason.cause].label})`;
    case 'left-out':
      return 'excluded by the "upgrade" setting';
    case 'needs-restart':
      return 'installed, but not in use until a restart';
    case 'kernel-pinned':
      return `installed, but kernel ${reason.kernel} is pinned`;
  }
}
