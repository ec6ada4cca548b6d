/** Decides which nodes a run leaves alone. */
import { formatHoldSummary } from '../../../model/holds-and-freezes/holds-and-freezes.ts';
import type { NodeFacts } from '../../../model/cluster/node.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { isNodeExcluded, locateNodeSetting } from '../../../config/node-settings.ts';
import { describeObstacle, findNodeLimit } from '../../../model/run/node-limit.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { manualNodeAdvice } from '../../../config/sections/nodes.ts';

/** Returns why a node is excluded from the run, if it is. The run neither refreshes the package lists of such a node nor patches it. */
export function findNodeSkipReason(node: NodeFacts, config: RunConfig, only: readonly string[]): SkipReason | undefined {
  if (config.spec?.scope.completedMachines?.includes(node.name) === true)
    return { why: 'a retry covers only the work that is still due', remedy: cmd`proxroll run --node ${node.name}`, isExpected: true };
  const limit = findNodeLimit(config, node.name);
  if (limit !== undefined && limit.skips !== 'reboot') return { why: describeObstacle(limit), remedy: limit.advice };
  if (isNodeExcluded(config, node.name))
    return {
      why: 'excluded by patch: false',
      remedy: `remove ${locateNodeSetting(config, node.name, 'patch')}. ${manualNodeAdvice}`,
      isExpected: true,
    };
  if (only.length > 0 && !only.includes(node.name))
    return { why: 'not selected with --node', remedy: `add --node ${node.name}`, isExpected: true };
  if (!node.host.answered) {
    const { code, why, isSudoRefusal } = node.host;
    // The check `ssh` quotes the error, once for all nodes that refuse.
    if (code !== 'login') return { blocker: 'unreadable', why: `does not answer: ${why}`, remedy: fixAndRecheck };
    return {
      blocker: 'login',
      why: isSudoRefusal === true ? 'lacks the sudo rule for ssh_user' : 'refuses the SSH login',
      remedy: rich`for the fix, see: ${cmd`proxroll check`}`,
    };
  }
  const { hold } = node.host.facts;
  if (hold.known && hold.value !== 'none') {
    const summary = formatHoldSummary(hold.value.text);
    return {
      why: `held by ${hold.value.path}${summary === '' ? '' : `: ${summary}`}`,
      remedy: rich`${cmd`proxroll unhold ${node.name}`}, or remove that file`,
      isExpected: true,
      isOnHold: true,
    };
  }
  return undefined;
}

export const fixAndRecheck = rich`fix that, then: ${cmd`proxroll check`}`;
