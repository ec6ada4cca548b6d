/** Finds the machine on which an exporter step runs. For these steps, `step.node` holds the exporter's title instead of a machine name. */
import type { HostShell } from '../../../clients/core/command.ts';
import type { ExporterRef, MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { refreshMachineConnectionTarget } from '../../os-patching/machine/define-step.ts';
import { readExporterState, type ExporterState } from '../exporter-state.ts';

export interface ExporterWithHostShell {
  readonly hostShell: HostShell;
  readonly id: ExporterRef;
}

/**
 * Returns a shell on the exporter's machine. If that machine is a guest, its node is looked up on every call, because the guest may have
 * migrated.
 */
export async function resolveExporterHostShell(step: MachineStep, context: RunContext): Promise<ExporterWithHostShell> {
  const { exporter: id } = step;
  if (id === undefined) throw new Error(`step ${step.id} has no exporter`);
  const isNode = context.getClusterState().nodes.some(({ name }) => name === id.on);
  if (!isNode) await refreshMachineConnectionTarget({ ...step, machine: id.on }, context);
  return { hostShell: getHostShell(context, id.on), id };
}

export async function resolveHostAndReadExporterState(
  step: MachineStep,
  context: RunContext,
): Promise<ExporterWithHostShell & { readonly state: ExporterState }> {
  const located = await resolveExporterHostShell(step, context);
  return { ...located, state: unwrapQueryResultOrThrow(await readExporterState(located.hostShell, located.id)) };
}
