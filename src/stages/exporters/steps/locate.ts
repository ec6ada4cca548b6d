/** Finds the machine on which an exporter step runs. For these steps, `step.node` holds the exporter's title instead of a machine name. */
import type { HostShell } from '../../../clients/core/command.ts';
import type { ExporterRef, MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { unwrapOrThrow } from '../../../engine/steps/transient-errors.ts';
import { locateMachine } from '../../os-patching/steps/define-step.ts';
import { readExporterState, type ExporterState } from '../exporter-state.ts';

export interface LocatedExporter {
  readonly hostShell: HostShell;
  readonly id: ExporterRef;
}

/**
 * Returns a shell on the exporter's machine. If that machine is a guest, its node is looked up on every call, because the guest may have
 * migrated.
 */
export async function locateExporter(step: MachineStep, context: RunContext): Promise<LocatedExporter> {
  const { exporter: id } = step;
  if (id === undefined) throw new Error(`step ${step.id} has no exporter`);
  const isNode = context.getClusterState().nodes.some(({ name }) => name === id.on);
  if (!isNode) await locateMachine({ ...step, node: id.on }, context);
  return { hostShell: getHostShell(context, id.on), id };
}

export async function locateAndReadExporter(
  step: MachineStep,
  context: RunContext,
): Promise<LocatedExporter & { readonly state: ExporterState }> {
  const located = await locateExporter(step, context);
  return { ...located, state: unwrapOrThrow(await readExporterState(located.hostShell, located.id)) };
}
