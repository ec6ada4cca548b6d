/** A machine with `upgrade: none` is only checked. A run patches it if a person has named it, but not as a member of a group. */
import type { RunConfig } from '../../../config/run-config.ts';
import { listMeanings, nameStoredMachine } from '../../../engine/targets/machine-names.ts';
import { getMachineKey, type MachineRef } from '../../../model/guests/guest-identities.ts';
import type { SkippedMachine } from '../../../model/plan/plan.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import type { MachinePatchSelection, MachineToPatch } from './machine.ts';

export function isNamedByPerson(machine: MachineRef, config: RunConfig): boolean {
  const { schedule, scope } = config.spec ?? {};
  const candidates = [nameStoredMachine(machine, config)];
  return schedule === undefined && scope?.targets?.requested.some((word) => listMeanings(word, candidates).length > 0) === true;
}

export function skipReportOnlyMachines({ machines, skippedMachines }: MachinePatchSelection, config: RunConfig): MachinePatchSelection {
  const skipped = machines.filter((machine) => machine.settings.upgrade === 'none' && !isNamedByPerson(toRef(machine), config));
  return {
    machines: machines.filter((machine) => !skipped.includes(machine)),
    skippedMachines: [...skippedMachines, ...skipped.map(toSkip)],
  };
}

function toRef({ title, guest }: MachineToPatch): MachineRef {
  return { machine: title, vmid: guest?.vmid, name: guest?.name };
}

function toSkip(machine: MachineToPatch): SkippedMachine {
  const remedy = rich`to patch it: ${cmd`proxroll run ${posixQuote(getMachineKey(toRef(machine)))}`}`;
  return { subject: machine.title, why: 'it is only checked, because it has upgrade: none', remedy, isExpected: true };
}
