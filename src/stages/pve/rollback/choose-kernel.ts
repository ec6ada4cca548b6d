/** Decides which kernel a rollback takes back, and to which one the node returns. */
import type { KernelFacts } from '../../../model/cluster/node.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { buildKernelRollbackRequest, formatRollbackCommand, type KernelRollback } from '../../../model/run/rollback.ts';
import { refuse, type RollbackRefusal } from './refusal.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import type { KernelWayBack } from '../../../gates/kernels/damaged-guests.ts';
import { getKernelRejectionTarget } from '../../../model/rejected-versions/rejection.ts';

export interface KernelRollbackFacts {
  readonly node: string;
  readonly kernel: KernelFacts;
  /** The kernels that the node ran when proxroll began to patch it, most recent first. */
  readonly ranBefore: readonly string[];
  readonly rejected: readonly string[];
  /** The kernels that are on record as having failed on any node. */
  readonly failed: readonly string[];
  /** The kernels on which the node's damaged guests last worked, oldest first. */
  readonly waysBack?: readonly KernelWayBack[];
  /** The bad kernel, if the operator has named it. */
  readonly named?: string | undefined;
  /** True if the pin is the fallback of a trial boot that the replaced run has begun. */
  readonly isTrialPin: boolean;
}

export function chooseKernelRollback(facts: KernelRollbackFacts): KernelRollback | RollbackRefusal {
  const { node, kernel, rejected, named, isTrialPin } = facts;
  const { running, expected, pinned, rollbackPin } = kernel;
  // A pin that a run has moved names the node's latest update. The kernels above it were taken back before.
  const movedTo = rollbackPin?.isMoved === true ? rollbackPin.kernel : undefined;
  const installed = kernel.installed.filter((release) => /-pve$/.test(release) && compareVersions(release, movedTo ?? release) <= 0);
  if (!/-pve$/.test(running))
    return refuse(
      `${node} does not run a kernel from Proxmox`,
      `it runs ${running}`,
      rich`on ${node}: ${cmd`proxmox-boot-tool kernel pin VERSION && proxmox-boot-tool refresh`}`,
    );
  const isRepeated = named === undefined ? movedTo === undefined : named === rollbackPin?.badKernel;
  if (rollbackPin !== undefined && isRepeated && !rejected.includes(rollbackPin.kernel)) {
    // Repeating the command completes a rollback that was cancelled before the reboot, but never goes back further by accident.
    if (running !== rollbackPin.kernel) return { kind: 'kernel', from: rollbackPin.badKernel, to: rollbackPin.kernel };
    return refuse(
      `${node} is already rolled back`,
      `it runs ${running} instead of ${rollbackPin.badKernel}`,
      rich`to go back further: ${formatCommand(node, running)}`,
    );
  }
  const { waysBack = [] } = facts;
  // Advice may name a suspect that the node has left for a later kernel, on which the guest is still damaged.
  const isOvertaken = waysBack.some(({ suspect }) => suspect === named && compareVersions(suspect, running) < 0);
  const refusal = named === undefined || isOvertaken ? undefined : refuseUnusedKernel(named, facts);
  if (refusal !== undefined) return refusal;
  const from = (isOvertaken ? undefined : named) ?? findBadKernel(installed, facts);
  // A later kernel that is named, or that has failed in another way, is taken back by itself.
  const isOwnMatter = (named === from || facts.failed.includes(from)) && !isOvertaken;
  const workedOn = waysBack.find(
    (way) =>
      compareVersions(way.workedOn, running) < 0 &&
      (!isOwnMatter || (named === undefined ? waysBack : [way]).some(({ suspect }) => suspect === from)),
  )?.workedOn;
  const older = installed.filter(
    (release) => compareVersions(release, from) < 0 && compareVersions(release, workedOn ?? release) <= 0 && !rejected.includes(release),
  );
  if (workedOn !== undefined && !older.includes(workedOn)) return refuseLostKernel(workedOn, facts);
  // After a failed boot the node is already back on its old kernel, and only has to stay there.
  const hasFallenBack = older.includes(running);
  const to = hasFallenBack ? running : (workedOn ?? facts.ranBefore.find((release) => older.includes(release)) ?? older[0]);
  const command = formatCommand(node, named);
  if (to === undefined)
    return refuse(
      `${node} has no earlier kernel to return to`,
      `installed: ${installed.map((release) => `${release}${rejected.includes(release) ? ' (rejected)' : ''}`).join(', ')}`,
      rich`on ${node}: ${cmd`apt-get install proxmox-kernel-VERSION-pve-signed`}; then: ${command}`,
    );
  if (!pinned || rollbackPin !== undefined || isTrialPin) return { kind: 'kernel', from, to };
  if (older.includes(expected) && (expected === running || !hasFallenBack)) return { kind: 'kernel', from, to: expected, keepsPin: true };
  return refuse(
    `someone has pinned a kernel on ${node}, and proxroll never changes such a pin`,
    `${expected} is pinned, and the rollback would return to ${to}`,
    rich`on ${node}: ${cmd`proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh`}, or reset GRUB_DEFAULT in /etc/default/grub; then: ${command}`,
  );
}

/**
 * Chooses among the running kernel and the later ones. A rejected or failed kernel comes before the newest, which may be its fix.
 *
 * @param installed The kernels, newest first.
 */
function findBadKernel(installed: readonly string[], { kernel: { running }, rejected, failed }: KernelRollbackFacts): string {
  if (!installed.includes(running) || rejected.includes(running)) return running;
  const candidates = installed.filter((release) => compareVersions(release, running) >= 0);
  const isBad = (release: string) => failed.includes(release) || rejected.includes(release);
  return candidates.find(isBad) ?? candidates[0] ?? running;
}

/** Refuses a kernel that the node neither runs nor can be expected to boot, because a rollback would then leave a good one. */
function refuseUnusedKernel(named: string, { node, kernel }: KernelRollbackFacts): RollbackRefusal | undefined {
  const { running, expected, installed } = kernel;
  if (named === running || named === expected) return undefined;
  const advice = rich`to keep it off all nodes: ${cmd`proxroll reject kernel ${named}`}`;
  if (!installed.includes(named))
    return refuse(`kernel ${named} is not installed on ${node}`, `installed: ${installed.join(', ')}`, advice);
  if (compareVersions(named, running) > 0) return undefined;
  return refuse(`${node} has already left kernel ${named}`, `it runs ${running}, and will boot ${expected}`, advice);
}

function refuseLostKernel(workedOn: string, { node, named, rejected }: KernelRollbackFacts): RollbackRefusal {
  const [evidence, remedy] = rejected.includes(workedOn)
    ? ['that kernel is rejected', rich`allow it: ${cmd`proxroll reject --lift ${getKernelRejectionTarget(workedOn).package}`}`]
    : ['that kernel is no longer installed', rich`on ${node}: ${cmd`apt-get install proxmox-kernel-${workedOn}-signed`}`];
  return refuse(
    `${node} cannot return to kernel ${workedOn}, on which its damaged guest last worked`,
    evidence,
    rich`${remedy}; then: ${formatCommand(node, named)}`,
  );
}

function formatCommand(node: string, badKernel: string | undefined): RichText {
  return formatRollbackCommand(badKernel === undefined ? { node } : buildKernelRollbackRequest(node, badKernel));
}
