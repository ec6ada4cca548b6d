/** Lists the faults that can occur at each step of a node's turn, in the syntax of `--fail`. */
import type { NodePlan } from '../../src/model/plan/plan.ts';
import type { InjectedFaultOutcome } from '../../src/model/run/rehearsal.ts';
import type { GuestKindSample } from './sample-guests.ts';

export type FaultToTry = Pick<InjectedFaultOutcome, 'words' | 'who' | 'fault' | 'injection' | 'node' | 'step'>;

/** The other nodes that are made to fail while a node reboots: the one that runs proxroll and one more. */
export interface FaultPeerNodes {
  readonly ownNode?: string;
  readonly other?: string;
}

/**
 * Lists the faults of a node's own turn.
 *
 * @param own True if proxroll runs on this node.
 */
export function listNodeFaultsToTry({ node, steps, set }: NodePlan, own: boolean, peers: FaultPeerNodes): readonly FaultToTry[] {
  const kinds = steps.map((step) => step.kind as string);
  const shared = set.changes.length > 0 ? ['refresh', 'fetch'] : ['refresh'];
  const carrier = 'the node running proxroll';
  const who = own ? carrier : 'a node';
  const fault = (words: string, what: string, step: string): FaultToTry => ({ words, who, fault: what, injection: node, node, step });
  const peer = (name: string, owner: string): FaultToTry => ({
    words: `${name} down at ${node}/reboot`,
    who: owner,
    fault: `loses power while ${own ? carrier : 'another'} reboots`,
    injection: name,
    node,
    step: 'reboot',
  });
  return [
    ...[...shared, ...kinds].flatMap((step) => [
      fault(`${node} down at ${step}`, 'loses power', step),
      // proxroll would hang together with its own node. Only the watchdog can handle that, so it is not rehearsed.
      ...(own ? [] : [fault(`${node} hangs at ${step}`, 'hangs', step)]),
      fault(`link cut ${node} at ${step}`, 'loses its network', step),
    ]),
    ...(kinds.includes('upgrade')
      ? [
          fault(`apt locked on ${node} at fetch`, 'finds apt locked', 'fetch'),
          fault(`apt locked on ${node} at upgrade`, 'finds apt locked', 'upgrade'),
          fault(`apt failing-postinst on ${node}`, 'cannot configure a package', 'upgrade'),
        ]
      : []),
    ...(kinds.includes('reboot')
      ? [
          fault(`${node} never-returns`, 'never returns', 'reboot'),
          fault(`${node} returns-after 40m`, 'returns after 40 min', 'reboot'),
          fault(`${node} boots-old-kernel`, 'boots its old kernel', 'reboot'),
          ...(peers.ownNode === undefined ? [] : [peer(peers.ownNode, carrier)]),
          ...(peers.other === undefined ? [] : [peer(peers.other, 'a node')]),
        ]
      : []),
  ];
}

/** Lists the faults of one guest that must be moved or shut down. */
export function listGuestFaultsToTry({ vmid, node, lxc, ha, policy }: GuestKindSample, { steps }: NodePlan): readonly FaultToTry[] {
  const who = `${ha ? 'an HA' : 'a'} ${lxc ? 'container' : 'VM'}`;
  const stops = policy === 'shutdown' || (policy === 'restart' && !ha);
  const moves = !stops && policy !== 'leave' && policy !== 'block';
  // A restart migration also moves the guest, while it is down.
  const asked = moves || policy === 'restart';
  const fault = (word: string, what: string): FaultToTry => ({
    words: `guest ${vmid} ${word}`,
    who,
    fault: what,
    injection: `${vmid}`,
    node,
    step: policy === 'shutdown' && steps.some(({ kind }) => kind === 'stop-guests') ? 'stop-guests' : 'drain',
  });
  return [
    ...(asked ? [fault('refuses-migration', 'fails to migrate')] : []),
    // A container is also shut down when it is migrated.
    ...(stops || (lxc && moves) ? [fault('ignores-shutdown', 'ignores its shutdown')] : []),
  ];
}
