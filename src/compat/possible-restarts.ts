import type { Plan } from '../model/plan/plan.ts';
import { listSecurityFixes } from '../model/cves/security-fixes.ts';
import { mapMachinePlans } from '../model/plan/possible-restarts.ts';

/** Release 0.5.0 announced a possible restart only by a note that begins like this. Earlier releases announced none. */
const legacyAnnouncement = 'is restarted if old code of ';

/** Translates the possible restarts of a plan that release 0.5.0 has saved. */
export function restoreLegacyRestartCauses(plan: Plan): Plan {
  return mapMachinePlans(plan, (machinePlan) => {
    if (machinePlan.note?.startsWith(legacyAnnouncement) !== true) return machinePlan;
    const packages = listSecurityFixes(machinePlan.set?.changes ?? []).map(({ name }) => name);
    return { ...machinePlan, restartCauses: [{ kind: 'security-fix', packages }] };
  });
}
