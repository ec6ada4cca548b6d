/** Checks the backup to which `proxroll rollback GUEST` returns, and says what its restore does. Nothing is changed. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import { readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { findMachinePlan } from '../../../engine/turns/turn-updates.ts';
import { createExcludedPathsRefusal } from '../../../gates/rollback/guest-restore.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { findPlannedBackup } from '../../../model/plan/protection.ts';
import type { RollbackSnapshot } from '../../../model/records/rollback-snapshots.ts';
import { formatCause } from '../../../model/run/cause.ts';
import type { Finding } from '../../../model/run/finding.ts';
import {
  createRollbackFinding,
  formatGuestRollbackCommand,
  toGuestRollbackRequest,
  type GuestRollback,
} from '../../../model/run/guest-rollback.ts';
import { formatList } from '../../../model/text/format.ts';
import { joinText, rich } from '../../../model/text/rich-text.ts';
import type { StateStore } from '../../../ports/store.ts';
import { describeRestoreAsNewGuest } from '../backup/restore-advice.ts';
import { listRevertedKeys } from '../clients/config-text.ts';
import { assessRestore, type PossibleRestore, type RestoreAssessment } from '../restore/assess-restore.ts';
import { findExclusionFiles } from '../restore/exclusion-files.ts';

/** Returns the rollback with the time at which its backup began, which may be hours before the update, or the finding that refuses it. */
export async function resolveRestore(
  rollback: GuestRollback,
  copy: RollbackSnapshot,
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<GuestRollback | Finding> {
  const { title } = rollback;
  const assessment = await assessBeforeShutdown(title, copy, guest, cluster, runtime);
  if (assessment.kind === 'possible') return { ...rollback, snapshotAtMs: assessment.atMs };
  const remedy = assessment.kind === 'unknown' ? 'check that storage' : assessment.remedy;
  const retry = remedy === undefined ? [] : [rich`${remedy}; then: ${formatGuestRollbackCommand(toGuestRollbackRequest(rollback))}`];
  const notes = await describeRestoreAsNewGuest(copy, `its backup from before run ${copy.run}`, guest, cluster, runtime.ports.shell);
  const ways = [...retry, ...notes.filter(({ code }) => code === 'copy.kept').map(formatCause)];
  return createRollbackFinding(
    title,
    `${title} cannot be restored ${remedy === undefined ? 'under its own VMID' : 'now'}`,
    assessment.why,
    ways.length === 0 ? 'use one of your own snapshots or backups in Proxmox VE' : joinText(ways, '; '),
  );
}

/** Adds the checks that are made only once, because they need the update's run or the running guest. */
async function assessBeforeShutdown(
  title: string,
  copy: RollbackSnapshot,
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<RestoreAssessment> {
  const excludedPaths = await readExcludedPaths(runtime.ports.store, copy.run, title);
  if (excludedPaths !== undefined) return { kind: 'refused', ...createExcludedPathsRefusal(excludedPaths) };
  const assessment = await assessRestore(guest, copy.name, cluster, runtime);
  const refusal = assessment.kind === 'possible' ? await findExclusionFiles(guest, copy.name, assessment, cluster, runtime) : undefined;
  return refusal === undefined ? assessment : { kind: 'refused', ...refusal };
}

/** vzdump.conf may have been edited since the backup. */
async function readExcludedPaths(store: StateStore, run: string, title: string): Promise<string | undefined> {
  const stored = await readRun(store, run);
  const turn = stored.readable ? findMachinePlan(title, stored.state) : undefined;
  return turn && findPlannedBackup(turn)?.excludedPaths;
}

export function describeRestoreWork(restore: PossibleRestore, { replicas }: GuestFacts): readonly string[] {
  const { replaced, untouched, deletedSnapshots } = restore;
  const settings = listRevertedKeys(
    restore,
    replaced.map(({ key }) => key),
  );
  const kept = untouched.map(({ key, volume }) => `${key} (${volume})`);
  return [
    `restores ${formatList(replaced.map(({ key }) => key))} to new volumes, and only then deletes the present ones`,
    settings.length === 0
      ? 'its settings are the same as in the backup, and its notes stay'
      : `these settings go back to those in the backup, and its notes stay: ${settings.join(', ')}`,
    ...(deletedSnapshots.length === 0 ? [] : [`proxroll's own snapshots go with the present volumes: ${deletedSnapshots.join(', ')}`]),
    ...(kept.length === 0
      ? []
      : [`the data in ${formatList(kept)} is not in the backup: it stays attached as it is, and does not go back`]),
    ...(replicas === undefined ? [] : ['its next replication sends the restored volumes in full']),
  ];
}
