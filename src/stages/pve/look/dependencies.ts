/** Reads what depends on a machine at this moment, for the disruption gate. */
import { attempt } from '../../../clients/query.ts';
import { quorumQuery } from '../../../clients/quorum.ts';
import { identifyGuest, listServedStorages, listStorageConsumers, type MachineIdentity } from '../../../gates/dependencies.ts';
import { assessDisruption, type Dependency, type DisruptionVerdict } from '../../../gates/disruption.ts';
import { defined } from '../../../model/defined.ts';
import { guestTitle, type GuestFacts } from '../../../model/guest.ts';
import { known, mapReading, type Reading } from '../../../model/reading.ts';
import type { Snapshot } from '../../../model/snapshot.ts';
import { startsAnew, wayFor } from '../../../model/way.ts';
import { at, type Context } from '../../../run/context.ts';
import { tripsOf } from '../../../run/state.ts';
import { serverTasksIn } from './backup-servers.ts';
import { isUp } from './guest-now.ts';
import { siteNow } from './site-now.ts';

type Dependencies = readonly Reading<Dependency>[];

/**
 * Reads which running guests have their disks on these machines. It costs nothing if the machines serve no storage.
 *
 * @param fresh the state of the cluster, if the caller has just read it
 * @throws Unseen, CommandFailed, Unparsable, ShellFailure
 */
export async function readStorageDependencies(
  machines: readonly MachineIdentity[],
  context: Context,
  fresh?: Snapshot,
): Promise<Dependencies> {
  if (machines.every((machine) => listServedStorages(machine, context.seen()).length === 0)) return [];
  const cluster = fresh ?? (await siteNow(context)).snapshot;
  const consumers: string[] = [];
  for (const guest of new Set(machines.flatMap((machine) => listStorageConsumers(machine, cluster)))) {
    if (wayFor(guest, cluster, context.site.config) === 'leave') continue;
    // The broadcast state is up to ten seconds old, so a guest that this run has stopped may still be listed as running.
    if (!wasStoppedByRun(guest, context) || (await isUp(guest, context))) consumers.push(guestTitle(guest));
  }
  return [known({ kind: 'storage', consumers })];
}

function wasStoppedByRun({ vmid }: GuestFacts, context: Context): boolean {
  const state = context.state();
  return tripsOf(state, vmid).length > 0 || state.loans.some((loan) => 'vmid' in loan && loan.vmid === vmid);
}

/** Counts the votes that remain without the quorum device. Each node is asked, because corosync notices a lost node late. */
export async function readQuorumDependency(context: Context): Promise<Reading<Dependency>> {
  const answers = await Promise.all(
    context.seen().nodes.map(async ({ name, votes }) => ({ votes, quorum: await attempt(at(context, name), quorumQuery) })),
  );
  const quorate = answers.flatMap(({ votes, quorum }) => (quorum.known && quorum.value.quorate ? [{ votes, ...quorum.value }] : []));
  const requiredVotes = quorate.length === 0 ? undefined : Math.max(...quorate.map(({ threshold }) => threshold));
  return known({ kind: 'quorum', remainingVotes: quorate.reduce((sum, { votes }) => sum + votes, 0), ...defined({ requiredVotes }) });
}

/** Asks the disruption gate whether a node's turn may shut this guest down or restart it elsewhere. */
export async function assessGuestRestart(guest: GuestFacts, cluster: Snapshot, context: Context): Promise<DisruptionVerdict> {
  if (!startsAnew(wayFor(guest, cluster, context.site.config), guest.kind)) return { kind: 'proceed' };
  const { serverTasks } = await serverTasksIn(guest, cluster, context.site);
  const backups = serverTasks === undefined ? [] : [serverTasks];
  return assessDisruption([
    ...backups.map((tasks) => mapReading(tasks, ({ length }): Dependency => ({ kind: 'backup-server', runningTasks: length }))),
    ...(await readStorageDependencies([identifyGuest(guest)], context, cluster)),
  ]);
}
