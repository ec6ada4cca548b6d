/** Compares the redundancy of a node's DRBD, multipath and GlusterFS volumes with its baseline. */
import type { NodeReadings } from '../../model/cluster/node-health.ts';
import type { RedundantStorageFacts, VolumeBaseline } from '../../model/storage/storage-redundancy.ts';
import { knownValue } from '../../model/query-result.ts';
import { listRedundancyShortfalls } from '../storage/storage-redundancy.ts';
import { compareReading, isVerified, warnIf, type Difference, type NodeHealthQuestion } from './comparison.ts';

/** Returns at most one difference, which covers all volumes. */
export function compareRedundancy(question: NodeHealthQuestion, { redundancy = knownValue([]) }: NodeReadings): readonly Difference[] {
  const checked = listCheckedVolumes(question);
  if (checked.length === 0) return [];
  return compareReading('redundancy', redundancy, (storages) => {
    const expected = isVerified(question) ? checked.filter((volume) => mayBeLocalFault(volume, storages)) : checked;
    const shortfalls = listRedundancyShortfalls(question.node, expected, storages);
    // A volume that will not heal by itself is named first, because it needs the administrator.
    const stuck = shortfalls.find(({ isHealing }) => !isHealing);
    const first = stuck ?? shortfalls[0];
    if (first === undefined) return [];
    const names = shortfalls.flatMap(({ remainingPaths }) => remainingPaths ?? []);
    return [
      {
        headline: shortfalls.length === 1 ? first.problem : `${first.problem}, and ${shortfalls.length - 1} more`,
        system: first.system,
        ...(names.length === shortfalls.length ? { key: { kind: 'multipath', names } } : {}),
        ...(stuck === undefined ? { isHealing: true, ...warnIf(isVerified(question)) } : {}),
      },
    ];
  });
}

export function listCheckedVolumes({ baseline, config }: Pick<NodeHealthQuestion, 'baseline' | 'config'>): readonly VolumeBaseline[] {
  return (baseline.redundantVolumes ?? []).filter(({ system }) => !config.unchecked_storage.includes(system));
}

/** Volumes come and go with their guests, and a copy on another node is down whenever that node is. */
function mayBeLocalFault({ system, name }: VolumeBaseline, storages: readonly RedundantStorageFacts[]): boolean {
  const volumes = storages.find((storage) => storage.system === system)?.volumes;
  if (volumes?.known !== true) return volumes !== undefined;
  const members = volumes.value.find((volume) => volume.name === name)?.members;
  if (members === undefined) return false;
  return system === 'multipath' || system === 'nvme' || members.some(({ isLocal, state }) => isLocal === true && state === 'failed');
}
