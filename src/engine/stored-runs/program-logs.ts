import type { RunContext } from '../context/run-context.ts';
import { ignoreDiskFullError } from '../../ports/store.ts';

/** Saves the output of another program in the run's folder, without the configured secrets. A full disk only loses that log. */
export async function saveProgramLog(name: `${string}.log`, text: string, { runtime, state }: RunContext): Promise<void> {
  await ignoreDiskFullError(runtime.ports.store.write(`runs/${state().run}/${name}`, runtime.redact?.(text) ?? text));
}
