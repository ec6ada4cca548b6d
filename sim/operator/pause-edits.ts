/** Configuration edits that no pause asks for. Each may make the rest of the run do more than its plan announced. */
import type { FaultContext } from '../faults/fault.ts';
import type { RawConfig } from './settings.ts';

export const pauseEdits = ['node-hook', 'guest-hook', 'guest-policy'] as const;
export type PauseEdit = (typeof pauseEdits)[number];

const hookProgram = '/usr/local/sbin/added-hook';

/** Returns the edited configuration, and installs the program that it names. */
export function editConfigDuringPause(edit: PauseEdit, config: RawConfig, { world, agent }: FaultContext): RawConfig {
  if (edit === 'guest-policy') {
    const guests = (config['guests'] ?? {}) as { readonly policy?: RawConfig };
    // Every other guest is now shut down with its node. Storage servers and routers keep their policy, or no run could finish.
    const needed = [...world.storages.all.map(({ servedBy }) => servedBy), ...(world.spec.routes ?? []).map(({ through }) => through)];
    const changed = world.guests.all.filter(({ vmid }) => vmid % 2 === 0 && !needed.includes(vmid));
    const policies = Object.fromEntries(changed.map(({ vmid }) => [vmid, 'shutdown']));
    return { ...config, guests: { ...guests, policy: { ...guests.policy, ...policies } } };
  }
  world.node(agent.ownNode).files.set(hookProgram, '#!/bin/sh\ntrue\n');
  const added = { for: edit === 'node-hook' ? 'nodes' : 'guests', before: hookProgram, after: hookProgram };
  return { ...config, hooks: { ...(config['hooks'] as RawConfig | undefined), added } };
}
