/** Checks that every node is online and reachable over SSH. */
import type { HostFailureCode, NodeFacts } from '../../../../model/cluster/node.ts';
import type { PreflightCheck, CheckResult } from '../check-context.ts';

/** Checks that every node to be patched accepts an SSH login and presents a host key that the cluster knows. */
export const checkSshAccess: PreflightCheck = ({ cluster, config, checkedNodes }) =>
  // Offline nodes are reported by `checkNodesOnline`.
  cluster.nodes
    .filter((node) => node.online && !node.host.answered)
    .flatMap((node) => describeUnreachableNode(node, checkedNodes.includes(node), config.ssh_user));

function describeUnreachableNode(node: NodeFacts, isRequired: boolean, user: string): CheckResult {
  if (node.host.answered) return [];
  const { code, why } = node.host;
  const { what, next, refused } = explainSshFailure(code, node, user);
  if (!isRequired)
    return { severity: 'warning', subject: node.name, what: `${what}; it is not patched and takes no guests`, seen: why, next };
  return { severity: refused ? 'blocker' : 'unknown', subject: node.name, what, seen: why, next };
}

function explainSshFailure(
  code: HostFailureCode,
  { name, address }: NodeFacts,
  user: string,
): { readonly what: string; readonly next: string; readonly refused: boolean } {
  const target = address ?? name;
  switch (code) {
    case 'unreachable':
      return {
        what: `${name} cannot be reached over ssh`,
        next: `see that sshd runs on ${name} and nothing blocks port 22 of ${target}`,
        refused: false,
      };
    case 'host-key':
      return {
        what: `${name} shows a host key that the cluster does not know`,
        next: `make sure that it is ${name} that answers at ${target}; if so, run on ${name}: pvecm updatecerts`,
        refused: true,
      };
    case 'login':
      return {
        what: `${name} refuses the ssh login of ${user}`,
        next: `make this work on this node: ssh -o HostKeyAlias=${name} ${user}@${target} true`,
        refused: true,
      };
    case 'no-answer':
      return {
        what: `${name} stopped answering over ssh`,
        next: `look at the console of ${name}; a hanging storage or a full disk is a common cause`,
        refused: false,
      };
    default:
      return code satisfies never;
  }
}

/** Checks that all nodes are online, including excluded ones, because an offline node already uses up the cluster's fault tolerance. */
export const checkNodesOnline: PreflightCheck = ({ cluster }) =>
  cluster.nodes
    // A node that has not joined its cluster cannot tell whether the other nodes are online.
    .filter((node) => !node.online && !(cluster.membership.kind === 'cluster' && cluster.membership.unheard !== undefined))
    .map((node) => ({
      severity: 'blocker',
      subject: node.name,
      what: `${node.name} is offline`,
      seen: 'corosync on this node does not see it as a member',
      next: `start ${node.name} and wait until it is back; only when it is gone for good and never comes up again: pvecm delnode ${node.name}`,
    }));
