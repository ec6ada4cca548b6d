/** Says why a guest's rollback is left to its owner although its setting `snapshot` asks for an automatic one. */
import { describeVolumeSharers } from '../guests/shared-volumes.ts';
import { formatShortList } from '../text/format.ts';
import type { MachineStep } from './step.ts';

export type RollbackLimits = Pick<MachineStep, 'volumeSharers' | 'dataServer' | 'outsideData' | 'withoutSave'>;

/** Returns a clause that can follow "because", or `undefined` if nothing limits the rollback. */
export function describeRollbackLimit({
  volumeSharers = [],
  dataServer,
  outsideData = [],
  withoutSave,
}: RollbackLimits): string | undefined {
  if (volumeSharers.length > 0) return describeVolumeSharers(volumeSharers);
  const holdings = [
    ...(dataServer === undefined ? [] : [`it runs a ${dataServer}`]),
    ...(outsideData.length === 0 ? [] : [`its data in ${formatShortList(outsideData)} would not go back with it`]),
  ];
  if (holdings.length > 0) return holdings.join(', and ');
  return withoutSave && `it cannot be saved first (${withoutSave})`;
}
