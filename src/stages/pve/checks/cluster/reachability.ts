/** Every node is a member and answers. */
import type { HostFailureCode, NodeFacts } from '../../../../model/cluster/node.ts';
import type { PreflightCheck, CheckResult } from '../check-context.ts';

/** Every node that is to be patched answers over ssh with a host key the cluster knows. */
export const checkSshAccess: PreflightCheck = ({ snapshot, config, checkedNodes: inQuestion }) =>
  // A node that is offline has been named already.
  snapshot.nodes
    .filter((node) => node.online && !node.host.answered)
    .flatMap((node) => describeUnreachableNode(node, inQuestion.includes(node), config.ssh_user));

function describeUnreachableNode(node: NodeFacts, needed: boolean, user: string): CheckResult {
  if (node.host.answered) return [];
  const { code, why } = node.host;
  const { what, next, refused } = explainSshFailure(code, node, user);
  if (!needed) return { severity: 'warning', subject: node.name, what: `${what}; it is not patched and takes no guests`, seen: why, next };
  return { severity: refused ? 'blocker' : 'unknown', subject: node.name, what, seen: why, next };
}

function explainSshFailure(
  code: HostFailureCode,
  { name, address }: NodeFacts,
  user: string,
): { readonly what: string; readonly next: string; readonly refused: boolean } {
  const where = address ?? name;
  switch (code) {
    case 'unreachable':
      return {
        what: `${name} cannot be reached over ssh`,
        next: `see that sshd runs on ${name} and nothing blocks port 22 of ${where}`,
        refused: false,
      };
    case 'host-key':
      return {
        what: `${name} shows a host key that the cluster does not know`,
        next: `make sure that it is ${name} that answers at ${where}; if so, run on ${name}: pvecm updatecerts`,
        refused: true,
      };
    case 'login':
      return {
        what: `${name} refuses the ssh login of ${user}`,
        next: `make this work on this node: ssh -o HostKeyAlias=${name} ${user}@${where} true`,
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

/** Every configured node is a member, also the excluded ones: a node that is missing already is the failure the cluster can afford. */
export const checkNodesOnline: PreflightCheck = ({ snapshot }) =>
  snapshot.nodes
    // A node that has not heard of its cluster knows nothing of the others.
    .filter((node) => !node.online && !(snapshot.membership.kind === 'cluster' && snapshot.membership.unheard !== undefined))
    .map((node) => ({
      severity: 'blocker',
      subject: node.name,
      what: `${node.name} is offline`,
      seen: 'corosync on this node does not see it as a member',
      next: `start ${node.name} and wait until it is back; only when it is gone for good and never comes up again: pvecm delnode ${node.name}`,
    }));
