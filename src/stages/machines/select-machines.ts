/** Splits the entries under `machines` into those to inspect and those that must be skipped without contacting them. */
import { listConfiguredMachines } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import type { SkippedMachine } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { getNodeHoldSkipReason, getGuestSkipReason } from '../guests/select-guests.ts';
import type { MachineSelection } from '../os-patching/create-stage.ts';
import { guestToMachine, appliancesByKind, type MachineToPatch } from '../os-patching/machine.ts';

export function selectMachinesToPatch(
  config: Pick<Config, 'guests' | 'machines'>,
  seen: Pick<ClusterState, 'guests' | 'nodes'>,
): MachineSelection {
  const machines: MachineToPatch[] = [];
  const left: SkippedMachine[] = [];
  const nodes = new Set(seen.nodes.flatMap(({ name, address }) => [name, ...(address === undefined ? [] : [address])]));
  for (const [name, settings] of listConfiguredMachines(config)) {
    const { vmid, host = '', kind } = settings;
    const where = `machines.${name}`;
    if (vmid === undefined) {
      const product = appliancesByKind[kind];
      const node = [name, host].find((word) => nodes.has(word));
      if (node === undefined) machines.push({ title: name, name, settings, ...(product === undefined ? {} : { product }) });
      else left.push({ subject: name, why: `${node} is a node of this cluster, and nodes have their own turn`, lift: `take ${where} out` });
      continue;
    }
    if (!seen.guests.known) {
      left.push({
        subject: name,
        why: `it is not known where guest ${vmid} is: ${seen.guests.why}`,
        lift: 'fix that, then: proxroll check',
      });
      continue;
    }
    const guest = seen.guests.value.find((one) => one.vmid === vmid);
    if (guest === undefined) {
      left.push({ subject: name, why: `no guest of this cluster has the vmid ${vmid}`, lift: `correct ${where}` });
      continue;
    }
    const machine = guestToMachine(guest, config);
    const why = getGuestSkipReason(settings.name ?? '', guest, [], where) ?? getNodeHoldSkipReason(guest, seen);
    if (why === undefined) machines.push(machine);
    else left.push({ subject: machine.title, ...why });
  }
  return { machines, left };
}
