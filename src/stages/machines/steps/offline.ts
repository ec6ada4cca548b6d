/** Takes a server offline for its clients while it is patched. The server is brought back online afterwards, even if patching fails. */
import { posixQuoteAll } from '../../../model/text/posix-quote.ts';
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import type { MachineDependency } from '../../../gates/disruption/disruption.ts';
import { knownValue, type QueryResult } from '../../../model/query-result.ts';
import { getStepStageName, type MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createMachineStep, createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { isTransientError, StepNotAllowedError, wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { defineMachineStep, refreshMachineConnectionTarget } from '../../os-patching/machine/define-step.ts';
import { getStorageServerDriver } from '../server-usage.ts';
import { pauseOnBusyStorageServerTimeout, formatStorageServerActivities, listStorageServerActivities } from './wait-until-idle.ts';
import { readGuestsStoredOnMachine } from '../../os-patching/dependencies/dependencies.ts';
import { cmd, joinText, rich } from '../../../model/text/rich-text.ts';

type OfflineChange = Extract<TemporaryChange, { kind: 'closed' }>;

function findOfflineChange({ machine }: MachineStep, context: RunContext): OfflineChange | undefined {
  return context.state().temporaryChanges.find((change): change is OfflineChange => change.kind === 'closed' && change.machine === machine);
}

async function readServices(step: MachineStep, context: RunContext) {
  return getStorageServerDriver(step, context).readServices(
    getHostShell(context, step.machine),
    findOfflineChange(step, context)?.offlineServices ?? [],
  );
}

const stepTraits = { attempts: 'other', usuallyS: 5, work: 'settings of the cluster' } as const;

export const bringStorageServerOnlineHandler = defineMachineStep(
  { ...stepTraits, deadlineKeys: ['maintenance'], awaited: 'the server to come back online', restoresNode: true },
  {
    run: async (step, _memo, context) => {
      const server = getStorageServerDriver(step, context);
      for (const service of (await readServices(step, context)).offline)
        await runCommandOrThrow(getHostShell(context, step.machine), server.bringOnline(service));
    },
    probe: async (step, _memo, context) => {
      const { offline } = await readServices(step, context);
      if (offline.length > 0) return { yes: false, evidence: `${offline.join(', ')} is still offline`, again: true };
      const change = findOfflineChange(step, context);
      if (change !== undefined) await context.record({ type: 'change.reverted', change });
      return { yes: true };
    },
    onTimeout: createPauseOnTimeoutHandler(
      'rejoin.deadline',
      (node) => `${node} is still offline`,
      rich`bring the server online manually; to see the commands, run: ${cmd`proxroll changes`}`,
    ),
  },
);

export const takeStorageServerOfflineHandler = defineMachineStep(
  { ...stepTraits, deadlineKeys: ['drain'], awaited: 'the last clients to finish' },
  {
    dependencies: async (step, _memo, context) => [...(await readGuestsStoredOnMachine(step, context)), await readClients(step, context)],
    run: async (step, _memo, context) => {
      const server = getStorageServerDriver(step, context);
      const { online } = await readServices(step, context);
      if (online.length === 0) return;
      // Stopping Samba cuts its writers off, so they are checked at the last moment.
      const activities = await listStorageServerActivities(step, context);
      if (activities.length > 0) throw new StepNotAllowedError(formatStorageServerActivities(activities));
      const offlineServices = [...new Set([...(findOfflineChange(step, context)?.offlineServices ?? []), ...online])];
      const back = createMachineStep(
        getStepStageName(step),
        step.machine,
        'open',
        bringStorageServerOnlineHandler,
        'undoing a temporary change',
      );
      await context.record({
        type: 'change.made',
        change: {
          kind: 'closed',
          machine: step.machine,
          offlineServices,
          text: server.describeOffline(offlineServices, step.machine),
          byHand: joinText(
            offlineServices.map((service) => cmd`${posixQuoteAll(server.bringOnline(service).argv)}`),
            '; ',
          ),
          back: { ...back, id: `put-back/${step.machine}/open`, ...(step.guest === undefined ? {} : { guest: step.guest }) },
        },
      });
      for (const service of online)
        await runCommandOrThrow(getHostShell(context, step.machine), server.takeOffline(service, context.state().run));
    },
    probe: async (step, _memo, context) => {
      const { online } = await readServices(step, context);
      if (online.length > 0) return { yes: false, evidence: `${online.join(', ')} is still online`, again: true };
      const activities = await listStorageServerActivities(step, context);
      // A task may have begun just before the server went offline. The disruption gate waits for it before the next attempt.
      return activities.length === 0 ? { yes: true } : { yes: false, evidence: formatStorageServerActivities(activities), again: true };
    },
    onTimeout: pauseOnBusyStorageServerTimeout,
  },
);

async function readClients(step: MachineStep, context: RunContext): Promise<QueryResult<MachineDependency>> {
  await refreshMachineConnectionTarget(step, context);
  return knownValue({ kind: 'clients', activities: await listStorageServerActivities(step, context) });
}

function wasTakenOffline(step: MachineStep, context: RunContext): boolean {
  return context.state().steps.get(getSiblingStepId(step, 'close'))?.status === 'done';
}

/** A server is verified after it is back online, so a client may have begun to use it by the time of its rollback. */
export function addClientCheckBeforeRollback(inner: MachineStepHandler): MachineStepHandler {
  return {
    ...inner,
    dependencies: async (step, memo, context) => {
      const dependencies = (await inner.dependencies?.(step, memo, context)) ?? [];
      if (!wasTakenOffline(step, context) || findOfflineChange(step, context) !== undefined) return dependencies;
      try {
        await refreshMachineConnectionTarget(step, context);
        const activities = await listStorageServerActivities(step, context);
        return [...dependencies, knownValue({ kind: 'clients-since-snapshot', activities } as const)];
      } catch (error) {
        // A server that is too broken to list its clients needs the rollback most.
        if (!isTransientError(error)) throw error;
        return dependencies;
      }
    },
  };
}

/**
 * Wraps a step so that it runs only while the server is idle and offline. An upgrade or a power cut may have started the server's services
 * again since it was taken offline.
 */
export function wrapStepWithStorageServerOffline(inner: MachineStepHandler): MachineStepHandler {
  return {
    ...inner,
    dependencies: async (step, memo, context, hadNoEffect = false) => {
      if (context.state().steps.get(step.id)?.status === 'in-flight' && !(await isServing(step, context)))
        return (await inner.dependencies?.(step, memo, context)) ?? (hadNoEffect ? readGuestsStoredOnMachine(step, context) : []);
      return [
        ...(await (inner.dependencies?.(step, memo, context) ?? readGuestsStoredOnMachine(step, context))),
        ...(wasTakenOffline(step, context) ? [await readClients(step, context)] : []),
      ];
    },
    run: async (step, memo, context) => {
      if (wasTakenOffline(step, context)) await wrapQueryErrorAsStepNotStarted(takeOfflineAgain(step, context));
      await inner.run(step, memo, context);
    },
  };
}

/**
 * Returns true if the server has come back online, or is still finishing a task. Otherwise a step that has begun is finished without asking
 * for its clients, because the step itself may be the reason why the server does not answer.
 */
async function isServing(step: MachineStep, context: RunContext): Promise<boolean> {
  if (!wasTakenOffline(step, context)) return false;
  try {
    return !(await takeStorageServerOfflineHandler.probe(step, {}, context)).yes;
  } catch (error) {
    // The step cannot act on an unreachable server either, and reports it if that lasts.
    if (!isTransientError(error)) throw error;
    return false;
  }
}

async function takeOfflineAgain(step: MachineStep, context: RunContext): Promise<void> {
  await takeStorageServerOfflineHandler.run(step, {}, context);
  const result = await takeStorageServerOfflineHandler.probe(step, {}, context);
  if (!result.yes) throw new StepNotAllowedError(result.evidence);
}
