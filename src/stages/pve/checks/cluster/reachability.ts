/** Checks that every node is online and reachable over SSH. */
import type { HostFailureCode, NodeFacts } from '../../../../model/cluster/node.ts';
import type { PreflightCheck, PreflightCheckFindings } from '../check-context.ts';

/** Checks that every node to be patched accepts an SSH login and presents a host key that the cluster knows. */
export const checkSshAccess: PreflightCheck = ({ cluster, config, checkedNodes }) =>
  // Offline nodes are reported by `checkNodesOnline`.
  cluster.nodes
    .filter((node) => node.online && !node.host.answered)
    .flatMap((node) => describeUnreachableNode(node, checkedNodes.includes(node), config.ssh_user));

function describeUnreachableNode(node: NodeFacts, isRequired: boolean, user: string): PreflightCheckFindings {
  if (node.host.answered) return [];
  const { code, why } = node.host;
  const { what, next, refused } = explainSshFailure(code, node, user);
  if (!isRequired)
    return { severity: 'warning', subject: node.name, what: `${what}; it will not be patched or receive guests`, seen: why, next };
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
        next: `check that sshd is running on ${name} and that port 22 of ${target} is not blocked`,
        refused: false,
      };
    case 'host-key':
      return {
        what: `${name} presents an SSH host key that the cluster does not know`,
        next: `make sure that ${target} really is ${name}; if so, run on ${name}: pvecm updatecerts`,
        refused: true,
      };
    case 'login':
      return {
        what: `${name} refuses the SSH login for ${user}`,
        next: `make sure that this command works on the local node: ssh -o HostKeyAlias=${name} ${user}@${target} true`,
        refused: true,
      };
    case 'no-answer':
      return {
        what: `${name} stopped answering over ssh`,
        next: `check the console of ${name}; common causes are a hung storage or a full disk`,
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
      seen: 'corosync on the local node does not list that node as a member',
      next: `start ${node.name} and wait until it is back; only if it is permanently gone and will never boot again: pvecm delnode ${node.name}`,
    }));
