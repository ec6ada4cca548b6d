/** Plans that were shown to a person, by their digest, below `plans` in the state folder: an approved plan is compared with the one of its run. */
import type { Finding } from '../../model/run/finding.ts';
import { describePlanDifferences, computePlanDigest } from '../../model/plan/plan-facts.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { StateStore } from '../../ports/store.ts';
import { toRunArguments, type RunRequest } from '../lifecycle/run-request.ts';

const maxSavedPlans = 50;

const getPlanPath = (name: string) => `plans/${name}`;

/**
 * Durable when it resolves.
 * @param findings what was found with it, if it is a plan of everything and not only of some machines
 * @returns the digest of the plan
 */
export async function savePlanByDigest(store: StateStore, plan: Plan, findings?: readonly Finding[]): Promise<string> {
  const digest = computePlanDigest(plan);
  const names = await store.list('plans');
  // The time comes first, so that the oldest are first in the list.
  const name = `${String(plan.takenAtMs).padStart(14, '0')}-${digest}.json`;
  const same = names.filter((other) => other.endsWith(`-${digest}.json`));
  await store.write(getPlanPath(name), `${JSON.stringify({ ...plan, findings })}\n`);
  const old = names.filter((other) => !same.includes(other)).slice(0, Math.max(0, names.length - same.length + 1 - maxSavedPlans));
  for (const other of [...same, ...old]) if (other !== name) await store.remove(getPlanPath(other));
  return digest;
}

/** @returns the plan with this digest, if it was shown on this node and is still kept */
export async function findPlanByDigest(store: StateStore, digest: string): Promise<Plan | undefined> {
  const newestFirst = [...(await store.list('plans'))].reverse();
  const named = newestFirst.find((name) => name.endsWith(`-${digest}.json`));
  if (named !== undefined) return (await readPlan(store, named))?.plan;
  // A plan that was saved by 0.3.0 or earlier has that release's digest in its file name.
  for (const name of newestFirst) {
    const plan = (await readPlan(store, name))?.plan;
    if (plan !== undefined && computePlanDigest(plan) === digest) return plan;
  }
  return undefined;
}

export interface SavedPlan {
  /** `takenAtMs` says when it was made. */
  readonly plan: Plan;
  readonly findings: readonly Finding[];
}

/** @param beforeMs made before that @returns the newest plan of everything, whoever asked for it */
export async function readNewestFullPlan(store: StateStore, beforeMs = Infinity): Promise<SavedPlan | undefined> {
  for (const name of [...(await store.list('plans'))].reverse()) {
    if (Number(name.split('-')[0]) >= beforeMs) continue;
    const { plan, findings } = (await readPlan(store, name)) ?? {};
    if (plan !== undefined && findings !== undefined) return { plan, findings };
  }
  return undefined;
}

async function readPlan(
  store: StateStore,
  name: string,
): Promise<{ readonly plan: Plan; readonly findings?: readonly Finding[] } | undefined> {
  const text = await store.read(getPlanPath(name));
  if (text === undefined) return undefined;
  const { findings, ...plan } = JSON.parse(text) as Plan & { readonly findings?: readonly Finding[] };
  return findings === undefined ? { plan } : { plan, findings };
}

export function formatProxrollCommand(command: 'plan' | 'run', asked: RunRequest): string {
  return ['proxroll', command, ...toRunArguments(asked)].join(' ');
}

/** @returns the differences in one line, or that the approved plan is not kept any more */
export async function describeChangesSinceApproval(store: StateStore, approved: string, plan: Plan): Promise<string> {
  return describePlanDifferences(approved, await findPlanByDigest(store, approved), plan);
}
