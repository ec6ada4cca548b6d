/** Sets Ceph's `noout` flag while a node reboots or its OSDs restart, so that Ceph does not rebalance its data. */
import { CommandFailedError } from '../../../../clients/core/command.ts';
import { hasLeftCluster } from '../../../../model/cluster/cluster-state.ts';
import { runQuery } from '../../../../clients/core/query.ts';
import { PauseError, type PauseCode } from '../../../../model/run/pause.ts';
import { listNooutTargets, type TemporaryChange } from '../../../../model/run/temporary-change.ts';
import type { UnsetNooutStep, SetNooutStep } from '../../../../model/plan/step.ts';
import { getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepHandler } from '../../../../engine/context/step-handler.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import { cephDaemonsQuery } from '../../clients/ceph/daemons.ts';
import { osdOkToStopQuery } from '../../clients/ceph/ok-to-stop.ts';
import { osdMapQuery, osdTreeQuery, setCephNoout, type CephOsdMap } from '../../clients/ceph/osd-map.ts';
import { waitUntil, type PendingPoll, type PollResult } from '../../../../engine/waiting/wait.ts';
import { findUnhealthyNode } from '../wait-for-checks.ts';
import { getPurpose } from '../../../../model/run/run-spec.ts';
import { posixQuoteAll } from '../../../../model/text/posix-quote.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

type NooutChange = Extract<TemporaryChange, { kind: 'noout' }>;

/**
 * The state before `noout` is set. `unflaggedOsds` is present only if the flag has to be set on individual OSDs, which is the case when no
 * CRUSH bucket with the node's name contains all of the node's OSDs.
 */
type BeforeNoout = { osds: readonly string[]; wasSet: boolean; unflaggedOsds?: readonly string[] };

export const setCephNooutHandler: StepHandler<SetNooutStep, BeforeNoout> = {
  // We remember whether the flag was already set, because someone else's flag must not be removed afterwards.
  remember: async ({ machine: node }, context) => {
    const shell = getLocalShell(context);
    const [daemons, buckets, osdMap] = await Promise.all([
      runQuery(shell, cephDaemonsQuery),
      runQuery(shell, osdTreeQuery),
      runQuery(shell, osdMapQuery),
    ]);
    const existing = osdMap.osdStates.map(({ id }) => String(id));
    const osds = daemons.flatMap(({ type, id, host }) => (type === 'osd' && host === node && existing.includes(id) ? [id] : []));
    if (osds.every((id) => buckets[node]?.includes(Number(id)) === true)) return { osds, wasSet: hasNoout(osdMap, node) };
    const ownOsds = findNooutChange(node, context)?.osds ?? [];
    const unflaggedOsds = osds.filter((id) => ownOsds.includes(Number(id)) || !hasNoout(osdMap, `osd.${id}`));
    return { osds, wasSet: unflaggedOsds.length === 0, unflaggedOsds };
  },
  run: async ({ machine: node, kind }, before, context) => {
    await assertOsdsSafeToStop(node, before.osds.map(Number), context).catch(async (error: unknown) => {
      if (!(error instanceof PauseError) || error.code !== 'protect.failed') throw error;
      // Waiting for Ceph does not help if an update has taken down the OSDs of an earlier node. That pause names the node and its rollback.
      throw (await findUnhealthyNode({ machine: node, kind }, context))?.pause ?? error;
    });
    if (before.wasSet) return;
    const change = buildNooutChange(node, before);
    await context.record({ type: 'change.made', change });
    await setCephNoout(getLocalShell(context), listNooutTargets(change), 'set');
  },
  probe: async ({ machine: node }, before, context) => {
    const osdMap = await runQuery(getLocalShell(context), osdMapQuery);
    const isSet = listNooutTargets(buildNooutChange(node, before)).every((target) => hasNoout(osdMap, target));
    return isSet ? { yes: true } : { yes: false, evidence: `noout is not set for ${node}` };
  },
  pollMs: 2000,
  onTimeout: createPauseOnTimeoutHandler(
    'protect.failed',
    (node) => `could not set Ceph's noout flag for ${node}`,
    rich`check ${cmd`ceph -s`}, then: ${cmd`proxroll resume`}`,
  ),
};

export const unsetCephNooutHandler: StepHandler<UnsetNooutStep> = {
  run: async ({ machine: node }, _remembered, context) => {
    const change = findNooutChange(node, context);
    if (change === undefined) return;
    await setCephNoout(getLocalShell(context), listNooutTargets(change), 'unset').catch(async (error: unknown) => {
      // Ceph answers EINVAL for a CRUSH bucket or OSD that was removed together with its node.
      if (!(error instanceof CommandFailedError && error.answer.exitCode === 22 && hasLeftCluster(context.getClusterState(), node)))
        throw error;
      await context.record({ type: 'change.reverted', change, detail: 'its node has left the cluster' });
    });
  },
  probe: async ({ machine: node }, _remembered, context) => {
    const change = findNooutChange(node, context);
    if (change === undefined && hasLeftCluster(context.getClusterState(), node)) return { yes: true };
    if (change === undefined) return { yes: true, detail: 'noout was already set before the run, so it is kept' };
    if (await confirmNooutUnset(change, context)) return { yes: true };
    const advice = cmd`ceph osd unset-group noout ${posixQuoteAll(listNooutTargets(change))}`;
    return { yes: false, evidence: `noout is still set for ${node}`, advice };
  },
  pollMs: 2000,
  onTimeout: ({ machine: node }, evidence, advice = rich`check ${cmd`ceph -s`}`) => ({
    code: 'protect.failed',
    reason: {
      headline: `could not remove Ceph's noout flag for ${node}`,
      evidence,
      advice: rich`${advice}, then: ${cmd`proxroll resume`}`,
    },
  }),
};

/**
 * Sets `noout` for OSDs that are about to restart, so that Ceph does not move their data if they start slowly or the run pauses. A flag
 * that someone else has set is left alone. It is safe to repeat.
 */
export async function setNooutForRestart(node: string, osds: readonly number[], context: RunContext): Promise<void> {
  const shell = getLocalShell(context);
  let change = findNooutChange(node, context);
  if (change === undefined) {
    const osdMap = await runQuery(shell, osdMapQuery);
    const unflagged = osds.filter((id) => !hasNoout(osdMap, `osd.${id}`));
    if (unflagged.length === 0) return;
    change = { kind: 'noout', node, osds: unflagged };
    await context.record({ type: 'change.made', change });
  }
  await setCephNoout(shell, listNooutTargets(change), 'set');
}

/** Removes the flag that `setNooutForRestart` has set. Returns false if Ceph still shows it. */
export async function unsetNooutAfterRestart(node: string, context: RunContext): Promise<boolean> {
  const change = findNooutChange(node, context);
  if (change === undefined) return true;
  await setCephNoout(getLocalShell(context), listNooutTargets(change), 'unset');
  return confirmNooutUnset(change, context);
}

async function confirmNooutUnset(change: NooutChange, context: RunContext): Promise<boolean> {
  const osdMap = await runQuery(getLocalShell(context), osdMapQuery);
  if (listNooutTargets(change).some((target) => hasNoout(osdMap, target))) return false;
  await context.record({ type: 'change.reverted', change });
  return true;
}

/**
 * How long `ceph osd ok-to-stop` is retried. A refusal is often temporary, for example after an OSD or the Ceph manager has restarted.
 * Proxmox VE itself also tries four times.
 */
const okToStopTimeoutMs = 60_000;
const okToStopPollIntervalMs = 15_000;

/**
 * Waits until Ceph agrees that the OSDs may stop. This is also called before a drain, so that guests are not moved for nothing when a pool
 * has no spare replica.
 *
 * @throws PauseError if Ceph still refuses at the timeout.
 */
export async function assertOsdsSafeToStop(
  node: string,
  osds: readonly number[],
  context: RunContext,
  code: PauseCode = 'protect.failed',
): Promise<void> {
  const waitFor = (error: Error): PendingPoll<void> => ({
    waitingFor: `Ceph to agree that the OSDs on ${node} may stop`,
    onTimeout: () => {
      throw error;
    },
  });
  const poll = async (): Promise<PollResult<void>> => {
    try {
      const stopping = getPurpose(context.runtime.config).kind === 'node-rollback' ? await filterRunningOsds(osds, context) : osds;
      if (stopping.length === 0 && osds.length > 0) return { value: undefined };
      const safety = await runQuery(getLocalShell(context), osdOkToStopQuery(stopping));
      return safety.safe ? { value: undefined } : waitFor(buildUnsafeOsdsPause(code, node, safety.why));
    } catch (error) {
      if (!isTransientError(error)) throw error;
      return waitFor(error);
    }
  };
  await waitUntil({ purpose: 'precondition', timeoutMs: okToStopTimeoutMs, pollMs: okToStopPollIntervalMs, poll }, context);
}

/** A rollback may reboot a node whose OSDs are down already, even while Ceph could not spare them. */
async function filterRunningOsds(osds: readonly number[], context: RunContext): Promise<readonly number[]> {
  const { osdStates } = await runQuery(getLocalShell(context), osdMapQuery);
  return osds.filter((osd) => !osdStates.some(({ id, isUp }) => id === osd && !isUp));
}

function buildUnsafeOsdsPause(code: PauseCode, node: string, why: string): PauseError {
  return new PauseError(code, {
    headline: `Ceph reports that it is not safe to stop the OSDs on ${node}`,
    evidence: why,
    advice: rich`wait until ceph -s shows all placement groups as active+clean; if it already does, check with "${cmd`ceph osd pool ls detail`}" that every pool's size is greater than its min_size; then: ${cmd`proxroll resume`}`,
  });
}

function findNooutChange(node: string, context: RunContext): NooutChange | undefined {
  return context.state().temporaryChanges.find((change): change is NooutChange => change.kind === 'noout' && change.node === node);
}

function buildNooutChange(node: string, { unflaggedOsds }: BeforeNoout): NooutChange {
  return { kind: 'noout', node, ...(unflaggedOsds === undefined ? {} : { osds: unflaggedOsds.map(Number) }) };
}

function hasNoout({ groupFlags }: CephOsdMap, target: string): boolean {
  return Object.hasOwn(groupFlags, target) && groupFlags[target]?.includes('noout') === true;
}
