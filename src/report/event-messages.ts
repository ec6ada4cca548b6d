/** Which events are worth a message, and what it says: what happened to which machine, what was not done and why, what is next. */
import { isIncomplete } from '../gates/recovery.ts';
import { counted, durationText, inWords } from '../model/amounts.ts';
import type { Entry } from '../model/event.ts';
import { blocks, type Finding } from '../model/finding.ts';
import { remarkTexts, type GuestsAfter } from '../model/guests-after.ts';
import { loanText } from '../model/loan.ts';
import type { Message } from '../model/message.ts';
import { countSecurity } from '../model/packages.ts';
import { awaited, kindOfPause } from '../model/pause.ts';
import { isIdle, isSettled } from '../model/plan.ts';
import { workedText } from '../model/standstill.ts';
import { isStageStep, stepWord } from '../model/step.ts';
import type { RunState } from '../run/state.ts';
import { dateTime } from './clock-time.ts';
import { downTexts } from './down-times.ts';
import { about, down, facts, factsFor, loans, loansBriefly, machinesBriefly, machinesNow, together, type Pair } from './message-facts.ts';
import { wasPassedOver } from './node-rows.ts';
import { capital } from './paragraph.ts';
import { rebootMessage } from './reboot-message.ts';
import { machinesText, outcomeText } from './result.ts';

/** @param state with the entry in it @returns nothing for an event that is not worth a message */
export function messageOf({ event, at }: Entry, state: RunState): Message | undefined {
  switch (event.type) {
    case 'plan.made':
      return isIdle(event.plan) ? undefined : startMessage(state, at);
    case 'step.started':
      return rebootOf(state, event.step, at);
    case 'run.paused':
      return {
        ...about(state, at),
        kind: 'paused',
        severity: kindOfPause(event.code).severity ?? 'error',
        outcome: outcomeText(state),
        text: `The run is paused and waits for ${awaited(event.code)}. What it means: proxroll explain ${event.code}`,
        code: event.code,
        ...factsFor(
          [['seen', event.seen], ['next', event.next], ...down(state), ...machinesNow(state), ...loans(state)],
          [['seen', event.seen], ['next', event.next], ...down(state), ...machinesBriefly(state), ...loansBriefly(state)],
        ),
      };
    case 'run.finished': {
      const hasFailed = isIncomplete(state);
      return {
        ...about(state, at),
        kind: 'finished',
        severity: hasFailed ? 'error' : event.left.length === 0 && state.warnings.length === 0 ? 'info' : 'warning',
        outcome: [outcomeText(state), ...skippedBriefly(state), ...warningCount(state)].join(', '),
        text: [`It took ${workedText(state.beganAtMs, at, state.pauses)}`, ...downTexts(state).map((text) => capital(text))]
          .map((text) => `${text}.`)
          .join(' '),
        ...(hasFailed ? { code: '6' } : {}),
        ...factsFor(
          [...machinesNow(state), ...leftOver(event.left, state), ...remarks(event.after), ...warnings(state)],
          [...machinesBriefly(state), ...leftOver(event.left, state), ...remarks(event.after), ...warnings(state)],
        ),
      };
    }
    case 'run.abandoned':
      // A refused start has a notification of its own.
      if (event.refused !== undefined && event.outstanding.length === 0) return undefined;
      return {
        ...about(state, at),
        kind: 'abandoned',
        severity: event.outstanding.length === 0 ? 'warning' : 'error',
        outcome:
          event.outstanding.length === 0
            ? 'cancelled, temporary changes undone'
            : `cancelled, ${counted(event.outstanding.length, 'change')} to undo by hand`,
        text: 'Nodes that are patched stay patched.',
        facts: facts(...event.outstanding.map((text): Pair => ['undo by hand', text]), ...machinesNow(state)),
      };
    case 'run.resumed':
      return rebootAfterPause(state, at);
    case 'guests.probed':
    case 'run.began':
    case 'steps.planned':
    case 'step.retried':
    case 'step.done':
    case 'loan.taken':
    case 'loan.returned':
    case 'guest.leaving':
    case 'guest.arrived':
    case 'guest.stays':
    case 'node.done':
    case 'warned':
      return undefined;
    default:
      return event satisfies never;
  }
}

/** @param against findings, or what holds the cluster */
export function blockedMessage(
  place: { readonly cluster: string; readonly host: string },
  atMs: number,
  against: readonly Finding[] | string,
): Message {
  const base = { ...place, atMs, kind: 'blocked' as const };
  if (typeof against === 'string')
    return {
      ...base,
      severity: 'warning',
      outcome: 'not started: another run is in progress',
      text: '',
      code: '5',
      facts: facts(['held by', against]),
    };
  const wrong = against.filter(blocks);
  return {
    ...base,
    severity: 'error',
    outcome: `not started: ${wrong[0]?.what ?? ''}${wrong.length < 2 ? '' : `, and ${wrong.length - 1} more`}`,
    text: 'Nothing was touched. See all of it with: proxroll check',
    code: wrong[0]?.check ?? '3',
    facts: facts(
      ...wrong
        .slice(0, 12)
        .map(({ subject, what, seen, next }): Pair => [subject, [what, seen, next].filter((part) => part !== '').join('; ')]),
    ),
  };
}

/** Where the timer has started nothing, because this run waits for a person. */
export function waitingMessage(state: RunState, atMs: number): Message {
  const { what = 'no reason is known', seen = '', next = '' } = state.paused ?? {};
  return {
    ...about(state, atMs),
    kind: 'blocked',
    severity: 'error',
    outcome: 'not started: the last run is paused',
    text: `It has been paused since ${dateTime(state.paused?.atMs ?? state.lastAtMs)}: ${what}.`,
    code: state.paused?.code ?? '4',
    facts: facts(['seen', seen], ['next', next], ['or cancel it with', 'proxroll cancel'], ...loansBriefly(state)),
  };
}

/** The service ended with an error in the middle of things. */
export function failedMessage(place: Pick<Message, 'cluster' | 'host' | 'run'>, atMs: number, why: string): Message {
  return {
    ...place,
    atMs,
    kind: 'failed',
    severity: 'error',
    outcome: 'the run was interrupted by an error',
    text: 'What was under way on the nodes goes on there; the journal knows how far the run got.',
    code: '1',
    facts: facts(['seen', why], ['next', 'journalctl -u proxroll, then: proxroll resume']),
  };
}

/** Sent by another node when the one proxroll runs on does not come back; written before its reboot. */
export function notBackMessage(state: RunState, peer: string, waitedMs: number): Message {
  const borrowed = state.loans.filter((loan) => loan.kind !== 'guard');
  return {
    ...about(state, state.lastAtMs),
    host: peer,
    kind: 'not-back',
    severity: 'error',
    outcome: `${state.node} is not back`,
    text: `${state.node}, on which proxroll runs, has not come back from its reboot within ${durationText(waitedMs)}. ${peer} now undoes the temporary changes made for it.`,
    facts: facts(
      ['next', `look at the console of ${state.node}; once it is up the run goes on by itself`],
      ...borrowed.map((loan): Pair => ['temporary change', loanText(loan)]),
      ...machinesNow(state),
    ),
  };
}

/** What `proxroll notify test` sends. */
export function testMessage(host: string, atMs: number): Message {
  return {
    kind: 'test',
    severity: 'info',
    cluster: '',
    host,
    atMs,
    outcome: 'test message',
    text: 'If you can read this, proxroll can reach you. Nothing has happened on the cluster.',
    facts: facts(['next', 'nothing to do']),
  };
}

function startMessage(state: RunState, atMs: number): Message {
  const { tracks = [], machines = [], left = [] } = state.plan ?? {};
  const nodes = tracks.map(({ node, set, rebootReasons, note }): Pair => {
    const security = countSecurity(set);
    const packages = `${counted(set.changes.length, 'package')}${security === 0 ? '' : `, ${security} of them security`}`;
    return [
      node,
      [
        packages,
        rebootReasons.length === 0 ? 'no reboot foreseen' : `reboot: ${rebootReasons.join('; ')}`,
        ...(note === undefined ? [] : [note]),
      ].join('; '),
    ];
  });
  const order = [...nodes, ...machines.map(({ node, gets }): Pair => [node, gets.join('; ')])];
  return {
    ...about(state, atMs),
    kind: 'started',
    severity: 'info',
    outcome: `started: ${machinesText([...tracks, ...machines])}`,
    text: '',
    ...factsFor(
      [...order, ...left.map(({ subject, why }): Pair => [`not planned: ${subject}`, why])],
      [
        ...together(order),
        ...together(left.map(({ subject, why }): Pair => [subject, why])).map(([who, why]): Pair => [`not planned: ${who}`, why]),
      ],
    ),
  };
}

function rebootOf(state: RunState, id: string, atMs: number): Message | undefined {
  const step = state.steps.get(id)?.step;
  if (step?.kind === 'reboot') return rebootMessage(state, step, atMs);
  if (step === undefined || !isStageStep(step) || step.device?.isWayOut !== true || stepWord(step.kind) !== 'restart') return undefined;
  return {
    ...about(state, atMs),
    kind: 'reboot',
    severity: 'info',
    outcome: `${step.node} is about to restart`,
    text: 'Nothing gets out of the network until it is back, which takes some minutes. The run goes on by itself.',
    facts: facts(['why', step.why]),
  };
}

/** It was announced, and then held back at its gates for a person: now it comes after all. */
function rebootAfterPause(state: RunState, atMs: number): Message | undefined {
  const { paused, pauses } = state;
  if (paused?.step === undefined || kindOfPause(paused.code).gate !== true || pauses.at(-1)?.endedAtMs !== atMs) return undefined;
  return rebootOf(state, paused.step, atMs);
}

/** Machines that a run should have worked on and did not, though they have not failed: on hold, out of reach, not to be emptied. */
function skippedBriefly({ plan, nodesDone }: RunState): readonly string[] {
  const names = new Set([
    ...(plan?.left ?? []).flatMap(({ subject, why }) => (isSettled(why) ? [] : [subject])),
    ...nodesDone.flatMap((done) => (done.failed !== true && wasPassedOver(done) ? [done.node] : [])),
  ]);
  return names.size === 0 ? [] : [`${names.size > 2 ? names.size : inWords([...names])} skipped`];
}

function warningCount({ warnings: { length } }: RunState): readonly string[] {
  return length === 0 ? [] : [counted(length, 'warning')];
}

function remarks(after: GuestsAfter | undefined): readonly Pair[] {
  return after === undefined ? [] : remarkTexts(after).map((text): Pair => ['good to know', text]);
}

/** Without what is said of its node already. */
function leftOver(texts: readonly string[], { nodesDone }: RunState): readonly Pair[] {
  const told = new Set(nodesDone.flatMap(({ node, left }) => left.map((why) => `${node}: ${why}`)));
  return texts.filter((text) => !told.has(text)).map((text) => ['remaining', text]);
}

function warnings(state: RunState): readonly Pair[] {
  return state.warnings.map(({ subject, what, next }) => [`warning: ${subject}`, next === '' ? what : `${what}; next: ${next}`]);
}
