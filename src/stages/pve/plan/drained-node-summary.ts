/** Describes a drained node for the administrator who is about to work on it. */
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { PauseReason } from '../../../model/run/pause.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { formatTruncatedList } from '../../../model/text/truncated-list.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/**
 * Says that the node is safe to work on, and names the guests that are still on it or are down because of it.
 *
 * @param changes - The run's temporary changes, which show what it has done to each guest.
 */
export function describeDrainedNode(node: string, cluster: Pick<ClusterState, 'guests'>, changes: readonly TemporaryChange[]): PauseReason {
  const has = (kind: TemporaryChange['kind']) => changes.some((change) => change.kind === kind);
  const wasChanged = ({ vmid }: GuestFacts, ...kinds: readonly TemporaryChange['kind'][]) =>
    changes.some((change) => 'vmid' in change && change.vmid === vmid && kinds.includes(change.kind));
  const guests = valueOrDefault(cluster.guests, []).filter(({ template }) => !template);
  const here = guests.filter((guest) => guest.node === node);
  const running = here.filter((guest) => wasChanged(guest, 'guest-left'));
  const shutDown = guests.filter((guest) => wasChanged(guest, 'guest-stopped', 'ha-stopped'));
  const stopped = here.filter((guest) => !running.includes(guest) && !shutDown.includes(guest));
  // Proxmox VE ignores "Start at boot" for an HA resource, but the run has taken the guests that it shut down out of HA's control.
  const autostarting = here.filter(
    (guest) => guest.config.known && guest.config.value.onBoot && (guest.ha === undefined || shutDown.includes(guest)),
  );
  const hasProxlb = changes.some((change) => change.kind === 'proxlb' && change.node === node);
  return {
    headline:
      running.length === 0
        ? `${node} is drained, and it is safe to work on it or power it off`
        : `${node} is drained, but guests are still running on it, so shut it down cleanly before you cut its power`,
    evidence: [
      running.length === 0 ? `no guest runs on ${node}` : `still running, as the policy "leave" allows: ${formatTitles(running)}`,
      ...(has('ha-maintenance') ? ['it is in HA maintenance'] : []),
      ...(has('lrm-blocked') ? ['its HA service (pve-ha-lrm) will not start until undrain, so that HA moves no guest there'] : []),
      ...(has('noout') ? ['Ceph noout is set'] : []),
      ...(shutDown.length === 0 ? [] : [`shut down for the maintenance: ${formatTitles(shutDown)}`]),
      ...(stopped.length === 0 ? [] : [`already stopped, and left on ${node}: ${formatTitles(stopped)}`]),
      ...(autostarting.length === 0 ? [] : [`set to start whenever ${node} boots, even before undrain: ${formatTitles(autostarting)}`]),
      ...(hasProxlb
        ? [`ProxLB may start when ${node} boots and move guests onto it, so stop it after each boot (systemctl stop proxlb.service)`]
        : []),
      ...(has('silence') ? ['its Alertmanager silences end now, so create your own if you need them'] : []),
    ].join('; '),
    advice: rich`when your work is done: ${cmd`proxroll undrain ${node}`}`,
  };
}

function formatTitles(guests: readonly GuestFacts[]): string {
  return formatTruncatedList(guests.map(formatGuestTitle));
}
