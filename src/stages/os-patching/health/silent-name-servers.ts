/** Keeps a run of the timer from waiting for a name server that is not coming back. A person who starts a run can start that server. */
import { GuestSkippedError } from '../../../engine/machines/skipped-turns.ts';
import { readRecordsBeforeRun } from '../../../engine/records/record-store.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { mayHaveBrokenNameServer, nameServerStartupMs } from '../../../gates/disruption/name-servers.ts';
import { listVmidsAwaitingStart } from '../../../model/run/temporary-change.ts';
import { rich, type RichText } from '../../../model/text/rich-text.ts';

interface NameServerProbe {
  readonly address: string;
  readonly answers: boolean;
}

const maxWaitMs = 10 * 60_000;

/** Leaves out the servers that stay silent for a cause of their own. The one that remains is then patched like a site's only one. */
export async function omitDeadNameServers(peers: readonly NameServerProbe[], context: RunContext): Promise<readonly NameServerProbe[]> {
  const { trigger, guests, temporaryChanges } = context.state();
  const silent = peers.filter(({ address, answers }) => trackSilenceMs(address, answers, context) >= nameServerStartupMs);
  if (trigger !== 'timer' || silent.length === 0) return peers;
  const records = await readRecordsBeforeRun(context);
  const touchedVmids = [...guests.map(({ vmid }) => vmid), ...listVmidsAwaitingStart(temporaryChanges)];
  return peers.filter(
    (peer) => !silent.includes(peer) || mayHaveBrokenNameServer(peer.address, context.getClusterState(), records, touchedVmids),
  );
}

/** @throws GuestSkippedError once the machine has waited long enough, because all others wait behind a name server. */
export function limitWaitForNameServer(
  machine: string,
  { why, fix }: { readonly why: string; readonly fix: RichText },
  context: RunContext,
): void {
  if (context.state().trigger !== 'timer' || trackSilenceMs(machine, false, context) < maxWaitMs) return;
  throw new GuestSkippedError('check.blocked', {
    headline: 'DNS depends on it',
    evidence: why,
    advice: (retry) => rich`${fix}; then: ${retry}`,
  });
}

function trackSilenceMs(key: string, hasAnswer: boolean, { perRun, runtime }: RunContext): number {
  const since = (perRun.dnsSilenceSinceMs ??= new Map<string, number>());
  const nowMs = runtime.ports.clock.elapsed();
  if (hasAnswer) since.delete(key);
  else if (!since.has(key)) since.set(key, nowMs);
  return nowMs - (since.get(key) ?? nowMs);
}
