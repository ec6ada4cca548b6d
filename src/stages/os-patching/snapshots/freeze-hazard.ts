/**
 * Proxmox VE freezes a running container for every snapshot, including that of a backup, and then syncs each of its mounts. If a frozen
 * process serves one of them through FUSE, that can hang for good. Source: `__snapshot_freeze` in PVE::LXC::Config, and `do_syncfs` in
 * PVE::LXC.
 */
import { buildNodeConnectionTarget } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { findMachineConfigByVmid } from '../../../config/machine-settings.ts';
import type { Config } from '../../../config/schema.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { resolveGuestSetting } from '../../../model/guest-selectors/selected-setting.ts';
import { parseGuestSelector } from '../../../model/guest-selectors/selector.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { mountOptionsQuery } from '../clients/container-mounts.ts';
import { suggestSetting } from './snapshot-support.ts';

/** Returns why the container must not be frozen for this setting. An entry with its name or VMID accepts the risk. */
export async function findFreezeHazard(
  guest: GuestFacts,
  fuseMounts: readonly string[],
  [key, value]: readonly ['snapshot' | 'backup', string | boolean],
  { ownNode }: ClusterState,
  { ports: { shell }, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<SkipReason | undefined> {
  if (guest.kind !== 'lxc' || fuseMounts.length === 0 || value === false || isSetByName(guest, key, config)) return undefined;
  const options = await tryQuery(
    { shell, host: buildNodeConnectionTarget({ name: ownNode }, ownNode) },
    mountOptionsQuery(guest.node, guest.vmid),
  );
  // The process behind a bind mount runs on the node, and is not frozen.
  const fromNode = options.known ? [...options.value.values()].flat().map((option) => option.replace(/\/$/, '')) : [];
  const own = fuseMounts.filter((path) => !fromNode.includes(`mp=${path}`)).map((path) => toSingleLine(path, 100));
  if (own.length === 0) return undefined;
  const [without, anyway] = [false, value].map((choice) => suggestSetting(guest, `${key}: ${choice}`, config));
  return {
    blocker: 'snapshot',
    why: `a ${key} would freeze it, which can hang because of its FUSE mount at ${formatShortList(own)}`,
    remedy: `${without}; or, to accept that risk, ${anyway}`,
  };
}

function isSetByName(guest: GuestFacts, key: 'snapshot' | 'backup', config: Config): boolean {
  if (findMachineConfigByVmid(config, guest.vmid) !== undefined) return true;
  const found = resolveGuestSetting(config.guests.patch, guest, (entry) => (typeof entry === 'object' ? entry[key] : undefined));
  return found.kind === 'set' && ['vmid', 'name'].includes(parseGuestSelector(found.selector)?.kind ?? '');
}
