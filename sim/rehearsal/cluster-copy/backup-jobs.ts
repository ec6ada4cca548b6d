/** Copies the backup jobs that a plan names. Only their next start is known, so the copies repeat daily. */
import { omitUndefined } from '../../../src/model/omit-undefined.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import type { WorldSpec } from '../../world/spec.ts';

export function addBackupJobsToWorld(world: WorldSpec, { backupJobs, takenAtMs }: Plan): WorldSpec {
  const specs = backupJobs?.map(({ storage = 'local', schedule, node, vmids, nextRunAtMs, excludesPaths }) => ({
    storage,
    schedule,
    vmids,
    afterMs: Math.max(0, nextRunAtMs - takenAtMs),
    ...omitUndefined({ node, excludesPaths }),
  }));
  return specs === undefined ? world : { ...world, backupJobs: specs };
}
