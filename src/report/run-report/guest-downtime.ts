/** Computes how long each guest was down because of a run. */
import { pluralize, formatDuration } from '../../model/text/format.ts';
import { isMachineStep, buildNodeStepId, getStepKindWithoutStage, getStepStageName, type StepName } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { isReportedAsStopping, listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';
import { isAtOrAfter, measureAge, type Timeline } from '../../model/time/age.ts';
import { buildRecordedTimeline } from '../../model/time/clock-changes.ts';

export interface GuestDowntime {
  readonly vmid: number;
  readonly title: string;
  /**
   * The guest's downtime. It lasts from the request that stopped the guest until proxroll saw it running again.
   * Restarts by the HA manager are not included.
   */
  readonly ms: number;
  /** True if an outage was only measured until the guest's start, so that its services were away for longer. */
  readonly excludesBoot: boolean;
  /** True if something else has started the guest, such as its node's boot, and proxroll noticed that later. */
  readonly isUpperBound?: true;
}

type Span = readonly [fromMs: number, toMs: number];

interface TimedRun extends RunState {
  readonly timeline: Timeline;
}

function withTimeline(run: RunState): TimedRun {
  return { ...run, timeline: buildRecordedTimeline(run.clockPeriods, run.lastAtMs) };
}

/** Returns the guests that had any downtime, longest first. */
export function computeGuestDowntimes(run: RunState): readonly GuestDowntime[] {
  const state = withTimeline(run);
  // Spans are added up on a scale that ends with the last journal entry and does not jump with the wall clock.
  const toSteadyMs = (journalTimeMs: number): number => -measureAge(state.timeline, journalTimeMs).ms;
  const guests = new Map<number, { readonly title: string; readonly spans: Span[] }>();
  const unmeasuredBoots = new Set<number>();
  const unseenStarts = new Set<number>();
  for (const {
    vmid,
    title,
    span: [fromMs, toMs],
    watchedMs = 0,
    includesBoot = false,
  } of [...listRequestedOutages(state), ...listLateShutdownOutages(state), ...listNodeRebootOutages(state), ...listStepOutages(run)]) {
    const span: Span = [toSteadyMs(fromMs), toSteadyMs(toMs) - watchedMs];
    if (!includesBoot) unmeasuredBoots.add(vmid);
    if (!includesBoot && wasFoundRunning(vmid, toMs, run)) unseenStarts.add(vmid);
    const known = guests.get(vmid);
    if (known === undefined) guests.set(vmid, { title, spans: [span] });
    else known.spans.push(span);
  }
  // Nobody has missed a container that runs only for its update.
  for (const { isStopped, steps } of run.plan?.machines ?? []) if (isStopped === true) guests.delete(steps[0]?.guest?.vmid ?? 0);
  return [...guests]
    .map(([vmid, { title, spans }]) => ({ vmid, title, ms: getTimeSpanUnionDurationMs(spans), excludesBoot: unmeasuredBoots.has(vmid) }))
    .map((downtime): GuestDowntime => (unseenStarts.has(downtime.vmid) ? { ...downtime, isUpperBound: true } : downtime))
    .filter(({ ms }) => ms > 0)
    .sort((a, b) => b.ms - a.ms || a.vmid - b.vmid);
}

function wasFoundRunning(vmid: number, atMs: number, { returned, guests }: RunState): boolean {
  return (
    returned.some((closed) => closed.change.vmid === vmid && closed.atMs === atMs) &&
    !guests.some((move) => move.vmid === vmid && move.endedAtMs === atMs)
  );
}

export function formatDowntime(ms: number, excludesBoot: boolean): string {
  return `${formatDuration(ms)}${excludesBoot ? ' plus its boot' : ''}`;
}

/** If more than this many guests were down, only the guest with the longest downtime is named. */
const maxListedGuests = 3;

/** Formats a line such as `downtime: vm 101 (home) for 2 min 6 s plus its boot`. The list is empty if no guest was down. */
export function formatGuestDowntimes(state: RunState): readonly string[] {
  const times = computeGuestDowntimes(state);
  const measured = times.map(
    ({ title, ms, excludesBoot, isUpperBound }) =>
      `${title} for ${isUpperBound === true ? 'at most ' : ''}${formatDowntime(ms, excludesBoot)}`,
  );
  const restarted = listContainersRestartedByHa(state);
  const subject = restarted.length > maxListedGuests ? pluralize(restarted.length, 'container') : restarted.join(' and ');
  const texts = [
    ...(times.length > maxListedGuests ? [`${pluralize(times.length, 'guest')}, the longest ${measured[0] ?? ''}`] : measured),
    ...(restarted.length === 0 ? [] : [`${subject} while the HA manager restarted ${restarted.length === 1 ? 'it' : 'them'}`]),
  ];
  // The count covers only the measured guests, so the others must not read as a part of it.
  return texts.length === 0 ? [] : [`downtime: ${texts.join(times.length > maxListedGuests ? ', and also ' : ', ')}`];
}

/** Lists the titles of the containers that the HA manager moved. It stops and starts them for that, and proxroll does not see for how long. */
function listContainersRestartedByHa({ haActions }: RunState): readonly string[] {
  return [...new Set(haActions.flatMap(({ title, restarted }) => (restarted === true ? [title] : [])))];
}

interface Outage {
  readonly vmid: number;
  readonly title: string;
  /** Both times are exactly as the journal holds them. */
  readonly span: Span;
  /** For this long at the end of the span, the guest was back and only being watched. */
  readonly watchedMs?: number | undefined;
  readonly includesBoot?: boolean | undefined;
}

/** Lists the outages that a step causes by itself. Unlike those of a drain or return, they have no events of their own. */
export function listStepOutages(run: RunState): readonly (Outage & { readonly how: 'shutdown' | 'restart' })[] {
  const state = withTimeline(run);
  const shutdowns = [...listConsumerOutages(state), ...listRollbackOutages(state)];
  const restarts = [...listPatchRestartOutages(state), ...listFailedRestartOutages(state), ...listCanaryOutages(state)];
  return [
    ...shutdowns.map((outage) => ({ ...outage, how: 'shutdown' as const })),
    ...restarts.map((outage) => ({ ...outage, how: 'restart' as const })),
  ];
}

export interface UnconfirmedStop {
  readonly vmid: number;
  readonly title: string;
  readonly how: 'shutdown' | 'restart';
  readonly atMs: number;
}

/** Lists the guests that an unfinished step has asked to stop. Such a request cannot be withdrawn, and may take effect unobserved. */
export function listUnconfirmedStops(state: RunState): readonly UnconfirmedStop[] {
  return [...state.droppedSteps, ...state.steps.values()].flatMap((known): readonly UnconfirmedStop[] => {
    const { step } = known;
    if (step.kind === 'canary' && known.status !== 'waiting' && hasIgnoredShutdown(step.canary.vmid, state))
      return [{ vmid: step.canary.vmid, title: step.canary.title, how: 'restart', atMs: known.firstAtMs ?? known.startedAtMs }];
    if (known.status !== 'in-flight' || known.held !== undefined || !isMachineStep(step)) return [];
    const [kind, atMs] = [getStepKindWithoutStage(step.kind), known.startedAtMs];
    if (kind === 'shut-guests') return (step.dependants ?? []).map(({ vmid, title }) => ({ vmid, title, how: 'shutdown', atMs }));
    if (step.guest === undefined || (kind !== 'restart' && kind !== 'shut-down')) return [];
    return [{ vmid: step.guest.vmid, title: step.machine, how: kind === 'restart' ? kind : 'shutdown', atMs }];
  });
}

/** Returns true if the run has given up waiting for the guest to stop. */
function hasIgnoredShutdown(vmid: number, { temporaryChanges, returned }: RunState): boolean {
  const changes = [...temporaryChanges, ...returned.map(({ change }) => change)];
  return changes.some((change) => 'vmid' in change && change.vmid === vmid && isReportedAsStopping(change));
}

/** Lists the outages of guests that proxroll shut down or migrated with a restart. */
function listRequestedOutages(state: TimedRun): readonly Outage[] {
  return state.guests.flatMap(({ vmid, title, how, end, down, restarted, startedAtMs, endedAtMs = startedAtMs }): readonly Outage[] => {
    // The container was stopped for its migration, and had to be started separately.
    if (how === 'restart-migration' && down === true)
      return [{ vmid, title, span: [startedAtMs, findRecoveryTimeMs(vmid, endedAtMs, state)] }];
    if (end !== 'arrived' && restarted !== true) return [];
    if (how === 'restart-migration') return [{ vmid, title, span: [startedAtMs, endedAtMs] }];
    return how === 'shutdown' || how === 'halt' ? [{ vmid, title, span: [startedAtMs, findRecoveryTimeMs(vmid, endedAtMs, state)] }] : [];
  });
}

/** Lists the outages of guests that stopped after their shutdown had timed out. Nothing shows when, so they count from the request. */
function listLateShutdownOutages(state: TimedRun): readonly Outage[] {
  return state.guests.flatMap((move, index): readonly Outage[] => {
    const { vmid, title, from, mayStop, startedAtMs } = move;
    if (mayStop !== true) return [];
    const following = state.guests.find((other, otherIndex) => otherIndex > index && other.vmid === vmid);
    const reboot = state.steps.get(buildNodeStepId(from, 'reboot'));
    const wentDown =
      following === undefined
        ? reboot?.status === 'done' &&
          isAtOrAfter(state.timeline, reboot.endedAtMs, startedAtMs) &&
          state.returned.some(({ change }) => change.vmid === vmid)
        : following.how === 'start' || following.how === 'offline-migration';
    return wentDown ? [{ vmid, title, span: [startedAtMs, findRecoveryTimeMs(vmid, startedAtMs, state)] }] : [];
  });
}

/** Lists the outages of guests that were shut down because the machine that stores their disks was patched. */
function listConsumerOutages(state: TimedRun): readonly Outage[] {
  const stopped = new Set(listVmidsAwaitingStart([...state.temporaryChanges, ...state.returned.map(({ change }) => change)]));
  return [...state.droppedSteps, ...state.steps.values()].flatMap((known) => {
    const { step } = known;
    const fromMs = known.status === 'waiting' ? known.firstAtMs : known.startedAtMs;
    if (fromMs === undefined || !isMachineStep(step) || getStepKindWithoutStage(step.kind) !== 'shut-guests') return [];
    const consumers = (step.dependants ?? []).filter(({ vmid }) => stopped.has(vmid));
    // A pause starts the guests, and the resumed run repeats the step.
    const firstMs = known.firstAtMs ?? fromMs;
    const earlier = consumers
      .filter(({ vmid }) => wasFoundStopped(vmid, firstMs, state))
      .map(({ vmid, title }): Outage => ({ vmid, title, span: [firstMs, findRecoveryTimeMs(vmid, firstMs, state)] }))
      .filter(({ span }) => !isAtOrAfter(state.timeline, span[1], fromMs));
    // If the step has not finished, some of its guests may have ignored the request.
    const latest = consumers
      .filter(({ vmid }) => known.status === 'done' || wasFoundStopped(vmid, fromMs, state))
      .map(({ vmid, title }): Outage => ({
        vmid,
        title,
        span: [fromMs, findRecoveryTimeMs(vmid, known.status === 'done' ? known.endedAtMs : fromMs, state)],
      }));
    return [...earlier, ...latest];
  });
}

/** Returns true if the run has had to start the guest since that time, or leaves it stopped. */
function wasFoundStopped(vmid: number, sinceMs: number, { guests, temporaryChanges, timeline }: TimedRun): boolean {
  return (
    guests.some((move) => move.vmid === vmid && move.how === 'start' && isAtOrAfter(timeline, move.startedAtMs, sinceMs)) ||
    temporaryChanges.some((change) => change.kind === 'guest-stopped' && change.vmid === vmid && !isReportedAsStopping(change))
  );
}

/** Lists the outages of guests that were shut down for a rollback. They last until its services are back, or else until its start. */
function listRollbackOutages(state: TimedRun): readonly Outage[] {
  return [...state.steps.values()].flatMap((known): readonly Outage[] => {
    const { step } = known;
    if (known.status !== 'done' || !isMachineStep(step) || step.guest === undefined || getStepKindWithoutStage(step.kind) !== 'shut-down')
      return [];
    const { vmid } = step.guest;
    const verification = state.steps.get(`${getStepStageName(step)}/${step.machine}/${'prove' satisfies StepName}`);
    const toMs = verification?.status === 'done' ? verification.endedAtMs : findRecoveryTimeMs(vmid, known.endedAtMs, state);
    const watchedMs = verification?.status === 'done' ? verification.watchedMs : undefined;
    return [
      {
        vmid,
        title: step.machine,
        span: [known.firstAtMs ?? known.startedAtMs, toMs],
        watchedMs,
        includesBoot: verification?.status === 'done',
      },
    ];
  });
}

/** Lists the outages of guests that were left on their node during its reboot, as their policy allows, and were started again at boot. */
function listNodeRebootOutages(state: TimedRun): readonly Outage[] {
  const left = [...state.temporaryChanges, ...state.returned.map(({ change }) => change)].filter((change) => change.kind === 'guest-left');
  return left.flatMap(({ vmid, title, home }) => {
    const reboot = state.steps.get(buildNodeStepId(home, 'reboot'));
    if (reboot?.status !== 'done') return [];
    return [{ vmid, title, span: [reboot.firstAtMs ?? reboot.startedAtMs, findRecoveryTimeMs(vmid, reboot.endedAtMs, state)] }];
  });
}

/** Lists the outages of guests that were restarted after their own upgrade. */
function listPatchRestartOutages({ steps, haActions }: RunState): readonly Outage[] {
  return [...steps.values()].flatMap((known) => {
    const { step } = known;
    if (known.status !== 'done' || !isMachineStep(step) || step.guest === undefined || getStepKindWithoutStage(step.kind) !== 'restart')
      return [];
    // The HA manager has restarted this guest, for a time that proxroll has not measured.
    if (known.remembered['hasRestarted'] === true && haActions.some(({ title, restarted }) => title === step.machine && restarted === true))
      return [];
    // The step ends when the guest runs a command, which a container does before it has booted.
    const includesBoot = step.guest.kind === 'qemu';
    return [{ vmid: step.guest.vmid, title: step.machine, span: [known.firstAtMs ?? known.startedAtMs, known.endedAtMs], includesBoot }];
  });
}

/**
 * Lists the outages of guests whose restart did not finish, and that did not come back, or had to be started or rolled back. Otherwise
 * nothing shows that the guest went down.
 */
function listFailedRestartOutages(state: TimedRun): readonly Outage[] {
  return [...state.droppedSteps, ...state.steps.values()].flatMap((known): readonly Outage[] => {
    const { step } = known;
    if (
      known.status !== 'in-flight' ||
      !isMachineStep(step) ||
      step.guest === undefined ||
      getStepKindWithoutStage(step.kind) !== 'restart'
    )
      return [];
    const { vmid } = step.guest;
    const fromMs = known.firstAtMs ?? known.startedAtMs;
    const following = state.guests.find((move) => move.vmid === vmid && isAtOrAfter(state.timeline, move.startedAtMs, fromMs));
    const rollback = listRollbackOutages(state).find((outage) => outage.vmid === vmid);
    const downAtMs = following?.how === 'start' ? following.startedAtMs : known.wentDown && fromMs;
    const toMs = rollback?.span[1] ?? (downAtMs === undefined ? undefined : findRecoveryTimeMs(vmid, downAtMs, state));
    return toMs === undefined ? [] : [{ ...rollback, vmid, title: step.machine, span: [fromMs, toMs] }];
  });
}

/** The step goes on to probe the canary, which is running again once its temporary change is closed. */
function listCanaryOutages(state: TimedRun): readonly Outage[] {
  return [...state.droppedSteps, ...state.steps.values()].flatMap((known): readonly Outage[] => {
    if (known.step.kind !== 'canary' || known.status === 'waiting' || known.remembered['needsRestart'] !== true) return [];
    const { vmid, title } = known.step.canary;
    const fromMs = known.firstAtMs ?? known.startedAtMs;
    const requestedAtMs = state.changedAtMs[`guest/${vmid}`];
    const wasRequested = requestedAtMs !== undefined && isAtOrAfter(state.timeline, requestedAtMs, fromMs);
    const keptRunning = hasIgnoredShutdown(vmid, state) || wasEveryRestartRefused(vmid, fromMs, state);
    const wentDown = wasRequested && (!keptRunning || wasFoundStopped(vmid, fromMs, state));
    return wentDown ? [{ vmid, title, span: [fromMs, findRecoveryTimeMs(vmid, fromMs, state)] }] : [];
  });
}

function wasEveryRestartRefused(vmid: number, sinceMs: number, { returned, timeline }: TimedRun): boolean {
  const closed = returned.filter(({ change, atMs }) => change.vmid === vmid && isAtOrAfter(timeline, atMs, sinceMs));
  return closed.length > 0 && closed.every(({ keptRunning }) => keptRunning === true);
}

/** Returns when the guest was next seen running, or the time of the last journal entry if it is still down. */
function findRecoveryTimeMs(vmid: number, sinceMs: number, { guests, returned, lastAtMs, timeline }: TimedRun): number {
  const starts = guests.flatMap((move) =>
    move.vmid === vmid && move.how === 'start' && move.end === 'arrived' ? (move.endedAtMs ?? []) : [],
  );
  const reverts = returned.flatMap(({ change, atMs }) => (change.vmid === vmid ? atMs : []));
  return [...starts, ...reverts]
    .filter((atMs) => isAtOrAfter(timeline, atMs, sinceMs))
    .reduce((firstMs, atMs) => (isAtOrAfter(timeline, atMs, firstMs) ? firstMs : atMs), lastAtMs);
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
