/** Protects the clients that write to a guest over SMB or NFS. Unlike a server under `machines`, it stays online and is never skipped for them. */
import { ProcessStoppedError } from '../../engine/requests/control-requests.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import { getTimeLeftMs } from '../../engine/time-budget/time-left.ts';
import type { MachineStepHandler } from '../../engine/context/step-handler.ts';
import { waitUntil, type PollResult } from '../../engine/waiting/wait.ts';
import { servesNfs, servesSmb, type ShareProtocols } from '../../gates/disruption/file-servers.ts';
import { hasStepRole, type MachineStep } from '../../model/plan/step.ts';
import { knownValue, valueOrDefault } from '../../model/query-result.ts';
import { formatShortList } from '../../model/text/format.ts';
import { getListRecordedBeforePatching, refreshMachineConnectionTarget } from '../os-patching/machine/define-step.ts';
import { warnOfCutTransfers, listAwaitedWriters, readSambaWriters } from '../pve/discovery/storage/share-writers.ts';
import { noNfsWriters, readNfsWriters } from '../pve/discovery/storage/nfs-writers.ts';
import { catchTransientError } from '../../engine/errors/transient-errors.ts';
import { stripArchitecture } from '../../model/packages/package-set.ts';

const maxWaitMs = 10 * 60_000;
const nfsPackages: readonly string[] = ['nfs-kernel-server', 'nfs-utils', 'nfs-ganesha'];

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
    run: async (step, memo, context) => {
      if (hasStepRole(step, 'restart')) await warnOfCutTransfers(step.node, 'restart', context);
      else await warnOfCutTransfers(step.node, 'update', context, { smb: mayRestart(['samba'], step), nfs: mayRestart(nfsPackages, step) });
      return handler.run(step, memo, context);
    },
  };
}

function mayRestart(packages: readonly string[], step: MachineStep): boolean {
  const hasServer = step.set?.changes.some(({ name }) => packages.includes(stripArchitecture(name))) === true;
  return hasStepRole(step, 'update-command') || (hasStepRole(step, 'package-upgrade') && hasServer);
}

/** Returns whether it had to wait. Most of a short window is left to the other guests. */
function waitForWriters(step: MachineStep, context: RunContext): Promise<boolean> {
  const limitMs = Math.min(maxWaitMs, getTimeLeftMs(context) / 4);
  let hasWaited = false;
  const poll = async (): Promise<PollResult<boolean>> => {
    const error = await catchTransientError(() => refreshMachineConnectionTarget(step, context));
    if (error !== undefined) {
      hasWaited = true;
      return { waitingFor: `the guest to be located: ${error.message}`, onTimeout: () => true };
    }
    const writers = await listAwaitedWriters(getHostShell(context, step.node), getProtocols(step, context), 'update', limitMs, context);
    if (writers.length === 0) return { value: hasWaited };
    hasWaited = true;
    return { waitingFor: `${formatShortList([...new Set(writers)])} to finish writing`, onTimeout: () => true };
  };
  const createStopError = (): ProcessStoppedError => new ProcessStoppedError(step);
  return waitUntil({ purpose: 'precondition', timeoutMs: maxWaitMs, pollMs: 5000, maxPollMs: 15_000, createStopError, poll }, context);
}

/** A server that is too broken to list its clients needs the rollback most, so only a known writer prevents it. */
export function withWriterCheckBeforeRollback(handler: MachineStepHandler): MachineStepHandler {
  return {
    ...handler,
    dependencies: async (step, memo, context) => {
      const dependencies = (await handler.dependencies?.(step, memo, context)) ?? [];
      if (!mustAskForWriters(step, context)) return dependencies;
      const [hostShell, { smb, nfs }] = [getHostShell(context, step.node), getProtocols(step, context)];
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
