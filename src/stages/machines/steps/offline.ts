/** Takes a server offline for its clients while it is patched. The server is brought back online afterwards, even if patching fails. */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { getStepStageName, type MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { createMachineStep, createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/steps/step-handler.ts';
import { getSiblingStepId } from '../../../engine/steps/step-ids.ts';
import { ProcessStoppedError } from '../../../engine/lifecycle/control-requests.ts';
import { wrapQueryErrorAsStepNotStarted } from '../../../engine/steps/transient-errors.ts';
import { defineMachineStep } from '../../os-patching/steps/define-step.ts';
import { getStorageServerDriver } from '../server-drivers.ts';
import { pauseOnBusyStorageServerTimeout, formatStorageServerActivities, listStorageServerActivities } from './wait-until-idle.ts';
import { waitUntil, type PollResult } from '../../../engine/steps/wait.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { confirmStepAllowed } from '../../../engine/safety/step-permission.ts';

type OfflineChange = Extract<TemporaryChange, { kind: 'closed' }>;

function findOfflineChange({ node }: MachineStep, context: RunContext): OfflineChange | undefined {
  return context.state().loans.find((change): change is OfflineChange => change.kind === 'closed' && change.node === node);
}

async function readServices(step: MachineStep, context: RunContext) {
  return getStorageServerDriver(step, context).readServices(
    getHostShell(context, step.node),
    findOfflineChange(step, context)?.doors ?? [],
  );
}

const stepTraits = { attempts: 'other', usuallyS: 5, work: 'settings of the cluster' } as const;

export const bringStorageServerOnlineHandler = defineMachineStep(
  { ...stepTraits, deadlineKeys: ['maintenance'], awaited: 'the server to come back online', restoresNode: true },
  {
    run: async (step, _memo, context) => {
      const server = getStorageServerDriver(step, context);
      for (const service of (await readServices(step, context)).offline)
        await runCommandOrThrow(getHostShell(context, step.node), server.bringOnline(service));
    },
    probe: async (step, _memo, context) => {
      const { offline } = await readServices(step, context);
      if (offline.length > 0) return { yes: false, seen: `${offline.join(', ')} is still offline`, again: true };
      const change = findOfflineChange(step, context);
      if (change !== undefined) await context.record({ type: 'loan.returned', loan: change });
      return { yes: true };
    },
    onTimeout: createPauseOnTimeoutHandler(
      'rejoin.deadline',
      (node) => `${node} is still offline`,
      'bring the server online manually; to see the commands, run: proxroll loans',
    ),
  },
);

const pollMs = 5000;

export const takeStorageServerOfflineHandler = defineMachineStep(
  { ...stepTraits, deadlineKeys: ['drain'], awaited: 'the last clients to finish' },
  {
    run: async (step, _memo, context) => {
      const server = getStorageServerDriver(step, context);
      const { online } = await readServices(step, context);
      if (online.length === 0) return;
      // The server's activity is checked again, because the run may have been paused since the server was last seen idle.
      if (await waitUntilClear(step, context, () => describeActivity(step, context))) await confirmStepAllowed(step, context);
      const doors = [...new Set([...(findOfflineChange(step, context)?.doors ?? []), ...online])];
      const back = createMachineStep(
        getStepStageName(step),
        step.node,
        'open',
        bringStorageServerOnlineHandler,
        'undoing a temporary change',
      );
      await context.record({
        type: 'loan.taken',
        loan: {
          kind: 'closed',
          node: step.node,
          doors,
          text: server.describeOffline(doors, step.node),
          byHand: doors.map((service) => server.bringOnline(service).argv.join(' ')).join('; '),
          back: { ...back, id: `put-back/${step.node}/open`, ...(step.guest === undefined ? {} : { guest: step.guest }) },
        },
      });
      for (const service of online)
        await runCommandOrThrow(getHostShell(context, step.node), server.takeOffline(service, context.state().run));
    },
    probe: async (step, _memo, context) => {
      const { online } = await readServices(step, context);
      if (online.length > 0) return { yes: false, seen: `${online.join(', ')} is still online`, again: true };
      const seen = await describeActivity(step, context);
      return seen === undefined ? { yes: true } : { yes: false, seen };
    },
    pollMs,
    onTimeout: pauseOnBusyStorageServerTimeout,
  },
);

async function describeActivity(step: MachineStep, context: RunContext): Promise<string | undefined> {
  const activities = await listStorageServerActivities(step, context);
  return activities.length === 0 ? undefined : formatStorageServerActivities(activities);
}

/**
 * Wraps a step so that it runs only while the server is offline. Pausing a run brings the server back online, so after a pause the wrapper
 * waits for new clients to finish and takes the server offline again.
 */
export function wrapStepWithStorageServerOffline(inner: MachineStepHandler): MachineStepHandler {
  return {
    ...inner,
    run: async (step, memo, context) => {
      const wasOffline = context.state().steps.get(getSiblingStepId(step, 'close'))?.status === 'done';
      if (wasOffline) await wrapQueryErrorAsStepNotStarted(takeOfflineAgain(step, context));
      await inner.run(step, memo, context);
    },
  };
}

async function takeOfflineAgain(step: MachineStep, context: RunContext): Promise<void> {
  await takeStorageServerOfflineHandler.run(step, {}, context);
  const hasWaited = await waitUntilClear(step, context, async () => {
    const result = await takeStorageServerOfflineHandler.probe(step, {}, context);
    return result.yes ? undefined : result.seen;
  });
  if (hasWaited) await confirmStepAllowed(step, context);
}

/**
 * Waits until nothing prevents the step from continuing.
 *
 * @param findBlocker Describes what the step is still waiting for, or returns `undefined` when the wait is over.
 * @returns True if the step had to wait.
 * @throws PauseError if the wait takes longer than `deadlines.drain`.
 * @throws ProcessStoppedError or CancelRequestedError.
 */
function waitUntilClear(step: MachineStep, context: RunContext, findBlocker: () => Promise<string | undefined>): Promise<boolean> {
  let hasWaited = false;
  const poll = async (): Promise<PollResult<boolean>> => {
    const blocker = await findBlocker();
    if (blocker === undefined) return { value: hasWaited };
    hasWaited = true;
    return {
      waitingFor: `${step.node} to be idle: ${blocker}`,
      onTimeout: () => {
        const { code, reason } = takeStorageServerOfflineHandler.onTimeout(step, blocker);
        throw new PauseError(code, reason);
      },
    };
  };
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.drain);
  return waitUntil({ purpose: 'precondition', timeoutMs, pollMs, createStopError: () => new ProcessStoppedError(step), poll }, context);
}
