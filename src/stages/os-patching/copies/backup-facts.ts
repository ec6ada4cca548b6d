/** Reads what the storage says about a guest's backup, and words the messages about it. */
import { tryQuery } from '../../../clients/core/query.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { waitUntil } from '../../../engine/waiting/wait.ts';
import type { BackupVolume } from '../../../model/guests/backup.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { MachineStep, PlannedBackup } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { rich } from '../../../model/text/rich-text.ts';
import { UnreadableStateError, unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import type { StorageFacts } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { readGuestAndHaState } from '../../pve/discovery/guests/observe-guests.ts';

export function getPlannedBackup({ id, backup }: MachineStep): PlannedBackup {
  if (backup === undefined) throw new Error(`step ${id} has no backup`);
  return backup;
}

export type CopyPurpose = 'update' | 'saved-state';

/** Its text is for the backup before an update. A save words the obstacle itself. */
export class BackupFailedError extends PauseError {
  constructor(
    { machine }: MachineStep,
    what: string,
    readonly obstacle: SkipReason,
  ) {
    super('protect.failed', {
      headline: `the backup of ${machine} ${what}, so the guest was not patched`,
      evidence: obstacle.why,
      advice: (retry) => (obstacle.remedy === undefined ? retry : rich`${obstacle.remedy}; then: ${retry}`),
    });
  }
}

export interface GuestOnNode {
  readonly guest: GuestFacts;
  readonly storages: readonly StorageFacts[];
}

/** The guest may have been moved or reconfigured since the cluster was last read. */
export async function readGuestOnNode(step: MachineStep, context: RunContext): Promise<GuestOnNode> {
  const { guests, storages } = await readGuestAndHaState(getLocalShell(context), context.runtime.ports.clock.now());
  const guest = unwrapQueryResultOrThrow(guests).find(({ vmid }) => vmid === step.guest?.vmid);
  if (guest === undefined) throw new UnreadableStateError(`${step.machine} is not in the list of guests`);
  return { guest, storages: unwrapQueryResultOrThrow(storages) };
}

/** A storage needs a moment after the run has restarted its server. */
const storageTimeoutMs = 3 * 60_000;

/** @throws BackupFailedError if the storage stays unreadable. */
export function listGuestBackups(step: MachineStep, storage: string, context: RunContext): Promise<readonly BackupVolume[]> {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const { name: node } = hostShell.host;
  const poll = async () => {
    const listed = await tryQuery(hostShell, guestBackupsQuery(node, storage, guest.vmid));
    if (listed.known) return { value: listed.value };
    const reason = { why: `storage ${storage} cannot be read: ${listed.why}`, remedy: `make storage ${storage} available on ${node}` };
    const onTimeout = (): never => {
      throw new BackupFailedError(step, 'cannot be confirmed', reason);
    };
    return { waitingFor: `storage ${storage}`, onTimeout };
  };
  return waitUntil({ purpose: 'completion', timeoutMs: storageTimeoutMs, pollMs: 20_000, poll }, context);
}
