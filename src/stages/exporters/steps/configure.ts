/** Writes an exporter's flags and restarts its service. The old settings are saved in the journal first. */
import { runCommandOrThrow, type HostShell } from '../../../clients/core/command.ts';
import {
  getExporterDefaultsPath,
  exporterServiceCommand,
  getExporterRestartDropInPath,
  daemonReloadCommand,
  replaceFileOnHost,
} from '../clients/exporter-service.ts';
import { createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import type { StepCrashRecoveryData } from '../../../model/run/event.ts';
import { getExporterFilesToWrite, exporterRunsWithConfiguredFlags } from '../exporter-state.ts';
import { assertExporterPortFree } from './install.ts';
import { resolveHostAndReadExporterState, type ExporterWithHostShell } from './locate.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

export const exporterConfigStepDefaults = {
  deadlineKeys: ['maintenance'],
  attempts: 'other',
  usuallyS: 5,
  work: 'settings of the cluster',
} as const;

/** The exporter's settings before the change. They are saved in the journal, so that a failed change can be undone. */
export interface PreviousExporterSettings extends StepCrashRecoveryData {
  readonly defaults: string;
  readonly hadPatience: boolean;
  readonly ran: boolean;
  readonly started: boolean;
}

export const configureExporterHandler: MachineStepHandler = {
  traits: { ...exporterConfigStepDefaults, awaited: 'the exporter to run with its new settings' },
  pollMs: 2000,
  remember: async (step, context): Promise<PreviousExporterSettings> => {
    const { state } = await assertExporterPortFree(step, context);
    const { defaults = '', patience, service } = state;
    return { defaults, hadPatience: patience !== undefined, ran: service.status === 'running', started: service.starts === 'yes' };
  },
  run: async (step, _memo, context) => {
    const { hostShell, id, state } = await resolveHostAndReadExporterState(step, context);
    const due = getExporterFilesToWrite(id, state);
    for (const [path, text] of Object.entries(due)) {
      await replaceFileOnHost(hostShell, path, text);
      if (path === getExporterRestartDropInPath(id.kind)) await runCommandOrThrow(hostShell, daemonReloadCommand);
    }
    const defaults = due[getExporterDefaultsPath(id.kind)] ?? state.defaults ?? '';
    if (state.service.starts !== 'yes') await runCommandOrThrow(hostShell, exporterServiceCommand(id.kind, 'enable'));
    if (state.service.status !== 'running' || !exporterRunsWithConfiguredFlags(defaults, state.commandLine))
      await restartExporter(hostShell, id);
  },
  probe: async (step, _memo, context) => {
    const { id, state } = await resolveHostAndReadExporterState(step, context);
    if (Object.keys(getExporterFilesToWrite(id, state)).length > 0)
      return { yes: false, evidence: 'the settings have not been written yet', again: true };
    if (state.service.starts !== 'yes') return { yes: false, evidence: 'the exporter service is not enabled at boot', again: true };
    // A service that keeps crashing does not fail this step. The later verification step detects the crash and reports its cause.
    if (state.service.status !== 'running')
      return state.service.status === 'down' ? { yes: false, evidence: 'the exporter service is not running', again: true } : { yes: true };
    return exporterRunsWithConfiguredFlags(state.defaults ?? '', state.commandLine)
      ? { yes: true }
      : { yes: false, evidence: 'the exporter is still running with its old settings', again: true };
  },
  onTimeout: createPauseOnTimeoutHandler(
    'rejoin.deadline',
    (node, inTime) => `${node} could not be configured${inTime}`,
    rich`check the service on that machine, then: ${cmd`proxroll run --stage exporters`}`,
  ),
};

/** The failed state is reset first, because systemd's start rate limit would otherwise refuse the restart. */
export async function restartExporter(hostShell: HostShell, { kind }: ExporterWithHostShell['id']): Promise<void> {
  await hostShell.shell.run(hostShell.host, exporterServiceCommand(kind, 'reset-failed'));
  await runCommandOrThrow(hostShell, exporterServiceCommand(kind, 'restart'));
}
