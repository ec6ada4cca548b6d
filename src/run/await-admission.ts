/**
 * Gathers the facts for the admission gate before a new run exists, and waits for as long as the gate says so. A start that is refused here
 * leaves no run behind. Passing here allows no change yet: `plan-run.ts` asks the gate again under the cluster lock.
 */
import { admitRun, requiresApproval, type AdmissionRequest, type Trigger, type Verdict } from '../gates/admission.ts';
import type { Finding } from '../model/finding.ts';
import type { ClusterHold } from '../model/hold.ts';
import { planDigest } from '../model/plan-facts.ts';
import type { Plan } from '../model/plan.ts';
import type { Snapshot } from '../model/snapshot.ts';
import type { Store } from '../ports/store.ts';
import { readApprovedPlan } from './approval.ts';
import type { RunOptions } from './carry-out.ts';
import { readHoldFor } from './cluster-hold.ts';
import { forgetWish, wishNow } from './control.ts';
import { isPassing } from './errors-that-pass.ts';
import { wholePlan } from './every-stage.ts';
import { refreshLists } from './fresh-lists.ts';
import { clearLastStart, saveLastStart } from './last-start.ts';
import { newRunId } from './runs.ts';
import { keepPlan } from './seen-plans.ts';
import type { Site } from './site.ts';
import { windowOf } from './time-left.ts';
import { pauseMs } from './waiting.ts';

interface Observation {
  /** The id that the run gets if it begins. */
  readonly run: string;
  readonly snapshot: Snapshot;
  readonly findings: readonly Finding[];
  readonly plan?: Plan;
}

export type StartDecision =
  /** `approved` is the digest of the plan that the run begins for, if there is one. */
  | ({ readonly kind: 'begin'; readonly approved: string | undefined } & Observation)
  | ({ readonly kind: 'blocked' } & Observation)
  | { readonly kind: 'held'; readonly hold: ClusterHold }
  | { readonly kind: 'wait-cancelled' };

const pollMs = 10_000;
/** Each check costs every node a second of a core, so a long wait checks less often. */
const maxPollMs = 60_000;

export async function awaitAdmission(site: Site, options: RunOptions): Promise<StartDecision> {
  const { store, clock } = site.ports;
  const { trigger } = options;
  const startedAtMs = clock.now();
  const startMs = clock.elapsed();
  let transientMs = startMs;
  let reported: string | undefined;
  const decide = (facts: Partial<AdmissionRequest>): Verdict => {
    const nowMs = clock.elapsed();
    const wait = { elapsedMs: nowMs - startMs, sinceTransientMs: nowMs - transientMs, window: windowOf(site.config, clock.now()) };
    return admitRun({ trigger, config: site.config, wait, ...facts });
  };

  // A request to pause or cancel that is left from an earlier run is not meant for this start.
  if (trigger.kind === 'timer') await forgetWish(store);
  let seen = await observe(site, options);
  for (;;) {
    let verdict = decide({ findings: seen.findings });
    if (verdict.kind === 'undecided' && requiresApproval(trigger, site.config)) {
      seen = await observeWithPlan(site, options, seen);
      verdict = decide({ findings: seen.findings, plan: seen.plan, approval: await readApprovedPlan(store) });
    }
    if (trigger.kind === 'timer' && (await isCancelled(store, options.stop))) return giveUp(store, { kind: 'wait-cancelled' });
    if (verdict.kind === 'blocked') return { ...seen, kind: 'blocked', findings: verdict.findings };
    if (verdict.kind !== 'wait') return { ...seen, kind: 'begin', approved: getRequestedDigest(trigger, seen.plan) };

    if (verdict.isTransient) transientMs = clock.elapsed();
    const reasons = verdict.findings.map(({ what }) => what).join('; ');
    if (reasons !== reported) {
      reported = reasons;
      await saveLastStart(store, 'waiting', trigger, startedAtMs, verdict.findings);
      options.onWait?.(verdict.findings, verdict.remainingMs);
    }
    // A blocker that showed only with the plan makes the next attempt refresh all package lists again.
    const intervalMs = seen.plan === undefined ? pauseMs(clock.elapsed() - startMs, pollMs, maxPollMs) : maxPollMs;
    await sleepUnlessCancelled(site, Math.min(verdict.remainingMs, intervalMs), options.stop);
    if (await isCancelled(store, options.stop)) return giveUp(store, { kind: 'wait-cancelled' });
    const early = decide({ hold: await readHoldFor(trigger, site) });
    if (early.kind === 'held') return giveUp(store, early);
    seen = await observeAgain(site, options, seen);
  }
}

function getRequestedDigest(trigger: Trigger, plan: Plan | undefined): string | undefined {
  if (trigger.kind === 'operator') return trigger.plan;
  return plan === undefined ? undefined : planDigest(plan);
}

async function observe(site: Site, { only }: RunOptions): Promise<Observation> {
  const { store, clock, random } = site.ports;
  const snapshot = await site.stages.nodes.look(site);
  const names = new Set(await store.list('runs'));
  const run = newRunId(clock, random, (name) => names.has(name));
  return { run, snapshot, findings: site.stages.nodes.check(snapshot, site.config, { run, only }) };
}

/** A node that is busy with a backup may fail to answer once. The previous findings then stand, and they still block. */
async function observeAgain(site: Site, options: RunOptions, previous: Observation): Promise<Observation> {
  try {
    return await observe(site, options);
  } catch (error) {
    if (!isPassing(error)) throw error;
    return previous;
  }
}

/** The plan is kept, so that an operator can approve it by the digest that a refusal names. */
async function observeWithPlan(site: Site, { only }: RunOptions, { run, snapshot: stale }: Observation): Promise<Observation> {
  const refreshFailures = await refreshLists(site, stale, only, () => undefined);
  const snapshot = await site.stages.nodes.look(site);
  const findings = [...site.stages.nodes.check(snapshot, site.config, { run, only, refreshed: true }), ...refreshFailures];
  const plan = await wholePlan(site, snapshot, only);
  await keepPlan(site.ports.store, plan, only.length === 0 && site.onlyStages === undefined ? findings : undefined);
  return { run, snapshot, findings, plan };
}

async function sleepUnlessCancelled({ ports: { store, clock } }: Site, ms: number, stop: AbortSignal): Promise<void> {
  const untilMs = clock.elapsed() + ms;
  while (clock.elapsed() < untilMs && !(await isCancelled(store, stop)))
    await clock.sleep(Math.min(pollMs, untilMs - clock.elapsed()), stop);
}

/** Without a run there is nothing to pause, so a request to pause ends the start as well. */
async function isCancelled(store: Store, stop: AbortSignal): Promise<boolean> {
  return stop.aborted || (await wishNow(store)) !== 'nothing';
}

async function giveUp(store: Store, decision: StartDecision): Promise<StartDecision> {
  await forgetWish(store);
  await clearLastStart(store);
  return decision;
}
