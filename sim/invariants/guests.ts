/** What happens to guests: none stops unless its policy lets it, none is on a node that goes down. */
import { isGuestConfiguredForPatching } from '../../src/config/machine-settings.ts';
import { getGuestPolicy, type GuestPolicy } from '../../src/model/guests/evacuation-method.ts';
import { getFaultEffect, type WorldEvent } from '../world/events.ts';
import type { SimGuest } from '../guests/guest.ts';
import { findFirstViolation, happenedJustBefore, wasShutDownByOperator } from './history.ts';
import { getSimGuestTags, type RunHistory } from './history.ts';

/** Reasons that are nobody's doing but the fault's, and moves that need a stop by nature. */
const excusedReasons = /lost power|restart migration|was stopped/;

export function checkGuestsKeptRunning({ facts, world, config }: RunHistory): string | undefined {
  const may = (vmid: number, ...policies: readonly GuestPolicy[]): boolean =>
    policies.includes(getGuestPolicy({ vmid, tags: getSimGuestTags(vmid, world) }, config));
  const isNamed = (vmid: number): boolean => {
    const name = world.spec.guests?.[vmid]?.name ?? '';
    return isGuestConfiguredForPatching(config, { vmid, name, tags: getSimGuestTags(vmid, world) });
  };
  const surprised = new Set<number>();
  return (
    findFirstViolation(facts, 'node.asked-to-reboot', ({ node, guests }, index) => {
      const there = guests.filter(
        (vmid) => !may(vmid, 'leave') && !happenedJustBefore(facts, index, raceWindowMs, (event) => isGuestArrival(event, vmid, node)),
      );
      for (const vmid of guests) if (!there.includes(vmid)) surprised.add(vmid);
      return there.length > 0 && !wasShutDownByOperator(facts, node)
        ? `guests ${there.join(', ')} were on ${node} when it was rebooted`
        : undefined;
    }) ??
    findFirstViolation(facts, 'guest.stopped', ({ vmid, title, node, why }, index) => {
      if (
        excusedReasons.test(why) ||
        (may(vmid, 'shutdown', 'restart') && /asked to shut down/.test(why)) ||
        wasShutDownByOperator(facts, node)
      )
        return undefined;
      if (may(vmid, 'leave') && /rebooted/.test(why)) return undefined;
      if (isNamed(vmid) && /asked to (restart|shut down)/.test(why)) return undefined;
      const wentBack = isNamed(vmid) && /went back to a snapshot/.test(why);
      if (wentBack && (ignoresShutdown(world.guest(vmid)) || startedWithNode(vmid, node, facts.slice(0, index)))) return undefined;
      if (surprised.has(vmid) && /rebooted/.test(why)) return undefined;
      // It came while the node was shutting down.
      if (/went down|rebooted/.test(why) && happenedJustBefore(facts, index, shutdownMs, (event) => isGuestArrival(event, vmid, node)))
        return undefined;
      return `${title} stopped on ${node}: ${why}`;
    })
  );
}

/** It hears no shutdown, so its way back to a snapshot ends what runs in it. */
function ignoresShutdown({ hangsOnceUpgraded, shutdownMs }: SimGuest): boolean {
  return hangsOnceUpgraded || shutdownMs === 'never' || (shutdownMs ?? 0) > 180_000;
}

/** It was shut down for that and has come up with its node since: nothing that it has written is kept anyway. */
function startedWithNode(vmid: number, node: string, facts: RunHistory['facts']): boolean {
  const down = facts
    .filter(({ event }) => event.type === 'guest.stopped' && event.vmid === vmid && /asked to shut down/.test(event.why))
    .at(-1);
  return down !== undefined && facts.some(({ event, index }) => index > down.index && event.type === 'node.up' && event.node === node);
}

/** The node is asked itself, and then the order takes its time: only whoever comes in between cannot be known. */
const raceWindowMs = 4000;
const shutdownMs = 300_000;

/** It comes to a node: moved there, or made there. */
export function isGuestArrival(event: WorldEvent, vmid: number, node: string): boolean {
  const came = event.type === 'guest.runs' ? event : getFaultEffect(event, 'brings-guest');
  return came?.vmid === vmid && came.node === node;
}

/** It last stopped with a node that had its order to reboot before the guest came there: nobody could know of it. */
export function arrivedAfterRebootOrder(vmid: number, facts: RunHistory['facts']): boolean {
  const stopped = facts.filter(({ event }) => event.type === 'guest.stopped' && event.vmid === vmid).at(-1);
  if (stopped?.event.type !== 'guest.stopped') return false;
  const { node } = stopped.event;
  const order = facts
    .filter(({ event, index }) => index < stopped.index && event.type === 'node.asked-to-reboot' && event.node === node)
    .at(-1);
  return order?.event.type === 'node.asked-to-reboot' && !order.event.guests.includes(vmid) && /rebooted|went down/.test(stopped.event.why);
}
