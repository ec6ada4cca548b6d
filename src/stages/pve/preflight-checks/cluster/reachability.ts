/** Checks that every node is online and reachable over SSH. */
import type { NodeFacts } from '../../../../model/cluster/node.ts';
import type { PreflightCheck, PreflightCheckFindings, PreflightContext } from '../check-context.ts';
import type { Config } from '../../../../config/schema.ts';
import { getNodeSettings } from '../../../../config/node-settings.ts';
import { posixQuoteAll } from '../../../../model/text/posix-quote.ts';
import { describeOfflineNode } from '../quorum/offline-nodes.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

/** Checks that every node to be patched accepts an SSH login and presents a host key that the cluster knows. */
export const checkSshAccess: PreflightCheck = ({ cluster, config, checkedNodes }) =>
  // Offline nodes are reported by `checkNodesOnline`.
  cluster.nodes
    .filter((node) => node.online && !node.host.answered)
    .flatMap((node) => describeUnreachableNode(node, checkedNodes.includes(node), config));

function describeUnreachableNode(node: NodeFacts, isRequired: boolean, config: Config): PreflightCheckFindings {
  if (node.host.answered) return [];
  const { why } = node.host;
  const { headline, advice, refused } = explainSshFailure(node.host, node, config);
  if (!isRequired)
    return {
      severity: 'warning',
      subject: node.name,
      headline: `${headline}; it will not be patched or receive guests`,
      evidence: why,
      advice,
    };
  return { severity: refused ? 'blocker' : 'unknown', subject: node.name, headline, evidence: why, advice };
}

function explainSshFailure(
  { code, isSudoRefusal }: Extract<NodeFacts['host'], { answered: false }>,
  { name, address }: NodeFacts,
  config: Config,
): { readonly headline: string; readonly advice: RichText; readonly refused: boolean } {
  const target = address ?? name;
  const { ssh_user: user, ssh_keys: keys } = config;
  const port = getNodeSettings(config, name).ssh_port;
  switch (code) {
    case 'unreachable':
      return {
        headline: `${name} cannot be reached over ssh`,
        advice: `check that sshd is running on ${name} and that port ${port} of ${target} is not blocked; if sshd uses another port, set ssh_port or nodes.${name}.ssh_port`,
        refused: false,
      };
    case 'host-key':
      return {
        headline: `${name} presents an SSH host key that the cluster does not know`,
        advice: rich`make sure that ${target} really is ${name}; if so, run on ${name}: ${cmd`pvecm updatecerts`}`,
        refused: true,
      };
    case 'login': {
      const options = [...(port === 22 ? [] : ['-p', String(port)]), ...keys.flatMap((file) => ['-i', file])];
      const operands = posixQuoteAll([...options, `${user}@${target}`, ...(user === 'root' ? [] : ['sudo', '-n']), 'true']);
      const test = rich`make sure that this command works on the local node: ${cmd`ssh -o HostKeyAlias=${name} ${operands}`}`;
      if (isSudoRefusal === true)
        return {
          headline: `${name} lacks the sudo rule for ${user}`,
          advice: rich`on the other nodes, install sudo and the rule that this command prints: ${cmd`proxroll config sudoers`}; then ${test}`,
          refused: true,
        };
      const key = keys.length === 0 ? "root's public key from this node" : 'the public key that belongs to ssh_keys';
      const install = user === 'root' && keys.length === 0 ? '' : `add ${key} to the authorized_keys of ${user} on the other nodes; then `;
      return { headline: `${name} refuses the SSH login for ${user}`, advice: rich`${install}${test}`, refused: true };
    }
    case 'no-answer':
      return {
        headline: `${name} stopped answering over ssh`,
        advice: `check the console of ${name}; common causes are a hung storage or a full disk`,
        refused: false,
      };
    default:
      return code satisfies never;
  }
}

export const checkNodesOnline: PreflightCheck = (context) => {
  const { membership, nodes } = context.cluster;
  // A node that has not joined its cluster cannot tell whether the other nodes are online.
  if (membership.kind === 'cluster' && membership.noContactReason !== undefined) return [];
  return nodes.flatMap((node) => (node.online ? describeShutdown(node, context) : describeOfflineNode(node, context)));
};

/** A node keeps its vote and accepts guests until the end of its shutdown, which can take minutes. A node's own turn may have requested it. */
function describeShutdown({ name, host }: NodeFacts, { scope }: PreflightContext): PreflightCheckFindings {
  if (!host.answered || (scope.when === 'before-node' && scope.node === name)) return [];
  const { isShuttingDown, isShutdownScheduled } = host.facts;
  const finding = { severity: 'blocker', subject: name } as const;
  if (isShuttingDown?.known === true && isShuttingDown.value)
    return {
      ...finding,
      headline: `${name} is shutting down`,
      evidence: 'systemd reports the state stopping',
      advice: `wait until ${name} is back`,
    };
  if (isShutdownScheduled?.known === true && isShutdownScheduled.value)
    return {
      ...finding,
      headline: `a shutdown or reboot of ${name} is scheduled`,
      evidence: '/run/systemd/shutdown/scheduled exists',
      advice: rich`wait until ${name} is back from it, or cancel it on ${name}: ${cmd`shutdown -c`}`,
    };
  const [why] = [isShuttingDown, isShutdownScheduled].flatMap((fact) => (fact?.known === false ? [fact.why] : []));
  if (why === undefined) return [];
  const advice = rich`on ${name}: ${cmd`systemctl is-system-running`}`;
  return { severity: 'unknown', subject: name, headline: `cannot tell whether ${name} is shutting down`, evidence: why, advice };
}
