/**
 * Protects the clients that write to a guest over SMB or NFS. Unlike a server under `machines`, it stays online, and gets the updates that
 * interrupt no transfer even if its clients never stop.
 */
import { ProcessStoppedError } from '../../engine/requests/control-requests.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import { getTimeLeftMs } from '../../engine/time-budget/time-left.ts';
import type { MachineStepHandler } from '../../engine/context/step-handler.ts';
import { waitUntil, type PollResult } from '../../engine/waiting/wait.ts';
import { describeWriters, servesNfs, servesSmb, type ShareProtocols } from '../../gates/disruption/file-servers.ts';
import { hasStepRole, type MachineStep } from '../../model/plan/step.ts';
import { knownValue, unknownValue, valueOrDefault } from '../../model/query-result.ts';
import { getListRecordedBeforePatching, refreshMachineConnectionTarget } from '../os-patching/machine/define-step.ts';
import { readSambaWriters, readShareWriters } from '../pve/discovery/storage/share-writers.ts';
import { noNfsWriters, readNfsWriters } from '../pve/discovery/storage/nfs-writers.ts';
import { catchTransientError } from '../../engine/errors/transient-errors.ts';
import { stripArchitecture } from '../../model/packages/package-set.ts';
import { StepPostponedError } from '../../engine/machines/skipped-turns.ts';
import { hasMachineChanged, isRestartStep, isUpgradeStep, listTurnSteps } from '../../engine/turns/turn-progress.ts';
import { isGuestRestartDeferredToNodeReboot } from '../../engine/turns/turn-steps.ts';
import { minutesToMs } from '../../engine/waiting/step-timeouts-and-attempts.ts';
import { getInterruptionId, isInterruptionAccepted, offerInterruption } from '../../model/run/interruption.ts';
import { rich } from '../../model/text/rich-text.ts';
import type { MachineRef } from '../../model/guests/guest-identities.ts';

declare module '../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The titles of the guests whose writers have had their time. */
    serversWaitedFor?: Set<string>;
  }
}

const maxWaitMs = 10 * 60_000;
/** Upgrading one of these restarts the server. */
const serverPackages = { smb: ['samba', 'samba-server', 'ksmbd-tools'], nfs: ['nfs-kernel-server', 'nfs-utils', 'nfs-ganesha'] };

/** A step that has begun is finished without asking, because it may be the reason why the server does not answer. */
function mustAskForWriters(step: MachineStep, context: RunContext): boolean {
  const { smb, nfs } = getProtocols(step, context);
  return (smb || nfs) && context.state().steps.get(step.id)?.status !== 'in-flight';
}

function getProtocols(step: MachineStep, context: RunContext): ShareProtocols {
  const sockets = getListRecordedBeforePatching(step, 'ports', context) ?? [];
  return { smb: servesSmb(sockets), nfs: servesNfs(sockets) };
}

export function withWriterWait(handler: MachineStepHandler): MachineStepHandler {
  return {
    ...handler,
    waitUntilReady: async (step, context) => {
      const hasWaited = mustAskForWriters(step, context) && (await waitForWriters(step, context));
      return (await handler.waitUntilReady?.(step, context)) === true || hasWaited;
    },
  };
}

function mayInterruptTransfers(step: MachineStep, { smb, nfs }: ShareProtocols): boolean {
  const packages = [...(smb ? serverPackages.smb : []), ...(nfs ? serverPackages.nfs : [])];
  const hasServer = step.set?.changes.some(({ name }) => packages.includes(stripArchitecture(name))) === true;
  return hasStepRole(step, 'restart', 'update-command') || (hasStepRole(step, 'package-upgrade') && hasServer);
}

/** A turn does not begin to change its guest if it could not make its first change, or the restart that verifies it. */
function needsIdleServer(step: MachineStep, protocols: ShareProtocols, context: RunContext): boolean {
  const state = context.state();
  if (hasMachineChanged(step.machine, state)) return mayInterruptTransfers(step, protocols);
  const steps = listTurnSteps(step.machine, state);
  const restarts = isGuestRestartDeferredToNodeReboot(step.machine, state) ? [] : steps.filter(isRestartStep);
  return [step, ...steps.filter(isUpgradeStep).slice(0, 1), ...restarts].some((one) => mayInterruptTransfers(one, protocols));
}

/**
 * Returns whether it had to wait. Most of a short window is left to the other guests.
 *
 * @throws StepPostponedError if the writers outlast the wait, and the step or its turn would interrupt them.
 */
async function waitForWriters(step: MachineStep, context: RunContext): Promise<boolean> {
  const { machine } = step;
  const protocols = getProtocols(step, context);
  const needsIdle = needsIdleServer(step, protocols, context);
  const waitedFor = (context.perRun.serversWaitedFor ??= new Set<string>());
  const server = { machine, vmid: step.guest?.vmid };
  if (isInterruptionAccepted(server, 'clients', context.state()) || (waitedFor.has(machine) && !needsIdle)) return false;
  let hasWaited = false;
  const poll = async (): Promise<PollResult<boolean>> => {
    const error = await catchTransientError(() => refreshMachineConnectionTarget(step, context));
    const writers =
      error === undefined ? await readShareWriters(getHostShell(context, machine), protocols, context) : unknownValue(error.message);
    const why = describeWriters(writers);
    if (why === undefined) return { value: hasWaited };
    hasWaited = true;
    const onTimeout = (): boolean => {
      waitedFor.add(machine);
      if (needsIdle) throw createPostponement(server, why);
      return true;
    };
    return { waitingFor: `a transfer to end: ${why}`, onTimeout };
  };
  const limitMs = Math.min(maxWaitMs, minutesToMs(context.runtime.config.deadlines.drain), getTimeLeftMs(context) / 4);
  const timeoutMs = waitedFor.has(machine) ? 0 : limitMs;
  const createStopError = (): ProcessStoppedError => new ProcessStoppedError(step);
  return waitUntil({ purpose: 'precondition', timeoutMs, pollMs: 5000, maxPollMs: 15_000, createStopError, poll }, context);
}

function createPostponement(guest: MachineRef, why: string): StepPostponedError {
  return new StepPostponedError('reboot.unsafe', {
    headline: why,
    evidence: '',
    advice: (retry) => rich`the next run tries again; ${offerInterruption([getInterruptionId(guest, 'clients')], retry)}`,
  });
}

/** A server that is too broken to list its clients needs the rollback most, so only a known writer prevents it. */
export function withWriterCheckBeforeRollback(handler: MachineStepHandler): MachineStepHandler {
  return {
    ...handler,
    dependencies: async (step, memo, context) => {
      const dependencies = (await handler.dependencies?.(step, memo, context)) ?? [];
      if (!mustAskForWriters(step, context)) return dependencies;
      const [hostShell, { smb, nfs }] = [getHostShell(context, step.machine), getProtocols(step, context)];
      const { clients, isMeasured } = nfs ? await readNfsWriters(hostShell, context) : noNfsWriters;
      const writers = smb ? valueOrDefault(await readSambaWriters(hostShell), []) : [];
      const activities = [
        ...writers.map(({ client, file }) => `${client} is writing to ${file}`),
        ...(isMeasured && clients.length > 0 ? [`${clients.join(' or ')} is writing over NFS`] : []),
      ];
      return [...dependencies, knownValue({ kind: 'clients-since-snapshot', activities } as const)];
    },
  };
}
