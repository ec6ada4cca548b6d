/**
 * What Proxmox VE itself has against moving guests. Each is asked once in a drain, ahead of its turn and beside other looks, because the question
 * costs a second. Where it says nothing, our own reading and the migration itself decide.
 */
import { CommandFailedError, UnparsableOutputError } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { needsTargetNode, isHaManagedGuest, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { createPerRunState } from '../../../engine/per-run-state.ts';
import { listMigrationObjections, type MigrationPreconditions } from '../placement/preconditions.ts';
import {
  supportsMigrationPreconditions,
  migrationPreconditionsQuery,
  type MigrationPreconditionsResult,
} from '../clients/migration-preconditions.ts';

export interface MigrationPreconditionCache {
  readonly context: RunContext;
  /** By vmid; `nothing` for a guest that could not be asked about. */
  readonly said: Map<number, MigrationPreconditions | 'nothing'>;
}

/** Answers for the next drain, asked before it begins, under its node; `atMs` is on the clock's `elapsed`. */
const getPrefetchedCaches = createPerRunState(
  () => new Map<string, { readonly atMs: number; readonly opinions: MigrationPreconditionCache }>(),
);
/** A drain may take hours with its own answers; those from before it are from the minutes in which another node came back. */
const prefetchMaxAgeMs = 10 * 60_000;

export function hasPrefetchedPreconditions(node: string, context: RunContext): boolean {
  const before = getPrefetchedCaches(context).get(node);
  return before !== undefined && context.runtime.ports.clock.elapsed() - before.atMs < prefetchMaxAgeMs;
}

/** @returns where to put the answers about guests of this node */
export function createPreconditionCache(node: string, context: RunContext): MigrationPreconditionCache {
  const opinions: MigrationPreconditionCache = { context, said: new Map() };
  getPrefetchedCaches(context).clear();
  getPrefetchedCaches(context).set(node, { atMs: context.runtime.ports.clock.elapsed(), opinions });
  return opinions;
}

/** For the drain of this node, once only: one that begins again asks anew. */
export function takePreconditionCache(node: string, context: RunContext): MigrationPreconditionCache {
  const before = hasPrefetchedPreconditions(node, context) ? getPrefetchedCaches(context).get(node) : undefined;
  getPrefetchedCaches(context).clear();
  return before?.opinions ?? { context, said: new Map() };
}

/** Asks side by side about guests that were not asked about before. Where there is no answer now, it is asked again when the turn of the guest comes. */
export async function prefetchMigrationPreconditions(
  guests: readonly GuestFacts[],
  snapshot: ClusterState,
  opinions: MigrationPreconditionCache,
): Promise<void> {
  await Promise.all(
    guests.map(async (guest) => {
      try {
        await getPreconditions(guest, snapshot, opinions);
      } catch (error) {
        if (!isTransientError(error)) throw error;
      }
    }),
  );
}

/**
 * @returns the reasons against each node, or `not-now`: the guest is locked or somewhere else, which the next look shows
 * @throws ShellError when its node does not answer
 */
export async function getMigrationBlockersByNode(
  guest: GuestFacts,
  snapshot: ClusterState,
  opinions: MigrationPreconditionCache,
): Promise<Readonly<Record<string, readonly string[]>> | 'not-now'> {
  const said = await getPreconditions(guest, snapshot, opinions);
  if (said === 'not-now') return said;
  if (said === 'nothing') return {};
  const { config } = opinions.context.runtime;
  const { everywhere, byNode } = listMigrationObjections(
    guest,
    chooseEvacuationMethod(guest, snapshot, config),
    said,
    snapshot,
    config.limits,
  );
  const others = snapshot.nodes.map(({ name }) => name).filter((name) => name !== guest.node);
  return Object.fromEntries(
    others.flatMap((name) => {
      const why = [...everywhere, ...(byNode[name] ?? [])];
      return why.length === 0 ? [] : [[name, [`Proxmox VE refuses it: ${why.join('; ')}`]] as const];
    }),
  );
}

async function getPreconditions(
  guest: GuestFacts,
  snapshot: ClusterState,
  { said: known, context }: MigrationPreconditionCache,
): Promise<MigrationPreconditions | 'nothing' | 'not-now'> {
  const before = known.get(guest.vmid);
  if (before !== undefined) return before;
  if (isHaManagedGuest(guest, snapshot) || !needsTargetNode(chooseEvacuationMethod(guest, snapshot, context.runtime.config)))
    return 'nothing';
  const said = supportsPreconditionQuery(guest, snapshot) ? await queryPreconditions(guest, context) : 'nothing';
  if (said === 'nothing') known.set(guest.vmid, said);
  else if (said.kind === 'said') known.set(guest.vmid, said.preconditions);
  return known.get(guest.vmid) ?? 'not-now';
}

function supportsPreconditionQuery(guest: GuestFacts, snapshot: ClusterState): boolean {
  const host = snapshot.nodes.find(({ name }) => name === guest.node)?.host;
  return host?.answered === true && host.facts.versions.known && supportsMigrationPreconditions(guest.kind, host.facts.versions.value);
}

async function queryPreconditions(guest: GuestFacts, context: RunContext): Promise<MigrationPreconditionsResult | 'nothing'> {
  try {
    return await runQuery(getHostShell(context, guest.node), migrationPreconditionsQuery(guest.node, guest.kind, guest.vmid));
  } catch (error) {
    if (!(error instanceof CommandFailedError) && !(error instanceof UnparsableOutputError)) throw error;
    await context.record({
      type: 'warned',
      subject: formatGuestTitle(guest),
      what: `Proxmox VE does not say what is against moving it: ${error.message}`,
      next: 'nothing; its config and the migration itself decide',
    });
    return 'nothing';
  }
}
