/** Ends the deletion of a snapshot that Proxmox VE keeps for a VM's TPM. The next snapshot, or a shutdown, makes it deletable. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getTurnSnapshotName } from '../machine/snapshot-name.ts';
import type { HostedGuest } from '../copies/own-snapshots.ts';
import { formatSnapshotRemovalCommands } from '../snapshot-repair/snapshot-repair.ts';
import { rich } from '../../../model/text/rich-text.ts';

/** @param snapshots - proxroll's snapshots of the VM. If an earlier one exists, the owner has been told already. */
export async function keepSnapshotForTpm(
  step: MachineStep,
  { hostShell, guest }: HostedGuest,
  snapshots: readonly string[],
  context: RunContext,
): Promise<StepProbeResult> {
  const name = getTurnSnapshotName(step, context);
  if (snapshots.length === 1)
    await context.record({
      type: 'warned',
      subject: step.machine,
      headline: `snapshot ${name} stays until the next one, because Proxmox VE keeps the newest snapshot of a running VM with a TPM on this storage`,
      advice: rich`to free its space earlier, shut the VM down, then on ${hostShell.host.name}: ${formatSnapshotRemovalCommands(guest, name, { kind: 'none' })}`,
    });
  return { yes: true, detail: `${name} stays until the next snapshot` };
}
