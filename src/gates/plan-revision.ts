/**
 * Decides whether a run may continue with a plan that it has made again after its start. Only a revision that widens the admitted plan
 * needs a decision. Less work, live migrations, memory sizes and migration targets never do.
 */
import { createHash } from 'node:crypto';
import type { Config } from '../config/schema.ts';
import { formatCephDaemon } from '../model/cluster/ceph.ts';
import { diffPackageSets, emptyPackageSet, isPackageSubset } from '../model/packages/package-set.ts';
import { describeGuestDisruption, isDisruptionCovered, listDisruptedGuests } from '../model/plan/disrupted-guests.ts';
import { getDrainScope } from '../model/plan/drain-scope.ts';
import { translateLegacyNodePlans } from '../model/plan/legacy-node-plans.ts';
import type { MachinePlan, NodePlan, Plan } from '../model/plan/plan.ts';
import { findOwnRestart } from '../model/plan/planned-interruptions.ts';
import { restoreLegacyRestartCauses } from '../model/plan/possible-restarts.ts';
import { findPlannedBackup, listLostProtections } from '../model/plan/protection.ts';
import { listPlannedCephRestarts } from '../model/plan/step.ts';
import { findPlannedUpdateCommand } from '../model/plan/update-command.ts';
import { listAcceptedIds, type AcceptedFinding } from '../model/run/acceptance.ts';
import { describePlannedHook, type HookCall, type HookPhase, type PlannedHook } from '../model/run/hook.ts';
import { hashHookCommand, identifyHookCommand } from '../model/run/hook-secrets.ts';

/** The fields of a run that say how far it may depart from its plan. */
export interface PlanBinding {
  /** The digest of the plan that was approved, requested or confirmed when the run started. */
  readonly approved?: string;
  readonly trigger?: 'timer';
  readonly resumedByTimer?: true;
  readonly waitedForWindow?: true;
  readonly accepted?: readonly AcceptedFinding[];
}

/** Something that a revised plan does and the admitted plan did not announce. */
export interface PlanWidening {
  /** `packages` is governed by `on_repository_change`, and `scope` by whether the run is bound to its plan. `undo` pauses every run. */
  readonly kind: 'packages' | 'scope' | 'undo';
  /** The node, machine or hook concerned. */
  readonly subject: string;
  readonly what: string;
  /** The values that `what` leaves out, but that an acceptance must cover. */
  readonly identity?: unknown;
}

type DrainSetting = Partial<Pick<Config, 'drain'>>;

export interface PlanRevisionRequest {
  readonly admitted: Plan;
  readonly revised: Plan;
  /** The node whose repositories no longer offer a planned update. Its packages differ although it gets no further ones. */
  readonly withdrawnOn?: string | undefined;
  /** The "after" commands that are due, and can no longer be run. */
  readonly lostAfterCalls?: readonly Pick<HookCall, 'hook' | 'subject'>[] | undefined;
  readonly run: PlanBinding;
  readonly config: Pick<Config, 'timer' | 'on_repository_change'> & DrainSetting;
}

export type PlanRevisionVerdict =
  | { readonly kind: 'admit'; readonly widenings: readonly PlanWidening[] }
  /** `id` is the value for `--accept` that admits exactly these widenings. */
  | { readonly kind: 'pause'; readonly widenings: readonly PlanWidening[]; readonly id: string };

export function admitPlanRevision(request: PlanRevisionRequest): PlanRevisionVerdict {
  const { admitted, revised, lostAfterCalls = [], run, config } = request;
  const widenings = [
    ...listPlanWidenings(request),
    ...listDroppedDrains(admitted, revised, config),
    ...listDroppedHookCommands(admitted, revised),
    ...lostAfterCalls.map(describeLostAfterCall),
  ];
  const isRefused = { packages: !mayInstallOtherPackages(run, config), scope: isRunBoundToPlan(run, config), undo: true };
  const refused = widenings.filter(({ kind }) => isRefused[kind]);
  const id = `plan/${createHash('sha256').update(JSON.stringify(refused)).digest('hex').slice(0, 12)}`;
  return refused.length === 0 || listAcceptedIds(run).includes(id)
    ? { kind: 'admit', widenings }
    : { kind: 'pause', widenings: refused, id };
}

/**
 * Decides whether a node, guest or machine may get a restart that has turned out to be necessary after its upgrade. That takes an announcement
 * in every run, because the advance notice has told people what goes down.
 */
export function admitLateRestart(
  machine: string,
  { admitted, run, config }: Pick<PlanRevisionRequest, 'admitted' | 'run' | 'config'>,
): boolean {
  // The plan in a journal of 0.5.0 may announce a restart that the approved plan with the same digest did not.
  const announced = isRunBoundToPlan(run, config) ? admitted : restoreLegacyRestartCauses(admitted);
  return listTurns(announced).some((turn) => turn.node === machine && restartsMachine(turn));
}

/**
 * A run is bound if someone confirmed its plan. If the timer may run only approved plans, a run is also bound from the moment the timer
 * starts or resumes it, because its later processes are started by the boot unit, which counts as an operator.
 */
export function isRunBoundToPlan({ approved, trigger, resumedByTimer }: PlanBinding, { timer }: Pick<Config, 'timer'>): boolean {
  return approved !== undefined || (timer === 'approved-plans' && (trigger === 'timer' || resumedByTimer === true));
}

/** A run that is not bound installs what is available when it continues in a later maintenance window. */
export function mayInstallOtherPackages(run: PlanBinding, config: PlanRevisionRequest['config']): boolean {
  return config.on_repository_change === 'continue' || (run.waitedForWindow === true && !isRunBoundToPlan(run, config));
}

type Turn = NodePlan | MachinePlan;

export function listPlanWidenings({
  admitted,
  revised,
  withdrawnOn,
}: Pick<PlanRevisionRequest, 'admitted' | 'revised' | 'withdrawnOn'>): readonly PlanWidening[] {
  const admittedTurns = new Map(listTurns(admitted).map((turn) => [turn.node, turn]));
  // A guest counts as announced for the whole run, because the run itself may move it to a node that is patched later.
  const announced = listTurns(admitted).flatMap(listDisruptedGuests);
  const inTurns = listTurns(revised).flatMap((turn): readonly PlanWidening[] => {
    const old = admittedTurns.get(turn.node);
    const guests = listDisruptedGuests(turn).filter((guest) => !isDisruptionCovered(guest, announced));
    const actions = old === undefined ? [{ what: 'is patched too' }] : listAddedActions(old, turn);
    return [
      ...listPackageWidenings(old, turn, withdrawnOn),
      ...[...actions, ...guests.map((guest) => ({ what: describeGuestDisruption(guest) }))].map((action) => ({
        kind: 'scope' as const,
        subject: turn.node,
        ...action,
      })),
    ];
  });
  return [...inTurns, ...(revised.hooks?.flatMap((hook) => listHookWidenings(hook, admitted)) ?? [])];
}

/** A drain protects guests from the upgrade, so it may be dropped only together with a package or the reboot that may have been its reason. */
export function listDroppedDrains(admitted: Plan, revised: Plan, { drain }: DrainSetting): readonly PlanWidening[] {
  const translated = translateLegacyNodePlans(admitted, revised);
  const dropsDrain = (turn: NodePlan): boolean => {
    const [old, narrowed] = [admitted, translated].map(({ nodePlans }) => nodePlans.find(({ node }) => node === turn.node));
    if (old?.drained !== true || narrowed === undefined) return false;
    if (!isPackageSubset(old.set, turn.set) || (restartsMachine(old) && !restartsMachine(turn))) return false;
    // A drain also moves behind the upgrade if the reboot comes into doubt, and a drain of the HA guests ends with the last of them. Only
    // the setting tells these cases apart.
    const isTurnedOff = drain === 'when-rebooting' && !turn.drained;
    if (getDrainScope(narrowed.steps) === 'all') return isTurnedOff || getDrainScope(turn.steps) !== 'all';
    return isTurnedOff && old.guests.some(({ method }) => method === 'ha-manager');
  };
  return revised.nodePlans
    .filter(dropsDrain)
    .map(({ node }) => ({ kind: 'scope', subject: node, what: 'is no longer drained before the upgrade' }));
}

/** A hook may protect its machines, so dropping it or one of its commands needs a decision like adding one. */
function listDroppedHookCommands({ hooks = [] }: Plan, revised: Plan): readonly PlanWidening[] {
  return hooks.flatMap((old) => {
    const hook = revised.hooks?.find(({ name }) => name === old.name);
    const dropped = (['before', 'after'] as const).filter((phase) => old[phase] !== undefined && hook?.[phase] === undefined);
    const changes = hook === undefined ? ['no longer runs'] : dropped.map((phase) => `no longer has its "${phase}" command`);
    return changes.map((what): PlanWidening => ({ kind: 'scope', subject: `hook ${old.name}`, what }));
  });
}

function describeLostAfterCall({ hook, subject }: Pick<HookCall, 'hook' | 'subject'>): PlanWidening {
  return { kind: 'undo', subject: `hook ${hook}`, what: `its "after" command is due for ${subject.title}, but is no longer configured` };
}

function listTurns({ nodePlans, machines = [] }: Plan): readonly Turn[] {
  return [...nodePlans, ...machines];
}

function listPackageWidenings(old: Turn | undefined, turn: Turn, withdrawnOn: string | undefined): readonly PlanWidening[] {
  const [before, after] = [old?.set ?? emptyPackageSet, turn.set ?? emptyPackageSet];
  if (isPackageSubset(after, before) && turn.node !== withdrawnOn) return [];
  const { added, gone } = diffPackageSets(before, after);
  return [{ kind: 'packages', subject: turn.node, what: `added: ${added}; no longer pending: ${gone}` }];
}

function listAddedActions(old: Turn, turn: Turn): readonly Pick<PlanWidening, 'what' | 'identity'>[] {
  const command = 'stage' in turn ? findPlannedUpdateCommand(turn) : undefined;
  const isNewCommand =
    command !== undefined && !old.steps.some((step) => 'updateCommand' in step && step.updateCommand?.sha256 === command.sha256);
  // A reboot restarts all of the node's Ceph daemons, so restarting only some of them is less than was admitted.
  const daemons = restartsMachine(old) ? [] : listCephDaemons(turn).filter((daemon) => !listCephDaemons(old).includes(daemon));
  return [
    ...(restartsMachine(turn) && !restartsMachine(old)
      ? [{ what: findOwnRestart(turn)?.certainty === 'certain' ? 'is rebooted' : 'may be restarted' }]
      : []),
    ...daemons.map((daemon) => ({ what: `restarts the Ceph daemon ${daemon}` })),
    ...('stage' in old && 'stage' in turn ? listProtectionChanges(old, turn).map((what) => ({ what })) : []),
    ...(isNewCommand ? [{ what: `runs the update command ${command.summary}`, identity: command.sha256 }] : []),
  ];
}

function listProtectionChanges(old: MachinePlan, turn: MachinePlan): readonly string[] {
  const [before, after] = [findPlannedBackup(old), findPlannedBackup(turn)];
  return [
    ...listLostProtections(old, turn),
    ...(after !== undefined && after.storage !== before?.storage ? [`is backed up to ${after.storage}`] : []),
    ...(after?.freeze === 'copy' && before?.freeze !== 'copy' ? ['is frozen for its backup'] : []),
  ];
}

/** A restart that was announced as possible covers the same restart once it is certain. */
function restartsMachine(turn: Turn): boolean {
  return findOwnRestart(turn) !== undefined;
}

function listCephDaemons({ steps }: Turn): readonly string[] {
  return listPlannedCephRestarts(steps).map(formatCephDaemon);
}

function listHookWidenings(hook: PlannedHook, admitted: Plan): readonly PlanWidening[] {
  const old = admitted.hooks?.find(({ name }) => name === hook.name);
  const isAdmitted = (phase: HookPhase) => hook[phase] === undefined || hashHookCommand(hook, phase) === hashHookCommand(old, phase);
  const covered = isAdmitted('before') && isAdmitted('after') ? old?.subjects : undefined;
  const subjects = hook.subjects.filter((subject) => covered?.includes(subject) !== true);
  if (subjects.length === 0) return [];
  const what = `runs ${describePlannedHook({ ...hook, subjects })}`;
  return [
    {
      kind: 'scope',
      subject: `hook ${hook.name}`,
      what,
      identity: [identifyHookCommand(hook, 'before'), identifyHookCommand(hook, 'after')],
    },
  ];
}
