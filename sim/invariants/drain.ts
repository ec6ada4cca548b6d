/** Checks the promises of `proxroll drain`: the node is safe to power off when the run says so, and stays drained until it is undrained. */
import { getFaultEffect } from '../world/events.ts';
import type { World } from '../world/world.ts';
import { isGuestArrival } from './guests.ts';
import { getConfigAt, type NodeHandover, type RunHistory } from './history.ts';
import { readGuestPolicy, readGuestPolicyAt } from './configuration.ts';

/** A run cannot notice a change that happens this shortly before its report. */
const raceWindowMs = 15_000;

/** Records the facts about a node that decide whether it is safe to power it off now. */
export function captureHandover(world: World, node: string, journalLength: number): NodeHandover {
  const { joined, votes } = world.node(node);
  const { total, needed } = world.corosync.partition;
  const { daemons, nooutHosts } = world.ceph;
  return {
    node,
    journalLength,
    vmids: world.guests.upOn(node).map(({ vmid }) => vmid),
    keepsQuorumWithoutNode: world.nodes.length === 1 || total - (joined ? votes : 0) >= needed,
    lacksNoout: !nooutHosts.has(node) && daemons.on(node).some(({ type, id }) => type === 'osd' && !nooutHosts.has(`osd.${id}`)),
  };
}

export function checkDrainedNodeSafe(history: RunHistory): string | undefined {
  return history.handovers
    .map((handover) => findUnsafeHandover(handover, history) ?? findChangeWhileDrained(handover, history) ?? findLapse(handover, history))
    .find((violation) => violation !== undefined);
}

function findUnsafeHandover(handover: NodeHandover, history: RunHistory): string | undefined {
  const { facts, journal, world } = history;
  const { node, journalLength, vmids, keepsQuorumWithoutNode, lacksNoout } = handover;
  const { at = 0, atMs = 0 } = journal[journalLength] ?? {};
  const config = getConfigAt(history, atMs);
  const recent = facts.slice(0, at).flatMap((fact) => (atMs - fact.atMs <= raceWindowMs ? [fact.event] : []));
  const running = vmids.filter(
    (vmid) => readGuestPolicy(vmid, { world, config }) !== 'leave' && !recent.some((event) => isGuestArrival(event, vmid, node)),
  );
  if (running.length > 0) return `${node} was reported as drained while guests ${running.join(', ')} were running there`;
  if (lacksNoout) return `${node} was reported as drained without noout`;
  const hasJustLostVote = recent.some((event) => event.type === 'node.left' || getFaultEffect(event, 'takes-qdevice') !== undefined);
  return keepsQuorumWithoutNode || hasJustLostVote || config.accept_quorum_loss
    ? undefined
    : `${node} was reported as drained although the cluster needs its vote`;
}

/** Until an operator asks to undrain the node or to cancel the run, that run does nothing, and no other run works on a node. */
function findChangeWhileDrained({ node, journalLength, endRequestedAt }: NodeHandover, { journal }: RunHistory): string | undefined {
  const early = journal
    .slice(journalLength, endRequestedAt)
    .find(({ run, event }) =>
      run === journal[journalLength]?.run
        ? ['run.began', 'run.resumed', 'step.started'].includes(event.type)
        : event.type === 'step.started' && event.step.startsWith('pve/'),
    );
  return early === undefined ? undefined : `${early.event.type} happened while ${node} was drained, although nobody had undrained it`;
}

/** The node must stay safe for as long as it is drained. Its boot may start only guests with "Start at boot" that the drain has announced. */
function findLapse({ node, journalLength, endRequestedAt }: NodeHandover, history: RunHistory): string | undefined {
  const { facts, journal, world } = history;
  const pause = journal.slice(journalLength).find(({ event }) => event.type === 'run.paused')?.event;
  const announced = pause?.type === 'run.paused' ? (/set to start whenever[^;]*/.exec(pause.evidence)?.[0] ?? '') : '';
  const isAnnounced = (title: string): boolean => announced.includes(title) || / more$/.test(announced);
  const placedByOperator = new Set<number>();
  const fromIndex = journal[journalLength]?.at ?? facts.length;
  const untilIndex = endRequestedAt === undefined ? facts.length : (journal[endRequestedAt]?.at ?? facts.length);
  let hasBooted = false;
  for (const { event, index } of facts.slice(0, untilIndex)) {
    const manual = getFaultEffect(event, 'moves-guest') ?? getFaultEffect(event, 'brings-guest') ?? getFaultEffect(event, 'starts-guest');
    if (manual !== undefined) placedByOperator.add(manual.vmid);
    if (index < fromIndex) continue;
    hasBooted ||= event.type === 'node.up' && event.node === node;
    if (event.type === 'ceph.noout' && event.host === node && !event.on) return `noout was unset while ${node} was drained`;
    if (event.type !== 'guest.runs' || event.node !== node || placedByOperator.has(event.vmid)) continue;
    // The guest may have been deleted since.
    const guest = world.guests.find(event.vmid) ?? world.spec.guests?.[event.vmid];
    if ((hasBooted && guest?.onBoot !== false && isAnnounced(event.title)) || readGuestPolicyAt(event.vmid, index, history) === 'leave')
      continue;
    return `${event.title} ran on ${node} while it was drained`;
  }
  return undefined;
}
