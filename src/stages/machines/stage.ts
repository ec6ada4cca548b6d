/** This stage patches backup servers, file servers and the other entries under `machines`. No server is patched while it is in use. */
import { findMachineConfig } from '../../config/machine-settings.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { PauseError } from '../../model/run/pause.ts';
import { getHostShell } from '../../engine/context/run-context.ts';
import { createMachineStep, type MachineStepHandler, type MachineStepHandlers } from '../../engine/context/step-handler.ts';
import { wrapQueryErrorAsStepNotStarted } from '../../engine/errors/transient-errors.ts';
import type { MachinePatchStage } from '../../engine/context/runtime.ts';
import { createOsPatchingStage } from '../os-patching/create-stage.ts';
import type { PatchableMachineInspection } from '../os-patching/inspection/inspection.ts';
import { getMachineId, type MachineToPatch } from '../os-patching/machine/machine.ts';
import { createOsPatchingHandlers } from '../os-patching/steps/index.ts';
import { getListRecordedBeforePatching } from '../os-patching/machine/define-step.ts';
import { planGuestRollback } from '../os-patching/rollback/rollback-steps.ts';
import type { StageSpecificPatchStepsByPhase } from '../os-patching/plan/plan-machine.ts';
import { selectMachinesToPatch } from './select-machines.ts';
import { listInterfacesKeepingNameAtBoot, storageServerHealthChecks } from './server-checks.ts';
import { shutDownDependentGuestsHandler, startDependentGuestsHandler } from './steps/dependent-guests.ts';
import { waitForIdleStorageServerHandler } from './steps/wait-until-idle.ts';
import {
  bringStorageServerOnlineHandler,
  takeStorageServerOfflineHandler,
  addClientCheckBeforeRollback,
  wrapStepWithStorageServerOffline,
} from './steps/offline.ts';
import { applyOmvSettingsHandler } from './steps/apply-omv-settings.ts';
import { planFailedSnapshotCleanUp } from '../os-patching/snapshots/snapshot-steps.ts';
import { cleanUpGuestsAfterRun } from '../os-patching/clean-up-after-run.ts';
import { servesSmbOrNfs } from '../../gates/disruption/file-servers.ts';
import { mapPackageSteps } from '../../model/packages/package-manager.ts';

const name = 'machines';
const common = createOsPatchingHandlers(storageServerHealthChecks);
const steps = {
  ...common,
  ...mapPackageSteps('upgrade', (_manager, step) => wrapStepWithStorageServerOffline(common[step])),
  'update-app': wrapStepWithStorageServerOffline(common['update-app']),
  restart: wrapStepWithStorageServerOffline(withInterfaceNameCheck(common.restart)),
  'shut-down': addClientCheckBeforeRollback(common['shut-down']),
  quiet: waitForIdleStorageServerHandler,
  close: takeStorageServerOfflineHandler,
  open: bringStorageServerOnlineHandler,
  settings: applyOmvSettingsHandler,
  'shut-guests': shutDownDependentGuestsHandler,
  'start-guests': startDependentGuestsHandler,
} satisfies MachineStepHandlers;

/** Refuses the restart if a network interface would be renamed, because the machine would then be unreachable. */
function withInterfaceNameCheck(restart: MachineStepHandler): MachineStepHandler {
  return {
    ...restart,
    run: async (step, memo, context) => {
      const before = getListRecordedBeforePatching(step, 'interfaces', context) ?? [];
      const stable =
        before.length > 0 ? await wrapQueryErrorAsStepNotStarted(listInterfacesKeepingNameAtBoot(getHostShell(context, step.machine))) : [];
      const lost = before.filter((interfaceName) => !stable.includes(interfaceName));
      if (lost.length > 0)
        throw new PauseError('reboot.refused', {
          headline: `${step.machine} was not restarted, because it might be unreachable afterwards`,
          evidence: `udev would rename the network interface ${lost.join(', ')}`,
          advice: "fix the machine's network configuration, then restart the machine manually",
        });
      await restart.run(step, memo, context);
    },
  };
}

function planServerSteps(
  machine: MachineToPatch,
  { ports }: PatchableMachineInspection,
  kind: string | undefined,
  guestsWithDisks: readonly GuestFacts[],
): StageSpecificPatchStepsByPhase {
  const dependants = guestsWithDisks.map((guest) => ({ kind: guest.kind, vmid: guest.vmid, title: formatGuestTitle(guest) }));
  const forGuests = dependants.length === 0 ? {} : { dependants };
  const hasClients = kind !== 'linux' || dependants.length > 0 || servesSmbOrNfs(ports);
  if (!hasClients) return {};
  return {
    before: [
      { shortKind: 'quiet', why: 'waiting until the server is idle', handler: waitForIdleStorageServerHandler, ...forGuests },
      ...(dependants.length === 0
        ? []
        : [
            {
              shortKind: 'shut-guests' as const,
              why: 'shutting down the guests that need this machine for their storage',
              handler: shutDownDependentGuestsHandler,
              dependants,
            },
          ]),
      { shortKind: 'close', why: 'taking the server offline so that no new jobs start', handler: takeStorageServerOfflineHandler },
    ],
    afterUpgrade:
      kind === 'omv'
        ? [{ shortKind: 'settings', why: 'applying the settings that the upgrade changed', handler: applyOmvSettingsHandler }]
        : [],
    afterRestart: [{ shortKind: 'open', why: `bringing ${machine.name} back online`, handler: bringStorageServerOnlineHandler }],
    afterVerification:
      dependants.length === 0
        ? []
        : [
            {
              shortKind: 'start-guests',
              why: 'starting the guests that need this machine for their storage',
              handler: startDependentGuestsHandler,
              dependants,
            },
          ],
  };
}

export const machinePatchingStage: MachinePatchStage = {
  ...createOsPatchingStage(name, steps, selectMachinesToPatch, (machine, inspection, guestsWithDisks, config) => {
    const { kind, wave } = findMachineConfig(config, getMachineId(machine)) ?? {};
    return {
      wave,
      steps: planServerSteps(machine, inspection, kind, guestsWithDisks),
      canStopGuests: true,
    };
  }),
  cleanUpAfterRun: cleanUpGuestsAfterRun,
  undo: async (step, failure, context) => {
    const undo = (await planFailedSnapshotCleanUp(step, failure, context)) ?? planGuestRollback(step, failure, context, steps);
    // The snapshot was taken while the server was offline, so the server has to be brought online again after a rollback.
    const startIndex = undo?.steps.findIndex(({ kind }) => kind === 'machines:start') ?? -1;
    if (undo === undefined || startIndex === -1) return undo;
    const bringOnline = {
      ...createMachineStep(
        name,
        step.machine,
        'open',
        bringStorageServerOnlineHandler,
        'the server was offline when its snapshot was taken',
      ),
      ...(step.guest === undefined ? {} : { guest: step.guest }),
    };
    return { ...undo, steps: [...undo.steps.slice(0, startIndex + 1), bringOnline, ...undo.steps.slice(startIndex + 1)] };
  },
};
