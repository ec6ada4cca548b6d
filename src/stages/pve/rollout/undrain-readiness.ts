/** Waits until a node is back from manual maintenance, and refuses to continue if the work on it is visibly unfinished. */
import { summarizeDpkgAudit } from '../../../clients/apt/dpkg.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { isSameBootIgnoringSoftReboots } from '../../../clients/linux/host.ts';
import { isShuttingDownQuery } from '../../../clients/linux/systemd/systemd.ts';
import { betweenMachines } from '../../../engine/requests/control-requests.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { isTransientError } from '../../../engine/errors/transient-errors.ts';
import { retractRunWarning } from '../../../engine/waiting/unresponsive-hosts.ts';
import { findUnfinishedMaintenance } from '../../../gates/drain/undrain.ts';
import { getNodeOrThrow } from '../../../model/cluster/cluster-state.ts';
import type { NodeHealthBaseline } from '../../../model/plan/step.ts';
import { mapQueryResult } from '../../../model/query-result.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { runPreflightChecks } from '../preflight-checks/preflight.ts';
import { getHostFacts } from '../discovery/nodes/node-selectors.ts';
import { listCurrentRebootReasons } from '../plan/reboot/reboot-reasons.ts';
import { waitForChecksToPass, waitForNodeFacts } from '../steps/wait-for-checks.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

const pollMs = 10_000;

/**
 * Waits until the node responds, and checks that its packages are fully installed and in use.
 *
 * @param before - The state of the node before it was drained.
 * @throws PauseError or CancelRequestedError.
 */
export async function waitUntilReadyToUndrain(node: string, before: NodeHealthBaseline, context: RunContext): Promise<void> {
  await waitUntilNodeIsUp(node, context);
  const { run, temporaryChanges } = context.state();
  // The SSH check explains a refused login or a changed host key, as after a reinstallation.
  await waitForChecksToPass(
    context,
    node,
    (cluster) =>
      runPreflightChecks(cluster, context.runtime.config, { when: 'before-node', node, run, temporaryChanges }).filter(
        ({ check }) => check === 'ssh',
      ),
    pollMs,
  );
  const facts = getHostFacts(await waitForNodeFacts(node, context, pollMs), node);
  const reason = findUnfinishedMaintenance(node, {
    unfinishedPackages: mapQueryResult(facts.dpkgAudit, summarizeDpkgAudit),
    versionBefore: before.pveVersion,
    version: facts.pveVersion,
    hasRebooted: facts.bootId.known && !isSameBootIgnoringSoftReboots(facts.bootId.value, before.bootId),
    rebootReasons: listCurrentRebootReasons(facts),
  });
  if (reason !== undefined) throw new PauseError('undrain.not-ready', reason);
}

/** The administrator may have only just switched the node on, so it gets as much time as a reboot. */
async function waitUntilNodeIsUp(node: string, context: RunContext): Promise<void> {
  const poll = async (): Promise<PollResult<void>> => {
    const why = await findReasonNodeIsDown(node, context);
    if (why === undefined) return { value: undefined };
    return {
      waitingFor: `${node} to come up: ${why}`,
      advice: formatSwitchOnAdvice(node),
      onTimeout: () => {
        throw new PauseError('undrain.not-ready', {
          headline: `${node} is offline, so it stays drained`,
          evidence: why,
          advice: rich`switch ${node} on or check its console, then: ${cmd`proxroll undrain ${node}`}`,
        });
      },
    };
  };
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.reboot);
  await waitUntil({ purpose: 'precondition', timeoutMs, pollMs, notice: { subject: node, afterMs: 0 }, poll }, betweenMachines(context));
  await retractWaitWarnings(node, context);
}

function formatSwitchOnAdvice(node: string): string {
  return `switch ${node} on if it is off`;
}

/** The warnings are taken from the journal, because an earlier `proxroll undrain` may have given up waiting and left its own behind. */
async function retractWaitWarnings(node: string, context: RunContext): Promise<void> {
  const advice = formatSwitchOnAdvice(node);
  const texts = new Set(context.state().warnings.flatMap((warning) => (warning.advice === advice ? [warning.headline] : [])));
  for (const headline of texts) await retractRunWarning({ type: 'warned', subject: node, headline, advice }, 'it is up', context);
}

/** Returns `undefined` if the node is running, even if it refuses the login. */
async function findReasonNodeIsDown(node: string, context: RunContext): Promise<string | undefined> {
  try {
    const cluster = await context.refreshClusterState();
    if (cluster.nodes.every(({ name }) => name !== node))
      throw new PauseError('undrain.not-ready', {
        headline: `${node} is no longer a member of the cluster`,
        evidence: `the members are ${cluster.nodes.map(({ name }) => name).join(', ')}`,
        advice: rich`join it to the cluster again, then: ${cmd`proxroll undrain ${node}`}; if it is gone for good: ${cmd`proxroll cancel`}`,
      });
    const { host, online } = getNodeOrThrow(cluster, node);
    if (!host.answered) return online && (host.code === 'host-key' || host.code === 'login') ? undefined : host.why;
    return (await runQuery(getHostShell(context, node), isShuttingDownQuery)) ? 'it is shutting down' : undefined;
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return error.message;
  }
}
