/** Plans and journals saved by 0.3.0 and earlier have no `upToDate` field. They mark an up-to-date machine by its reason. */
import type { Plan } from '../../model/plan/plan.ts';

export function isOldUpToDateReason(why: string): boolean {
  return why === 'nothing pending, no reboot due' || why === 'valid for long enough';
}

export function markUpToDateSkips(plan: Plan): Plan {
  return {
    ...plan,
    skippedMachines: plan.skippedMachines.map((skipped) => (isOldUpToDateReason(skipped.why) ? { ...skipped, upToDate: true } : skipped)),
  };
}
