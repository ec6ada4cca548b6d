/** Reports nodes that a pin keeps on an old kernel. */
import { describeKernelPin, findOutdatedKernelPin, formatUnpinAdvice } from '../../../../model/kernels/kernel-pin.ts';
import { emptyPackageSet } from '../../../../model/packages/package-set.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { listKernelReleases } from '../../plan/reboot/reboot-reasons.ts';
import type { PreflightCheck } from '../check-context.ts';

export const checkKernelPins: PreflightCheck = ({ allHosts, scope }) =>
  allHosts.flatMap(({ node, facts }) => {
    const isOnTrial = scope.temporaryChanges?.some((change) => change.kind === 'kernel-trial' && change.node === node) === true;
    const pin = findOutdatedKernelPin(facts, listKernelReleases(valueOrDefault(facts.pending, emptyPackageSet)));
    if (pin === undefined || isOnTrial || scope.when !== 'start') return [];
    return {
      severity: 'warning',
      subject: node,
      headline: `${node} is ${describeKernelPin(pin)}`,
      evidence: 'a pinned kernel gets no security fixes',
      advice: formatUnpinAdvice(node, pin),
    } as const;
  });
