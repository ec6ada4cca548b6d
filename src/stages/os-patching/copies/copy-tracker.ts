/** Reads a guest's copies from its record and the current run, and journals what happens to them. */
import { getGuestSettings } from '../../../config/machine-settings.ts';
import { isRunOver, type RunState } from '../../../engine/journal/run-state.ts';
import { listRuns, readLatestAndUnfinishedRuns, readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { applyRunToRecord } from '../../../engine/records/apply-run.ts';
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { describeCopy, isSameCopy, type CopyCheck, type GuestCopy } from '../../../model/records/guest-copy.ts';
import { findDamagingTurn, type MachineRecord } from '../../../model/records/machine-record.ts';
import type { HealthProblem } from '../../../model/health/health.ts';
import { addCopiesOfRun, findCopyOfTurn, listUnfinishedRollbacks } from '../../../engine/records/run-copies.ts';
import type { RichText } from '../../../model/text/rich-text.ts';
import { decideCopies, type CopyFacts, type CopyVerdict } from '../../../model/copies/decide-copies.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    isPreviousJournalDamaged?: Promise<boolean>;
    otherUnfinishedRuns?: Promise<readonly RunState[]>;
  }
}

/** The record shows a damaged journal only once a later run has ended. */
async function isPreviousJournalDamaged(context: RunContext): Promise<boolean> {
  const { store } = context.runtime.ports;
  for (const run of (await listRuns(store)).filter((other) => other !== context.state().run).reverse()) {
    const stored = await readRun(store, run);
    if (!stored.readable || isRunOver(stored.state)) return !stored.readable;
  }
  return false;
}

async function readOtherUnfinishedRuns(context: RunContext): Promise<readonly RunState[]> {
  return (await readLatestAndUnfinishedRuns(context.runtime.ports.store)).flatMap((stored) =>
    stored.readable && stored.state.run !== context.state().run ? stored.state : [],
  );
}

export class CopyTracker {
  /** @param unhealthy - The result of the final health check, which is not in the journal yet. */
  static async open(title: string, context: RunContext, unhealthy: readonly HealthProblem[] = []): Promise<CopyTracker> {
    const record = (await readRecordBeforeRun(title, context)) ?? { title };
    const hasGap = record.copies !== undefined && (await (context.perRun.isPreviousJournalDamaged ??= isPreviousJournalDamaged(context)));
    const before = hasGap ? { ...record, gapAtMs: context.state().beganAtMs } : record;
    const otherRuns = record.copies === undefined ? [] : await (context.perRun.otherUnfinishedRuns ??= readOtherUnfinishedRuns(context));
    return new CopyTracker(before, context, () => applyRunToRecord(before, { ...context.state(), unhealthy }), otherRuns);
  }

  /** The record already includes the context's run, apart from the checks in its state. */
  static afterRun(record: MachineRecord, context: RunContext): CopyTracker {
    return new CopyTracker(record, context, () =>
      addCopiesOfRun({ ...record, includedTurns: { [context.state().run]: 0 } }, context.state()),
    );
  }

  readonly context: RunContext;
  readonly #before: MachineRecord;
  readonly #getRecord: () => MachineRecord;
  readonly #otherRuns: readonly RunState[];

  private constructor(before: MachineRecord, context: RunContext, getRecord: () => MachineRecord, otherRuns: readonly RunState[] = []) {
    this.#otherRuns = otherRuns;
    this.context = context;
    this.#before = before;
    this.#getRecord = getRecord;
  }

  list(): readonly GuestCopy[] {
    return this.#getRecord().copies ?? [];
  }

  /** Asks `decideCopies`, with what the run knows. */
  decide(more: Pick<CopyFacts, 'turnEnd' | 'corruptBackups' | 'isSnapshotInTheWay' | 'isPoolShort'> = {}): readonly CopyVerdict[] {
    const [{ ports, config }, state] = [this.context.runtime, this.context.state()];
    const guest = valueOrDefault(this.context.getClusterState().guests, []).find(({ vmid }) => vmid === this.#before.guest?.vmid);
    // While the guest's name is unknown, so is the setting of an entry with that name.
    const keepsSnapshot = guest !== undefined && (guest.name === '' || getGuestSettings(config, guest).snapshot === 'keep');
    const rollbacks = listUnfinishedRollbacks(this.#before.title, [state, ...this.#otherRuns]);
    const facts = { nowMs: ports.clock.now(), keepDays: config.keep_snapshot_days, keepsSnapshot, run: state.run, rollbacks };
    return decideCopies(this.#getRecord(), { ...facts, ...more });
  }

  /** Lists the snapshots that go if they are in the way. */
  listKeptSnapshots(cause: Pick<CopyFacts, 'isSnapshotInTheWay' | 'isPoolShort'> = { isSnapshotInTheWay: true }): readonly GuestCopy[] {
    return this.#listUntried(this.decide(cause).filter(({ reason }) => reason === 'in-the-way'));
  }

  /** Lists the timed copies that go. */
  listExpired(): readonly GuestCopy[] {
    return this.#listUntried(this.decide().filter(({ stays, copy }) => !stays && copy.retention !== undefined));
  }

  /** Lists the other copies that go. */
  listSurplus(corruptBackups: readonly string[] = []): readonly GuestCopy[] {
    return this.#listUntried(this.decide({ corruptBackups }).filter(({ stays, copy }) => !stays && copy.retention === undefined));
  }

  /** A run tries to delete each copy once. */
  #listUntried(verdicts: readonly CopyVerdict[]): readonly GuestCopy[] {
    return verdicts.map(({ copy }) => copy).filter((copy) => !this.#hasDeletionFailed(copy));
  }

  #hasDeletionFailed(wanted: GuestCopy): boolean {
    const { copyChecks = [] } = this.context.state();
    return copyChecks.some(
      ({ subject, copy }) => subject === this.#before.title && copy.state === 'undeletable' && isSameCopy(copy, wanted),
    );
  }

  isGuestDamaged(): boolean {
    return findDamagingTurn(this.#getRecord()) !== undefined;
  }

  /** Returns false if a journal since the copy is damaged, so that the guest may have failed unnoticed. */
  isHistoryComplete({ run, atMs }: CopyCheck): boolean {
    return run === this.context.state().run || atMs >= (this.#before.gapAtMs ?? 0);
  }

  /** Returns the copy that the journal of an ended run shows for this guest. */
  async readCopyOfRun(run: string): Promise<GuestCopy | undefined> {
    const stored = await readRun(this.context.runtime.ports.store, run);
    return stored.readable && isRunOver(stored.state) ? findCopyOfTurn(this.#before.title, stored.state) : undefined;
  }

  /** Journals a copy's state. A problem is a warning only when it begins, because the record keeps it open. */
  async record(copy: CopyCheck, state: CopyCheck['state'], trouble?: { readonly what: string; readonly remedy: RichText }): Promise<void> {
    const { run, atMs, name, backup, zfs, retention } = copy;
    const known = this.list().find((other) => isSameCopy(other, copy));
    const isNew = known?.state !== state;
    const hasGrown = zfs?.parts.length !== known?.zfs?.parts.length;
    if (!isNew && !hasGrown && state !== 'undeletable' && (retention === undefined || known.retention !== undefined)) return;
    const problem = trouble && { summary: `${describeCopy(copy)} ${trouble.what}`, nextStep: trouble.remedy };
    if (isNew && problem !== undefined) await this.warn(problem.summary, problem.nextStep);
    const check = { run, atMs, state, ...omitUndefined({ name, backup, zfs, problem, retention }) };
    await this.context.record({ type: 'copy.checked', subject: this.#before.title, copy: check });
  }

  /** Adopts a saved snapshot that the record has lost. It gets the time in its run's ID, which is in UTC. */
  async recordFoundSave(run: string, name: string): Promise<void> {
    if (await this.#isRunUnfinished(run)) return;
    const atMs = Date.parse(run.replace(/^(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d).*/, '$1-$2-$3T$4:$5Z')) || 0;
    await this.record({ run, name, atMs, state: 'kept', retention: { reason: 'saved-state' } }, 'kept');
  }

  async #isRunUnfinished(run: string): Promise<boolean> {
    const stored = await readRun(this.context.runtime.ports.store, run);
    return stored.readable && !isRunOver(stored.state);
  }

  /** The copy of a run that waits for its window reaches the record when the guest's turn ends. */
  async recordUnconfirmed(copy: CopyCheck, remedy: RichText): Promise<void> {
    if (await this.#isRunUnfinished(copy.run)) return;
    await this.record(copy, 'unconfirmed', { what: "stays, because this node's history does not show that it may be deleted", remedy });
  }

  async warn(headline: string, advice: RichText): Promise<void> {
    const { title: subject } = this.#before;
    if (this.context.state().warnings.some((warning) => warning.subject === subject && warning.headline === headline)) return;
    await this.context.record({ type: 'warned', subject, headline, advice });
  }
}
