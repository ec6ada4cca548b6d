/** Restores the settings of an exporter that stopped working after a change. A newly installed exporter is disabled instead. */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import {
  getExporterDefaultsPath,
  exporterServiceCommand,
  getExporterRestartDropInPath,
  daemonReloadCommand,
  removeFileCommand,
  replaceFileOnHost,
} from '../clients/exporter-service.ts';
import type { PauseError } from '../../../model/run/pause.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { createMachineStep, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import type { MachineUndoPlan } from '../../../engine/context/runtime.ts';
import { getStepRecoveryData } from '../../../engine/journal/run-state.ts';
import { exporterRunsWithConfiguredFlags, type ExporterState } from '../exporter-state.ts';
import { describeExporterTimeout } from './verify.ts';
import { exporterConfigStepDefaults, restartExporter, type PreviousExporterSettings } from './configure.ts';
import { resolveHostAndReadExporterState, type ExporterWithHostShell } from './locate.ts';

/** Plans the steps that undo a failed exporter change. Returns `undefined` if nothing was changed or if the exporter itself works. */
export function planExporterUndo(
  step: MachineStep,
  { code, reason }: Pick<PauseError, 'code' | 'reason'>,
  context: RunContext,
  handlers: Readonly<Record<'put-back' | 'switch-off', MachineStepHandler>>,
): MachineUndoPlan | undefined {
  const { exporter, guest } = step;
  if (exporter === undefined || code !== 'rejoin.deadline' || getPreviousSettings(step, context) === undefined) return undefined;
  const isNew = context.state().steps.has(getSiblingStepId(step, 'install'));
  // A new exporter that Prometheus cannot reach still works, so it stays enabled.
  if (isNew && step.kind === 'exporters:scrape') return undefined;
  const stepWord = isNew ? 'switch-off' : 'put-back';
  const why = isNew ? 'the exporter service keeps crashing' : 'the exporter does not work with its new settings';
  return {
    steps: [
      {
        ...createMachineStep('exporters', step.machine, stepWord, handlers[stepWord], why),
        exporter,
        ...(guest === undefined ? {} : { guest }),
      },
    ],
    undone: isNew
      ? { code: 'turn.undone', headline: 'the exporter was disabled but is still installed', advice: reason.advice }
      : { code: 'turn.undone', headline: 'the previous settings were restored', advice: reason.advice },
  };
}

function getPreviousSettings(step: Pick<MachineStep, 'kind' | 'machine'>, context: RunContext): PreviousExporterSettings | undefined {
  return getStepRecoveryData(context.state(), getSiblingStepId(step, 'settings')) as PreviousExporterSettings | undefined;
}

export const restoreExporterSettingsHandler: MachineStepHandler = {
  traits: { ...exporterConfigStepDefaults, awaited: 'the previous settings to be restored', restoresNode: true },
  pollMs: 2000,
  remember: (step, context) => Promise.resolve(getPreviousSettings(step, context) ?? {}),
  run: async (step, memo, context) => {
    const before = memo as PreviousExporterSettings;
    const { hostShell, id, state } = await resolveHostAndReadExporterState(step, context);
    const { kind } = id;
    if ((state.defaults ?? '') !== before.defaults) await replaceFileOnHost(hostShell, getExporterDefaultsPath(kind), before.defaults);
    if (state.patience !== undefined && !before.hadPatience) {
      await runCommandOrThrow(hostShell, removeFileCommand(getExporterRestartDropInPath(kind)));
      await runCommandOrThrow(hostShell, daemonReloadCommand);
    }
    if (!before.started && state.service.starts === 'yes') await runCommandOrThrow(hostShell, exporterServiceCommand(kind, 'disable'));
    if (before.ran && (state.service.status !== 'running' || !exporterRunsWithConfiguredFlags(before.defaults, state.commandLine)))
      await restartExporter(hostShell, id);
    if (!before.ran) await stopExporter(hostShell, id);
  },
  probe: async (step, memo, context) => {
    const { state } = await resolveHostAndReadExporterState(step, context);
    const problem = findUnrestoredSetting(memo as PreviousExporterSettings, state);
    return problem === undefined ? { yes: true } : { yes: false, evidence: problem, again: true };
  },
  onTimeout: (step, evidence) => {
    const { code, reason } = describeExporterTimeout(step, evidence);
    return { code, reason: { ...reason, headline: `the previous settings of ${step.machine} could not be restored` } };
  },
};

function findUnrestoredSetting(before: PreviousExporterSettings, state: ExporterState): string | undefined {
  if ((state.defaults ?? '') !== before.defaults) return 'the settings file has not been restored';
  if (state.patience !== undefined && !before.hadPatience) return "proxroll's systemd drop-in has not been removed";
  if (!before.ran) return state.service.status === 'down' ? undefined : 'the exporter service has not stopped';
  if (state.service.status !== 'running') return 'the exporter service is not running';
  return exporterRunsWithConfiguredFlags(before.defaults, state.commandLine)
    ? undefined
    : 'the exporter is not running with its previous settings';
}

async function stopExporter(hostShell: ExporterWithHostShell['hostShell'], { kind }: ExporterWithHostShell['id']): Promise<void> {
  await runCommandOrThrow(hostShell, exporterServiceCommand(kind, 'stop'));
  // Without the reset, systemd would keep listing the exporter as a failed unit.
  await hostShell.shell.run(hostShell.host, exporterServiceCommand(kind, 'reset-failed'));
}

export const disableExporterHandler: MachineStepHandler = {
  traits: { ...exporterConfigStepDefaults, awaited: 'the exporter service to stop', restoresNode: true },
  pollMs: 2000,
  run: async (step, _memo, context) => {
    const { hostShell, id } = await resolveHostAndReadExporterState(step, context);
    await runCommandOrThrow(hostShell, exporterServiceCommand(id.kind, 'disable'));
    await stopExporter(hostShell, id);
  },
  probe: async (step, _memo, context) => {
    const { service } = (await resolveHostAndReadExporterState(step, context)).state;
    return service.status === 'down' && service.starts !== 'yes'
      ? { yes: true }
      : { yes: false, evidence: 'the exporter service is still running or enabled', again: true };
  },
  onTimeout: restoreExporterSettingsHandler.onTimeout,
};
