/** Implements what the `guests` and `machines` stages share: refreshing package lists, planning, and reporting the patch status. */
import { mayUpdateApplications } from './applications/selection.ts';
import { readInventory } from '../../engine/inventory/inventory-file.ts';
import { addDueApplications } from './applications/plan-applications.ts';
import { excludeOtherMachinesAddresses, getGuestCleanUpMode } from '../../config/machine-settings.ts';
import { formatShortList, pluralize } from '../../model/text/format.ts';
import { providesQuorumVote } from '../../gates/disruption/dependencies.ts';
import { listNodesRoutedToQdevice } from '../../gates/disruption/routers.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { emptyPackageSet } from '../../model/packages/package-set.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { getNoUpgradeSkipReason, isSkippedAsUpToDate, type SkippedMachine, type SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { learnSecurityFixes } from '../../engine/cves/learn-fixes.ts';
import { planningRetryAfterMs } from '../../engine/cves/pending-cves.ts';
import { isUpgradeStep } from '../../engine/turns/turn-progress.ts';
import { createMachineStep } from '../../engine/context/step-handler.ts';
import type { Runtime, PlannedMachine, MachinePatchStage, StagePlan, PlannedSkip } from '../../engine/context/runtime.ts';
import { runOrReturnSkipReason } from '../../engine/errors/failures.ts';
import { admitPackagesAfterPause } from './steps/changed-packages.ts';
import { skipCommandOnlyMachines } from './machine/command-only.ts';
import { inspectMachineOrSkip } from './inspection/inspect-machine.ts';
import { findPackageManager } from './inspection/find-package-manager.ts';
import { mapMachines } from '../../engine/context/each-machine.ts';
import { readGuestRole } from './dependencies/read-role.ts';
import type { MachineInspection, PatchableMachineInspection } from './inspection/inspection.ts';
import { getMachineConnectionTarget, getMachineId, type MachinePatchSelection, type MachineToPatch } from './machine/machine.ts';
import { splitUniqueAndDuplicateAddresses, findMachineDependents } from './dependencies/dependents.ts';
import { mustWaitForPoolSpace } from './storage/competing-turns.ts';
import { readPoolFaultOfStep, skipGuestsOnFullPools } from './storage/host-fault.ts';
import { skipGuestsLackingPoolSpace } from './storage/pool-check.ts';
import { readSnapshotSpaceFacts } from './storage/snapshot-space.ts';
import { findDependencyObstacle } from './dependencies/dependency-obstacles.ts';
import { hasRestartedDuringTurn, readRestartNeed } from './restart-need/restart-due.ts';
import { refreshMachineConnectionTarget } from './machine/define-step.ts';
import { findNodeHoldForStep } from './machine/node-hold.ts';
import type { OsPatchingHandlers } from './steps/index.ts';
import { listKeptSnapshotNotes } from './rollback/rollback-facts.ts';
import { concludeGuestFailure, isDamageKnownAsUnrelated } from './rollback/rollback-result.ts';
import { noteOutsideRollbacks } from './rollback/outside-rollbacks.ts';
import { planGuestRollback } from './rollback/rollback-steps.ts';
import { describeKeptGuestBackup } from './backup/restore-advice.ts';
import { readExistingBackups } from './backup/plan-backup.ts';
import { findUnmetBackupRequirement, skipGuestsWithoutBackup } from './backup/required-backup.ts';
import { chooseProtection } from './plan/snapshot-or-backup.ts';
import { planFailedSnapshotCleanUp } from './snapshots/snapshot-steps.ts';
import { getRecordedBaseline } from './health/recorded-baseline.ts';
import {
  describeSkippedRestart,
  listMachineRestartReasons,
  sortMachinesInPatchOrder,
  planMachinePatching,
  type StageSpecificPatchStepsByPhase,
} from './plan/plan-machine.ts';
import { explainOutdatedPlan } from './machine/outdated-plan.ts';
import { explainReplacedGuest } from './machine/replaced-guest.ts';
import { formatCommandWithScope } from '../../model/plan/targets.ts';
import { restartsGuestsForFixes } from '../../config/fix-restarts.ts';
import { selectTargets } from './run-scope/select-targets.ts';
import { getSharedSettingKey } from '../../config/schedules.ts';
import { readPatchHistory, type PatchHistory } from './inspection/withhold-updates.ts';
import { findLastLockWait, readForeignLock } from './guest-tasks/guest-lock.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import { deleteMachineDownloads } from './steps/apt-cache.ts';
import { findDependentReservation, toReservedSkip } from '../../gates/run-control/reservations.ts';
import { skipReservedMachines } from './run-scope/reserved-machines.ts';
import { isRestartApproved } from '../../gates/approval/approval-coverage.ts';
import { getPackageStepName } from '../../model/packages/package-manager.ts';
import type { MachineStageName } from '../../model/plan/machine-steps.ts';
import type { RunConfig } from '../../config/run-config.ts';
import { appendSkipReason } from '../../model/plan/skip-causes.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { installsSuspectWithoutRollback, noteSuspectUpdates } from './plan/suspect-updates.ts';
import { resolveGuestRollback } from './requested-rollback/resolve.ts';
import { getPurpose } from '../../model/run/run-spec.ts';
import type { RunContext } from '../../engine/context/run-context.ts';
import { planResumedRestore, takeOverUnfinishedRestore } from './requested-rollback/resumed-restore.ts';
import { planRequestedRollback } from './requested-rollback/plan.ts';
import { readRestartRisks, withRestartRisks } from './restart-need/restart-risks.ts';
import { skipReportOnlyMachines } from './machine/report-only.ts';

interface InspectedMachine {
  readonly machine: MachineToPatch;
  readonly inspection: MachineInspection;
}

const getNode = ({ guest }: MachineToPatch): string | undefined => guest?.node;
const getInspectedNode = ({ machine }: InspectedMachine): string | undefined => getNode(machine);

/** Inspects a machine, and reads the changelogs that decide whether its plan must announce a restart. */
async function inspectMachineForPlan(
  machine: MachineToPatch,
  cluster: ClusterState,
  history: PatchHistory,
  runtime: Runtime,
): Promise<InspectedMachine> {
  const { ports, config } = runtime;
  const inspection = await inspectMachineOrSkip(machine, cluster, history, runtime);
  if (inspection.kind === 'skipped' || inspection.tool !== 'apt' || inspection.commandOnly !== undefined || config.upgrade === 'none')
    return { machine, inspection };
  const { pending, kernels, loadedDrivers } = inspection;
  // A restart that is due anyway activates every fix.
  if (listMachineRestartReasons(pending, listReasonsToRestart(inspection), machine.guest?.kind, kernels, loadedDrivers).length > 0)
    return { machine, inspection };
  const hostShell = { shell: ports.shell, host: getMachineConnectionTarget(machine, cluster, config) };
  const learned = await runOrReturnSkipReason(machine.title, runtime, () =>
    learnSecurityFixes(hostShell, pending, ports, planningRetryAfterMs),
  );
  if ('why' in learned) return { machine, inspection: { kind: 'skipped', reason: learned } };
  return { machine, inspection: { ...inspection, pending: learned.set, unreadChangelogs: learned.unread } };
}

/** Only its plan shows whether a guest gets an automatic rollback. If it lacks one for a suspect version, it is planned again without that. */
async function inspectAndPlan(
  machines: readonly MachineToPatch[],
  cluster: ClusterState,
  history: PatchHistory,
  runtime: Runtime,
  planAll: (inspected: readonly InspectedMachine[]) => Promise<StagePlan>,
): Promise<{ readonly inspected: readonly InspectedMachine[]; readonly plan: StagePlan }> {
  const first = await addApplications(
    await mapMachines(machines, { done: 'inspected', getNode }, runtime, (machine) =>
      inspectMachineForPlan(machine, cluster, history, runtime),
    ),
    cluster,
    history,
    runtime,
  );
  const plan = await planAll(first);
  const guestsWithoutRollback = plan.machines
    .filter((turn) => installsSuspectWithoutRollback(turn, history.suspicions, runtime.ports.clock.now()))
    .map(({ machine }) => machine);
  if (guestsWithoutRollback.length === 0) return { inspected: first, plan };
  const inspected = await Promise.all(
    first.map(async (one) =>
      guestsWithoutRollback.includes(one.machine.title)
        ? inspectMachineForPlan(one.machine, cluster, { ...history, guestsWithoutRollback }, runtime)
        : one,
    ),
  );
  return { inspected, plan: await planAll(inspected) };
}

async function addApplications(
  inspected: readonly InspectedMachine[],
  cluster: ClusterState,
  { records }: PatchHistory,
  runtime: Runtime,
): Promise<readonly InspectedMachine[]> {
  const { ports, config } = runtime;
  if (config.upgrade === 'none' || !inspected.some(({ machine }) => mayUpdateApplications(machine.settings))) return inspected;
  const rows = valueOrDefault(await readInventory(ports.store), undefined)?.rows ?? [];
  return Promise.all(
    inspected.map(async ({ machine, inspection }): Promise<InspectedMachine> => {
      if (inspection.kind === 'skipped' || !mayUpdateApplications(machine.settings)) return { machine, inspection };
      const hostShell = { shell: ports.shell, host: getMachineConnectionTarget(machine, cluster, config) };
      const previous = rows.find(({ title }) => title === machine.title)?.applications ?? [];
      const due = await runOrReturnSkipReason(machine.title, runtime, () =>
        addDueApplications(machine, config, { hostShell, records, previous, nowMs: ports.clock.now() }),
      );
      return 'why' in due ? { machine, inspection: { kind: 'skipped', reason: due } } : { machine: due, inspection };
    }),
  );
}

/** Returns why the machine is already due for a restart, unless that is meant to wait. */
function listReasonsToRestart({ restart, observed }: PatchableMachineInspection): readonly string[] {
  return observed?.awaitsNextRestart === true ? [] : valueOrDefault(restart, []);
}

/**
 * Creates a stage that installs operating system updates on guests or other machines.
 *
 * @param getSpecifics Returns the parts of a machine's plan that differ between the stages.
 */
export function createOsPatchingStage(
  name: MachineStageName,
  steps: OsPatchingHandlers,
  selectAll: (config: RunConfig, cluster: ClusterState) => MachinePatchSelection,
  getSpecifics: (
    machine: MachineToPatch,
    inspection: PatchableMachineInspection,
    guestsWithDisks: readonly GuestFacts[],
    config: RunConfig,
  ) => StageSpecifics,
): MachinePatchStage {
  const select = (config: RunConfig, cluster: ClusterState) =>
    skipGuestsWithoutBackup(skipCommandOnlyMachines(skipReportOnlyMachines(selectAll(config, cluster), config), config), config, cluster);
  const selectForRun = ({ config }: Runtime, cluster: ClusterState) =>
    selectTargets(
      skipReservedMachines(skipGuestsOnFullPools(select(config, cluster), config, cluster), config, cluster),
      name,
      config.spec?.scope.targets,
    );
  return {
    name,
    steps,
    refresh: async (runtime, cluster, stop) => {
      if (runtime.config.upgrade === 'none') return [];
      const history = await readPatchHistory(runtime.ports, cluster);
      const found = await mapMachines(selectForRun(runtime, cluster).machines, { done: 'reached', getNode }, runtime, async (machine) => ({
        machine,
        access: await findPackageManager(machine, cluster, history, runtime, stop),
      }));
      return found.flatMap(({ machine, access }) => {
        if (access === undefined || access.isSkipped) return [];
        const stepWord = getPackageStepName(access.driver.name, 'refresh');
        const refresh = access.driver.refreshArgv;
        const step = {
          ...createMachineStep(name, machine.title, stepWord, steps[stepWord], 'checking for updates'),
          ...getMachineId(machine),
        };
        return [{ on: getMachineConnectionTarget(machine, cluster, runtime.config), refresh, step }];
      });
    },
    noteOutsideChanges: noteChangesBeforeRun,
    resolveRollback: resolveGuestRollback,
    plan: async (runtime, cluster) => {
      const purpose = getPurpose(runtime.config);
      if (purpose.kind === 'guest-rollback' && purpose.rollback.resumes !== undefined)
        return planResumedRestore(purpose.rollback, purpose.rollback.resumes, cluster, runtime, steps);
      if (purpose.kind === 'guest-rollback') return planRequestedRollback(purpose.rollback, cluster, runtime, steps);
      const { machines: selected, skippedMachines } = selectForRun(runtime, cluster);
      const machines = selected.filter(({ title }) => runtime.inspectsOnly?.includes(title) !== false);
      const history = await readPatchHistory(runtime.ports, cluster);
      const { inspected, plan } = await inspectAndPlan(machines, cluster, history, runtime, (all) =>
        planStage(name, all, history, cluster, runtime, steps, getSpecifics),
      );
      for (const { machine, inspection } of inspected)
        if (inspection.kind === 'patchable')
          runtime.onSystemInspected?.(machine.title, {
            ...inspection,
            ...omitUndefined({ dueApplications: machine.dueApplications }),
            addresses: inspection.identity.addresses,
            ...(await readExistingBackups(machine, cluster, runtime)),
            ...(await readSnapshotSpaceFacts(machine.guest, cluster, runtime.ports.shell)),
          });
      return skipGuestsLackingPoolSpace(
        {
          machines: sortMachinesInPatchOrder(plan.machines, history.records).map((turn) =>
            noteSuspectUpdates(noteUnrelatedDamage(turn, history.records), history.suspicions, history.records),
          ),
          skippedMachines: [...skippedMachines, ...plan.skippedMachines],
        },
        cluster,
        runtime,
      );
    },
    listConfiguredMachines: (config, cluster) => {
      const { machines, skippedMachines } = select(config, cluster);
      return cluster.guests.known ? [...machines.map(({ title }) => title), ...skippedMachines.map(({ subject }) => subject)] : undefined;
    },
    getMaxConcurrency: ({ limits }) => (limits.guests_at_once === 'auto' ? undefined : limits.guests_at_once),
    findSkipReason: (machinePlan, context) => {
      const cluster = context.getClusterState();
      const hold = findNodeHoldForStep(machinePlan.steps[0], cluster);
      if (hold !== undefined) return { code: 'turn.skipped', headline: hold.why, ...omitUndefined({ advice: hold.remedy }) };
      const why =
        explainReplacedGuest(machinePlan.steps[0], cluster.guests) ??
        // The owner may have taken a guest out of the configuration because of the very update that they now take back.
        (context.state().guestRollback === undefined
          ? explainOutdatedPlan(machinePlan.steps, context.runtime.config, cluster.guests, context.state().protectedGuests)
          : undefined);
      return why === undefined
        ? undefined
        : {
            code: 'turn.skipped',
            blocker: 'settings',
            headline: why,
            advice: rich`to plan it again: ${cmd`proxroll ${formatCommandWithScope('run', context.state())}`}`,
          };
    },
    undo: async (step, failure, context) => {
      if (context.state().guestRollback !== undefined) return undefined;
      if (await isDamageKnownAsUnrelated(step, failure.code, context)) return undefined;
      return (await planFailedSnapshotCleanUp(step, failure, context)) ?? planGuestRollback(step, failure, context, steps);
    },
    mustWaitForOthers: mustWaitForPoolSpace,
    ...(name === 'guests' && { readRole: readGuestRole }),
    findHostFault: readPoolFaultOfStep,
    concludeFailure: concludeGuestFailure,
    hasLockWaitTimedOut: (step, context) => findLastLockWait(step, context)?.hasTimedOut === true,
    readForeignLock,
    getHealthBaseline: getRecordedBaseline,
    afterFailure: async (step, context) => [...listKeptSnapshotNotes(step, context), ...(await describeKeptGuestBackup(step, context))],
    deleteDownloads: deleteMachineDownloads,
    locateMachine: refreshMachineConnectionTarget,
    readRestartNeed,
    readRestartRisks: async (step, context) =>
      readRestartRisks(step, context, await readPatchHistory(context.runtime.ports, context.getClusterState())),
    hasRestartedDuringTurn,
    admitResumedTurn: admitPackagesAfterPause,
  };
}

async function noteChangesBeforeRun(context: RunContext): Promise<void> {
  await noteOutsideRollbacks(context);
  await takeOverUnfinishedRestore(context);
}

function noteUnrelatedDamage(turn: PlannedMachine, records: readonly MachineRecord[]): PlannedMachine {
  const items = findMachineRecord(records, turn.machine)?.unrelatedDamage?.items;
  if (items === undefined || turn.mayRollBack !== true) return turn;
  const note = `no rollback for what an earlier one did not repair: ${formatShortList(items)}`;
  return { ...turn, note: turn.note === undefined ? note : `${turn.note}; ${note}` };
}

interface StageSpecifics {
  readonly wave: number | undefined;
  readonly steps?: StageSpecificPatchStepsByPhase;
  /** True if the stage can shut down the guests that need the machine for their storage. */
  readonly canStopGuests?: true;
  /** True for a file server, which is patched alone: a client that restarts while its share is unavailable would fail verification. */
  readonly isFileServer?: boolean;
}

async function planStage(
  stage: MachineStageName,
  inspected: readonly InspectedMachine[],
  history: PatchHistory,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'config' | 'onBug' | 'ports' | 'countMachines'>,
  steps: OsPatchingHandlers,
  getSpecifics: (
    machine: MachineToPatch,
    inspection: PatchableMachineInspection,
    guestsWithDisks: readonly GuestFacts[],
    config: RunConfig,
  ) => StageSpecifics,
): Promise<StagePlan> {
  const identities = new Map(
    inspected.flatMap(({ machine, inspection }) => {
      if (inspection.kind === 'skipped') return [];
      const addresses = excludeOtherMachinesAddresses(inspection.identity.addresses, getMachineId(machine), runtime.config);
      return [[machine.title, { ...inspection.identity, addresses, ...omitUndefined({ vmid: machine.guest?.vmid }) }] as const];
    }),
  );
  const proxies = inspected.flatMap(({ inspection }) => (inspection.kind === 'patchable' ? inspection.proxies : []));
  const onlyRestarts = runtime.config.upgrade === 'none';
  const planOne = async (machine: MachineToPatch, inspection: PatchableMachineInspection): Promise<PlannedMachine | SkipReason> => {
    const identity = identities.get(machine.title) ?? inspection.identity;
    const claims = splitUniqueAndDuplicateAddresses(
      identity,
      [...identities.values()].filter((other) => other !== identity),
    );
    const { sharedServices: others, guestsWithDisks } = findMachineDependents(
      { ...identity, addresses: claims.own },
      cluster,
      proxies,
      runtime.config,
    );
    const isVoting = providesQuorumVote(identity, cluster);
    const role = listNodesRoutedToQdevice(machine.guest?.vmid, cluster).length > 0 ? 'is the router to' : 'hosts';
    const sharedServices = [...others, ...(isVoting ? [`it ${role} the quorum device`] : [])];
    const specifics = getSpecifics(machine, inspection, guestsWithDisks, runtime.config);
    const snapshot = machine.settings.snapshot !== false;
    const cleanUp = getGuestCleanUpMode(runtime.config);
    const input = {
      ...inspection,
      restart: listReasonsToRestart(inspection),
      restartsForFixes: restartsGuestsForFixes(runtime.config),
      snapshot,
      needed: sharedServices.length === 0 && specifics.isFileServer === true ? ['it is a file server'] : sharedServices,
      isVoting,
      cleanUp,
      unattended: runtime.config.unattended_upgrades,
      wave: specifics.wave,
      ...(onlyRestarts ? withoutInstalling : {}),
    };
    const plan = planMachinePatching(stage, onlyRestarts ? withoutUpdateCommand(machine) : machine, input, steps, specifics.steps);
    if (plan === undefined)
      return addSkippedRestart(
        getNoUpgradeSkipReason(input.pending, getSharedSettingKey(runtime.config, 'upgrade'), runtime.config.spec?.schedule),
        describeSkippedRestart(machine, inspection.restart, inspection.observed?.awaitsNextRestart, input.restartsForFixes),
      );
    for (const { address, by } of claims.disputed) {
      const { guestsWithDisks: there } = findMachineDependents(
        { name: '', addresses: [address], isDnsServer: false },
        cluster,
        [],
        runtime.config,
      );
      if (there.length > 0) return explainDisputedAddress(address, by, there.map(formatGuestTitle));
    }
    const consumers = {
      machine: { ...identity, addresses: claims.own },
      guests: guestsWithDisks,
      canStopGuests: specifics.canStopGuests === true,
    };
    const reservation = findDependentReservation({ guestsWithDisks, isVoting }, runtime.config.reservations ?? []);
    if (reservation !== undefined) return toReservedSkip(reservation);
    const obstacle = findDependencyObstacle(consumers, cluster, runtime.config);
    if (obstacle !== undefined) return obstacle;
    if (!plan.steps.some(isUpgradeStep)) return findUnmetBackupRequirement(machine, runtime.config, cluster) ?? plan;
    // Only a guest that is going to be changed is worth the queries.
    const record = findMachineRecord(history.records, machine.title);
    const protection = await chooseProtection(machine, consumers.machine, inspection, cluster, runtime, record);
    if ('why' in protection) return protection;
    const unmet = protection.backup === undefined ? findUnmetBackupRequirement(machine, runtime.config, cluster) : undefined;
    if (unmet !== undefined) return unmet;
    return planMachinePatching(stage, machine, { ...input, ...protection }, steps, specifics.steps) ?? plan;
  };
  const planApproved: typeof planOne = async (machine, inspection) => {
    const plan = await planOne(machine, inspection);
    if ('why' in plan || plan.restart === undefined || isRestartApproved(machine.title, runtime.config.spec?.approval?.plan)) return plan;
    return { ...(await planOne({ ...machine, lacksRestartApproval: true }, inspection)), lacksApproval: true };
  };
  const plans = await mapMachines(inspected, { done: 'planned', getNode: getInspectedNode }, runtime, async ({ machine, inspection }) => {
    const subject = machine.title;
    const plan =
      inspection.kind === 'skipped'
        ? inspection.reason
        : await runOrReturnSkipReason(subject, runtime, () =>
            planApproved(withRestartRisks(machine, inspection, cluster, runtime.config, history), inspection),
          );
    return 'why' in plan ? { subject, ...plan } : plan;
  });
  const machines = plans.flatMap((plan) => ('why' in plan ? [] : plan));
  const skipped = plans.flatMap((plan): readonly SkippedMachine[] => ('why' in plan ? [plan] : []));
  // A run that only restarts does not say that nothing is pending, because it has ignored the updates.
  const listed = onlyRestarts ? skipped.filter((reason) => !isSkippedAsUpToDate(reason)) : skipped;
  return { machines, skippedMachines: listed };
}

/** With `--reboot-only` or `upgrade: none`, no software is installed or removed, whatever the machine's own settings say. */
const withoutInstalling = { pending: emptyPackageSet, snapshot: false, cleanUp: 'none', lacksAgent: false, isUnattended: false } as const;

function withoutUpdateCommand({ settings: { update: _, ...settings }, ...machine }: MachineToPatch): MachineToPatch {
  return { ...machine, settings };
}

function addSkippedRestart(reason: SkipReason, restart: SkipReason | undefined): Omit<PlannedSkip, 'subject'> {
  if (restart === undefined) return reason;
  return isSkippedAsUpToDate(reason) ? restart : { ...appendSkipReason(reason, restart), whyIfRestarted: reason.why };
}

/**
 * Builds the reason for skipping a machine when it and another machine both report the address of a storage server. Neither guess is safe:
 * if this machine is the real server, restarting it cuts guests off from their disks, and if it is not, shutting those guests down is
 * needless.
 */
function explainDisputedAddress(address: string, by: string, guests: readonly string[]): SkipReason {
  return {
    blocker: 'dependency',
    why: `the disks of ${formatGuestList(guests)} are stored at ${address}, but both this machine and ${by} have that address, so it is unclear which one serves them`,
    remedy: `in the configuration, assign the address to the machine that serves those disks: machines.NAME.host: ${address}`,
  };
}

function formatGuestList(guests: readonly string[]): string {
  return guests.length > 5 ? `${guests.slice(0, 5).join(', ')} and ${pluralize(guests.length - 5, 'more guest')}` : guests.join(', ');
}
