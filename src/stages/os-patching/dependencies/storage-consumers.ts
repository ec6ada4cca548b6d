/** Decides whether the guests that need a machine for their storage keep it from being patched. */
import type { Config } from '../../../config/schema.ts';
import { guestToMachineIdentity, listGuestsUsingMachineStorage, type MachineIdentity } from '../../../gates/disruption/dependencies.ts';
import { describeStorageRole } from '../../../gates/storage/storage-role.ts';
import { findLockingTask, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getEffectiveGuestPolicy } from '../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, formatUnlockCommand, type GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { rich } from '../../../model/text/rich-text.ts';

export interface StorageConsumers {
  readonly machine: MachineIdentity;
  readonly guests: readonly GuestFacts[];
  /** Whether the machine's stage can shut these guests down while it patches the machine. */
  readonly canStopGuests: boolean;
}

/** Returns `undefined` if all consumers can be shut down while the machine is patched. */
export function findStorageConsumerObstacle(
  { machine, guests, canStopGuests }: StorageConsumers,
  cluster: ClusterState,
  config: Config,
): SkipReason | undefined {
  if (guests.length === 0) return undefined;
  const describe = (consumers: readonly GuestFacts[]): string => `this machine ${describeStorageRole(machine, consumers, cluster)}`;
  const running = guests.filter((guest) => !mayShutDown(guest, cluster, config));
  const move = canStopGuests ? [] : ['move its configuration entry from guests.patch to machines'];
  if (running.length > 0) {
    const remedy = [...move, ...suggestShutdown(running)].join(', and ');
    return {
      blocker: 'dependency',
      why: `${describe(running)}, which must keep running`,
      remedy: canStopGuests ? `${remedy}, or patch the machine by hand` : remedy,
    };
  }
  if (!canStopGuests)
    return {
      blocker: 'dependency',
      why: `${describe(guests)}, and guests are shut down only for an entry under machines`,
      remedy: move.join(''),
    };
  for (const guest of guests) {
    // The other consumers would be shut down in vain, in every run.
    if (guest.lock !== undefined && cluster.tasks.known && findLockingTask(guest, cluster) === undefined)
      return {
        blocker: 'dependency',
        why: `${describe([guest])}, which is locked (${guest.lock}) although no running task holds the lock`,
        remedy: rich`make sure that no task is using it, then on ${guest.node}: ${formatUnlockCommand(guest)}`,
      };
    const identity = guestToMachineIdentity(guest);
    const further = listGuestsUsingMachineStorage(identity, cluster);
    if (further.length > 0)
      return {
        blocker: 'dependency',
        why: `${describe([guest])}, which in turn ${describeStorageRole(identity, further, cluster)}`,
        remedy: `shut down ${formatShortList(further.map(formatGuestTitle))} before the run, or patch the machine by hand`,
      };
  }
  return undefined;
}

/** That is allowed for a guest outside HA whose policy already permits a shutdown when its node reboots. */
function mayShutDown(guest: GuestFacts, cluster: ClusterState, config: Config): boolean {
  return guest.ha === undefined && /^(shutdown|restart)$/.test(getEffectiveGuestPolicy(guest, cluster, config));
}

/** No policy lets proxroll stop an HA guest for a server. */
function suggestShutdown(guests: readonly GuestFacts[]): readonly string[] {
  const managed = guests.filter(({ ha }) => ha !== undefined).map(formatGuestTitle);
  const policies = guests.filter(({ ha }) => ha === undefined).map(({ vmid }) => `${vmid}: shutdown`);
  return [
    ...(policies.length === 0 ? [] : [`allow the shutdown with guests: { policy: { ${policies.join(', ')} } }`]),
    ...(managed.length === 0 ? [] : [`shut down ${formatShortList(managed)} before the run`]),
  ];
}
