/** Compares a node's corosync links with its baseline. */
import type { NodeReadings } from '../../model/cluster/node-health.ts';
import { compareReading, isVerified, warnIf, type Difference, type NodeHealthQuestion } from './comparison.ts';

/** A lost link may be accepted, because another one must be working if the node is a member of the cluster. */
export function compareCorosyncLinks(question: NodeHealthQuestion, { corosyncLinks }: NodeReadings): readonly Difference[] {
  const { node, moment, baseline, observed, unchangedNodes = [] } = question;
  const { corosyncLinks: before } = baseline;
  if (before === undefined || observed.membership === 'standalone') return [];
  if (isVerified(question) && observed.membership === 'offline') return [];
  const elsewhere = unchangedNodes.flatMap((other) => other.corosyncLinks ?? []);
  return compareReading('corosync-link', corosyncLinks, (connected) =>
    before
      .filter((link) => !connected.includes(link))
      // The fault is at the other end if the link still reaches a third node, or if no link reaches that end.
      .filter((link) => !isVerified(question) || (!usesLinkNumber(connected, link) && reachesPeer(connected, link)))
      .map((link) => ({
        headline: `corosync on ${node}: ${link} is not connected`,
        key: { kind: 'corosync-link', names: [link.replaceAll(' ', '-')] },
        // Between runs, a link that no other node has either was removed, or its switch is off.
        ...warnIf(moment === 'later-run' && !usesLinkNumber(elsewhere, link)),
      })),
  );
}

/** Baselines of every release store a connection as `link 0 to node 2`. */
function parseConnection(connection: string): { readonly link: string | undefined; readonly peer: string | undefined } {
  const [link, peer] = connection.split(' to ');
  return { link, peer };
}

function usesLinkNumber(connections: readonly string[], connection: string): boolean {
  return connections.some((other) => parseConnection(other).link === parseConnection(connection).link);
}

function reachesPeer(connections: readonly string[], connection: string): boolean {
  return connections.some((other) => parseConnection(other).peer === parseConnection(connection).peer);
}
