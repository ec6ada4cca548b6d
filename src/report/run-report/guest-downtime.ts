/** How long guests did not run because of a run. */
import { pluralize, formatDuration } from '../../model/text/format.ts';
import { isMachineStep, buildNodeStepId, getShortStepKind } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';

interface GuestDowntime {
  readonly vmid: number;
  readonly title: string;
  /** At most: a container that moves is down for a part of that. Restarts by the HA manager are not measured. */
  readonly ms: number;
}

type Span = readonly [fromMs: number, toMs: number];

/** @returns the longest first */
export function computeGuestDowntimes(state: RunState): readonly GuestDowntime[] {
  const guests = new Map<number, { readonly title: string; readonly spans: Span[] }>();
  for (const { vmid, title, span } of [
    ...listRequestedOutages(state),
    ...listNodeRebootOutages(state),
    ...listPatchRestartOutages(state),
  ]) {
    const known = guests.get(vmid);
    if (known === undefined) guests.set(vmid, { title, spans: [span] });
    else known.spans.push(span);
  }
  return [...guests]
    .map(([vmid, { title, spans }]) => ({ vmid, title, ms: getCoveredDurationMs(spans) }))
    .filter(({ ms }) => ms > 0)
    .sort((a, b) => b.ms - a.ms || a.vmid - b.vmid);
}

/** So many guests are named with their times. */
const maxListedGuests = 3;

/** `down meanwhile: vm 101 (home) for 2 min 6 s, ct 120 (dns) for 9 s`; nothing where all ran on. */
export function formatGuestDowntimes(state: RunState): readonly string[] {
  const times = computeGuestDowntimes(state);
  if (times.length === 0) return [];
  const texts = times.map(({ title, ms }) => `${title} for ${formatDuration(ms)}`);
  return [
    `down meanwhile: ${times.length > maxListedGuests ? `${pluralize(times.length, 'guest')}, the longest ${texts[0] ?? ''}` : texts.join(', ')}`,
  ];
}

interface Outage {
  readonly vmid: number;
  readonly title: string;
  readonly span: Span;
}

/** Shut down by an order, or moved with a restart. */
function listRequestedOutages(state: RunState): readonly Outage[] {
  return state.guests.flatMap(({ vmid, title, how, end, startedAtMs, endedAtMs = startedAtMs }): readonly Outage[] => {
    if (end !== 'arrived') return [];
    if (how === 'restart-migration') return [{ vmid, title, span: [startedAtMs, endedAtMs] }];
    return how === 'shutdown' || how === 'halt' ? [{ vmid, title, span: [startedAtMs, findRecoveryTimeMs(vmid, endedAtMs, state)] }] : [];
  });
}

/** By policy they go down with their node, which starts them again. */
function listNodeRebootOutages(state: RunState): readonly Outage[] {
  const left = [...state.loans, ...state.returned.map(({ loan }) => loan)].filter((loan) => loan.kind === 'guest-left');
  return left.flatMap(({ vmid, title, home }) => {
    const reboot = state.steps.get(buildNodeStepId(home, 'reboot'));
    if (reboot?.status !== 'done') return [];
    return [{ vmid, title, span: [reboot.firstAtMs ?? reboot.startedAtMs, findRecoveryTimeMs(vmid, reboot.endedAtMs, state)] }];
  });
}

/** After they were patched themselves. */
function listPatchRestartOutages({ steps }: RunState): readonly Outage[] {
  return [...steps.values()].flatMap((known) => {
    const { step } = known;
    if (known.status !== 'done' || !isMachineStep(step) || step.guest === undefined || getShortStepKind(step.kind) !== 'restart') return [];
    return [{ vmid: step.guest.vmid, title: step.node, span: [known.firstAtMs ?? known.startedAtMs, known.endedAtMs] }];
  });
}

/** @returns when it was seen to run after that; for a guest that is still down the last entry */
function findRecoveryTimeMs(vmid: number, sinceMs: number, { guests, returned, lastAtMs }: RunState): number {
  const starts = guests.flatMap((trip) =>
    trip.vmid === vmid && trip.how === 'start' && trip.end === 'arrived' ? (trip.endedAtMs ?? []) : [],
  );
  const back = returned.flatMap(({ loan, atMs }) => (loan.vmid === vmid ? atMs : []));
  return Math.min(lastAtMs, ...[...starts, ...back].filter((atMs) => atMs >= sinceMs));
}

/** How long at least one of the spans lasted. */
export function getCoveredDurationMs(spans: readonly Span[]): number {
  let sum = 0;
  let until = Number.NEGATIVE_INFINITY;
  for (const [from, to] of [...spans].sort((a, b) => a[0] - b[0])) {
    sum += Math.max(0, to - Math.max(from, until));
    until = Math.max(until, to);
  }
  return sum;
}
