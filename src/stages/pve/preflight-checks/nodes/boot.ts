/** Checks whether a node needs a reboot and whether it would boot successfully. */
import { buildReadFailureFinding, type PreflightCheck, type PreflightContext, type FindingWithoutCheckName } from '../check-context.ts';
import { assessBootReadiness, type BootFinding } from '../../../../gates/boot-safety/boot-readiness.ts';
import { listAllRebootReasons, predictRebootReasons, findNewKernel } from '../../plan/reboot/reboot-reasons.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { emptyPackageSet } from '../../../../model/packages/package-set.ts';
import {
  decideKernelBootMode,
  predictKernelTrialBoot,
  type KernelBootMode,
  type KernelTrialBootPrediction,
} from '../../plan/reboot/kernel-trial.ts';
import { isNodeNeverRebooted } from '../../../../config/node-settings.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/**
 * Reports nodes whose boot ID, kernel versions or reboot-required flag cannot be read. proxroll needs these to decide whether a node must
 * reboot and to verify the reboot afterwards.
 */
export const checkBootStateIsReadable: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts }) => [
    ...(facts.bootId.known
      ? []
      : [buildReadFailureFinding(node, `cannot read the boot ID of ${node}, so a reboot could not be verified`, facts.bootId.why)]),
    ...(facts.kernel.known
      ? []
      : [buildReadFailureFinding(node, `cannot tell which kernel ${node} runs and which one it would boot`, facts.kernel.why)]),
    ...(facts.rebootRequired.known
      ? []
      : [buildReadFailureFinding(node, `cannot tell whether ${node} needs a reboot`, facts.rebootRequired.why)]),
  ]);

export const checkBootLoader: PreflightCheck = (context) => listBootFindings(context).filter(({ check }) => check === 'boot-loader');

export const checkNodeWillBoot: PreflightCheck = (context) => listBootFindings(context).filter(({ check }) => check === 'next-boot');

function listBootFindings({ hosts, scope, config, predictDrainScope }: PreflightContext): readonly BootFinding[] {
  // Pending packages are ignored when the reboot is imminent, because they will not be installed before that reboot.
  const isImminent = scope.when === 'before-node' && scope.reboots === true;
  return hosts.flatMap(({ node, facts }) => {
    const pending = facts.pending.known && !isImminent ? facts.pending.value : emptyPackageSet;
    // During a trial boot of a new kernel, the running kernel is pinned as the fallback. The next boot nevertheless uses the new kernel, so
    // the new kernel is the one to check.
    const [trial] = (scope.temporaryChanges ?? []).flatMap((change) =>
      change.kind === 'kernel-trial' && change.node === node ? [change.kernel] : [],
    );
    return assessBootReadiness({
      node,
      facts,
      nextKernel: trial ?? findNewKernel(facts, pending),
      pendingPackages: pending.changes.map(({ name }) => name),
      willReboot: isImminent || (predictDrainScope(node) === 'all' && !isNodeNeverRebooted(config, node)),
    });
  });
}

/** Reports why a node needs a reboot. The planner and the run use the same reasons. */
export const checkRebootDue: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts }) => {
    const due: readonly string[] = valueOrDefault(listAllRebootReasons(facts), []);
    const predicted = facts.pending.known ? predictRebootReasons(facts, facts.pending.value).filter((reason) => !due.includes(reason)) : [];
    const toInfo = (headline: string, reasons: readonly string[]) =>
      reasons.length === 0 ? [] : [{ severity: 'info' as const, subject: node, headline, evidence: reasons.join('; '), advice: '' }];
    return [...toInfo(`${node} needs a reboot`, due), ...toInfo(`${node} will need a reboot after its upgrade`, predicted)];
  });

/** Reports whether a power cycle would restore the previous kernel if the new one fails to boot. */
export const checkNewKernelFallback: PreflightCheck = ({ hosts, config }) =>
  hosts.flatMap(({ node, facts }) => {
    const forecast = predictKernelTrialBoot(facts, facts.pending.known ? facts.pending.value : emptyPackageSet);
    if (forecast === undefined || isNodeNeverRebooted(config, node)) return [];
    return [describeKernelOutlook(node, forecast, decideKernelBootMode(config.new_kernel, forecast))];
  });

const loaderNames = { 'systemd-boot': 'systemd-boot', grub: 'GRUB' } as const;

function describeKernelOutlook(node: string, forecast: KernelTrialBootPrediction, setting: KernelBootMode): FindingWithoutCheckName {
  if (forecast.kind === 'trial') {
    const { by, kernel, before } = forecast.trial;
    const evidence = `${loaderNames[by]} can boot a new kernel just once and then fall back to the old one`;
    return setting === 'boot'
      ? {
          severity: 'info',
          subject: node,
          headline: `${node} could test kernel ${kernel} with automatic fallback (new_kernel: try)`,
          evidence,
          advice: '',
        }
      : {
          severity: 'info',
          subject: node,
          headline: `${node} will test kernel ${kernel}; if it hangs, a power cycle boots ${before}`,
          evidence,
          advice: '',
        };
  }
  const { kernel, why, pinned, lacks } = forecast;
  const headline = `if kernel ${kernel} does not boot on ${node}, you must select the old kernel at the console`;
  const menuHint = 'in the boot menu, under "Advanced options"';
  if (setting === 'boot' || pinned)
    return { severity: 'info', subject: node, headline, evidence: `${menuHint}; there is no automatic fallback: ${why}`, advice: '' };
  if (lacks !== undefined)
    return {
      severity: setting === 'try' ? 'warning' : 'blocker',
      subject: node,
      headline,
      evidence: why,
      advice: rich`on ${node}: ${cmd`apt-get install ${lacks}`}; or set new_kernel: boot and keep console access ready`,
    };
  return setting === 'try'
    ? {
        severity: 'warning',
        subject: node,
        headline,
        evidence: why,
        advice: `keep console access to ${node} ready; the old kernel is ${menuHint}`,
      }
    : {
        severity: 'blocker',
        subject: node,
        headline,
        evidence: why,
        advice: 'to boot the new kernel without a fallback, set "new_kernel: try" and keep console access ready',
      };
}
