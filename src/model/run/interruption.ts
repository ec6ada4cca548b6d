/**
 * A transfer or a backup that outlasts the wait for it postpones the work on its machine. Only a person overrides that, with
 * `--accept VMID/clients` or `--accept MACHINE/backup-jobs`. Unlike a finding's id, these are valid before the obstacle shows, because it
 * comes and goes, and only the turn itself looks for it.
 */
import { parseGuestTitle } from '../guests/guest-title.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import { listAcceptedIds, type AcceptableFinding, type AcceptedFinding } from './acceptance.ts';

const consequences = {
  clients: 'what its clients are writing may be cut off',
  'backup-jobs': 'its backup may fail or be skipped',
} as const;

export type InterruptedWork = keyof typeof consequences;

/** @param machine - A guest's title or a node's name. */
export function getInterruptionId(machine: string, work: InterruptedWork): string {
  return `${parseGuestTitle(machine)?.vmid ?? machine}/${work}`;
}

export function isInterruptionAccepted(
  machine: string,
  work: InterruptedWork,
  run: { readonly accepted?: readonly AcceptedFinding[] },
): boolean {
  return listAcceptedIds(run).includes(getInterruptionId(machine, work));
}

export function describeInterruption(machine: string, work: InterruptedWork): AcceptableFinding {
  return { id: getInterruptionId(machine, work), subject: machine, headline: consequences[work] };
}

/** Returns `undefined` for any other id. */
export function parseInterruptionId(id: string): AcceptableFinding | undefined {
  const [, subject, work] = /^(\d+(?=\/clients)|[\w.-]+(?=\/backup-jobs))\/(clients|backup-jobs)$/.exec(id) ?? [];
  return subject === undefined ? undefined : describeInterruption(subject, work as InterruptedWork);
}

/** @param retry - The command that would otherwise meet the same obstacle. */
export function offerInterruption(ids: readonly string[], retry: RichText): RichText {
  return rich`to go ahead anyway, which may interrupt that: ${cmd`${retry} --now${ids.map((id) => ` --accept ${id}`).join('')}`}`;
}
