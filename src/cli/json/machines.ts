/** Describes how JSON output names machines, and what became of them. */
import type { HealthProblem } from '../../model/health/health.ts';
import { runOutcomes, type NamedMachineOutcome } from '../../model/run/outcome.ts';
import { list, named, number, object, oneOf, optional, text, type Fields, type JsonType, internalField } from './json-type.ts';
import type { NamedGuestIdentity } from '../../model/guests/guest-identities.ts';

export const guestKind = oneOf('qemu', 'lxc');

const identityFields: Fields<Omit<NamedGuestIdentity, 'title'>> = {
  kind: [guestKind, '`qemu` for a VM, `lxc` for a container.'],
  vmid: [number, 'The VMID.'],
  name: [optional(text), "The guest's name, if it is known."],
};

const guest = named('Guest', 'The guest that this object is about. It is missing for anything else.', object(identityFields));

export const guestIdentities = list(object<NamedGuestIdentity>({ title: [text, 'The name in plans and logs.'], ...identityFields }));

/** The name in plans and logs. If it is that of a guest, such as `ct 110 (pihole)`, the field `guest` has its parts. */
export const machineTitle: JsonType<string> = {
  ...text,
  companion: {
    name: 'guest',
    toSchema: guest.toSchema,
    derive: (title, findGuest) => {
      const { title: _title, ...identity } = findGuest(title) ?? {};
      return 'vmid' in identity ? identity : undefined;
    },
  },
};

export const machineField = [machineTitle, 'The name in plans and logs, such as `pve2` or `ct 110 (pihole)`.'] as const;

export const guestFields: Fields<{ readonly vmid: number; readonly title: string }> = {
  vmid: [number, 'The VMID.'],
  title: [text, 'The name in plans and logs, such as `ct 110 (pihole)`.'],
};

export const runOutcome = oneOf(...runOutcomes);

export const runPhaseField = [
  oneOf('running', 'paused', 'finished', 'abandoned'),
  'How far the run has got. `finished` does not mean that it succeeded: read `outcome`.',
] as const;

export const machineOutcomeField = [
  oneOf(
    ...(['done', 'work-remaining', 'up-to-date', 'skipped', 'unhealthy', 'failed'] as const),
    ...(['waiting', 'working', 'interrupted', 'paused', 'drained', 'stopped', 'not-started'] as const),
  ),
  'What became of the machine. `stopped` and `not-started` mean that the run ended during or before its turn.',
] as const;

export const machineOutcomesField = [
  list(object<NamedMachineOutcome>({ name: [machineTitle, 'The name in plans and logs.'], outcome: machineOutcomeField })),
  'Every node, guest and other machine that the run has considered.',
] as const;

export const healthProblem = object<HealthProblem>({
  subject: [machineTitle, 'The affected node, guest, machine or device.'],
  problem: [text, 'What does not work.'],
  causes: internalField,
});
