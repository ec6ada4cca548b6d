/** Finds what leaves a guest's rollback to its owner although its setting `snapshot` asks for an automatic one. */
import { isSnapshotSetByOwnEntry } from '../../../config/rollback-consent.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { allowsAutomaticRollback } from '../../../gates/rollback/automatic-guest-rollback.ts';
import { findSaveGap, maxAutomaticSaveMs } from '../../../gates/rollback/save-before-rollback.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachineSettings } from '../../../config/guest-patching.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { readDataServer } from '../health/data-servers.ts';
import { lacksChecksForRollback } from '../machine/command-only.ts';
import { getMachineConnectionTarget, type MachineToPatch } from '../machine/machine.ts';
import { planRollbackSave, predictRollbackSave } from '../saved-state/plan-save.ts';

export type RollbackLimits = Pick<MachineStep, 'dataServer' | 'withoutSave'>;

export async function readRollbackLimits(
  machine: MachineToPatch,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<RollbackLimits> {
  const [{ guest, settings }, { ports, config }] = [machine, runtime];
  if (guest === undefined || !allowsAutomaticRollback(settings.snapshot) || lacksChecksForRollback(settings)) return {};
  const inside = { shell: ports.shell, host: getMachineConnectionTarget(machine, cluster, config) };
  const dataServer = isSnapshotSetByOwnEntry(config, guest) ? undefined : await readDataServer(inside);
  if (dataServer !== undefined) return { dataServer };
  return omitUndefined({ withoutSave: await predictSaveGap(guest, settings, cluster, runtime) });
}

/** Only a backup is examined in full, because its storage, contents and size all decide whether it can serve. */
export async function predictSaveGap(
  guest: GuestFacts,
  settings: Pick<MachineSettings, 'backup'>,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<string | undefined> {
  const predicted = await predictRollbackSave(guest, settings, cluster, runtime);
  const save = predicted.kind === 'backup' ? await planRollbackSave(guest, settings, cluster, runtime) : predicted;
  return findSaveGap({ state: 'planned', save, limitMs: maxAutomaticSaveMs }, { isWaived: false })?.why;
}
