/** Decides which guests a node must not start by itself when proxroll reboots it, and which start order gives a guest its share. */
import { formatGuestTitle, getGuestCliTool, mayGuestBeRunning, type GuestFacts } from '../../model/guests/guest.ts';
import { findLockingTask, type ClusterState } from '../../model/cluster/cluster-state.ts';
import { restartRiskCheck } from '../../model/restart-facts/restart-risks.ts';
import type { Finding } from '../../model/run/finding.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { ShareServer } from '../../model/health/health.ts';
import { joinText, cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { formatShortList } from '../../model/text/format.ts';

/** Proxmox VE ignores "Start at boot" for a guest that HA manages. */
export function startsAtBoot({ config, template, ha }: GuestFacts): boolean {
  return config.known && config.value.onBoot && !template && (ha === undefined || ha.requested === 'ignored');
}

/** Only a guest that its owner has stopped is kept from starting. */
export type StopCause = 'owner' | 'earlier-run' | 'possible-failure';

interface StopEvidence {
  /** True if an earlier run has asked the guest to shut down, and has not started it again. */
  readonly hasOpenShutdown: boolean;
  readonly hasRunDuringTurn: boolean;
  /** True in a rollback that does not know which guests ran before the bad version. */
  readonly isDamageUnknown: boolean;
  /** What Proxmox VE was last asked to do with the guest since its node's boot. */
  readonly lastRequest: 'start' | 'stop' | 'none' | 'unknown';
}

export function findStopCause({ hasOpenShutdown, hasRunDuringTurn, isDamageUnknown, lastRequest }: StopEvidence): StopCause {
  if (hasOpenShutdown) return 'earlier-run';
  if (lastRequest === 'stop') return 'owner';
  return hasRunDuringTurn || (isDamageUnknown && lastRequest !== 'none') ? 'possible-failure' : 'owner';
}

function listStoppedAutostartGuests(node: string, { guests }: ClusterState): readonly GuestFacts[] {
  return valueOrDefault(guests, []).filter((guest) => guest.node === node && startsAtBoot(guest) && !mayGuestBeRunning(guest));
}

/**
 * The options of a locked guest cannot be changed. A boot removes the lock of a backup, and then starts the guest.
 *
 * @param stoppedByRun - The guests that this run will start again anyway.
 */
export function listUnwantedStarts(node: string, cluster: ClusterState, stoppedByRun: readonly number[]): readonly Finding[] {
  const wanted = [...stoppedByRun, ...(cluster.openShutdownVmids ?? [])];
  return listStoppedAutostartGuests(node, cluster)
    .filter((guest) => guest.lock === 'backup' && findLockingTask(guest, cluster) === undefined && !wanted.includes(guest.vmid))
    .map((guest) => ({
      check: restartRiskCheck,
      severity: 'blocker',
      subject: node,
      headline: `a reboot of ${node} would start ${formatGuestTitle(guest)}, which is stopped`,
      evidence: 'a backup has left it locked, so its "Start at boot" cannot be turned off',
      advice: rich`make sure that no backup is using it, then on ${node}: ${cmd`${getGuestCliTool(guest.kind)} unlock ${guest.vmid}`}`,
    }));
}

/** A boot resumes a hibernated VM. That loses nothing, so it does not hold the node's fixes back. */
export function listWokenGuests(node: string, cluster: ClusterState): readonly Finding[] {
  return listStoppedAutostartGuests(node, cluster)
    .filter(({ lock }) => lock === 'suspended')
    .map((guest) => ({
      check: restartRiskCheck,
      severity: 'warning',
      subject: node,
      headline: `a reboot of ${node} wakes ${formatGuestTitle(guest)}`,
      evidence: 'its "Start at boot" cannot be turned off while it is hibernated',
      advice: 'if it should stay off, resume it and shut it down',
    }));
}

export function describeStoppedAutostartGuests(node: string, cluster: ClusterState, isRollback: boolean): readonly string[] {
  const stopped = listStoppedAutostartGuests(node, cluster).filter(({ lock }) => lock === undefined);
  const byRun = stopped.filter(({ vmid }) => cluster.openShutdownVmids?.includes(vmid) === true);
  const kept = stopped.filter((guest) => !byRun.includes(guest));
  const describe = (some: readonly GuestFacts[], format: (titles: string) => string): readonly string[] =>
    some.length === 0 ? [] : [format(formatShortList(some.map(formatGuestTitle)))];
  return [
    ...describe(kept, (titles) =>
      isRollback
        ? `the reboot starts these stopped guests only if they may have failed: ${titles}`
        : `${titles} ${kept.length === 1 ? 'stays' : 'stay'} stopped: "Start at boot" is off during the reboot`,
    ),
    ...describe(byRun, (titles) => `the reboot starts ${titles}, which an earlier run has shut down`),
  ];
}

/** Lists the client's file servers for which the boot of their common node does not wait. */
export function listLateServers(client: GuestFacts, servers: readonly ShareServer[], guests: readonly GuestFacts[]): readonly GuestFacts[] {
  if (!startsAtBoot(client)) return [];
  return guests
    .filter(({ vmid, node }) => vmid !== client.vmid && node === client.node && servers.some((server) => server.vmid === vmid))
    .filter((server) => !startsAtBoot(server) || getStartOrder(server) >= getStartOrder(client) || getStartDelayS(server) === 0);
}

/** A guest with no start order, or with an unreadable configuration, starts last. */
export function getStartOrder({ config }: GuestFacts): number {
  return (config.known ? config.value.startOrder : undefined) ?? Number.POSITIVE_INFINITY;
}

function getStartDelayS({ config }: GuestFacts): number {
  return (config.known ? config.value.startDelayS : undefined) ?? 0;
}

const suggestedDelayS = 120;

export function formatStartOrderAdvice(client: GuestFacts, server: GuestFacts): RichText {
  const order = Number.isFinite(getStartOrder(server)) ? getStartOrder(server) : 1;
  const commands = [
    formatStartupCommand(server, order, getStartDelayS(server) || suggestedDelayS),
    ...(getStartOrder(client) > order ? [] : [formatStartupCommand(client, order + 1, getStartDelayS(client))]),
  ];
  return rich`to let the server start first, on ${server.node}: ${joinText(commands, '; ')}`;
}

/** `--startup` replaces the whole option, so the shutdown timeout is repeated. */
function formatStartupCommand(guest: GuestFacts, order: number, delayS: number): RichText {
  const shutdownS = guest.config.known ? guest.config.value.shutdownS : undefined;
  const startup = `order=${order}${delayS === 0 ? '' : `,up=${delayS}`}${shutdownS === undefined ? '' : `,down=${shutdownS}`}`;
  return cmd`${getGuestCliTool(guest.kind)} set ${guest.vmid}${startsAtBoot(guest) ? '' : ' --onboot 1'} --startup ${startup}`;
}
