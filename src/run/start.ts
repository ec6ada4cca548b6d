/** One run from its beginning, or from where it is: whether it may start, under which locks, and what the journal says first. */
import { isDeepStrictEqual } from 'node:util';
import { lockHolderQuery } from '../clients/cluster-lock.ts';
import { attempt } from '../clients/query.ts';
import { changedSettings } from '../config/show.ts';
import { admitRun } from '../gates/admission.ts';
import { defined } from '../model/defined.ts';
import type { Finding } from '../model/finding.ts';
import { Pause, type PauseReason } from '../model/pause.ts';
import { stepWord } from '../model/step.ts';
import { bootIdOf, type Snapshot } from '../model/snapshot.ts';
import type { Store } from '../ports/store.ts';
import { awaitAdmission } from './await-admission.ts';
import { carryOut, type RunOptions, type Outcome } from './carry-out.ts';
import { readHoldFor } from './cluster-hold.ts';
import { cancellingNow, forgetWish, wishNow } from './control.ts';
import { Journal, JournalDamaged } from './journal.ts';
import { clearLastStart, saveLastStart } from './last-start.ts';
import { holderText, takeLock, type ClusterLock, type TakenLock } from './lock.ts';
import { dropUsedApproval } from './plan-run.ts';
import { dropStaleMarker, findUnfinished, forgetOldRuns, markUnfinished, unmarkUnfinished } from './runs.ts';
import { briefOnceStopped } from './silence.ts';
import { onlyStages, rebootOnly, type Site, type Stages } from './site.ts';
import type { RunState, StepState } from './state.ts';
import { handlerOf, minutesMs } from './step-limits.ts';
import { untilReady } from './waiting.ts';

/**
 * Starts a run, or resumes the unfinished one.
 * @returns how it ended; after `paused` the journal says at which step and why
 * @throws JournalDamaged, StoreFull, or a bug; the journal is right then too
 */
export async function startOrResume(given: Site, options: RunOptions): Promise<Outcome> {
  const { ports } = given;
  const site: Site = { ...given, ports: { ...ports, shell: briefOnceStopped(ports.shell, options.stop, ports.clock) } };
  const local = await site.ports.store.lock('run');
  if (local === 'busy') return { kind: 'busy', holder: 'another proxroll on this node' };
  try {
    const startedAtMs = ports.clock.now();
    const outcome = await startOrResumeLocked(site, options);
    if (outcome.kind === 'blocked' || outcome.kind === 'busy') {
      const findings = outcome.kind === 'blocked' ? outcome.findings : [createBusyFinding(outcome.holder)];
      await saveLastStart(ports.store, 'refused', options.trigger, startedAtMs, findings);
    }
    return outcome;
  } finally {
    await local.release();
  }
}

async function startOrResumeLocked(site: Site, options: RunOptions): Promise<Outcome> {
  const { store } = site.ports;
  const { trigger } = options;
  const hold = await readHoldFor(trigger, site);
  const unfinished = await findUnfinished(store);
  const run = unfinished === undefined ? undefined : { ...unfinished, cancelling: await cancellingNow(store) };
  const verdict = admitRun({ trigger, config: site.config, hold, run });
  if (verdict.kind === 'held') return verdict;
  if (verdict.kind === 'needs-operator' && unfinished !== undefined) return { kind: 'needs-operator', state: unfinished };
  if (unfinished !== undefined && (await isCancelled(store, unfinished))) return resume(site, options, unfinished, true);
  const ended = await dropStaleMarker(store);
  if (ended !== undefined) return { kind: ended.phase === 'paused' ? 'paused' : 'finished', state: ended };
  return unfinished === undefined ? beginRun(site, options) : resume(asItBegan(site, unfinished), options, unfinished, false);
}

function createBusyFinding(holder: string): Finding {
  const next = 'wait for the end of that run, then start again';
  return { check: 'lock', severity: 'blocker', subject: 'cluster', what: `${holder} holds the cluster`, seen: '', next };
}

/** After `stop` an interrupted run ends its step first. */
async function isCancelled(store: Store, { phase }: RunState): Promise<boolean> {
  const wish = await wishNow(store);
  return wish === 'cancel' || (wish === 'stop' && phase === 'paused');
}

/** What a person asked for at the beginning holds for the whole run, whatever this process was started with. */
function asItBegan(site: Site, { rebootOnly: reboots, stages }: RunState): Site {
  const rounds = reboots === 'all' ? rebootOnly(site) : site;
  return stages === undefined || site.onlyStages !== undefined ? rounds : onlyStages(rounds, stages);
}

async function beginRun(site: Site, options: RunOptions): Promise<Outcome> {
  const { store, clock, shell } = site.ports;
  const decision = await awaitAdmission(site, options);
  if (decision.kind === 'held' || decision.kind === 'wait-cancelled') return decision;
  const { run, snapshot: first, findings } = decision;
  if (decision.kind === 'blocked') {
    // Another node may have started a run meanwhile: then its work causes these findings, and it is the one to name.
    const wasFree = first.lock.known && first.lock.value === 'free';
    const rival = await attempt({ shell, host: { name: first.ownNode, own: true } }, lockHolderQuery);
    if (wasFree && rival.known && rival.value !== 'free') return { kind: 'busy', holder: holderText(rival.value) };
  }
  options.onFindings(findings, first);
  if (decision.kind === 'blocked') return { kind: 'blocked', findings };
  const taken = await lockOrFindings(site, options.stop, first, run);
  if (taken.kind === 'blocked') options.onFindings(taken.findings, first);
  if (taken.kind !== 'taken') return taken;
  return underLock(taken.lock, async () => {
    const began = {
      type: 'run.began' as const,
      run,
      node: first.ownNode,
      bootId: bootIdOf(first, first.ownNode),
      version: site.version,
      cluster: first.membership.kind === 'cluster' ? first.membership.name : first.ownNode,
      only: options.only,
      ...defined({ stages: site.onlyStages, approved: decision.approved, by: options.by }),
      ...(options.trigger.kind === 'timer' ? { trigger: 'timer' as const } : {}),
      ...(site.config.upgrade === 'none' ? { rebootOnly: site.config.reboot === 'always' ? ('all' as const) : ('due' as const) } : {}),
      findings,
      settings: changedSettings(site.config),
    };
    const journal = await Journal.begin(store, clock, began);
    journal.listen(options.onEvent);
    options.onEvent({ v: 1, seq: 0, at: clock.now(), event: began }, journal.state);
    await forgetWish(store);
    await markUnfinished(store, run);
    await clearLastStart(store);
    await forgetOldRuns(store, { keep: site.config.keep_runs, beforeMs: clock.now() - site.config.keep_days * 86_400_000 });
    return carryOut(site, options, journal, first, taken.lock, 'beginning');
  });
}

/** The journal is opened before the cluster is locked, so that it can tell of the waiting; the lock on the state folder protects it. */
async function resume(site: Site, options: RunOptions, unfinished: RunState, toCancel: boolean): Promise<Outcome> {
  const { store, clock } = site.ports;
  const journal = await Journal.open(store, clock, unfinished.run);
  if (!toCancel) demandKnownSteps(journal, site.stages);
  journal.listen(options.onEvent);
  await dropUsedApproval(site, unfinished, options.trigger);
  // A person who resumes a paused run takes back `pause`. An interrupted run has not read yet what it was asked for.
  if (unfinished.phase === 'paused' && !toCancel) await forgetWish(store);
  let ready: { readonly first: Snapshot; readonly taken: TakenLock };
  try {
    ready = await readyAgain(site, options.stop, journal, toCancel ? 'proxroll cancel' : 'proxroll resume');
  } catch (error) {
    if (!(error instanceof Pause)) throw error;
    await journal.record({ type: 'run.paused', code: error.code, ...error.reason });
    if (toCancel) await forgetWish(store);
    await unmarkUnfinished(store);
    return { kind: 'paused', state: journal.state };
  }
  const { first, taken } = ready;
  if (taken.kind === 'busy') return taken;
  return underLock(taken.lock, async () => {
    await markUnfinished(store, unfinished.run);
    await clearLastStart(store);
    if (toCancel) return carryOut(site, options, journal, first, taken.lock, 'cancelled');
    const settings = changedSettings(site.config);
    await journal.record({
      type: 'run.resumed',
      node: first.ownNode,
      bootId: bootIdOf(first, first.ownNode),
      version: site.version,
      ...(isDeepStrictEqual(settings, unfinished.settings) ? {} : { settings }),
      ...(unfinished.phase === 'paused' ? defined({ by: options.by }) : {}),
    });
    return carryOut(site, options, journal, first, taken.lock, isFreshFromPause(unfinished) ? 'pause' : 'middle');
  });
}

const preparing = new Set(['refresh', 'fetch', 'balancer-off']);

/** Also if a process was killed when it had done nothing but preparations since the pause: the next one plans anew. */
function isFreshFromPause({ phase, pauses, steps }: RunState): boolean {
  if (phase === 'paused') return true;
  const resumedAtMs = pauses.at(-1)?.endedAtMs;
  if (resumedAtMs === undefined) return false;
  const lastAtMs = (known: StepState) => (known.status === 'done' ? known.endedAtMs : known.status === 'in-flight' ? known.startedAtMs : 0);
  return ![...steps.values()].some((known) => !preparing.has(stepWord(known.step.kind)) && lastAtMs(known) >= resumedAtMs);
}

/**
 * Releases the lock, except before the reboot of the own node: no other run may start until it is back. Nor after an error: what was ordered last may
 * still happen, such as a reboot whose answer was lost. Then the lock expires by itself.
 */
async function underLock(lock: ClusterLock, work: () => Promise<Outcome>): Promise<Outcome> {
  const outcome = await work();
  if (outcome.kind !== 'leaving') await lock.release();
  return outcome;
}

/** A later release may have planned steps that this one does not know. @throws JournalDamaged */
function demandKnownSteps({ state }: Journal, stages: Stages): void {
  const strange = [...state.steps.values()].find(({ step }) => handlerOf(step, stages) === undefined);
  if (strange === undefined) return;
  throw new JournalDamaged(
    state.run,
    `it plans ${strange.step.id}, and this proxroll knows no step ${strange.step.kind}; resume it with release ${state.version}, or cancel it there`,
    state,
  );
}

/** For a new run, after a look that found quorum. @returns the lock, or why nothing is started */
async function lockOrFindings(
  site: Site,
  stop: AbortSignal,
  first: Snapshot,
  run: string,
): Promise<TakenLock | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }> {
  try {
    const next = 'pvecm status; when the cluster has quorum, start again';
    return await takeLock(site, first, run, { patienceMs: 60_000, stop, next, told: () => Promise.resolve() });
  } catch (error) {
    if (!(error instanceof Pause)) throw error;
    return { kind: 'blocked', findings: [{ check: 'quorum', severity: 'blocker', subject: 'cluster', ...error.reason }] };
  }
}

/** For a run that is resumed: waits as long as a node may take to come back, and says so in the journal. @throws Pause after that time */
async function readyAgain(
  site: Site,
  stop: AbortSignal,
  journal: Journal,
  again: 'proxroll resume' | 'proxroll cancel',
): Promise<{ readonly first: Snapshot; readonly taken: TakenLock }> {
  const { deadlines } = site.config;
  const { node, run } = journal.state;
  const wait = {
    clock: site.ports.clock,
    patienceMs: minutesMs(deadlines.reboot + deadlines.rejoin),
    stop,
    told: ({ what, seen, next }: PauseReason) =>
      journal.record({ type: 'warned', subject: node, what: `the run waits: ${what} (${seen})`, next }),
  };
  const what = `${node} cannot read the state of the cluster`;
  const first = await untilReady({ ...wait, what, next: `on ${node}: systemctl status pve-cluster; then: ${again}` }, () =>
    site.stages.nodes.look(site),
  );
  const next = `pvecm status; bring the missing nodes back, then: ${again}`;
  return { first, taken: await takeLock(site, first, run, { ...wait, next }) };
}
