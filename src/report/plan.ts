/** A plan as the operator reads it, and as the tests compare it: which machines, in which order, what they get, and what is left out and why. */
import { bytesText, counted, durationText, inWords } from '../model/amounts.ts';
import { byNumberedName } from '../model/by-name.ts';
import { oneLine } from '../model/foreign.ts';
import { countSecurity } from '../model/packages.ts';
import type { ChangeWithLog } from '../model/plan-changes.ts';
import type { PlanDifference } from '../model/plan-facts.ts';
import { isIdle, isSettled, type GuestWay, type MachineTrack, type Plan, type PlannedMoves, type Track } from '../model/plan.ts';
import { insteadTexts, restartWords, stepWord } from '../model/step.ts';
import { goesAway, type Way } from '../model/way.ts';
import type { RunState } from '../run/state.ts';
import { minutesText } from './clock-time.ts';
import { expectedRunMs } from './expected.ts';
import type { TextOptions } from './findings.ts';
import { capital, hanging } from './paragraph.ts';
import { machineCounts, settledText } from './result.ts';
import { underHeadings } from './table.ts';
import { painter } from './terminal.ts';
import { usualTimes, type UsualTimes } from './usual-times.ts';
import { displayWidth, padToWidth } from './text-width.ts';

/** @returns text that ends in a line break; the facts of a machine side by side where the width allows it, else below each other */
export function planText(plan: Plan, { width, colour }: TextOptions, earlier: readonly RunState[] = []): string {
  const paint = painter(colour);
  const usual = usualTimes(earlier);
  const { tracks, machines = [] } = plan;
  const left = plan.left.filter(({ why }) => !isSettled(why));
  const names = [...[...tracks, ...machines].map((track) => track.node), ...left.map(({ subject }) => subject)];
  const name = Math.max(6, ...names.map(displayWidth)) + 2;
  const settled = settledText(plan);
  const stages = [...new Set(machines.map(({ stage }) => stage))];
  const moves = movesSentences(plan.moves);
  return [
    ...(tracks.length === 0
      ? []
      : [
          paint('bold', 'nodes, one at a time'),
          ...turnLines(
            tracks.map((track, at) => nodeTurn(track, at, tracks, usual)),
            name,
            width,
          ),
        ]),
    ...stages.flatMap((stage) => [
      paint('bold', stage),
      ...turnLines(machines.filter((track) => track.stage === stage).map(machineTurn), name, width),
    ]),
    ...(left.length === 0
      ? []
      : [paint('bold', 'not planned'), ...left.flatMap(({ subject, why }) => hanging(`  ${padToWidth(subject, name)}`, why, width))]),
    ...(settled === '' && !isIdle(plan) ? [] : hanging('', `${capital(settled === '' ? 'nothing to do' : settled)}.`, width)),
    ...(moves.length === 0 ? [] : [paint('bold', 'moves'), ...moves.flatMap((sentence) => hanging('  ', sentence, width))]),
    '',
  ].join('\n');
}

/** What a machine gets, and what that means for others, in words. */
export interface Turn {
  readonly node: string;
  readonly facts: readonly string[];
}

/** @param usual without earlier runs it is not said how long a boot takes */
export function nodeTurn(track: Track, index: number, tracks: readonly Track[], usual = usualTimes([])): Turn {
  return { node: track.node, facts: factsOf(track, tracks[index - 1], usual) };
}

export function machineTurn({ node, steps, gets, note }: MachineTrack): Turn {
  const stopped = steps
    .flatMap(({ kind, dependants = [] }) => (stepWord(kind) === 'shut-guests' ? dependants : []))
    .map(({ title }) => title);
  return {
    node,
    facts: [...gets, ...namesAfter('stopped meanwhile: ', stopped), ...(note === undefined ? [] : [note])],
  };
}

function turnLines(turns: readonly Turn[], name: number, width: number): readonly string[] {
  const rows = turns.map(({ node, facts }) => ({ head: `  ${padToWidth(node, name)}`, facts: facts.map((fact) => oneLine(fact)) }));
  const flat = rows.map(({ head, facts }) => `${head}${facts.join('; ')}`.trimEnd());
  if (flat.every((line) => displayWidth(line) <= width)) return flat;
  return rows.flatMap(({ head, facts: [first = '', ...others] }) => [
    ...hanging(head, first, width),
    ...others.flatMap((fact) => hanging(' '.repeat(displayWidth(head)), fact, width)),
  ]);
}

function factsOf(track: Track, before: Track | undefined, usual: UsualTimes): readonly string[] {
  const reasons = track.rebootReasons.join('; ');
  return [
    packagesText(track),
    ...guestsText(track, trackMoves(track)),
    ...(reasons === '' ? [] : [`reboot: ${before?.rebootReasons.join('; ') === reasons ? 'the same reason' : reasons}`]),
    ...restartText(track, usual),
    ...(track.note === undefined ? [] : [track.note]),
  ];
}

/** How it reboots, where the config allows more than one way. */
function restartText({ node, steps }: Track, usual: UsualTimes): readonly string[] {
  const reboot = steps.find((step) => step.kind === 'reboot');
  if (reboot?.by === undefined) return insteadTexts(reboot ?? {});
  const boot = usual.measured('reboot') ? usual.step(node, 'reboot') : undefined;
  return [`as a ${restartWords[reboot.by]}${boot === undefined ? '' : `, where a normal one takes ${durationText(boot.p50)}`}`];
}

function packagesText({ set }: Track): string {
  const security = countSecurity(set);
  const { phased = [] } = set;
  const keptBack = set.keptBack.filter((name) => !phased.includes(name));
  return [
    `${counted(set.changes.length, 'package')}${security === 0 ? '' : `, ${security} of them security`}`,
    ...namesAfter('removes ', set.removals),
    ...namesAfter('kept back: ', keptBack),
    ...namesAfter('deferred by phasing: ', phased),
  ].join('; ');
}

/** Guests that move live are counted; guests that are interrupted are named, because the operator agrees to that. */
function guestsText({ guests, steps }: Track, targets: readonly string[]): readonly string[] {
  if (guests.length === 0) return [];
  const moving = guests.filter((guest) => goesAway(guest.way));
  const titles = (...ways: readonly Way[]) => guests.filter((guest) => ways.includes(guest.way)).map((guest) => guest.title);
  const restarted = guests
    .filter(({ way, restarts }) => restarts === true || way === 'restart-migration' || way === 'restart-elsewhere')
    .map((guest) => guest.title);
  return [
    ...(moving.length === 0 ? [] : [[`moves ${counted(moving.length, 'guest')}, ${memoryText(moving)}`, ...targets].join(', ')]),
    ...namesAfter('moved with a short restart: ', restarted),
    ...namesAfter('moved with their local disks: ', titles('disk-migration')),
    ...namesAfter(
      `stopped ${steps.some(({ kind }) => kind === 'stop-guests') ? 'for the reboot' : 'meanwhile'}: `,
      titles('shutdown', 'ha-stop'),
    ),
    ...namesAfter('may go down with the node: ', titles('leave')),
    ...namesAfter('keeps the node up: ', titles('block')),
  ];
}

/** Nothing without names. */
function namesAfter(what: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${what}${names.join(', ')}`];
}

function memoryText(guests: readonly GuestWay[]): string {
  const known = guests.flatMap((guest) => guest.memoryBytes ?? []);
  if (known.length === 0) return 'memory unknown';
  const bytes = bytesText(known.reduce((sum, one) => sum + one, 0));
  return known.length === guests.length ? bytes : `${bytes} and more`;
}

/** `3 nodes, 33 packages, 3 reboots, about 17 min`. @param earlier runs to learn from: without them it is not said how long it takes */
export function readyText(plan: Plan, earlier: readonly RunState[]): string {
  if (isIdle(plan)) return 'nothing to do';
  const { tracks, machines = [] } = plan;
  const packages = [...tracks, ...machines].reduce((sum, { set }) => sum + (set?.changes.length ?? 0), 0);
  const reboots = tracks.filter(({ rebootReasons }) => rebootReasons.length > 0).length;
  const ms = expectedRunMs(plan, earlier);
  return [
    ...machineCounts([...tracks, ...machines]),
    ...(packages === 0 ? [] : [counted(packages, 'package')]),
    ...(reboots === 0 ? [] : [counted(reboots, 'reboot')]),
    ms === undefined ? 'no estimate yet' : `about ${minutesText(ms)}`,
  ].join(', ');
}

/** Every package with its versions and what is written about them. @returns text that ends in a line break */
export function changesText(changes: readonly ChangeWithLog[], { width, colour }: TextOptions): string {
  if (changes.length === 0) return 'No package changes.\n';
  const paint = painter(colour);
  const lines = changes.flatMap(({ name, from, to, security, nodes, changelog }) => [
    `${paint('bold', oneLine(name))} ${from === undefined ? 'new, ' : `${oneLine(from)} → `}${oneLine(to)}${security ? ', security' : ''} (${nodes.join(', ')})`,
    ...(changelog.known ? entryLines(changelog.value) : hanging('    no changelog: ', changelog.why, width)),
  ]);
  return `${lines.join('\n')}\n`;
}

/** As it was written: its lines are already broken and indented. */
function entryLines(text: string): readonly string[] {
  if (text === '') return ['    nothing is written about it'];
  return text.split('\n').map((line) => (line.trim() === '' ? '' : `    ${/^ */.exec(line)?.[0] ?? ''}${oneLine(line)}`));
}

/** What is only in the first plan is marked `-`, what is only in the second `+`. @returns text that ends in a line break */
export function planDifferenceText(differences: readonly PlanDifference[], { width, colour }: TextOptions): string {
  if (differences.length === 0) return 'Both plans do the same.\n';
  const linesOf = ({ change, what }: PlanDifference) => hanging(change === 'gone' ? '  - ' : '  + ', what, width);
  return underHeadings(differences, ({ about }) => about, linesOf, colour);
}

/** How many nodes and guests of a move are named before the rest is counted. */
const named = 4;

/** What a plan moves, beside what no plan can undercut. @returns sentences; nothing for a plan that moves nobody */
export function movesSentences(moves: PlannedMoves | undefined): readonly string[] {
  if (moves === undefined) return [];
  if (moves.kind === 'planned') {
    if (moves.movedBytes === 0) return [];
    return [`${bytesText(moves.movedBytes)} of guest memory`, ...spareSentences(moves)];
  }
  const missing = `${bytesText(moves.missingBytes)} of memory are missing when ${moves.node} is emptied`;
  return [
    moves.kind === 'impossible'
      ? `impossible: ${missing}`
      : `no way was found: ${missing}${moves.guests.length === 0 ? '' : `, no place for ${list(moves.guests)}`}`,
  ];
}

function spareSentences({ spare }: Extract<PlannedMoves, { kind: 'planned' }>): readonly string[] {
  if (spare.length === 0) return ['if another node fails meanwhile, its guests still fit'];
  const away = `${spare.length === 1 ? '' : 'one of '}${list(spare.map(({ node }) => node))}`;
  const missing = bytesText(Math.max(...spare.map(({ missingBytes }) => missingBytes)));
  return [`if another node fails while ${away} is away, up to ${missing} of guest memory has no place`];
}

/** Where the guests of a node go, and who makes room for them. */
export function trackMoves({ node, out = [] }: Track): readonly string[] {
  const targets = [...new Set(out.filter((move) => move.from === node && move.to !== node).map((move) => move.to))].sort(byNumberedName);
  const giving = out.filter((move) => move.from !== node);
  return [
    ...(targets.length === 0 ? [] : [`to ${list(targets)}`]),
    ...(giving.length === 0 ? [] : [`room is made by ${list(giving.map(({ title, from, to }) => `${title} (${from} to ${to})`))}`]),
  ];
}

function list(words: readonly string[]): string {
  if (words.length > named) return `${words.slice(0, named).join(', ')} and ${words.length - named} more`;
  return inWords(words);
}
