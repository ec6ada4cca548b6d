/** Computes how long each guest was down because of a run. */
import { pluralize, formatDuration } from '../../model/text/format.ts';
import { isMachineStep, buildNodeStepId, getStepKindWithoutStage } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';

interface GuestDowntime {
  readonly vmid: number;
  readonly title: string;
  /**
   * The guest's downtime. It is an upper bound, because a container is down for only part of its migration. Restarts by the HA manager are
   * not included.
   */
  readonly ms: number;
}

type Span = readonly [fromMs: number, toMs: number];

/** Returns the guests that had any downtime, longest first. */
export function computeGuestDowntimes(state: RunState): readonly GuestDowntime[] {
  const guests = new Map<number, { readonly title: string; readonly spans: Span[] }>();
  for (const { vmid, title, span } of [
    ...listRequestedOutages(state),
    ...listLateShutdownOutages(state),
    ...listNodeRebootOutages(state),
    ...listConsumerOutages(state),
    ...listRollbackOutages(state),
    ...listPatchRestartOutages(state),
  ]) {
    const known = guests.get(vmid);
    if (known === undefined) guests.set(vmid, { title, spans: [span] });
    else known.spans.push(span);
  }
  return [...guests]
    .map(([vmid, { title, spans }]) => ({ vmid, title, ms: getTimeSpanUnionDurationMs(spans) }))
    .filter(({ ms }) => ms > 0)
    .sort((a, b) => b.ms - a.ms || a.vmid - b.vmid);
}

/** If more than this many guests were down, only the guest with the longest downtime is named. */
const maxListedGuests = 3;

/** Formats a line such as `downtime: vm 101 (home) for 2 min 6 s, ct 120 (dns) for 9 s`. The list is empty if no guest was down. */
export function formatGuestDowntimes(state: RunState): readonly string[] {
  const times = computeGuestDowntimes(state);
  if (times.length === 0) return [];
  const texts = times.map(({ title, ms }) => `${title} for ${formatDuration(ms)}`);
  return [
    `downtime: ${times.length > maxListedGuests ? `${pluralize(times.length, 'guest')}, the longest ${texts[0] ?? ''}` : texts.join(', ')}`,
  ];
}

interface Outage {
  readonly vmid: number;
  readonly title: string;
  readonly span: Span;
}

/** Lists the outages of guests that proxroll shut down or migrated with a restart. */
function listRequestedOutages(state: RunState): readonly Outage[] {
  return state.guests.flatMap(({ vmid, title, how, end, startedAtMs, endedAtMs = startedAtMs }): readonly Outage[] => {
    if (end !== 'arrived') return [];
    if (how === 'restart-migration') return [{ vmid, title, span: [startedAtMs, endedAtMs] }];
    return how === 'shutdown' || how === 'halt' ? [{ vmid, title, span: [startedAtMs, findRecoveryTimeMs(vmid, endedAtMs, state)] }] : [];
  });
}

/** Lists the outages of guests that stopped after their shutdown had timed out. Nothing shows when, so they count from the request. */
function listLateShutdownOutages(state: RunState): readonly Outage[] {
  return state.guests.flatMap((move, index): readonly Outage[] => {
    const { vmid, title, from, mayStop, startedAtMs } = move;
    if (mayStop !== true) return [];
    const following = state.guests.find((other, otherIndex) => otherIndex > index && other.vmid === vmid);
    const reboot = state.steps.get(buildNodeStepId(from, 'reboot'));
    const wentDown =
      following === undefined
        ? reboot?.status === 'done' && reboot.endedAtMs > startedAtMs && state.returned.some(({ loan }) => loan.vmid === vmid)
        : following.how === 'start' || following.how === 'offline-migration';
    return wentDown ? [{ vmid, title, span: [startedAtMs, findRecoveryTimeMs(vmid, startedAtMs, state)] }] : [];
  });
}

/** Lists the outages of guests that were shut down because the machine that stores their disks was patched. */
function listConsumerOutages(state: RunState): readonly Outage[] {
  const stopped = new Set(listVmidsAwaitingStart([...state.loans, ...state.returned.map(({ loan }) => loan)]));
  return [...state.steps.values()].flatMap((known) => {
    const { step } = known;
    if (known.status !== 'done' || !isMachineStep(step) || getStepKindWithoutStage(step.kind) !== 'shut-guests') return [];
    return (step.dependants ?? [])
      .filter(({ vmid }) => stopped.has(vmid))
      .map(({ vmid, title }): Outage => ({ vmid, title, span: [known.startedAtMs, findRecoveryTimeMs(vmid, known.endedAtMs, state)] }));
  });
}

/** Lists the outages of guests that were shut down for a rollback. */
function listRollbackOutages(state: RunState): readonly Outage[] {
  return [...state.steps.values()].flatMap((known): readonly Outage[] => {
    const { step } = known;
    if (known.status !== 'done' || !isMachineStep(step) || step.guest === undefined || getStepKindWithoutStage(step.kind) !== 'shut-down')
      return [];
    const { vmid } = step.guest;
    return [{ vmid, title: step.node, span: [known.firstAtMs ?? known.startedAtMs, findRecoveryTimeMs(vmid, known.endedAtMs, state)] }];
  });
}

/** Lists the outages of guests that were left on their node during its reboot, as their policy allows, and were started again at boot. */
function listNodeRebootOutages(state: RunState): readonly Outage[] {
  const left = [...state.loans, ...state.returned.map(({ loan }) => loan)].filter((change) => change.kind === 'guest-left');
  return left.flatMap(({ vmid, title, home }) => {
    const reboot = state.steps.get(buildNodeStepId(home, 'reboot'));
    if (reboot?.status !== 'done') return [];
    return [{ vmid, title, span: [reboot.firstAtMs ?? reboot.startedAtMs, findRecoveryTimeMs(vmid, reboot.endedAtMs, state)] }];
  });
}

/** Lists the outages of guests that were restarted after their own upgrade. */
function listPatchRestartOutages({ steps }: RunState): readonly Outage[] {
  return [...steps.values()].flatMap((known) => {
    const { step } = known;
    if (known.status !== 'done' || !isMachineStep(step) || step.guest === undefined || getStepKindWithoutStage(step.kind) !== 'restart')
      return [];
    return [{ vmid: step.guest.vmid, title: step.node, span: [known.firstAtMs ?? known.startedAtMs, known.endedAtMs] }];
  });
}

/** Returns when the guest was next seen running, or the time of the last journal entry if it is still down. */
function findRecoveryTimeMs(vmid: number, sinceMs: number, { guests, returned, lastAtMs }: RunState): number {
  const starts = guests.flatMap((move) =>
    move.vmid === vmid && move.how === 'start' && move.end === 'arrived' ? (move.endedAtMs ?? []) : [],
  );
  const reverts = returned.flatMap(({ loan, atMs }) => (loan.vmid === vmid ? atMs : []));
  return Math.min(lastAtMs, ...[...starts, ...reverts].filter((atMs) => atMs >= sinceMs));
}

/** Returns the total time that the spans cover, counting overlaps only once. */
export function getTimeSpanUnionDurationMs(spans: readonly Span[]): number {
  let sum = 0;
  let until = Number.NEGATIVE_INFINITY;
  for (const [from, to] of [...spans].sort((a, b) => a[0] - b[0])) {
    sum += Math.max(0, to - Math.max(from, until));
    until = Math.max(until, to);
  }
  return sum;
}
