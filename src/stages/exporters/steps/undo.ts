/** Restores the settings of an exporter that stopped working after a change. A newly installed exporter is disabled instead. */
import { runOrThrow } from '../../../clients/core/command.ts';
import {
  getExporterDefaultsPath,
  exporterServiceCommand,
  getRestartDropInPath,
  daemonReloadCommand,
  removeFileCommand,
  replaceFileOnHost,
} from '../clients/exporter-service.ts';
import type { PauseError } from '../../../model/run/pause.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getSiblingStepId, createMachineStep, type RunContext, type MachineStepHandler } from '../../../engine/run-context.ts';
import type { UndoPlan } from '../../../engine/runtime.ts';
import { getStepMemo } from '../../../engine/journal/run-state.ts';
import { runsWithConfiguredFlags, type ExporterState } from '../exporter-state.ts';
import { describeExporterTimeout } from './verify.ts';
import { exporterConfigStepTraits, restartExporter, type PreviousExporterSettings } from './configure.ts';
import { observeExporter, type LocatedExporter } from './locate.ts';

/** Returns `undefined` if nothing was changed, or if the exporter itself works. */
export function planExporterUndo(
  step: MachineStep,
  { code, reason }: Pick<PauseError, 'code' | 'reason'>,
  context: RunContext,
  handlers: Readonly<Record<'put-back' | 'switch-off', MachineStepHandler>>,
): UndoPlan | undefined {
  const { exporter, guest } = step;
  if (exporter === undefined || code !== 'rejoin.deadline' || getPreviousSettings(step, context) === undefined) return undefined;
  const isNew = context.state().steps.has(getSiblingStepId(step, 'install'));
  // A new exporter that Prometheus cannot reach still works, so it stays enabled.
  if (isNew && step.kind.endsWith(':scrape')) return undefined;
  const word = isNew ? 'switch-off' : 'put-back';
  const why = isNew ? 'its service fails again and again' : 'it does not work with its new settings';
  return {
    steps: [
      { ...createMachineStep('exporters', step.node, word, handlers[word], why), exporter, ...(guest === undefined ? {} : { guest }) },
    ],
    undone: isNew
      ? `it stays installed, and is switched off; next: ${reason.next}`
      : `its settings are those from before; next: ${reason.next}`,
  };
}

function getPreviousSettings(step: Pick<MachineStep, 'kind' | 'node'>, context: RunContext): PreviousExporterSettings | undefined {
  return getStepMemo(context.state(), getSiblingStepId(step, 'settings')) as PreviousExporterSettings | undefined;
}

export const restoreExporterSettingsHandler: MachineStepHandler = {
  traits: { ...exporterConfigStepTraits, awaited: 'its settings from before', restoresNode: true },
  pollMs: 2000,
  remember: (step, context) => Promise.resolve(getPreviousSettings(step, context) ?? {}),
  run: async (step, remembered, context) => {
    const before = remembered as PreviousExporterSettings;
    const { on, id, now } = await observeExporter(step, context);
    const { kind } = id;
    if ((now.defaults ?? '') !== before.defaults) await replaceFileOnHost(on, getExporterDefaultsPath(kind), before.defaults);
    if (now.patience !== undefined && !before.hadPatience) {
      await runOrThrow(on, removeFileCommand(getRestartDropInPath(kind)));
      await runOrThrow(on, daemonReloadCommand);
    }
    if (!before.started && now.service.starts === 'yes') await runOrThrow(on, exporterServiceCommand(kind, 'disable'));
    if (before.ran && (now.service.is !== 'running' || !runsWithConfiguredFlags(before.defaults, now.commandLine)))
      await restartExporter(on, id);
    if (!before.ran) await stopExporter(on, id);
  },
  probe: async (step, remembered, context) => {
    const { now } = await observeExporter(step, context);
    const missing = findUnrestoredSetting(remembered as PreviousExporterSettings, now);
    return missing === undefined ? { yes: true } : { yes: false, seen: missing, again: true };
  },
  onTimeout: (step, seen) => {
    const { code, reason } = describeExporterTimeout(step, seen);
    return { code, reason: { ...reason, what: `${step.node} has not got back its settings from before` } };
  },
};

function findUnrestoredSetting(before: PreviousExporterSettings, now: ExporterState): string | undefined {
  if ((now.defaults ?? '') !== before.defaults) return 'its settings are not those from before';
  if (now.patience !== undefined && !before.hadPatience) return 'a file of ours is still there';
  if (!before.ran) return now.service.is === 'down' ? undefined : 'its service is not switched off';
  if (now.service.is !== 'running') return 'its service does not run';
  return runsWithConfiguredFlags(before.defaults, now.commandLine) ? undefined : 'it runs with other settings than before';
}

async function stopExporter(on: LocatedExporter['on'], { kind }: LocatedExporter['id']): Promise<void> {
  await runOrThrow(on, exporterServiceCommand(kind, 'stop'));
  // Without the reset, systemd would keep listing the exporter as a failed unit.
  await on.shell.run(on.host, exporterServiceCommand(kind, 'reset-failed'));
}

export const disableExporterHandler: MachineStepHandler = {
  traits: { ...exporterConfigStepTraits, awaited: 'its service to be off', restoresNode: true },
  pollMs: 2000,
  run: async (step, _remembered, context) => {
    const { on, id } = await observeExporter(step, context);
    await runOrThrow(on, exporterServiceCommand(id.kind, 'disable'));
    await stopExporter(on, id);
  },
  probe: async (step, _remembered, context) => {
    const { service } = (await observeExporter(step, context)).now;
    return service.is === 'down' && service.starts !== 'yes' ? { yes: true } : { yes: false, seen: 'its service is not off', again: true };
  },
  onTimeout: restoreExporterSettingsHandler.onTimeout,
};
