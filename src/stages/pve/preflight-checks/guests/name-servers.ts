/** Warns if HA maintenance will take all name servers out of service together. */
import { listNameServersAtRiskInHaMaintenance } from '../../../../gates/disruption/name-servers.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import { formatList } from '../../../../model/text/format.ts';
import type { FindingWithoutCheckName, PreflightContext } from '../check-context.ts';
import { listTargetsBeforeHaMaintenance } from '../../../../model/migration/ha-rules.ts';

export function checkNameServersInHaMaintenance(context: PreflightContext): readonly FindingWithoutCheckName[] {
  const { cluster, config } = context;
  return context.checkedNodes.flatMap(({ name }): readonly FindingWithoutCheckName[] => {
    const atRisk = listNameServersAtRiskInHaMaintenance(name, cluster, config);
    if (atRisk.length === 0 || !context.willEvacuate(name)) return [];
    if (atRisk.some((guest) => listTargetsBeforeHaMaintenance(guest, cluster).length > 0)) return [];
    return [
      {
        severity: 'warning',
        subject: name,
        headline: `all name servers may be down for a moment when HA maintenance of ${name} begins or ends`,
        evidence: `HA rules keep ${formatList(atRisk.map(formatGuestTitle))} from being moved separately`,
        advice: 'run the name servers on different nodes, or give another node the same priority in their HA rules',
      },
    ];
  });
}
