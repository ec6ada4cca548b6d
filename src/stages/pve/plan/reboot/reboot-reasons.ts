/** Lists the reasons why a node must reboot, either predicted from its pending packages or derived from its current state. */
import { describeRebootFlag } from '../../../../model/kernels/boot.ts';
import { isUpdateActiveWithoutReboot, isCoreLibraryPackage } from '../../clients/boot/needrestart.ts';
import { packageNeedsReboot } from '../../../../model/reboot-packages/reboot-packages.ts';
import type { HostFacts } from '../../../../model/cluster/node.ts';
import { stripArchitecture, type PackageSet } from '../../../../model/packages/package-set.ts';
import { compareVersions } from '../../../../model/packages/version.ts';
import { listPendingKernels } from '../../../../model/kernels/kernel-waits.ts';
import type { SkipReason } from '../../../../model/plan/plan.ts';
import { valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { addSecurityFixes, listSecurityFixes } from '../../../../model/cves/security-fixes.ts';
import { describeRestartCauses } from '../../../../model/plan/possible-restarts.ts';
import { formatNodeRebootCommand, listRestartReasons } from '../../../../model/restart-facts/restart-need.ts';
import { toSkipFields } from '../../../../model/plan/skip-causes.ts';
import { cmd } from '../../../../model/text/rich-text.ts';

/**
 * Returns why the node will need a reboot after `set` is installed. A new kernel does not count if another one is pinned, or if it belongs
 * to an older series than the kernel that boots by default.
 */
export function predictRebootReasons(facts: HostFacts, set: PackageSet): readonly string[] {
  const { kernel } = facts;
  const kernels = listKernelReleases(set).filter(
    (version) => !kernel.known || (!kernel.value.pinned && compareVersions(version, kernel.value.expected) > 0),
  );
  return [
    ...kernels.map((version) => `kernel ${version} will be installed, ${formatRunningKernel(facts)} is running`),
    ...listPackageRebootReasons(facts, set),
    ...(kernels.length === 0 ? listKernelRebootReasons(facts) : []),
    ...listNonKernelRebootReasons(facts),
  ];
}

/**
 * Returns the kernel that the next boot will use, if it differs from the running one.
 *
 * @param set The packages that will be installed before the reboot. It is empty after the upgrade.
 */
export function findNewKernel({ kernel }: HostFacts, set: PackageSet): string | undefined {
  if (!kernel.known) return undefined;
  const { running, expected, pinned } = kernel.value;
  const pendingKernels = pinned ? [] : listKernelReleases(set);
  const next = [...pendingKernels, expected].sort((a, b) => compareVersions(b, a))[0];
  return next === running ? undefined : next;
}

export function listKernelReleases(set: PackageSet): readonly string[] {
  return listPendingKernels(set.changes);
}

/** Returns why the node needs a reboot, including the security fixes that are not in use, whether or not a run reboots it for them. */
export function listAllRebootReasons(facts: HostFacts): QueryResult<readonly string[]> {
  return listRestartReasons(listCurrentRebootReasons(facts), facts.unusedFixes);
}

/** Describes a node that does not use all of its security fixes, and is not rebooted for them. */
export function describeUnusedFixes(node: string, unusedFixes: HostFacts['unusedFixes']): SkipReason | undefined {
  const reasons = listRestartReasons([], unusedFixes);
  if (!reasons.known)
    return { blocker: 'unreadable', why: `cannot tell whether it needs a reboot: ${reasons.why}`, remedy: cmd`proxroll updates --refresh` };
  if (reasons.value.length === 0) return undefined;
  const remedy = formatNodeRebootCommand(node);
  return {
    ...toSkipFields({ code: 'restart.due', headline: 'a reboot is due', evidence: reasons.value.join('; '), advice: remedy }),
    remedy,
    awaitsNextRestart: true,
  };
}

/** Returns why security fixes will make the node reboot under `restart_for_fixes: all`. For a pending fix, only the upgrade decides that. */
export function predictFixRebootReasons({ unusedFixes }: HostFacts, { changes }: PackageSet): readonly string[] {
  const due = valueOrDefault(listRestartReasons([], unusedFixes), []);
  const packages = [...new Set(addSecurityFixes([], listSecurityFixes(changes)).map(({ name }) => name))];
  return due.length > 0 || packages.length === 0 ? due : [describeRestartCauses([{ kind: 'security-fix', packages }])];
}

/** Returns the reasons for which any run reboots the node now, regardless of who installed the packages. */
export function listCurrentRebootReasons(facts: HostFacts): readonly string[] {
  return [...listKernelRebootReasons(facts), ...listNonKernelRebootReasons(facts)];
}

function listKernelRebootReasons({ kernel }: HostFacts): readonly string[] {
  if (!kernel.known || kernel.value.expected === kernel.value.running) return [];
  const { expected, running, pinned } = kernel.value;
  return [`kernel ${expected} ${pinned ? 'is pinned' : 'is installed'}, ${running} is running`];
}

/**
 * Lists the reasons for a reboot other than a new kernel.
 *
 * @param omitted The names of packages to leave out, because the caller reports them itself.
 */
export function listNonKernelRebootReasons(facts: HostFacts, omitted: readonly string[] = []): readonly string[] {
  const { rebootRequired, changedSinceBoot } = facts;
  const changed = changedSinceBoot?.known === true ? changedSinceBoot.value : [];
  return [
    ...(rebootRequired.known && rebootRequired.value.length > 0 ? [describeRebootFlag(rebootRequired.value)] : []),
    ...changed
      .filter((name) => !omitted.includes(name) && !isUpdateActiveWithoutReboot(name, facts))
      .map((name) => `${name} was updated and needs a reboot to take effect`),
    ...listStaleLibraryReasons(facts),
  ];
}

/**
 * Returns why the node needs a reboot after its upgrade. Packages that were installed before an unplanned boot, for example after a power
 * failure, are already in effect and do not cause another reboot.
 *
 * @param facts The node's facts, read after the packages in `installed` were installed.
 */
export function listRebootReasonsAfterUpgrade(facts: HostFacts, installed: PackageSet): readonly string[] {
  const names = installed.changes.map(({ name }) => stripArchitecture(name));
  const { changedSinceBoot } = facts;
  const changedNames = changedSinceBoot?.known === true ? new Set(changedSinceBoot.value) : undefined;
  const changes = installed.changes.filter(
    ({ name }) => (changedNames?.has(stripArchitecture(name)) ?? true) && !isUpdateActiveWithoutReboot(stripArchitecture(name), facts),
  );
  // The packages that were just installed (`names`) are left out of the non-kernel reasons, because they are reported separately below,
  // with their versions.
  return [
    ...listKernelRebootReasons(facts),
    ...listNonKernelRebootReasons(facts, names),
    ...listPackageRebootReasons(facts, { ...installed, changes }),
  ];
}

function listPackageRebootReasons({ loadedDrivers }: HostFacts, set: PackageSet): readonly string[] {
  return set.changes
    .filter((change) => change.from !== undefined && packageNeedsReboot(stripArchitecture(change.name), loadedDrivers))
    .map((change) => `${change.name} ${change.from} → ${change.to}`);
}

/** Reports services that still use replaced libraries. */
function listStaleLibraryReasons({ restarts, changedSinceBoot }: HostFacts): readonly string[] {
  if (restarts?.known !== true || changedSinceBoot?.known !== true || !changedSinceBoot.value.some((name) => isCoreLibraryPackage(name)))
    return [];
  const { services } = restarts.value;
  if (services.length === 0) return [];
  const more = services.length > 3 ? ` and ${services.length - 3} more` : '';
  return [`replaced libraries are still in use by ${services.slice(0, 3).join(', ')}${more}`];
}

function formatRunningKernel(facts: HostFacts): string {
  return facts.kernel.known ? facts.kernel.value.running : 'an unknown one';
}
