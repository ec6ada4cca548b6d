/**
 * If a node boots in the middle of its upgrade, Proxmox VE's daemons fail on the half-installed libraries, and finishing the upgrade does
 * not start all of them. Until they run, `pve8to9` fails and the node reports no storages.
 */
import type { HostFacts } from '../../../model/cluster/node.ts';
import { cmd, type RichText } from '../../../model/text/rich-text.ts';

/** `pve-guests` and `pve-ha-lrm` are left out, because they would start guests on a node that is about to reboot. */
export const startableServices: readonly string[] = ['pvedaemon', 'pveproxy', 'pvestatd', 'pvescheduler', 'pve-ha-crm'];

/** Returns the command that starts the failed daemons, if there are any. It then waits for pvestatd, which reports every ten seconds. */
export function formatFailedServicesStart({ services }: Pick<HostFacts, 'services'>): RichText | undefined {
  const failed = startableServices.filter((name) => services.known && services.value[name] === 'failed');
  return failed.length === 0 ? undefined : cmd`systemctl start ${failed.join(' ')} && sleep 15`;
}
