/** The steps that empty a node. They set the goal `off-node`. */
import { admitGuestsOfStep } from '../../../../engine/approval/admit-step.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { recordLateGuestBaselines } from '../../../../engine/health/recovery-gate.ts';
import { confirmStepAllowed } from '../../../../engine/disruptions/step-permission.ts';
import { createPauseOnTimeoutHandler, type StepHandler } from '../../../../engine/context/step-handler.ts';
import { minutesToMs } from '../../../../engine/waiting/step-timeouts-and-attempts.ts';
import type { DrainStep, StopGuestsStep } from '../../../../model/plan/step.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { ensureStorageServersLocated, refreshClusterState } from '../../discovery/refresh.ts';
import { createStartedVmReader } from '../../discovery/guests/running-machines.ts';
import { formatManualDrainAdvice, listDrainObstacles } from '../../guest-decisions/drain/drain-obstacles.ts';
import { assessEvacuation } from '../../guest-decisions/drain/evacuation-status.ts';
import { limitToPrefetchBatch, listFirstGuestsToMove } from '../../migration/drain-prefetch.ts';
import { getMigrationResultsByStep, guestMoverPollIntervalMs, moveGuests } from '../../migration/mover.ts';
import { evaluate, evaluateIfReadable } from '../../migration/observe.ts';
import {
  consumePrefetchedPreconditions,
  getMigrationBlockersByNode,
  prefetchMigrationPreconditions,
} from '../../migration/precondition-cache.ts';
import { beginRound, createSession, type Session } from '../../migration/session.ts';
import { announceReboot } from '../../migration/announce-reboot.ts';
import {
  assessPendingHaMaintenance,
  callOffHaMaintenance,
  repeatHaMaintenanceRequest,
  withdrawHaMaintenanceRequest,
} from '../ha/ha-maintenance.ts';
import { freshClusterStateMaxAgeMs, mayBeMissingQuorumVotes, repeatNodeChecks, waitForNodeChecksToPass } from '../wait-for-checks.ts';
import { readFirstGuests } from './first-guests.ts';
import { waitForWritersBeforeDrain } from './writer-wait.ts';
import { joinText, rich, type RichText } from '../../../../model/text/rich-text.ts';

const maxStateAgeMs = 60_000;

export const drainHandler: StepHandler<DrainStep> = {
  recheck: repeatNodeChecks,
  needsRecheck: mayBeMissingQuorumVotes,
  waitUntilReady: waitForWritersBeforeDrain,
  run: async (step, _remembered, context) => {
    // Discard the result of any earlier drain of this node by the same process.
    getMigrationResultsByStep(context).delete(step.id);
    // The cached cluster state may be outdated after a resume, or after a query to a node that has just gone down.
    if (context.getClusterStateAgeMs() > maxStateAgeMs) await context.refreshClusterState();
    for (const { vmid } of context.state().plan?.nodePlans.find(({ node }) => node === step.machine)?.out ?? [])
      await context.runtime.stages.nodes.releaseKeptSnapshots?.beforeMigration(vmid, context);
    const goal = { goal: 'off-node', step } as const;
    const session = createDrainSession(step, context);
    const firstVmids = (await readFirstGuests(step.machine, context)).map(({ vmid }) => vmid);
    const announcesLate = step.sparesStopped !== true && firstVmids.length > 0;
    session.memory = { ...session.memory, firstVmids, announcesLate };
    // The guest decisions ask for requests, the window and the alerts again after this wait.
    if (step.sparesStopped !== true && !announcesLate) await announceReboot(step.machine, 'shutdown', context);
    const result = await moveGuests(goal, session, session.memory.beganAtMs + minutesToMs(context.runtime.config.deadlines.drain));
    if (result.kind === 'reached') return;
    const obstacles = (await evaluateIfReadable((situation) => listDrainObstacles(step, situation), session)) ?? [];
    const { reason } = drainHandler.onTimeout(step, [result.waitingFor, ...obstacles.flatMap(({ evidence }) => evidence ?? [])].join('; '));
    const remedies = joinText(
      obstacles.map(({ advice }) => advice),
      '; ',
    );
    const advice = obstacles.length === 0 ? reason.advice : (retry: RichText) => rich`${remedies}; then: ${retry}`;
    session.memory = { pause: new PauseError('drain.deadline', { ...reason, advice }), ...session.memory };
    // The migrations and shutdowns in progress are still followed to their end. Each of them has its own timeout.
    await moveGuests(goal, session, Number.POSITIVE_INFINITY);
  },
  probe: async (step, _remembered, context) => {
    const finalResult = getMigrationResultsByStep(context).get(step.id);
    if (finalResult !== undefined) return finalResult;
    await ensureStorageServersLocated(context);
    return evaluate((situation) => assessEvacuation(step, situation), beginRound(createSession(context)));
  },
  pollMs: guestMoverPollIntervalMs,
  onTimeout: createPauseOnTimeoutHandler(
    'drain.deadline',
    (node) => `timed out while moving guests off ${node}`,
    (node, retry) => rich`${formatManualDrainAdvice(node)}; then: ${retry}`,
  ),
};

/**
 * Just before the reboot, shuts down the guests that the drain left running. The reboot checks must pass first, so that the guests are not down
 * while the run waits for those checks.
 */
export const stopGuestsHandler: StepHandler<StopGuestsStep> = {
  waitUntilReady: waitForWritersBeforeDrain,
  run: async (step, remembered, context) => {
    await waitForNodeChecksToPass(step.machine, context, { reboots: true }, freshClusterStateMaxAgeMs);
    await confirmStepAllowed(step, context);
    await drainHandler.run(toDrainStep(step), remembered, context);
  },
  probe: (step, remembered, context) => drainHandler.probe(toDrainStep(step), remembered, context),
  pollMs: guestMoverPollIntervalMs,
  onTimeout: (step, evidence) => drainHandler.onTimeout(toDrainStep(step), evidence),
};

function toDrainStep(step: StopGuestsStep): DrainStep {
  return { ...step, kind: 'drain' };
}

function createDrainSession(step: DrainStep, context: RunContext): Session {
  const preconditions = consumePrefetchedPreconditions(step.machine, context);
  // The plan also moves guests of other nodes, to free memory.
  const planned = context.state().plan?.nodePlans.find(({ node }) => node === step.machine)?.out ?? [];
  const addStartedVms = createStartedVmReader(
    ({ vmid, node }) => node === step.machine || planned.some((move) => move.vmid === vmid && move.from === node),
    context,
  );
  return createSession(context, {
    listGuests: async (upcoming) => {
      await ensureStorageServersLocated(context);
      const guests = limitToPrefetchBatch(upcoming ?? listFirstGuestsToMove(step.machine, context), context);
      const [listed] = await Promise.all([
        refreshClusterState(context),
        prefetchMigrationPreconditions(guests, context.getClusterState(), preconditions),
      ]);
      return addStartedVms(listed);
    },
    admitGuests: async (cluster) => {
      await admitGuestsOfStep(step, cluster, context);
      return recordLateGuestBaselines(step, cluster, context);
    },
    repeatMaintenanceRequest: repeatHaMaintenanceRequest,
    withdrawMaintenanceRequest: withdrawHaMaintenanceRequest,
    callOffMaintenance: callOffHaMaintenance,
    readers: {
      cluster: async () => addStartedVms(await refreshClusterState(context)),
      maintenanceGate: (node) => assessPendingHaMaintenance(node, context),
      migrationBlockers: (guest, cluster) => getMigrationBlockersByNode(guest, cluster, preconditions),
    },
  });
}
