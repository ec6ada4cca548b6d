/** Captures the state of a guest's operating system, as a snapshot of its disks would. */
import type { SimNode } from './node.ts';

/** Returns a function that restores the captured state. */
export function captureSystemState(inside: SimNode): () => void {
  const { apt } = inside;
  const { services, enabledServices, createdContainers, containers, crashingContainers, runningKernel } = inside;
  const lists = { failedUnits: [...inside.failedUnits], rebootRequired: [...inside.rebootRequired], kernels: [...inside.kernels] };
  const { pending, unseen, interrupted, copiedAudit } = apt;
  const maps = [apt.installed, apt.states, apt.installedAtMs, apt.upgradeLog, apt.keptConffiles, inside.files].map(
    (map: Map<string, unknown>) => ({
      map,
      entries: [...map],
    }),
  );
  return () => {
    Object.assign(inside, { services, enabledServices, createdContainers, containers, crashingContainers, runningKernel, ...lists });
    Object.assign(apt, { pending, unseen, interrupted, copiedAudit });
    for (const { map, entries } of maps) {
      map.clear();
      for (const [key, value] of entries) map.set(key, value);
    }
  };
}
