/** Recognises by its name that a planned guest's VMID may have been given to another guest. Before Proxmox VE 9.3, nothing else shows that. */
import { formatGuestTitle, getGuestUid, type GuestFacts } from '../../../model/guests/guest.ts';
import { findGuestName } from '../../../model/guest-selectors/selector.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault, type QueryResult } from '../../../model/query-result.ts';

/** Returns why the VMID may belong to another guest than the planned one. A guest that has kept its `uid` was only renamed. */
export function explainReplacedGuest(step: MachineStep | undefined, guests: QueryResult<readonly GuestFacts[]>): string | undefined {
  const current = valueOrDefault(guests, []).find(({ vmid }) => vmid === step?.guest?.vmid);
  const name = current && findGuestName(current);
  if (step === undefined || current === undefined || name === undefined) return undefined;
  if (step.guestUid !== undefined && step.guestUid === getGuestUid(current)) return undefined;
  const title = formatGuestTitle({ ...current, name });
  return title === step.machine ? undefined : `its VMID now belongs to ${title}, which may be a different guest`;
}
