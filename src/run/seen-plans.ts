/** Plans that were shown to a person, by their digest, below `plans` in the state folder: an approved plan is compared with the one of its run. */
import type { Finding } from '../model/finding.ts';
import { describeDifferences, planDigest } from '../model/plan-facts.ts';
import type { Plan } from '../model/plan.ts';
import type { Store } from '../ports/store.ts';
import { requestWords, type Request } from './request.ts';

const kept = 50;

const pathOf = (name: string) => `plans/${name}`;

/**
 * Durable when it resolves.
 * @param findings what was found with it, if it is a plan of everything and not only of some machines
 * @returns the digest of the plan
 */
export async function keepPlan(store: Store, plan: Plan, findings?: readonly Finding[]): Promise<string> {
  const digest = planDigest(plan);
  const names = await store.list('plans');
  // The time comes first, so that the oldest are first in the list.
  const name = `${String(plan.takenAtMs).padStart(14, '0')}-${digest}.json`;
  const same = names.filter((other) => other.endsWith(`-${digest}.json`));
  await store.write(pathOf(name), `${JSON.stringify({ ...plan, findings })}\n`);
  const old = names.filter((other) => !same.includes(other)).slice(0, Math.max(0, names.length - same.length + 1 - kept));
  for (const other of [...same, ...old]) if (other !== name) await store.remove(pathOf(other));
  return digest;
}

/** @returns the plan with this digest, if it was shown on this node and is still kept */
export async function keptPlan(store: Store, digest: string): Promise<Plan | undefined> {
  const name = (await store.list('plans')).filter((other) => other.endsWith(`-${digest}.json`)).at(-1);
  return name === undefined ? undefined : (await readPlan(store, name))?.plan;
}

export interface SeenPlan {
  /** `takenAtMs` says when it was made. */
  readonly plan: Plan;
  readonly findings: readonly Finding[];
}

/** @param beforeMs made before that @returns the newest plan of everything, whoever asked for it */
export async function newestPlan(store: Store, beforeMs = Infinity): Promise<SeenPlan | undefined> {
  for (const name of [...(await store.list('plans'))].reverse()) {
    if (Number(name.split('-')[0]) >= beforeMs) continue;
    const { plan, findings } = (await readPlan(store, name)) ?? {};
    if (plan !== undefined && findings !== undefined) return { plan, findings };
  }
  return undefined;
}

async function readPlan(store: Store, name: string): Promise<{ readonly plan: Plan; readonly findings?: readonly Finding[] } | undefined> {
  const text = await store.read(pathOf(name));
  if (text === undefined) return undefined;
  const { findings, ...plan } = JSON.parse(text) as Plan & { readonly findings?: readonly Finding[] };
  return findings === undefined ? { plan } : { plan, findings };
}

export function commandFor(command: 'plan' | 'run', asked: Request): string {
  return ['proxroll', command, ...requestWords(asked)].join(' ');
}

/** @returns the differences in one line, or that the approved plan is not kept any more */
export async function differenceText(store: Store, approved: string, plan: Plan): Promise<string> {
  return describeDifferences(approved, await keptPlan(store, approved), plan);
}
