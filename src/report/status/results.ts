/** What became of a machine and of a whole run, in the one wording that status, report, history, messages and the live view share. */
import { pluralize, formatDuration, formatList } from '../../model/text/format.ts';
import type { QuorumVotes } from '../../model/run/event.ts';
import type { TemporaryGuestChange } from '../../model/run/temporary-change.ts';
import { describePauseWaitsFor, getPauseTraits } from '../../model/run/pause.ts';
import { isUpToDate, type Plan } from '../../model/plan/plan.ts';
import { formatActiveDuration } from '../../model/time/active-duration.ts';
import { buildNodeStepId, getShortStepKind } from '../../model/plan/step.ts';
import { isRunOver, type FinishedTurn, type RecordedPause, type RunState } from '../../engine/journal/run-state.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { buildMachineStatusRows, wasSkippedOrFailed, type MachineStatusRow } from './machine-rows.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';

export interface MachineResult {
  /** For a column: `done`, `skipped`, `paused at rejoin`. */
  readonly word: string;
  /** What it got, or how far it has come; may be empty. */
  readonly what: string;
  /** What remains to be done there, and why. */
  readonly remaining: readonly string[];
}

export function getMachineResult(row: MachineStatusRow, state: RunState): MachineResult {
  const { status, done, step } = row;
  if (done !== undefined) return getFinalMachineResult(done, state);
  if (status === 'waiting') return { word: isRunOver(state) ? 'not started' : 'waiting', what: '', remaining: [] };
  const word = isRunOver(state) ? 'stopped' : status === 'working' ? 'working' : 'paused';
  const what = [`${row.stepsDone} of ${pluralize(row.steps.length, 'step')} done`, ...listPartialChanges(row, state)].join(', ');
  return { word: step === undefined ? word : `${word} at ${formatStepName(step.kind)}`, what, remaining: [] };
}

/** Of a machine whose turn is over. */
export function getFinalMachineResult(done: Omit<FinishedTurn, 'atMs'>, state: RunState): MachineResult {
  const remaining = done.left.filter((why) => !isUpToDate(why));
  if (wasSkippedOrFailed(done)) return { word: done.failed === true ? 'failed' : 'skipped', what: '', remaining };
  return { word: 'done', what: describeAppliedChanges(done, state), remaining };
}

/** `done, 12 packages, rebooted, 6 min 30 s; remaining: …`, or `skipped: on hold until Monday`. */
export function formatMachineResult({ word, what, remaining }: MachineResult, tookMs?: number): string {
  if (what === '') return `${word}${remaining.length === 0 ? '' : `: ${remaining.join('; ')}`}`;
  return `${word}, ${what}${tookMs === undefined ? '' : `, ${formatDuration(tookMs)}`}${formatRemainingWork(remaining)}`;
}

export function formatRemainingWork(remaining: readonly string[]): string {
  return remaining.length === 0 ? '' : `; remaining: ${remaining.join('; ')}`;
}

/** `12 packages, rebooted`; of a machine that is no node what was planned for it, of a certificate until when the new one is valid. */
function describeAppliedChanges({ node, stage, packages, rebooted }: Omit<FinishedTurn, 'atMs'>, { steps, plan }: RunState): string {
  const issued = steps.get(`${stage ?? ''}/${node}/issue`);
  if (issued?.status === 'done' && issued.detail !== undefined) return `new certificate, ${issued.detail}`;
  const machine = plan?.machines?.find((track) => track.node === node);
  const lateRestart = machine?.lateRestart === undefined ? undefined : steps.get(machine.lateRestart.id)?.step;
  if (machine !== undefined) return [...machine.gets, ...(lateRestart === undefined ? [] : [`restart (${lateRestart.why})`])].join(', ');
  if (packages === 0 && !rebooted) return 'nothing pending';
  return `${pluralize(packages, 'package')}, ${rebooted ? 'rebooted' : 'not rebooted'}`;
}

/** Of a machine whose turn has not come to its end. */
function listPartialChanges(
  { node, stage = 'pve', steps }: MachineStatusRow,
  { steps: known, phase, paused }: RunState,
): readonly string[] {
  const statusOf = (kind: string) => {
    const id = `${stage}/${node}/${kind}`;
    const status = known.get(id)?.status;
    // A pause before an upgrade or a reboot comes before it is ordered.
    const isHeld = phase !== 'running' && paused?.step === id && getPauseTraits(paused.code).gate === true;
    return isHeld ? 'waiting' : status;
  };
  const upgrade = steps.some(({ kind }) => getShortStepKind(kind) === 'upgrade') ? (statusOf('upgrade') ?? 'waiting') : undefined;
  const reboot = statusOf('reboot');
  return [
    ...(upgrade === undefined
      ? []
      : [{ done: 'packages installed', 'in-flight': 'packages may be partly installed', waiting: 'packages unchanged' }[upgrade]]),
    ...(reboot === undefined ? [] : [{ done: 'rebooted', 'in-flight': 'not back from its reboot', waiting: 'not rebooted' }[reboot]]),
  ];
}

/** What the machines of a stage are called, and what is done to them. */
const stageWording: Readonly<Record<string, readonly [noun: string, done: string]>> = {
  guests: ['guest', 'patched'],
  unifi: ['network device', 'updated'],
  certificates: ['certificate', 'renewed'],
  exporters: ['exporter', 'installed'],
};

function getStageWording({ stage }: Pick<StagedMachine, 'stage'>): readonly [noun: string, done: string] {
  return stage === undefined ? ['node', 'patched'] : (stageWording[stage] ?? ['machine', 'patched']);
}

type StagedMachine = { readonly node: string; readonly stage?: string };

/** `3 nodes`, `2 guests`. */
export function formatMachineCountsByKind(machines: readonly StagedMachine[]): readonly string[] {
  const nouns = machines.map((machine) => getStageWording(machine)[0]);
  return [...new Set(nouns)].map((noun) => pluralize(nouns.filter((other) => other === noun).length, noun));
}

/** `3 nodes and 2 guests`. */
export function formatMachineCounts(machines: readonly StagedMachine[]): string {
  return formatList(formatMachineCountsByKind(machines));
}

/** `1 of 3 nodes and 0 of 2 guests done`. */
export function formatDoneCounts(rows: readonly (StagedMachine & Pick<MachineStatusRow, 'status'>)[]): string {
  const nouns = [...new Set(rows.map((row) => getStageWording(row)[0]))];
  const parts = nouns.map((noun) => {
    const all = rows.filter((row) => getStageWording(row)[0] === noun);
    return `${all.filter(({ status }) => status === 'done').length} of ${pluralize(all.length, noun)}`;
  });
  return `${formatList(parts)} done`;
}

/** The title of a column of machines. */
export function chooseMachineNoun(all: readonly StagedMachine[]): 'machine' | 'node' {
  return all.some(({ stage }) => stage !== undefined) ? 'machine' : 'node';
}

/** What a run installed and restarted so far, machines that failed later included. */
export function countPackagesAndReboots({ steps, nodesDone }: RunState): { readonly packages: number; readonly reboots: number } {
  const done = [...steps.values()].flatMap(({ step, status }) => (status === 'done' ? [step] : []));
  const onNodes = done.reduce((sum, step) => sum + (step.kind === 'upgrade' ? step.set.changes.length : 0), 0);
  const elsewhere = nodesDone.reduce((sum, { stage, packages }) => sum + (stage === undefined ? 0 : packages), 0);
  return { packages: onNodes + elsewhere, reboots: done.filter(({ kind }) => /^(reboot|.*:restart)$/.test(kind)).length };
}

/** How a run went, for the subject of a message: `3 nodes patched`, `ct 111 (shop) failed, 2 nodes patched`. */
export function formatRunOutcome(state: RunState): string {
  const rows = buildMachineStatusRows(state);
  switch (state.phase) {
    case 'running':
      return rows.length === 0 ? 'looking at the cluster' : formatDoneCounts(rows);
    case 'paused':
      return `paused: ${state.paused?.what ?? 'no reason is known'}`;
    case 'abandoned':
      return `cancelled${rows.length === 0 ? '' : `, ${formatDoneCounts(rows)}`}`;
    case 'finished': {
      const failed = rows.flatMap(({ done }) => (done?.failed === true ? [done.node] : []));
      const failures =
        failed.length === 0 ? [] : [`${failed.length > 3 ? pluralize(failed.length, 'machine') : formatList(failed)} failed`];
      const others = (state.unhealthy ?? []).map(({ subject }) => subject).filter((subject) => !failed.includes(subject));
      const unhealthy =
        others.length === 0 ? [] : [`${others.length > 3 ? pluralize(others.length, 'machine') : formatList(others)} not healthy`];
      const texts = [...failures, ...unhealthy, ...describeCompletedWork(rows, state)];
      if (texts.length > 0) return texts.join(', ');
      const reasons = [...(state.plan?.left ?? []).map(({ why }) => why), ...state.nodesDone.flatMap(({ left }) => left)];
      return reasons.every(isUpToDate) ? 'nothing to do' : 'nothing was patched';
    }
    default:
      return state.phase satisfies never;
  }
}

/** One part for each thing that was done: `3 nodes and 2 guests patched`, `1 certificate renewed`. */
function describeCompletedWork(rows: readonly MachineStatusRow[], { rebootOnly }: RunState): readonly string[] {
  const changed = rows.filter(
    ({ status, done, stage }) => status === 'done' && (stage !== undefined || done?.rebooted === true || (done?.packages ?? 0) > 0),
  );
  const wordOf = (row: MachineStatusRow) => (rebootOnly !== undefined && row.stage === undefined ? 'rebooted' : getStageWording(row)[1]);
  return [...new Set(changed.map(wordOf))].map((word) => `${formatMachineCounts(changed.filter((row) => wordOf(row) === word))} ${word}`);
}

/** The same with its time, for the first line of status and report: `2 nodes patched in 6 min 43 s`. */
export function formatRunHeadline(state: RunState, nowMs = state.lastAtMs): string {
  const { phase, beganAtMs, lastAtMs, pauses, paused, cancelling } = state;
  if (cancelling !== undefined && !isRunOver(state))
    return `being cancelled${cancelling.by === undefined ? '' : `, as ${cancelling.by} asked`}`;
  if (phase === 'running') return `running for ${formatActiveDuration(beganAtMs, nowMs, pauses)}`;
  if (phase === 'paused') return `paused since ${formatDateTime(paused?.atMs ?? lastAtMs)}`;
  const took = formatActiveDuration(beganAtMs, lastAtMs, pauses);
  return phase === 'finished' ? `${formatRunOutcome(state)} in ${took}` : `${formatRunOutcome(state)}, after ${took}`;
}

/** @returns nothing where all had work */
export function formatUpToDateMachines({ left }: Pick<Plan, 'left'>): string {
  const subjects = left.flatMap(({ subject, why }) => (isUpToDate(why) ? [subject] : []));
  return subjects.length === 0 ? '' : `nothing to do: ${subjects.join(', ')}`;
}

/** Where and when it ran. */
export function formatRunMetadata({
  node,
  beganAtMs,
  lastAtMs,
  phase,
  version,
  only,
  by,
}: Pick<RunState, 'node' | 'beganAtMs' | 'lastAtMs' | 'phase' | 'version' | 'only' | 'by'>): string {
  const end = { running: 'last event', paused: 'paused', finished: 'finished', abandoned: 'cancelled' }[phase];
  const part = only.length === 0 ? '' : `, only ${only.join(', ')}`;
  return `began ${formatDateTime(beganAtMs)}${by === undefined ? '' : ` by ${by}`}, ${end} ${formatDateTime(lastAtMs)}, on ${node}, proxroll ${version}${part}`;
}

/** Steps as people read them. Their ids in the log keep the short word. */
const stepLabels: Readonly<Record<string, string>> = {
  'maintenance-on': 'HA maintenance on',
  'maintenance-off': 'HA maintenance off',
  return: 'move guests back',
  look: 'inspect',
  quiet: 'wait until idle',
  close: 'take offline',
  open: 'bring online',
  prove: 'verify',
  tidy: 'clean up',
  calm: 'wait for the network',
};

/** @param kind of a step, or the last word of its id */
export function formatStepName(kind: string): string {
  const word = getShortStepKind(kind);
  return stepLabels[word] ?? word;
}

export function formatPauseTitle({ code }: RecordedPause): string {
  return describePauseWaitsFor(code) === 'you' ? 'Your action is needed' : `The run waits for ${describePauseWaitsFor(code)}`;
}

/** @param down guests that do not run because of the run */
export function listPauseDetails(
  { what, code, step, atMs, seen, next, by, votes }: RecordedPause,
  down: readonly string[],
): readonly (readonly [name: string, text: string])[] {
  return [
    ['what', `${what} [${code}]${step === undefined ? '' : ` at ${step}`}`],
    ['since', `${formatDateTime(atMs)}${by === undefined ? '' : `, by ${by}`}`],
    ['seen', seen],
    ['next', next],
    ...(votes === undefined ? [] : [['quorum', formatQuorumStatus(votes)] as const]),
    ...(down.length === 0 ? [] : [['down', down.join(', ')] as const]),
  ];
}

/** The same for a terminal. */
export function formatPauseDetails(paused: RecordedPause, down: readonly string[], width: number): readonly string[] {
  return listPauseDetails(paused, down).flatMap(([name, text]) => wrapWithIndent(`  ${name.padEnd(7)}`, text, width));
}

export function formatQuorumStatus({ present, needed, afterOneMore }: QuorumVotes): string {
  if (afterOneMore >= needed) return 'it holds even if one more node fails';
  const counts = `${pluralize(present, 'vote')} now, ${needed} needed`;
  return present >= needed ? `it would be lost if one more node failed: ${counts}` : `it is lost, and no guest can be started: ${counts}`;
}

type GuestChangeState = Pick<RunState, 'loans' | 'guests' | 'steps'>;

/** @returns `vm 304 (license) of pve3` */
export function listGuestsDown(state: GuestChangeState): readonly string[] {
  return state.loans.flatMap((loan) => ('vmid' in loan && isGuestDown(loan, state) ? [`${loan.title} of ${loan.home}`] : []));
}

function isGuestDown({ kind, vmid, home }: TemporaryGuestChange, { guests, steps }: GuestChangeState): boolean {
  // It goes down with its node, and comes back with it.
  if (kind === 'guest-left') return steps.get(buildNodeStepId(home, 'reboot'))?.status === 'in-flight';
  const last = guests.filter((trip) => trip.vmid === vmid).at(-1);
  if (last?.end === 'stayed') return last.down === true;
  return last?.end === 'arrived' && (last.how === 'shutdown' || last.how === 'halt' || last.how === 'offline-migration');
}
