/** A dataset with the `zfs send` streams of one of proxroll's saves. */
import type { SimNode } from '../hosts/node.ts';
import type { VolumeSnapshot } from './volume.ts';

export interface SimZfsStream {
  readonly from: VolumeSnapshot;
  readonly to: VolumeSnapshot;
  readonly bytes: number;
}

export interface SimZfsSave {
  readonly node: SimNode;
  readonly storage: string;
  readonly name: string;
  readonly streams: SimZfsStream[];
}

export function getZfsSaveBytes({ streams }: SimZfsSave): number {
  return streams.reduce((sum, { bytes }) => sum + bytes, 0);
}
