/** Determines why a guest does not start after its upgrade, because a rollback helps only if the cause is inside the guest. */
import { isStartFailureCausedByHost } from '../../../clients/proxmox/guests/qm-pct.ts';
import { readClusterResources } from '../../../clients/proxmox/cluster/resource-files.ts';
import { isStartFailureCausedByUpgrade } from '../../../gates/rollback/automatic-guest-rollback.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { SystemdJobState } from '../../debian/systemd-job.ts';
import { getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { waitForDuration } from '../../../engine/waiting/wait.ts';

/** The published state of a storage can be this old, because nodes update it only every ten seconds. */
const storageStatusLagMs = 15_000;

/**
 * Builds the error for a guest that failed to start. The error gets the code `reboot.deadline` only if the upgrade is the likely cause,
 * because that code permits a rollback.
 */
export async function classifyGuestStartFailure(
  step: MachineStep,
  { log, cause }: Extract<SystemdJobState, { kind: 'failed' }>,
  context: RunContext,
): Promise<PauseError> {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const wereStoragesActive = await areStoragesActive(step, context);
  await waitForDuration(storageStatusLagMs, context);
  const isDamaged = isStartFailureCausedByUpgrade({
    kind: guest.kind,
    namesHostProblem: isStartFailureCausedByHost(log),
    areStoragesActive: wereStoragesActive && (await areStoragesActive(step, context)),
  });
  return new PauseError(isDamaged ? 'reboot.deadline' : 'reboot.refused', {
    headline: `${step.machine} was shut down for its restart and failed to start again`,
    evidence: cause,
    advice: `check the task log in Proxmox VE, then start the guest manually on ${hostShell.host.name}`,
  });
}

/** Returns whether every storage that holds a volume of the guest is known to be active on its node. */
async function areStoragesActive(step: MachineStep, context: RunContext): Promise<boolean> {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const config = valueOrDefault(context.getClusterState().guests, []).find(({ vmid }) => vmid === guest.vmid)?.config;
  const resources = await readClusterResources(getLocalShell(context));
  if (config?.known !== true || !resources.known) return false;
  const active = resources.value.storages.filter(({ node, available }) => available && node === hostShell.host.name);
  return config.value.volumes.every((volume) => active.some(({ storage }) => storage === volume.storage));
}
