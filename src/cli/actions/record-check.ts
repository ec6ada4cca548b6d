/** Runs the checks for a support bundle, and records every command with its answer. */
import { runQuery } from '../../clients/core/query.ts';
import { pveVersionQuery } from '../../clients/linux/host.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { createRecordingShell, type RecordedCommand } from '../../ports/recording-shell.ts';
import type { CheckRecording } from '../../report/bundle/check/check-bundle.ts';
import { checkNodes, checkReboots, toReadOnlyRuntime } from './plan-cluster.ts';

/** An error becomes part of the recording, because it is what the user wants to report. */
export async function recordCheck(runtime: Runtime): Promise<CheckRecording> {
  const { ports } = toReadOnlyRuntime(runtime);
  const startedAtMs = ports.clock.now();
  const commands: RecordedCommand[] = [];
  const shell = createRecordingShell(ports.shell, ports.clock, (command) => void commands.push(command));
  try {
    // `proxroll check` reads this as it connects.
    await runQuery({ shell, host: { name: 'this node', own: true } }, pveVersionQuery);
    const checked = await checkNodes({ ...runtime, ports: { ...ports, shell } });
    const { findings } = (await checkReboots(runtime, checked)) ?? checked;
    return { startedAtMs, commands, findings };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return { startedAtMs, commands, findings: [], error };
  }
}
