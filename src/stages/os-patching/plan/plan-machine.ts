/**
 * Plans the steps for patching a guest or another machine: upgrading its packages, restarting it if necessary, and verifying the result.
 * This file performs no I/O.
 */
import { planMachineCommand } from '../applications/plan-applications.ts';
import { describePlannedUpdaters } from '../../../model/applications/application-text.ts';
import { toSelectableGuest } from '../../../model/guest-selectors/selector.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { Config } from '../../../config/schema.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import { describeDeferral, rebootAlwaysReason, formatManualRestartAdvice } from '../../../model/restart-facts/restart-need.ts';
import { formatBytes, pluralize } from '../../../model/text/format.ts';
import { getGuestUid, type GuestFacts } from '../../../model/guests/guest.ts';
import { stripArchitecture, isEmptyPackageSet, type PackageSet } from '../../../model/packages/package-set.ts';
import type { StorageDependentGuest, MachineStep, PackageManager } from '../../../model/plan/step.ts';
import { createMachineStep, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import type { PlannedMachine } from '../../../engine/context/runtime.ts';
import { getMachineId, type MachineToPatch } from '../machine/machine.ts';
import { describeRollbackLimit } from '../../../model/plan/rollback-limits.ts';
import { listPackageNotes } from '../../../model/rejected-versions/rejection-text.ts';
import { describePackageCount } from '../../../model/plan/package-changes.ts';
import { describeRestartCauses } from '../../../model/plan/possible-restarts.ts';
import { lacksChecksForRollback, listCommandOnlyNotes } from '../machine/command-only.ts';
import { allowsAutomaticRollback } from '../../../gates/rollback/automatic-guest-rollback.ts';
import { listComposeEngineUpdates } from './container-engine.ts';
import type { Protection } from './snapshot-or-backup.ts';
import { listRestartCauses, type RestartCauseFacts } from '../restart-need/restart-causes.ts';
import { findMachineRecord, type MachineRecord } from '../../../model/records/machine-record.ts';
import { hasFailedBefore } from '../../../gates/failure-limits/failure-limit.ts';
import { listTurnUpdates } from '../../../engine/turns/turn-updates.ts';
import type { ReclaimableSpace } from '../../../model/plan/planning-record.ts';
import { toSkipFields } from '../../../model/plan/skip-causes.ts';
import { getPackageStepName, type PackageStepName } from '../../../model/packages/package-manager.ts';
import type { MachineStageName, MachineStepName } from '../../../model/plan/machine-steps.ts';
import { findDriverByName } from '../package-managers/index.ts';
import { filterPackagesNeedingRestart, isKernelImagePackage } from '../restart-need/restart-reasons.ts';
import { cmd } from '../../../model/text/rich-text.ts';
import { findRestartObstacle } from '../../../model/restart-facts/restart-risks.ts';

/**
 * Returns the reasons why the machine will need a restart after its upgrade. The list is empty if no restart is needed.
 *
 * @param due The reasons why the machine already needs a restart before the upgrade.
 */
export function listMachineRestartReasons(
  { changes }: PackageSet,
  due: readonly string[],
  kind: GuestFacts['kind'] | undefined,
  kernels: readonly string[] = [],
  loadedDrivers: readonly string[] = [],
): readonly string[] {
  const fresh = filterPackagesNeedingRestart(
    changes.map(({ name }) => stripArchitecture(name)),
    kind,
    kernels,
    loadedDrivers,
  );
  return [...(fresh.length === 0 ? [] : [`new ${fresh.join(', ')}`]), ...due];
}

type StepWord =
  | PackageStepName<'upgrade'>
  | 'look'
  | 'precheck'
  | 'free-space'
  | 'fetch'
  | 'snapshot'
  | 'vzdump'
  | 'drop-backup'
  | 'update-app'
  | 'agent'
  | 'agent-device'
  | 'restart'
  | 'clean-up'
  | 'prove'
  | 'drop-snapshot';

export interface MachinePlanInput extends RestartCauseFacts, Protection {
  readonly tool: PackageManager;
  /** The reasons why the machine already needs a restart before the upgrade. */
  readonly restart: readonly string[];
  /** The installed packages that contain a kernel. */
  readonly kernels: readonly string[];
  /** The packages whose kernel driver is loaded. */
  readonly loadedDrivers?: readonly string[];
  /** False if a security fix alone does not make the machine restart. */
  readonly restartsForFixes?: boolean;
  /** The reasons why other machines depend on this machine, such as `it is a DNS server`. */
  readonly needed: readonly string[];
  /** True if the cluster's quorum device runs on this machine. */
  readonly isVoting?: boolean;
  /** The number of the group in which the machine is patched. Groups with lower numbers are patched first. */
  readonly wave: number | undefined;
  /** True for a VM that lacks the QEMU guest agent. The agent is set up when the VM is next restarted. */
  readonly lacksAgent?: boolean;
  readonly isUnattended?: boolean;
  /** What to do if unattended-upgrades is active on the machine. */
  readonly unattended?: Config['unattended_upgrades'];
  /** The `clean_up` setting, which selects the packages to remove after the upgrade. */
  readonly cleanUp?: Config['clean_up'];
  readonly reclaimable?: ReclaimableSpace;
}

/** Additional steps that a stage inserts into the standard sequence for patching a machine. */
export interface StageSpecificPatchStepsByPhase {
  /** These steps run before anything is changed. */
  readonly before?: readonly StageSpecificPatchStep[];
  readonly afterUpgrade?: readonly StageSpecificPatchStep[];
  readonly afterRestart?: readonly StageSpecificPatchStep[];
  readonly afterVerification?: readonly StageSpecificPatchStep[];
}

export interface StageSpecificPatchStep {
  readonly shortKind: MachineStepName;
  readonly why: string;
  readonly handler: MachineStepHandler;
  readonly dependants?: readonly StorageDependentGuest[];
}

/** Plans the steps that patch one machine. Returns `undefined` if it has no updates to install, no `update` command and needs no restart. */
export function planMachinePatching(
  stage: MachineStageName,
  machine: MachineToPatch,
  {
    tool,
    pending,
    restart,
    kernels,
    loadedDrivers,
    snapshot,
    withoutSnapshot,
    hasExternalSnapshots,
    volumeSharers,
    dataServer,
    outsideData,
    withoutSave,
    keeping,
    backup,
    needed,
    restartsForFixes = true,
    isVoting = false,
    cleanUp = 'none',
    reclaimable,
    lacksAgent = false,
    isUnattended = false,
    unattended = 'leave',
    wave = needed.length === 0 ? undefined : 0,
    unreadChangelogs = [],
    rebootRequesters = [],
  }: MachinePlanInput,
  steps: Readonly<Record<StepWord, MachineStepHandler>>,
  { before = [], afterUpgrade = [], afterRestart = [], afterVerification: afterProof = [] }: StageSpecificPatchStepsByPhase = {},
): PlannedMachine | undefined {
  const { guest, title: node, settings } = machine;
  const updateCommand = pending.withheldCommand === undefined ? planMachineCommand(machine) : undefined;
  const changesSoftware = !isEmptyPackageSet(pending) || updateCommand !== undefined;
  const engineUpdates = listComposeEngineUpdates(machine, pending);
  const required = [
    ...listMachineRestartReasons(pending, restart, guest?.kind, kernels, loadedDrivers),
    ...(findDriverByName(tool)?.restartsServices === false && engineUpdates.length > 0 ? [`new ${engineUpdates.join(', ')}`] : []),
  ];
  const isRequested = settings.reboot === 'always' && changesSoftware && required.length === 0;
  const due = isRequested ? [rebootAlwaysReason] : required;
  const blocker = findRestartBlocker(machine);
  const mayRestart = blocker === undefined;
  const reasons = mayRestart ? due : [];
  if (!changesSoftware && reasons.length === 0) return undefined;
  const getsAgent = lacksAgent && reasons.length > 0;
  const removesUnattended = isUnattended && unattended === 'remove';
  const commandOnly = settings.upgrade === 'command' ? { isCommandOnly: true as const } : undefined;
  const cleansUp =
    tool === 'apt' && commandOnly === undefined && (cleanUp === 'kernels' ? mayHaveOldKernels(pending, kernels) : cleanUp !== 'none');
  const restartsForAnyUpdate = mayRestart && restartsForFixes && (snapshot || backup !== undefined);
  const causes =
    due.length > 0
      ? []
      : listRestartCauses({ pending, unreadChangelogs, rebootRequesters }, updateCommand !== undefined, restartsForAnyUpdate);
  const restartCauses = causes.filter(({ kind }) => restartsForFixes || (kind !== 'security-fix' && kind !== 'unread-changelog'));
  const fixes = causes.filter(({ kind }) => kind === 'security-fix');
  const lateReason = fixes.length === 0 ? undefined : describeRestartCauses(fixes);
  const notes = [
    ...(lateReason === undefined || (mayRestart && restartsForFixes) ? [] : [`will need a restart ${lateReason}`]),
    ...(updateCommand === undefined || updateCommand.applications !== undefined
      ? []
      : ['the plan cannot show what the configured update command will change']),
    ...(updateCommand === undefined ? [] : listCommandOnlyNotes(machine)),
    ...listPackageNotes(pending),
    ...(needed.length === 0 ? [] : [`patched separately from other machines, because ${needed.join(', ')}`]),
    ...(reclaimable === undefined
      ? []
      : [`its disk is too full, so ${formatBytes(reclaimable.cacheBytes)} of downloaded packages will be deleted first`]),
    ...(getsAgent ? ['the guest agent will be installed'] : []),
    ...(isUnattended
      ? [removesUnattended ? 'unattended-upgrades will be removed' : 'unattended-upgrades also installs updates on this machine']
      : []),
  ];
  const extraStep = ({ shortKind: word, why, handler, dependants }: StageSpecificPatchStep): MachineStep => {
    return {
      ...createMachineStep(stage, node, word, handler, why),
      ...getMachineId(machine),
      ...omitUndefined({ guestUid: guest && getGuestUid(guest), plannedGuest: guest && toSelectableGuest(guest) }),
      ...(dependants === undefined ? {} : { dependants }),
    };
  };
  const step = (word: keyof typeof steps, why: string, more: Partial<MachineStep> = {}): MachineStep => {
    return { ...extraStep({ shortKind: word, why, handler: steps[word] }), ...more };
  };
  const restartStep = (why: string) =>
    step('restart', why, { ...(isVoting ? { isVoting } : {}), ...(tool === 'apt' ? {} : { packageManager: tool }), ...commandOnly });
  const limits = omitUndefined({ volumeSharers, dataServer, outsideData, withoutSave });
  const mayRollBack =
    snapshot &&
    describeRollbackLimit(limits) === undefined &&
    allowsAutomaticRollback(settings.snapshot) &&
    changesSoftware &&
    !lacksChecksForRollback(settings) &&
    machine.isRollbackLockedOut !== true;
  const backupSteps = backup === undefined || !changesSoftware ? [] : [step('vzdump', `to ${backup.storage}`, { backup })];
  const commandSteps =
    updateCommand === undefined ? [] : [step('update-app', updateCommand.summary, { updateCommand, packageManager: tool, ...commandOnly })];
  const restartsBeforeCommand = engineUpdates.length > 0 && reasons.length > 0;
  const changes = [...(isEmptyPackageSet(pending) ? [] : [describePackageCount(pending)]), ...describePlannedUpdaters(updateCommand)];
  // An empty package set stays in the plan if it records withheld or skipped updates, because the report would otherwise not mention those updates.
  const hasSet =
    !isEmptyPackageSet(pending) ||
    (pending.withheld ?? pending.withheldCommand ?? pending.brokenRepositories) !== undefined ||
    (updateCommand !== undefined && pending.skipped !== undefined);
  return {
    stage,
    machine: node,
    ...(reasons.length === 0 ? {} : { restart: reasons.join('; ') }),
    ...(wave === undefined ? {} : { wave }),
    ...(needed.length === 0 ? {} : { alone: true }),
    ...(notes.length === 0 ? {} : { note: notes.join('; ') }),
    ...(mayRollBack ? { mayRollBack } : {}),
    ...(mayRestart && reasons.length === 0 ? { lateRestart: restartStep('required by the upgrade') } : {}),
    ...(mayRestart && restartCauses.length > 0 ? { restartCauses } : {}),
    ...omitUndefined({ restartRisks: machine.restartRisks, isRollbackLockedOut: machine.isRollbackLockedOut }),
    precheck: step('precheck', "checking the guest's health; its restart is postponed until its node reboots"),
    steps: [
      step('look', 'recording the running services', omitUndefined({ withoutSnapshot })),
      ...(reclaimable === undefined ? [] : [step('free-space', "emptying apt's download cache")]),
      ...(tool === 'apt' && !isEmptyPackageSet(pending)
        ? [step('fetch', 'downloading packages before making any change', { set: pending })]
        : []),
      // A server stays in service during its backup, unless that freezes it.
      ...(backup?.freeze === 'copy' ? [...before.map(extraStep), ...backupSteps] : [...backupSteps, ...before.map(extraStep)]),
      ...(snapshot && changesSoftware
        ? [
            step('snapshot', 'taking a snapshot in case the upgrade breaks something', {
              rollbackMode: mayRollBack ? 'automatic' : 'manual',
              ...limits,
              ...(hasExternalSnapshots === true ? { hasExternalSnapshots } : {}),
              ...omitUndefined({ keeping }),
            }),
          ]
        : []),
      ...(tool === 'other' || isEmptyPackageSet(pending)
        ? []
        : [
            step(getPackageStepName(tool, 'upgrade'), `${pluralize(pending.changes.length, 'package')} pending`, {
              set: pending,
            }),
          ]),
      ...(isEmptyPackageSet(pending) ? [] : afterUpgrade.map(extraStep)),
      ...(restartsBeforeCommand ? [] : commandSteps),
      ...(getsAgent
        ? [step('agent', 'installing the guest agent'), step('agent-device', "enabling the guest agent in the VM's options")]
        : []),
      ...(reasons.length === 0 ? [] : [restartStep(reasons.join('; '))]),
      ...(restartsBeforeCommand ? commandSteps : []),
      ...afterRestart.map(extraStep),
      ...(cleansUp || removesUnattended ? [step('clean-up', cleansUp ? `clean_up: ${cleanUp}` : 'unattended_upgrades: remove')] : []),
      step('prove', 'checking that all services are back'),
      ...afterProof.map(extraStep),
      ...(snapshot && changesSoftware
        ? [step('drop-snapshot', `${(keeping?.days ?? 0) > 0 ? 'keeping' : 'deleting'} the snapshot after a successful check`)]
        : []),
      ...(backupSteps.length === 0 ? [] : [step('drop-backup', "deleting proxroll's earlier backups, if any, after a successful check")]),
    ],
    plannedWork: [
      ...changes,
      ...(reasons.length === 0 ? [] : [`restart (${reasons.join('; ')})`]),
      ...(!mayRestart && due.length > 0 ? [`a restart is needed but will be skipped (${due.join('; ')}): ${blocker}`] : []),
    ],
    ...(hasSet ? { set: pending } : {}),
  };
}

/** Returns why proxroll may not restart the machine, or `undefined` if it may. */
export function findRestartBlocker(machine: MachineToPatch): string | undefined {
  if (machine.settings.reboot === 'never') return 'reboot is set to never';
  if (machine.hasBrokenApplication === true) return 'its application has not been repaired since its failed update';
  return machine.lacksRestartApproval === true
    ? 'the approved plan does not restart it'
    : findRestartObstacle(machine.restartRisks)?.headline;
}

/** Explains why a machine for which nothing is planned is not up to date: it needs a restart that it does not get, or that is unknown. */
export function describeSkippedRestart(
  machine: MachineToPatch,
  restart: QueryResult<readonly string[]>,
  awaitsNextRestart: true | undefined,
  restartsForFixes: boolean,
): SkipReason | undefined {
  if (!restart.known)
    return {
      blocker: 'unreadable',
      why: `cannot tell whether it needs a restart: ${restart.why}`,
      remedy: cmd`proxroll updates --refresh`,
    };
  if (restart.value.length === 0) return undefined;
  const obstacle = findRestartObstacle(machine.restartRisks);
  const remedy = obstacle?.advice ?? formatManualRestartAdvice(machine.title, machine.guest);
  return {
    ...toSkipFields({
      code: obstacle === undefined || awaitsNextRestart === true ? 'restart.due' : 'restart.withheld',
      headline: `a restart is due (${restart.value.join('; ')}) but ${findRestartBlocker(machine) ?? describeDeferral(restartsForFixes)}`,
      ...omitUndefined({ evidence: obstacle?.evidence }),
      advice: remedy,
    }),
    remedy,
    onlyNeedsRestart: true,
    ...omitUndefined({ awaitsNextRestart }),
  };
}

/** Returns whether more than two kernels will be installed. The clean-up always keeps the running kernel and the previous one. */
function mayHaveOldKernels({ changes }: PackageSet, kernels: readonly string[]): boolean {
  return (
    new Set([...kernels, ...changes.map(({ name }) => stripArchitecture(name))].filter((name) => isKernelImagePackage(name, []))).size > 2
  );
}

/**
 * Sorts machines by wave, the group in which they are patched. Within a wave, machines that others depend on come first. A machine that has
 * failed before goes last among its peers.
 */
export function sortMachinesInPatchOrder(
  machines: readonly PlannedMachine[],
  records: readonly MachineRecord[],
): readonly PlannedMachine[] {
  const failed = new Set(machines.filter((turn) => hasFailedBefore(findMachineRecord(records, turn.machine), listTurnUpdates(turn))));
  const getWave = ({ wave = Number.POSITIVE_INFINITY }: PlannedMachine): number => wave;
  const getRank = (turn: PlannedMachine): number => (turn.alone === true ? 0 : 2) + (failed.has(turn) ? 1 : 0);
  return [...machines].sort((one, other) =>
    getWave(one) === getWave(other) ? getRank(one) - getRank(other) : getWave(one) - getWave(other),
  );
}
