/** Finds what leaves a guest's rollback to its owner although its setting `snapshot` asks for an automatic one. */
import type { MachineSettings } from '../../../config/guest-patching.ts';
import { isSnapshotSetByOwnEntry } from '../../../config/rollback-consent.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { allowsAutomaticRollback } from '../../../gates/rollback/automatic-guest-rollback.ts';
import { findSaveGap, maxAutomaticSaveMs } from '../../../gates/rollback/save-before-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { listOutsideData } from '../../../model/guests/outside-data.ts';
import { listVolumeSharers } from '../../../model/guests/shared-volumes.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { describeRollbackLimit, type RollbackLimits } from '../../../model/plan/rollback-limits.ts';
import { readHeldData } from '../health/data-servers.ts';
import { lacksChecksForRollback } from '../machine/command-only.ts';
import { getMachineConnectionTarget, type MachineToPatch } from '../machine/machine.ts';
import { planRollbackSave, predictRollbackSave } from '../saved-state/plan-save.ts';

type PlanRuntime = Pick<Runtime, 'ports' | 'config'>;

export async function readRollbackLimits(machine: MachineToPatch, cluster: ClusterState, runtime: PlanRuntime): Promise<RollbackLimits> {
  const [{ guest, settings }, { ports, config }] = [machine, runtime];
  if (guest === undefined) return {};
  // These also decide the snapshot's name, so they are listed with every setting.
  const volumeSharers = listVolumeSharers(guest, cluster);
  if (volumeSharers.length > 0) return { volumeSharers };
  if (!allowsAutomaticRollback(settings.snapshot) || lacksChecksForRollback(settings)) return {};
  if (!isSnapshotSetByOwnEntry(config, guest)) {
    const { dataServer, shares } = await readHeldData({ shell: ports.shell, host: getMachineConnectionTarget(machine, cluster, config) });
    const folders = listOutsideData(guest, shares);
    const limits = omitUndefined({ dataServer, outsideData: folders.length === 0 ? undefined : folders });
    if (describeRollbackLimit(limits) !== undefined) return limits;
  }
  return omitUndefined({ withoutSave: await predictSaveGap(guest, settings, cluster, runtime) });
}

/** Only a backup is examined in full, because its storage, contents and size all decide whether it can serve. */
export async function predictSaveGap(
  guest: GuestFacts,
  settings: Pick<MachineSettings, 'backup'>,
  cluster: ClusterState,
  runtime: PlanRuntime,
): Promise<string | undefined> {
  const predicted = await predictRollbackSave(guest, settings, cluster, runtime);
  const save = predicted.kind === 'backup' ? await planRollbackSave(guest, settings, cluster, runtime) : predicted;
  return findSaveGap({ state: 'planned', save, limitMs: maxAutomaticSaveMs }, { isWaived: false })?.why;
}
