/** Reads what the storage and the run's journal say about a guest's backup, and words the messages about it. */
import { tryQuery } from '../../../clients/core/query.ts';
import { getStepRecoveryData, type RunState } from '../../../engine/journal/run-state.ts';
import { hasMachineChanged, listTurnSteps } from '../../../engine/machines/turn-progress.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { waitUntil } from '../../../engine/steps/wait.ts';
import { listGuestDiskStorages } from '../../../model/cluster/mounts.ts';
import type { BackupVolume } from '../../../model/guests/backup.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { MachineStep, PlannedBackup } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { getShellOnNodeHostingGuest } from '../steps/define-step.ts';

export function getPlannedBackup({ id, backup }: MachineStep): PlannedBackup {
  if (backup === undefined) throw new Error(`step ${id} has no backup`);
  return backup;
}

export function createBackupFailure({ node }: MachineStep, what: string, { why, remedy }: SkipReason): PauseError {
  return new PauseError('protect.failed', {
    headline: `the backup of ${node} ${what}, so the guest was not patched`,
    evidence: why,
    advice: (retry) => (remedy === undefined ? retry : `${remedy}; then: ${retry}`),
  });
}

/** A storage needs a moment after the run has restarted its server. */
const storageTimeoutMs = 3 * 60_000;

/** @throws PauseError if the storage stays unreadable. */
export function listGuestBackups(step: MachineStep, context: RunContext): Promise<readonly BackupVolume[]> {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const [{ storage }, { name: node }] = [getPlannedBackup(step), hostShell.host];
  const poll = async () => {
    const listed = await tryQuery(hostShell, guestBackupsQuery(node, storage, guest.vmid));
    if (listed.known) return { value: listed.value };
    const reason = { why: `storage ${storage} cannot be read: ${listed.why}`, remedy: `make storage ${storage} available on ${node}` };
    const onTimeout = (): never => {
      throw createBackupFailure(step, 'cannot be confirmed', reason);
    };
    return { waitingFor: `storage ${storage}`, onTimeout };
  };
  return waitUntil({ purpose: 'completion', timeoutMs: storageTimeoutMs, pollMs: 20_000, poll }, context);
}

export interface JournaledBackup {
  readonly step: MachineStep;
  /** It is missing until the step has seen the backup on its storage. */
  readonly volume?: string;
}

/** Returns `undefined` if the machine's turn has no backup. */
export function findJournaledBackup(machine: string, state: Pick<RunState, 'waves' | 'steps'>): JournaledBackup | undefined {
  const step = listTurnSteps(machine, state).find(({ backup }) => backup !== undefined);
  if (step === undefined) return undefined;
  const stepState = state.steps.get(step.id);
  return stepState?.status === 'done' && stepState.detail !== undefined ? { step, volume: stepState.detail } : { step };
}

/**
 * Says how to get a changed guest's old state back. The restore goes to a new VMID: one over the guest would first destroy all of its
 * volumes, including those that the backup lacks.
 */
export function describeKeptGuestBackup({ node: machine }: MachineStep, context: RunContext): readonly string[] {
  const state = context.state();
  const { step, volume } = findJournaledBackup(machine, state) ?? {};
  if (step?.guest === undefined || volume === undefined || !hasMachineChanged(machine, state)) return [];
  const { kind, vmid } = step.guest;
  const guest = valueOrDefault(context.getClusterState().guests, []).find((other) => other.vmid === vmid);
  const [target = 'STORAGE'] = guest === undefined ? [] : listGuestDiskStorages(guest);
  const restore = kind === 'lxc' ? `pct restore NEW_VMID ${volume}` : `qmrestore ${volume} NEW_VMID`;
  const node = String(getStepRecoveryData(state, step.id)?.['node']);
  const { leftOut } = getPlannedBackup(step);
  const lacks = leftOut.length === 0 ? '' : `, and the backup lacks ${formatShortList(leftOut)}`;
  return [
    `its backup was kept; to restore it as a new guest, run on ${node}: ${restore} --storage ${target}`,
    `that copy has the same network address, so never run both at once${lacks}`,
  ];
}
