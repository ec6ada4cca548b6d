/** Plans the steps that a rollback adds to a node's turn, and the step that lifts its pin in a later run. */
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestKind } from '../../../model/guests/guest.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import { buildNodeStepId, formatRejectedVersions, type Step } from '../../../model/plan/step.ts';
import { formatRollbackTarget } from '../../../model/run/rollback.ts';
import { formatList } from '../../../model/text/format.ts';
import { listActiveGuests } from '../discovery/nodes/node-selectors.ts';
import { predictKernelReplacingPin } from './reboot/kernel-pin.ts';
import { findNodeRollback } from '../../../model/run/run-spec.ts';
import type { RunConfig } from '../../../config/run-config.ts';

/** These steps come before the drain, so that a node which the bad kernel crashes meanwhile comes back on the good one. */
export function planRollbackSteps(node: string, config: RunConfig): readonly Step[] {
  const rollback = findNodeRollback(config);
  if (rollback?.node !== node) return [];
  const { rejects: versions, from, to } = rollback;
  const reason = `${node} was rolled back to ${formatRollbackTarget(rollback)}`;
  const reject: Step = {
    id: buildNodeStepId(node, 'reject'),
    kind: 'reject',
    machine: node,
    why: formatRejectedVersions(versions),
    versions,
    reason,
  };
  if (rollback.kind !== 'kernel' || rollback.keepsPin === true) return [reject];
  return [
    reject,
    {
      id: buildNodeStepId(node, 'pin-kernel'),
      kind: 'pin-kernel',
      machine: node,
      why: `${to} instead of ${from}`,
      kernel: to,
      badKernel: from,
    },
  ];
}

/** This step follows the upgrade, because the node would boot the bad kernel if the upgrade failed without the pin. */
export function planUnpinSteps(node: string, cluster: ClusterState, config: RunConfig): readonly Step[] {
  const replacement = predictKernelReplacingPin(getNodeOrThrow(cluster, node), cluster, config);
  if (replacement === undefined) return [];
  const { kernel, needsPin } = replacement;
  const why = needsPin ? `the update ${kernel} is pinned instead` : `${kernel} replaces the kernel that was rolled back`;
  return [{ id: buildNodeStepId(node, 'unpin-kernel'), kind: 'unpin-kernel', machine: node, why }];
}

/** A guest loads these packages when it starts. */
const packagesByGuestKind: Readonly<Record<GuestKind, RegExp>> = {
  qemu: /^(pve-qemu-kvm|pve-edk2-firmware.*|swtpm.*|libtpms0|virtiofsd|libproxmox-backup-qemu0)$/,
  lxc: /^lxc-pve$/,
};

/** Names the guests that keep running the bad version after a downgrade. */
export function describeGuestsNeedingRestart(node: string, set: PackageSet, cluster: ClusterState): string | undefined {
  if (set.isDowngrade !== true) return undefined;
  const names = set.changes.map(({ name }) => stripArchitecture(name));
  const guests = listActiveGuests(cluster, node).filter(({ kind }) => names.some((name) => packagesByGuestKind[kind].test(name)));
  if (guests.length === 0) return undefined;
  const caveat = names.includes('pve-qemu-kvm')
    ? '; a VM that was started on the newer QEMU may not migrate to this node, and one whose machine version needs it does not start'
    : '';
  return `still on the bad version until you shut down and start ${guests.length === 1 ? 'it' : 'them'}: ${formatList(guests.map(formatGuestTitle))}${caveat}`;
}
