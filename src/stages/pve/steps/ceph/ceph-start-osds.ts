/** Starts the OSDs that were stopped for a reboot, if that reboot is called off. */
import { runQueries } from '../../../../clients/core/query.ts';
import { bootIdQuery } from '../../../../clients/linux/host.ts';
import { isShuttingDownQuery } from '../../../../clients/linux/systemd/systemd.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import type { StepHandler } from '../../../../engine/context/step-handler.ts';
import { isTransientError, unwrapQueryResultOrThrow } from '../../../../engine/errors/transient-errors.ts';
import type { CephDaemon } from '../../../../model/cluster/ceph.ts';
import { buildNodeStepId, type StartOsdsStep } from '../../../../model/plan/step.ts';
import type { TemporaryChange } from '../../../../model/run/temporary-change.ts';
import { controlCephUnits } from '../../clients/ceph/units.ts';
import { buildCephWaitResult, checkCephRecovery } from './ceph-recovery.ts';
import { isRebootUnderWay } from '../reboot/reboot-request.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

type StoppedOsds = Extract<TemporaryChange, { kind: 'osds-stopped' }>;

export const startOsdsHandler: StepHandler<StartOsdsStep> = {
  run: async ({ machine: node }, _remembered, context) => {
    const change = findStoppedOsds(node, context);
    if (change !== undefined && (await readBootPhase(change, context)) === 'running')
      await controlCephUnits(getHostShell(context, node), 'start', listOsds(change));
  },
  probe: async (step, _remembered, context) => {
    const { machine: node, awaitsRecovery = false } = step;
    const change = findStoppedOsds(node, context);
    if (change !== undefined) {
      const phase = await readBootPhase(change, context);
      if (phase === 'shutting-down') return { yes: false, evidence: `${node} is shutting down` };
      if (phase === 'rebooted') {
        await forgetStoppedOsdsAfterBoot(node, context);
        return { yes: true };
      }
      const { problems } = await checkCephRecovery(listOsds(change), false, context);
      if (problems.length > 0) return { yes: false, evidence: problems.join('; ') };
      await context.record({ type: 'change.reverted', change, rebootCalledOff: true });
    }
    if (!awaitsRecovery) return { yes: true };
    const recovery = await checkCephRecovery([], true, context);
    return recovery.problems.length === 0 ? { yes: true } : buildCephWaitResult(step, recovery, context);
  },
  pollMs: 2000,
  onTimeout: ({ machine: node }, evidence) => ({
    code: 'ceph.restart',
    reason: {
      headline: `the OSDs of ${node} have not recovered after its reboot was called off`,
      evidence,
      advice: rich`check ${cmd`ceph -s`}, and on ${node}: ${cmd`systemctl status 'ceph-osd@*'`}; then: ${cmd`proxroll resume`}`,
    },
  }),
};

export function findStoppedOsds(node: string, context: RunContext): StoppedOsds | undefined {
  return context.state().temporaryChanges.find((change): change is StoppedOsds => change.kind === 'osds-stopped' && change.node === node);
}

/**
 * Plans a step that starts the node's stopped OSDs when a run resumes, so that Ceph is healthy before the reboot is tried again. No step is
 * planned if the reboot is already under way.
 */
export async function planOsdStartOnResume(node: string, context: RunContext): Promise<readonly StartOsdsStep[]> {
  // The OSDs may already have been started when the run paused. The step is still needed then, because Ceph may not have recovered yet.
  const wereStarted = [...context.state().steps.values()].some(({ step }) => step.kind === 'start-osds' && step.machine === node);
  if (findStoppedOsds(node, context) === undefined && !wereStarted) return [];
  try {
    if (await isRebootUnderWay(node, context)) return [];
  } catch (error) {
    // The node does not respond, so it may be shutting down. If it is not, the reboot step starts the OSDs later.
    if (isTransientError(error)) return [];
    throw error;
  }
  const why = 'Ceph must be healthy before the reboot is tried again';
  return [{ id: buildNodeStepId(node, 'start-osds'), kind: 'start-osds', machine: node, why, awaitsRecovery: true }];
}

/**
 * Starts the OSDs that were stopped for a reboot, without waiting for them. The journal still lists the OSDs as stopped, so a failed start
 * is retried later.
 */
export async function tryStartingStoppedOsds(node: string, context: RunContext): Promise<void> {
  const change = findStoppedOsds(node, context);
  try {
    if (change !== undefined) await controlCephUnits(getHostShell(context, node), 'start', listOsds(change));
  } catch (error) {
    if (!isTransientError(error)) throw error;
    await context.record({
      type: 'warned',
      subject: node,
      headline: `could not start its OSDs again: ${error.message}`,
      isPredicate: true,
      advice: '',
    });
  }
}

/**
 * Starts the OSDs that were stopped for a reboot, if their node responds and is not rebooting. Unlike the `start-osds` step, this function
 * does not query Ceph.
 */
export async function tryStartingOsdsUnlessRebooting(node: string, context: RunContext): Promise<void> {
  const change = findStoppedOsds(node, context);
  try {
    if (change === undefined || (await readBootPhase(change, context)) !== 'running' || (await isRebootUnderWay(node, context))) return;
  } catch (error) {
    if (isTransientError(error)) return;
    throw error;
  }
  await tryStartingStoppedOsds(node, context);
}

/**
 * Records in the journal that the OSDs no longer have to be started. They start automatically when the node boots, and the rejoin step
 * waits for them.
 */
export async function forgetStoppedOsdsAfterBoot(node: string, context: RunContext): Promise<void> {
  const change = findStoppedOsds(node, context);
  if (change !== undefined) await context.record({ type: 'change.reverted', change, detail: 'they start with the node' });
}

async function readBootPhase({ node, bootId }: StoppedOsds, context: RunContext): Promise<'running' | 'shutting-down' | 'rebooted'> {
  const { stopping, now } = await runQueries(getHostShell(context, node), { stopping: isShuttingDownQuery, now: bootIdQuery });
  if (unwrapQueryResultOrThrow(now) !== bootId) return 'rebooted';
  return unwrapQueryResultOrThrow(stopping) ? 'shutting-down' : 'running';
}

function listOsds({ node, osds }: StoppedOsds): readonly CephDaemon[] {
  return osds.map((id) => ({ type: 'osd', id: String(id), host: node }));
}
