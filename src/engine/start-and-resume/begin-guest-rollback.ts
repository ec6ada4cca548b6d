/** Prepares and plans the run of `proxroll rollback GUEST`, without changing anything. */
import assert from 'node:assert/strict';
import type { PlannedRollback } from './begin-rollback.ts';
import { type GuestRollback, type GuestRollbackRequest, createRollbackFinding } from '../../model/run/guest-rollback.ts';
import type { Runtime } from '../context/runtime.ts';
import { type RunSpec, specifyIntervention } from '../../model/run/run-spec.ts';
import type { Finding } from '../../model/run/finding.ts';
import { withReservations } from './other-runs.ts';
import { listUnfinishedRuns } from '../stored-runs/stored-runs.ts';
import { applyRunSpec } from '../run-spec/set-up-run.ts';
import { buildFullPlan } from '../planning/build-plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { cmd } from '../../model/text/rich-text.ts';
import { listDiscoveredMachines, resolveMachineName } from '../targets/machine-names.ts';

export interface PlannedGuestRollback extends Omit<PlannedRollback, 'rollback'> {
  readonly rollback: GuestRollback;
}

/** Returns the specification of the rollback, or the finding that refuses it. */
export async function specifyGuestRollback(runtime: Runtime, request: GuestRollbackRequest): Promise<RunSpec | Finding> {
  const rollback = await resolveRequest(runtime, await runtime.stages.nodes.discover(runtime), request);
  return 'check' in rollback ? rollback : specifyIntervention({ kind: 'guest-rollback', rollback });
}

/** @param accepted - The ids that the operator has passed with `--accept`. */
export async function previewGuestRollback(
  base: Runtime,
  request: GuestRollbackRequest,
  accepted: readonly string[],
): Promise<PlannedGuestRollback | Finding> {
  const informed = withReservations(base, await listUnfinishedRuns(base.ports.store));
  const cluster = await informed.stages.nodes.discover(informed);
  const rollback = await resolveRequest(informed, cluster, request);
  if ('check' in rollback) return rollback;
  const runtime = applyRunSpec(informed, specifyIntervention({ kind: 'guest-rollback', rollback }));
  const findings = runtime.stages.nodes.check(cluster, runtime.config, { only: [], accepted });
  return { rollback, cluster, findings, plan: await buildFullPlan(runtime, cluster, []) };
}

async function resolveRequest(
  runtime: Runtime,
  cluster: ClusterState,
  { guest: word, ...options }: GuestRollbackRequest,
): Promise<GuestRollback | Finding> {
  const shown = toSingleLine(word, 100);
  if (!cluster.guests.known) return createRollbackFinding(shown, 'the guests cannot be listed', cluster.guests.why, cmd`proxroll check`);
  const named = resolveMachineName(word, listDiscoveredMachines(runtime.config, cluster));
  if ('headline' in named) return createRollbackFinding(shown, named.headline, named.evidence, named.advice);
  const guest = cluster.guests.value.find(({ vmid }) => vmid === named.vmid);
  if (guest === undefined)
    return createRollbackFinding(shown, `${named.title} is not a guest, and has no snapshots`, '', 'give the name or VMID of a guest');
  const resolve = runtime.stages.later.find((stage) => stage.resolveRollback !== undefined)?.resolveRollback;
  assert(resolve !== undefined, 'no stage can roll a guest back');
  return resolve(runtime, cluster, guest, options);
}
