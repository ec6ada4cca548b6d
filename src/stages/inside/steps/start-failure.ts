/** Judges why a guest does not start after its upgrade, because a rollback helps only if the cause is inside the guest. */
import { namesHostProblem } from '../../../clients/guest-tool.ts';
import { askResources } from '../../../clients/resource-files.ts';
import { isStartFailureCausedByUpgrade } from '../../../gates/rollback.ts';
import { Pause } from '../../../model/pause.ts';
import { valueOr } from '../../../model/reading.ts';
import type { StageStep } from '../../../model/step.ts';
import { atOwn, type Context } from '../../../run/context.ts';
import type { JobState } from '../../debian/unit-job.ts';
import { onItsNode } from './on-machine.ts';

/** Nodes publish the state of their storages every ten seconds. */
const storageStatusLagMs = 15_000;

/** Returns the failure that ends the guest's turn. Only its code `reboot.deadline` can lead to a rollback. */
export async function judgeStartFailure(
  step: StageStep,
  { log, cause }: Extract<JobState, { kind: 'failed' }>,
  context: Context,
): Promise<Pause> {
  const { on, guest } = onItsNode(step, context);
  const wereStoragesActive = await areStoragesActive(step, context);
  await context.site.ports.clock.sleep(storageStatusLagMs, context.stop);
  const isDamaged = isStartFailureCausedByUpgrade({
    kind: guest.kind,
    namesHostProblem: namesHostProblem(log),
    areStoragesActive: wereStoragesActive && (await areStoragesActive(step, context)),
  });
  return new Pause(isDamaged ? 'reboot.deadline' : 'reboot.refused', {
    what: `${step.node} was shut down for its restart and does not start`,
    seen: cause,
    next: `see its tasks in Proxmox VE, and start it by hand on ${on.host.name}`,
  });
}

/** Whether every storage with a volume of the guest is known to be active on its node. */
async function areStoragesActive(step: StageStep, context: Context): Promise<boolean> {
  const { on, guest } = onItsNode(step, context);
  const config = valueOr(context.seen().guests, []).find(({ vmid }) => vmid === guest.vmid)?.config;
  const resources = await askResources(atOwn(context));
  if (config?.known !== true || !resources.known) return false;
  const active = resources.value.storages.filter(({ node, available }) => available && node === on.host.name);
  return config.value.volumes.every((volume) => active.some(({ storage }) => storage === volume.storage));
}
