/** Whether a node needs a reboot, and whether it would come back from it. */
import { unknownFinding, type PreflightCheck, type CheckContext, type FindingDraft } from '../check-context.ts';
import { assessBootReadiness, type BootFinding } from '../../../../gates/boot-readiness.ts';
import { listCurrentRebootReasons, predictRebootReasons, findNewKernel } from '../../plan/reboot-reasons.ts';
import { emptyPackageSet } from '../../../../model/packages/package-set.ts';
import { forecastKernelTrial, type KernelTrialForecast } from '../../plan/kernel-trial.ts';

/** Facts without which it is unknown whether a node must reboot, or did. */
export const checkBootFacts: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts }) => [
    ...(facts.bootId.known
      ? []
      : [unknownFinding(node, `the boot id of ${node} is unknown, so a reboot could not be noticed`, facts.bootId.why)]),
    ...(facts.kernel.known
      ? []
      : [unknownFinding(node, `it is unknown which kernel ${node} runs and which it would boot`, facts.kernel.why)]),
    ...(facts.rebootRequired.known ? [] : [unknownFinding(node, `it is unknown whether ${node} needs a reboot`, facts.rebootRequired.why)]),
  ]);

export const checkBootLoader: PreflightCheck = (context) => listBootFindings(context).filter(({ check }) => check === 'boot-loader');

export const checkNextBoot: PreflightCheck = (context) => listBootFindings(context).filter(({ check }) => check === 'next-boot');

function listBootFindings({ hosts, scope, config, willEvacuate: leaves }: CheckContext): readonly BootFinding[] {
  // Right before the reboot nothing more is installed, whatever is pending.
  const isImminent = scope.when === 'before-node' && scope.reboots === true;
  return hosts.flatMap(({ node, facts }) => {
    const pending = facts.pending.known && !isImminent ? facts.pending.value : emptyPackageSet;
    // During a kernel trial the running kernel is pinned, but the next boot takes the new one.
    const [trial] = (scope.loans ?? []).flatMap((loan) => (loan.kind === 'kernel-trial' && loan.node === node ? [loan.kernel] : []));
    return assessBootReadiness({
      node,
      facts,
      nextKernel: trial ?? findNewKernel(facts, pending),
      pendingPackages: pending.changes.map(({ name }) => name),
      willReboot: isImminent || (leaves(node) && config.reboot !== 'never'),
    });
  });
}

/** Why a node should reboot: the same reasons that the plan foresees and a run decides by. */
export const checkRebootDue: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts }) => {
    const due = listCurrentRebootReasons(facts);
    const foreseen = facts.pending.known ? predictRebootReasons(facts, facts.pending.value).filter((reason) => !due.includes(reason)) : [];
    const remark = (what: string, reasons: readonly string[]) =>
      reasons.length === 0 ? [] : [{ severity: 'info' as const, subject: node, what, seen: reasons.join('; '), next: '' }];
    return [...remark(`a reboot of ${node} is due`, due), ...remark(`a reboot of ${node} will be due after its upgrade`, foreseen)];
  });

/** Whether a power cycle brings back the kernel before, where a node boots a new one that does not come up. */
export const checkNewKernel: PreflightCheck = ({ hosts, config }) =>
  hosts.flatMap(({ node, facts }) => {
    const outlook = forecastKernelTrial(facts, facts.pending.known ? facts.pending.value : emptyPackageSet);
    return outlook === undefined || config.reboot === 'never' ? [] : [describeKernelOutlook(node, outlook, config.new_kernel)];
  });

const loaderNames = { 'systemd-boot': 'systemd-boot', grub: 'GRUB' } as const;

function describeKernelOutlook(node: string, outlook: KernelTrialForecast, wanted: 'boot' | 'try' | 'try-or-block'): FindingDraft {
  if (outlook.kind === 'trial') {
    const { by, kernel, before } = outlook.trial;
    const seen = `${loaderNames[by]} boots a new kernel once only`;
    return wanted === 'boot'
      ? { severity: 'info', subject: node, what: `${node} could try kernel ${kernel} once (new_kernel: try)`, seen, next: '' }
      : { severity: 'info', subject: node, what: `${node} tries kernel ${kernel} once; a power cycle boots ${before}`, seen, next: '' };
  }
  const { kernel, why, pinned, lacks } = outlook;
  const what = `if kernel ${kernel} does not boot on ${node}, the old one must be chosen at its console`;
  const way = 'in the boot menu, under "Advanced options"';
  if (wanted === 'boot' || pinned)
    return { severity: 'info', subject: node, what, seen: `${way}; there is no automatic fallback: ${why}`, next: '' };
  if (lacks !== undefined)
    return {
      severity: wanted === 'try' ? 'warning' : 'blocker',
      subject: node,
      what,
      seen: why,
      next: `on ${node}: apt-get install ${lacks}; or new_kernel: boot, with its console at hand`,
    };
  return wanted === 'try'
    ? { severity: 'warning', subject: node, what, seen: why, next: `have the console of ${node} at hand; the old kernel is ${way}` }
    : { severity: 'blocker', subject: node, what, seen: why, next: 'new_kernel: try boots it as usual, with its console at hand' };
}
