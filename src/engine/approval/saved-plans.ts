/**
 * Saves every plan that was shown to a user in the `plans` directory, so that an approved plan can later be compared with the current one.
 */
import { posixQuoteAll } from '../../model/text/posix-quote.ts';
import type { Finding } from '../../model/run/finding.ts';
import { describePlanDifferences, computePlanDigest } from '../../model/plan/plan-digest.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { StateStore } from '../../ports/store.ts';
import { findCounterAheadOfClock, getPlanCounter } from '../stored-runs/counter.ts';
import { buildRunCliArguments, type RunRequest } from '../service-options/run-request.ts';
import { listApprovedDigests } from './approval-file.ts';
import { restoreCommands, addCommandRanges } from '../../model/text/command-ranges.ts';
import { cmd, type RichText } from '../../model/text/rich-text.ts';

const maxSavedPlans = 50;

const getPlanPath = (name: string) => `plans/${name}`;

/** Returns the file names, oldest first. */
async function listPlans(store: StateStore): Promise<string[]> {
  return [...(await store.list('plans'))].sort((a, b) => getPlanCounter(a) - getPlanCounter(b));
}

/**
 * Saves a plan and deletes the oldest ones beyond the limit.
 *
 * @param findings - The check results. Pass them only if the plan covers all machines, or all those of its schedule.
 * @returns The digest of the plan.
 */
export async function savePlanByDigest(store: StateStore, plan: Plan, findings?: readonly Finding[]): Promise<string> {
  const digest = computePlanDigest(plan);
  const names = await listPlans(store);
  const duplicates = names.filter((other) => other.endsWith(`-${digest}.json`));
  // Only full plans are saved with findings, and the web UI shows the newest of them. A partial or trial plan must therefore not replace a
  // saved full plan that has the same digest.
  if (findings === undefined) for (const other of duplicates) if ((await readPlan(store, other))?.findings !== undefined) return digest;
  const others = names.filter((other) => !duplicates.includes(other));
  const counter = (await findCounterAheadOfClock(store, others, plan.takenAtMs)) ?? plan.takenAtMs;
  const name = `${String(counter).padStart(14, '0')}-${digest}.json`;
  await store.write(getPlanPath(name), `${JSON.stringify(addCommandRanges({ ...plan, findings }))}\n`);
  const oldest = others.slice(0, Math.max(0, others.length + 1 - maxSavedPlans));
  // The plans of a nightly schedule must not push out the plan that is approved for a monthly one.
  const approved = oldest.length === 0 ? [] : await listApprovedDigests(store);
  const expired = oldest.filter((other) => !approved.some((kept) => other.endsWith(`-${kept}.json`)));
  for (const other of [...duplicates, ...expired]) if (other !== name) await store.remove(getPlanPath(other));
  return digest;
}

/** Returns the plan with this digest if it was shown on this node and has not been deleted since. */
export async function findPlanByDigest(store: StateStore, digest: string): Promise<Plan | undefined> {
  const name = (await listPlans(store)).reverse().find((one) => one.endsWith(`-${digest}.json`));
  return name === undefined ? undefined : (await readPlan(store, name))?.plan;
}

export interface SavedPlan {
  readonly plan: Plan;
  readonly findings: readonly Finding[];
  /** Orders the plan among the other plans and the runs. */
  readonly counter: number;
}

/**
 * Returns the newest plan that covers all machines, or all those of a named schedule.
 *
 * @param beforeCounter - Only plans with a lower counter are considered.
 */
export async function readNewestFullPlan(store: StateStore, beforeCounter = Infinity, schedule?: string): Promise<SavedPlan | undefined> {
  for (const name of (await listPlans(store)).reverse()) {
    const counter = getPlanCounter(name);
    if (counter >= beforeCounter) continue;
    const { plan, findings } = (await readPlan(store, name)) ?? {};
    if (plan !== undefined && findings !== undefined && plan.schedule?.name === schedule) return { plan, findings, counter };
  }
  return undefined;
}

async function readPlan(
  store: StateStore,
  name: string,
): Promise<{ readonly plan: Plan; readonly findings?: readonly Finding[] } | undefined> {
  const text = await store.read(getPlanPath(name));
  if (text === undefined) return undefined;
  const { findings, ...plan } = restoreCommands(JSON.parse(text)) as Plan & { readonly findings?: readonly Finding[] };
  return findings === undefined ? { plan } : { plan, findings };
}

export function formatProxrollCommand(command: 'plan' | 'run', request: RunRequest): RichText {
  return cmd`proxroll ${posixQuoteAll([command, ...buildRunCliArguments(request)])}`;
}

/** Describes in one line how the plan differs from the approved one, or says that the approved plan is no longer saved. */
export async function describeChangesSinceApproval(store: StateStore, approved: string, plan: Plan): Promise<string> {
  return describePlanDifferences(approved, await findPlanByDigest(store, approved), plan);
}
