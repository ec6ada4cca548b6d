/** Keeps a kernel that has failed on one node, or that was rejected, from being booted by another. */
import {
  formatKernelRollbackAdvice,
  formatSuspectPackages,
  getSuspectKernelKey,
  listSuspectKernels,
} from '../../../../gates/kernels/failed-kernels.ts';
import { listWatchedNodes } from '../../../../gates/node-health/watched-nodes.ts';
import { noUpdateTrials, updateTrialsPath } from '../../../../model/kernels/update-trials.ts';
import { emptyPackageSet } from '../../../../model/packages/package-set.ts';
import { formatWithholding } from '../../../../model/rejected-versions/rejection-text.ts';
import { findRejection, getKernelRejectionTarget } from '../../../../model/rejected-versions/rejection.ts';
import { compareVersions } from '../../../../model/packages/version.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import { knownValue, valueOrDefault } from '../../../../model/query-result.ts';
import { formatList } from '../../../../model/text/format.ts';
import { findNewKernel } from '../../plan/reboot/reboot-reasons.ts';
import type { FindingWithoutCheckName, PreflightContext } from '../check-context.ts';
import { isNodeNeverRebooted } from '../../../../config/node-settings.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';
import { isAboutDamagedGuests } from '../../../../gates/kernels/damaged-guests.ts';

interface UpcomingKernel {
  readonly node: string;
  readonly kernel: string;
  readonly running: string;
  /** False if the run will neither install the kernel nor reboot the node. */
  readonly isCausedByRun: boolean;
}

export function checkFailedKernels(context: PreflightContext): readonly FindingWithoutCheckName[] {
  const { cluster, config, scope } = context;
  const upcoming = listUpcomingKernels(context);
  if (upcoming.length === 0) return [];
  const trials = cluster.updateTrials ?? knownValue(noUpdateTrials);
  if (!trials.known) return [describeUnreadableTrials(trials.why, 'a kernel')];
  const nodeInTurn =
    scope.when === 'before-node' ? scope.node : scope.temporaryChanges?.find((change) => change.kind === 'kernel-trial')?.node;
  // A node that is off is reported by the check `online`, unless it is excluded and so may be off.
  const isOff = (node: string) => cluster.nodes.some(({ name, online, host }) => name === node && !online && !host.answered);
  const watched = listWatchedNodes(cluster, config, scope.run).filter(({ record }) => !isOff(record.node));
  const suspects = listSuspectKernels({ records: trials.value.kernels, nodes: cluster.nodes, watched, config, run: scope.run, nodeInTurn });
  const rejected = upcoming.flatMap((one) => describeRejectedKernel(one, context));
  const failed = suspects.flatMap((suspect): readonly FindingWithoutCheckName[] => {
    const { node, kernel, detail, isUnknown } = suspect;
    // A rejection is the decision that a failure asks for, so it is not asked for again.
    const affected = upcoming.filter((other) => other.kernel === kernel && !rejected.some(({ subject }) => subject === other.node));
    if (affected.length === 0) return [];
    const verb = isUnknown === true ? 'may have' : 'has';
    const isStored = trials.value.kernels.some(
      (record) => record.node === node && record.kernel === kernel && record.failure !== undefined,
    );
    const repair = suspect.cause === 'unhealthy' && !isStored ? 'fix the problems listed above; ' : '';
    const describe = (nodes: readonly UpcomingKernel[]): FindingWithoutCheckName => ({
      severity: nodes.some(({ isCausedByRun }) => isCausedByRun) ? 'blocker' : 'warning',
      subject: node,
      headline: `kernel ${kernel} ${verb} failed on ${node}, and ${formatList(nodes.map((other) => other.node))} would boot it`,
      evidence: `${node}: ${detail}; ${formatSuspectPackages(suspect)}`,
      advice: rich`${repair}${formatKernelRollbackAdvice(suspect, cluster.nodes)}`,
      key: getSuspectKernelKey(suspect),
    });
    if (!isAboutDamagedGuests(suspect)) return [describe(affected)];
    // Such a kernel is withheld, so this concerns only the reboot of a node that has already installed it.
    return affected.map((other) => ({
      ...describe([other]),
      subject: other.node,
      guests: valueOrDefault(cluster.guests, [])
        .filter(({ vmid }) => suspect.guests?.some((guest) => guest.vmid === vmid))
        .map(formatGuestTitle),
      advice: rich`repair that guest, which releases the kernel; or, ${formatKernelRollbackAdvice(suspect, cluster.nodes)}`,
    }));
  });
  return rejected.some(({ severity }) => severity === 'blocker') ? rejected : [...rejected, ...failed];
}

/** A rejection keeps apt from installing a kernel, but not the boot loader from starting one that is already there. */
function describeRejectedKernel(
  { node, kernel, running, isCausedByRun }: UpcomingKernel,
  { cluster }: PreflightContext,
): readonly FindingWithoutCheckName[] {
  const { package: name, version } = getKernelRejectionTarget(kernel);
  const rejection = findRejection(cluster.rejections?.known === true ? cluster.rejections.value : [], node, name, version);
  if (rejection === undefined) return [];
  return [
    {
      severity: isCausedByRun ? 'blocker' : 'warning',
      subject: node,
      headline: `${node} would boot the rejected kernel ${kernel}`,
      evidence: `it is already installed; ${formatWithholding({ cause: 'rejected', reason: rejection.reason })}`,
      advice: rich`to stay on kernel ${running}: ${cmd`proxroll rollback ${node}`}; or allow it: ${cmd`proxroll reject --lift ${rejection.package}`}`,
    },
  ];
}

export function describeUnreadableTrials(why: string, update: string): FindingWithoutCheckName {
  return {
    severity: 'unknown',
    subject: 'cluster',
    headline: `cannot tell whether ${update} has failed on a node`,
    evidence: why,
    advice: rich`if proxroll history shows no such failure: ${cmd`rm /var/lib/proxroll/${updateTrialsPath}`}`,
  };
}

/** Lists the newer kernel that each node boots next. Going back to an older one is always allowed. */
function listUpcomingKernels({ hosts, scope, config }: PreflightContext): readonly UpcomingKernel[] {
  const isImminent = scope.when === 'before-node' && scope.reboots === true;
  return hosts.flatMap(({ node, facts }) => {
    if (!facts.kernel.known) return [];
    const { running, installed } = facts.kernel.value;
    // The pin of a trial boot names the fallback.
    const [trial] = (scope.temporaryChanges ?? []).flatMap((change) =>
      change.kind === 'kernel-trial' && change.node === node ? [change.kernel] : [],
    );
    const kernel = trial ?? findNewKernel(facts, facts.pending.known && !isImminent ? facts.pending.value : emptyPackageSet);
    if (kernel === undefined || compareVersions(kernel, running) < 0) return [];
    return [{ node, kernel, running, isCausedByRun: isImminent || !isNodeNeverRebooted(config, node) || !installed.includes(kernel) }];
  });
}
