/**
 * A transfer or a backup that outlasts the wait for it postpones the work on its machine. Only a person overrides that, with
 * `--accept VMID/clients` or `--accept MACHINE/backup-jobs`. Unlike a finding's id, these are valid before the obstacle shows, because it
 * comes and goes, and only the turn itself looks for it.
 */
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import { listAcceptedIds, type AcceptableFinding, type AcceptedFinding } from './acceptance.ts';
import { type MachineRef, getMachineKey } from '../guests/guest-identities.ts';

const consequences = {
  clients: 'what its clients are writing may be cut off',
  'backup-jobs': 'its backup may fail or be skipped',
} as const;

export type InterruptedWork = keyof typeof consequences;

export function getInterruptionId(machine: MachineRef, work: InterruptedWork): string {
  return `${getMachineKey(machine)}/${work}`;
}

export function isInterruptionAccepted(
  machine: MachineRef,
  work: InterruptedWork,
  run: { readonly accepted?: readonly AcceptedFinding[] },
): boolean {
  return listAcceptedIds(run).includes(getInterruptionId(machine, work));
}

export function describeInterruption(machine: MachineRef, work: InterruptedWork): AcceptableFinding {
  return { id: getInterruptionId(machine, work), subject: machine.machine, headline: consequences[work] };
}

/** Returns `undefined` for any other id. */
export function parseInterruptionId(id: string): AcceptableFinding | undefined {
  const [, subject, work] = /^(\d+(?=\/clients)|[\w.-]+(?=\/backup-jobs))\/(clients|backup-jobs)$/.exec(id) ?? [];
  return subject === undefined ? undefined : describeInterruption({ machine: subject }, work as InterruptedWork);
}

/** @param retry - The command that would otherwise meet the same obstacle. */
export function offerInterruption(ids: readonly string[], retry: RichText): RichText {
  return rich`to go ahead anyway, which may interrupt that: ${cmd`${retry} --now${ids.map((id) => ` --accept ${id}`).join('')}`}`;
}
