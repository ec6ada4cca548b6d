/** Selects which entries of the `machines` configuration section are inspected, and which are skipped without being contacted. */
import { listConfiguredMachines } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import type { SkippedMachine } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { getGuestSkipReason } from '../guests/selection/select-guests.ts';
import { getNodeHoldSkipReason } from '../os-patching/machine/node-hold.ts';
import {
  guestToMachine,
  applianceProductsByMachineKind,
  type MachineToPatch,
  type MachinePatchSelection,
} from '../os-patching/machine/machine.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export function selectMachinesToPatch(
  config: Pick<Config, 'guests' | 'machines'>,
  cluster: Pick<ClusterState, 'guests' | 'nodes'>,
): MachinePatchSelection {
  const machines: MachineToPatch[] = [];
  const skipped: SkippedMachine[] = [];
  const nodes = new Set(cluster.nodes.flatMap(({ name, address }) => [name, ...(address === undefined ? [] : [address])]));
  for (const [name, settings] of listConfiguredMachines(config)) {
    const { vmid, host = '', kind } = settings;
    const configKey = `machines.${name}`;
    if (vmid === undefined) {
      const product = applianceProductsByMachineKind[kind];
      const node = [name, host].find((reference) => nodes.has(reference));
      if (node === undefined) machines.push({ title: name, name, settings, ...(product === undefined ? {} : { product }) });
      else
        skipped.push({
          subject: name,
          blocker: 'settings',
          why: `${node} is a node of this cluster, so it is patched with the other nodes instead`,
          remedy: `remove ${configKey} from the configuration`,
        });
      continue;
    }
    if (!cluster.guests.known) {
      skipped.push({
        subject: name,
        blocker: 'unreadable',
        why: `cannot locate guest ${vmid}: ${cluster.guests.why}`,
        remedy: rich`fix that, then: ${cmd`proxroll check`}`,
      });
      continue;
    }
    const guest = cluster.guests.value.find((candidate) => candidate.vmid === vmid);
    if (guest === undefined) {
      skipped.push({
        subject: name,
        blocker: 'settings',
        why: `no guest in this cluster has VMID ${vmid}`,
        remedy: `correct ${configKey}`,
      });
      continue;
    }
    const machine = guestToMachine(guest, config);
    const reason = getGuestSkipReason(settings.name ?? '', guest, configKey) ?? getNodeHoldSkipReason(guest, cluster);
    if (reason === undefined) machines.push(machine);
    else skipped.push({ subject: machine.title, ...reason });
  }
  return { machines, skippedMachines: skipped };
}
