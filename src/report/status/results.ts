/**
 * Describes the result of a machine and of a whole run. Status, report, history, notifications and the live view all share this wording.
 */
import { listApplicationOutcomes } from '../../engine/turns/remaining-work.ts';
import { describeEndedUpdater, describePlannedUpdaters } from '../../model/applications/application-text.ts';
import { findPlannedUpdateCommand } from '../../model/plan/update-command.ts';
import { pluralize, formatDuration, formatList, formatShortList } from '../../model/text/format.ts';
import type { QuorumVotes } from '../../model/run/event.ts';
import type { TemporaryGuestChange } from '../../model/run/temporary-change.ts';
import { describePauseWaitCondition, type PauseCode } from '../../model/run/pause.ts';
import { listRemainingCauses, listRemainingMachineWork, ranOnlyUpdateCommand } from '../../model/run/event.ts';
import { isSkippedAsUpToDate, type Plan, type NodePlan } from '../../model/plan/plan.ts';
import { formatDurationExcludingPauses } from '../../model/time/active-duration.ts';
import { buildNodeStepId, getStepKindWithoutStage, hasStepRole, type StepName } from '../../model/plan/step.ts';
import {
  getEffectiveStepStatus,
  isRunOver,
  listActingSteps,
  type MachinePatchOutcome,
  type RecordedPause,
  type RunState,
} from '../../engine/journal/run-state.ts';
import { formatDateTime, formatTimeOfDay } from '../terminal/time-format.ts';
import { buildMachineStatusRows, type MachineStatusRow } from './machine-rows.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { describeStep, formatStepTitle } from '../../model/plan/step-descriptions.ts';
import { hasFetchFailed, listUnpatchedMachines } from '../../engine/outcome/unpatched-machines.ts';
import { findDrainedNode } from '../../engine/journal/drained-node.ts';
import {
  formatDrainOutcome,
  formatMaintenanceDuration,
  formatMovedGuests,
  formatSuspendedRunsNotice,
  type DrainStatus,
} from './drain-status.ts';
import { formatRollbackTarget } from '../../model/run/rollback.ts';
import { getRunOutcome, getTurnOutcome, wasReturnedToService, wasTurnSkipped } from '../../engine/outcome/outcome.ts';
import type { MachineOutcome, RunOutcome } from '../../model/run/outcome.ts';
import { describeTargets, formatRunScope } from '../../model/plan/targets.ts';
import {
  countConfiguredPackages,
  getInstalledPackages,
  type InstalledPackages,
  getRestartStatus,
  listRebootedMachines,
  wasRolledBack,
} from '../../engine/turns/machine-changes.ts';
import { cmd, joinText, rich, type RichText } from '../../model/text/rich-text.ts';
import { judgeTurn } from '../../engine/outcome/turn-result.ts';
import { formatGuestRollbackTarget } from '../../model/run/guest-rollback.ts';
import { describeChecking } from '../../model/run/single-server.ts';
import { formatCauseWithoutAdvice } from '../../model/run/cause.ts';
import { toSentence } from '../../model/text/sentences.ts';

export interface MachineResult {
  /** A short status for a table column, such as `done`, `skipped` or `paused at rejoin`. */
  readonly label: string;
  /** The changes that were applied, or the progress so far. It may be empty. */
  readonly what: string;
  /** The work that remains on the machine, with the reasons. */
  readonly remaining: readonly RichText[];
}

/** A label is followed by the changes, which tell `done` and `up-to-date` apart. */
const machineOutcomeLabels: Readonly<Record<MachineOutcome, string>> = {
  done: 'done',
  'work-remaining': 'work remaining',
  'up-to-date': 'done',
  skipped: 'skipped',
  unhealthy: 'unhealthy',
  failed: 'failed',
  waiting: 'waiting',
  working: 'working',
  interrupted: 'interrupted',
  paused: 'paused',
  drained: 'drained',
  stopped: 'stopped',
  'not-started': 'not started',
};

export function getMachineResult(row: MachineStatusRow, state: RunState): MachineResult {
  const { outcome, done, step } = row;
  if (done !== undefined) return { ...getFinalMachineResult(done, state), label: machineOutcomeLabels[outcome] };
  const word = machineOutcomeLabels[outcome];
  if (outcome === 'drained' || outcome === 'waiting' || outcome === 'not-started') return { label: word, what: '', remaining: [] };
  const remaining = state.unfinished?.find(({ machine }) => machine === row.machine)?.left ?? [];
  const what = [`${row.stepsDone} of ${pluralize(row.steps.length, 'step')} done`, ...listPartialChanges(row, state)].join(', ');
  return { label: step === undefined ? word : `${word} at ${formatStepName(step.kind)}`, what, remaining };
}

/** Returns the result for people to read. In JSON, webhooks and the log, a repaired guest has `failed`. */
export function getShownMachineResult(row: MachineStatusRow, state: RunState): MachineResult {
  return { ...getMachineResult(row, state), ...(isRepairedGuest(row, state) && { label: repairedGuestLabel }) };
}

export const repairedGuestLabel = 'rolled back';

/** Returns true if the run has rolled back a guest whose update failed, and the guest works again. */
export function isRepairedGuest({ machine, outcome }: Pick<MachineStatusRow, 'machine' | 'outcome'>, state: RunState): boolean {
  return outcome === 'failed' && state.guestRollback === undefined && judgeTurn(machine, state) === 'rolled-back';
}

export function listRepairedGuests(state: RunState): readonly string[] {
  return buildMachineStatusRows(state).flatMap((row) => (isRepairedGuest(row, state) ? row.machine : []));
}

/** Returns the result of a machine that the run has finished working on. */
export function getFinalMachineResult(done: Omit<MachinePatchOutcome, 'atMs'>, state: RunState): MachineResult {
  const remaining = listRemainingMachineWork(done);
  const outcome = getTurnOutcome(done, state);
  const label = machineOutcomeLabels[outcome];
  if (wasReturnedToService(done, state)) return { label, what: 'back in service', remaining };
  if (outcome === 'failed') return { label, what: describeChangesOfFailedTurn(done, state), remaining };
  return { label, what: wasTurnSkipped(done, state) ? '' : describeAppliedChanges(done, state), remaining };
}

/** Gives only the first cause of a turn's remaining work, and no advice. The machine's problem, or the run's result, has the rest. */
export function formatBriefTurnResult(done: Omit<MachinePatchOutcome, 'atMs'>, state: RunState): string {
  const { label, what } = getFinalMachineResult(done, state);
  if (isRepairedGuest({ machine: done.machine, outcome: getTurnOutcome(done, state) }, state)) return repairedGuestLabel;
  const [cause] = listRemainingCauses(done);
  const result = what === '' ? label : `${label}, ${what}`;
  return cause === undefined ? result : `${result}. ${toSentence(formatCauseWithoutAdvice(cause))}`;
}

/** Formats a result such as `done, 12 packages, rebooted, 6 min 30 s` or `skipped: on hold until Monday`. */
export function formatMachineResult({ label, what, remaining }: MachineResult, tookMs?: number): RichText {
  if (what === '') return rich`${label}${remaining.length === 0 ? '' : rich`: ${joinText(remaining, '; ')}`}`;
  return rich`${label}, ${what}${tookMs === undefined ? '' : `, ${formatDuration(tookMs)}`}${formatRemainingMachineWork(remaining)}`;
}

export function formatRemainingMachineWork(remaining: readonly RichText[]): RichText {
  return remaining.length === 0 ? '' : rich`; remaining: ${joinText(remaining, '; ')}`;
}

/** Returns `12 packages, rebooted` for a node, the expiry date for a certificate, and the planned changes for any other machine. */
function describeAppliedChanges(
  { machine: title, stage, packages, rebooted, restartedCephDaemons = 0, failedReplicationJobs: jobs }: Omit<MachinePatchOutcome, 'atMs'>,
  state: RunState,
): string {
  const { steps, plan } = state;
  const issued = steps.get(`${stage ?? ''}/${title}/${'issue' satisfies StepName}`);
  if (issued?.status === 'done' && issued.detail !== undefined) return `new certificate, ${issued.detail}`;
  const machine = plan?.machines?.find((nodePlan) => nodePlan.machine === title);
  const lateRestart = machine?.lateRestart === undefined ? undefined : steps.get(machine.lateRestart.id)?.step;
  if (machine?.steps.some((step) => hasStepRole(step, 'rollback')) === true) return 'rolled back';
  if (machine !== undefined) {
    // A planned restart leaves the journal's steps if the configuration has forbidden it since.
    const dropped = machine.steps.find(({ id, kind }) => hasStepRole({ kind }, 'restart') && !steps.has(id) && !rebooted);
    const [updaters, outcomes] = [describePlannedUpdaters(findPlannedUpdateCommand(machine)), listApplicationOutcomes(title, state)];
    const done = machine.plannedWork
      .filter((work) => dropped === undefined || work !== `restart (${dropped.why})`)
      .map((work) => {
        const outcome = outcomes[updaters.indexOf(work)];
        return outcome === undefined ? work : describeEndedUpdater(outcome, work);
      });
    return [...done, ...(lateRestart === undefined ? [] : [`restart (${lateRestart.why})`])].join(', ') || 'not restarted';
  }
  if (restartedCephDaemons > 0) return `${pluralize(packages, 'package')}, ${pluralize(restartedCephDaemons, 'Ceph daemon')} restarted`;
  if (packages === 0 && !rebooted) return 'nothing pending';
  const replication =
    jobs === undefined ? '' : ` (which made replication ${jobs.length === 1 ? 'job' : 'jobs'} ${formatList(jobs)} fail; retried)`;
  return `${pluralize(packages, 'package')}, ${rebooted ? 'rebooted' : 'not rebooted'}${replication}`;
}

/** Returns `12 packages installed, restarted`, or an empty string if the machine is as it was. The notes of a rollback say the rest. */
function describeChangesOfFailedTurn({ machine, stage }: Omit<MachinePatchOutcome, 'atMs'>, state: RunState): string {
  if (stage === undefined || wasRolledBack(machine, state)) return '';
  const installed = getInstalledPackages(machine, state);
  return [
    ...(installed.extent === 'unknown' ? ['packages may be partly installed'] : []),
    ...(installed.set.changes.length === 0 ? [] : [describeInstalledPackages(installed)]),
    ...{ done: ['restarted'], 'in-flight': ['restart not completed'], waiting: [] }[getRestartStatus(machine, state)],
  ].join(', ');
}

function describeInstalledPackages(installed: InstalledPackages): string {
  const [configured, unconfigured] = [countConfiguredPackages(installed), installed.unconfigured?.length ?? 0];
  if (configured === 0 && unconfigured > 0) return `${pluralize(unconfigured, 'package')} unpacked but not configured`;
  return `${pluralize(configured, 'package')} installed${unconfigured === 0 ? '' : `, ${unconfigured} unpacked but not configured`}`;
}

/** Describes the state of the upgrade and the reboot on a machine that the run has not finished. */
function listPartialChanges({ machine, stage = 'pve', steps }: MachineStatusRow, state: RunState): readonly string[] {
  const { phase, lastAtMs } = state;
  const upgrade = steps.some((step) => hasStepRole(step, 'package-upgrade')) ? getInstalledPackages(machine, state) : undefined;
  const rebootState = state.steps.get(`${stage}/${machine}/reboot`);
  const reboot = rebootState && getEffectiveStepStatus(rebootState);
  return [
    ...(upgrade === undefined
      ? []
      : [
          {
            all: 'packages installed',
            part: `${countConfiguredPackages(upgrade) === 0 ? '' : 'only '}${describeInstalledPackages(upgrade)}`,
            unknown: phase === 'running' ? 'installing packages' : 'packages may be partly installed',
            none: 'packages unchanged',
          }[upgrade.extent],
        ]),
    ...(reboot === undefined
      ? []
      : [
          {
            done: 'rebooted',
            'in-flight': phase === 'running' ? 'rebooting' : `not back from its reboot as of ${formatTimeOfDay(lastAtMs)}`,
            waiting: 'not rebooted',
          }[reboot],
        ]),
    ...(getRestartStatus(machine, state) === 'done' ? ['restarted'] : []),
  ];
}

/** Maps each stage to the noun for its machines and the verb for finished work, as in "2 guests patched". */
const stageWording: Readonly<Record<string, readonly [noun: string, done: string]>> = {
  guests: ['guest', 'patched'],
  machines: ['external machine', 'patched'],
  unifi: ['network device', 'updated'],
  certificates: ['certificate', 'renewed'],
  exporters: ['exporter', 'installed'],
};

function getStageWording(machine: StagedMachine): readonly [noun: string, done: string] {
  const stage = 'stage' in machine ? machine.stage : undefined;
  return stage === undefined ? ['node', 'patched'] : (stageWording[stage] ?? ['machine', 'patched']);
}

type StagedMachine = { readonly stage?: string } | NodePlan;

/** Returns one phrase for each kind of machine, such as `3 nodes` and `2 guests`. */
export function formatMachineCountsByKind(machines: readonly StagedMachine[]): readonly string[] {
  const nouns = machines.map((machine) => getStageWording(machine)[0]);
  return [...new Set(nouns)].map((noun) => pluralize(nouns.filter((other) => other === noun).length, noun));
}

/** Formats a phrase such as `3 nodes and 2 guests`. */
export function formatMachineCounts(machines: readonly StagedMachine[]): string {
  return formatList(formatMachineCountsByKind(machines));
}

/** Formats a phrase such as `1 of 3 nodes and 0 of 2 guests done`. */
export function formatCompletedMachineCounts(rows: readonly (StagedMachine & Pick<MachineStatusRow, 'status'>)[]): string {
  const nouns = [...new Set(rows.map((row) => getStageWording(row)[0]))];
  const parts = nouns.map((noun) => {
    const all = rows.filter((row) => getStageWording(row)[0] === noun);
    return `${all.filter(({ status }) => status === 'done').length} of ${pluralize(all.length, noun)}`;
  });
  return `${formatList(parts)} done`;
}

/** Returns `node` if all machines are Proxmox VE nodes, and `machine` otherwise. */
export function chooseNodeOrMachineLabel(all: readonly StagedMachine[]): 'machine' | 'node' {
  return all.some((machine) => 'stage' in machine && machine.stage !== undefined) ? 'machine' : 'node';
}

/** Counts the installed packages and the reboots so far, including those on machines that failed later. */
export function countInstalledPackagesAndReboots(state: RunState): { readonly packages: number; readonly reboots: number } {
  const machines = new Set([...state.steps.values(), ...state.droppedSteps].map(({ step }) => step.machine));
  const packages = [...machines].reduce((sum, machine) => sum + countConfiguredPackages(getInstalledPackages(machine, state)), 0);
  return { packages, reboots: listRebootedMachines(state).length };
}

/** Summarizes a run for the subject of a notification, for example `3 nodes patched` or `ct 111 (shop) failed, 2 nodes patched`. */
export function formatRunOutcome(state: RunState, rolledBack: readonly string[] = []): string {
  const drainOutcome = formatDrainOutcome(state);
  if (drainOutcome !== undefined && state.phase !== 'finished') return drainOutcome;
  const rows = buildMachineStatusRows(state);
  switch (state.phase) {
    case 'running':
      return rows.length === 0 ? describeChecking(state) : formatCompletedMachineCounts(rows);
    case 'paused':
      return `paused: ${state.paused?.headline ?? 'unknown reason'}`;
    case 'abandoned':
      if (state.postponed !== undefined)
        return [
          `postponed: ${state.postponed.headline}`,
          ...describeProblems(state, rolledBack),
          ...describeCompletedWork(rows, state),
        ].join(', ');
      if (getRunOutcome(state) === 'refused') return [`refused: ${state.refused ?? ''}`, ...describeProblems(state, rolledBack)].join(', ');
      return ['cancelled', ...describeProblems(state, rolledBack), ...(rows.length === 0 ? [] : [formatCompletedMachineCounts(rows)])].join(
        ', ',
      );
    case 'finished': {
      const texts = [
        ...describeProblems(state, rolledBack),
        ...(drainOutcome === undefined ? describeCompletedWork(rows, state) : [drainOutcome]),
      ];
      const scope = state.targets === undefined ? '' : ` (${describeTargets(state.targets)})`;
      if (texts.length > 0) return `${texts.join(', ')}${scope}`;
      return `${listUnpatchedMachines(state).length === 0 ? 'nothing to do' : 'nothing was patched'}${scope}`;
    }
    default:
      return state.phase satisfies never;
  }
}

/** Returns phrases such as `ct 111 (shop) failed` and `pve2 not healthy`. */
export function describeProblems(state: RunState, rolledBack: readonly string[] = []): readonly string[] {
  const failed = listFailedMachines(state);
  const others = [...new Set((state.unhealthy ?? []).map(({ subject }) => subject))].filter((subject) => !failed.includes(subject));
  const unhealthy =
    others.length === 0 ? [] : [`${others.length > 3 ? pluralize(others.length, 'machine') : formatList(others)} not healthy`];
  return [
    ...describeFailedMachines(state, rolledBack),
    ...unhealthy,
    ...(rolledBack.length === 0 ? [] : [`${formatShortList(rolledBack)} rolled back`]),
  ];
}

function listFailedMachines(state: RunState): readonly string[] {
  return buildMachineStatusRows(state).flatMap(({ machine, outcome }) => (outcome === 'failed' ? [machine] : []));
}

/** Returns a phrase such as `ct 111 (shop) failed`, unless no machine has failed. */
function describeFailedMachines(state: RunState, rolledBack: readonly string[]): readonly string[] {
  const all = listFailedMachines(state).filter((machine) => !rolledBack.includes(machine));
  const cutOff = all.filter((machine) => hasFetchFailed(machine, state));
  // Several of these point to an outage, which is no fault of the machines.
  const isOutage = cutOff.length > 1;
  const failed = isOutage ? all.filter((machine) => !cutOff.includes(machine)) : all;
  return [
    ...(failed.length === 0 ? [] : [`${failed.length > 3 ? pluralize(failed.length, 'machine') : formatList(failed)} failed`]),
    ...(isOutage ? [`${cutOff.length} machines could not fetch their updates`] : []),
  ];
}

/** Returns one phrase for each kind of work, such as `3 nodes and 2 guests patched` and `1 certificate renewed`. */
export function describeCompletedWork(rows: readonly MachineStatusRow[], state: RunState): readonly string[] {
  const { rollback, guestRollback } = state;
  if (guestRollback !== undefined)
    return wasRolledBack(guestRollback.title, state)
      ? [`${guestRollback.title} rolled back to ${formatGuestRollbackTarget(guestRollback)}`]
      : [];
  if (rollback !== undefined) return [`${rollback.node} rolled back to ${formatRollbackTarget(rollback)}`];
  return groupCompletedWork(rows, state).map(({ verb, machines }) => `${formatMachineCounts(machines)} ${verb}`);
}

/** Groups the changed machines by what was done to them, such as `patched` or `renewed`. */
export function groupCompletedWork(
  rows: readonly MachineStatusRow[],
  { rebootOnly }: RunState,
): readonly { readonly verb: string; readonly machines: readonly MachineStatusRow[] }[] {
  const changed = rows.filter(
    ({ status, done, stage }) =>
      status === 'done' &&
      (stage !== undefined || done?.rebooted === true || (done?.packages ?? 0) + (done?.restartedCephDaemons ?? 0) > 0),
  );
  const getVerb = (row: MachineStatusRow) => {
    if (row.done?.hasOutdatedCeph === true) return 'partly patched (Ceph still runs the old version)';
    if (row.done?.hasNewerUpdates === true) return 'partly patched (newer updates are pending)';
    if (row.done !== undefined && ranOnlyUpdateCommand(row.done)) return 'checked after the update command';
    return rebootOnly !== undefined && row.done?.rebooted === true ? 'rebooted' : getStageWording(row)[1];
  };
  return [...new Set(changed.map(getVerb))].map((verb) => ({ verb, machines: changed.filter((row) => getVerb(row) === verb) }));
}

/** Formats the first line of the status and the report, for example `2 nodes patched in 6 min 43 s`. */
export function formatRunHeadline(state: RunState, nowMs = state.lastAtMs): string {
  const { phase, beganAtMs, lastAtMs, pauses, paused, cancelling } = state;
  if (getRunOutcome(state) === 'interrupted') return formatInterruptedRunHeadline(state);
  if (cancelling !== undefined && !isRunOver(state)) return `being cancelled${cancelling.by === undefined ? '' : ` by ${cancelling.by}`}`;
  if (phase === 'running' && state.handover !== undefined) return `being ended for the rollback of ${state.handover.rollback.node}`;
  if (state.manualNode !== undefined) return formatDrainHeadline(state);
  if (phase === 'running') return `running for ${formatDurationExcludingPauses(beganAtMs, nowMs, pauses)}`;
  if (phase === 'paused') return `paused since ${formatDateTime(paused?.atMs ?? lastAtMs)}`;
  const took = formatDurationExcludingPauses(beganAtMs, lastAtMs, pauses);
  const outcome = formatRunOutcome(state, listRepairedGuests(state));
  return phase === 'finished' ? `${outcome} in ${took}` : `${outcome}, after ${took}`;
}

/** Formats the headline of a run that is marked as running although no process is executing it. */
export function formatInterruptedRunHeadline({ lastAtMs }: RunState): string {
  return `interrupted after ${formatDateTime(lastAtMs)}`;
}

function formatDrainHeadline(state: RunState): string {
  const drained = findDrainedNode(state);
  if (drained !== undefined) return `${drained.node} has been drained since ${formatDateTime(drained.sinceMs)}`;
  const hasEndedMaintenance = state.phase === 'finished' && state.drainedAtMs !== undefined;
  return `${formatRunOutcome(state)}${hasEndedMaintenance ? ` after ${formatMaintenanceDuration(state)}` : ''}`;
}

/** Names the machines that needed no changes, or returns an empty string if there are none. */
export function formatUpToDateMachines({ skippedMachines }: Pick<Plan, 'skippedMachines'>): string {
  const subjects = skippedMachines.flatMap((skipped) => (isSkippedAsUpToDate(skipped) ? [skipped.subject] : []));
  return subjects.length === 0 ? '' : `nothing to do: ${subjects.join(', ')}`;
}

/** Describes when, where and by whom a run was started, and when it ended. */
export function formatRunMetadata({
  node,
  beganAtMs,
  lastAtMs,
  phase,
  version,
  only,
  targets,
  scheduleName,
  by,
  outcome,
}: Pick<RunState, 'node' | 'beganAtMs' | 'lastAtMs' | 'phase' | 'version' | 'only' | 'targets' | 'by'> & {
  readonly outcome: RunOutcome;
  readonly scheduleName?: string | undefined;
}): string {
  const abandoned = outcome === 'postponed' ? 'ended' : 'cancelled';
  const end = outcome === 'drained' ? 'last event' : { running: 'last event', paused: 'paused', finished: 'finished', abandoned }[phase];
  const part = `${scheduleName === undefined ? '' : `, schedule ${scheduleName}`}${formatRunScope({ only, targets })}`;
  return `began ${formatDateTime(beganAtMs)}${by === undefined ? '' : ` by ${by}`}, ${end} ${formatDateTime(lastAtMs)}, on ${node}, proxroll ${version}${part}`;
}

/** Readable labels for the step kinds whose internal names would be unclear to users. Step ids still contain the internal names. */
const stepLabels: Readonly<Record<string, string>> = {
  'maintenance-on': 'HA maintenance on',
  'maintenance-off': 'HA maintenance off',
  'balancer-off': 'stop balancer',
  'balancer-on': 'start balancer',
  protect: 'set Ceph noout',
  'protect-off': 'unset Ceph noout',
  'restart-ceph': 'restart Ceph daemons',
  'autostart-on': 'restore autostart',
  'start-osds': 'start Ceph OSDs',
  manual: 'manual maintenance',
  'pin-kernel': 'pin kernel',
  'unpin-kernel': 'lift kernel pin',
  'guard-on': 'set reboot alert',
  'guard-off': 'remove reboot alert',
  return: 'move guests back',
  look: 'inspect',
  quiet: 'wait until idle',
  close: 'take offline',
  open: 'bring online',
  'update-app': 'update command',
  prove: 'verify',
  vzdump: 'back up',
  'drop-snapshot': 'release snapshot',
  'drop-backup': 'release backups',
  'shut-down': 'shut down',
  'save-state': 'save state',
  'roll-back': 'roll back',
  tidy: 'clean up',
  calm: 'wait for the network',
} satisfies Partial<Record<StepName, string>>;

/** Returns the label for a step kind, or for the last segment of a step id. */
export function formatStepName(kind: string): string {
  const word = getStepKindWithoutStage(kind);
  return stepLabels[word] ?? word;
}

export function formatPauseTitle({ code }: RecordedPause): string {
  if (code === 'asked') return 'Paused on request';
  if (code === 'node.drained') return 'Drained for maintenance';
  return describePauseWaitCondition(code) === 'you'
    ? 'Your action is needed'
    : `The run is waiting for ${describePauseWaitCondition(code)}`;
}

/**
 * Lists the details of a pause as pairs of a label and a text.
 *
 * @param guestsDown - The guests that are stopped because of the run.
 * @param drain - The drained node, if the run is waiting for `proxroll undrain`.
 */
export function listPauseDetails(
  { headline, code, step, atMs, evidence, advice, by, votes, isStepHeld }: RecordedPause,
  guestsDown: readonly string[],
  drain?: DrainStatus,
): readonly (readonly [name: string, text: RichText])[] {
  return [
    ['what', `${headline} [${code}]`],
    ...(step === undefined || drain !== undefined
      ? []
      : [['step', isStepHeld === true ? formatHeldStepTitle(step) : formatStepTitle(step)] as const]),
    ['since', `${formatDateTime(atMs)}${by === undefined ? '' : `, by ${by}`}`],
    ['seen', evidence],
    ...(drain === undefined || drain.movedGuests.length === 0 ? [] : [['moved', formatMovedGuests(drain)] as const]),
    ...(drain === undefined ? [] : [['timer', formatSuspendedRunsNotice(drain.node)] as const]),
    ['next', advice],
    ...(votes === undefined ? [] : [['quorum', formatQuorumStatus(votes, code)] as const]),
    // A paused run does not monitor the cluster, so the line includes a time: someone may have started the guests since then.
    ...(guestsDown.length === 0 ? [] : [['down', `${guestsDown.join(', ')} (as of ${formatTimeOfDay(atMs)})`] as const]),
  ];
}

function formatHeldStepTitle(step: string): string {
  const { machine, activity } = describeStep(step);
  return `${machine}: checks before ${activity}`;
}

export function formatPauseDetails(
  paused: RecordedPause,
  guestsDown: readonly string[],
  width: number,
  drain?: DrainStatus,
): readonly string[] {
  return listPauseDetails(paused, guestsDown, drain).flatMap(([name, text]) => wrapWithIndent(`  ${name.padEnd(7)}`, text, width));
}

export function formatQuorumStatus({ present, needed, afterOneMore }: QuorumVotes, code: PauseCode): string {
  // The votes include that of the drained node, so the cluster may have no spare vote once the administrator switches it off.
  if (code === 'node.drained') return `${pluralize(present, 'vote')} while the drained node is up, ${needed} needed`;
  if (afterOneMore >= needed) return 'safe even if one more node fails';
  const counts = `${pluralize(present, 'vote')} when the run paused, ${needed} needed`;
  return present >= needed ? `will be lost if one more node fails: ${counts}` : `lost, so guests cannot be started: ${counts}`;
}

type GuestChangeState = Pick<RunState, 'temporaryChanges' | 'guests' | 'steps'>;

/** Lists the guests that are currently stopped because of the run, for example `vm 304 (license) of pve3`. */
export function listGuestsStoppedByRun(state: GuestChangeState): readonly string[] {
  return state.temporaryChanges.flatMap((change) =>
    'vmid' in change && isGuestDown(change, state) ? [`${change.title} of ${change.home}`] : [],
  );
}

function isGuestDown({ kind, vmid, home }: TemporaryGuestChange, { guests, steps }: GuestChangeState): boolean {
  // A `guest-left` change means that the guest was neither moved nor shut down, so the guest is down only while its node reboots.
  if (kind === 'guest-left') return listActingSteps({ steps }).some(({ id }) => id === buildNodeStepId(home, 'reboot'));
  const last = guests.filter((move) => move.vmid === vmid).at(-1);
  if (last?.end === 'stayed') return last.down === true;
  return last?.end === 'arrived' && (last.how === 'shutdown' || last.how === 'halt' || last.how === 'offline-migration');
}

/** The list of changed settings is cut off at this length, which is about three lines of a terminal. */
const maxSettingsLength = 320;

/** Formats the settings that differ from their defaults, for example `non-default settings: reboot: always; windows: [sat 04:00-08:00]`. */
export function formatChangedSettings(settings: readonly string[]): RichText {
  if (settings.length === 0) return 'all settings are at their defaults';
  const shown = settings.filter((_, index) => settings.slice(0, index + 1).join('; ').length <= maxSettingsLength);
  const more = settings.length - shown.length;
  return rich`non-default settings: ${shown.join('; ')}${more === 0 ? '' : rich`; and ${more} more (see ${cmd`proxroll config show`})`}`;
}
