/** What became of a machine and of a whole run, in the one wording that status, report, history, messages and the live view share. */
import { counted, durationText, inWords } from '../model/amounts.ts';
import type { Votes } from '../model/event.ts';
import type { GuestLoan } from '../model/loan.ts';
import { awaited, kindOfPause } from '../model/pause.ts';
import { isSettled, type Plan } from '../model/plan.ts';
import { workedText } from '../model/standstill.ts';
import { stepId, stepWord } from '../model/step.ts';
import { isOver, type NodeDone, type PausedAt, type RunState } from '../run/state.ts';
import { dateTime } from './clock-time.ts';
import { nodeRows, wasPassedOver, type NodeRow } from './node-rows.ts';
import { hanging } from './paragraph.ts';

export interface Result {
  /** For a column: `done`, `skipped`, `paused at rejoin`. */
  readonly word: string;
  /** What it got, or how far it has come; may be empty. */
  readonly what: string;
  /** What remains to be done there, and why. */
  readonly remaining: readonly string[];
}

export function resultOf(row: NodeRow, state: RunState): Result {
  const { status, done, step } = row;
  if (done !== undefined) return resultAtEnd(done, state);
  if (status === 'waiting') return { word: isOver(state) ? 'not started' : 'waiting', what: '', remaining: [] };
  const word = isOver(state) ? 'stopped' : status === 'working' ? 'working' : 'paused';
  const what = [`${row.stepsDone} of ${counted(row.steps.length, 'step')} done`, ...changesSoFar(row, state)].join(', ');
  return { word: step === undefined ? word : `${word} at ${stepText(step.kind)}`, what, remaining: [] };
}

/** Of a machine whose turn is over. */
export function resultAtEnd(done: Omit<NodeDone, 'atMs'>, state: RunState): Result {
  const remaining = done.left.filter((why) => !isSettled(why));
  if (wasPassedOver(done)) return { word: done.failed === true ? 'failed' : 'skipped', what: '', remaining };
  return { word: 'done', what: gotText(done, state), remaining };
}

/** `done, 12 packages, rebooted, 6 min 30 s; remaining: …`, or `skipped: on hold until Monday`. */
export function resultText({ word, what, remaining }: Result, tookMs?: number): string {
  if (what === '') return `${word}${remaining.length === 0 ? '' : `: ${remaining.join('; ')}`}`;
  return `${word}, ${what}${tookMs === undefined ? '' : `, ${durationText(tookMs)}`}${remainingText(remaining)}`;
}

export function remainingText(remaining: readonly string[]): string {
  return remaining.length === 0 ? '' : `; remaining: ${remaining.join('; ')}`;
}

/** `12 packages, rebooted`; of a machine that is no node what was planned for it, of a certificate until when the new one is valid. */
function gotText({ node, stage, packages, rebooted }: Omit<NodeDone, 'atMs'>, { steps, plan }: RunState): string {
  const issued = steps.get(`${stage ?? ''}/${node}/issue`);
  if (issued?.status === 'done' && issued.detail !== undefined) return `new certificate, ${issued.detail}`;
  const machine = plan?.machines?.find((track) => track.node === node);
  const lateRestart = machine?.lateRestart === undefined ? undefined : steps.get(machine.lateRestart.id)?.step;
  if (machine !== undefined) return [...machine.gets, ...(lateRestart === undefined ? [] : [`restart (${lateRestart.why})`])].join(', ');
  if (packages === 0 && !rebooted) return 'nothing pending';
  return `${counted(packages, 'package')}, ${rebooted ? 'rebooted' : 'not rebooted'}`;
}

/** Of a machine whose turn has not come to its end. */
function changesSoFar({ node, stage = 'pve', steps }: NodeRow, { steps: known, phase, paused }: RunState): readonly string[] {
  const statusOf = (kind: string) => {
    const id = `${stage}/${node}/${kind}`;
    const status = known.get(id)?.status;
    // A pause before an upgrade or a reboot comes before it is ordered.
    const isHeld = phase !== 'running' && paused?.step === id && kindOfPause(paused.code).gate === true;
    return isHeld ? 'waiting' : status;
  };
  const upgrade = steps.some(({ kind }) => stepWord(kind) === 'upgrade') ? (statusOf('upgrade') ?? 'waiting') : undefined;
  const reboot = statusOf('reboot');
  return [
    ...(upgrade === undefined
      ? []
      : [{ done: 'packages installed', 'in-flight': 'packages may be partly installed', waiting: 'packages unchanged' }[upgrade]]),
    ...(reboot === undefined ? [] : [{ done: 'rebooted', 'in-flight': 'not back from its reboot', waiting: 'not rebooted' }[reboot]]),
  ];
}

/** What the machines of a stage are called, and what is done to them. */
const kinds: Readonly<Record<string, readonly [noun: string, done: string]>> = {
  guests: ['guest', 'patched'],
  unifi: ['network device', 'updated'],
  certificates: ['certificate', 'renewed'],
  exporters: ['exporter', 'installed'],
};

function kindOf({ stage }: Pick<Staged, 'stage'>): readonly [noun: string, done: string] {
  return stage === undefined ? ['node', 'patched'] : (kinds[stage] ?? ['machine', 'patched']);
}

type Staged = { readonly node: string; readonly stage?: string };

/** `3 nodes`, `2 guests`. */
export function machineCounts(machines: readonly Staged[]): readonly string[] {
  const nouns = machines.map((machine) => kindOf(machine)[0]);
  return [...new Set(nouns)].map((noun) => counted(nouns.filter((other) => other === noun).length, noun));
}

/** `3 nodes and 2 guests`. */
export function machinesText(machines: readonly Staged[]): string {
  return inWords(machineCounts(machines));
}

/** `1 of 3 nodes and 0 of 2 guests done`. */
export function doneText(rows: readonly (Staged & Pick<NodeRow, 'status'>)[]): string {
  const nouns = [...new Set(rows.map((row) => kindOf(row)[0]))];
  const parts = nouns.map((noun) => {
    const all = rows.filter((row) => kindOf(row)[0] === noun);
    return `${all.filter(({ status }) => status === 'done').length} of ${counted(all.length, noun)}`;
  });
  return `${inWords(parts)} done`;
}

/** The title of a column of machines. */
export function machineWord(all: readonly Staged[]): 'machine' | 'node' {
  return all.some(({ stage }) => stage !== undefined) ? 'machine' : 'node';
}

/** What a run installed and restarted so far, machines that failed later included. */
export function changeCounts({ steps, nodesDone }: RunState): { readonly packages: number; readonly reboots: number } {
  const done = [...steps.values()].flatMap(({ step, status }) => (status === 'done' ? [step] : []));
  const onNodes = done.reduce((sum, step) => sum + (step.kind === 'upgrade' ? step.set.changes.length : 0), 0);
  const elsewhere = nodesDone.reduce((sum, { stage, packages }) => sum + (stage === undefined ? 0 : packages), 0);
  return { packages: onNodes + elsewhere, reboots: done.filter(({ kind }) => /^(reboot|.*:restart)$/.test(kind)).length };
}

/** How a run went, for the subject of a message: `3 nodes patched`, `ct 111 (shop) failed, 2 nodes patched`. */
export function outcomeText(state: RunState): string {
  const rows = nodeRows(state);
  switch (state.phase) {
    case 'running':
      return rows.length === 0 ? 'looking at the cluster' : doneText(rows);
    case 'paused':
      return `paused: ${state.paused?.what ?? 'no reason is known'}`;
    case 'abandoned':
      return `cancelled${rows.length === 0 ? '' : `, ${doneText(rows)}`}`;
    case 'finished': {
      const failed = rows.flatMap(({ done }) => (done?.failed === true ? [done.node] : []));
      const failures = failed.length === 0 ? [] : [`${failed.length > 3 ? counted(failed.length, 'machine') : inWords(failed)} failed`];
      const others = (state.unhealthy ?? []).map(({ subject }) => subject).filter((subject) => !failed.includes(subject));
      const unhealthy =
        others.length === 0 ? [] : [`${others.length > 3 ? counted(others.length, 'machine') : inWords(others)} not healthy`];
      const texts = [...failures, ...unhealthy, ...patchedTexts(rows, state)];
      if (texts.length > 0) return texts.join(', ');
      const reasons = [...(state.plan?.left ?? []).map(({ why }) => why), ...state.nodesDone.flatMap(({ left }) => left)];
      return reasons.every(isSettled) ? 'nothing to do' : 'nothing was patched';
    }
    default:
      return state.phase satisfies never;
  }
}

/** One part for each thing that was done: `3 nodes and 2 guests patched`, `1 certificate renewed`. */
function patchedTexts(rows: readonly NodeRow[], { rebootOnly }: RunState): readonly string[] {
  const changed = rows.filter(
    ({ status, done, stage }) => status === 'done' && (stage !== undefined || done?.rebooted === true || (done?.packages ?? 0) > 0),
  );
  const wordOf = (row: NodeRow) => (rebootOnly !== undefined && row.stage === undefined ? 'rebooted' : kindOf(row)[1]);
  return [...new Set(changed.map(wordOf))].map((word) => `${machinesText(changed.filter((row) => wordOf(row) === word))} ${word}`);
}

/** The same with its time, for the first line of status and report: `2 nodes patched in 6 min 43 s`. */
export function headlineText(state: RunState, nowMs = state.lastAtMs): string {
  const { phase, beganAtMs, lastAtMs, pauses, paused, cancelling } = state;
  if (cancelling !== undefined && !isOver(state))
    return `being cancelled${cancelling.by === undefined ? '' : `, as ${cancelling.by} asked`}`;
  if (phase === 'running') return `running for ${workedText(beganAtMs, nowMs, pauses)}`;
  if (phase === 'paused') return `paused since ${dateTime(paused?.atMs ?? lastAtMs)}`;
  const took = workedText(beganAtMs, lastAtMs, pauses);
  return phase === 'finished' ? `${outcomeText(state)} in ${took}` : `${outcomeText(state)}, after ${took}`;
}

/** @returns nothing where all had work */
export function settledText({ left }: Pick<Plan, 'left'>): string {
  const subjects = left.flatMap(({ subject, why }) => (isSettled(why) ? [subject] : []));
  return subjects.length === 0 ? '' : `nothing to do: ${subjects.join(', ')}`;
}

/** Where and when it ran. */
export function originText({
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
  return `began ${dateTime(beganAtMs)}${by === undefined ? '' : ` by ${by}`}, ${end} ${dateTime(lastAtMs)}, on ${node}, proxroll ${version}${part}`;
}

/** Steps as people read them. Their ids in the log keep the short word. */
const texts: Readonly<Record<string, string>> = {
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
export function stepText(kind: string): string {
  const word = stepWord(kind);
  return texts[word] ?? word;
}

export function pausedTitle({ code }: PausedAt): string {
  return awaited(code) === 'you' ? 'Your action is needed' : `The run waits for ${awaited(code)}`;
}

/** @param down guests that do not run because of the run */
export function pausedFacts(
  { what, code, step, atMs, seen, next, by, votes }: PausedAt,
  down: readonly string[],
): readonly (readonly [name: string, text: string])[] {
  return [
    ['what', `${what} [${code}]${step === undefined ? '' : ` at ${step}`}`],
    ['since', `${dateTime(atMs)}${by === undefined ? '' : `, by ${by}`}`],
    ['seen', seen],
    ['next', next],
    ...(votes === undefined ? [] : [['quorum', quorumText(votes)] as const]),
    ...(down.length === 0 ? [] : [['down', down.join(', ')] as const]),
  ];
}

/** The same for a terminal. */
export function linesOfPause(paused: PausedAt, down: readonly string[], width: number): readonly string[] {
  return pausedFacts(paused, down).flatMap(([name, text]) => hanging(`  ${name.padEnd(7)}`, text, width));
}

export function quorumText({ present, needed, afterOneMore }: Votes): string {
  if (afterOneMore >= needed) return 'it holds even if one more node fails';
  const counts = `${counted(present, 'vote')} now, ${needed} needed`;
  return present >= needed ? `it would be lost if one more node failed: ${counts}` : `it is lost, and no guest can be started: ${counts}`;
}

type Known = Pick<RunState, 'loans' | 'guests' | 'steps'>;

/** @returns `vm 304 (license) of pve3` */
export function guestsDown(state: Known): readonly string[] {
  return state.loans.flatMap((loan) => ('vmid' in loan && isDown(loan, state) ? [`${loan.title} of ${loan.home}`] : []));
}

function isDown({ kind, vmid, home }: GuestLoan, { guests, steps }: Known): boolean {
  // It goes down with its node, and comes back with it.
  if (kind === 'guest-left') return steps.get(stepId(home, 'reboot'))?.status === 'in-flight';
  const last = guests.filter((trip) => trip.vmid === vmid).at(-1);
  if (last?.end === 'stayed') return last.down === true;
  return last?.end === 'arrived' && (last.how === 'shutdown' || last.how === 'halt' || last.how === 'offline-migration');
}
