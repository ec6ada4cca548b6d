/** Decides whether a guest that shares a volume with others may be rolled back. No setting and no option waives this. */
import { describeVolumeSharers, type VolumeSharer } from '../../model/guests/shared-volumes.ts';
import { formatList } from '../../model/text/format.ts';
import type { SaveGap } from './save-before-rollback.ts';

export interface ObservedSharer extends VolumeSharer {
  /** True unless it is known to be stopped. */
  readonly mayBeRunning: boolean;
}

/** An automatic rollback never resets the data of another guest. A person may, once nothing else writes to it. */
export function findSharingObstacle(
  sharers: readonly ObservedSharer[],
  { isRequested }: { readonly isRequested: boolean },
): SaveGap | undefined {
  const obstacles = isRequested ? sharers.filter(({ mayBeRunning }) => mayBeRunning) : sharers;
  if (obstacles.length === 0) return undefined;
  const titles = [...new Set(obstacles.map(({ title }) => title))];
  const running = isRequested ? `, and ${titles.length === 1 ? 'that guest is' : 'those guests are'} not stopped` : '';
  const repair = obstacles.some(({ volume }) => volume === undefined) ? ', or repair the configuration that cannot be read' : '';
  return { why: `${describeVolumeSharers(obstacles)}${running}`, remedy: `shut down ${formatList(titles)}${repair}`, isBinding: true };
}
