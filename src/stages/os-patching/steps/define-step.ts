/** Defines a step on a guest or another machine. A guest is located again before every call, because it may have migrated. */
import type { HostShell } from '../../../clients/core/command.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { applyMachineSettings, getMachineSettings, getMachineSshTarget } from '../../../config/machine-settings.ts';
import type { StepMemo } from '../../../model/run/event.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { StepTraits } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { GuestAccess } from '../../../ports/shell.ts';
import {
  getLocalShell,
  getSiblingStepId,
  type RunContext,
  type StepHandler,
  type MachineStepHandler,
} from '../../../engine/run-context.ts';
import { queryBeforeChanges } from '../../../engine/steps/transient-errors.ts';
import { getStepMemo } from '../../../engine/journal/run-state.ts';

/** Updates the run's host registry, so that later commands reach the machine where it is now. */
export async function locateMachine(step: MachineStep, context: RunContext): Promise<void> {
  const { node: title, guest } = step;
  const way = getMachineSshTarget(context.runtime.config, step);
  if (guest === undefined) {
    if (way.ssh !== undefined) return context.hosts.registerMachine(title, way);
    throw createMachineGonePause(title, 'the configuration does not name it any more', 'name it again under machines');
  }
  const place = (await runQuery(getLocalShell(context), guestLocationsQuery)).find(({ vmid }) => vmid === guest.vmid);
  if (place === undefined) throw createMachineGonePause(title, 'no node has its config any more', 'take it out of the configuration');
  context.hosts.registerMachine(title, { through: { node: context.hosts.get(place.node), ...guest }, ...way });
}

function createMachineGonePause(title: string, seen: string, next: string): PauseError {
  return new PauseError('guest.lost', { what: `${title} is gone`, seen, next });
}

/** Call this only after `locateMachine`, which every step made by `defineMachineStep` runs first. */
export function getGuestNodeShell(
  { node: title }: MachineStep,
  context: RunContext,
): { readonly on: HostShell; readonly guest: Omit<GuestAccess, 'node'> } {
  const { through } = context.hosts.get(title);
  if (through === undefined) throw new Error(`nobody has looked where ${title} is`);
  const { node: host, ...guest } = through;
  return { on: { shell: context.runtime.ports.shell, host }, guest };
}

/** Returns one list of the baseline that the first step of this machine's turn recorded. */
export function getBaselineList(step: MachineStep, what: string, context: RunContext): readonly string[] | undefined {
  const noted = getStepMemo(context.state(), getSiblingStepId(step, 'look'))?.[what];
  return Array.isArray(noted) ? noted : undefined;
}

export function defineMachineStep<R extends StepMemo>(about: StepTraits, handler: StepHandler<MachineStep, R>): MachineStepHandler {
  const withSettings = (step: MachineStep, context: RunContext): RunContext => {
    const { runtime: site } = context;
    const config = applyMachineSettings(site.config, getMachineSettings(site.config, step));
    return config === site.config ? context : { ...context, runtime: { ...site, config } };
  };
  const found = async <T>(step: MachineStep, context: RunContext, act: (there: RunContext) => Promise<T>): Promise<T> => {
    await locateMachine(step, context);
    return act(withSettings(step, context));
  };
  return {
    ...(handler as StepHandler<MachineStep>),
    traits: about,
    remember: (step, context) => found(step, context, async (there) => (await handler.remember?.(step, there)) ?? {}),
    run: async (step, remembered, context) => {
      await queryBeforeChanges(locateMachine(step, context));
      await handler.run(step, remembered as R, withSettings(step, context));
    },
    probe: (step, remembered, context) => found(step, context, (there) => handler.probe(step, remembered as R, there)),
  };
}
