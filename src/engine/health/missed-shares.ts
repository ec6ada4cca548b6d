/**
 * Mounts the shares that a machine has missed at its start, after any restart. Only an entry of its own fstab that was mounted before
 * qualifies. Another restart is no remedy, because it may miss the share again.
 */
import { runCommandOrThrow, type HostShell } from '../../clients/core/command.ts';
import { runQueries } from '../../clients/core/query.ts';
import { activeMountsAndSharesQuery, fstabMountsAndSharesQuery, mountFromFstabCommand } from '../../clients/linux/share-mounts.ts';
import { hasBootedQuery } from '../../clients/linux/systemd/systemd.ts';
import { shareServerStartupS } from '../../gates/disruption/file-servers.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import type { RunContext } from '../context/run-context.ts';
import { catchTransientError, UnreadableStateError, unwrapQueryResultOrThrow } from '../errors/transient-errors.ts';
import type { RunState } from '../journal/run-state.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';

export interface ShareClient {
  readonly title: string;
  /** The mount points of the shares that were mounted before the restart. */
  readonly shares: readonly string[];
  /** True if it must first report the end of its boot, which may still mount them. */
  readonly awaitsBoot?: boolean;
  /** True if another guest serves one of them, so that a start order can help. */
  readonly hasGuestServer?: boolean;
  readonly connect: () => Promise<HostShell>;
}

/**
 * A share that is still missing afterwards is reported by the comparison with the machine's baseline.
 *
 * @param turn - The node or machine whose update has restarted the clients.
 */
export async function mountMissedShares(turn: string, all: readonly ShareClient[], context: RunContext): Promise<void> {
  const clients = new Set(all.filter(({ shares }) => shares.length > 0));
  if (clients.size === 0) return;
  const poll = async (): Promise<PollResult<void>> => {
    const failures: string[] = [];
    for (const client of clients) {
      const error = await catchTransientError(() => mountSharesOf(client, context));
      if (error === undefined) clients.delete(client);
      else failures.push(`${client.title}: ${error.message}`);
    }
    return failures.length === 0
      ? { value: undefined }
      : { waitingFor: `the shares of ${failures.join('; ')}`, onTimeout: () => undefined };
  };
  const notice = { subject: turn, afterMs: 2 * 60_000, cleared: 'the shares are mounted' };
  await waitUntil({ purpose: 'optional', timeoutMs: shareServerStartupS * 1000, pollMs: 10_000, notice, poll }, context);
}

/** Lists the shares without which the machine has started in this run, whether or not they are mounted by now. */
export function listSharesMissedAtStart(title: string, { warnings }: Pick<RunState, 'warnings'>): readonly string[] {
  return warnings.flatMap(({ subject, missedShares = [] }) => (subject === title ? missedShares : []));
}

async function mountSharesOf(client: ShareClient, context: RunContext): Promise<void> {
  const { title, hasGuestServer, connect } = client;
  const hostShell = await connect();
  const missedShares = await listMissedShares(hostShell, client);
  if (missedShares.length === 0) return;
  const headline = `it started without ${missedShares.join(', ')}, so proxroll mounts that as soon as its file server answers`;
  const prevention =
    hasGuestServer === true
      ? rich`for a start order that avoids this: ${cmd`proxroll check`}`
      : 'to avoid this, make its boot wait for the share';
  const advice = rich`restart any application in it that does not see its files; ${prevention}`;
  // The warning comes first, because a mount whose answer is lost would hide that the applications have started without it.
  if (missedShares.some((path) => !listSharesMissedAtStart(title, context.state()).includes(path)))
    await context.record({ type: 'warned', subject: title, headline, advice, missedShares });
  for (const path of missedShares) await runCommandOrThrow(hostShell, mountFromFstabCommand(path));
  // With `nofail` or `bg`, mount can succeed without having mounted anything.
  if ((await listMissedShares(hostShell, client)).length > 0) throw new UnreadableStateError('a share is still not mounted');
}

async function listMissedShares(hostShell: HostShell, { shares, awaitsBoot }: ShareClient): Promise<readonly string[]> {
  const now = await runQueries(hostShell, { booted: hasBootedQuery, active: activeMountsAndSharesQuery, fstab: fstabMountsAndSharesQuery });
  const { paths } = unwrapQueryResultOrThrow(now.active);
  const { bootShares } = unwrapQueryResultOrThrow(now.fstab);
  const missed = shares.filter((path) => bootShares.includes(path) && !paths.includes(path));
  if (missed.length > 0 && awaitsBoot === true && !valueOrDefault(now.booted, false)) throw new UnreadableStateError('it is still booting');
  return missed;
}
