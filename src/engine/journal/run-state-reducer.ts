/** Computes the state of a run by replaying its journal, one entry at a time. */
import { findEndOfCancelledPauseMs } from '../../model/time/active-duration.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import {
  parallelStepGroupIds,
  type JournalEntry,
  type StepCrashRecoveryData,
  type RunEvent,
  type RunEventPayload,
} from '../../model/run/event.ts';
import { isReportedAsStopping, getTemporaryChangeId, type TemporaryChange } from '../../model/run/temporary-change.ts';
import { buildNodeStepId, type Step, type StepId } from '../../model/plan/step.ts';
import {
  includesWindowWait,
  getHaLocation,
  type HaAction,
  type RunState,
  type StepState,
  type ReturnedGuest,
  type GuestMove,
  type MachinePatchOutcome,
  type PlannedStepGroup,
  type StepStateBase,
} from './run-state.ts';
import { getPauseCodeProperties, type PauseCode } from '../../model/run/pause.ts';
import { countResumedPauses, type HookCall } from '../../model/hooks/hook.ts';
import { addClockReading } from '../../model/time/clock-changes.ts';
import { replacePackageSet } from '../../model/plan/revise-plan.ts';
import { toNoteFields, listCauses, toRemark } from '../../model/run/cause.ts';
import { parseWaveName } from './turn-waves.ts';
import { findGuestIdentity } from '../../model/guests/guest-identities.ts';

type RunningStep = Extract<StepState, { status: 'in-flight' }>;

const outdatedCephNote = toRemark('its Ceph daemons still run old code');

/**
 * Computes a run's state from its entries, or returns `undefined` if there are none.
 *
 * @throws Error if the entries contradict each other.
 */
export function replayJournalEntries(entries: readonly JournalEntry[]): RunState | undefined {
  const reduce = createJournalReducer();
  let state: RunState | undefined;
  for (const entry of entries) state = reduce(entry);
  return state;
}

/** Returns the state after one more entry, without modifying the previous state. */
export function applyJournalEntry(state: RunState | undefined, entry: JournalEntry): RunState {
  return createJournalReducer(state)(entry);
}

/** `reduceEvent` modifies these collections in place, for speed. */
interface MutableCollections {
  readonly steps: Map<StepId, StepState>;
  readonly failedWith: Map<StepId, StepCrashRecoveryData>;
  readonly changedAtMs: Record<string, number>;
  readonly returned: ReturnedGuest[];
  readonly guests: GuestMove[];
  readonly haActions: HaAction[];
  readonly droppedSteps: StepState[];
  readonly nodesDone: MachinePatchOutcome[];
}

/**
 * Creates a reducer that applies journal entries one at a time. For speed it mutates its collections instead of copying them, so each
 * returned state is valid only until the next call. The `before` state is not modified.
 */
export function createJournalReducer(before?: RunState): (entry: JournalEntry) => RunState {
  const collections: MutableCollections = {
    steps: new Map(before?.steps),
    failedWith: new Map(before?.failedWith),
    changedAtMs: { ...before?.changedAtMs },
    returned: [...(before?.returned ?? [])],
    guests: [...(before?.guests ?? [])],
    haActions: [...(before?.haActions ?? [])],
    droppedSteps: [...(before?.droppedSteps ?? [])],
    nodesDone: [...(before?.nodesDone ?? [])],
  };
  let state: (RunState & MutableCollections) | undefined = before && { ...before, ...collections };
  return ({ event, at, seq, clock, identities = [] }) => {
    const added = identities.filter(({ title }) => findGuestIdentity(title, state) === undefined);
    const known = added.length === 0 ? {} : { identities: [...(state?.identities ?? []), ...added] };
    const earlierPeriods = state?.clockPeriods ?? [];
    const clockPeriods = clock === undefined ? earlierPeriods : addClockReading(earlierPeriods, { atMs: at, stamp: clock });
    if (event.type === 'run.began') {
      if (state !== undefined) throw new Error(`journal entry ${seq}: duplicate run start event`);
      const { type, findings = [], ...began } = event;
      return (state = {
        ...began,
        ...collections,
        ...known,
        findings,
        beganAtMs: at,
        lastAtMs: at,
        clockPeriods,
        phase: 'running',
        pauses: [],
        waves: [],
        temporaryChanges: [...(began.rollback?.inherited ?? []), ...(began.rollback?.openShutdowns ?? [])],
        hooks: [],
        warnings: [],
        resumes: 0,
        acceptedKernelErrors: [],
        acceptedDown: [],
        baselines:
          began.rollback?.guestBaselines === undefined ? [] : [{ turn: began.rollback.node, guests: began.rollback.guestBaselines }],
        addedPackages: [],
      });
    }
    if (state === undefined) throw new Error(`journal entry ${seq}: an event is recorded before the start of the run`);
    return (state = { ...state, ...known, lastAtMs: at, clockPeriods, ...reduceEvent(state, event, at) });
  };
}

/** This is the only place that defines how an event changes the state of a run. */
function reduceEvent(
  state: RunState & MutableCollections,
  event: Exclude<RunEvent, { type: 'run.began' }>,
  at: number,
): Omit<Partial<RunState>, keyof MutableCollections> {
  const { steps, failedWith, guests, paused, pauses } = state;
  switch (event.type) {
    case 'run.resumed': {
      const { type, by, ...resumed } = event;
      // A run that is being handed over accepts nothing, and its steps stay where they are.
      if (resumed.handover !== undefined) return { ...resumed, phase: 'running', resumedAtMs: at, pauses: closeOpenPauses(state, at) };
      for (const [id, stepState] of steps) {
        if (stepState.status !== 'in-flight') continue;
        steps.set(id, withFirstStartTime(stepState.held === 'until-resumed' ? { ...stepState, held: undefined } : stepState));
        if (stepState.held === undefined) updateRunningStep(steps, id, { wasInterrupted: true });
      }
      // A user who resumes a paused run accepts the problems that caused the pause. An interrupted run is resumed automatically, so no
      // problems count as accepted in that case.
      const accepted = state.phase === 'paused' ? paused : undefined;
      return {
        ...resumed,
        phase: 'running',
        ...(resumed.patchedMeanwhile && setAsideOutdatedBaselines(state, resumed.patchedMeanwhile)),
        ...(state.trigger === 'timer' && accepted !== undefined ? { isResumedByPerson: event.resumedByTimer !== true } : {}),
        resumes: state.resumes + 1,
        warnings: listLastingWarnings(state),
        resumedAtMs: at,
        pauses: closeOpenPauses(state, at),
        ...(includesWindowWait(accepted) ? { waitedForWindow: true } : {}),
        ...(accepted?.code === 'return.failed' ? { returnRetriedAtMs: at } : {}),
        acceptedKernelErrors: [...state.acceptedKernelErrors, ...(accepted?.kernelErrors ?? [])],
        acceptedDown: [...state.acceptedDown, ...(accepted?.guestsDown ?? [])],
        ...(accepted?.unhealthyNodes === undefined
          ? {}
          : { acceptedUnhealthyNodes: [...(state.acceptedUnhealthyNodes ?? []), ...accepted.unhealthyNodes] }),
      };
    }
    case 'steps.planned': {
      const { type, ...wave } = event;
      const planned = wave.steps.map((step) => toWaitingStep(step, steps.get(step.id)));
      // Once undo steps are planned for a machine, its other unfinished steps are dropped.
      const name = parseWaveName(wave.wave);
      const dropped = name?.kind === 'undo' ? removeUnfinishedSteps(state, name.machine) : [];
      for (const stepState of dropped) if (stepState.status === 'in-flight') failedWith.set(stepState.step.id, stepState.remembered);
      for (const id of listReplacedStepIds(state, event)) steps.delete(id);
      for (const stepState of planned) steps.set(stepState.step.id, stepState);
      return { waves: [...state.waves.filter((other) => other.wave !== wave.wave), wave] };
    }
    case 'plan.made':
      return { plan: event.plan, ...omitUndefined({ findings: event.findings, approval: event.approval }) };
    case 'plan.revised':
      return { plan: event.plan };
    case 'step.started': {
      const old = getPlannedStep(steps, event.step);
      const held = event.isPreparing === true ? { held: 'until-acting' as const } : {};
      steps.set(event.step, { status: 'in-flight', ...toStepStateBase(old), startedAtMs: at, remembered: event.remembered, ...held });
      return {};
    }
    case 'step.acting':
      startGuestStepAnew(steps, event.step, at);
      updateRunningStep(steps, event.step, { held: undefined, hasActed: true });
      return {};
    case 'reboot.announced':
      return { announcedReboot: event.node };
    case 'step.abandoned':
      if (event.effect === 'none') updateRunningStep(steps, event.step, { held: 'until-resumed', wasInterrupted: undefined });
      else if (event.effect === 'went-down') updateRunningStep(steps, event.step, { wentDown: true });
      else
        updateRunningStep(steps, event.step, {
          held: undefined,
          installed: event.installed,
          ...omitUndefined({ unconfigured: event.unconfigured }),
        });
      return {};
    case 'ha.moved': {
      const { type, ...move } = event;
      // Steps that run in parallel may see the same move.
      if (getHaLocation(state, move.vmid, move.turn) !== move.to) state.haActions.push({ ...move, atMs: at });
      return {};
    }
    case 'ha.interrupted': {
      const { type, on, ...guest } = event;
      state.haActions.push({ ...guest, turn: on, from: on, restarted: true, atMs: at });
      return {};
    }
    case 'step.done': {
      const { type, step, ...done } = event;
      const old = getPlannedStep(steps, step);
      const { startedAtMs, remembered } = old.status === 'in-flight' ? old : { startedAtMs: at, remembered: {} };
      const results = omitUndefined({ kernel: event.kernel, commandResult: event.commandResult });
      const { installed: set } = event;
      const base = { ...toStepStateBase(old), ...(set === undefined ? {} : { step: { ...old.step, set } }) };
      steps.set(step, { status: 'done', ...base, startedAtMs, endedAtMs: at, remembered, ...done, ...results });
      state.haActions.push(...listUnrecordedHaMoves(event, old.step.machine, state, at));
      return set === undefined || state.plan === undefined ? {} : { plan: replacePackageSet(state.plan, old.step.machine, set) };
    }
    case 'application.ended':
      return { applicationOutcomes: [...(state.applicationOutcomes ?? []), { subject: event.subject, outcome: event.outcome }] };
    case 'copy.checked':
      return { copyChecks: [...(state.copyChecks ?? []), { subject: event.subject, copy: event.copy }] };
    case 'packages.added': {
      const { type, ...added } = event;
      return { addedPackages: [...state.addedPackages, added] };
    }
    case 'step.retried':
    case 'workloads.starting':
      return {};
    case 'guest.stays': {
      const { begun, down, mayStop, restarted } = event;
      const targetError = event.isTargetSuspect === true ? event.detail : undefined;
      endGuestMoves(event.vmid, state, at, { end: 'stayed', ...omitUndefined({ begun, down, mayStop, restarted, targetError }) });
      return {};
    }
    case 'change.made':
      if (event.change.kind === 'osds-stopped') holdStepWithoutEvents(steps, buildNodeStepId(event.change.node, 'reboot'), false);
      state.changedAtMs[getTemporaryChangeId(event.change)] = at;
      return { temporaryChanges: [...withoutChange(state.temporaryChanges, event.change), event.change] };
    case 'change.reverted':
      if (event.rebootCalledOff === true && event.change.kind === 'osds-stopped')
        holdStepWithoutEvents(steps, buildNodeStepId(event.change.node, 'reboot'), true);
      if ('vmid' in event.change)
        state.returned.push({ change: event.change, atMs: at, ...omitUndefined({ keptRunning: event.keptRunning, gone: event.gone }) });
      return {
        temporaryChanges: withoutChange(state.temporaryChanges, event.change),
        warnings: withoutStillStoppedWarnings(state.warnings, event),
        ...omitUndefined({ mayHaveAlerted: event.mayHaveAlerted }),
      };
    case 'hook.started': {
      const { type, ...call } = event;
      return {
        hooks: [...state.hooks, { ...call, number: state.hooks.length + 1, startedAtMs: at, resumedPauses: countResumedPauses(state) }],
        temporaryChanges: state.temporaryChanges.map((change) => withHookOutcome(change, call)),
      };
    }
    case 'hook.ended': {
      const { type, number, ...completion } = event;
      if (state.hooks[number - 1] === undefined)
        throw new Error(`the journal records the end of hook command ${number}, but not its start`);
      return { hooks: state.hooks.map((hook) => (hook.number === number ? { ...hook, end: { ...completion, atMs: at } } : hook)) };
    }
    case 'guests.probed':
      return { baselines: [...state.baselines, { turn: event.turn, guests: event.guests, ...omitUndefined({ served: event.served }) }] };
    case 'guest.leaving': {
      const { type, ...leaving } = event;
      const attempt = (guests[findPreviousMoveIndex(guests.length, leaving.vmid, guests)]?.attempt ?? 0) + 1;
      guests.push({ ...leaving, startedAtMs: at, attempt, end: 'under-way' });
      return {};
    }
    case 'guest.arrived':
      endGuestMoves(event.vmid, state, at, { end: 'arrived', to: event.on }, event.tookMs);
      return {};
    case 'node.done': {
      const { type, ...done } = event;
      // The note about outdated Ceph daemons stays until the `ceph.done` event replaces it. If the run ends before that event, its result
      // still shows that the daemons need a restart.
      const notes = done.hasOutdatedCeph === true ? toNoteFields([...listCauses(done), outdatedCephNote]) : {};
      state.nodesDone.push({ ...done, ...notes, atMs: at });
      removeUnfinishedSteps(state, event.machine);
      return { acceptedDown: [...state.acceptedDown, ...(done.unrecoveredGuests?.map(({ vmid }) => vmid) ?? [])] };
    }
    case 'ceph.done': {
      const index = state.nodesDone.findIndex(({ machine }) => machine === event.node);
      const turn = state.nodesDone[index];
      if (turn === undefined) throw new Error(`the journal records Ceph restarts on ${event.node} before that node has finished patching`);
      const { hasOutdatedCeph, ...rest } = turn;
      const kept = listCauses(turn).filter(({ headline }) => headline !== outdatedCephNote.headline);
      state.nodesDone[index] = {
        ...rest,
        ...toNoteFields([...kept, ...event.left.map(toRemark)]),
        atMs: at,
        restartedCephDaemons: event.restarted,
        ...(event.left.length === 0 ? {} : { hasOutdatedCeph: true }),
      };
      removeUnfinishedSteps(state, event.node);
      return {};
    }
    case 'warned': {
      const { type, takesBack, limit, ...warning } = event;
      // The last checks of a reboot may have found the obstacle.
      if (limit?.skips === 'all')
        for (const [id, known] of steps)
          if (known.step.kind === 'reboot' && showsStepHadNoEffect('check.blocked', known)) holdStepWithoutEvents(steps, id, true);
      for (const node of limit?.nodes ?? []) removeUnfinishedSteps(state, node);
      if (takesBack !== undefined)
        return { warnings: state.warnings.filter(({ subject, headline }) => subject !== event.subject || headline !== takesBack) };
      return {
        warnings: [...state.warnings, { ...warning, atMs: at }],
        ...(event.stoppedVmid === undefined ? {} : { acceptedDown: [...state.acceptedDown, event.stoppedVmid] }),
        ...(limit === undefined ? {} : { nodeLimits: [...(state.nodeLimits ?? []), limit] }),
        ...(event.stays === undefined ? {} : { temporaryChanges: state.temporaryChanges.map((change) => withPrecondition(change, event)) }),
      };
    }
    case 'run.paused': {
      const { type, ...reason } = event;
      if (event.step !== undefined && showsStepHadNoEffect(event.code, steps.get(event.step)))
        holdStepWithoutEvents(steps, event.step, true);
      const step = event.step === undefined ? undefined : steps.get(event.step);
      const followsWindowWait = event.code === 'asked' && state.phase === 'paused' && includesWindowWait(paused);
      const isStepHeld = step?.status === 'in-flight' && step.held === 'until-acting';
      return {
        phase: 'paused',
        warnings: listLastingWarnings(state),
        pauses: state.phase === 'paused' ? pauses : [...pauses, { startedAtMs: at }],
        paused: { ...reason, atMs: at, ...(isStepHeld ? { isStepHeld } : {}), ...(followsWindowWait ? { followsWindowWait } : {}) },
        pauseCodes: [...new Set([...(state.pauseCodes ?? []), event.code])],
        ...(event.code === 'node.drained' ? { drainedAtMs: at } : {}),
        ...(state.announcedReboot === undefined ? {} : { announcedReboot: undefined }),
      };
    }
    case 'pause.requested':
      return paused === undefined ? {} : { paused: { ...paused, stopsOtherRuns: true } };
    case 'work.postponed': {
      const { type, step, ...postponed } = event;
      if (step !== undefined && showsStepHadNoEffect(event.code, steps.get(step))) holdStepWithoutEvents(steps, step, true);
      return { postponed };
    }
    case 'run.finished':
      return {
        phase: 'finished',
        warnings: listLastingWarnings(state),
        pauses: closeOpenPauses(state, at),
        ...omitUndefined({ after: event.after, unhealthy: event.unhealthy, cves: event.cves }),
      };
    case 'run.abandoned':
      return {
        phase: 'abandoned',
        // A person may have cancelled the run meanwhile.
        ...((state.postponed ?? event.postponed) === undefined ? {} : { postponed: event.postponed }),
        warnings: listLastingWarnings(state),
        pauses: closeOpenPauses(state, findEndOfCancelledPauseMs(paused?.atMs ?? at, listStepStartsMs(state), at)),
        ...omitUndefined({
          refused: event.refused,
          handedOver: event.handedOver,
          unfinished: event.unfinished,
          unhealthy: event.unhealthy,
        }),
      };
    default:
      throw new Error(`unknown event ${(event satisfies never as RunEvent).type}; a later release may have written it`);
  }
}

/** Another run has judged these machines since, and its damage must not be blamed on this run's nodes. */
function setAsideOutdatedBaselines(
  state: RunState,
  patched: readonly string[],
): Pick<RunState, 'baselines' | 'outdatedBaselines' | 'patchedMeanwhile'> {
  const done = patched.filter((title) => state.nodesDone.some(({ machine }) => machine === title));
  const outdated = state.baselines.flatMap(({ guests }) => guests).filter(({ title }) => patched.includes(title));
  return {
    outdatedBaselines: [...(state.outdatedBaselines ?? []), ...outdated],
    baselines: state.baselines.map((turn) => ({ ...turn, guests: turn.guests.filter(({ title }) => !patched.includes(title)) })),
    patchedMeanwhile: [...new Set([...(state.patchedMeanwhile ?? []), ...done])],
  };
}

/** Lists the unfinished steps of a parallel group that its new plan no longer contains. */
function listReplacedStepIds({ waves, steps }: RunState, planned: PlannedStepGroup): readonly StepId[] {
  if (!parallelStepGroupIds.some((id) => id === planned.wave)) return [];
  const previous = waves.find(({ wave }) => wave === planned.wave)?.steps ?? [];
  return previous.map(({ id }) => id).filter((id) => steps.get(id)?.status !== 'done' && !planned.steps.some((step) => step.id === id));
}

/** Removes a machine's unfinished steps and returns them. */
function removeUnfinishedSteps({ steps, droppedSteps }: MutableCollections, machine: string): readonly StepState[] {
  const unfinished = [...steps.values()].filter(({ step, status }) => step.machine === machine && status !== 'done');
  for (const { step } of unfinished) steps.delete(step.id);
  droppedSteps.push(...unfinished.filter(({ status, firstAtMs }) => status === 'in-flight' || firstAtMs !== undefined));
  return unfinished;
}

function listLastingWarnings({ warnings }: RunState): RunState['warnings'] {
  return warnings.filter(({ isWait }) => isWait !== true);
}

function listStepStartsMs({ steps }: RunState): readonly number[] {
  return [...steps.values()].flatMap((stepState) => (stepState.status === 'waiting' ? [] : [stepState.startedAtMs]));
}

function closeOpenPauses({ pauses }: RunState, at: number): RunState['pauses'] {
  return pauses.map((pause) => (pause.endedAtMs === undefined ? { ...pause, endedAtMs: at } : pause));
}

function toWaitingStep(step: Step, old: StepState | undefined): StepState {
  if (old === undefined) return { status: 'waiting', step };
  const interrupted = old.status === 'in-flight' ? { interruptedAttempts: [...(old.interruptedAttempts ?? []), old.remembered] } : {};
  return { ...toStepStateBase(withFirstStartTime(old)), ...interrupted, status: 'waiting', step };
}

function withFirstStartTime<S extends StepState>(stepState: S): S {
  return stepState.status === 'waiting' || stepState.firstAtMs !== undefined
    ? stepState
    : { ...stepState, firstAtMs: stepState.startedAtMs };
}

/** The start of a guest's restart counts as that of its downtime, so the preparation is left out. */
function startGuestStepAnew(steps: Map<StepId, StepState>, id: StepId, atMs: number): void {
  const old = steps.get(id);
  if (old?.status !== 'in-flight' || old.hasActed === true || !('guest' in old.step)) return;
  steps.set(id, { ...old, startedAtMs: atMs, firstAtMs: atMs });
}

function toStepStateBase({ step, firstAtMs, interruptedAttempts }: StepState): StepStateBase {
  return { step, ...omitUndefined({ firstAtMs, interruptedAttempts }) };
}

/**
 * Marks the guest's running moves as ended.
 *
 * @param tookMs - The measured duration. It defaults to the time between the journal entries.
 */
function endGuestMoves(
  vmid: number,
  { guests, resumedAtMs = 0 }: RunState & MutableCollections,
  at: number,
  end: Partial<GuestMove>,
  tookMs?: number,
) {
  let index = findPreviousMoveIndex(guests.length, vmid, guests);
  for (let move = guests[index]; move?.end === 'under-way'; move = guests[index]) {
    const measured = resumedAtMs <= move.startedAtMs ? { tookMs: tookMs ?? at - move.startedAtMs } : {};
    guests[index] = { ...move, ...end, endedAtMs: at, ...measured };
    index = findPreviousMoveIndex(index, vmid, guests);
  }
}

function findPreviousMoveIndex(end: number, vmid: number, guests: RunState['guests']): number {
  let index = end - 1;
  while (index >= 0 && guests[index]?.vmid !== vmid) index--;
  return index;
}

function getPlannedStep(steps: RunState['steps'], id: StepId): StepState {
  const step = steps.get(id);
  if (step === undefined) throw new Error(`the journal names step ${id}, which was never planned`);
  return step;
}

function updateRunningStep(
  steps: Map<StepId, StepState>,
  id: StepId,
  update: Pick<RunningStep, 'held' | 'hasActed' | 'wasInterrupted' | 'installed' | 'wentDown'>,
): void {
  const stepState = steps.get(id);
  if (stepState?.status === 'in-flight') steps.set(id, { ...stepState, ...update });
}

/**
 * A gate can also pause a resumed run before it has looked at the interrupted step. Once a reboot has been requested, only that step's own
 * refusals show that the node is still up.
 */
function showsStepHadNoEffect(code: PauseCode, stepState: StepState | undefined): boolean {
  if (code === 'reboot.refused' || code === 'reboot.unsafe') return true;
  return getPauseCodeProperties(code).gate === true && !(stepState?.status === 'in-flight' && stepState.hasActed === true);
}

/** Concludes from another event whether a step is held back. A step that still awaits its `step.acting` event needs no such conclusion. */
function holdStepWithoutEvents(steps: Map<StepId, StepState>, id: StepId, isHeld: boolean): void {
  const stepState = steps.get(id);
  if (stepState?.status === 'in-flight' && stepState.held !== 'until-acting')
    updateRunningStep(steps, id, { held: isHeld ? 'until-resumed' : undefined });
}

/** Lists the moves that only the result of a drain or return shows. */
function listUnrecordedHaMoves(
  { step, managed = [] }: RunEventPayload<'step.done'>,
  turn: string,
  state: RunState,
  atMs: number,
): readonly HaAction[] {
  return managed.flatMap(({ on: to, ...guest }) => {
    const from = getHaLocation(state, guest.vmid, turn);
    return from === to ? [] : [{ ...guest, turn, from, to, atMs, step, ...(guest.kind === 'lxc' ? { restarted: true as const } : {}) }];
  });
}

/** Stores the final outcome in a pending "after" command, so that the command line for running it by hand passes the same one. */
function withHookOutcome(change: TemporaryChange, call: HookCall): TemporaryChange {
  const { outcome } = call;
  if (change.kind !== 'hook' || outcome === undefined || outcome === 'paused') return change;
  return getTemporaryChangeId({ ...change, call }) === getTemporaryChangeId(change)
    ? { ...change, call: { ...change.call, outcome } }
    : change;
}

function withPrecondition(change: TemporaryChange, { subject, precondition }: Extract<RunEvent, { type: 'warned' }>): TemporaryChange {
  if (!('vmid' in change) || change.title !== subject) return change;
  const { precondition: _outdated, ...rest } = change;
  return { ...rest, ...omitUndefined({ precondition }) };
}

/** The warning that a guest is still stopped ends when it runs again. A guest that never stopped may still obey its shutdown. */
function withoutStillStoppedWarnings(
  warnings: RunState['warnings'],
  { change }: Extract<RunEvent, { type: 'change.reverted' }>,
): RunState['warnings'] {
  if (change.kind !== 'guest-stopped' && change.kind !== 'ha-stopped') return warnings;
  if (isReportedAsStopping(change)) return warnings;
  return warnings.filter(({ subject, stays }) => subject !== change.title || stays === undefined);
}

function withoutChange(changes: readonly TemporaryChange[], change: TemporaryChange): readonly TemporaryChange[] {
  return changes.filter((other) => getTemporaryChangeId(other) !== getTemporaryChangeId(change));
}
