/** Writes an exporter's flags and restarts its service. The old settings are saved in the journal first. */
import { runOrThrow, type HostShell } from '../../../clients/core/command.ts';
import {
  getExporterDefaultsPath,
  exporterServiceCommand,
  getRestartDropInPath,
  daemonReloadCommand,
  replaceFileOnHost,
} from '../clients/exporter-service.ts';
import { pauseOnTimeout, type MachineStepHandler } from '../../../engine/run-context.ts';
import type { StepMemo } from '../../../model/run/event.ts';
import { getExporterFilesToWrite, runsWithConfiguredFlags } from '../exporter-state.ts';
import { assertExporterPortFree } from './install.ts';
import { observeExporter, type LocatedExporter } from './locate.ts';

export const exporterConfigStepTraits = {
  deadlineKeys: ['maintenance'],
  attempts: 'other',
  usuallyS: 5,
  work: 'settings of the cluster',
} as const;

/** The journal stores these, so that a failed change can be undone. */
export interface PreviousExporterSettings extends StepMemo {
  readonly defaults: string;
  readonly hadPatience: boolean;
  readonly ran: boolean;
  readonly started: boolean;
}

export const configureExporterHandler: MachineStepHandler = {
  traits: { ...exporterConfigStepTraits, awaited: 'its service to run with its settings' },
  pollMs: 2000,
  remember: async (step, context): Promise<PreviousExporterSettings> => {
    const { now } = await assertExporterPortFree(step, context);
    const { defaults = '', patience, service } = now;
    return { defaults, hadPatience: patience !== undefined, ran: service.is === 'running', started: service.starts === 'yes' };
  },
  run: async (step, _remembered, context) => {
    const { on, id, now } = await observeExporter(step, context);
    const due = getExporterFilesToWrite(id, now);
    for (const [path, text] of Object.entries(due)) {
      await replaceFileOnHost(on, path, text);
      if (path === getRestartDropInPath(id.kind)) await runOrThrow(on, daemonReloadCommand);
    }
    const defaults = due[getExporterDefaultsPath(id.kind)] ?? now.defaults ?? '';
    if (now.service.starts !== 'yes') await runOrThrow(on, exporterServiceCommand(id.kind, 'enable'));
    if (now.service.is !== 'running' || !runsWithConfiguredFlags(defaults, now.commandLine)) await restartExporter(on, id);
  },
  probe: async (step, _remembered, context) => {
    const { id, now } = await observeExporter(step, context);
    if (Object.keys(getExporterFilesToWrite(id, now)).length > 0) return { yes: false, seen: 'its settings are not written', again: true };
    if (now.service.starts !== 'yes') return { yes: false, seen: 'it would not start with its machine', again: true };
    // A crashing service is left to the verification step, which reports why it fails.
    if (now.service.is !== 'running')
      return now.service.is === 'down' ? { yes: false, seen: 'it does not run', again: true } : { yes: true };
    return runsWithConfiguredFlags(now.defaults ?? '', now.commandLine)
      ? { yes: true }
      : { yes: false, seen: 'it runs with its old settings', again: true };
  },
  onTimeout: pauseOnTimeout(
    'rejoin.deadline',
    (node) => `${node} has not got its settings`,
    'see its service there, then: proxroll run --stage exporters',
  ),
};

/** The failed state is reset first, because systemd's start rate limit would otherwise refuse the restart. */
export async function restartExporter(on: HostShell, { kind }: LocatedExporter['id']): Promise<void> {
  await on.shell.run(on.host, exporterServiceCommand(kind, 'reset-failed'));
  await runOrThrow(on, exporterServiceCommand(kind, 'restart'));
}
