/** Asks the restart gate about a guest or another machine: for its plan, and again after its upgrade. */
import { readRestartRiskFacts } from '../../../clients/linux/restart-risks.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import { getMachineUnlockSetting } from '../../../config/unlock.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { isRollbackLockedOut, assessRestartRisks } from '../../../gates/boot-safety/restart-risks.ts';
import { listSuspectsAwaitingRestart, type Suspicion } from '../../../gates/failure-limits/suspect-versions.ts';
import { findMachineRecord, type MachineRecord } from '../../../model/records/machine-record.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { predictNextKernel } from '../../../model/kernels/boot.ts';
import { emptyPackageSet, stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { hasIsoImage, mayHaveRestartRisks, type RestartRiskFacts } from '../../../model/restart-facts/restart-risks.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { refreshMachineConnectionTarget } from '../machine/define-step.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { SuspectUpdate } from '../../../model/packages/suspect-update.ts';

interface SuspectHistory {
  readonly records: readonly MachineRecord[];
  readonly suspicions: readonly Suspicion[];
}

interface InspectedFacts {
  readonly riskFacts?: RestartRiskFacts;
  readonly pending?: PackageSet;
}

/** Returns `undefined` if the machine has nothing that could become a risk during its turn. */
export function assessMachineRestart(
  { title, guest }: { readonly title: string; readonly guest?: GuestFacts | undefined },
  { riskFacts: facts = {}, pending = emptyPackageSet }: InspectedFacts,
  { storages }: Pick<ClusterState, 'storages'>,
  config: RunConfig,
  suspects: readonly SuspectUpdate[] = [],
): readonly Finding[] | undefined {
  if (!mayHaveRestartRisks(facts) && !hasIsoImage(guest) && suspects.length === 0) return undefined;
  const pendingPackages = pending.changes.map(({ name }) => stripArchitecture(name));
  return assessRestartRisks({
    machine: title,
    role: 'machine',
    facts,
    pendingPackages,
    nextKernel: facts.kernel?.known === true ? predictNextKernel(facts.kernel.value, pendingPackages) : undefined,
    unlock: getMachineUnlockSetting(
      config,
      guest === undefined ? { kind: 'host', machine: title } : { kind: 'guest', machine: title, guest },
    ),
    guest,
    storages: valueOrDefault(storages, []),
    suspects,
  });
}

/** A machine with `reboot: never` is restarted only by a rollback. */
export function withRestartRisks(
  machine: MachineToPatch,
  inspection: InspectedFacts & { readonly kind: 'patchable' | 'skipped' },
  cluster: ClusterState,
  config: RunConfig,
  history: SuspectHistory,
): MachineToPatch {
  if (inspection.kind === 'skipped') return machine;
  const { reboot, unlock } = machine.settings;
  const facts = config.upgrade === 'none' ? { ...inspection, pending: emptyPackageSet } : inspection;
  const restartRisks = assessMachineRestart(machine, facts, cluster, config, listSuspects(machine.title, history));
  return {
    ...machine,
    ...omitUndefined({ restartRisks: reboot === 'never' ? undefined : restartRisks }),
    ...(isRollbackLockedOut(inspection.riskFacts ?? {}, unlock) ? { isRollbackLockedOut: true } : {}),
  };
}

function listSuspects(machine: string, { records, suspicions }: SuspectHistory): readonly SuspectUpdate[] {
  return listSuspectsAwaitingRestart(findMachineRecord(records, machine), suspicions);
}

/** @throws UnreadableStateError, ShellError */
export async function readRestartRisks(step: MachineStep, context: RunContext, history: SuspectHistory): Promise<readonly Finding[]> {
  await refreshMachineConnectionTarget(step, context);
  const riskFacts = await readRestartRiskFacts(getHostShell(context, step.machine), step.guest?.kind);
  const findGuest = ({ guests }: ClusterState) => valueOrDefault(guests, []).find(({ vmid }) => vmid === step.guest?.vmid);
  const cluster = hasIsoImage(findGuest(context.getClusterState())) ? await context.refreshClusterState() : context.getClusterState();
  const suspects = listSuspects(step.machine, history);
  return (
    assessMachineRestart({ title: step.machine, guest: findGuest(cluster) }, { riskFacts }, cluster, context.runtime.config, suspects) ?? []
  );
}
