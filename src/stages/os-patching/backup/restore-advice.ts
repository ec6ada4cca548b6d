/** Says how to get a failed guest's old state back. */
import { tryQuery } from '../../../clients/core/query.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { listRestorableTurns, type GuestTurn } from '../../../gates/guest-history.ts';
import { listGuestDiskStorages } from '../../../model/cluster/mounts.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { getGuestCliTool } from '../../../model/guests/guest.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { describeTurn, hasTurnChangedGuest, readRecentTurns } from '../guest-turns.ts';

export async function describeKeptGuestBackup(step: MachineStep, context: RunContext): Promise<readonly string[]> {
  const state = context.state();
  if (step.guest === undefined || !hasTurnChangedGuest(step.node, state)) return [];
  return describeRestores(step, [...(await readRecentTurns(step, context)), describeTurn(step, 'failed', state)], context);
}

/**
 * Describes the backups from before the last of these turns, as far as their storage still lists them. The restore goes to a new VMID: one
 * over the guest would first destroy all of its volumes, including those that the backup lacks.
 */
export async function describeRestores(
  { guest: ref }: MachineStep,
  turns: readonly GuestTurn[],
  context: RunContext,
): Promise<readonly string[]> {
  if (ref === undefined) return [];
  const { guests, nodes } = context.getClusterState();
  const guest = valueOrDefault(guests, []).find(({ vmid }) => vmid === ref.vmid);
  const [target = 'STORAGE'] = guest === undefined ? [] : listGuestDiskStorages(guest);
  const notes: string[] = [];
  for (const { run, backup } of listRestorableTurns(turns)) {
    if (backup?.volume === undefined || nodes.every(({ name }) => name !== backup.node)) continue;
    const { storage, node, volume, leftOut } = backup;
    const subject = run === context.state().run ? 'its backup' : `its backup from before run ${run}`;
    const listed = await tryQuery(getHostShell(context, node), guestBackupsQuery(node, storage, ref.vmid));
    const restore = ref.kind === 'lxc' ? `pct restore NEW_VMID ${volume}` : `qmrestore ${volume} NEW_VMID`;
    const lacks = leftOut.length === 0 ? '' : `, and the backup lacks ${formatShortList(leftOut)}`;
    const found = valueOrDefault(listed, []).find((other) => other.volume === volume);
    if (!listed.known) notes.push(`${subject} is ${volume}, but storage ${storage} on ${node} cannot be read: ${listed.why}`);
    else if (found === undefined) notes.push(`${subject} is no longer on storage ${storage}, and a newer one may hold the damage`);
    else
      notes.push(
        `${subject} was kept; to restore it as a new guest, run on ${node}: ${restore} --storage ${target}`,
        `that backup holds nothing that was written after ${new Date(found.atMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`,
        `that copy has the same network address, so never run both at once${lacks}`,
        `to keep the copy from starting with its node: ${getGuestCliTool(ref.kind)} set NEW_VMID --onboot 0`,
      );
  }
  return notes;
}
